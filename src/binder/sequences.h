// Sequences by their names, and who may use them.
#pragma once

#include <string>
#include <string_view>

#include "binder/context.h"
#include "expr/sequence_source.h"
#include "sql/statement.h"

namespace kalamdb::query {

// The creator of a sequence and administrators may change it; services may also take values.
enum class SequenceUse : uint8_t { kTake, kChange };
bool MayUse(const catalog::SequenceInfo& sequence, std::string_view user, Role role,
            SequenceUse use);
// kNotFound, kPermissionDenied.
Result<catalog::SequenceInfo> FindSequence(const catalog::Catalog& catalog, std::string_view ns,
                                           std::string_view name, std::string_view user, Role role,
                                           SequenceUse use);

// For one statement, and for DuckDB's threads that work for it.
class Sequences final : public expr::SequenceSource {
 public:
  // Both outlive it. `ns` is the namespace of names that have none. `read_only`: Next and Set are
  // refused.
  Sequences(const Sources& sources, std::string_view ns, bool read_only = false)
      : sources_(sources), ns_(ns), read_only_(read_only) {}

  Result<int64_t> Next(const expr::EvalFrame& frame, std::string_view name) const override;
  Status Set(const expr::EvalFrame& frame, std::string_view name, int64_t value,
             bool given) const override;
  Result<std::string> OwnedBy(const expr::EvalFrame& frame, std::string_view table,
                              std::string_view column) const override;

 private:
  Result<catalog::SequenceInfo> Find(const expr::EvalFrame& frame, std::string_view text,
                                     SequenceUse use) const;

  const Sources& sources_;
  const std::string_view ns_;
  const bool read_only_;
};

}  // namespace kalamdb::query
