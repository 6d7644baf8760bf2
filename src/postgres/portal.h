// Portals, and those that one session keeps by name.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "postgres/messages.h"
#include "postgres/prepared.h"

namespace kalamdb::postgres {

// A statement with all that it needs to run; also a cursor.
struct Portal {
  PreparedPtr prepared;
  std::vector<Value> values;
  std::vector<DataType> types;   // of the values
  std::vector<int16_t> formats;  // of the columns
  std::string ns;                // of unqualified names, at its Bind; empty: the session's
  enum class Owes : uint8_t { kNothing, kColumns, kColumnsOrNoData } owes = Owes::kNothing;
  bool ran = false;
  bool held = false;  // beyond its transaction
  MemoryShare memory;
  std::unique_ptr<KeptRows> rows;  // that the client takes some at a time
  uint64_t number = 0;             // rises with each one that the session keeps
  bool alone = false;              // no other statement follows before the client waits

  // Parses those values again that have an offset, and that Prepared::zoneless names.
  Status Retype();
  // Moves the values into the request.
  engine::SqlRequest TakeRequest(std::string sql);
  // `describes`: the answer begins with its columns.
  [[nodiscard]] ResultWriter::Options WriterOptions(bool describes) const;
};
using PortalPtr = std::shared_ptr<Portal>;

Result<PortalPtr> BindValues(const PreparedPtr& prepared, const Bind& bind);

// One thread. The empty name is that of the unnamed portal, which the next one replaces.
class Portals {
 public:
  // `account` outlives it.
  explicit Portals(const Account* account) : account_(account) {}

  // Gives the portal its number.
  Status Keep(const std::string& name, const PortalPtr& portal);
  [[nodiscard]] Result<PortalPtr> Find(std::string_view name) const;
  [[nodiscard]] uint64_t last_number() const { return last_number_; }

  // Does nothing if there is none.
  void Close(const std::string& name) { by_name_.erase(name); }
  void CloseAll() { by_name_.clear(); }
  // At the end of a transaction.
  void CloseUnlessHeld();
  // At a rollback, which may take back the rows of the portals with higher numbers.
  void CloseAfter(uint64_t number);

 private:
  const Account* const account_;
  uint64_t last_number_ = 0;
  std::map<std::string, PortalPtr, std::less<>> by_name_;
};

}  // namespace kalamdb::postgres
