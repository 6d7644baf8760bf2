// The interface through which every command is submitted to the commit thread.
#pragma once

#include "base/status.h"
#include "catalog/catalog.h"
#include "catalog/meta_listener.h"
#include "shard/command.h"

namespace kalamdb::shard {

// The outcome of a command that was not tried: kUnavailable.
CommandOutcome Refusal(const char* why);

class CommandExecutor {
 public:
  virtual ~CommandExecutor() = default;
  // Takes ownership, and calls `done` exactly once, on the commit thread or on this one.
  // kUnavailable: the queue is full, the server is shutting down or another node leads.
  virtual void Submit(Command command) = 0;
  // `listener` hears of records that change from now on. Not owned: it outlives the last commit.
  virtual void AddMetaListener(catalog::MetaListener* listener) = 0;
  // Submits and waits. Not on an I/O thread, not on the commit thread.
  CommandOutcome Execute(Command command);
  // The same for a command that changes no rows.
  Status Execute(catalog::MetaChange change);
};

}  // namespace kalamdb::shard
