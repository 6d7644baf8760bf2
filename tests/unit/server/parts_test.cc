// The pieces that need no socket.
#include <gtest/gtest.h>

#include "base/memory_share.h"
#include "http/ws_frame.h"
#include "net/client_address.h"
#include "net/known_heads.h"
#include "net/multipart.h"
#include "net/request_parser.h"
#include "routes/json_visit.h"
#include "server/deadlines.h"
#include "server/file_budget.h"
#include "server/live_tickets.h"
#include "server/rate_limiter.h"
#include "server/response.h"

namespace kalamdb::server {
namespace {

TEST(TokenBucket, RefillsContinuously) {
  TokenBucket b;
  int64_t now = 1000;
  for (int i = 0; i < 10; ++i) EXPECT_TRUE(b.Take(10, now));
  EXPECT_FALSE(b.Take(10, now));
  EXPECT_FALSE(b.Take(10, now + 99));
  EXPECT_TRUE(b.Take(10, now + 200));
  now += 100'000;
  for (int i = 0; i < 10; ++i) EXPECT_TRUE(b.Take(10, now));
  EXPECT_FALSE(b.Take(10, now));
}

TEST(TokenBucket, RefillsNoTimeTwice) {
  TokenBucket b;
  for (int i = 0; i < 10; ++i) EXPECT_TRUE(b.Take(10, 2000));
  EXPECT_FALSE(b.Take(10, 1000));
  EXPECT_FALSE(b.Take(10, 2000));
}

TEST(KeyedLimiter, ForgetsKeysThatAreFullAgain) {
  KeyedLimiter limiter(5);
  for (int i = 0; i < 5000; ++i) EXPECT_TRUE(limiter.Allow(std::to_string(i), 1000 + i * 10));
  EXPECT_LT(limiter.entries(), 300U);
  limiter.Trim(1'000'000);
  EXPECT_EQ(limiter.entries(), 0U);
}

TEST(AddressGuard, BansAfterTenViolationsForLongerAndLonger) {
  RateLimitSection config;
  config.max_requests_per_ip_per_sec = 1;
  config.ban_duration_seconds = 10;
  AddressGuard guard(config);
  const IpAddress a = *IpAddress::Parse("203.0.113.5");
  int64_t now = 1000;
  EXPECT_EQ(guard.OnRequest(a, now), AddressGuard::Verdict::kAllowed);
  for (int i = 0; i < 10; ++i) {
    EXPECT_EQ(guard.OnRequest(a, now), AddressGuard::Verdict::kTooManyRequests) << i;
  }
  EXPECT_EQ(guard.OnRequest(a, now), AddressGuard::Verdict::kBanned);
  EXPECT_EQ(guard.BanSeconds(a, now), 10);
  EXPECT_EQ(guard.BanSeconds(a, now + 9'999), 1);
  now += 10'001;
  EXPECT_EQ(guard.OnRequest(a, now), AddressGuard::Verdict::kAllowed);
  for (int i = 0; i < 10; ++i) {
    EXPECT_EQ(guard.OnRequest(a, now), AddressGuard::Verdict::kTooManyRequests) << i;
  }
  EXPECT_EQ(guard.BanSeconds(a, now), 20);
}

TEST(AddressGuard, BansAnAddressOnlyAtTwiceItsRate) {
  RateLimitSection config;
  config.max_requests_per_ip_per_sec = 200;
  AddressGuard guard(config);
  const IpAddress a = *IpAddress::Parse("203.0.113.5");
  int64_t now = 1000;
  for (; now < 60'000; now += 3) ASSERT_NE(guard.OnRequest(a, now), AddressGuard::Verdict::kBanned);
  for (; now < 62'500; now += 2) guard.OnRequest(a, now);
  EXPECT_GT(guard.BanSeconds(a, now), 0);
}

TEST(AddressGuard, NeverBansAClientThatWaitsAfterEachRefusal) {
  RateLimitSection config;
  config.max_requests_per_ip_per_sec = 1;
  AddressGuard guard(config);
  const IpAddress a = *IpAddress::Parse("203.0.113.5");
  for (int64_t now = 1000; now < 30'000; now += 1000) {
    EXPECT_EQ(guard.OnRequest(a, now), AddressGuard::Verdict::kAllowed) << now;
    EXPECT_EQ(guard.OnRequest(a, now), AddressGuard::Verdict::kTooManyRequests) << now;
  }
}

TEST(AddressGuard, IsBoundedAndKeepsTheBanned) {
  RateLimitSection config;
  config.max_requests_per_ip_per_sec = 1;
  config.cache_max_entries = 100;
  AddressGuard guard(config);
  const IpAddress bad = *IpAddress::Parse("198.51.100.1");
  for (int i = 0; i < 12; ++i) (void)guard.OnRequest(bad, 1000);
  for (int i = 0; i < 10'000; ++i) {
    IpAddress a;
    a.family = 4;
    a.bytes = {10, static_cast<unsigned char>(i >> 8), static_cast<unsigned char>(i), 1};
    (void)guard.OnRequest(a, 1000 + i / 100);
    uint32_t current = 0;
    EXPECT_TRUE(guard.OpenSocket(a, &current));
  }
  EXPECT_LE(guard.entries(), 100U);
  EXPECT_GT(guard.BanSeconds(bad, 201'000), 0);
}

TEST(AddressGuard, CountsAnIpv6NetworkAsOneAddress) {
  RateLimitSection config;
  config.max_requests_per_ip_per_sec = 1;
  config.max_connections_per_ip = 1;
  AddressGuard guard(config);
  const auto at = [](int host) {
    return *IpAddress::Parse(fmt::format("2001:db8:1:1::{:x}", host));
  };
  for (int i = 1; i < 20; ++i) (void)guard.OnRequest(at(i), 1000);
  EXPECT_GT(guard.BanSeconds(at(99), 1000), 0);
  EXPECT_EQ(guard.BanSeconds(*IpAddress::Parse("2001:db8:1:2::1"), 1000), 0);
  uint32_t current = 0;
  EXPECT_TRUE(guard.OpenSocket(at(1), &current));
  EXPECT_FALSE(guard.OpenSocket(at(2), &current));
  guard.CloseSocket(at(3));
  EXPECT_TRUE(guard.OpenSocket(at(2), &current));
}

net::RequestHead Parsed(const std::string& text) {
  net::RequestHead head;
  EXPECT_EQ(net::ParseHead(text, &head), net::HeadFault::kNone);
  return head;
}

TEST(ConnectionCounts, LimitOneAddressAndAWholeIpv6Network) {
  RateLimitSection config;
  config.max_http_connections_per_ip = 2;
  ConnectionCounts counts(config, 1000);
  const auto at = [](std::string_view text) { return *IpAddress::Parse(text); };
  EXPECT_FALSE(counts.Limits(at("127.0.0.1")));
  EXPECT_TRUE(counts.Limits(at("203.0.113.9")));
  uint32_t current = 0;
  EXPECT_TRUE(counts.Open(at("203.0.113.9"), &current));
  EXPECT_TRUE(counts.Open(at("203.0.113.9"), &current));
  EXPECT_FALSE(counts.Open(at("203.0.113.9"), &current));
  EXPECT_EQ(current, 2U);
  EXPECT_TRUE(counts.Open(at("203.0.113.10"), &current));
  counts.Close(at("203.0.113.9"));
  EXPECT_TRUE(counts.Open(at("203.0.113.9"), &current));
  EXPECT_TRUE(counts.Open(at("2001:db8:1:1::1"), &current));
  EXPECT_TRUE(counts.Open(at("2001:db8:1:1::2"), &current));
  EXPECT_FALSE(counts.Open(at("2001:db8:1:1::3"), &current));
  EXPECT_TRUE(counts.Open(at("2001:db8:1:2::1"), &current));
}

TEST(LiveTickets, AccountsThatHoardThemDoNotLockOthersOut) {
  LiveTickets tickets;
  const std::string early = tickets.Issue("ann", "of ann", 0);
  for (size_t i = 0; i < 2 * LiveTickets::kMost; ++i) {
    ASSERT_NE(tickets.Issue("hoarder" + std::to_string(i % 200), "token", 1), "") << i;
  }
  EXPECT_EQ(tickets.Redeem(tickets.Issue("bob", "of bob", 2), 3), "of bob");
  EXPECT_EQ(tickets.Redeem(early, 3), "of ann");
}

TEST(LiveTickets, TrimForgetsOnlyExpiredOnes) {
  LiveTickets tickets;
  const std::string old = tickets.Issue("ann", "old", 0), fresh = tickets.Issue("ann", "fresh", 10);
  tickets.Trim(LiveTickets::kLifeMillis + 1);
  EXPECT_EQ(tickets.Redeem(old, 10), "");
  EXPECT_EQ(tickets.Redeem(fresh, 10), "fresh");
}

TEST(LiveTickets, AreBoundedHoweverManyAccountsAsk) {
  LiveTickets tickets;
  for (size_t i = 0; i < LiveTickets::kMost; ++i) tickets.Issue(std::to_string(i), "token", 0);
  EXPECT_EQ(tickets.Issue("ann", "token", 1), "");
  EXPECT_NE(tickets.Issue("ann", "token", LiveTickets::kLifeMillis + 1), "");
}

TEST(ClusterLiveTicket, OpensOnlyUnchangedWithItsKeyAndForAWhile) {
  const std::string text = ClusterLiveTicket{"0a1b", 7}.Seal("key", 1000);
  const auto opened = ClusterLiveTicket::Open(text, "key", 1030);
  ASSERT_TRUE(opened);
  EXPECT_EQ(opened->ticket, "0a1b");
  EXPECT_EQ(opened->node, 7u);
  EXPECT_FALSE(ClusterLiveTicket::Open(text, "another key", 1030));
  EXPECT_FALSE(ClusterLiveTicket::Open(text, "key", 1100));
  for (size_t i = 0; i < text.size(); ++i) {
    std::string changed = text;
    changed[i] ^= 1;
    EXPECT_FALSE(ClusterLiveTicket::Open(changed, "key", 1030)) << i;
    EXPECT_FALSE(ClusterLiveTicket::Open(text.substr(0, i), "key", 1030)) << i;
  }
}

TEST(FileBudget, KeepsFilesForTheStoreHoweverManyClientsAreAllowed) {
  ServerConfig config;
  EXPECT_EQ(ShareOutFiles(255, config).code(), ErrorCode::kInvalidOperation);
  for (const uint64_t limit : {256, 1024, 4096, 20'000}) {
    const FileBudget budget = *ShareOutFiles(limit, config);
    const uint64_t taken = budget.sockets + static_cast<uint64_t>(budget.store);
    EXPECT_GE(budget.store, 64) << limit;
    EXPECT_GE(budget.sockets, limit / 4) << limit;
    EXPECT_LE(taken + std::min<uint64_t>(256, limit / 4), limit) << limit;
  }
  const FileBudget plenty = *ShareOutFiles(1'048'576, config);
  EXPECT_EQ(plenty.store, 512);
  EXPECT_EQ(plenty.sockets, config.performance.max_connections + kSocketsForRequests);
  config.storage.rocksdb.max_open_files = -1;
  EXPECT_EQ(ShareOutFiles(20'000, config)->store, 5000);
}

TEST(RequestMemory, IsBoundedOverAllSharesAndGivenBack) {
  const auto memory = std::make_shared<MemoryBudget>(100);
  MemoryShare a, b;
  EXPECT_TRUE(a.Resize(memory, 60));
  EXPECT_FALSE(b.Resize(memory, 50));
  EXPECT_TRUE(b.Resize(memory, 40));
  EXPECT_TRUE(a.Resize(memory, 10));
  EXPECT_TRUE(b.Resize(memory, 90));
  {
    const MemoryShare moved = std::move(b);
  }
  EXPECT_EQ(memory->taken(), 10U);
}

TEST(RequestMemory, LargeRequestsLeaveAQuarterToSmallOnes) {
  const auto memory = std::make_shared<MemoryBudget>(400'000);
  MemoryShare large, more, small;
  EXPECT_TRUE(large.Resize(memory, 300'000));
  EXPECT_FALSE(more.Resize(memory, 70'000));
  EXPECT_TRUE(small.Resize(memory, 60'000));
}

TEST(ProxyRules, TrustOnlyLoopbackAndTheConfiguredRanges) {
  const auto rules = net::ProxyRules::Parse({"10.0.0.0/8", "192.0.2.7"});
  ASSERT_TRUE(rules.ok());
  EXPECT_FALSE(net::ProxyRules::Parse({"10.0.0.0/33"}).ok());
  auto resolve = [&](const char* peer, const std::string& headers) {
    const std::string text = "GET / HTTP/1.1\r\n" + headers + "\r\n";
    return rules->Resolve(*IpAddress::Parse(peer), Parsed(text)).address.ToString();
  };
  const std::string forwarded = "X-Forwarded-For: 203.0.113.8, 10.0.0.1\r\n";
  EXPECT_EQ(resolve("127.0.0.1", forwarded), "203.0.113.8");
  EXPECT_EQ(resolve("10.9.9.9", forwarded), "203.0.113.8");
  EXPECT_EQ(resolve("::ffff:192.0.2.7", forwarded), "203.0.113.8");
  EXPECT_EQ(resolve("192.0.2.8", forwarded), "192.0.2.8");
  const std::string of_node = "GET / HTTP/1.1\r\n" + forwarded + "\r\n";
  EXPECT_EQ(
      rules->Resolve(*IpAddress::Parse("192.0.2.8"), Parsed(of_node), true).address.ToString(),
      "203.0.113.8");
  // The first entry is what the client made up.
  EXPECT_EQ(resolve("127.0.0.1", "X-Forwarded-For: 198.51.100.7, 203.0.113.8\r\n"), "203.0.113.8");
  EXPECT_EQ(resolve("10.9.9.9", "X-Forwarded-For: 127.0.0.2\r\nX-Real-IP: 2001:db8::1\r\n"),
            "2001:db8::1");
  EXPECT_EQ(resolve("10.9.9.9", "X-Forwarded-For: 203.0.113.8:80\r\nX-Real-IP: 198.51.100.7\r\n"),
            "203.0.113.8");
  EXPECT_EQ(resolve("127.0.0.1", "X-Forwarded-For: [2001:db8::1]:80\r\n"), "2001:db8::1");
  EXPECT_EQ(resolve("127.0.0.1", "X-Forwarded-For: 2001:db8::1\r\n"), "2001:db8::1");
  EXPECT_EQ(resolve("10.9.9.9", "X-Forwarded-For: localhost\r\nX-Real-IP: ::1\r\n"), "10.9.9.9");
  // Proxies in a row, each with a line of its own or behind another on its machine.
  EXPECT_EQ(
      resolve("127.0.0.1", "X-Forwarded-For: 198.51.100.7\r\nX-Forwarded-For: 203.0.113.8\r\n"),
      "203.0.113.8");
  EXPECT_EQ(resolve("127.0.0.1",
                    "X-Forwarded-For: 198.51.100.7, 203.0.113.8\r\nX-Other: 1\r\n"
                    "X-Forwarded-For: 10.0.0.2\r\nX-Forwarded-For: 127.0.0.1\r\n"),
            "203.0.113.8");
  EXPECT_EQ(resolve("127.0.0.1", "X-Forwarded-For: 10.0.0.3, 10.0.0.2\r\n"), "10.0.0.3")
      << "a client among the proxies";
}

TEST(ProxyRules, ARequestWithAHeaderOfAProxyIsNeverLocal) {
  const auto rules = net::ProxyRules::Parse({"10.0.0.0/8"});
  const auto local = [&](const char* peer, const std::string& headers) {
    const std::string text = "GET / HTTP/1.1\r\n" + headers + "\r\n";
    return rules->Resolve(*IpAddress::Parse(peer), Parsed(text)).local;
  };
  for (const char* peer : {"127.0.0.1", "127.9.9.9", "::1", "::ffff:127.0.0.1"}) {
    EXPECT_TRUE(local(peer, "")) << peer;
    EXPECT_TRUE(local(peer, "X-Request-ID: 1\r\nX-Other: 127.0.0.1\r\n")) << peer;
    for (const char* header :
         {"X-Forwarded-For: 127.0.0.1", "X-Forwarded-For:", "x-forwarded-for: unknown",
          "X-Real-IP: ::1", "Forwarded: for=127.0.0.1", "Via: 1.1 x",
          "X-Forwarded-Host: localhost"}) {
      EXPECT_FALSE(local(peer, std::string(header) + "\r\n")) << header;
    }
  }
  EXPECT_FALSE(local("10.1.1.1", ""));
  EXPECT_FALSE(local("10.1.1.1", "X-Forwarded-For: 127.0.0.1\r\n"));
}

struct Recorder final : Deadline {
  void OnDeadline(DeadlineClass which) override { fired.push_back(which); }
  std::vector<DeadlineClass> fired;
};

TEST(Deadlines, ExpireInOrderAndOnlyWhenArmed) {
  Deadlines all;
  all.set_duration(DeadlineClass::kRequest, 100);
  all.set_duration(DeadlineClass::kKeepAlive, 1000);
  Recorder a, b, c;
  EXPECT_EQ(all.Next(), INT64_MAX);
  all.Arm(&a, DeadlineClass::kRequest, 0);
  all.Arm(&b, DeadlineClass::kKeepAlive, 0);
  all.Arm(&c, DeadlineClass::kRequest, 10);
  EXPECT_EQ(all.Next(), 100);
  all.Arm(&a, DeadlineClass::kRequest, 50);  // again, behind c
  EXPECT_EQ(all.Next(), 110);
  all.Expire(120);
  EXPECT_TRUE(a.fired.empty());
  EXPECT_EQ(c.fired, std::vector{DeadlineClass::kRequest});
  all.Disarm(&a);
  all.Expire(1000);
  EXPECT_TRUE(a.fired.empty());
  EXPECT_EQ(b.fired, std::vector{DeadlineClass::kKeepAlive});
  EXPECT_EQ(all.Next(), INT64_MAX);
}

TEST(ParseHead, SplitsTargetsAndKeepsTheFirstOfRepeatedFields) {
  const std::string text =
      "GET /v1/ws?a=1&b HTTP/1.1\r\nAUTHORIZATION:  Bearer x \r\nAuthorization: other\r\n\r\n";
  const net::RequestHead head = Parsed(text);
  EXPECT_EQ(head.path(), "/v1/ws");
  EXPECT_EQ(head.query(), "a=1&b");
  EXPECT_EQ(head.value(net::Header::kAuthorization), "Bearer x");
  EXPECT_FALSE(head.has(net::Header::kOrigin));
}

std::string HeadWith(std::string_view path, std::string_view token, std::string_view length) {
  return fmt::format(
      "POST {} HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer {}\r\n"
      "Content-Length: {}\r\nOrigin: http://b\r\n\r\n",
      path, token, length);
}

TEST(KnownHeads, TellWhatParsingTells) {
  net::KnownHeads known;
  // Each is like one before but for its length, its token, its path, or a length that is none.
  for (int round = 0; round < 3; ++round) {
    for (const char* token :
         {"anna", "bert", "a-longer-token", "", "x ", "x\ty", "x\x7f", "\xc3\xa4", "x\r\nOrigin: o",
          "x\r\n y", "x\ny", "x\r\nContent-Length: 1"}) {
      for (const char* length : {"120", "121", "99999", "007", "1 2", "-12", "+12", "12a"}) {
        for (const char* path : {"/v1/api/sql", "/v1/api/sqm"}) {
          const std::string text = HeadWith(path, token, length);
          net::RequestHead parsed, told;
          const net::HeadFault fault = net::ParseHead(text, &parsed);
          ASSERT_EQ(known.Parse(text, &told), fault) << text;
          if (fault != net::HeadFault::kNone) continue;
          EXPECT_EQ(told.content_length, parsed.content_length);
          EXPECT_EQ(told.target, path);
          EXPECT_EQ(told.target.data(), parsed.target.data()) << "a view into the bytes at hand";
          EXPECT_EQ(told.values, parsed.values);
          EXPECT_EQ(told.method, parsed.method);
        }
      }
    }
  }
}

TEST(ParseHead, TakesOneLengthOnly) {
  net::RequestHead head;
  EXPECT_EQ(
      net::ParseHead("POST / HTTP/1.1\r\nContent-Length: 5\r\nContent-Length: 5\r\n\r\n", &head),
      net::HeadFault::kMalformed);
}

// "name|file name|type=content;" for each part, of a body that arrives in pieces of that size.
Result<std::string> PartsOf(std::string_view type, std::string_view body, size_t piece) {
  struct Visitor final : net::FormVisitor {
    Status BeginPart(const net::FormPart& part) override {
      seen += part.name + "|" + part.file_name.value_or("-") + "|" + part.content_type + "=";
      return {};
    }
    Status Content(std::string_view bytes) override {
      seen += bytes;
      return {};
    }
    Status EndPart() override { return Content(";"); }
    std::string seen;
  } visitor;
  net::MultipartReader reader(type, 3);
  for (size_t at = 0; at < body.size(); at += piece) {
    KDB_RETURN_IF_ERROR(reader.Feed(body.substr(at, piece), &visitor));
  }
  KDB_RETURN_IF_ERROR(reader.Finish());
  return visitor.seen;
}

TEST(Multipart, FindsPartsHoweverTheyArriveAndRefusesWhatIsCut) {
  const std::string type = "multipart/form-data; charset=x; boundary=b";
  const std::string body =
      "preamble\r\n--b\r\ncontent-disposition: form-data; name=\"a \\\"q\\\"\"; filename=\"f\"\r\n"
      "Content-Type: a/b\r\n\r\none\r\n--c\r\n-\r\n--b \r\nX: y\r\nContent-Disposition: form-data; "
      "name=e\r\n\r\n\r\n--b\r\nContent-Disposition: form-data; name=g\r\n\r\n--b--ignored";
  for (size_t piece = 1; piece <= body.size(); ++piece) {
    const auto parts = PartsOf(type, body, piece);
    ASSERT_TRUE(parts.ok()) << piece << parts.status().message();
    EXPECT_EQ(*parts, "a \"q\"|f|a/b=one\r\n--c\r\n-;e|-|=;g|-|=;") << piece;
  }
  const std::string part = "--b\r\nContent-Disposition: form-data; name=a\r\n\r\nx\r\n";
  for (const std::string& bad : std::vector<std::string>{
           "", "--b", "--b\r\n", part, "--b\r\n\r\nx\r\n--b--", "--b\r\nno colon\r\n\r\n\r\n--b--",
           part + part + part + part + "--b--",
           "--b\r\nX: " + std::string(9000, 'x') + part.substr(3) + "--b--"}) {
    EXPECT_FALSE(PartsOf(type, bad, 7).ok()) << bad;
  }
  EXPECT_FALSE(PartsOf("multipart/form-data", "--b--", 7).ok());
}

TEST(Multipart, KeepsTheBackslashesThatABrowserSends) {
  for (const auto& [sent, name] : {std::pair(R"(a\b.txt)", R"(a\b.txt)"),
                                   std::pair(R"(a\)", R"(a\)"), std::pair(R"(a\\)", R"(a\)")}) {
    const std::string body = fmt::format(
        "--b\r\nContent-Disposition: form-data; name=f; filename=\"{}\"\r\n\r\n\r\n--b--", sent);
    EXPECT_EQ(PartsOf("multipart/form-data; boundary=b", body, 7).Take(),
              fmt::format("f|{}|=;", name));
  }
}

TEST(Rfc3339, WritesMillisecondsOnlyWhenThereAreSome) {
  EXPECT_EQ(Rfc3339(0), "1970-01-01T00:00:00+00:00");
  EXPECT_EQ(Rfc3339(1'777'926'477'123), "2026-05-04T20:27:57.123+00:00");
  EXPECT_EQ(Rfc3339(-1), "1969-12-31T23:59:59.999+00:00");
  EXPECT_EQ(HttpDate(784111777), "Sun, 06 Nov 1994 08:49:37 GMT");
}

TEST(CloseFrame, IsCutAtACharacter) {
  std::string frame;
  ws::AppendCloseFrame(&frame, 1011, std::string(122, 'a') + "\u00e9");
  EXPECT_EQ(frame.size(), 2 + 2 + 122U);
}

}  // namespace
}  // namespace kalamdb::server
