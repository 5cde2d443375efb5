// These tests check what `halo kinds apply` says about the stored resources of a kind.

#include "api/admin/kinds/effects.h"
#include "api/cli/kinds/warnings.h"
#include "api/common/quoting.h"
#include "projections/resources/settle_forecast.h"
#include "tests/control_plane/resources/fixture.h"

namespace resource_cli {
namespace {

class KindEffectsTest : public ResourceCommandTest {
 protected:
  void SetUp() override {
    ResourceCommandTest::SetUp();
    Serve();
  }

  // `more` continues the definition of Database.
  std::string Define(const std::string& more, const std::string& options = "") {
    Write("kinds.yaml", "--- {kind: Database, plural: databases, " + more + "}");
    return Sh("halo kinds apply -f kinds.yaml " + options);
  }
  // Makes the change, and returns what was said before its result. The dry run must say the same.
  std::string Warnings(const std::string& more) {
    const std::string rehearsed = Define(more, "--dry-run --yes >/dev/null");
    const std::string said = Define(more, "--yes 2>&1");
    EXPECT_THAT(said, AllOf(StartsWith(rehearsed), testing::EndsWith("kind/Database changed\n")));
    return api::Substitute(rehearsed.substr(2), {{"warning: Database: ", ""}});
  }
  std::string DefineCrd(const std::string& group, const std::string& field,
                        const std::string& options = "") {
    Write("crd.yaml", api::Substitute(R"(
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
spec:
  group: GROUP
  names: {kind: Database, plural: databases}
  versions:
  - {storage: true, schema: {openAPIV3Schema: {properties: {spec: {properties: {FIELD: {}}}}}}}
)",
                                      {{"GROUP", group}, {"FIELD", field}}));
    return Sh("halo kinds apply -f crd.yaml 2>&1 " + options);
  }
  void ReportAs(const std::string& adapter, const std::string& name) {
    const std::string body = R"({"observed_generation":1,"conditions":[
        {"type":"Available","status":"True"},{"type":"Applied","status":"True"},
        {"type":"Health","status":"True"}],"adapter":")" +
                             adapter + "\"}";
    ASSERT_EQ(a().Post(kApi + ("databases/" + IdOf("database " + name)) + "/statuses", body).status,
              201);
  }
};
ON_STORES(KindEffectsTest, "Files");

TEST_P(KindEffectsTest, ARemovedAdapterIsNamedWithWhatGoesAtOnce) {
  Write("owner.yaml", "{kind: Server, plural: servers}");
  Sh("halo kinds apply -f owner.yaml");
  const std::string child = "parent_kind: Server, on_parent_delete: cascade";
  Define(child + ", required_adapters: [sql]");
  const auto below = [](const std::string& name, const std::string& server) {
    return Doc("Database", name, "spec: {}, owner_references: {name: " + server + "}");
  };
  ASSERT_THAT(Apply(Doc("Server", "old") + Doc("Server", "new") + below("a", "old") +
                    below("b", "old") + below("c", "new")),
              StartsWith("0 "));
  ASSERT_EQ(
      a().Call({"DELETE", kApi + ("servers/" + IdOf("server old")), "", plane::As(plane::kAlice)})
          .status,
      202);
  EXPECT_THAT(Warnings(child),
              StartsWith("Halo finishes the deletion of 2 resources at once, without waiting for "
                         "the cleanup by sql\nthat also finishes the deletion of 1 resource among "
                         "their owners\na deletion of 1 resource no longer waits for the cleanup"));
  EXPECT_TRUE(plane::Eventually([&] { return Names("servers") == "new "; }));
  EXPECT_EQ(Names("databases"), "c ");
}

TEST_P(KindEffectsTest, ALossStopsTheCommandBeforeItsFirstWrite) {
  Define("required_adapters: [sql], deletion_delay: 1h");
  Write("kinds.yaml", "--- {kind: Host, plural: hosts}\n--- {kind: Database, plural: databases}");
  EXPECT_THAT(Sh("halo kinds apply -f kinds.yaml"),
              AllOf(StartsWith("2 "), HasSubstr("Database: adapters-dropped,delay-shortened"),
                    HasSubstr("give --yes")));
  EXPECT_EQ(a().Get("/api/v1/kinds/Host").status, 404);
  EXPECT_THAT(Sh("halo kinds apply -f kinds.yaml --dry-run"),
              AllOf(StartsWith("0 "), HasSubstr("the real run needs --yes"),
                    testing::EndsWith("for Database: adapters-dropped,delay-shortened\n")));
  EXPECT_THAT(Sh("halo kinds apply -f kinds.yaml --yes"),
              StartsWith("0 kind/Host created\nkind/Database changed\n"));
}

TEST_P(KindEffectsTest, ADroppedPasswordNeedsAConfirmation) {
  Define("schema: {properties: {pin: {type: string, format: password}}}");
  Apply(Doc("Database", "a", "spec: {pin: hush}"));
  const std::string plain = "schema: {properties: {pin: {type: string}}}";
  EXPECT_THAT(Define(plain), AllOf(StartsWith("2 "), HasSubstr("Database: passwords-dropped")));
  EXPECT_THAT(Warnings(plain), StartsWith("spec.pin loses `format: password`"));
}

TEST_P(KindEffectsTest, OtherAdaptersAreNamedWithWhatIsReconciled) {
  Define("required_adapters: [sql]");
  Apply(Doc("Database", "a") + Doc("Database", "b") + Doc("Database", "c"));
  ReportAs("sql", "a");
  ReportAs("dns", "b");
  EXPECT_THAT(
      Warnings("required_adapters: [dns]"),
      AllOf(HasSubstr("removes 3 resources without a report by dns"),
            HasSubstr("becomes False for 1 resource\n"), HasSubstr("becomes True for 1 resource\n"),
            HasSubstr("the conditions of 1 resource change")));
}

