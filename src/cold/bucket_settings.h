// What CONFIG and CREDENTIALS of a storage say about its bucket.
#pragma once

#include "catalog/catalog.h"
#include "cold/object_store.h"

namespace kalamdb::cold {

// Supports the storage types s3 and gcs, which use the same protocol. kNotImplemented for others,
// kInvalidOperation for what is missing or not understood. Members of both JSON objects count;
// those of CREDENTIALS win.
Result<BucketSettings> BucketSettingsOf(const catalog::StorageInfo& storage);

}  // namespace kalamdb::cold
