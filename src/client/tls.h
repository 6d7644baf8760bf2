// TLS over a connected, non-blocking descriptor: certificates are verified against the system's
// store (or what SSL_CERT_FILE and SSL_CERT_DIR name) and the name that was asked for.
#pragma once

#include <cstddef>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>

#include "base/status.h"
#include "client/endpoint.h"

struct ssl_ctx_st;
struct ssl_st;
struct x509_st;

namespace kalamdb::client {

// The outcome of one attempt to read or write.
struct Transfer {
  enum class Kind {
    kDone,  // `bytes` were moved
    kWait,  // nothing moved: try again when poll() reports `events`
    kEnd,   // the peer has ended the stream
    kFailed,
  };
  Kind kind = Kind::kDone;
  size_t bytes = 0;
  short events = 0;
  Status status = {};  // of kFailed
};

// The trusted certificates, for many connections. Reading them takes tens of milliseconds and a
// megabyte. They are read when the first connection needs them, and again after a certificate was
// refused. Thread-safe.
class TrustStore {
 public:
  Result<std::shared_ptr<ssl_ctx_st>> Context();
  void Forget();

 private:
  std::mutex mutex_;
  std::shared_ptr<ssl_ctx_st> context_;  // under mutex_
};

// Does not own the descriptor, which outlives it. Not for two threads at once.
class TlsChannel {
 public:
  ~TlsChannel();
  TlsChannel(const TlsChannel&) = delete;
  TlsChannel& operator=(const TlsChannel&) = delete;

  // Errors: kInternal when the library or the store of certificates cannot be set up.
  static Result<std::unique_ptr<TlsChannel>> Make(int fd, const Endpoint& endpoint);

  // Call it until it returns kDone. kExecution for what a retry would not fix (an invalid
  // certificate, a server without TLS), kUnavailable for a connection that broke.
  Transfer Handshake();
  // The certificate that the server has sent, trusted or not; null before that. The channel owns
  // it.
  [[nodiscard]] x509_st* PeerCertificate() const;
  Transfer Read(char* buffer, size_t size);
  Transfer Write(std::string_view bytes);
  // Whether nothing is waiting to be read: no data, no end of stream and no error.
  [[nodiscard]] bool IsQuiet();
  // Sends the TLS close notification, if that is possible without waiting.
  void SendCloseNotify();
  // The caller owns the result. The channel may only be destroyed afterwards.
  [[nodiscard]] ssl_st* Release() { return std::exchange(ssl_, nullptr); }

 private:
  TlsChannel(ssl_st* ssl, std::string host) : ssl_(ssl), host_(std::move(host)) {}
  Transfer Outcome(int result, std::string_view what);
  [[nodiscard]] Status HandshakeFailure(unsigned long error) const;

  ssl_st* ssl_;
  std::string host_;
};

}  // namespace kalamdb::client
