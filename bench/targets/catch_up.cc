// A `latest` read through the server's follower and coalescer, in this process and without HTTP.

#include <optional>

#include "bench/catch_up/cases.h"
#include "bench/catch_up/history.h"
#include "bench/floors/postgres.h"
#include "bench/support/event_loop.h"
#include "bench/support/figures.h"
#include "bench/support/verify.h"
#include "bench/targets/comparisons.h"
#include "engine/postgres/postgres.h"
#include "engine/state/history.h"
#include "schemas/streams.h"
#include "tests/support/session.h"

namespace bench {
namespace {

constexpr std::size_t kLongBacklog = 10'000;

class Replica {
 public:
  Replica(engine::Journal& journal, std::unique_ptr<engine::Follower> follower)
      : follower_(std::move(follower)), coalescer_(journal, *follower_, {.loop = loop_.Hooks()}) {
    OrDie(engine::ConfirmHistory(journal, *follower_, StepDeadline()));
  }

  // Returns the microseconds until a reader has a view that ends like `head`.
  double TimeRead(const engine::View& head) {
    engine::ViewPtr view;
    const engine::Duration began = Now();
    coalescer_.Join([&view](const absl::StatusOr<engine::ViewPtr>& read) { view = OrDie(read); });
    while (view == nullptr) {
      loop_.NextTask()();
    }
    const double micros = MicrosSince(began);
    ENGINE_CHECK(view->cursors() == head.cursors());
    return micros;
  }

 private:
  const std::unique_ptr<engine::Follower> follower_;
  EventLoop loop_;
  engine::Coalescer coalescer_;
};

Side MedianOf(int samples, const Side& sample) {
  return [samples, sample] {
    std::vector<double> micros(static_cast<std::size_t>(samples));
    std::ranges::generate(micros, sample);
    return Median(micros);
  };
}

}  // namespace

class LazyHistory {
 public:
  struct Database {
    explicit Database(const Effort& effort) {
      history.GrowTo(effort.is_smoke ? 12'000 : 100'000);
      head = history.Head();
      engine::postgres::Options options;
      options.url = url;
      store = OrDie(engine::postgres::Open(schemas::Streams(), options));
    }
    ~Database() { VerifyJournal(url, 0); }

    std::uint64_t end() const {
      return engine::Raw(head->Find(schemas::kResourcesStream)->position);
    }

    History history;
    const std::string url = history.Url();
    engine::ViewPtr head;
    std::unique_ptr<engine::Engine> store;
  };

  Database& Get(const Effort& effort) { return database_ ? *database_ : database_.emplace(effort); }

 private:
  std::optional<Database> database_;
};

SharedHistory NewSharedHistory() {
  return std::make_shared<LazyHistory>();
}

std::vector<Round> CompareEmptyCatchUps(const Effort& effort, const SharedHistory& shared,
                                        Server server) {
  auto& database = shared->Get(effort);
  Replica replica(database.store->journal(), database.history.FollowerBehind(0));
  const TimedTail tail = ConnectTail(database.url, /*pooled=*/false);
  support::Session stranger(database.url);
  const auto disturb = [&] {
    if (server == Server::kBusy) {
      ENGINE_CHECK(stranger.Run("select pg_current_xact_id()").ok);
    }
  };
  const int samples = effort.is_smoke ? 20 : 3000;
  return Interleave(effort,
                    MedianOf(samples,
                             [&] {
                               disturb();
                               return replica.TimeRead(*database.head);
                             }),
                    MedianOf(samples, [&] {
                      disturb();
                      return tail(database.end(), 0);
                    }));
}

std::vector<Round> CompareLongCatchUps(const Effort& effort, const SharedHistory& shared) {
  auto& database = shared->Get(effort);
  const TimedTail copy = ConnectCopy(database.url, schemas::kResourcesStream);
  const auto catch_up = [&] {
    return Replica(database.store->journal(), database.history.FollowerBehind(kLongBacklog))
        .TimeRead(*database.head);
  };
  const int samples = effort.is_smoke ? 1 : 5;
  return Interleave(effort, MedianOf(samples, catch_up), MedianOf(samples, [&] {
                      return copy(database.end() - kLongBacklog, kLongBacklog);
                    }));
}

// MeasureReads alternates the two sides itself, read by read.
std::vector<Round> CompareShortCatchUps(const Effort& effort, const SharedHistory& shared,
                                        Route route, std::size_t backlog) {
  History& history = shared->Get(effort).history;
  std::vector<Round> rounds;
  for (int i = 0; i < effort.rounds; ++i) {
    const Timings timings = MeasureReads(history, route, backlog, 1, effort.length());
    rounds.push_back({Median(timings.halo_us), Median(timings.floor_us)});
  }
  return rounds;
}

}  // namespace bench
