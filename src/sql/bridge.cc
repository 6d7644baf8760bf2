#include "sql/bridge.h"

#include <fmt/format.h>

#include "sql/lexer.h"
#include "sql/query_parser.h"
#include "sql/tree_walk.h"

namespace kalamdb::sql {
namespace {

// One node of libpg_query's tree can become several of ours, each below the other.
template <typename Tree>
Result<Tree> UnlessTooDeep(Tree tree) {
  TreeWalk walk(kMaxTreeDepth);
  walk.Walk(&tree);
  if (walk.met_too_deep()) return TooDeep();
  return tree;
}

}  // namespace

void Bridge::Refuse(std::string message, int location) {
  Refuse(std::move(message), Reason::kNone, location);
}

void Bridge::Refuse(std::string message, Reason reason, int location) {
  if (error_.ok()) error_ = InvalidSql(message, reason).At(location);
}

std::string Bridge::Name(std::string_view name) const { return FoldCase(AliasName(name)); }

std::string Bridge::AliasName(std::string_view name) const {
  name = text_.RealName(name);
  if (!name.empty()) CountRepeated(name.size());
  return std::string(name);
}

void Bridge::CheckRepeated() {
  constexpr size_t kLeastNodes = 512, kMostNodes = 50'000;
  const size_t nodes = std::min(kLeastNodes + 2 * text_.statement().size(), kMostNodes);
  if (repeated_bytes_ > nodes * sizeof(Expr))
    Refuse("The comparisons of rows in this statement are too large");
}

std::string Bridge::NameOf(const PgNode* node) {
  if (CaseOf(node) != PG_QUERY__NODE__NODE_STRING) {
    Unsupported("something that is no plain name");
    return {};
  }
  return Name(node->string->sval);
}

std::vector<std::string> Bridge::Names(PgNodes elements) {
  std::vector<std::string> names;
  for (const PgNode* node : elements) names.push_back(NameOf(node));
  return names;
}

void Bridge::TargetTable(const PgQuery__RangeVar& relation, std::string* schema, std::string* table,
                         std::string* alias, int* location) {
  *location = Location(relation.location);
  const std::string catalog = Name(relation.catalogname);
  if (!catalog.empty() && catalog != "kalam") {
    Refuse(fmt::format("Unknown catalog '{}'", catalog), *location);
  }
  if (!relation.inh && dialect_ != Dialect::kPostgres) Unsupported("ONLY");
  *schema = Name(relation.schemaname);
  *table = Name(relation.relname);
  if (relation.alias == nullptr) return;
  const PgQuery__Alias& named = *relation.alias;
  if (named.n_colnames > 0) Unsupported("column aliases of a target table");
  *alias = Name(named.aliasname);
}

const PgNode* Bridge::SingleStatement(const PgQuery__ParseResult& tree) {
  if (tree.n_stmts != 1) {
    Refuse("Expected exactly one SQL statement");
    return {};
  }
  return tree.stmts[0]->stmt;
}

Result<StatementVariant> Bridge::Statement(const PgQuery__ParseResult& tree) {
  const PgNode* node = SingleStatement(tree);
  StatementVariant statement;
  if (!failed()) {
    switch (CaseOf(node)) {
      case PG_QUERY__NODE__NODE_SELECT_STMT:
        statement = ToSelect(*node->select_stmt);
        break;
      case PG_QUERY__NODE__NODE_INSERT_STMT:
        statement = ToInsert(*node->insert_stmt);
        break;
      case PG_QUERY__NODE__NODE_UPDATE_STMT:
        statement = ToUpdate(*node->update_stmt);
        break;
      case PG_QUERY__NODE__NODE_DELETE_STMT:
        statement = ToDelete(*node->delete_stmt);
        break;
      default:
        error_ = UnsupportedStatement(text_.statement());
    }
  }
  if (failed()) return error_;
  return UnlessTooDeep(std::move(statement));
}

Result<ExprPtr> Bridge::Expression(const PgQuery__ParseResult& tree) {
  const PgNode* node = SingleStatement(tree);
  if (failed()) return error_;
  SelectPtr select;
  if (CaseOf(node) == PG_QUERY__NODE__NODE_SELECT_STMT) select = ToSelect(*node->select_stmt);
  if (failed()) return error_;
  const bool plain =
      select != nullptr && select->set_op == SetOp::kNone && select->from.empty() &&
      !select->where && select->group_by.empty() && !select->having && select->windows.empty() &&
      select->order_by.empty() && !select->limit && !select->offset && !select->distinct &&
      select->distinct_on.empty() && !select->for_update && select->items.size() == 1 &&
      select->items[0].alias.empty() && select->items[0].expr->kind != ExprKind::kStar;
  if (!plain) return InvalidSql("Expected a single expression");
  return UnlessTooDeep(std::move(select->items[0].expr));
}

}  // namespace kalamdb::sql
