#include "types/file_ref.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/ascii.h"
#include "base/bytes.h"
#include "base/json_text.h"
#include "base/whole_number.h"
#include "types/json_member.h"

namespace kalamdb {
namespace {

constexpr size_t kSha256Bytes = 32;
constexpr size_t kSlugBytes = 50, kExtensionBytes = 10;
constexpr uint64_t kFileFolders = 9999;

std::string SlugOf(std::string_view name) {
  std::string slug;
  size_t taken = 0;
  for (const char c : name.substr(0, name.rfind('.'))) {
    const bool separates = c == ' ' || c == '_' || c == '-';
    if (!separates && !IsLetterOrDigit(c)) continue;
    if (++taken > kSlugBytes) break;
    if (!separates) {
      slug += AsciiLower(c);
    } else if (!slug.empty() && slug.back() != '-') {
      slug += '-';
    }
  }
  if (slug.ends_with('-')) slug.pop_back();
  return slug;
}

// The commit thread calls this, and a client may write any text into the cell.
std::optional<boost::json::value> ParseCell(std::string_view text,
                                            boost::json::monotonic_resource* memory) {
  if (text.size() > kMaxFileRefBytes) return std::nullopt;
  boost::system::error_code bad;
  boost::json::value value = boost::json::parse({text.data(), text.size()}, bad, memory);
  return bad ? std::nullopt : std::optional(std::move(value));
}

// Also inside a JSON string, where the quotes are escaped: a driver may have encoded it again.
bool SpellsMember(std::string_view text, std::string_view name) {
  for (size_t at = text.find(name); at != std::string_view::npos; at = text.find(name, at + 1)) {
    std::string_view rest = text.substr(at + name.size());
    while (rest.starts_with('\\')) rest.remove_prefix(1);
    if (at == 0 || text[at - 1] != '"' || !rest.starts_with('"')) continue;
    const size_t next = rest.find_first_not_of(" \t\r\n", 1);
    if (next != std::string_view::npos && rest[next] == ':') return true;
  }
  return false;
}

}  // namespace

std::string FileRefText(const FileRef& ref) {
  std::string text = fmt::format(R"({{"id":"{}","sub":"{}","name":)", ref.id, ref.sub);
  AppendJsonString(&text, ref.name);
  text += fmt::format(R"(,"size":{},"mime":)", ref.size);
  AppendJsonString(&text, ref.mime);
  return text + fmt::format(R"(,"sha256":"{}"}})", HexEncode(ref.sha256));
}

std::optional<FileKey> ParseFileKey(std::string_view text) {
  boost::json::monotonic_resource memory;
  const std::optional<boost::json::value> value = ParseCell(text, &memory);
  if (!value || !value->is_object()) return std::nullopt;
  const std::optional<int64_t> id = ParseFileId(TextMember(value->get_object(), "id"));
  const std::string_view digits = TextMember(value->get_object(), "sha256");
  if (!id || digits.size() != 2 * kSha256Bytes) return std::nullopt;
  FileKey key{*id, {}};
  for (size_t i = 0; i < digits.size(); i += 2) {
    const int high = HexDigit(digits[i]), low = HexDigit(digits[i + 1]);
    if (high < 0 || low < 0) return std::nullopt;
    key.sha256 += static_cast<char>(high << 4 | low);
  }
  return key;
}

bool IsUnreadableFileRef(std::string_view text) {
  if (!SpellsMember(text, "sha256")) return false;
  if (SpellsMember(text, "sub")) return !ParseFileKey(text);
  boost::json::monotonic_resource memory;
  return Trim(text).starts_with('{') && !ParseCell(text, &memory);
}

std::optional<int64_t> ParseFileId(std::string_view text) {
  const std::optional<int64_t> id = ParseWhole<int64_t>(text);
  return id > 0 ? id : std::nullopt;
}

std::string FileExtension(std::string_view name) {
  const size_t dot = name.rfind('.');
  if (dot == std::string_view::npos) return "bin";
  const std::string_view extension = name.substr(dot + 1);
  const bool plain =
      extension.size() <= kExtensionBytes && std::ranges::all_of(extension, IsLetterOrDigit);
  return plain ? AsciiLower(extension) : "bin";
}

std::string StoredFileName(int64_t id, std::string_view name) {
  const std::string slug = SlugOf(name);
  return fmt::format("{}{}{}.{}", id, slug.empty() ? "" : "-", slug, FileExtension(name));
}

std::string FileFolderName(uint64_t number) {
  return fmt::format("f{:04}", number % kFileFolders + 1);
}

bool IsFileFolderName(std::string_view name) {
  return name.size() == 5 && name[0] == 'f' && std::ranges::all_of(name.substr(1), IsDigit);
}

}  // namespace kalamdb
