#include "engine/short_transaction.h"

#include <algorithm>
#include <utility>

#include "engine/change_counts.h"
#include "engine/request_run.h"
#include "engine/short_work.h"
#include "engine/transaction_statements.h"
#include "scan/row_rules.h"

namespace kalamdb::engine {

namespace {

// Statements of a whole transaction. Each costs some microseconds, however little it does.
constexpr size_t kInlineStatements = 16;

// Nothing takes effect before its commit. So it gives up at any error, and leaves it to a worker to
// find the error again and to report it.
class ShortTransaction {
 public:
  ShortTransaction(const CallPtr& call, uint64_t units)
      : call_(call), budget_(nullptr, units, ErrorCode::kNeedsWorker) {}
  bool Try();

 private:
  // Whether the request is BEGIN, a few statements with plans, and COMMIT. An atomic request has no
  // BEGIN and COMMIT.
  bool Parse();
  // Plain INSERTs see nothing of each other, and the writer commits all rows of a command or none.
  // So they need neither a snapshot nor a transaction.
  [[nodiscard]] bool OnlyInserts() const;
  // Each of these two runs the statements and makes `writes_`.
  Status CollectInserts();
  Status StageAll();
  // Writes the answer up to its COMMIT. `run` takes one planned statement through its other steps.
  template <typename Run>
  Status RunEach(const Run& run);
  // `collected`: the writer is the first to check the rows against each other and the tables.
  void Commit(bool collected);

