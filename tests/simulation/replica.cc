#include "tests/simulation/replica.h"

#include <filesystem>

#include "api/common/json_path.h"

namespace simulation {
namespace {

// Returns the last node that all histories share which lead from `from` to the transaction.
const Node& Advance(const Database& database, const Node& from, engine::Tx tx) {
  const Node* shared = nullptr;
  for (const Node& node : database.nodes()) {
    if (node.tx == tx && CommonAncestor(&node, &from) == &from) {
      shared = shared == nullptr ? &node : CommonAncestor(shared, &node);
    }
  }
  // The empty state is that of every store.
  return shared == nullptr || from.parent == nullptr ? from : *shared;
}

}  // namespace

Replica::Replica(std::string label, const std::string& folder, Database& database,
                 const Checker& checker, Story& story)
    : name(std::move(label)),
      settings{folder + "/" + name, ""},
      database_(database),
      checker_(checker),
      story_(story) {}

bool Replica::CarryMessage() {
  const std::uint64_t most_micros =
      (is_slow && OneIn(2)) || (is_flaky && OneIn(16)) ? 300'000 : 1000;
  Sleep(std::chrono::microseconds(1 + Below(most_micros)));
  Observe();
  const bool arrives = !is_cut_off && !(is_flaky && OneIn(60));
  if (arrives && run_ != nullptr) {
    run_->reached_at = Elapsed();
  }
  return arrives;
}

bool Replica::IsInTouch() const {
  return run_ != nullptr &&
         Elapsed() - run_->reached_at <= engine::kPresenceTime + std::chrono::seconds(10);
}

void Replica::Start() {
  const auto send = [this, takes_any_store = settings.expected_store.empty()] {
    const bool arrives = CarryMessage();
    if (arrives) {
      EnterDatabase();
      if (takes_any_store && (seen_ == nullptr || seen_->parent == nullptr)) {
        first_met_.insert(database_.head().root);
      }
    }
    return arrives;
  };
  const auto receive = [this] {
    LeaveDatabase();
    return CarryMessage();
  };
  run_ = new Run;
  run_->process.log = std::bind_front(&Replica::ReadLog, this);
  run_->connection = Connect(database_, {send, receive});
  Spawn(run_->process, [this, &run = *run_] {
    while (!StartServer(*run.connection, settings, run.server).ok()) {
      run.server.reset();
      Sleep(std::chrono::milliseconds(500));
    }
    run.has_started = true;
  });
}

void Replica::Stop() {
  if (std::exchange(run_->has_started, false)) {
    Observe();
    Join(Spawn(run_->process, [this] { run_->server.reset(); }));
    saved_ = run_->is_held ? saved_ : seen_;
  }
  Kill();
}

void Replica::Kill() {
  Run* const run = std::exchange(run_, nullptr);
  run->process.is_killed = true;
  run->connection->Close();
  seen_ = saved_;
  WakeAll(this);
}

void Replica::RemoveCache() {
  std::filesystem::remove_all(settings.cache_dir);
  seen_ = saved_ = nullptr;
  first_met_.clear();
}

void Replica::ConfirmTime() {
  run_->server->ConfirmTime();
}

bool Replica::MayBelongToAnotherStore(const Node& own) const {
  return first_met_.size() > first_met_.count(own.root);
}

// The log tells which state survives a kill. The files cannot, because a bug may remove them.
void Replica::ReadLog(std::string_view line) {
  if (story_.is_verbose) {
    story_.Tell(name + " logs {" + std::string(line.substr(line.find(',') + 1)));
  }
  if (line.find("the verification of a stream failed") != std::string_view::npos) {
    story_.Fail("a sound stream is reported as damaged: " + std::string(line));
  }
  if (run_ != nullptr && line.find("vouches for it, so") != std::string_view::npos) {
    run_->is_held = line.find("nobody vouches") != std::string_view::npos;
    ObserveHeld();
  } else if (line.find("recovered from lost history") != std::string_view::npos) {
    ObserveHeld();
  }
  story_.totals.checkpoints += line.find("loaded a checkpoint") != std::string_view::npos ? 1 : 0;
  if (line.find(R"("saved a snapshot","lane":"main")") != std::string_view::npos) {
    Observe();
    const engine::Tx tx{
        static_cast<std::uint64_t>(api::NumberAt(api::ParseJson(line).value.value(), "tx"))};
    // A server that is stopping shows no view, but it still follows the store.
    if (run_ != nullptr && run_->server == nullptr && seen_ != nullptr) {
      seen_ = &Advance(database_, *seen_, tx);
    }
    for (saved_ = seen_; saved_ != nullptr && saved_->tx > tx;) {
      saved_ = saved_->parent;
    }
  }
}

// A held replica serves nothing, but its next recovery starts from what this one has left.
void Replica::ObserveHeld() {
  if (run_ == nullptr || run_->server == nullptr || !run_->is_held) {
    return;
  }
  int turn = 0;
  TryLock(turn);
  const engine::ViewPtr view = run_->server->view();
  Unlock(turn);
  if (const Node* node = checker_.FindNode(*view); node != nullptr && seen_ != nullptr) {
    checker_.CheckStep(name, *seen_, *node);
    seen_ = node;
  }
}

void Replica::CheckSkippedStreams(const engine::View& view, const Node& node) {
  int turn = 0;
  TryLock(turn);
  for (const auto& projection : whole_) {
    const engine::StreamView& stream = *view.Find(projection->stream());
    const std::uint64_t state = stream.image->StateDigest();
    if (!stream.has_skipped_rows || !checked_states_.emplace(stream.digest, state).second) {
      continue;
    }
    projection->Reset();
    for (const engine::Record* row : node.RowsAfter(stream.stream, {})) {
      projection->Apply(*row).IgnoreError();
    }
    if (projection->Publish()->StateDigest() != state) {
      story_.Fail("a state differs from that of a whole replay on " + name);
    }
  }
  Unlock(turn);
}

const Node* Replica::Observe() {
  if (run_ == nullptr || run_->server == nullptr) {
    return nullptr;
  }
  int turn = 0;  // A thread that has a lock keeps its turn.
  TryLock(turn);
  const engine::ViewPtr view = run_->server->view();
  Unlock(turn);
  if (view != run_->observed) {
    run_->observed = view;
    run_->served = nullptr;
    if (std::ranges::all_of(view->streams, &absl::Status::ok, &engine::StreamView::health)) {
      run_->served = &checker_.NodeOf(*view, name);
      CheckSkippedStreams(*view, *run_->served);
      if (seen_ != nullptr) {
        checker_.CheckStep(name, *seen_, *run_->served);
      }
      seen_ = run_->served;
    }
  }
  if (run_->has_started && run_->served != nullptr && checker_.lacks_witness) {
    story_.Fail("a restored store for which nobody vouches is served by " + name);
  }
  return run_->has_started ? run_->served : nullptr;
}

api::Response Replica::Call(api::RequestParts request) {
  constexpr std::chrono::seconds kTimeout(2);
  const auto answer = std::make_shared<api::Response>();
  answer->status = 0;
  const Run* const run = run_;
  if (run != nullptr && run->has_started) {
    request.deadline = engine::Deadline::After(kTimeout);
    run->server->Dispatch(std::move(request), [this, answer](api::Response response) {
      *answer = std::move(response);
      WakeAll(this);
    });
    const Duration until = Elapsed() + 2 * kTimeout;
    while (answer->status == 0 && run == run_ && Park(this, until)) {
    }
    Observe();
  }
  return *answer;
}

}  // namespace simulation
