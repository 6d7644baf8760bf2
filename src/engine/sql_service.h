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
  // auth::User::oldest_access when the request was admitted. If it is empty, the value at the
  // first statement counts.
  std::optional<uint32_t> oldest_access;
  std::string client_ip;
  sql::Dialect dialect = sql::Dialect::kKalam;
  std::shared_ptr<const Translator> translator;  // may be null
  bool read_only = false;                        // statements that change anything are refused
  uint32_t timeout_millis = 0;  // of a statement, if the server allows more; 0: none
  // Monotonic, of a request that has already waited for a worker to read it: its time limit runs from
  // then. 0: it has not.
  int64_t arrived_micros = 0;

  // The table under whose id the files of its form are kept. 0: it has no files.
  TableId upload_table = 0;

  // All of its statements take effect, or none. Each alone does by itself.
  bool atomic = false;
  // It belongs to a transaction over several requests: begins one, or goes on with the one of this
  // id.
  bool begins_transaction = false;
  std::string transaction;

  // Its statement is not run, but described: Answer::Takes, and Begin if it gives rows.
  bool describes = false;
  // Types that the client has declared for the first parameters; kNull: not said.
  std::vector<DataType> declared;
};

// Fails if the account was dropped, got another role or was logged out everywhere since the request
// was admitted. A batch or an upload may take long, so they ask repeatedly. `oldest_access` starts as
// that of the request; if it is empty, this call sets it.
Status CheckAccount(auth::Users* users, const SqlRequest& request,
                    std::optional<uint32_t>* oldest_access);

class SqlService {
 public:
  virtual ~SqlService() = default;
  // I/O threads. Never blocks.
  virtual void Execute(SqlRequest&& request, AnswerPtr answer) = 0;
};

}  // namespace kalamdb::engine
