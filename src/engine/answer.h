// The output of the engine: the results of a request as rows, counts, messages and errors with
// codes. Each implementation decides what its client sees of them.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "base/stop_token.h"
#include "binder/context.h"
#include "dml/dml.h"
#include "engine/encoded_columns.h"
#include "query/report.h"

namespace kalamdb::engine {

// Why a request ends without its results.
struct Failure {
  Status status;          // its position counts from the beginning of `request`
  bool running = false;   // true: statement `number` has run; false: nothing has run yet
  size_t number = 1;      // from 1
  std::string_view text;  // of that statement
  std::string_view request;
  bool after_commit = false;  // an earlier statement of the request may have taken effect
};

// Facts about the request as a whole.
struct Ending {
  double took_millis = 0;
  std::string_view transaction;  // the id of the transaction that stays open; empty: none
};

enum class Pace : uint8_t {
  kAtOnce,  // on a thread that must not wait: rows are refused with kNeedsWorker once they are many
  kCommitted,  // the same, but the rows are known to be few, and can no longer be refused
  kStreamed,   // rows are sent as they are produced, and Row waits for the client
  kTogether    // nothing is sent before End, however large the answer is; End waits for the client
};

// The largest answer with Pace::kAtOnce: about 500 rows.
inline constexpr size_t kAtOnceBytes = 128 << 10;

// An error may quote what the client has sent. Its texts are cut at so many bytes.
inline constexpr size_t kLongestErrorText = 4096;

// For one thread at a time. If it is destroyed without End or Fail, the client is told that its
// request was dropped.
//
// Results come one after the other, each as Begin, Row ..., EndRows, or as Changed or Message.
class Answer : public query::ResultSink {
 public:
  // Starts or restarts the answer, and discards what was written so far. Not allowed once rows have
  // been sent. `stop`, which may be null, ends the waiting of kStreamed.
  virtual void Start(Pace pace, StopToken* stop) = 0;
  // Fails if Begin would refuse these columns. A write with RETURNING asks before it takes effect.
  [[nodiscard]] virtual Status Accepts(const std::vector<query::ResultColumn>& /*columns*/) const {
    return {};
  }
  // As Begin, for a plan that will run again.
  virtual Status BeginCached(EncodedColumns* cached) { return Begin(cached->columns()); }
  virtual void EndRows(std::string_view as_user, bool truncated) = 0;
  virtual void Changed(query::DmlKind kind, uint64_t rows, std::string_view as_user) = 0;
  virtual void Message(const query::Report& report, std::string_view as_user) = 0;
  // For a request with SqlRequest::describes: one type for each parameter.
  virtual void Takes(std::vector<DataType> /*parameters*/) {}

  // The most bytes that the wire makes of one byte of a binary value, and of one control character.
  struct Growth {
    size_t binary = 1, control = 1;
  };
  [[nodiscard]] virtual Growth growth() const { return {}; }

  // Runs `rest` on the I/O thread that the request came from, or here if there is none. The commit
  // thread calls it, so that no write waits while the answer to another is made.
  virtual void Resume(std::function<void()> rest) { rest(); }

  // Call exactly one of these two, once.
  virtual void End(const Ending& ending) = 0;
  virtual void Fail(const Failure& failure, const Ending& ending) = 0;

  // Set when nobody waits for the answer any more; null if that cannot be known. The flag lives as
  // long as this object.
  [[nodiscard]] virtual const std::atomic<bool>* gone() const { return nullptr; }
};
using AnswerPtr = std::shared_ptr<Answer>;

}  // namespace kalamdb::engine
