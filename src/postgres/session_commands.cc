// Statements that the session answers itself: settings, PREPARE, cursors, channels.
#include <fmt/format.h>

#include "postgres/session.h"
#include "types/convert.h"

namespace kalamdb::postgres {

namespace {

// NULL becomes the empty text.
std::string TextOf(const Argument& argument, const std::vector<Value>& values) {
  if (argument.parameter == 0) return argument.text.value_or("");
  std::string text;
  if (const Value& value = values[argument.parameter - 1]; !value.null())
    AppendText(&text, value.datum());
  return text;
}

// Of a 'D' message. They point into it.
std::vector<Bind::Value> CellsOf(std::string_view message) {
  MessageReader in(message.substr(1 + sizeof(int32_t)));
  std::vector<Bind::Value> cells(static_cast<size_t>(in.Int16()));
  for (Bind::Value& cell : cells) cell = in.Field();
  return cells;
}

}  // namespace

Columns Session::ColumnsOf(const SessionStatement& statement) const {
  Columns columns;
  const auto add = [&](const std::string& name) {
    columns.push_back({name, DataType::Of(TypeKind::kText)});
  };
  if (const auto* show = std::get_if<ShowSetting>(&statement)) {
    add(show->name.empty() ? "name" : show->name);
    if (show->name.empty()) add("setting");
  } else if (const auto* select = std::get_if<SessionCalls>(&statement)) {
    for (const SessionCalls::Call& call : select->calls) add(call.label);
  } else if (const auto* fetch = std::get_if<FetchRows>(&statement);
             fetch != nullptr && !fetch->moves) {
    const Result<PortalPtr> cursor = portals_.Find(fetch->cursor);
    if (cursor.ok() && (*cursor)->rows != nullptr) return (*cursor)->rows->columns;
  }
  return columns;
}

void Session::ShowRows(const Portal& portal, const std::vector<std::vector<std::string>>& rows,
                       std::string_view tag) {
  std::string& out = Out();
  RowMessages format(portal.formats, portal.owes != Portal::Owes::kNothing);
  format.Begin(&out, ColumnsOf(*portal.prepared->statement.own));
  for (const std::vector<std::string>& row : rows) {
    std::vector<Datum> cells;
    for (const std::string& cell : row) cells.push_back(Datum::Text(cell));
    (void)format.Row(&out, cells);  // texts cannot fail
  }
  SendTag(portal, tag);
}

void Session::Run(const SetSettings& s, const PortalPtr& portal) {
  if (!Check(AdmitChanges(s.changes.size()))) return;
  for (const SetSetting& change : s.changes) {
    if (!Check(Change(change))) return;
  }
  Complete(*portal, portal->prepared->statement.tag);
}

void Session::Run(const ShowSetting& s, const PortalPtr& portal) {
  std::vector<std::vector<std::string>> rows;
  if (s.name.empty()) {
    for (const auto& [name, value] : settings_->All()) rows.push_back({name, value});
  } else {
    const Result<std::string> value = settings_->Get(s.name);
    if (!value.ok()) return Fail(value.status());
    rows.push_back({*value});
  }
  ShowRows(*portal, rows, "SHOW");
}

void Session::Run(const SessionCalls& s, const PortalPtr& portal) {
  // An I/O thread copies them for each call. No setting and no notification is as long.
  constexpr size_t kLongestArgument = 32 << 10;
  for (const Value& value : portal->values) {
    if (value.datum().has_bytes() && value.datum().text().size() > kLongestArgument) {
      return Fail(LimitExceeded(fmt::format("an argument of {} may have {} bytes",
                                            s.calls[0].function, kLongestArgument)));
    }
  }
  for (const SessionCalls::Call& call : s.calls) {
    for (const Argument& argument : call.arguments) {
      if (argument.parameter > portal->values.size())
        return Fail(InvalidSql(fmt::format("there is no parameter ${}", argument.parameter)));
    }
  }
  const auto changes = std::ranges::count(s.calls, "set_config", &SessionCalls::Call::function);
  if (!Check(AdmitChanges(static_cast<size_t>(changes)))) return;
  // A later call may fail, and then takes the earlier ones back.
  if (block_ == nullptr && (changes > 0 || s.calls.size() > 1)) OpenBlock();
  std::vector<std::string> row;
  for (const SessionCalls::Call& call : s.calls) {
    if (block_ != nullptr) block_->NoteQuery();
    const auto argument = [&](size_t i) { return TextOf(call.arguments[i], portal->values); };
    if (call.function == "pg_notify") {
      if (!Check(Send({argument(0), argument(1)}))) return;
      row.emplace_back();
      continue;
    }
    if (call.function == "set_config") {
      bool local = false;
      if (argument(0).empty() || !ParseBool(argument(2), &local))
        return Fail(InvalidSql("set_config takes a name, a value and a boolean"));
      const Argument& value = call.arguments[1];
      const bool resets =
          value.parameter == 0 ? !value.text : portal->values[value.parameter - 1].null();
      if (!Check(Change({argument(0), resets ? std::nullopt : std::optional(argument(1)), local})))
        return;
    }
    Result<std::string> value = settings_->Get(argument(0));
    if (!value.ok()) return Fail(value.status());
    row.push_back(value.Take());
  }
  ShowRows(*portal, {row}, "SELECT 1");
}

void Session::Run(const DiscardAll&, const PortalPtr& portal) {
  // No rollback would bring back what it drops.
  if (block_ != nullptr && !block_->implicit()) {
    return Fail({.state = kTransactionOpen,
                 .message = "DISCARD ALL cannot run inside a transaction block"});
  }
  if (!Check(Change({}))) return;
  if (block_ != nullptr) block_->set_settings_before(initial_);
  prepared_.CloseAll();
  portals_.CloseAll();
  host_->Unlisten({});
  Complete(*portal, "DISCARD ALL");
}

void Session::Run(const PrepareStatement& s, const PortalPtr& portal) {
  const auto prepared = std::make_shared<Prepared>(Prepared{{s.sql, s.tag}, s.types});
  prepared->compared = s.compared;
  if (Check(prepared_.Keep(s.name, prepared))) Complete(*portal, "PREPARE");
}

void Session::Run(const ExecutePrepared& s, const PortalPtr& portal) {
  const PreparedPtr prepared = Checked(prepared_.Find(s.name));
  if (prepared == nullptr) return;
  if (prepared->statement.own != nullptr || portal->owes == Portal::Owes::kNothing) {
    return Fail(
        NotImplemented("EXECUTE runs queries and changes of rows, and cannot be prepared itself"));
  }
  // `portal` owns `s`.
  if (prepared->compares_untyped())
    return TypeCompared(prepared, [this, &s, portal] { Run(s, portal); });
  const auto run = [this, &s, portal, prepared](const std::vector<Bind::Value>& computed) {
    Bind bind;
    for (const Argument& value : s.values) {
      bind.values.push_back(value.parameter == 0 ? Bind::Value(value.text)
                                                 : computed[value.parameter - 1]);
    }
    const Result<PortalPtr> bound = BindValues(prepared, bind);
    if (!bound.ok()) return Fail(bound.status());
    (*bound)->owes = portal->owes;
    (*bound)->formats = portal->formats;
    (*bound)->alone = portal->alone;
    DropOffsets(*bound, [this, typed = *bound] { RunInEngine(typed); });
  };
  if (s.query.empty()) return run({});
  // The engine computes them, so that a cast means what it means in every other statement.
  engine::SqlRequest request;
  request.sql = s.query;
  ResultWriter::Options options;
  options.format = std::make_unique<RowMessages>(std::vector<int16_t>(), /*describes=*/false);
  options.keeps_in = account_.memory;
  Submit(std::move(request), std::move(options), [this, &s, run](Outcome& outcome) {
    const auto expected = std::ranges::max(s.values, {}, &Argument::parameter).parameter;
    if (outcome.rows != 1 || outcome.kept->columns.size() != expected)
      return Fail(InvalidSql("each argument of EXECUTE must be one value"));
    // This thread reads them.
    constexpr size_t kMostComputedBytes = 32 << 10;
    if (outcome.kept->messages.size() > kMostComputedBytes) {
      return Fail(LimitExceeded(
          fmt::format("the arguments of EXECUTE may have {} bytes", kMostComputedBytes)));
    }
    std::vector<Bind::Value> cells = CellsOf(outcome.kept->messages);
    for (size_t i = 0; i < cells.size(); ++i) {
      // A result shows t and f, but a cast to text gives the words.
      if (cells[i] && outcome.kept->columns[i].type.kind == TypeKind::kBoolean) {
        cells[i] = *cells[i] == "t" ? "true" : "false";
      }
    }
    run(cells);
  });
}

void Session::Run(const Deallocate& s, const PortalPtr& portal) {
  if (s.name.empty()) {
    prepared_.CloseAll();
    Complete(*portal, "DEALLOCATE ALL");
  } else if (Check(prepared_.Find(s.name).status())) {
    prepared_.Close(s.name);
    Complete(*portal, "DEALLOCATE");
  }
}

void Session::Run(const DeclareCursor& s, const PortalPtr& portal) {
  if (block_ == nullptr && !s.held) {
    return Fail({.state = kNoTransaction,
                 .message = "DECLARE CURSOR can only be used in transaction blocks"});
  }
  const auto cursor = std::make_shared<Portal>(
      Portal{portal->prepared, std::move(portal->values), std::move(portal->types)});
  cursor->ns = portal->ns;
  cursor->held = s.held;
  cursor->ran = true;
  RunKeeping(cursor, s.sql, [this, portal, cursor, name = s.name] {
    if (Check(portals_.Keep(name, cursor))) Complete(*portal, "DECLARE CURSOR");
  });
}

void Session::Run(const FetchRows& s, const PortalPtr& portal) {
  const PortalPtr cursor = Checked(portals_.Find(s.cursor));
  if (cursor == nullptr) return;
  const Statement& query = cursor->prepared->statement;
  if (!cursor->ran && query.own == nullptr && query.tag == "SELECT") {
    cursor->ran = true;
    return RunKeeping(cursor, query.sql, [this, s, portal] { Run(s, portal); });
  }
  if (cursor->rows == nullptr) return Fail(InvalidOperation("the portal has no rows to fetch"));
  for (size_t i = 0; !s.moves && i < cursor->rows->columns.size(); ++i) {
    if (IsBinary(portal->formats, i) != IsBinary(cursor->formats, i))
      return Fail(NotImplemented("FETCH gives rows as text"));
  }
  if (!s.moves && std::exchange(portal->owes, {}) != Portal::Owes::kNothing)
    SendRowDescription(cursor->rows->columns, cursor->formats);
  SendRows(cursor, s.count, s.moves, [this, portal](uint64_t sent) {
    Complete(*portal, fmt::format("{} {}", portal->prepared->statement.tag, sent));
  });
}

void Session::Run(const CloseCursor& s, const PortalPtr& portal) {
  if (s.name.empty()) {
    portals_.CloseAll();
  } else if (!Check(portals_.Find(s.name).status())) {
    return;
  }
  portals_.Close(s.name);
  Complete(*portal, s.name.empty() ? "CLOSE CURSOR ALL" : "CLOSE CURSOR");
}

void Session::Run(const Listen& s, const PortalPtr& portal) {
  Await([this, portal] { Complete(*portal, "LISTEN"); });
  host_->Listen(s.channel);
}

void Session::Run(const Unlisten& s, const PortalPtr& portal) {
  host_->Unlisten(s.channel);
  Complete(*portal, "UNLISTEN");
}

void Session::Run(const Notify& s, const PortalPtr& portal) {
  if (Check(Send(s))) Complete(*portal, "NOTIFY");
}

// The engine says whether there is such a namespace.
void Session::Run(const UseNamespace& s, const PortalPtr& portal) {
  RunInEngine(portal, [this, name = s.name](Outcome&) { Check(Change({"search_path", name})); });
}

void Session::Run(const Nothing&, const PortalPtr& portal) {
  Complete(*portal, portal->prepared->statement.tag);
}

}  // namespace kalamdb::postgres
