// Text by characters. Bytes that are no UTF-8 count as one character each, so that every text has a
// length and nothing reads past its end. Private to src/expr.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/characters.h"

namespace kalamdb::expr {

// Bytes of the character at the front of `s`, which is not empty.
inline size_t CharBytes(std::string_view s) { return std::max<size_t>(1, WellFormedBytes(s)); }
// Code point of the character at the front; a stray byte is itself.
uint32_t DecodeChar(std::string_view s, size_t* bytes);

bool IsAscii(std::string_view s);
int64_t CountChars(std::string_view s);
// Byte offset of character `n` (from 0), the size of `s` when there are not so many.
size_t CharOffset(std::string_view s, int64_t n);

// Simple case mapping of Unicode, one character to one, as towupper of the C.UTF-8 locale.
uint32_t ToUpper(uint32_t code_point);
uint32_t ToLower(uint32_t code_point);
bool IsAlphanumeric(uint32_t code_point);
// An accent, a vowel sign or the like, which belongs to the letter before it.
bool IsCombiningMark(uint32_t code_point);
void AppendUpper(std::string* out, std::string_view s);
void AppendLower(std::string* out, std::string_view s);

}  // namespace kalamdb::expr
