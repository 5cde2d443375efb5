#include "api/control/service_tokens/expiry.h"

#include <algorithm>
#include <set>

namespace api {

std::vector<ServiceToken> ExpiringServiceTokens(std::vector<ServiceToken> tokens,
                                                engine::Timestamp now) {
  constexpr std::chrono::microseconds kNotice = std::chrono::days(14);
  std::erase_if(tokens,
                [now](const ServiceToken& one) { return one.FaultAt(now).text != nullptr; });
  std::ranges::stable_sort(tokens, std::greater<>(), &ServiceToken::expires_at);
  std::set<std::pair<std::string, std::string>> seen;
  std::vector<ServiceToken> expiring;
  for (ServiceToken& token : tokens) {
    const bool is_last = seen.emplace(token.name, token.grant.ToString()).second;
    if (is_last && token.expires_at.micros - now.micros <= kNotice.count()) {
      expiring.push_back(std::move(token));
    }
  }
  std::ranges::reverse(expiring);
  return expiring;
}

bool IsDueForRenewal(const ServiceToken& token, engine::Timestamp now) {
  return token.expires_at.micros - now.micros <= now.micros - token.created_at.micros;
}

}  // namespace api
