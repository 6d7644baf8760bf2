#include "base/status.h"

namespace kalamdb {

Status::Status(ErrorCode code, std::string_view message, Reason reason) {
  if (code != ErrorCode::kOk) rep_ = new Rep{code, reason, std::string(message)};
}

Status Status::Prefixed(std::string_view prefix) const {
  Status longer = *this;
  if (!ok()) longer.rep_->message.insert(0, prefix);
  return longer;
}

Status Status::As(ErrorCode code) && {
  if (!ok()) rep_->code = code;
  return std::move(*this);
}

Status Status::About(Violation violation) && {
  if (!ok()) rep_->violation = std::make_shared<const Violation>(std::move(violation));
  return std::move(*this);
}

Status::Rep* Status::Copy(const Rep& rep) { return new Rep(rep); }

void Status::Free(Rep* rep) noexcept { delete rep; }

Status InvalidSql(std::string_view m, Reason r) { return {ErrorCode::kInvalidSql, m, r}; }
Status InvalidOperation(std::string_view m, Reason r) {
  return {ErrorCode::kInvalidOperation, m, r};
}
Status NotFound(std::string_view m, Reason r) { return {ErrorCode::kNotFound, m, r}; }
Status AlreadyExists(std::string_view m, Reason r) { return {ErrorCode::kAlreadyExists, m, r}; }
Status ExecutionError(std::string_view m, Reason r) { return {ErrorCode::kExecution, m, r}; }
Status LimitExceeded(std::string_view m, Reason r) { return {ErrorCode::kLimit, m, r}; }
Status PermissionDenied(std::string_view m) { return {ErrorCode::kPermissionDenied, m}; }
Status Unauthorized(std::string_view m) { return {ErrorCode::kUnauthorized, m}; }
Status NotImplemented(std::string_view m) { return {ErrorCode::kNotImplemented, m}; }
Status Corruption(std::string_view m) { return {ErrorCode::kCorruption, m}; }
Status InternalError(std::string_view m) { return {ErrorCode::kInternal, m}; }
Status StorageError(std::string_view m) { return {ErrorCode::kStorage, m}; }
Status NeedsAnalytics(std::string_view m) { return {ErrorCode::kNeedsAnalytics, m}; }
Status ResultWithoutValue() { return InternalError("a result has neither a value nor an error"); }

Status NotEnoughMemory() { return {ErrorCode::kUnavailable, "not enough memory; retry"}; }

}  // namespace kalamdb
