#include "api/control/erasure/job.h"

#include <algorithm>
#include <set>

#include "api/control/shared/documents.h"
#include "api/control/shared/erasures.h"
#include "api/dispatch/idempotency.h"
#include "api/identity/secrets.h"
#include "engine/backend/budgets.h"
#include "engine/base/await.h"
#include "engine/base/guard.h"
#include "engine/compaction/compactor.h"
#include "engine/compaction/trusted_clock.h"
#include "projections/people/sessions.h"
#include "projections/scim/directory.h"

namespace api {
namespace {

using engine::Position;
using engine::StreamId;

constexpr std::chrono::seconds kErasureCallTime(10);
// A host may go on reporting the subject's name, so the work must not repeat until nothing is left.
constexpr int kErasureRounds = 3;
// Each replica looks at the store once a second.
constexpr std::chrono::milliseconds kTimeForReplicas(1500);

engine::Deadline ErasureCallDeadline() {
  return engine::Deadline::After(kErasureCallTime);
}

// An erasure goes on while removal by age is paused, but then nothing counts as lapsed.
engine::Timestamp TrustedTimeOrZero(Store& store) {
  return store.clock().Now().value_or(engine::Timestamp());
}

// Counts the subject's buckets by key. Her keys are there even without any, if they are known.
absl::StatusOr<std::map<std::string, std::int64_t>> BudgetKeysOf(engine::Budgets* budgets,
                                                                 const ErasureSubject& subject) {
  std::map<std::string, std::int64_t> keys;
  if (budgets == nullptr) {
    return keys;
  }
  const auto buckets = budgets->List(ErasureCallDeadline());
  // The tables of budgets are optional.
  if (absl::IsFailedPrecondition(buckets.status())) {
    return keys;
  }
  RETURN_IF_ERROR(buckets.status());
  for (const engine::BudgetBucket& bucket : *buckets) {
    ++keys[bucket.key];
  }
  std::erase_if(keys, [&subject](const auto& row) {
    return !row.first.starts_with("user:") || !subject.Is(row.first.substr(5));
  });
  for (const std::string& id : subject.ids()) {
    keys.emplace("user:" + id, 0);
  }
  return keys;
}

void CountRetained(const MentionScan& scan, ErasureReport& report) {
  for (const auto& [stream, mentions] : scan.streams()) {
    report.retained[stream] +=
        std::ssize(mentions.live) + (schemas::IsErasedFrom(stream) ? 0 : mentions.past);
  }
  const std::chrono::microseconds lifetime =
      std::chrono::duration_cast<std::chrono::microseconds>(engine::kAnswerLifetime);
  const auto last = scan.last_change();
  if (last && last->micros + lifetime.count() > engine::SystemClock().Now().micros) {
    report.responses_until = last;
  }
}

absl::StatusOr<std::vector<std::string>> FormerNamesLeftOut(const ErasureSubject& subject,
                                                            const engine::View& view) {
  ASSIGN_OR_RETURN(const auto* directory, engine::ImageIn<projections::Directory>(view));
  std::vector<std::string> names;
  for (const std::string& id : subject.ids()) {
    if (const auto* user = directory->FindUser(id, projections::DirectoryField::kCanonicalName)) {
      const auto former = directory->FormerNamesOf(schemas::Text(user->id()));
      names.insert(names.end(), former.begin(), former.end());
    }
  }
  std::erase_if(names, [&subject](const std::string& name) { return subject.Is(name); });
  return names;
}

class ErasureJob {
 public:
  ErasureJob(Store& store, const ErasureSubject& subject, ErasureLease& lease)
      : store_(store), subject_(subject), lease_(lease), scan_(store.journal(), subject) {}

  // The stored responses go before the rows that tell which of them can name the subject.
  absl::StatusOr<ErasureReport> Run(const std::string& id) && {
    RETURN_IF_ERROR(ReadOn());
    RETURN_IF_ERROR(RemoveBudgets());
    for (int round = 0; round < kErasureRounds; ++round) {
      RETURN_IF_ERROR(RemoveRecords());
      RETURN_IF_ERROR(ReadOn());
      RETURN_IF_ERROR(DropResponses());
      ASSIGN_OR_RETURN(const auto floors, FloorsToRaise());
      if (floors.empty()) {
        break;
      }
      RETURN_IF_ERROR(RaiseFloors(floors));
      RETURN_IF_ERROR(ReadOn());
    }
    CountRetained(scan_, report_);
    report_.compacted.assign(compacted_.begin(), compacted_.end());
    RETURN_IF_ERROR(lease_.Run(std::bind_front(&ErasureJob::DecideEnd, this, id)).status());
    return std::move(report_);
  }

 private:
  absl::Status ReadOn() {
    return scan_.Advance([this] { return lease_.Hold(); });
  }

  absl::Status RemoveBudgets() {
    engine::Budgets* budgets = store_.engine().budgets();
    ASSIGN_OR_RETURN(const auto keys, BudgetKeysOf(budgets, subject_));
    std::int64_t& count = report_.erased["budgetRows"];
    for (const auto& [key, buckets] : keys) {
      RETURN_IF_ERROR(lease_.Hold());
      ASSIGN_OR_RETURN(const int rows, budgets->Remove(key, ErasureCallDeadline()));
      count += rows;
      if (rows < buckets) {
        return absl::UnavailableError("a row of a budget was in use");
      }
    }
    return absl::OkStatus();
  }

