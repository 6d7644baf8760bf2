#include "postgres/session.h"

#include <fmt/format.h>

#include <utility>

#include "postgres/dialect.h"
#include "postgres/values.h"
#include "sql/lexer.h"
#include "sql/parameters.h"
#include "sql/parser.h"
#include "types/convert.h"

namespace kalamdb::postgres {

namespace {

// Of one session.
constexpr size_t kMostPrepared = 4096;
constexpr size_t kMostPreparedBytes = 8 << 20;
// Rows of COPY that one INSERT stores.
constexpr size_t kCopiedAtOnce = 500;
constexpr size_t kCopiedBytesAtOnce = 256 << 10;

std::string_view RowsTag(const std::string& tag) {
  if (tag == "INSERT") return "INSERT 0";
  if (tag == "UPDATE") return "UPDATE";
  if (tag == "DELETE") return "DELETE";
  return tag == "SHOW" || tag == "DESCRIBE" || tag == "EXPLAIN" ? "SHOW" : "SELECT";
}

std::vector<query::ResultColumn> TextColumns(const std::vector<std::string>& names) {
  std::vector<query::ResultColumn> columns(names.size());
  for (size_t i = 0; i < names.size(); ++i) {
    columns[i].name = names[i];
    columns[i].type = DataType::Of(TypeKind::kText);
  }
  return columns;
}

}  // namespace

Session::Session(Host* host, engine::SqlService* engine, Account account, std::string ns)
    : host_(host), engine_(engine), account_(std::move(account)), ns_(std::move(ns)) {}

Session::~Session() {
  if (keeper_ != nullptr) keeper_->End();
}

Status Session::Set(std::string_view name, std::string_view value) {
  return settings_.Set(name, value);
}

void Session::Open(uint32_t process, uint32_t secret) {
  process_ = process;
  std::string& out = host_->out();
  MessageWriter(&out, 'R').Int32(0);
  settings_.Report(&out);
  MessageWriter(&out, 'K').Int32(process).Int32(secret);
  Ready();
}

size_t Session::memory_bytes() const {
  size_t bytes = sizeof *this;
  for (const auto& [name, prepared] : prepared_) {
    bytes += name.size() + sizeof(Prepared) + prepared->sql.size() +
             prepared->columns.size() * sizeof(query::ResultColumn);
  }
  for (const auto& [name, portal] : portals_) {
    bytes += name.size() + sizeof portal + portal.values.size() * sizeof(Value) +
             (portal.rows == nullptr ? 0 : portal.rows->messages.size());
  }
  return bytes;
}

// --- messages

void Session::OnMessage(char type, std::string_view body) {
  if (copying_ != nullptr) return OnCopyMessage(type, body);
  if (skipping_ && type != 'S' && type != 'X' && type != 'Q') return;
  if (indebted_ != nullptr && !SettleDebt(type, body)) return;
  switch (type) {
    case 'Q': {
      MessageReader in(body);
      const std::string_view sql = in.Text();
      if (!in.ok() || !in.empty()) break;
      skipping_ = false;
      return OnQuery(sql);
    }
    case 'P':
      return OnParse(body);
    case 'B':
      return OnBind(body);
    case 'D':
      return OnDescribe(body);
    case 'E':
      return OnExecute(body);
    case 'C':
      return OnClose(body);
    case 'S':
      return OnSync();
    case 'H':
      return;  // what there is to send is sent in any case
    case 'd':
    case 'c':
    case 'f':
      return;  // of a COPY that has failed
    case 'X':
      return host_->End();
    case 'F':
      return Fail({.state = kNotSupported, .message = "function calls are made in SQL"});
    default:
      break;
  }
  AppendError(
      &host_->out(),
      {.severity = "FATAL", .state = kProtocolViolation, .message = "invalid frontend message"});
  host_->End();
}

bool Session::Step() {
  if (busy()) return false;
  if (writer_ != nullptr) {
    const std::shared_ptr<ResultWriter> writer = std::exchange(writer_, nullptr);
    finished_ = false;
    const Then then = std::exchange(then_, nullptr);
    Outcome& outcome = writer->outcome();
    if (outcome.failed) FailBlock();
    then(outcome);
    return true;
  }
  if (query_ != nullptr && copying_ == nullptr) {
    RunNextOfQuery();
    return true;
  }
  if (waiting_ != nullptr) {
    const std::unique_ptr<Waiting> message = std::exchange(waiting_, nullptr);
    OnMessage(message->type, message->body);
    return true;
  }
  return false;
}

void Session::OnQuery(std::string_view sql) {
  auto query = std::make_unique<Query>();
  query->text = sql;
  Result<std::vector<std::string_view>> statements = sql::SplitBatch(query->text);
  if (!statements.ok()) {
    if (statements.code() == ErrorCode::kEmptySql) {
      MessageWriter(&host_->out(), 'I');
    } else {
      Fail(statements.status(), query->text);
    }
    return Ready();
  }
  query->statements = statements.Take();
  // All take effect, or none.
  if (query->statements.size() > 1 && block_ == Block::kNone) {
    implicit_ = std::ranges::all_of(query->statements, IsAboutRows);
    if (implicit_) block_ = Block::kOpen;
  }
  query_ = std::move(query);
}

void Session::RunNextOfQuery() {
  Query& query = *query_;
  if (query.next < query.statements.size()) {
    const std::string_view statement = query.statements[query.next++];
    Target target;
    target.before = CountCharacters(
        {query.text.data(), static_cast<size_t>(statement.data() - query.text.data())});
    return RunStatement(statement, {}, std::move(target));
  }
  query_ = nullptr;
  if (implicit_) {
    implicit_ = false;
    // The answers are out; only an error is told.
    const bool failed = block_ == Block::kFailed;
    std::string id = keeper_ == nullptr ? std::string() : keeper_->Take();
    block_ = Block::kNone;
    if (!id.empty()) {
      keeper_->Put(std::move(id));
      ResultWriter::Wish wish;
      wish.silent = true;
      return RunInEngine(failed ? "ROLLBACK" : "COMMIT", {}, std::move(wish), nullptr,
                         [this](Outcome&) { Ready(); });
    }
  }
  Ready();
}

void Session::OnParse(std::string_view body) {
  const Result<Parse> parse = ReadParse(body);
  if (!parse.ok()) return Fail(parse.status());
  if (!parse->name.empty() && prepared_.contains(parse->name)) {
    return Fail({.state = kStatementExists, .message = "prepared statement already exists"});
  }
  const size_t held = memory_bytes();
  if (prepared_.size() >= kMostPrepared || held + parse->sql.size() > kMostPreparedBytes) {
    return Fail(LimitExceeded("too many prepared statements in one session, or too long ones"));
  }
  const Result<std::vector<std::string_view>> statements = sql::SplitBatch(parse->sql);
  if (!statements.ok() && statements.code() != ErrorCode::kEmptySql) {
    return Fail(statements.status(), parse->sql);
  }
  if (statements.ok() && statements->size() > 1) {
    return Fail(InvalidSql("cannot insert multiple commands into a prepared statement"));
  }
  auto prepared = std::make_shared<Prepared>();
  if (statements.ok()) prepared->sql = statements->front();
  prepared->types = parse->types;
  const std::vector<int32_t> declared = DeclaredTypes(prepared->sql);
  if (prepared->types.size() < declared.size()) prepared->types.resize(declared.size());
  for (size_t i = 0; i < declared.size(); ++i) {
    if (prepared->types[i] == 0) prepared->types[i] = declared[i];
  }
  prepared_.insert_or_assign(std::string(parse->name), std::move(prepared));
  MessageWriter(&host_->out(), '1');
}

Session::PreparedPtr Session::FindPrepared(std::string_view name) {
  const auto found = prepared_.find(name);
  if (found != prepared_.end()) return found->second;
  Fail({.state = kNoSuchStatement,
        .message = fmt::format("prepared statement \"{}\" does not exist", name)});
  return nullptr;
}

void Session::OnBind(std::string_view body) {
  const Result<Bind> bind = ReadBind(body);
  if (!bind.ok()) return Fail(bind.status());
  const PreparedPtr prepared = FindPrepared(bind->statement);
  if (prepared == nullptr) return;
  // What binary values are has to be known.
  for (size_t i = 0; i < bind->values.size() && !prepared->described; ++i) {
    const bool said = i < prepared->types.size() && prepared->types[i] != 0;
    if (said || bind->values[i].null || !IsBinary(bind->formats, i)) continue;
    waiting_ = std::make_unique<Waiting>(Waiting{'B', std::string(body)});
    return Describe(prepared, [] {});
  }
  Result<std::vector<Value>> values = ReadValues(*prepared, *bind);
  if (!values.ok()) return Fail(values.status());
  Portal portal;
  portal.prepared = prepared;
  portal.values = values.Take();
  portal.formats = bind->result_formats;
  portals_.insert_or_assign(std::string(bind->portal), std::move(portal));
  MessageWriter(&host_->out(), '2');
}

Result<std::vector<Value>> Session::ReadValues(const Prepared& prepared, const Bind& bind) const {
  std::vector<Value> values;
  values.reserve(bind.values.size());
  for (size_t i = 0; i < bind.values.size(); ++i) {
    if (bind.values[i].null) {
      values.emplace_back();
      continue;
    }
    int32_t type = i < prepared.types.size() ? prepared.types[i] : 0;
    if (type == 0 && i < prepared.parameters.size()) type = WireTypeOf(prepared.parameters[i]).oid;
    KDB_ASSIGN_OR_RETURN(Value value,
                         ReadParameter(bind.values[i].bytes, IsBinary(bind.formats, i), type));
    values.push_back(std::move(value));
  }
  return values;
}

void Session::OnDescribe(std::string_view body) {
  MessageReader in(body);
  const char kind = in.Byte();
  const std::string name(in.Text());
  if (!in.ok() || !in.empty()) {
    return Fail({.state = kProtocolViolation, .message = "malformed Describe message"});
  }
  if (kind == 'S') {
    const PreparedPtr prepared = FindPrepared(name);
    if (prepared == nullptr) return;
    return Describe(prepared, [this, prepared] { TellDescription(*prepared, {}, true); });
  }
  const auto portal = portals_.find(name);
  if (portal == portals_.end()) {
    return Fail(
        {.state = kNoSuchCursor, .message = fmt::format("portal \"{}\" does not exist", name)});
  }
  if (portal->second.rows != nullptr) {
    return AppendRowDescription(&host_->out(), portal->second.rows->columns,
                                portal->second.formats);
  }
  // Most are run right after, and then their rows tell it.
  portal->second.owes_description = true;
  indebted_ = &portal->second;
}

bool Session::SettleDebt(char type, std::string_view body) {
  Portal& portal = *indebted_;
  if (type == 'E') {
    MessageReader in(body);
    const auto asked = portals_.find(in.Text());
    if (asked != portals_.end() && &asked->second == indebted_) return true;
  }
  indebted_ = nullptr;
  portal.owes_description = false;
  waiting_ = std::make_unique<Waiting>(Waiting{type, std::string(body)});
  const PreparedPtr prepared = portal.prepared;
  Describe(prepared, [this, prepared, formats = portal.formats] {
    TellDescription(*prepared, formats, false);
  });
  return false;
}

void Session::TellDescription(const Prepared& prepared, const std::vector<int16_t>& formats,
                              bool parameters) {
  std::string& out = host_->out();
  if (parameters) {
    MessageWriter message(&out, 't');
    message.Int16(static_cast<int>(prepared.parameters.size()));
    for (size_t i = 0; i < prepared.parameters.size(); ++i) {
      const bool said = i < prepared.types.size() && prepared.types[i] != 0;
      message.Int32(said ? prepared.types[i] : WireTypeOf(prepared.parameters[i]).oid);
    }
  }
  if (prepared.columns.empty()) {
    MessageWriter(&out, 'n');
  } else {
    AppendRowDescription(&out, prepared.columns, formats);
  }
}

void Session::Describe(const PreparedPtr& prepared, std::function<void()> then) {
  if (prepared->described) return then();
  const auto own = ParseSessionStatement(prepared->sql);
  if (prepared->sql.empty() || (own.ok() && *own)) {
    prepared->described = true;
    if (own.ok() && *own && std::holds_alternative<ShowSetting>(**own)) {
      const std::string& name = std::get<ShowSetting>(**own).name;
      prepared->columns =
          name.empty() ? TextColumns({"name", "setting", "description"}) : TextColumns({name});
    }
    return then();
  }
  engine::SqlRequest request;
  request.sql = ToEngine(prepared->sql, {});
  request.describes = true;
  for (const int32_t type : prepared->types) {
    const std::optional<DataType> known = type == 0 ? std::nullopt : TypeOfOid(type);
    request.declared.push_back(known.value_or(DataType()));
  }
  ResultWriter::Wish wish;
  wish.sql = prepared->sql;
  RunRequest(std::move(request), std::move(wish), nullptr,
             [prepared, then = std::move(then)](Outcome& outcome) {
               if (outcome.failed) return;
               prepared->parameters = std::move(outcome.parameters);
               prepared->columns = std::move(outcome.columns);
               prepared->described = true;
               then();
             });
}

void Session::OnExecute(std::string_view body) {
  MessageReader in(body);
  const std::string_view name = in.Text();
  const int32_t most = in.Int32();
  if (!in.ok() || !in.empty()) {
    return Fail({.state = kProtocolViolation, .message = "malformed Execute message"});
  }
  const auto found = portals_.find(name);
  if (found == portals_.end()) {
    return Fail(
        {.state = kNoSuchCursor, .message = fmt::format("portal \"{}\" does not exist", name)});
  }
  Portal& portal = found->second;
  indebted_ = nullptr;
  Target target;
  target.formats = portal.formats;
  target.describes = target.tells_no_rows = std::exchange(portal.owes_description, false);
  if (portal.rows != nullptr) {
    return FetchFrom(portal.rows.get(), most <= 0 ? UINT64_MAX : static_cast<uint64_t>(most), false,
                     true);
  }
  if (portal.prepared->sql.empty()) {
    if (target.tells_no_rows) MessageWriter(&host_->out(), 'n');
    MessageWriter(&host_->out(), 'I');
    return;
  }
  if (most <= 0) return RunStatement(portal.prepared->sql, portal.values, std::move(target));
  // The client takes some rows at a time: the others wait here.
  const auto own = ParseSessionStatement(portal.prepared->sql);
  if (!IsAboutRows(portal.prepared->sql) || (own.ok() && *own)) {
    return RunStatement(portal.prepared->sql, portal.values, std::move(target));
  }
  ResultWriter::Wish wish = WishFor(portal.prepared->sql, target);
  wish.keeps = true;
  RunInEngine(ToEngine(portal.prepared->sql, portal.values), portal.values, std::move(wish),
              std::make_unique<RowMessages>(target.formats, false),
              [this, name = std::string(name), most, target](Outcome& outcome) {
                const auto at = portals_.find(name);
                if (outcome.failed || outcome.columns.empty() || at == portals_.end()) return;
                at->second.rows = std::make_unique<Rows>(
                    Rows{std::move(outcome.kept), 0, std::move(outcome.columns)});
                Rows* rows = at->second.rows.get();
                if (target.describes) {
                  AppendRowDescription(&host_->out(), rows->columns, target.formats);
                }
                FetchFrom(rows, static_cast<uint64_t>(most), false, true);
              });
}

void Session::FetchFrom(Rows* rows, uint64_t count, bool moves, bool suspends) {
  std::string& out = host_->out();
  uint64_t fetched = 0;
  size_t end = rows->sent;
  while (fetched < count && end < rows->messages.size()) {
    end += 1 + LoadBigEndian32(rows->messages.data() + end + 1);
    ++fetched;
  }
  if (!moves) out.append(rows->messages, rows->sent, end - rows->sent);
  rows->sent = end;
  if (suspends && end < rows->messages.size()) {
    MessageWriter(&out, 's');
    return;
  }
  AppendComplete(&out, fmt::format("{} {}",
                                   suspends ? "SELECT"
                                   : moves  ? "MOVE"
                                            : "FETCH",
                                   fetched));
}

void Session::OnClose(std::string_view body) {
  MessageReader in(body);
  const char kind = in.Byte();
  const std::string_view name = in.Text();
  if (!in.ok() || !in.empty()) {
    return Fail({.state = kProtocolViolation, .message = "malformed Close message"});
  }
  if (kind == 'S') {
    if (const auto found = prepared_.find(name); found != prepared_.end()) prepared_.erase(found);
  } else if (const auto found = portals_.find(name); found != portals_.end()) {
    portals_.erase(found);
  }
  MessageWriter(&host_->out(), '3');
}

void Session::OnSync() {
  skipping_ = false;
  // Outside a block each statement is a transaction of its own, and its portals end with it.
  if (block_ == Block::kNone) portals_.clear();
  Ready();
}

// --- statements

void Session::RunStatement(std::string_view sql, std::vector<Value> values, Target target) {
  const auto own = ParseSessionStatement(sql);
  if (!own.ok()) return Fail(own.status(), sql, target.before);
  if (block_ == Block::kFailed) {
    const bool ends = *own && (std::holds_alternative<CommitBlock>(**own) ||
                               std::holds_alternative<RollbackBlock>(**own) ||
                               std::holds_alternative<RollbackToSavepoint>(**own));
    if (!ends) {
      return Fail({.state = kTransactionFailed,
                   .message = "current transaction is aborted, commands ignored until end of "
                              "transaction block"});
    }
  }
  if (*own && RunOwn(**own, target)) return;
  const bool returns_to = *own && std::holds_alternative<RollbackToSavepoint>(**own);
  std::string own_words = ToEngine(sql, values);
  RunInEngine(std::move(own_words), std::move(values), WishFor(sql, target),
              std::make_unique<RowMessages>(target.formats, target.describes),
              [this, returns_to](Outcome& outcome) {
                if (returns_to && !outcome.failed) block_ = Block::kOpen;
              });
}

ResultWriter::Wish Session::WishFor(std::string_view sql, const Target& target) const {
  ResultWriter::Wish wish;
  wish.sql = sql;
  wish.before = target.before;
  wish.tag = TagOfStatement(sql);
  wish.rows_tag = RowsTag(wish.tag);
  wish.tells_no_rows = target.tells_no_rows;
  return wish;
}

TransactionKeeper& Session::keeper() {
  if (keeper_ == nullptr) {
    keeper_ = std::make_shared<TransactionKeeper>(engine_, account_.user, account_.role);
  }
  return *keeper_;
}

std::string Session::ToEngine(std::string_view sql, const std::vector<Value>& values) {
  return Translate(sql, values, ns_,
                   [this](std::string_view name, std::span<const std::string> arguments) {
                     return Answer(name, arguments);
                   });
}

std::optional<std::string> Session::Answer(std::string_view name,
                                           std::span<const std::string> arguments) {
  if (name == "version") {
    return QuoteText(
        fmt::format("PostgreSQL {} (KalamDB) on x86_64-pc-linux-gnu, 64-bit", kServerVersion));
  }
  if (name == "current_schema") return QuoteText(ns_);
  if (name == "current_schemas") {
    return fmt::format("ARRAY['pg_catalog', {}]", QuoteText(ns_));
  }
  if (name == "pg_backend_pid") return std::to_string(process_);
  if (name == "current_setting" && !arguments.empty()) {
    const Result<std::string> value = settings_.Get(arguments[0]);
    return value.ok() ? QuoteText(*value) : "NULL";
  }
  if (name == "set_config" && arguments.size() == 3) {
    const Status set = settings_.Set(arguments[0], arguments[1]);
    if (!set.ok()) return std::nullopt;
    if (sql::FoldCase(arguments[0]) == "search_path") FollowSearchPath();
    return QuoteText(arguments[1]);
  }
  return std::nullopt;
}

void Session::RunInEngine(std::string sql, std::vector<Value> values, ResultWriter::Wish wish,
                          std::unique_ptr<RowFormat> format, Then then) {
  engine::SqlRequest request;
  request.sql = std::move(sql);
  request.params = std::move(values);
  for (Value& value : request.params) {
    if (value.datum().kind == TypeKind::kList) value = Value();
  }
  request.has_params = !request.params.empty();
  RunRequest(std::move(request), std::move(wish), std::move(format), std::move(then));
}

void Session::RunRequest(engine::SqlRequest request, ResultWriter::Wish wish,
                         std::unique_ptr<RowFormat> format, Then then) {
  request.ns = ns_;
  request.dialect = sql::Dialect::kPostgres;
  request.user = account_.user;
  request.role = account_.role;
  wish.reader = account_.role;
  const bool in_block = block_ != Block::kNone;
  if (keeper_ != nullptr) request.transaction = keeper_->Take();
  // The first statement begins what BEGIN has announced, and sees what is there then.
  request.begins_transaction = in_block && request.transaction.empty();
  if (in_block || !request.transaction.empty()) {
    keeper();
    wish.keeper = keeper_;
  }
  then_ = std::move(then);
  writer_ = std::make_shared<ResultWriter>(std::move(wish), std::move(format));
  finished_ = false;
  host_->Run(std::move(request), writer_);
}

void Session::Commit(const Target& target) {
  if (block_ == Block::kFailed) return RollBack(target, "ROLLBACK");
  if (block_ == Block::kNone) Warn(kNoTransaction, "there is no transaction in progress");
  block_ = Block::kNone;
  std::string id = keeper_ == nullptr ? std::string() : keeper_->Take();
  if (id.empty()) return Complete("COMMIT", target);
  keeper_->Put(std::move(id));
  ResultWriter::Wish wish;
  wish.tag = "COMMIT";
  wish.tells_no_rows = target.tells_no_rows;
  RunInEngine("COMMIT", {}, std::move(wish), nullptr, [](Outcome&) {});
}

void Session::RollBack(const Target& target, std::string_view tag) {
  if (block_ == Block::kNone) Warn(kNoTransaction, "there is no transaction in progress");
  block_ = Block::kNone;
  // Whatever has become of it: it is gone.
  if (keeper_ != nullptr) std::exchange(keeper_, nullptr)->End();
  Complete(tag, target);
}

bool Session::RunOwn(const SessionStatement& statement, const Target& target) {
  if (const auto* set = std::get_if<SetSetting>(&statement)) {
    if (set->name.empty()) {
      settings_.ResetAll();
    } else {
      const Status done =
          set->to_default ? settings_.Reset(set->name) : settings_.Set(set->name, set->value);
      if (!done.ok()) {
        const bool unknown = done.code() == ErrorCode::kNotFound;
        Fail({.state = unknown ? kNoSuchSetting : kBadValue, .message = done.message()});
        return true;
      }
      if (set->name == "search_path") FollowSearchPath();
    }
    Complete(set->to_default ? "RESET" : "SET", target);
    settings_.Report(&host_->out(), set->name);
    return true;
  }
  if (const auto* show = std::get_if<ShowSetting>(&statement)) {
    if (!show->name.empty()) {
      const Result<std::string> value = settings_.Get(show->name);
      if (!value.ok()) {
        Fail({.state = kNoSuchSetting, .message = value.status().message()});
      } else {
        ShowRows(target, {show->name}, {{*value}}, "SHOW");
      }
      return true;
    }
    std::vector<std::vector<std::string>> rows;
    for (const SettingInfo& info : Settings::All()) {
      rows.push_back(
          {std::string(info.name), *settings_.Get(info.name), std::string(info.description)});
    }
    ShowRows(target, {"name", "setting", "description"}, rows, "SHOW");
    return true;
  }
  if (std::holds_alternative<BeginBlock>(statement)) {
    if (block_ != Block::kNone) Warn("25001", "there is already a transaction in progress");
    if (block_ == Block::kNone) block_ = Block::kOpen;
    Complete("BEGIN", target);
    return true;
  }
  if (std::holds_alternative<CommitBlock>(statement)) {
    Commit(target);
    return true;
  }
  if (std::holds_alternative<RollbackBlock>(statement)) {
    RollBack(target, "ROLLBACK");
    return true;
  }
  if (const auto* discard = std::get_if<Discard>(&statement)) {
    if (!discard->plans_only) {
      settings_.ResetAll();
      prepared_.clear();
      portals_.clear();
      host_->Unlisten({});
    }
    Complete(discard->plans_only ? "DISCARD PLANS" : "DISCARD ALL", target);
    return true;
  }
  if (const auto* prepare = std::get_if<PrepareStatement>(&statement)) {
    auto prepared = std::make_shared<Prepared>();
    prepared->sql = prepare->sql;
    if (!prepared_.emplace(prepare->name, std::move(prepared)).second) {
      Fail({.state = kStatementExists,
            .message = fmt::format("prepared statement \"{}\" already exists", prepare->name)});
    } else {
      Complete("PREPARE", target);
    }
    return true;
  }
  if (const auto* execute = std::get_if<ExecutePrepared>(&statement)) {
    const PreparedPtr prepared = FindPrepared(execute->name);
    if (prepared == nullptr) return true;
    const std::string sql =
        sql::ReplaceParameters(prepared->sql, [&](size_t i) -> std::optional<std::string> {
          if (i >= execute->values.size()) return std::nullopt;
          return fmt::format("({})", execute->values[i]);
        });
    if (ParseSessionStatement(sql).ok() && *ParseSessionStatement(sql)) {
      Fail(NotImplemented("EXECUTE is for queries and for what writes rows"));
    } else {
      RunStatement(sql, {}, target);
    }
    return true;
  }
  if (const auto* deallocate = std::get_if<Deallocate>(&statement)) {
    if (deallocate->name.empty()) {
      prepared_.clear();
    } else if (prepared_.erase(deallocate->name) == 0) {
      Fail({.state = kNoSuchStatement,
            .message = fmt::format("prepared statement \"{}\" does not exist", deallocate->name)});
      return true;
    }
    Complete("DEALLOCATE", target);
    return true;
  }
  if (const auto* declare = std::get_if<DeclareCursor>(&statement)) {
    ResultWriter::Wish wish = WishFor(declare->sql, target);
    wish.keeps = true;
    RunInEngine(ToEngine(declare->sql, {}), {}, std::move(wish),
                std::make_unique<RowMessages>(std::vector<int16_t>(), false),
                [this, name = declare->name, target](Outcome& outcome) {
                  if (outcome.failed) return;
                  Portal portal;
                  portal.rows = std::make_unique<Rows>(
                      Rows{std::move(outcome.kept), 0, std::move(outcome.columns)});
                  portals_.insert_or_assign(name, std::move(portal));
                  Complete("DECLARE CURSOR", target);
                });
    return true;
  }
  if (const auto* fetch = std::get_if<FetchRows>(&statement)) {
    const auto portal = portals_.find(fetch->cursor);
    if (portal == portals_.end() || portal->second.rows == nullptr) {
      Fail({.state = kNoSuchCursor,
            .message = fmt::format("cursor \"{}\" does not exist", fetch->cursor)});
      return true;
    }
    Rows* rows = portal->second.rows.get();
    if (target.describes && !fetch->moves) AppendRowDescription(&host_->out(), rows->columns, {});
    FetchFrom(rows, fetch->count, fetch->moves, false);
    return true;
  }
  if (const auto* close = std::get_if<CloseCursor>(&statement)) {
    if (close->name.empty()) {
      portals_.clear();
    } else if (portals_.erase(close->name) == 0) {
      Fail({.state = kNoSuchCursor,
            .message = fmt::format("cursor \"{}\" does not exist", close->name)});
      return true;
    }
    Complete("CLOSE CURSOR", target);
    return true;
  }
  if (const auto* listen = std::get_if<Listen>(&statement)) {
    const Status done = host_->Listen(listen->channel);
    done.ok() ? Complete("LISTEN", target) : Fail(done);
    return true;
  }
  if (const auto* unlisten = std::get_if<Unlisten>(&statement)) {
    host_->Unlisten(unlisten->channel);
    Complete("UNLISTEN", target);
    return true;
  }
  if (const auto* notify = std::get_if<Notify>(&statement)) {
    host_->Notify(notify->channel, notify->payload);
    Complete("NOTIFY", target);
    return true;
  }
  if (const auto* copy = std::get_if<CopyStatement>(&statement)) {
    BeginCopy(*copy, target);
    return true;
  }
  if (const auto* use = std::get_if<UseNamespace>(&statement)) {
    ResultWriter::Wish wish;
    wish.tag = "SET";
    RunInEngine(fmt::format("USE {}", use->name), {}, std::move(wish), nullptr,
                [this, name = use->name](Outcome& outcome) {
                  if (!outcome.failed) ns_ = sql::FoldCase(name);
                });
    return true;
  }
  if (const auto* nothing = std::get_if<Nothing>(&statement)) {
    Complete(nothing->tag, target);
    return true;
  }
  return false;
}

// The first namespace of search_path that is no placeholder; one that there is not is told by the
// first statement that uses it.
void Session::FollowSearchPath() {
  std::string_view path = *settings_.Get("search_path");
  const std::string copy(path);
  for (size_t begin = 0; begin <= copy.size();) {
    const size_t end = std::min(copy.find(',', begin), copy.size());
    const std::string name(TrimBlanks(std::string_view(copy).substr(begin, end - begin)));
    begin = end + 1;
    if (name.empty() || name.starts_with('$') || name.starts_with("\"$") || name == "pg_catalog") {
      continue;
    }
    ns_ = name;
    return;
  }
}

void Session::ShowRows(const Target& target, const std::vector<std::string>& names,
                       const std::vector<std::vector<std::string>>& rows, std::string_view tag) {
  std::string& out = host_->out();
  RowMessages format(target.formats, target.describes);
  format.Begin(&out, TextColumns(names));
  for (const std::vector<std::string>& row : rows) {
    std::vector<Datum> cells;
    for (const std::string& cell : row) cells.push_back(Datum::Text(cell));
    format.Row(&out, cells);
  }
  AppendComplete(&out, tag);
}

// --- COPY

void Session::BeginCopy(CopyStatement copy, const Target& target) {
  if (!copy.from_client) {
    const std::string sql =
        !copy.query.empty() ? copy.query
        : copy.columns.empty()
            ? fmt::format("SELECT * FROM {}", copy.table)
            : fmt::format("SELECT {} FROM {}", copy.columns.substr(1, copy.columns.size() - 2),
                          copy.table);
    ResultWriter::Wish wish = WishFor(sql, target);
    wish.rows_tag = "COPY";
    return RunInEngine(ToEngine(sql, {}), {}, std::move(wish),
                       std::make_unique<CopyMessages>(std::move(copy)), [](Outcome&) {});
  }
  auto copying = std::make_unique<Copying>(
      Copying{copy, CopyReader(copy), {}, 0, 0, block_ == Block::kNone, false, target});
  if (copying->own_block) block_ = Block::kOpen;
  copying_ = std::move(copying);
  MessageWriter(&host_->out(), 'G').Byte('\0').Int16(0);
}

void Session::OnCopyMessage(char type, std::string_view body) {
  Copying& copying = *copying_;
  Status status;
  switch (type) {
    case 'd': {
      status = copying.reader.Feed(body, &copying.rows);
      copying.bytes += body.size();
      if (status.ok()) return StoreCopied(false);
      break;
    }
    case 'c':
      status = copying.reader.Finish(&copying.rows);
      copying.ending = true;
      if (status.ok()) return StoreCopied(true);
      break;
    case 'f': {
      MessageReader in(body);
      status = Status(ErrorCode::kTimeout, fmt::format("COPY from stdin failed: {}", in.Text()));
      break;
    }
    case 'H':
    case 'S':
      return;
    default:
      status = InvalidSql("unexpected message during COPY from stdin");
  }
  Fail(status);
  AbandonCopy();
}

void Session::AbandonCopy() {
  const std::unique_ptr<Copying> copied = std::move(copying_);
  if (!copied->own_block) return;
  if (keeper_ != nullptr) std::exchange(keeper_, nullptr)->End();
  block_ = Block::kNone;
}

void Session::StoreCopied(bool all) {
  Copying& copying = *copying_;
  if (!all && copying.rows.size() < kCopiedAtOnce && copying.bytes < kCopiedBytesAtOnce) return;
  if (copying.rows.empty()) {
    copying.bytes = 0;
    if (copying.ending) EndCopy();
    return;
  }
  size_t end = 0;
  for (size_t bytes = 0; end < copying.rows.size() && end < kCopiedAtOnce; ++end) {
    for (const auto& field : copying.rows[end]) bytes += field ? field->size() : 0;
    if (end != 0 && bytes > kCopiedBytesAtOnce) break;
  }
  ResultWriter::Wish wish;
  wish.silent = true;
  RunInEngine(InsertOf(copying.copy, copying.rows, 0, end), {}, std::move(wish), nullptr,
              [this, end](Outcome& outcome) {
                if (outcome.failed) return AbandonCopy();
                Copying& copied = *copying_;
                copied.stored += end;
                copied.rows.erase(copied.rows.begin(),
                                  copied.rows.begin() + static_cast<std::ptrdiff_t>(end));
                if (copied.rows.empty()) copied.bytes = 0;
                StoreCopied(copied.ending);
              });
}

void Session::EndCopy() {
  const std::unique_ptr<Copying> copied = std::move(copying_);
  const std::string tag = fmt::format("COPY {}", copied->stored);
  if (!copied->own_block) return AppendComplete(&host_->out(), tag);
  block_ = Block::kNone;
  std::string id = keeper_ == nullptr ? std::string() : keeper_->Take();
  if (id.empty()) return AppendComplete(&host_->out(), tag);
  keeper_->Put(std::move(id));
  ResultWriter::Wish wish;
  wish.tag = tag;
  RunInEngine("COMMIT", {}, std::move(wish), nullptr, [](Outcome&) {});
}

// --- answers

void Session::Complete(std::string_view tag, const Target& target) {
  if (target.tells_no_rows) MessageWriter(&host_->out(), 'n');
  AppendComplete(&host_->out(), tag);
}

void Session::Fail(const ErrorFields& fields) {
  AppendError(&host_->out(), fields);
  FailBlock();
}

void Session::Fail(const Status& status, std::string_view sql, size_t before) {
  AppendError(&host_->out(), status, account_.role, sql, before);
  FailBlock();
}

void Session::FailBlock() {
  indebted_ = nullptr;
  if (block_ == Block::kOpen) block_ = Block::kFailed;
  if (query_ != nullptr) {
    query_->next = query_->statements.size();
  } else {
    skipping_ = true;
  }
}

void Session::Warn(std::string_view state, std::string_view message) {
  AppendError(&host_->out(), {.severity = "WARNING", .state = state, .message = message});
}

void Session::Ready() {
  skipping_ = false;
  const char state = block_ == Block::kNone ? 'I' : block_ == Block::kOpen ? 'T' : 'E';
  MessageWriter(&host_->out(), 'Z').Byte(state);
}

}  // namespace kalamdb::postgres
