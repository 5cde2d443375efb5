#include "api/control/audit/audit_monitor.h"

#include <absl/strings/str_format.h>

#include "api/control/audit/expected_head.h"
#include "api/dispatch/commit.h"
#include "engine/backend/reader.h"
#include "engine/backend/stream_check.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/reason.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "projections/audit.h"
#include "projections/audit_debts.h"

namespace api {
namespace {

constexpr engine::Duration kMonitorInterval = std::chrono::milliseconds(500);
constexpr engine::Duration kRecheckTimeout = std::chrono::seconds(1);
constexpr engine::Duration kSealTimeout = std::chrono::seconds(5);
constexpr int kRecheckedAtOnce = 1000;
constexpr int kPagesPerTick = 5;

absl::Status DamageAt(std::uint64_t seq, std::string_view what) {
  return absl::DataLossError(absl::StrFormat("seq %d: %s", seq, what));
}

bool IsChainedTo(const engine::Record& row, const std::string& hash) {
  const std::string_view payload = row.payload.view();
  return payload.substr(0, payload.rfind(R"(,"hash":")")).ends_with(R"("prev":")" + hash + '"');
}

// No link proves the bytes of a redacted entry, so they must be those that the replay accepted.
bool IsUnknownRedaction(const engine::Record& row, const engine::StreamView& audit) {
  const std::string_view payload = row.payload.view();
  return projections::IsRedacted(payload) && audit.rebuilding == engine::Rebuilding::kNo &&
         !static_cast<const projections::AuditTrail&>(*audit.image)
              .index()
              .HasHash(engine::Raw(row.position), engine::AuditHash(payload));
}

// Checks one page from `first` on, and returns where the next one begins; zero after `last`. Pages
// overlap and are only compared with themselves, so a failover between two is no false alarm.
absl::StatusOr<std::uint64_t> RecheckPage(engine::Journal& journal, const engine::StreamView& audit,
                                          std::uint64_t first, std::uint64_t last) {
  const auto deadline = engine::Deadline::After(kRecheckTimeout);
  // The rows come unchecked, because the first bad entry is named by the audit's own chain.
  const auto read = [&](std::uint64_t from, int count) {
    return engine::ReadUncheckedRows(journal, schemas::kAuditStream, engine::Position{from}, count,
                                     deadline);
  };
  const auto rows = read(first, kRecheckedAtOnce);
  std::uint64_t seq = first;
  if (absl::IsDataLoss(rows.status())) {
    // The file backend refuses the whole page.
    while (seq < std::min(last, first + kRecheckedAtOnce) && read(seq, 1).ok()) {
      ++seq;
    }
    return DamageAt(seq, "the stored row is damaged");
  }
  RETURN_IF_ERROR(rows.status());
  for (std::size_t i = 0; i < rows->size() && seq <= last; ++i, ++seq) {
    const engine::Record& row = (*rows)[i];
    if (engine::Raw(row.position) != seq) {
      return DamageAt(seq, "the entry is missing");
    }
    if (!engine::VerifyChecksum(row).ok() ||
        GUARD_AGAINST("redaction.recheck", IsUnknownRedaction(row, audit))) {
      return DamageAt(seq, "the entry has changed since it was verified");
    }
    if (i > 0 && !IsChainedTo(row, projections::AuditLink((*rows)[i - 1].payload.view()))) {
      return DamageAt(seq - 1, "its hash is not what the next entry names");
    }
  }
  return seq > last || rows->size() < 2 ? 0 : seq - 1;
}

}  // namespace

AuditMonitor::AuditMonitor(Store& store)
    : store_(store), ticker_("audit-monitor", kMonitorInterval, [this] { Tick(); }) {}

void AuditMonitor::Recheck() {
  {
    engine::MutexLock lock(mutex_);
    if (GUARD("audit.recheck", next_ != 0 && damage_.ok())) {
      return;
    }
    next_ = std::max<std::uint64_t>(next_, 1);
  }
  Step();
}

absl::Status AuditMonitor::damage() const {
  engine::MutexLock lock(mutex_);
  return damage_;
}

bool AuditMonitor::Step() {
  std::uint64_t first = 0;
  {
    engine::MutexLock lock(mutex_);
    first = next_;
  }
  if (first == 0) {
    return false;
  }
  const engine::StreamView audit = *store_.audit().Last()->Find(schemas::kAuditStream);
  if (audit.is_partial) {
    return false;
  }
  // A stream that is being rebuilt does not know where it ends.
  const std::uint64_t last =
      audit.rebuilding == engine::Rebuilding::kNo ? engine::Raw(audit.position) : UINT64_MAX;
  std::uint64_t kept = static_cast<const projections::AuditTrail&>(*audit.image).first();
  if (audit.rebuilding != engine::Rebuilding::kNo) {
    // Nor where it starts. The replay judges that.
    const auto floor = ReadAuditFloor(store_.journal(), engine::Deadline::After(kRecheckTimeout));
    if (!floor.ok()) {
      return false;
    }
    kept = std::max(kept, engine::Raw(floor->position));
  }
  const auto next = RecheckPage(store_.journal(), audit, std::max(first, kept), last);
  if (absl::IsDataLoss(next.status()) && audit.health.ok()) {
    // A replica that lags may not have folded the cut that took those rows.
    const auto floor = ReadAuditFloor(store_.journal(), engine::Deadline::After(kRecheckTimeout));
    if (floor.ok() && engine::Raw(floor->position) > kept) {
      ReplayIfCutFurther().IgnoreError();
      return false;
    }
  }
  engine::MutexLock lock(mutex_);
  if (next_ != first || (!next.ok() && !absl::IsDataLoss(next.status()))) {
    return false;
  }
  if (!next.ok() && damage_.ok()) {
    engine::Log(engine::Severity::kError, "the audit log is damaged",
                {{"error", engine::MessageOf(next.status())}});
  }
  // A damaged page is read again and again, until it has been repaired.
  next_ = next.value_or(first);
  damage_ = next.status();
  store_.committer().SetAuditDamage(damage_);
  return next.ok();
}

// A start from a snapshot skips the rows that would show a cut without its entry. And the snapshot
// of an older release does not know of a cut that has one. A replay tells which it is.
absl::Status AuditMonitor::ReplayIfCutFurther() {
  ASSIGN_OR_RETURN(const engine::Floor floor,
                   ReadAuditFloor(store_.journal(), engine::Deadline::After(kRecheckTimeout)));
  const engine::ViewPtr view = store_.audit().Last();
  if (view->Find(schemas::kAuditStream)->is_partial) {
    return engine::BackfillError();
  }
  const auto trail = engine::ImageIn<projections::AuditTrail>(*view);
  if (trail.ok() && !GUARD("audit.known-floor", engine::Raw(floor.position) <= (*trail)->first())) {
    store_.audit().follower().Rebuild(
        {&schemas::kAuditStream, 1},
        engine::WithReason(engine::Reason::kAuditUnavailable,
                           absl::UnavailableError("it was cut further than this replica knows")));
  }
  return absl::OkStatus();
}

// The follower never looks at a stopped stream again by itself.
void AuditMonitor::ResumeIfRepaired() {
  const engine::ViewPtr view = store_.audit().Last();
  const engine::StreamView& audit = *view->Find(schemas::kAuditStream);
  if (!absl::IsDataLoss(audit.health)) {
    retried_ = audit.health.ok() ? engine::Digest::kEmpty : retried_;
    return;
  }
  const auto row = engine::ReadRowAt(store_.journal(), audit.stream, engine::Next(audit.position),
                                     engine::Deadline::After(kRecheckTimeout));
  const auto& trail = static_cast<const projections::AuditTrail&>(*audit.image);
  if (row.ok() && row->digest == engine::ChainDigest(audit.digest, *row) &&
      IsChainedTo(*row, trail.head()) && std::exchange(retried_, row->digest) != row->digest) {
    store_.audit().follower().Rebuild(
        {&audit.stream, 1},
        engine::WithReason(engine::Reason::kAuditUnavailable,
                           absl::UnavailableError("the damaged entry was repaired")));
  }
}

void AuditMonitor::Tick() {
  for (int page = 0; page < kPagesPerTick && Step(); ++page) {
  }
  if (!has_seen_floor_ || !damage().ok()) {
    has_seen_floor_ = ReplayIfCutFurther().ok();
  }
  ResumeIfRepaired();
  if (projections::CountAuditDebts(*store_.main().Last()) > 0) {
    // This fails for as long as the audit is unavailable; a metric shows what is still owed.
    SealDebts().IgnoreError();
  }
}

absl::Status AuditMonitor::SealDebts() {
  const auto deadline = engine::Deadline::After(kSealTimeout);
  RETURN_IF_ERROR(store_.audit().LastComplete().status());
  // The damage that caused the debt may be in an entry that this replica has not verified yet.
  ASSIGN_OR_RETURN(const engine::News unread,
                   store_.journal().ReadAfter(store_.audit().Last()->cursors(), deadline));
  if (unread.after.empty() || !unread.rows.empty()) {
    store_.audit().Wake();
    return absl::UnavailableError("the audit is not verified to its end");
  }
  const auto seal = [](const engine::DecideContext&) {
    return engine::Proposal{.records = {}, .audit = {}, .handling = {.seals_debts = true}};
  };
  return Commit(store_.committer(), seal, deadline);
}

}  // namespace api
