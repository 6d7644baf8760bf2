// Splitting a form at its boundaries.
#include "net/multipart.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "base/ascii.h"
#include "net/request.h"

namespace kalamdb::net {

namespace {

constexpr size_t kMaxBoundaryBytes = 70;
// Of a long body, so much is looked at at a time.
constexpr size_t kFormSliceBytes = 64 << 10;

Status Malformed(std::string_view what) {
  return {ErrorCode::kInvalidInput, fmt::format("Multipart parse error: {}", what)};
}

// The value of parameter `name` in `type; a=b; name="c"`; nothing when it is absent or malformed.
std::optional<std::string> Parameter(std::string_view header, std::string_view name) {
  size_t at = header.find(';');
  while (at != std::string_view::npos && at < header.size()) {
    ++at;
    while (at < header.size() && (header[at] == ' ' || header[at] == '\t')) ++at;
    const size_t equals = header.find_first_of("=;", at);
    if (equals == std::string_view::npos) return std::nullopt;
    if (header[equals] == ';') {
      at = equals;
      continue;
    }
    const std::string_view key = TrimBlanks(header.substr(at, equals - at));
    std::string value;
    at = equals + 1;
    if (at < header.size() && header[at] == '"') {
      for (++at; at < header.size() && header[at] != '"'; ++at) {
        // Browsers leave a backslash as it is. Other clients escape it, and a quote, with one.
        const std::string_view rest = header.substr(at);
        if (rest.starts_with("\\\\") || (rest.starts_with("\\\"") && rest.substr(2).contains('"')))
          ++at;
        const bool quote = header.substr(at).starts_with("%22");  // as browsers write it
        value += quote ? '"' : header[at];
        if (quote) at += 2;
      }
      if (at >= header.size()) return std::nullopt;
      at = header.find(';', at);
    } else {
      const size_t end = header.find(';', at);
      value = TrimBlanks(header.substr(at, end == std::string_view::npos ? end : end - at));
      at = end;
    }
    if (EqualsIgnoreCase(key, name)) return value;
  }
  return std::nullopt;
}

}  // namespace

MultipartReader::MultipartReader(std::string_view content_type, size_t most_parts)
    : parts_left_(most_parts) {
  const auto boundary = Parameter(content_type, "boundary");
  if (boundary && !boundary->empty() && boundary->size() <= kMaxBoundaryBytes) {
    delimiter_ = "\r\n--" + *boundary;
  }
}

Status MultipartReader::Feed(std::string_view bytes, FormVisitor* visitor) {
  if (delimiter_.empty()) return Malformed("no boundary");
  while (!bytes.empty() && state_ != State::kEpilogue) {
    const std::string_view slice = bytes.substr(0, kFormSliceBytes);
    bytes.remove_prefix(slice.size());
    const std::string joined = std::exchange(held_, {}).append(slice);
    std::string_view in = joined;
    for (bool moved = true; moved && state_ != State::kEpilogue;) {
      KDB_ASSIGN_OR_RETURN(moved, state_ == State::kBoundaryLine ? ReadBoundaryLine(&in)
                                  : state_ == State::kHeaders    ? ReadHeaders(&in, visitor)
                                                                 : ReadContent(&in, visitor));
    }
    if (state_ != State::kEpilogue) held_ = in;
  }
  return {};
}

Result<bool> MultipartReader::ReadContent(std::string_view* in, FormVisitor* visitor) {
  const auto* const found = static_cast<const char*>(
      memmem(in->data(), in->size(), delimiter_.data(), delimiter_.size()));
  // Without a delimiter, the last bytes may be the beginning of one.
  const size_t size = found != nullptr ? static_cast<size_t>(found - in->data())
                                       : in->size() - std::min(in->size(), delimiter_.size() - 1);
  const size_t skipped = std::min(size, not_content_);
  not_content_ -= skipped;
  if (state_ == State::kContent && size > skipped) {
    KDB_RETURN_IF_ERROR(visitor->Content(in->substr(skipped, size - skipped)));
  }
  in->remove_prefix(size);
  if (found == nullptr) return false;
  in->remove_prefix(delimiter_.size());
  if (state_ == State::kContent) KDB_RETURN_IF_ERROR(visitor->EndPart());
  state_ = State::kBoundaryLine;
  return true;
}

Result<bool> MultipartReader::ReadBoundaryLine(std::string_view* in) {
  if (in->starts_with("--")) {
    state_ = State::kEpilogue;
    return true;
  }
  // Blanks may follow a boundary.
  const size_t blanks = std::min(in->find_first_not_of(" \t"), in->size());
  if (blanks > kMaxHeaderBytes) return Malformed("a boundary line does not end");
  if (in->size() < blanks + 2) return false;
  in->remove_prefix(blanks);
  if (!in->starts_with("\r\n")) return Malformed("a boundary line does not end");
  if (parts_left_-- == 0) return Malformed("too many parts");
  state_ = State::kHeaders;
  return true;
}

// `in` begins with the line end in front of the first header.
Result<bool> MultipartReader::ReadHeaders(std::string_view* in, FormVisitor* visitor) {
  const size_t end = in->substr(0, kMaxHeaderBytes).find("\r\n\r\n");
  if (end == std::string_view::npos) {
    if (in->size() >= kMaxHeaderBytes) return Malformed("the headers of a part are too long");
    return false;
  }
  FormPart part;
  bool named = false;
  for (size_t at = 2; at < end + 2;) {
    const std::string_view line = in->substr(at, in->find("\r\n", at) - at);
    at += line.size() + 2;
    const size_t colon = line.find(':');
    if (colon == std::string_view::npos) return Malformed("a header without colon");
    const std::string_view header = TrimBlanks(line.substr(0, colon));
    const std::string_view value = line.substr(colon + 1);
    if (EqualsIgnoreCase(header, "content-type")) part.content_type = TrimBlanks(value);
    if (!EqualsIgnoreCase(header, "content-disposition")) continue;
    if (auto name = Parameter(value, "name")) {
      part.name = std::move(*name);
      part.file_name = Parameter(value, "filename");
      named = true;
    }
  }
  if (!named) return Malformed("a part without name");
  in->remove_prefix(end + 2);
  not_content_ = 2;
  state_ = State::kContent;
  KDB_RETURN_IF_ERROR(visitor->BeginPart(part));
  return true;
}

Status MultipartReader::Finish() const {
  if (delimiter_.empty()) return Malformed("no boundary");
  if (state_ == State::kEpilogue) return {};
  return Malformed(state_ == State::kPreamble ? "the boundary does not occur"
                                              : "the body is cut off");
}

}  // namespace kalamdb::net
