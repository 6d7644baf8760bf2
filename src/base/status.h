// Errors are values. A Status is either OK or a class of error with a message for the client.
//
// The class decides the wire code, the HTTP status (src/server/error_reply.h) and whether ordinary
// users may see the message (src/base/withheld_errors.h); the message is the text without its class
// prefix.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/reason.h"

namespace kalamdb {

enum class ErrorCode : unsigned char {
  kOk = 0,
  // --- the request as such
  kInvalidInput,      // body, multipart form or EXECUTE AS USER wrapper malformed
  kInvalidSql,        // the text is no statement that we know
  kBatchParse,        // the batch cannot be split into statements
  kEmptySql,          // nothing left after splitting
  kInvalidParameter,  // a parameter value of a kind that cannot be bound
  kParamsWithBatch,   // parameters and more than one statement
  kParameterBinding,  // placeholder without a value, too many or too large parameters
  // --- rights
  kPermissionDenied,
  kUnauthorized,
  // --- catalog and rows
  kAlreadyExists,  // also primary key violations
  kInvalidOperation,
  kConstraintViolation,
  kConflict,  // somebody else changed the row first
  kIdempotentConflict,
  kNotFound,       // anything but a table
  kTableNotFound,  // always hidden from ordinary users
  kColumnNotFound,
  kSystemColumn,
  kInvalidSchemaEvolution,
  // --- running
  kExecution,  // evaluation failed: overflow, bad cast, division by zero
  kLimit,      // it would take more work or memory than one statement may have
  kTimeout,
  kNotImplemented,
  kTooMany,      // this account has as much as it may have at a time
  kUnavailable,  // shutting down, queue full
  kStorage,
  kOutcomeUnknown,  // the disk failed in the middle of a commit: what was written may come back
  kCorruption,
  kInternal,
  // --- the caller tries again. A client sees only kRetry, as a conflict, when attempts run out
  kRetry,           // what the work relied on has changed, or is not ready yet: begin it again
  kPostponed,       // the commit thread runs the command again later; no sender sees this
  kDecideOutside,   // the writer cannot decide this command: decide it first, and submit it again
  kNeedsAnalytics,  // the row engine cannot answer this; the analytical engine can
  kNeedsWorker,     // too slow or too large for this thread: run it again on a worker
};
// How many codes there are. kNeedsWorker has to stay the last one.
inline constexpr size_t kErrorCodes = static_cast<size_t>(ErrorCode::kNeedsWorker) + 1;

// Whether the error is the server's fault, so that the operator needs to know.
constexpr bool IsOurFault(ErrorCode code) {
  return code == ErrorCode::kStorage || code == ErrorCode::kOutcomeUnknown ||
         code == ErrorCode::kCorruption || code == ErrorCode::kInternal;
}

// Whether the same work may succeed later. Such an error says nothing about the input, so a caller
// must not take it for "no" or "not there".
constexpr bool IsTransient(ErrorCode code) {
  return code == ErrorCode::kUnavailable || code == ErrorCode::kRetry ||
         code == ErrorCode::kStorage || code == ErrorCode::kOutcomeUnknown;
}

// Which constraint a row has violated, for programs that must not read messages. Empty: not known.
struct Violation {
  std::string ns = {}, table = {}, constraint = {};
  std::string column = {};               // for NOT NULL
  std::string detail = {};               // the key that exists already, in PostgreSQL's words
  uint32_t referred = 0, referring = 0;  // ids of tables, if rows still refer to a key that goes
};

class [[nodiscard]] Status {
 public:
  Status() = default;
  // The code that makes, copies and frees an error is not inline: nearly every function has an
  // error path, and seldom takes it.
  [[gnu::cold]] Status(ErrorCode code, std::string_view message, Reason reason = Reason::kNone);
  Status(const Status& other) : rep_(other.rep_ ? Copy(*other.rep_) : nullptr) {}
  Status& operator=(const Status& other) { return *this = Status(other); }
  Status(Status&& other) noexcept : rep_(other.rep_) { other.rep_ = nullptr; }
  Status& operator=(Status&& other) noexcept {
    Status taken(std::move(other));
    std::swap(rep_, taken.rep_);
    return *this;
  }
  ~Status() {
    if (rep_ != nullptr) Free(rep_);
  }

  static Status Ok() { return {}; }

  [[nodiscard]] bool ok() const { return rep_ == nullptr; }
  [[nodiscard]] ErrorCode code() const { return rep_ ? rep_->code : ErrorCode::kOk; }
  [[nodiscard]] Reason reason() const { return rep_ ? rep_->reason : Reason::kNone; }
  [[nodiscard]] std::string_view message() const {
    return rep_ ? std::string_view(rep_->message) : std::string_view();
  }

  // The same error, with `prefix` before its message.
  [[nodiscard, gnu::cold]] Status Prefixed(std::string_view prefix) const;

