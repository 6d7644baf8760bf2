#include "auth/key_set.h"

#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/evp.h>
#include <openssl/param_build.h>
#include <openssl/rsa.h>

#include <algorithm>
#include <boost/json.hpp>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "types/json_member.h"

namespace kalamdb::auth {
namespace {

namespace json = boost::json;

constexpr size_t kMostKeys = 64;
constexpr int kLeastRsaBits = 2048;
constexpr int kMostRsaBits = 8192;  // a longer one takes milliseconds to verify with

template <auto free>
struct Free {
  template <typename T>
  void operator()(T* p) const {
    free(p);
  }
};
using PublicKey = std::unique_ptr<EVP_PKEY, Free<EVP_PKEY_free>>;
using KeyContext = std::unique_ptr<EVP_PKEY_CTX, Free<EVP_PKEY_CTX_free>>;
using DigestContext = std::unique_ptr<EVP_MD_CTX, Free<EVP_MD_CTX_free>>;
using Number = std::unique_ptr<BIGNUM, Free<BN_free>>;
using ParamBuilder = std::unique_ptr<OSSL_PARAM_BLD, Free<OSSL_PARAM_BLD_free>>;
using Params = std::unique_ptr<OSSL_PARAM, Free<OSSL_PARAM_free>>;
using EcSignature = std::unique_ptr<ECDSA_SIG, Free<ECDSA_SIG_free>>;

enum class Kind : uint8_t { kRsa, kP256, kP384 };

struct Algorithm {
  std::string_view name;
  const char* digest;
  Kind kind;
  bool pss = false;
};
constexpr Algorithm kAlgorithms[] = {
    {"RS256", "SHA256", Kind::kRsa},       {"RS384", "SHA384", Kind::kRsa},
    {"RS512", "SHA512", Kind::kRsa},       {"PS256", "SHA256", Kind::kRsa, true},
    {"PS384", "SHA384", Kind::kRsa, true}, {"PS512", "SHA512", Kind::kRsa, true},
    {"ES256", "SHA256", Kind::kP256},      {"ES384", "SHA384", Kind::kP384}};

struct Key {
  std::string id;
  std::string algorithm;  // empty: any that is for such keys
  Kind kind = Kind::kRsa;
  PublicKey key;
};

unsigned char* Bytes(std::string& text) { return reinterpret_cast<unsigned char*>(text.data()); }
const unsigned char* Bytes(const std::string& text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

// Null: the parameters are not a valid key.
PublicKey FromParams(const char* type, OSSL_PARAM_BLD* builder) {
  const Params params(OSSL_PARAM_BLD_to_param(builder));
  const KeyContext context(EVP_PKEY_CTX_new_from_name(nullptr, type, nullptr));
  EVP_PKEY* key = nullptr;
  if (params == nullptr || context == nullptr || EVP_PKEY_fromdata_init(context.get()) != 1 ||
      EVP_PKEY_fromdata(context.get(), &key, EVP_PKEY_PUBLIC_KEY, params.get()) != 1) {
    return nullptr;
  }
  return PublicKey(key);
}

PublicKey ReadRsa(const json::object& object) {
  std::string n, e;
  if (!Base64UrlDecode(TextMember(object, "n"), &n) ||
      !Base64UrlDecode(TextMember(object, "e"), &e) || n.size() > kMostRsaBits / 8 ||
      e.size() > 8) {
    return nullptr;
  }
  const Number modulus(BN_bin2bn(Bytes(n), static_cast<int>(n.size()), nullptr));
  const Number exponent(BN_bin2bn(Bytes(e), static_cast<int>(e.size()), nullptr));
  const ParamBuilder builder(OSSL_PARAM_BLD_new());
  if (modulus == nullptr || exponent == nullptr || builder == nullptr ||
      BN_num_bits(modulus.get()) < kLeastRsaBits ||
      BN_num_bits(exponent.get()) < 2 ||  // with 1, everybody could sign
      OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_N, modulus.get()) != 1 ||
      OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_E, exponent.get()) != 1) {
    return nullptr;
  }
  return FromParams("RSA", builder.get());
}

size_t CoordinateBytes(Kind kind) { return kind == Kind::kP256 ? 32 : 48; }

PublicKey ReadEc(const json::object& object, Kind kind) {
  std::string x, y;
  const size_t size = CoordinateBytes(kind);
  if (!Base64UrlDecode(TextMember(object, "x"), &x) ||
      !Base64UrlDecode(TextMember(object, "y"), &y) || x.size() != size || y.size() != size) {
    return nullptr;
  }
  const std::string point = '\4' + x + y;  // uncompressed
  const ParamBuilder builder(OSSL_PARAM_BLD_new());
  if (builder == nullptr ||
      OSSL_PARAM_BLD_push_utf8_string(builder.get(), OSSL_PKEY_PARAM_GROUP_NAME,
                                      kind == Kind::kP256 ? "P-256" : "P-384", 0) != 1 ||
      OSSL_PARAM_BLD_push_octet_string(builder.get(), OSSL_PKEY_PARAM_PUB_KEY, point.data(),
                                       point.size()) != 1) {
    return nullptr;
  }
  return FromParams("EC", builder.get());
}

// Without `use` and `key_ops`, a key is for everything.
bool IsForSignatures(const json::object& object) {
  if (const json::value* use = GivenMember(object, "use"); use && *use != "sig" && *use != "")
    return false;
  const json::value* const operations = GivenMember(object, "key_ops");
  const auto is_of_signatures = [](const json::value& one) {
    return one == "verify" || one == "sign";
  };
  return operations == nullptr ||
         (operations->is_array() && std::ranges::any_of(operations->get_array(), is_of_signatures));
}

Key ReadKey(const json::object& object) {
  Key key;
  key.id = TextMember(object, "kid");
  key.algorithm = TextMember(object, "alg");
  if (key.id.empty() || !IsForSignatures(object)) return key;
  const std::string_view type = TextMember(object, "kty");
  const std::string_view curve = TextMember(object, "crv");
  if (type == "RSA") {
    key.key = ReadRsa(object);
  } else if (type == "EC" && (curve == "P-256" || curve == "P-384")) {
    key.kind = curve == "P-256" ? Kind::kP256 : Kind::kP384;
    key.key = ReadEc(object, key.kind);
  }
  return key;
}

// Converts a token's signature (two concatenated numbers) to DER for OpenSSL. Empty: it is invalid.
std::string EcSignatureAsDer(std::string_view raw, Kind kind) {
  const size_t size = CoordinateBytes(kind);
  if (raw.size() != 2 * size) return {};
  const auto number = [&](size_t at) {
    return BN_bin2bn(reinterpret_cast<const unsigned char*>(raw.data()) + at,
                     static_cast<int>(size), nullptr);
  };
  const EcSignature signature(ECDSA_SIG_new());
  Number r(number(0));
  Number s(number(size));
  if (signature == nullptr || r == nullptr || s == nullptr) return {};
  ECDSA_SIG_set0(signature.get(), r.release(), s.release());
  std::string der(static_cast<size_t>(std::max(0, i2d_ECDSA_SIG(signature.get(), nullptr))), '\0');
  unsigned char* end = Bytes(der);
  if (i2d_ECDSA_SIG(signature.get(), &end) <= 0) return {};
  return der;
}

bool VerifyWith(EVP_PKEY* key, const Algorithm& algorithm, const std::string& text,
                const std::string& signature) {
  const DigestContext context(EVP_MD_CTX_new());
  EVP_PKEY_CTX* options = nullptr;  // the context's own
  if (context == nullptr || EVP_DigestVerifyInit_ex(context.get(), &options, algorithm.digest,
                                                    nullptr, nullptr, key, nullptr) != 1) {
    return false;
  }
  if (algorithm.pss && (EVP_PKEY_CTX_set_rsa_padding(options, RSA_PKCS1_PSS_PADDING) != 1 ||
                        EVP_PKEY_CTX_set_rsa_pss_saltlen(options, RSA_PSS_SALTLEN_DIGEST) != 1)) {
    return false;
  }
  return EVP_DigestVerify(context.get(), Bytes(signature), signature.size(), Bytes(text),
                          text.size()) == 1;
}

bool Fits(const Key& key, const Algorithm& algorithm) {
  return key.kind == algorithm.kind && (key.algorithm.empty() || key.algorithm == algorithm.name);
}

}  // namespace

