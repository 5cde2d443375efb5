// The body of a request for an erasure, and the answer after one. Thread-safe; never blocks.

#pragma once

#include <set>
#include <variant>

#include "api/common/json.h"
#include "api/control/erasure/job.h"

namespace api {

struct ErasureOrder {
  // These are canonical, and `user` is not among the aliases.
  std::string user;
  std::set<std::string> aliases;
  std::string reason;
  bool is_dry_run = false;

  ErasureSubject Subject() const;
  bool operator==(const ErasureOrder&) const = default;
};

// Also refuses a caller who is the subject.
std::variant<Response, ErasureOrder> ReadErasureOrder(const Call& call);

// Returns the members `erased`, `retained` and `warnings`.
JsonObject ErasureReportJson(const ErasureReport& report, const ErasureSubject& subject,
                             const AdminTokens& operators, engine::Engine& engine);

}  // namespace api
