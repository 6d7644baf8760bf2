// TLS of the listening port: the certificate with its key, and the server's end of one connection.
#pragma once

#include <sys/types.h>
#include <sys/uio.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>

#include "base/clock.h"
#include "base/logging.h"
#include "base/status.h"

// OpenSSL's types. Only tls.cc includes its headers.
struct ssl_st;
struct ssl_ctx_st;

namespace kalamdb::net {

// One encrypted connection. The handshake happens in the first calls of Receive or Send. After any
// edge of the socket both may go on: either direction can wait for the other.
class TlsSession {
 public:
  // Owns `ssl`: the server's end of a new connection, or a client's end after its handshake.
  TlsSession(ssl_st* ssl, int fd);
  ~TlsSession();
  TlsSession(const TlsSession&) = delete;
  TlsSession& operator=(const TlsSession&) = delete;

  [[nodiscard]] bool shaking_hands() const;
  // As Transport's.
  ssize_t Receive(char* buffer, size_t size, bool* more);
  ssize_t Send(const iovec* pieces, size_t count);
  // Tells the peer that nothing more will be sent.
  void EndSending();

 private:
  // 0: it waits for the socket; -1: the end; -2: broken.
  int Outcome(int returned);
  // 1 if the client's greeting may be read; otherwise as Outcome.
  int CheckGreeting();
  // Called by OpenSSL with each message of the protocol itself.
  static void OnMessage(int sent, int version, int type, const void* bytes, size_t size,
                        ssl_st* ssl, void* session);

  ssl_st* const ssl_;
  const int fd_;
  int key_updates_ = 0;  // that the peer asked for
  bool greeted_;
  bool broken_ = false;
};

// The certificate and key files may be replaced while the server runs; later connections use the
// new ones. If the new files do not match, that is logged and the old ones stay in use.
// Thread-safe.
class TlsEndpoint {
 public:
  // `clock` and `log` outlive it.
  static Result<std::unique_ptr<TlsEndpoint>> Open(std::string cert, std::string key,
                                                   const Clock* clock, Logger* log);
  ~TlsEndpoint();
  TlsEndpoint(const TlsEndpoint&) = delete;
  TlsEndpoint& operator=(const TlsEndpoint&) = delete;

  // Null: out of memory.
  std::unique_ptr<TlsSession> Accept(int fd);
  // Of the certificate in use, Unix time.
  [[nodiscard]] int64_t expires_seconds();

 private:
  // The identity and the change time of the two files.
  struct Stamp {
    int64_t parts[4] = {};
    bool operator==(const Stamp&) const = default;
  };

  TlsEndpoint(std::string cert, std::string key, const Clock* clock, Logger* log)
      : cert_(std::move(cert)), key_(std::move(key)), clock_(clock), log_(log) {}
  [[nodiscard]] Stamp ReadStamp() const;
  [[nodiscard]] Result<ssl_ctx_st*> Load() const;
  // The caller holds mutex_ for these once the object is shared.
  void Use(ssl_ctx_st* context);  // takes ownership
  void ReloadIfChanged();

  const std::string cert_, key_;
  const Clock* const clock_;
  Logger* const log_;
  std::mutex mutex_;
  ssl_ctx_st* context_ = nullptr;  // under mutex_
  int64_t expires_seconds_ = 0;    // under mutex_
  Stamp stamp_;                    // under mutex_; of the last files that were tried
  bool reload_failed_ = false;     // under mutex_
  int64_t looked_micros_ = 0;      // under mutex_
};

}  // namespace kalamdb::net
