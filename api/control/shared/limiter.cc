#include "api/control/shared/limiter.h"

#include "engine/backend/key_value.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_message.h"

namespace api {

Limiter::Limiter(Host& host)
    : shared_(host.store.engine().key_value()),
      limited_(host, "halo_server_auth_limited_total", "Requests refused after too many failures."),
      failures_(host, "halo_server_auth_failures_total", "Credentials that were refused.") {}

bool Limiter::Blocks(FailureClass kind, const Call& call) const {
  return budgets_.at(static_cast<std::size_t>(kind)).Blocks(ClientKey(call.caller.address));
}

std::optional<Denial> Limiter::Check(FailureClass kind, const Call& call) {
  if (GUARD("limiter.blocks", !Blocks(kind, call))) {
    return std::nullopt;
  }
  limited_.Add({{"route", RouteLabel(*call.request)}});
  const char* text =
      kind == FailureClass::kLogin ? "too many failed logins" : "too many failed attempts";
  return Denial{
      RefuseRequest(*call.request, ProblemCode::kRateLimit, text).With("Retry-After", "60")};
}

void Limiter::Count(const char* flow, const char* reason) {
  failures_.Add({{"flow", flow}, {"reason", reason}});
}

Denial Limiter::Charge(FailureClass kind, const Call& call, Response response) {
  const auto index = static_cast<std::size_t>(kind);
  std::string client = ClientKey(call.caller.address);
  if (!budgets_.at(index).Charge(client)) {
    return {std::move(response)};
  }
  const auto share = [this, index, client = std::move(client)](engine::Deadline deadline) {
    const auto count = shared_.Count(std::string("failures/") + kNames.at(index) + "/" + client,
                                     FailureBudget::kWindow, FailureBudget::kBurst, deadline);
    if (!count.ok()) {
      engine::Log(engine::Severity::kWarning, "a failed attempt counts on this replica only",
                  {{"error", engine::MessageOf(count.status())}});
    } else if (!GUARD("limiter.shared", *count < FailureBudget::kBurst)) {
      budgets_.at(index).Block(client);
    }
  };
  return {std::move(response), share};
}

Denial Limiter::RefuseGuess(FailureClass kind, const char* flow, const Call& call,
                            Response response) {
  if (std::optional<Denial> blocked = Check(kind, call)) {
    return *std::move(blocked);
  }
  Count(flow, "invalid");
  return Charge(kind, call, std::move(response));
}

Response Unauthorized(std::string_view text, const char* challenge) {
  return ControlError(401, text).With("WWW-Authenticate", challenge);
}

}  // namespace api
