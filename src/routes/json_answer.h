// The answer to POST /v1/api/sql (docs/http.md).
//
//   {"results":[{...},...],"status":"success","took":1.2}
//
// `results` comes first and `status` last, so that a SELECT of any size is written as it is read.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "engine/answer.h"
#include "routes/body_buffer.h"
#include "server/reply_channel.h"

namespace kalamdb::server {

class JsonAnswer final : public engine::Answer {
 public:
  // `reader`: the role of the client that sees the errors. `directory`: for answers that are too
  // long for memory; it outlives this object.
  JsonAnswer(std::shared_ptr<ReplyChannel> channel, Role reader, const std::string* directory)
      : reply_(std::move(channel)), reader_(reader), directory_(directory) {}

  void Start(engine::Pace pace, StopToken* stop) override;
  Status Begin(const std::vector<query::ResultColumn>& columns) override;
  Status BeginCached(engine::EncodedColumns* cached) override;
  Status Row(std::span<const Datum> cells) override;
  void EndRows(std::string_view as_user, bool truncated) override;
  void Changed(query::DmlKind kind, uint64_t rows, std::string_view as_user) override;
  void Message(const query::Report& report, std::string_view as_user) override;
  // "255," and \u0001
  [[nodiscard]] Growth growth() const override { return {4, 6}; }
  void Resume(std::function<void()> rest) override { reply_.Resume(std::move(rest)); }
  void End(const engine::Ending& ending) override;
  void Fail(const engine::Failure& failure, const engine::Ending& ending) override;
  [[nodiscard]] const std::atomic<bool>* gone() const override { return reply_.gone(); }

  // Given back when the answer is made.
  void Hold(MemoryShare memory, std::shared_ptr<const void> files = nullptr) {
    memory_ = std::move(memory);
    files_ = std::move(files);
  }
  // Direct access, for callers that send their own bytes.
  [[nodiscard]] Reply& reply() { return reply_; }

 private:
  // Takes that much memory for the first result. Not earlier, since a write may wait long for its
  // commit.
  void BeginResult(size_t usual_bytes);
  Status SendChunk();
  [[nodiscard]] std::string& body() { return buffer_ ? *buffer_->tail() : body_; }

  ChannelReply reply_;
  MemoryShare memory_;
  std::shared_ptr<const void> files_;  // cold::Uploads::Hold
  const Role reader_;
  const std::string* const directory_;
  engine::Pace pace_ = engine::Pace::kAtOnce;
  StopToken* stop_ = nullptr;
  std::string body_;                    // what has not left yet
  std::unique_ptr<BodyBuffer> buffer_;  // in its place: kTogether
  bool streaming_ = false;              // a part has left
  bool first_result_ = true;
  bool closable_ = true;  // the body ends between two results, where an error can follow
  uint64_t rows_ = 0;     // of the current result
};

}  // namespace kalamdb::server
