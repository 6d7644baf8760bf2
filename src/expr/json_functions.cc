// -> ->> #> #>> ? ?| ?& @> and the json_* functions that read. Text that is no JSON reads as NULL,
// as does a missing path and a value of the wrong kind.
#include <fmt/format.h>

#include <boost/json.hpp>
#include <string>
#include <utility>

#include "base/json_text.h"
#include "expr/json_scan.h"
#include "expr/scalar.h"
#include "expr/utf8.h"
#include "types/array_text.h"
#include "types/convert.h"

namespace kalamdb::expr {
namespace {

namespace json = boost::json;

// One step down: an integer names an element, text a member. Each reads the whole value, so a long
// path into a deep document costs their product.
bool Step(const ScalarCall& call, std::string_view value, const Datum& step,
          std::string_view* next) {
  if (step.null || !call.frame.Spend(value.size())) return false;
  if (IsInteger(step.kind)) return JsonElement(value, step.i, next);
  return JsonMember(value, step.text(), next);
}

// The value at the path that args[1..] spell.
bool Walk(const ScalarCall& call, Args a, std::string_view* value) {
  if (!ParseJson(a[0].text(), value)) return false;
  for (const Datum& step : a.subspan(1)) {
    if (!Step(call, *value, step, value)) return false;
  }
  return true;
}

// A path as #> takes it: text, a member's name in an object and an index in an array.
bool StepByText(const ScalarCall& call, std::string_view value, std::string_view step,
                std::string_view* next) {
  if (!call.frame.Spend(value.size())) return false;
  int64_t index = 0;
  if (!value.empty() && value[0] == '[') {
    return ParseInt64(step, &index) && JsonElement(value, index, next);
  }
  return JsonMember(value, step, next);
}

Datum AsJson(const ScalarCall& call, std::string_view value) {
  std::string out;
  AppendJsonCompact(&out, value);
  return call.Copy(out);
}
Datum AsText(const ScalarCall& call, std::string_view value) {
  if (value == "null") return call.Null();
  if (value[0] != '"') return AsJson(call, value);
  std::string out;
  AppendJsonUnescaped(&out, value);
  return call.Copy(out);
}

Datum GetJson(const ScalarCall& call, Args a) {
  std::string_view v;
  return Walk(call, a, &v) ? AsJson(call, v) : call.Null();
}
Datum GetText(const ScalarCall& call, Args a) {
  std::string_view v;
  return Walk(call, a, &v) ? AsText(call, v) : call.Null();
}
Datum GetString(const ScalarCall& call, Args a) {
  std::string_view v;
  return Walk(call, a, &v) && v[0] == '"' ? AsText(call, v) : call.Null();
}
Datum GetInt(const ScalarCall& call, Args a) {
  std::string_view v;
  int64_t i = 0;
  if (!Walk(call, a, &v) || !(v[0] == '-' || (v[0] >= '0' && v[0] <= '9'))) return call.Null();
  return v.find_first_of(".eE") == v.npos && ParseInt64(v, &i) ? call.Int(i) : call.Null();
}
Datum GetFloat(const ScalarCall& call, Args a) {
  std::string_view v;
  double d = 0;
  if (!Walk(call, a, &v) || !(v[0] == '-' || (v[0] >= '0' && v[0] <= '9'))) return call.Null();
  return ParseDouble(v, &d) ? call.Real(d) : call.Null();
}
Datum GetBool(const ScalarCall& call, Args a) {
  std::string_view v;
  if (!Walk(call, a, &v) || (v != "true" && v != "false")) return call.Null();
  return Datum::Bool(v == "true");
}
Datum GetArray(const ScalarCall& call, Args a) {
  std::string_view v;
  return Walk(call, a, &v) && v[0] == '[' ? AsJson(call, v) : call.Null();
}
Datum Length(const ScalarCall& call, Args a) {
  std::string_view v;
  return Walk(call, a, &v) && (v[0] == '[' || v[0] == '{') ? call.Int(JsonCount(v)) : call.Null();
}
Datum ArrayLength(const ScalarCall& call, Args a) {
  std::string_view v;
  if (!Walk(call, a, &v)) return call.Null();
  if (v[0] == '[') return call.Int(JsonCount(v));
  return call.Fail(v[0] == '{' ? "cannot get array length of a non-array"
                               : "cannot get array length of a scalar");
}

// An element of an array as PostgreSQL spells it within {}. Each level of nesting reads its value
// again. Stops early if the frame fails.
void AppendElement(EvalFrame& frame, std::string* out, std::string_view v) {
  if (v == "null") {
    *out += "NULL";
    return;
  }
  if (v[0] == '[') {
    if (!frame.Spend(v.size())) return;
    *out += '{';
    bool first = true;
    JsonForEach(v, [&](std::string_view, std::string_view element) {
      if (!std::exchange(first, false)) *out += ',';
      AppendElement(frame, out, element);
      return frame.error.ok();
    });
    *out += '}';
    return;
  }
  if (v == "true" || v == "false") {
    *out += v[0];
    return;
  }
  std::string text(v[0] == '"' ? "" : v);
  if (v[0] == '"') AppendJsonUnescaped(&text, v);
  AppendArrayElement(out, text);
}
// The text of an array, which is given as JSON.
Datum ArrayText(const ScalarCall& call, Args a) {
  std::string_view v;
  if (!ParseJson(a[0].text(), &v)) return call.Null();
  std::string out;
  AppendElement(call.frame, &out, v);
  return call.frame.error.ok() ? call.Copy(out) : call.Null();
}
// Writes an array as DuckDB casts texts to arrays: ["a",NULL]. Within the quotes a backslash only
// protects the next character, so JSON's escapes have to be resolved.
class BracketedArray {
 public:
  explicit BracketedArray(EvalFrame* frame) : frame_(frame) {}
  // Nothing: the text is an array neither as {a,b} nor as JSON.
  std::optional<std::string> From(std::string_view text) && {
    ArrayElements elements;
    if (std::string_view json; ParseJson(text, &json) && json[0] == '[') {
      AddJson(json);
    } else if (ParseArrayText(text, &elements)) {
      out_ += '[';
      for (const std::optional<std::string>& element : elements) {
        if (out_.size() > 1) out_ += ',';
        element ? AddText(*element) : void(out_ += "NULL");
      }
      out_ += ']';
    } else {
      return std::nullopt;
    }
    return std::move(out_);
  }

