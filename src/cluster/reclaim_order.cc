#include "cluster/reclaim_order.h"

#include "base/bytes.h"

namespace kalamdb::cluster {
namespace {

constexpr char kOrderVersion = 1;
constexpr int kClosed = 1, kThorough = 2;

}  // namespace

std::string EncodeReclaimOrder(const ReclaimOrder& order) {
  const storage::ReclaimRequest& request = order.request;
  const int flags = (request.closed ? kClosed : 0) | (request.thorough ? kThorough : 0);
  std::string out = {kOrderVersion, static_cast<char>(flags)};
  AppendVarint(&out, order.position);
  AppendVarint(&out, order.node);
  AppendVarint(&out, static_cast<uint64_t>(order.given_millis));
  AppendVarint(&out, request.at_most_bytes);
  AppendLengthPrefixed(&out, order.job);
  for (const storage::KeyRange& range : request.ranges) {
    out.push_back(static_cast<char>(range.family));
    AppendLengthPrefixed(&out, range.begin);
    AppendLengthPrefixed(&out, range.end);
  }
  return out;
}

Result<ReclaimOrder> DecodeReclaimOrder(std::string_view bytes) {
  ByteReader in(bytes);
  ReclaimOrder order;
  bool good = in.Byte() == kOrderVersion;
  const int flags = in.Byte();
  order.request.closed = (flags & kClosed) != 0;
  order.request.thorough = (flags & kThorough) != 0;
  order.position = in.Varint();
  order.node = in.Varint();
  order.given_millis = static_cast<int64_t>(in.Varint());
  order.request.at_most_bytes = in.Varint();
  order.job = in.LengthPrefixed();
  while (good && in.ok() && !in.empty()) {
    const uint8_t family = in.Byte();
    good = family < storage::kFamilies;
    order.request.ranges.push_back({static_cast<storage::Family>(family),
                                    std::string(in.LengthPrefixed()),
                                    std::string(in.LengthPrefixed())});
  }
  if (!good || !in.ok() || order.given_millis < 0)
    return Corruption("an order to reclaim space is damaged");
  return order;
}

}  // namespace kalamdb::cluster
