#include "routes/download_conditions.h"

#include <fmt/format.h>

namespace kalamdb::server {

DownloadConditions::DownloadConditions(const net::RequestHead& head)
    : range_(head.value(net::Header::kRange)),
      if_none_match_(head.value(net::Header::kIfNoneMatch)) {
  if (head.has(net::Header::kIfRange)) if_range_ = head.value(net::Header::kIfRange);
}

std::optional<net::ByteRange> DownloadConditions::Choose(uint64_t size, std::string_view version,
                                                         Response* head) const {
  const std::string etag = fmt::format("\"{}\"", version);
  head->headers += fmt::format("etag: {}\r\naccept-ranges: bytes\r\n", etag);
  if (if_none_match_ == "*" || net::ListHasToken(if_none_match_, etag) ||
      net::ListHasToken(if_none_match_, "W/" + etag)) {
    head->status = 304;
    return std::nullopt;
  }
  const std::optional<net::ByteRange> part =
      if_range_.value_or(etag) == etag ? net::ParseByteRange(range_, size) : std::nullopt;
  if (!part) return net::ByteRange{0, size};
  if (part->length == 0) {
    head->status = 416;
    head->headers += fmt::format("content-range: bytes */{}\r\n", size);
    return std::nullopt;
  }
  head->status = 206;
  head->headers += fmt::format("content-range: bytes {}-{}/{}\r\n", part->offset,
                               part->offset + part->length - 1, size);
  return part;
}

}  // namespace kalamdb::server
