// Who a node is, and where it finds the others.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "cluster/contacts.h"
#include "storage/data_directory.h"

namespace kalamdb::cluster {

struct NodeOptions {
  std::string cluster_id;
  uint64_t id = 0;
  std::string address;  // URL of this node's API, as others reach it
  std::vector<Peer> peers;
  bool allow_http = true;  // of nodes on other machines
  unsigned election_millis = 500, heartbeat_millis = 125;
  std::string key;      // what nodes show each other
  std::string program;  // the version of this server
  std::string zone;
  unsigned voters = 3;
  uint64_t catch_up_bytes_per_second = 0;  // see Node::CatchUpRate
  size_t log_cache_bytes = 0;              // ConsensusOptions::cache_bytes
  storage::DataDirectory data;
};

}  // namespace kalamdb::cluster
