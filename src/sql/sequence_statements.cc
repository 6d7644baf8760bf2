// CREATE, ALTER and DROP SEQUENCE, and the options that an IDENTITY shares with them.

#include "base/whole_number.h"
#include "sql/column_spec.h"
#include "sql/own_statements.h"

namespace kalamdb::sql {
namespace {

Status ParseSigned(TokenCursor* cursor, std::optional<int64_t>* number) {
  std::string text = cursor->AcceptSymbol('-') ? "-" : "";
  text += cursor->Text(cursor->Peek());
  *number = ParseWhole<int64_t>(text);
  if (!*number) return cursor->Expected("a whole number of 64 bits");
  cursor->Skip();
  return {};
}

Status ParseSequenceOption(TokenCursor* cursor, bool of_identity, SequenceOptions* options) {
  if (cursor->Accept("START")) {
    cursor->Accept("WITH");
    return ParseSigned(cursor, &options->start);
  }
  if (cursor->Accept("INCREMENT")) {
    cursor->Accept("BY");
    return ParseSigned(cursor, &options->increment);
  }
  if (cursor->Accept("RESTART")) {
    options->restart.given = true;
    const bool has_number = cursor->Accept("WITH") || cursor->IsSymbol('-') ||
                            cursor->Peek().kind == TokenKind::kNumber;
    return has_number ? ParseSigned(cursor, &options->restart.value) : Status();
  }
  for (const auto& [word, bound] :
       {std::pair("MINVALUE", &options->min), std::pair("MAXVALUE", &options->max)}) {
    const bool none = cursor->AcceptAll({"NO", word});
    if (!none && !cursor->Accept(word)) continue;
    *bound = {true, std::nullopt};
    return none ? Status() : ParseSigned(cursor, &bound->value);
  }
  // The server decides how many values it reserves, and gives them out in order.
  if (std::optional<int64_t> cache; cursor->Accept("CACHE")) return ParseSigned(cursor, &cache);
  if (cursor->AcceptAll({"NO", "CYCLE"})) return {};
  if (cursor->Is("CYCLE")) return NotImplemented("A sequence with CYCLE is not supported");
  if (of_identity && cursor->AcceptAll({"SEQUENCE", "NAME"})) {
    KDB_ASSIGN_OR_RETURN(options->name, cursor->Table());
    return {};
  }
  if (!of_identity && cursor->Accept("AS")) {
    KDB_ASSIGN_OR_RETURN(const ParsedType type, ParseColumnType(cursor));
    options->type = type.type.kind;
    return {};
  }
  if (!of_identity && cursor->AcceptAll({"OWNED", "BY"})) {
    options->owner.emplace();
    if (cursor->Accept("NONE")) return {};
    KDB_ASSIGN_OR_RETURN(options->owner_column, cursor->ColumnOf(&*options->owner));
    return {};
  }
  return cursor->Expected("an option of a sequence");
}

}  // namespace

Result<SequenceOptions> ParseIdentityOptions(TokenCursor* cursor) {
  SequenceOptions options;
  if (!cursor->AcceptSymbol('(')) return options;
  while (!cursor->AcceptSymbol(')')) {
    KDB_RETURN_IF_ERROR(ParseSequenceOption(cursor, /*of_identity=*/true, &options));
  }
  return options;
}

Result<StatementVariant> ParseCreateSequence(TokenCursor cursor) {
  CreateSequence create;
  KDB_ASSIGN_OR_RETURN(create.if_not_exists, cursor.AcceptIfNotExists());
  KDB_ASSIGN_OR_RETURN(create.name, cursor.Table());
  while (!cursor.AtEnd()) {
    KDB_RETURN_IF_ERROR(ParseSequenceOption(&cursor, /*of_identity=*/false, &create.options));
  }
  return StatementVariant(std::move(create));
}

Result<StatementVariant> ParseAlterSequence(TokenCursor cursor) {
  AlterSequence alter;
  KDB_ASSIGN_OR_RETURN(alter.if_exists, cursor.AcceptIfExists());
  KDB_ASSIGN_OR_RETURN(alter.name, cursor.Table());
  do {
    KDB_RETURN_IF_ERROR(ParseSequenceOption(&cursor, /*of_identity=*/false, &alter.options));
  } while (!cursor.AtEnd());
  return StatementVariant(std::move(alter));
}

Result<StatementVariant> ParseDropSequence(TokenCursor cursor) {
  DropSequence drop;
  KDB_ASSIGN_OR_RETURN(drop.if_exists, cursor.AcceptIfExists());
  KDB_ASSIGN_OR_RETURN(drop.name, cursor.Table());
  drop.cascade = cursor.AcceptCascade();
  KDB_RETURN_IF_ERROR(cursor.ExpectEnd());
  return StatementVariant(std::move(drop));
}

}  // namespace kalamdb::sql
