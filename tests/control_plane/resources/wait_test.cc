// `halo wait` and `halo get -w`.

#include <atomic>

#include <re2/re2.h>

#include "api/common/quoting.h"
#include "tests/control_plane/resources/fixture.h"
#include "tests/control_plane/resources/relay.h"

namespace resource_cli {
namespace {

bool IsWatch(const Relay::Exchange& exchange) {
  return exchange.request.starts_with("GET /api/v1/watch");
}

TEST_P(ResourceCommandTest, WaitNeedsTheConditionAtTheCurrentGeneration) {
  Serve();
  EXPECT_EQ(Sh("halo wait clusters --for Reconciled"), "1 error: no clusters found\n");
  Apply(Doc("Cluster", "prod"));
  const std::string id = IdOf("cluster prod");
  Report(id, 1);
  EXPECT_EQ(Sh("halo wait cluster/prod --for condition=dnssuccessful --timeout 0"),
            "0 cluster/prod condition met\n");
  Apply(Doc("Cluster", "prod", "spec: {size: 2}"));
  EXPECT_EQ(Sh("halo wait cluster prod --for DnsSuccessful --timeout 100ms"),
            "1 error: timed out after 100ms\n"
            "  cluster/prod: DnsSuccessful is about generation 1, not 2\n");
  EXPECT_THAT(Sh("halo wait cluster prod --for Ready --timeout 0"),
              HasSubstr("it has no condition Ready; it has Reconciled"));
  EXPECT_THAT(Sh("halo wait cluster prod --for Reconciled=false"), StartsWith("0 "));
  EXPECT_THAT(Sh("halo wait cluster prod --for Reconciled=maybe"), StartsWith("2 "));

  // The report comes after the list and before the watch.
  const Relay relay(url, [&](Relay::Exchange& exchange) {
    if (IsWatch(exchange)) {
      EXPECT_THAT(exchange.request, HasSubstr("&kind=Cluster&search=id"));
      Report(id, 2);
    }
  });
  EXPECT_EQ(Sh("halo wait clusters --for Reconciled --server " + relay.url()),
            "0 cluster/prod condition met\n");
}

TEST_P(ResourceCommandTest, WaitCountsAKindWithoutAdaptersAsReconciled) {
  Serve();
  Apply(Doc("Cluster", "prod") + Doc("Channel", "stable"));
  const std::string wait = "halo wait -f in.yaml --timeout 0 --for Reconciled";
  EXPECT_THAT(Sh(wait), AllOf(StartsWith("1 channel/stable condition met\n"),
                              HasSubstr("cluster/prod: Reconciled is False")));
  Report(IdOf("cluster prod"), 1);
  EXPECT_THAT(Sh(wait), StartsWith("0 "));
  EXPECT_THAT(Sh(wait + "=False"), HasSubstr("channel/stable: its kind requires no adapter"));
  EXPECT_THAT(Sh("halo wait channels --timeout 0 --for Ready"), HasSubstr("no condition Ready"));
}

TEST_P(ResourceCommandTest, WaitEndsWhenTheResourceIsRemoved) {
  Serve();
  Apply(Doc("Cluster", "prod") + Doc("Cluster", "prod-eu"));
  const std::string id = IdOf("cluster prod");
  Sh("halo delete cluster prod");
  std::atomic<int> watches = 0;
  const Relay relay(url, [&](Relay::Exchange& exchange) { watches += IsWatch(exchange) ? 1 : 0; });
  url = relay.url();
  const auto removal = Spawn("exec halo wait cluster prod --for delete");
  const auto condition = Spawn("exec halo wait cluster prod --for Ready");
  ASSERT_TRUE(plane::Eventually([&watches] { return watches == 2; }));
  Report(id, 2, "Finalized");
  EXPECT_EQ(Finish(*removal), "0 cluster/prod deleted\n");
  EXPECT_EQ(Finish(*condition), "1 error: cluster/prod was deleted before it met the condition\n");
  EXPECT_EQ(Sh("halo wait cluster prod --for delete"), "0 ");
}

TEST_P(ResourceCommandTest, WaitListsAgainWhenTheHistoryIsGone) {
  Serve();
  Apply(Doc("Cluster", "prod"));
  const std::string id = IdOf("cluster prod");
  int watches = 0;
  const Relay relay(url, [&](Relay::Exchange& exchange) {
    if (IsWatch(exchange) && ++watches == 1) {
      exchange.answer = "HTTP/1.1 410 Gone\r\nConnection: close\r\n\r\n";
    } else if (IsWatch(exchange)) {
      Report(id, 1);
      exchange.answer = "HTTP/1.1 200 OK\r\nConnection: close\r\n\r\nevent: gone\ndata: {}\n\n";
    }
  });
  EXPECT_EQ(Sh("halo wait cluster prod --for Reconciled --server " + relay.url()),
            "0 cluster/prod condition met\n");
}

TEST_P(ResourceCommandTest, AWatchShowsEachChangeWithOrWithoutTheServersFilter) {
  Serve();
  const std::string prod = "spec: {}, labels: {env: prod}";
  Apply(Doc("Cluster", "one", prod) + Doc("Cluster", "other"));
  const Relay relay(url, [](Relay::Exchange& exchange) {
    if (IsWatch(exchange)) {
      RE2::GlobalReplace(&exchange.request, "&(kind|search)=[^& ]*", "");
    }
  });
  const auto table = Spawn("exec halo get clusters -l env=prod -w");
  const auto events =
      Spawn("exec halo get clusters -l env=prod -w -o json --server " + relay.url());
  const auto await = [&](const std::string& row, const std::string& event) {
    Await(*table, row);
    Await(*events, event);
  };
  await("one   pending", "\"added\"");
  Report(IdOf("cluster one"), 1);
  await("one   reconciled", "\"changed\"");
  Apply(Doc("Channel", "other", prod) + Doc("Cluster", "other", "spec: {a: 1}") +
        Doc("Cluster", "one") + Doc("Cluster", "two", prod));
  await("one   left", "\"left\"");
  await("two   pending", "\"two\"");
  Sh("halo delete cluster two --force --reason test");
  await("two   removed", "\"removed\"");
  EXPECT_THAT(table->Stdout(), StartsWith("NAME  STATE       GENERATION"));
  EXPECT_THAT(table->Stdout() + events->Stdout(), Not(HasSubstr("other")));
}

TEST_P(ResourceStoreTest, AWatchResumesAfterItsServerStops) {
  Serve();
  Apply(Doc("Channel", "a"));
  plane::Replica second;  // The relay reads it, so it must outlive the relay.
  std::atomic<const support::HaloServer*> next = nullptr;
  const Relay relay(url, [&next](Relay::Exchange& exchange) {
    exchange.server = next == nullptr ? exchange.server : next.load()->url();
  });
  const auto watch = Spawn("exec halo get channels -w --server " + relay.url());
  Apply(Doc("Channel", "b"));
  Await(*watch, "b     active");
  Must(a().server->Stop());
  second = StartAnother();
  url = second.server->url();
  Apply(Doc("Channel", "c"));
  next = second.server.get();
  Await(*watch, "c     active");
  const std::string shown = watch->Stdout();
  EXPECT_EQ(std::ranges::count(shown, '\n'), 4) << shown;
}

}  // namespace
}  // namespace resource_cli
