#include "engine/statement_rights.h"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>

namespace kalamdb::engine {
namespace {

Status OnlyForAdmins(Role role, std::string_view what) {
  if (IsAdmin(role)) return {};
  return PermissionDenied(
      fmt::format("Admin privileges (DBA or System role) required for {}", what));
}

}  // namespace

Status CheckRightToSend(const sql::Heading& heading, Role sender) {
  const Role role = heading.impersonates ? std::min(sender, Role::kUser) : sender;
  switch (heading.subject) {
    case sql::Subject::kOrdinary:
      return {};
    case sql::Subject::kSettings:
      return OnlyForAdmins(role, "SET commands");
    case sql::Subject::kJobs:
      return OnlyForAdmins(role, "job management");
    case sql::Subject::kNamespaces:
      return OnlyForAdmins(role, "namespace operations");
    case sql::Subject::kAccounts:
      return OnlyForAdmins(role, "user management");
    case sql::Subject::kStorages:
      return OnlyForAdmins(role, "storage operations");
    case sql::Subject::kBackup:
      return OnlyForAdmins(role, "backup operations");
    case sql::Subject::kRestore:
      return OnlyForAdmins(role, "restore operations");
    case sql::Subject::kCluster:
      return OnlyForAdmins(role, "cluster operations");
    case sql::Subject::kTopics:
      return OnlyForAdmins(role, "topic management");
    case sql::Subject::kPlans:
      return OnlyForAdmins(sender, "EXPLAIN commands");
    case sql::Subject::kInternals:
      return OnlyForAdmins(sender, heading.words);
    case sql::Subject::kSegments:
      if (IsTrusted(role)) return {};
      return PermissionDenied(
          fmt::format("{} requires Service, DBA, or System role", heading.words));
    case sql::Subject::kViews:
      if (IsAdmin(role)) return {};
      return PermissionDenied(fmt::format("Only DBA or System roles can {} views",
                                          heading.words.starts_with("DROP") ? "drop" : "create"));
    case sql::Subject::kRoutinesAndGrants:
      if (IsAdmin(role)) return {};
      return PermissionDenied(fmt::format("{} requires DBA or System role", heading.words));
  }
  return InternalError("a statement has no known subject");
}

}  // namespace kalamdb::engine
