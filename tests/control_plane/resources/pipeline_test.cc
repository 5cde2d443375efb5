// These tests check what `halo` does in a pipeline: dry runs, pruning and delayed deletions.

#include <atomic>
#include <utility>

#include "api/common/quoting.h"
#include "tests/control_plane/resources/fixture.h"
#include "tests/control_plane/resources/relay.h"

namespace resource_cli {
namespace {

using testing::ContainsRegex;

constexpr char kPrune[] = "halo apply -f in.yaml --prune -l repo=a";

std::string Managed(const char* kind, const char* name, const std::string& more = "") {
  return Doc(kind, name, "spec: {}, labels: {repo: a}, " + more);
}

std::string Under(const std::string& owner) {
  return "owner_references: {name: " + owner + "}";
}

class PipelineCommandTest : public ResourceCommandTest {
 protected:
  void SetUp() override {
    ResourceCommandTest::SetUp();
    Serve();
  }

  void Define(const std::string& of_database, const std::string& of_login = "") {
    Write("kinds.yaml", "- {kind: Database, plural: databases, " + of_database +
                            "}\n- {kind: Login, plural: logins, parent_kind: Database, "
                            "on_parent_delete: cascade, " +
                            of_login + "}");
    ASSERT_THAT(Sh("halo kinds apply -f kinds.yaml --yes"), StartsWith("0 "));
  }
  std::string Prune(const std::string& documents, const std::string& options = "") {
    Write("in.yaml", documents);
    return Sh(kPrune + options);
  }
  // Runs the command that `said` ends with.
  std::string TakeBack(const std::string& said) {
    const std::size_t start = said.rfind("halo ");
    return Sh(said.substr(start, said.find('\n', start) - start) + " --yes");
  }
  void Become(const std::string& role) {
    token = Sh("halo tokens create ci --role " + role).substr(2, 89);
  }
  std::string Total() { return a().Get(kApi + std::string("resources")).At("/total"); }
};
ON_STORES(PipelineCommandTest, "Files");

TEST_P(PipelineCommandTest, PruneDeletesInOrderAndPrintsItsUndo) {
  Become("editor");
  Apply(Managed("Cluster", "prod") + Managed("NodePool", "p", Under("prod")) +
        Managed("Machine", "m", Under("p")) +
        Managed("Channel", "old", "references: {pool: [{name: p}]}") +
        Managed("Channel", "kept", "references: {next: [{name: old}]}") + Doc("Channel", "other"));
  Sh("cp in.yaml before.yaml");
  const std::string lines =
      "machine/prod/p/m $\nchannel/old $\ncluster/prod $\nnodepool/prod/p $\n";
  const auto all = [&lines](const char* result) { return api::Substitute(lines, {{"$", result}}); };
  EXPECT_EQ(Prune(Managed("Channel", "kept"), " --dry-run"),
            "0 channel/kept configured (dry run)\n" + all("pruned (dry run)"));
  EXPECT_THAT(Sh("halo diff -f in.yaml --prune -l repo=a"),
              AllOf(StartsWith("1 "), HasSubstr(all("would be pruned"))));
  const std::string said = Sh(kPrune);
  ASSERT_THAT(said,
              StartsWith("0 channel/kept configured\n" + all("pruned") + "to take this back"));
  EXPECT_EQ(Sh(kPrune), "0 channel/kept unchanged\n");
  Apply(Managed("Channel", "later"));
  EXPECT_THAT(TakeBack(said), StartsWith("0 "));
  EXPECT_EQ(Sh("halo diff -f before.yaml --prune -l repo=a"), "1 channel/later would be pruned\n");
  EXPECT_THAT(TakeBack(Sh("halo apply -f before.yaml --prune -l repo=a")),
              HasSubstr("1 resource was taken back"));
}

TEST_P(PipelineCommandTest, TheAdviceAboutANamesakeWorksWithADelay) {
  Define("deletion_delay: 1h, required_adapters: [dns]");
  Apply(Doc("Database", "main"));
  Sh("halo delete database main --now");
  const std::string said = Sh("halo apply -f in.yaml");
  ASSERT_THAT(said, HasSubstr("delete the second with --now"));
  Sh("halo delete database main --now");
  EXPECT_THAT(TakeBack(said), HasSubstr("database/main restored"));
}

TEST_P(PipelineCommandTest, PruneWarnsOfADocumentOutsideTheSelector) {
  EXPECT_THAT(Prune(Managed("Channel", "a") + Doc("Channel", "b")),
              AllOf(StartsWith("0 "), HasSubstr("warning: channel/b does not match"),
                    Not(HasSubstr("warning: channel/a"))));
}

TEST_P(PipelineCommandTest, PruneRefusesDoubtfulInput) {
  Apply(Managed("Channel", "a") + Managed("Channel", "b"));
  for (const std::string options :
       {"--prune", "-l repo=a", "--prune -l ''", "--prune -l repo!=b"}) {
    EXPECT_THAT(Sh("halo apply -f in.yaml " + options), StartsWith("2 error")) << options;
  }
  for (const std::string& input : std::vector<std::string>{"", "[]", Doc("Channel", "c")}) {
    EXPECT_THAT(Prune(input), ContainsRegex("^1 error.* no resources")) << input;
  }
  Write("all/deep/b.yaml", Managed("Channel", "b"));
  Write("none/README", "");
  Write("blank.yaml", "\n");
  Write("null.yaml", "# Nothing.\n---\nnull\n");
  Write("page.json", R"({"items": [], "total": 1})");
  Write("page.yaml", "items: []\ntotal: 1\n");
  Write("linked/list.yaml", "[]");
  Sh("cp -r linked hollow; mkdir hollow/deep; ln -s ../all linked/deep");
  for (const std::string path :
       {"all", "none", "blank.yaml", "null.yaml", "page.json", "page.yaml"}) {
    EXPECT_THAT(Prune(Managed("Channel", "a"), " -f " + path), StartsWith("1 error: " + path));
  }
  for (const std::string path : {"linked", "hollow"}) {
    EXPECT_THAT(Sh(kPrune + (" -R -f " + path)), StartsWith("1 error: " + path + "/deep"));
  }
  EXPECT_THAT(Prune(Managed("Channel", "a"), " -R -f all -f linked/list.yaml"), StartsWith("0 "));
  EXPECT_EQ(Total(), "2");
}

TEST_P(PipelineCommandTest, PruneReachesNothingThatStays) {
  const std::string fresh = Managed("Channel", "new");
  const std::string prod = Managed("Cluster", "prod");
  Apply(prod + Doc("NodePool", "p", "spec: {}, " + Under("prod")) + Managed("Channel", "a") +
        Doc("Channel", "b", "spec: {}, references: {next: [{name: a}]}"));
  EXPECT_THAT(Prune(fresh + Managed("NodePool", "q", Under("prod"))),
              HasSubstr("it needs cluster/prod, which --prune"));
  EXPECT_THAT(Prune(fresh + prod), HasSubstr("cannot prune channel/a: channel/b refers to it"));
  EXPECT_THAT(Prune(fresh + Managed("Channel", "a")), HasSubstr("it owns nodepool/p"));
  Apply(Managed("Channel", "a", "references: {next: [{name: b}]}") +
        Managed("Channel", "b", "references: {next: [{name: a}]}"));
  EXPECT_THAT(Prune(fresh + prod), HasSubstr("a circle of references"));
  Become("editor --kind Cluster");
  EXPECT_THAT(Prune(Managed("Cluster", "new")), HasSubstr("it may own nodepools"));
  EXPECT_EQ(Total(), "4");
}

TEST_P(PipelineCommandTest, APauseStopsPruneAndDeleteBeforeTheirFirstWrite) {
  const std::string fresh = Managed("Channel", "new");
  Apply(Managed("Channel", "a") + Managed("Channel", "b"));
  Sh("halo pause channel b");
  const std::string refusal = "error: channel/b is paused and cannot be deleted; run `halo resume`";
  EXPECT_THAT(Prune(fresh, " --dry-run"), StartsWith("1 " + refusal));
  EXPECT_THAT(Sh("halo diff -f in.yaml --prune -l repo=a"), StartsWith("2 " + refusal));
  EXPECT_THAT(Prune(fresh), StartsWith("1 " + refusal));
  EXPECT_THAT(Sh("halo delete channel a b"), StartsWith("1 " + refusal));
  EXPECT_EQ(Names("channels"), "a b ");

  Apply(Doc("Cluster", "test") + Doc("Cluster", "prod") +
        Doc("NodePool", "p", "spec: {}, " + Under("prod")));
  Sh("halo pause nodepool prod/p");
  EXPECT_THAT(Sh("halo delete cluster test prod"),
              ContainsRegex("^1 error: nodepool/.*p below cluster/prod is paused"));
  Sh("halo resume channel b");
  EXPECT_THAT(Prune(fresh), StartsWith("0 "));
}

TEST_P(PipelineCommandTest, PruneStopsAfterAFailureOrAnotherWriter) {
  Apply(Managed("Channel", "old"));
  const std::string path = kApi + ("channels/" + IdOf("channel old"));
  int writes = 0;
  const Relay relay(url, [&](Relay::Exchange& exchange) {
    if (exchange.IsWrite("POST") && ++writes == 1) {
      exchange.answer = "HTTP/1.1 400 Bad\r\nConnection: close\r\n\r\n";
    } else if (exchange.IsWrite("POST")) {
      a().Call({"PATCH", path, R"({"labels":{"repo":"b"}})"});
    }
  });
  url = relay.url();
  EXPECT_THAT(Prune(Managed("Channel", "new")), StartsWith("1 error"));
  EXPECT_THAT(Sh(kPrune), ContainsRegex("^1 .*halo undo.*channel/old: it was changed meanwhile"));
  EXPECT_EQ(Total(), "2");
}

TEST_P(PipelineCommandTest, AnInvalidSpecChangesNothing) {
  const std::string schema = "schema: {type: object, properties: {size: {maximum: 9}}}";
  Define(schema, schema);
  Apply(Doc("Database", "old"));
  const std::string big = "spec: {size: 10}, ";
  Write("in.yaml", Doc("Database", "good") + Doc("Database", "old", big) +
                       Doc("Database", "new", big) + Doc("Login", "app", big + Under("good")));
  const std::string errors = "error: in.yaml:2.* most 9.*in.yaml:3.* most 9.*in.yaml:4.* most 9";
  EXPECT_THAT(Sh("halo apply -f in.yaml --dry-run"), ContainsRegex("^1 " + errors));
  EXPECT_THAT(Sh("halo apply -f in.yaml"), ContainsRegex("^1 " + errors));
  EXPECT_THAT(Sh("halo diff -f in.yaml"), ContainsRegex("^2 " + errors));
  EXPECT_EQ(Total(), "1");
  Become("viewer");
  EXPECT_THAT(Sh("halo diff -f in.yaml"), ContainsRegex("^2 " + errors));
}

TEST_P(PipelineCommandTest, DiffPrintsTheDifferencesThroughAGatewayThatRefusesWrites) {
  Define("schema: {type: object, properties: {size: {maximum: 9}}}");
  Apply(Doc("Database", "old"));
  Write("in.yaml", Doc("Database", "old", "spec: {size: 2}") + Doc("Database", "new"));
  Write("big.yaml", Doc("Database", "old", "spec: {size: 10}"));
  const std::string differences = Sh("halo diff -f in.yaml");
  ASSERT_THAT(differences, StartsWith("1 database/"));
  std::atomic<int> status = 0;
  const Relay gateway(url, [&status](Relay::Exchange& exchange) {
    if (!exchange.request.starts_with("GET")) {
      exchange.answer = "HTTP/1.1 " + std::to_string(status) + " No\r\nConnection: close\r\n\r\n";
    }
  });
  url = gateway.url();
  for (const int refusal : {405, 400, 404, 409, 501, 302}) {
    status = refusal;
    EXPECT_THAT(Sh("halo diff -f in.yaml"), StartsWith(differences + "warning: the server has not"))
        << refusal;
  }
  EXPECT_THAT(Sh("halo diff -f big.yaml"), ContainsRegex("^2 .*at most 9"));
  EXPECT_THAT(Sh("halo apply -f in.yaml --dry-run"), StartsWith("1 error"));
  status = 403;
  EXPECT_EQ(Sh("halo diff -f in.yaml"), differences);
}

TEST_P(PipelineCommandTest, AnInvalidSpecThatLacksOnlyNewDefaultsIsUnchanged) {
  Define("");
  Apply(Doc("Database", "old", "spec: {size: 10}"));
  Define(
      "schema: {properties: {size: {x-kubernetes-validations: [{rule: self > oldSelf}]}, "
      "tier: {default: a}}}");
  EXPECT_EQ(Apply(Doc("Database", "old", "spec: {size: 10, tier: a}")),
            "0 database/old unchanged\n");
  EXPECT_EQ(Sh("halo diff -f in.yaml; HALO_TOKEN= halo diff -f in.yaml"), "0 ");
}

TEST_P(PipelineCommandTest, ASpecWithAnOutdatedValueGetsNewDefaultsAndOtherChanges) {
  Define("");
  Apply(Doc("Database", "old", "spec: {size: 10}"));
  Define("schema: {type: object, properties: {size: {maximum: 9}, tier: {default: a}}}");
  EXPECT_EQ(Apply(Doc("Database", "old", "spec: {size: 10, tier: a}")),
            "0 database/old configured\n");
  Write("in.yaml", Doc("Database", "old", "spec: {size: 10, tier: b}"));
  EXPECT_THAT(Sh("HALO_TOKEN=$(halo tokens create ci --role viewer) halo diff -f in.yaml"),
              AllOf(HasSubstr("spec.tier"), Not(HasSubstr("at most"))));
  EXPECT_EQ(Sh("halo apply -f in.yaml"), "0 database/old configured\n");
}

// Answers the requests for both OpenAPI documents in the server's place, and counts the writes.
Relay::Hook DescribingServerAs(const char* status, const std::string& document,
                               std::atomic<int>& writes) {
  return [status, document, &writes](Relay::Exchange& exchange) {
    if (!exchange.request.starts_with("GET")) {
      ++writes;
    } else if (exchange.request.find("/openapi") != std::string::npos) {
      exchange.answer =
          std::string("HTTP/1.1 ") + status + "\r\nConnection: close\r\n\r\n" + document;
    }
  };
}

std::string DocumentOfVersion(const std::string& version) {
  return R"({"components":{"parameters":{"DryRun":{}}},"info":{"version":")" + version + "\"}}";
}

TEST_P(PipelineCommandTest, AnOldServerGetsNoWriteExceptKillsAndRevocations) {
  Write("in.yaml", Doc("Channel", "a"));
  // All releases before 0.5.0 have the version 0.1.0.
  for (const char* version : {"0.1.0", "0.6.0"}) {
    std::atomic<int> writes = 0;
    const Relay relay(url, DescribingServerAs("200 OK", DocumentOfVersion(version), writes));
    const std::string old = "export HALO_SERVER=" + relay.url() + "; ";
    for (const char* command :
         {"halo apply -f in.yaml --dry-run", "halo tokens create ci --role viewer --kind Channel",
          "echo '{kind: Note, plural: notes}' | halo kinds apply -f -",
          "halo users erase bob@example.com --reason r --dry-run"}) {
      EXPECT_THAT(Sh(old + command), ContainsRegex("^1 error: .*upgrade the server first"));
    }
    EXPECT_EQ(writes, 0);
    EXPECT_THAT(Sh(old + "halo kill canary --kind toggle --reason r"), StartsWith("0 "));
    EXPECT_THAT(Sh(old + "halo users revoke-sessions bob@example.com"),
                HasSubstr("Halo knows no user"))
        << "Only an accepted revocation gets this far.";
  }
}

TEST_P(PipelineCommandTest, AServerIsTooOldOnlyIfItSaysSo) {
  const std::string create = "halo tokens create ci --role viewer --server ";
  std::atomic<int> writes = 0;
  for (const char* version : {"0.7.0", "0.10.0", "1.0.0"}) {
    const Relay relay(url, DescribingServerAs("200 OK", DocumentOfVersion(version), writes));
    EXPECT_THAT(Sh(create + relay.url()), StartsWith("0 "));
  }
  const Relay gateway(url, DescribingServerAs("403 Forbidden", "", writes));
  EXPECT_THAT(Sh(create + gateway.url()), StartsWith("0 "));
}

TEST_P(PipelineCommandTest, AnotherProgramWithTheSameRoutesGetsNoDryRun) {
  const std::string document =
      api::Substitute(a().Get(kApi + std::string("openapi")).body, {{"DryRun", "Other"}});
  std::atomic<int> writes = 0;
  const Relay relay(url, DescribingServerAs("200 OK", document, writes));
  Write("in.yaml", Doc("Channel", "a"));
  EXPECT_THAT(Sh("halo apply -f in.yaml --dry-run --server " + relay.url()),
              HasSubstr("does not serve Halo's resource API"));
  EXPECT_EQ(writes, 0);
}

TEST_P(PipelineCommandTest, AStaleExportIsRefusedWithTheChangeThatItWouldOverwrite) {
  Apply(Doc("Channel", "a", "spec: {size: 3}, labels: {env: test}"));
  const std::string edit = "halo get channel a -o yaml | sed 's/env:/stage:/' > mine.yaml";
  Sh(edit);
  Apply(Doc("Channel", "a", "spec: {size: 5}, labels: {env: test}"));
  const std::string change = "generation 1\n  alice@example.com at .*: spec.size: 3 -> 5\n";
  EXPECT_THAT(Sh("halo apply -f mine.yaml"),
              ContainsRegex("^1 error.*" + change + ".*delete `generation`"));
  EXPECT_EQ(Json("get channel a").At("/spec/size"), "5");
  EXPECT_EQ(Sh("sed /^generation/d mine.yaml | halo apply -f -"), "0 channel/a configured\n");

  Sh("halo apply -f in.yaml; " + edit);
  const std::string path = kApi + ("channels/" + IdOf("channel a"));
  const Relay relay(url, [&](Relay::Exchange& exchange) {
    if (exchange.IsWrite("PATCH")) {
      a().Call({"PATCH", path, R"({"spec":{"size":7}})"});
    }
  });
  EXPECT_THAT(Sh("halo apply -f mine.yaml --server " + relay.url()),
              ContainsRegex("^1 error.*5 -> 7"));
  EXPECT_EQ(Sh(edit + "; halo apply -f mine.yaml"), "0 channel/a configured\n");
}

TEST_P(PipelineCommandTest, AnExportCreatesOnlyWhatThisServerHasNotDeleted) {
  Apply(Doc("Channel", "a"));
  Sh("halo get channel a -o yaml > mine.yaml; halo delete channel a");
  EXPECT_THAT(Sh("halo apply -f mine.yaml"), ContainsRegex("^1 error.*no longer exists"));
  const std::string copy = "sed 's/^id:.*/id: 00000000-0000-7000-8000-000000000001/' mine.yaml";
  EXPECT_EQ(Sh(copy + " | halo apply -f -"), "0 channel/a created\n");
  EXPECT_EQ(Sh(copy + " | halo apply -f -"), "0 channel/a unchanged\n");
  Apply(Doc("Channel", "a", "spec: {size: 1}"));
  EXPECT_THAT(Sh("halo apply -f mine.yaml"), ContainsRegex("^1 error.*another resource"));
}

TEST_P(PipelineCommandTest, TextMasksSecrets) {
  Apply(Doc("Channel", "a", "spec: {pullSecret: {x: hush1}, users: []}"));
  Sh("cp in.yaml old.yaml");
  Apply(Doc("Channel", "a", "spec: {pullSecret: {x: hush2}, users: [{id: bob, password: hush3}]}"));
  const std::string tx = Json("history channel a").At("/items/0/tx");
  for (const std::string& command : std::vector<std::string>{
           "halo diff -f old.yaml", "halo history channel a", "halo revert channel a --dry-run",
           "halo undo --dry-run --actor alice@example.com --since " + tx}) {
    EXPECT_THAT(Sh(command), AllOf(HasSubstr("***"), HasSubstr("bob"), Not(HasSubstr("hush"))));
    EXPECT_THAT(Sh(command + " --show-secrets"), HasSubstr("hush1"));
  }

  Apply(
      Doc("Channel", "a", "spec: {env: [{name: DB_PASSWORD, value: hush}], url: 'pg://u:hush@h'}"));
  EXPECT_THAT(Sh("halo diff -f old.yaml"), AllOf(HasSubstr("DB_PASS"), Not(HasSubstr("hush"))));
  EXPECT_THAT(
      Sh("sed s/hush/hush2/g in.yaml | halo diff -f -"),
      AllOf(HasSubstr("+ spec.env[0].value"), HasSubstr("pg://u:***@h"), Not(HasSubstr("hush"))));
}

TEST_P(PipelineCommandTest, AWrongChangeAndDeletionCanBeTakenBack) {
  Apply(Doc("Cluster", "prod", "spec: {size: 1}"));
  Apply(Doc("Cluster", "prod", "spec: {size: 2}"));
  Sh("halo delete cluster prod");
  const std::string said = Sh("halo apply -f in.yaml");
  ASSERT_THAT(said, ContainsRegex("^0 cluster/prod created\nwarning.*being deleted.*halo restore"));
  Sh("halo delete cluster prod");
  EXPECT_THAT(TakeBack(said), HasSubstr("cluster/prod restored"));
  EXPECT_THAT(Sh("halo revert cluster prod --yes"), HasSubstr("+ spec.size: 1\n"));
}

TEST_P(PipelineCommandTest, ANameThatExistedIsNoPrefix) {
  Apply(Doc("Channel", "prod") + Doc("Channel", "prod-eu"));
  Sh("halo delete channel prod");
  EXPECT_EQ(Sh("halo wait channel prod --for Ready --timeout 0"),
            "1 error: there is no channel \"prod\"; it was deleted\n");
  EXPECT_THAT(Sh("halo history channel prod"), HasSubstr("remove"));
  EXPECT_EQ(Sh("halo get channel pro >/dev/null"), "0 the prefix \"pro\" means channel/prod-eu\n");
}

TEST_P(PipelineCommandTest, WaitAndGetShowWhatAdaptersReport) {
  Apply(Doc("Cluster", "prod"));
  a().Post(kApi + ("clusters/" + IdOf("cluster prod")) + "/statuses", R"({
      "adapter": "dns", "observed_generation": 1, "data": {"host": "db.example", "token": "hush"},
      "conditions": [{"type": "Applied", "status": "True"}, {"type": "Health", "status": "True"},
                     {"type": "Available", "status": "False", "message":
            "quota exceeded at pg://u:hush@h, which has room for no more than ten zones"}]})");
  for (const std::string goal : {"Reconciled", "Ready"}) {
    EXPECT_THAT(Sh("halo wait cluster prod --timeout 0 --for " + goal),
                AllOf(ContainsRegex("^1 .*dns.*quota exceeded"), Not(HasSubstr("hush"))));
  }
  EXPECT_THAT(Sh("halo wait cluster prod --timeout 0 --for Ready --show-secrets"),
              HasSubstr("hush"));
  EXPECT_THAT(Sh("halo get clusters --reports"),
              AllOf(ContainsRegex("prod +dns +1 +False +quota exceeded .*db.example"),
                    Not(HasSubstr("zones")), Not(HasSubstr("hush"))));
  EXPECT_EQ(Json("get cluster prod --reports").At("/status/reports/0/data/token"), "hush");
}

