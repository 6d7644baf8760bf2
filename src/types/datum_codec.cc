#include "types/datum_codec.h"

namespace kalamdb {
namespace {

// Unlike KindIn, it takes any byte: a damaged record may name a kind that does not exist.
bool HoldsInteger(TypeKind k) {
  return IsInteger(k) || IsDateTimeKind(k) || k == TypeKind::kDate || k == TypeKind::kTime;
}

}  // namespace

void AppendDatum(std::string* out, const Datum& d) {
  out->push_back(static_cast<char>(d.kind));
  out->push_back(d.null ? 1 : 0);
  if (d.null) return;
  if (d.kind == TypeKind::kBoolean) {
    out->push_back(d.b ? 1 : 0);
  } else if (HoldsInteger(d.kind)) {
    AppendVarint(out, ZigZag(d.i));
  } else if (IsFloating(d.kind)) {
    AppendFixed<double>(out, d.d);
  } else if (d.kind == TypeKind::kDecimal) {
    out->push_back(static_cast<char>(d.scale));
    AppendFixed<uint64_t>(out, d.words[0]);
    AppendFixed<uint64_t>(out, d.words[1]);
  } else {
    AppendLengthPrefixed(out, d.text());
  }
}

void AppendTypeKey(std::string* out, const DataType& type) {
  out->push_back(static_cast<char>(type.kind));
  out->push_back(static_cast<char>(type.precision));
  out->push_back(static_cast<char>(type.scale));
  AppendFixed<uint16_t>(out, type.kind == TypeKind::kEmbedding ? type.dimension : type.subkind);
}

Datum ReadDatum(ByteReader* in) {
  const auto kind = static_cast<TypeKind>(in->Byte());
  if (in->Byte() != 0) return Datum::Null(kind);
  if (kind == TypeKind::kBoolean) return Datum::Bool(in->Byte() != 0);
  if (HoldsInteger(kind)) return Datum::Int(kind, UnZigZag(in->Varint()));
  if (IsFloating(kind)) return Datum::Real(kind, in->Fixed<double>());
  if (kind == TypeKind::kDecimal) {
    Datum d = Datum::Decimal(0, in->Byte());
    d.words[0] = in->Fixed<uint64_t>();
    d.words[1] = in->Fixed<uint64_t>();
    return d;
  }
  return Datum::Bytes(kind, in->LengthPrefixed());
}

}  // namespace kalamdb
