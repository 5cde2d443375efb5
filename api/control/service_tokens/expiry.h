// Finds the service tokens that somebody should replace soon. Thread-safe; never blocks.

#pragma once

#include "api/control/service_tokens/token.h"

namespace api {

// Returns the valid tokens that end within two weeks, the soonest first. It leaves out a token
// that has a successor, which is a valid token of the same name and grant that ends later.
std::vector<ServiceToken> ExpiringServiceTokens(std::vector<ServiceToken> tokens,
                                                engine::Timestamp now);

// Whether half of the token's life has passed. The alert waits for that, because it would
// otherwise never end for short-lived tokens that are replaced in time.
bool IsDueForRenewal(const ServiceToken& token, engine::Timestamp now);

}  // namespace api