  // The same error in another class.
  [[nodiscard, gnu::cold]] Status As(ErrorCode code) &&;
  // The same error, with the constraint that it is about.
  [[nodiscard, gnu::cold]] Status About(Violation violation) &&;
  // Null: the error is about no constraint.
  [[nodiscard]] const Violation* violation() const {
    return rep_ ? rep_->violation.get() : nullptr;
  }

  // The byte offset of the error in the input text; -1 if it is unknown.
  [[nodiscard]] int64_t position() const { return rep_ ? rep_->position : -1; }
  // Sets the position of the error, unless it already has one. A negative `position` is ignored.
  [[nodiscard]] Status At(int64_t position) && {
    if (rep_ && rep_->position < 0 && position >= 0) rep_->position = position;
    return std::move(*this);
  }
  // Adds `offset` to the position, for a text that has this many more bytes in front.
  [[nodiscard]] Status Shifted(size_t offset) && {
    if (rep_ && rep_->position >= 0) rep_->position += static_cast<int64_t>(offset);
    return std::move(*this);
  }

 private:
  struct Rep {
    ErrorCode code;
    Reason reason;
    std::string message;
    int64_t position = -1;
    std::shared_ptr<const Violation> violation = {};
  };
  [[gnu::cold]] static Rep* Copy(const Rep& rep);
  [[gnu::cold]] static void Free(Rep* rep) noexcept;

  Rep* rep_ = nullptr;  // owned
};

[[gnu::cold]] Status ResultWithoutValue();

// A value or the Status that says why there is none. An OK status becomes kInternal, so that no
// caller takes a missing value for success.
template <typename T>
class [[nodiscard]] Result {
 public:
  Result(T value) : value_(std::move(value)) {}         // NOLINT: implicit by design
  Result(Status status) : status_(std::move(status)) {  // NOLINT
    if (status_.ok()) [[unlikely]]
      status_ = ResultWithoutValue();
  }
  [[nodiscard]] bool ok() const { return value_.has_value(); }
  [[nodiscard]] const Status& status() const { return status_; }
  [[nodiscard]] ErrorCode code() const { return ok() ? ErrorCode::kOk : status_.code(); }
  T& operator*() { return *value_; }
  const T& operator*() const { return *value_; }
  T* operator->() { return &*value_; }
  const T* operator->() const { return &*value_; }
  T&& Take() { return std::move(*value_); }
  // The result with the position of its error, as Status::At.
  [[nodiscard]] Result At(int64_t position) && {
    if (!ok()) status_ = std::move(status_).At(position);
    return std::move(*this);
  }

 private:
  std::optional<T> value_;
  Status status_;
};

[[gnu::cold]] Status InvalidSql(std::string_view message, Reason reason = Reason::kNone);
[[gnu::cold]] Status InvalidOperation(std::string_view message, Reason reason = Reason::kNone);
[[gnu::cold]] Status NotFound(std::string_view message, Reason reason = Reason::kNone);
[[gnu::cold]] Status AlreadyExists(std::string_view message, Reason reason = Reason::kNone);
[[gnu::cold]] Status ExecutionError(std::string_view message, Reason reason = Reason::kNone);
[[gnu::cold]] Status LimitExceeded(std::string_view message, Reason reason = Reason::kNone);
[[gnu::cold]] Status PermissionDenied(std::string_view message);
[[gnu::cold]] Status Unauthorized(std::string_view message);
[[gnu::cold]] Status NotImplemented(std::string_view message);
[[gnu::cold]] Status Corruption(std::string_view message);
[[gnu::cold]] Status InternalError(std::string_view message);
[[gnu::cold]] Status StorageError(std::string_view message);
[[gnu::cold]] Status NeedsAnalytics(std::string_view message);
// An allocation has failed: kUnavailable.
[[gnu::cold]] Status NotEnoughMemory();

#define KDB_CONCAT_(a, b) a##b
#define KDB_CONCAT(a, b) KDB_CONCAT_(a, b)
// Returns from the enclosing function when `expr` (a Status) is an error.
#define KDB_RETURN_IF_ERROR(expr)                                       \
  do {                                                                  \
    if (::kalamdb::Status kdb_s_ = (expr); !kdb_s_.ok()) return kdb_s_; \
  } while (0)
// KDB_ASSIGN_OR_RETURN(auto x, SomeResult());
#define KDB_ASSIGN_OR_RETURN(decl, expr) \
  KDB_ASSIGN_OR_RETURN_(KDB_CONCAT(kdb_r_, __LINE__), decl, expr)
#define KDB_ASSIGN_OR_RETURN_(tmp, decl, expr) \
  auto tmp = (expr);                           \
  if (!tmp.ok()) return tmp.status();          \
  decl = std::move(*tmp)

}  // namespace kalamdb
