// OpenSSL's server side on sockets that do not block.
#include "net/tls.h"

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <string_view>

#include "config/certificate.h"

namespace kalamdb::net {

namespace {

constexpr size_t kRecordBytes = 16384;
// The limit for one call of Receive, because a record may hold a single byte.
constexpr int kMostRecords = 64;
// Browsers send half a kilobyte. OpenSSL would allocate up to 128 KiB as soon as a header asks for
// it.
constexpr size_t kLongestGreeting = 16384;
// The limit for one connection. An honest client needs one per several hundred gigabytes.
constexpr int kMostKeyUpdates = 100;
constexpr int64_t kBetweenLooksMicros = 1'000'000;
constexpr unsigned char kHttp11[] = "\x08http/1.1";
// The answer to a client that used http instead of https.
constexpr std::string_view kPlainRefusal =
    "HTTP/1.1 400 Bad Request\r\ncontent-type: text/plain\r\ncontent-length: 40\r\n"
    "connection: close\r\n\r\nThis port speaks TLS only: use https://\n";

struct ContextDeleter {
  void operator()(SSL_CTX* context) const { SSL_CTX_free(context); }
};

std::string LastError() {
  const unsigned long code = ERR_peek_last_error();
  const char* reason = ERR_reason_error_string(code);
  std::string text = reason ? reason : "unknown error";
  ERR_clear_error();
  return text;
}

// If a client offers protocols but not HTTP/1.1, the handshake goes on without a protocol.
int ChooseProtocol(SSL*, const unsigned char** out, unsigned char* out_size,
                   const unsigned char* in, unsigned in_size, void*) {
  return SSL_select_next_proto(const_cast<unsigned char**>(out), out_size, kHttp11,
                               sizeof kHttp11 - 1, in, in_size) == OPENSSL_NPN_NEGOTIATED
             ? SSL_TLSEXT_ERR_OK
             : SSL_TLSEXT_ERR_NOACK;
}

bool IsValidNow(const SSL_CTX* context) {
  const X509* const certificate = SSL_CTX_get0_certificate(context);
  return X509_cmp_current_time(X509_get0_notAfter(certificate)) >= 0 &&
         X509_cmp_current_time(X509_get0_notBefore(certificate)) <= 0;
}

}  // namespace

TlsSession::TlsSession(SSL* ssl, int fd) : ssl_(ssl), fd_(fd), greeted_(!shaking_hands()) {
  SSL_set_msg_callback(ssl, OnMessage);
  SSL_set_msg_callback_arg(ssl, this);
}

TlsSession::~TlsSession() { SSL_free(ssl_); }

void TlsSession::OnMessage(int sent, int /*version*/, int type, const void* bytes, size_t size,
                           SSL*, void* session) {
  if (sent != 0 || type != SSL3_RT_HANDSHAKE || size == 0 ||
      *static_cast<const unsigned char*>(bytes) != SSL3_MT_KEY_UPDATE) {
    return;
  }
  // OpenSSL reads key updates as long as they arrive, while the loop's other connections wait.
  // Shutting the socket down makes it return.
  auto* self = static_cast<TlsSession*>(session);
  if (++self->key_updates_ > kMostKeyUpdates) ::shutdown(self->fd_, SHUT_RDWR);
}

int TlsSession::CheckGreeting() {
  unsigned char head[9];  // of the record, and of the message in it
  const ssize_t n = ::recv(fd_, head, sizeof head, MSG_PEEK | MSG_DONTWAIT);
  if (n == 0) return -1;
  if (n < 0) return errno == EAGAIN || errno == EWOULDBLOCK || errno == EINTR ? 0 : -2;
  const bool tls = head[0] == SSL3_RT_HANDSHAKE;
  if (tls && n < static_cast<ssize_t>(sizeof head)) return 0;
  const size_t size = size_t{head[6]} << 16 | size_t{head[7]} << 8 | head[8];
  // A shorter record would hide the message's length in the next one.
  const size_t record = size_t{head[3]} << 8 | head[4];
  if (tls && (record < SSL3_HM_HEADER_LENGTH || size > kLongestGreeting)) return -2;
  greeted_ = true;
  return 1;
}

bool TlsSession::shaking_hands() const { return SSL_is_init_finished(ssl_) == 0; }

int TlsSession::Outcome(int returned) {
  const int error = SSL_get_error(ssl_, returned);
  if (error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE) return 0;
  if (error == SSL_ERROR_ZERO_RETURN) return -1;
  broken_ = true;
  if (ERR_GET_REASON(ERR_peek_error()) == SSL_R_HTTP_REQUEST) {
    ::send(fd_, kPlainRefusal.data(), kPlainRefusal.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
    // Closing a socket with unread input makes the peer lose the answer.
    char rest[4096];
    constexpr int kMostReads = 16;
    for (int i = 0; i < kMostReads; ++i) {
      if (::recv(fd_, rest, sizeof rest, MSG_DONTWAIT) <= 0) break;
    }
  }
  ERR_clear_error();
  return -2;
}

ssize_t TlsSession::Receive(char* buffer, size_t size, bool* more) {
  *more = true;
  if (!greeted_) {
    if (const int outcome = CheckGreeting(); outcome <= 0) {
      *more = outcome != 0;
      return outcome;
    }
  }
  size_t got = 0;
  for (int records = 0; got < size && records < kMostRecords; ++records) {
    if (broken_) return -2;
    ERR_clear_error();
    const int n =
        SSL_read(ssl_, buffer + got, static_cast<int>(std::min<size_t>(size - got, 1 << 30)));
    if (n > 0) {
      got += static_cast<size_t>(n);
      continue;
    }
    const int outcome = Outcome(n);
    if (outcome == 0) *more = false;
    // If the stream ends after these bytes, the next call reports that.
    return got > 0 ? static_cast<ssize_t>(got) : outcome;
  }
  return static_cast<ssize_t>(got);
}

ssize_t TlsSession::Send(const iovec* pieces, size_t count) {
  size_t sent = 0;
  size_t piece = 0, offset = 0;  // where the next record begins
  char record[kRecordBytes];
  for (;;) {
    while (piece < count && offset == pieces[piece].iov_len) {
      ++piece;
      offset = 0;
    }
    if (piece == count) break;
    // Small pieces are joined. After a record that did not go out OpenSSL expects the same bytes
    // again, and gets them: what is offered begins where it began.
    const auto* from = static_cast<const char*>(pieces[piece].iov_base) + offset;
    size_t size = std::min(pieces[piece].iov_len - offset, kRecordBytes);
    if (size < kRecordBytes && piece + 1 < count) {
      std::memcpy(record, from, size);
      for (size_t next = piece + 1; next < count && size < kRecordBytes; ++next) {
        const size_t part = std::min(pieces[next].iov_len, kRecordBytes - size);
        std::memcpy(record + size, pieces[next].iov_base, part);
        size += part;
      }
      from = record;
    }
    if (broken_) return -1;
    ERR_clear_error();
    const int n = SSL_write(ssl_, from, static_cast<int>(size));
    if (n <= 0) {
      if (Outcome(n) != 0) return -1;
      break;
    }
    sent += static_cast<size_t>(n);
    for (auto taken = static_cast<size_t>(n); taken > 0;) {
      const size_t part = std::min(taken, pieces[piece].iov_len - offset);
      taken -= part;
      offset += part;
      if (offset == pieces[piece].iov_len) {
        ++piece;
        offset = 0;
      }
    }
  }
  return static_cast<ssize_t>(sent);
}

void TlsSession::EndSending() {
  if (broken_ || shaking_hands()) return;
  ERR_clear_error();
  if (SSL_shutdown(ssl_) < 0) ERR_clear_error();
}

Result<std::unique_ptr<TlsEndpoint>> TlsEndpoint::Open(std::string cert, std::string key,
                                                       const Clock* clock, Logger* log) {
  std::unique_ptr<TlsEndpoint> endpoint(
      new TlsEndpoint(std::move(cert), std::move(key), clock, log));
  endpoint->stamp_ = endpoint->ReadStamp();
  KDB_ASSIGN_OR_RETURN(SSL_CTX* const context, endpoint->Load());
  endpoint->Use(context);
  endpoint->looked_micros_ = clock->MonotonicMicros();
  return endpoint;
}

TlsEndpoint::~TlsEndpoint() { SSL_CTX_free(context_); }

TlsEndpoint::Stamp TlsEndpoint::ReadStamp() const {
  Stamp stamp;
  int64_t* part = stamp.parts;
  for (const std::string& path : {cert_, key_}) {
    struct stat s{};
    if (::stat(path.c_str(), &s) != 0) s = {};
    *part++ = static_cast<int64_t>(s.st_ino);
    // ctime also changes with permissions: a key may become readable after it was tried.
    *part++ = s.st_ctim.tv_sec * 1'000'000'000 + s.st_ctim.tv_nsec;
  }
  return stamp;
}

Result<SSL_CTX*> TlsEndpoint::Load() const {
  ERR_clear_error();
  std::unique_ptr<SSL_CTX, ContextDeleter> context(SSL_CTX_new(TLS_server_method()));
  if (!context) return InternalError("cannot prepare TLS: " + LastError());
  SSL_CTX* const c = context.get();
  SSL_CTX_set_min_proto_version(c, TLS1_2_VERSION);
  SSL_CTX_set_options(c, SSL_OP_NO_RENEGOTIATION | SSL_OP_IGNORE_UNEXPECTED_EOF);
  SSL_CTX_set_mode(c, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER |
                          SSL_MODE_RELEASE_BUFFERS);
  // Clients keep their sessions themselves.
  SSL_CTX_set_session_cache_mode(c, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(c, 1);
  // As clients prefer; a connection keeps the keys of its handshake: 4 KiB more with P-384 than
  // with X25519.
  SSL_CTX_set1_groups_list(c, "X25519:P-256:P-384");
  SSL_CTX_set_alpn_select_cb(c, ChooseProtocol, nullptr);
  KDB_RETURN_IF_ERROR(UseCertificate(c, cert_, key_));
  if (!IsValidNow(c)) {
    if (context_ != nullptr && IsValidNow(context_)) {
      return InvalidOperation(cert_ + " is not valid at this time");
    }
    log_->Warn("server", "clients will refuse {}: it is not valid at this time", cert_);
  }
  return context.release();
}

int64_t TlsEndpoint::expires_seconds() {
  const std::lock_guard lock(mutex_);
  return expires_seconds_;
}

void TlsEndpoint::Use(SSL_CTX* context) {
  SSL_CTX_free(std::exchange(context_, context));
  const auto certificate = Describe(SSL_CTX_get0_certificate(context_));
  expires_seconds_ = certificate.expires_seconds;
  log_->Info("server", "clients are shown {}, made out to {}", cert_, certificate.names);
}

void TlsEndpoint::ReloadIfChanged() {
  const int64_t now = clock_->MonotonicMicros();
  if (now - looked_micros_ < kBetweenLooksMicros) return;
  looked_micros_ = now;
  const Stamp stamp = ReadStamp();
  const bool changed = std::exchange(stamp_, stamp) != stamp;
  // The same files may load next time: the process may have lacked memory or file descriptors.
  if (!changed && !reload_failed_) return;
  Result<SSL_CTX*> fresh = Load();
  reload_failed_ = !fresh.ok();
  if (reload_failed_) {
    if (changed) {
      log_->Error("server", "the previous certificate stays in use: {}", fresh.status().message());
    }
    return;
  }
  Use(*fresh);
}

std::unique_ptr<TlsSession> TlsEndpoint::Accept(int fd) {
  ERR_clear_error();
  SSL* ssl = nullptr;
  {
    const std::lock_guard lock(mutex_);
    ReloadIfChanged();
    ssl = SSL_new(context_);
  }
  if (ssl == nullptr) return nullptr;
  auto session = std::make_unique<TlsSession>(ssl, fd);
  if (SSL_set_fd(ssl, fd) != 1) return nullptr;
  SSL_set_accept_state(ssl);
  return session;
}

}  // namespace kalamdb::net
