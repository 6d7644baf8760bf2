// The account of a session, and the memory that its sessions may keep.
#pragma once

#include <memory>
#include <string>

#include "base/ids.h"
#include "base/memory_share.h"
#include "postgres/errors.h"

namespace kalamdb::postgres {

// The longest message that an I/O thread parses itself. The memory of an unnamed statement or portal
// up to this size is not counted.
inline constexpr size_t kShortMessage = 4096;

struct Account {
  std::string user;
  Role role = Role::kAnonymous;
  std::shared_ptr<MemoryBudget> memory;  // of what all its sessions keep

  // Resizes `share`. kTooMany: the sessions would hold too much, and the share stays as it was.
  Status Hold(MemoryShare* share, size_t bytes) const {
    return share->Resize(memory, bytes) ? Status() : SessionsHoldTooMuch();
  }
};

}  // namespace kalamdb::postgres
