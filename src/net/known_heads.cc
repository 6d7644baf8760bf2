#include "net/known_heads.h"

#include <algorithm>

#include "base/ascii_runs.h"
#include "base/whole_number.h"

namespace kalamdb::net {
namespace {

constexpr size_t kMostHeads = 4;
constexpr size_t kLongestHead = 2048;  // bytes of one
constexpr size_t kMostDigits = 15;

// False unless `text` is a few digits.
bool ReadLength(std::string_view text, uint64_t* length) {
  if (text.size() > kMostDigits) return false;
  const std::optional<uint64_t> number = ParseWhole<uint64_t>(text);
  *length = number.value_or(0);
  return number.has_value();
}

}  // namespace

bool KnownHeads::Known::Match(std::string_view other, RequestHead* out) const {
  std::array<std::string_view, 2> values;  // of the variable fields in `other`
  uint64_t content_length = 0;
  std::string_view rest = other;
  const char* compared = bytes.data();
  for (size_t i = 0; i < variable.size(); ++i) {
    const std::string_view own = head.value(variable[i]);
    if (own.empty()) continue;
    const std::string_view before(compared, own.data());
    if (!rest.starts_with(before)) return false;
    rest.remove_prefix(before.size());
    const std::string_view value = values[i] = rest.substr(0, AsciiRunLength<'\x7f'>(rest));
    if (value.empty() || value.front() == ' ' || value.back() == ' ') return false;
    if (variable[i] == Header::kContentLength && !ReadLength(value, &content_length)) return false;
    rest.remove_prefix(value.size());
    compared = own.data() + own.size();
  }
  if (rest != std::string_view(compared, bytes.data() + bytes.size())) return false;

  const auto move_to_other = [&](std::string_view& view) {
    size_t at = static_cast<size_t>(view.data() - bytes.data()), size = view.size();
    for (size_t i = 0; i < variable.size(); ++i) {
      const std::string_view own = head.value(variable[i]);
      if (own.empty()) continue;
      if (own.data() < view.data()) at += values[i].size() - own.size();
      if (own.data() == view.data()) size = values[i].size();
    }
    view = {other.data() + at, size};
  };
  *out = head;
  out->content_length = content_length;
  out->ForEachView(move_to_other);
  return true;
}

HeadFault KnownHeads::Parse(std::string_view bytes, RequestHead* head) {
  if (bytes.size() > kLongestHead) return ParseHead(bytes, head);
  for (size_t i = 0, at = latest_; i < known_.size(); ++i) {
    if (known_[at].Match(bytes, head)) {
      latest_ = at;
      return HeadFault::kNone;
    }
    if (++at == known_.size()) at = 0;
  }
  const HeadFault fault = ParseHead(bytes, head);
  if (fault == HeadFault::kNone) Remember(bytes, *head);
  return fault;
}

void KnownHeads::Remember(std::string_view bytes, const RequestHead& head) {
  known_.reserve(kMostHeads);  // their heads point into them
  latest_ = known_.size() < kMostHeads ? known_.size() : (latest_ + 1) % kMostHeads;
  if (latest_ == known_.size()) known_.emplace_back();
  Known& known = known_[latest_];
  known.bytes = bytes;
  known.head = head;
  known.head.Rebase(bytes.data(), known.bytes.data());
  known.variable = {Header::kAuthorization, Header::kContentLength};
  std::ranges::sort(known.variable, {}, [&](Header field) { return head.value(field).data(); });
}

void KnownHeads::Clear() {
  std::vector<Known>().swap(known_);
  latest_ = 0;
}

}  // namespace kalamdb::net
