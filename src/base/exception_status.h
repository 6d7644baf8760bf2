// The error for an exception that a library has thrown.
#pragma once

#include <exception>
#include <new>

#include "base/status.h"

namespace kalamdb {

// Only a failed allocation is worth a retry.
inline Status StatusOf(const std::exception& e) {
  return dynamic_cast<const std::bad_alloc*>(&e) != nullptr ? NotEnoughMemory()
                                                            : InternalError(e.what());
}

}  // namespace kalamdb
