// The parse tree of libpg_query, read where it stands. The structs are protobuf-c's, generated from
// PostgreSQL's nodes: a list is a count and an array, an absent text is empty, an absent node a
// null pointer or one without a case. A Node is a union: look at its case first.
#pragma once

#include <pg_query/pg_query.pb-c.h>

#include <span>

namespace kalamdb::sql {

using PgNode = PgQuery__Node;
using PgNodes = std::span<PgNode* const>;

inline PgQuery__Node__NodeCase CaseOf(const PgNode* node) {
  return node == nullptr ? PG_QUERY__NODE__NODE__NOT_SET : node->node_case;
}

// The elements of a List node; none for any other.
inline PgNodes ItemsOf(const PgNode* node) {
  if (CaseOf(node) != PG_QUERY__NODE__NODE_LIST) return {};
  return {node->list->items, node->list->n_items};
}

}  // namespace kalamdb::sql
