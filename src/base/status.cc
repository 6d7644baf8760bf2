#include "base/status.h"

namespace kalamdb {

Status::Status(ErrorCode code, std::string_view message) {
  if (code != ErrorCode::kOk) rep_ = new Rep{code, std::string(message)};
}

Status::Rep* Status::Copy(const Rep& rep) { return new Rep(rep); }

void Status::Free(Rep* rep) noexcept { delete rep; }

Status InvalidSql(std::string_view m) { return {ErrorCode::kInvalidSql, m}; }
Status InvalidOperation(std::string_view m) { return {ErrorCode::kInvalidOperation, m}; }
Status NotFound(std::string_view m) { return {ErrorCode::kNotFound, m}; }
Status AlreadyExists(std::string_view m) { return {ErrorCode::kAlreadyExists, m}; }
Status ExecutionError(std::string_view m) { return {ErrorCode::kExecution, m}; }
Status LimitExceeded(std::string_view m) { return {ErrorCode::kLimit, m}; }
Status PermissionDenied(std::string_view m) { return {ErrorCode::kPermissionDenied, m}; }
Status Unauthorized(std::string_view m) { return {ErrorCode::kUnauthorized, m}; }
Status NotImplemented(std::string_view m) { return {ErrorCode::kNotImplemented, m}; }
Status Corruption(std::string_view m) { return {ErrorCode::kCorruption, m}; }
Status InternalError(std::string_view m) { return {ErrorCode::kInternal, m}; }
Status StorageError(std::string_view m) { return {ErrorCode::kStorage, m}; }
Status NeedsAnalytics(std::string_view m) { return {ErrorCode::kNeedsAnalytics, m}; }

}  // namespace kalamdb
