// See block.h.
#include "storage/block.h"

#include <algorithm>
#include <vector>

namespace kalamdb::storage {

bool JoinBlocks(std::span<const std::string_view> parts, bool whole, std::string* joined) {
  joined->clear();
  // Most often rows have come in the order of their keys, and none has gone.
  int last = -1;
  bool appended = true;
  for (const std::string_view part : parts) {
    BlockReader in(part);
    for (; in.Next(); last = in.number()) {
      appended = appended && in.number() > last && !in.value().empty();
    }
    if (in.damaged()) return false;
    if (appended) joined->append(part);
  }
  if (appended) return true;

  std::vector<std::string_view> values;  // in the order of `parts`
  std::vector<uint64_t> order;           // number << 32 | index in `values`
  for (const std::string_view part : parts) {
    for (BlockReader in(part); in.Next(); values.push_back(in.value())) {
      order.push_back(uint64_t{in.number()} << 32 | values.size());
    }
  }
  // The oldest part is in order, and is most often much larger than the others.
  const auto unsorted = std::is_sorted_until(order.begin(), order.end());
  std::sort(unsorted, order.end());
  std::inplace_merge(order.begin(), unsorted, order.end());
  joined->clear();
  for (size_t i = 0; i < order.size(); ++i) {
    const auto number = static_cast<uint16_t>(order[i] >> 32);
    if (i + 1 < order.size() && order[i + 1] >> 32 == number) continue;
    const std::string_view value = values[static_cast<uint32_t>(order[i])];
    if (!whole || !value.empty()) AppendMember(joined, number, value);
  }
  return true;
}

}  // namespace kalamdb::storage