 private:
  void AddJson(std::string_view value) {
    if (value == "null") {
      out_ += "NULL";
    } else if (value[0] == '[') {
      if (!frame_->Spend(value.size())) return;  // each level reads its value again
      out_ += '[';
      JsonForEach(value, [&](std::string_view, std::string_view element) {
        if (out_.back() != '[') out_ += ',';
        AddJson(element);
        return frame_->error.ok();
      });
      out_ += ']';
    } else if (value[0] == '"') {
      std::string text;
      AppendJsonUnescaped(&text, value);
      AddText(text);
    } else {
      AddText(value);
    }
  }
  void AddText(std::string_view text) {
    out_ += '"';
    for (const char c : text) {
      if (c == '"' || c == '\\') out_ += '\\';
      out_ += c;
    }
    out_ += '"';
  }

  EvalFrame* const frame_;
  std::string out_;
};
// Texts that are no arrays stay, and the cast refuses them.
Datum ArrayInBrackets(const ScalarCall& call, Args a) {
  if (!call.frame.Spend(32 * a[0].text().size())) return call.Null();
  const std::optional<std::string> out = BracketedArray(&call.frame).From(a[0].text());
  if (!call.frame.error.ok()) return call.Null();
  if (out && out->size() > kMaxTextBytes) return call.TooLong();
  return out ? call.Copy(*out) : call.View(a[0].text());
}
Datum Keys(const ScalarCall& call, Args a) {
  std::string_view v;
  if (!Walk(call, a, &v) || v[0] != '{') return call.Null();
  std::string out = "[";
  JsonForEach(v, [&](std::string_view key, std::string_view) {
    if (out.size() > 1) out += ',';
    out.append("\"").append(key).append("\"");
    return true;
  });
  return call.Copy(out + "]");
}
Datum TypeOf(const ScalarCall& call, Args a) {
  std::string_view v;
  if (!Walk(call, a, &v)) return call.Null();
  switch (v[0]) {
    case '{':
      return call.View("object");
    case '[':
      return call.View("array");
    case '"':
      return call.View("string");
    case 't':
    case 'f':
      return call.View("boolean");
    case 'n':
      return call.View("null");
    default:
      return call.View("number");
  }
}
Datum Valid(const ScalarCall&, Args a) {
  std::string_view v;
  return Datum::Bool(ParseJson(a[0].text(), &v));
}

// A key of an object, a string among the elements of an array, or the string itself.
bool HasKey(std::string_view value, std::string_view key) {
  if (value[0] == '"') return JsonStringEquals(value.substr(1, value.size() - 2), key);
  std::string_view member;
  if (value[0] == '{') return JsonMember(value, key, &member);
  bool found = false;
  JsonForEach(value, [&](std::string_view, std::string_view element) {
    found = element[0] == '"' && JsonStringEquals(element.substr(1, element.size() - 2), key);
    return !found;
  });
  return found;
}
Datum KeyExists(const ScalarCall& call, Args a) {
  std::string_view v;
  return ParseJson(a[0].text(), &v) ? Datum::Bool(HasKey(v, a[1].text())) : call.Null();
}
// ?| and ?&.
template <bool kAll>
Datum KeysExist(const ScalarCall& call, Args a) {
  if (!call.frame.Spend(32 * a[1].text().size())) return call.Null();
  ArrayElements keys;
  const bool object = a[1].kind == TypeKind::kJson && Trim(a[1].text()).starts_with('{');
  if (object || !ParseArrayOfEitherForm(a[1].text(), &keys)) {
    call.frame.Fail(MalformedArray(a[1].text()));
  }
  std::string_view v;
  if (!call.frame.error.ok() || !ParseJson(a[0].text(), &v)) return call.Null();
  for (const std::optional<std::string>& key : keys) {
    if (!call.frame.Spend(v.size())) return call.Null();
    if (key && HasKey(v, *key) != kAll) return Datum::Bool(!kAll);
  }
  return Datum::Bool(kAll);
}
// json_contains(doc, path...): whether the path leads anywhere.
Datum PathExists(const ScalarCall& call, Args a) {
  std::string_view v;
  if (!ParseJson(a[0].text(), &v)) return call.Null();
  for (const Datum& step : a.subspan(1)) {
    if (!Step(call, v, step, &v)) return call.frame.error.ok() ? Datum::Bool(false) : call.Null();
  }
  return Datum::Bool(true);
}

bool WalkArray(const ScalarCall& call, Args a, std::string_view* v, bool* malformed) {
  ArrayElements path;
  *malformed = !ParseArrayOfEitherForm(a[1].text(), &path);
  if (*malformed || !ParseJson(a[0].text(), v)) return false;
  for (const std::optional<std::string>& step : path) {
    if (!step || !StepByText(call, *v, *step, v)) return false;
  }
  return true;
}
Datum PathJson(const ScalarCall& call, Args a) {
  std::string_view v;
  bool malformed = false;
  if (WalkArray(call, a, &v, &malformed)) return AsJson(call, v);
  return malformed ? call.Fail(MalformedArray(a[1].text()).message(), Reason::kMalformedArray)
                   : call.Null();
}
Datum PathText(const ScalarCall& call, Args a) {
  std::string_view v;
  bool malformed = false;
  if (WalkArray(call, a, &v, &malformed)) return AsText(call, v);
  return malformed ? call.Fail(MalformedArray(a[1].text()).message(), Reason::kMalformedArray)
                   : call.Null();
}
bool WalkSteps(const ScalarCall& call, Args a, std::string_view* v) {
  if (!ParseJson(a[0].text(), v)) return false;
  for (const Datum& step : a.subspan(1)) {
    if (!StepByText(call, *v, step.text(), v)) return false;
  }
  return true;
}
Datum ExtractPath(const ScalarCall& call, Args a) {
  std::string_view v;
  return WalkSteps(call, a, &v) ? AsJson(call, v) : call.Null();
}
Datum ExtractPathText(const ScalarCall& call, Args a) {
  std::string_view v;
  return WalkSteps(call, a, &v) ? AsText(call, v) : call.Null();
}

// Memory of parsed documents: what a text of some MiB grows into is a multiple of it.
class BoundedMemory final : public json::memory_resource {
 public:
  explicit BoundedMemory(MemoryBudget* budget) : claim_(budget) {}
  // Why std::bad_alloc was thrown.
  [[nodiscard]] Status refusal() const { return refusal_.ok() ? NotEnoughMemory() : refusal_; }

