#include "libduckdb/parser_memory.h"

#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "libduckdb/replaced_functions.h"

namespace kalamdb::analytics {

// DuckDB's own keeps the grammar until the process ends.
std::shared_ptr<void> DefaultGrammar()
    KDB_REPLACES("_ZN6duckdb15CompiledGrammar14DefaultGrammarEv");

namespace {

struct KeptGrammar {
  std::shared_ptr<void> (*compile)(const std::vector<void*>& extensions) = nullptr;
  std::mutex mutex;  // of `grammar`
  std::shared_ptr<void> grammar;
};

// Never destroyed: the library may have ended before.
KeptGrammar& Kept() {
  static auto* const kept = new KeptGrammar;
  return *kept;
}

}  // namespace

std::shared_ptr<void> DefaultGrammar() {
  const std::lock_guard lock(Kept().mutex);
  if (Kept().grammar == nullptr) Kept().grammar = Kept().compile({});
  return Kept().grammar;
}

void ReleaseGrammar() {
  const std::lock_guard lock(Kept().mutex);
  Kept().grammar = nullptr;
}

// Each of three functions builds a table at its first call.
bool PrepareParser(void* library) {
  void* (*transformers)() = nullptr;
  int (*rule_id)(const std::string&) = nullptr;
  int (*is_keyword)(const std::string&) = nullptr;
  if (!FindFunction(library, &transformers,
                    "_ZN6duckdb21PEGTransformerFactory26GeneratedTransformFrameOpsB5cxx11Ev") ||
      !FindFunction(library, &rule_id,
                    "_ZN6duckdb19PEGRuleIdFromStringERKNSt7__cxx1112basic_string"
                    "IcSt11char_traitsIcESaIcEEE") ||
      !FindFunction(library, &is_keyword,
                    "_ZN6duckdb6Parser9IsKeywordERKNSt7__cxx1112basic_string"
                    "IcSt11char_traitsIcESaIcEEE")) {
    return false;
  }
  transformers();
  rule_id("x");
  is_keyword("x");
  return FindFunction(library, &Kept().compile,
                      "_ZN6duckdb15CompiledGrammar6CreateERKNS_6vectorISt17reference_wrapper"
                      "INS_16GrammarExtensionEELb1ESaIS4_EEE");
}

}  // namespace kalamdb::analytics
