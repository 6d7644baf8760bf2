// Rows are objects; the acknowledgement tells the types of their members.
#include "cli/event_printer.h"

#include <fmt/format.h>

#include <ctime>
#include <utility>

#include "cli/output.h"
#include "client/json.h"
#include "client/system_columns.h"

namespace kalamdb::cli {
namespace {

using client::LiveEvent;
using Kind = client::LiveEvent::Kind;

// In a line of its own, without what people do not read.
std::string OneLine(boost::json::value row) {
  if (boost::json::object* members = row.if_object()) {
    boost::json::object shown;
    for (const auto& member : *members) {
      if (!client::IsSystemColumn(member.key())) shown.insert(member);
    }
    if (!shown.empty()) *members = std::move(shown);
  }
  return client::CompactJson(row);
}

}  // namespace

std::string TimeOfDay() {
  timespec now{};
  clock_gettime(CLOCK_REALTIME, &now);
  std::tm local{};
  localtime_r(&now.tv_sec, &local);
  return fmt::format("[{:02}:{:02}:{:02}.{:03}]", local.tm_hour, local.tm_min, local.tm_sec,
                     now.tv_nsec / 1'000'000);
}

boost::json::value EventPrinter::Readable(const boost::json::value& row) const {
  boost::json::value readable = row;
  boost::json::object* members = readable.if_object();
  if (members == nullptr) return readable;
  for (const client::ReplyColumn& column : columns_) {
    if (boost::json::value* cell = members->if_contains(column.name)) {
      *cell = client::ReadableCell(*cell, column.data_type, timestamps_);
    }
  }
  return readable;
}

std::string EventPrinter::First(const boost::json::array& rows) const {
  return rows.empty() ? "(no row payload)" : OneLine(Readable(rows[0]));
}

void EventPrinter::PrintForPerson(const LiveEvent& event) const {
  const auto say = [&](std::string_view what, std::string_view rest) {
    PrintLine(fmt::format("{} {} [{}] {}", TimeOfDay(), what, event.subscription_id, rest));
  };
  switch (event.kind) {
    case Kind::kAck:
      say("✓ SUBSCRIBED", fmt::format("{} total rows, batch {} ({}), {} columns", event.total_rows,
                                      event.batch_number + 1,
                                      event.has_more ? "loading..." : "ready", columns_.size()));
      break;
    case Kind::kBatch:
      say(fmt::format("BATCH {}", event.batch_number + 1),
          fmt::format("{} rows ({})", event.rows.size(),
                      event.has_more ? "more pending" : "complete"));
      for (const boost::json::value& row : event.rows) PrintLine("  " + OneLine(Readable(row)));
      break;
    case Kind::kInsert:
      say("INSERT", First(event.rows));
      break;
    case Kind::kUpdate:
      say("UPDATE",
          fmt::format("{} {} {}", First(event.old_values), color_ ? "⇒" : "=>", First(event.rows)));
      break;
    case Kind::kDelete:
      say("DELETE", First(event.old_values));
      break;
    default:
      break;
  }
}

void EventPrinter::PrintForProgram(const LiveEvent& event) const {
  const auto print = [this](std::string_view type, const boost::json::value* row,
                            const boost::json::array& old_values) {
    boost::json::object line;
    line["type"] = type;
    if (row != nullptr) line["row"] = Readable(*row);
    if (!old_values.empty()) line["old"] = Readable(old_values[0]);
    PrintLine(client::CompactJson(line));
  };
  const boost::json::value* row = event.rows.empty() ? nullptr : &event.rows[0];
  switch (event.kind) {
    case Kind::kBatch:
      for (const boost::json::value& each : event.rows) print("row", &each, {});
      break;
    case Kind::kInsert:
      print("insert", row, {});
      break;
    case Kind::kUpdate:
      print("update", row, event.old_values);
      break;
    case Kind::kDelete:
      print("delete", nullptr, event.old_values);
      break;
    default:
      break;
  }
}

void EventPrinter::PrintReload() const {
  if (reader_ == Reader::kProgram) {
    std::fputs("{\"type\":\"reload\"}\n", stdout);
  } else {
    std::fputs(
        fmt::format("{} RELOAD: rows may have gone meanwhile; these are there:\n", TimeOfDay())
            .c_str(),
        stdout);
  }
  std::fflush(stdout);
}

void EventPrinter::Print(const LiveEvent& event) {
  if (event.kind == Kind::kAck) columns_ = event.columns;
  if (reader_ == Reader::kPerson) {
    PrintForPerson(event);
  } else {
    PrintForProgram(event);
  }
}

}  // namespace kalamdb::cli
