#include "api/control/kills/kill_signer.h"

#include <absl/strings/str_format.h>

#include "api/common/json.h"
#include "api/control/kills/kill.h"
#include "api/identity/base64.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "projections/kill_list.h"

namespace api {
namespace {

// The prefix keeps a signature from being valid for anything but a kill list.
constexpr char kSignedPrefix[] = "halo-killswitch-v1\n";
constexpr std::size_t kMaxEnvelopeBytes = std::size_t{1} << 20;

std::string KillPayload(const projections::ProvenKillList& list, engine::Timestamp issued_at) {
  std::string payload;
  std::vector<std::string_view> toggles;
  JsonWriter json(payload);
  json.BeginObject();
  json.Key("version").Uint(list.version());
  json.Key("experiments").BeginArray();
  for (const projections::KilledPtr& killed : list.killed()) {
    const std::string_view name = killed->name;
    if (name.starts_with(kToggle.prefix)) {
      toggles.push_back(name.substr(kToggle.prefix.size()));
    } else {
      json.String(name);
    }
  }
  json.EndArray();
  if (!toggles.empty()) {
    json.Key("toggles").BeginArray();
    for (const std::string_view name : toggles) {
      json.String(name);
    }
    json.EndArray();
  }
  json.Key("issuedAt").String(engine::FormatTimestamp(issued_at));
  json.EndObject();
  return payload;
}

}  // namespace

absl::StatusOr<SignedKillListPtr> KillSigner::Sign(const ProvenView& view) {
  ASSIGN_OR_RETURN(const auto* list, view.Get<projections::ProvenKillList>());
  engine::Stamp issued = view.ptr()->stamp.value();
  engine::MutexLock lock(mutex_);
  if (last_ != nullptr) {
    if (!GUARD("kill-list.late-reader", issued.catch_up > last_->issued.catch_up)) {
      return last_;
    }
    if (!GUARD("kill-list.time-rises", issued.at > last_->issued.at)) {
      issued.at = {last_->issued.at.micros + 1};
    }
  }
  const std::string payload = KillPayload(*list, issued.at);
  ASSIGN_OR_RETURN(const std::string signature, key_.Sign(kSignedPrefix + payload));
  // Clients take a list without `alg` to be signed with Ed25519.
  const std::string algorithm =
      key_.IsEd25519() ? "" : absl::StrFormat(R"(,"alg":"%s")", key_.Algorithm());
  std::string envelope = absl::StrFormat(R"({"payload":"%s","signature":"%s"%s})",
                                         EncodeBase64(payload), EncodeBase64(signature), algorithm);
  // Only a server without the key can have made so many kills.
  if (envelope.size() > kMaxEnvelopeBytes) {
    return absl::InternalError(
        "the kill list exceeds the 1 MiB that clients accept; lift some kills");
  }
  last_ = std::make_shared<SignedKillList>(SignedKillList{
      view.ptr()->Find(schemas::kKillSwitchStream)->digest, issued, std::move(envelope)});
  return last_;
}

}  // namespace api
