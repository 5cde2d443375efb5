#include "api/server/credentials.h"

#include <filesystem>

#include "api/control/shared/limiter.h"
#include "api/server/token_file.h"
#include "engine/base/ticker.h"

namespace api {
namespace {

Denial ChargeOperatorGuess(Limiter& limiter, const Call& call, Response refusal) {
  if (std::optional<Denial> blocked = limiter.Check(FailureClass::kOperator, call)) {
    return *std::move(blocked);
  }
  limiter.Count("operator", "invalid");
  return limiter.Charge(FailureClass::kOperator, call, std::move(refusal));
}

}  // namespace

std::vector<Flag> CredentialsCapability::Flags() {
  const auto read_tokens = [this](const std::string& path) -> absl::Status {
    ASSIGN_OR_RETURN(tokens, ReadOperatorTokens(path));
    token_file = path;
    std::error_code error;
    is_token_file_watched = std::filesystem::is_regular_file(path, error);
    return absl::OkStatus();
  };
  return {{{"admin-token-file", "", "halo.admin_token_file", "FILE",
            "operators' tokens, one name:token a line"},
           read_tokens}};
}

void CredentialsCapability::Install(Host& host, Limiter& limiter) const {
  host.admission.LimitGuesses(std::bind_front(ChargeOperatorGuess, std::ref(limiter)));
  host.admission.SetTokens(tokens);
  if (is_token_file_watched) {
    auto reload = [&admission = host.admission, file = TokenFileWatcher(token_file)]() mutable {
      if (std::optional<AdminTokens> changed = file.Poll()) {
        admission.SetTokens(*std::move(changed));
      }
    };
    host.Keep<Ticker>("token-file", std::chrono::milliseconds(200), std::move(reload));
  }
  host.metrics.emplace_back([this](Samples& samples) {
    samples.Gauge("halo_resources_open", "1 if other machines need no credential for resources.",
                  are_resources_open);
  });
  if (host.authenticator.enabled()) {
    host.metrics.emplace_back([&issuers = host.authenticator](Samples& samples) {
      samples.Counter("halo_jwks_fetches_total", "Key sets fetched from issuers.",
                      issuers.fetched());
      samples.Counter("halo_jwks_fetch_failures_total", "Fetches of key sets that failed.",
                      issuers.failed());
    });
  }
}

}  // namespace api
