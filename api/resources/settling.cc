#include "api/resources/settling.h"

#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include <absl/strings/str_format.h>

#include "api/access/caller.h"
#include "api/replica/catch_up.h"
#include "api/resources/problems.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/mutex.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "projections/kinds.h"
#include "projections/resources/settle.h"

namespace api {
namespace {

using projections::ResourcesImage;
using projections::StatusesImage;

// On their way at once: a few transactions' worth, so that others need not wait behind them.
constexpr std::size_t kAtOnce = 64;
constexpr engine::Duration kTimeout = std::chrono::seconds(30);
// This is the fingerprint of a kind in which the files differ.
constexpr char kDiffers[] = "differs";
// A kind has this one while its row may rest on a history that the store has lost, while its
// resources are being settled, and after a replica with other rules has stopped.
constexpr char kUnconfirmed[] = "unconfirmed";
// A kind has this one if it was settled beside a replica whose file is not known.
constexpr char kProvisional[] = "provisional";

// Whether the kind must be settled again, whatever its row says.
bool IsUnsettled(const std::string& fingerprint) {
  return fingerprint == kDiffers || fingerprint == kUnconfirmed || fingerprint == kProvisional;
}

// Commands that somebody waits for.
class Group {
 public:
  // `committed` counts those that committed.
  explicit Group(std::atomic<std::uint64_t>& committed) : committed_(committed) {}

  void Add() {
    engine::MutexLock lock(mutex_);
    ++pending_;
  }
  void Finish(const engine::CommandOutcome& outcome) {
    using Kind = engine::CommandOutcome::Kind;
    engine::MutexLock lock(mutex_);
    if (outcome.kind != Kind::kCommitted && outcome.kind != Kind::kNothing) {
      failure_.Update(outcome.why.ok() ? absl::UnknownError("outcome unknown") : outcome.why);
    }
    committed_ += outcome.kind == Kind::kCommitted ? 1 : 0;
    if (--pending_ == 0) {
      all_.SignalAll();
    }
  }
  // Once all have ended: why one of them failed, if one did.
  absl::Status Wait() {
    engine::MutexLock lock(mutex_);
    while (pending_ > 0) {
      all_.Wait(mutex_);
    }
    return failure_;
  }

 private:
  std::atomic<std::uint64_t>& committed_;
  engine::Mutex mutex_;
  engine::CondVar all_;
  std::size_t pending_ ABSL_GUARDED_BY(mutex_) = 0;
  absl::Status failure_ ABSL_GUARDED_BY(mutex_);
};

class SettleCommand final : public engine::Command {
 public:
  SettleCommand(std::string id, KindsPtr kinds, Reconciliations& reconciliations,
                std::shared_ptr<Group> group)
      : id_(std::move(id)),
        kinds_(std::move(kinds)),
        reconciliations_(reconciliations),
        group_(std::move(group)) {
    group_->Add();
  }

  engine::Deadline deadline() const override { return deadline_; }

  engine::Proposal Decide(const engine::DecideContext& context) override {
    const auto image = engine::ImageIn<ResourcesImage>(context.view);
    const auto statuses = engine::ImageIn<StatusesImage>(context.view);
    judgement_ = {};
    outdated_ = kinds_->CheckCurrent(context);
    if (!image.ok() || !statuses.ok() || !outdated_.ok()) {
      return {};  // /readyz names a damaged stream.
    }
    judgement_ = projections::JudgeSettle(
        id_, kSystemActor,
        {kinds_->registry, **image, **statuses, context.clock, context.footprint});
    return std::move(judgement_.proposal);
  }

  void Finish(const engine::CommandOutcome& outcome) override {
    if (outcome.kind == engine::CommandOutcome::Kind::kCommitted) {
      reconciliations_.CountStarts(judgement_.reconciliations);
    }
    reconciliations_.NoteFailedRules(id_, judgement_);
    if (judgement_.refusal) {
      engine::Log(engine::Severity::kWarning,
                  "recomputed conditions were refused; the old ones remain",
                  {{"resource_id", id_}, {"why", judgement_.refusal->detail}});
    }
    group_->Finish(outdated_.ok() ? outcome : engine::CommandOutcome{.why = outdated_});
  }

