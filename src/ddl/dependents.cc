#include "ddl/dependents.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <iterator>
#include <set>

#include "binder/relations.h"
#include "catalog/index_key.h"
#include "ddl/index_statements.h"
#include "ddl/reference_statements.h"
#include "ddl/rule_statements.h"
#include "ddl/table_access.h"
#include "ddl/table_statements.h"
#include "scan/row_rules.h"

namespace kalamdb::ddl {
namespace {

using catalog::TableInfo;
using catalog::TableOutline;
using OutlinePredicate = catalog::Catalog::OutlinePredicate;

Status AppendTo(Dependents* all, Result<Dependents> more) {
  if (more.ok()) std::ranges::move(*more, std::back_inserter(*all));
  return more.status();
}

// Visits each look-up of the policies of a table with `is_reader` into one with `is_read`, until an error.
using LookUpVisitor = std::function<Status(Dependent policy, const query::RowRules&, TableId read)>;
Status ForEachLookingInto(const Deps& deps, const OutlinePredicate& is_reader,
                          const OutlinePredicate& is_read, const LookUpVisitor& visit) {
  const auto may_look = [&](const TableOutline& t) { return !t.policies.empty() && is_reader(t); };
  return deps.sources.catalog->ForEachTable(
      "", may_look, [&](const TableInfo& table) -> Result<bool> {
        const auto rules = query::RowRules::Of(deps.sources, table);
        if (IsTransient(rules.code()) || IsOurFault(rules.code())) return rules.status();
        // Policies that cannot be compiled protect nothing that a change could break.
        if (!rules.ok()) return true;
        for (const query::LookedUpTable& other : (*rules)->looked_up()) {
          if (!is_read(*other.table)) continue;
          KDB_RETURN_IF_ERROR(
              visit({Dependent::Kind::kPolicy, table.id, "", other.table->qualified()}, **rules,
                    other.table->id));
        }
        return true;
      });
}

// Adds the policies of the other tables that look into those with `goes`.
Status AddPolicies(const Deps& deps, const OutlinePredicate& goes, Dependents* all) {
  return ForEachLookingInto(deps, std::not_fn(goes), goes,
                            [all](const Dependent& policy, const query::RowRules&, TableId) {
                              all->push_back(policy);
                              return Status();
                            });
}

// The defaults and identities for which `is_wanted` is true. A column that only owns a sequence
// does not need it.
Result<Dependents> SequenceUsers(
    const Deps& deps,
    const std::function<bool(const TableOutline&, const catalog::ColumnSequence&)>& is_wanted) {
  Dependents all;
  const auto has_one = [&](const TableOutline& table) {
    return std::ranges::any_of(table.sequences,
                               [&](const auto& its) { return is_wanted(table, its); });
  };
  KDB_RETURN_IF_ERROR(deps.sources.catalog->ForEachTable("", has_one, [&](const TableInfo& table) {
    for (const catalog::ColumnSequence& its : table.sequences) {
      const Column& column = table.schema->column(*table.schema->FindById(its.column));
      if (!is_wanted(table, its) || !column.default_value.counts()) continue;
      const auto kind =
          its.identity == Identity::kNone ? Dependent::Kind::kDefault : Dependent::Kind::kIdentity;
      all.push_back({kind, table.id, column.name, its.sequence.qualified()});
    }
    return true;
  }));
  return all;
}

// The FOREIGN KEYs to `table` for which `is_wanted` is true. It gets the table that has the key.
Result<Dependents> ForeignKeysTo(
    const Deps& deps, Role caller, const TableInfo& table,
    const std::function<bool(const TableInfo&, const catalog::ReferrerInfo&)>& is_wanted) {
  Dependents all;
  for (const catalog::ReferrerInfo& referrer : table.referrers) {
    catalog::TablePtr other;
    if (referrer.table != 0) {
      KDB_ASSIGN_OR_RETURN(other, deps.sources.catalog->FindTableOrNull(referrer.table));
      if (other == nullptr) continue;  // it went with its namespace
      KDB_RETURN_IF_ERROR(other->charge.CheckShare(caller));
    }
    const TableInfo& from = other != nullptr ? *other : table;
    if (is_wanted(from, referrer))
      all.push_back({Dependent::Kind::kForeignKey, from.id, referrer.name, table.qualified()});
  }
  return all;
}

// It may have gone with an earlier dependent, as an index does with its FOREIGN KEY.
Status DropDependent(const Deps& deps, const Scope& scope, const Dependent& dependent) {
  KDB_ASSIGN_OR_RETURN(const catalog::TablePtr found,
                       deps.sources.catalog->FindTableById(dependent.table));
  const Result<catalog::TablePtr> table = FindToAlter(deps, scope, {found->ns, found->name});
  if (!table.ok()) {
    return query::MayRead(*found, scope.role) ? table.status()
                                              : StillNeeded(deps, scope.role, dependent);
  }
  if (dependent.kind == Dependent::Kind::kForeignKey)
    return DropReference(deps, scope, *table, dependent.name).status();
  if (dependent.kind == Dependent::Kind::kCheck)
    return DropCheck(deps, scope, *table, dependent.name).status();
  if (dependent.kind == Dependent::Kind::kIndex) {
    const catalog::IndexInfo* const index = (*table)->FindIndex(dependent.name);
    return index == nullptr ? Status() : DropIndexOf(deps, scope, *table, *index);
  }
  sql::AlterTable alter;
  alter.op = sql::AlterTable::Op::kDropDefault;
  alter.column.name = dependent.name;
  return RelaxColumn(deps, scope, *table, alter);
}

// `table`: the qualified name of the dependent's table; empty if the reader may not know it.
std::string RefusalText(const Dependent& d, const std::string& table) {
  const std::string whose = table.empty() ? "another table" : table;
  switch (d.kind) {
    case Dependent::Kind::kForeignKey:
      if (table.empty()) return fmt::format("Another table refers to {}", d.needed);
      return fmt::format("{} refers to {} (constraint {}): drop that first", table, d.needed,
                         d.name);
    case Dependent::Kind::kDefault:
    case Dependent::Kind::kIdentity:
      return fmt::format("other objects depend on sequence {}: the {} of {} of {}", d.needed,
                         d.kind == Dependent::Kind::kDefault ? "default" : "identity",
                         table.empty() ? "a column" : fmt::format("column '{}'", d.name), whose);
    case Dependent::Kind::kPolicy:
      return fmt::format("Policies of {} look into {}: drop those first", whose, d.needed);
    case Dependent::Kind::kTypedColumn:
      return fmt::format("cannot drop type {} because other objects depend on it: columns of {}",
                         d.needed, whose);
    case Dependent::Kind::kCheck:
    case Dependent::Kind::kIndex:
      break;
  }
  return fmt::format("{} of {} needs the column: drop that first", d.name, whose);
}

}  // namespace

Result<Dependents> DependentsOfNamespace(const Deps& deps, const std::string& ns) {
  catalog::Catalog& catalog = *deps.sources.catalog;
  const auto inside = [&](const TableOutline& table) { return table.ns == ns; };
  const std::string types = ns + ".";
  Dependents all;
  bool uses_sequences = false;
  KDB_RETURN_IF_ERROR(catalog.ForEachOutline("", [&](const TableOutline& table) -> Result<bool> {
    if (inside(table)) return true;
    for (const catalog::ReferenceInfo& r : table.references) {
      KDB_ASSIGN_OR_RETURN(const catalog::TablePtr other, catalog.FindTableOrNull(r.table));
      if (other != nullptr && inside(*other))
        all.push_back({Dependent::Kind::kForeignKey, table.id, r.name, other->qualified()});
    }
    for (const catalog::CheckInfo& check : table.checks) {
      if (check.type.starts_with(types))
        all.push_back({Dependent::Kind::kTypedColumn, table.id, "", check.type});
    }
    for (const catalog::ColumnSequence& its : table.sequences)
      uses_sequences |= its.sequence.ns == ns;
    return true;
  }));
  const auto from_outside = [&](const TableOutline& table, const catalog::ColumnSequence& its) {
    return !inside(table) && its.sequence.ns == ns;
  };
  if (uses_sequences) KDB_RETURN_IF_ERROR(AppendTo(&all, SequenceUsers(deps, from_outside)));
  KDB_RETURN_IF_ERROR(AddPolicies(deps, inside, &all));
  return all;
}

Result<Dependents> DependentsOfTables(const Deps& deps, Role caller, const TablesById& tables) {
  const auto goes = [&](const TableOutline& table) { return tables.contains(table.id); };
  Dependents all;
  // The other searches read the outlines of all tables, so each runs once, and only if it can find one.
  bool any_shared = false;
  std::set<std::string> sequences;
  for (const auto& [id, table] : tables) {
    KDB_RETURN_IF_ERROR(AppendTo(&all, ReferrersOf(deps, caller, *table)));
    any_shared |= table->kind == TableKind::kShared;
    for (const catalog::ColumnSequence& its : table->sequences) {
      if (its.owned) sequences.insert(its.sequence.qualified());
    }
  }
  for (Dependent& key : all) key.internal = tables.contains(key.table);
  const auto from_outside = [&](const TableOutline& table, const catalog::ColumnSequence& its) {
    return !goes(table) && sequences.contains(its.sequence.qualified());
  };
  if (!sequences.empty()) KDB_RETURN_IF_ERROR(AppendTo(&all, SequenceUsers(deps, from_outside)));
  if (any_shared) KDB_RETURN_IF_ERROR(AddPolicies(deps, goes, &all));
  return all;
}

Result<Dependents> DependentsOfColumn(const Deps& deps, Role caller, const catalog::TablePtr& table,
                                      size_t ordinal) {
  const Column& column = table->schema->column(ordinal);
  const auto has_it = [&](const std::vector<uint32_t>& ids) {
    return std::ranges::contains(ids, column.id);
  };
  KDB_ASSIGN_OR_RETURN(
      Dependents all,
      ForeignKeysTo(deps, caller, *table, [&](const TableInfo&, const catalog::ReferrerInfo& r) {
        return has_it(r.columns);
      }));
  for (Dependent& key : all) key.internal = key.table == table->id;
  const auto add_own = [&](Dependent::Kind kind, const std::string& name) {
    all.push_back({kind, table->id, name, table->qualified(), /*internal=*/true});
  };
  for (const catalog::ReferenceInfo& r : table->references) {
    if (has_it(r.columns)) add_own(Dependent::Kind::kForeignKey, r.name);
  }
  KDB_ASSIGN_OR_RETURN(const auto rules, query::RowRules::Of(deps.sources, *table));
  if (rules != nullptr) {
    for (const std::string& name : rules->ChecksThatRead(ordinal))
      add_own(Dependent::Kind::kCheck, name);
  }
  for (const catalog::IndexInfo& index : table->indexes) {
    if (catalog::IndexReads(*table, index, column)) add_own(Dependent::Kind::kIndex, index.name);
  }
  KDB_RETURN_IF_ERROR(AppendTo(&all, DependentsOfOwnedSequence(deps, *table, column.id)));
  return all;
}

Result<Dependents> DependentsOfKey(const Deps& deps, Role caller, const catalog::TablePtr& table,
                                   const catalog::IndexInfo& index) {
  if (!table->IsNeededByReference(index)) return Dependents();
  // Another unique index may have the same columns, so only the key itself knows which one it uses.
  const auto uses_it = [&](const TableInfo& from, const catalog::ReferrerInfo& referrer) {
    return std::ranges::any_of(from.references, [&](const catalog::ReferenceInfo& r) {
      return r.name == referrer.name && r.key == index.number;
    });
  };
  return ForeignKeysTo(deps, caller, *table, uses_it);
}

Result<Dependents> DependentsOfSequence(const Deps& deps, const catalog::SequenceInfo& sequence) {
  return SequenceUsers(deps, [&](const TableOutline&, const catalog::ColumnSequence& its) {
    return its.IsCopyOf(sequence);
  });
}

Result<Dependents> DependentsOfOwnedSequence(const Deps& deps, const TableInfo& table,
                                             uint32_t column) {
  const catalog::ColumnSequence* const own = table.SequenceOf(column);
  if (own == nullptr || !own->owned) return Dependents();
  return SequenceUsers(deps, [&](const TableOutline& other, const catalog::ColumnSequence& its) {
    return its.IsCopyOf(own->sequence) && !(other.id == table.id && its.column == column);
  });
}

Result<Dependents> DependentsOfType(const Deps& deps, const std::string& type) {
  Dependents all;
  KDB_RETURN_IF_ERROR(deps.sources.catalog->ForEachOutline("", [&](const TableOutline& table) {
    if (std::ranges::contains(table.checks, type, &catalog::CheckInfo::type))
      all.push_back({Dependent::Kind::kTypedColumn, table.id, "", type});
    return true;
  }));
  return all;
}

Result<Dependents> ReferrersOf(const Deps& deps, Role caller, const TableInfo& table) {
  return ForeignKeysTo(deps, caller, table, [](const TableInfo&, const catalog::ReferrerInfo& r) {
    return r.table != 0;
  });
}

Status DropOrRefuse(const Deps& deps, const Scope& scope, const Dependents& dependents,
                    bool cascade) {
  for (const Dependent& dependent : dependents) {
    const bool can_go = dependent.kind <= Dependent::Kind::kDefault;
    if (!can_go || !(cascade || dependent.internal))
      return StillNeeded(deps, scope.role, dependent);
  }
  for (const Dependent& dependent : dependents)
    KDB_RETURN_IF_ERROR(DropDependent(deps, scope, dependent));
  return {};
}

Status StillNeeded(const Deps& deps, Role caller, const Dependent& dependent) {
  KDB_ASSIGN_OR_RETURN(const catalog::TablePtr table,
                       deps.sources.catalog->FindTableById(dependent.table));
  return InvalidOperation(
      RefusalText(dependent, query::MayRead(*table, caller) ? table->qualified() : ""),
      Reason::kDependentObjects);
}

Status CheckLookUpsHold(const Deps& deps, Role caller, std::map<TableId, TableChange> changes) {
  const auto keeps_name = [](const TableChange& c) {
    return c.after != nullptr && c.after->name == c.before->name;
  };
  const auto same_column = [](const Column& a, const Column& b) {
    return a.id == b.id && a.name == b.name && a.type == b.type;
  };
  // Only SHARED tables have policies, or are looked into.
  std::erase_if(changes, [&](const auto& entry) {
    const TableChange& c = entry.second;
    return c.before->kind != TableKind::kShared ||
           (keeps_name(c) && std::ranges::equal(c.before->schema->columns(),
                                                c.after->schema->columns(), same_column));
  });
  if (changes.empty()) return {};
  const auto is_changed = [&](const TableOutline& t) { return changes.contains(t.id); };
  const auto stays = [&](const TableOutline& t) {
    return !is_changed(t) || changes.at(t.id).after != nullptr;
  };
  const auto check = [&](Dependent policy, const query::RowRules& rules, TableId read) {
    if (const TableChange& change = changes.at(read); keeps_name(change)) {
      const std::string column = rules.ColumnInTheWay(read, *change.after->schema);
      if (column.empty()) return Status();
      policy.needed += fmt::format(" and name a column '{}'", column);
    }
    return StillNeeded(deps, caller, policy);
  };
  return ForEachLookingInto(deps, stays, is_changed, check);
}

}  // namespace kalamdb::ddl
