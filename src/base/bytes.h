// Byte coding: little-endian fixed integers and varints for values, big-endian for keys.
#pragma once

#include <bit>
#include <cstdint>
#include <cstring>
#include <optional>
#include <string>
#include <string_view>

namespace kalamdb {

static_assert(std::endian::native == std::endian::little);

template <typename T>
void AppendFixed(std::string* out, T v) {
  char buf[sizeof(T)];
  std::memcpy(buf, &v, sizeof(T));
  out->append(buf, sizeof(T));
}
template <typename T>
T LoadFixed(const char* p) {
  T v;
  std::memcpy(&v, p, sizeof(T));
  return v;
}
template <typename T>
void StoreFixed(char* p, T v) {
  std::memcpy(p, &v, sizeof(T));
}

inline void AppendBigEndian32(std::string* out, uint32_t v) { AppendFixed(out, std::byteswap(v)); }
inline void AppendBigEndian64(std::string* out, uint64_t v) { AppendFixed(out, std::byteswap(v)); }
inline uint32_t LoadBigEndian32(const char* p) { return std::byteswap(LoadFixed<uint32_t>(p)); }
inline uint64_t LoadBigEndian64(const char* p) { return std::byteswap(LoadFixed<uint64_t>(p)); }

// Small numbers of either sign become short varints.
inline uint64_t ZigZag(int64_t v) {
  return (static_cast<uint64_t>(v) << 1) ^ static_cast<uint64_t>(v >> 63);
}
inline int64_t UnZigZag(uint64_t v) {
  return static_cast<int64_t>(v >> 1) ^ -static_cast<int64_t>(v & 1);
}

// The hash of Fowler, Noll and Vo. Stored data depends on it.
inline uint64_t Fnv1a64(std::string_view bytes) {
  uint64_t hash = 14695981039346656037ull;
  for (const char c : bytes) {
    hash ^= static_cast<uint8_t>(c);
    hash *= 1099511628211ull;
  }
  return hash;
}

void AppendVarint(std::string* out, uint64_t v);
void AppendLengthPrefixed(std::string* out, std::string_view bytes);

// Reads from the front of a byte string. A read past the end, or a malformed varint, makes the
// reader fail for good: check ok() once after the last read.
class ByteReader {
 public:
  explicit ByteReader(std::string_view bytes) : rest_(bytes) {}
  [[nodiscard]] bool ok() const { return ok_; }
  [[nodiscard]] bool empty() const { return rest_.empty(); }
  [[nodiscard]] std::string_view rest() const { return rest_; }
  // For a value that the caller refuses: from now on the reader is not ok().
  void Fail() { ok_ = false; }
  uint8_t Byte();
  uint64_t Varint() {
    if (!ok_ || rest_.empty() || static_cast<uint8_t>(rest_[0]) >= 0x80) return LongVarint();
    return static_cast<uint8_t>(Bytes(1)[0]);
  }
  std::string_view Bytes(size_t n) {
    ok_ = ok_ && n <= rest_.size();
    if (!ok_) return {};
    const std::string_view bytes(rest_.data(), n);
    rest_.remove_prefix(n);
    return bytes;
  }
  std::string_view LengthPrefixed();
  template <typename T>
  T Fixed() {
    std::string_view b = Bytes(sizeof(T));
    return ok_ ? LoadFixed<T>(b.data()) : T{};
  }

 private:
  uint64_t LongVarint();

  std::string_view rest_;
  bool ok_ = true;
};

std::string HexEncode(std::string_view bytes);
inline constexpr std::string_view kBase64 =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
// With padding.
std::string Base64Encode(std::string_view bytes);
// Nothing when `text` is no base64 with padding.
std::optional<std::string> Base64Decode(std::string_view text);
std::string Base64UrlEncode(std::string_view bytes);
// False when `text` is no unpadded base64url.
bool Base64UrlDecode(std::string_view text, std::string* out);

}  // namespace kalamdb
