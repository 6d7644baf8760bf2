// The arena, owning values, and the order of values.
#include "types/datum.h"

#include <cassert>
#include <cmath>
#include <limits>
#include <utility>

#include "types/decimal.h"

namespace kalamdb {

namespace {

constexpr size_t kFirstBlockBytes = 512;
constexpr size_t kMaxBlockBytes = 64 << 10;

int Sign(bool greater, bool less) { return static_cast<int>(greater) - static_cast<int>(less); }

int CompareDoubles(double a, double b) {
  if (std::isnan(a) || std::isnan(b)) return Sign(std::isnan(a), std::isnan(b));
  return Sign(a > b, a < b);
}

int CompareDecimals(Int128 a, uint8_t a_scale, Int128 b, uint8_t b_scale) {
  if (a_scale == b_scale) return Sign(a > b, a < b);
  if (a_scale > b_scale) return -CompareDecimals(b, b_scale, a, a_scale);
  // A product beyond 128 bits is greater in magnitude than any decimal.
  const Int128 factor = kPowersOfTen[b_scale - a_scale];
  constexpr Int128 kMax = static_cast<Int128>(~UInt128{0} >> 1);
  if (MagnitudeOf(a) > static_cast<UInt128>(kMax / factor)) return a < 0 ? -1 : 1;
  a *= factor;
  return Sign(a > b, a < b);
}

int CompareNumbers(const Datum& a, const Datum& b) {
  if (IsFloating(a.kind) || IsFloating(b.kind)) return CompareDoubles(ToDouble(a), ToDouble(b));
  const auto unscaled = [](const Datum& d) {
    return IsInteger(d.kind) ? Int128{d.i} : d.decimal();
  };
  return CompareDecimals(unscaled(a), a.scale, unscaled(b), b.scale);
}

int CompareEmbeddings(std::string_view a, std::string_view b) {
  const size_t n = std::min(a.size(), b.size()) / sizeof(float);
  for (size_t i = 0; i < n; ++i) {
    float x;
    float y;
    std::memcpy(&x, a.data() + i * sizeof(float), sizeof x);
    std::memcpy(&y, b.data() + i * sizeof(float), sizeof y);
    if (const int c = CompareDoubles(x, y); c != 0) return c;
  }
  return Sign(a.size() > b.size(), a.size() < b.size());
}

Int128 InstantMicros(const Datum& d) {
  return d.kind == TypeKind::kDate ? static_cast<Int128>(d.i) * kMicrosPerDay : Int128{d.i};
}

}  // namespace

char* Arena::Allocate(size_t n) {
  if (blocks_.empty() || blocks_.back().size - used_ < n) {
    const size_t last = blocks_.empty() ? kFirstBlockBytes / 2 : blocks_.back().size;
    const size_t size = std::max(n, std::min(last * 2, kMaxBlockBytes));
    blocks_.push_back({std::unique_ptr<char[]>(new char[size]), size});
    used_ = 0;
    total_ += size;
  }
  char* p = blocks_.back().data.get() + used_;
  used_ += n;
  return p;
}

std::string_view Arena::Copy(std::string_view bytes) {
  char* p = Allocate(bytes.size());
  if (!bytes.empty()) std::memcpy(p, bytes.data(), bytes.size());
  return {p, bytes.size()};
}

void Arena::Reset() {
  used_ = 0;
  if (blocks_.empty()) return;
  const bool keep = blocks_.front().size <= kMaxBlockBytes;
  blocks_.resize(keep ? 1 : 0);
  total_ = keep ? blocks_.front().size : 0;
  claim_.Release();
}

Value& Value::operator=(const Datum& d) {
  Datum copy = d;  // `d` may be our own
  if (copy.has_bytes()) {
    if (copy.s.size != 0) {
      bytes_.assign(copy.s.data, copy.s.size);
    } else {
      bytes_.clear();
    }
    copy.s.data = bytes_.data();
  } else {
    bytes_ = std::string();
  }
  datum_ = copy;
  return *this;
}

Value::Value(Value&& other) noexcept { *this = std::move(other); }

Value& Value::operator=(Value&& other) noexcept {
  if (this == &other) return *this;
  datum_ = other.datum_;
  bytes_ = std::move(other.bytes_);
  if (datum_.has_bytes()) datum_.s.data = bytes_.data();
  other.datum_ = Datum();
  other.bytes_.clear();
  return *this;
}

Value Value::Text(std::string text) {
  Value v;
  v.bytes_ = std::move(text);
  v.datum_ = Datum::Text(v.bytes_);
  return v;
}

bool IsComparable(TypeKind a, TypeKind b) {
  if (a == TypeKind::kNull || b == TypeKind::kNull) return true;
  if (IsNumeric(a)) return IsNumeric(b);
  if (IsTextual(a)) return IsTextual(b);
  if (IsInstant(a)) return IsInstant(b);
  return a == b && a != TypeKind::kList;
}

int CompareUnlikeDatums(const Datum& a, const Datum& b) {
  assert(IsComparable(a.kind, b.kind));
  if (IsNumeric(a.kind)) return CompareNumbers(a, b);
  if (IsInstant(a.kind)) {
    const Int128 x = InstantMicros(a);
    const Int128 y = InstantMicros(b);
    return Sign(x > y, x < y);
  }
  switch (a.kind) {
    case TypeKind::kBoolean:
      return Sign(a.b && !b.b, !a.b && b.b);
    case TypeKind::kEmbedding:
      return CompareEmbeddings(a.text(), b.text());
    default:
      return a.has_bytes() && b.has_bytes() ? CompareBytes(a.text(), b.text()) : 0;
  }
}

double ToDouble(const Datum& d) {
  if (IsFloating(d.kind)) return d.d;
  if (IsInteger(d.kind)) return static_cast<double>(d.i);
  return DecimalToDouble(d.decimal(), d.scale);
}

bool SameValue(const Datum& a, const Datum& b) {
  if (a.null || b.null) return a.null && b.null;
  if (a.kind == TypeKind::kList && b.kind == TypeKind::kList) return a.text() == b.text();
  return IsComparable(a.kind, b.kind) && CompareDatums(a, b) == 0;
}

bool Identical(const Datum& a, const Datum& b) {
  if (!SameValue(a, b)) return false;
  const bool zeros = !a.null && IsFloating(a.kind) && IsFloating(b.kind) && a.d == 0;
  return !zeros || std::signbit(a.d) == std::signbit(b.d);
}

}  // namespace kalamdb
