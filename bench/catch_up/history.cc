#include "bench/catch_up/history.h"

#include <fstream>

#include "bench/support/fleet.h"
#include "bench/support/loop.h"
#include "engine/base/check.h"
#include "projections/resources/drafts.h"
#include "projections/resources/image.h"
#include "schemas/codec.h"
#include "schemas/killswitch_generated.h"

namespace bench {
namespace {

constexpr std::size_t kResources = 1000;

engine::RecordDraft KillOrUnkill(std::size_t i) {
  flatbuffers::FlatBufferBuilder body;
  const auto state = i % 2 == 0 ? schemas::KillState::kKilled : schemas::KillState::kLive;
  const auto kill = schemas::CreateKillDirect(body, "experiment", state, "operator", "bench");
  return {.stream = schemas::kKillSwitchStream, .key = {}, .payload = schemas::Encode(body, kill)};
}

}  // namespace

void History::GrowTo(std::size_t records) {
  if (records == records_) {
    return;
  }
  servers_.clear();
  if (std::exchange(records_, records) == 0) {
    // Keeps the floor on the index behind the pooler too. Halo sets this for its own queries.
    const std::string database = OrDie(support::SqlValue(Url(), "select current_database()"));
    OrDie(support::Sql(Url(), "alter database " + database + " set enable_sort = off"));
    AppendFleet(writer_.store().journal(), kResources);
  }
  const std::size_t rows =
      std::stoul(OrDie(support::SqlValue(Url(), "select count(*) from halo_journal")));
  std::size_t missing = std::ranges::max(kBacklogs);
  ENGINE_CHECK(rows + missing <= records);
  AppendRecords(writer_.store().journal(), records - rows - missing, KillOrUnkill);
  for (auto backlog = std::rbegin(kBacklogs); backlog != std::rend(kBacklogs); ++backlog) {
    AppendUpdates(std::exchange(missing, *backlog) - *backlog);
    OrDie(snapshots_.Save("behind" + std::to_string(*backlog), *Head()));
  }
  // Postgres would otherwise do both during a measurement.
  OrDie(support::Sql(Url(), "vacuum analyze"));
  OrDie(support::Sql(Url(), "checkpoint"));
}

void History::AppendUpdates(std::size_t count) {
  for (std::size_t done = 0; done < count; done += kResources) {
    const engine::ViewPtr view = Head();
    const auto* resources = OrDie(engine::ImageIn<projections::ResourcesImage>(*view));
    AppendRecords(writer_.store().journal(), std::min(kResources, count - done),
                  [&](std::size_t i) {
                    const engine::Position previous = resources->Find(FleetId(i))->position();
                    projections::ResourceState state = FleetResource(i);
                    state.generation += static_cast<std::int32_t>(engine::Raw(previous));
                    state.updated_time = engine::SystemClock().Now();
                    return projections::DraftOf(state, previous);
                  });
  }
}

engine::ViewPtr History::Head() {
  OrDie(writer_.follower().Replay(writer_.store().journal(), std::nullopt, StepDeadline()));
  return writer_.follower().view();
}

std::unique_ptr<engine::Follower> History::FollowerBehind(std::size_t backlog) {
  auto follower = NewMainFollower();
  const std::string name = "behind" + std::to_string(backlog);
  ENGINE_CHECK(
      OrDie(snapshots_.Restore(name, *follower, writer_.store().journal(), StepDeadline())));
  return follower;
}

std::string History::Url(Route route) const {
  if (route.is_delayed) {
    return (route.is_pooled ? delayed_pooler_ : delayed_direct_).url();
  }
  return route.is_pooled ? store_->url() : store_->owner_url();
}

// The servers replay the journal. After a start from a snapshot they would verify the skipped rows
// in the background, during the measurement.
const History::Servers& History::RunServers(std::size_t count, Route route) {
  servers_.resize(std::exchange(route_, route) == route ? std::min(count, servers_.size()) : 0);
  if (servers_.empty()) {
    std::ofstream(store_->flags().back()) << Url(route);  // The file of --database-url-file.
  }
  while (servers_.size() < count) {
    servers_.push_back(StartReplica(*store_, route.is_pooled));
  }
  return servers_;
}

}  // namespace bench
