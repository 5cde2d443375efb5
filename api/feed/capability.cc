#include "api/feed/capability.h"

#include "api/feed/handlers.h"
#include "engine/base/guard.h"

namespace api {

void FeedCapability::Install(Host& host) const {
  using std::bind_front, std::ref;
  Feed& feed = host.Keep<Feed>(host.store, host.workers, host.kinds, options);
  FilterThread& filters = host.Keep<FilterThread>(feed);
  // A server without kinds serves no resources, so all that it can show is for admins.
  const Access watchers =
      GUARD("watch.no-kinds", MayServeResources(host)) ? Access::kResources : Access::kAdmin;
  host.routes.Add({
      {Method::kGet, "/api/v1/watch", watchers,
       Read{.show = bind_front(StartWatch, ref(feed), ref(filters), std::cref(host.admission)),
            .check = bind_front(CheckWatch, ref(feed)),
            .is_stream = true},
       KnownParameters{.single = {"cursor", "kind", "search"}, .lists = {"streams"}}},
      {Method::kGet, "/api/v1/streams/{name}/records", Access::kAdmin,
       Read{bind_front(ListRecords, ref(host.store.journal()), &host.kinds)},
       KnownParameters{.single = {"from", "limit", "show_secrets", "below_floor"}}},
      {Method::kGet, "/api/v1/transactions/{tx}", Access::kAdmin,
       Read{bind_front(ShowTransaction, ref(host.store.journal()), &host.kinds)}},
  });
  host.metrics.emplace_back([&feed](Samples& samples) {
    const Feed::Counters& counters = feed.counters();
    samples.Gauge("halo_watches", "Open watches.", feed.watches());
    feed.places().AddSamples(samples);
    samples.Counter("halo_watch_events_total", "Records sent to watches.", counters.events);
    samples.Counter("halo_watch_cut_off_total",
                    "Watches ended because their clients were too slow.", counters.cut_off);
    samples.Counter("halo_watch_gone_total",
                    "Watches refused or ended because their history is gone.", counters.gone);
    samples.Counter("halo_watch_reads_total", "Reads of the journal for watches that were behind.",
                    counters.reads);
  });
}

}  // namespace api
