// One request from its arrival to its answer: what it keeps when it changes threads, and the rules
// for a request as a whole. Every request ends in End or Fail, which count it and charge its cost.
#pragma once

#include <cstdint>
#include <exception>
#include <functional>
#include <memory>
#include <new>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/exception_status.h"
#include "engine/long_rows.h"
#include "engine/session.h"
#include "engine/sql_service.h"
#include "engine/statement_cache.h"
#include "engine/statement_runner.h"

namespace kalamdb::engine {

// Several threads share a call, but only one works on it at a time.
struct Call {
  Call(const EngineDeps& d, StatementCache* c, LongRows* l, SqlRequest&& r, AnswerPtr a);

  const EngineDeps& deps;
  StatementCache* const cache;
  LongRows* const long_rows;
  const SqlRequest request;
  const AnswerPtr answer;
  const int64_t started_micros;
  int64_t queued_micros = 0;  // when it began to wait for a worker; 0: it did not
  int64_t waited_micros = 0;  // how long it waited
  // When the time limit of its first statement began.
  [[nodiscard]] int64_t limited_since() const {
    return request.arrived_micros != 0 ? request.arrived_micros : queued_micros;
  }
  StatementKind kind = StatementKind::kOther;  // of its only statement, once that is known
  uint32_t current = 0;        // the statement, from 0, that an exception is reported for
  bool has_committed = false;  // see Failure::after_commit
  Session session;
  // The call's entry among the running statements while a worker runs it; null: not listed.
  std::unique_ptr<system::RunningStatements::Listed> listed;
  // The token of the current statement. The answer may use it for its waits until the call ends.
  std::optional<StopToken> stop;

  // Whether the process has at least `least` memory left. If not, fails the call.
  bool HasRoom(int64_t now_micros, MemoryGuard::Room least);
  // The statements of the request. The first call splits the text with sql::SplitBatch.
  const Result<std::vector<std::string_view>>& Texts();
  // Statement `i` of them, from 0. `must_be_short`: see Translator. `memory`: see
  // sql::ParseStatement.
  Result<sql::Statement> Parse(size_t i, bool must_be_short, MemoryClaim* memory = nullptr);
  // Lets statement `i` run as the target of its EXECUTE AS USER, if it has one. A statement that
  // moves to a worker is audited only once. False: the call has failed.
  bool RunAs(const std::optional<sql::Impersonation>& target, size_t i) {
    return !target || session.impersonated != nullptr || Impersonate(*target, i);
  }
  // Takes the multi-request transaction that the request names, or begins one if the request asks
  // for it.
  Status AttachTransaction();
  // Undoes AttachTransaction, if no statement has run.
  void DetachTransaction();

  // What an I/O thread has found out about the statement, if the request has only one.
  Findings findings;
  // Looks the request up in the cache; null: it has no plan there.
  CachedStatementPtr FindPlan();
  // Whether the plan of the only statement belongs in the cache: FindPlan has missed it, and the
  // text is likely to come again.
  [[nodiscard]] bool WantsPlan(const StatementTraits& traits) const;
  // Caches the plan if WantsPlan. Returns it in any case.
  CachedStatementPtr KeepPlan(CachedStatement plan);
  // The plan that a worker makes is not to be cached.
  void KeepNoPlan() { cache_key_.clear(); }

  // On an I/O thread: submits the command without waiting. `then` runs on this thread afterwards,
  // as a step of the call, and finds the outcome in `committed`. It must keep the call alive.
  template <typename Step>
  void Commit(shard::Command&& command, Step then) {
    if (command.empty()) return then();
    after_commit_ = [this, then = std::move(then)] { Guard(then); };
    Submit(std::move(command));
  }
  shard::CommandOutcome committed;

  // The answer is complete.
  void End();
  // Fails the request before any of its statements has run.
  void Refuse(const Status& status) { Fail(status, /*running=*/false, 1, ""); }
  // Fails it at statement `i`, from 0. The position of `status` counts from that statement.
  // `running`: see Failure.
  void FailAt(size_t i, Status status, bool running = true);
  // Replaces `stop` for a statement whose time limit counts from `since` (monotonic), when it began
  // to wait for its turn. `for_client`: also stop when the client has gone.
  void Limit(int64_t since, bool for_client);

  // Records the cost of a statement once for each of its tables. It is charged when the call ends.
  void NoteTables(const CachedStatement& statement, int64_t micros, bool failed);
  // For a statement that starts again on another thread.
  void ForgetTables() { table_costs_.clear(); }

  // Runs one step of the call. An exception (out of memory, or from a library) fails this call and
  // affects nothing else.
  template <typename Step>
  void Guard(const Step& step) {
    try {
      step();
    } catch (const std::exception& e) {
      BreakOff(StatusOf(e));
    }
  }

 private:
  bool Impersonate(const sql::Impersonation& written, size_t i);
  // Statement `i`, from 0; the whole request if that cannot be split.
  std::string_view TextOf(size_t i);
  void Fail(const Status& status, bool running, size_t number, std::string_view text);
  void Submit(shard::Command&& command);
  // Fails in the middle of a statement. An answer that is already complete ignores the failure; a
  // stream that has begun is cut off when the call is destroyed.
  void BreakOff(Status status);
  // A multi-request transaction stays open after an error, for ROLLBACK TO. One that this request
  // began is ended, because the client does not know its id.
  void FailTransaction();
  // Releases the transaction, so that the client's next request finds it free.
  Ending MakeEnding(ErrorCode outcome);
  void ReportIfSlow(double took_millis) const;

  std::optional<Result<std::vector<std::string_view>>> texts_;
  std::string cache_key_;               // for KeepPlan; empty: the plan is not to be cached
  std::function<void()> after_commit_;  // keeps this call alive until the commit thread answers
  std::string open_transaction_;        // for Ending
  std::vector<std::pair<TableId, system::Cost>> table_costs_;
};
// glibc allocates blocks of up to 1 032 bytes without its lock. make_shared adds its counters.
static_assert(sizeof(Call) <= 1000);
using CallPtr = std::shared_ptr<Call>;

}  // namespace kalamdb::engine
