#include "api/identity/secrets.h"

#include "api/common/text_file.h"
#include "api/identity/base64url.h"
#include "api/identity/bearer.h"
#include "engine/base/bytes.h"
#include "engine/base/sha256.h"
#include "engine/base/text.h"

namespace api {

std::string RandomBytes(std::size_t count) {
  std::string bytes(count, '\0');
  engine::SystemRandom().Fill(bytes.data(), count);
  return bytes;
}

std::string RandomToken(std::size_t bytes) {
  return EncodeBase64Url(RandomBytes(bytes));
}

std::string TokenHash(std::string_view token) {
  return engine::ToHex(engine::Sha256Of(token));
}

std::string BearerHash(const Request& request) {
  return TokenHash(BearerToken(request.Header("Authorization").value_or("")));
}

absl::StatusOr<std::string> ReadSecretFile(const std::string& path) {
  const absl::StatusOr<std::string> text = ReadTextFile(path);
  if (!text.ok()) {
    return text.status();
  }
  const std::string_view secret = engine::Trim(*text, " \t\r\n\v\f");
  if (secret.empty()) {
    return absl::InvalidArgumentError("must be a file that is not empty");
  }
  return std::string(secret);
}

}  // namespace api
