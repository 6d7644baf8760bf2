#include "engine/request_run.h"

#include <fmt/format.h>

#include <optional>
#include <utility>

#include "engine/change_counts.h"
#include "engine/describe.h"
#include "engine/statement_runner.h"
#include "engine/transaction_statements.h"
#include "sql/parser.h"

namespace kalamdb::engine {

namespace {

// A batch keeps the trees of its first so many bytes. A tree takes up to 350 times its text.
constexpr size_t kKeptBatchBytes = 2 << 10;

class RequestRun {
 public:
  explicit RequestRun(Call* call) : call_(*call) {}
  // Answers the call.
  void Run();

 private:
  [[nodiscard]] size_t count() const { return call_.Texts()->size(); }  // of statements
  // Where these return false, the request has failed and is answered.
  //
  // Parses all statements, so that none runs when one is wrong.
  bool ParseAll();
  bool RunNumber(size_t i);
  bool RunParsed(size_t i, const sql::Statement& statement);
  // Between two statements: lets others use the worker. kTimeout: the batch could not give way to
  // them for as long as one statement may take.
  Status AwaitTurn();
  [[nodiscard]] uint64_t limit_seconds() const {
    return call_.deps.config->execution.handler_timeout_seconds;
  }
  [[nodiscard]] bool ExceedsLimit(int64_t micros) const {
    return limit_seconds() > 0 && micros > static_cast<int64_t>(limit_seconds()) * 1'000'000;
  }
  // Apply the request's transaction options, before its first statement and after its last.
  Status EnterTransaction();
  Status LeaveTransaction();
  // Each of these two writes the result of a statement into the answer.
  Status RunAndAnswer(const StatementSteps& steps, const sql::Statement& statement);
  Status DescribeAndAnswer(const StatementSteps& steps, const sql::Statement& statement);

