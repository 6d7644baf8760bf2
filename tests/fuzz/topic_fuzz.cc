// Requests to consume and to acknowledge, and stored messages: no crash, bounds kept.
#include <cstdint>
#include <cstdlib>
#include <string>

#include "catalog/topic.h"
#include "topics/wire.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace kalamdb;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  if (const Result<topics::Fetch> fetch = topics::ParseFetch(bytes); fetch.ok()) {
    if (fetch->topic.empty() || fetch->group.size() > catalog::kMaxTopicNameBytes) std::abort();
    if (fetch->limit < 0 || fetch->start.offset < 0) std::abort();
    if (fetch->wait_millis < 0 || fetch->wait_millis > topics::kMaxWaitSeconds * 1000) std::abort();
  }
  if (const auto ack = topics::ParseAcknowledgement(bytes); ack.ok()) {
    if (ack->group.empty() || ack->upto < 0 || ack->upto == INT64_MAX) std::abort();
  }
  topics::Batch batch;
  batch.messages.emplace_back(bytes);
  std::string json;
  (void)topics::AppendBatch("a.b", batch, &json);
  return 0;
}
