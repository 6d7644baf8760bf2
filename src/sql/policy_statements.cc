// CREATE POLICY name ON [ns.]t [AS PERMISSIVE] [FOR command] [TO roles] [USING (...)] [WITH CHECK
// (...)], ALTER POLICY and DROP POLICY.
#include <fmt/format.h>

#include <array>

#include "sql/names.h"
#include "sql/own_statements.h"

namespace kalamdb::sql {
namespace {

// The name of the policy and, behind ON, of its table.
Status ParseNames(TokenCursor* cursor, std::string* name, TableName* table) {
  Result<std::string> policy = cursor->Name("a policy name");
  if (!policy.ok()) return policy.status();
  *name = std::move(*policy);
  if (Status bad = cursor->Expect("ON"); !bad.ok()) return bad;
  Result<TableName> on = cursor->Table();
  if (!on.ok()) return on.status();
  *table = std::move(*on);
  return Status::Ok();
}

// The text between a pair of parentheses.
Result<std::string> Condition(TokenCursor* cursor) {
  if (!cursor->IsSymbol('(')) return cursor->Expected("(");
  const size_t open = cursor->position();
  if (!cursor->SkipParentheses()) return cursor->Expected(")");
  KDB_ASSIGN_OR_RETURN(std::string text, cursor->StoredBetween(open + 1, cursor->position() - 1));
  if (text.empty()) return InvalidSql("A policy needs a condition between its parentheses");
  return text;
}

Status ParseConditions(TokenCursor* cursor, CreatePolicy* policy) {
  if (cursor->Accept("USING")) {
    Result<std::string> text = Condition(cursor);
    if (!text.ok()) return text.status();
    policy->using_text = std::move(*text);
  }
  if (cursor->AcceptAll({"WITH", "CHECK"})) {
    Result<std::string> text = Condition(cursor);
    if (!text.ok()) return text.status();
    policy->check_text = std::move(*text);
  }
  return Status::Ok();
}

Status ParseRoles(TokenCursor* cursor, CreatePolicy* policy) {
  policy->for_users = policy->for_services = false;
  const auto role = [&]() -> Status {
    const Result<std::string> read = cursor->Name("a role");  // a dump quotes "user"
    const std::string name = read.ok() ? FoldCase(*read) : "";
    if (name == "public") {
      policy->for_users = policy->for_services = true;
    } else if (name == "user") {
      policy->for_users = true;
    } else if (name == "service") {
      policy->for_services = true;
    } else {
      return InvalidSql("A policy is TO PUBLIC, user or service: the roles that are subject to it");
    }
    return {};
  };
  return cursor->List(role);
}

// What the command needs and does not take.
Status CheckConditions(const CreatePolicy& policy) {
  const bool has_using = !policy.using_text.empty(), has_check = !policy.check_text.empty();
  switch (policy.command) {
    case PolicyCommand::kSelect:
    case PolicyCommand::kDelete:
      if (has_check) return InvalidSql("WITH CHECK cannot be applied to SELECT or DELETE");
      break;
    case PolicyCommand::kInsert:
      if (has_using) return InvalidSql("only WITH CHECK expression allowed for INSERT");
      if (!has_check) return InvalidSql("A policy FOR INSERT needs WITH CHECK (...)");
      return Status::Ok();
    default:
      break;
  }
  return has_using ? Status::Ok() : InvalidSql("A policy needs USING (...)");
}

}  // namespace

Result<StatementVariant> ParseCreatePolicy(TokenCursor cursor) {
  static constexpr std::array<std::pair<std::string_view, PolicyCommand>, 5> kCommands = {{
      {"ALL", PolicyCommand::kAll},
      {"SELECT", PolicyCommand::kSelect},
      {"INSERT", PolicyCommand::kInsert},
      {"UPDATE", PolicyCommand::kUpdate},
      {"DELETE", PolicyCommand::kDelete},
  }};
  CreatePolicy policy;
  if (Status bad = ParseNames(&cursor, &policy.name, &policy.table); !bad.ok()) return bad;
  if (cursor.Accept("AS") && !cursor.Accept("PERMISSIVE")) {
    return NotImplemented("Policies are PERMISSIVE: what one of them allows is allowed");
  }
  if (cursor.Accept("FOR")) {
    const auto* command = std::find_if(kCommands.begin(), kCommands.end(),
                                       [&](const auto& c) { return cursor.Accept(c.first); });
    if (command == kCommands.end()) {
      return cursor.Expected("ALL, SELECT, INSERT, UPDATE or DELETE");
    }
    policy.command = command->second;
  }
  if (cursor.Accept("TO")) {
    if (Status bad = ParseRoles(&cursor, &policy); !bad.ok()) return bad;
  }
  if (Status bad = ParseConditions(&cursor, &policy); !bad.ok()) return bad;
  if (Status bad = cursor.ExpectEnd(); !bad.ok()) return bad;
  if (Status bad = CheckConditions(policy); !bad.ok()) return bad;
  return StatementVariant(std::move(policy));
}

Result<StatementVariant> ParseAlterPolicy(TokenCursor cursor) {
  AlterPolicy alter;
  if (Status bad = ParseNames(&cursor, &alter.name, &alter.table); !bad.ok()) return bad;
  if (cursor.AcceptAll({"RENAME", "TO"})) {
    Result<std::string> name = cursor.Name("a policy name");
    if (!name.ok()) return name.status();
    alter.new_name = std::move(*name);
  } else {
    CreatePolicy conditions;
    if (Status bad = ParseConditions(&cursor, &conditions); !bad.ok()) return bad;
    if (conditions.using_text.empty() && conditions.check_text.empty()) {
      return cursor.Expected("RENAME TO, USING or WITH CHECK");
    }
    alter.using_text = std::move(conditions.using_text);
    alter.check_text = std::move(conditions.check_text);
  }
  if (Status bad = cursor.ExpectEnd(); !bad.ok()) return bad;
  return StatementVariant(std::move(alter));
}

Result<StatementVariant> ParseDropPolicy(TokenCursor cursor) {
  DropPolicy drop;
  Result<bool> if_exists = cursor.AcceptIfExists();
  if (!if_exists.ok()) return if_exists.status();
  drop.if_exists = *if_exists;
  if (Status bad = ParseNames(&cursor, &drop.name, &drop.table); !bad.ok()) return bad;
  if (Status bad = cursor.ExpectEnd(); !bad.ok()) return bad;
  return StatementVariant(std::move(drop));
}

}  // namespace kalamdb::sql
