// What connections of HTTP and of PostgreSQL's wire share: they wait for answers that other threads
// compute, and they count against the limit of their address.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "server/reply_channel.h"
#include "server/response.h"
#include "server/stream.h"
#include "server/unread_answers.h"

namespace kalamdb::server {

// Belongs to its loop's thread.
class AnsweredStream : public Stream {
 public:
  // A request gets one of three: a whole answer, a restart, or an answer in parts.
  virtual void OnAnswer(Response&& response) = 0;
  // Only a request of HTTP can begin again.
  virtual void OnRestart(Restart&&) { Close(); }
  virtual void OnStreamBegin(const Response& head) = 0;
  // `broken`: nothing follows, and it is not complete.
  virtual void OnStreamChunks(std::vector<std::string> chunks, bool end, bool broken) = 0;
  // A hand-over of the cluster's lead does not wait for the current request any more.
  void ReleaseAdmission();

 protected:
  using Stream::Stream;

  struct AddressSlot {
    bool refused = false;  // the address has as many connections as it may have
    bool counted = false;  // false also if the address has no limit
    uint32_t open = 0;     // how many it had before
  };
  // Counts a new connection of `peer`. The connection then keeps `counted` in `counted_`.
  static AddressSlot TakeAddressSlot(IoLoop* loop, const IpAddress& peer);
  // The socket closes or changes hands: releases its slot and the charge of its unread answer.
  void ReleaseCounts();
  // From now on the connection does not count for its address.
  void ReleaseAddressSlot();
  // Nothing more arrives through the channel, if there is one.
  void DropChannel();
  // Counts what the client has not read of a complete answer, until it has read all. ChooseWait
  // calls it. An empty `user` counts nothing.
  void ChargeUnread(const std::string& user);

  std::shared_ptr<ReplyChannel> channel_;  // of the answer that is being computed
  bool counted_ = false;
  bool admitted_ = false;  // by cluster::Gate::Admit

 private:
  void OnProgress() override;

  std::unique_ptr<UnreadAnswers::Charge> unread_charge_;
};

}  // namespace kalamdb::server
