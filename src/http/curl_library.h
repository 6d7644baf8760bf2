// libcurl, opened with dlopen by the code that sends requests. Linking it would add thirty
// libraries and a megabyte to every server.
#pragma once

#define CURL_DISABLE_TYPECHECK
#include <curl/curl.h>

#include <memory>

#include "base/status.h"

namespace kalamdb {

// clang-format off
#define KDB_CURL_FUNCTIONS(X) \
  X(global_init) X(easy_init) X(easy_cleanup) X(easy_reset) X(easy_setopt) X(easy_perform) X(easy_getinfo) \
  X(easy_strerror) X(slist_append) X(slist_free_all)
// clang-format on

// The most bytes of header lines in one answer. Each header callback must count them: libcurl keeps
// all trailers of a chunked answer, and does not bound them.
inline constexpr size_t kMostAnswerHeaderBytes = 64 << 10;

// `curl.easy_init()` is curl_easy_init().
struct CurlLibrary {
#define KDB_DECLARE(name) decltype(&curl_##name) name = nullptr;
  KDB_CURL_FUNCTIONS(KDB_DECLARE)
#undef KDB_DECLARE

  // The library stays open until the process ends. kNotImplemented: it is not installed.
  static Result<std::shared_ptr<const CurlLibrary>> Load();
};

}  // namespace kalamdb
