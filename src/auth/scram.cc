#include "auth/scram.h"

#include <fmt/format.h>
#include <openssl/crypto.h>

#include <charconv>

#include "base/bytes.h"
#include "base/id_source.h"

namespace kalamdb::auth {

namespace {

constexpr std::string_view kScheme = "SCRAM-SHA-256$";
constexpr size_t kSaltBytes = 16;
constexpr size_t kNonceBytes = 18;
constexpr size_t kMaxMessage = 4096;

Digest Xor(const Digest& a, const Digest& b) {
  Digest out;
  for (size_t i = 0; i < out.size(); ++i) out[i] = a[i] ^ b[i];
  return out;
}

Digest SaltPassword(std::string_view password, std::string_view salt, uint32_t iterations) {
  std::string first(salt);
  first.append("\0\0\0\1", 4);
  Digest step = HmacSha256(password, first);
  Digest sum = step;
  for (uint32_t i = 1; i < iterations; ++i) {
    step = HmacSha256(password, AsBytes(step));
    sum = Xor(sum, step);
  }
  return sum;
}

// The value of `name=value` in front of `rest`, which moves behind the comma that follows.
std::optional<std::string_view> Attribute(char name, std::string_view* rest) {
  if (rest->size() < 2 || rest->front() != name || (*rest)[1] != '=') return std::nullopt;
  const size_t end = std::min(rest->find(','), rest->size());
  const std::string_view value = rest->substr(2, end - 2);
  rest->remove_prefix(std::min(end + 1, rest->size()));
  return value;
}

bool ReadDigest(std::string_view text, Digest* out) {
  const std::optional<std::string> bytes = Base64Decode(text);
  if (!bytes || bytes->size() != out->size()) return false;
  std::copy(bytes->begin(), bytes->end(), out->begin());
  return true;
}

Status Malformed() { return {ErrorCode::kInvalidInput, "malformed SCRAM message"}; }

}  // namespace

std::string MakeScramSecret(std::string_view password, uint32_t iterations) {
  char salt[kSaltBytes];
  RandomBytes(salt, sizeof salt);
  const std::string_view salt_bytes(salt, sizeof salt);
  Digest salted = SaltPassword(password, salt_bytes, iterations);
  Digest client_key = HmacSha256(AsBytes(salted), "Client Key");
  const Digest stored_key = Sha256(AsBytes(client_key));
  const Digest server_key = HmacSha256(AsBytes(salted), "Server Key");
  OPENSSL_cleanse(salted.data(), salted.size());
  OPENSSL_cleanse(client_key.data(), client_key.size());
  return fmt::format("{}{}:{}${}:{}", kScheme, iterations, Base64Encode(salt_bytes),
                     Base64Encode(AsBytes(stored_key)), Base64Encode(AsBytes(server_key)));
}

std::string_view BcryptPart(std::string_view password_hash) {
  return password_hash.substr(0, password_hash.find(' '));
}

std::string_view ScramPart(std::string_view password_hash) {
  const size_t blank = password_hash.find(' ');
  return blank == std::string_view::npos ? std::string_view() : password_hash.substr(blank + 1);
}

ScramExchange::ScramExchange(std::string_view secret, std::string_view name,
                             std::string_view pepper)
    : secret_(secret) {
  std::string_view rest = secret;
  if (rest.starts_with(kScheme)) {
    rest.remove_prefix(kScheme.size());
    const size_t colon = rest.find(':');
    const size_t dollar = rest.find('$');
    const size_t second = rest.find(':', dollar == std::string_view::npos ? rest.size() : dollar);
    if (colon < dollar && second != std::string_view::npos) {
      const auto [end, bad] = std::from_chars(rest.data(), rest.data() + colon, iterations_);
      const std::optional<std::string> salt =
          Base64Decode(rest.substr(colon + 1, dollar - colon - 1));
      genuine_ = bad == std::errc() && end == rest.data() + colon && salt &&
                 ReadDigest(rest.substr(dollar + 1, second - dollar - 1), &stored_key_) &&
                 ReadDigest(rest.substr(second + 1), &server_key_);
      if (genuine_) salt_ = *salt;
    }
  }
  if (genuine_) return;
  iterations_ = kScramIterations;
  // Any client can choose the name and read the salt, so the salt must not be signed with the
  // pepper itself.
  const Digest key = HmacSha256(pepper, "salts of unknown names");
  salt_ = AsBytes(HmacSha256(AsBytes(key), name)).substr(0, kSaltBytes);
}

Result<std::string> ScramExchange::Challenge(std::string_view client_first) {
  if (client_first.size() > kMaxMessage) return Malformed();
  // "n,," or "y,,": no binding to the channel. An authorization identity is not offered.
  if (!client_first.starts_with("n,,") && !client_first.starts_with("y,,")) return Malformed();
  bindings_ = Base64Encode(client_first.substr(0, 3));
  const std::string_view bare = client_first.substr(3);
  std::string_view rest = bare;
  // The name is that of the start-up message.
  if (!Attribute('n', &rest)) return Malformed();
  const std::optional<std::string_view> client_nonce = Attribute('r', &rest);
  if (!client_nonce || client_nonce->empty()) return Malformed();
  char random[kNonceBytes];
  RandomBytes(random, sizeof random);
  nonce_ = std::string(*client_nonce) + Base64Encode({random, sizeof random});
  std::string challenge = fmt::format("r={},s={},i={}", nonce_, Base64Encode(salt_), iterations_);
  conversation_ = fmt::format("{},{}", bare, challenge);
  return challenge;
}

Status ScramExchange::ReadAnswer(std::string_view client_final) {
  if (client_final.size() > kMaxMessage || nonce_.empty()) return Malformed();
  const size_t proof_at = client_final.rfind(",p=");
  if (proof_at == std::string_view::npos) return Malformed();
  std::string_view rest = client_final;
  if (Attribute('c', &rest) != bindings_ || Attribute('r', &rest) != nonce_) return Malformed();
  const std::optional<std::string> proof = Base64Decode(client_final.substr(proof_at + 3));
  if (!proof || proof->size() != sizeof(Digest)) return Malformed();
  proof_ = *proof;
  conversation_ += ',';
  conversation_ += client_final.substr(0, proof_at);
  return {};
}

bool ScramExchange::Proves(std::string_view secret) const {
  if (secret != secret_) return false;
  if (proof_.size() != sizeof(Digest)) return false;
  const Digest signature = HmacSha256(AsBytes(stored_key_), conversation_);
  Digest proof;
  std::copy(proof_.begin(), proof_.end(), proof.begin());
  const Digest client_key = Xor(proof, signature);
  return SameBytes(AsBytes(Sha256(AsBytes(client_key))), AsBytes(stored_key_)) && genuine_;
}

bool ScramExchange::IsOfEmptyPassword() const {
  return HmacSha256(AsBytes(SaltPassword("", salt_, iterations_)), "Server Key") == server_key_;
}

std::string ScramExchange::ServerFinalMessage() const {
  return "v=" + Base64Encode(AsBytes(HmacSha256(AsBytes(server_key_), conversation_)));
}

}  // namespace kalamdb::auth
