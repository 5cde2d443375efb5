#include "api/dispatch/parking.h"

#include <absl/strings/str_format.h>

#include "api/http/process_memory.h"
#include "engine/base/guard.h"
#include "engine/base/json/parser.h"

namespace api {
namespace {

// The number of threads bounds what smaller bodies take while they are parsed.
constexpr std::size_t kParsedUncounted = std::size_t{64} << 10;
// A parsed value takes about this much beside its text, while the list around it grows.
constexpr std::size_t kBytesOfValue = 48;
// A record has no more bytes than this, so a body that could be stored never has more values. Only
// groups and batches may be larger than 8 MiB, and they may have a value for every 8 bytes.
constexpr std::size_t kMaxBodyValues = engine::kMaxRecordBytes;
constexpr std::size_t kLeastBytesOfValue = 8;

Places::Place BothPlaces(Places::Place one, Places::Place other) {
  return other == nullptr ? one
                          : std::make_shared<std::pair<Places::Place, Places::Place>>(
                                std::move(one), std::move(other));
}

}  // namespace

Parking::Parking(const Router& router, const Admission& admission, ParkingLimit limit)
    : router_(router),
      admission_(admission),
      count_(std::move(limit.count)),
      places_("waiting requests", limit.limit),
      waiting_bytes_("bytes of waiting requests", limit.budget.waiting()),
      parsing_bytes_("bytes of parsed bodies", limit.budget.parsing()) {}

std::optional<Response> Parking::Enter(Access access, bool is_urgent, policy::Source* policy,
                                       Store& store, Call& call, Responder& responder) {
  call.tenant_name = IsAboutResources(access) ? "" : kControlPlaneTenant;
  const std::size_t parked = count_();
  const std::size_t bytes = BytesHeldBy(*call.request);
  const bool is_large = bytes > kSmallRequestBytes;
  const bool is_full = parked >= places_.limit() && !is_urgent;
  std::optional<Call> guessed;
  if (is_full || (is_large && waiting_bytes_.used() + bytes > waiting_bytes_.limit())) {
    guessed = WithGuessedTenant(access, policy, store, call);
  }
  if (is_full && !GUARD("parking.full", places_.HasPlace(call.tenant_name, parked))) {
    return Refuse(*guessed);
  }
  Places::Place room;
  if (is_large) {
    // A kill can have a long credential. Anybody can send a large body to its route.
    const bool must_pass = is_urgent && call.request->body().size() <= kSmallRequestBytes;
    room = must_pass ? waiting_bytes_.Take(call.tenant_name, bytes)
                     : waiting_bytes_.TryTake(call.tenant_name, bytes);
    if (!GUARD("parking.bytes", room != nullptr)) {
      return RefuseFor(waiting_bytes_, guessed.value_or(call));
    }
  }
  responder.Keep(BothPlaces(places_.Take(call.tenant_name), std::move(room)));
  return std::nullopt;
}

void Parking::Identify(Access access, Call& call, Responder& responder) {
  if (IsAboutResources(access) && admission_.has_tenants()) {
    call.tenant_name = TenantNameOf(call.caller.tenant);
    const std::size_t bytes = BytesHeldBy(*call.request);
    responder.Keep(nullptr);  // It must not count twice meanwhile.
    responder.Keep(BothPlaces(
        places_.Take(call.tenant_name),
        bytes > kSmallRequestBytes ? waiting_bytes_.Take(call.tenant_name, bytes) : nullptr));
  }
}

std::optional<Response> Parking::WithRoomToParse(const Call& call, absl::FunctionRef<void()> step) {
  const std::string_view body = call.request->body();
  Places::Place room;
  if (body.size() > kParsedUncounted) {
    const std::size_t values = engine::EstimateJsonValues(body);
    if (const std::size_t most = std::max(kMaxBodyValues, body.size() / kLeastBytesOfValue);
        values > most) {
      return router_.Refuse(*call.request, Refusal::kPayloadTooLarge,
                            absl::StrFormat("The request body has more than %d values", most));
    }
    const std::size_t bytes = body.size() + values * kBytesOfValue;
    if (!HasAddressSpaceToParse(bytes)) {
      return router_.Refuse(*call.request, Refusal::kOverloaded, kNoAddressSpace);
    }
    room = parsing_bytes_.TryTake(call.tenant_name, bytes);
    if (room == nullptr) {
      return RefuseFor(parsing_bytes_, call);
    }
  }
  step();
  return std::nullopt;
}

void Parking::AddSamples(Samples& samples) const {
  for (const Places* places : {&places_, &waiting_bytes_, &parsing_bytes_}) {
    places->AddSamples(samples);
  }
}

// Sets the tenant of `call`, and returns a copy that has the caller too.
Call Parking::WithGuessedTenant(Access access, policy::Source* policy, Store& store,
                                Call& call) const {
  Call guessed = call;
  if (IsAboutResources(access) && GUARD_AGAINST("parking.tenant", admission_.has_tenants())) {
    guessed.policy = policy == nullptr ? policy::Current() : policy->Get();
    guessed.caller = GuessCaller(access, guessed, store.main().Last());
    guessed.tenant_name = call.tenant_name = TenantNameOf(guessed.caller.tenant);
  }
  return guessed;
}

// The view may be stale, so this decides only whose place the request takes. A caller that it does
// not know takes that of no tenant, and is then refused and counted as usual.
Caller Parking::GuessCaller(Access access, Call call, const engine::ViewPtr& view) const {
  call.gate = admission_.GateFor(access, *call.request);
  if (call.gate == nullptr) {
    Admission::Verdict verdict = admission_.Judge(access, *call.request, /*may_need_keys=*/false);
    auto* caller = std::get_if<Caller>(&verdict);
    return caller == nullptr ? Caller() : std::move(*caller);
  }
  call.caller.address = admission_.AddressOf(*call.request);
  const Gate::Verdict verdict = call.gate->Admit(access, call);
  const auto* passed = std::get_if<Gate::Passed>(&verdict);
  const bool is_known =
      passed != nullptr &&
      (*passed == Gate::Passed::kYes || (*passed == Gate::Passed::kIfStoreConfirms &&
                                         !call.gate->Confirm(access, call, ProvenView(view))));
  return is_known ? std::move(call.caller) : Caller();
}

Response Parking::Refuse(const Call& call) {
  return RefuseFor(places_, call);
}

Response Parking::RefuseFor(Places& full, const Call& call) const {
  return router_.Refuse(*call.request, Refusal::kOverloaded,
                        "Too many requests are waiting; nothing was done: " +
                            full.Refuse(call.tenant_name, call.caller.is_admin));
}

}  // namespace api
