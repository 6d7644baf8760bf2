#include "query/explanation.h"

#include <fmt/format.h>

#include <algorithm>

#include "binder/expr_text.h"
#include "catalog/index_key.h"
#include "scan/expected_rows.h"
#include "scan/ranking.h"

namespace kalamdb::query {
namespace {

using Path = AccessPath::Kind;

std::string RangeText(std::string_view column, const AccessPath& path, const Schema& schema) {
  std::string text;
  if (path.lower != nullptr) {
    text = fmt::format("{} {} {}", column, path.lower_inclusive ? ">=" : ">",
                       ExprText(*path.lower, &schema));
  }
  if (path.upper != nullptr) {
    text += fmt::format("{}{} {} {}", text.empty() ? "" : " AND ", column,
                        path.upper_inclusive ? "<=" : "<", ExprText(*path.upper, &schema));
  }
  return text;
}

std::string IndexText(const catalog::TableInfo& table, const AccessPath& path) {
  const Schema& schema = *table.schema;
  const catalog::IndexInfo& index = table.indexes[path.index];
  std::string text = fmt::format("index {}", index.name);
  std::vector<std::string> parts = catalog::IndexParts(table, index);
  parts.push_back(schema.column(*schema.primary_key()).name);  // behind all others
  for (size_t i = 0; i < path.keys.size(); ++i) {
    text += (i == 0 ? ": " : " AND ") + parts[i];
    text += path.IsNullKey(i)         ? " IS NULL"
            : path.keys[i] == nullptr ? " = each listed value"
                                      : " = " + ExprText(*path.keys[i], &schema);
  }
  const std::string range = RangeText(parts[path.keys.size()], path, schema);
  if (!range.empty()) text += (path.keys.empty() ? ": " : " AND ") + range;
  return text;
}

std::string ProbesText(const catalog::TableInfo& table, const ScanSpec& scan) {
  std::string text;
  for (const ProbeSet& probes : ChooseProbes(table, scan.predicate, scan.path)) {
    for (const Probe& probe : probes) {
      if (!text.empty()) text += &probe == &probes.front() ? "; or instead " : "; ";
      text += probe.of_index() ? IndexText(table, probe.path) : "key look-ups";
    }
  }
  return text;
}

std::string PathText(const catalog::TableInfo& table, const ScanSpec& scan) {
  const Schema& schema = *table.schema;
  const AccessPath& path = scan.path;
  const std::string key = schema.primary_key() ? schema.column(*schema.primary_key()).name : "";
  std::string text;
  switch (path.kind) {
    case Path::kPoint:
      return fmt::format("key look-up: {} = {}", key, ExprText(*path.keys[0], &schema));
    case Path::kKeys:
      return fmt::format("{} key look-ups in {}", path.keys.size(), key);
    case Path::kKeyArray:
      return fmt::format("a key look-up in {} for each element of an array", key);
    case Path::kKeyRange:
      text = "key range: " + RangeText(key, path, schema);
      break;
    case Path::kIndex: {
      const std::optional<Probe> list =
          path.has_list ? ChooseList(table, path, scan.predicate) : std::nullopt;
      text = IndexText(table, list ? list->path : path);
      break;
    }
    case Path::kWords:
      return fmt::format("full-text index {}: {}", table.indexes[path.index].name,
                         ExprText(*path.keys[0], &schema));
    case Path::kSeqRange:
      text = "_seq range: " + RangeText("_seq", path, schema);
      break;
    case Path::kOwner:
      text = table.owned() ? "owner scan: all rows of the user" : "whole table";
      if (scan.by_seq) text += ", in order of _seq";
      break;
  }
  return scan.reverse ? text + ", backwards" : text;
}

}  // namespace

void Explanation::Line(size_t depth, std::string_view text) {
  if (!steps_.empty()) steps_ += '\n';
  steps_.append(2 * depth, ' ').append(text);
}

void Explanation::Step(std::string text) { Line(depth_++, text); }

std::vector<Explanation::Part> Explanation::Take() {
  std::vector<Part> parts = {{"physical_plan", std::move(steps_)}};
  for (Part& part : others_) parts.push_back(std::move(part));
  return parts;
}

Status Explanation::Table(const TableLookup& from, const ScanSpec& scan,
                          const expr::ExprPtr& written) {
  if (from.table == nullptr) {
    const VirtualTable& computed = *from.virtual_table;
    Line(depth_,
         fmt::format("Scan {}.{}: computed when it is read", computed.ns(), computed.name()));
    if (scan.predicate != nullptr) {
      Line(depth_ + 1, "Filter: " + ExprText(*scan.predicate, computed.schema().get()));
    }
    return {};
  }
  const catalog::TableInfo& table = *from.table;
  const std::string best =
      scan.ranking == nullptr
          ? ""
          : fmt::format("Best rows first, by index {}", table.indexes[scan.ranking->index].name);
  // The index is then read instead of all rows.
  const bool only_ranked = scan.ranking != nullptr && scan.path.kind == Path::kOwner;
  const bool probes = scan.path.has_probes && scan.ranking == nullptr;
  Line(depth_, fmt::format("Scan {} ({}), {}", table.qualified(), TableKindName(table.kind),
                           only_ranked ? best
                           : probes    ? ProbesText(table, scan)
                                       : PathText(table, scan)));
  if (probes) Line(depth_ + 1, "If many rows match: " + PathText(table, scan));
  if (scan.ranking != nullptr && !only_ranked) Line(depth_ + 1, best);
  if (written != scan.predicate) Line(depth_ + 1, "Only rows that the other side of a join names");
  if (written != nullptr && !scan.path.exact) {
    Line(depth_ + 1, "Filter while scanning: " + ExprText(*written, table.schema.get()));
  }
  if (probes || scan.ranking != nullptr || scan.path.kind == Path::kWords) return {};
  return Rows(scan);
}

void Explanation::FirstRows(const ScanSpec& walk) {
  Line(depth_,
       fmt::format("First rows of {}, {}", walk.table->qualified(), PathText(*walk.table, walk)));
}

Status Explanation::Rows(const ScanSpec& scan) {
  const AccessPath& path = scan.path;
  if (path.kind == Path::kPoint || path.kind == Path::kKeys) {
    Line(depth_ + 1, fmt::format("Rows looked at: {} or less", path.keys.size()));
    return {};
  }
  if (path.kind == Path::kKeyArray || path.has_list) return {};
  KDB_ASSIGN_OR_RETURN(const shard::RowEstimate rows,
                       RowsInRange(sources_, scan, context_, counts_));
  const std::string_view about = rows.exact ? "" : rows.known ? "about " : "more than ";
  Line(depth_ + 1, fmt::format("Rows looked at: {}{}", about, rows.rows));
  return {};
}

}  // namespace kalamdb::query
