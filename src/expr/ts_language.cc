#include "expr/ts_language.h"

#include <dlfcn.h>
#include <libstemmer.h>

#include <algorithm>
#include <atomic>
#include <memory>
#include <unordered_set>

#include "base/ascii.h"
#include "expr/ts_tokens.h"
#include "expr/utf8.h"

namespace kalamdb::expr {
namespace {

#include <stop_words.inc>  // scripts/fetch-stop-words.sh

// Opened when the first word is stemmed, and never closed: if it were linked, every server would
// have to relocate its tables.
struct Snowball {
  decltype(&sb_stemmer_new) make = nullptr;
  decltype(&sb_stemmer_delete) destroy = nullptr;
  decltype(&sb_stemmer_stem) stem = nullptr;
  decltype(&sb_stemmer_length) length = nullptr;

  // Null: it cannot be opened. The next call tries again, because descriptors may be free by then.
  static const Snowball* Open() {
    static std::atomic<const Snowball*> opened{nullptr};
    if (const Snowball* known = opened) return known;
    void* library = dlopen("libstemmer.so.0d", RTLD_NOW | RTLD_LOCAL);  // Debian's name
    if (library == nullptr) library = dlopen("libstemmer.so.0", RTLD_NOW | RTLD_LOCAL);
    if (library == nullptr) return nullptr;
    static const Snowball snowball(library);
    return opened = &snowball;
  }

  explicit Snowball(void* library) {
    make = reinterpret_cast<decltype(make)>(dlsym(library, "sb_stemmer_new"));
    destroy = reinterpret_cast<decltype(destroy)>(dlsym(library, "sb_stemmer_delete"));
    stem = reinterpret_cast<decltype(stem)>(dlsym(library, "sb_stemmer_stem"));
    length = reinterpret_cast<decltype(length)>(dlsym(library, "sb_stemmer_length"));
  }
};

using StopWords = std::unordered_set<std::string_view>;

// Made when the language is first used.
template <const char* kWords>
const StopWords* StopWordsOf() {
  static const StopWords* const words = [] {
    auto* set = new StopWords;
    for (std::string_view rest = kWords; !rest.empty(); rest.remove_prefix(rest.find(' ') + 1)) {
      set->insert(rest.substr(0, rest.find(' ')));
    }
    return set;
  }();
  return words;
}

struct Language {
  char name[12];
  const StopWords* (*stop_words)() = nullptr;
  bool english_too = false;  // it has an alphabet of its own: words in ASCII are English
};
constexpr Language kLanguages[] = {
    {"english", StopWordsOf<kEnglishStopWords>},
    {"simple"},
    {"arabic"},
    {"armenian"},
    {"basque"},
    {"catalan"},
    {"danish", StopWordsOf<kDanishStopWords>},
    {"dutch", StopWordsOf<kDutchStopWords>},
    {"finnish", StopWordsOf<kFinnishStopWords>},
    {"french", StopWordsOf<kFrenchStopWords>},
    {"german", StopWordsOf<kGermanStopWords>},
    {"greek"},
    {"hindi", nullptr, true},
    {"hungarian", StopWordsOf<kHungarianStopWords>},
    {"indonesian"},
    {"irish"},
    {"italian", StopWordsOf<kItalianStopWords>},
    {"lithuanian"},
    {"nepali", StopWordsOf<kNepaliStopWords>},
    {"norwegian", StopWordsOf<kNorwegianStopWords>},
    {"portuguese", StopWordsOf<kPortugueseStopWords>},
    {"romanian"},
    {"russian", StopWordsOf<kRussianStopWords>, true},
    {"serbian"},
    {"spanish", StopWordsOf<kSpanishStopWords>},
    {"swedish", StopWordsOf<kSwedishStopWords>},
    {"tamil"},
    {"turkish", StopWordsOf<kTurkishStopWords>},
    {"yiddish"},
};
constexpr const Language& kEnglish = kLanguages[0];
constexpr const Language& kSimple = kLanguages[1];

const Language* FindLanguage(std::string_view written) {
  constexpr std::string_view kSchema = "pg_catalog.";
  std::string name = AsciiLower(written.substr(0, 32));
  if (name.starts_with(kSchema)) name.erase(0, kSchema.size());
  for (const Language& language : kLanguages) {
    if (name == language.name) return &language;
  }
  return nullptr;
}

// For one thread.
class Stemmer {
 public:
  explicit Stemmer(const Language& language) : language_(language) {}

  // Of a word in lower case; empty for a stop word. Valid until the next call.
  Result<std::string_view> Stem(std::string_view word) {
    constexpr size_t kLongestStemmed = 1000;
    if (&language_ == &kSimple || word.size() > kLongestStemmed) return word;
    if (language_.stop_words != nullptr && language_.stop_words()->contains(word)) {
      return std::string_view();
    }
    const Snowball* const snowball = Snowball::Open();
    if (stemmer_ == nullptr && snowball != nullptr && snowball->make != nullptr) {
      stemmer_ = {snowball->make(language_.name, nullptr), snowball->destroy};
    }
    if (stemmer_ == nullptr) {
      return NotImplemented(fmt::format(
          "stems of {} words take the library libstemmer; 'simple' does not", language_.name));
    }
    const sb_symbol* const stem =
        snowball->stem(stemmer_.get(), reinterpret_cast<const sb_symbol*>(word.data()),
                       static_cast<int>(word.size()));
    if (stem == nullptr) return OutOfMemory();
    const auto size = static_cast<size_t>(snowball->length(stemmer_.get()));
    return size == 0 ? word : std::string_view(reinterpret_cast<const char*>(stem), size);
  }

 private:
  const Language& language_;
  std::unique_ptr<sb_stemmer, void (*)(sb_stemmer*)> stemmer_{nullptr, nullptr};
};

}  // namespace

void ForEachLexeme(std::string_view language_name, std::string_view text, EvalFrame& frame,
                   const std::function<void(std::string_view, int)>& visit) {
  constexpr uint64_t kUnitsPerToken = 300, kUnitsPerByte = 20;
  const Language* const language = FindLanguage(language_name);
  if (language == nullptr) {
    return frame.Fail(
        ExecutionError(fmt::format("text search configuration \"{}\" does not exist",
                                   language_name.substr(0, CharOffset(language_name, 64))),
                       Reason::kUndefinedLanguage));
  }
  if (text.size() > kMaxDocumentBytes) {
    return frame.Fail(
        ExecutionError(fmt::format("string is too long for tsvector ({} bytes, max {} bytes)",
                                   text.size(), kMaxDocumentBytes),
                       Reason::kTsVectorTooLong));
  }
  Stemmer own(*language), english(kEnglish);
  std::string lower;
  int place = 0;
  ForEachToken(text, frame, [&](std::string_view token, TokenKind kind) {
    if (token.size() > kMaxLexemeBytes || !frame.error.ok() ||
        !frame.Spend(kUnitsPerToken + kUnitsPerByte * token.size())) {
      return;
    }
    ++place;
    lower.clear();
    AppendLower(&lower, token);
    if (lower.size() > kMaxLexemeBytes) return;
    if (kind == TokenKind::kOther) return visit(lower, place);
    Stemmer& stemmer = kind == TokenKind::kAsciiWord && language->english_too ? english : own;
    const Result<std::string_view> stem = stemmer.Stem(lower);
    if (!stem.ok()) return frame.Fail(stem.status());
    if (!stem->empty()) visit(*stem, place);
  });
}

}  // namespace kalamdb::expr
