// What a cell of a FILE column says of an uploaded file, as JSON text:
//
//   {"id":"123","sub":"f0001","name":"My Photo.PNG","size":5,"mime":"image/png","sha256":"2cf2..."}
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace kalamdb {

struct FileRef {
  int64_t id = 0;
  std::string sub;   // its folder
  std::string name;  // as the client gave it; never part of a path
  uint64_t size = 0;
  std::string mime;
  std::string sha256;  // 32 bytes
};

// With these, the text of a FileRef has at most kMaxFileRefBytes, however it is escaped.
inline constexpr size_t kMaxFileNameBytes = 512, kMaxMimeBytes = 255;
inline constexpr size_t kMaxFileRefBytes = 8192;

std::string FileRefText(const FileRef& ref);

// Which file a cell means. The digest is part of it: ids can be guessed, and a cell that is written
// ahead of time must not come to mean the upload of somebody else.
struct FileKey {
  int64_t id = 0;
  std::string sha256;  // 32 bytes
  bool operator==(const FileKey&) const = default;
};
// Returns nothing when the text is not a FileRef. A FILE column accepts such a text too.
std::optional<FileKey> ParseFileKey(std::string_view text);
// Whether a text looks like a FileRef that was edited or wrapped, so that ParseFileKey cannot read
// it. Its writer means a file, which the cell would not keep.
bool IsUnreadableFileRef(std::string_view text);
// Nothing unless `text` is the digits of a positive number.
std::optional<int64_t> ParseFileId(std::string_view text);

// The extension in lower case; "bin" when the name has no dot or no plain extension, and empty when it
// ends with the dot.
std::string FileExtension(std::string_view name);
// "123-my-photo.png". Clients work this name out themselves, so the rule cannot change.
std::string StoredFileName(int64_t id, std::string_view name);
// "f0001" for 0; the folder behind "f9999" is "f0001" again.
std::string FileFolderName(uint64_t number);
bool IsFileFolderName(std::string_view name);

}  // namespace kalamdb
