// KillSigner makes the signed kill list that gateways and devices get
// (docs/control-plane/kills.md).

#pragma once

#include <memory>
#include <string>

#include "api/dispatch/route.h"
#include "api/identity/ed25519.h"

namespace api {

// This many names of the greatest length fit into the 1 MiB that clients accept.
inline constexpr std::size_t kMaxKills = 10'000;

struct SignedKillList {
  engine::Digest digest;  // Of the stream `killswitch`.
  engine::Stamp issued;
  std::string envelope;  // {"payload":"...","signature":"..."}, and `alg` for a P-256 key
};
using SignedKillListPtr = std::shared_ptr<const SignedKillList>;

// Thread-safe; never blocks.
class KillSigner {
 public:
  explicit KillSigner(SigningKey key) : key_(std::move(key)) {}

  // Returns the list of `view`, or that of a later catch-up. All readers of one catch-up share one
  // signature, and each new list has a later time than the one before.
  //
  // Fails as the stream does, and with kInternal if the list cannot be signed.
  // REQUIRES: the view has a stamp.
  absl::StatusOr<SignedKillListPtr> Sign(const ProvenView& view);

 private:
  const SigningKey key_;
  engine::Mutex mutex_;
  SignedKillListPtr last_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace api
