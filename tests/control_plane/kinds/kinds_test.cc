// These tests change kinds in the journal while the servers run.

#include <future>

#include "api/admin/kinds/capability.h"
#include "tests/control_plane/kinds/fixture.h"

namespace plane::kind_cases {
namespace {

constexpr char kBackupKind[] = "/api/v1/kinds/Backup";
constexpr char kBackup[] = R"({"kind":"Backup","plural":"backups","parent_kind":"Database"})";
constexpr char kOnlyGrows[] = R"(,"schema":{"type":"object","properties":{
    "engine":{"type":"string","default":"postgres"},
    "size":{"type":"integer","x-kubernetes-validations":[{"rule":"self >= oldSelf"}]}}})";

class KindsTest : public Plane {
 protected:
  void SetUp() override {
    Plane::SetUp();
    // This leaves no connection for wake-ups, so a replica learns of a change through the request.
    if (GetParam() != "Files") {
      flags["database-max-conns"] = "5";
    }
    StartTwo();
  }

  Answer Put(const std::string& more = "", const std::string& query = "") {
    return Send(a(), "PUT", kConfirmedKind + query, Database(more));
  }
  static Answer Resize(const Replica& replica, const std::string& href, int size) {
    return Send(replica, "PATCH", href, absl::StrFormat(R"({"spec":{"size":%d}})", size));
  }
};
ON_STORES(KindsTest, "Files");
class KindsOnReplicasTest : public KindsTest {};
ON_STORES(KindsOnReplicasTest, "Postgres");

TEST_P(KindsOnReplicasTest, EveryReplicaObeysFromTheNextRequestOn) {
  EXPECT_EQ(b().Get(kDatabases).status, 404);
  ASSERT_EQ(Put().status, 201);
  const std::string href = Create(b(), "first").At("/href");
  ASSERT_THAT(href, HasSubstr(kDatabases));
  for (int size = 2; size < 8; ++size) {
    Put(MaxSize(1));
    EXPECT_EQ(Resize(b(), href, size).status, 400);
    Put(MaxSize(size));
    EXPECT_EQ(Resize(b(), href, size).status, 200);
  }
  ASSERT_EQ(Send(a(), "PUT", kBackupKind, kBackup).status, 201);
  EXPECT_THAT(b().Get("/api/hyperfleet/v1/openapi").body, HasSubstr("/backups"));
  EXPECT_EQ(b().Get(href + "/backups").status, 200);
  ASSERT_EQ(Send(a(), "DELETE", kBackupKind).status, 200);
  EXPECT_EQ(b().Post(href + "/backups", R"({"kind":"Backup","name":"b","spec":{}})").status, 404);
  ASSERT_EQ(Send(a(), "PUT", kBackupKind, R"({"kind":"Backup","plural":"backups"})").status, 201);
  EXPECT_EQ(b().Get(href + "/backups").status, 404);
  EXPECT_EQ(b().Get("/api/hyperfleet/v1/backups").status, 200);
}

TEST_P(KindsOnReplicasTest, ARuleComparesWithTheSpecThatThePatchReplaces) {
  ASSERT_EQ(Put(kOnlyGrows).Said(), "201");
  const Answer made = Create(b(), "main", R"({"size":1})");
  EXPECT_EQ(made.At("/spec"), R"({"engine":"postgres","size":1})");
  EXPECT_EQ(Resize(b(), made.At("/href"), 1).At("/generation"), "1");
  for (int size = 10; size < 60; size += 10) {
    ASSERT_EQ(Resize(a(), made.At("/href"), size).status, 200);
    EXPECT_EQ(Resize(b(), "/api/hyperfleet/v1/resources/" + made.At("/id"), size - 1).status, 400);
  }
  EXPECT_EQ(b().Post(made.At("/href") + "/revert", R"({"generation":1})").status, 400);
}

