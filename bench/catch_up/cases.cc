#include "bench/catch_up/cases.h"

#include <deque>

#include <absl/strings/str_format.h>

#include "bench/floors/postgres.h"
#include "bench/support/event_loop.h"
#include "engine/base/check.h"
#include "engine/postgres/postgres.h"
#include "engine/read/coalescer.h"
#include "engine/state/history.h"
#include "schemas/streams.h"

namespace bench {
namespace {

void AddStatements(const engine::postgres::Stats& stats, double sign, Timings& timings) {
  for (const auto& series : stats.queries.Collect()) {
    const double count = sign * static_cast<double>(series.within.back());
    timings.statements += count;
    timings.queries += series.kind.operation == engine::postgres::SqlOperation::kQuery ? count : 0;
  }
}

std::uint64_t ResourcesPosition(const engine::View& view) {
  return engine::Raw(view.Find(schemas::kResourcesStream)->position);
}

}  // namespace

Timings MeasureReads(History& history, Route route, std::size_t backlog, std::size_t readers,
                     engine::Duration length) {
  history.RunServers(0, route);
  engine::postgres::Options options;
  options.url = history.Url(route);
  options.stats = std::make_shared<engine::postgres::Stats>();
  const auto store = OrDie(engine::postgres::Open(schemas::Streams(), options));
  const TimedTail floor = ConnectTail(options.url, route.is_pooled);
  const engine::ViewPtr head = history.Head();
  Timings timings;
  for (Rounds rounds(1, length); rounds.Next();) {
    const auto follower = history.FollowerBehind(backlog);
    EventLoop loop;
    engine::Coalescer coalescer(store->journal(), *follower, {.loop = loop.Hooks()});
    OrDie(engine::ConfirmHistory(store->journal(), *follower, StepDeadline()));
    // Both sides warm their connection with an empty query.
    OrDie(store->journal().ReadAfter(head->cursors(), StepDeadline()));
    AddStatements(*options.stats, -1, timings);
    const std::size_t answers = timings.halo_us.size() + readers;
    for (std::size_t i = 0; i < readers; ++i) {
      coalescer.Join([&, began = Now()](const absl::StatusOr<engine::ViewPtr>& view) {
        timings.halo_us.push_back(MicrosSince(began));
        ENGINE_CHECK(ResourcesPosition(*OrDie(view)) == ResourcesPosition(*head));
      });
    }
    while (timings.halo_us.size() < answers) {
      loop.NextTask()();
    }
    AddStatements(*options.stats, 1, timings);
    ENGINE_CHECK(coalescer.counters().rows == backlog);
    floor(ResourcesPosition(*head), 0);
    timings.floor_us.push_back(floor(ResourcesPosition(*head) - backlog, backlog));
  }
  return timings;
}

Timings MeasureCommits(History& history, Route route, std::size_t replicas, bool watch,
                       engine::Duration length) {
  std::deque<support::HttpClient> clients;  // The first one writes.
  std::vector<std::unique_ptr<e2e::Watcher>> watchers;
  for (const auto& server : history.RunServers(replicas, route)) {
    OrDie(clients.emplace_back(server->url()).Get(kChannelsPath));  // Connects and catches up.
    watchers.push_back(watch && clients.size() > 1 ? StartWatch(server->url(), "resources")
                                                   : nullptr);
  }
  const TimedTail floor = ConnectTail(history.Url(route), route.is_pooled);
  std::uint64_t position = ResourcesPosition(*history.Head());
  Timings timings;
  for (Rounds rounds(1, length); rounds.Next(); ++position) {
    const std::size_t writes = timings.halo_us.size() + 1;
    const std::size_t other = 1 + writes % (replicas - 1);
    PauseBetweenWrites();
    OrDie(clients[other].Get(kChannelsPath + std::string("?size=1")));  // Leaves no older backlog.
    const auto created = OrDie(clients[0].Post(
        kChannelsPath,
        absl::StrFormat(R"({"kind":"Channel","name":"channel-%d","spec":{}})", position)));
    const engine::Duration acknowledged = Now();
    ENGINE_CHECK(created.status == 201);
    if (watch) {
      ENGINE_CHECK(watchers[other]->WaitForRecords(writes, StepDeadline()));
    } else {
      const std::string from_href = created.body.substr(created.body.find(kChannelsPath));
      ENGINE_CHECK(OrDie(clients[other].Get(from_href.substr(0, from_href.find('"')))).status ==
                   200);
    }
    timings.halo_us.push_back(MicrosSince(acknowledged));
    floor(position + 1, 0);
    timings.floor_us.push_back(floor(position, 1));
  }
  std::deque<engine::Thread> closing;  // In parallel: each watcher takes up to a second.
  for (auto& watcher : watchers) {
    closing.emplace_back("close", [&watcher] { watcher.reset(); });
  }
  return timings;
}

}  // namespace bench
