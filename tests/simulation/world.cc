#include "tests/simulation/world.h"

#include "engine/backend/verdict.h"
#include "engine/base/check.h"
#include "engine/base/log_sink.h"
#include "engine/base/thread.h"
#include "engine/memory/key_value.h"
#include "projections/lineage.h"
#include "schemas/streams.h"

namespace simulation {

using std::chrono::milliseconds;
using std::chrono::seconds;

World::World(const std::string& folder) : database_(schemas::Streams(), clock_) {
  engine::SetLogSink([](engine::Severity, std::string_view line) { CurrentProcess().log(line); });
  SetSeed(UINT64_MAX);
  Replica& stranger = replicas_.emplace_back("stranger", folder, database_, checker_, prologue_);
  stranger.Start();
  for (int i = 0; i < 8; ++i) {
    client_.emplace(database_, checker_, replicas_, prologue_);
    ENGINE_CHECK(Settle(seconds(10)));
    Work(2);
  }
  stranger.Stop();
  replicas_.clear();
  strangers_ = &database_.head();
}

void World::Run(std::uint64_t seed, const std::string& script, Story& story) {
  SetSeed(seed);
  story_ = &story;
  const Duration began = Elapsed();
  client_.emplace(database_, checker_, replicas_, story);
  ChooseDisasters();
  applies_early_ = OneIn(2);
  database_.StartFrom(database_.AddEmpty());
  const engine::CheckpointOptions checkpoints = ChooseCheckpoints();
  for (const char* name : {"a", "b", "c"}) {
    Replica& replica = replicas_.emplace_back(name, ".", database_, checker_, story);
    replica.settings.checkpoints = checkpoints;
    replica.Start();
  }
  Settle(seconds(10));
  first_ = &database_.head();
  script.empty() ? RunRandomSteps() : RunScript(script);
  story.digest ^= Draw();
  story.totals.running_seconds = std::chrono::duration<double>(Elapsed() - began).count() -
                                 story.totals.suspended_days * 86'400;
}

void World::RunRandomSteps() {
  constexpr int kRounds = 5;
  Work(1);
  first_ = &database_.head();
  if (OneIn(2)) {
    Settle(seconds(10));
    story_->Tell("later starts have --expect-store");
    const engine::Record& row = *first_->streams[first_->IndexOf(schemas::kLineageStream)].at(0);
    for (Replica& replica : replicas_) {
      replica.settings.expected_store = projections::LineageFormat().decode(row.payload)->store_id;
    }
  }
  Work(2 + Below(4));
  for (int round = 0; round < kRounds; ++round) {
    const engine::Thread meanwhile("client", [this] { Work(Below(2)); });
    Sleep(std::chrono::microseconds(Below(4000)));
    Strike();
    while (OneIn(3)) {
      AwaitRecoveryUnderWay();
      Strike();
    }
    Repair(/*repairs_all=*/false);
    Settle(milliseconds(800));
    Work(Below(6));
  }
  Repair(/*repairs_all=*/true);
  // A replica may take up another store with a reply that was still on its way.
  if (!Settle(seconds(3))) {
    Repair(/*repairs_all=*/true);
    for (int tries = 0; !Settle(seconds(3)); ++tries) {
      if (tries == 10) {
        story_->Fail("a replica does not serve, although all faults have ended");
      }
      ConfirmIfHeld();
    }
  }
  client_->LabelWaitingVolumes(AnyReplica());
  client_->ApplyAll(AnyReplica());
  AwaitDeletions();
}

// The operator closes the losses and confirms the time, so nothing holds a deletion any more.
void World::AwaitDeletions() {
  const auto has_waiting = [this] { return checker_.VolumesAt(database_.head()).HasWaiting(); };
  for (int delays = 0; has_waiting(); ++delays) {
    if (delays == 3) {
      story_->Fail("a deletion still waits, although all faults have ended");
    }
    if (delays > 0) {
      // It is a stated limit that no process vouches within a second of the store's first write.
      // Such a hold can begin after all replicas have served.
      ConfirmIfHeld();
      SuspendFor(std::chrono::ceil<std::chrono::days>(kVolumeKinds.front().delay));
    }
    client_->ApplyAll(AnyReplica());
    client_->DismissAll(AnyReplica());
    std::ranges::for_each(replicas_, &Replica::ConfirmTime);
    for (int i = 0; i < (delays == 0 ? 12 : 30) && has_waiting(); ++i) {
      Sleep(milliseconds(100));
    }
  }
}

Replica& World::AnyReplica() {
  return replicas_[Below(replicas_.size())];
}

// Like a load balancer, it is sometimes wrong.
Replica& World::ServingReplica() {
  Replica& first = AnyReplica();
  return first.Observe() != nullptr && !first.is_cut_off ? first : AnyReplica();
}

void World::Work(std::uint64_t requests) {
  for (; requests > 0; --requests) {
    client_->ChangeSomething(ServingReplica());
    if (applies_early_ && OneIn(6)) {
      client_->LabelWaitingVolumes(ServingReplica());
      client_->ApplyAll(ServingReplica());
    }
  }
}

bool World::Settle(Duration patience) {
  const Duration until = Elapsed() + patience;
  for (Replica& replica : replicas_) {
    if (replica.Observe() != nullptr) {
      client_->ReadKillList(replica);
    }
  }
  for (Replica& replica : replicas_) {
    while (replica.is_running() && !replica.is_cut_off &&
           (replica.Observe() == nullptr || !client_->ReadKillList(replica))) {
      if (Elapsed() > until) {
        return false;
      }
      Sleep(milliseconds(50));
    }
  }
  return true;
}

// A start or a recovery takes only milliseconds, so a random moment would seldom meet one.
void World::AwaitRecoveryUnderWay() {
  if (!OneIn(3)) {
    Settle({});
    const Node* head = &database_.head();
    for (std::uint64_t left = Below(100); left > 0 && head == &database_.head(); --left) {
      Sleep(milliseconds(5));
    }
  }
  Sleep(std::chrono::microseconds(Below(25'000)));
}

// With few kinds in one run, long chains of them are likely.
void World::ChooseDisasters() {
  constexpr std::array kDisasters = {&World::FailOver,        &World::FailOver,
                                     &World::JumpClock,       &World::GoBack,
                                     &World::GoBack,          &World::SwapStore,
                                     &World::EndProcess,      &World::EndProcess,
                                     &World::EndProcess,      &World::DisturbNetwork,
                                     &World::JumpClock,       &World::PassDays,
                                     &World::PassDays,        &World::CutAllOff,
                                     &World::RestartDatabase, &World::RestoreWithoutProcesses};
  disasters_ = {&World::Restore};
  for (std::uint64_t more = 2 + Below(8); more > 0; --more) {
    disasters_.push_back(kDisasters.at(Below(kDisasters.size())));
  }
}

// The streams of a run are far too short for the defaults.
engine::CheckpointOptions World::ChooseCheckpoints() {
  if (OneIn(2)) {
    return {};
  }
  story_->Tell("a few rows are enough for a checkpoint");
  disasters_.push_back(&World::SpoilCheckpoints);
  return {.rows = 1 + Below(3), .audit_rows = 1 + Below(4), .interval = milliseconds(200)};
}

void World::SpoilCheckpoints() {
  const Node& other = database_.nodes()[Below(database_.nodes().size())];
  story_->Tell(absl::StrFormat("checkpoints come from #%d, some of them damaged", other.number));
  engine::memory::RowKeyValue rows(database_.current());
  for (auto [key, row] : RowTable(*other.table)) {
    if (key.key.starts_with("halo/checkpoint/")) {
      row.value[Below(row.value.size())] ^= OneIn(8) ? 1 : 0;
      rows.Put(key.key, row.value, std::nullopt, engine::Deadline::Infinite()).IgnoreError();
    }
  }
}

void World::Strike() {
  ++story_->totals.disasters;
  (this->*disasters_[Below(disasters_.size())])();
}

void World::Repair(bool repairs_all) {
  const auto is_due = [repairs_all] { return repairs_all || OneIn(3); };
  if (!IsOnOwnStore() && (is_due() || OneIn(2))) {
    OneIn(2) ? Restore() : GoBack();
  }
  if (is_due()) {
    SetClocksRight();
  }
  if (is_due()) {
    ConfirmIfHeld();
  }
  for (Replica& replica : replicas_) {
    if ((replica.is_cut_off || replica.is_flaky) && is_due()) {
      story_->Tell("the network of " + replica.name + " works again");
      replica.is_cut_off = replica.is_flaky = false;
    }
    if (IsOnOwnStore() && replica.MayBelongToAnotherStore(*first_) && is_due()) {
      story_->Tell(replica.name + " began on another store, and is replaced");
      if (replica.is_running()) {
        replica.Kill();
      }
      replica.RemoveCache();
    }
    if (!replica.is_running() && is_due()) {
      story_->Tell(replica.name + " starts");
      replica.Start();
    }
  }
}

void World::ConfirmIfHeld() {
  for (Replica& replica : replicas_) {
    if (client_->IsHeld(replica)) {
      story_->Tell("the operator confirms the restore");
      checker_.lacks_witness = false;
      return client_->Confirm(replica);
    }
  }
}

void World::Switch(const char* what, const Node& node, const std::string& location) {
  if (IsOnOwnStore()) {
    abandoned_.emplace_back(&database_.head(), database_.current().whereabouts.location);
  }
  story_->Tell(absl::StrFormat("%s: from #%d to #%d", what, database_.head().number, node.number));
  // A replica that is in touch vouches for the delays too.
  if (std::ranges::any_of(replicas_, &Replica::IsInTouch)) {
    checker_.incarnation_starts = {IncarnationStart()};
  } else {
    checker_.incarnation_starts.push_back({Elapsed(), checker_.VolumesAt(database_.head()).all()});
  }
  checker_.lacks_witness = location.empty() &&
                           node.table->contains({.key = engine::kLocationRow}) &&
                           std::ranges::none_of(replicas_, &Replica::is_running);
  database_.StartFrom(node, location);
}

void World::RestartDatabase() {
  story_->Tell("the database restarts");
  database_.Restart();
}

void World::StopAll() {
  for (Replica& replica : replicas_) {
    if (replica.is_running()) {
      story_->Tell(replica.name + " stops");
      replica.Stop();
    }
  }
}

void World::RestoreWithoutProcesses() {
  StopAll();
  Restore();
  Replica& replica = AnyReplica();
  story_->Tell(replica.name + " starts");
  replica.Start();
  Settle(milliseconds(Below(700)));
}

void World::FailOver() {
  const Node* node = &database_.head();
  for (std::uint64_t lost = Below(7); lost > 0 && node != first_ && IsOnOwnStore(); --lost) {
    node = node->parent;
  }
  Switch("a failover", *node, database_.current().whereabouts.location);
}

void World::Restore() {
  const std::deque<Node>& nodes = database_.nodes();
  const Node& backup = nodes[first_->number + Below(nodes.size() - first_->number)];
  Switch("a restore", backup.root == first_->root ? backup : *first_);
}

void World::GoBack() {
  if (abandoned_.empty()) {
    return FailOver();
  }
  const auto [head, location] = OneIn(2) ? abandoned_.back() : abandoned_[Below(abandoned_.size())];
  Switch("back to an old primary", *head, location);
}

void World::SwapStore() {
  if (OneIn(2)) {
    Switch("a stranger's database", *strangers_);
  } else {
    Switch("an empty database", database_.AddEmpty());
  }
  if (OneIn(2)) {
    EndProcess();
  }
  Settle(milliseconds(Below(700)));
}

void World::EndProcess() {
  Replica& replica = AnyReplica();
  if (replica.is_running()) {
    const bool crashes = OneIn(2);
    story_->Tell(replica.name + (crashes ? " crashes" : " stops"));
    crashes ? replica.Kill() : replica.Stop();
  }
  if (OneIn(4)) {
    story_->Tell(replica.name + " loses its cache");
    replica.RemoveCache();
  }
  if (OneIn(2)) {
    story_->Tell(replica.name + " starts");
    replica.Start();
  }
}

void World::DisturbNetwork() {
  Replica& replica = AnyReplica();
  const bool is_cut = OneIn(2);
  (is_cut ? replica.is_cut_off : replica.is_flaky) = true;
  story_->Tell(replica.name + (is_cut ? " is cut off" : " gets a flaky network"));
}

void World::CutAllOff() {
  CutAllOffFor(milliseconds(1000 + Below(500)));
}

void World::JumpClock() {
  constexpr std::array kHours = {-48, -1, 1, 24 * 730, 24 * 730};
  const std::chrono::hours jump(kHours.at(Below(kHours.size())));
  const bool are_all_wrong = OneIn(2);
  const bool is_store_wrong = are_all_wrong || !OneIn(3);
  clock_.error = is_store_wrong ? jump : Duration();
  MachineClockError() = are_all_wrong || !is_store_wrong ? jump : Duration();
  checker_.has_clock_jumped = true;
  story_->Tell(absl::StrFormat("the store's clock is off by %d hours, and the replicas' by %d",
                               clock_.error / std::chrono::hours(1),
                               MachineClockError() / std::chrono::hours(1)));
  Sleep(milliseconds(Below(2000)));
}

void World::SetClocksRight() {
  if (clock_.error != Duration() || MachineClockError() != Duration()) {
    story_->Tell("the clocks are right again");
    clock_.error = MachineClockError() = {};
  }
}

// Halo comes to trust clocks that agree for days, so they are set right first.
void World::PassDays() {
  SetClocksRight();
  SuspendFor(std::chrono::days(1 + Below(45)));
  Sleep(milliseconds(Below(600)));
}

void World::CutAllOffFor(Duration time) {
  story_->Tell("no replica reaches the database for a while");
  checker_.last_outage = {Elapsed(), Elapsed() + time};
  for (Replica& replica : replicas_) {
    replica.is_cut_off = true;
  }
  Sleep(time);
  for (Replica& replica : replicas_) {
    replica.is_cut_off = false;
  }
}

void World::SuspendFor(std::chrono::days days) {
  story_->Tell(absl::StrFormat("%d days pass", days.count()));
  story_->totals.suspended_days += static_cast<double>(days.count());
  checker_.last_outage = {Elapsed(), Elapsed() + days};
  Suspend(days);
}

}  // namespace simulation
