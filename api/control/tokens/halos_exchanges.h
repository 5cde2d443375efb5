// Keeps a CI token that Halos has exchanged from being exchanged again after an import.
//
// Halos' audit log has each exchange, but not when its token expires. So the import stores the time
// of the last exchange, and Halo refuses the tokens that were issued by then. An issuer's clock may
// be ahead, so the import also stores the ids of the last few minutes. Nothing here blocks.

#pragma once

#include <deque>
#include <map>
#include <string>

#include "engine/audit.h"
#include "engine/state/view.h"

namespace api {

inline constexpr char kCiExchangeAction[] = "workload.token.exchange";
inline constexpr char kHalosExchangeKind[] = "halos-exchange";
// The clock of an issuer may be this far ahead, for Halos as for Halo.
inline constexpr std::int64_t kIssuerSkewSeconds = 300;

// Collects the exchanges of Halos' audit log. One thread.
class HalosExchanges {
 public:
  // Takes the next entry, whatever its action.
  void Take(const engine::AuditEntry& entry);
  // Returns the bodies of the documents of kHalosExchangeKind by name; none without an exchange.
  std::map<std::string, std::string> Documents() const;
  // The time of the last exchange in Unix seconds, or zero.
  std::int64_t last() const { return last_; }

 private:
  std::int64_t last_ = 0;
  std::deque<std::pair<std::string, std::int64_t>> recent_;  // Each name has its exchange's time.
};

// Judges by the token's claims `iss`, `jti` and `iat`.
absl::StatusOr<bool> HalosMayHaveExchanged(const engine::View& view, const std::string& issuer,
                                           const std::string& jti, double issued_at);

}  // namespace api
