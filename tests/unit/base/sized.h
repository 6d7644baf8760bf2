// The size of a test that has a short and a long form (`./test --long`).
#pragma once

#include <cstdlib>

namespace kalamdb {

template <typename T>
T Sized(T short_form, T long_form) {
  return std::getenv("KALAMDB_LONG_TESTS") != nullptr ? long_form : short_form;
}

}  // namespace kalamdb
