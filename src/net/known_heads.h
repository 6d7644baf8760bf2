// Heads of requests that were parsed lately. Those of one application differ only in the token and
// in the length of the body, so they need no second parse.
#pragma once

#include <array>
#include <string>
#include <string_view>
#include <vector>

#include "net/request_parser.h"

namespace kalamdb::net {

// For one thread.
class KnownHeads {
 public:
  // As ParseHead.
  HeadFault Parse(std::string_view bytes, RequestHead* head);
  void Clear();

 private:
  struct Known {
    std::string bytes;
    RequestHead head;  // of `bytes`
    // The fields whose values may differ, in the order in which `bytes` has them.
    std::array<Header, 2> variable;
    // If `other` differs only in plain values of these fields, fills `out` as ParseHead would.
    bool Match(std::string_view other, RequestHead* out) const;
  };
  void Remember(std::string_view bytes, const RequestHead& head);

  std::vector<Known> known_;
  size_t latest_ = 0;  // the one that was found or parsed last
};

}  // namespace kalamdb::net
