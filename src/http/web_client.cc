#include "http/web_client.h"

#include <fmt/format.h>

#include "http/curl_library.h"

namespace kalamdb {
namespace {

struct Body {
  std::string text;
  size_t most_bytes;
  bool too_long = false;

  // libcurl's callback: any other value than `size` ends the transfer.
  static size_t Take(char* data, size_t, size_t size, void* self) {
    auto* body = static_cast<Body*>(self);
    body->too_long = body->text.size() + size > body->most_bytes;
    if (body->too_long) return 0;
    try {
      body->text.append(data, size);
    } catch (const std::exception&) {
      return 0;
    }
    return size;
  }
};

// libcurl's header callback: any other value than `size` ends the transfer.
size_t CountHeader(char*, size_t, size_t size, void* sum) {
  return (*static_cast<size_t*>(sum) += size) > kMostAnswerHeaderBytes ? 0 : size;
}

// libcurl's progress callback: any result other than 0 ends the transfer.
int OnProgress(void* stopping, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
  return static_cast<const std::atomic<bool>*>(stopping)->load() ? 1 : 0;
}

}  // namespace

std::string WithoutUserInfo(std::string_view url) {
  const size_t scheme = url.find("://");
  const size_t begin = scheme == std::string_view::npos ? 0 : scheme + 3;
  const size_t at =
      url.rfind('@');  // the last: an unescaped one in a password must not show the rest
  if (at == std::string_view::npos || at < begin) return std::string(url);
  return fmt::format("{}{}", url.substr(0, begin), url.substr(at + 1));
}

Result<WebAnswer> Ask(const WebRequest& request) {
  KDB_ASSIGN_OR_RETURN(const std::shared_ptr<const CurlLibrary> curl, CurlLibrary::Load());
  const std::unique_ptr<CURL, decltype(curl->easy_cleanup)> handle(curl->easy_init(),
                                                                   curl->easy_cleanup);
  if (handle == nullptr) return LimitExceeded("no memory for a request");
  const auto set = [&](CURLoption option, auto value) {
    curl->easy_setopt(handle.get(), option, value);
  };
  Body body{{}, request.most_bytes};
  char reason[CURL_ERROR_SIZE] = "";
  set(CURLOPT_URL, request.url.c_str());
  set(CURLOPT_PROTOCOLS_STR, "http,https");
  set(CURLOPT_NOSIGNAL, 1L);
  set(CURLOPT_ERRORBUFFER, reason);
  set(CURLOPT_TIMEOUT_MS, static_cast<long>(request.timeout_millis));
  set(CURLOPT_WRITEFUNCTION, &Body::Take);
  set(CURLOPT_WRITEDATA, &body);
  size_t header_bytes = 0;
  set(CURLOPT_HEADERFUNCTION, &CountHeader);
  set(CURLOPT_HEADERDATA, &header_bytes);
  if (request.stopping != nullptr) {
    set(CURLOPT_NOPROGRESS, 0L);
    set(CURLOPT_XFERINFOFUNCTION, &OnProgress);
    set(CURLOPT_XFERINFODATA, request.stopping);
  }
  using Headers = std::unique_ptr<curl_slist, decltype(curl->slist_free_all)>;
  Headers headers(nullptr, curl->slist_free_all);
  if (!request.content_type.empty()) {
    headers =
        Headers(curl->slist_append(nullptr, ("Content-Type: " + request.content_type).c_str()),
                curl->slist_free_all);
    set(CURLOPT_HTTPHEADER, headers.get());
    set(CURLOPT_POSTFIELDS, request.body.data());
    set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(request.body.size()));
  }
  const CURLcode done = curl->easy_perform(handle.get());
  if (done != CURLE_OK) {
    const std::string why = body.too_long       ? "the answer is too long"
                            : reason[0] != '\0' ? reason
                                                : curl->easy_strerror(done);
    return Status(ErrorCode::kUnavailable,
                  fmt::format("{}: {}", WithoutUserInfo(request.url), why));
  }
  WebAnswer answer;
  long status = 0;
  const char* type = nullptr;
  curl->easy_getinfo(handle.get(), CURLINFO_RESPONSE_CODE, &status);
  curl->easy_getinfo(handle.get(), CURLINFO_CONTENT_TYPE, &type);
  answer.status = static_cast<int>(status);
  if (type != nullptr) answer.content_type = type;
  answer.body = std::move(body.text);
  return answer;
}

}  // namespace kalamdb
