// What exactly went wrong, for errors that code has to tell apart within one ErrorCode. The place
// that makes an error names its reason, so nobody has to read its message.
//
// Most reasons are conditions of the SQL standard. src/postgres/errors.cc gives each its SQLSTATE,
// and src/base/withheld_errors.cc says what an ordinary account is told.
#pragma once

namespace kalamdb {

enum class Reason : unsigned char {
  kNone = 0,
  // --- the text of a statement
  kUnsupportedSyntax,
  kUndefinedFunction,  // also an operator, and arguments that fit no overload
  kGrouping,           // an aggregate, or a column that is not grouped, in the wrong place
  kPositionNotInSelectList,
  kAmbiguousColumn,
  // --- names
  kUndefinedColumn,
  kUndefinedTable,
  kUndefinedNamespace,
  kUndefinedSavepoint,
  kUndefinedStatement,  // a prepared one
  kUndefinedCursor,
  kUndefinedParameter,  // a placeholder without a value
  kDuplicateNamespace,
  kDuplicateStatement,
  kDuplicateCursor,
  kDependentObjects,  // something needs what the statement drops or changes
  // --- constraints
  kUniqueViolation,
  kForeignKeyViolation,
  kCheckViolation,
  kNotNullViolation,
  kValueTooLong,
  kIndexValueTooLong,
  kGeneratedAlways,
  kSequenceExhausted,
  // --- numbers
  kDivisionByZero,
  kOutOfRange,
  kNumericOverflow,  // of a DECIMAL aggregate
  kPowerArgument,
  kLogarithmArgument,
  // --- dates and times
  kTimeOutOfRange,
  kTimeFieldOutOfRange,
  kTimeFormat,
  kUndefinedTimeZone,
  // --- texts
  kInvalidText,  // it does not spell a value of the type
  kMalformedArray,
  kInvalidRegex,
  kRegexOption,
  kFieldPosition,
  // --- search
  kTsQuerySyntax,
  kTsVectorSyntax,
  kTsVectorTooLong,
  kUndefinedLanguage,
  kVectorDimensions,
  kVectorText,
  kVectorSearchArguments,
  // --- running
  kCardinality,  // more than one row where one is expected
  kReadOnlyTransaction,
  kActiveTransaction,
  kTransactionExpired,
  kStalePlan,        // a prepared statement would give other columns than its client was told
  kAccountChanged,   // the token would no longer be accepted
  kNothingStored,    // an object store has refused the request, or never got it
  kNameRefused,      // likewise, because of the name of the object
  kRowTooExpensive,  // for the expression of an index or a route
  kPageOfSegments,   // the row engine declines a run whose LIMIT or OFFSET may exclude rows
  kNoLeader,         // a client has reached a node that reaches no leader
  kTooMuchAtOnce,    // a client may succeed with fewer rows in each statement
  kReported,         // the shell has printed the error already
  kOutputLost,       // the shell could not write an answer
  kQueryMemory,      // the analytical engine has reached its limit
};

}  // namespace kalamdb
