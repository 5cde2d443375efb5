#include "api/control/tokens/halos_exchanges.h"

#include <algorithm>
#include <cmath>

#include "api/common/json_path.h"
#include "api/common/stored_json.h"
#include "api/identity/secrets.h"
#include "engine/base/status_macros.h"
#include "projections/documents.h"

namespace api {
namespace {

constexpr char kLastHalosExchange[] = "last";

// The tokens of an issuer that gives no ids share one name.
std::string NameOfHalosExchange(const std::string& issuer, const std::string& jti) {
  return TokenHash(issuer + " " + jti);
}

std::string BodyOfHalosExchange(std::int64_t issued_through) {
  return CanonicalJson(JsonObject{{"issuedThrough", issued_through}});
}

}  // namespace

void HalosExchanges::Take(const engine::AuditEntry& entry) {
  if (entry.what.action != kCiExchangeAction) {
    return;
  }
  auto details = entry.what.details;
  last_ = std::max(last_, entry.time.micros / 1'000'000);
  recent_.emplace_back(NameOfHalosExchange(details["issuer"], details["jti"]), last_);
  while (recent_.front().second + kIssuerSkewSeconds < last_) {
    recent_.pop_front();
  }
}

std::map<std::string, std::string> HalosExchanges::Documents() const {
  std::map<std::string, std::string> documents;
  for (const auto& [name, time] : recent_) {
    documents[name] = BodyOfHalosExchange(time + kIssuerSkewSeconds);
  }
  if (!recent_.empty()) {
    documents[kLastHalosExchange] = BodyOfHalosExchange(last_);
  }
  return documents;
}

absl::StatusOr<bool> HalosMayHaveExchanged(const engine::View& view, const std::string& issuer,
                                           const std::string& jti, double issued_at) {
  ASSIGN_OR_RETURN(const auto* documents, engine::ImageIn<projections::Documents>(view));
  const auto is_refused_by = [&](const std::string& name) {
    const projections::Document* document = documents->Find({kHalosExchangeKind, name});
    return document != nullptr &&
           std::floor(issued_at) <= NumberAt(ParseStoredJson(document->body), "issuedThrough");
  };
  return is_refused_by(kLastHalosExchange) || is_refused_by(NameOfHalosExchange(issuer, jti));
}

}  // namespace api
