// History is the database that all catch-up cases share. It is filled once and then grown.
//
// It holds 1,000 resources of the fleet with their statuses, then kills and unkills, which are
// quick to write and replay. Its last 10,000 records, the ones that the reads fetch, are updates
// of those resources. One thread; every call blocks, and ends the program on an error.

#pragma once

#include "bench/support/or_die.h"
#include "bench/support/replicas.h"
#include "bench/support/route.h"
#include "bench/support/stores.h"
#include "engine/startup/snapshot.h"

namespace bench {

inline constexpr std::size_t kBacklogs[] = {0, 1, 100, 10'000};

class History {
 public:
  using Servers = std::vector<std::unique_ptr<support::HaloServer>>;

  // Does nothing if the last call asked for the same size.
  void GrowTo(std::size_t records);
  // Returns a follower that lacks the last `backlog` records of GrowTo, one of kBacklogs.
  std::unique_ptr<engine::Follower> FollowerBehind(std::size_t backlog);
  // Leaves exactly `count` servers running, and reuses those that it can.
  const Servers& RunServers(std::size_t count, Route route);
  // Returns the state at the end of the journal.
  engine::ViewPtr Head();
  std::string Url(Route route = {}) const;

 private:
  void AppendUpdates(std::size_t count);

  std::unique_ptr<support::TestStore> store_ = OrDie(support::TestStore::OnPostgres(true));
  DelayedDatabase delayed_direct_{store_->owner_url()};
  DelayedDatabase delayed_pooler_{store_->url()};
  Workbench writer_{store_->owner_url()};
  engine::SnapshotDirectory snapshots_ =
      OrDie(engine::SnapshotDirectory::Open(store_->directory().path() + "/snapshots"));
  std::size_t records_ = 0;
  Servers servers_;
  Route route_;
};

}  // namespace bench
