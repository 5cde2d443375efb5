#include "projections/audit_redaction.h"

#include <algorithm>

#include <absl/strings/str_format.h>

#include "engine/audit/audit_cover.h"
#include "engine/base/guard.h"
#include "projections/audit_cut.h"

namespace projections {
namespace {

constexpr std::string_view kBeforeStatedHash = R"(,"hash":")";
constexpr std::size_t kStatedHashDigits = 64;
constexpr std::string_view kAfterStatedHash = R"("})";
constexpr std::size_t kStatedHashToEnd = kStatedHashDigits + kAfterStatedHash.size();

}  // namespace

bool IsRedacted(std::string_view payload) {
  return payload.size() > kStatedHashToEnd &&
         payload.substr(0, payload.size() - kStatedHashToEnd).ends_with(kBeforeStatedHash);
}

std::string AuditLink(std::string_view payload) {
  return IsRedacted(payload)
             ? std::string(payload.substr(payload.size() - kStatedHashToEnd, kStatedHashDigits))
             : engine::AuditHash(payload);
}

std::string AuditLine(std::string_view payload) {
  std::string line(payload);
  if (!IsRedacted(payload)) {
    line.insert(line.size() - kAfterStatedHash.size(), engine::AuditHash(payload));
  }
  return line;
}

bool AuditRedactions::Take(std::uint64_t seq, const engine::AuditDraft& what,
                           std::string_view payload) {
  if (what.details.contains(engine::kCoverRecordsDetail)) {
    first_of_halo_ = std::min(first_of_halo_, seq);
  }
  if (IsRedacted(payload)) {
    // An entry that the chain itself relies on gets a claim that no list can have.
    const bool is_relied_on = what.action == kEraseAction || what.action == kAuditCutAction;
    const std::string claim =
        absl::StrFormat("%d:%s%s", seq, engine::AuditHash(payload),
                        GUARD_AGAINST("redaction.relied-on", is_relied_on) ? "," : "");
    if (!vouched_.contains(claim)) {
      waiting_.emplace(claim, seq);
    }
    return false;
  }
  const auto list = what.details.find(kRedactedDetail);
  if (what.action != kEraseAction || list == what.details.end() ||
      !GUARD("redaction.before-halo", seq < first_of_halo_)) {
    return false;
  }
  const std::size_t before = vouched_.size();
  for (std::size_t begin = 0; begin < list->second.size();) {
    const std::size_t end = std::min(list->second.find(',', begin), list->second.size());
    const auto found = waiting_.find(list->second.substr(begin, end - begin));
    if (found != waiting_.end() && found->second < seq) {
      vouched_.insert(found->first);
      vouched_seqs_.insert(found->second);
      waiting_.erase(found);
    }
    begin = end + 1;
  }
  return vouched_.size() > before;
}

absl::Status AuditRedactions::Check() const {
  if (GUARD("redaction.vouched", waiting_.empty())) {
    return absl::OkStatus();
  }
  const auto oldest =
      std::ranges::min_element(waiting_, {}, [](const auto& claim) { return claim.second; });
  return absl::DataLossError(absl::StrFormat(
      "audit entry %d is marked as redacted, but no later %s of Halos vouches for its bytes",
      oldest->second, kEraseAction));
}

}  // namespace projections