  absl::Status RemoveRecords() {
    const engine::Timestamp trusted_now = TrustedTimeOrZero(store_);
    for (ErasureDrafts drafts{.records = {}, .is_complete = false}; !drafts.is_complete;) {
      const auto step = [&](const engine::DecideContext& context,
                            const engine::InTerm& term) -> absl::StatusOr<StepDecision> {
        ASSIGN_OR_RETURN(drafts, DraftErasure(subject_, scan_, context, &term, trusted_now));
        return StepDecision{.proposal = {drafts.records, {}}};
      };
      RETURN_IF_ERROR(lease_.Run(step).status());
      drafts.AddTo(report_.erased);
      const engine::ViewPtr view = store_.main().Last();
      for (const engine::RecordDraft& draft : drafts.records) {
        written_[draft.stream] = view->Find(draft.stream)->position;
      }
    }
    return absl::OkStatus();
  }

  // The store can only find responses by their time. Those after the subject's last trace stay. The
  // keys stay too, because a retry would otherwise repeat its write.
  absl::Status DropResponses() {
    constexpr int kBatch = 1000;
    std::int64_t& count = report_.erased["storedResponses"];
    const std::optional<engine::Timestamp> last = scan_.last_change();
    for (bool has_more = GUARD_AGAINST("erasure.responses", last.has_value()); has_more;) {
      RETURN_IF_ERROR(lease_.Hold());
      ASSIGN_OR_RETURN(
          const std::vector<engine::Timestamp> dropped,
          store_.journal().ReplaceAnswers(dropped_until_, last.value_or(dropped_until_),
                                          ErasedAnswer(), kBatch, ErasureCallDeadline()));
      count += std::ssize(dropped);
      has_more = !dropped.empty();
      dropped_until_ = has_more ? std::ranges::max(dropped) : dropped_until_;
    }
    return absl::OkStatus();
  }

  // Returns the floor that each stream needs, and appends the rows that it lacks for that.
  absl::StatusOr<std::map<StreamId, Position>> FloorsToRaise() {
    ASSIGN_OR_RETURN(const auto tails, store_.journal().Tails(ErasureCallDeadline()));
    std::map<StreamId, Position> floors;
    for (const engine::StreamTail& tail : tails) {
      const Position last = std::max(scan_.In(tail.stream).past_until, written_[tail.stream]);
      if (!schemas::IsErasedFrom(tail.stream) || last == Position::kBeforeFirst ||
          last < tail.floor.position) {
        continue;
      }
      // The row at the floor stays, and a tombstone's key may be the subject's id.
      const Position floor = Next(last);
      floors[tail.stream] = floor;
      const auto pad = [&tail](const engine::DecideContext& context,
                               const engine::InTerm& term) -> absl::StatusOr<StepDecision> {
        ASSIGN_OR_RETURN(engine::Proposal padding, ProposePadding(tail.stream, context, term));
        return StepDecision{.proposal = std::move(padding)};
      };
      for (Position end = tail.position; end <= floor; end = Next(end)) {
        RETURN_IF_ERROR(lease_.Run(pad).status());
      }
    }
    return floors;
  }

  absl::Status RaiseFloors(const std::map<StreamId, Position>& floors) {
    // A replica that a floor passes must read the stream again, and answers 503 meanwhile.
    if (store_.heartbeat().counters().speaking > 1) {
      engine::SleepFor(kTimeForReplicas);
    }
    constexpr std::uint64_t kRowsBetweenRenewals = 5000;
    engine::Compactor compactor(store_.journal(), {});
    for (bool is_done = false; !is_done;) {
      ASSIGN_OR_RETURN(const auto tails, store_.journal().Tails(ErasureCallDeadline()));
      is_done = true;
      for (const engine::StreamTail& tail : tails) {
        const auto floor = floors.find(tail.stream);
        if (floor == floors.end() || floor->second <= tail.floor.position) {
          continue;
        }
        is_done = false;
        compacted_.insert(tail.stream);
        RETURN_IF_ERROR(lease_.Hold());
        const Position to =
            std::min(floor->second, Position{Raw(tail.floor.position) + kRowsBetweenRenewals});
        // The regular compactor may have moved the floor meanwhile.
        const absl::Status raised = compactor.RaiseTo(tail.stream, to, kErasureCallTime).status();
        RETURN_IF_ERROR(absl::IsAborted(raised) ? absl::OkStatus() : raised);
      }
    }
    return absl::OkStatus();
  }

