// The certificate of a server, as server.tls_cert and server.tls_key have it.
#pragma once

#include <cstdint>
#include <string>

#include "base/status.h"

struct x509_st;  // OpenSSL's X509

namespace kalamdb {

struct Certificate {
  std::string names;  // whom it was made out to: "DNS:db.example.org, IP Address:10.0.0.7"
  int64_t expires_seconds = 0;  // Unix time
};

// Its parts, of one that OpenSSL has read. 0: it does not say when it expires.
std::string NamesOf(x509_st* certificate);
int64_t ExpiryOf(const x509_st* certificate);
// A password callback for OpenSSL that has no password. OpenSSL's own would ask at the terminal.
inline int NoKeyPassword(char*, int, int, void*) { return -1; }
// The error says what is wrong with the files, or with the two together.
Result<Certificate> ReadCertificate(const std::string& cert, const std::string& key);

}  // namespace kalamdb