TEST_P(PipelineCommandTest, WaitOutlastsASilentWatch) {
  Apply(Doc("Cluster", "prod"));
  const std::string id = IdOf("cluster prod");
  std::atomic<int> watches = 0;
  const Relay relay(url, [&](Relay::Exchange& exchange) {
    if (!exchange.request.starts_with("GET /api/v1/watch")) {
      return;
    }
    if (++watches == 2) {
      Report(id, 1);
    } else {
      exchange.request = "G";  // The server waits for the rest, and says nothing.
    }
  });
  EXPECT_THAT(Sh("halo wait cluster prod --for Reconciled --timeout 9s --server " + relay.url()),
              StartsWith("0 cluster/prod condition met\n"));
}

TEST_P(PipelineCommandTest, WaitLooksOnceMoreAtItsTimeout) {
  Apply(Doc("Cluster", "prod"));
  const std::string id = IdOf("cluster prod");
  std::atomic<bool> has_watched = false;
  const Relay relay(url, [&](Relay::Exchange& exchange) {
    if (exchange.request.starts_with("GET /api/v1/watch")) {
      has_watched = true;
      Report(id, 1);
      exchange.request = "G";
    }
  });
  // On a busy machine the time may be over before the watch begins.
  std::string said;
  for (int millis = 500; !has_watched && millis < 30'000; millis *= 2) {
    said = Sh("halo wait cluster prod --for Reconciled --server " + relay.url() + " --timeout " +
              std::to_string(millis) + "ms");
  }
  EXPECT_THAT(said, StartsWith("0 cluster/prod condition met\n"));
}