struct KeySet::Keys {
  std::vector<Key> all;
};

KeySet::KeySet(std::unique_ptr<Keys> keys) : keys_(std::move(keys)) {}
KeySet::KeySet(KeySet&&) noexcept = default;
KeySet& KeySet::operator=(KeySet&&) noexcept = default;
KeySet::~KeySet() = default;

Result<KeySet> KeySet::Parse(std::string_view text) {
  const Status none(ErrorCode::kInvalidInput, "this is no JSON Web Key Set");
  json::error_code error;
  const json::value value = json::parse(json::string_view(text.data(), text.size()), error);
  if (error || !value.is_object()) return none;
  const json::value* list = value.get_object().if_contains("keys");
  if (list == nullptr || !list->is_array()) return none;
  auto keys = std::make_unique<Keys>();
  for (const json::value& item : list->get_array()) {
    if (!item.is_object() || keys->all.size() == kMostKeys) continue;
    if (Key key = ReadKey(item.get_object()); key.key != nullptr) {
      keys->all.push_back(std::move(key));
    }
  }
  return KeySet(std::move(keys));
}

bool KeySet::Has(std::string_view id) const {
  return std::ranges::contains(keys_->all, id, &Key::id);
}

bool KeySet::Verify(const Jwt& jwt) const {
  const auto algorithm = std::ranges::find(kAlgorithms, jwt.algorithm, &Algorithm::name);
  if (algorithm == std::end(kAlgorithms)) return false;
  // Keys of different types may share an id (RFC 7517, 4.5). A token costs one verification.
  const auto key = std::ranges::find_if(
      keys_->all, [&](const Key& one) { return one.id == jwt.key_id && Fits(one, *algorithm); });
  if (key == keys_->all.end()) return false;
  const std::string signature =
      key->kind == Kind::kRsa ? jwt.signature : EcSignatureAsDer(jwt.signature, key->kind);
  return !signature.empty() && VerifyWith(key->key.get(), *algorithm, jwt.signed_part, signature);
}

}  // namespace kalamdb::auth
