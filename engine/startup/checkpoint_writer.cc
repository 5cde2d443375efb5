#include "engine/startup/checkpoint_writer.h"

#include <algorithm>

#include <absl/strings/str_format.h>

#include "engine/backend/reader.h"
#include "engine/backend/row_damage.h"
#include "engine/backend/stream_name.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"

namespace engine::inline libhalo {
namespace {

constexpr Duration kVerifyInterval = std::chrono::hours(24);
constexpr Duration kShortVerifyInterval = std::chrono::minutes(10);
constexpr Duration kRetryAfterDamage = std::chrono::minutes(10);
constexpr std::uint64_t kLiveRowsPerNewRow = 10;
constexpr std::uint64_t kRunsPerReadBack = 12;
// By default, a pass saves its progress after 100,000 rows.
constexpr std::uint64_t kLeastRowsPerSave = 100;

}  // namespace

CheckpointWriter::CheckpointWriter(Journal& journal, KeyValue& rows, std::vector<StreamId> streams,
                                   std::uint64_t least_rows, Pause pause)
    : journal_(journal),
      store_(rows),
      streams_(std::move(streams)),
      least_rows_(std::max<std::uint64_t>(least_rows, 1)),
      rows_per_save_(least_rows_ * kLeastRowsPerSave),
      pause_(std::move(pause)) {}

// Starts use no checkpoint while a list of faults is damaged, so such a list is emptied.
absl::Status CheckpointWriter::ReadIndexAndFaults() {
  const absl::StatusOr<CheckpointIndex> index = store_.ReadIndex();
  RETURN_IF_ERROR(absl::IsDataLoss(index.status()) ? absl::OkStatus() : index.status());
  index_ = index.value_or(CheckpointIndex());
  for (const auto kind : {CheckpointFault::kDamagedRow, CheckpointFault::kWrongCheckpoint}) {
    const auto streams = store_.ReadFaults(kind);
    RETURN_IF_ERROR(absl::IsDataLoss(streams.status()) ? store_.WriteFaults(kind, {})
                                                       : streams.status());
    faults_[kind] = streams.value_or(std::set<StreamId>());
  }
  return absl::OkStatus();
}

bool CheckpointWriter::GetsCheckpoints(StreamId stream) const {
  return std::ranges::count(streams_, stream) > 0;
}

CheckpointWriter::Pass CheckpointWriter::NewPass(StreamId stream, Duration lifetime) const {
  return {LiveRows(stream, GetsCheckpoints(stream)), Deadline::After(lifetime)};
}

absl::Status CheckpointWriter::Run() {
  std::erase_if(passes_, [](const auto& pass) { return pass.second.expiry.HasPassed(); });
  ++runs_;
  RETURN_IF_ERROR(ReadIndexAndFaults());
  ASSIGN_OR_RETURN(std::vector<StreamTail> tails,
                   journal_.Tails(Deadline::After(std::chrono::seconds(5))));
  // Starts wait for the checkpoints, and a long audit would hold them up.
  std::ranges::stable_partition(
      tails, [this](const StreamTail& tail) { return GetsCheckpoints(tail.stream); });
  for (const StreamTail& tail : tails) {
    const Duration lifetime =
        Raw(tail.position) < least_rows_ ? kShortVerifyInterval : kVerifyInterval;
    Pass& pass = passes_.try_emplace(tail.stream, NewPass(tail.stream, lifetime)).first->second;
    absl::Status status = pass.has_damage ? absl::OkStatus() : RunStream(tail, pass);
    if (absl::IsDataLoss(status)) {
      status = Report(tail.stream, CheckpointFault::kDamagedRow, status);
      pass = NewPass(tail.stream, kRetryAfterDamage);
      pass.has_damage = status.ok();
    }
    if (absl::IsAborted(status)) {
      passes_.erase(tail.stream);
    } else if (!status.ok()) {
      return status;
    }
  }
  return absl::OkStatus();
}

absl::Status CheckpointWriter::RunStream(const StreamTail& tail, Pass& pass) {
  if (pass.rows.cursor().position > tail.position) {
    return absl::AbortedError("the stream has become shorter");
  }
  const bool gets_checkpoints = GetsCheckpoints(tail.stream);
  if (const auto stored = index_.find(tail.stream); stored == index_.end() || !gets_checkpoints) {
    pass.checked.reset();
    pass.usable = {};
  } else if (stored->second != pass.checked) {
    const CheckpointHead head = stored->second;
    RETURN_IF_ERROR(Verify(tail, head, pass));
    pass.checked = head;
  } else if (runs_ % kRunsPerReadBack == 0 &&
             absl::IsDataLoss(store_.Read(tail.stream, stored->second).status())) {
    pass.usable = {};
  }
  if (gets_checkpoints) {
    RETURN_IF_ERROR(ReadTo(tail.position, pass.rows));
  } else {
    RETURN_IF_ERROR(Resume(tail, pass));
    RETURN_IF_ERROR(ReadAndSaveProgress(tail.position, pass));
  }
  if (auto& damaged = faults_[CheckpointFault::kDamagedRow]; damaged.erase(tail.stream) > 0) {
    RETURN_IF_ERROR(store_.WriteFaults(CheckpointFault::kDamagedRow, damaged));
    Log(Severity::kInfo, "the stream verifies again",
        {{"stream", NameInCatalogue(journal_.catalogue(), tail.stream)}});
  }
  const Floor base = std::ranges::max(pass.usable, tail.floor, {}, &Floor::position);
  const std::uint64_t due = std::max(least_rows_, base.rows / kLiveRowsPerNewRow);
  const bool is_due = gets_checkpoints && Raw(tail.position) >= Raw(base.position) + due;
  return is_due ? Write(tail, pass) : absl::OkStatus();
}

// Otherwise each deployment would begin the verification of a long stream again.
absl::Status CheckpointWriter::Resume(const StreamTail& tail, Pass& pass) {
  if (pass.rows.cursor().position != Position::kBeforeFirst ||
      Raw(tail.position) < rows_per_save_ ||
      faults_[CheckpointFault::kDamagedRow].contains(tail.stream)) {
    return absl::OkStatus();
  }
  ASSIGN_OR_RETURN(const std::optional<VerifiedPart> part, store_.ReadVerifiedPart(tail.stream));
  const Timestamp now = SystemClock().Now();
  if (part && now < part->expiry && part->expiry <= now + kVerifyInterval &&
      HasCursor(journal_, part->cursor, Deadline::After(std::chrono::seconds(5))).value_or(false)) {
    const std::chrono::microseconds left(part->expiry.micros - now.micros);
    pass = {.rows = LiveRows(part->cursor),
            .expiry = Deadline::After(left),
            .saved = part->cursor.position};
  }
  return absl::OkStatus();
}

absl::Status CheckpointWriter::ReadAndSaveProgress(Position end, Pass& pass) {
  while (Raw(pass.saved) + rows_per_save_ <= Raw(end)) {
    RETURN_IF_ERROR(ReadTo(Position{Raw(pass.saved) + rows_per_save_}, pass.rows));
    RETURN_IF_ERROR(store_.WriteVerifiedPart(
        {pass.rows.cursor(), SystemClock().Now() + pass.expiry.Remaining()}));
    pass.saved = pass.rows.cursor().position;
  }
  return ReadTo(end, pass.rows);
}

// A checkpoint that starts refuse by themselves is no fault. It is only replaced.
absl::Status CheckpointWriter::Verify(const StreamTail& tail, const CheckpointHead& head,
                                      Pass& pass) {
  pass.usable = head == pass.written ? head.floor : Floor();
  const Position end = head.floor.position;
  if (head == pass.written || end < tail.floor.position || end > tail.position) {
    return absl::OkStatus();
  }
  const absl::StatusOr<StreamCheckpoint> stored = store_.Read(tail.stream, head);
  if (!stored.ok()) {
    return absl::IsDataLoss(stored.status()) ? absl::OkStatus() : stored.status();
  }
  if (GUARD_AGAINST("checkpoint.replaced", pass.rows.cursor().position > end)) {
    pass.rows = LiveRows(tail.stream);
  }
  RETURN_IF_ERROR(ReadTo(end, pass.rows));
  if (!GUARD("checkpoint.other-branch", pass.rows.cursor().digest == head.floor.digest)) {
    return absl::OkStatus();
  }
  if (!GUARD("checkpoint.recomputed", *stored == pass.rows.MakeCheckpoint())) {
    return Report(tail.stream, CheckpointFault::kWrongCheckpoint,
                  absl::DataLossError(absl::StrFormat(
                      "the checkpoint at position %d does not name the live rows", Raw(end))));
  }
  pass.usable = head.floor;
  Log(Severity::kInfo, "verified a checkpoint",
      {{"stream", NameInCatalogue(journal_.catalogue(), tail.stream)}, {"position", Raw(end)}});
  return absl::OkStatus();
}

absl::Status CheckpointWriter::Write(const StreamTail& tail, Pass& pass) {
  const StreamCheckpoint checkpoint = pass.rows.MakeCheckpoint();
  ASSIGN_OR_RETURN(const CheckpointHead head, store_.WritePositions(checkpoint, index_));
  pass.written = index_[tail.stream] = head;
  RETURN_IF_ERROR(store_.WriteIndex(index_));
  Log(Severity::kInfo, "wrote a checkpoint",
      {{"stream", NameInCatalogue(journal_.catalogue(), tail.stream)},
       {"position", Raw(checkpoint.floor.position)},
       {"tx", Raw(pass.rows.tx())},
       {"rows", checkpoint.floor.rows}});
  return absl::OkStatus();
}

absl::Status CheckpointWriter::ReadTo(Position end, LiveRows& rows) {
  while (rows.cursor().position < end) {
    const Duration start = SystemClock().SinceBoot();
    RETURN_IF_ERROR(rows.Read(journal_, end, [this] { return pause_({}); }));
    // A longer pause would let compaction pass the cursor.
    const Duration took = SystemClock().SinceBoot() - start;
    if (!pause_(std::min<Duration>(took, std::chrono::seconds(1)))) {
      return absl::CancelledError("the term has ended");
    }
  }
  return absl::OkStatus();
}

// The checkpoint goes only after the report, so that another writer finds the fault again.
absl::Status CheckpointWriter::Report(StreamId stream, CheckpointFault kind,
                                      const absl::Status& why) {
  constexpr char kMessage[] = "the verification of a stream failed";
  const std::string name = NameInCatalogue(journal_.catalogue(), stream);
  if (const std::optional<Position> position = DamagedPositionOf(why)) {
    Log(Severity::kError, kMessage,
        {{"stream", name}, {"position", Raw(*position)}, {"why", MessageOf(why)}});
  } else {
    Log(Severity::kError, kMessage, {{"stream", name}, {"why", MessageOf(why)}});
  }
  faults_[kind].insert(stream);
  RETURN_IF_ERROR(store_.WriteFaults(kind, faults_[kind]));
  index_.erase(stream);
  return store_.WriteIndex(index_);
}

}  // namespace engine::inline libhalo
