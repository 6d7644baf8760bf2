// The extended protocol: prepared statements and portals.
#include <fmt/format.h>

#include "postgres/session.h"
#include "postgres/values.h"

namespace kalamdb::postgres {

namespace {

// Of one session, beside the bound of its memory: the end of each transaction looks at them.
constexpr size_t kMostPortals = 256;

}  // namespace

void Session::OnParse(std::string_view body) {
  // If this fails, a Bind must not find the statement before it.
  if (body.starts_with('\0')) prepared_.erase("");
  using Named = std::pair<std::string, PreparedPtr>;
  const auto read = [](std::string_view bytes) -> Result<Named> {
    KDB_ASSIGN_OR_RETURN(Parse parse, ReadParse(bytes));
    KDB_ASSIGN_OR_RETURN(std::vector<Statement> statements, ReadStatements(parse.sql));
    if (statements.size() > 1)
      return InvalidSql("cannot insert multiple commands into a prepared statement");
    auto prepared =
        std::make_shared<Prepared>(Prepared{std::move(statements[0]), std::move(parse.types)});
    const Statement& statement = prepared->statement;
    CompleteParameterTypes(statement.sql, &prepared->types,
                           statement.own == nullptr ? &prepared->compared : nullptr);
    return Named(parse.name, std::move(prepared));
  };
  Read<Named>(body, read, [this](const Named& made) {
    if (Keep(made.first, made.second)) MessageWriter(&Out(), '1');
  });
}

bool Session::Keep(const std::string& name, const PreparedPtr& prepared) {
  if (!name.empty() && prepared_.contains(name)) {
    Fail({.state = kStatementExists,
          .message = fmt::format("prepared statement \"{}\" already exists", name)});
    return false;
  }
  const size_t bytes = sizeof(Prepared) + name.size() + prepared->statement.memory_bytes() +
                       2 * prepared->types.size() * sizeof(int32_t);  // and `zoneless`
  if ((!name.empty() || bytes > kShortMessage) && !Hold(&prepared->memory, bytes)) return false;
  prepared_.insert_or_assign(name, prepared);
  return true;
}

bool Session::Keep(const std::string& name, const PortalPtr& portal) {
  if (!name.empty() && portals_.contains(name)) {
    Fail({.state = kCursorExists, .message = fmt::format("cursor \"{}\" already exists", name)});
    return false;
  }
  if (!name.empty() && portals_.size() >= kMostPortals) {
    Fail(LimitExceeded(fmt::format("a session may have {} cursors", kMostPortals)));
    return false;
  }
  size_t bytes =
      sizeof(Portal) + name.size() + portal->ns.size() + portal->formats.size() * sizeof(int16_t);
  if (!name.empty()) bytes += portal->prepared->statement.memory_bytes();
  for (const Value& value : portal->values) {
    bytes += sizeof value + sizeof(DataType) +
             (value.datum().has_bytes() ? value.datum().text().size() : 0);
  }
  if ((!name.empty() || bytes > kShortMessage) && !Hold(&portal->memory, bytes)) return false;
  portal->number = ++last_portal_;
  portals_.insert_or_assign(name, portal);
  return true;
}

void Session::ClosePortals() {
  std::erase_if(portals_, [](const auto& named) { return !named.second->held; });
}

void Session::ClosePortalsAfter(uint64_t number) {
  std::erase_if(portals_, [number](const auto& named) { return named.second->number > number; });
}

Session::PreparedPtr Session::FindPrepared(std::string_view name) {
  if (const auto found = prepared_.find(name); found != prepared_.end()) return found->second;
  Fail({.state = kNoSuchStatement,
        .message = fmt::format("prepared statement \"{}\" does not exist", name)});
  return nullptr;
}

Session::PortalPtr Session::FindPortal(std::string_view name) {
  if (const auto found = portals_.find(name); found != portals_.end()) return found->second;
  Fail({.state = kNoSuchCursor, .message = fmt::format("cursor \"{}\" does not exist", name)});
  return nullptr;
}

bool Session::OnBind(std::string_view body) {
  MessageReader in(body);
  const std::string name(in.Text());
  const PreparedPtr prepared = FindPrepared(in.Text());
  if (prepared == nullptr) return true;
  // Binary values can be read only when their types are known.
  const auto formats = static_cast<uint16_t>(in.Int16());
  bool binary = false;
  for (size_t i = 0; !prepared->described && i < prepared->types.size() && i < body.size(); ++i) {
    if (i < formats) binary = in.Int16() == 1;
    if (!binary || prepared->types[i] != 0) continue;
    Describe(prepared, [] {});
    return false;
  }
  if (prepared->compares_untyped()) {
    TypeCompared(prepared, [] {});
    return false;
  }
  const auto read = [prepared](std::string_view bytes) -> Result<PortalPtr> {
    KDB_ASSIGN_OR_RETURN(Bind bind, ReadBind(bytes));
    KDB_ASSIGN_OR_RETURN(PortalPtr portal, BindValues(prepared, bind));
    portal->formats = std::move(bind.result_formats);
    return portal;
  };
  Read<PortalPtr>(body, read, [this, name](const PortalPtr& portal) {
    portal->ns = settings_->ns();
    if (!Keep(name, portal)) return;
    Out();  // completes the Bind before this one
    DropOffsets(portal, [this] { owes_bind_complete_ = true; });
  });
  return true;
}

// As in DropOffsets, the other parameters stay without a type.
void Session::TypeCompared(const PreparedPtr& prepared, std::function<void()> then) {
  if (!CheckBlock(prepared->statement)) return;
  engine::SqlRequest request = DescribingRequest(*prepared);
  request.skips_columns = true;
  Submit(std::move(request), {.before = prepared->statement.before},
         [prepared, then = std::move(then)](Outcome& outcome) {
           const std::vector<bool> compared = std::exchange(prepared->compared, {});
           for (size_t i = 0; i < compared.size() && i < outcome.parameters.size(); ++i) {
             const DataType& type = outcome.parameters[i];
             if (compared[i] && prepared->types[i] == 0 && type.kind != TypeKind::kText)
               prepared->types[i] = WireTypeOf(type).oid;
           }
           then();
         });
}

// The other parameters stay without a type: an inferred one may be wrong, and a statement must not
// depend on the time zone of its client.
void Session::DropOffsets(const PortalPtr& portal, std::function<void()> then) {
  bool has_offset = false;
  for (size_t i = 0; portal->prepared->zoneless.empty() && i < portal->values.size(); ++i)
    has_offset = has_offset || (portal->prepared->types[i] == 0 && HasOffset(portal->values[i]));
  if (!has_offset) return then();
  engine::SqlRequest request = DescribingRequest(*portal->prepared);
  if (request.sql.empty()) return then();
  if (!CheckBlock(portal->prepared->statement)) return;
  request.skips_columns = true;
  Submit(std::move(request), {.before = portal->prepared->statement.before},
         [this, portal, then = std::move(then)](Outcome& outcome) {
           outcome.parameters.resize(portal->values.size());
           for (const DataType& type : outcome.parameters) {
             const bool zoneless = IsZoneless(type.kind == TypeKind::kList ? type.element() : type);
             portal->prepared->zoneless.push_back(zoneless ? WireTypeOf(type).oid : 0);
           }
           const auto typed = std::make_shared<Status>();
           Await([this, typed, then] { typed->ok() ? then() : Fail(*typed); });
           host_->Compute(0, [portal, typed] { *typed = Retype(portal.get()); });
         });
}

Status Session::Retype(Portal* portal) {
  const std::vector<int32_t>& zoneless = portal->prepared->zoneless;
  for (size_t i = 0; i < zoneless.size(); ++i) {
    Value& value = portal->values[i];
    if (zoneless[i] == 0 || portal->prepared->types[i] != 0 || !HasOffset(value)) continue;
    KDB_ASSIGN_OR_RETURN(Parameter parameter,
                         ReadParameter(value.datum().text(), false, zoneless[i]));
    value = std::move(parameter.value);
    portal->types[i] = parameter.type;
  }
  return {};
}

Result<Session::PortalPtr> Session::BindValues(const PreparedPtr& prepared, const Bind& bind) {
  if (bind.values.size() != prepared->types.size()) {
    return Status(ErrorCode::kInvalidInput,
                  fmt::format("{} parameters were supplied, but the prepared statement requires {}",
                              bind.values.size(), prepared->types.size()));
  }
  auto portal = std::make_shared<Portal>();
  portal->prepared = prepared;
  portal->values.reserve(bind.values.size());
  portal->types.reserve(bind.values.size());
  // Binary arrays become text, which can be many times as long.
  constexpr size_t kMostGrowthBytes = 16 << 20;
  size_t sent = 0, read = 0;
  for (size_t i = 0; i < bind.values.size(); ++i) {
    KDB_ASSIGN_OR_RETURN(
        Parameter parameter,
        ReadParameter(bind.values[i], IsBinary(bind.formats, i), prepared->types[i]));
    if (bind.values[i] && parameter.value.datum().has_bytes()) {
      sent += bind.values[i]->size();
      read += parameter.value.datum().text().size();
    }
    if (read > sent + kMostGrowthBytes) return LimitExceeded("the parameters are too long as text");
    portal->values.push_back(std::move(parameter.value));
    portal->types.push_back(parameter.type);
  }
  KDB_RETURN_IF_ERROR(Retype(portal.get()));
  return portal;
}

void Session::OnDescribe(char kind, std::string_view name) {
  if (kind == 'P') {
    pending_ = FindPortal(name);
    pending_runs_ = false;
    if (pending_ != nullptr) pending_->owes = Portal::Owes::kColumnsOrNoData;
  } else if (const PreparedPtr prepared = FindPrepared(name)) {
    Describe(prepared, [this, prepared] {
      {
        MessageWriter message(&Out(), 't');
        message.Int16(static_cast<int>(prepared->types.size()));
        for (const int32_t type : prepared->types) message.Int32(type);
      }
      SendRowDescription(prepared->columns, {});
    });
  }
}

void Session::OnExecute(std::string_view name, int32_t most) {
  pending_ = FindPortal(name);
  pending_runs_ = true;
  pending_rows_ = static_cast<uint32_t>(std::max(most, 0));
}

bool Session::NeedsMoreThan(std::string_view unread) const {
  return pending_ != nullptr && pending_runs_ && LookForSync(unread) == Sync::kNotKnownYet;
}

// A portal that runs right after it was described is planned once: its rows tell its columns. One
// that Sync follows needs no transaction around it.
bool Session::RunPending(char type, std::string_view body, std::string_view unread) {
  if (pending_ == nullptr) return false;
  const PortalPtr portal = std::exchange(pending_, nullptr);
  if (pending_runs_) {
    RunPortal(portal, LookForSync(unread) == Sync::kComesNext, pending_rows_);
    return true;
  }
  if (type == 'E') {
    const auto named = portals_.find(MessageReader(body).Text());
    if (named != portals_.end() && named->second == portal) return false;
  }
  portal->owes = Portal::Owes::kNothing;
  if (portal->rows != nullptr) {
    SendRowDescription(portal->rows->columns, portal->formats);
  } else {
    Describe(
        portal->prepared,
        [this, portal] { SendRowDescription(portal->prepared->columns, portal->formats); },
        portal->ns);
  }
  return true;
}

bool Session::Remember(Prepared* prepared, Signature told, size_t other_bytes) {
  const size_t bytes = told.size() * sizeof(int32_t) + other_bytes;
  if ((prepared->memory.bytes() != 0 || bytes > kShortMessage) &&
      !prepared->columns_memory.Resize(account_.memory, bytes))
    return false;
  prepared->told = std::move(told);
  return true;
}

void Session::SendRowDescription(const Columns& columns, const std::vector<int16_t>& formats) {
  if (!columns.empty()) return AppendRowDescription(&Out(), columns, formats);
  MessageWriter(&Out(), 'n');
}

engine::SqlRequest Session::DescribingRequest(const Prepared& prepared) {
  const Statement& statement = prepared.statement;
  engine::SqlRequest request;
  if (statement.own == nullptr) request.sql = statement.sql;
  if (const auto* cursor = std::get_if<DeclareCursor>(statement.own.get()))
    request.sql = cursor->sql;
  request.describes = true;
  for (const int32_t type : prepared.types) request.declared.push_back(TypeOfOid(type));
  return request;
}

void Session::Describe(const PreparedPtr& prepared, std::function<void()> then,
                       const std::string& ns) {
  const Statement& statement = prepared->statement;
  if (!CheckBlock(statement)) return;
  const auto learn = [this, prepared, then = std::move(then)](Outcome& outcome) {
    const SessionStatement* own = prepared->statement.own.get();
    Columns columns = own != nullptr ? ColumnsOf(*own) : std::move(outcome.columns);
    if (!Remember(prepared.get(), SignatureOf(columns), BytesOf(columns)))
      return Fail(SessionsHoldTooMuch());
    prepared->columns = std::move(columns);
    outcome.parameters.resize(prepared->types.size());
    for (size_t i = 0; i < prepared->types.size(); ++i) {
      if (prepared->types[i] == 0) prepared->types[i] = WireTypeOf(outcome.parameters[i]).oid;
    }
    prepared->described = true;
    then();
  };
  engine::SqlRequest request = DescribingRequest(*prepared);
  if (request.sql.empty()) {
    Outcome nothing;
    return learn(nothing);
  }
  request.ns = ns;
  Submit(std::move(request), {.before = statement.before}, learn);
}

void Session::OnClose(char kind, std::string_view name) {
  kind == 'S' ? prepared_.erase(std::string(name)) : portals_.erase(std::string(name));
  MessageWriter(&Out(), '3');
}

}  // namespace kalamdb::postgres
