#include "server/error_reply.h"

#include <fmt/format.h>

#include "base/characters.h"
#include "base/error_words.h"
#include "base/json_text.h"
#include "base/withheld_errors.h"
#include "engine/answer.h"
#include "sql/lexer.h"
#include "sql/redact.h"

namespace kalamdb::server {

namespace {

struct ErrorClass {
  int http_status;
  std::string_view code;
  std::string_view prefix;
};

ErrorClass ClassOf(ErrorCode code) {
  constexpr std::string_view kExecution = "SQL_EXECUTION_ERROR";
  constexpr std::string_view kUnknownTable = "Table not found: ";
  static_assert(kUnknownTable.starts_with(error_words::kUnknownTable));
  switch (code) {
    case ErrorCode::kInvalidInput:
      return {400, "INVALID_INPUT", ""};
    case ErrorCode::kInvalidSql:
      return {400, "INVALID_SQL", "Invalid SQL: "};
    case ErrorCode::kBatchParse:
      return {400, "BATCH_PARSE_ERROR", ""};
    case ErrorCode::kEmptySql:
      return {400, "EMPTY_SQL", ""};
    case ErrorCode::kInvalidParameter:
      return {400, "INVALID_PARAMETER", ""};
    case ErrorCode::kParamsWithBatch:
      return {400, "PARAMS_WITH_BATCH", ""};
    case ErrorCode::kParameterBinding:
      return {400, kExecution, ""};
    case ErrorCode::kPermissionDenied:
      return {403, "PERMISSION_DENIED", "Permission denied: "};
    case ErrorCode::kUnauthorized:
      return {403, "PERMISSION_DENIED", "Unauthorized: "};
    case ErrorCode::kAlreadyExists:
      return {400, kExecution, "Already exists: "};
    case ErrorCode::kInvalidOperation:
      return {400, kExecution, "Invalid operation: "};
    case ErrorCode::kConstraintViolation:
      return {400, kExecution, "Constraint violation: "};
    case ErrorCode::kConflict:
      return {400, kExecution, "Conflict: "};
    case ErrorCode::kIdempotentConflict:
      return {400, kExecution, "Idempotent conflict: "};
    case ErrorCode::kNotFound:
      return {400, kExecution, "Not found: "};
    case ErrorCode::kTableNotFound:
      return {400, kExecution, kUnknownTable};
    case ErrorCode::kColumnNotFound:
      return {400, kExecution, "Invalid operation: Schema error: "};
    case ErrorCode::kSystemColumn:
      return {400, kExecution, "System column violation: "};
    case ErrorCode::kInvalidSchemaEvolution:
      return {400, kExecution, "Invalid schema evolution: "};
    case ErrorCode::kExecution:
      return {400, kExecution, "Execution error: "};
    case ErrorCode::kLimit:
      return {400, kExecution, "Execution error: "};
    case ErrorCode::kTimeout:
      return {400, kExecution, "Timeout: "};
    case ErrorCode::kNotImplemented:
      return {400, kExecution, error_words::kNotImplemented};
    case ErrorCode::kRetry:
      return {400, kExecution, "Conflict: "};
    case ErrorCode::kTooMany:
      return {429, "RATE_LIMIT_EXCEEDED", ""};
    case ErrorCode::kUnavailable:
      return {503, "INTERNAL_ERROR", "Server busy: "};
    case ErrorCode::kOutcomeUnknown:
      return {500, "OUTCOME_UNKNOWN", "Outcome unknown: "};
    case ErrorCode::kStorage:
      return {503, "INTERNAL_ERROR", "Storage error: "};
    default:
      return {500, "INTERNAL_ERROR", "Internal error: "};
  }
}

// "line 2, column 8", or nothing.
std::string Place(const Status& status, std::string_view request_text) {
  const int64_t position = status.position();
  if (position < 0 || position > static_cast<int64_t>(request_text.size())) return {};
  const sql::TextPosition at = sql::PositionOf(request_text, static_cast<size_t>(position));
  return fmt::format("line {}, column {}", at.line, at.column);
}

}  // namespace

ErrorReply TokenErrorReply(auth::AuthFailure failure) {
  using auth::AuthFailure;
  switch (failure) {
    case AuthFailure::kMissing:
      return {401, "MISSING_AUTHORIZATION", "Authentication required", {}};
    case AuthFailure::kExpired:
      return {401, "TOKEN_EXPIRED", "Invalid credentials", {}};
    case AuthFailure::kIssuerGone:
      return {
          503, "AUTHENTICATION_ERROR", "The issuer of the token cannot be asked; try again", {}};
    case AuthFailure::kBackend:
      return {500, "AUTHENTICATION_ERROR", "Authentication failed", {}};
    default:
      return {401, "INVALID_CREDENTIALS", "Invalid credentials", {}};
  }
}

ErrorReply MakeErrorReply(const engine::Failure& failure, Role role) {
  const Status& status = failure.status;
  const ErrorClass c = ClassOf(status.code());
  // Nothing has run, so the client may get a new token and send the request again.
  if (status.reason() == Reason::kAccountChanged && !failure.running)
    return TokenErrorReply(auth::AuthFailure::kInvalid);
  ErrorReply reply;
  reply.http_status = c.http_status;
  reply.code = c.code;
  // These two invite a retry, which would repeat the statements that are committed.
  if (failure.after_commit && (c.http_status == 429 || c.http_status == 503)) {
    const ErrorClass failed = ClassOf(ErrorCode::kExecution);
    reply.http_status = failed.http_status;
    reply.code = failed.code;
  }
  if (const std::string_view instead = WithheldAs(status, role); !instead.empty()) {
    reply.message = instead;
    return reply;  // without a place: that would tell which name is unknown
  }
  reply.details = Place(status, failure.request);
  if (failure.running) {
    reply.message = fmt::format("Statement {} failed: ", failure.number);
    reply.message += c.prefix;
    if (IsAdmin(role)) {
      if (!reply.details.empty()) reply.details += ": ";
      reply.details += sql::RedactSecrets(failure.text);
    }
  } else if (status.code() == ErrorCode::kUnauthorized) {
    reply.message = c.prefix;
  }
  if (status.reason() == Reason::kUndefinedParameter) reply.message += "Parameter binding error: ";
  reply.message += status.message();
  return reply;
}

void AppendTook(std::string* out, double millis) {
  if (millis < 0) millis = 0;
  const auto micros = static_cast<int64_t>(millis * 1000 + 0.5);
  AppendInteger(out, micros / 1000);
  const int64_t rest = micros % 1000;
  const char fraction[] = {'.', static_cast<char>('0' + rest / 100),
                           static_cast<char>('0' + rest / 10 % 10),
                           static_cast<char>('0' + rest % 10)};
  out->append(fraction, sizeof fraction);
}

void AppendErrorObject(std::string* out, const ErrorReply& reply) {
  out->append("\"error\":{\"code\":\"");
  out->append(reply.code);
  out->append("\",\"message\":");
  AppendJsonString(out, CutAtCharacter(reply.message, engine::kLongestErrorText));
  if (!reply.details.empty()) {
    out->append(",\"details\":");
    AppendJsonString(out, CutAtCharacter(reply.details, engine::kLongestErrorText));
  }
  out->push_back('}');
}

Response ErrorResponse(const ErrorReply& reply, double took_millis) {
  std::string body = "{\"status\":\"error\",\"results\":[],\"took\":";
  AppendTook(&body, took_millis);
  body.push_back(',');
  AppendErrorObject(&body, reply);
  body.push_back('}');
  return Response::Json(reply.http_status, std::move(body));
}

Response ErrorResponse(Status status, Role role) {
  engine::Failure failure;
  failure.status = std::move(status);
  return ErrorResponse(MakeErrorReply(failure, role), 0);
}

}  // namespace kalamdb::server
