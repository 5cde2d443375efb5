#include "api/identity/secrets.h"

#include "api/identity/base64.h"
#include "api/identity/bearer.h"
#include "engine/base/bytes.h"
#include "engine/base/sha256.h"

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

}  // namespace api
