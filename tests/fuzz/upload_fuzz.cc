// What uploads and downloads read: a form gives the same parts however it is cut into pieces, a range
// lies within its file, and a stored name is plain.
#include <cstdint>
#include <cstdlib>
#include <string>

#include "net/byte_range.h"
#include "net/multipart.h"
#include "sql/file_placeholders.h"
#include "types/file_ref.h"

namespace {

using namespace kalamdb;

// The parts that are complete, and whether the form is.
std::string ReadForm(std::string_view body, size_t piece) {
  struct Visitor final : net::FormVisitor {
    Status BeginPart(const net::FormPart& p) override {
      part = p.name + "|" + p.file_name.value_or("") + "|" + p.content_type + "|";
      return {};
    }
    Status Content(std::string_view bytes) override {
      part += bytes;
      return {};
    }
    Status EndPart() override {
      parts += part + "\n";
      return {};
    }
    std::string part, parts;
  } visitor;
  net::MultipartReader reader("multipart/form-data; boundary=b", 16);
  bool good = true;
  for (size_t at = 0; good && at < body.size(); at += piece) {
    good = reader.Feed(body.substr(at, piece), &visitor).ok();
  }
  return visitor.parts + (good && reader.Finish().ok() ? "whole" : "broken");
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  if (ReadForm(bytes, size + 1) != ReadForm(bytes, size % 7 + 1)) std::abort();
  if (const auto range = net::ParseByteRange(bytes, 1000)) {
    if (range->offset > 1000 || range->length > 1000 - range->offset) std::abort();
  }
  if (const auto found = sql::FindFilePlaceholders(bytes); found.ok()) {
    (void)sql::ReplaceFilePlaceholders(bytes, *found, [](const std::string& name) { return name; });
  }
  (void)ParseFileKey(bytes);
  const std::string stored = StoredFileName(1, bytes);
  if (stored.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-.") != std::string::npos) {
    std::abort();
  }
  const FileRef ref{7,
                    "f0001",
                    std::string(bytes.substr(0, kMaxFileNameBytes)),
                    size,
                    std::string(bytes.substr(0, kMaxMimeBytes)),
                    std::string(32, 'x')};
  if (ParseFileKey(FileRefText(ref)) != FileKey{7, ref.sha256}) std::abort();
  return 0;
}
