// Prints the events of a live query on standard output.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "client/cell_text.h"
#include "client/live_connection.h"

namespace kalamdb::cli {

// For people: a line with the time for each event, and the rows of a batch below it. For programs:
// an object a line,
//   {"type":"row","row":{...}}                 as it is now; the first answer, or missed in a break
//   {"type":"insert","row":{...}}
//   {"type":"update","row":{...},"old":{...}}
//   {"type":"delete","old":{...}}
//   {"type":"reload"}                          forget all rows: those that there are come anew
// The rows of a query with ORDER BY have `_order` for programs. People get all of them again, in
// order, whenever that answer has changed.
class EventPrinter {
 public:
  enum class Reader { kPerson, kProgram };

  EventPrinter(Reader reader, bool color, client::TimestampFormat timestamps)
      : reader_(reader), color_(color), timestamps_(timestamps) {}

  // Acknowledgements, batches and changes; nothing for other events.
  void Add(const client::LiveEvent& event);
  // Announces that the earlier rows may be out of date, and that all rows will be sent again.
  void AddReload();
  // Writes what has been added.
  Status Flush();

 private:
  void AddLine(std::string_view line);
  void AddForPerson(const client::LiveEvent& event);
  // Of an ordered answer.
  void KeepOrder(const client::LiveEvent& event);
  void AddForProgram(const client::LiveEvent& event);
  // Instants, days and bytes as text, like in a table.
  [[nodiscard]] boost::json::value Readable(const boost::json::value& row) const;
  // The row at that place, or that there is none.
  [[nodiscard]] std::string LineAt(const boost::json::array& rows, size_t i) const;

  Reader reader_;
  bool color_;
  std::string text_;  // not written yet
  client::TimestampFormat timestamps_;
  std::vector<client::ReplyColumn> columns_;  // of the last acknowledgement
  std::map<int64_t, std::string> ordered_;    // the lines of an ordered answer, by _order
  std::vector<std::pair<int64_t, std::string>> current_run_;  // those of the current run
};

// [hh:mm:ss.mmm]
std::string TimeOfDay();

}  // namespace kalamdb::cli
