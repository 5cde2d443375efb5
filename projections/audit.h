// AuditTrail: folds the stream `audit`, and by folding it verifies the hash chain.
//
// An entry that does not fit stops the stream with kDataLoss and a message that names its `seq`,
// so everything that was folded is verified. In memory there are only the head of the chain, the
// number of entries, an index and the newest payloads; older ones are read from the journal. Rules
// of the chain: docs/formats/audit.md.

#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include <absl/status/status.h>

#include "engine/audit/audit_chain.h"
#include "engine/base/persistent_tree.h"
#include "engine/state/projection.h"
#include "engine/state/view.h"
#include "projections/audit_cut.h"
#include "projections/audit_index.h"
#include "projections/audit_redaction.h"
#include "schemas/streams.h"

namespace projections {

// A recent entry: `payload` is its canonical JSON.
struct RecentEntry {
  engine::Position seq = engine::Position::kBeforeFirst;
  engine::Payload payload;
};

struct RecentLess {
  bool operator()(const RecentEntry& a, const RecentEntry& b) const { return a.seq < b.seq; }
  bool operator()(const RecentEntry& a, engine::Position b) const { return a.seq < b; }
  bool operator()(engine::Position a, const RecentEntry& b) const { return a < b.seq; }
};

// The chain at one position, verified from its start. Immutable; thread-safe.
//
// In a partial view (engine/view.h) it lacks the older entries and any cut among them.
class AuditTrail final : public engine::ProjectionImage {
 public:
  static constexpr engine::StreamId kStream = schemas::kAuditStream;
  static constexpr engine::Freshness kNeeds = engine::Freshness::kLatest;
  using Entries = engine::TreeSnapshot<RecentEntry, RecentLess>;

  // The newest entry's `seq`, which is the number of entries ever written.
  std::uint64_t total() const { return total_; }
  // The oldest entry that no cut has taken. The store may still have older rows for a while.
  std::uint64_t first() const { return cut_.through + 1; }
  // The cut that ends before first(). Its `through` is zero if there is none, and its `seq` if the
  // rows were gone before this replica read them.
  const AuditCut& cut() const { return cut_; }
  // Hash of the newest entry, 64 digits in lower case; empty when there is none.
  const std::string& head() const { return head_; }
  // The newest entries, oldest first, without a gap up to the head.
  const Entries& recent() const { return recent_; }
  // Newer images share the index, so it may have entries beyond total(). Readers fill its gaps.
  AuditIndex& index() const { return *index_; }

  std::uint64_t StateDigest() const override;
  absl::Status Save(const engine::StatePartSink& sink) const override;

 private:
  friend class AuditProjection;

  std::uint64_t total_ = 0;
  std::string head_;
  AuditCut cut_;
  Entries recent_;
  std::shared_ptr<AuditIndex> index_;
};

// Fails with kDataLoss if the newest stored entry was edited after `audit` verified it. An entry
// that was chained to the edited bytes would break the chain for good.
absl::Status CheckAuditTail(const engine::StreamView& audit, const engine::StreamTail& tail);

struct AuditLimits {
  std::size_t recent_entries = 1024;
  std::size_t recent_bytes = std::size_t{4} << 20;  // Of payloads; the newest one is always kept.
};

// One thread, as any projection; never blocks.
class AuditProjection final : public engine::Projection {
 public:
  explicit AuditProjection(AuditLimits limits = {}) : limits_(limits) {}

  engine::StreamId stream() const override { return AuditTrail::kStream; }
  std::uint32_t fold_version() const override { return 1; }
  absl::Status Apply(const engine::Record& record) override;
  absl::Status CheckReplayed() override;
  std::shared_ptr<const engine::ProjectionImage> Publish() override;
  absl::Status Load(std::string_view part) override;
  void Reset() override;
  std::unique_ptr<engine::Projection> BeginPartial() override;

 private:
  absl::StatusOr<engine::AuditEntry> Verify(const engine::Record& record) const;
  absl::Status CheckCut(const engine::Record& record, const AuditCut& cut) const;
  void Cut(AuditCut cut);
  absl::Status LoadCut(std::string_view part);
  absl::Status LoadEntry(std::string_view part);
  void Remember(engine::Position seq, engine::Payload payload);
  void ForgetOldest();

  const AuditLimits limits_;
  std::uint64_t total_ = 0;
  std::string head_;
  AuditCut cut_;
  AuditStart start_;  // Only a replay from the first row feeds it.
  AuditRedactions redactions_;
  bool is_replayed_ = false;
  engine::PersistentTree<RecentEntry, RecentLess> recent_;
  engine::Position oldest_ = engine::Position::kBeforeFirst;  // Of `recent_`.
  std::size_t recent_bytes_ = 0;
  std::shared_ptr<AuditIndex> index_ = std::make_shared<AuditIndex>();
  bool is_partial_ = false;
  bool loading_ = false;  // The first part of a saved state was taken.
};

}  // namespace projections
