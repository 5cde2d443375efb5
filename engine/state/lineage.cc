#include "engine/state/lineage.h"

#include <algorithm>
#include <sstream>

#include <absl/strings/str_format.h>

#include "engine/base/bytes.h"
#include "engine/base/checksum.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"

namespace engine::inline libhalo {
namespace {

std::string SavedBytesOf(const Branch& branch) {
  std::string bytes;
  AppendU64(Raw(branch.tx), bytes);
  return bytes + FormatBranch(branch);
}

class LineageProjection final : public Projection {
 public:
  explicit LineageProjection(const LineageFormat& format) : format_(format) {}

  StreamId stream() const override { return format_.stream; }
  std::uint32_t fold_version() const override { return 1; }
  absl::Status Apply(const Record& record) override {
    return Add(format_.decode(record.payload), record.tx);
  }
  // This copies the branches, but a process adds one only when it starts.
  std::shared_ptr<const ProjectionImage> Publish() override {
    return std::make_shared<Lineage>(lineage_);
  }
  absl::Status Load(std::string_view part) override {
    return part.size() < sizeof(Tx)
               ? absl::DataLossError("a saved lineage record is cut off")
               : Add(ParseBranch(Payload(part.substr(sizeof(Tx)))), Tx{ReadU64(part)});
  }
  void Reset() override { lineage_ = {}; }

 private:
  absl::Status Add(absl::StatusOr<Branch> branch, Tx tx) {
    RETURN_IF_ERROR(branch.status());
    branch->tx = tx;
    lineage_.digest += Checksum64(SavedBytesOf(*branch));
    lineage_.branches.push_back(*std::move(branch));
    return absl::OkStatus();
  }

  const LineageFormat format_;
  Lineage lineage_;
};

}  // namespace

std::string FormatBranch(const Branch& branch) {
  return absl::StrFormat("%s %s %d %d", branch.store_id, branch.id, branch.finished_level,
                         branch.is_detached);
}

// Later releases may add words at the end.
absl::StatusOr<Branch> ParseBranch(const Payload& payload) {
  Branch branch;
  std::istringstream words{std::string(payload.view())};
  words.imbue(std::locale::classic());
  if (!(words >> branch.store_id >> branch.id >> branch.finished_level >> branch.is_detached)) {
    return absl::DataLossError("the record is no lineage record");
  }
  return branch;
}

const Lineage& Lineage::In(const View& view, StreamId stream) {
  static const auto& empty = *new Lineage;
  const StreamView* found = view.Find(stream);
  return found == nullptr ? empty : static_cast<const Lineage&>(*found->image);
}

const Branch& Lineage::BranchAt(Tx tx) const {
  static const auto& unnamed = *new Branch;
  const auto next = std::ranges::upper_bound(branches, tx, {}, &Branch::tx);
  return next == branches.begin() ? unnamed : *std::prev(next);
}

std::string Lineage::DetachmentId() const {
  std::string id;
  for (auto branch = branches.rbegin();
       branch != branches.rend() && branch->is_detached && branch->store_id == newest().store_id;
       ++branch) {
    id = branch->id;
  }
  return id;
}

bool Lineage::IsLaterCloneThan(const Lineage& earlier) const {
  return newest().store_id == earlier.newest().store_id &&
         GUARD_AGAINST("lineage.later-clone", DetachmentId() > earlier.DetachmentId());
}

absl::Status Lineage::Save(const StatePartSink& sink) const {
  for (const Branch& branch : branches) {
    RETURN_IF_ERROR(sink(SavedBytesOf(branch)));
  }
  return absl::OkStatus();
}

std::unique_ptr<Projection> MakeLineageProjection(const LineageFormat& format) {
  return std::make_unique<LineageProjection>(format);
}

Fork FindFork(const View& one, const View& other, StreamId lineage_stream) {
  const Lineage& ours = Lineage::In(one, lineage_stream);
  const Lineage& theirs = Lineage::In(other, lineage_stream);
  const auto [our_first, their_first] =
      std::ranges::mismatch(ours.branches, theirs.branches, {}, &Branch::id, &Branch::id);
  Tx latest = std::min(one.tx, other.tx);
  if (our_first != ours.branches.end()) {
    latest = std::min(latest, Tx{Raw(our_first->tx) - 1});
  }
  if (their_first != theirs.branches.end()) {
    latest = std::min(latest, Tx{Raw(their_first->tx) - 1});
  }
  const Branch& shared = ours.BranchAt(latest);
  const auto is_whole = [lineage_stream](const View& view) {
    const StreamView* stream = view.Find(lineage_stream);
    return stream != nullptr && !absl::IsDataLoss(stream->health);
  };
  const bool is_marked = shared.finished_level >= kLineageLevel && is_whole(one) && is_whole(other);
  return {GUARD("lineage.older-release", is_marked) ? latest : shared.tx, latest};
}

}  // namespace engine::inline libhalo
