#include "engine/engine.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/ascii.h"
#include "base/sql_scanner.h"
#include "engine/dml_steps.h"
#include "engine/request_run.h"
#include "engine/statement_runner.h"
#include "engine/transaction_statements.h"
#include "sql/lexer.h"
#include "sql/parser.h"

namespace kalamdb::engine {

namespace {

// Rows of RETURNING that an I/O thread may write into an answer, and their bytes.
constexpr size_t kInlineReturningRows = 64;
constexpr size_t kInlineReturningBytes = 128 << 10;
// The most rows of a transaction that an I/O thread commits.
constexpr size_t kInlineCommitRows = 64;
// Longer texts are planned each time, on a worker.
constexpr size_t kLongestKept = 16 << 10;

// Bytes that the key of a cached plan usually has beside its text.
constexpr size_t kKeyBesideText = 48;

// Not errors: the statement starts again where it may take longer.
bool BelongsOnWorker(ErrorCode code) {
  return code == ErrorCode::kNeedsPool || code == ErrorCode::kRetry ||
         code == ErrorCode::kNeedsAnalytics;
}

// False: a worker will find the same error again, and handles its effect on the transaction.
bool FailInline(Call* call, const Status& status) {
  if (call->session.transaction) return false;
  call->Fail(status, true, 1, call->request.sql);
  return true;
}

// Whether the text is this word in any case, perhaps with a semicolon.
bool IsOnly(std::string_view sql, std::string_view upper_word) {
  if (sql.ends_with(';')) sql.remove_suffix(1);
  return sql.size() == upper_word.size() && AsciiUpper(sql) == upper_word;
}

// Whether the request is one short statement that ends a transaction, or rolls a part of it back.
bool OnlyEndsTransaction(Call* call) {
  constexpr size_t kLongest = 256;
  if (call->request.sql.size() > kLongest) return false;
  const Result<std::vector<std::string_view>>& statements = call->Texts();
  if (!statements.ok() || statements->size() != 1) return false;
  const std::string_view statement = statements->front();
  const std::string_view word = SqlScanner(statement).Next().In(statement);
  return std::ranges::any_of(std::array{"COMMIT", "END", "ROLLBACK", "ABORT"},
                             [word](std::string_view end) { return sql::IsWord(word, end); });
}

bool IsLong(const std::vector<shard::RowCommand>& rows) {
  size_t count = 0, bytes = 0;
  for (const shard::RowCommand& part : rows) {
    count += part.writes.size();
    for (const shard::RowWrite& w : part.writes) bytes += w.row.size();
  }
  return count > kInlineReturningRows || bytes > kInlineReturningBytes;
}

// A row of an older version shows defaults that it does not hold. Its table's definition has them.
bool MayShowLongDefaults(const std::vector<shard::RowCommand>& rows) {
  return std::ranges::any_of(rows, [](const shard::RowCommand& part) {
    return part.table->versions.size() > 1 &&
           part.writes.size() * part.table->memory_bytes() > kInlineReturningBytes;
  });
}

StatementKind KindOf(query::DmlKind kind) {
  switch (kind) {
    case query::DmlKind::kInsert:
      return StatementKind::kInsert;
    case query::DmlKind::kUpdate:
      return StatementKind::kUpdate;
    case query::DmlKind::kDelete:
      break;
  }
  return StatementKind::kDelete;
}

}  // namespace

Engine::Engine(const EngineDeps& deps)
    : deps_(deps),
      cache_(deps.config->execution.sql_plan_cache_max_entries,
             deps.config->execution.sql_plan_cache_max_bytes,
             static_cast<int64_t>(deps.config->execution.sql_plan_cache_ttl_seconds) * 1'000'000),
      long_rows_(deps.config->execution.memory_limit) {}

void Engine::Execute(SqlRequest&& request, AnswerPtr answer) {
  const auto call =
      std::make_shared<Call>(deps_, &long_rows_, std::move(request), std::move(answer));
  if (deps_.activity != nullptr) deps_.activity->Touch();
  if (const Status too_long = sql::CheckSqlLength(call->request.sql); !too_long.ok()) {
    return call->Fail(too_long, false, 1, "");
  }
  // Its account may have changed while it waited for a worker.
  if (call->request.arrived_micros != 0) {
    const Status admitted = CheckAccount(deps_.users, call->request);
    if (!admitted.ok()) return call->Fail(admitted, false, 1, "");
  }
  if (!HasRoom(call, call->started_micros, MemoryGuard::Room::kLittle)) return;
  call->Guard([&] {
    const InlineLimits& limits = pace_.LimitsAt(call->started_micros);
    const SqlRequest& asked = call->request;
    const bool lasting = asked.begins_transaction || !asked.transaction.empty();
    const bool taken =
        !asked.describes && (lasting ? TryInOpenTransaction(call, limits)
                                     : TryInline(call, limits) || TryTransaction(call, limits));
    if (!taken) MoveToWorker(call);
  });
  pace_.Note(call->started_micros, deps_.clock->MonotonicMicros());
}

bool Engine::HasRoom(const CallPtr& call, int64_t now_micros, MemoryGuard::Room least) {
  if (deps_.memory_guard == nullptr || deps_.memory_guard->Check(now_micros) <= least) return true;
  // The end of a transaction gives memory back.
  if (!call->request.transaction.empty() && OnlyEndsTransaction(call.get())) return true;
  call->Fail(MemoryGuard::Refusal(), false, 1, "");
  return false;
}

bool Engine::TryInOpenTransaction(const CallPtr& call, const InlineLimits& limits) {
  if (call->request.atomic) return false;
  if (call->AttachTransaction().ok() && TryInHeldTransaction(call, limits)) return true;
  call->DetachTransaction();
  return false;
}

bool Engine::TryInHeldTransaction(const CallPtr& call, const InlineLimits& limits) {
  const OpenTransaction& t = *call->session.transaction;
  // Cached plans know the committed tables only.
  if (t.ddl != nullptr || t.end != OpenTransaction::End::kNone) return false;
  const bool ends = IsOnly(call->request.sql, "COMMIT") || IsOnly(call->request.sql, "ROLLBACK");
  if (!ends) return !t.failed && TryInline(call, limits);
  if (t.work->rows() > kInlineCommitRows) return false;
  EndInline(call);
  return true;
}

void Engine::EndInline(const CallPtr& call) {
  const auto answer = [call](const Result<Report>& report) {
    if (!report.ok()) return call->Fail(report.status(), true, 1, call->request.sql);
    call->answer->Start(Pace::kAtOnce, nullptr);
    call->answer->Message(*report, call->request.user);
    call->End();
  };
  if (IsOnly(call->request.sql, "ROLLBACK")) {
    return answer(RollbackTransaction(&call->session));
  }
  std::string id = call->session.transaction->id;
  Result<shard::Command> writes = BeginCommit(deps_, &call->session);
  call->session.transaction.End();
  if (!writes.ok()) return answer(writes.status());
  call->Commit(writes.Take(), [call, answer, id = std::move(id)] {
    answer(EndCommit(&call->session, id, call->committed.status));
  });
}

bool Engine::TryInline(const CallPtr& call, const InlineLimits& limits) {
  const SqlRequest& request = call->request;
  if (request.sql.size() > kLongestKept) return false;
  call->cache_key.reserve(request.sql.size() + kKeyBesideText);
  call->cache_key += static_cast<char>(request.dialect);
  AppendVarint(&call->cache_key, request.declared.size());
  for (const DataType& type : request.declared) {
    call->cache_key += {static_cast<char>(type.kind), static_cast<char>(type.precision),
                        static_cast<char>(type.scale)};
  }
  StatementCache::AppendKey(&call->cache_key, request.sql, request.ns, request.params);
  // Keeps plans that use an older version of a view from being found.
  AppendVarint(&call->cache_key, deps_.sources.catalog->views_version());
  call->planned = cache_.Find(call->cache_key, call->started_micros);
  if (call->planned == nullptr) {
    if (request.sql.size() > limits.planned_bytes) return false;  // a worker keeps its plan
    const Status planned = PlanInline(call.get(), limits.units);
    if (!planned.ok()) {
      call->needs_analytics = planned.code() == ErrorCode::kNeedsAnalytics;
      if (!call->needs_analytics) call->cache_key.clear();
      return false;  // a worker finds the same error again, and reports it
    }
    call->KeepPlan(&cache_, call->planned);
  }
  call->cache_key.clear();
  if (call->read_only() && call->planned->dml != nullptr) return false;
  if (call->session.transaction && call->planned->execute_as) return false;
  if (Status bad = CheckParams(*deps_.config, request.params, request.dialect); !bad.ok()) {
    return FailInline(call.get(), bad);
  }
  call->kind = call->planned->select ? StatementKind::kSelect : KindOf(call->planned->dml->kind());
  if (call->planned->execute_as) {
    auto impersonated = ImpersonatedScope(deps_, call->session.caller, *call->planned->execute_as);
    if (!impersonated.ok()) {
      call->Fail(impersonated.status(), false, 1, request.sql);
      return true;
    }
    call->impersonated = std::make_unique<Scope>(std::move(*impersonated));
  }
  const Scope& scope = call->runs_as();
  return call->planned->select ? RunInlineSelect(call.get(), scope, limits.units)
                               : RunInlineDml(call, scope, limits.units);
}

bool Engine::TryTransaction(const CallPtr& call, const InlineLimits& limits) {
  if (call->request.sql.size() > limits.transaction_bytes || call->request.read_only) return false;
  return std::make_shared<RequestRun>(call, &cache_)->TryAtOnce(limits.units, [this, call] {
    MoveToWorker(call);
  });
}

// kNeedsPool: it is more than one statement, or none that reads or writes rows.
Status Engine::PlanInline(Call* call, uint64_t units) {
  const Result<std::vector<std::string_view>>& texts = call->Texts();
  if (!texts.ok()) return texts.status();
  if (texts->size() != 1) return {ErrorCode::kNeedsPool, ""};
  KDB_ASSIGN_OR_RETURN(const sql::Statement statement,
                       call->Parse(texts->front(), /*must_be_short=*/true));
  auto cached = std::make_shared<CachedStatement>();
  cached->execute_as = statement.execute_as;
  const StatementRunner runner(deps_, &call->session);
  WorkMeter work(nullptr, units, ErrorCode::kNeedsPool);
  query::PlanOptions options = runner.OptionsFor(call->session.caller, call->request.params, &work);
  options.engine = query::EngineChoice::kRowOnly;
  if (const auto* select = std::get_if<sql::SelectPtr>(&statement.body)) {
    KDB_ASSIGN_OR_RETURN(cached->select,
                         query::PlanSelect(**select, deps_.sources, deps_.analytics, options));
    cached->encoded_columns = std::make_shared<EncodedColumns>(cached->select->columns());
  } else {
    KDB_ASSIGN_OR_RETURN(cached->dml, runner.PlanDml(statement, options));
  }
  call->planned = std::move(cached);
  return {};
}

bool Engine::RunInlineSelect(Call* call, const Scope& scope, uint64_t units) {
  const query::SelectPlan& plan = *call->planned->select;
  if (plan.analytical()) return false;
  call->answer->Start(Pace::kAtOnce, nullptr);
  StatementRows rows(call->answer.get(), scope.role, /*at_once=*/true);
  rows.set_encoded_columns(call->planned->encoded_columns.get());
  const StatementRunner runner(deps_, &call->session);
  WorkMeter work(nullptr, units, ErrorCode::kNeedsPool);
  query::RunContext context = runner.ContextFor(scope, call->request.params, &work);
  if (plan.needs_snapshot()) context.view = context.view.Fixed();
  bool truncated = false;
  const Status status = plan.Run(context, rows, &truncated);
  if (BelongsOnWorker(status.code())) return false;
  if (!status.ok()) return FailInline(call, status);
  rows.End(scope.user, truncated);
  call->End();
  return true;
}

bool Engine::RunInlineDml(const CallPtr& call, const Scope& scope, uint64_t units) {
  const query::DmlPlan& plan = *call->planned->dml;
  const TransactionLease& transaction = call->session.transaction;
  const StatementRunner runner(deps_, &call->session);
  WorkMeter work(nullptr, units, ErrorCode::kNeedsPool);
  Result<query::PreparedDml> prepared =
      PrepareDml(plan, scope, call->session, runner.ContextFor(scope, call->request.params, &work));
  if (BelongsOnWorker(prepared.code())) return false;
  if (!prepared.ok()) return FailInline(call.get(), prepared.status());
  // This thread writes the answer after the commit, when it is too late to move. So it must be
  // short.
  if (prepared->returning_computes()) return false;
  if (prepared->returning() && (IsLong(prepared->rows) || MayShowLongDefaults(prepared->rows)))
    return false;
  if (transaction) {
    // A deletion does not carry its row, so its length is not known here.
    if (prepared->returning() && prepared->kind == query::DmlKind::kDelete) return false;
    // Staging computes the entries of indexes.
    if (IsLong(prepared->rows) ||
        !std::ranges::all_of(plan.table()->indexes, &catalog::IndexInfo::plain))
      return false;
    const shard::CommandOutcome staged = transaction->work->Write(std::move(prepared->rows), &work);
    if (staged.status.ok()) AnswerDml(call, *prepared, staged);
    return staged.status.ok();
  }
  shard::Command command;
  command.rows = std::move(prepared->rows);
  if (prepared->returning()) command.most_changed_bytes = kInlineReturningBytes;
  call->Commit(std::move(command), [this, call, prepared = std::move(*prepared)] {
    AnswerDml(call, prepared, call->committed);
  });
  return true;
}

void Engine::AnswerDml(const CallPtr& call, const query::PreparedDml& prepared,
                       const shard::CommandOutcome& outcome) {
  const Scope& scope = call->runs_as();
  call->session.took_effect = outcome.status.ok() && !call->session.transaction;
  if (outcome.status.code() == ErrorCode::kRetry ||
      outcome.status.code() == ErrorCode::kNeedsPool) {
    call->decide_before_submit = outcome.status.code() == ErrorCode::kNeedsPool;
    MoveToWorker(call);  // selects its rows again, where it may wait
    return;
  }
  if (!outcome.status.ok()) {
    call->Fail(outcome.status, true, 1, call->request.sql);
    return;
  }
  call->answer->Start(prepared.returning() ? Pace::kTogether : Pace::kAtOnce, nullptr);
  StatementRows rows(call->answer.get(), scope.role);
  query::RunContext context;
  if (prepared.returning()) {
    context =
        StatementRunner(deps_, &call->session).ContextFor(scope, call->request.params, nullptr);
  }
  const Result<StatementResult> result = ReportDml(prepared, outcome, call->session, context, rows);
  if (!result.ok()) return call->Fail(result.status(), true, 1, call->request.sql);
  rows.End(scope.user, false);
  if (!prepared.returning()) call->answer->Changed(result->changed, result->count, scope.user);
  call->End();
}

void Engine::MoveToWorker(const CallPtr& call) {
  call->queued_micros = deps_.clock->MonotonicMicros();
  if (!HasRoom(call, call->queued_micros, MemoryGuard::Room::kPlenty)) return;
  WorkerPool& pool = IsAdmin(call->request.role) ? deps_.workers->admin : deps_.workers->statements;
  Job job;
  job.account = call->request.user;
  job.run = [this, call] { call->Guard([&] { RequestRun(call, &cache_).Run(); }); };
  job.bytes = call->request.sql.size() + sizeof(Call);
  for (const Value& param : call->request.params) {
    job.bytes += sizeof(Value) + (param.datum().has_bytes() ? param.datum().text().size() : 0);
  }
  job.what = call->request.sql;
  switch (pool.Submit(std::move(job))) {
    case WorkerPool::Admission::kTaken:
      break;
    case WorkerPool::Admission::kAccountFull:
      call->Fail(Status(ErrorCode::kTooMany,
                        "Too many statements of this account are waiting. Please slow down."),
                 false, 1, "");
      break;
    case WorkerPool::Admission::kFull:
      call->Fail(Status(ErrorCode::kUnavailable, "too many statements are waiting; retry"), false,
                 1, "");
  }
}

}  // namespace kalamdb::engine
