// Requests in SQL, from the text to the results.
//
// Where a request runs: a single short statement (point read, small scan, INSERT, UPDATE or DELETE
// by key) runs on the I/O thread that it arrived on, its commit finishing asynchronously. So
// does a short transaction. Everything else (other batches, DDL, long scans, the analytical engine)
// runs start to end on a worker thread, where waiting is allowed.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "engine/answer.h"
#include "engine/translator.h"
#include "sql/dialect.h"
#include "types/datum.h"

namespace kalamdb::auth {
class Users;
}

namespace kalamdb::engine {

struct SqlRequest {
  std::string sql;
  std::vector<Value> params;
  bool has_params = false;  // a non-empty array was sent
  std::string ns;           // namespace_id, empty: default
  std::string user;
  Role role = Role::kAnonymous;
  // auth::User::oldest_access when the request was admitted; empty: a logout is not noticed.
  std::optional<uint32_t> oldest_access;
  std::string client_ip;
  sql::Dialect dialect = sql::Dialect::kKalam;
  std::shared_ptr<const Translator> translator;  // may be null
  bool read_only = false;                        // statements that change anything are refused
  uint32_t timeout_millis = 0;  // per statement; only lowers the server's limit; 0: none
  // Monotonic arrival time of a request that has already waited for a worker to read it. Its time
  // limit counts from then. 0: it has not waited.
  int64_t arrived_micros = 0;

  // The table under whose id the files of its form are kept. 0: it has no files.
  TableId upload_table = 0;

  // All statements take effect, or none. A single statement is always atomic.
  bool atomic = false;
  // The request is part of a multi-request transaction: it begins one, or continues the one with
  // this id.
  bool begins_transaction = false;
  std::string transaction;

  enum class Purpose : uint8_t {
    kRun,
    kDescribe,    // Answer::Takes, and Begin if the statement returns rows
    kParameters,  // only Answer::Takes; the statement is not planned
  } purpose = Purpose::kRun;
  [[nodiscard]] bool describes() const { return purpose != Purpose::kRun; }
  // Types that the client has declared for the first parameters; kNull: not declared.
  std::vector<DataType> declared;
};

// A NULL of the kind that the values of such a parameter have.
inline Value NullParameter(const DataType& type) {
  if (type.kind == TypeKind::kBoolean || type.kind == TypeKind::kBytes) {
    return Value(Datum::Null(type.kind));
  }
  if (IsInteger(type.kind)) return Value(Datum::Null(TypeKind::kBigInt));
  if (IsFloating(type.kind)) return Value(Datum::Null(TypeKind::kDouble));
  return Value(Datum::Null(TypeKind::kText));
}

// auth::Users::CheckStillAdmits for the request's account.
Status CheckAccount(auth::Users* users, const SqlRequest& request);

class SqlService {
 public:
  virtual ~SqlService() = default;
  // Any thread. It tries short statements on this thread, and never waits.
  virtual void Execute(SqlRequest&& request, AnswerPtr answer) = 0;
};

}  // namespace kalamdb::engine
