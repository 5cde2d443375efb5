#include "api/control/controller/policy_order.h"

#include <algorithm>

#include "api/common/json_fields.h"
#include "engine/base/guard.h"

namespace api::controller {
namespace {

// A replica that never gets the newer policy must still stop harmful experiments.
constexpr std::chrono::minutes kPatience(5);
constexpr std::size_t kKeptDigests = 8;

}  // namespace

absl::Status PolicyOrder::Admit(Records& records, const policy::Policy& policy,
                                const engine::Clock& clock) {
  const engine::DocumentId id{"controller-policy", "digests"};
  const JsonFields stored(
      records.Find(Stream::kDocuments, id).value_or(std::nullopt).value_or("{}"));
  std::vector<std::string> digests = stored.Texts("digests");  // The newest is first.
  const auto ours = std::ranges::find(digests, policy.digest);
  // A revert has an earlier digest too, but it was loaded later.
  const bool lags = ours != digests.end() && ours != digests.begin() &&
                    policy.loaded_at.micros < stored.Integer("loadedAt");
  if (GUARD_AGAINST("controller.policy-order", lags)) {
    patience_ = patience_.value_or(engine::Deadline::After(kPatience, clock));
    if (!patience_->HasPassed()) {
      return absl::UnavailableError("the last leader had the newer policy " + digests.front() +
                                    ", and this replica waits up to 5 minutes for it");
    }
  }
  patience_.reset();
  if (digests.empty() || ours != digests.begin()) {
    std::erase(digests, policy.digest);
    digests.insert(digests.begin(), policy.digest);
    digests.resize(std::min(digests.size(), kKeptDigests));
    records.Defer({Stream::kDocuments, id,
                   CanonicalJson(JsonObject{{"digests", JsonTexts(digests)},
                                            {"loadedAt", policy.loaded_at.micros}})});
  }
  return absl::OkStatus();
}

}  // namespace api::controller
