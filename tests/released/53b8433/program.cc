// A program written against the public headers of this release. It must build and run unchanged.
//
// usage: program DATA_DIR DATABASE_URL

#include <future>
#include <iostream>
#include <memory>
#include <string>
#include <utility>

#include "engine/answer_table.h"
#include "engine/append_check.h"
#include "engine/audit_chain.h"
#include "engine/audit_cover.h"
#include "engine/base/guard.h"
#include "engine/batch.h"
#include "engine/clock_skew.h"
#include "engine/coalescer.h"
#include "engine/command.h"
#include "engine/committer.h"
#include "engine/compactor.h"
#include "engine/documents.h"
#include "engine/elector.h"
#include "engine/engine.h"
#include "engine/fence.h"
#include "engine/fenced.h"
#include "engine/file/backend.h"
#include "engine/floor_proof.h"
#include "engine/follower.h"
#include "engine/footprint.h"
#include "engine/history.h"
#include "engine/history_verifier.h"
#include "engine/journal.h"
#include "engine/key_value.h"
#include "engine/lease.h"
#include "engine/memory/memory.h"
#include "engine/news_page.h"
#include "engine/postgres/migrate.h"
#include "engine/postgres/postgres.h"
#include "engine/projection.h"
#include "engine/rebuilder.h"
#include "engine/snapshot.h"
#include "engine/snapshot_format.h"
#include "engine/view.h"

namespace {

engine::Deadline InAMinute() {
  return engine::Deadline::After(std::chrono::minutes(1));
}

struct Words final : engine::ProjectionImage {
  static constexpr engine::StreamId kStream{7};
  static constexpr engine::Freshness kNeeds = engine::Freshness::kLatest;
  std::uint64_t StateDigest() const override { return text.size(); }
  absl::Status Save(const engine::StatePartSink& sink) const override { return sink(text); }
  std::string text;
};

class WordsProjection final : public engine::Projection {
 public:
  engine::StreamId stream() const override { return Words::kStream; }
  std::uint32_t fold_version() const override { return 1; }
  absl::Status Apply(const engine::Record& record) override { return Load(record.payload.view()); }
  std::shared_ptr<const engine::ProjectionImage> Publish() override {
    return std::make_shared<Words>(words_);
  }
  absl::Status Load(std::string_view part) override {
    words_.text += part;
    return absl::OkStatus();
  }
  void Reset() override { words_.text.clear(); }

 private:
  Words words_;
};

std::vector<std::unique_ptr<engine::Projection>> Projections() {
  std::vector<std::unique_ptr<engine::Projection>> projections;
  projections.push_back(std::make_unique<WordsProjection>());
  return projections;
}

struct Greet final : engine::Command {
  engine::Deadline deadline() const override { return until; }
  engine::Proposal Decide(const engine::DecideContext& context) override {
    context.footprint.Write("words");
    return {.records = {{.stream = Words::kStream, .key = "", .payload = "hello"}}, .audit = {}};
  }
  void Finish(const engine::CommandOutcome& outcome) override {
    committed.set_value(outcome.kind == engine::CommandOutcome::Kind::kCommitted);
  }
  engine::Deadline until = InAMinute();
  std::promise<bool> committed;
};

// A backend of the user's own: a new pure virtual function would break it.
class Wrapped final : public engine::Engine {
 public:
  explicit Wrapped(std::unique_ptr<engine::Engine> inner) : inner_(std::move(inner)) {}
  engine::Journal& journal() override { return inner_->journal(); }
  engine::KeyValue& key_value() override { return inner_->key_value(); }
  engine::Leases& leases() override { return inner_->leases(); }
  engine::Presence& presence() override { return inner_->presence(); }
  absl::Status CheckReady(engine::Deadline deadline) override {
    return inner_->CheckReady(deadline);
  }
  std::string backend() const override { return inner_->backend(); }

 private:
  std::unique_ptr<engine::Engine> inner_;
};

// Commits through one follower, and reads through another.
bool Works(absl::StatusOr<std::unique_ptr<engine::Engine>> opened) {
  Wrapped store(std::move(opened).value());
  std::cerr << "trying " << store.backend() << "\n";
  engine::Follower writer(Projections());
  engine::Follower reader(Projections());
  engine::Committer committer(store.journal(), writer, nullptr, {});
  engine::Coalescer coalescer(store.journal(), reader, {.flight_timeout = std::chrono::minutes(1)});
  auto greet = std::make_unique<Greet>();
  std::future<bool> committed = greet->committed.get_future();
  committer.Submit(std::move(greet));
  if (!committed.get()) {
    return false;
  }
  const engine::FreshView<engine::Freshness::kLatest> view(coalescer.JoinAndWait().value());
  const engine::Duration ttl = std::chrono::minutes(1);
  return view.Get<Words>().value()->text == "hello" && coalescer.counters().flights > 0 &&
         store.key_value().TryLock("lock", "a", ttl, InAMinute()).value() &&
         !store.key_value().TryLock("lock", "b", ttl, InAMinute()).value() &&
         store.leases().Acquire("lease", "a", ttl, InAMinute()).value().held &&
         !store.leases().Acquire("lease", "b", ttl, InAMinute()).value().held;
}

bool Replays(const std::string& directory) {
  const auto store = engine::file::OpenReadOnly(directory).value();
  engine::Follower follower(Projections());
  return follower.Replay(store->journal(), std::nullopt, InAMinute()).ok() &&
         engine::ImageIn<Words>(*follower.view()).value()->text == "hello";
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 3) {
    return 2;
  }
  const engine::Catalogue streams = {{.id = Words::kStream, .name = "words"}};
  engine::postgres::Options database;
  database.url = argv[2];
  const bool works = Works(engine::memory::Open(streams)) &&
                     Works(engine::file::Open(streams, {.dir = argv[1]})) && Replays(argv[1]) &&
                     engine::postgres::Migrate(database).ok() &&
                     Works(engine::postgres::Open(streams, database));
  return works ? 0 : 1;
}
