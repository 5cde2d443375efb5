// `halo kinds`, and what the other commands make of kinds in the journal.

#include <filesystem>

#include "api/cli/kinds/crd.h"
#include "api/cli/resources/documents.h"
#include "api/common/json_path.h"
#include "tests/control_plane/resources/fixture.h"

namespace resource_cli {
namespace {

constexpr char kDatabaseCrd[] = R"(apiVersion: v1
kind: List
metadata: {resourceVersion: ""}
items:
- apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  spec:
    names: {kind: Database, plural: databases}
    versions:
    - {name: v0, storage: false, schema: {openAPIV3Schema: {type: object}}}
    - name: v1
      storage: true
      schema:
        openAPIV3Schema:
          x-kubernetes-validations:
          - {rule: self.spec.size >= oldSelf.spec.size, message: it cannot shrink}
          - {rule: self.metadata.name != 'x'}
          properties:
            spec:
              type: object
              properties:
                size: {type: integer, minimum: 0.0, maximum: 10}
                engine: {type: string, default: postgres}
)";

class KindCommandTest : public ResourceCommandTest {
 protected:
  void SetUp() override {
    ResourceCommandTest::SetUp();
    Serve();
  }

  std::string Define(const std::string& documents, const std::string& more = "") {
    Write("kinds.yaml", documents);
    return Sh("halo kinds apply -f - <kinds.yaml " + more);
  }
};
ON_STORES(KindCommandTest, "Files");

TEST_P(KindCommandTest, KindsAreAppliedInTheOrderOfNeedAndCanBeAppliedAgain) {
  const std::string kinds = R"(
--- {kind: B, plural: bs, parent_kind: A, on_parent_delete: cascade, name_min_len: 2}
--- {kind: A, plural: as, references: [{ref_type: newest, target_kind: B}]})";
  EXPECT_EQ(Define(kinds, "--dry-run"), "0 kind/B created (dry run)\nkind/A created (dry run)\n");
  EXPECT_EQ(Define(kinds, "--reason 'we need both'"), "0 kind/B created\nkind/A created\n");
  EXPECT_EQ(Define(kinds), "0 kind/B unchanged\nkind/A unchanged\n");
  EXPECT_THAT(a().Get("/api/v1/audit").body, HasSubstr("we need both"));
  EXPECT_EQ(Sh("halo kinds get bs -o yaml | halo kinds apply -f -"), "0 kind/B unchanged\n");
  EXPECT_THAT(Sh("halo kinds get a"), HasSubstr("newest to B"));
  EXPECT_THAT(Sh("halo kinds delete A"), AllOf(StartsWith("1 "), HasSubstr("another kind needs")));
  EXPECT_THAT(Sh("halo kinds apply Cluster"), StartsWith("2 "));
  EXPECT_EQ(Sh("halo kinds apply --adopt clusters"), "0 kind/Cluster adopted\n");
  EXPECT_THAT(Sh("halo kinds"), testing::ContainsRegex("clusters +- +journal +0 +dns"));
  EXPECT_EQ(Sh("halo kinds delete Cluster --dry-run; halo kinds delete Cluster"),
            "0 kind/Cluster deleted (dry run)\nkind/Cluster deleted\n");
}

TEST_P(KindCommandTest, AMistakeInAnyDocumentChangesNothing) {
  const std::pair<const char*, const char*> mistakes[] = {
      {"{kind: B, plural: bs, parent_kind: A, schema: {type: 7}}", "standard input:2: B: "},
      {"{kind: B, plural: bs, adapters: []}", "adapters"},
      {"{kind: B, plural: bs, references: 1}", "references"},
      {"{kind: B, plural: as}", "plural"},
      {"{kind: B, plural: bs, parent_kind: Nothing}", "Nothing"},
      {"{kind: A, plural: others}", "defined twice"},
      {"{kind: Cluster, plural: clusters}", "--adopt"},
      {"{kind: Cluster, name: prod}", "needs kind and plural"},
      {"{kind: B, plural: bs, schema: {enum: [1.10]}}", "would lose its last zero"},
      {"{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition}", "spec.names.kind"},
      {"{apiVersion: v1, kind: Pod}", "must be a CustomResourceDefinition"}};
  for (const auto& [document, cause] : mistakes) {
    ASSERT_THAT(Define(std::string("--- {kind: A, plural: as}\n--- ") + document),
                AllOf(StartsWith("1 error: "), HasSubstr(cause)));
  }
  EXPECT_EQ(a().Get("/api/v1/kinds/A").status, 404);
  EXPECT_EQ(Define("{apiVersion: v1, kind: List, items: []}"), "1 error: the input has no kinds\n");
  EXPECT_THAT(Apply("{kind: A, plural: as}"), HasSubstr("use `halo kinds apply`"));
  EXPECT_THAT(Apply("{apiVersion: v1, kind: Cluster, metadata: {name: prod}}"),
              HasSubstr("move name and labels"));
}

