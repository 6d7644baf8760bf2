#include "config/certificate.h"

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>

#include <ctime>
#include <memory>
#include <system_error>

namespace kalamdb {
namespace {

// The first error is the cause; those after it name the calls that it went through.
Status Refusal(std::string_view option, const std::string& path, std::string_view needed) {
  const unsigned long code = ERR_peek_error();
  ERR_clear_error();
  const std::string what = fmt::format("cannot use server.{} {}", option, path);
  if (ERR_SYSTEM_ERROR(code)) {
    return InvalidOperation(what + ": " + std::generic_category().message(ERR_GET_REASON(code)));
  }
  const char* const reason = ERR_reason_error_string(code);
  return InvalidOperation(
      fmt::format("{}: {} (it must hold {})", what, reason ? reason : "unknown error", needed));
}

std::string NamesOf(X509* certificate) {
  const std::unique_ptr<BIO, int (*)(BIO*)> text(BIO_new(BIO_s_mem()), BIO_free);
  const int place = X509_get_ext_by_NID(certificate, NID_subject_alt_name, -1);
  if (!text) return {};
  if (place >= 0) {
    X509V3_EXT_print(text.get(), X509_get_ext(certificate, place), 0, 0);
  } else {
    X509_NAME_print_ex(text.get(), X509_get_subject_name(certificate), 0, XN_FLAG_ONELINE);
  }
  char* bytes = nullptr;
  const long size = BIO_get_mem_data(text.get(), &bytes);
  return {bytes, static_cast<size_t>(size)};
}

int64_t ExpiryOf(const X509* certificate) {
  tm parts = {};
  return ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &parts) == 1 ? timegm(&parts) : 0;
}

}  // namespace

Certificate Describe(x509_st* certificate) {
  unsigned char digest[EVP_MAX_MD_SIZE];
  unsigned size = 0;
  if (X509_digest(certificate, EVP_sha256(), digest, &size) != 1) size = 0;
  return {NamesOf(certificate), ExpiryOf(certificate), std::string(digest, digest + size)};
}

Status UseCertificate(ssl_ctx_st* context, const std::string& cert, const std::string& key) {
  ERR_clear_error();
  // OpenSSL's own callback would ask for a password at the terminal.
  SSL_CTX_set_default_passwd_cb(context, [](char*, int, int, void*) { return -1; });
  // The key comes first: then a certificate that does not fit it is noticed only by the last check.
  if (SSL_CTX_use_PrivateKey_file(context, key.c_str(), SSL_FILETYPE_PEM) != 1) {
    return Refusal("tls_key", key, "a key as PEM, without a password");
  }
  if (SSL_CTX_use_certificate_chain_file(context, cert.c_str()) != 1) {
    return Refusal("tls_cert", cert, "certificates as PEM");
  }
  if (SSL_CTX_check_private_key(context) != 1) {
    ERR_clear_error();
    return InvalidOperation(
        fmt::format("server.tls_key {} does not belong to server.tls_cert {}", key, cert));
  }
  return {};
}

Result<Certificate> ReadCertificate(const std::string& cert, const std::string& key) {
  const std::unique_ptr<SSL_CTX, void (*)(SSL_CTX*)> context(SSL_CTX_new(TLS_server_method()),
                                                             SSL_CTX_free);
  if (!context) return InternalError("cannot prepare TLS");
  KDB_RETURN_IF_ERROR(UseCertificate(context.get(), cert, key));
  X509* const certificate = SSL_CTX_get0_certificate(context.get());
  if (X509_cmp_current_time(X509_get0_notBefore(certificate)) > 0) {
    return InvalidOperation(cert + " is not valid yet");
  }
  return Describe(certificate);
}

}  // namespace kalamdb
