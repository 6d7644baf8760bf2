// Detects that a disk or an object store has changed a file since it was written. Parquet readers
// do not detect this.
#pragma once

#include <cstdint>
#include <string>

#include "base/sha256.h"
#include "base/status.h"
#include "cold/segment.h"
#include "cold/upload_record.h"

namespace kalamdb::cold {

Result<Digest> Sha256OfFile(const std::string& path);

// A hash that changes when a program writes or replaces the file. It does not show a disk's faults.
Result<uint64_t> FileStamp(const std::string& path);

// Whether the file at `path` has the checksum of the segment. An error: it cannot be read.
Result<bool> MatchesSegment(const Segment& segment, const std::string& path);

// kCorruption: the bytes are not the ones that were uploaded.
Status CheckUploadHash(const Upload& upload, const Digest& found);
Status CheckUploadFile(const Upload& upload, const std::string& path);

}  // namespace kalamdb::cold
