#include "catalog/table_rules.h"

#include <fmt/format.h>

#include <algorithm>

#include "types/convert.h"

namespace kalamdb::catalog {
namespace {

constexpr size_t kMaxRuleBytes = 64 << 10;

size_t RuleBytes(const TableInfo& table) {
  size_t bytes = 0;
  for (const CheckInfo& check : table.checks) bytes += check.text.size();
  for (const IndexInfo& index : table.indexes) {
    for (const StoredExpr& term : index.terms) bytes += term.text.size();
    bytes += index.condition.text.size();
  }
  for (const PolicyInfo& policy : table.policies) {
    bytes += policy.using_text.size() + policy.check_text.size();
  }
  for (const RouteInfo& route : table.routes) bytes += route.filter.text.size();
  return bytes;
}

bool AddsConditions(const TableInfo& old, const TableInfo& wanted) {
  return wanted.checks.size() > old.checks.size() || RuleBytes(wanted) > RuleBytes(old);
}

// How many things `name` stands for. `reference` is the foreign key of that name; null: none.
std::ptrdiff_t Meanings(const TableInfo& table, const std::string& name,
                        const ReferenceInfo* reference) {
  const IndexInfo* const index = table.FindIndex(name);
  // A foreign key that is only planned has no index yet.
  const bool serves = reference != nullptr && index != nullptr && !index->unique &&
                      index->plain() && index->columns == reference->columns &&
                      (reference->entries == 0 || reference->entries == index->number);
  return std::ranges::count(table.checks, name, &CheckInfo::name) + (reference != nullptr ? 1 : 0) +
         (index != nullptr && !serves ? 1 : 0);
}

std::ptrdiff_t Meanings(const TableInfo& table, const std::string& name) {
  const auto reference = std::ranges::find(table.references, name, &ReferenceInfo::name);
  return Meanings(table, name, reference == table.references.end() ? nullptr : &*reference);
}

Status NameIsTaken(const TableInfo& table, const std::string& name) {
  return AlreadyExists(fmt::format("Constraint '{}' of {} already exists", name, table.name));
}

}  // namespace

Status CheckRules(const TableInfo* old, const TableInfo& wanted) {
  if (old == nullptr || AddsConditions(*old, wanted)) {
    if (wanted.checks.size() > kMaxChecks) {
      return InvalidOperation(fmt::format("A table may have {} checks", kMaxChecks));
    }
    if (RuleBytes(wanted) > kMaxRuleBytes) {
      return InvalidOperation(
          fmt::format("Checks, policies, filters of topics and expressions of indexes of a table "
                      "may have {} bytes together",
                      kMaxRuleBytes));
    }
  }
  const auto check_name = [&](const std::string& name) {
    const std::ptrdiff_t meanings = Meanings(wanted, name);
    const bool fits = meanings <= 1 || (old != nullptr && meanings <= Meanings(*old, name));
    return fits ? Status() : NameIsTaken(wanted, name);
  };
  // An index shares its name only with one of these.
  for (const CheckInfo& check : wanted.checks) KDB_RETURN_IF_ERROR(check_name(check.name));
  for (const ReferenceInfo& r : wanted.references) KDB_RETURN_IF_ERROR(check_name(r.name));
  return {};
}

Status CheckRoomForReferrer(const TableInfo& referred) {
  if (referred.referrers.size() < kMaxReferences) return {};
  return InvalidOperation(
      fmt::format("{} foreign keys refer to {} already", kMaxReferences, referred.qualified()));
}

Status CheckNameOf(const ReferenceInfo& planned, const TableInfo& table) {
  return Meanings(table, planned.name, &planned) <= 1 ? Status() : NameIsTaken(table, planned.name);
}

bool WasNeverNullable(const TableInfo& table, const Column& column) {
  for (uint32_t version = table.schema->version(); version > 0; --version) {
    const Schema* const schema = table.version(version);
    const auto ordinal = schema == nullptr ? std::nullopt : schema->FindById(column.id);
    if (!ordinal || schema->column(*ordinal).nullable) return false;
  }
  return true;
}

bool ReplacesColumns(const Schema& before, const Schema& after) {
  return std::ranges::any_of(before.columns(), [&](const Column& former) {
    const std::optional<size_t> ordinal = after.Find(former.name);
    return !ordinal || !ReadsAlike(former.type, after.column(*ordinal).type);
  });
}

Violation DuplicateIn(const TableInfo& table, std::string constraint, std::string_view columns,
                      std::string_view values) {
  return {.ns = table.ns,
          .table = table.name,
          .constraint = std::move(constraint),
          .detail = fmt::format("Key ({})=({}) already exists.", columns, values)};
}

bool HasConstraint(const TableInfo& table, const std::string& name) {
  return Meanings(table, name) != 0;
}

}  // namespace kalamdb::catalog
