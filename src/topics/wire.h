// Requests and batches as JSON, the same over HTTP and WebSocket (docs/topics.md).
#pragma once

#include <boost/json/fwd.hpp>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "topics/requests.h"

namespace kalamdb::topics {

inline constexpr std::string_view kConsumePath = "/v1/api/topics/consume";
inline constexpr std::string_view kAckPath = "/v1/api/topics/ack";
inline constexpr size_t kMaxRequestBytes = 8192;
// Shorter than the request timeout of the existing clients.
inline constexpr int64_t kMaxWaitSeconds = 25;

// All errors are kInvalidInput. Unknown members are ignored. `consumer` stays 0 unless the request
// names one.
Result<Fetch> ParseFetch(const boost::json::object& request);
Result<Fetch> ParseFetch(std::string_view body);
Result<Acknowledgement> ParseAcknowledgement(std::string_view body);
// Only `upto_offset`, and `partition_id` if that is asked for.
Status ParseAcknowledgedOffset(const boost::json::object& request, bool with_partition,
                               Acknowledgement* ack);

// Appends the members of a batch's object, without its braces.
Status AppendBatch(std::string_view topic, const Batch& batch, std::string* json);

// `json` is an object that begins with what AppendBatch wrote.
bool IsEmptyBatch(std::string_view json);

struct WireError {
  int http_status;
  std::string_view code;
  std::string_view message = {};  // may point into the status
};
WireError WireErrorOf(const Status& status, Role reader);

}  // namespace kalamdb::topics
