// COPY. To the client it is a query; rows from the client become INSERTs of one transaction.
#include <fmt/format.h>

#include "postgres/session.h"

namespace kalamdb::postgres {

void Session::Run(const CopyStatement& s, const PortalPtr& portal) {
  if (portal->owes == Portal::Owes::kColumnsOrNoData) MessageWriter(&Out(), 'n');
  engine::SqlRequest request;
  request.sql = s.query;
  if (!s.from_client) {
    return Submit(std::move(request),
                  {.tag = "COPY", .format = std::make_unique<CopyMessages>(s.format)}, nullptr);
  }
  request.purpose = engine::SqlRequest::Purpose::kDescribe;
  Submit(std::move(request), {}, [this, s, portal](Outcome& outcome) {
    if (block_ == nullptr && !settings_->copies_in_parts()) OpenBlock();
    AppendCopyResponse(&Out(), 'G', s.format, outcome.columns.size());
    copying_ =
        std::make_shared<Copying>(Copying{portal, CopyReader(s.format, s.table, outcome.columns)});
    Check(account_.Hold(&copying_->memory, copying_->reader.memory_bytes()));
  });
}

void Session::OnCopyMessage(char type, std::string_view body) {
  if (FailIfCancelled()) return;
  CopyReader& reader = copying_->reader;
  switch (type) {
    case 'd':
      reader.Append(body);
      if (Check(account_.Hold(&copying_->memory, reader.memory_bytes())) && reader.ready())
        StoreCopied();
      return;
    case 'c':
      reader.End();
      return StoreCopied();
    case 'f':
      return Fail(
          {.state = kCancelled,
           .message = fmt::format("COPY from stdin failed: {}", MessageReader(body).Text())});
    case 'H':
    case 'S':
      return;
    default:
      return Fail(
          {.state = kProtocolViolation, .message = "unexpected message during COPY from stdin"});
  }
}

void Session::StoreCopied() {
  const auto insert = std::make_shared<Result<std::string>>(std::string());
  Await([this, insert] {
    if (!insert->ok()) return Fail(insert->status());
    if (FailIfCancelled()) return;
    if (!(*insert)->empty()) {
      engine::SqlRequest request;
      request.sql = insert->Take();
      return Submit(std::move(request), {}, [this](Outcome& outcome) {
        copying_->stored += outcome.rows;
        if (copying_->reader.ready()) StoreCopied();
      });
    }
    if (!copying_->reader.ended()) return;
    const std::shared_ptr<Copying> ended = std::exchange(copying_, nullptr);
    SendTag(*ended->portal, TagOfRows("COPY", ended->stored));
  });
  const bool user_commits = block_ == nullptr && !IsTrusted(account_.role);
  const size_t rows = user_commits ? CopyReader::kRowsOfUserCommit : CopyReader::kInsertRows;
  host_->Compute(
      0, [insert, rows, copying = copying_] { *insert = copying->reader.NextInsert(rows); });
}

}  // namespace kalamdb::postgres
