#include "engine/request_run.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "base/process_memory.h"
#include "dml/dml_target.h"
#include "engine/describe.h"
#include "engine/dml_steps.h"
#include "engine/statement_traits.h"
#include "engine/transaction_statements.h"
#include "scan/row_rules.h"
#include "sql/parser.h"

namespace kalamdb::engine {

namespace {

// Statements of a transaction on an I/O thread. Each costs some microseconds, however little it
// does.
constexpr size_t kMostAtOnce = 16;
// A batch keeps the trees of its first so many bytes. A tree takes up to 350 times its text.
constexpr size_t kKeptBatchBytes = 2 << 10;

}  // namespace

void RequestRun::Run() {
  const uint64_t seconds = call_.deps.config->execution.handler_timeout_seconds;
  const int64_t now = call_.deps.clock->MonotonicMicros();
  call_.waited_micros = now - call_.queued_micros;
  if (seconds > 0 && now - call_.limited_since() > static_cast<int64_t>(seconds) * 1'000'000) {
    // The client has given up by now, and running the statement would only add to the load.
    call_.Fail(
        Status(ErrorCode::kUnavailable, fmt::format("the statement waited for its turn longer than "
                                                    "execution.handler_timeout_seconds ({}); retry",
                                                    seconds)),
        false, 1, "");
    return;
  }
  if (system::RunningStatements* running = call_.deps.running; running != nullptr) {
    call_.listed = running->Begin(call_.request.user, call_.session.caller.ns, call_.request.sql);
  }
  if (!ParseAll()) return;
  if (count() == 1) call_.kind = TraitsOf(statements_[0]).kind;
  if (Status bad = EnterTransaction(); !bad.ok()) return Fail(bad, false, 0);
  if (count() > 1) call_.answer->Start(Pace::kTogether, nullptr);
  for (size_t i = 0; i < count(); ++i) {
    if (!RunStatement(i)) return;
  }
  if (Status bad = LeaveTransaction(); !bad.ok()) return Fail(bad, false, count() - 1);
  Finish();
}

// Whether the statements are BEGIN, a few that read and write rows, and COMMIT. An atomic request
// needs no BEGIN and COMMIT.
bool RequestRun::ParseShortTransaction() {
  const SqlRequest& request = call_.request;
  const Result<std::vector<std::string_view>>& texts = call_.Texts();
  if (!texts.ok() || texts->size() < 2 || texts->size() > kMostAtOnce) return false;
  for (const std::string_view text : *texts) {
    Result<sql::Statement> parsed = ParseOne(text, /*must_be_short=*/true);
    if (!parsed.ok()) return false;
    const sql::Statement& s = statements_.emplace_back(parsed.Take());
    bool fits = false;
    if (!request.atomic && statements_.size() == 1) {
      const auto* const begin = std::get_if<sql::Begin>(&s.body);
      fits = begin != nullptr && !begin->read_only;
    } else if (!request.atomic && statements_.size() == count()) {
      fits = std::holds_alternative<sql::Commit>(s.body);
    } else {
      fits = !s.execute_as && TraitsOf(s).kind != StatementKind::kOther;
    }
    if (!fits) return false;
  }
  return !request.has_params;
}

std::span<const sql::Statement> RequestRun::Inner() const {
  const std::span<const sql::Statement> all = statements_;
  return call_.request.atomic ? all : all.subspan(1, all.size() - 2);
}

bool RequestRun::OnlyInserts() const {
  return std::ranges::all_of(Inner(), [](const sql::Statement& s) {
    const auto* insert = std::get_if<sql::Insert>(&s.body);
    return insert != nullptr && insert->source != nullptr && !insert->source->values.empty() &&
           !insert->on_conflict && insert->returning.empty();
  });
}

bool RequestRun::PrepareInserts(WorkMeter* budget, std::vector<shard::RowCommand>* writes) {
  if (!CheckAccount(call_.deps.users, call_.request).ok()) return false;
  call_.answer->Start(Pace::kAtOnce, nullptr);
  committing_ = call_.deps.transactions->NewId();
  if (!call_.request.atomic) {
    call_.answer->Message(TransactionStarted(committing_), call_.session.caller.user);
  }
  const Scope& scope = call_.session.caller;
  const StatementRunner runner(call_.deps, &call_.session, budget);
  query::PlanOptions options = runner.OptionsFor(scope, {}, budget);
  options.engine = query::EngineChoice::kRowOnly;
  const ServerConfig& config = *call_.deps.config;
  size_t bytes = 0;
  for (const sql::Statement& statement : Inner()) {
    const int64_t begun = call_.deps.clock->MonotonicMicros();
    const Result<query::DmlPlanPtr> plan = runner.PlanDml(statement, options);
    if (!plan.ok() || !CheckWriteTarget(scope, *(*plan)->table(), /*in_transaction=*/true).ok())
      return false;
    // A policy may look for rows that the block has written itself. Nothing else here reads any:
    // the row engine takes no subquery among values, and keys and references are the writer's.
    if (query::PoliciesApply(*(*plan)->table(), scope.role)) return false;
    Result<query::PreparedDml> prepared =
        PrepareDml(**plan, scope, call_.session, runner.ContextFor(scope, {}, budget));
    if (!prepared.ok()) return false;
    for (shard::RowCommand& part : prepared->rows) {
      staged_[static_cast<size_t>(query::DmlKind::kInsert)] += part.writes.size();
      for (const shard::RowWrite& w : part.writes) bytes += w.key.size() + w.row.size();
      writes->push_back(std::move(part));
    }
    // A transaction counts slightly more bytes than this, so stay well below its limit.
    if (bytes > std::min(config.max_transaction_buffer_bytes, config.execution.max_write_bytes) / 2)
      return false;
    CachedStatement planned;
    planned.dml = *plan;
    call_.NoteTables(planned, call_.deps.clock->MonotonicMicros() - begun, false);
  }
  return query::CheckWriteCount(MostWritesOf(call_.deps, call_.session.caller), *writes).ok();
}

bool RequestRun::RunToCommit(WorkMeter* budget, std::vector<shard::RowCommand>* writes) {
  if (!EnterTransaction().ok()) return false;
  // Discard what PrepareInserts has left.
  writes->clear();
  staged_ = {};
  call_.ForgetTables();
  call_.answer->Start(Pace::kAtOnce, nullptr);
  budget_ = budget;
  const size_t end = count() - (call_.request.atomic ? 0 : 1);
  size_t i = 0;
  while (i < end && RunStatement(i)) ++i;
  budget_ = nullptr;
  bool ran = i == end;
  if (ran) {
    committing_ = call_.session.transaction->id;
    Result<shard::Command> command = BeginCommit(call_.deps, &call_.session);
    ran = command.ok();
    if (ran) *writes = std::move(command->rows);
  }
  // Free the transaction's memory here, not on the writer's thread.
  call_.session.transaction.End();
  return ran;
}

bool RequestRun::TryAtOnce(uint64_t units, std::function<void()> run_elsewhere) {
  if (!ParseShortTransaction()) return false;
  WorkMeter budget(nullptr, units, ErrorCode::kNeedsPool);
  call_.queued_micros = call_.started_micros;
  shard::Command command;
  const bool inserts = OnlyInserts() && PrepareInserts(&budget, &command.rows);
  if (!inserts && !RunToCommit(&budget, &command.rows)) {
    call_.ForgetTables();
    return false;
  }
  // After a refusal, running the statements one by one finds the faulty one and its message.
  if (inserts) run_elsewhere_ = std::move(run_elsewhere);
  call_.Commit(std::move(command),
               [self = shared_from_this()] { self->EndAtOnce(self->call_.committed.status); });
  return true;
}

void RequestRun::EndAtOnce(const Status& outcome) {
  // A failure of the server itself would happen on a worker too, so it is not retried.
  const bool refused =
      !outcome.ok() && !IsOurFault(outcome.code()) && outcome.code() != ErrorCode::kUnavailable;
  if (refused && run_elsewhere_) {
    call_.ForgetTables();
    return run_elsewhere_();
  }
  const Result<Report> committed = EndCommit(&call_.session, committing_, outcome);
  const size_t last = count() - 1;
  if (!committed.ok()) return Fail(committed.status(), !call_.request.atomic, last);
  if (!call_.request.atomic) call_.answer->Message(*committed, call_.session.caller.user);
  CountAsCommitted();
  Finish();
}

void RequestRun::Finish() {
  for (size_t k = 0; k < changed_.size(); ++k) {
    if (changed_[k] == 0) continue;
    call_.answer->Changed(static_cast<query::DmlKind>(k), changed_[k], call_.session.caller.actor);
  }
  call_.End();
}

bool RequestRun::ParseAll() {
  const SqlRequest& request = call_.request;
  const auto refuse = [this](const Status& status) {
    call_.Fail(status, false, 1, call_.request.sql);
    return false;
  };
  const Result<std::vector<std::string_view>>& texts = call_.Texts();
  if (!texts.ok()) return refuse(texts.status());
  if (count() > 1 && request.has_params) {
    return refuse(
        {ErrorCode::kParamsWithBatch, "Parameters not supported with multi-statement batches"});
  }
  std::optional<std::pair<size_t, Status>>
      unsupported;  // the first one; syntax errors go before it
  for (size_t i = 0; i < count(); ++i) {
    const std::string_view text = TextOf(i);
    Result<sql::Statement> statement = ParseOne(text, /*must_be_short=*/false);
    if (!statement.ok()) return refuse(statement.status());
    if (request.has_params && request.dialect != sql::Dialect::kPostgres &&
        !TraitsOf(*statement).takes_parameters) {
      return refuse(
          {ErrorCode::kParameterBinding, "Parameters not supported for DDL and admin statements"});
    }
    if (const auto* s = std::get_if<sql::Unsupported>(&statement->body); s && !unsupported) {
      unsupported.emplace(i, NotImplemented(fmt::format("{} is not supported yet", s->what)));
    }
    if (i == 0 || statement->offset + text.size() <= kKeptBatchBytes) {
      statements_.push_back(statement.Take());
    }
  }
  if (unsupported) Fail(unsupported->second, true, unsupported->first);
  return !unsupported;
}

Result<sql::Statement> RequestRun::ParseOne(std::string_view text, bool must_be_short) {
  const auto offset = static_cast<size_t>(text.data() - call_.request.sql.data());
  std::unique_lock long_text(call_.deps.workers->long_texts, std::defer_lock);
  if (text.size() > Workers::kLongText) long_text.lock();
  Result<sql::Statement> statement = call_.Parse(text, must_be_short, &syntax_memory_);
  if (long_text.owns_lock()) ReturnFreeHeap();
  if (!statement.ok()) return Status(statement.status()).Shifted(offset);
  statement->offset = offset;
  const sql::StatementVariant& body = statement->body;
  reads_ = reads_ && std::holds_alternative<sql::SelectPtr>(body);
  controls_transaction_ = controls_transaction_ || std::holds_alternative<sql::Begin>(body) ||
                          std::holds_alternative<sql::Commit>(body) ||
                          std::holds_alternative<sql::Rollback>(body);
  return statement;
}

Status RequestRun::EnterTransaction() {
  const SqlRequest& request = call_.request;
  if (request.atomic && (request.begins_transaction || !request.transaction.empty())) {
    return InvalidOperation("a request of a transaction over several requests cannot be atomic");
  }
  KDB_RETURN_IF_ERROR(call_.AttachTransaction());
  // One statement is atomic by itself.
  const bool atomic = request.atomic && count() > 1;
  if (atomic && controls_transaction_) {
    return InvalidOperation("an atomic request has no BEGIN, COMMIT or ROLLBACK of its own");
  }
  return atomic ? BeginTransaction(call_.deps, &call_.session, false).status() : Status();
}

Status RequestRun::LeaveTransaction() {
  const TransactionLease& transaction = call_.session.transaction;
  if (!transaction) return {};
  if (call_.request.atomic) {
    KDB_RETURN_IF_ERROR(CommitTransaction(call_.deps, &call_.session, *call_.stop).status());
  } else if (!transaction->lasting) {
    call_.session.transaction.End();
    return ExecutionError(
        "Request completed with an open explicit transaction; rolled back automatically",
        Reason::kActiveTransaction);
  }
  CountAsCommitted();
  return {};
}

void RequestRun::CountAsCommitted() {
  for (size_t k = 0; k < changed_.size(); ++k) changed_[k] += std::exchange(staged_[k], 0);
}

Status CheckAccount(auth::Users* users, const SqlRequest& request) {
  return users->CheckStillAdmits(request.user, request.role, request.oldest_access);
}

bool RequestRun::RunStatement(size_t i) {
  if (i < statements_.size()) return RunParsed(i, statements_[i]);
  const Result<sql::Statement> statement = ParseOne(TextOf(i), /*must_be_short=*/false);
  if (!statement.ok()) Fail(statement.status(), true, i);
  return statement.ok() && RunParsed(i, *statement);
}

bool RequestRun::RunParsed(size_t i, const sql::Statement& statement) {
  const bool single = count() == 1;
  if (i > 0) WorkerPool::AwaitShare();
  if (Status bad = CheckAccount(call_.deps.users, call_.request); !bad.ok()) {
    Fail(bad, true, i);
    return false;
  }
  // Only a request that reads ends when its client leaves: writes are carried out.
  call_.Limit(i == 0 ? call_.limited_since() : call_.deps.clock->MonotonicMicros(), reads_);
  StopToken& stop = *call_.stop;
  if (i == 0 && call_.request.begins_transaction &&
      std::holds_alternative<sql::Begin>(statement.body)) {
    call_.session.transaction->read_only = std::get<sql::Begin>(statement.body).read_only;
    if (single) call_.answer->Start(Pace::kTogether, nullptr);
    call_.answer->Message(TransactionStarted(call_.session.transaction->id),
                          call_.session.caller.user);
    return true;  // the request has already begun the transaction
  }
  Scope scope = call_.session.caller;
  if (call_.impersonated) {
    scope = *call_.impersonated;
  } else if (statement.execute_as) {
    auto impersonated = ImpersonatedScope(call_.deps, scope, *statement.execute_as);
    if (!impersonated.ok()) {
      Fail(impersonated.status(), false, i);
      return false;
    }
    scope = std::move(*impersonated);
  }
  if (call_.request.describes) return Describe(statement, scope);
  if (call_.read_only() && !TraitsOf(statement).changes_nothing) {
    Fail(InvalidOperation("a read-only transaction cannot change anything",
                          Reason::kReadOnlyTransaction),
         true, i);
    return false;
  }
  if (single) call_.answer->Start(Pace::kStreamed, reads_ ? &stop : nullptr);
  StatementRows rows(call_.answer.get(), scope.role);
  rows.CountLongRows(call_.long_rows, &call_.request.user);
  StatementRunner runner(call_.deps, &call_.session, budget_);
  if (call_.read_only()) runner.SetReadOnly();
  if (single) runner.BeginWith(call_);  // what is known of its only statement
  bool truncated = false;
  const int64_t begun = call_.deps.clock->MonotonicMicros();
  const Result<StatementResult> result =
      runner.Run(statement, &scope, call_.request.params, rows, &truncated, stop);
  call_.NoteTables(runner.planned(statement), call_.deps.clock->MonotonicMicros() - begun,
                   !result.ok());
  const TransactionLease& open = call_.session.transaction;
  if (single && result.ok() && !call_.cache_key.empty() && !(open && open->ddl != nullptr)) {
    call_.KeepPlan(cache_, std::make_shared<const CachedStatement>(runner.planned(statement)));
  }
  rows.End(scope.user, truncated);
  if (!result.ok()) {
    Fail(Status(result.status()).Shifted(statement.offset), true, i);
    return false;
  }
  if (std::holds_alternative<sql::UseNamespace>(statement.body)) call_.session.caller.ns = scope.ns;
  if (result->kind == StatementResult::Kind::kMessage) {
    call_.answer->Message(result->report, scope.user);
  } else if (result->kind == StatementResult::Kind::kChanged && single) {
    call_.answer->Changed(result->changed, result->count, scope.user);
    return true;
  }
  Count(statement, *result);
  return true;
}

bool RequestRun::Describe(const sql::Statement& statement, const Scope& scope) {
  call_.answer->Start(Pace::kTogether, nullptr);
  Result<Description> description =
      DescribeStatement(call_.deps, &call_.session, statement, scope, call_.request, *call_.stop);
  if (!description.ok()) {
    Fail(Status(description.status()).Shifted(statement.offset), true, 0);
    return false;
  }
  call_.answer->Takes(std::move(description->parameters));
  if (!description->columns.empty()) (void)call_.answer->Begin(description->columns);
  return true;
}

void RequestRun::Count(const sql::Statement& statement, const StatementResult& result) {
  if (result.kind == StatementResult::Kind::kChanged) {
    Counts& counts = call_.session.transaction ? staged_ : changed_;
    counts[static_cast<size_t>(result.changed)] += result.count;
  } else if (std::holds_alternative<sql::Commit>(statement.body)) {
    CountAsCommitted();
    savepoints_.clear();
  } else if (std::holds_alternative<sql::Rollback>(statement.body)) {
    staged_ = {};
    savepoints_.clear();
  } else if (const auto* set = std::get_if<sql::SetSavepoint>(&statement.body)) {
    savepoints_.emplace_back(set->name, staged_);
  } else if (const auto* back = std::get_if<sql::RollbackTo>(&statement.body)) {
    const auto found = std::find_if(savepoints_.rbegin(), savepoints_.rend(),
                                    [&](const auto& s) { return s.first == back->name; });
    staged_ = found == savepoints_.rend() ? Counts{} : found->second;
    savepoints_.erase(found.base(), savepoints_.end());
  } else if (const auto* release = std::get_if<sql::ReleaseSavepoint>(&statement.body)) {
    const auto found = std::find_if(savepoints_.rbegin(), savepoints_.rend(),
                                    [&](const auto& s) { return s.first == release->name; });
    if (found != savepoints_.rend()) savepoints_.erase(found.base() - 1, savepoints_.end());
  }
}

void RequestRun::Fail(const Status& status, bool running, size_t i) {
  if (budget_ != nullptr) return;  // a worker finds the same error again, and reports it
  call_.Fail(status, running, i + 1, i < statements_.size() ? statements_[i].text : TextOf(i));
}

}  // namespace kalamdb::engine
