// What a statement runs with: identity, parameters, time, what it sees.
#pragma once

#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/id_source.h"
#include "base/ids.h"
#include "base/memory_budget.h"
#include "base/stop_token.h"
#include "base/work_meter.h"
#include "binder/taken_values.h"
#include "binder/virtual_table.h"
#include "catalog/catalog.h"
#include "storage/read_view.h"
#include "types/masking.h"

namespace kalamdb::cold {
class Storages;
}

namespace kalamdb::shard {
class Counters;
class StagedReferences;
}  // namespace kalamdb::shard

namespace kalamdb::vectors {
class IndexFiles;
}

namespace kalamdb::query {

// The parts of the server that queries read. Not owned; outlives every plan.
struct Sources {
  storage::HotStore* store = nullptr;
  catalog::Catalog* catalog = nullptr;
  cold::Storages* storages = nullptr;  // null where nothing is in segments
  // system.*, information_schema.*; null for live queries, and in some tests.
  VirtualTables* virtual_tables = nullptr;
  IdSource* ids = nullptr;
  const Clock* clock = nullptr;  // for live queries and DDL; other statements bring their time
  // The budget for everything that statements compute and are about to write; null: no bound.
  MemoryBudget* memory = nullptr;
  // Stops runs that have no token of their own; may be null.
  const StopToken* stop = nullptr;
  shard::Counters* counters = nullptr;     // of sequences; null in some tests
  vectors::IndexFiles* vectors = nullptr;  // null: no search uses a vector index
  // The budget for syntax trees: `memory` if the server has a memory budget, else null.
  MemoryBudget* syntax_memory = nullptr;
  MemoryBudget* filter_memory = nullptr;  // for the filters of live queries; null: no bound
};

// WorkMeter units for reading one row, in addition to the cost of its bytes.
inline constexpr uint64_t kUnitsPerRow = 2048;
// Bytes of rows that one statement may write, unless the server is told otherwise.
inline constexpr uint64_t kMaxWriteBytes = 64 << 20;

// What is done to a row, as policies tell it apart.
enum class RowAction : uint8_t { kSelect, kInsert, kUpdate, kDelete };
inline constexpr size_t kRowActions = 4;

// Bound when a statement runs, never part of a cached plan.
struct RunContext {
  std::string_view user;    // effective user: owner of USER and STREAM rows
  Role role = Role::kUser;  // effective role; expressions see it as CURRENT_ROLE
  // The run works for a rule and not for the account: a policy's look-up, or a cascade.
  bool skips_policies = false;
  std::span<const Value> params;
  int64_t now_micros = 0;
  storage::ReadView view;  // of all rows that the run reads
  // Meters the work on rows and expressions; only the thread that runs the plan uses it. A budget
  // means that others wait for that thread: long work then fails with the meter's status, or with
  // kNeedsWorker. Null: only `stop` ends the run.
  WorkMeter* work = nullptr;
  // Checked while rows are found and computed; null: use Sources::stop.
  const StopToken* stop = nullptr;
  uint64_t max_write_bytes = kMaxWriteBytes;
  // Rows and index entries that the statement may change; 0: any number.
  uint64_t max_writes = 0;
  // The writer cannot evaluate this statement's expressions, policies or cascades
  // (kDecideOutside): decide here, on `view`, what it would have decided.
  bool decide_before_submit = false;
  // The writer has sent this statement back before. Its generated keys may already be in use, so
  // this time each key is looked up in `view`.
  bool sent_back = false;
  // The row engine reads segments itself, however many rows they have.
  bool walks_segments = false;
  const expr::SequenceSource* sequences = nullptr;  // as in expr::EvalFrame
  TakenValues* taken_values = nullptr;              // of the request; may be null
  // The catalog that virtual tables show in a transaction with DDL; null: use Sources::catalog.
  catalog::Catalog* catalog = nullptr;
  shard::StagedReferences* references = nullptr;  // of the transaction; null: there is none

  [[nodiscard]] bool must_be_short() const { return work != nullptr && work->bounded(); }
};

inline const StopToken* StopOf(const Sources& sources, const RunContext& context) {
  return context.stop != nullptr ? context.stop : sources.stop;
}

inline catalog::Catalog* CatalogOf(const Sources& sources, const RunContext& context) {
  return context.catalog != nullptr ? context.catalog : sources.catalog;
}

// Gives a run that has no meter an unlimited one, which checks the run's stop token.
class MeteredContext {
 public:
  MeteredContext(const Sources& sources, const RunContext& context)
      : work_(StopOf(sources, context)), context_(context) {
    context_.work = &work_;
  }
  MeteredContext(const MeteredContext&) = delete;
  MeteredContext& operator=(const MeteredContext&) = delete;
  [[nodiscard]] const RunContext& get() const { return context_; }

 private:
  WorkMeter work_;
  RunContext context_;
};

struct ResultColumn {
  std::string name;
  DataType type;
  bool primary_key = false;
  bool not_null = false;
  // Comes from a credentials or password_hash column, whatever it is called here.
  bool masked = false;
  std::string wire_type;  // JSON of data_type; empty: what AppendWireType writes for the type

  // Whether only administrators see its values. See types/masking.h.
  [[nodiscard]] bool secret() const { return masked || IsSecretColumn(name); }
};

// Takes a result. Methods return an error to stop the query (client gone, limit reached).
class ResultSink {
 public:
  virtual ~ResultSink() = default;
  virtual Status Begin(const std::vector<ResultColumn>& columns) = 0;
  virtual Status Row(std::span<const Datum> cells) = 0;
};

}  // namespace kalamdb::query