TEST_P(PipelineCommandTest, ADelayedDeletionIsShownAndTakenBack) {
  Define("deletion_delay: 1h");
  EXPECT_THAT(Sh("halo kinds get Database"), ContainsRegex("deletion delay +1h"));
  Apply(Doc("Database", "a"));
  EXPECT_EQ(Sh("halo delete database a --now"), "0 database/a deleted\n");
  Apply(Doc("Database", "a") + Doc("Login", "app", "spec: {}, " + Under("a")));
  const std::string said = Sh("halo delete database a");
  ASSERT_THAT(said, StartsWith("0 database/a scheduled; its deletion waits until 20"));
  EXPECT_THAT(Sh("halo get databases"), ContainsRegex("DELETION\na +waiting +1 .*Z\n"));
  EXPECT_THAT(Sh("halo restore databases"), ContainsRegex("a +waiting .*a +removed"));
  EXPECT_THAT(Sh("halo wait database a --for delete --timeout 0"), HasSubstr("waits until"));
  EXPECT_THAT(Sh("halo restore database a --dry-run"),
              StartsWith("0 database/a would be restored"));
  EXPECT_THAT(Sh("halo diff -f in.yaml"), StartsWith("1 database/a would be restored\n- delete_"));
  EXPECT_THAT(TakeBack(said), AllOf(HasSubstr("database/a restored"), Not(HasSubstr("torn"))));
  EXPECT_THAT(Sh("halo history database a"), ContainsRegex("cancelled.*scheduled"));

  EXPECT_THAT(Sh("halo delete -f in.yaml"), ContainsRegex("^0 login/a/app scheduled.*/a sched"));
  const std::string orphan = Apply(Doc("Login", "app", "spec: {}, " + Under("a")));
  ASSERT_THAT(orphan, ContainsRegex("^1 error.*it needs database/a.*halo restore"));
  TakeBack(orphan);
  EXPECT_EQ(Sh("halo apply -f in.yaml"), "0 login/a/app unchanged\n");

  EXPECT_THAT(Sh("halo delete database a -o json"), HasSubstr("\"delete_after\":\"20"));
  EXPECT_EQ(Sh("halo get database a -o yaml | halo apply -f -"), "0 database/a restored\n");
  Sh("halo delete database a");
  EXPECT_THAT(Apply(Doc("Login", "new", "spec: {}, " + Under("a")) +
                    Doc("Database", "a", "spec: {size: 2}")),
              AllOf(StartsWith("0 "), HasSubstr("database/a restored and configured\n")));
  EXPECT_EQ(Sh("halo delete database a --force --reason r"), "0 database/a deleted\n");
}

