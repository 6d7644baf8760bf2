// system.costs, system.slow_statements and system.running_statements: who and what keeps the server
// busy.
#include <fmt/format.h>

#include <algorithm>

#include "sql/redact.h"
#include "system/cost_book.h"
#include "system/table_families.h"

namespace kalamdb::system {

namespace {

constexpr ColumnSpec kCosts[] = {{"subject", T}, {"name", T},    {"requests", B},
                                 {"failed", B},  {"seconds", F}, {"longest_ms", F}};

Status FillCosts(const ScanContext& context, RowWriter& rows) {
  const CostBook* book = context.sources.costs;
  if (book == nullptr) return {};
  const auto emit = [&rows](std::string_view subject, std::string name, const Cost& cost) {
    return rows.Text(subject)
        .Owned(std::move(name))
        .Number(static_cast<int64_t>(cost.requests))
        .Number(static_cast<int64_t>(cost.failed))
        .Real(static_cast<double>(cost.micros) / 1e6)
        .Real(static_cast<double>(cost.longest_micros) / 1e3)
        .Emit();
  };
  const auto dearest_first = [](const auto& a, const auto& b) {
    return a.second.micros > b.second.micros;
  };
  auto accounts = book->Accounts();
  std::sort(accounts.begin(), accounts.end(), dearest_first);
  for (auto& [name, cost] : accounts) {
    if (!emit("account", name.empty() ? std::string("(others)") : std::move(name), cost)) return {};
  }
  auto tables = book->Tables();
  std::sort(tables.begin(), tables.end(), dearest_first);
  for (const auto& [id, cost] : tables) {
    std::string name = "(others)";
    if (id != 0) {
      KDB_ASSIGN_OR_RETURN(const catalog::TablePtr table,
                           context.sources.catalog->FindTableOrNull(id));
      if (table == nullptr) continue;  // dropped
      name = table->ns + "." + table->name;
    }
    if (!emit("table", std::move(name), cost)) return {};
  }
  return {};
}

constexpr ColumnSpec kSlowStatements[] = {{"ended_at", Ts},    {"user_id", T},
                                          {"namespace_id", T}, {"duration_ms", F},
                                          {"query", T},        {"plan", T, kNullable}};

Status FillSlowStatements(const ScanContext& context, RowWriter& rows) {
  if (context.sources.costs == nullptr) return {};
  for (const SlowStatement& s : context.sources.costs->SlowStatements()) {
    const bool more = rows.Millis(s.ended_millis)
                          .Owned(s.user)
                          .Owned(s.ns)
                          .Real(s.took_millis)
                          .Owned(s.sql)
                          .TextOrNull(s.plan)
                          .Emit();
    if (!more) break;
  }
  return {};
}

constexpr ColumnSpec kRunning[] = {
    {"statement_id", T, kKey}, {"user_id", T}, {"namespace_id", T}, {"seconds", B}, {"query", T}};

Status FillRunning(const ScanContext& context, RowWriter& rows) {
  const RunningStatements* running = context.sources.running;
  if (running == nullptr) return {};
  for (const RunningStatement& s : running->List()) {
    const bool more = rows.Owned(fmt::format("{}", s.id))
                          .Owned(s.user)
                          .Owned(s.ns)
                          .Number(running->SecondsOf(s))
                          .Owned(sql::RedactSecrets(s.sql))
                          .Emit();
    if (!more) break;
  }
  return {};
}

constexpr TableSpec kCostTables[] = {
    {"system", "running_statements", false, kRunning, FillRunning},
    {"system", "costs", false, kCosts, FillCosts},
    {"system", "slow_statements", false, kSlowStatements, FillSlowStatements}};

}  // namespace

std::span<const TableSpec> CostTables() { return kCostTables; }

}  // namespace kalamdb::system