 private:
  void* do_allocate(size_t bytes, size_t /*alignment*/) override {
    refusal_ = bytes > kMaxArenaBytes - used_
                   ? ExecutionError("a JSON document is too large for @>")
                   : claim_.Require(used_ + bytes);
    if (!refusal_.ok()) throw std::bad_alloc();
    void* const p = ::operator new(bytes);  // the library asks for no wider alignment
    used_ += bytes;
    return p;
  }
  void do_deallocate(void* p, size_t bytes, size_t /*alignment*/) override {
    used_ -= bytes;
    ::operator delete(p);
  }
  [[nodiscard]] bool do_is_equal(const json::memory_resource& other) const noexcept override {
    return this == &other;
  }
  size_t used_ = 0;
  MemoryClaim claim_;
  Status refusal_;
};

// jsonb's @>: every part of `part` is found in `whole` at the same place; order and repetition in
// arrays do not count. Arrays are compared element by element, so both lengths multiply.
class Containment {
 public:
  explicit Containment(EvalFrame& frame) : frame_(frame) {}
  // False also when it is too much work.
  bool Holds(const json::value& whole, const json::value& part, bool top) {
    if (!frame_.Spend(kUnitsPerPair)) return false;
    if (part.is_object()) {
      if (!whole.is_object()) return false;
      for (const auto& [key, value] : part.get_object()) {
        if (!frame_.Spend(key.size())) return false;  // a large object hashes the key
        const json::value* other = whole.get_object().if_contains(key);
        if (other == nullptr || !Holds(*other, value, false)) return false;
      }
      return true;
    }
    if (!whole.is_array()) return !part.is_array() && SameScalar(whole, part);
    if (!part.is_array()) return top && HasElement(whole.get_array(), part);
    for (const json::value& wanted : part.get_array()) {
      if (!HasElement(whole.get_array(), wanted)) return false;
    }
    return true;
  }

