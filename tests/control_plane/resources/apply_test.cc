// `halo apply`, `halo diff` and `halo delete`.

#include <array>
#include <atomic>
#include <utility>

#include <fcntl.h>
#include <unistd.h>

#include "engine/base/disk.h"
#include "tests/control_plane/resources/fixture.h"
#include "tests/control_plane/resources/relay.h"

namespace resource_cli {
namespace {

// Each document needs one that comes after it.
std::string Fleet() {
  const std::string pool = "{name: workers, owner_references: {name: prod}}";
  return Doc("Channel", "beta", "spec: {}, references: {next: [{name: stable}]}") +
         Doc("Channel", "stable", "spec: {}, references: {pool: [" + pool + "]}") +
         Doc("Machine", "m1", "spec: {}, owner_references: " + pool) +
         Doc("NodePool", "workers", "spec: {size: 3}, owner_references: {name: prod}") +
         Doc("nodepools", "workers", "spec: {size: 1}, owner_references: {name: test}") +
         Doc("Cluster", "prod",
             "labels: {v: 1.10}, spec: {a: 'no', b: '1.10', c: 18446744073709551615, d: 1.0e+30, "
             "e: [], f: null, g: \"x\\ny\"}") +
         Doc("cluster", "test");
}

std::string Channels(int count) {
  std::string documents;
  for (int i = 0; i < count; ++i) {
    documents += Doc("Channel", "c" + std::to_string(i));
  }
  return documents;
}

int Occurrences(const std::string& text, const std::string& part) {
  int count = 0;
  for (std::size_t at = text.find(part); at != std::string::npos; at = text.find(part, at + 1)) {
    ++count;
  }
  return count;
}

TEST_P(ResourceCommandTest, ApplyOrdersByNeedAndDeleteUndoesIt) {
  Serve();
  EXPECT_EQ(Apply(Fleet()),
            "0 cluster/prod created\nnodepool/prod/workers created\nchannel/stable created\n"
            "channel/beta created\nmachine/prod/workers/m1 created\ncluster/test created\n"
            "nodepool/test/workers created\n");
  EXPECT_EQ(Occurrences(Sh("halo apply -f - < in.yaml"), " unchanged\n"), 7);
  EXPECT_EQ(Sh("halo delete -f in.yaml"),
            "0 nodepool/test/workers deleted\ncluster/test is being deleted\n"
            "machine/prod/workers/m1 deleted\nchannel/beta deleted\nchannel/stable deleted\n"
            "nodepool/prod/workers deleted\ncluster/prod is being deleted\n");
  EXPECT_THAT(Sh("halo delete -f in.yaml"), StartsWith("1 error: in.yaml:"));
  Sh("halo get clusters -o json > deleting.json");
  EXPECT_EQ(Occurrences(Sh("halo apply -f deleting.json"), " skipped"), 2);

  // The same requests create again, and the old documents still mean the old resources.
  EXPECT_EQ(Occurrences(Sh("halo apply -f in.yaml"), " created\n"), 7);
  EXPECT_EQ(Sh("halo delete -f deleting.json --force --reason stuck"),
            "0 cluster/test force-deleted\ncluster/prod force-deleted\n");
  EXPECT_EQ(Sh("halo diff -f in.yaml"), "0 ");
}

TEST_P(ResourceCommandTest, DiffShowsWhatApplyChanges) {
  Serve();
  Apply(Doc("Channel", "a", "labels: {old: x}, spec: {size: 3, zones: [a, b]}"));
  Write("all/a.yml", Doc("Channel", "a", "spec: {size: 5, zones: [a, c]}"));
  Write("all/deep/b.json", R"({"kind": "Channel", "name": "b", "spec": {"t": "\u001b"}})");
  Write("all/README.md", "no resource");
  Write("all/.hidden.yaml", "no resource");
  const std::string changes =
      "1 channel/a would change\n- labels.old: \"x\"\n- spec.size: 3\n+ spec.size: 5\n"
      "- spec.zones[1]: \"b\"\n+ spec.zones[1]: \"c\"\n";
  EXPECT_EQ(Sh("halo diff -f all"), changes);
  EXPECT_EQ(Sh("halo diff -R -f all"),
            changes + "channel/b would be created\n+ spec.t: \"\\u001b\"\n");
  EXPECT_THAT(Sh("halo diff -f missing"), StartsWith("2 error: cannot read missing"));
  EXPECT_EQ(Sh("halo apply -R -f all"), "0 channel/a configured\nchannel/b created\n");
  EXPECT_EQ(Sh("iconv -t UTF-16 all/a.yml > wide.yaml; halo diff -f wide.yaml all/deep"), "0 ");
}

class ResourceCopyTest : public ResourceCommandTest {
 protected:
  void ExpectCopy(const std::string& format) {
    Serve();
    Apply(Fleet());
    Report(IdOf("cluster prod"), 1);
    const std::string each = "for kind in clusters nodepools machines channels; do ";
    ASSERT_EQ(Sh("mkdir out; " + each + "halo get $kind -o " + format + " > out/$kind.yaml; done"),
              "0 ");
    EXPECT_EQ(Occurrences(Sh("halo apply -f out"), " unchanged\n"), 7);
    EXPECT_EQ(Sh("halo get cluster prod -o " + format + " | halo apply -f -"),
              "0 cluster/prod unchanged\n");

    // The other server has other ids, and gets one kind at a time.
    const auto other_store = Must(support::TestStore::OnFiles());
    const auto other =
        Must(support::HaloServer::Start(*other_store, {"--config=" + flags["config"]}));
    url = other->url();
    token.clear();
    EXPECT_EQ(Occurrences(Sh(each + "halo apply -f out/$kind.yaml; done"), " created\n"), 7);
    EXPECT_EQ(Sh("halo diff -f in.yaml; halo diff -f out"), "0 ");
  }
};
ON_STORES(ResourceCopyTest, "Files");

TEST_P(ResourceCopyTest, TheJsonOfGetAppliesHereAndElsewhere) {
  ExpectCopy("json");
}

TEST_P(ResourceCopyTest, TheYamlOfGetAppliesHereAndElsewhere) {
  ExpectCopy("yaml");
}

TEST_P(ResourceCommandTest, AMistakeInAnyDocumentChangesNothing) {
  Serve();
  const std::pair<std::string, std::string> cases[] = {
      {Doc("Channel", "b", "spec: {v: no}"), "the value of spec.v is a boolean in YAML 1.1"},
      {Doc("Chanel", "b"), "the server has no kind \"Chanel\"; it has Cluster, NodePool"},
      {Doc("Channel", "first"), "channel/first is described twice; the first is at in.yaml:1"},
      {Doc("Channel", "b", "labels: {}"), "the resource needs a spec"},
      {Doc("Cluster", "b"), "name must have at least 3 characters"},
      {Doc("Channel", "b", "spec: {}, labels: {a: b c}"), "label value \"b c\" is not valid"},
      {Doc("Channel", "b", "spec: {v: " + std::string(1 << 20, 'x') + "}"), ""},
      {Doc("NodePool", "b"), "a NodePool needs its Cluster"},
      {Doc("NodePool", "b", "spec: {}, owner_references: {name: nope}"), "there is no Cluster"},
      {Doc("Channel", "b", "spec: {}, references: {last: []}"), "a Channel has no reference type"},
      {Doc("Channel", "b", "spec: {}, references: {next: [{name: first}, {name: first}]}"),
       "references.next: duplicate target"},
      {Doc("Channel", "b", "spec: {}, references: {next: [{name: b}]}"),
       "channel/b needs new resources that refer to each other in a circle"}};
  for (const auto& [document, error] : cases) {
    EXPECT_THAT(Apply(Doc("Channel", "first") + document),
                StartsWith("1 error: in.yaml:2: " + error));
  }
  EXPECT_EQ(Names("channels"), "");
}

TEST_P(ResourceStoreTest, AnInterruptedApplyOfAThousandResourcesCreatesEachOnce) {
  Serve();
  Write("in.yaml", Channels(1000));
  const engine::Fd terminal(posix_openpt(O_RDWR | O_NOCTTY | O_NONBLOCK));
  ASSERT_EQ(unlockpt(terminal.get()), 0);
  std::atomic<pid_t> victim = 0;
  int writes = 0;
  // The signal comes while a write is on its way.
  const Relay relay(url, [&](Relay::Exchange& exchange) {
    if (exchange.IsWrite("POST") && ++writes == 300) {
      ASSERT_TRUE(plane::Eventually([&victim] { return victim != 0; }));
      kill(victim, SIGINT);
    }
  });
  url = relay.url();
  // A test that runs as a background job would pass on that SIGINT is ignored.
  const auto first = Spawn("exec env --default-signal=INT halo apply -f in.yaml 2>" +
                           std::string(ptsname(terminal.get())));
  victim = first->pid();
  std::string shown;
  const auto is_interrupted = [&] {
    std::array<char, 65536> buffer{};
    for (ssize_t size = 0; (size = read(terminal.get(), buffer.data(), buffer.size())) > 0;) {
      shown.append(buffer.data(), static_cast<std::size_t>(size));
    }
    return shown.find("run the same command again") != std::string::npos;
  };
  ASSERT_TRUE(plane::Eventually(is_interrupted)) << shown;
  EXPECT_THAT(shown, testing::ContainsRegex("applying [0-9]+ of 1000"));
  EXPECT_THAT(Finish(*first), StartsWith("130 channel/c0 created\n"));

  const std::string second = Sh("halo apply -f in.yaml");
  EXPECT_THAT(second, AllOf(StartsWith("0 channel/c0 unchanged\n"), Not(HasSubstr("applying"))));
  EXPECT_EQ(Occurrences(second, " created\n") + Occurrences(second, " unchanged\n"), 1000);
  EXPECT_EQ(relay.connections(), 2);
  EXPECT_EQ(Json("get channels --search 'generation = 1'").Count("/items"), 1000);
  EXPECT_EQ(a().Get(kApi + std::string("resources")).At("/total"), "1000");
}

TEST_P(ResourceStoreTest, TwoAppliesAtOnceCreateEachOnce) {
  Serve();
  Write("in.yaml", Channels(50));
  const auto rival = Spawn("until [ -e go ]; do sleep 0.02; done; exec halo apply -f in.yaml");
  bool has_begun = false;
  std::string said;
  {
    // The rival starts when the first has made its plan, and overtakes it.
    const Relay relay(url, [&](Relay::Exchange& exchange) {
      if (exchange.IsWrite("POST") && !std::exchange(has_begun, true)) {
        Write("go", "");
        Await(*rival, "channel/c3 ");
      }
    });
    said = Sh("halo apply -f in.yaml --server " + relay.url());
  }
  const std::string other = Finish(*rival);
  EXPECT_THAT(said, StartsWith("0 channel/c0 unchanged\n"));
  EXPECT_THAT(other, StartsWith("0 "));
  EXPECT_EQ(Occurrences(said + other, " created\n"), 50);
}

TEST_P(ResourceCommandTest, ApplyRepeatsAWriteWhoseAnswerIsLost) {
  Serve();
  Write("in.yaml", Channels(1));
  int writes = 0;
  const Relay relay(url, [&writes](Relay::Exchange& exchange) {
    writes += exchange.IsWrite("POST") ? 1 : 0;
    exchange.loses_answer = writes == 1;
    exchange.answer = writes == 2 ? "HTTP/1.1 503 Away\r\nConnection: close\r\n\r\n" : "";
  });
  EXPECT_EQ(Sh("halo apply -f in.yaml --server " + relay.url()), "0 channel/c0 created\n");
}

TEST_P(ResourceCommandTest, ApplyReadsAgainWhenAnotherWriterComesBetween) {
  Serve();
  Apply(Channels(1));
  const std::string path = kApi + ("channels/" + IdOf("channel c0"));
  Write("in.yaml", Doc("Channel", "c0", "spec: {by: me}"));
  std::atomic<int> patches = 0;
  const Relay relay(url, [&](Relay::Exchange& exchange) {
    if (exchange.IsWrite("PATCH") && ++patches == 1) {
      a().Call({"PATCH", path, R"({"spec":{"by":"another"}})"});
    }
  });
  EXPECT_EQ(Sh("halo apply -f in.yaml --server " + relay.url()), "0 channel/c0 configured\n");
  EXPECT_EQ(patches, 2);
  EXPECT_EQ(a().Get(path).At("/spec/by"), "me");
}

TEST_P(ResourceCommandTest, ApplyGoesOnAfterARefusalAndSkipsWhatDependsOnIt) {
  Serve();
  Write("in.yaml", Doc("Cluster", "prod") + Channels(1) +
                       Doc("NodePool", "workers", "spec: {}, owner_references: {name: prod}"));
  const Relay relay(url, [](Relay::Exchange& exchange) {
    if (const std::size_t at = exchange.request.find("\"prod\"");
        at != std::string::npos && exchange.IsWrite("POST")) {
      exchange.request[at + 1] = 'P';
    }
  });
  EXPECT_THAT(Sh("halo apply -f in.yaml --server " + relay.url()),
              AllOf(StartsWith("1 channel/c0 created\nerror: in.yaml:1: cluster/prod: the server "
                               "answered 400: name must"),
                    HasSubstr("in.yaml:3: nodepool/prod/workers: it needs cluster/prod"),
                    HasSubstr("1 of 3 resources were applied")));
}

TEST_P(ResourceCommandTest, DeleteHitsNothingByAccident) {
  Serve();
  Apply(Doc("Cluster", "prod-eu", "spec: {}, labels: {env: prod}") +
        Doc("NodePool", "workers", "spec: {}, owner_references: {name: prod-eu}"));
  const std::string id = IdOf("cluster prod");
  EXPECT_THAT(Sh("halo delete cluster prod"),
              AllOf(StartsWith("1 error: there is no cluster \"prod\""), HasSubstr("prod-eu")));
  for (const std::string& arguments : std::vector<std::string>{
           "cluster", "cluster ''", "cluster prod-eu other", "cluster " + id.substr(0, 7),
           "cluster -l ''", "cluster --search ''", "cluster 'prod%'", "nodepool prod/workers",
           "nodepool workers --owner ''", "cluster prod-eu --force", "cluster prod-eu -l env"}) {
    EXPECT_THAT(Sh("halo delete " + arguments), testing::ContainsRegex("^[12] error")) << arguments;
  }
  EXPECT_EQ(Sh("halo delete cluster prod --ignore-not-found"), "0 ");
  EXPECT_EQ(Json("get cluster prod-eu").At("/generation"), "1");
  EXPECT_EQ(Sh("halo delete nodepool/prod-eu/workers"), "0 nodepool/prod-eu/workers deleted\n");
  EXPECT_EQ(Sh("halo delete clusters -l env=prod"), "0 cluster/prod-eu is being deleted\n");

  Apply(Doc("Cluster", "prod-eu"));
  EXPECT_THAT(Sh("halo delete cluster prod-eu --force --reason stuck"),
              AllOf(HasSubstr("is ambiguous"), HasSubstr(id + "  being deleted")));
  EXPECT_THAT(Sh("halo delete -f in.yaml --force --reason stuck"),
              AllOf(HasSubstr("is ambiguous"), HasSubstr(id + "  being deleted")));
  EXPECT_EQ(Sh("halo delete cluster " + id.substr(0, 30) + " --force --reason stuck 2>note"),
            "0 cluster/prod-eu force-deleted\n");
  EXPECT_THAT(Sh("halo history cluster " + id), HasSubstr("forced: stuck"));
}

}  // namespace
}  // namespace resource_cli
