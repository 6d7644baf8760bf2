// Prepared statements by text: parsed, bound and compiled once, run many times.
//
// The key is the request's text, its default namespace and the shapes of its parameters.
// Call::FindPlan adds what else a plan depends on, such as the dialect and the role. The
// identity, rights and values are bound when a plan runs, so one entry serves all users of a role. Plans
// notice that a table changed (stale()) and are then dropped. Bounded in entries and bytes; entries
// idle for longer than the time to live go when the cache is trimmed. Thread-safe.
#pragma once

#include <cstdint>
#include <list>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>

#include "dml/dml.h"
#include "engine/encoded_columns.h"
#include "engine/statement_traits.h"
#include "query/select.h"

namespace kalamdb::engine {

struct CachedStatement {
  StatementTraits traits;
  // Exactly one of the two is set.
  query::SelectPlanPtr select = nullptr;
  query::DmlPlanPtr dml = nullptr;
  std::optional<sql::Impersonation> execute_as;
  // Where the statement stands in the text under which it is cached.
  uint32_t text_offset = 0, text_bytes = 0;
  std::shared_ptr<EncodedColumns> encoded_columns = nullptr;  // of `select`; may be null
  [[nodiscard]] bool stale() const { return select ? select->stale() : dml && dml->stale(); }
  [[nodiscard]] size_t memory_bytes() const {
    return sizeof *this +
           (select ? select->memory_bytes()
            : dml  ? dml->memory_bytes()
                   : 0) +
           (encoded_columns ? encoded_columns->memory_bytes() : 0);
  }
};
using CachedStatementPtr = std::shared_ptr<const CachedStatement>;

class StatementCache {
 public:
  StatementCache(size_t max_entries, size_t max_bytes, int64_t ttl_micros)
      : max_entries_(max_entries), max_bytes_(max_bytes), ttl_micros_(ttl_micros) {}

  // The bytes that identify a statement. Appends to `key`.
  static void AppendKey(std::string* key, std::string_view text, std::string_view ns,
                        std::span<const Value> params);
  // Null: the key is not cached, or its plan was stale and has been removed.
  CachedStatementPtr Find(std::string_view key, int64_t now_micros);
  void Insert(std::string key, CachedStatementPtr statement, int64_t now_micros);
  // Drops what was not used within the time to live; everything when `all`.
  void Trim(int64_t now_micros, bool all);
  // Drops the plans that hold a table which the account has made.
  void DropPlansOverTablesOf(std::string_view account);
  [[nodiscard]] size_t entries() const;
  [[nodiscard]] size_t bytes() const;

 private:
  struct Entry {
    std::string key;
    CachedStatementPtr statement;
    size_t bytes;
    int64_t used_micros;
  };
  void Remove(std::list<Entry>::iterator it);

  const size_t max_entries_;
  const size_t max_bytes_;
  const int64_t ttl_micros_;
  mutable std::mutex mutex_;
  std::list<Entry> entries_;  // most recently used first
  std::unordered_map<std::string_view, std::list<Entry>::iterator> index_;
  size_t bytes_ = 0;
};

}  // namespace kalamdb::engine