 private:
  static constexpr uint64_t kUnitsPerPair = 16;

  bool HasElement(const json::array& elements, const json::value& wanted) {
    for (const json::value& element : elements) {
      if (Holds(element, wanted, false)) return true;
      if (!frame_.error.ok()) return false;
    }
    return false;
  }
  bool SameScalar(const json::value& x, const json::value& y) {
    if (x.is_object() || y.is_object()) return false;
    if (x.is_number() && y.is_number() && (x.is_double() || y.is_double())) {
      return x.to_number<double>() == y.to_number<double>();
    }
    if (x.is_string() && y.is_string() &&
        !frame_.Spend(std::min(x.get_string().size(), y.get_string().size()))) {
      return false;
    }
    return x == y;
  }

  EvalFrame& frame_;
};

// Boost.JSON refuses two things that a JSON value may hold: half a surrogate pair, and an exponent
// beyond 32 bits. This spells them so that it reads what the other functions read.
std::string SpelledForBoost(std::string_view value) {
  constexpr size_t kMostExponentDigits = 8;
  std::string out;
  for (JsonScanner scan(value); !scan.AtEnd();) {
    const char* const begin = scan.at();
    if (*begin == '"') {
      (void)scan.String();
      std::string plain;
      AppendJsonUnescaped(&plain, {begin, scan.at()});
      AppendJsonString(&out, plain);
    } else if (IsDigit(*begin)) {
      (void)scan.Value(0);
      const std::string_view number(begin, scan.at());
      const size_t exponent =
          std::min(number.find_first_of("123456789", number.find_first_of("eE")), number.size());
      out += number.substr(0, exponent + kMostExponentDigits);
    } else {
      out += *begin;
      (void)scan.Take(*begin);
    }
  }
  return out;
}

Datum ContainsJson(const ScalarCall& call, Args a) {
  json::parse_options options;
  options.max_depth = kMaxJsonDepth;
  BoundedMemory memory(call.frame.arena->budget());
  try {
    json::value documents[2] = {json::value(&memory), json::value(&memory)};
    for (size_t i = 0; i < 2; ++i) {
      json::parser parser(&memory, options);
      parser.reset(&memory);
      boost::system::error_code bad;
      parser.write(a[i].text(), bad);
      if (bad) {
        std::string_view value;
        if (!ParseJson(a[i].text(), &value)) return call.Null();
        parser.reset(&memory);
        parser.write(SpelledForBoost(value), bad);
        if (bad) return call.Fail("@> cannot read a JSON document: " + bad.message());
      }
      documents[i] = parser.release();
    }
    const bool holds = Containment(call.frame).Holds(documents[0], documents[1], true);
    return call.frame.error.ok() ? Datum::Bool(holds) : call.Null();
  } catch (const std::bad_alloc&) {
    call.frame.Fail(memory.refusal());
    return call.Null();
  }
}

constexpr Overload kJsonFunctions[] = {
    {"->", "ji", 'j', kPlain, GetJson},
    {"->", "jt", 'j', kPlain, GetJson},
    {"->>", "ji", 't', kPlain, GetText},
    {"->>", "jt", 't', kPlain, GetText},
    {"#>", "jt", 'j', kPlain, PathJson},
    {"#>>", "jt", 't', kPlain, PathText},
    {"?", "jt", 'o', kPlain, KeyExists},
    {"?|", "jt", 'o', kPlain, KeysExist<false>},
    {"?&", "jt", 'o', kPlain, KeysExist<true>},
    {"@>", "jj", 'o', kPlain, ContainsJson},
    {"json_get", "jp*", 't', kPlain, GetText},
    {"json_get_json", "jp*", 'j', kPlain, GetJson},
    {"json_as_text", "jp*", 't', kPlain, GetText},
    {"json_get_str", "jp*", 't', kPlain, GetString},
    {"json_get_int", "jp*", 'l', kPlain, GetInt},
    {"json_get_float", "jp*", 'd', kPlain, GetFloat},
    {"json_get_bool", "jp*", 'o', kPlain, GetBool},
    {"json_get_array", "jp*", 'j', kPlain, GetArray},
    {"json_contains", "jp*", 'o', kPlain, PathExists},
    {"json_length", "jp*", 'l', kPlain, Length},
    {"json_object_keys", "jp*", 't', kPlain, Keys},
    {"{}", "j", 't', kPlain, ArrayText},
    {"[]", "t", 't', kPlain, ArrayInBrackets},
    {"json_array_length", "j", 'i', kPlain, ArrayLength},
    {"jsonb_array_length", "j", 'i', kPlain, ArrayLength},
    {"json_typeof", "j", 't', kPlain, TypeOf},
    {"jsonb_typeof", "j", 't', kPlain, TypeOf},
    {"json_valid", "t", 'o', kPlain, Valid},
    {"json_extract_path", "jtt*", 'j', kPlain, ExtractPath},
    {"jsonb_extract_path", "jtt*", 'j', kPlain, ExtractPath},
    {"json_extract_path_text", "jtt*", 't', kPlain, ExtractPathText},
    {"jsonb_extract_path_text", "jtt*", 't', kPlain, ExtractPathText},
};

}  // namespace

std::span<const Overload> JsonFunctions() { return kJsonFunctions; }

}  // namespace kalamdb::expr
