#include "client/http_pipeline.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

#include <thread>

namespace kalamdb::client {
namespace {

// The test plays the server, in the same thread: the kernel accepts and buffers meanwhile.
class HttpPipelineTest : public ::testing::Test {
 protected:
  void SetUp() override {
    sockaddr_in address{.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t size = sizeof address;
    auto* const any = reinterpret_cast<sockaddr*>(&address);
    ASSERT_EQ(
        bind(listener_, any, size) | listen(listener_, 4) | getsockname(listener_, any, &size), 0);
    const std::string url = fmt::format("http://127.0.0.1:{}", ntohs(address.sin_port));
    http_.emplace(*ParseServerUrl(url), Timeouts(), -1);
  }
  void TearDown() override { close(listener_); }

  void Send(std::string path) {
    HttpRequest request;
    request.path = std::move(path);
    http_->Send(std::move(request));
  }
  // Returns what the next connection has sent, once that includes `last`.
  std::string Accept(std::string_view last) {
    server_ = Socket::Adopt(accept4(listener_, nullptr, nullptr, SOCK_NONBLOCK));
    std::string sent;
    for (char buffer[512]; !sent.contains(last) || !sent.ends_with("\r\n\r\n");) {
      const size_t bytes = server_.Read(buffer, sizeof buffer, Soon())->bytes;
      if (bytes == 0) break;
      sent.append(buffer, bytes);
    }
    return sent;
  }
  void Reply(std::string_view bytes) { ASSERT_TRUE(server_.Write(bytes, Soon()).ok()); }
  std::string NextBody() {
    const Result<std::optional<HttpResponse>> received = http_->Receive(Soon());
    return received.ok() && received->has_value() ? (*received)->body : "no answer";
  }
  static Deadline Soon() { return In(std::chrono::seconds(10)); }

  const int listener_ = socket(AF_INET, SOCK_STREAM, 0);
  Socket server_;
  std::optional<HttpPipeline> http_;
};

TEST_F(HttpPipelineTest, AnswersAreToldApartHoweverTheyArrive) {
  for (const char* path : {"/a", "/b", "/c"}) Send(path);
  Accept("/c");
  Reply(
      "HTTP/1.1 200 OK\r\ncontent-length: 1\r\n\r\naHTTP/1.1 200 OK\r\ncontent-length: "
      "1\r\n\r\nbHTTP/1.1 2");
  EXPECT_EQ(NextBody(), "a");
  EXPECT_EQ(NextBody(), "b");
  EXPECT_FALSE(http_->Receive(Clock::now())->has_value());
  Reply("00 OK\r\ncontent-length: 1\r\n\r\nc");
  EXPECT_EQ(NextBody(), "c");
  EXPECT_EQ(http_->unanswered(), 0u);
}

TEST_F(HttpPipelineTest, RequestsBehindAnAnnouncedEndGoToANewConnection) {
  for (const char* path : {"/a", "/b"}) Send(path);
  Accept("/b");
  Reply("HTTP/1.1 200 OK\r\nconnection: close\r\ncontent-length: 1\r\n\r\na");
  EXPECT_EQ(NextBody(), "a");
  ASSERT_FALSE(http_->Receive(Clock::now())->has_value());
  EXPECT_TRUE(Accept("/b").starts_with("GET /b "));
  Reply("HTTP/1.1 200 OK\r\ncontent-length: 1\r\n\r\nb");
  EXPECT_EQ(NextBody(), "b");
}

TEST_F(HttpPipelineTest, ALongPageOfAnErrorIsNotReadToItsEnd) {
  Send("/a");
  Accept("/a");
  const std::jthread server([this] {
    (void)server_.Write("HTTP/1.1 502 Bad Gateway\r\ncontent-length: 900000000\r\n\r\n" +
                            std::string(2 * HttpPipeline::kMostRefusalBytes, 'x'),
                        Soon());
  });
  EXPECT_EQ(http_->Receive(Soon()).status().message(), "it answers 502 with a long page");
}

TEST_F(HttpPipelineTest, ABreakEndsAllRequestsAndRepeatsNone) {
  for (const char* path : {"/a", "/b"}) Send(path);
  Accept("/b");
  server_.Close();
  EXPECT_EQ(http_->Receive(Soon()).code(), ErrorCode::kUnavailable);
  EXPECT_EQ(http_->unanswered(), 0u);
  Send("/c");
  EXPECT_TRUE(Accept("/c").starts_with("GET /c "));
}

}  // namespace
}  // namespace kalamdb::client
