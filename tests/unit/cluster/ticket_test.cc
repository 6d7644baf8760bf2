#include "cluster/ticket.h"

#include <gtest/gtest.h>

namespace kalamdb::cluster {
namespace {

constexpr Ticket kTicket{2, 5, 100};

LogEntry RecordAfter(const Ticket& taken) {
  TicketMarks marks;
  marks.Take(taken);
  shard::CommitRecord record;
  marks.AddTo(&record);
  return {taken.term, EntryKind::kRecord, record.Serialize()};
}

TicketOutcome OutcomeIn(const std::vector<LogEntry>& log) {
  return OutcomeOf(kTicket, 0, log.size(),
                   [&](uint64_t index) -> Result<LogEntry> { return log.at(index - 1); });
}

TEST(Ticket, TheLastRecordOfItsTermDecides) {
  const LogEntry next{6, EntryKind::kBarrier, ""};
  EXPECT_EQ(OutcomeIn({}), TicketOutcome::kOpen);
  EXPECT_EQ(OutcomeIn({RecordAfter({2, 5, 99})}), TicketOutcome::kOpen);
  EXPECT_EQ(OutcomeIn({next}), TicketOutcome::kNoEffect);
  EXPECT_EQ(OutcomeIn({RecordAfter({2, 5, 99}), next, RecordAfter({2, 6, 101})}),
            TicketOutcome::kNoEffect);
  EXPECT_EQ(OutcomeIn({RecordAfter({3, 5, 100}), next}), TicketOutcome::kNoEffect);
  EXPECT_EQ(
      OutcomeIn(
          {RecordAfter({2, 5, 99}), RecordAfter(kTicket), {5, EntryKind::kBarrier, ""}, next}),
      TicketOutcome::kMayBeDone);
}

TEST(Ticket, ALogThatCannotTellAllowsNoRetry) {
  EXPECT_EQ(OutcomeIn({{5, EntryKind::kRecord, shard::CommitRecord().Serialize()},
                       {6, EntryKind::kBarrier, ""}}),
            TicketOutcome::kMayBeDone);
  EXPECT_EQ(OutcomeOf(kTicket, 0, 9, [](uint64_t) -> Result<LogEntry> { return NotFound("cut"); }),
            TicketOutcome::kMayBeDone);
}

TEST(Ticket, NeedsTheKeyOfTheCluster) {
  EXPECT_EQ(ParseTicket(TicketHeader(kTicket, "key"), "key").value_or(Ticket()).number, 100U);
  EXPECT_FALSE(ParseTicket(TicketHeader(kTicket, "kex"), "key"));
  EXPECT_FALSE(ParseTicket("key 2 5", "key"));
}

}  // namespace
}  // namespace kalamdb::cluster
