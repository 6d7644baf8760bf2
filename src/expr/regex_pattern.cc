// Compiling and matching.
//
// A backtracking matcher can take any time for a short pattern and a long text. PCRE2 calls back
// before each part of the pattern that it tries: the callback charges the work and can end the
// match. Memory is bounded for each match, patterns in length and in repetition.
//
// PostgreSQL takes the longest of the leftmost matches; a backtracking matcher takes the first that
// it finds. PCRE2's DFA matcher finds the longest, but does not capture groups. So the backtracking
// matcher then finds the groups within the bounds of that match.
#define PCRE2_CODE_UNIT_WIDTH 8
#include "expr/regex_pattern.h"

#include <pcre2.h>

#include <algorithm>
#include <cstdlib>

namespace kalamdb::expr {
namespace {

constexpr size_t kMaxPatternBytes = 1000;
constexpr uint32_t kMaxMatchKiB = 16 << 10;
// Of each part that is tried, beside the characters that were read for it.
constexpr uint64_t kUnitsPerAttempt = 16;
// Of the allocations of one search.
constexpr uint64_t kUnitsPerSearch = 256;
// To compile: by what is written, and by what repetitions make of it.
constexpr uint64_t kUnitsPerPatternByte = 50;
constexpr uint64_t kUnitsPerCompiledByte = 8;
// Units of one character that is compared with a captured text, letters of both cases included.
constexpr uint64_t kUnitsPerCaptured = 8;
// A character may be looked for in all of a long class: so many bytes of pattern cost a unit.
constexpr size_t kPatternBytesPerUnit = 16;
// The size of the DFA matcher's workspace, in integers.
constexpr size_t kFirstWorkspace = 1 << 10;
constexpr size_t kMaxWorkspace = 1 << 18;

template <typename T, void (*release)(T*)>
struct Released {
  void operator()(T* p) const { release(p); }
};
using Code = std::unique_ptr<pcre2_code, Released<pcre2_code, pcre2_code_free>>;
using MatchData =
    std::unique_ptr<pcre2_match_data, Released<pcre2_match_data, pcre2_match_data_free>>;
using GeneralContext = std::unique_ptr<pcre2_general_context,
                                       Released<pcre2_general_context, pcre2_general_context_free>>;
using MatchContext =
    std::unique_ptr<pcre2_match_context, Released<pcre2_match_context, pcre2_match_context_free>>;

PCRE2_SPTR Units(std::string_view text) { return reinterpret_cast<PCRE2_SPTR>(text.data()); }

std::string MessageOf(int error) {
  char message[256];
  const int size =
      pcre2_get_error_message(error, reinterpret_cast<PCRE2_UCHAR*>(message), sizeof(message));
  return size < 0 ? "unknown error" : std::string(message, static_cast<size_t>(size));
}

}  // namespace

struct RegexPattern::Compiled {
  Code code;
  uint64_t units_per_byte = 1;  // of text
  uint32_t groups = 0;
  bool refers_back = false;
  bool shortest = false;
};

namespace {

// One match on its way.
class Attempt {
 public:
  Attempt(EvalFrame& frame, uint64_t units_per_byte, bool refers_back, uint32_t spans, size_t start)
      : frame_(frame),
        memory_(frame.arena->budget()),
        units_per_byte_(units_per_byte),
        refers_back_(refers_back),
        at_(start),
        general_(pcre2_general_context_create(Allocate, Free, this)) {
    if (general_ == nullptr) throw std::bad_alloc();
    data_.reset(pcre2_match_data_create(spans, general_.get()));
    context_.reset(pcre2_match_context_create(general_.get()));
    if (data_ == nullptr || context_ == nullptr) throw std::bad_alloc();
    pcre2_set_callout(context_.get(), ChargeWork, this);
    pcre2_set_heap_limit(context_.get(), kMaxMatchKiB);
  }
  Attempt(const Attempt&) = delete;
  Attempt& operator=(const Attempt&) = delete;
  [[nodiscard]] pcre2_match_data* data() const { return data_.get(); }
  [[nodiscard]] pcre2_match_context* context() const { return context_.get(); }
  [[nodiscard]] RegexPattern::Span span(size_t i) const {
    const size_t* offsets = pcre2_get_ovector_pointer(data_.get());
    if (offsets[2 * i] == PCRE2_UNSET) return {};
    return {offsets[2 * i], std::max(offsets[2 * i], offsets[2 * i + 1])};
  }
  // Whether `rc` means a match. Fails the frame when `rc` is an error of PCRE2.
  bool IsMatch(int rc) {
    if (rc == PCRE2_ERROR_NOMATCH || !frame_.error.ok()) return false;
    if (rc == PCRE2_ERROR_NOMEMORY) {
      frame_.Fail(memory_.Refusal(allocated_));
    } else if (rc < 0) {
      frame_.Fail(
          ExecutionError(fmt::format("regular expression failed on this text: {}", MessageOf(rc))));
    }
    return rc >= 0;
  }

