// What one subscription asks for: a table, a filter and a projection, bound when it subscribes.
// Immutable and shared by all subscriptions that ask for the same.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "binder/context.h"
#include "catalog/table.h"
#include "expr/equality.h"
#include "expr/expr.h"
#include "live_protocol/server_messages.h"
#include "query/view.h"
#include "scan/look_up.h"
#include "scan/scan.h"
#include "types/masking.h"

namespace kalamdb::live {

// A subscriber who sees only what the table's policies allow. The policies are evaluated for each
// row, so a subscriber who loses a right gets no further rows.
struct Guard {
  query::Sources sources;
  std::string user;
  Role role;
  std::vector<query::LookedUpTable> looked_up;  // by the policies
};

struct SubscriptionQuery {
  catalog::TablePtr table;
  std::string owner;     // the subscriber for USER and STREAM tables, empty for SHARED
  expr::ExprPtr filter;  // null: every row
  std::shared_ptr<const MemoryClaim> memory;  // of a large filter
  bool all_columns = false;                   // SELECT *
  std::vector<uint16_t> columns;  // projected ordinals; for * all in order, system columns included
  query::ViewPath views;
  std::string default_ns;      // as the subscriber gave it
  bool masks_secrets = false;  // the subscriber may not read credentials: they show as "***"
  std::shared_ptr<const Guard> guard;  // null: no policy applies
  std::string fingerprint;             // equal if the queries may share one copy
  // The first version of the table in which the names that the query reads mean what they mean now;
  // 0: they always did. Rows that a client has from before may be others, or have other values.
  uint32_t meaning_version = 0;
  std::optional<expr::Equality> equality;  // of the filter
  // Whether the subscriber gets "***" for the values of this column.
  [[nodiscard]] bool Masks(std::string_view column) const {
    return masks_secrets && IsSecretColumn(column);
  }
  // Whether the DDL statement that made `version` of the table concerns this query. One that began
  // after the statement is bound to that version already, or to a newer one.
  [[nodiscard]] bool Precedes(const catalog::TableInfo& version) const {
    return table.get() != &version && table->IsStale() &&
           table->schema->version() <= version.schema->version();
  }
  // Whether one of its views has another definition now.
  [[nodiscard]] bool ViewsChanged(const query::Sources& sources) const;
  // The projection as the subscriber is told it.
  [[nodiscard]] std::vector<ShownColumn> ShownColumns() const;
  // Whether old values are hidden from the subscriber. If the policies read other tables, it is no
  // longer known whether they allowed those values at the time.
  [[nodiscard]] bool hides_old_values() const {
    return guard != nullptr && !guard->looked_up.empty();
  }
};
using SubscriptionQueryPtr = std::shared_ptr<const SubscriptionQuery>;

inline Refusal ViewChanged() {
  return {kResumeTooOld, "The view was changed since; subscribe again"};
}

struct Subscriber {
  std::string_view user;
  Role role;
  bool on_loop = false;              // others wait while its query is bound
  std::string_view default_ns = {};  // of a table name without one; empty: there is none
};

// What the SQL of a subscription turns out to be.
struct Binding {
  enum class Kind : uint8_t {
    kRows,            // `query` chooses rows of one table
    kAnswer,          // the result does not follow from single rows, so the AnswerBook handles it
    kTooLongForLoop,  // it takes more work than `on_loop` allows
    kRefused,         // for `refusal`
  };
  Binding(Kind what) : kind(what) {}  // NOLINT: implicit by design, as the next two
  Binding(SubscriptionQueryPtr bound) : kind(Kind::kRows), query(std::move(bound)) {}  // NOLINT
  Binding(Refusal why) : kind(Kind::kRefused), refusal(std::move(why)) {}              // NOLINT

  Kind kind;
  SubscriptionQueryPtr query;
  Refusal refusal;
  // The catalog was not asked, so no change of it leads to another result.
  bool by_text = false;
  // Whether the I/O thread need not bind the query again after the catalog may have changed.
  [[nodiscard]] bool outlasts_catalog() const { return by_text || kind == Kind::kTooLongForLoop; }
};

Binding BindSubscription(const query::Sources& sources, std::string_view sql, const Subscriber& who,
                         int64_t now_micros);
// Binds the subscription again after its table got other columns. `table` is the new version, and
// `views` are those of the old query. kRows or kRefused; with RESUME_TOO_OLD if the statement now
// means something else.
Binding RebindSubscription(const query::Sources& sources, const catalog::TablePtr& table,
                           std::string_view sql, const query::ViewPath& views,
                           const Subscriber& who, int64_t now_micros);
// Returns nothing if the role may (still) subscribe to `table`.
std::optional<Refusal> RefuseSubscriber(const catalog::TableInfo& table, Role role);

}  // namespace kalamdb::live