TEST_P(KindEffectsTest, AChangedDefaultIsNamedWithThoseWhoHaveTheOldOne) {
  Define("schema: {properties: {version: {default: 15}}}");
  Apply(Doc("Database", "a") + Doc("Database", "b") + Doc("Database", "c", "spec: {version: 16}"));
  const std::string newer = "schema: {properties: {version: {default: 17}}}";
  Write("kinds.yaml", "{kind: Database, plural: databases, " + newer + "}");
  const plane::Answer rehearsed = Json("kinds apply -f kinds.yaml --dry-run");
  EXPECT_EQ(rehearsed.At("/effects/0/type") + " " + rehearsed.At("/effects/0/field") + " " +
                rehearsed.At("/effects/0/resources"),
            "default-changed spec.version 2");
  EXPECT_THAT(Warnings(newer), StartsWith("the default of spec.version goes from 15 to 17; the old "
                                          "one is in 2 resources"));
  EXPECT_EQ(Define(newer), "0 kind/Database unchanged\n");
}

TEST_P(KindEffectsTest, ANewRequiredFieldIsNamedUntilEveryResourceHasIt) {
  Define("");
  Apply(Doc("Database", "a") + Doc("Database", "b", "spec: {tier: large}"));
  const std::string newer = "schema: {required: [tier], properties: {tier: {default: small}}}";
  const auto is_named = AllOf(
      HasSubstr(R"(spec.tier is required and has the default "small", but is missing from 1 res)"),
      HasSubstr("write the field into their specs"));
  EXPECT_THAT(Warnings(newer), is_named);
  EXPECT_THAT(Define(newer), is_named);
  EXPECT_EQ(Apply(Doc("Database", "a", "spec: {tier: small}")), "0 database/a configured\n");
  EXPECT_EQ(Apply(Doc("Database", "a")), "0 database/a unchanged\n");
  EXPECT_EQ(Define(newer), "0 kind/Database unchanged\n");
}

TEST_P(KindEffectsTest, ACrdOfAnotherGroupIsNamed) {
  Define("schema: {properties: {size: {}}}");
  Apply(Doc("Database", "a", "spec: {size: 1}"));
  // A kind without a group stays as it is for as long as its CRD does.
  EXPECT_EQ(DefineCrd("sql.example.com", "size"), "0 kind/Database unchanged\n");
  EXPECT_THAT(DefineCrd("sql.example.com", "bytes", "--yes"),
              AllOf(HasSubstr("records no group"),
                    HasSubstr("no longer describes spec.size, which stays in 1 resource")));
  EXPECT_EQ(DefineCrd("sql.example.com", "bytes"), "0 kind/Database unchanged\n");
  EXPECT_EQ(DefineCrd("sql.example.com", "disks"), "0 kind/Database changed\n");
  for (const char* options : {"--dry-run", "--yes"}) {
    EXPECT_THAT(DefineCrd("graph.example.com", "disks", options),
                AllOf(StartsWith("0 warning: Database: this CRD is of the group graph.example.com, "
                                 "but the kind comes from the group sql.example.com"),
                      HasSubstr("the schema of 1 resource\nkind/Database changed")));
  }
}

TEST_P(KindEffectsTest, ARuleThatComparesOtherTypesIsRefused) {
  EXPECT_THAT(Define(R"(schema: {properties: {replicas: {type: integer}},
                        x-kubernetes-validations: [{rule: self.replicas != '0'}]})",
                     "--yes --skip-unsupported"),
              AllOf(StartsWith("1 "),
                    HasSubstr("#: the rule `self.replicas != '0'` compares a field of type number "
                              "with a literal of type string")));
}

TEST_P(KindEffectsTest, TheOtherKeysAreNamedWithTheirResources) {
  const std::string links = "references: [{ref_type: feed, target_kind: Channel}], ";
  Define(links + "deletion_delay: 1h, schema: {type: object}");
  Apply(Doc("Channel", "news") + Doc("Database", "a") + Doc("Database", "doomed") +
        Doc("Database", "linked", "spec: {}, references: {feed: [{name: news}]}"));
  ASSERT_THAT(Sh("halo delete database doomed"), HasSubstr("scheduled"));
  EXPECT_EQ(Warnings(links + "deletion_delay: 2h, schema: {type: object}"),
            "deletion_delay goes from 1h to 2h, which postpones the scheduled deletion of 1 "
            "resource\n");
  EXPECT_THAT(
      Warnings("name_min_len: 2, verified_reports: true"),
      AllOf(HasSubstr("from 2h to none, which leaves less time to cancel a deletion of 2 res"),
            HasSubstr("names exclude 1 resource"), HasSubstr("references of 1 resource do not fit"),
            HasSubstr("a report on 3 resources"), HasSubstr("changes of 3 resources are no")));
  Write("kinds.yaml", R"(
--- {kind: Database, plural: databases, references: [{ref_type: host, target_kind: Host, min: 1}]}
--- {kind: Host, plural: hosts})");
  EXPECT_THAT(Sh("halo kinds apply -f kinds.yaml -y"),
              HasSubstr("host is missing from 3 resources"));
}

TEST_P(KindEffectsTest, ACascadeIsNamedWithItsChildren) {
  Define("parent_kind: Channel");
  Apply(Doc("Channel", "news") + Doc("Database", "a", "spec: {}, owner_references: {name: news}"));
  EXPECT_THAT(Warnings("parent_kind: Channel, on_parent_delete: cascade"),
              HasSubstr("no longer refused because of 1 resource"));
  EXPECT_THAT(Warnings("parent_kind: Channel"), HasSubstr("no longer deletes 1 resource"));
}

}  // namespace
}  // namespace resource_cli
