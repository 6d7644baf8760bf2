#include "config/certificate.h"

#include <fmt/format.h>
#include <openssl/pem.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>

#include <cstdio>
#include <cstring>
#include <ctime>
#include <memory>

namespace kalamdb {
namespace {

using File = std::unique_ptr<FILE, int (*)(FILE*)>;

Status Problem(const std::string& path, std::string_view what) {
  return {ErrorCode::kInvalidInput, fmt::format("{} {}", path, what)};
}

}  // namespace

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

Result<Certificate> ReadCertificate(const std::string& cert, const std::string& key) {
  const File cert_file(std::fopen(cert.c_str(), "re"), std::fclose);
  if (!cert_file) return Problem(cert, std::strerror(errno));
  const File key_file(std::fopen(key.c_str(), "re"), std::fclose);
  if (!key_file) return Problem(key, std::strerror(errno));
  const std::unique_ptr<X509, void (*)(X509*)> certificate(
      PEM_read_X509(cert_file.get(), nullptr, nullptr, nullptr), X509_free);
  if (!certificate) return Problem(cert, "holds no certificate (PEM)");
  const std::unique_ptr<EVP_PKEY, void (*)(EVP_PKEY*)> secret(
      PEM_read_PrivateKey(key_file.get(), nullptr, NoKeyPassword, nullptr), EVP_PKEY_free);
  if (!secret) return Problem(key, "holds no key without a password (PEM)");
  if (X509_check_private_key(certificate.get(), secret.get()) != 1) {
    return Problem(key, "is not the key of " + cert);
  }
  if (X509_cmp_current_time(X509_get0_notBefore(certificate.get())) > 0) {
    return Problem(cert, "is not valid yet");
  }
  const int64_t expires = ExpiryOf(certificate.get());
  if (expires == 0) return Problem(cert, "does not say when it expires");
  return Certificate{NamesOf(certificate.get()), expires};
}

}  // namespace kalamdb
