#include "backup/zip_file.h"

#include <fmt/format.h>
#include <minizip/zip.h>

#include <ctime>
#include <filesystem>

#include "base/bytes.h"
#include "base/local_files.h"
#include "base/sha256.h"

namespace kalamdb::backup {
namespace {

constexpr uLong kNamesAreUtf8 = 1 << 11;

zip_fileinfo Now() {
  const std::time_t now = std::time(nullptr);
  std::tm utc{};
  gmtime_r(&now, &utc);
  zip_fileinfo info{};
  const auto number = [](int n) { return static_cast<uInt>(n); };
  info.tmz_date = {number(utc.tm_sec),  number(utc.tm_min), number(utc.tm_hour),
                   number(utc.tm_mday), number(utc.tm_mon), number(utc.tm_year + 1900)};
  return info;
}

}  // namespace

void ZipFile::Close::operator()(void* archive) const { zipClose(archive, nullptr); }

Result<ZipFile> ZipFile::Create(const std::string& path) {
  void* const archive = zipOpen64(path.c_str(), APPEND_STATUS_CREATE);
  if (archive == nullptr) return StorageError(fmt::format("cannot write {}", path));
  return ZipFile(archive, path);
}

Status ZipFile::Add(const std::string& name, const std::string& local_file, const StopToken& stop) {
  std::error_code error;  // reading the file reports it
  const bool large = std::filesystem::file_size(local_file, error) >= 0xffffffff;
  const zip_fileinfo info = Now();
  const Status full = StorageError(fmt::format("cannot write {}", path_));
  if (zipOpenNewFileInZip4_64(archive_.get(), name.c_str(), &info, nullptr, 0, nullptr, 0, nullptr,
                              0, 0, 0, 0, 0, 0, nullptr, 0, 0, kNamesAreUtf8,
                              static_cast<int>(large)) != ZIP_OK) {
    return full;
  }
  KDB_RETURN_IF_ERROR(ReadInPieces(local_file, 0, [&](std::string_view piece) {
    const auto size = static_cast<unsigned>(piece.size());
    return zipWriteInFileInZip(archive_.get(), piece.data(), size) == ZIP_OK ? stop.Check() : full;
  }));
  return zipCloseFileInZip(archive_.get()) == ZIP_OK ? Status() : full;
}

Status ZipFile::Finish() {
  return zipClose(archive_.release(), nullptr) == ZIP_OK
             ? Status()
             : StorageError(fmt::format("cannot write {}", path_));
}

std::optional<WholeZip> FindWholeZip(const std::string& path) {
  // The archive ends with the checksums of its files, and a record of fixed size.
  constexpr uint64_t kTailBytes = 64 << 10, kEndRecordBytes = 22;
  constexpr std::string_view kEndSignature = "PK\5\6";
  std::error_code error;
  const uint64_t size = std::filesystem::file_size(path, error);
  if (error) return std::nullopt;
  std::string tail;
  const Status read =
      ReadInPieces(path, size - std::min(size, kTailBytes), [&](std::string_view piece) {
        tail += piece;
        return tail.size() <= kTailBytes ? Status() : StorageError("the file grows");
      });
  if (!read.ok() || tail.size() < kEndRecordBytes ||
      !std::string_view(tail).substr(tail.size() - kEndRecordBytes).starts_with(kEndSignature)) {
    return std::nullopt;
  }
  return WholeZip{path, size, HexEncode(AsBytes(Sha256(tail)))};
}

}  // namespace kalamdb::backup
