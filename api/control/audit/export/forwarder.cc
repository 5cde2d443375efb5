#include "api/control/audit/export/forwarder.h"

#include <absl/strings/str_format.h>

#include "api/common/json_path.h"
#include "api/control/audit/export/delivery.h"
#include "engine/base/backoff.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_message.h"
#include "projections/documents.h"

namespace api {
namespace {

constexpr char kSinkCursorKind[] = "audit-cursor";
constexpr char kSinkErrorKind[] = "audit-sink-error";
constexpr char kSinkLeasePrefix[] = "audit-export-";
constexpr engine::Duration kFirstSinkBackoff = std::chrono::seconds(1);

// Pacer lets a sink with a backlog give way to writers. Create one before each batch.
class Pacer {
 public:
  explicit Pacer(Store& store) : store_(store) {}

  // Rests for up to 19 times the batch's duration if anybody wrote meanwhile. It stops once they
  // have written half a batch, so that the backlog still shrinks.
  void Rest(engine::Term& term, std::uint64_t batch_size) const {
    constexpr int kSlices = 19;
    // A longer batch mostly waited for its receiver, which costs writers nothing.
    const engine::Duration slice = std::min<engine::Duration>(
        engine::SystemClock().SinceBoot() - began_, std::chrono::milliseconds(5));
    for (int i = 0; i < kSlices && Total() > total_ && 2 * (Total() - total_) < batch_size; ++i) {
      term.WaitUntilEnded(engine::Deadline::After(slice));
    }
  }

 private:
  std::uint64_t Total() const { return AuditTotal(*store_.audit().Last()); }

  Store& store_;
  const engine::Duration began_ = engine::SystemClock().SinceBoot();
  const std::uint64_t total_ = Total();
};

// BatchLimit finds the size of batch that a receiver takes.
//
// Not every receiver answers 413 to a batch that is too large. Some answer another error, close the
// connection or take too long, so a batch that keeps failing is halved as well.
class BatchLimit {
 public:
  explicit BatchLimit(int configured) : configured_(configured), most_(configured) {}

  // A failed batch does not grow before it is sent again.
  int next() const { return failures_ > 0 ? std::min(most_, last_) : most_; }

  void Failed(int size, bool is_too_large) {
    constexpr int kFailuresOfOneSize = 3;
    last_ = size;
    successes_ = 0;
    ++failures_;
    if (GUARD_AGAINST("export.smaller", is_too_large || failures_ >= kFailuresOfOneSize)) {
      most_ = std::max(1, size / 2);
    }
  }

  void Succeeded(int size) {
    constexpr int kSuccessesToGrow = 16;
    failures_ = 0;
    if (size == most_ && ++successes_ == kSuccessesToGrow) {
      successes_ = 0;
      most_ = std::min(configured_, 2 * most_);
    }
  }