TEST_P(KindsOnReplicasTest, AnOutdatedValuePassesOnlyWhileItIsTheStoredOne) {
  const auto patch = [](const Replica& replica, const std::string& href, int size, int note) {
    return Send(replica, "PATCH", href,
                absl::StrFormat(R"({"spec":{"size":%d,"note":%d}})", size, note))
        .status;
  };
  constexpr int kRounds = 5;
  Put();
  std::vector<std::string> hrefs;
  hrefs.reserve(kRounds);
  for (int i = 0; i < kRounds; ++i) {
    hrefs.push_back(Create(a(), "large-" + std::to_string(i), R"({"size":9})").At("/href"));
  }
  Put(MaxSize(5));
  for (const std::string& href : hrefs) {
    EXPECT_EQ(patch(b(), href, 9, 1), 200);
    EXPECT_EQ(patch(b(), href, 8, 1), 400);
    EXPECT_EQ(patch(a(), href, 5, 1), 200);
    // This replica has last seen the size 9.
    EXPECT_EQ(patch(b(), href, 9, 2), 400);
  }
}

TEST_P(KindsOnReplicasTest, AKindIsTightenedUnderLoadOnThreeReplicas) {
  const Replica c = StartAnother();
  ASSERT_EQ(Put(MaxSize(100)).status, 201);
  std::atomic<int> limit = 100;
  std::atomic<int> accepted = 0;
  const auto write = [&limit, &accepted](const Replica& replica, const std::string& name) {
    std::map<int, int> sizes;  // The keys are transactions.
    const std::string href = Create(replica, name).At("/href");
    for (int round = 0, size = limit; size > 0; ++round, size = limit) {
      EXPECT_EQ(Create(replica, name + std::to_string(round)).status, 201);
      EXPECT_EQ(Resize(replica, href, 0).status, 200);
      EXPECT_EQ(Resize(replica, href, size + 1).status, 400);
      const Answer racing = Resize(replica, href, size);
      EXPECT_THAT(racing.status, testing::AnyOf(200, 400));
      if (racing.status == 200) {
        sizes[std::stoi(racing.Header("x-halo-tx"))] = size;
        ++accepted;
      }
    }
    return sizes;
  };
  std::vector<std::future<std::map<int, int>>> writers;
  for (const Replica* replica : std::vector<const Replica*>{&a(), &b(), &c, &b(), &c}) {
    writers.push_back(std::async(std::launch::async, write, std::cref(*replica),
                                 absl::StrFormat("w%d-x", writers.size())));
  }
  std::map<int, int> limits = {{0, 100}};
  for (int size = 95; size >= 0; size -= 5) {
    // Changes without a pause would overtake every write of the largest size.
    EXPECT_TRUE(Eventually([&, before = accepted.load()] { return accepted > before; }));
    const Answer changed = Put(MaxSize(size));
    EXPECT_EQ(changed.status, 200);
    limits[std::stoi(
        a().Get("/api/v1/streams/kinds/records?limit=1&from=" + std::to_string(limits.size() + 1))
            .At("/records/0/tx"))] = size;
    limit = size;
  }
  for (auto& writer : writers) {
    for (const auto& [tx, size] : writer.get()) {
      // Within one transaction, a write comes before the change of its kind.
      EXPECT_LE(size, std::prev(limits.lower_bound(tx))->second) << "in transaction " << tx;
    }
  }
}

TEST_P(KindsOnReplicasTest, APatchIsNotBlamedWhileItsStoredSpecIsUnreadable) {
  Put();
  const std::string href = Create(a(), "large", R"({"size":9})").At("/href");
  Put(MaxSize(5));
  Must(support::Sql(store->owner_url(),
                    "update halo_journal set checksum = checksum # 1 where stream_id = "
                    "(select stream_id from halo_streams where name = 'resources')"));
  EXPECT_GE(Resize(StartAnother(), href, 9).status, 500);
}

