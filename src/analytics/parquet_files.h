// Segments as Parquet files, written and read by DuckDB.
//
// A file has the stored columns of its table by their names, with their ids as field ids, and then
// _seq and _deleted. Types are those of duckdb_vector.h; an EMBEDDING is a list of floats.
#pragma once

#include <string>

#include "analytics/duckdb_engine.h"
#include "cold/segment_files.h"

namespace kalamdb::analytics {

class ParquetFiles final : public cold::SegmentFiles {
 public:
  // Both outlive it.
  ParquetFiles(DuckDbEngine* engine, const query::Sources* sources)
      : engine_(engine), sources_(sources) {}

  Result<uint64_t> Write(const cold::RowsToWrite& rows, const std::string& path,
                         const StopToken* stop) override;
  Status Read(const std::string& path, const Schema& schema, std::span<const int64_t> seqs,
              const StopToken* stop, const RowVisitor& visit) override;
  [[nodiscard]] uint64_t MostBytesOfFile() const override;

 private:
  struct Request {
    const std::string& path;
    const Schema& schema;
    std::span<const int64_t> seqs;
    const StopToken* stop;
  };
  // Reads whole rows, in as many statements as their columns need. kLimit: ask for fewer rows.
  Status ReadTogether(const Request& request, const RowVisitor& visit);
  // One statement; `visit` gets only these columns.
  Status ReadColumns(const Request& request, std::span<const uint16_t> ordinals,
                     const RowVisitor& visit);

  DuckDbEngine* const engine_;
  const query::Sources* const sources_;
};

}  // namespace kalamdb::analytics
