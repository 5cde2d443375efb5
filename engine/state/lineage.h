// The lineage names a store and the branches of its history (docs/internals/store-id.md).
//
// A process adds a record with a random id to its first write on each incarnation, and after a
// loss. Two histories therefore part just before the first record that they do not share, or where
// the shorter one ends. Releases up to 0.4.0 added none, so that is proven only from where the
// store has refused them.

#pragma once

#include <memory>
#include <string>
#include <vector>

#include "engine/state/view.h"

namespace engine::inline libhalo {

// The Branch::finished_level of every new record.
inline constexpr std::uint32_t kLineageLevel = 3;

// One lineage record. Its branch lasts until the next one.
struct Branch {
  std::string store_id;
  std::string id;
  // With kLineageLevel, every later writer adds records. It is 0 where 0.4.0 could still write.
  std::uint32_t finished_level = 0;
  bool is_detached = false;  // An operator gave a copy this store id.
  Tx tx = Tx::kBeforeFirst;  // The row has it, so no payload does.
};

// The library stores branches as this text. ParseBranch fails with kDataLoss.
std::string FormatBranch(const Branch& branch);
absl::StatusOr<Branch> ParseBranch(const Payload& payload);

struct LineageFormat {
  StreamId stream = StreamId::kInvalid;
  std::string (*encode)(const Branch&) = FormatBranch;
  absl::StatusOr<Branch> (*decode)(const Payload&) = ParseBranch;
};

struct Lineage final : ProjectionImage {
  // Returns the image whatever the stream's health, or an empty one if the view lacks the stream.
  static const Lineage& In(const View& view, StreamId stream);

  // These two return a branch with empty ids for the history before the first record.
  const Branch& BranchAt(Tx tx) const;
  const Branch& newest() const { return BranchAt(Tx{UINT64_MAX}); }
  // Returns the id of the branch that has detached the store, or an empty text. Such an id begins
  // with the time at which it was made.
  std::string DetachmentId() const;
  // Whether this is a later clone under the id of `earlier`. It begins anew, and has lost nothing.
  bool IsLaterCloneThan(const Lineage& earlier) const;

  std::uint64_t StateDigest() const override { return digest; }
  absl::Status Save(const StatePartSink& sink) const override;

  std::vector<Branch> branches;  // The oldest comes first.
  std::uint64_t digest = 0;
};

std::unique_ptr<Projection> MakeLineageProjection(const LineageFormat& format);

// Two histories both have transaction `proven`, and share none after `latest`.
struct Fork {
  bool is_certain() const { return proven == latest; }

  Tx proven = Tx::kBeforeFirst;
  Tx latest = Tx::kBeforeFirst;
};
Fork FindFork(const View& one, const View& other, StreamId lineage_stream);

}  // namespace engine::inline libhalo
