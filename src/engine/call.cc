#include "engine/call.h"

#include <fmt/format.h>

#include <utility>

#include "base/characters.h"
#include "base/withheld_errors.h"
#include "binder/relations.h"
#include "engine/execute_as.h"
#include "engine/explain.h"
#include "engine/transaction_statements.h"
#include "sql/parser.h"
#include "sql/redact.h"
#include "types/datum_codec.h"

namespace kalamdb::engine {
namespace {

// Longer requests, with their parameters, are not planned again for system.slow_statements.
constexpr size_t kPlannedBytes = 16 << 10;

// Bytes that the key of a cached plan usually has beside its text.
constexpr size_t kKeyBesideText = 48;

// The writer knows no roles, so it names the FOREIGN KEY that refuses a delete, and the table that
// a cascade has reached. These names are only for those who may read both tables.
Status WithoutHiddenNames(catalog::Catalog* catalog, const Status& status, Role reader) {
  const Violation* const violation = status.violation();
  if (violation == nullptr || violation->referring == 0) return status;
  for (const TableId id : {violation->referred, violation->referring}) {
    // A table that the reader's own transaction has made is not in this catalog.
    const Result<catalog::TablePtr> table = catalog->FindTableOrNull(id);
    if (table.ok() && (*table == nullptr || query::MayRead(**table, reader))) continue;
    return {status.code(),
            "update or delete violates foreign key constraint of another table: rows refer to it",
            status.reason()};
  }
  return status;
}

}  // namespace

Call::Call(const EngineDeps& d, StatementCache* c, LongRows* l, SqlRequest&& r, AnswerPtr a)
    : deps(d),
      cache(c),
      long_rows(l),
      request(std::move(r)),
      answer(std::move(a)),
      started_micros(d.clock->MonotonicMicros()),
      session(request) {}

bool Call::HasRoom(int64_t now_micros, MemoryGuard::Room least) {
  if (deps.memory_guard == nullptr || deps.memory_guard->Check(now_micros) <= least) return true;
  // The end of a transaction gives memory back.
  if (!request.transaction.empty() && TransactionEndIn(request.sql) != TransactionEnd::kNone)
    return true;
  if (IsAdmin(request.role) && IsRemedy(request.sql)) return true;
  Refuse(MemoryGuard::Refusal());
  return false;
}

const Result<std::vector<std::string_view>>& Call::Texts() {
  if (!texts_) texts_ = sql::SplitBatch(request.sql);
  return *texts_;
}

Result<sql::Statement> Call::Parse(size_t i, bool must_be_short, MemoryClaim* memory) {
  const std::string_view text = (*Texts())[i];
  Translator::Use use = Translator::Use::kAgain;
  Result<sql::Statement> statement = ParseAndTranslate(
      deps, request, text, {request.params, request.declared, must_be_short}, memory, &use);
  if (use == Translator::Use::kOnce) KeepNoPlan();
  if (statement.ok()) statement->offset = static_cast<size_t>(text.data() - request.sql.data());
  return statement;
}

bool Call::Impersonate(const sql::Impersonation& written, size_t i) {
  const auto find_scope = [&]() -> Result<Scope> {
    // A statement is described before its parameters have values, and alike for every target.
    if (request.describes() && written.parameter != 0)
      return ImpersonatedScopeAhead(deps, session.caller, session.caller.actor);
    KDB_ASSIGN_OR_RETURN(const std::string target, TargetOf(written, request.params));
    return ImpersonatedScope(deps, session.caller, target);
  };
  Result<Scope> scope = find_scope();
  if (scope.ok()) {
    session.impersonated = std::make_unique<const Scope>(scope.Take());
  } else {
    FailAt(i, scope.status(), /*running=*/false);
  }
  return scope.ok();
}

CachedStatementPtr Call::FindPlan() {
  cache_key_.reserve(request.sql.size() + kKeyBesideText);
  cache_key_ += static_cast<char>(request.dialect);
  // A role that may not read a table is refused by the planner. With the plan of a higher role it
  // would get another error, and so learn which statements that role has sent.
  cache_key_ += static_cast<char>(request.role);
  AppendVarint(&cache_key_, request.declared.size());
  for (const DataType& type : request.declared) AppendTypeKey(&cache_key_, type);
  StatementCache::AppendKey(&cache_key_, request.sql, request.ns, request.params);
  // Keeps plans that use an older version of a view from being found.
  AppendVarint(&cache_key_, deps.sources.catalog->views_version());
  CachedStatementPtr plan = cache->Find(cache_key_, started_micros);
  if (plan != nullptr) KeepNoPlan();
  return plan;
}

bool Call::WantsPlan(const StatementTraits& traits) const {
  // Texts with their values spelled out seldom come twice.
  return !cache_key_.empty() && (traits.kind != StatementKind::kInsert || request.has_params);
}

CachedStatementPtr Call::KeepPlan(CachedStatement plan) {
  const bool keeps = WantsPlan(plan.traits);
  std::string key = std::exchange(cache_key_, {});
  const std::string_view text = TextOf(0);
  plan.text_offset = static_cast<uint32_t>(text.data() - request.sql.data());
  plan.text_bytes = static_cast<uint32_t>(text.size());
  if (keeps && plan.select && !plan.select->analytical())
    plan.encoded_columns = std::make_shared<EncodedColumns>(plan.select->columns());
  auto shared = std::make_shared<const CachedStatement>(std::move(plan));
  if (keeps) cache->Insert(std::move(key), shared, started_micros);
  return shared;
}

Status Call::AttachTransaction() {
  if (!request.transaction.empty()) {
    KDB_ASSIGN_OR_RETURN(TransactionPtr transaction,
                         deps.transactions->Take(request.transaction, request.user, request.role));
    session.transaction = TransactionLease(deps.transactions, std::move(transaction));
  }
  return request.begins_transaction ? BeginTransaction(deps, &session, true).status() : Status();
}

void Call::DetachTransaction() {
  if (request.transaction.empty()) session.transaction.End();
  session.transaction = {};
}

void Call::Submit(shard::Command&& command) {
  command.sender = shard::SenderOf(session.caller.actor);
  command.done = [this](shard::CommandOutcome outcome) {
    committed = std::move(outcome);
    const AnswerPtr kept = answer;  // the call may be gone before Resume returns
    kept->Resume(std::exchange(after_commit_, nullptr));
  };
  try {
    deps.executor->Submit(std::move(command));
  } catch (...) {
    after_commit_ = nullptr;
    throw;
  }
}

Ending Call::MakeEnding(ErrorCode outcome) {
  if (session.transaction && session.transaction->lasting) {
    open_transaction_ = session.transaction->id;
  }
  session.transaction = {};
  if (listed != nullptr) listed->Leave();
  const int64_t micros = deps.clock->MonotonicMicros() - started_micros;
  if (deps.metrics != nullptr) {
    const bool disk = outcome == ErrorCode::kUnavailable && deps.sources.store != nullptr &&
                      !deps.sources.store->WriteProblem().empty();
    deps.metrics->Record(kind, micros, disk ? ErrorCode::kStorage : outcome);
  }
  if (deps.costs != nullptr) {
    const bool failed = outcome != ErrorCode::kOk;
    const int64_t worked = micros - waited_micros;
    if (queued_micros == 0 && findings.plan != nullptr) NoteTables(*findings.plan, worked, failed);
    deps.costs->Charge(request.user, {1, failed ? 1U : 0U, worked, worked}, table_costs_);
  }
  return {static_cast<double>(micros) / 1000.0, open_transaction_};
}

void Call::End() {
  const Ending ending = MakeEnding(ErrorCode::kOk);
  ReportIfSlow(ending.took_millis);
  answer->End(ending);
}

void Call::NoteTables(const CachedStatement& statement, int64_t micros, bool failed) {
  const size_t first = table_costs_.size();
  const auto note = [&](const catalog::TableInfo& table) {
    for (size_t i = first; i < table_costs_.size(); ++i) {
      if (table_costs_[i].first == table.id) return;
    }
    table_costs_.emplace_back(table.id, system::Cost{1, failed ? 1U : 0U, micros, micros});
  };
  if (statement.dml) {
    note(*statement.dml->table());
  } else {
    statement.select->ForEachTable(note);
  }
}

std::string_view Call::TextOf(size_t i) {
  const std::string_view whole = request.sql;
  // A request whose plan was in the cache has not been split.
  if (!texts_ && findings.plan != nullptr) {
    return whole.substr(findings.plan->text_offset, findings.plan->text_bytes);
  }
  return Texts().ok() ? (*Texts())[i] : whole;
}

void Call::FailAt(size_t i, Status status, bool running) {
  const std::string_view text = TextOf(i);
  const auto offset = static_cast<size_t>(text.data() - request.sql.data());
  Fail(std::move(status).Shifted(offset), running, i + 1, text);
}

void Call::Fail(const Status& status, bool running, size_t number, std::string_view text) {
  if (status.code() == ErrorCode::kUnavailable) {
    // A full disk or an overload refuses every statement for the same reason.
    deps.log->Repeated(LogLevel::kWarn, "sql", "statement of user {} not done: {}", request.user,
                       status.message());
  } else if (IsOurFault(status.code())) {
    deps.log->Error("sql", "statement of user {} failed: {}", request.user, status.message());
  }
  FailTransaction();
  const Ending ending = MakeEnding(status.code());
  // The slowest of all are killed, or run out of time.
  if (running) ReportIfSlow(ending.took_millis);
  const Status shown = WithoutHiddenNames(deps.sources.catalog, status, request.role);
  answer->Fail({shown, running, number, text, request.sql, has_committed}, ending);
}

void Call::FailTransaction() {
  TransactionLease& transaction = session.transaction;
  if (!transaction && !request.transaction.empty())
    (void)AttachTransaction();  // refused before it ran
  if (transaction && transaction->lasting && !request.begins_transaction) {
    transaction->failed = true;
  } else {
    transaction.End();
  }
}

void Call::BreakOff(Status status) {
  if (session.took_effect) {
    deps.log->Error("sql", "an answer for user {} broke off: {}", request.user, status.message());
    status = Status(ErrorCode::kOutcomeUnknown,
                    fmt::format("the request, or a part of it, may have taken effect; its answer "
                                "failed: {}",
                                MessageFor(status, request.role)));
  }
  Fail(status, /*running=*/true, current + 1, "");
}

void Call::Limit(int64_t since, bool for_client) {
  stop.emplace();
  LimitAsStatement(deps, request, &*stop);
  stop->Extend(since - deps.clock->MonotonicMicros());
  if (listed != nullptr) stop->WatchKill(&listed->killed());
  if (for_client || RulesOf(request.dialect).cancels_writes) stop->WatchClient(answer->gone());
}

void Call::ReportIfSlow(double took_millis) const {
  if (took_millis < static_cast<double>(deps.config->logging.slow_query_threshold_ms)) return;
  system::SlowStatement slow;
  slow.ended_millis = deps.clock->WallMillis();
  slow.took_millis = took_millis;
  slow.user = request.user;
  slow.ns = session.caller.ns;
  slow.sql = sql::RedactSecrets(CutAtCharacter(request.sql, system::kShownSqlBytes));
  deps.log->Warn("sql", "slow statement, {:.0f} ms, user {}: {}", took_millis, slow.user, slow.sql);
  if (deps.costs == nullptr) return;
  const uint64_t number = deps.costs->Add(std::move(slow));
  size_t bytes = request.sql.size();
  for (const Value& param : request.params) {
    bytes += param.datum().has_bytes() ? param.datum().text().size() : 0;
  }
  // When everything is slow, planning for the record is not worth the extra work.
  if (bytes > kPlannedBytes || !deps.costs->BeginPlan()) return;
  const bool taken =
      deps.workers->statements.TryRun(request.user, [&d = deps, asked = request, number] {
        std::string plan;
        try {
          plan = sql::RedactSecrets(PlanOf(d, asked));
        } catch (const std::exception&) {
          // Out of memory: the record gets no plan.
        }
        d.costs->EndPlan(number, std::move(plan));
      });
  if (!taken) deps.costs->EndPlan(number, {});
}

}  // namespace kalamdb::engine
