// ALTER ... OWNER TO: another account counts as the one that made a table, view, sequence or type.
#include <fmt/format.h>

#include "catalog/changes.h"
#include "ddl/sequence_statements.h"
#include "ddl/table_access.h"
#include "ddl/table_change.h"
#include "ddl/table_statements.h"
#include "ddl/transaction_tables.h"

namespace kalamdb::ddl {
namespace {

Status GiveSequence(const Deps& deps, const Scope& scope, catalog::SequenceInfo sequence,
                    const std::string& user) {
  sequence.created_by = user;
  return ChangeSequence(deps, scope, std::move(sequence), {});
}

// Dumps say ALTER TABLE of views and sequences too.
Status GiveRelation(const Deps& deps, const Scope& scope, const sql::TableName& name,
                    const std::string& user) {
  catalog::Catalog& catalog = *deps.sources.catalog;
  KDB_ASSIGN_OR_RETURN(const auto sequence, catalog.FindSequence(name.schema, name.table));
  if (sequence) return GiveSequence(deps, scope, *sequence, user);
  KDB_ASSIGN_OR_RETURN(auto view, catalog.FindView(name.schema, name.table));
  if (view) {
    view->created_by = user;
    KDB_ASSIGN_OR_RETURN(catalog::MetaChange change, catalog::PrepareView(catalog, *view));
    return CommitChange(deps, std::move(change));
  }
  KDB_ASSIGN_OR_RETURN(const catalog::TablePtr table, FindToAlter(deps, scope, name));
  catalog::TableInfo wanted = *table;
  wanted.created_by = user;
  KDB_RETURN_IF_ERROR(ReplaceTable(deps, table, std::move(wanted)));
  for (const catalog::ColumnSequence& its : table->sequences) {
    if (its.owned) KDB_RETURN_IF_ERROR(GiveSequence(deps, scope, its.sequence, user));
  }
  return {};
}

Status GiveType(const Deps& deps, const sql::TableName& name, const std::string& user) {
  KDB_ASSIGN_OR_RETURN(auto type, deps.sources.catalog->FindType(name.schema, name.table));
  if (!type) return NotFound(fmt::format("type \"{}.{}\" does not exist", name.schema, name.table));
  type->created_by = user;
  return CommitChange(deps, catalog::PrepareType(*type));
}

}  // namespace

Result<Report> ChangeOwner(const Deps& deps, const Scope& scope, const sql::ChangeOwner& s,
                           const StopToken& stop) {
  using Of = sql::ChangeOwner::Of;
  if (!IsAdmin(scope.role)) return Unauthorized("OWNER TO requires DBA or System role");
  const std::string& user = s.user.empty() ? scope.user : s.user;
  KDB_ASSIGN_OR_RETURN(const auth::UserPtr account, deps.users->Find(user));
  if (account == nullptr || account->deleted()) {
    return NotFound(fmt::format(
        "role \"{}\" does not exist: CREATE USER first, or make the dump with --no-owner", user));
  }
  if (s.of == Of::kNamespace) {
    KDB_ASSIGN_OR_RETURN(const auto ns, deps.sources.catalog->FindNamespace(s.name.table));
    if (!ns)
      return NotFound(fmt::format("Namespace '{}' not found", s.name.table),
                      Reason::kUndefinedNamespace);
    if (IsAdmin(account->role))
      return Report{std::string("Namespaces belong to all administrators")};
    return NotImplemented(
        fmt::format("Namespaces belong to the administrators, and '{}' is none", user));
  }
  const sql::TableName name{std::string(NamespaceOf(s.name, scope)), s.name.table};
  KDB_RETURN_IF_ERROR(CheckNamespace(scope, name.schema, name.table, "alter"));
  return Atomically(deps, scope, stop, [&](const Deps& staged) -> Result<Report> {
    const std::lock_guard lock(staged.sources.catalog->ddl_lock());
    KDB_RETURN_IF_ERROR(s.of == Of::kType ? GiveType(staged, name, user)
                                          : GiveRelation(staged, scope, name, user));
    const std::string target = name.schema + "." + name.table;
    KDB_RETURN_IF_ERROR(CommitAudited(staged, scope, {}, "CHANGE_OWNER", target, "Owner: " + user));
    return Report{fmt::format("{} belongs to {}", target, user)};
  });
}

}  // namespace kalamdb::ddl
