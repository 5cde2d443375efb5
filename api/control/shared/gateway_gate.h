// GatewayGate: checks the tokens of model gateways.
//
// The scope of a route is its segment after `/api/v1/gateway/`. A scope that has a token of its own
// takes no other; the rest take the shared token.

#pragma once

#include <map>
#include <string>

#include "api/control/shared/limiter.h"

namespace api {

// Hashes of tokens by scope. The shared token has the empty scope.
using GatewayTokens = std::map<std::string, std::string, std::less<>>;

// Fails with kInvalidArgument unless the token looks like at least 128 random bits.
absl::Status CheckTokenStrength(std::string_view token);

class GatewayGate final : public Gate {
 public:
  GatewayGate(Host& host, Limiter& limiter, GatewayTokens tokens);

  bool HasTokens() const { return !tokens_.empty(); }
  // Whether any token opens the scope.
  bool Opens(std::string_view scope) const { return HashFor(scope) != nullptr; }
  bool IsTokenOf(std::string_view scope, std::string_view token) const;
  // Counts what a gateway was told.
  void CountLookup(const char* kind, const char* outcome);

  bool Claims(Access access, const Request& /*request*/) const override {
    return access == Access::kGateway || access == Access::kProxy;
  }
  Verdict Admit(Access access, Call& call) override;

 private:
  const std::string* HashFor(std::string_view scope) const;

  const GatewayTokens tokens_;
  Limiter& limiter_;
  LabeledCounter lookups_;
};

}  // namespace api
