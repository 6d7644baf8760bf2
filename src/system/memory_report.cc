#include "system/memory_report.h"

#include <fmt/format.h>

#include <iterator>

#include "system/table_families.h"

namespace kalamdb::system {
namespace {

uint64_t Figure(const std::vector<std::pair<std::string, uint64_t>>& stats, std::string_view name) {
  for (const auto& [known, value] : stats) {
    if (known == name) return value;
  }
  return 0;
}

constexpr std::pair<std::string_view, uint64_t HeapUse::*> kAllocatorFigures[] = {
    {"allocated", &HeapUse::allocated}, {"mapped", &HeapUse::mapped},
    {"free", &HeapUse::free},           {"active", &HeapUse::active},
    {"resident", &HeapUse::resident},   {"retained", &HeapUse::retained}};

constexpr ColumnSpec kMemory[] = {{"subsystem", T}, {"part", T}, {"bytes", B}};

Status FillMemory(const ScanContext& context, RowWriter& rows) {
  const MemoryReport report = ReadMemoryReport(context.sources);
  bool more = true;
  const auto row = [&](std::string_view subsystem, std::string_view part, uint64_t bytes) {
    if (more) {
      more = rows.Text(subsystem).Text(part).Number(static_cast<int64_t>(bytes)).Emit();
    }
  };
  for (const MemoryReport::Part& part : report.parts) row(part.subsystem, part.name, part.bytes);
  row("process", "sum", report.sum);
  row("process", "unexplained", static_cast<uint64_t>(report.unexplained()));
  row("process", "anonymous", report.process.anonymous_bytes);
  row("process", "files", report.process.file_bytes);
  row("process", "resident", report.process.rss_bytes);
  row("process", "resident_peak", report.process.peak_rss_bytes);
  for (const auto& [name, figure] : kAllocatorFigures)
    row("process", fmt::format("allocator_{}", name), report.heap.*figure);
  return {};
}

constexpr TableSpec kMemoryTables[] = {{"system", "memory", false, kMemory, FillMemory}};

}  // namespace

MemoryReport ReadMemoryReport(const SystemSources& sources) {
  MemoryReport report;
  report.process = ReadProcessMemory();
  const MemoryMap map = ReadMemoryMap();
  report.heap = ReadHeapUse(map);
  const auto add = [&report](std::string_view subsystem, std::string_view name, uint64_t bytes) {
    report.parts.push_back({subsystem, name, bytes});
    report.sum += bytes;
  };
  add("program", "data", map.program);
  add("program", "stacks", map.stacks);
  // Resident pages that are free for the next allocation.
  const HeapUse& heap = report.heap;
  add("allocator", "free", heap.resident - std::min(heap.resident, heap.allocated + heap.mapped));
  if (sources.store != nullptr) {
    const auto stats = sources.store->Stats();
    add("storage", "memtables", Figure(stats, "rocksdb_memtable_bytes"));
    add("storage", "log", Figure(stats, "rocksdb_log_buffer_bytes"));
    add("storage", "block_cache", Figure(stats, "rocksdb_block_cache_bytes"));
    add("storage", "key_cache", Figure(stats, "key_cache_bytes"));
    add("storage", "point_reader", Figure(stats, "point_reader_bytes"));
    add("storage", "table_readers", Figure(stats, "rocksdb_table_reader_bytes"));
  }
  if (sources.catalog != nullptr) add("catalog", "tables", sources.catalog->memory_bytes());
  if (sources.jobs != nullptr) add("jobs", "open", sources.jobs->memory_bytes());
  if (sources.users != nullptr) add("accounts", "users", sources.users->memory_bytes());
  if (sources.memory_parts) sources.memory_parts(add);
  return report;
}

std::string MemoryJson(const MemoryReport& report) {
  std::string allocator;
  for (const auto& [name, figure] : kAllocatorFigures) {
    fmt::format_to(std::back_inserter(allocator), R"({}"{}":{})", allocator.empty() ? "" : ",",
                   name, report.heap.*figure);
  }
  std::string out = fmt::format(
      R"({{"process":{{"resident":{},"resident_peak":{},"anonymous":{},"files":{}}},)"
      R"("allocator":{{{}}},"sum":{},"unexplained":{},"parts":[)",
      report.process.rss_bytes, report.process.peak_rss_bytes, report.process.anonymous_bytes,
      report.process.file_bytes, allocator, report.sum, report.unexplained());
  for (size_t i = 0; i < report.parts.size();) {
    const std::string_view subsystem = report.parts[i].subsystem;
    uint64_t bytes = 0;
    std::string parts;
    for (; i < report.parts.size() && report.parts[i].subsystem == subsystem; ++i) {
      bytes += report.parts[i].bytes;
      fmt::format_to(std::back_inserter(parts), R"({}{{"name":"{}","bytes":{}}})",
                     parts.empty() ? "" : ",", report.parts[i].name, report.parts[i].bytes);
    }
    fmt::format_to(std::back_inserter(out), R"({}{{"name":"{}","bytes":{},"parts":[{}]}})",
                   out.back() == '[' ? "" : ",", subsystem, bytes, parts);
  }
  return out + "]}";
}

std::span<const TableSpec> MemoryTables() { return kMemoryTables; }

}  // namespace kalamdb::system
