// The definition of a sequence. How far it has counted is kept apart (shard/counters.h), because no
// rollback takes that back.
//
//   byte version 1 | texts namespace, name, created by | byte type (TypeKind)
//   | 8 bytes each, little-endian: counter, first, start, increment, minimum, maximum
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/status.h"
#include "types/schema.h"

namespace kalamdb::catalog {

struct SequenceInfo {
  std::string ns, name;  // lower case
  std::string created_by;
  TypeKind type = TypeKind::kBigInt;
  // The id of its counter, and that counter's first value. RESTART takes a new counter.
  int64_t counter = 0, first = 1;
  int64_t start = 1, increment = 1, min = 1, max = INT64_MAX;

  [[nodiscard]] std::string qualified() const { return ns + "." + name; }
  bool operator==(const SequenceInfo&) const = default;
};

// A column takes its default from the sequence, or owns it, or both. The table keeps a copy of the
// definition, so that an INSERT looks nothing up.
struct ColumnSequence {
  uint32_t column = 0;  // id
  SequenceInfo sequence;
  bool owned = false;  // the sequence is dropped with the column
  Identity identity = Identity::kNone;

  [[nodiscard]] bool IsCopyOf(const SequenceInfo& other) const {
    return sequence.ns == other.ns && sequence.name == other.name;
  }
};

std::string EncodeSequence(const SequenceInfo& sequence);
Result<SequenceInfo> DecodeSequence(std::string_view record);

}  // namespace kalamdb::catalog