TEST_P(KindsTest, ATighterSchemaLeavesUnchangedSpecsAlone) {
  Put();
  HttpHeaders keyed = support::HaloServer::Admin();
  keyed.emplace_back("Idempotency-Key", "once");
  const std::string href = Create(a(), "large", R"({"size":9})", keyed).At("/href");
  Create(a(), "small", R"({"size":1})");
  const Answer preview = Put(MaxSize(5), "&dryRun=All");
  EXPECT_EQ(preview.At("/refused/total") + preview.At("/refused/items/0/name"), "1large");
  EXPECT_EQ(Put(MaxSize(5)).At("/result"), "changed");
  EXPECT_EQ(Create(a(), "large", R"({"size":9})", keyed).At("/href"), href);
  EXPECT_EQ(Send(a(), "PATCH", href, R"({"spec":{"size":9},"labels":{"a":"b"}})").status, 200);
  Put(MaxSize(5) + R"(,"schema_rules":false)");
  EXPECT_EQ(Resize(a(), href, 9).status, 200);
  EXPECT_EQ(Resize(a(), href, 8).status, 400);
  EXPECT_EQ(a().Post(href + "/revert", R"({"generation":1})").status, 200);
  Send(a(), "DELETE", href);
  EXPECT_EQ(a().Post(href + "/restore").status, 200);

  const auto undo = [this](const std::string& actor) {
    return a().Post("/api/v1/undo", R"({"since":1,"reason":"r","actor":")" + actor + "\"}");
  };
  a().Call({"DELETE", href, "", As(kAlice)});
  EXPECT_EQ(undo(kAlice).At("/changes/0/action"), "restore");
  a().Call({"PATCH", href, R"({"spec":{}})", As(kCarol)});
  a().Call({"DELETE", href, "", As(kCarol)});
  EXPECT_THAT(undo(kCarol).At("/conflicts/0/why"), HasSubstr("spec.size"));
}

TEST_P(KindsTest, RevertAndUndoApplyTodaysDefaults) {
  Put();
  const std::string href = Create(a(), "main").At("/href");
  a().Call({"PATCH", href, R"({"spec":{"size":20}})", As(kAlice)});
  Put(R"(,"schema":{"properties":{"size":{"default":5,
      "x-kubernetes-validations":[{"rule":"self >= oldSelf"}]}}})");
  EXPECT_EQ(a().Post(href + "/revert", R"({"generation":1})").status, 400);
  Put(R"(,"schema":{"required":["size"],"properties":{"size":{"default":5}}})");
  a().Post("/api/v1/undo", absl::StrFormat(R"({"since":1,"reason":"r","actor":"%s"})", kAlice));
  EXPECT_EQ(a().Get(href).At("/spec"), R"({"size":5})");

  // New defaults alone never get a spec refused. It stays as it is if a rule refuses them.
  Put(R"(,"schema":{"x-kubernetes-validations":[{"rule":"self != oldSelf"}],
      "properties":{"size":{"default":5},"a":{"default":1}}})");
  EXPECT_EQ(Send(a(), "PATCH", href, R"({"spec":{},"labels":{"a":"b"}})").At("/spec"),
            R"({"size":5})");
  Put(R"(,"schema":{"required":["zone"],"properties":{"size":{"default":5},"a":{"default":1}}})");
  EXPECT_EQ(Send(a(), "PATCH", href, R"({"spec":{},"labels":{"a":"c"}})").At("/spec"),
            R"({"a":1,"size":5})");
}

TEST_P(KindsTest, TheConditionsOfAResourceShareOneBudget) {
  std::string conditions;
  for (char type = 'A'; type <= 'Z'; ++type) {
    absl::StrAppendFormat(&conditions, R"json(%c{"type":"Rule%c","output":{"status":
        {"expression":"true"}},"when":{"expression":"lists.range(1000).all(n, n >= 0)"}})json",
                          type == 'A' ? '[' : ',', type);
  }
  ASSERT_EQ(Put(R"(,"required_adapters":["one"],"conditions":)" + conditions + "]").status, 201);
  EXPECT_THAT(Create(a(), "main").body,
              testing::AllOf(HasSubstr("RuleA"), testing::Not(HasSubstr("RuleZ"))));
}

