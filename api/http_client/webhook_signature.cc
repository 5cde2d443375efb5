#include "api/http_client/webhook_signature.h"

#include <array>

#include <openssl/hmac.h>

#include "engine/base/bytes.h"
#include "engine/base/check.h"

namespace api {

void SignWebhook(std::string_view secret, engine::Timestamp now, TransferRequest& request) {
  const std::string seconds = std::to_string(now.micros / 1'000'000);
  const std::string text = seconds + "." + std::string(request.body.value_or(""));
  std::array<unsigned char, 32> mac{};
  ENGINE_CHECK(HMAC(EVP_sha256(), secret.data(), static_cast<int>(secret.size()),
                    reinterpret_cast<const unsigned char*>(text.data()), text.size(), mac.data(),
                    nullptr) != nullptr);
  request.headers.emplace_back("X-Halo-Timestamp", seconds);
  request.headers.emplace_back("X-Halo-Signature",
                               "sha256=" + engine::ToHex(std::string(mac.begin(), mac.end())));
}

}  // namespace api
