#include "bench/support/kills.h"

#include <atomic>
#include <cstdio>
#include <cstdlib>
#include <functional>
#include <string>
#include <utility>

#include <absl/strings/str_format.h>
#include <unistd.h>

#include "bench/support/loop.h"
#include "projections/kill_list.h"

namespace bench {
namespace {

// Hears that a command has committed, and says whether its writer sends another.
using GoesOn = std::function<bool(engine::Duration began)>;

class KillCommand final : public engine::Command {
 public:
  KillCommand(engine::Committer& committer, std::string experiment, bool kill,
              const GoesOn& goes_on)
      : committer_(committer),
        experiment_(std::move(experiment)),
        kill_(kill),
        goes_on_(goes_on),
        began_(Now()) {}

  engine::Deadline deadline() const override {
    return engine::Deadline::After(std::chrono::minutes(1));
  }

  engine::Proposal Decide(const engine::DecideContext& context) override {
    const projections::KillRequest request{.name = experiment_,
                                           .killed = kill_,
                                           .by = "operator@example.com",
                                           .reason = "error rate above the guardrail of 2 %"};
    return projections::ProposeKill(request, **engine::ImageIn<projections::KillList>(context.view),
                                    context.footprint);
  }

  void Finish(const engine::CommandOutcome& outcome) override {
    if (outcome.kind != engine::CommandOutcome::Kind::kCommitted) {
      std::fprintf(stderr, "not committed: %s\n", outcome.why.ToString().c_str());
      std::exit(1);
    }
    if (goes_on_(began_)) {
      committer_.Submit(std::make_unique<KillCommand>(committer_, experiment_, !kill_, goes_on_));
    }
  }

 private:
  engine::Committer& committer_;
  const std::string experiment_;
  const bool kill_;
  const GoesOn goes_on_;
  const engine::Duration began_;
};

// A run may end with an experiment killed, and the next one starts with a kill: new names.
void StartWriter(engine::Committer& committer, const GoesOn& goes_on) {
  static std::atomic<int> writers = 0;
  committer.Submit(std::make_unique<KillCommand>(
      committer, absl::StrFormat("experiment-%d-%d", getpid(), ++writers), true, goes_on));
}

}  // namespace

void RunWriters(engine::Committer& committer, int writers, Laps& laps) {
  for (int writer = 0; writer < writers && laps.Take(); ++writer) {
    StartWriter(committer, [&laps](engine::Duration began) {
      const bool again = laps.Take();  // After the last Done, the laps may be destroyed.
      laps.Done(began);
      return again;
    });
  }
  laps.Wait();
}

std::size_t RunWritersUntil(engine::Committer& committer, int writers, engine::Duration end) {
  struct Run {
    engine::Duration end;
    Laps writers;
    std::atomic<std::size_t> commands = 0;
  } run{end, Laps(static_cast<std::size_t>(writers))};
  for (int writer = 0; writer < writers; ++writer) {
    StartWriter(committer, [&run](engine::Duration began) {
      if (Now() >= run.end) {
        run.writers.Done(began);
        return false;
      }
      ++run.commands;
      return true;
    });
  }
  run.writers.Wait();
  return run.commands;
}

}  // namespace bench
