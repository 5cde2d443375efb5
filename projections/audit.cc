#include "projections/audit.h"

#include <algorithm>
#include <utility>

#include <absl/strings/str_format.h>

#include "engine/base/bytes.h"
#include "engine/base/checksum.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"

namespace projections {
namespace {

// Begins the saved part of a cut. No entry has this seq.
constexpr std::uint64_t kSavedCutMark = UINT64_MAX;

absl::Status Broken(const engine::Record& record, std::string_view what) {
  return absl::DataLossError(
      absl::StrFormat("audit entry %d: %s", engine::Raw(record.position), what));
}

}  // namespace

absl::Status CheckAuditTail(const engine::StreamView& audit, const engine::StreamTail& tail) {
  const auto* trail = dynamic_cast<const AuditTrail*>(audit.image.get());
  const RecentEntry* known = trail != nullptr && tail.digest == audit.digest
                                 ? trail->recent().Find(tail.position)
                                 : nullptr;
  if (GUARD("audit.tail", known == nullptr || known->payload.view() == tail.last_payload.view())) {
    return absl::OkStatus();
  }
  return absl::DataLossError(absl::StrFormat("audit entry %d has changed since it was verified",
                                             engine::Raw(tail.position)));
}

std::uint64_t AuditTrail::StateDigest() const {
  std::string bytes;
  engine::AppendU64(total_, bytes);
  bytes += head_;
  return engine::Checksum64(bytes);
}

absl::Status AuditTrail::Save(const engine::StatePartSink& sink) const {
  std::string head;
  engine::AppendU64(total_, head);
  head += head_;
  RETURN_IF_ERROR(sink(head));
  if (cut_.through > 0) {
    std::string part;
    for (const std::uint64_t number :
         {kSavedCutMark, cut_.through, cut_.seq, static_cast<std::uint64_t>(cut_.cutoff.micros)}) {
      engine::AppendU64(number, part);
    }
    RETURN_IF_ERROR(sink(part + cut_.through_hash));
  }
  // Load indexes the recent entries again, so blocks of only those are not saved.
  for (const std::uint64_t first : index_->BlockStarts()) {
    if (first <= total_ - recent_.size()) {
      RETURN_IF_ERROR(sink(index_->SaveBlock(first, total_)));
    }
  }
  for (const RecentEntry& entry : recent_) {
    std::string part;
    engine::AppendU64(engine::Raw(entry.seq), part);
    part += entry.payload.view();
    RETURN_IF_ERROR(sink(part));
  }
  return absl::OkStatus();
}

absl::StatusOr<engine::AuditEntry> AuditProjection::Verify(const engine::Record& record) const {
  absl::StatusOr<engine::AuditEntry> entry = engine::DecodeAuditEntry(record.payload.view());
  if (!entry.ok()) {
    const auto message = entry.status().message();
    return Broken(record, std::string_view(message.data(), message.size()));
  }
  if (!GUARD("audit.seq", entry->seq == record.position)) {
    return Broken(record, absl::StrFormat("its seq is %d", engine::Raw(entry->seq)));
  }
  // Only an import brings redacted entries, and it comes before any reader.
  if (GUARD_AGAINST("redaction.not-appended", is_replayed_ && IsRedacted(record.payload.view()))) {
    return Broken(record, "it is marked as redacted, but was not imported");
  }
  // A chain that starts late is judged by CheckReplayed. The follower has proved its floor.
  if (total_ == 0) {
    return entry;
  }
  if (engine::Raw(record.position) != total_ + 1) {
    return Broken(record, absl::StrFormat("it follows entry %d", total_));
  }
  if (!GUARD("audit.prev", entry->prev == head_)) {
    return Broken(record, "its prev is not the hash of the entry before");
  }
  return entry;
}

// Whoever still has the entries can tell whether a cut is honest, and keeps a false one unsigned.
absl::Status AuditProjection::CheckCut(const engine::Record& record, const AuditCut& cut) const {
  const CutEvidence found{
      .has_other_hash = index_->Has(cut.through) && !index_->HasHash(cut.through, cut.through_hash),
      .has_entry_after_cutoff =
          GUARD_AGAINST("cut.spares-the-young", index_->HasLaterThan(cut.cutoff, cut.through))};
  return found.Fault().empty() ? absl::OkStatus() : Broken(record, found.Fault());
}

void AuditProjection::Cut(AuditCut cut) {
  cut_ = std::move(cut);
  index_->StartAt(cut_.through + 1);
  while (recent_.size() > 0 && engine::Raw(oldest_) <= cut_.through) {
    ForgetOldest();
  }
}

absl::Status AuditProjection::Apply(const engine::Record& record) {
  ASSIGN_OR_RETURN(const engine::AuditEntry entry, Verify(record));
  const std::uint64_t seq = engine::Raw(record.position);
  std::optional<AuditCut> cut = AuditCut::In(seq, entry.time, entry.what);
  const bool cuts = cut && cut->is_own && cut->through > cut_.through;
  RETURN_IF_ERROR(cuts ? CheckCut(record, *cut) : absl::OkStatus());
  if (total_ == 0 && seq > 1 && !GUARD_AGAINST("audit.partial-is-no-cut", is_partial_)) {
    Cut({.through = seq - 1, .through_hash = entry.prev});
  }
  if (total_ == 0 || start_.first() > 0) {
    start_.Take(entry);
  }
  if (cuts) {
    Cut(*std::move(cut));
  }
  const std::string_view payload = record.payload.view();
  redactions_.Take(seq, entry.what, payload);
  head_ = AuditLink(payload);
  total_ = engine::Raw(record.position);
  // The index has the hash of the bytes, so that readers notice any later edit.
  index_->Add(entry, IsRedacted(payload) ? engine::AuditHash(payload) : head_);
  Remember(record.position, record.payload);
  return absl::OkStatus();
}

absl::Status AuditProjection::CheckReplayed() {
  is_replayed_ = true;
  RETURN_IF_ERROR(redactions_.Check());
  return start_.Check();
}

void AuditProjection::Remember(engine::Position seq, engine::Payload payload) {
  if (recent_.size() == 0) {
    oldest_ = seq;
  }
  recent_bytes_ += payload.size();
  recent_.Insert({seq, std::move(payload)});
  while (recent_.size() > 1 &&
         (recent_.size() > limits_.recent_entries || recent_bytes_ > limits_.recent_bytes)) {
    ForgetOldest();
  }
}

void AuditProjection::ForgetOldest() {
  recent_bytes_ -= recent_.Erase(oldest_)->payload.size();
  oldest_ = engine::Next(oldest_);
}

absl::Status AuditProjection::Load(std::string_view part) {
  if (part.size() < sizeof(std::uint64_t)) {
    return absl::DataLossError("a part of a saved audit trail is cut off");
  }
  if (loading_ && engine::ReadU64(part) == kSavedCutMark) {
    return LoadCut(part.substr(sizeof(std::uint64_t)));
  }
  if (loading_) {
    return AuditIndex::IsBlock(part) ? index_->LoadBlock(part, total_) : LoadEntry(part);
  }
  total_ = engine::ReadU64(part);
  head_ = part.substr(sizeof(std::uint64_t));
  loading_ = true;
  return absl::OkStatus();
}

absl::Status AuditProjection::LoadCut(std::string_view part) {
  constexpr std::size_t kNumbers = 3 * sizeof(std::uint64_t);
  if (part.size() < kNumbers || engine::ReadU64(part) >= total_) {
    return absl::DataLossError("the saved cut of the audit does not fit the chain");
  }
  Cut({.through = engine::ReadU64(part),
       .through_hash = std::string(part.substr(kNumbers)),
       .cutoff = {static_cast<std::int64_t>(engine::ReadU64(part.substr(16)))},
       .seq = engine::ReadU64(part.substr(8))});
  return absl::OkStatus();
}

// The entries end with the head, so each has to be the one that its hash says it is.
absl::Status AuditProjection::LoadEntry(std::string_view part) {
  const engine::Position seq{engine::ReadU64(part)};
  const engine::Payload payload(part.substr(sizeof(std::uint64_t)));
  const bool last = engine::Raw(seq) == total_;
  const bool follows =
      recent_.size() == 0 || engine::Raw(seq) == engine::Raw(oldest_) + recent_.size();
  if (!follows || engine::Raw(seq) > total_ ||
      (last && engine::AuditHash(payload.view()) != head_)) {
    return absl::DataLossError(
        absl::StrFormat("the saved audit entry %d is not one of the chain", engine::Raw(seq)));
  }
  ASSIGN_OR_RETURN(const engine::AuditEntry entry, engine::DecodeAuditEntry(payload.view()));
  index_->Add(entry, engine::AuditHash(payload.view()));
  Remember(seq, payload);
  return absl::OkStatus();
}

void AuditProjection::Reset() {
  total_ = 0;
  head_.clear();
  cut_ = {};
  start_ = {};
  redactions_ = {};
  is_replayed_ = false;
  recent_.Clear();
  index_ = std::make_shared<AuditIndex>();
  oldest_ = engine::Position::kBeforeFirst;
  recent_bytes_ = 0;
  is_partial_ = false;
  loading_ = false;
}

std::unique_ptr<engine::Projection> AuditProjection::BeginPartial() {
  is_partial_ = true;
  return std::make_unique<AuditProjection>(limits_);
}

std::shared_ptr<const engine::ProjectionImage> AuditProjection::Publish() {
  auto trail = std::make_shared<AuditTrail>();
  trail->total_ = total_;
  trail->head_ = head_;
  trail->cut_ = cut_;
  trail->recent_ = recent_.Snapshot();
  trail->index_ = index_;
  return trail;
}

}  // namespace projections