TEST_P(PipelineCommandTest, RestoreFailsForAChildThatGoesWithItsOwner) {
  Define("deletion_delay: 1h");
  Apply(Doc("Database", "a") + Doc("Login", "app", "spec: {}, " + Under("a")));
  const std::string restore = "halo restore login " + IdOf("login app") + " -y";
  const std::string without_owners =
      "HALO_TOKEN=" + Sh("halo tokens create ci --role editor --kind Login").substr(2, 89) + " " +
      restore;
  Sh("halo delete database a");
  EXPECT_THAT(Sh(without_owners), ContainsRegex("^1 error.*waits for the deletion of Database"));
  const std::string said = Sh(restore);
  ASSERT_THAT(said, ContainsRegex("^1 error: login/a/app belongs to database/a.*halo restore"));
  EXPECT_THAT(TakeBack(said), HasSubstr("database/a restored"));
  EXPECT_EQ(Sh(restore), "0 login/a/app is not deleted\n");
  EXPECT_THAT(Sh(without_owners), ContainsRegex("^0 .*is not deleted"));
}

TEST_P(PipelineCommandTest, ApplyFailsIfAnyOwnerAboveWaits) {
  Define("deletion_delay: 1h");
  Write("more.yaml", "{kind: Key, plural: keys, parent_kind: Login, on_parent_delete: cascade}");
  ASSERT_THAT(Sh("halo kinds apply -f more.yaml"), StartsWith("0 "));
  Apply(Doc("Database", "a") + Doc("Login", "app", "spec: {}, " + Under("a")));
  const std::string key =
      Doc("Key", "k", "spec: {}, owner_references: {id: " + IdOf("login app") + "}");
  Apply(key);
  const std::string admin = token;
  const std::string id = IdOf("database a");
  // The second caller cannot read the login between the two.
  for (const std::string role : {"editor", "editor --kind Key --kind Database"}) {
    SCOPED_TRACE(role);
    token = admin;
    Become(role);
    Sh("halo delete database a");
    EXPECT_THAT(Apply(key), AllOf(StartsWith("1 error"), HasSubstr(id)));
    EXPECT_THAT(Sh("halo diff -f in.yaml"), StartsWith("2 error"));
    EXPECT_THAT(Apply(key + Doc("Database", "a")), ContainsRegex("^0 .*database/a restored"));
    EXPECT_THAT(Apply(key), ContainsRegex("^0 .*k unchanged"));
  }
}

