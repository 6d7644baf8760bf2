#include "base/bytes.h"

#include <array>

namespace kalamdb {

void AppendVarint(std::string* out, uint64_t v) {
  while (v >= 0x80) {
    out->push_back(static_cast<char>(v | 0x80));
    v >>= 7;
  }
  out->push_back(static_cast<char>(v));
}

void AppendLengthPrefixed(std::string* out, std::string_view bytes) {
  AppendVarint(out, bytes.size());
  out->append(bytes);
}

uint8_t ByteReader::Byte() {
  std::string_view b = Bytes(1);
  return ok_ ? static_cast<uint8_t>(b[0]) : 0;
}

uint64_t ByteReader::LongVarint() {
  uint64_t v = 0;
  for (int shift = 0; shift < 64; shift += 7) {
    uint8_t b = Byte();
    if (!ok_) return 0;
    v |= static_cast<uint64_t>(b & 0x7f) << shift;
    if ((b & 0x80) == 0) return v;
  }
  ok_ = false;
  return 0;
}

std::string_view ByteReader::LengthPrefixed() { return Bytes(Varint()); }

std::string HexEncode(std::string_view bytes) {
  static constexpr char kDigits[] = "0123456789abcdef";
  std::string out;
  out.reserve(bytes.size() * 2);
  for (unsigned char c : bytes) {
    out.push_back(kDigits[c >> 4]);
    out.push_back(kDigits[c & 15]);
  }
  return out;
}

std::string Base64Encode(std::string_view bytes) {
  std::string out((bytes.size() + 2) / 3 * 4, '=');
  char* to = out.data();
  for (size_t i = 0; i < bytes.size(); i += 3, to += 4) {
    const size_t left = bytes.size() - i;
    const auto byte = [&](size_t k) -> uint32_t {
      return k < left ? static_cast<uint8_t>(bytes[i + k]) : 0;
    };
    const uint32_t word = byte(0) << 16 | byte(1) << 8 | byte(2);
    to[0] = kBase64[word >> 18];
    to[1] = kBase64[word >> 12 & 63];
    if (left > 1) to[2] = kBase64[word >> 6 & 63];
    if (left > 2) to[3] = kBase64[word & 63];
  }
  return out;
}

static constexpr char kBase64Url[] =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

std::string Base64UrlEncode(std::string_view bytes) {
  std::string out;
  out.reserve((bytes.size() * 4 + 2) / 3);
  uint32_t acc = 0;
  int bits = 0;
  for (unsigned char c : bytes) {
    acc = (acc << 8) | c;
    bits += 8;
    while (bits >= 6) {
      bits -= 6;
      out.push_back(kBase64Url[(acc >> bits) & 63]);
    }
  }
  if (bits > 0) out.push_back(kBase64Url[(acc << (6 - bits)) & 63]);
  return out;
}

// What each character stands for; -1: it is no digit.
using DigitValues = std::array<int8_t, 256>;
static constexpr DigitValues ValuesOfDigits(std::string_view alphabet) {
  DigitValues values{};
  values.fill(-1);
  for (int8_t i = 0; i < 64; ++i) values[static_cast<uint8_t>(alphabet[i])] = i;
  return values;
}
static constexpr DigitValues kBase64Values = ValuesOfDigits(kBase64);
static constexpr DigitValues kBase64UrlValues = ValuesOfDigits(kBase64Url);

// Returns the bits that are left over, or -1 for a character that is no digit.
static int DecodeBase64Digits(const DigitValues& values, std::string_view text, std::string* out) {
  out->clear();
  if (text.size() % 4 == 1) return -1;
  out->resize(text.size() * 3 / 4);
  char* to = out->data();
  const auto digit = [&](size_t at) { return int32_t{values[static_cast<uint8_t>(text[at])]}; };
  for (; text.size() >= 4; text.remove_prefix(4)) {
    const int32_t word = digit(0) << 18 | digit(1) << 12 | digit(2) << 6 | digit(3);
    if (word < 0) return -1;
    *to++ = static_cast<char>(word >> 16);
    *to++ = static_cast<char>(word >> 8);
    *to++ = static_cast<char>(word);
  }
  int32_t rest = 0;
  for (size_t at = 0; at < text.size(); ++at) rest = rest << 6 | digit(at);
  if (rest < 0) return -1;
  size_t bits = 6 * text.size();
  for (; bits >= 8; bits -= 8) *to++ = static_cast<char>(rest >> (bits - 8));
  return rest & ((1 << bits) - 1);
}

std::optional<std::string> Base64Decode(std::string_view text) {
  if (text.size() % 4 != 0) return std::nullopt;
  for (int padding = 0; padding < 2 && text.ends_with('='); ++padding) text.remove_suffix(1);
  std::string out;
  if (DecodeBase64Digits(kBase64Values, text, &out) < 0) return std::nullopt;
  return out;
}

bool Base64UrlDecode(std::string_view text, std::string* out) {
  // Left-over bits must be zero, or two texts would decode to the same bytes.
  return DecodeBase64Digits(kBase64UrlValues, text, out) == 0;
}

}  // namespace kalamdb