 private:
  const int configured_;
  int most_;
  int last_ = 0;
  std::int64_t failures_ = 0;
  std::int64_t successes_ = 0;
};

}  // namespace

absl::StatusOr<SinkState> ReadSinkState(const engine::View& view, const std::string& sink) {
  ASSIGN_OR_RETURN(const auto* documents, engine::ImageIn<projections::Documents>(view));
  SinkState state;
  if (const projections::Document* cursor = documents->Find({kSinkCursorKind, sink})) {
    const JsonValue body = ParseJson(cursor->body).value.value_or(nullptr);
    const std::int64_t* seq = ValueAt(body, "seq").if_int64();
    state.cursor = {static_cast<std::uint64_t>(seq == nullptr ? 0 : *seq), TextAt(body, "hash")};
    state.cursor_version = cursor->version;
    // The time of an imported or a first cursor is not that of a delivery.
    if (cursor->lease.starts_with(kSinkLeasePrefix) && state.cursor.seq > 0) {
      state.last_success = cursor->at;
    }
  }
  if (const projections::Document* error = documents->Find({kSinkErrorKind, sink})) {
    state.error = error->body;
    state.failing_since = error->at;
    state.error_version = error->version;
  }
  return state;
}

absl::StatusOr<std::set<std::string>> StoredSinkNames(const engine::View& view) {
  ASSIGN_OR_RETURN(const auto* documents, engine::ImageIn<projections::Documents>(view));
  std::set<std::string> names;
  for (const auto& row : documents->tree<projections::ByRecordKey<projections::Document>>()) {
    // Under an older release, a sink that has never delivered has only its error.
    if (row.entry->id.kind == kSinkCursorKind || row.entry->id.kind == kSinkErrorKind) {
      names.insert(row.entry->id.name);
    }
  }
  return names;
}

struct Forwarder::Leadership {
  engine::Term& term;
  projections::DocumentWriter<projections::Documents> documents;
  Delivery delivery;
  BatchLimit limit;
  bool has_backlog = false;  // The last step succeeded and left entries waiting.
  std::size_t last_batch_size = 0;
  // The last step confirmed entries, or had none to confirm. A write alone proves nothing.
  bool is_working = false;
};

Forwarder::Forwarder(Store& store, const AuditConfig& config, const SinkConfig& sink,
                     engine::Duration lease_ttl)
    : store_(store),
      config_(config),
      sink_(sink),
      job_(store, {kSinkLeasePrefix + sink.name, lease_ttl, "audit-sink"},
           std::bind_front(&Forwarder::Lead, this)) {}

void Forwarder::Lead(engine::Term& term) {
  engine::FencedWriter writer(store_.committer(), term.fence());
  Leadership leadership{term, projections::DocumentWriter<projections::Documents>(writer),
                        Delivery(sink_, [&term] { return term.valid(); }),
                        BatchLimit(config_.batch_size)};
  engine::Duration pause = {};
  engine::Duration backoff = kFirstSinkBackoff;
  while (StillLeadsAfter(pause, term, writer)) {
    const Pacer pacer(store_);
    const absl::StatusOr<bool> has_more = Step(leadership);
    if (has_more.value_or(false)) {
      pacer.Rest(term, leadership.last_batch_size);
    }
    leadership.has_backlog = has_more.value_or(false);
    if (has_more.ok()) {
      const engine::Duration until_due = leadership.delivery.NextDue().Remaining();
      pause = *has_more ? engine::Duration::zero() : std::min(config_.poll_interval, until_due);
      backoff = leadership.is_working ? kFirstSinkBackoff : backoff;
    } else if (term.valid()) {
      ++failed_;
      engine::Log(engine::Severity::kWarning, "audit export failed and will be retried",
                  {{"sink", sink_.name}, {"error", engine::MessageOf(has_more.status())}});
      pause = backoff;
      backoff = engine::NextPause(backoff, kFirstSinkBackoff, config_.max_backoff);
    }
  }
}

absl::StatusOr<bool> Forwarder::Step(Leadership& leadership) {
  // During a backlog the last views have our own cursor and enough entries, which saves queries.
  const auto view_of = [&leadership](Lane& lane) -> absl::StatusOr<engine::ViewPtr> {
    return leadership.has_backlog ? lane.Last() : CatchUpInTerm(lane, leadership.term);
  };
  // The cursor is read first, so that the view of the log is never older than it.
  ASSIGN_OR_RETURN(const engine::ViewPtr main, view_of(store_.main()));
  ASSIGN_OR_RETURN(SinkState state, ReadSinkState(*main, sink_.name));
  RETURN_IF_ERROR(Register(state, leadership));
  ASSIGN_OR_RETURN(const engine::ViewPtr audit, view_of(store_.audit()));
  const AuditCursor from =
      leadership.delivery.ResumeAfter(state.cursor, store_.runtime().history_changes());
  const auto batch = ReadChainAfter(from, leadership.limit.next(), *audit, store_.journal());
  if (batch.ok() && !batch->empty() && leadership.term.valid()) {
    const int size = static_cast<int>(batch->size());
    if (absl::Status sent = leadership.delivery.Send(*batch); !sent.ok()) {
      leadership.limit.Failed(size, absl::IsResourceExhausted(sent));
      if (absl::IsResourceExhausted(sent) && leadership.limit.next() < size) {
        leadership.is_working = false;
        return true;  // The receiver works, so the smaller batch follows at once.
      }
      return Record(std::move(sent), state, leadership);
    }
    leadership.limit.Succeeded(size);
  }
  // The entries before a damaged one are confirmed too.
  RETURN_IF_ERROR(SaveConfirmed(state, leadership));
  if (!batch.ok()) {
    return absl::IsDataLoss(batch.status()) ? Record(batch.status(), state, leadership)
                                            : batch.status();
  }
  leadership.last_batch_size = batch->size();
  if (leadership.is_working) {
    RETURN_IF_ERROR(Record(absl::OkStatus(), state, leadership));
  }
  return !batch->empty() && AuditTotal(*audit) > batch->back().seq;
}

absl::Status Forwarder::Register(SinkState& state, Leadership& leadership) const {
  if (GUARD("export.registers", state.cursor_version != engine::kNoVersion)) {
    return absl::OkStatus();
  }
  const engine::FencedOutcome stored = leadership.documents.Put(
      {{kSinkCursorKind, sink_.name}, engine::kNoVersion, R"({"seq":0,"hash":""})"},
      ExportDeadline());
  state.cursor_version = stored.position;
  return stored.status;
}

absl::Status Forwarder::SaveConfirmed(const SinkState& state, Leadership& leadership) {
  const absl::StatusOr<Delivery::Confirmed> confirmed = leadership.delivery.TakeConfirmed();
  if (!confirmed.ok()) {
    return Record(confirmed.status(), state, leadership);
  }
  leadership.is_working = confirmed->entries > 0 || !leadership.delivery.HasPending();
  if (confirmed->entries == 0) {
    return absl::OkStatus();
  }
  sent_ += confirmed->entries;
  // A clean stop keeps the lease until this has been saved.
  const projections::DocumentWrite cursor{
      {kSinkCursorKind, sink_.name},
      state.cursor_version,
      absl::StrFormat(R"({"seq":%d,"hash":"%s"})", confirmed->last.seq, confirmed->last.hash)};
  return leadership.documents.Put(cursor, ExportDeadline()).status;
}

absl::Status Forwarder::Record(absl::Status outcome, const SinkState& state,
                               Leadership& leadership) const {
  const projections::DocumentWrite error{
      {kSinkErrorKind, sink_.name}, state.error_version, engine::MessageOf(outcome)};
  if (GUARD("export.error-once", error.body != state.error) && leadership.term.valid()) {
    auto& documents = leadership.documents;
    // If this fails, the next step finds the same difference.
    (outcome.ok() ? documents.Remove(error, ExportDeadline())
                  : documents.Put(error, ExportDeadline()))
        .status.IgnoreError();
  }
  return outcome;
}

void Forwarder::AddMetrics(Samples& samples) const {
  const MetricLabels labels = {{"sink", sink_.name}};
  job_.AddMetrics(samples);
  samples.Counter("halo_server_audit_forward_sent_total",
                  "Audit entries that this process delivered.", sent_.load(), labels);
  samples.Counter("halo_server_audit_forward_failed_total",
                  "Attempts of this process to deliver a batch that failed.", failed_.load(),
                  labels);
  if (const auto state = ReadSinkState(*store_.main().Last(), sink_.name); state.ok()) {
    samples.Gauge("halo_server_audit_forward_lag_entries", "Audit entries that wait for delivery.",
                  state->LagBehind(AuditTotal(*store_.audit().Last())), labels);
    samples.Gauge("halo_server_audit_forward_last_success_timestamp_seconds",
                  "When any replica last delivered a batch; 0 before the first.",
                  state->last_success ? state->last_success->micros / 1'000'000 : 0, labels);
  }
}

}  // namespace api
