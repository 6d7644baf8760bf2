// dlopen, and the pages of a library that is resting.
#include "libduckdb/duckdb_library.h"

#include <cxxabi.h>
#include <dlfcn.h>
#include <unistd.h>

#include <string_view>
#include <utility>
#include <vector>

#include "base/process_memory.h"
#include "libduckdb/parser_memory.h"
#include "libduckdb/planning_guard.h"
#include "libduckdb/relocated_pages.h"
#include "libduckdb/replaced_functions.h"

namespace kalamdb::analytics {
namespace {

constexpr const char* kFileName = "libduckdb.so";
// Exactly this one: replaced_functions.cc and function_stability.cc rely on its private layout.
constexpr std::string_view kVersion = "v2.0.1";

std::vector<std::string> Candidates(const std::string& path) {
  if (!path.empty()) return {path};
  std::vector<std::string> candidates;
  char self[4096];
  const ssize_t n = readlink("/proc/self/exe", self, sizeof(self));
  if (n > 0 && static_cast<size_t>(n) < sizeof(self)) {
    std::string beside(self, static_cast<size_t>(n));
    beside.resize(beside.rfind('/') + 1);
    candidates.push_back(beside + kFileName);
  }
  candidates.emplace_back(kFileName);
  return candidates;
}

// Written once, before any callback exists.
DuckDbApi& CallbackStorage() {
  static DuckDbApi api;
  return api;
}
DuckDbMemory*& MemoryStorage() {
  static DuckDbMemory* memory = nullptr;
  return memory;
}
RelocatedPages& PagesStorage() {
  static RelocatedPages pages;
  return pages;
}

// What a C++ runtime keeps for each thread (Itanium C++ ABI, 2.2.2).
struct ExceptionGlobals {
  void* caught;
  unsigned int uncaught;
};
// __cxa_get_globals of the runtime that DuckDB uses. Written with CallbackStorage.
ExceptionGlobals* (*&CallbackExceptions())() {
  static ExceptionGlobals* (*function)() = nullptr;
  return function;
}

// Connects the library with our callbacks and replacements, once per process. False: it lacks a
// function that these need, or is linked so that its planning could not be ended.
bool Install(void* library, const DuckDbApi& api, const std::string& scratch_directory) {
  if (!FindReplacedFunctions(library) || !PrepareParser(library)) return false;
  CallbackStorage() = api;
  MemoryStorage() = DuckDbMemory::Install(library);
  if (!PlanningGuard::Install(library)) return false;
  CallbackExceptions() =
      reinterpret_cast<ExceptionGlobals* (*)()>(dlsym(library, "__cxa_get_globals"));
  // Last: the guard above has written into these pages.
  PagesStorage() = RelocatedPages(library, scratch_directory);
  return true;
}

}  // namespace

void CountCaught() {
  if (CallbackExceptions() == nullptr) return;
  ExceptionGlobals* theirs = CallbackExceptions()();
  auto* ours = reinterpret_cast<ExceptionGlobals*>(abi::__cxa_get_globals());
  if (theirs == ours) return;
  --theirs->uncaught;
  ++ours->uncaught;
}

void ThrowDuckDbFailure() {
  CountCaught();
  std::string text = "DuckDB failed";
  try {
    throw;
  } catch (const std::bad_alloc&) {
    text = kQueryMemoryExceeded;
  } catch (const std::exception& e) {
    text = e.what();
  } catch (...) {
    // Nothing more is known.
  }
  throw DuckDbFailure(text);
}

const DuckDbApi& CallbackApi() { return CallbackStorage(); }

Result<std::unique_ptr<DuckDbLibrary>> DuckDbLibrary::Load(const std::string& path,
                                                           const std::string& scratch_directory) {
#ifdef __x86_64__
  // An older processor would end the process at the library's first instruction that it lacks.
  if (!__builtin_cpu_supports("avx2") || !__builtin_cpu_supports("bmi2") ||
      !__builtin_cpu_supports("fma")) {
    return NotImplemented(
        "The analytical engine is not available: it needs a processor with AVX2 (x86-64-v3)");
  }
#endif
  void* library = nullptr;
  std::string reason;
  for (const std::string& candidate : Candidates(path)) {
    library = dlopen(candidate.c_str(), RTLD_NOW | RTLD_LOCAL);
    if (library != nullptr) break;
    if (const char* text = dlerror(); text != nullptr) reason = text;
  }
  if (library == nullptr) {
    return NotImplemented("The analytical engine is not available: " + reason);
  }
  auto loaded = std::unique_ptr<DuckDbLibrary>(new DuckDbLibrary);
#define KDB_RESOLVE(name)                                                         \
  loaded->api_.name.Resolve(dlsym(library, "duckdb_" #name));                     \
  if (loaded->api_.name == nullptr) {                                             \
    return NotImplemented("The analytical engine is not available: duckdb_" #name \
                          " is missing in its library");                          \
  }
  KDB_DUCKDB_FUNCTIONS(KDB_RESOLVE)
#undef KDB_RESOLVE
  const std::string_view version = loaded->api_.library_version();
  if (version != kVersion) {
    return NotImplemented(fmt::format(
        "The analytical engine is not available: DuckDB {} instead of {}", version, kVersion));
  }
  static const bool installed = Install(library, loaded->api_, scratch_directory);
  if (!installed) {
    return NotImplemented(
        "The analytical engine is not available: its library hides its functions");
  }
  loaded->memory_ = MemoryStorage();
  return loaded;
}

void DuckDbLibrary::ReleasePages() const {
  const decltype(&duckdb_connect) inside = api_.connect;
  DropCodePages(reinterpret_cast<const void*>(inside));
  PagesStorage().Drop();
}

}  // namespace kalamdb::analytics
