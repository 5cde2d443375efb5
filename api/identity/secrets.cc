#include "api/identity/secrets.h"

#include <cstdlib>
#include <set>

#include "api/identity/base64.h"
#include "api/identity/bearer.h"
#include "engine/base/bytes.h"
#include "engine/base/sha256.h"

namespace api {
namespace {

// Whether 8 characters in a row are equal, or count up or down.
bool HasRun(std::string_view token) {
  int length = 1;
  int last_step = 0;
  for (std::size_t i = 1; i < token.size(); ++i) {
    const int step = token[i] - token[i - 1];
    length = std::abs(step) > 1 ? 1 : step == last_step ? length + 1 : 2;
    last_step = step;
    if (length == 8) {
      return true;
    }
  }
  return false;
}

}  // namespace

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

bool IsGuessable(std::string_view token) {
  return token.size() < kShortestSafeToken ||
         std::set<char>(token.begin(), token.end()).size() < 8 || HasRun(token);
}

}  // namespace api
