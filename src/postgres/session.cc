// Messages, the Query message, and the way of a statement to the engine.
#include "postgres/session.h"

#include <utility>

#include "types/pg_types.h"

namespace kalamdb::postgres {

Session::Session(Host* host, engine::SqlService* engine, Account account, SettingsPtr settings)
    : host_(host),
      engine_(engine),
      account_(std::move(account)),
      initial_(settings),
      settings_(std::move(settings)) {}

void Session::Open(uint32_t secret, const Settings::Entries& asked) {
  std::string& out = Out();
  MessageWriter(&out, 'R').Int32(0);
  for (const auto& [name, value] : asked) WarnIfIgnored(name, value);
  settings_->Report(nullptr, &out);
  MessageWriter(&out, 'K').Int32(settings_->process()).Int32(secret);
  Ready();
}

bool Session::OnMessage(char type, std::string_view body, std::string_view unread) {
  if (copying_ != nullptr) {
    OnCopyMessage(type, body);
    return true;
  }
  if (skipping_ && type != 'S' && type != 'X') return true;
  if (RunPending(type, body, unread)) return false;
  MessageReader in(body);
  const auto whole = [&] { return in.ok() && in.empty(); };
  switch (type) {
    case 'Q': {
      const std::string_view sql = in.Text();
      if (!whole()) break;
      OnQuery(sql);
      return true;
    }
    case 'P':
      OnParse(body);
      return true;
    case 'B':
      return OnBind(body);
    case 'D':
    case 'C': {
      const std::optional<Target> target = ReadTarget(&in);
      if (!target) break;
      type == 'D' ? OnDescribe(target->kind, target->name) : OnClose(target->kind, target->name);
      return true;
    }
    case 'E': {
      const std::string_view name = in.Text();
      const int32_t most = in.Int32();
      if (!whole()) break;
      OnExecute(name, most);
      return true;
    }
    case 'F':
      Fail({.state = kNotSupported, .message = "functions are called in SQL"});
      [[fallthrough]];
    case 'S':
      owes_ready_ = true;
      return true;
    case 'H':
      Out();  // the host sends it in any case
      return true;
    case 'd':  // these three are the rest of a COPY that has failed
    case 'c':
    case 'f':
      return true;
    case 'X':
      host_->End();
      return true;
    default:
      break;
  }
  Fail({.severity = "FATAL", .state = kProtocolViolation, .message = "invalid frontend message"});
  host_->End();
  return true;
}

std::string& Session::Out() {
  if (std::exchange(owes_bind_complete_, false)) MessageWriter(&host_->out(), '2');
  return host_->out();
}

void Session::Await(std::function<void()> then) {
  next_ = std::move(then);
  busy_ = true;
}

void Session::OnFinished(Status status) {
  refusal_ = std::move(status);
  busy_ = false;
}

bool Session::Step() {
  if (next_) {
    const std::function<void()> next = std::exchange(next_, nullptr);
    refusal_.ok() ? next() : Fail(std::exchange(refusal_, {}));
    return true;
  }
  if (copying_ != nullptr || !owes_ready_) return false;
  script_ != nullptr ? RunNextOfScript() : Ready();
  return true;
}

void Session::OnQuery(std::string_view sql) {
  owes_ready_ = true;
  Read<std::vector<Statement>>(sql, ReadStatements, [this](std::vector<Statement> statements) {
    auto script = std::make_unique<Script>(Script{std::move(statements)});
    size_t bytes = 0;
    for (const Statement& statement : script->statements) bytes += statement.memory_bytes();
    if (bytes <= kShortMessage || Check(account_.Hold(&script->memory, bytes)))
      script_ = std::move(script);
  });
}

void Session::RunNextOfScript() {
  std::vector<Statement>& statements = script_->statements;
  if (script_->next == statements.size()) return script_.reset();
  if (FailIfCancelled()) return;
  const auto portal = std::make_shared<Portal>();
  portal->prepared = std::make_shared<Prepared>(Prepared{std::move(statements[script_->next++])});
  portal->owes = Portal::Owes::kColumns;
  RunPortal(portal, script_->next == statements.size(), 0);
}

void Session::RunPortal(const PortalPtr& portal, bool alone, uint64_t most) {
  portal->alone = alone;
  if (portal->number != portals_.last_number()) Out();  // the Bind of another portal has succeeded
  const Statement& statement = portal->prepared->statement;
  if (statement.sql.empty()) {
    if (portal->owes == Portal::Owes::kColumnsOrNoData) MessageWriter(&Out(), 'n');
    MessageWriter(&Out(), 'I');
    return;
  }
  if (!CheckBlock(statement)) return;
  const auto send_some = [this, portal, most] {
    if (portal->rows == nullptr) return;  // it gave none, and has said so
    if (std::exchange(portal->owes, {}) != Portal::Owes::kNothing) {
      SendRowDescription(portal->rows->columns, portal->formats);
      if (!portal->prepared->described)
        NoteTold(portal->prepared.get(), SignatureOf(portal->rows->columns));
    }
    SendRows(portal, most == 0 ? UINT64_MAX : most, false, [this, portal](uint64_t sent) {
      if (portal->rows->sent < portal->rows->messages.size()) {
        MessageWriter(&Out(), 's');
      } else {
        SendTag(*portal, TagOfRows(portal->prepared->statement.tag, sent));
      }
    });
  };
  if (portal->rows != nullptr) return send_some();
  if (block_ != nullptr && block_->implicit() && !block_->skips_next() &&
      !statement.joins_blocks()) {
    // The engine checks it first, so that a typing error cannot commit half a script.
    return Describe(
        portal->prepared,
        [=, this] { CommitInBetween([=, this] { RunPortal(portal, alone, most); }); }, portal->ns);
  }
  if (std::exchange(portal->ran, true)) {
    if (statement.tag == "SELECT") return AppendComplete(&Out(), TagOfRows("SELECT", 0));
    return Fail(InvalidOperation("the portal has run already"));
  }
  if (block_ == nullptr && !alone && statement.joins_blocks()) OpenBlock();
  if (statement.own != nullptr) {
    std::visit([&](const auto& own) { Run(own, portal); }, *statement.own);
  } else if (most == 0) {
    RunInEngine(portal);
  } else {
    RunKeeping(portal, statement.sql, send_some);
  }
}

void Session::RunInEngine(const PortalPtr& portal, Then then) {
  const bool describes = portal->owes != Portal::Owes::kNothing;
  ResultWriter::Options options = portal->WriterOptions(describes);
  const bool notes = options.notes_signature = describes && !then && !portal->prepared->described;
  const bool commits = options.keeps_tag = !then && EndsImplicitBlock(*portal);
  if (notes || commits) {
    then = [=, this](Outcome& outcome) {
      if (notes) NoteTold(portal->prepared.get(), std::move(outcome.signature));
      if (commits) CommitAndComplete(std::move(outcome.tag));
    };
  }
  Submit(portal->TakeRequest(portal->prepared->statement.sql), std::move(options), std::move(then));
}

void Session::NoteTold(Prepared* prepared, Signature told) {
  if (told == prepared->told) return;
  // The statement has succeeded, also if there is no memory for this.
  if (!prepared->Remember(account_, std::move(told), 0).ok()) prepared->told.clear();
}

void Session::RunKeeping(const PortalPtr& portal, const std::string& sql,
                         std::function<void()> then) {
  // Its columns are told with the first rows that it sends.
  ResultWriter::Options options = portal->WriterOptions(/*describes=*/false);
  options.keeps_in = account_.memory;
  Submit(portal->TakeRequest(sql), std::move(options),
         [portal, then = std::move(then)](Outcome& outcome) {
           portal->rows = std::move(outcome.kept);
           then();
         });
}

void Session::Submit(engine::SqlRequest request, ResultWriter::Options options, Then then) {
  request.dialect = sql::Dialect::kPostgres;
  request.translator = settings_;
  if (request.ns.empty()) request.ns = settings_->ns();
  request.read_only = settings_->read_only();
  request.timeout_millis = settings_->timeout_millis();
  request.user = account_.user;
  request.role = options.reader = account_.role;
  if (block_ != nullptr) options.keeper = block_->Join(engine_, &request);
  options.owes_bind_complete = std::exchange(owes_bind_complete_, false);
  const auto writer = std::make_shared<ResultWriter>(std::move(options));
  Await([this, writer, then = std::move(then)] {
    if (writer->outcome().failed) return Abort();
    if (then) then(writer->outcome());
  });
  host_->Run(std::move(request), writer);
}

void Session::SendRows(const PortalPtr& portal, uint64_t count, bool skips,
                       std::function<void(uint64_t)> then, uint64_t sent) {
  constexpr size_t kPieceBytes = 16 << 10;
  KeptRows& rows = *portal->rows;
  const size_t begin = rows.sent;
  const auto more = [&] { return sent < count && rows.sent < rows.messages.size(); };
  for (; more() && rows.sent - begin < kPieceBytes; ++sent) {
    rows.sent += 1 + LoadBigEndian32(rows.messages.data() + rows.sent + 1);
  }
  if (!skips) Out().append(rows.messages, begin, rows.sent - begin);
  if (!more()) return then(sent);
  next_ = [=, this] { SendRows(portal, count, skips, then, sent); };
}

bool Session::Check(const Status& status) {
  if (!status.ok()) Fail(status);
  return status.ok();
}

void Session::Complete(const Portal& portal, std::string_view tag) {
  if (portal.owes == Portal::Owes::kColumnsOrNoData) MessageWriter(&Out(), 'n');
  SendTag(portal, tag);
}

void Session::SendTag(const Portal& portal, std::string_view tag) {
  EndsImplicitBlock(portal) ? CommitAndComplete(std::string(tag)) : AppendComplete(&Out(), tag);
}

void Session::Fail(const ErrorFields& fields) {
  AppendError(&Out(), fields);
  Abort();
}

void Session::Fail(const Status& status) {
  AppendError(&Out(), status, account_.role, {});
  Abort();
}

void Session::Abort() {
  pending_ = nullptr;
  script_ = nullptr;
  copying_ = nullptr;
  skipping_ = true;
  if (block_ != nullptr && block_->Fail()) RollBack();
}

bool Session::FailIfCancelled() {
  if (!std::exchange(cancelled_, false)) return false;
  Fail({.state = kCancelled, .message = kCancelledByUser});
  return true;
}

void Session::Warn(std::string_view state, std::string_view message) {
  AppendError(&Out(), {.severity = "WARNING", .state = state, .message = message});
}

void Session::Ready() {
  if (block_ != nullptr && block_->implicit())
    return Commit([] {});  // the next Step comes here again
  if (block_ == nullptr) portals_.CloseUnlessHeld();
  skipping_ = owes_ready_ = cancelled_ = false;
  MessageWriter(&Out(), 'Z').Byte(block_ == nullptr ? 'I' : block_->failed() ? 'E' : 'T');
}

}  // namespace kalamdb::postgres
