#include "analytics/cold_scan.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "base/ascii.h"
#include "cold/segment.h"
#include "duckdb_sql/own_functions.h"
#include "duckdb_sql/scope.h"
#include "duckdb_sql/type_spelling.h"
#include "libduckdb/file_patterns.h"
#include "scan/probed_keys.h"
#include "scan/row_rules.h"
#include "scan/visibility.h"
#include "types/convert.h"

namespace kalamdb::analytics {
namespace {

// Bounds of PlainComparisons, whose SQL is repeated for each read of files.
constexpr size_t kMaxComparisons = 16, kMaxComparedBytes = 256;
// An estimate: with fewer rows in segments, a second thread saves less than WithoutOrder costs.
constexpr uint64_t kRowsWorthThreads = 100'000;

// Whether DuckDB converts each value of `from` as our rows do, whatever types lay between them.
bool Widens(const DataType& from, const DataType& to) {
  if (from.kind == TypeKind::kEmbedding) return from == to;
  if (DuckDbTypeName(from) == DuckDbTypeName(to)) return true;
  return IsNumeric(from.kind) && IsNumeric(to.kind) && IsWidening(from, to);
}

// Nothing where there is no short way to write it.
std::optional<std::string> Constant(const Datum& d, const DataType& type) {
  if (d.null) return fmt::format("CAST(NULL AS {})", DuckDbTypeName(type));
  if (type.kind == TypeKind::kBytes || type.kind == TypeKind::kEmbedding) {
    return std::nullopt;
  }
  std::string constant = DuckDbConstant(d, type);
  if (constant.contains('\0')) return std::nullopt;
  return constant;
}

// The columns of `table` as rows that were written by an older schema have them: "a", CAST("b" AS
// BIGINT), ... Nothing when only our own code can tell some of them.
Result<std::optional<std::string>> ColumnsOf(const catalog::TableInfo& table,
                                             const Schema& written) {
  const Schema& current = *table.schema;
  // A row without any value shows what columns read that were added later.
  std::string empty;
  EncodeRow(written, std::vector<Datum>(written.stored().size(), Datum::Null()), &empty);
  catalog::StoredRow added(table);
  KDB_RETURN_IF_ERROR(added.Set(empty));
  std::string columns;
  for (size_t i = 0; i < current.size(); ++i) {
    const Column& column = current.column(i);
    const std::string name = QuoteName(column.name);
    const std::optional<size_t> then = written.FindById(column.id);
    std::optional<std::string> value;
    if (current.slot(i) < 0) {
      value = name;
    } else if (!then) {
      value = Constant(added.Column(i), column.type);
    } else if (Widens(written.column(*then).type, column.type)) {
      value = QuoteName(written.column(*then).name);
      if (DuckDbTypeName(written.column(*then).type) != DuckDbTypeName(column.type)) {
        value = fmt::format("CAST({} AS {})", *value, DuckDbTypeName(column.type));
      }
    }
    if (!value) return std::optional<std::string>();
    columns += fmt::format("{}{} AS {}", columns.empty() ? "" : ", ", *value, name);
  }
  return std::optional<std::string>(std::move(columns));
}

// Rows below it do not pass the scan's predicate.
int64_t LeastSeq(const query::ScanSpec& spec, const query::Sources& sources,
                 const query::RunContext& context) {
  if (spec.path.kind != query::AccessPath::Kind::kSeqRange || spec.path.lower == nullptr) return 0;
  Arena arena;
  expr::EvalFrame frame = query::MakeFrame(sources, context, &arena);
  const Datum bound = spec.path.lower->Eval(frame);  // the scan reports its errors
  if (bound.null) return 0;
  return spec.path.lower_inclusive || bound.i == INT64_MAX ? bound.i : bound.i + 1;
}

// The conjuncts of a predicate that compare a column with a value, as DuckDB's SQL over the columns
// of the table. The values are computed here, so that nothing in this SQL can fail.
std::vector<std::string> PlainComparisons(const query::ScanSpec& spec,
                                          const query::Sources& sources,
                                          const query::RunContext& context) {
  std::vector<std::string> found;
  if (spec.predicate == nullptr) return found;
  const auto add = [&](const expr::Expr& column, std::string_view op, const expr::Expr& value) {
    if (column.node() != expr::Node::kColumn || !value.same_for_all_rows()) return;
    const DataType& type = column.type();
    const bool integers = IsInteger(type.kind) && IsInteger(value.type().kind);
    if (!integers && type != value.type()) return;
    if (!integers && !IsDateTimeKind(type.kind) && type.kind != TypeKind::kDate &&
        type.kind != TypeKind::kUuid && type != DataType::Of(TypeKind::kText)) {
      return;
    }
    Arena arena;
    expr::EvalFrame frame = query::MakeFrame(sources, context, &arena);
    const Datum d = value.Eval(frame);  // the statement reports its errors
    if (d.null || (d.has_bytes() && d.text().size() > kMaxComparedBytes)) return;
    if (const std::optional<std::string> constant = Constant(d, value.type())) {
      found.push_back(fmt::format(
          "{} {} {}", QuoteName(spec.table->schema->column(column.index()).name), op, *constant));
    }
  };
  std::vector<expr::ExprPtr> conjuncts;
  expr::SplitConjuncts(spec.predicate, &conjuncts);
  for (const expr::ExprPtr& e : conjuncts) {
    if (e->node() != expr::Node::kCall || found.size() >= kMaxComparisons) continue;
    const std::vector<expr::ExprPtr>& args = e->args();
    if (e->name() == "between") {
      add(*args[0], ">=", *args[1]);
      add(*args[0], "<=", *args[2]);
    } else if (IsOneOf(e->name(), {"=", "<", "<=", ">", ">="})) {
      add(*args[0], e->name(), *args[1]);
    }
  }
  return found;
}

// What the scans of one statement may still take outside of DuckDB's limit. A scan that would need
// more reads its table through our own scan, which is slower and needs no such memory.
struct Allowance {
  size_t marks;
  size_t text_bytes;  // of the SQL that reads the files
  // By scope, for all mentions of a table. Null: the allowance was too small.
  std::map<std::string, SeqList> marks_of = {};
};

// One run's view of one table.
class ColdTable {
 public:
  // Adds the files that the run reads to `in_use`.
  ColdTable(const query::Sources& sources, const query::RunContext& context,
            const catalog::TableInfo& table, std::vector<cold::LocalFile>* in_use)
      : sources_(sources), context_(context), table_(table), in_use_(in_use) {
    query::AppendVisiblePrefix(table, context, &scope_);
  }

