#include "tests/simulation/volumes.h"

#include <algorithm>
#include <charconv>

#include <absl/strings/str_format.h>

#include "projections/recovery.h"
#include "schemas/resource_generated.h"
#include "tests/simulation/scheduler.h"

namespace simulation {
namespace {

// A DELETE has the time at which the client sent it as its reason. Otherwise the commit counts.
Duration TimeOfRequest(const schemas::ScheduledDeletion& schedule) {
  const std::string_view reason = schemas::Text(schedule.reason());
  Duration::rep sent = Elapsed().count();
  std::from_chars(reason.begin(), reason.end(), sent);
  return Duration(sent);
}

// A commit that was due in one incarnation can reach the next before its timeout. That excuses no
// deletion which somebody had cancelled in time.
bool WasDueInOneIncarnation(const std::string& id, Duration since, Duration delay,
                            std::span<const IncarnationStart> starts) {
  constexpr std::chrono::seconds kCommitTimeout(5);
  Duration end = Elapsed();
  for (auto start = starts.rbegin(); start != starts.rend() && end + kCommitTimeout >= Elapsed();
       ++start) {
    if (std::max(since, start->at) + delay <= end) {
      return true;
    }
    const auto last = start->before.find(id);
    const bool was_cancelled =
        last != start->before.end() && !last->second.requested && last->second.changed_at > since;
    end = was_cancelled ? last->second.changed_at : start->at;
  }
  return false;
}

bool IsConfirmedByOperator(const Node& node) {
  return std::ranges::any_of(node.appended, [](const engine::Record& row) {
    return row.payload.view().find(kVolumeIsGone) != std::string_view::npos;
  });
}

}  // namespace

void Volumes::Take(const Node& node, std::span<const IncarnationStart> starts,
                   const Outage& last_outage, Story& story) {
  for (const engine::Record& row : node.appended) {
    if (row.stream == schemas::kRecoveryStream) {
      TakeRecovery(row);
    }
    if (row.stream != schemas::kResourcesStream) {
      continue;
    }
    // These kinds have no adapters, so a deletion is a tombstone.
    if ((row.flags & engine::kTombstone) != 0 && all_.contains(row.key)) {
      story.Tell(absl::StrFormat("#%d deletes %s", node.number, all_.at(row.key).name));
      // Only a person skips the delay, and only for a deletion that has had its delay before.
      if (deleted_->insert(row.key).second || !IsConfirmedByOperator(node)) {
        CheckDeletion(row.key, starts, last_outage, story);
      }
      all_.erase(row.key);
      ++story.totals.delayed_deletions;
    } else if (const std::string change = TakeState(row); !change.empty()) {
      story.Tell(absl::StrFormat("#%d %s %s", node.number, change, all_.at(row.key).name));
    }
  }
}

bool Volumes::HasWaiting() const {
  return std::ranges::any_of(all_,
                             [](const auto& one) { return one.second.requested.has_value(); });
}

std::string Volumes::TakeState(const engine::Record& row) {
  const auto* state = schemas::Decode(row.payload).value().As<schemas::Resource>();
  if (state == nullptr) {
    return "";
  }
  const auto* kind =
      std::ranges::find(kVolumeKinds, schemas::Text(state->kind()), &VolumeKind::kind);
  if (kind == kVolumeKinds.end()) {
    return "";
  }
  Volume& volume =
      all_.try_emplace(row.key, Volume{state->name()->str(), kind->delay}).first->second;
  const schemas::ScheduledDeletion* schedule = state->scheduled_deletion();
  if (const std::int64_t request = schedule == nullptr ? 0 : schedule->requested_time();
      request != volume.request) {
    if (request == 0) {
      volume.cancelled.insert(volume.request);
    }
    volume.request = request;
    volume.is_cancellation_listed = false;
  }
  if (schedule == nullptr) {
    cancelled_before_->emplace(row.payload.view(), volume.cancelled);
  } else if (state->schedule_change() == schemas::ScheduleChange::kNone) {
    return "changes the waiting";
  }
  if (schedule != nullptr && volume.requested) {
    return schedule->refusal() != nullptr ? "holds the deletion of" : "restarts the delay of";
  }
  volume.changed = row.tx;
  volume.changed_at = Elapsed();
  if (schedule != nullptr) {
    volume.requested = TimeOfRequest(*schedule);
    return "schedules the deletion of";
  }
  return std::exchange(volume.requested, std::nullopt) ? "cancels the deletion of" : "writes";
}

void Volumes::TakeRecovery(const engine::Record& row) {
  const schemas::RecordView record = schemas::Decode(row.payload).value();
  if (const auto* listed = record.As<schemas::LostWrite>()) {
    const engine::Payload lost = projections::LostWrite::From(*listed).payload;
    const auto found = cancelled_before_->find(lost.view());
    for (auto& [id, volume] : all_) {
      volume.is_cancellation_listed |= found != cancelled_before_->end() &&
                                       found->second.contains(volume.request) &&
                                       schemas::Text(listed->target()).ends_with("/" + volume.name);
    }
  }
  const auto* loss = record.As<schemas::Loss>();
  if (record.As<schemas::LostWrite>() != nullptr || (loss != nullptr && loss->open())) {
    unsettled_.insert(row.key);
  } else if (unsettled_.erase(row.key) > 0) {
    settled_ = Elapsed();
  }
}

void Volumes::CheckDeletion(const std::string& id, std::span<const IncarnationStart> starts,
                            const Outage& last_outage, Story& story) const {
  const Volume& volume = all_.at(id);
  const Duration requested = volume.requested.value_or(Elapsed());
  if (!unsettled_.empty()) {
    story.Fail("deleted while a loss is open");
  }
  if (Elapsed() < requested + volume.delay) {
    story.Fail("deleted too soon after the request");
  }
  if (Elapsed() < settled_ + volume.delay) {
    story.Fail("deleted too soon after a loss");
  }
  // The clients apply the list before they dismiss it.
  if (volume.is_cancellation_listed) {
    story.Fail("deleted although a replica remembered the undo");
  }
  // The commit of a deletion that was due before the outage may have been on its way.
  if (requested + volume.delay > last_outage.began &&
      Elapsed() < last_outage.ended + std::min<Duration>(volume.delay, kWaitAfterOutage)) {
    story.Fail("deleted too soon after an outage");
  }
  if (!WasDueInOneIncarnation(id, requested, volume.delay, starts)) {
    story.Fail("deleted too soon in a new incarnation");
  }
}

}  // namespace simulation
