// The database, three replicas, and the disasters that a seed chooses for them.

#pragma once

#include "tests/simulation/client.h"

namespace simulation {

class World {
 public:
  // Lets a replica fill a stranger's store, which also initializes the libraries for all seeds.
  explicit World(const std::string& folder);

  // Call it once, in a process that ends afterwards. The caches go into its working directory.
  // Without a script, the seed chooses the steps too.
  void Run(std::uint64_t seed, const std::string& script, Story& story);

 private:
  struct StoreClock final : engine::Clock {
    engine::Timestamp Now() const override { return WallTime(error); }
    Duration SinceBoot() const override { return Elapsed(); }
    Duration error = {};
  };

  void RunRandomSteps();
  void AwaitDeletions();
  void RunScript(const std::string& script);
  // These two return false for a word that is not theirs.
  bool PlayEvent(const std::string& word);
  bool PlayCheck(const std::string& word);
  Replica& AnyReplica();
  Replica& ServingReplica();
  bool IsOnOwnStore() const { return database_.head().root == first_->root; }
  void Work(std::uint64_t requests);
  void ChooseDisasters();
  engine::CheckpointOptions ChooseCheckpoints();
  void Strike();
  void Repair(bool repairs_all);
  // Returns whether all replicas that can reach the store have come to serve it.
  bool Settle(Duration patience);
  void AwaitRecoveryUnderWay();
  // Works as Database::StartFrom.
  void Switch(const char* what, const Node& node, const std::string& location = "");
  void ConfirmIfHeld();
  void StopAll();
  void SetClocksRight();
  void CutAllOffFor(Duration time);
  void SuspendFor(std::chrono::days days);

  void RestartDatabase();
  void FailOver();
  void Restore();
  void RestoreWithoutProcesses();
  void GoBack();
  void SwapStore();
  void SpoilCheckpoints();
  void EndProcess();
  void DisturbNetwork();
  void CutAllOff();
  void JumpClock();
  void PassDays();

  Story prologue_;
  Story* story_ = &prologue_;
  StoreClock clock_;
  Database database_;
  Checker checker_{database_, story_};
  std::optional<Client> client_;
  std::deque<Replica> replicas_;
  std::vector<void (World::*)()> disasters_;
  bool applies_early_ = false;  // Otherwise the lost writes stay listed until the end.
  const Node* strangers_ = nullptr;
  const Node* first_ = nullptr;  // The oldest backup of the own store.
  // The heads of its former primaries, and their locations.
  std::vector<std::pair<const Node*, std::string>> abandoned_;
};

}  // namespace simulation
