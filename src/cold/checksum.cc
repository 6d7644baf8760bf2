#include "cold/checksum.h"

#include <sys/stat.h>

#include "base/durable_file.h"
#include "base/local_files.h"

namespace kalamdb::cold {

Result<Digest> Sha256OfFile(const std::string& path) {
  Sha256Stream hash;
  KDB_RETURN_IF_ERROR(ReadInPieces(path, 0, [&](std::string_view piece) {
    hash.Add(piece.data(), piece.size());
    return Status();
  }));
  return hash.Finish();
}

Status CheckUploadHash(const Upload& upload, const Digest& found) {
  if (AsBytes(found) == upload.key.sha256) return {};
  return Corruption(fmt::format("the uploaded file {} in the storage '{}' is damaged", upload.path,
                                upload.storage_id));
}

Result<uint64_t> FileStamp(const std::string& path) {
  struct stat file{};
  if (stat(path.c_str(), &file) != 0) return ErrnoError("look at", path);
  const int64_t parts[] = {static_cast<int64_t>(file.st_ino), file.st_size, file.st_mtim.tv_sec,
                           file.st_mtim.tv_nsec};
  return uint64_t{
      std::hash<std::string_view>()({reinterpret_cast<const char*>(parts), sizeof parts})};
}

Result<bool> MatchesSegment(const Segment& segment, const std::string& path) {
  KDB_ASSIGN_OR_RETURN(const uint32_t checksum, Crc32OfFile(path));
  return checksum == segment.checksum;
}

Status CheckUploadFile(const Upload& upload, const std::string& path) {
  KDB_ASSIGN_OR_RETURN(const Digest hash, Sha256OfFile(path));
  return CheckUploadHash(upload, hash);
}

}  // namespace kalamdb::cold
