// HeadSigner appends signed heads to the audit log while this replica holds the signing lease.

#pragma once

#include "api/control/audit/export/chain.h"
#include "api/replica/leader_job.h"
#include "engine/write/fenced.h"

namespace api {

// Thread-safe. `store` must outlive it.
class HeadSigner {
 public:
  HeadSigner(Store& store, Ed25519Key key, engine::Duration interval, engine::Duration lease_ttl);

  void AddMetrics(Samples& samples) const;

 private:
  void Lead(engine::Term& term);
  absl::Status SignIfMoved(engine::Term& term, engine::FencedWriter& writer);
  // Checks the stored chain from `cursor` on, and returns its head.
  absl::StatusOr<AuditCursor> VerifyToEnd(AuditCursor cursor, const engine::View& audit,
                                          const engine::Term& term);

  Store& store_;
  const Ed25519Key key_;
  const engine::Duration interval_;
  std::atomic<std::uint64_t> signed_ = 0;
  std::atomic<std::uint64_t> failed_ = 0;
  LeaderJob job_;  // It is last because its thread uses the other members.
};

}  // namespace api
