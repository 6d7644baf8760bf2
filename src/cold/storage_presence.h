// Notices at the start that the directory of the storage 'local' is lost.
#pragma once

#include <string>

#include "storage/hot_store.h"

namespace kalamdb::cold {

// Fails if `directory` does not exist, although the store names files in it.
Status CheckLocalStorageIsThere(const storage::HotStore& store, const std::string& directory);

}  // namespace kalamdb::cold
