#include "cluster/node_traits.h"

#include <fmt/format.h>

#include "base/take_word.h"
#include "base/whole_number.h"

namespace kalamdb::cluster {

std::string EncodeTraits(const NodeTraits& traits) {
  return fmt::format("{},{},{} {}", traits.log_version, traits.voters, traits.program, traits.zone);
}

NodeTraits DecodeTraits(std::string_view text) {
  std::string_view fields = TakeWord(&text);
  NodeTraits traits;
  traits.log_version = ParseWhole<unsigned>(TakeWord(&fields, ',')).value_or(kLogVersionOfRecords);
  traits.voters = ParseWhole<unsigned>(TakeWord(&fields, ',')).value_or(0);
  traits.program = TakeWord(&fields, ',');
  traits.zone = text;
  return traits;
}

}  // namespace kalamdb::cluster
