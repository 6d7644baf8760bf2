#include "engine/statement_traits.h"

#include <type_traits>
#include <utility>
#include <variant>

#include "base/ascii.h"
#include "base/sql_scanner.h"
#include "sql/lexer.h"

namespace kalamdb::engine {
namespace {

constexpr size_t kShortRequestBytes = 256;

template <typename S, typename... Statements>
constexpr bool kIsOneOf = (std::is_same_v<S, Statements> || ...);

constexpr StatementTraits TraitsOfWrite(StatementKind kind) {
  return {.kind = kind, .takes_parameters = true, .fits_transactions = true};
}

// Every kind of statement is named here: a new one does not compile until it is.
template <typename S>
constexpr StatementTraits TraitsOfType([[maybe_unused]] const S& statement) {
  if constexpr (kIsOneOf<S, sql::SelectPtr>) {
    return {.kind = StatementKind::kSelect,
            .takes_parameters = true,
            .changes_nothing = true,
            .fits_transactions = true};
  } else if constexpr (kIsOneOf<S, sql::Insert>) {
    return TraitsOfWrite(StatementKind::kInsert);
  } else if constexpr (kIsOneOf<S, sql::Update>) {
    return TraitsOfWrite(StatementKind::kUpdate);
  } else if constexpr (kIsOneOf<S, sql::Delete>) {
    return TraitsOfWrite(StatementKind::kDelete);
  } else if constexpr (kIsOneOf<S, sql::Explain>) {
    return {.takes_parameters = true, .changes_nothing = true, .fits_transactions = true};
  } else if constexpr (kIsOneOf<S, sql::DescribeTable, sql::ShowCreateTable, sql::ShowTables,
                                sql::ShowNamespaces, sql::ShowStorages, sql::ShowManifest,
                                sql::ShowExport, sql::ShowStats, sql::ShowColumns,
                                sql::DescribeColumns, sql::ShowAll, sql::SetSavepoint,
                                sql::ReleaseSavepoint, sql::UseNamespace>) {
    return {.changes_nothing = true, .fits_transactions = true};
  } else if constexpr (kIsOneOf<S, sql::Begin, sql::Commit, sql::Rollback>) {
    return {.changes_nothing = true, .controls_transaction = true};
  } else if constexpr (kIsOneOf<S, sql::RollbackTo>) {
    return {.changes_nothing = true, .repairs_transaction = true};
  } else if constexpr (kIsOneOf<S, sql::Consume>) {
    return {.changes_nothing = statement.group.empty(), .fits_transactions = true};
  } else if constexpr (kIsOneOf<S, sql::SetOption, sql::SubscribeTo, sql::Ack, sql::Unsupported>) {
    return {.fits_transactions = true};
  } else if constexpr (kIsOneOf<S, sql::CreateTable, sql::AlterTable, sql::DropTable,
                                sql::AlterSteps, sql::TruncateTable, sql::CreateIndex,
                                sql::DropIndex, sql::AddCheck, sql::AddReference, sql::CreateType,
                                sql::AlterType, sql::DropType, sql::CreateView, sql::DropView,
                                sql::CreateNamespace, sql::DropNamespace, sql::CreateSequence,
                                sql::AlterSequence, sql::DropSequence, sql::ChangeOwner>) {
    return {.changes_tables = true};
  } else {
    static_assert(
        kIsOneOf<S, sql::AlterNamespace, sql::CreatePolicy, sql::AlterPolicy, sql::DropPolicy,
                 sql::CreateUser, sql::AlterUser, sql::DropUser, sql::KillTransaction,
                 sql::KillStatement, sql::KillLiveQuery, sql::KillJob, sql::ClusterChange,
                 sql::CreateStorage, sql::AlterStorage, sql::DropStorage, sql::CheckStorage,
                 sql::StorageTable, sql::StorageAll, sql::BackupDatabase, sql::RestoreDatabase,
                 sql::ExportUserData, sql::CreateTopic, sql::AlterTopic, sql::ChangeTopicSource,
                 sql::ClearTopic, sql::ResetGroup, sql::DropGroup>,
        "say what the new statement may do");
    return {};
  }
}

TransactionEnd EndThatBeginsWith(std::string_view word) {
  if (sql::IsWord(word, "COMMIT")) return TransactionEnd::kCommit;
  return sql::IsWord(word, "ROLLBACK") ? TransactionEnd::kRollback : TransactionEnd::kNone;
}

}  // namespace

StatementTraits TraitsOf(const sql::Statement& statement) {
  return std::visit([](const auto& s) { return TraitsOfType(s); }, statement.body);
}

TransactionEnd TransactionEndIn(std::string_view request) {
  if (request.size() > kShortRequestBytes) return TransactionEnd::kNone;
  TransactionEnd end = TransactionEnd::kNone;
  bool over = false;  // a semicolon has ended the statement
  for (SqlScanner scanner(request); !scanner.AtEnd();) {
    const SqlToken token = scanner.Next();
    if (scanner.open()) return TransactionEnd::kNone;
    if (token.is_blank_or_comment()) continue;
    if (token.symbol == ';') {
      over = end != TransactionEnd::kNone;
      continue;
    }
    if (over) return TransactionEnd::kNone;
    end = end == TransactionEnd::kNone ? EndThatBeginsWith(token.In(request))
                                       : TransactionEnd::kOther;
    if (end == TransactionEnd::kNone) break;
  }
  return end;
}

bool IsRemedy(std::string_view request) {
  if (request.size() > kShortRequestBytes) return false;
  bool helps = false;  // the last statement so far
  bool first = true, selects = false, drops = false;
  for (SqlScanner scanner(request); !scanner.AtEnd();) {
    const SqlToken token = scanner.Next();
    if (token.is_blank_or_comment()) continue;
    if (token.symbol == ';') {
      if (!first && !helps) return false;
      first = true;
      continue;
    }
    const auto is = [&](std::string_view word) {
      return EqualsIgnoreCase(token.In(request), word);
    };
    helps = first ? is("kill") || is("cluster")
                  : helps || (selects && is("running_statements")) ||
                        (drops && (is("topic") || is("consumer")));
    if (first) selects = is("select");
    drops = std::exchange(first, false) && is("drop");
  }
  return helps;
}

}  // namespace kalamdb::engine
