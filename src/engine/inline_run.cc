#include "engine/inline_run.h"

#include <algorithm>
#include <span>
#include <utility>

#include "engine/change_counts.h"
#include "engine/request_run.h"
#include "engine/statement_steps.h"
#include "engine/transaction_statements.h"
#include "scan/row_rules.h"

namespace kalamdb::engine {

namespace {

// Rows that an I/O thread may stage or answer for one statement, or take along at a lone COMMIT.
constexpr size_t kInlineRows = 64;
// The bytes of those that it stages or answers.
constexpr size_t kInlineRowBytes = 128 << 10;
// Longer texts are planned each time, on a worker.
constexpr size_t kLongestKept = 16 << 10;
// Statements of a whole transaction. Each costs some microseconds, however little it does.
constexpr size_t kInlineStatements = 16;

// --- What is short

Status NeedsWorker() { return {ErrorCode::kNeedsPool, ""}; }

// Not errors: the statement starts again where it may take longer.
bool BelongsOnWorker(ErrorCode code) {
  return code == ErrorCode::kNeedsPool || code == ErrorCode::kDecideOutside ||
         code == ErrorCode::kRetry || code == ErrorCode::kNeedsAnalytics;
}

bool ExceedsInlineRows(const std::vector<shard::RowCommand>& rows) {
  size_t count = 0, bytes = 0;
  for (const shard::RowCommand& part : rows) {
    count += part.writes.size();
    for (const shard::RowWrite& w : part.writes) bytes += w.row.size();
  }
  return count > kInlineRows || bytes > kInlineRowBytes;
}

// A row of an older version shows defaults that it does not hold. Its table's definition has them.
bool MayShowLongDefaults(const std::vector<shard::RowCommand>& rows) {
  return std::ranges::any_of(rows, [](const shard::RowCommand& part) {
    return part.table->versions.size() > 1 &&
           part.writes.size() * part.table->memory_bytes() > kInlineRowBytes;
  });
}

// Once the rows are written it is too late to move, so the answer must be known to be short.
bool HasShortAnswer(const query::PreparedDml& prepared, bool in_transaction) {
  if (!prepared.returning()) return true;
  // A staged deletion does not carry its row, so its length is not known here.
  if (in_transaction && prepared.kind == query::DmlKind::kDelete) return false;
  return !prepared.returning_computes() && !ExceedsInlineRows(prepared.rows) &&
         !MayShowLongDefaults(prepared.rows);
}

// Staging computes the entries of indexes, and the budget does not count that work.
shard::CommandOutcome StageIfShort(const StatementSteps& steps, const query::DmlPlan& plan,
                                   std::vector<shard::RowCommand> rows) {
  if (ExceedsInlineRows(rows) ||
      !std::ranges::all_of(plan.table()->indexes, &catalog::IndexInfo::plain))
    return {NeedsWorker()};
  return steps.Stage(std::move(rows));
}

// --- One statement

// Makes the plan of a request that the cache does not know. False: a worker has to. If the request
// is wrong, the worker finds the same error again and reports it.
bool PlanOnlyStatement(Call* call, const InlineLimits& limits) {
  if (call->request.sql.size() > limits.planned_bytes) return false;
  const auto plan = [&]() -> Result<CachedStatement> {
    if (!call->Texts().ok() || call->Texts()->size() != 1) return NeedsWorker();
    KDB_ASSIGN_OR_RETURN(const sql::Statement statement, call->Parse(0, /*must_be_short=*/true));
    WorkMeter budget(nullptr, limits.units, ErrorCode::kNeedsPool);
    const StatementSteps steps(call->deps, &call->session, call->request.params, &budget);
    return steps.Plan(statement, steps.Options());
  };
  Result<CachedStatement> planned = plan();
  if (planned.ok()) {
    call->findings.plan = call->KeepPlan(planned.Take());
  } else if (planned.code() == ErrorCode::kNeedsAnalytics) {
    call->findings.needs_analytics = true;
  } else {
    call->KeepNoPlan();
  }
  return planned.ok();
}

// Answers a write whose rows were committed or staged.
void AnswerWrite(Call* call, const query::PreparedDml& prepared,
                 const shard::CommandOutcome& outcome) {
  // The answer is short (HasShortAnswer) and cannot move to a worker, so it never uses this budget
  // up. The meter has one because that forbids waiting.
  WorkMeter budget(nullptr, UINT64_MAX / 2, ErrorCode::kInternal, "the answer would have to wait");
  const StatementSteps steps(call->deps, &call->session, call->request.params, &budget);
  const Scope& scope = steps.scope();
  call->answer->Start(prepared.returning() ? Pace::kCommitted : Pace::kAtOnce, nullptr);
  StatementRows rows(call->answer.get(), scope.role);
  const query::RunContext context = prepared.returning() ? steps.Context() : query::RunContext();
  const Result<StatementResult> result = steps.Finish(prepared, outcome, context, rows);
  if (!result.ok()) return call->FailAt(0, result.status());
  rows.End(scope.user);
  if (const auto* changed = std::get_if<RowsChanged>(&*result))
    call->answer->Changed(changed->kind, changed->count, scope.user);
  call->End();
}

// Commits the rows of a write outside a transaction, and answers afterwards.
void CommitWrite(const CallPtr& call, query::PreparedDml&& prepared) {
  shard::Command command;
  command.rows = std::move(prepared.rows);
  if (prepared.returning()) command.most_changed_bytes = kInlineRowBytes;
  call->Commit(std::move(command), [call, prepared = std::move(prepared)] {
    const Status& outcome = call->committed.status;
    if (BelongsOnWorker(outcome.code())) {
      call->findings.decide_before_submit = outcome.code() == ErrorCode::kDecideOutside;
      return RunOnWorker(call);  // selects its rows again, where it may wait
    }
    if (!outcome.ok()) return call->FailAt(0, outcome);
    call->session.took_effect = true;
    AnswerWrite(call.get(), prepared, call->committed);
  });
}

// OK: the call is answered, or waits for its commit. After an error nothing is written.
Status RunOnlyStatement(const CallPtr& call, const CachedStatement& plan, uint64_t units) {
  WorkMeter budget(nullptr, units, ErrorCode::kNeedsPool);
  const StatementSteps steps(call->deps, &call->session, call->request.params, &budget);
  KDB_RETURN_IF_ERROR(steps.Admit(plan.traits));
  if (plan.select) {
    if (plan.select->analytical()) return NeedsWorker();
    call->answer->Start(Pace::kAtOnce, nullptr);
    StatementRows rows(call->answer.get(), steps.scope().role, /*at_once=*/true);
    KDB_RETURN_IF_ERROR(steps.Read(plan, steps.Context(), rows));
    rows.End(steps.scope().user);
    call->End();
    return {};
  }
  Result<query::PreparedDml> prepared = steps.Prepare(*plan.dml, steps.Context());
  if (!prepared.ok()) return prepared.status();
  if (prepared->returning())
    KDB_RETURN_IF_ERROR(StatementRows(call->answer.get(), steps.scope().role).Accepts(*plan.dml));
  const bool in_transaction = static_cast<bool>(call->session.transaction);
  if (!HasShortAnswer(*prepared, in_transaction)) return NeedsWorker();
  if (!in_transaction) {
    CommitWrite(call, prepared.Take());
    return {};
  }
  const shard::CommandOutcome staged = StageIfShort(steps, *plan.dml, std::move(prepared->rows));
  if (staged.status.ok()) AnswerWrite(call.get(), *prepared, staged);
  return staged.status;
}

bool TryOnlyStatement(const CallPtr& call, const InlineLimits& limits) {
  if (call->request.sql.size() > kLongestKept) return false;
  call->findings.plan = call->FindPlan();
  if (call->findings.plan == nullptr && !PlanOnlyStatement(call.get(), limits)) return false;
  const CachedStatement& plan = *call->findings.plan;
  call->kind = plan.traits.kind;
  if (!call->RunAs(plan.execute_as, 0)) return true;
  Status status = RunOnlyStatement(call, plan, limits.units);
  if (BelongsOnWorker(status.code())) return false;
  if (!status.ok()) call->FailAt(0, std::move(status));
  return true;
}

// --- A request of a transaction over several requests

void AnswerEndOfTransaction(Call* call, const Result<Report>& report) {
  if (!report.ok()) return call->FailAt(0, report.status());
  call->answer->Start(Pace::kAtOnce, nullptr);
  call->answer->Message(*report, call->request.user);
  call->End();
}

// For a call that holds the transaction.
bool TryInTransaction(const CallPtr& call, const InlineLimits& limits) {
  Session& session = call->session;
  const OpenTransaction& t = *session.transaction;
  // Cached plans know the committed tables only, and an aborted transaction has no rows to count.
  if (t.ddl != nullptr || t.end != OpenTransaction::End::kNone) return false;
  const TransactionEnd end = TransactionEndIn(call->request.sql);
  if (end == TransactionEnd::kNone) return TryOnlyStatement(call, limits);
  if (end == TransactionEnd::kOther || t.work->rows() > kInlineRows) return false;
  if (call->request.has_params) return false;  // a worker decides whether that is an error
  if (end == TransactionEnd::kRollback) {
    AnswerEndOfTransaction(call.get(), RollbackTransaction(&session));
    return true;
  }
  std::string id = t.id;
  Result<shard::Command> writes = BeginCommit(call->deps, &session);
  session.transaction.End();
  if (!writes.ok()) {
    call->FailAt(0, writes.status());
    return true;
  }
  call->Commit(writes.Take(), [call, id = std::move(id)] {
    AnswerEndOfTransaction(call.get(), EndCommit(&call->session, id, call->committed.status));
  });
  return true;
}

// --- A request that is one whole transaction

// Nothing takes effect before its commit. So it gives up at any error, and leaves it to a worker to
// find the error again and to report it.
class ShortTransaction {
 public:
  ShortTransaction(const CallPtr& call, uint64_t units)
      : call_(call), budget_(nullptr, units, ErrorCode::kNeedsPool) {}
  // As TryInline.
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

bool TryInline(const CallPtr& call, const InlineLimits& limits) {
  const SqlRequest& request = call->request;
  if (request.describes) return false;
  if (request.begins_transaction || !request.transaction.empty()) {
    if (request.atomic) return false;
    if (call->AttachTransaction().ok() && TryInTransaction(call, limits)) return true;
    call->DetachTransaction();
    return false;
  }
  if (TryOnlyStatement(call, limits)) return true;
  // A request with a plan is one statement.
  return call->findings.plan == nullptr && request.sql.size() <= limits.transaction_bytes &&
         ShortTransaction(call, limits.units).Try();
}

}  // namespace kalamdb::engine