TEST_P(KindsTest, ANewAdapterMakesReconciledResourcesWait) {
  Put(R"(,"required_adapters":["one"])");
  ASSERT_EQ(Report(a(), Create(a(), "main").At("/href"), "one"), 201);
  ASSERT_EQ(CountReconciled(a()), "1");
  Put(R"(,"required_adapters":["one","two"],"conditions":[{"type":"Broken",
      "when":{"expression":"1 / 0 == 1"},"output":{"status":{"expression":"'True'"}}}])");
  EXPECT_TRUE(Eventually([&] { return CountReconciled(a()) == "0"; }));
  EXPECT_EQ(Send(a(), "PUT", kKind, a().Get(kKind).body).At("/result"), "unchanged");
  EXPECT_EQ(a().Get("/api/v1/audit?action=kind.update").Count("/entries"), 1);
  EXPECT_THAT(a().Get("/metrics").body, testing::ContainsRegex("rule_failures_total [1-9]"));
}

TEST_P(KindsTest, AKindWithoutAdaptersFinishesItsDeletions) {
  Put(R"(,"required_adapters":["one"])");
  const std::string href = Create(a(), "main").At("/href");
  ASSERT_EQ(Send(a(), "DELETE", href).status, 202);
  ASSERT_EQ(a().Get(href).status, 200);
  Put();
  EXPECT_TRUE(Eventually([&] { return a().Get(href).status == 404; }));
}

TEST_P(KindsTest, ALossIsRefusedUntilItIsConfirmed) {
  const auto put = [this](const std::string& more, const std::string& query = "") {
    return Send(a(), "PUT", kKind + query, Database(more));
  };
  ASSERT_EQ(put(R"(,"required_adapters":["one"],"deletion_delay":"1h")").status, 201);
  const std::string href = Create(a(), "main").At("/href");
  Create(a(), "other");
  ASSERT_EQ(Send(a(), "DELETE", href + "?now=true").status, 202);
  EXPECT_THAT(
      put(MaxSize(5)).Said(),
      testing::AllOf(testing::StartsWith("409 Halo finishes the deletion of 1 resource"),
                     HasSubstr("--yes (confirm=adapters-dropped,delay-shortened,removed)")));
  EXPECT_EQ(put(MaxSize(5), "?confirm=adapters-dropped,delay-shortened").status, 409);
  EXPECT_EQ(put(MaxSize(5), "?dryRun=All").At("/effects/0/needsConfirmation"), "true");
  EXPECT_EQ(a().Get(kKind).At("/deletion_delay"), "1h");
  EXPECT_EQ(a().Get(href).status, 200);
  EXPECT_EQ(put(MaxSize(5), "?confirm=adapters-dropped,delay-shortened,removed").status, 200);
  EXPECT_TRUE(Eventually([&] { return a().Get(href).status == 404; }));
}

TEST_P(KindsTest, EachLossNeedsItsConfirmationAndNothingElseDoes) {
  struct Case {
    std::string before;
    std::string after;
    std::string type;
  };
  const std::string child = R"(,"parent_kind":"Channel")";
  const std::string cascade = child + R"(,"on_parent_delete":"cascade")";
  const auto schema = [](const std::string& size) {
    return R"(,"schema":{"properties":{"size":{)" + size + "}}}";
  };
  const std::string rule = R"("x-kubernetes-validations":[{"rule":"self >= oldSelf"}])";
  const auto expect = [this](const Case& one) {
    ASSERT_LT(Put(one.before).status, 300) << one.before;
    const Answer answer = Send(a(), "PUT", kKind, Database(one.after));
    EXPECT_THAT(answer.Said(), HasSubstr(one.type.empty() ? "200" : "confirm=" + one.type + ")"))
        << one.before << " to " << one.after;
  };
  expect({child, cascade, "cascade"});
  expect({cascade, child, ""});
  Send(a(), "DELETE", kKind);
  for (const Case& one : std::vector<Case>{
           {R"(,"required_adapters":["one"])", "", "adapters-dropped"},
           {"", R"(,"required_adapters":["one"],"deletion_delay":"1h")", ""},
           {R"(,"deletion_delay":"1h")", R"(,"deletion_delay":"1m")", "delay-shortened"},
           {R"(,"verified_reports":true)", "", "verification-dropped"},
           {MaxSize(5), "", "schema-dropped"},
           {MaxSize(5), MaxSize(5) + R"(,"schema_rules":false)", "rules-dropped"},
           {schema(rule), schema(""), "rules-dropped"},
           {schema(R"("format":"password")"), schema(""), "passwords-dropped"},
           {schema(rule), schema(R"("x-kubernetes-validations":[{"rule":"self < 90"}])"),
            "rules-dropped"},
           {schema(rule), schema(rule + R"(,"maximum":5)"), ""},
           {R"(,"schema":{"x-halo-crd-group":"a"})", R"(,"schema":{"x-halo-crd-group":"b"})",
            "other-crd-group"},
           {schema(R"("default":14)"), schema(R"("default":15)"), ""}}) {
    expect(one);
  }
  ASSERT_EQ(Create(a(), "main").At("/spec/size"), "15");
  expect({schema(R"("default":15)"), schema(R"("default":17)"), "default-changed"});
  expect({schema(R"("default":15)"), schema(""), "default-removed"});
}

