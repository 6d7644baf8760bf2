// The changes of a live query over one table, in the form in which an assistant gets them.
#pragma once

#include <boost/json/array.hpp>
#include <optional>
#include <string>

#include "client/live_query.h"
#include "mcp/account.h"

namespace kalamdb::mcp {

// A client::LiveStep.
struct Step {
  // {"type": "written" or "deleted", "row": {...}}
  boost::json::array changes;
  bool reload = false;
  int64_t position = 0;
};

// Its functions are those of client::LiveQuery. Not for two threads at once.
class TableChanges {
 public:
  // Without `from` it begins with what is committed after Start().
  TableChanges(Account* account, std::string sql, std::optional<int64_t> from, int stop);

  Status Start() { return Explained(query_.Start()); }
  // Skips steps that have nothing to tell.
  Result<std::optional<Step>> Next(client::Deadline deadline);

  [[nodiscard]] int64_t position() const { return query_.position().value_or(0); }
  [[nodiscard]] const Status& outage() const { return query_.outage(); }
  [[nodiscard]] const std::vector<client::ReplyColumn>& columns() const { return columns_; }

 private:
  [[nodiscard]] Status Explained(Status status) const;
  [[nodiscard]] boost::json::object Change(bool deleted, const boost::json::object& row) const;

  client::LiveQuery query_;
  std::vector<client::ReplyColumn> columns_;
};

}  // namespace kalamdb::mcp
