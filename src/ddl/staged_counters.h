// The counters of sequences as a transaction with DDL uses them. No rollback takes a counter back,
// so a counter that others use moves only in the steps and within the bounds of its committed
// definition. Anything else could exhaust it, or turn it back over values that were given.
#pragma once

#include <optional>

#include "catalog/staged_catalog.h"
#include "shard/counters.h"

namespace kalamdb::ddl {

// Thread-safe.
class StagedCounters final : public shard::Counters {
 public:
  // All outlive it.
  StagedCounters(const catalog::Catalog* committed, const catalog::StagedCatalog* staged,
                 shard::Counters* below)
      : Counters(nullptr, nullptr), committed_(committed), staged_(staged), below_(below) {}

  Result<int64_t> Next(const catalog::SequenceInfo& sequence, bool may_wait) override;
  Status Set(const catalog::SequenceInfo& sequence, int64_t value, bool given) override;
  void Discard(std::span<const int64_t> counters) override { below_->Discard(counters); }

 private:
  // The sequence within its committed bounds too, and with the committed step. Nothing: only the
  // transaction has this counter.
  Result<std::optional<catalog::SequenceInfo>> AsShared(
      const catalog::SequenceInfo& sequence) const;

  const catalog::Catalog* const committed_;
  const catalog::StagedCatalog* const staged_;
  shard::Counters* const below_;
};

}  // namespace kalamdb::ddl
