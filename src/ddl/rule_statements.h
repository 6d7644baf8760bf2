// CHECK and policies: which rows a table takes, and whom it shows them to.
#pragma once

#include <functional>
#include <string>

#include "ddl/deps.h"
#include "sql/statement.h"

namespace kalamdb::ddl {

Result<Report> CreatePolicy(const Deps& deps, const Scope& scope, const sql::CreatePolicy& s);
Result<Report> AlterPolicy(const Deps& deps, const Scope& scope, const sql::AlterPolicy& s);
Result<Report> DropPolicy(const Deps& deps, const Scope& scope, const sql::DropPolicy& s);
Result<Report> AddCheck(const Deps& deps, const Scope& scope, const sql::AddCheck& s,
                        const StopToken& stop);
// Drops the check and returns whether it existed. The caller holds the catalog's lock.
Result<bool> DropCheck(const Deps& deps, const Scope& scope, const catalog::TablePtr& table,
                       const std::string& name);

// Whether the policies of `table` read a table for which `is_wanted` is true.
bool LooksInto(const Deps& deps, const catalog::TableInfo& table,
               const std::function<bool(const catalog::TableInfo&)>& is_wanted);
// Whether the policies that look into `table` mean the same when it becomes `wanted`, or is dropped
// (null). `is_gone`, which may be empty, tells the tables whose policies do not count.
Status CheckLookUpsHold(const Deps& deps, const catalog::TableInfo& table,
                        const catalog::TableInfo* wanted,
                        const std::function<bool(TableId)>& is_gone = {});

// Bounds the checks and policies of a table: their conditions are compiled on threads that others
// wait for, and stay in memory with the table.
Status CheckRuleBytes(const catalog::TableInfo& table);
// Fails if `name` stands for two things among the checks, foreign keys and indexes of `table`,
// because DROP finds them by name. Only the index that serves a foreign key may have its name.
Status CheckNameIsUnique(const catalog::TableInfo& table, const std::string& name);
// Adds `specs` to `checks`. Those without a name get the one that PostgreSQL gives them.
// kAlreadyExists: a given name is taken.
Status NameChecks(const std::string& table, const std::vector<sql::CheckSpec>& specs,
                  std::vector<catalog::CheckInfo>* checks);

// `wanted`, with a number behind it if one of `others` has that name.
template <typename Named>
std::string FreeName(const std::string& wanted, const std::vector<Named>& others) {
  std::string name = wanted;
  for (int i = 1; std::ranges::find(others, name, &Named::name) != others.end(); ++i) {
    name = wanted + std::to_string(i);
  }
  return name;
}

}  // namespace kalamdb::ddl
