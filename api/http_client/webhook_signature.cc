#include "api/http_client/webhook_signature.h"

#include "engine/base/bytes.h"
#include "engine/base/sha256.h"

namespace api {

void SignWebhook(std::string_view secret, engine::Timestamp now, TransferRequest& request) {
  const std::string seconds = std::to_string(now.micros / 1'000'000);
  const std::string text = seconds + "." + std::string(request.body.value_or(""));
  request.headers.emplace_back("X-Halo-Timestamp", seconds);
  request.headers.emplace_back("X-Halo-Signature",
                               "sha256=" + engine::ToHex(engine::HmacSha256(secret, text)));
}

}  // namespace api
