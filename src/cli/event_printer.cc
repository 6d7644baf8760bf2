// Rows are objects; the acknowledgement tells the types of their members.
#include "cli/event_printer.h"

#include <fmt/format.h>

#include <algorithm>
#include <ctime>
#include <utility>

#include "cli/output.h"
#include "client/json.h"
#include "client/system_columns.h"
#include "console/display_width.h"

namespace kalamdb::cli {
namespace {

using client::LiveEvent;
using Kind = client::LiveEvent::Kind;

constexpr std::string_view kOrderName = "_order";

// A change is told also when it has come without a row.
size_t RowsOf(const LiveEvent& change) {
  return std::max<size_t>({1, change.rows.size(), change.old_values.size()});
}

// In a line of its own, without what people do not read.
std::string OneLine(boost::json::value row) {
  if (boost::json::object* members = row.if_object()) {
    boost::json::object shown;
    for (const auto& member : *members) {
      const std::string_view name = member.key();
      // Those of the system, and those that a live query adds to its answer.
      if (!client::IsSystemColumn(name) && name != kOrderName && !name.starts_with("_key")) {
        shown.insert(member);
      }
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

std::string EventPrinter::LineAt(const boost::json::array& rows, size_t i) const {
  return i < rows.size() ? OneLine(Readable(rows[i])) : "(no row payload)";
}

void EventPrinter::AddForPerson(const LiveEvent& event) {
  const auto say = [&](std::string_view what, std::string_view rest) {
    AddLine(fmt::format("{} {} [{}] {}", TimeOfDay(), what, event.subscription_id, rest));
  };
  switch (event.kind) {
    case Kind::kAck:
      say("✓ SUBSCRIBED", fmt::format("batch {} ({}), {} columns", event.batch_number + 1,
                                      event.has_more ? "loading..." : "ready", columns_.size()));
      break;
    case Kind::kBatch:
      say(fmt::format("BATCH {}", event.batch_number + 1),
          fmt::format("{} rows ({})", event.rows.size(),
                      event.has_more ? "more pending" : "complete"));
      for (const boost::json::value& row : event.rows) AddLine("  " + OneLine(Readable(row)));
      break;
    case Kind::kInsert:
      for (size_t i = 0; i < RowsOf(event); ++i) say("INSERT", LineAt(event.rows, i));
      break;
    case Kind::kUpdate:
      for (size_t i = 0; i < RowsOf(event); ++i) {
        say("UPDATE", fmt::format("{} {} {}", LineAt(event.old_values, i), color_ ? "⇒" : "=>",
                                  LineAt(event.rows, i)));
      }
      break;
    case Kind::kDelete:
      for (size_t i = 0; i < RowsOf(event); ++i) say("DELETE", LineAt(event.old_values, i));
      break;
    default:
      break;
  }
}

void EventPrinter::KeepOrder(const LiveEvent& event) {
  const auto order_of = [](const boost::json::value& row) {
    return row.is_object() ? client::IntMember(row.get_object(), kOrderName) : 0;
  };
  // A row may get the number that another gives up later in the same run.
  for (const boost::json::value& row : event.old_values) ordered_.erase(order_of(row));
  for (const boost::json::value& row : event.rows) {
    current_run_.emplace_back(order_of(row), OneLine(Readable(row)));
  }
  if (event.has_more) return;
  for (auto& [order, line] : std::exchange(current_run_, {})) ordered_[order] = std::move(line);
  AddLine(
      fmt::format("{} ANSWER [{}] {} rows", TimeOfDay(), event.subscription_id, ordered_.size()));
  for (const auto& [order, line] : ordered_) AddLine("  " + line);
}

void EventPrinter::AddForProgram(const LiveEvent& event) {
  const std::string_view type = event.kind == Kind::kBatch    ? "row"
                                : event.kind == Kind::kInsert ? "insert"
                                : event.kind == Kind::kUpdate ? "update"
                                                              : "delete";
  for (size_t i = 0; i < std::max(event.rows.size(), event.old_values.size()); ++i) {
    boost::json::object line;
    line["type"] = type;
    if (i < event.rows.size()) line["row"] = Readable(event.rows[i]);
    if (i < event.old_values.size()) line["old"] = Readable(event.old_values[i]);
    AddLine(client::CompactJson(line));
  }
}

void EventPrinter::AddLine(std::string_view line) {
  text_ += reader_ == Reader::kProgram ? std::string(line) : console::Printable(line);
  text_ += '\n';
}

void EventPrinter::AddReload() {
  AddLine(reader_ == Reader::kProgram
              ? R"({"type":"reload"})"
              : TimeOfDay() + " RELOAD: rows may have gone meanwhile; these are there:");
}

Status EventPrinter::Flush() { return WriteStandardOutput(std::exchange(text_, {})); }

void EventPrinter::Add(const LiveEvent& event) {
  if (event.kind == Kind::kColumns) {
    columns_ = event.columns;
    return;
  }
  if (event.kind == Kind::kAck) {
    columns_ = event.columns;
    ordered_.clear();
    current_run_.clear();
  }
  const bool ordered = !columns_.empty() && columns_.back().name == kOrderName;
  if (reader_ == Reader::kProgram) {
    AddForProgram(event);
  } else if (ordered && event.kind != Kind::kAck && event.kind != Kind::kError) {
    KeepOrder(event);
  } else {
    AddForPerson(event);
  }
}

}  // namespace kalamdb::cli
