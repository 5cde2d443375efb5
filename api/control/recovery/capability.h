// The recovery from lost history: its thread, its routes and its metrics
// (docs/internals/lost-writes.md).

#pragma once

#include "api/dispatch/host.h"

namespace api {

struct SharedParts;

struct RecoveryCapability {
  KeepingOptions keeping;  // The flags set a part of it.

  // A store that is opened with these options needs this capability, which releases its streams.
  KeepingOptions Keeping() const;

  std::vector<Flag> Flags();
  // Waits a few seconds for a recovery that the start has found necessary.
  void Install(Host& host, const SharedParts& shared) const;
};

}  // namespace api