  absl::StatusOr<StepDecision> DecideEnd(const std::string& id,
                                         const engine::DecideContext& context,
                                         const engine::InTerm& term) const {
    using projections::SessionRevocations;
    ASSIGN_OR_RETURN(const auto* revocations, engine::ImageIn<SessionRevocations>(context.view));
    StepDecision decision;
    for (const std::string& key : subject_.keys()) {
      context.footprint.Read(projections::FactOf(SessionRevocations::kStream, key));
      const std::string body =
          ErasureDocumentBody(revocations->Of(key).generation, context.view.tx);
      ASSIGN_OR_RETURN(const engine::Proposal end,
                       ProposeDocumentBody(ErasureDocumentId(key), body, context, term));
      decision.proposal.records.push_back(end.records.front());
    }
    engine::AuditDraft entry{.actor = "halo-server", .action = "subject.erase.done", .target = id};
    for (const auto& [name, count] : report_.erased) {
      if (count > 0) {
        entry.details["erased." + name] = std::to_string(count);
      }
    }
    decision.proposal.audit = std::move(entry);
    decision.proposal.handling.outlives_audit = true;
    return decision;
  }

  Store& store_;
  const ErasureSubject& subject_;
  ErasureLease& lease_;
  MentionScan scan_;
  ErasureReport report_;
  // Some removed records name only the subject's device or request, so the scan misses them.
  std::map<StreamId, Position> written_;
  std::set<StreamId> compacted_;
  engine::Timestamp dropped_until_;  // No older response is left.
};

}  // namespace

ErasureLease::ErasureLease(Store& store, engine::Duration ttl, std::function<absl::Status()> go_on)
    : store_(store),
      ttl_(ttl),
      go_on_(std::move(go_on)),
      history_changes_(store_.runtime().history_changes()),
      fence_{"erasure", RandomToken(12), 0} {}

ErasureLease::~ErasureLease() {
  if (fence_.token != 0) {
    store_.engine()
        .leases()
        .Release(fence_, engine::Deadline::After(std::chrono::seconds(1)))
        .IgnoreError();
  }
}

absl::Status ErasureLease::CheckHistory() const {
  return history_changes_ == store_.runtime().history_changes()
             ? absl::OkStatus()
             : absl::UnavailableError("the store's history has changed");
}

absl::Status ErasureLease::Hold() {
  RETURN_IF_ERROR(go_on_());
  RETURN_IF_ERROR(CheckHistory());
  if (!renew_at_.HasPassed()) {
    return absl::OkStatus();
  }
  const auto next = engine::Deadline::After(ttl_ / 4);
  ASSIGN_OR_RETURN(
      const engine::LeaseAnswer answer,
      store_.engine().leases().Acquire(fence_.lease, fence_.holder, ttl_, ErasureCallDeadline()));
  if (!answer.held) {
    return absl::AlreadyExistsError("another erasure is running");
  }
  fence_.token = answer.token;
  renew_at_ = next;
  return absl::OkStatus();
}

StepResult ErasureLease::Run(const FencedStep& step) {
  RETURN_IF_ERROR(Hold());
  const auto checked = [&](const engine::DecideContext& context,
                           const engine::InTerm& term) -> absl::StatusOr<StepDecision> {
    RETURN_IF_ERROR(CheckHistory());
    return step(context, term);
  };
  return RunFencedStep(store_.committer(), fence_, checked, ErasureCallDeadline(), std::nullopt);
}

absl::StatusOr<ErasureReport> PreviewErasure(Store& store, const ErasureSubject& subject,
                                             const std::function<absl::Status()>& go_on) {
  MentionScan scan(store.journal(), subject);
  RETURN_IF_ERROR(scan.Advance(go_on));
  // An empty commit brings the view up to the rows that were read.
  engine::Timestamp now;
  const auto look = [&now](const engine::DecideContext& context) {
    now = context.clock;
    return engine::Proposal();
  };
  RETURN_IF_ERROR(Commit(store.committer(), look, ErasureCallDeadline()));
  const engine::ViewPtr view = store.main().Last();
  engine::Footprint unused;
  ASSIGN_OR_RETURN(const auto drafts, DraftErasure(subject, scan, {*view, now, unused}, nullptr,
                                                   TrustedTimeOrZero(store)));
  ErasureReport report;
  drafts.AddTo(report.erased);
  CountRetained(scan, report);
  ASSIGN_OR_RETURN(report.former_names, FormerNamesLeftOut(subject, *view));
  std::set<StreamId> compacted;
  for (const engine::RecordDraft& draft : drafts.records) {
    report.retained[draft.stream] -= scan.In(draft.stream).live.contains(draft.key) ? 1 : 0;
    compacted.insert(draft.stream);
  }
  for (const auto& [stream, mentions] : scan.streams()) {
    if (compacted.contains(stream) || (schemas::IsErasedFrom(stream) && mentions.past > 0)) {
      report.compacted.push_back(stream);
    }
  }
  ASSIGN_OR_RETURN(const auto keys, BudgetKeysOf(store.engine().budgets(), subject));
  std::int64_t& budget_rows = report.erased["budgetRows"];
  for (const auto& [key, buckets] : keys) {
    budget_rows += buckets;
  }
  return report;
}

absl::StatusOr<ErasureReport> FinishErasure(Store& store, const ErasureSubject& subject,
                                            ErasureLease& lease, const std::string& id) {
  return ErasureJob(store, subject, lease).Run(id);
}

}  // namespace api
