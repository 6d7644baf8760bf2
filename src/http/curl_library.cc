#include "http/curl_library.h"

#include <dlfcn.h>
#include <fmt/format.h>

namespace kalamdb {

Result<std::shared_ptr<const CurlLibrary>> CurlLibrary::Load() {
  void* library = dlopen("libcurl.so.4", RTLD_NOW | RTLD_LOCAL);
  if (library == nullptr) {
    const char* why = dlerror();
    return NotImplemented(fmt::format("this takes libcurl: {}", why != nullptr ? why : ""));
  }
  auto loaded = std::make_shared<CurlLibrary>();
#define KDB_RESOLVE(name)                                                                 \
  loaded->name = reinterpret_cast<decltype(loaded->name)>(dlsym(library, "curl_" #name)); \
  if (loaded->name == nullptr) return NotImplemented("libcurl lacks curl_" #name);
  KDB_CURL_FUNCTIONS(KDB_RESOLVE)
#undef KDB_RESOLVE
  if (loaded->global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK) {
    return InternalError("libcurl cannot begin");
  }
  return std::shared_ptr<const CurlLibrary>(std::move(loaded));
}

}  // namespace kalamdb