TEST_P(PipelineCommandTest, EmptyUndoPrintsTheReleasedHint) {
  Apply(Doc("Channel", "a"));
  EXPECT_EQ(Sh("halo undo --actor nobody --since 1 --dry-run"),
            "0 nothing to undo; --actor takes the whole name, as `halo history` shows it\n");
}

TEST_P(PipelineCommandTest, UndoOfAPatchSaysThatTheDeletionStays) {
  Define("deletion_delay: 1h");
  Apply(Doc("Database", "a"));
  Sh("halo delete database a");
  // After the patch, the newest history item could be a postponement of the deletion.
  const auto before_patch = std::stoull(Json("history database a").At("/items/0/tx"));
  const plane::Answer patched = a().Call({"PATCH", kApi + ("databases/" + IdOf("database a")),
                                          R"({"spec":{"size":2}})", plane::As(plane::kAlice)});
  EXPECT_THAT(Sh("halo undo -y --reason r --actor " + patched.At("/updated_by") + " --since " +
                 std::to_string(before_patch + 1)),
              ContainsRegex("^0 .*would be reverted\n  it will still be deleted"));
  EXPECT_THAT(Sh("halo get databases"), HasSubstr("waiting"));
}

TEST_P(PipelineCommandTest, UndoOfAPatchAndADeletionSaysThatTheDeletionEnds) {
  Define("deletion_delay: 1h");
  Apply(Doc("Database", "a"));
  Apply(Doc("Database", "a", "spec: {size: 2}"));
  const std::string undo = "halo undo -y --reason r --actor " +
                           Json("get database a").At("/updated_by") + " --since " +
                           Json("history database a").At("/items/0/tx");
  Sh("halo delete database a");
  EXPECT_THAT(Sh(undo), ContainsRegex("^0 .*would be reverted\n  its deletion would be cancelled"));
  EXPECT_THAT(Sh("halo get databases"), Not(HasSubstr("waiting")));
}

