#include "api/admin/leases/capability.h"

#include <absl/strings/str_format.h>

#include "api/common/json_fields.h"
#include "api/dispatch/client_lease.h"
#include "api/dispatch/kind_catalog.h"
#include "engine/base/bytes.h"
#include "engine/base/guard.h"
#include "engine/base/sha256.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"

namespace api {
namespace {

constexpr std::size_t kMaxLeaseNames = 64;
constexpr std::size_t kMaxLeaseHolderBytes = 255;
constexpr std::size_t kMaxLeaseBodyBytes = 4096;

struct LeaseRequest {
  std::string lease;  // This is the engine's name.
  std::string holder;
  ClientTerm term;
  bool is_renewal = false;
};

bool IsLeaseTtl(engine::Duration ttl) {
  return ttl >= std::chrono::seconds(1) && ttl <= std::chrono::hours(1);
}

absl::StatusOr<LeaseRequest> ReadLeaseRequest(const Call& call) {
  LeaseRequest asked;
  ASSIGN_OR_RETURN(asked.lease, ClientLeaseName(call, call.request->PathParameter("name")));
  const JsonFields body = JsonFields::OfBody(call.request->body(), kMaxLeaseBodyBytes);
  body.RefuseUnknown({"holder", "ttl", "token"});
  asked.holder = body.RequiredText("holder");
  const auto ttl = ParseDuration(body.RequiredText("ttl"));
  const std::string token = body.Text("token");
  if (!body.fault().empty()) {
    return absl::InvalidArgumentError(body.Refusal());
  }
  if (asked.holder.size() > kMaxLeaseHolderBytes) {
    return absl::InvalidArgumentError("holder may have at most 255 bytes");
  }
  if (!ttl || !IsLeaseTtl(*ttl)) {
    return absl::InvalidArgumentError("ttl must be a duration from 1s to 1h, such as 15s");
  }
  asked.is_renewal = body.Has("token");
  if (asked.is_renewal) {
    ASSIGN_OR_RETURN(asked.term, ClientTerm::Parse(token));
  } else {
    asked.term.ttl = std::chrono::ceil<std::chrono::milliseconds>(*ttl);
    asked.term.holder_hash = ClientTerm::HashOfHolder(asked.lease, asked.holder);
  }
  return asked;
}

// The store never deletes a lease, so each name keeps one of its namespace's slots for good. The
// slots form a hash table with linear probing. Returns false if other names have them all.
absl::StatusOr<bool> ReserveLeaseName(engine::KeyValue& rows, const Call& call,
                                      const std::string& lease) {
  const engine::Deadline deadline = call.request->deadline();
  const std::string prefix = "lease-slot/" + LeaseNamespaceOf(call);
  const std::size_t first = engine::ReadU16(engine::Sha256Of(lease));
  for (std::size_t probe = 0; probe < kMaxLeaseNames; ++probe) {
    const std::string key = prefix + std::to_string((first + probe) % kMaxLeaseNames);
    ASSIGN_OR_RETURN(std::optional<engine::Entry> slot, rows.Get(key, deadline));
    if (!slot) {
      RETURN_IF_ERROR(rows.Add(key, lease, std::nullopt, deadline).status());
      ASSIGN_OR_RETURN(slot, rows.Get(key, deadline));
    }
    if (slot && slot->value == lease) {
      return true;
    }
  }
  return false;
}

Response HeldLease(const Call& call, const LeaseRequest& asked, const engine::LeaseAnswer& answer) {
  ClientTerm term = asked.term;
  term.number = answer.token;
  const JsonObject lease{
      {"name", call.request->PathParameter("name")},
      {"holder", asked.holder},
      {"token", term.Token()},
      {"ttl", absl::StrFormat("%.7gs", std::chrono::duration<double>(term.ttl).count())},
      {"expiresAt", engine::FormatTimestamp(answer.expires_at)}};
  return JsonResponse(200, CanonicalJson(lease));
}

absl::StatusOr<Response> TakeLease(Store& store, const Call& call, const LeaseRequest& asked) {
  ASSIGN_OR_RETURN(const bool has_slot,
                   ReserveLeaseName(store.engine().key_value(), call, asked.lease));
  if (!GUARD("leases.bound", has_slot)) {
    return ControlError(
        422, absl::StrFormat("this tenant and adapter have used %d names of leases; reuse one",
                             kMaxLeaseNames));
  }
  const std::string holder = asked.term.FenceOn(asked.lease).holder;
  ASSIGN_OR_RETURN(const engine::LeaseAnswer answer,
                   store.engine().leases().Acquire(asked.lease, holder, asked.term.ttl,
                                                   call.request->deadline()));
  // The refusal names neither the holder nor the token, because each is enough to use the term.
  return answer.held ? HeldLease(call, asked, answer) : ControlError(409, "the lease is held");
}

absl::StatusOr<Response> RenewLease(Store& store, const Call& call, const LeaseRequest& asked) {
  const ClientTerm& term = asked.term;
  engine::LeaseAnswer answer;
  if (IsLeaseTtl(term.ttl) &&
      term.holder_hash == ClientTerm::HashOfHolder(asked.lease, asked.holder)) {
    ASSIGN_OR_RETURN(answer, store.engine().leases().Renew(term.FenceOn(asked.lease), term.ttl,
                                                           call.request->deadline()));
  }
  return answer.held ? HeldLease(call, asked, answer)
                     : ControlError(409, "the term has ended, or is of another holder");
}

absl::StatusOr<Response> PutLease(Store& store, const Call& call) {
  ASSIGN_OR_RETURN(const LeaseRequest asked, ReadLeaseRequest(call));
  return asked.is_renewal ? RenewLease(store, call, asked) : TakeLease(store, call, asked);
}

absl::StatusOr<Response> ReleaseLease(Store& store, const Call& call) {
  const Request& request = *call.request;
  ASSIGN_OR_RETURN(const std::string lease, ClientLeaseName(call, request.PathParameter("name")));
  ASSIGN_OR_RETURN(const ClientTerm term,
                   ClientTerm::Parse(QueryValue(request, "token").value_or("")));
  RETURN_IF_ERROR(store.engine().leases().Release(term.FenceOn(lease), request.deadline()));
  return NoContent();
}

Response AnswerLeaseRequest(Store& store, const Call& call) {
  absl::StatusOr<Response> response =
      call.request->method() == Method::kPut ? PutLease(store, call) : ReleaseLease(store, call);
  if (absl::IsInvalidArgument(response.status())) {
    return ControlError(400, engine::MessageOf(response.status()));
  }
  return response.ok() ? *std::move(response) : StoreFailure(*call.request, response.status());
}

}  // namespace

void InstallLeases(Host& host) {
  constexpr char kPattern[] = "/api/v1/leases/{name}";
  // A server without resources may have an open resource API on a public address.
  const Access access =
      GUARD("leases.no-kinds", MayServeResources(host)) ? Access::kReport : Access::kAdmin;
  const Blocking action{&host.Keep<Workers>(4, std::size_t{1024}),
                        std::bind_front(AnswerLeaseRequest, std::ref(host.store))};
  host.routes.Add({
      {Method::kPut, kPattern, access, action},
      {Method::kDelete, kPattern, access, action, KnownParameters{.single = {"token"}}},
  });
}

}  // namespace api
