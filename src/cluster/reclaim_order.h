// The leader's order to all nodes to remove deleted keys from their own files (reclaimer.h).
//
//   kMeta, catalog::ReclaimOrderKey(position) -> 1 byte   version: 1
//                                                1 byte   flags: 1 closed, 2 thorough
//                                                varints  position, node, Unix milliseconds,
//                                                         at_most_bytes
//                                                the job's id behind its length
//                                                for each range: 1 byte of family, then its begin
//                                                and its end, each behind its length
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/status.h"
#include "storage/hot_store.h"

namespace kalamdb::cluster {

struct ReclaimOrder {
  uint64_t position = 0;  // of the log, when the keys were gone
  uint64_t node = 0;      // that gave the order
  int64_t given_millis = 0;
  storage::ReclaimRequest request;  // without `deleted_by` and `stopped`, which are each node's own
  std::string job;                  // its id, for the server's log
};

std::string EncodeReclaimOrder(const ReclaimOrder& order);
Result<ReclaimOrder> DecodeReclaimOrder(std::string_view bytes);

}  // namespace kalamdb::cluster
