// Sequences by their names, and who may use them.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "binder/context.h"
#include "binder/statement_scope.h"
#include "expr/sequence_source.h"
#include "sql/statement.h"

namespace kalamdb::query {

// The creator of a sequence and administrators may change it; services may also take values.
// The sequences of `dba` are for administrators alone, whoever has made them.
enum class SequenceUse : uint8_t { kTake, kChange };
bool MayUse(const catalog::SequenceInfo& sequence, std::string_view user, Role role,
            SequenceUse use);
// kNotFound, kPermissionDenied.
Result<catalog::SequenceInfo> FindSequence(const catalog::Catalog& catalog, std::string_view ns,
                                           std::string_view name, const StatementScope& scope,
                                           SequenceUse use);

// For one statement, and for DuckDB's threads that work for it.
class Sequences final : public expr::SequenceSource {
 public:
  // All outlive it. `committed` differs from the catalog of `sources` in a transaction with DDL.
  // `read_only`: Next and Set are refused. `check_actor` fails once the account has been changed.
  Sequences(const Sources& sources, catalog::Catalog* committed, const StatementScope& scope,
            bool read_only, std::function<Status()> check_actor)
      : sources_(sources),
        committed_(committed),
        scope_(scope),
        read_only_(read_only),
        check_actor_(std::move(check_actor)) {}

  Result<int64_t> Next(const expr::EvalFrame& frame, std::string_view name) const override;
  Status Set(const expr::EvalFrame& frame, std::string_view name, int64_t value,
             bool given) const override;
  Result<std::string> OwnedBy(const expr::EvalFrame& frame, std::string_view table,
                              std::string_view column) const override;

 private:
  Result<catalog::SequenceInfo> Find(const expr::EvalFrame& frame, std::string_view text,
                                     SequenceUse use) const;
  Status CheckOnlyOwnUse(const catalog::SequenceInfo& sequence) const;

  const Sources& sources_;
  catalog::Catalog* const committed_;
  const StatementScope& scope_;
  const bool read_only_;
  const std::function<Status()> check_actor_;
};

}  // namespace kalamdb::query
