#include "tests/nemesis/sweep/replica.h"

#include "engine/base/status_macros.h"
#include "projections/statuses/projection.h"

namespace sweep {

engine::Catalogue SweptStreams() {
  engine::Catalogue streams = support::Streams();
  streams.push_back({.id = schemas::kStatusesStream, .name = "statuses", .keyed = true});
  return streams;
}

std::vector<std::unique_ptr<engine::Projection>> Projections(
    const std::vector<engine::StreamId>& streams) {
  std::vector<std::unique_ptr<engine::Projection>> projections;
  projections.reserve(streams.size() + 1);
  for (const engine::StreamId stream : streams) {
    projections.push_back(std::make_unique<support::ToyProjection>(stream));
  }
  projections.push_back(std::make_unique<::projections::StatusesProjection>());
  return projections;
}

absl::StatusOr<std::unique_ptr<Replica>> Replica::Open(const std::string& name,
                                                       const std::string& url,
                                                       const std::string& empty_url) {
  engine::postgres::Options options;
  options.url = url;
  options.application_name = name;
  options.max_conns = kMaxSessions;
  options.connect_attempts = 1;
  options.wake_ups = false;
  options.streak_pause =
      std::chrono::milliseconds(50);  // A slow machine then lets few guesses expire.
  options.migration_patience = std::chrono::seconds(10);
  ASSIGN_OR_RETURN(auto store, engine::postgres::Open(SweptStreams(), options));
  options.url = empty_url;
  return std::unique_ptr<Replica>(new Replica(std::move(store), std::move(options)));
}

Replica::Replica(std::unique_ptr<engine::Engine> store, engine::postgres::Options empty_database)
    : empty_database_(std::move(empty_database)),
      store_(std::move(store)),
      follower_(Projections({support::kThings})),
      rebuilder_(store_->journal(), follower_, {}),
      hooked_(store_->journal()),
      committer_(hooked_, follower_, nullptr, {.audit_stream = support::kAudit}) {
  hooked_.hooks.begin_asking = [this](const engine::Question& question, engine::Deadline deadline) {
    {
      const engine::MutexLock has_whole_batch(submitting_);
    }
    return store_->journal().BeginAsking(question, deadline);
  };
  hooked_.hooks.begin_optimistic = [this] {
    return locked_commits_ > 0 ? nullptr : store_->journal().BeginOptimistic();
  };
}

support::Ended Replica::CommitLocked(const std::vector<support::ToyBody>& bodies,
                                     const support::ToyTerms& terms) {
  ++locked_commits_;
  support::Ended ended = SubmitAndWait(bodies, terms);
  --locked_commits_;
  return ended;
}

support::Ended Replica::Commit(support::ToyBody body, const support::ToyTerms& terms) {
  return SubmitAndWait({std::move(body)}, terms);
}

support::Ended Replica::SubmitAndWait(const std::vector<support::ToyBody>& bodies,
                                      const support::ToyTerms& terms) {
  // A command may outlive a wait that gave up on it.
  const auto outcomes = std::make_shared<support::Outcomes>();
  {
    const engine::MutexLock lock(submitting_);
    for (std::size_t i = 0; i < bodies.size(); ++i) {
      const auto owning = [outcomes, body = bodies[i]](support::ToyWork& work) {
        return body(work);
      };
      committer_.Submit(support::MakeToyCommand(owning, i, *outcomes, terms));
    }
  }
  return outcomes->WaitFor(bodies.size()).back();
}

}  // namespace sweep