  // False: the run sees no rows in segments whose _seq is at least `least_seq`, or their paths have
  // more than `most_bytes`.
  Result<bool> Find(int64_t least_seq, size_t most_bytes) {
    KDB_RETURN_IF_ERROR(cold::ForEachSegment(
        *sources_.store, context_.view.snapshot(), scope_,
        [&](std::string_view, const cold::Segment& segment) -> Result<bool> {
          if (segment.rows == 0 || segment.until < least_seq) return true;
          KDB_ASSIGN_OR_RETURN(
              cold::LocalFile file,
              sources_.storages->Fetch(segment, query::StopOf(sources_, context_)));
          // A file of which some rows do not count is read by itself.
          const int64_t until = segment.until < segment.file_until ? segment.until : kAll;
          std::string& files = files_[{segment.schema_version, until}];
          files += (files.empty() ? "" : ", ") + QuoteText(PatternOfPath(*file));
          text_bytes_ += file->size();
          in_use_->push_back(std::move(file));
          until_ = segment.until;
          rows_ += segment.rows;
          return text_bytes_ <= most_bytes;
        }));
    return until_ != 0 && text_bytes_ <= most_bytes;
  }

  // Of the paths and lists of columns so far.
  [[nodiscard]] size_t text_bytes() const { return text_bytes_; }

  // Whether a file has rows behind the end of its segment, which do not count.
  [[nodiscard]] bool HasPartialFiles() const {
    return std::ranges::any_of(files_, [](const auto& files) { return files.first.until != kAll; });
  }

  // Of the segments that were found.
  [[nodiscard]] uint64_t rows() const { return rows_; }

  // Every row behind it is in the store.
  [[nodiscard]] int64_t until() const { return until_; }

