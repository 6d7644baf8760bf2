#include "postgres/errors.h"

#include <fmt/format.h>

#include "base/characters.h"
#include "base/json_text.h"
#include "base/withheld_errors.h"
#include "engine/answer.h"
#include "postgres/messages.h"

namespace kalamdb::postgres {

namespace {

// Empty: the class of the error decides.
std::string_view StateOfReason(Reason reason) {
  switch (reason) {
    case Reason::kUnsupportedSyntax:
    case Reason::kStalePlan:
      return kNotSupported;
    case Reason::kUndefinedFunction:
      return "42883";
    case Reason::kGrouping:
      return "42803";
    case Reason::kPositionNotInSelectList:
      return "42P10";
    case Reason::kAmbiguousColumn:
      return "42702";
    case Reason::kUndefinedColumn:
      return "42703";
    case Reason::kUndefinedTable:
      return "42P01";
    case Reason::kUndefinedNamespace:
      return "3F000";
    case Reason::kUndefinedParameter:
      return "42P02";
    case Reason::kUndefinedSavepoint:
      return "3B001";
    case Reason::kUndefinedStatement:
      return "26000";
    case Reason::kUndefinedCursor:
      return "34000";
    case Reason::kDuplicateStatement:
      return "42P05";
    case Reason::kDuplicateCursor:
      return "42P03";
    case Reason::kDuplicateNamespace:
      return "42P06";
    case Reason::kDependentObjects:
      return "2BP01";
    case Reason::kUniqueViolation:
      return "23505";
    case Reason::kForeignKeyViolation:
      return "23503";
    case Reason::kCheckViolation:
      return "23514";
    case Reason::kNotNullViolation:
      return "23502";
    case Reason::kValueTooLong:
      return "22001";
    case Reason::kGeneratedAlways:
      return "428C9";
    case Reason::kSequenceExhausted:
      return "2200H";
    case Reason::kDivisionByZero:
      return "22012";
    case Reason::kOutOfRange:
    case Reason::kNumericOverflow:
      return "22003";
    case Reason::kPowerArgument:
      return "2201F";
    case Reason::kLogarithmArgument:
      return "2201E";
    case Reason::kTimeOutOfRange:
    case Reason::kTimeFieldOutOfRange:
      return "22008";
    case Reason::kTimeFormat:
      return "22007";
    case Reason::kUndefinedTimeZone:
    case Reason::kRegexOption:
    case Reason::kFieldPosition:
      return "22023";
    case Reason::kInvalidText:
    case Reason::kMalformedArray:
    case Reason::kVectorText:
      return "22P02";
    case Reason::kInvalidRegex:
      return "2201B";
    case Reason::kTsQuerySyntax:
    case Reason::kTsVectorSyntax:
      return "42601";
    case Reason::kIndexValueTooLong:
    case Reason::kRowTooExpensive:
    case Reason::kTsVectorTooLong:
      return "54000";
    case Reason::kUndefinedLanguage:
      return "42704";
    case Reason::kCardinality:
      return "21000";
    case Reason::kReadOnlyTransaction:
      return "25006";
    case Reason::kActiveTransaction:
      return kTransactionOpen;
    case Reason::kTransactionExpired:
      return "25P03";
    case Reason::kNone:
    case Reason::kAccountChanged:
    case Reason::kNothingStored:
    case Reason::kNameRefused:
    case Reason::kVectorDimensions:
    case Reason::kVectorSearchArguments:
    case Reason::kPageOfSegments:
    case Reason::kNoLeader:
    case Reason::kTooMuchAtOnce:
    case Reason::kReported:
    case Reason::kOutputLost:
    case Reason::kQueryMemory:
      break;
  }
  return {};
}

}  // namespace

Status SessionsHoldTooMuch() {
  return {ErrorCode::kTooMany,
          "sessions hold too much memory in cursors, prepared statements and messages "
          "(postgres.max_session_memory_bytes)"};
}

std::string_view SqlStateOf(const Status& status) {
  if (const std::string_view state = StateOfReason(status.reason()); !state.empty()) return state;
  switch (status.code()) {
    case ErrorCode::kInvalidSql:
    case ErrorCode::kBatchParse:
    case ErrorCode::kEmptySql:
      return "42601";
    case ErrorCode::kInvalidInput:
      return kProtocolViolation;
    case ErrorCode::kInvalidParameter:
      return "22P02";
    case ErrorCode::kParameterBinding:
    case ErrorCode::kParamsWithBatch:
      return "42P02";
    case ErrorCode::kPermissionDenied:
    case ErrorCode::kUnauthorized:
      return "42501";
    case ErrorCode::kAlreadyExists:
      return "42P07";
    case ErrorCode::kConstraintViolation:
      return "23000";
    case ErrorCode::kConflict:
    case ErrorCode::kIdempotentConflict:
    case ErrorCode::kRetry:
      return "40001";
    case ErrorCode::kNotFound:
      return "42704";
    case ErrorCode::kTableNotFound:
      return "42P01";
    case ErrorCode::kColumnNotFound:
      return "42703";
    case ErrorCode::kSystemColumn:
      return "42939";
    case ErrorCode::kInvalidOperation:
    case ErrorCode::kInvalidSchemaEvolution:
      return "55000";
    case ErrorCode::kExecution:
      return "22000";
    case ErrorCode::kLimit:
      return "54000";
    case ErrorCode::kTimeout:
      return kCancelled;
    case ErrorCode::kNotImplemented:
      return kNotSupported;
    case ErrorCode::kTooMany:
      return "53400";
    case ErrorCode::kUnavailable:
      return "53000";
    case ErrorCode::kStorage:
      return "58030";
    case ErrorCode::kOutcomeUnknown:
      return "08007";
    default:
      return "XX000";
  }
}

void AppendError(std::string* out, const ErrorFields& fields) {
  const bool error = fields.severity == "ERROR" || fields.severity == "FATAL";
  const std::string text = ToValidUtf8(CutAtCharacter(fields.message, engine::kLongestErrorText));
  MessageWriter message(out, error ? 'E' : 'N');
  message.Byte('S').Text(fields.severity).Byte('V').Text(fields.severity);
  message.Byte('C').Text(fields.state).Byte('M').Text(text);
  if (!fields.routine.empty()) message.Byte('R').Text(fields.routine);
  if (!fields.hint.empty()) message.Byte('H').Text(fields.hint);
  if (fields.position != 0) message.Byte('P').Text(std::to_string(fields.position));
  if (const Violation* const v = fields.violation) {
    for (const auto& [code, value] : {std::pair{'D', &v->detail},
                                      {'s', &v->ns},
                                      {'t', &v->table},
                                      {'c', &v->column},
                                      {'n', &v->constraint}}) {
      if (!value->empty())
        message.Byte(code).Text(CutAtCharacter(*value, engine::kLongestErrorText));
    }
  }
  message.Byte('\0');
}

void AppendError(std::string* out, const Status& status, Role reader, std::string_view sql,
                 size_t before) {
  ErrorFields fields;
  std::string worded;
  fields.state = SqlStateOf(status);
  // Drivers that read this name prepare their statement anew.
  if (status.reason() == Reason::kStalePlan) fields.routine = "RevalidateCachedQuery";
  fields.message = WithheldAs(status, reader);
  if (fields.message.empty()) {
    fields.message = status.message();
    fields.violation = status.violation();
    if (status.code() == ErrorCode::kTableNotFound) {
      worded = fmt::format("relation \"{}\" does not exist", status.message());
      fields.message = worded;
    }
    const int64_t position = status.position();
    if (!sql.empty() && position >= 0 && position <= static_cast<int64_t>(sql.size())) {
      fields.position = before + CountCharacters(sql.substr(0, static_cast<size_t>(position))) + 1;
    }
  }
  AppendError(out, fields);
}

}  // namespace kalamdb::postgres
