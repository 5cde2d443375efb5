// The kinds of work that the sweep cuts. Each says what to call and how to see its effect. None
// says which statements that sends, so new statements join the sweep by themselves.

#pragma once

#include <functional>
#include <string>
#include <vector>

#include "engine/backend/fence.h"
#include "engine/base/deadline.h"
#include "tests/nemesis/sweep/replica.h"

namespace sweep {

class Site;

enum class Answer {
  kSuccess,  // The effect is stored.
  kNone,     // It is not, and never will be.
  kUnknown,  // It may be.
  kNoClaim,  // The call got through and found nothing to do.
  kStale,    // A read lacks an acknowledged write.
};

// One piece of work, which may be tried many times.
struct Task {
  std::string id;
  engine::Fence fence = {};
  engine::Position position = {};
};

struct Work {
  std::string name;
  // Runs before the recording. May be empty.
  std::function<absl::Status(Site& site, Task& task)> prepare = {};
  std::function<Answer(Replica& replica, const Task& task, engine::Deadline deadline)> run;
  // SQL for how many times the effect is stored. `@` stands for the task's id.
  std::string stored;
  bool is_read = false;
  bool is_never_late = false;  // Its effect does not appear after its deadline.
  bool is_lasting = true;      // Later work leaves its effect alone.
  bool is_migration = false;   // It has no deadline, and goes to the second database.
};

std::vector<Work> CheckpointWork();
const std::vector<Work>& AllWork();
const Work& WorkNamed(const std::string& name);

}  // namespace sweep
