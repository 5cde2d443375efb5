#include "api/control/policy/first_policy.h"

#include <absl/strings/str_format.h>

#include "api/policy/load.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"

namespace api {
namespace {

// Each error follows a line break.
std::string ErrorsOfPolicyIn(const std::string& directory) {
  const auto loaded = policy::Load(directory);
  if (!loaded.ok()) {
    return "\n" + engine::MessageOf(loaded.status());
  }
  std::string errors;
  for (const policy::Issue& issue : (*loaded)->issues) {
    errors += issue.is_error ? "\n" + issue.ToString() : "";
  }
  return errors;
}

}  // namespace

absl::Status CheckFirstPolicy(const std::string& directory, engine::KeyValue& rows) {
  constexpr std::chrono::seconds kTimeout(30);
  if (directory.empty()) {
    return absl::OkStatus();
  }
  ASSIGN_OR_RETURN(const auto mark,
                   rows.Get(kAwaitsSoundPolicyKey, engine::Deadline::After(kTimeout)));
  if (!mark) {
    return absl::OkStatus();
  }
  if (const std::string errors = ErrorsOfPolicyIn(directory);
      !GUARD("policy.first-is-sound", errors.empty())) {
    return absl::FailedPreconditionError(absl::StrFormat(
        "the store's data comes from Halos, and the policy in %s would not mean what it meant "
        "there; correct these errors and start again:%s",
        directory, errors));
  }
  return rows.Delete(kAwaitsSoundPolicyKey, engine::Deadline::After(kTimeout));
}

}  // namespace api
