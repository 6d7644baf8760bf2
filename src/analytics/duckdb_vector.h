// Our types and values as DuckDB's, and back. Internal to the analytical engine.
//
//   BOOLEAN, SMALLINT, INT, BIGINT, FLOAT, DOUBLE,
//   DATE, TIME, DECIMAL(p, s), UUID                  the type of the same name
//   TEXT, JSON, FILE                                 VARCHAR
//   TIMESTAMP, DATETIME                              TIMESTAMP (microseconds, no zone)
//   BYTES                                            BLOB
//   EMBEDDING(n)                                     FLOAT[], or STRUCT(kdb_embedding_n FLOAT[])
//
// A vector of FLOAT[n] would take the memory of 2048 rows however few it has (decision 083). A list
// does not tell that it is an EMBEDDING, so our functions get it within the struct (AsArgument).
//
// What only DuckDB has comes back as the wire shows it: HUGEINT as BIGINT (or an error), small and
// unsigned integers as numbers, UBIGINT as text, lists as JSON text (kList), intervals, structs,
// maps and enums as text.
#pragma once

#include <string>
#include <vector>

#include "binder/context.h"
#include "libduckdb/duckdb_library.h"
#include "types/datum.h"

namespace kalamdb::analytics {

// `validity`: a vector's bitmap, which is null if no row is NULL.
inline bool IsNullRow(const uint64_t* validity, uint64_t row) {
  return validity != nullptr && ((validity[row >> 6] >> (row & 63)) & 1) == 0;
}

// For a type without parameters. Types that DuckDB lacks become text.
duckdb_type PlainDuckDbType(TypeKind kind);
// The caller destroys it.
duckdb_logical_type MakeDuckDbType(const DuckDbApi& api, const DataType& type);

// A DuckDB type, taken apart once per result.
struct VectorType {
  duckdb_type id = DUCKDB_TYPE_INVALID;
  duckdb_type internal = DUCKDB_TYPE_INVALID;  // DECIMAL, ENUM: how it is stored
  uint8_t width = 0, scale = 0;                // DECIMAL
  uint16_t dimension = 0;  // not 0: a LIST of floats, or a STRUCT of one, that holds an EMBEDDING
  std::vector<VectorType> children;  // LIST: one; MAP: key and value; STRUCT: its fields
  std::vector<std::string> names;    // STRUCT: of the fields; ENUM: its values
};
// kNotImplemented for types without any form on the wire.
// `known`: our type of its values, if we know it.
Result<VectorType> DescribeType(const DuckDbApi& api, duckdb_logical_type type,
                                const DataType& known = {});

// The type that values read from such a vector have, and its name on the wire when it differs.
DataType ReadType(const VectorType& type);
std::string ReadWireType(const VectorType& type);

// How the JSON of an array spells dates, times, bytes, NaN and infinities.
enum class ElementForm : uint8_t {
  kCell,   // as cells of the HTTP API: numbers, arrays of numbers, and null
  kText,   // as strings that can be cast back to the values
  kJson,   // like kText, and BIGINT and DECIMAL are numbers: for functions of JSON
  kOfJson  // like kJson, for an array of JSON: DuckDB holds its elements as texts
};

// Reads one flat vector. Valid as long as the chunk and `type`.
class VectorReader {
 public:
  VectorReader(const DuckDbApi& api, const VectorType& type, duckdb_vector vector,
               ElementForm form = ElementForm::kText);

  // Text points into the vector where it can, else into `arena`. kExecution when a HUGEINT is no
  // BIGINT.
  Result<Datum> Read(uint64_t row, Arena* arena) const;

 private:
  Result<Datum> ReadEmbedding(uint64_t row, uint64_t dimension) const;
  [[nodiscard]] bool IsNull(uint64_t row) const { return IsNullRow(validity_, row); }
  template <typename T>
  [[nodiscard]] T At(uint64_t row) const {
    return static_cast<const T*>(data_)[row];
  }
  // Appends the value as JSON; bounded by kMaxNesting.
  Status AppendJson(uint64_t row, int depth, Arena* arena, std::string* out) const;
  Status AppendElements(uint64_t begin, uint64_t size, int depth, Arena* arena,
                        std::string* out) const;

  const DuckDbApi* api_;
  const VectorType* type_;
  const void* data_;
  const uint64_t* validity_;
  ElementForm form_;
  std::vector<VectorReader> children_;
};

// Writes values of `type` into a fresh flat vector. Values of another kind must not be given.
class VectorWriter {
 public:
  VectorWriter(const DuckDbApi& api, const DataType& type, duckdb_vector vector);
  void Write(uint64_t row, const Datum& value);

 private:
  void WriteNull(uint64_t row);
  void AppendList(uint64_t row, std::string_view floats);

  const DuckDbApi* api_;
  DataType type_;
  uint64_t elements_ = 0;  // of all lists so far
  duckdb_vector vector_;
  void* data_;
  uint64_t* validity_ = nullptr;  // made when the first NULL comes
};

// "1 year 2 mons 3 days 04:05:06.5".
void AppendInterval(std::string* out, const duckdb_interval& interval);

}  // namespace kalamdb::analytics
