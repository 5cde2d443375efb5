#include "engine/rounds.h"

#include <utility>
#include <vector>

#include "engine/base/guard.h"
#include "engine/uncommitted_view.h"

namespace engine {
namespace {

// Each round looks at every command that waits for one, so this bounds the time under the lock.
constexpr std::size_t kMaxCommandsInLaterRounds = 128;

}  // namespace

std::size_t JudgeLaterRounds(std::deque<PendingCommand>& deferred, const View& view,
                             const LockedState& state, Batch& batch) {
  std::vector<PendingCommand*> waiting;
  for (PendingCommand& pending : deferred) {
    if (waiting.size() < kMaxCommandsInLaterRounds && batch.WaitsForRound(pending)) {
      waiting.push_back(&pending);
    }
  }
  if (waiting.empty()) {
    return 0;
  }
  UncommittedView uncommitted(view);
  while (!waiting.empty() && GUARD("rounds.folded", uncommitted.Advance(batch.rows()))) {
    batch.BeginRound();
    for (PendingCommand* pending : std::exchange(waiting, {})) {
      if (batch.Judge(*pending, uncommitted.view(), state) != Batch::Verdict::kDeferred) {
        pending->command.reset();
      } else if (batch.WaitsForRound(*pending)) {
        waiting.push_back(pending);
      }
    }
  }
  return std::erase_if(deferred, [](const auto& pending) { return pending.command == nullptr; });
}

}  // namespace engine
