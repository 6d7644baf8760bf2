// Environment variables that override the file. A variable that is set to nothing counts as set.
#include <fmt/format.h>

#include <set>
#include <type_traits>

#include "base/whole_number.h"
#include "config/options.h"
#include "config/raw_config.h"

namespace kalamdb::config {

namespace {

// Nothing: it is no word for a switch.
std::optional<bool> SwitchOf(std::string_view text) {
  const std::string word = AsciiLower(text);
  if (word == "true" || word == "1" || word == "yes" || word == "on") return true;
  if (word == "false" || word == "0" || word == "no" || word == "off") return false;
  return std::nullopt;
}

template <typename T>
bool ParseBounded(std::string_view text, const OptionTraits& traits, T* out) {
  const std::optional<T> number = ParseWhole<T>(Trim(text));
  if (!number) return false;
  *out = *number;
  return std::cmp_greater_equal(*out, traits.least) && std::cmp_less_equal(*out, traits.most);
}

void Override(const Option& option, const std::string& variable, const std::string& text,
              RawConfig* raw) {
  if (text.empty() && option.traits.form == OptionTraits::Form::kNotEmptied) return;
  const auto set = [&]<typename T>(T value) {
    if constexpr (std::is_same_v<T, Ignored>) {
      NoteIgnored(option, variable, text, &raw->server);
    } else if constexpr (std::is_same_v<T, bool*>) {
      const std::optional<bool> said = SwitchOf(text);
      *value = said.value_or(option.traits.form == OptionTraits::Form::kOnUnlessNo);
      if (!said && !text.empty()) {
        raw->server.warnings.push_back(
            fmt::format("{} is neither true nor false, and counts as {}", variable, *value));
      }
    } else if constexpr (std::is_same_v<T, std::string*>) {
      *value = text;
    } else if constexpr (std::is_same_v<T, std::vector<std::string>*>) {
      *value = SplitList(text);
    } else if (!ParseBounded(text, option.traits, value)) {
      raw->notes.Fail(fmt::format("Invalid {} value: {}", variable, text));
    }
  };
  std::visit(set, option.value);
}

constexpr const char* kClusterVariables[] = {"KALAMDB_CLUSTER_ID",       "KALAMDB_NODE_ID",
                                             "KALAMDB_CLUSTER_NODE_ID",  "KALAMDB_CLUSTER_RPC_ADDR",
                                             "KALAMDB_CLUSTER_API_ADDR", "KALAMDB_CLUSTER_PEERS"};

// A half-configured cluster is worse than none: an operator who sets these expects other nodes.
void RefuseClusterVariables(const Environment& env, Notes* notes) {
  for (const char* name : kClusterVariables) {
    if (!env.contains(name)) continue;
    return notes->Fail(fmt::format(
        "{} has no effect: a cluster is described in the section [cluster]; unset it", name));
  }
}

}  // namespace

Status ApplyEnvironment(const Environment& environment, RawConfig* raw) {
  // These belong to the shell, and to fault points.
  std::set<std::string> known = {"KALAMDB_URL", "KALAMDB_USER", "KALAMDB_PASSWORD",
                                 "KALAMDB_CREDENTIALS_PATH", "KALAMDB_FAULT"};
  for (const Option& option : OptionsOf(&raw->server)) {
    for (const std::string& variable : SplitList(option.traits.variables)) {
      known.insert(variable);
      const auto found = environment.find(variable);
      if (found != environment.end()) Override(option, variable, found->second, raw);
    }
  }
  for (const auto& [variable, text] : environment) {
    if (!variable.starts_with("KALAMDB_") || known.contains(variable)) continue;
    raw->server.warnings.push_back(fmt::format("unknown variable {} is ignored", variable));
  }
  RefuseClusterVariables(environment, &raw->notes);
  return raw->notes.error;
}

}  // namespace kalamdb::config
