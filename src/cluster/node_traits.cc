#include "cluster/node_traits.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

namespace kalamdb::cluster {
namespace {

// Returns what stands before `separator`, and leaves what follows it.
std::string_view TakeUntil(char separator, std::string_view* text) {
  const std::string_view taken = text->substr(0, text->find(separator));
  text->remove_prefix(std::min(taken.size() + 1, text->size()));
  return taken;
}

unsigned NumberOr(unsigned otherwise, std::string_view text) {
  std::from_chars(text.data(), text.data() + text.size(), otherwise);
  return otherwise;
}

}  // namespace

std::string EncodeTraits(const NodeTraits& traits) {
  return fmt::format("{},{},{} {}", traits.log_version, traits.voters, traits.program, traits.zone);
}

NodeTraits DecodeTraits(std::string_view text) {
  std::string_view fields = TakeUntil(' ', &text);
  NodeTraits traits;
  traits.log_version = NumberOr(1, TakeUntil(',', &fields));
  traits.voters = NumberOr(0, TakeUntil(',', &fields));
  traits.program = TakeUntil(',', &fields);
  traits.zone = text;
  return traits;
}

}  // namespace kalamdb::cluster
