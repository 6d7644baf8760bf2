// Heads of requests that were parsed lately. Those of one client are alike but for the length of
// the body, and need no second look.
#pragma once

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
    RequestHead head;         // of `bytes`
    std::string_view length;  // the digits of Content-Length in `bytes`; may be empty
    // Whether `other` differs in these digits alone. `content_length`: what they say there.
    bool Fits(std::string_view other, uint64_t* content_length) const;
  };
  void Remember(std::string_view bytes, const RequestHead& head);

  std::vector<Known> known_;
  size_t latest_ = 0;  // the one that was found or parsed last
};

}  // namespace kalamdb::net
