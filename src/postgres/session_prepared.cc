// The extended protocol: prepared statements and portals.
#include "postgres/session.h"
#include "postgres/values.h"

namespace kalamdb::postgres {

void Session::OnParse(std::string_view body) {
  // If this fails, a Bind must not find the statement before it.
  if (body.starts_with('\0')) prepared_.Close("");
  Read<NamedPrepared>(body, ReadPrepared, [this](const NamedPrepared& made) {
    if (Check(prepared_.Keep(made.first, made.second))) MessageWriter(&Out(), '1');
  });
}

bool Session::OnBind(std::string_view body) {
  MessageReader in(body);
  const std::string name(in.Text());
  const PreparedPtr prepared = Checked(prepared_.Find(in.Text()));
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
    if (!Check(portals_.Keep(name, portal))) return;
    Out();  // completes the Bind before this one
    DropOffsets(portal, [this] { owes_bind_complete_ = true; });
  });
  return true;
}

// As in DropOffsets, the other parameters stay without a type.
void Session::TypeCompared(const PreparedPtr& prepared, std::function<void()> then) {
  if (!CheckBlock(prepared->statement)) return;
  engine::SqlRequest request =
      prepared->DescribingRequest(engine::SqlRequest::Purpose::kParameters);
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
  engine::SqlRequest request =
      portal->prepared->DescribingRequest(engine::SqlRequest::Purpose::kParameters);
  if (request.sql.empty()) return then();
  if (!CheckBlock(portal->prepared->statement)) return;
  Submit(std::move(request), {.before = portal->prepared->statement.before},
         [this, portal, then = std::move(then)](Outcome& outcome) {
           outcome.parameters.resize(portal->values.size());
           for (const DataType& type : outcome.parameters) {
             const bool zoneless = IsZoneless(type.kind == TypeKind::kList ? type.element() : type);
             portal->prepared->zoneless.push_back(zoneless ? WireTypeOf(type).oid : 0);
           }
           const auto typed = std::make_shared<Status>();
           Await([this, typed, then] { typed->ok() ? then() : Fail(*typed); });
           host_->Compute(0, [portal, typed] { *typed = portal->Retype(); });
         });
}

void Session::OnDescribe(char kind, std::string_view name) {
  if (kind == 'P') {
    pending_ = Checked(portals_.Find(name));
    pending_runs_ = false;
    if (pending_ != nullptr) pending_->owes = Portal::Owes::kColumnsOrNoData;
  } else if (const PreparedPtr prepared = Checked(prepared_.Find(name))) {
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
  pending_ = Checked(portals_.Find(name));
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
    const Result<PortalPtr> named = portals_.Find(MessageReader(body).Text());
    if (named.ok() && *named == portal) return false;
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

void Session::SendRowDescription(const Columns& columns, const std::vector<int16_t>& formats) {
  if (!columns.empty()) return AppendRowDescription(&Out(), columns, formats);
  MessageWriter(&Out(), 'n');
}

void Session::Describe(const PreparedPtr& prepared, std::function<void()> then,
                       const std::string& ns) {
  const Statement& statement = prepared->statement;
  if (!CheckBlock(statement)) return;
  const auto learn = [this, prepared, then = std::move(then)](Outcome& outcome) {
    const SessionStatement* own = prepared->statement.own.get();
    Columns columns = own != nullptr ? ColumnsOf(*own) : std::move(outcome.columns);
    if (!Check(prepared->Remember(account_, SignatureOf(columns), BytesOf(columns)))) return;
    prepared->columns = std::move(columns);
    outcome.parameters.resize(prepared->types.size());
    for (size_t i = 0; i < prepared->types.size(); ++i) {
      if (prepared->types[i] == 0) prepared->types[i] = WireTypeOf(outcome.parameters[i]).oid;
    }
    prepared->described = true;
    then();
  };
  engine::SqlRequest request = prepared->DescribingRequest(engine::SqlRequest::Purpose::kDescribe);
  if (request.sql.empty()) {
    Outcome nothing;
    return learn(nothing);
  }
  request.ns = ns;
  Submit(std::move(request), {.before = statement.before}, learn);
}

void Session::OnClose(char kind, std::string_view name) {
  kind == 'S' ? prepared_.Close(std::string(name)) : portals_.Close(std::string(name));
  MessageWriter(&Out(), '3');
}

}  // namespace kalamdb::postgres
