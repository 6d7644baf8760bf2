#include "cold/checksum.h"

#include <zlib.h>

#include <cstdio>
#include <memory>
#include <vector>

#include "base/durable_file.h"

namespace kalamdb::cold {

namespace {

Status ForEachPiece(const std::string& path,
                    const std::function<void(const unsigned char*, size_t)>& take) {
  constexpr size_t kPieceBytes = 256 << 10;
  const std::unique_ptr<FILE, int (*)(FILE*)> file(std::fopen(path.c_str(), "rbe"), std::fclose);
  if (file == nullptr) return ErrnoError("read", path);
  std::vector<unsigned char> piece(kPieceBytes);
  while (const size_t size = std::fread(piece.data(), 1, piece.size(), file.get())) {
    take(piece.data(), size);
  }
  if (std::ferror(file.get()) == 0) return {};
  return ErrnoError("read", path);
}

}  // namespace

Result<uint32_t> ChecksumOf(const std::string& path) {
  uLong sum = crc32(0, nullptr, 0);
  KDB_RETURN_IF_ERROR(ForEachPiece(path, [&](const unsigned char* bytes, size_t size) {
    sum = crc32(sum, bytes, static_cast<uInt>(size));
  }));
  return static_cast<uint32_t>(sum);
}

Result<Digest> Sha256OfFile(const std::string& path) {
  Sha256Stream hash;
  KDB_RETURN_IF_ERROR(
      ForEachPiece(path, [&](const unsigned char* bytes, size_t size) { hash.Add(bytes, size); }));
  return hash.Finish();
}

Status CheckUploadHash(const Upload& upload, const Digest& found) {
  if (AsBytes(found) == upload.key.sha256) return {};
  return Corruption(fmt::format("the uploaded file {} in the storage '{}' is damaged", upload.path,
                                upload.storage_id));
}

Status CheckUploadFile(const Upload& upload, const std::string& path) {
  KDB_ASSIGN_OR_RETURN(const Digest hash, Sha256OfFile(path));
  return CheckUploadHash(upload, hash);
}

}  // namespace kalamdb::cold
