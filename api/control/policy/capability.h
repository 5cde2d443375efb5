// The policy directory, and the routes that show it.

#pragma once

#include "api/dispatch/host.h"

namespace api {

struct EvidenceCapability;
struct SharedParts;
namespace policy {
class Watcher;
}  // namespace policy

struct PolicyCapability {
  std::string directory;  // Empty: the server has no policy.

  std::vector<Flag> Flags();
  // Returns null if there is no directory.
  policy::Watcher* Install(Host& host, const SharedParts& shared,
                           const EvidenceCapability& evidence) const;
};

}  // namespace api
