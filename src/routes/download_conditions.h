// The headers with which a client asks for a part of a download, or only for a changed one (RFC 9110
// 13, 14).
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "net/byte_range.h"
#include "server/route.h"

namespace kalamdb::server {

class DownloadConditions {
 public:
  explicit DownloadConditions(const net::RequestHead& head);

  // Returns the bytes to send of content with this `size` and `version`, and sets the status and
  // the headers of `head` for them. Nothing: `head` is the whole answer, 304 or 416.
  std::optional<net::ByteRange> Choose(uint64_t size, std::string_view version,
                                       Response* head) const;

 private:
  std::string range_, if_none_match_;
  std::optional<std::string> if_range_;
};

}  // namespace kalamdb::server
