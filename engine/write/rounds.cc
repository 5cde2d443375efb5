#include "engine/write/rounds.h"

#include <utility>
#include <vector>

#include "engine/base/guard.h"
#include "engine/write/uncommitted_view.h"

namespace engine::inline libhalo {
namespace {

// Each round looks at every command that waits for one, so their cost is quadratic.
constexpr std::size_t kMaxCommandsInLaterRounds = 128;

}  // namespace

std::size_t JudgeLaterRounds(std::deque<PendingCommand>& deferred, const View& view,
                             const LockedState& state, Deadline end, Batch& batch) {
  std::vector<PendingCommand*> waiting;
  for (PendingCommand& pending : deferred) {
    if (waiting.size() < kMaxCommandsInLaterRounds && batch.WaitsForRound(pending)) {
      waiting.push_back(&pending);
    }
  }
  if (waiting.empty()) {
    return 0;
  }
  const auto has_time = [end] { return GUARD("rounds.batch-time", !end.HasPassed()); };
  UncommittedView uncommitted(view);
  while (!waiting.empty() && has_time() &&
         GUARD("rounds.folded", uncommitted.Advance(batch.rows()))) {
    batch.BeginRound();
    for (PendingCommand* pending : std::exchange(waiting, {})) {
      if (batch.WaitsForRound(*pending)) {
        waiting.push_back(pending);
        continue;
      }
      if (!has_time()) {
        break;
      }
      if (batch.Judge(*pending, uncommitted.view(), state) != Batch::Verdict::kDeferred) {
        pending->command.reset();
      } else if (batch.WaitsForRound(*pending)) {
        waiting.push_back(pending);
      }
    }
  }
  return std::erase_if(deferred, [](const auto& pending) { return pending.command == nullptr; });
}

}  // namespace engine::inline libhalo
