#include "topics/requests.h"

#include <fmt/format.h>

#include "base/bytes.h"
#include "catalog/topic.h"

namespace kalamdb::topics {

Status CheckName(std::string_view what, std::string_view name) {
  if (!name.empty() && name.size() <= catalog::kMaxTopicNameBytes) return {};
  return {ErrorCode::kInvalidInput,
          fmt::format("{} must have 1 to {} bytes", what, catalog::kMaxTopicNameBytes)};
}

ConsumerId ConsumerNamed(std::string_view name) { return Fnv1a64(name) | 1; }

}  // namespace kalamdb::topics