  // SQL for the rows in segments, without those whose _seq the scan `superseded` has, if any.
  // Nothing when only our own scan can read them, or text_bytes() exceeds `most_bytes`. The
  // statement rejects every row that fails one of `comparisons`.
  Result<std::optional<std::string>> Select(std::optional<size_t> superseded,
                                            const std::vector<std::string>& comparisons,
                                            size_t most_bytes) {
    // Versions whose columns are read alike are read together: each read takes some megabytes.
    struct Files {
      std::string paths;
      size_t versions = 0;
    };
    std::map<std::pair<std::string, int64_t>, Files> reads;  // by columns and `until`
    for (const auto& [group, files] : files_) {
      const Schema* written = table_.version(group.schema_version);
      if (written == nullptr)
        return Corruption("a segment names a schema version that does not exist");
      KDB_ASSIGN_OR_RETURN(std::optional<std::string> columns, ColumnsOf(table_, *written));
      if (!columns) return columns;
      const size_t column_bytes = columns->size();
      Files& together = reads[{std::move(*columns), group.until}];
      if (together.versions == 0) text_bytes_ += column_bytes;
      if (text_bytes_ > most_bytes) return std::optional<std::string>();
      together.paths += (together.paths.empty() ? "" : ", ") + files;
      ++together.versions;
    }
    std::string sql;
    for (const auto& [read, files] : reads) {
      const auto& [columns, until] = read;
      // Each of them may have columns that the others lack.
      std::string rows =
          fmt::format("SELECT {} FROM read_parquet([{}], hive_partitioning = false{}) AS f",
                      columns, files.paths, files.versions > 1 ? ", union_by_name = true" : "");
      if (until != kAll) rows += fmt::format(" WHERE f.\"{}\" <= {}", kSeqColumn, until);
      if (!comparisons.empty())
        rows = fmt::format("SELECT * FROM ({}) WHERE {}", rows, fmt::join(comparisons, " AND "));
      if (superseded) {
        rows = fmt::format("SELECT * FROM ({}) WHERE NOT {}({}, \"{}\")", rows, kListedFunction,
                           *superseded, kSeqColumn);
      }
      sql += " UNION ALL " + rows;
    }
    return std::optional<std::string>(std::move(sql));
  }

  // The _seq of the rows in the files that do not count, sorted. Null: they exceed the allowance.
  Result<SeqList> Superseded(Allowance* allowance) const {
    const auto [known, is_new] = allowance->marks_of.try_emplace(scope_);
    if (!is_new) return known->second;
    std::vector<int64_t> seqs;
    StopProbe stop(query::StopOf(sources_, context_));
    const Status read = cold::ForEachSuperseded(
        *sources_.store, context_.view.snapshot(), scope_, 0, until_, [&](int64_t seq) {
          seqs.push_back(seq);
          return seqs.size() <= allowance->marks ? stop.Step() : LimitExceeded("too many marks");
        });
    if (seqs.size() <= allowance->marks) KDB_RETURN_IF_ERROR(read);
    const size_t committed = seqs.size();
    context_.view.ForEachReplaced(scope_, [&](int64_t seq) {
      if (seq <= until_) seqs.push_back(seq);
    });
    if (seqs.size() > allowance->marks) return SeqList();
    allowance->marks -= seqs.size();
    if (seqs.size() != committed) std::ranges::sort(seqs);
    return known->second = std::make_shared<const std::vector<int64_t>>(std::move(seqs));
  }

 private:
  static constexpr int64_t kAll = INT64_MAX;
  struct Group {
    uint32_t schema_version;  // that wrote the files
    int64_t until;            // rows behind it do not count
    auto operator<=>(const Group&) const = default;
  };

