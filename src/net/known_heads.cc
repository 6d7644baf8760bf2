#include "net/known_heads.h"

#include <charconv>

namespace kalamdb::net {
namespace {

constexpr size_t kMostHeads = 4;
constexpr size_t kLongestHead = 2048;  // bytes of one
constexpr size_t kMostDigits = 15;

// Nothing when `text` is anything but a few digits.
bool ReadLength(std::string_view text, uint64_t* length) {
  if (text.size() > kMostDigits) return false;
  const char* const end = text.data() + text.size();
  const auto [last, error] = std::from_chars(text.data(), end, *length);
  return error == std::errc() && last == end;
}

}  // namespace

bool KnownHeads::Known::Fits(std::string_view other, uint64_t* content_length) const {
  if (other.size() != bytes.size()) return false;
  if (length.empty()) return other == bytes;
  const auto at = static_cast<size_t>(length.data() - bytes.data());
  const size_t behind = at + length.size();
  return other.substr(0, at) == std::string_view(bytes).substr(0, at) &&
         other.substr(behind) == std::string_view(bytes).substr(behind) &&
         ReadLength(other.substr(at, length.size()), content_length);
}

HeadFault KnownHeads::Parse(std::string_view bytes, RequestHead* head) {
  for (size_t i = 0; i < known_.size(); ++i) {
    const size_t at = (latest_ + i) % known_.size();
    const Known& known = known_[at];
    uint64_t content_length = 0;
    if (!known.Fits(bytes, &content_length)) continue;
    latest_ = at;
    *head = known.head;
    head->Rebase(known.bytes.data(), bytes.data());
    head->content_length = content_length;
    return HeadFault::kNone;
  }
  const HeadFault fault = ParseHead(bytes, head);
  if (fault == HeadFault::kNone && bytes.size() <= kLongestHead) Remember(bytes, *head);
  return fault;
}

void KnownHeads::Remember(std::string_view bytes, const RequestHead& head) {
  const std::string_view length = head.value(Header::kContentLength);
  uint64_t number = 0;
  if (head.has(Header::kContentLength) && !ReadLength(length, &number)) return;
  known_.reserve(kMostHeads);  // their heads point into them
  if (known_.size() < kMostHeads) known_.emplace_back();
  latest_ = (latest_ + 1) % known_.size();
  Known& known = known_[latest_];
  known.bytes = bytes;
  known.head = head;
  known.head.Rebase(bytes.data(), known.bytes.data());
  known.length = known.head.value(Header::kContentLength);
}

void KnownHeads::Clear() {
  known_ = {};
  latest_ = 0;
}

}  // namespace kalamdb::net
