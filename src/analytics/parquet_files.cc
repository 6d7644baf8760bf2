#include "analytics/parquet_files.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "analytics/duckdb_runner.h"
#include "analytics/duckdb_vector.h"
#include "base/ascii.h"
#include "duckdb_sql/own_functions.h"
#include "duckdb_sql/scope.h"
#include "duckdb_sql/type_spelling.h"
#include "libduckdb/duckdb_callback.h"
#include "libduckdb/duckdb_errors.h"
#include "libduckdb/file_patterns.h"
#include "types/convert.h"

namespace kalamdb::analytics {
namespace {

// So many rows are named in the statement, which lets DuckDB skip row groups. More are
// picked by kListedFunction.
constexpr size_t kMaxListedRows = 64;

// Calls `visit` with the readers of each chunk's columns and its number of rows. `known`: our
// types of the first columns.
template <typename Visit>
Status ForEachChunk(const DuckDbApi& api, duckdb_result* result, std::span<const DataType> known,
                    const Visit& visit) {
  std::vector<VectorType> types;
  for (idx_t i = 0; i < api.column_count(result); ++i) {
    DuckDbType type(api.destroy_logical_type, api.column_logical_type(result, i));
    KDB_ASSIGN_OR_RETURN(VectorType described,
                         DescribeType(api, type.get(), i < known.size() ? known[i] : DataType()));
    types.push_back(std::move(described));
  }
  for (idx_t left = api.row_count(result); left > 0;) {
    DuckDbHandle<duckdb_data_chunk> chunk(api.destroy_data_chunk, api.fetch_chunk(*result));
    // DuckDB reports no error when it lacks the memory to hand out a chunk.
    if (chunk.get() == nullptr) return QueryMemoryExceeded();
    std::vector<VectorReader> readers;
    readers.reserve(types.size());
    for (size_t i = 0; i < types.size(); ++i) {
      readers.emplace_back(api, types[i], api.data_chunk_get_vector(chunk.get(), i));
    }
    const idx_t rows = api.data_chunk_get_size(chunk.get());
    KDB_RETURN_IF_ERROR(visit(readers, rows));
    left -= rows;
  }
  return {};
}

// Rows of one group are in memory together until they are written.
constexpr int kRowsOfGroup = 32768;
// The memory of queries has room for so many groups. Each thread of a reader holds up to two, in
// buffers that DuckDB rounds up to a power of two.
constexpr size_t kGroupsInMemory = 16;
// However much memory there is: the file must stay readable when the limit is the default again.
constexpr uint64_t kMostGroupBytes = 8 << 20;
// Each read parses the index of all row groups of its file, and groups shrink with the memory.
constexpr uint64_t kFileToMemoryRatio = 4;
// A column takes some 150 KiB in a read, however few rows it has, and a write may run beside it.
constexpr size_t kBytesPerReadColumn = 512 << 10;
constexpr uint64_t kMostDictionaryBytes = 1 << 20;  // DuckDB's default

std::string CopyStatement(const Schema& schema, const std::string& path, int rows_of_group,
                          uint64_t group_bytes) {
  std::string columns, ids;
  bool floating = false;
  for (const uint16_t ordinal : schema.stored()) {
    const Column& column = schema.column(ordinal);
    floating = floating || IsFloating(column.type.kind) || column.type.kind == TypeKind::kEmbedding;
    columns += QuoteName(column.name) + ", ";
    ids += fmt::format("{}{}: {}", ids.empty() ? "" : ", ", QuoteText(column.name), column.id);
  }
  // DuckDB takes a whole dictionary for each column of strings, however few it has.
  const uint64_t dictionary_bytes = std::clamp<uint64_t>(
      2 * group_bytes / std::max<size_t>(schema.stored().size(), 8), 1, kMostDictionaryBytes);
  // In DuckDB's dictionaries -0 and 0 are one.
  return fmt::format(
      "COPY (SELECT {}\"{}\", \"{}\" FROM {}(0)) TO {} (FORMAT parquet, COMPRESSION zstd, "
      "COMPRESSION_LEVEL 1, ROW_GROUP_SIZE {}, STRING_DICTIONARY_PAGE_SIZE_LIMIT {},{} FIELD_IDS "
      "{{{}}})",
      columns, kSeqColumn, kDeletedColumn, kScanFunction, QuoteText(path), rows_of_group,
      dictionary_bytes, floating ? " DICTIONARY_SIZE_LIMIT 0," : "", ids);
}

std::string ReadStatement(const std::string& path, const Schema& schema,
                          std::span<const uint16_t> ordinals, std::span<const int64_t> seqs) {
  std::string sql = fmt::format("SELECT \"{}\"", kSeqColumn);
  for (const uint16_t ordinal : ordinals) sql += ", " + QuoteName(schema.column(ordinal).name);
  sql += fmt::format(
      " FROM read_parquet({}, hive_partitioning = false) WHERE \"{}\" BETWEEN {} AND {}",
      QuoteText(PatternOfPath(path)), kSeqColumn, seqs.front(), seqs.back());
  if (seqs.size() > kMaxListedRows) {
    sql += fmt::format(" AND {}(0, \"{}\")", kListedFunction, kSeqColumn);
  } else if (seqs.size() > 1) {
    sql += fmt::format(" AND \"{}\" IN ({})", kSeqColumn, fmt::join(seqs, ", "));
  }
  return sql;
}

}  // namespace

Result<uint64_t> ParquetFiles::Write(const cold::RowsToWrite& rows, const std::string& path,
                                     const StopToken* stop) {
  ScanSource source;
  source.lookup.table = rows.table;
  query::ScanSpec& spec = source.spec;
  spec.table = rows.table;
  spec.by_seq = true;
  spec.path.kind = query::AccessPath::Kind::kSeqRange;
  const DataType seq_type = DataType::Of(TypeKind::kBigInt);
  spec.path.lower = expr::MakeConstant(Value(Datum::BigInt(rows.after)), seq_type);
  spec.path.lower_inclusive = false;
  spec.path.upper = expr::MakeConstant(Value(Datum::BigInt(rows.until)), seq_type);

  query::RunContext context;
  context.user = rows.owner;
  context.role = Role::kSystem;
  context.view = storage::ReadView(sources_->store, rows.snapshot);
  context.stop = stop;
  uint64_t written = 0;
  const auto count = [&](const DuckDbApi& api, duckdb_result* result) {
    return ForEachChunk(
        api, result, {}, [&](const std::vector<VectorReader>& columns, idx_t n) -> Status {
          Arena arena;
          for (idx_t i = 0; i < n; ++i) {
            KDB_ASSIGN_OR_RETURN(const Datum rows_of_file, columns[0].Read(i, &arena));
            written += static_cast<uint64_t>(rows_of_file.i);
          }
          return {};
        });
  };
  RunInputs inputs;
  inputs.scans.push_back(std::move(source));
  const uint64_t most_bytes =
      std::min<uint64_t>(engine_->runner().memory_limit_bytes() / kGroupsInMemory, kMostGroupBytes);
  for (int rows_of_group = kRowsOfGroup;; rows_of_group /= 8) {
    size_t group_rows = 0, group_bytes = 0;
    inputs.check_chunk = [&](size_t n, size_t bytes) -> Status {
      group_rows += n;
      group_bytes += bytes;
      if (rows_of_group > 1 && group_bytes > most_bytes) {
        return LimitExceeded("a row group is too large");
      }
      if (group_rows >= static_cast<size_t>(rows_of_group)) group_rows = group_bytes = 0;
      return {};
    };
    const Status copied =
        engine_->runner().Run(CopyStatement(*rows.table->schema, path, rows_of_group, most_bytes),
                              inputs, context, nullptr, count);
    if (copied.ok()) return written;
    if (copied.code() != ErrorCode::kLimit || rows_of_group == 1) return copied;
    written = 0;  // large rows: fewer at a time
  }
}

uint64_t ParquetFiles::MostBytesOfFile() const {
  return kFileToMemoryRatio * engine_->runner().memory_limit_bytes();
}

Status ParquetFiles::Read(const std::string& path, const Schema& schema,
                          std::span<const int64_t> seqs, const StopToken* stop,
                          const RowVisitor& visit) {
  if (seqs.empty()) return {};
  Status failed;  // of `visit`
  std::vector<bool> given(seqs.size());
  Status read =
      ReadTogether({path, schema, seqs, stop}, [&](size_t index, std::span<const Datum> row) {
        given[index] = true;
        return failed = visit(index, row);
      });
  if (read.code() == ErrorCode::kLimit && failed.ok() && seqs.size() > 1) {
    // The rows are too large to be in DuckDB's memory together, so each half is read by itself.
    const size_t half = seqs.size() / 2;
    for (const auto& [first, count] :
         {std::pair(size_t{0}, half), std::pair(half, seqs.size() - half)}) {
      const auto visit_rest = [&, first = first](size_t index, std::span<const Datum> row) {
        return given[first + index] ? Status() : visit(first + index, row);
      };
      KDB_RETURN_IF_ERROR(Read(path, schema, seqs.subspan(first, count), stop, visit_rest));
    }
    return {};
  }
  if (read.ok() || !failed.ok() || read.code() == ErrorCode::kTimeout ||
      read.code() == ErrorCode::kUnavailable || read.code() == ErrorCode::kLimit) {
    return read;
  }
  return StorageError(fmt::format("cannot read the segment {}: {}", path, read.message()));
}

Status ParquetFiles::ReadTogether(const Request& request, const RowVisitor& visit) {
  const size_t memory = engine_->runner().memory_limit_bytes();
  const std::span<const uint16_t> all = request.schema.stored();
  const size_t step = std::max<size_t>(memory / kBytesPerReadColumn, 1);
  if (all.size() <= step) return ReadColumns(request, all, visit);
  // The rows wait here until their last columns are read.
  size_t bytes = request.seqs.size() * all.size() * sizeof(Datum);
  const auto check_memory = [&] {
    return bytes > memory / 4 && request.seqs.size() > 1 ? QueryMemoryExceeded() : Status();
  };
  KDB_RETURN_IF_ERROR(check_memory());
  std::vector<Datum> cells(request.seqs.size() * all.size());
  Arena arena;
  for (size_t first = 0; first < all.size(); first += step) {
    const bool is_last = first + step >= all.size();
    const auto take = [&](size_t index, std::span<const Datum> part) {
      const std::span<Datum> row = std::span(cells).subspan(index * all.size(), all.size());
      std::ranges::copy(part, &row[first]);
      if (is_last) return visit(index, row);
      for (Datum& cell : row.subspan(first, part.size())) {
        if (cell.null || !cell.has_bytes()) continue;
        bytes += cell.text().size();
        cell = Datum::Bytes(cell.kind, arena.Copy(cell.text()));
      }
      return check_memory();
    };
    KDB_RETURN_IF_ERROR(
        ReadColumns(request, all.subspan(first, std::min(step, all.size() - first)), take));
  }
  return {};
}

Status ParquetFiles::ReadColumns(const Request& request, std::span<const uint16_t> ordinals,
                                 const RowVisitor& visit) {
  const std::span<const int64_t> seqs = request.seqs;
  std::vector<DataType> types{DataType::Of(TypeKind::kBigInt)};  // of _seq and the cells
  for (const uint16_t ordinal : ordinals) types.push_back(request.schema.column(ordinal).type);
  std::vector<Datum> cells(ordinals.size());
  Arena arena;
  const auto take_chunk = [&](const std::vector<VectorReader>& columns, idx_t n) -> Status {
    for (idx_t i = 0; i < n; ++i) {
      KDB_ASSIGN_OR_RETURN(const Datum seq, columns[0].Read(i, &arena));
      // With IN, DuckDB gives the row groups in any order.
      const auto asked = std::ranges::lower_bound(seqs, seq.i);
      if (asked == seqs.end() || *asked != seq.i) continue;
      for (size_t k = 0; k < cells.size(); ++k) {
        KDB_ASSIGN_OR_RETURN(cells[k], columns[k + 1].Read(i, &arena));
        cells[k].kind = types[k + 1].kind;
      }
      KDB_RETURN_IF_ERROR(visit(static_cast<size_t>(asked - seqs.begin()), cells));
      arena.Reset();
    }
    return {};
  };
  RunInputs inputs;
  if (seqs.size() > kMaxListedRows) {
    inputs.lists.push_back(std::make_shared<std::vector<int64_t>>(seqs.begin(), seqs.end()));
  }
  query::RunContext context;
  context.stop = request.stop;
  return engine_->runner().Run(ReadStatement(request.path, request.schema, ordinals, seqs), inputs,
                               context, nullptr, [&](const DuckDbApi& api, duckdb_result* result) {
                                 return ForEachChunk(api, result, types, take_chunk);
                               });
}

}  // namespace kalamdb::analytics