  const CallPtr& call_;
  Session& session_ = call_->session;
  WorkMeter budget_;  // of all statements together
  MemoryClaim syntax_memory_{call_->deps.sources.syntax_memory};
  std::vector<sql::Statement> statements_;  // without BEGIN and COMMIT
  std::string id_;
  ChangeCounts counts_;
  shard::Command writes_;
};

bool ShortTransaction::Try() {
  if (!Parse()) return false;
  const bool collected = OnlyInserts() && CollectInserts().ok();
  const bool ran = collected || StageAll().ok();
  // Free the transaction's memory here, not on the writer's thread.
  session_.transaction.End();
  if (ran) {
    Commit(collected);
  } else {
    call_->ForgetTables();
  }
  return ran;
}

bool ShortTransaction::Parse() {
  const SqlRequest& request = call_->request;
  if (request.has_params || request.read_only || !call_->Texts().ok()) return false;
  const size_t count = call_->Texts()->size();
  if (count < 2 || count > kInlineStatements) return false;
  const bool enclosed = !request.atomic;
  for (size_t i = 0; i < count; ++i) {
    Result<sql::Statement> s = call_->Parse(i, /*must_be_short=*/true, &syntax_memory_);
    if (!s.ok()) return false;
    if (enclosed && i == 0) {
      const auto* const begin = std::get_if<sql::Begin>(&s->body);
      if (begin == nullptr || begin->read_only) return false;
    } else if (enclosed && i == count - 1) {
      if (!std::holds_alternative<sql::Commit>(s->body)) return false;
    } else {
      // EXECUTE AS USER would be audited again if a worker took over.
      if (s->execute_as || !TraitsOf(*s).has_plan()) return false;
      statements_.push_back(s.Take());
    }
  }
  return true;
}

bool ShortTransaction::OnlyInserts() const {
  return std::ranges::all_of(statements_, [](const sql::Statement& s) {
    const auto* insert = std::get_if<sql::Insert>(&s.body);
    return insert != nullptr && insert->source != nullptr && !insert->source->values.empty() &&
           !insert->on_conflict && insert->returning.empty();
  });
}

template <typename Run>
Status ShortTransaction::RunEach(const Run& run) {
  Call& call = *call_;
  counts_ = {};
  session_.taken_values.StartOver();
  call.ForgetTables();
  call.answer->Start(Pace::kAtOnce, nullptr);
  if (!call.request.atomic) call.answer->Message(TransactionStarted(id_), session_.caller.user);
  const StatementSteps steps(call.deps, &session_, {}, &budget_);
  const query::PlanOptions options = steps.Options();
  uint32_t next = call.request.atomic ? 0 : 1;  // after BEGIN
  for (const sql::Statement& statement : statements_) {
    call.current = next++;
    const int64_t begun = call.deps.clock->MonotonicMicros();
    KDB_RETURN_IF_ERROR(steps.Admit(TraitsOf(statement)));
    KDB_ASSIGN_OR_RETURN(const CachedStatement plan, steps.Plan(statement, options));
    StatementRows rows(call.answer.get(), session_.caller.role, /*at_once=*/true);
    KDB_ASSIGN_OR_RETURN(const StatementResult result, run(steps, plan, rows));
    rows.End(session_.caller.user);
    counts_.Add(statement, result, /*in_transaction=*/true);
    call.NoteTables(plan, call.deps.clock->MonotonicMicros() - begun, /*failed=*/false);
  }
  counts_.KeepStaged();
  return {};
}

Status ShortTransaction::CollectInserts() {
  const ServerConfig& config = *call_->deps.config;
  // A transaction counts slightly more bytes than this function, so stay well below its limit.
  const size_t most_bytes =
      std::min(config.max_transaction_buffer_bytes, config.execution.max_write_bytes) / 2;
  size_t bytes = 0;
  id_ = call_->deps.transactions->NewId();
  const auto collect = [&](const StatementSteps& steps, const CachedStatement& plan,
                           StatementRows&) -> Result<StatementResult> {
    const catalog::TableInfo& table = *plan.dml->table();
    KDB_RETURN_IF_ERROR(CheckWriteTarget(session_.caller, table, /*in_transaction=*/true));
    // A policy may look for rows that the block has written itself. Nothing else here reads any:
    // the row engine takes no subquery among values, and keys and references are the writer's.
    if (query::PoliciesApply(table, session_.caller.role)) return NeedsWorker();
    KDB_ASSIGN_OR_RETURN(query::PreparedDml prepared, steps.Prepare(*plan.dml, steps.Context()));
    RowsChanged inserted{query::DmlKind::kInsert, 0};
    for (shard::RowCommand& part : prepared.rows) {
      inserted.count += part.writes.size();
      for (const shard::RowWrite& w : part.writes) bytes += w.key.size() + w.row.size();
      writes_.rows.push_back(std::move(part));
    }
    if (bytes > most_bytes) return NeedsWorker();
    return StatementResult(inserted);
  };
  KDB_RETURN_IF_ERROR(RunEach(collect));
  return CheckTransactionWrites(call_->deps, session_, writes_);
}

Status ShortTransaction::StageAll() {
  KDB_RETURN_IF_ERROR(BeginTransaction(call_->deps, &session_, /*lasting=*/false).status());
  id_ = session_.transaction->id;
  const auto run = [](const StatementSteps& steps, const CachedStatement& plan,
                      StatementRows& rows) -> Result<StatementResult> {
    const query::RunContext context = steps.Context();
    if (plan.select) {
      KDB_RETURN_IF_ERROR(steps.Read(plan, context, rows));
      return StatementResult(RowsGiven{});
    }
    KDB_ASSIGN_OR_RETURN(query::PreparedDml prepared, steps.Prepare(*plan.dml, context));
    const shard::CommandOutcome staged = StageIfShort(steps, *plan.dml, std::move(prepared.rows));
    KDB_RETURN_IF_ERROR(staged.status);
    return steps.Finish(prepared, staged, context, rows);
  };
  KDB_RETURN_IF_ERROR(RunEach(run));
  KDB_ASSIGN_OR_RETURN(writes_, BeginCommit(call_->deps, &session_));
  return {};
}

void ShortTransaction::Commit(bool collected) {
  call_->current = static_cast<uint32_t>(call_->Texts()->size() - 1);
  auto answer = [call = call_, id = std::move(id_), counts = std::move(counts_), collected] {
    const Status& outcome = call->committed.status;
    // The writer knows no statements, so a worker runs them one by one to find the
    // faulty one. A failure of the server itself would happen there too.
    if (collected && !outcome.ok() && !IsOurFault(outcome.code()) &&
        outcome.code() != ErrorCode::kUnavailable) {
      call->ForgetTables();
      return RunOnWorker(call);
    }
    const bool enclosed = !call->request.atomic;
    const Result<Report> committed = EndCommit(&call->session, id, outcome);
    if (!committed.ok())
      return call->FailAt(call->current, committed.status(), /*running=*/enclosed);
    if (enclosed) call->answer->Message(*committed, call->request.user);
    counts.WriteTo(call->answer.get(), call->request.user);
    call->End();
  };
  call_->Commit(std::move(writes_), std::move(answer));
}

}  // namespace

bool TryShortTransaction(const CallPtr& call, uint64_t units) {
  return ShortTransaction(call, units).Try();
}

}  // namespace kalamdb::engine
