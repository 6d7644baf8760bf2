// Which columns hold secrets, and what those who are no administrators get in their place.
#pragma once

#include <string_view>

#include "types/data_type.h"
#include "types/datum.h"

namespace kalamdb {

inline bool IsSecretColumn(std::string_view lower_name) {
  return lower_name == "credentials" || lower_name == "password_hash";
}

// The type that a masked column announces. Clients could not read the mask as a number or as JSON.
inline constexpr DataType kMaskType = {.kind = TypeKind::kText};

// NULL stays NULL.
inline Datum MaskOf(const Datum& secret) { return secret.null ? secret : Datum::Text("***"); }

}  // namespace kalamdb
