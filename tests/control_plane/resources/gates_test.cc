// These tests check the commands that stop a pipeline before it does harm, or until it may go on.

#include <utility>

#include "tests/control_plane/resources/fixture.h"
#include "tests/control_plane/resources/relay.h"

namespace resource_cli {
namespace {

class PipelineGateTest : public ResourceCommandTest {
 protected:
  void SetUp() override {
    ResourceCommandTest::SetUp();
    Serve();
  }

  static std::string OfRepo(const std::string& repo, const std::string& name = "main") {
    return Doc("Channel", name, "spec: {}, labels: {repo: " + repo + "}");
  }
  std::string RepoOfMain() { return Json("get channel main").At("/labels/repo"); }
};
ON_STORES(PipelineGateTest, "Files");

TEST_P(PipelineGateTest, PruneTakesAnotherRepositorysResourceOnlyIfItIsTold) {
  Apply(OfRepo("a") + Doc("Channel", "free"));
  Write("b.yaml", OfRepo("b", "free") + OfRepo("b", "first") + OfRepo("b"));
  Write("unlabelled.yaml", OfRepo("b", "first") + Doc("Channel", "main"));
  for (const std::string command : {"apply -f b.yaml", "apply -f b.yaml --dry-run",
                                    "diff -f b.yaml", "apply -f unlabelled.yaml"}) {
    EXPECT_THAT(Sh("halo " + command + " --prune -l repo=b"),
                AllOf(Not(StartsWith("0 ")), HasSubstr("channel/main: it has the label repo=a"),
                      HasSubstr("--take-over")));
  }
  EXPECT_EQ(Names("channels -l repo=b"), "");
  EXPECT_THAT(Sh("halo apply -f b.yaml --prune -l 'repo in (a,b)' --dry-run"), StartsWith("0 "));
  EXPECT_THAT(Sh("halo apply -f b.yaml --take-over"), StartsWith("2 "));
  EXPECT_THAT(Sh("halo apply -f b.yaml --prune -l repo=b --take-over"), StartsWith("0 "));
  EXPECT_EQ(RepoOfMain(), "b");
}

TEST_P(PipelineGateTest, PruneLeavesWhatAnotherRepositoryCreatesMeanwhile) {
  Write("b.yaml", OfRepo("b"));
  bool is_first = true;
  const Relay relay(url, [&](Relay::Exchange& exchange) {
    if (exchange.IsWrite("POST") && std::exchange(is_first, false)) {
      Apply(OfRepo("a"));
    }
  });
  EXPECT_THAT(Sh("halo apply -f b.yaml --prune -l repo=b --server " + relay.url()),
              AllOf(StartsWith("1 "), HasSubstr("it has the label repo=a")));
  EXPECT_EQ(RepoOfMain(), "a");
}

TEST_P(PipelineGateTest, ADryRunOfAKindFailsIfItsSchemaRefusesStoredResources) {
  const auto define = [this](int minimum, const std::string& options) {
    Write("kind.yaml", "{kind: Disk, plural: disks, schema: {properties: {size: {minimum: " +
                           std::to_string(minimum) + "}}}}");
    return Sh("halo kinds apply -f kind.yaml " + options);
  };
  define(1, "");
  Apply(Doc("Disk", "small", "spec: {size: 5}"));
  EXPECT_THAT(define(5, "--dry-run"), StartsWith("0 "));
  for (const char* options : {"--dry-run", "--dry-run -o json --yes"}) {
    EXPECT_THAT(define(6, options),
                AllOf(StartsWith("1 "), HasSubstr("small"),
                      HasSubstr("error: the schema of Disk refuses stored resources")));
  }
  EXPECT_THAT(define(6, ""), StartsWith("0 "));
  EXPECT_EQ(define(6, "--dry-run").substr(0, 21), "0 kind/Disk unchanged");
}

TEST_P(PipelineGateTest, WaitTakesTheFilesOfApply) {
  Write("kind.yaml", "{kind: Zone, plural: zones, required_adapters: [dns]}");
  Sh("halo kinds apply -f kind.yaml");
  Apply(Doc("Cluster", "other"));
  Apply(Doc("Zone", "shop") + Doc("Cluster", "prod"));
  const std::string wait = "halo wait -f in.yaml --for ";
  EXPECT_THAT(Sh(wait + "Reconciled --timeout 0"),
              AllOf(StartsWith("1 error: timed out"), HasSubstr("cluster/prod: Reconciled is"),
                    HasSubstr("zone/shop: Reconciled is"), Not(HasSubstr("other"))));
  Report(IdOf("cluster prod"), 1);
  EXPECT_THAT(Sh(wait + "Reconciled --timeout 0"),
              AllOf(StartsWith("1 cluster/prod condition met\n"), HasSubstr("zone/shop: Recon")));
  const auto waiting = Spawn("exec " + wait + "Reconciled --timeout 2m");
  a().Post(kApi + ("zones/" + IdOf("zone shop")) + "/statuses", R"({
      "adapter": "dns", "observed_generation": 1, "conditions": [
          {"type": "Applied", "status": "True"}, {"type": "Health", "status": "True"},
          {"type": "Available", "status": "True"}]})");
  EXPECT_THAT(Finish(*waiting), AllOf(StartsWith("0 "), HasSubstr("zone/shop condition met"),
                                      HasSubstr("cluster/prod condition met")));

  Write("in.yaml", Doc("Cluster", "absent"));
  EXPECT_THAT(Sh(wait + "Reconciled"), AllOf(StartsWith("1 "), HasSubstr("no cluster/absent")));
  EXPECT_EQ(Sh(wait + "delete"), "0 ");
  EXPECT_THAT(Sh(wait + "delete clusters"), StartsWith("2 error: give either"));
  EXPECT_THAT(Sh("halo wait --for delete"), StartsWith("2 error: give either"));
}

}  // namespace
}  // namespace resource_cli
