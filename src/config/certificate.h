// The certificate of a server, as server.tls_cert and server.tls_key have it.
#pragma once

#include <cstdint>
#include <string>

#include "base/status.h"

struct ssl_ctx_st;  // OpenSSL's SSL_CTX
struct x509_st;     // OpenSSL's X509

namespace kalamdb {

struct Certificate {
  std::string names;  // whom it was made out to: "DNS:db.example.org, IP Address:10.0.0.7"
  int64_t expires_seconds = 0;  // Unix time; 0: it does not say
  std::string fingerprint;      // the bytes of its SHA-256
};

// Describes a certificate that OpenSSL has read.
Certificate Describe(x509_st* certificate);
// Makes `context` show the chain in the file `cert`, and sign with the file `key`.
Status UseCertificate(ssl_ctx_st* context, const std::string& cert, const std::string& key);
// Fails where UseCertificate fails, and for a certificate that is not valid yet. The error says
// what is wrong with the files, or with the two together.
Result<Certificate> ReadCertificate(const std::string& cert, const std::string& key);

}  // namespace kalamdb