  Call& call_;
  MemoryClaim syntax_memory_{call_.deps.sources.syntax_memory};  // of the largest statement
  // The first statements of the batch. The others are parsed again when their turn comes.
  std::vector<sql::Statement> statements_;
  bool controls_transaction_ = false;      // one of them is BEGIN, COMMIT or ROLLBACK
  bool reads_ = true;                      // its only effect is its answer
  ChangeCounts counts_;                    // of a batch
  std::optional<int64_t> blocking_since_;  // other accounts wait, and cannot have this worker
};

void RequestRun::Run() {
  const int64_t now = call_.deps.clock->MonotonicMicros();
  call_.waited_micros = now - call_.queued_micros;
  if (ExceedsLimit(now - call_.limited_since())) {
    // The client has given up by now, and running the statement would only add to the load.
    return call_.Refuse(
        Status(ErrorCode::kUnavailable, fmt::format("the statement waited for its turn longer than "
                                                    "execution.handler_timeout_seconds ({}); retry",
                                                    limit_seconds())));
  }
  if (system::RunningStatements* running = call_.deps.running; running != nullptr) {
    call_.listed = running->Begin(call_.request.user, call_.session.caller.ns, call_.request.sql);
  }
  if (!ParseAll()) return;
  if (count() == 1) call_.kind = TraitsOf(statements_[0]).kind;
  if (Status bad = EnterTransaction(); !bad.ok()) return call_.Refuse(bad);
  if (count() > 1) call_.answer->Start(Pace::kTogether, nullptr);
  for (size_t i = 0; i < count(); ++i) {
    if (!RunNumber(i)) return;
  }
  if (Status bad = LeaveTransaction(); !bad.ok())
    return call_.FailAt(count() - 1, bad, /*running=*/false);
  counts_.WriteTo(call_.answer.get(), call_.request.user);
  call_.End();
}

bool RequestRun::ParseAll() {
  const SqlRequest& request = call_.request;
  const auto refuse = [this](size_t i, const Status& status) {
    call_.FailAt(i, status, /*running=*/false);
    return false;
  };
  const Result<std::vector<std::string_view>>& texts = call_.Texts();
  if (!texts.ok()) return refuse(0, texts.status());
  if (count() > 1 && request.has_params) {
    return refuse(
        0, {ErrorCode::kParamsWithBatch, "Parameters not supported with multi-statement batches"});
  }
  // The first unsupported statement. It is reported only if no statement has a syntax error.
  std::optional<std::pair<size_t, Status>> unsupported;
  for (size_t i = 0; i < count(); ++i) {
    call_.current = static_cast<uint32_t>(i);
    Result<sql::Statement> statement = call_.Parse(i, /*must_be_short=*/false, &syntax_memory_);
    if (!statement.ok()) return refuse(i, statement.status());
    const StatementTraits traits = TraitsOf(*statement);
    if (request.has_params && RulesOf(request.dialect).restricts_parameters &&
        !traits.takes_parameters) {
      return refuse(i, sql::TakesNoParameters());
    }
    reads_ = reads_ && traits.kind == StatementKind::kSelect;
    controls_transaction_ = controls_transaction_ || traits.controls_transaction;
    if (const auto* s = std::get_if<sql::Unsupported>(&statement->body); s && !unsupported) {
      unsupported.emplace(i, NotImplemented(fmt::format("{} is not supported yet", s->what)));
    }
    if (i == 0 || statement->offset + (*texts)[i].size() <= kKeptBatchBytes) {
      statements_.push_back(statement.Take());
    }
  }
  if (unsupported) call_.FailAt(unsupported->first, unsupported->second);
  return !unsupported;
}

Status RequestRun::EnterTransaction() {
  const SqlRequest& request = call_.request;
  if (request.atomic && (request.begins_transaction || !request.transaction.empty())) {
    return InvalidOperation("a request of a transaction over several requests cannot be atomic");
  }
  KDB_RETURN_IF_ERROR(call_.AttachTransaction());
  if (request.atomic && controls_transaction_) {
    return InvalidOperation("an atomic request has no BEGIN, COMMIT or ROLLBACK of its own");
  }
  // One statement is atomic by itself, but ACK means more in a transaction.
  const bool atomic =
      request.atomic && (count() > 1 || std::holds_alternative<sql::Ack>(statements_[0].body));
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
  counts_.KeepStaged();
  return {};
}

bool RequestRun::RunNumber(size_t i) {
  call_.current = static_cast<uint32_t>(i);
  if (i < statements_.size()) return RunParsed(i, statements_[i]);
  const Result<sql::Statement> statement = call_.Parse(i, /*must_be_short=*/false, &syntax_memory_);
  if (!statement.ok()) call_.FailAt(i, statement.status());
  return statement.ok() && RunParsed(i, *statement);
}

Status RequestRun::AwaitTurn() {
  workers::WorkerPool::AwaitShare();
  if (workers::WorkerPool::TakeTurns()) {
    blocking_since_.reset();
    return {};
  }
  const int64_t now = call_.deps.clock->MonotonicMicros();
  if (!blocking_since_) blocking_since_ = now;
  if (!ExceedsLimit(now - *blocking_since_)) return {};
  return {ErrorCode::kTimeout,
          fmt::format("the batch kept other accounts waiting longer than "
                      "execution.handler_timeout_seconds ({}); send its statements one by one",
                      limit_seconds())};
}

bool RequestRun::RunParsed(size_t i, const sql::Statement& statement) {
  Session& session = call_.session;
  if (Status late = i == 0 ? Status() : AwaitTurn(); !late.ok()) {
    call_.FailAt(i, late);
    return false;
  }
  // The account may have changed while the request waited or ran.
  if (Status bad = CheckAccount(call_.deps.users, call_.request); !bad.ok()) {
    call_.FailAt(i, bad, /*running=*/i > 0);
    return false;
  }
  // Only a request that reads ends when its client leaves: writes are carried out.
  call_.Limit(i == 0 ? call_.limited_since() : call_.deps.clock->MonotonicMicros(), reads_);
  const auto* const begin = std::get_if<sql::Begin>(&statement.body);
  if (i == 0 && begin != nullptr && call_.request.begins_transaction) {
    session.transaction->read_only = begin->read_only;
    if (count() == 1) call_.answer->Start(Pace::kTogether, nullptr);
    call_.answer->Message(TransactionStarted(session.transaction->id), session.caller.user);
    return true;  // the request has already begun the transaction
  }
  if (!call_.RunAs(statement.execute_as, i)) return false;
  WorkMeter work(&*call_.stop);
  const StatementSteps steps(call_.deps, &session, call_.request.params, &work);
  const Status status = call_.request.describes() ? DescribeAndAnswer(steps, statement)
                                                  : RunAndAnswer(steps, statement);
  session.impersonated = nullptr;
  if (!status.ok()) {
    call_.FailAt(i, status);
    return false;
  }
  const bool writes =
      !TraitsOf(statement).changes_nothing || std::holds_alternative<sql::Commit>(statement.body);
  call_.has_committed |= writes && !session.transaction;
  return true;
}

Status RequestRun::RunAndAnswer(const StatementSteps& steps, const sql::Statement& statement) {
  const bool single = count() == 1;
  const Scope& scope = steps.scope();
  if (single) call_.answer->Start(Pace::kStreamed, reads_ ? &*call_.stop : nullptr);
  StatementRows rows(call_.answer.get(), scope.role);
  rows.CountLongRows(call_.long_rows, &call_.request.user);
  Findings findings = call_.findings;
  const int64_t begun = call_.deps.clock->MonotonicMicros();
  const Result<StatementResult> result = RunStatement(steps, statement, &findings, rows);
  if (findings.changed_engine) call_.KeepNoPlan();
  const TransactionLease& transaction = call_.session.transaction;
  if (findings.plan != nullptr) {
    call_.NoteTables(*findings.plan, call_.deps.clock->MonotonicMicros() - begun, !result.ok());
    // Other requests do not see the tables of a transaction.
    const bool shareable = single && result.ok() && !(transaction && transaction->ddl != nullptr);
    if (shareable && call_.WantsPlan(findings.plan->traits)) call_.KeepPlan(*findings.plan);
  }
  rows.End(scope.user);
  KDB_RETURN_IF_ERROR(result.status());
  if (const auto* report = std::get_if<Report>(&*result))
    call_.answer->Message(*report, scope.user);
  if (!single) {
    counts_.Add(statement, *result, static_cast<bool>(transaction));
  } else if (const auto* changed = std::get_if<RowsChanged>(&*result)) {
    call_.answer->Changed(changed->kind, changed->count, scope.user);
  }
  return {};
}

Status RequestRun::DescribeAndAnswer(const StatementSteps& steps, const sql::Statement& statement) {
  call_.answer->Start(Pace::kTogether, nullptr);
  KDB_ASSIGN_OR_RETURN(Description description, DescribeStatement(steps, statement));
  call_.answer->Takes(std::move(description.parameters));
  if (!description.columns.empty()) (void)call_.answer->Begin(description.columns);
  return {};
}

}  // namespace

void RunOnWorker(const CallPtr& call) {
  call->session.taken_values.StartOver();
  call->queued_micros = call->deps.clock->MonotonicMicros();
  if (!call->HasRoom(call->queued_micros, MemoryGuard::Room::kEnough)) return;
  workers::Workers& workers = *call->deps.workers;
  workers::WorkerPool& pool = IsAdmin(call->request.role) ? workers.admin : workers.statements;
  workers::Job job;
  job.account = call->request.user;
  job.run = [call] { call->Guard([&] { RequestRun(call.get()).Run(); }); };
  job.bytes = call->request.sql.size() + sizeof(Call);
  for (const Value& param : call->request.params) {
    job.bytes += sizeof(Value) + (param.datum().has_bytes() ? param.datum().text().size() : 0);
  }
  job.what = call->request.sql;
  switch (pool.Submit(std::move(job))) {
    case workers::WorkerPool::Admission::kTaken:
      break;
    case workers::WorkerPool::Admission::kAccountFull:
      call->Refuse({ErrorCode::kTooMany,
                    "Too many statements of this account are waiting. Please slow down."});
      break;
    case workers::WorkerPool::Admission::kFull:
      call->Refuse({ErrorCode::kUnavailable, "too many statements are waiting; retry"});
  }
}

}  // namespace kalamdb::engine