TEST_P(KindsOnReplicasTest, MergePatchesOfSeveralReplicasLoseNoField) {
  Put(R"(,"schema":{"required":["size"],"properties":{"size":{"maximum":5},
      "backups":{"default":false}}})");
  const std::string href = Create(a(), "main", R"({"size":1,"backups":true})").At("/href");
  HttpHeaders headers = support::HaloServer::Admin();
  headers.emplace_back("Content-Type", "application/merge-patch+json");
  const auto merge = [&](const Replica& replica, const std::string& body) {
    return replica.Call({"PATCH", href, body, headers});
  };
  // The second replica has not seen the resource yet, and later lacks each newest version.
  EXPECT_EQ(merge(b(), R"({"spec":{"size":2}})").At("/spec"), R"({"backups":true,"size":2})");
  for (const std::string key : {"a", "b", "c"}) {
    merge(a(), R"({"labels":{")" + key + R"(1":""}})");
    merge(b(), R"({"labels":{")" + key + R"(2":""}})");
  }
  EXPECT_EQ(a().Get(href).At("/labels"), R"({"a1":"","a2":"","b1":"","b2":"","c1":"","c2":""})");
  EXPECT_THAT(merge(b(), R"({"spec":{"size":9}})").body, HasSubstr("spec.size must be at most 5"));
  EXPECT_EQ(merge(b(), R"({"spec":{"backups":null}})").At("/spec/backups"), "false");
}

TEST_P(KindsTest, ANullKeywordIsLeftOutOfTheDefinition) {
  ASSERT_EQ(Put(R"(,"schema":{"type":"object","anyOf":null})").status, 201);
  EXPECT_EQ(a().Get(kKind).At("/schema"), R"({"type":"object"})");
}

TEST_P(KindsTest, APosixClassNeedsNoRules) {
  Put(R"(,"schema_rules":false,"schema":{"properties":{"a":{"pattern":"^[[:alnum:]]+$"}}})");
  EXPECT_EQ(Create(a(), "good", R"({"a":"abc1"})").status, 201);
  EXPECT_EQ(Create(a(), "bad", R"({"a":"a]"})").status, 400);
}

TEST_P(KindsTest, AFaultyDefinitionChangesNothing) {
  EXPECT_THAT(Send(a(), "PUT", "/api/v1/kinds/cluster", R"({"kind":"cluster","plural":"c"})").body,
              HasSubstr("differs from Cluster only in case"));
  constexpr char kUnknown[] = R"x(,"schema":{"x-kubernetes-validations":[{"rule":"fly(self)"}]})x";
  for (const auto& [more, cause] :
       HttpHeaders{{R"(,"required_adaptors":["a"])", "required_adaptors"},
                   {R"(,"parent_kind":"Nothing")", "Nothing"},
                   {R"(,"spec_schema_name":"DatabaseSpec")", "give it `schema`"},
                   {R"(,"schema":{"type":"text"})", "type"},
                   {kUnknown, "fly"},
                   {std::string(std::size_t{4} << 20, ' '), "1,000 KiB"}}) {
    EXPECT_THAT(Put(more).Said(), testing::AllOf(testing::StartsWith("400"), HasSubstr(cause)));
  }
  EXPECT_EQ(Send(a(), "PUT", kBackupKind, Database()).status, 400);
  EXPECT_EQ(a().Get(kKind).status, 404);
  EXPECT_EQ(Put(kUnknown, "&skipUnsupported=true").Count("/skippedRules"), 1);
  EXPECT_EQ(Create(a(), "main").status, 201);
}

