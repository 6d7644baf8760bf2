// Shared bytes that carry their charge.
#include "base/send_memory.h"

namespace kalamdb {

std::shared_ptr<const std::string> SendMemory::Share(std::string bytes) {
  struct Charged {
    std::string bytes;
    Charge charge;
  };
  const auto held = std::make_shared<Charged>(Charged{std::move(bytes), Charge(this)});
  held->charge.Set(held->bytes.size());
  return {held, &held->bytes};
}

}  // namespace kalamdb
