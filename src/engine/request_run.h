// The statements of one request, one after the other.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "engine/call.h"
#include "engine/statement_runner.h"

namespace kalamdb::engine {

class RequestRun : public std::enable_shared_from_this<RequestRun> {
 public:
  // `cache` must outlive this object.
  RequestRun(CallPtr call, StatementCache* cache) : holder_(std::move(call)), cache_(cache) {}
  // Answers the call. Worker threads.
  void Run();
  // For I/O threads: answers a request that is one whole transaction, if it needs at most `units`
  // of work (base/work_meter.h) before its COMMIT. The commit is asynchronous. False: nothing has
  // happened, and another RequestRun must Run the request. `run_elsewhere` arranges that later, if
  // the writer refuses what was prepared here.
  bool TryAtOnce(uint64_t units, std::function<void()> run_elsewhere);

 private:
  // Rows that were inserted, updated and deleted, by query::DmlKind.
  using Counts = std::array<uint64_t, 3>;

  // Parses all statements, so that none runs when one is wrong. False: the request has failed and
  // is answered.
  bool ParseAll();
  // `text` points into the text of the request.
  Result<sql::Statement> ParseOne(std::string_view text, bool must_be_short);
  [[nodiscard]] size_t count() const { return call_.Texts()->size(); }  // of statements
  [[nodiscard]] std::string_view TextOf(size_t i) const { return (*call_.Texts())[i]; }
  // False: the request is not a short transaction, or has an error.
  bool ParseShortTransaction();
  // Runs the short transaction and collects its writes. False: it exceeds `budget`, or fails.
  bool RunToCommit(WorkMeter* budget, std::vector<shard::RowCommand>* writes);
  // The same for plain INSERTs that are independent of each other. The writer commits all or none,
  // so they need neither a snapshot nor a transaction. False: they need one, or fail.
  [[nodiscard]] bool OnlyInserts() const;
  bool PrepareInserts(WorkMeter* budget, std::vector<shard::RowCommand>* writes);
  // The statements of the short transaction, without BEGIN and COMMIT.
  [[nodiscard]] std::span<const sql::Statement> Inner() const;
  // Called when the writer has answered.
  void EndAtOnce(const Status& outcome);
  // Apply the request's transaction options, before its first statement and after its last.
  Status EnterTransaction();
  Status LeaveTransaction();
  // Called when the changes of the transaction have taken effect.
  void CountAsCommitted();
  // False: the request has failed and is answered.
  bool RunStatement(size_t i);
  bool RunParsed(size_t i, const sql::Statement& statement);
  bool Describe(const sql::Statement& statement, const Scope& scope);
  void Fail(const Status& status, bool running, size_t i);
  void Count(const sql::Statement& statement, const StatementResult& result);
  // Reports what the batch has changed, and ends the answer.
  void Finish();

  const CallPtr holder_;
  Call& call_ = *holder_;
  StatementCache* const cache_;
  WorkMeter* budget_ = nullptr;          // in TryAtOnce
  std::string committing_;               // the id of its transaction, from there to EndAtOnce
  std::function<void()> run_elsewhere_;  // null: the writer's refusal is the answer
  MemoryClaim syntax_memory_{call_.deps.sources.syntax_memory};  // of the largest statement
  // The first statements of the batch. The others are parsed again when their turn comes.
  std::vector<sql::Statement> statements_;
  bool controls_transaction_ = false;  // one of them is BEGIN, COMMIT or ROLLBACK
  bool reads_ = true;                  // its only effect is its answer

  // Row counts that a batch reports at its end: what took effect, and what the open transaction did
  // in this request.
  Counts changed_{}, staged_{};
  std::vector<std::pair<std::string, Counts>> savepoints_;
};

}  // namespace kalamdb::engine
