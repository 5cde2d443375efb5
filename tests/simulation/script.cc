// The part of World that follows a script (docs/simulation.md).

#include <sstream>

#include "tests/simulation/world.h"

namespace simulation {

void World::RunScript(const std::string& script) {
  std::vector<const Node*> backups;
  std::istringstream words(script);
  for (std::string word; words >> word;) {
    Replica& replica = *std::ranges::find(replicas_, false, &Replica::is_cut_off);
    const auto backup = static_cast<std::size_t>(word.back() - '1');
    const Node* before = &database_.head();
    if (word == "backup") {
      backups.push_back(before);
    } else if (word == "restore-" + std::to_string(backup + 1) && backup < backups.size()) {
      Switch("a restore", *backups[backup]);
    } else if (word == "interrupt-" + std::to_string(backup + 1) && backup < backups.size()) {
      Switch("a restore", *backups[backup]);
      const Duration until = Elapsed() + std::chrono::seconds(10);
      while (&database_.head() == backups[backup] && Elapsed() < until) {
        Sleep(std::chrono::milliseconds(1));
      }
      Sleep(std::chrono::milliseconds(Below(20)));
      continue;
    } else if (word == "all" || word == "only-a" || word == "only-b") {
      for (Replica& each : replicas_) {
        each.is_cut_off = word != "all" && !word.ends_with(each.name);
      }
      if (word != "all") {
        continue;  // No replica catches up before the next step.
      }
    } else if (word == "ahead") {
      clock_.error = std::chrono::days(730);
    } else if (word == "month") {
      SetClocksRight();
      SuspendFor(std::chrono::days(31));
      Sleep(std::chrono::seconds(3));
    } else if (word == "week") {
      Sleep(std::chrono::seconds(2));
      SuspendFor(std::chrono::days(7));
      Sleep(std::chrono::seconds(2));
    } else if (word == "kept" || word == "gone") {
      if (checker_.VolumesAt(*before).all().empty() != (word == "gone")) {
        story_->Fail("the volume is not " + word);
      }
    } else if (word == "apply") {
      client_->ApplyAll(replica);
    } else if (!client_->Request(word, replica) || before == &database_.head()) {
      story_->Fail("the script's word is unknown or has changed nothing: " + word);
    }
    if (!Settle(std::chrono::seconds(10))) {
      story_->Fail("a replica does not serve after " + word);
    }
  }
}

}  // namespace simulation