 private:
  const std::string id_;
  const KindsPtr kinds_;
  absl::Status outdated_;
  Reconciliations& reconciliations_;
  const std::shared_ptr<Group> group_;
  const engine::Deadline deadline_ = engine::Deadline::After(kTimeout);
  projections::Judgement judgement_;
};

}  // namespace

Settling::Settling(Store& store, KindCatalog& catalog, Reconciliations& reconciliations,
                   engine::Duration retry_interval, std::function<void()> on_tick)
    : store_(store),
      catalog_(catalog),
      reconciliations_(reconciliations),
      ticker_("settling", retry_interval, [this, on_tick = std::move(on_tick)] {
        if (on_tick) {
          on_tick();
        }
        Tick();
      }) {}

Settling::~Settling() {
  stopping_ = true;
}

void Settling::Tick() {
  // A failover or a restore may have lost the recomputation, and its row with it.
  if (const auto epoch = store_.heartbeat().counters().epoch;
      std::exchange(epoch_, epoch) != epoch) {
    std::erase_if(fingerprints_, [](const auto& one) { return !IsUnsettled(one.second); });
  }
  const engine::ViewPtr view = store_.main().Last();
  const auto peers = catalog_.peers();
  for (const auto& [kind, micros] : peers->other_rules_until_micros) {
    if (std::exchange(other_rules_until_micros_[kind], micros) != micros) {
      fingerprints_[kind] = kUnconfirmed;
    }
  }
  const KindsPtr kinds = catalog_.Load(*view).value_or(nullptr);
  if (kinds == nullptr) {
    return;
  }
  // Without its row, a kind that comes back is only looked through once more.
  std::erase_if(fingerprints_, [&](const auto& one) {
    return kinds->registry.FindKind(one.first) == nullptr &&
           store_.engine()
               .key_value()
               .Delete(SettledKey(one.first), engine::Deadline::After(kTimeout))
               .ok();
  });
  for (const projections::EntityDescriptor& descriptor : kinds->registry.entities()) {
    if (stopping_) {
      return;
    }
    if (const absl::Status settled = Settle(descriptor, kinds, view, *peers); !settled.ok()) {
      // The next tick has the kinds or the history that have overtaken this one.
      if (!absl::IsAborted(settled)) {
        engine::Log(engine::Severity::kWarning, "conditions could not be recomputed yet",
                    {{"kind", descriptor.kind}, {"why", engine::MessageOf(settled)}});
      }
      return;
    }
  }
  done_ = true;
}

absl::Status Settling::Settle(const projections::EntityDescriptor& descriptor,
                              const KindsPtr& kinds, const engine::ViewPtr& view,
                              const PeerKinds& peers) {
  ASSIGN_OR_RETURN(const auto* stored, engine::ImageIn<projections::StoredKinds>(*view));
  // The record counts, because a kind may have changed and changed back since the last look.
  const auto* record = stored->Find(descriptor.kind);
  const bool differs = peers.differing.contains(descriptor.kind);
  const bool is_provisional = !differs && record == nullptr && peers.has_unknown_file;
  std::string fingerprint =
      differs ? kDiffers
              : absl::StrFormat("%016x", projections::ConditionsFingerprint(descriptor) +
                                             (record == nullptr ? 0 : record->digest()));
  std::string& last = fingerprints_[descriptor.kind];
  if (last == fingerprint || (is_provisional && last == kProvisional)) {
    return absl::OkStatus();
  }
  const auto deadline = [] { return engine::Deadline::After(kTimeout); };
  engine::KeyValue& rows = store_.engine().key_value();
  ASSIGN_OR_RETURN(const auto row, rows.Get(SettledKey(descriptor.kind), deadline()));
  const std::string known = row ? row->value : "";
  // This replica judged without another file's adapters until it learned of them. Once the files
  // agree, it may have judged with them after the others had settled.
  const bool has_work =
      differs ? catalog_.peers()->extra_adapters.contains(descriptor.kind)
              : IsUnsettled(last) || (known != fingerprint && known != kSettledByImport);
  const std::uint64_t history = store_.runtime().history_changes();
  if (has_work) {
    ASSIGN_OR_RETURN(const engine::ViewPtr current, CatchUp(*kinds, history));
    // If this replica stops halfway, the next one must not trust the row, whatever its file has.
    if (row && !IsUnsettled(known)) {
      RETURN_IF_ERROR(
          rows.Put(SettledKey(descriptor.kind), kUnconfirmed, std::nullopt, deadline()));
    }
    // A removal cannot be taken back, and the unknown file may require another adapter.
    RETURN_IF_ERROR(SettleAll(descriptor, kinds, current, /*skips_finalizing=*/is_provisional));
    last = kUnconfirmed;
    fingerprint = is_provisional ? kProvisional : fingerprint;
  }
  if (has_work || known != fingerprint) {
    RETURN_IF_ERROR(rows.Put(SettledKey(descriptor.kind), fingerprint, std::nullopt, deadline()));
  }
  // The row is part of no commit, so a failover may have come between the work and the row.
  if (const absl::Status same = has_work ? CatchUp(*kinds, history).status() : absl::OkStatus();
      !same.ok()) {
    rows.Delete(SettledKey(descriptor.kind), deadline()).IgnoreError();
    return same;
  }
  last = fingerprint;
  return absl::OkStatus();
}

absl::StatusOr<engine::ViewPtr> Settling::CatchUp(const Kinds& kinds, std::uint64_t history) {
  RETURN_IF_ERROR(CatchUpFollower(store_.journal(), store_.main().follower(),
                                  engine::Deadline::After(kTimeout)));
  const engine::ViewPtr view = store_.main().Last();
  if (!GUARD("settling.same-history", store_.runtime().history_changes() == history)) {
    return absl::AbortedError("the store's history has changed");
  }
  engine::Footprint unused;
  RETURN_IF_ERROR(kinds.CheckCurrent({*view, view->at, unused}));
  return view;
}

// The view has these kinds: what is created or reported from then on is right already.
absl::Status Settling::SettleAll(const projections::EntityDescriptor& descriptor,
                                 const KindsPtr& kinds, const engine::ViewPtr& view,
                                 bool skips_finalizing) {
  ASSIGN_OR_RETURN(const auto image, engine::ImageIn<ResourcesImage>(*view));
  ASSIGN_OR_RETURN(const auto statuses, engine::ImageIn<StatusesImage>(*view));
  const auto group = std::make_shared<Group>(settled_);
  const std::uint64_t before = settled_;
  std::size_t sent = 0;
  for (const projections::ResourceEntry* entry : *image) {
    if (stopping_) {
      break;  // What is on its way counts here when it ends, so it is waited for.
    }
    if (entry->kind() != descriptor.kind || (skips_finalizing && entry->is_deleting())) {
      continue;
    }
    engine::Footprint unused;
    const projections::Judgement judged = projections::JudgeSettle(
        entry->id(), kSystemActor, {kinds->registry, *image, *statuses, {}, unused});
    if (judged.proposal.records.empty() && !judged.refusal) {
      reconciliations_.NoteFailedRules(entry->id(), judged);
      continue;
    }
    store_.committer().Submit(
        std::make_unique<SettleCommand>(std::string(entry->id()), kinds, reconciliations_, group));
    if (++sent % kAtOnce == 0) {
      RETURN_IF_ERROR(group->Wait());
    }
  }
  RETURN_IF_ERROR(group->Wait());
  if (stopping_) {
    return absl::CancelledError("the server is shutting down");
  }
  if (const std::uint64_t written = settled_ - before; written > 0) {
    engine::Log(engine::Severity::kInfo, "conditions were recomputed",
                {{"kind", descriptor.kind}, {"resources", written}});
  }
  return absl::OkStatus();
}

}  // namespace api