 private:
  static void* Allocate(size_t bytes, void* self) {
    auto* attempt = static_cast<Attempt*>(self);
    attempt->allocated_ += bytes;
    return attempt->memory_.Hold(attempt->allocated_) ? std::malloc(bytes) : nullptr;
  }
  static void Free(void* p, void*) { std::free(p); }

  // The longest text that a back reference may be compared with: a comparison that fails moves
  // nothing, and may have read all of it.
  static size_t LongestCapture(const pcre2_callout_block& block) {
    size_t longest = 0;
    for (uint32_t i = 1; i < block.capture_top; ++i) {
      const size_t begin = block.offset_vector[2 * i], end = block.offset_vector[2 * i + 1];
      if (begin != PCRE2_UNSET && end > begin) longest = std::max(longest, end - begin);
    }
    return longest;
  }
  static int ChargeWork(pcre2_callout_block* block, void* self) {
    auto* attempt = static_cast<Attempt*>(self);
    const size_t at = block->current_position;
    const size_t read = at > attempt->at_ ? at - attempt->at_ : attempt->at_ - at;
    attempt->at_ = at;
    uint64_t units = read * attempt->units_per_byte_ + kUnitsPerAttempt;
    if (attempt->refers_back_) units += LongestCapture(*block) * kUnitsPerCaptured;
    return attempt->frame_.Spend(units) ? 0 : PCRE2_ERROR_CALLOUT;
  }

