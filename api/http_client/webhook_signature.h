// Signs the body of a webhook. Thread-safe; never blocks.

#pragma once

#include "api/http_client/transfer.h"

namespace api {

// Adds X-Halo-Timestamp with the Unix seconds of `now`, and X-Halo-Signature with the HMAC-SHA256
// of those seconds, a dot and the body.
void SignWebhook(std::string_view secret, engine::Timestamp now, TransferRequest& request);

}  // namespace api
