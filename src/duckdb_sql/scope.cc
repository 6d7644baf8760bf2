// Resolving names of a query from the inside out.
#include "duckdb_sql/scope.h"

#include "base/ascii.h"
#include "binder/expr_binder.h"
#include "sql/ordinal.h"
#include "sql/qualifier.h"

namespace kalamdb::analytics {
namespace {

// Bounds the message about an unknown column of a wide join.
constexpr size_t kMaxNamedFields = 200;

bool Qualifies(const Relation& relation, const std::vector<std::string>& path, size_t names) {
  // A subquery has a name, and no table.
  const bool by_alias = relation.aliased || names == 1;
  if (names == 0 || (by_alias && relation.alias.empty())) return false;
  const sql::QualifiedRelation named{relation.ns, relation.table,
                                     by_alias ? relation.alias : std::string_view()};
  return named.IsNamedBy(std::span(path).first(names));
}

Status UnknownField(const Scope& scope, const std::vector<std::string>& path) {
  std::string message = fmt::format("No field named {}.", fmt::join(path, "."));
  std::string fields;
  size_t named = 0;
  bool is_table = false;
  for (const Scope* s = &scope; s != nullptr; s = s->parent) {
    for (const Relation* relation : s->relations) {
      is_table = is_table || Qualifies(*relation, path, path.size());
      for (const ScopeColumn& column : relation->columns) {
        if (++named > kMaxNamedFields) break;
        if (!fields.empty()) fields += ", ";
        fields += fmt::format("{}.{}", relation->alias, column.name);
      }
    }
  }
  if (!fields.empty()) message += " Valid fields are " + fields + ".";
  if (is_table) message += query::kWholeRowHint;
  return {ErrorCode::kColumnNotFound, std::move(message)};
}

Status Ambiguous(const std::vector<std::string>& path) {
  return InvalidSql(fmt::format("Ambiguous reference to field {}", fmt::join(path, ".")),
                    Reason::kAmbiguousColumn);
}

void NoteUse(const Scope& owner, const Scope& user) {
  if (&owner != &user && owner.level != nullptr) owner.level->used_from_inside = true;
}

}  // namespace

const CommonTableInfo* Scope::FindCommonTable(std::string_view name) const {
  for (const Scope* s = this; s != nullptr; s = s->parent) {
    auto it = s->common_tables.find(name);
    if (it != s->common_tables.end()) return it->second.get();
  }
  return nullptr;
}

ColumnUses CountColumnUses(const Scope& scope) {
  ColumnUses uses;
  for (const Scope* s = &scope; s != nullptr; s = s->parent) {
    if (s->level != nullptr)
      (s->level == scope.level ? uses.own : uses.outer) += s->level->column_uses;
  }
  return uses;
}

CorrelationWatch::CorrelationWatch(const Scope* around) {
  for (const Scope* s = around; s != nullptr; s = s->parent) {
    if (s->level != nullptr) uses_before_.emplace(s->level, s->level->column_uses);
  }
}

std::vector<LevelState*> CorrelationWatch::UsedLevels() const {
  std::vector<LevelState*> used;
  for (const auto& [level, before] : uses_before_) {
    if (level->column_uses != before) used.push_back(level);
  }
  return used;
}

Result<ResolvedColumn> ResolveColumn(const Scope& scope, const std::vector<std::string>& path) {
  if (path.empty()) return InvalidSql("A column without a name");
  for (const Scope* s = &scope; s != nullptr; s = s->parent) {
    const ScopeColumn* found = nullptr;
    size_t matches = 0;
    bool qualified = false;
    auto consider = [&](const ScopeColumn& column) {
      if (!EqualsIgnoreCase(column.name, path.back())) return;
      found = &column;
      ++matches;
    };
    if (path.size() == 1) {
      for (const ScopeColumn& column : s->star) consider(column);
    } else {
      for (const Relation* relation : s->relations) {
        if (!Qualifies(*relation, path, path.size() - 1)) continue;
        qualified = true;
        for (const ScopeColumn& column : relation->columns) consider(column);
      }
    }
    if (matches > 1) return Ambiguous(path);
    if (matches == 1) {
      NoteUse(*s, scope);
      return ResolvedColumn{*found, s == &scope, s->level};
    }
    if (qualified) break;  // this table hides outer ones of its name
  }
  return UnknownField(scope, path);
}

TableColumn FindTableColumn(const std::vector<Relation*>& relations, const ScopeColumn& column) {
  for (const Relation* relation : relations) {
    if (column.scan < 0 || relation->scan != column.scan) continue;
    const auto& columns = relation->columns;
    const auto found = std::ranges::find(columns, column.sql, &ScopeColumn::sql);
    if (found != columns.end()) return {relation, static_cast<size_t>(found - columns.begin())};
  }
  return {};
}

TableColumn FindTableColumn(const Scope& scope, const sql::Expr& e) {
  if (e.kind != sql::ExprKind::kColumn) return {};
  const Result<ResolvedColumn> resolved = ResolveColumn(scope, e.path);
  TableColumn found;
  for (const Scope* at = &scope; resolved.ok() && at != nullptr && found.relation == nullptr;
       at = at->parent) {
    found = FindTableColumn(at->relations, resolved->column);
  }
  return found;
}

Result<const Relation*> ResolveRelation(const Scope& scope, const std::vector<std::string>& path) {
  for (const Scope* s = &scope; s != nullptr; s = s->parent) {
    const Relation* found = nullptr;
    for (const Relation* relation : s->relations) {
      if (!Qualifies(*relation, path, path.size())) continue;
      if (found != nullptr) return Ambiguous(path);
      found = relation;
    }
    if (found == nullptr) continue;
    NoteUse(*s, scope);
    if (s->level != nullptr) ++s->level->column_uses;
    return found;
  }
  return InvalidSql(fmt::format("Invalid qualifier {}", fmt::join(path, ".")));
}

std::string DistinctNames::Take(const std::string& wanted) {
  const auto [wanted_before, fresh] = taken_.try_emplace(AsciiLower(wanted), 0);
  std::string name = wanted;
  while (!fresh) {
    name = fmt::format("{}_{}", wanted, ++wanted_before->second);
    if (taken_.try_emplace(AsciiLower(name), 0).second) break;
  }
  return name;
}

std::string ColumnName(std::string name) {
  std::replace(name.begin(), name.end(), '#', '_');
  return name;
}

bool NamesDifferentOutputs(const sql::Expr& e, const std::vector<ScopeColumn>& columns) {
  if (e.kind != sql::ExprKind::kColumn || e.path.size() != 1) return false;
  const auto is_named = [&](const ScopeColumn& c) { return EqualsIgnoreCase(c.name, e.path[0]); };
  return OutputPosition(e, columns) == 0 && std::ranges::any_of(columns, is_named);
}

size_t OutputPosition(const sql::Expr& e, const std::vector<ScopeColumn>& columns) {
  if (e.kind != sql::ExprKind::kColumn || e.path.size() != 1) return 0;
  size_t position = 0;
  for (size_t i = 0; i < columns.size(); ++i) {
    if (!EqualsIgnoreCase(columns[i].name, e.path[0])) continue;
    if (position != 0 && columns[position - 1].sql != columns[i].sql) return 0;
    if (position == 0) position = i + 1;
  }
  return position;
}

size_t GroupedOutputPosition(const sql::Expr& e, const Scope& scope,
                             const std::vector<ScopeColumn>& columns) {
  const size_t position = OutputPosition(e, columns);
  if (position == 0) return 0;
  const Result<ResolvedColumn> input = ResolveColumn(scope, e.path);
  return input.ok() && input->local ? 0 : position;
}

Result<size_t> OrderedOutputPosition(const sql::Expr& key, std::string_view clause,
                                     const Scope* scope, const std::vector<ScopeColumn>& columns) {
  if (key.whole_number()) return sql::Ordinal(key, columns.size(), clause);
  if (key.prefers_input && scope != nullptr) {
    const Result<ResolvedColumn> input = ResolveColumn(*scope, key.path);
    if (input.ok() && input->local) return size_t{0};
  }
  if (NamesDifferentOutputs(key, columns))
    return InvalidSql(fmt::format("{} \"{}\" is ambiguous", clause, key.path[0]));
  return OutputPosition(key, columns);
}

void NameOutputs(std::vector<ScopeColumn>* columns) {
  DistinctNames names;
  for (ScopeColumn& column : *columns) {
    const std::string wanted = column.name.empty() ? "column" : column.name;
    column.sql = QuoteName(names.Take(ColumnName(wanted)));
  }
}

Status RenameColumns(const std::vector<std::string>& names, std::string_view relation,
                     std::vector<ScopeColumn>* columns) {
  if (names.size() > columns->size()) {
    return InvalidSql(fmt::format("\"{}\" has {} columns available but {} columns specified",
                                  relation, columns->size(), names.size()));
  }
  for (size_t i = 0; i < names.size(); ++i) (*columns)[i].name = names[i];
  return Status::Ok();
}

}  // namespace kalamdb::analytics