  EvalFrame& frame_;
  MemoryClaim memory_;
  const uint64_t units_per_byte_;
  const bool refers_back_;
  size_t at_;             // in the text
  size_t allocated_ = 0;  // together; what was given back in between is not subtracted
  GeneralContext general_;
  MatchData data_;
  MatchContext context_;
};

}  // namespace

RegexPattern::RegexPattern(std::unique_ptr<Compiled> compiled) : compiled_(std::move(compiled)) {}
RegexPattern::~RegexPattern() = default;

Result<std::shared_ptr<const RegexPattern>> RegexPattern::Compile(std::string_view name,
                                                                  std::string_view pattern,
                                                                  std::string_view escape,
                                                                  bool ignore_case,
                                                                  EvalFrame* frame) {
  if (pattern.size() > kMaxPatternBytes) {
    return BadRegex(fmt::format("longer than {} bytes", kMaxPatternBytes));
  }
  const bool similar = name == "similar to";
  const bool searches = !similar && !name.contains('~');
  RegexSyntax syntax;
  syntax.ignore_case = ignore_case;
  KDB_RETURN_IF_ERROR(similar ? TranslateSimilar(pattern, escape, &syntax)
                              : TranslateAdvanced(pattern, &syntax));
  // PCRE2 looks for the other case of each character of a range.
  constexpr size_t kFreeRanged = 4096, kMostRanged = 4 << 20, kUnitsPerRanged = 5;
  if (syntax.ignore_case && syntax.ranged > kFreeRanged) {
    if (syntax.ranged > kMostRanged) return BadRegex("its ranges are too wide to ignore case");
    if (frame == nullptr || !frame->Spend(syntax.ranged * kUnitsPerRanged))
      return std::shared_ptr<const RegexPattern>();
  }
  // $ stands for the end of the text alone, . for any character; letters are Unicode's.
  uint32_t options = PCRE2_UTF | PCRE2_UCP | PCRE2_DOTALL | PCRE2_DOLLAR_ENDONLY |
                     PCRE2_NEVER_BACKSLASH_C | PCRE2_AUTO_CALLOUT;
  if (syntax.ignore_case) options |= PCRE2_CASELESS;
  // A repeat that PCRE2 has made possessive has no shorter match.
  if (syntax.shortest) options |= PCRE2_NO_AUTO_POSSESS;
  // The DFA matcher needs text that was validated.
  if (!searches) options |= PCRE2_MATCH_INVALID_UTF;
  int error = 0;
  size_t offset = 0;
  auto compiled = std::make_unique<Compiled>();
  compiled->code.reset(pcre2_compile(Units(syntax.translated), syntax.translated.size(), options,
                                     &error, &offset, nullptr));
  if (compiled->code == nullptr) return BadRegex(MessageOf(error));
  uint32_t references = 0;
  pcre2_pattern_info(compiled->code.get(), PCRE2_INFO_BACKREFMAX, &references);
  pcre2_pattern_info(compiled->code.get(), PCRE2_INFO_CAPTURECOUNT, &compiled->groups);
  compiled->refers_back = references != 0;
  compiled->shortest = syntax.shortest;
  compiled->units_per_byte = 1 + syntax.translated.size() / kPatternBytesPerUnit;
  return std::shared_ptr<const RegexPattern>(new RegexPattern(std::move(compiled)));
}

size_t RegexPattern::compiled_bytes() const {
  size_t bytes = 0;
  pcre2_pattern_info(compiled_->code.get(), PCRE2_INFO_SIZE, &bytes);
  return bytes;
}

size_t RegexPattern::groups() const { return compiled_->groups; }

bool RegexPattern::Matches(std::string_view text, EvalFrame& frame) const {
  Attempt attempt(frame, compiled_->units_per_byte, compiled_->refers_back, 1, 0);
  return attempt.IsMatch(pcre2_match(compiled_->code.get(), Units(text), text.size(), 0, 0,
                                     attempt.data(), attempt.context()));
}

bool RegexPattern::Find(std::string_view text, size_t start, EvalFrame& frame,
                        std::vector<Span>* groups) const {
  if (!frame.Spend(kUnitsPerSearch)) return false;
  const Compiled& c = *compiled_;
  const auto wanted = static_cast<uint32_t>(std::min<size_t>(groups->size(), c.groups + 1));
  Attempt attempt(frame, c.units_per_byte, c.refers_back, std::max<uint32_t>(wanted, 1), start);
  std::fill(groups->begin(), groups->end(), Span());
  const auto match = [&](size_t from, size_t end, uint32_t options) {
    return pcre2_match(c.code.get(), Units(text), end, from, options | PCRE2_NO_UTF_CHECK,
                       attempt.data(), attempt.context());
  };
  const auto take = [&] {
    for (size_t i = 0; i < wanted; ++i) (*groups)[i] = attempt.span(i);
  };
  if (c.refers_back) {  // only the backtracking matcher supports back references
    if (!attempt.IsMatch(match(start, text.size(), 0))) return false;
    take();
    return true;
  }
  const uint32_t shortest = c.shortest ? PCRE2_DFA_SHORTEST : 0;
  int rc = PCRE2_ERROR_DFA_WSSIZE;
  std::vector<int> workspace;
  for (size_t n = kFirstWorkspace; rc == PCRE2_ERROR_DFA_WSSIZE && n <= kMaxWorkspace; n *= 4) {
    workspace.resize(n);
    rc = pcre2_dfa_match(c.code.get(), Units(text), text.size(), start,
                         shortest | PCRE2_NO_UTF_CHECK, attempt.data(), attempt.context(),
                         workspace.data(), workspace.size());
  }
  if (!attempt.IsMatch(rc)) return false;
  const Span whole = attempt.span(0);
  if (wanted > 1) {
    const uint32_t goes_on = whole.end < text.size() ? PCRE2_NOTEOL : 0;
    rc = match(whole.begin, whole.end, PCRE2_ANCHORED | PCRE2_ENDANCHORED | goes_on);
    // What looks at the text behind the match does not find it there.
    if (rc == PCRE2_ERROR_NOMATCH) rc = match(whole.begin, text.size(), PCRE2_ANCHORED);
    if (attempt.IsMatch(rc)) take();
  }
  (*groups)[0] = whole;
  return frame.error.ok();
}

std::shared_ptr<const RegexPattern> LastPattern::Get(std::string_view name,
                                                     std::string_view pattern,
                                                     std::string_view escape, bool ignore_case,
                                                     EvalFrame& frame) const {
  std::string key;
  if (pattern.size() <= kMaxPatternBytes) {
    key = fmt::format("{}{}:{}{}", ignore_case ? 'i' : 'c', escape.size(), escape, pattern);
  }
  const std::lock_guard lock(mutex_);
  if (pattern_ != nullptr && !key.empty() && key == key_) return pattern_;
  if (!frame.Spend(kUnitsPerPatternByte * std::min(pattern.size(), kMaxPatternBytes))) {
    return nullptr;
  }
  auto compiled = RegexPattern::Compile(name, pattern, escape, ignore_case, &frame);
  if (!compiled.ok()) {
    frame.Fail(compiled.status());
    return nullptr;
  }
  if (*compiled == nullptr) return nullptr;
  // Known only now, so that one pattern may take more than there was; no second one begins.
  const size_t bytes = (*compiled)->compiled_bytes();
  if (!frame.Spend(kUnitsPerCompiledByte * bytes)) return nullptr;
  if (bytes > kMaxBytes) return compiled.Take();
  key_ = std::move(key);
  pattern_ = compiled.Take();
  return pattern_;
}

}  // namespace kalamdb::expr
