// SQL types that store the same values as another type, but behave differently in operators. Such a
// type has the kind of the other type, and a mark in DataType::subkind.
#pragma once

#include "types/data_type.h"

namespace kalamdb {

enum class TypeMark : uint8_t {
  kNone = 0,
  kTsVector = 1,  // of TEXT: the words of a document
  kTsQuery = 2,   // of TEXT: the words to search for
  kZoned = 3,     // of TIMESTAMP: it was written WITH TIME ZONE
  kInterval = 4,  // of TEXT: a parameter that its client has declared an INTERVAL
};

inline DataType MarkedType(TypeMark mark) {
  return {.kind = mark == TypeMark::kZoned ? TypeKind::kTimestamp : TypeKind::kText,
          .subkind = static_cast<uint8_t>(mark)};
}

// A DATETIME counts as kZoned.
inline TypeMark MarkOf(const DataType& type) {
  if (type.kind == TypeKind::kDateTime) return TypeMark::kZoned;
  const bool may = type.kind == TypeKind::kText || type.kind == TypeKind::kTimestamp;
  return may ? static_cast<TypeMark>(type.subkind) : TypeMark::kNone;
}

inline bool IsFullTextType(const DataType& type) {
  return MarkOf(type) == TypeMark::kTsVector || MarkOf(type) == TypeMark::kTsQuery;
}

// The type without its mark.
inline DataType Unmarked(const DataType& type) {
  return MarkOf(type) == TypeMark::kNone ? type : DataType::Of(type.kind);
}

}  // namespace kalamdb