TEST_P(KindCommandTest, ACrdReplacesOnlyTheSchemaAndNamesWhatNoLongerFits) {
  Define("{kind: Database, plural: databases, name_min_len: 2}", "--adapter one,two");
  EXPECT_EQ(Define("{kind: Database, plural: databases, name_min_len: 2, references: []}",
                   "--dry-run 2>/dev/null"),
            "0 kind/Database changed (dry run)\n- required_adapters: [\"one\",\"two\"]\n");
  Apply(Doc("Database", "orders", "spec: {size: 20}"));
  EXPECT_THAT(Define(kDatabaseCrd, "--dry-run 2>/dev/null"), HasSubstr("refuses: 1\n  orders ("));
  EXPECT_THAT(Define(kDatabaseCrd),
              AllOf(StartsWith("0 kind/Database changed\nwarning: "), HasSubstr("  orders ("),
                    HasSubstr("leaves out the root's rule `self.metadata.name != 'x'`")));
  const plane::Answer kind = Json("kinds get Database");
  EXPECT_EQ(kind.At("/required_adapters"), R"(["one","two"])");
  EXPECT_EQ(kind.At("/name_min_len"), "2");
  EXPECT_EQ(kind.At("/schema/x-kubernetes-validations/0/rule"), "self.size >= oldSelf.size");
}

TEST_P(KindCommandTest, ARuleThatCannotRunNeedsItsFlag) {
  const std::string kind =
      "{kind: A, plural: as, schema: {x-kubernetes-validations: [{rule: 'mystery(self)'}]}}";
  EXPECT_THAT(Define(kind),
              AllOf(StartsWith("1 "), HasSubstr("mystery"), HasSubstr("--skip-unsupported")));
  EXPECT_THAT(Define(kind, "--skip-unsupported"), StartsWith("0 kind/A created\nwarning: "));
  EXPECT_THAT(Sh("halo kinds get A -o yaml | halo kinds apply -f -"),
              StartsWith("0 kind/A unchanged\n"));
}

TEST_P(KindCommandTest, AFileWithoutTheDefaultsIsUnchangedAlsoForAViewer) {
  Define(kDatabaseCrd);
  Apply(Doc("Database", "orders", "spec: {size: 5, engine: mysql}"));
  const std::string file = Doc("Database", "orders", "spec: {size: 5}");
  Write("in.yaml", file);
  EXPECT_THAT(Sh("HALO_TOKEN= halo diff -f in.yaml"),
              AllOf(StartsWith("1 "), HasSubstr("postgres")));
  EXPECT_EQ(Apply(file), "0 database/orders configured\n");
  EXPECT_EQ(Json("get database orders").At("/spec/engine"), "postgres");
  EXPECT_EQ(Apply(file), "0 database/orders unchanged\n");
  EXPECT_THAT(Sh("HALO_TOKEN=$(halo tokens create ci --role viewer) halo diff -f in.yaml"),
              StartsWith("0 service token"));
  EXPECT_EQ(Sh("HALO_TOKEN= halo diff -f in.yaml"), "0 ");
  EXPECT_THAT(Apply(Doc("Database", "orders", "spec: {size: 4}")), HasSubstr("it cannot shrink"));
  EXPECT_THAT(Apply(Doc("Database", "orders", "spec: {size: 11}")),
              testing::EndsWith("DatabaseSpec: spec.size must be at most 10\n"));
  EXPECT_THAT(Sh("halo diff -f in.yaml"), AllOf(HasSubstr("spec.size"), Not(HasSubstr("engine"))));
}

