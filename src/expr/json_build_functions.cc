// Functions that make JSON: json_from_scalar, to_json, json_build_object, json_build_array,
// and || of two documents.
#include <cmath>
#include <string>

#include "base/json_text.h"
#include "expr/json_scan.h"
#include "expr/scalar.h"

namespace kalamdb::expr {
namespace {

// Numbers and booleans as they are, JSON as it is, everything else as a string of its text.
void AppendValue(EvalFrame& frame, std::string* out, const Datum& d) {
  if (d.null) {
    *out += "null";
    return;
  }
  if (d.kind == TypeKind::kJson) {
    if (std::string_view value; ParseJson(d.text(), &value)) return AppendJsonCompact(out, value);
    // Only a value that was built by functions can be so deep.
    return frame.Fail(
        ExecutionError(fmt::format("a JSON value has more than {} levels", kMaxJsonDepth)));
  }
  const bool finite = !IsFloating(d.kind) || std::isfinite(d.d);
  if ((IsNumeric(d.kind) && finite) || d.kind == TypeKind::kBoolean ||
      d.kind == TypeKind::kEmbedding) {
    AppendText(out, d);
    return;
  }
  std::string text;
  AppendText(&text, d);
  // The one place where PostgreSQL writes an instant as ISO 8601 does.
  if (IsDateTimeKind(d.kind)) text.replace(text.find(' '), 1, "T");
  if (d.kind == TypeKind::kDateTime) text += "+00:00";  // JavaScript would take it for local time
  AppendJsonStringWithin(frame, out, text);
}

Datum ToJson(const ScalarCall& call, Args a) {
  std::string out;
  AppendValue(call.frame, &out, a[0]);
  return call.frame.error.ok() ? call.Copy(out) : call.Null();
}
Datum BuildArray(const ScalarCall& call, Args a) {
  std::string out = "[";
  for (const Datum& d : a) {
    if (out.size() > 1) out += ',';
    AppendValue(call.frame, &out, d);
    if (!call.frame.error.ok() || !MayGrowTo(call.frame, out.size())) return call.Null();
  }
  return call.Copy(out += ']');
}
Datum BuildObject(const ScalarCall& call, Args a) {
  if (a.size() % 2 != 0) return call.Fail("argument list must have even number of elements");
  std::string out = "{";
  for (size_t i = 0; i < a.size(); i += 2) {
    if (a[i].null) return call.Fail("null value not allowed for object key");
    if (out.size() > 1) out += ',';
    std::string key;
    AppendText(&key, a[i]);
    if (!AppendJsonStringWithin(call.frame, &out, key)) return call.Null();
    out += ':';
    AppendValue(call.frame, &out, a[i + 1]);
    if (!call.frame.error.ok() || !MayGrowTo(call.frame, out.size())) return call.Null();
  }
  return call.Copy(out += '}');
}

// The members of `left` that `right` does not have, then those of `right`.
Datum JoinObjects(const ScalarCall& call, std::string_view left, std::string_view right) {
  constexpr size_t kUnitsPerKey = 256;  // to sort it, or to look for it
  const auto count = static_cast<size_t>(JsonCount(right));
  MemoryClaim memory(call.frame.arena->budget());
  if (Status lack = memory.Require(count * sizeof(std::string) + right.size()); !lack.ok()) {
    call.frame.Fail(std::move(lack));
  }
  if (!call.frame.error.ok() || !call.frame.Spend(count * kUnitsPerKey)) return call.Null();
  const auto unescaped = [](std::string_view key) {
    std::string plain;
    AppendJsonUnescaped(&plain, key);
    return plain;
  };
  std::vector<std::string> replaced;
  replaced.reserve(count);
  JsonForEach(right, [&](std::string_view key, std::string_view) {
    replaced.push_back(unescaped(key));
    return true;
  });
  std::sort(replaced.begin(), replaced.end());
  std::string out = "{";
  const auto add = [&](std::string_view key, std::string_view value) {
    out.append(out.size() > 1 ? ",\"" : "\"").append(key).append("\":");
    AppendJsonCompact(&out, value);
    return true;
  };
  JsonForEach(left, [&](std::string_view key, std::string_view value) {
    if (!std::binary_search(replaced.begin(), replaced.end(), unescaped(key))) add(key, value);
    return call.frame.Spend(kUnitsPerKey);
  });
  JsonForEach(right, add);
  return call.frame.error.ok() ? call.Copy(out += '}') : call.Null();
}

// As jsonb's ||: two objects are merged. Anything else makes an array, to which an array gives its
// elements.
Datum JoinDocuments(const ScalarCall& call, Args a) {
  std::string_view sides[2];
  if (!ParseJson(a[0].text(), &sides[0]) || !ParseJson(a[1].text(), &sides[1])) {
    return call.Fail("invalid input syntax for type json", Reason::kInvalidText);
  }
  if (sides[0][0] == '{' && sides[1][0] == '{') return JoinObjects(call, sides[0], sides[1]);
  std::string out = "[";
  const auto add = [&](std::string_view, std::string_view element) {
    if (out.size() > 1) out += ',';
    AppendJsonCompact(&out, element);
    return true;
  };
  for (const std::string_view side : sides) {
    if (side[0] == '[') {
      JsonForEach(side, add);
    } else {
      add({}, side);
    }
  }
  return call.Copy(out += ']');
}

constexpr Overload kJsonBuildFunctions[] = {
    {"{||}", "jj", 'j', kPlain, JoinDocuments},  // MakeCall decides which || is meant
    {"json_from_scalar", "a", 't', kPlain, ToJson},
    {"to_json", "z", 'j', kPlain, ToJson},
    {"to_jsonb", "z", 'j', kPlain, ToJson},
    {"json_build_array", "z*", 'j', kTakesNull, BuildArray},
    {"jsonb_build_array", "z*", 'j', kTakesNull, BuildArray},
    {"json_build_object", "z*", 'j', kTakesNull, BuildObject},
    {"jsonb_build_object", "z*", 'j', kTakesNull, BuildObject},
};

}  // namespace

std::span<const Overload> JsonBuildFunctions() { return kJsonBuildFunctions; }

}  // namespace kalamdb::expr
