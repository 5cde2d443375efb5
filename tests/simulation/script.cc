// The part of World that follows a script (docs/internals/simulation.md).

#include <sstream>

#include "tests/simulation/world.h"

namespace simulation {

void World::RunScript(const std::string& script) {
  std::vector<const Node*> backups;
  const Node* standby = &database_.head();  // It lacks the last request.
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
    } else if (word == "refill-" + std::to_string(backup + 1) && backup < backups.size()) {
      // A slow network lets the follower meet the restore while the recovery waits for a reply.
      replica.is_slow = true;
      for (const Node* node : {&database_.AddEmpty(), backups[backup]}) {
        Switch("an empty database, and then a restore", *node);
        Sleep(std::chrono::milliseconds(2000 + Below(1000)));
      }
      replica.is_slow = false;
    } else if (word == "failover") {
      Switch("a failover", *standby, database_.current().whereabouts.location);
    } else if (word == "all" || word == "only-a" || word == "only-b") {
      for (Replica& each : replicas_) {
        each.is_cut_off = word != "all" && !word.ends_with(each.name);
      }
      if (word != "all") {
        continue;  // No replica catches up before the next step.
      }
    } else if (word == "stop") {
      StopAll();
    } else if (word == "start" || word == "start-held") {
      std::ranges::for_each(replicas_, &Replica::Start);
      if (word == "start-held") {
        if (Settle(std::chrono::seconds(3))) {
          story_->Fail("the store is not held");
        }
        ConfirmIfHeld();
      }
    } else if (word == "apply") {
      client_->ApplyAll(replica);
    } else if (word == "dismiss") {
      client_->DismissAll(replica);
    } else if (!PlayEvent(word) && !PlayCheck(word)) {
      standby = before;
      if (!client_->Request(word, replica) || before == &database_.head()) {
        story_->Fail("the script's word is unknown or has changed nothing: " + word);
      }
    }
    if (!Settle(std::chrono::seconds(10))) {
      story_->Fail("a replica does not serve after " + word);
    }
  }
}

bool World::PlayEvent(const std::string& word) {
  if (word == "ahead") {
    clock_.error = std::chrono::days(730);
  } else if (word == "behind") {
    clock_.error = -std::chrono::hours(1);
  } else if (word == "month") {
    SetClocksRight();
    SuspendFor(std::chrono::days(31));
    Sleep(std::chrono::seconds(3));
  } else if (word == "week") {
    Sleep(std::chrono::seconds(2));
    SuspendFor(std::chrono::days(7));
    Sleep(std::chrono::seconds(2) + kWaitAfterOutage);
  } else if (word == "wait") {
    Sleep(std::chrono::seconds(2) + kWaitAfterOutage);
  } else if (word == "restart") {
    RestartDatabase();
  } else if (word == "outage") {
    CutAllOffFor(std::chrono::seconds(5));
  } else if (word == "roll") {
    for (Replica& replica : replicas_) {
      story_->Tell(replica.name + " restarts");
      replica.Stop();
      replica.Start();
      Settle(std::chrono::seconds(10));
    }
  } else {
    return false;
  }
  return true;
}

bool World::PlayCheck(const std::string& word) {
  if (word == "kept" || word == "gone") {
    if (checker_.VolumesAt(database_.head()).all().empty() != (word == "gone")) {
      story_->Fail("the volume is not " + word);
    }
  } else if (word.starts_with("refused-")) {
    for (Replica& replica : replicas_) {
      if (client_->AddDisk(word.back() - '0', replica) != 400) {
        story_->Fail(replica.name + " has not refused the disk: " + word);
      }
    }
  } else {
    return false;
  }
  return true;
}

}  // namespace simulation