  const query::Sources& sources_;
  const query::RunContext& context_;
  const catalog::TableInfo& table_;
  std::vector<cold::LocalFile>* const in_use_;
  std::string scope_;
  std::map<Group, std::string> files_;  // paths, as DuckDB takes them
  int64_t until_ = 0;
  uint64_t rows_ = 0;
  size_t text_bytes_ = 0;
};

// A column of a Parquet file brings its dictionary along, which also has the values of the rows
// that were left out. DuckDB computes some functions for all of them, and an error would then tell
// of such a value. A function of several columns gives plain values. It gets three, because the
// optimiser drops greatest() of exactly two equal ones. Files have no dictionaries of floating
// numbers or of unique values. These stay bare, so that a join's filters still reach them.
std::string WithoutDictionaries(const Schema& schema) {
  std::string list;
  for (const Column& column : schema.columns()) {
    const std::string name = QuoteName(column.name);
    const bool plain = column.primary_key || column.is_system() || IsFloating(column.type.kind) ||
                       column.type.kind == TypeKind::kEmbedding;
    if (!list.empty()) list += ", ";
    list += plain ? name : fmt::format("greatest({0}, {0}, {0}) AS {0}", name);
  }
  return list;
}

// One more side for a union, without rows. DuckDB 2.0 passes rows through an OFFSET on one thread, to
// keep their order. If one side is a grouping, they have no order, and it uses all its threads.
std::string WithoutOrder(const Schema& schema) {
  return fmt::format(
      " UNION ALL SELECT {} FROM (VALUES (CAST(1 AS TINYINT)), (CAST(2 AS TINYINT))) AS v(k) "
      "GROUP BY k HAVING count(*) = 0",
      fmt::join(std::vector<std::string_view>(schema.size(), "NULL"), ", "));
}

// What stands in the place of kdb_scan(n) and may add a list; nothing: the scan itself reads all.
Result<std::optional<std::string>> Expand(size_t n, const query::Sources& sources,
                                          const query::RunContext& context, Allowance* allowance,
                                          ExpandedScans* out) {
  ScanSource& scan = out->inputs.scans[n];
  std::vector<SeqList>& lists = out->inputs.lists;
  const std::optional<std::string> as_it_is;
  const catalog::TablePtr table = scan.lookup.table;
  if (table == nullptr || table->kind == TableKind::kStream) return as_it_is;
  KDB_ASSIGN_OR_RETURN(const bool may_read, MayReadSegments(scan.spec, sources, context));
  if (!may_read) return as_it_is;
  KDB_ASSIGN_OR_RETURN(const bool few, query::LeadsToFew(sources, scan.spec, context));
  if (few) return as_it_is;
  ColdTable cold(sources, context, *table, &out->files);
  // A try that fails counts too, so that the later mentions of the table give up at once.
  const size_t most_bytes = allowance->text_bytes;
  const auto pay = [&](size_t bytes) {
    allowance->text_bytes = most_bytes - std::min(most_bytes, bytes);
  };
  KDB_ASSIGN_OR_RETURN(const bool found,
                       cold.Find(LeastSeq(scan.spec, sources, context), most_bytes));
  pay(cold.text_bytes());
  if (!found) return as_it_is;
  if (!scan.cold) return Status(ErrorCode::kRetry, "rows went to segments");
  // Deleted rows are everywhere between the others.
  if (scan.spec.include_deleted) return as_it_is;

  KDB_ASSIGN_OR_RETURN(const SeqList superseded, cold.Superseded(allowance));
  if (!superseded) return as_it_is;
  std::optional<size_t> excluded;
  if (!superseded->empty()) excluded = lists.size();
  // The files hold rows that the reader may not see. DuckDB would test the statement's conditions
  // on them, or simplify the conditions by the files' statistics, and an error would then tell of a
  // deleted row. DuckDB moves no condition past an OFFSET, and the union with our scan has no
  // statistics. Only the plain comparisons go to the files, where they skip row groups.
  const bool fenced = excluded || cold.HasPartialFiles();
  std::vector<std::string> comparisons;
  if (fenced) comparisons = PlainComparisons(scan.spec, sources, context);
  KDB_ASSIGN_OR_RETURN(std::optional<std::string> rest,
                       cold.Select(excluded, comparisons, most_bytes));
  pay(cold.text_bytes());
  if (!rest) return as_it_is;
  if (fenced && scan.is_aggregated && cold.rows() >= kRowsWorthThreads)
    *rest += WithoutOrder(*table->schema);
  if (excluded) lists.push_back(superseded);
  query::ScanSpec& spec = scan.spec;
  out->filters_files |= spec.predicate != nullptr;
  spec.by_seq = true;
  spec.path = {};
  spec.path.kind = query::AccessPath::Kind::kSeqRange;
  spec.path.lower =
      expr::MakeConstant(Value(Datum::BigInt(cold.until())), DataType::Of(TypeKind::kBigInt));
  spec.path.lower_inclusive = false;
  std::string columns;
  for (const Column& column : table->schema->columns()) {
    columns += (columns.empty() ? "" : ", ") + QuoteName(column.name);
  }
  std::string rows = fmt::format("(SELECT {} FROM {}({}){})", columns, kScanFunction, n, *rest);
  if (fenced)
    rows = fmt::format("(SELECT {} FROM {} OFFSET 0)", WithoutDictionaries(*table->schema), rows);
  pay(rows.size());
  return std::optional(std::move(rows));
}

}  // namespace

Result<bool> MayReadSegments(const query::ScanSpec& spec, const query::Sources& sources,
                             const query::RunContext& context) {
  // DuckDB knows nothing of policies.
  if (query::PoliciesApply(*spec.table, context) || spec.FetchesByKey()) return false;
  return query::HasVisibleColdRows(sources, *spec.table, context);
}

Result<ExpandedScans> ExpandColdScans(std::vector<ScanSource> scans,
                                      const std::vector<bool>& reads_segments_itself,
                                      const query::Sources& sources,
                                      const query::RunContext& context, size_t memory_limit_bytes) {
  // A mark takes 8 bytes, so the marks take a quarter of the limit.
  Allowance allowance{.marks = memory_limit_bytes / 32, .text_bytes = memory_limit_bytes / 16};
  ExpandedScans out;
  out.inputs.scans = std::move(scans);
  for (size_t n = 0; n < out.inputs.scans.size(); ++n) {
    std::optional<std::string> sql;
    if (!reads_segments_itself[n]) {
      KDB_ASSIGN_OR_RETURN(sql, Expand(n, sources, context, &allowance, &out));
    }
    out.sql.push_back(sql ? std::move(*sql) : fmt::format("{}({})", kScanFunction, n));
  }
  return out;
}

}  // namespace kalamdb::analytics
