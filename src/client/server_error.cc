#include "client/server_error.h"

#include <fmt/format.h>

#include <charconv>

#include "base/characters.h"
#include "base/error_words.h"
#include "client/json.h"
#include "client/text.h"

namespace kalamdb::client {
namespace json = boost::json;
namespace {

constexpr size_t kMaxQuotedBody = 500;

// error.code, or error itself on the routes that have no envelope.
std::string CodeInBody(std::string_view body) {
  const Result<json::value> document = ParseJson(body);
  if (!document.ok() || !document->is_object()) return {};
  const json::object& root = document->get_object();
  const json::object* const error = ObjectMember(root, "error");
  return std::string(error != nullptr ? StringMember(*error, "code") : StringMember(root, "error"));
}

}  // namespace

std::string ErrorText(std::string_view body) {
  const Result<json::value> document = ParseJson(body);
  if (document.ok() && document->is_object()) {
    const json::object& root = document->get_object();
    if (const json::object* error = ObjectMember(root, "error")) {
      if (const auto message = StringMember(*error, "message"); !message.empty())
        return std::string(message);
    }
    for (const char* name : {"message", "error"}) {
      if (const auto text = StringMember(root, name); !text.empty()) return std::string(text);
    }
  }
  std::string text(CutAtCharacter(body, kMaxQuotedBody));
  for (char& c : text) {
    if (static_cast<unsigned char>(c) < ' ' || c == 0x7f) c = ' ';
  }
  const std::string_view trimmed = Trim(text);
  return trimmed.empty() ? "empty answer" : std::string(trimmed);
}

size_t TakeStatementNumber(std::string_view* message) {
  constexpr std::string_view kStatement = "Statement ";
  constexpr std::string_view kFailed = " failed: ";
  if (!message->starts_with(kStatement)) return 0;
  size_t number = 0;
  const char* const end = message->data() + message->size();
  const std::string_view rest(std::from_chars(message->data() + kStatement.size(), end, number).ptr,
                              end);
  if (number == 0 || !rest.starts_with(kFailed)) return 0;
  *message = rest.substr(kFailed.size());
  return number;
}

Reason ReasonOf(std::string_view code, std::string_view message) {
  if (code == "FORWARD_FAILED") return Reason::kNoLeader;
  TakeStatementNumber(&message);
  if (message.starts_with(error_words::kUnknownTable)) return Reason::kUndefinedTable;
  if (message.starts_with(error_words::kNotImplemented)) return Reason::kUnsupportedSyntax;
  const bool too_much = message.starts_with(error_words::kBodyTooLarge) ||
                        message.contains(error_words::kTooManyWrites) ||
                        message.contains(error_words::kNeverFits);
  return too_much ? Reason::kTooMuchAtOnce : Reason::kNone;
}

Reason ReasonOf(std::string_view body) { return ReasonOf(CodeInBody(body), ErrorText(body)); }

Status ServerError(ErrorCode code, int http_status, std::string_view body) {
  const std::string text = ErrorText(body);
  return {code, fmt::format("Server error ({}): {}", http_status, text),
          ReasonOf(CodeInBody(body), text)};
}

bool CameTooSoon(std::string_view body) {
  // The routes for logins have a code in place of the limit's name.
  return ErrorText(body).contains(error_words::kRateLimit) || CodeInBody(body) == "rate_limited";
}

}  // namespace kalamdb::client
