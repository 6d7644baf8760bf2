// An iterator over all keys that begin with a prefix.
#pragma once

#include <string_view>

#include "storage/hot_store.h"
#include "storage/keys.h"

namespace kalamdb::storage {

// It stands at the first key. A null `snapshot` reads the newest state.
inline Iterator WalkPrefix(const HotStore& store, Family family, std::string_view prefix,
                           const Snapshot* snapshot) {
  Iterator it = store.NewIterator(family, prefix, PrefixEnd(prefix), snapshot);
  it.SeekToFirst();
  return it;
}

}  // namespace kalamdb::storage
