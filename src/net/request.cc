// Views of a request head, and the comparisons that header values need.
#include "net/request.h"

#include "base/ascii.h"

namespace kalamdb::net {

std::string_view MethodName(Method method) {
  constexpr std::string_view kNames[] = {"GET", "POST", "OPTIONS", "HEAD", "OTHER"};
  return kNames[static_cast<size_t>(method)];
}

void RequestHead::Rebase(const char* from, const char* to) {
  ForEachView([&](std::string_view& view) { view = {to + (view.data() - from), view.size()}; });
}

bool StartsWithIgnoreCase(std::string_view text, std::string_view prefix) {
  return text.size() >= prefix.size() && EqualsIgnoreCase(text.substr(0, prefix.size()), prefix);
}

std::string_view TrimBlanks(std::string_view text) {
  while (!text.empty() && (text.front() == ' ' || text.front() == '\t')) text.remove_prefix(1);
  while (!text.empty() && (text.back() == ' ' || text.back() == '\t')) text.remove_suffix(1);
  return text;
}

bool HasFormBody(const RequestHead& head) {
  return StartsWithIgnoreCase(head.value(Header::kContentType), "multipart/form-data");
}

BodyEncoding EncodingOf(const RequestHead& head, std::string_view body) {
  const std::string_view name = TrimBlanks(head.value(Header::kContentEncoding));
  if (body.empty() || name.empty() || EqualsIgnoreCase(name, "identity"))
    return BodyEncoding::kPlain;
  const bool is_gzip = EqualsIgnoreCase(name, "gzip") || EqualsIgnoreCase(name, "x-gzip");
  return is_gzip ? BodyEncoding::kGzip : BodyEncoding::kUnknown;
}

bool HasJsonBody(const RequestHead& head) {
  constexpr std::string_view kSuffix = "+json";
  const std::string_view header = head.value(Header::kContentType);
  const std::string_view type = TrimBlanks(header.substr(0, header.find(';')));
  return EqualsIgnoreCase(type, "application/json") ||
         (type.size() > kSuffix.size() &&
          EqualsIgnoreCase(type.substr(type.size() - kSuffix.size()), kSuffix));
}

bool AcceptsGzip(const RequestHead& head) {
  std::string_view coding = head.value(Header::kAcceptEncoding);
  const size_t at = coding.find("gzip");
  if (at == std::string_view::npos) return false;
  coding = coding.substr(at, coding.find(',', at) - at);
  // A weight of 0 is a refusal.
  const size_t weight = coding.find('=');
  return weight == std::string_view::npos ||
         coding.find_first_of("123456789", weight) != std::string_view::npos;
}

bool ListHasToken(std::string_view list, std::string_view token) {
  while (!list.empty()) {
    const size_t comma = list.find(',');
    if (EqualsIgnoreCase(TrimBlanks(list.substr(0, comma)), token)) return true;
    if (comma == std::string_view::npos) break;
    list.remove_prefix(comma + 1);
  }
  return false;
}

}  // namespace kalamdb::net
