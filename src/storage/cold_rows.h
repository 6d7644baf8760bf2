// Rows whose slots are not in the store: it keeps their headers, and segments the rest (src/cold).
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "base/status.h"
#include "base/stop_token.h"

namespace kalamdb::storage {

class Snapshot;

struct ColdRow {
  std::string key;  // of kRows
  std::string row;  // the header that the store gave; Fill puts the whole row in its place
};

class ColdRows {
 public:
  virtual ~ColdRows() = default;
  // Completes `rows`, which were read at `snapshot`; null means the newest state. Returns their
  // number. If they have more than `most_bytes`, it changes none, and returns how many had fitted.
  // Reads files, so it may take long. Thread-safe. `stop` may be null.
  virtual Result<size_t> Fill(const Snapshot* snapshot, std::span<ColdRow* const> rows,
                              size_t most_bytes, const StopToken* stop) = 0;
  // Whether some rows of `scope` (OwnerPrefix or TablePrefix) are cold at that moment. Cheap while
  // no table has cold rows.
  virtual Result<bool> Has(const Snapshot* snapshot, std::string_view scope) const = 0;
};

}  // namespace kalamdb::storage
