// What every kind of connection relies on.
#include "server/stream.h"

#include <sys/socket.h>

#include <future>

#include "server/reply_channel.h"
#include "server_fixture.h"

namespace kalamdb::server {
namespace {

constexpr std::chrono::seconds kLongestWait{20};

class Streams : public ServerTest {};

// Fills its socket and empties it again before the loop sees any event of it.
class SelfDraining final : public Stream {
 public:
  SelfDraining(IoLoop* loop, int fd, std::shared_ptr<std::promise<bool>> resumed)
      : Stream(loop, net::Transport(net::Socket(fd)), {}), resumed_(std::move(resumed)) {}

  void Run(const net::Socket& other_end) {
    ASSERT_TRUE(Open());
    queue_.Append(std::string(4 << 20, 'x'));
    ASSERT_TRUE(Flush() && blocked());
    for (std::string read(1 << 20, '\0'); blocked(); Flush()) {
      ASSERT_GT(recv(other_end.fd(), read.data(), read.size(), 0), 0);
    }
  }

 private:
  void OnDrained() override { drained_ = true; }
  void OnResume() override { resumed_->set_value(drained_); }
  void OnReadable() override {}
  void OnReadDeadline(DeadlineClass) override {}
  void OnSendStalled() override {}
  void OnShutdown() override { Close(); }
  void OnClose() override {}

  const std::shared_ptr<std::promise<bool>> resumed_;
  bool drained_ = false;
};

TEST_F(Streams, GoOnWhoeverEmptiesTheirQueue) {
  Start();
  int ends[2];
  ASSERT_EQ(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends), 0);
  const net::Socket other_end(ends[1]);
  const auto resumed = std::make_shared<std::promise<bool>>();
  std::future<bool> after_draining = resumed->get_future();
  auto* const loop = static_cast<IoLoop*>(server_->loop(0));
  loop->Post([&] { (new SelfDraining(loop, ends[0], resumed))->Run(other_end); });
  ASSERT_EQ(after_draining.wait_for(kLongestWait), std::future_status::ready);
  EXPECT_TRUE(after_draining.get());
}

TEST_F(Streams, TheRestOfARequestRunsOnItsLoopAlsoWithoutItsConnection) {
  Start();
  auto* const loop = static_cast<IoLoop*>(server_->loop(0));
  const auto channel =
      std::make_shared<ReplyChannel>(loop->shared_from_this(), nullptr, AnswerContext(), true);
  const auto ran = std::make_shared<std::promise<bool>>();
  std::future<bool> on_loop = ran->get_future();
  channel->Resume([ran, loop] { ran->set_value(loop->InThread()); });
  ASSERT_EQ(on_loop.wait_for(kLongestWait), std::future_status::ready);
  EXPECT_TRUE(on_loop.get());
}

}  // namespace
}  // namespace kalamdb::server