TEST_P(PipelineCommandTest, RestoreOfAScheduledChildNamesItsWaitingOwner) {
  Define("deletion_delay: 1h", "deletion_delay: 1h");
  Apply(Doc("Database", "a") + Doc("Login", "app", "spec: {}, " + Under("a")));
  Sh("halo delete login app; halo delete database a");
  EXPECT_THAT(Sh("halo restore login app -y"),
              AllOf(StartsWith("0 "), HasSubstr("restore the owner database/a")));
}

TEST_P(PipelineCommandTest, AChildWaitsWithAnOwnerThatHasAReferrer) {
  Define("deletion_delay: 1h, references: [{ref_type: source, target_kind: Database}]");
  Become("editor");
  const std::string copy = Doc("Database", "b", "spec: {}, references: {source: [{name: a}]}");
  Apply(Doc("Database", "a") + Managed("Login", "app", Under("a")) + copy);
  EXPECT_THAT(Sh("halo delete -f in.yaml"), ContainsRegex("^0 .*login/a/app scheduled"));
  EXPECT_EQ(Total(), "3");
  EXPECT_THAT(Apply(copy), HasSubstr("warning: a reference of database/b needs database/a"));
}

TEST_P(PipelineCommandTest, AChildWaitsWithAnOwnerThatAnotherChildRestricts) {
  Define("");
  Write("more.yaml", R"(
- {kind: Lock, plural: locks, parent_kind: Database}
- {kind: Disk, plural: disks, parent_kind: Database, on_parent_delete: cascade, deletion_delay: 1h}
)");
  ASSERT_THAT(Sh("halo kinds apply -f more.yaml"), StartsWith("0 "));
  token.clear();  // This caller cannot read the kinds.
  const std::string tree = Managed("Database", "a") + Managed("Login", "app", Under("a")) +
                           Managed("Lock", "lock", Under("a"));
  Apply(tree + Managed("Disk", "disk", Under("a")));
  EXPECT_THAT(Prune(Managed("Channel", "kept")),
              HasSubstr("login/a/app pruned; its deletion waits"));
  EXPECT_THAT(Apply(tree), HasSubstr("login/a/app unchanged"));
  EXPECT_THAT(Sh("halo delete -f in.yaml"), ContainsRegex("^0 .*login/a/app scheduled"));
  EXPECT_THAT(Apply(tree), HasSubstr("login/a/app unchanged"));
}

TEST_P(PipelineCommandTest, APrunedChildSharesItsOwnersDelay) {
  Define("deletion_delay: 1h");
  Become("editor");
  const std::string kept = Managed("Channel", "kept");
  const std::string login = Managed("Login", "app", Under("a"));
  Apply(kept + Managed("Database", "a") + login);
  EXPECT_THAT(Sh("halo delete database a --now"), HasSubstr("403"));
  for (const std::string& caller : {token, std::string()}) {
    const std::string editor = std::exchange(token, caller);
    const std::string said = Prune(kept);
    token = editor;
    ASSERT_THAT(said, HasSubstr("login/a/app pruned; its deletion waits until"));
    EXPECT_EQ(Prune(kept), "0 channel/kept unchanged\n");
    EXPECT_THAT(Prune(kept + login), ContainsRegex("^1 .*it needs database/a"));
    EXPECT_EQ(Total(), "3");
    EXPECT_THAT(TakeBack(said), AllOf(StartsWith("0 database/a"), Not(HasSubstr("torn"))));
  }
}

}  // namespace
}  // namespace resource_cli