TEST_P(KindCommandTest, AFieldThatTheSchemaDoesNotListIsRefusedByTheCommandOnly) {
  Define(kDatabaseCrd);
  const std::string typo = Doc("Database", "orders", "spec: {size: 5, bakups: true}");
  EXPECT_THAT(Apply(Doc("Database", "first", "spec: {size: 5}") + typo),
              AllOf(StartsWith("1 error: in.yaml:2"), HasSubstr("does not list spec.bakups;")));
  EXPECT_THAT(Sh("halo diff -f in.yaml"), StartsWith("2 "));
  EXPECT_EQ(Names("databases"), "");
  constexpr char kBody[] = R"({"kind":"Database","name":"other","spec":{"bakups":true}})";
  EXPECT_EQ(a().Post(std::string(kApi) + "databases", kBody).status, 201);
  Define(
      "{kind: Database, plural: databases, schema: {properties: {size: {}}, "
      "additionalProperties: true}}",
      "--yes");
  EXPECT_EQ(Apply(typo), "0 database/orders created\n");
}

TEST_P(KindCommandTest, WithoutTenantsTheKindSaysWhetherReportsAreVerified) {
  constexpr char kReport[] = R"({"adapter":"one","observed_generation":9})";
  Define("{kind: Database, plural: databases}");
  Apply(Doc("Database", "main"));
  const std::string reports = Json("get database main").At("/href") + "/statuses";
  EXPECT_EQ(a().Post(reports, kReport, {}).status, 204);
  Define("{kind: Database, plural: databases, verified_reports: true}");
  EXPECT_EQ(a().Post(reports, kReport, {}).status, 403);
}

TEST_P(KindCommandTest, PublishedCrdsApplyAndTakeTheirExamples) {
  const char* const data = std::getenv("HALO_TEST_DATA");
  const std::string crds =
      std::string(data != nullptr ? data : HALO_SOURCE_ROOT "/../shared/data") + "/crds";
  if (!std::filesystem::exists(crds)) {
    GTEST_SKIP() << "no CRDs in " << crds << "; set HALO_TEST_DATA";
  }
  ASSERT_THAT(Sh("halo kinds apply --adopt -f '" + crds + "/definitions'"),
              AllOf(StartsWith("0 "), HasSubstr("HostedCluster created"), Not(HasSubstr("warn"))));
  EXPECT_EQ(Sh("halo kinds get HostedCluster -o yaml | halo kinds apply -f -"),
            "0 kind/HostedCluster unchanged\n");
  int count = 0;
  for (const auto& example : Must(api::cli::resources::ReadDocuments(
           {crds + "/valid"}, /*is_recursive=*/true, api::cli::resources::Content::kKinds))) {
    if (const std::string kind = api::TextAt(example.value, "kind"); kind != "Namespace") {
      const api::JsonObject body{{"kind", kind},
                                 {"name", "example-" + std::to_string(++count)},
                                 {"spec", api::ValueAt(example.value, "spec")}};
      const auto created = a().Post(std::string(kApi) + "resources", api::CanonicalJson(body));
      EXPECT_EQ(created.status, 201) << example.file << ": " << created.body;
    }
  }
  EXPECT_GT(count, 90);
}

class KindDoctorTest : public ResourceCommandTest {};
ON_STORES(KindDoctorTest, "Postgres");

TEST_P(KindDoctorTest, TheDoctorNamesTheKindsInWhichFilesDiffer) {
  Serve();
  Replace("halo.conf", "[dns]", "[dns, tls]");
  const plane::Replica newer = StartAnother();
  ASSERT_TRUE(plane::Eventually(
      [&] { return a().Get("/api/v1/kinds").At("/differingKinds/0") == "Cluster"; }));
  EXPECT_THAT(Sh("halo doctor"), HasSubstr("files differ in Cluster"));
  EXPECT_THAT(Sh("HALO_TOKEN= halo doctor"), HasSubstr("files differ in their kinds"));
}

TEST(CrdRootRuleTest, ARuleMovesOnlyIfItKeepsItsMeaning) {
  using api::cli::kinds::RewriteForSpec;
  EXPECT_EQ(RewriteForSpec("!has(oldSelf.spec) || has(oldSelf.spec.id) == has(self . spec.id)"),
            "!true || has(oldSelf.id) == has(self.id)");
  const std::string texts = R"(['self.spec', "\"self", r'\', '''it's self''', myself.spec] + )";
  EXPECT_EQ(RewriteForSpec(texts + "self.spec.spec // self"), texts + "self.spec // self");
  for (const char* rule : {"self.status.ok", "self.specs", "self == oldSelf", "self.?spec.a",
                           "self.spec.all(self, self.spec)", "self.spec.self.spec", "",
                           "has(oldSelf.spec) && self.spec.a"}) {
    EXPECT_EQ(RewriteForSpec(rule), std::nullopt) << rule;
  }
}

}  // namespace
}  // namespace resource_cli
