#include "api/dispatch/client_lease.h"

#include <charconv>
#include <set>

#include <absl/strings/str_format.h>

#include "api/access/authorization.h"
#include "api/common/json_fields.h"
#include "api/common/runner_lease.h"
#include "api/identity/tenant_headers.h"
#include "engine/backend/timed_holder.h"
#include "engine/base/bytes.h"
#include "engine/base/guard.h"
#include "engine/base/sha256.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/base/text.h"

namespace api {
namespace {

constexpr std::size_t kMaxLeaseNameBytes = 63;
constexpr std::size_t kTtlDigits = 7;
constexpr std::size_t kHolderDigits = 20;

// Removes up to `count` digits from the end. Returns their value, or 0 if it is too large.
std::uint64_t TakeLastDigits(std::string_view& digits, std::size_t count) {
  const char* end = digits.data() + digits.size();
  digits.remove_suffix(std::min(count, digits.size()));
  std::uint64_t value = 0;
  return std::from_chars(digits.data() + digits.size(), end, value).ec == std::errc() ? value : 0;
}

}  // namespace

// The grants decide, so neither a new token nor a header gives an adapter another namespace. An
// admin's headers count, because a gateway may use one operator's token for all tenants.
std::string LeaseNamespaceOf(const Caller& caller, const std::string& adapter) {
  std::set<std::pair<projections::Tenancy, std::string>> owners;
  if (caller.is_admin) {
    for (const auto& part : caller.tenant.parts()) {
      owners.emplace(part.dims, adapter);
    }
  } else {
    for (const Grant& grant : caller.grants) {
      if (!adapter.empty() && !Allows(grant, Access::kReport)) {
        continue;
      }
      const std::string& own = grant.adapter.empty() ? adapter : grant.adapter;
      owners.emplace(grant.tenant, own);
    }
  }
  std::string text;
  for (const auto& [tenant, name] : owners) {
    text += CanonicalJson(JsonObject{{"tenant", JsonObjectOf(tenant)}, {"adapter", name}});
  }
  return "client/" + engine::ToHex(engine::Sha256Of(text).substr(0, 16)) + "/";
}

std::string LeaseNamespaceOf(const Call& call) {
  const std::string_view named = call.request->Header(kAdapterHeader).value_or("");
  return LeaseNamespaceOf(
      call.caller, PercentDecode(named, /*plus_is_space=*/false).value_or(std::string(named)));
}

absl::StatusOr<std::string> ClientLeaseName(const Call& call, std::string_view name) {
  if (name.empty() || name.size() > kMaxLeaseNameBytes ||
      name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-") != std::string_view::npos) {
    return absl::InvalidArgumentError(
        "a lease's name must have 1 to 63 characters of a-z, 0-9, dot and hyphen");
  }
  return LeaseNamespaceOf(call) + std::string(name);
}

absl::StatusOr<ClientTerm> ClientTerm::Parse(std::string_view token) {
  if (token.empty() || !std::ranges::all_of(token, engine::IsDigit)) {
    return absl::InvalidArgumentError("token must be the digits that taking the lease returned");
  }
  ClientTerm term;
  term.holder_hash = TakeLastDigits(token, kHolderDigits);
  term.ttl = std::chrono::milliseconds(TakeLastDigits(token, kTtlDigits));
  term.number = TakeLastDigits(token, token.size());
  return term;
}

std::uint64_t ClientTerm::HashOfHolder(const std::string& lease, const std::string& holder) {
  return engine::ReadU64(engine::HmacSha256(lease, holder));
}

std::string ClientTerm::Token() const {
  return absl::StrFormat("%d%0*d%0*d", number, kTtlDigits, ttl.count(), kHolderDigits, holder_hash);
}

engine::Fence ClientTerm::FenceOn(std::string lease) const {
  return {std::move(lease), engine::TimedHolder(ttl, engine::ToHex(holder_hash)), number};
}

// No term has the token 0, so this renewal changes nothing, and its answer tells when the present
// term ends.
absl::StatusOr<bool> IsLeaseHeld(engine::Leases& leases, std::string lease,
                                 engine::Deadline deadline) {
  const ClientTerm none{.ttl = std::chrono::seconds(15)};
  ASSIGN_OR_RETURN(const engine::LeaseAnswer answer,
                   leases.Renew(none.FenceOn(std::move(lease)), none.ttl, deadline));
  return answer.now < answer.expires_at;
}

absl::StatusOr<std::optional<engine::Fence>> FenceOf(const Call& call) {
  if (!call.request->Header(kFenceHeader)) {
    return std::nullopt;
  }
  const std::string_view text = SingleHeader(*call.request, kFenceHeader).value_or("");
  const std::size_t colon = text.find(':');
  if (colon == std::string_view::npos) {
    return absl::InvalidArgumentError("send it once, as NAME:TOKEN");
  }
  ASSIGN_OR_RETURN(std::string lease, ClientLeaseName(call, text.substr(0, colon)));
  ASSIGN_OR_RETURN(const ClientTerm term, ClientTerm::Parse(text.substr(colon + 1)));
  return term.FenceOn(std::move(lease));
}

std::optional<Response> RefuseUnusableFence(const Route& route, const Call& call) {
  const auto refuse = [&call](const std::string& why) {
    return RefuseRequest(*call.request, ProblemCode::kValidation, "X-Halo-Fence: " + why,
                         kFenceHeader, "format");
  };
  const bool can_check =
      IsResourceApi(route.access) && std::holds_alternative<Mutate>(route.action);
  if (!GUARD("fence.unsupported", can_check || !call.request->Header(kFenceHeader))) {
    return refuse("this route cannot check a fence, so nothing was done");
  }
  if (const auto fence = FenceOf(call); !GUARD("fence.malformed", fence.ok())) {
    return refuse(engine::MessageOf(fence.status()));
  }
  return std::nullopt;
}

Response FencedResponse(const Request& request) {
  return RefuseRequest(request, ProblemCode::kStateConflict,
                       "the term in X-Halo-Fence has ended, or is of another tenant or adapter")
      .With(kFencedHeader, "true");
}

}  // namespace api