TEST_P(KindsTest, AKindInUseKeepsItsPathsAndCannotBeDeleted) {
  Put();
  const std::string href = Create(a(), "main").At("/href");
  EXPECT_EQ(Put(R"(,"parent_kind":"Cluster")").status, 409);
  EXPECT_EQ(Send(a(), "PUT", kKind, R"({"kind":"Database","plural":"dbs"})").status, 409);
  EXPECT_THAT(Send(a(), "DELETE", kKind).Said(), HasSubstr("409 Database still has resources"));
  Send(a(), "DELETE", href);
  Send(a(), "PUT", kBackupKind, kBackup);
  EXPECT_THAT(Send(a(), "DELETE", kKind).Said(), HasSubstr("409 another kind needs Database"));
  Send(a(), "DELETE", kBackupKind);
  EXPECT_EQ(Send(a(), "DELETE", kKind).At("/result"), "deleted");
  EXPECT_EQ(Send(a(), "DELETE", kKind).status, 404);
  EXPECT_EQ(a().Get(kDatabases).status, 404);
}

TEST_P(KindsTest, AnAdoptedKindWinsOverTheFile) {
  const std::string path = "/api/v1/kinds/Channel";
  const std::string channel = R"({"kind":"Channel","plural":"channels","name_max_len":3})";
  EXPECT_EQ(a().Get(path).At("/status/source"), "file");
  EXPECT_EQ(Send(a(), "PUT", path, channel).status, 409);
  EXPECT_EQ(Send(a(), "PUT", path + "?adopt=true", channel).At("/result"), "adopted");
  Start();
  EXPECT_EQ(a().Post("/api/hyperfleet/v1/channels", R"({"kind":"Channel","name":"long","spec":{}})")
                .status,
            400);
  flags["config"] = Write("config.yaml", "entities: [{kind: Other, plural: channels}]");
  EXPECT_THAT([this] { Start(); }, testing::ThrowsMessage<std::exception>(HasSubstr("contradict")));
}

TEST_P(KindsTest, RoutesForAllKindsExistOnlyWhileThereIsAKind) {
  constexpr char kResources[] = "/api/hyperfleet/v1/resources";
  flags["config"] = Write("config.yaml", "entities: []");
  Start();
  const auto is_documented = [&] {
    return a().Get("/api/hyperfleet/v1/openapi").json.at("paths").as_object().contains(kResources);
  };
  EXPECT_FALSE(is_documented());
  EXPECT_EQ(a().Get(kResources).status, 404);
  ASSERT_EQ(Put().status, 201);
  EXPECT_EQ(a().Get(kResources).status, 200);
  EXPECT_TRUE(is_documented());
  ASSERT_EQ(Send(a(), "DELETE", kKind).At("/result"), "deleted");
  EXPECT_EQ(a().Get(kResources).status, 404);
}

TEST_P(KindsTest, AServerWithoutKindsOpensNoResourcesToStrangers) {
  flags["config"] = Write("config.yaml", "entities: []");
  Start();
  EXPECT_EQ(a().Call({"HEAD", "/api/v1/watch", "", Session(kAlice, {"viewers"})}).status, 403);
  ASSERT_EQ(Put().status, 201);
  EXPECT_EQ(a().Get("/api/hyperfleet/v1/resources").status, 200);
  Write("config.yaml", "server: {jwt: {enabled: false}}\nentities: []");
  Start();
  EXPECT_EQ(a().Get(kDatabases, {}).status, 404);
  EXPECT_EQ(Put(MaxSize(1)).status, 409);
}

}  // namespace
}  // namespace plane::kind_cases
