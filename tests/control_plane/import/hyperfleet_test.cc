// A HyperFleet database as the source of an import and as the target of an export.

#include <cstdlib>

#include <absl/strings/str_format.h>

#include "api/common/text_file.h"
#include "engine/base/thread.h"
#include "tests/control_plane/import/fixture.h"
#include "tests/support/poll.h"
#include "tests/support/session.h"

namespace plane {
namespace {

using testing::AllOf;
using testing::ContainsRegex;
using testing::StartsWith;

constexpr char kClusters[] = "/api/hyperfleet/v1/clusters";
constexpr char kFirstId[] = "019b0000-0000-7000-8000-000000000000";

std::string Script(const std::string& name) {
  return Must(api::ReadTextFile(HALO_SOURCE_ROOT "/tests/control_plane/import/hyperfleet_" + name +
                                ".sql"));
}

std::string Canonical(const std::string& json) {
  return api::CanonicalJson(api::ParseJson(json).value.value_or(nullptr));
}

std::string DigestIn(const std::string& report, const std::string& stream) {
  const std::size_t start = report.find("digest " + stream + " ");
  return report.substr(start, report.find('\n', start) - start);
}

// The report and its time go into the XML output.
std::string Timed(const char* name, const std::function<std::string()>& command) {
  const auto start = std::chrono::steady_clock::now();
  std::string report = command();
  const std::chrono::duration<double> time = std::chrono::steady_clock::now() - start;
  testing::Test::RecordProperty(name, absl::StrFormat("%.1f s: %s", time.count(), report));
  return report;
}

class HyperFleet : public Importing {
 protected:
  void SetUp() override {
    Importing::SetUp();
    flags = {{"server-tenant-enabled", "false"}};  // Some of the rows have a tenant.
    portal.clear();
    source = NewDatabase();
  }

  static std::string NewDatabase() {
    std::string url = Must(support::SharedCluster().CreateDatabase("hyperfleet"));
    Must(support::Sql(url, Script("schema")));
    return url;
  }

  void Fill(const std::string& resources = "40") const {
    Run("set test.resources = " + resources + ";" + Script("rows"));
  }
  support::Rows Run(const std::string& sql) const { return Must(support::Sql(source, sql)); }

  // The role may only read.
  std::string ImportRows(const std::vector<std::string>& more = {}) const {
    Must(support::SharedCluster().CreateRole("reader"));
    Run("grant select on all tables in schema public to reader");
    return Server(
        "import",
        {"--from-hyperfleet-url-file", Write("from", support::WithRole(source, "reader"))}, more);
  }
  std::string ExportRows(const std::string& url, const std::vector<std::string>& more = {}) const {
    return Server("export", {"--to-hyperfleet-url-file", Write("to", url)}, more);
  }

  void ExpectAnswersOf(const std::string& url) {
    const support::Rows rows = Must(support::Sql(url, Script("answers")));
    ASSERT_FALSE(rows.empty());
    support::HttpClient client(a().server->url());
    const auto get = [&client](const std::string& path) {
      return Must(client.Call({"GET", path, "", support::HaloServer::Admin()})).body;
    };
    for (const std::vector<std::string>& row : rows) {
      ASSERT_EQ(Canonical(get(row[0])), Canonical(row[1]));
      const api::JsonValue reports =
          api::ParseJson(get(row[0] + "/statuses?order=adapter")).value.value();
      ASSERT_EQ(api::CanonicalJson(reports.at("items")), Canonical(row[2])) << row[0];
    }
  }

  std::string source;
};

class HyperFleetTest : public HyperFleet {};
class HyperFleetToFilesTest : public HyperFleet {};
ON_BOTH_STORES(HyperFleetTest);
class HyperFleetInPlaceTest : public HyperFleet {};
ON_STORES(HyperFleetToFilesTest, "Files");
ON_STORES(HyperFleetInPlaceTest, "Postgres", "Pooler");

// HALO_TEST_RESOURCES sets the size, for the figures in docs/reference/performance.md.
TEST_P(HyperFleetTest, AnswersEqualTheRowsAndSoDoesAnExport) {
  const char* size = std::getenv("HALO_TEST_RESOURCES");
  Fill(size == nullptr ? "300" : size);
  const std::string imported = Timed("import", [this] { return ImportRows(); });
  ASSERT_THAT(imported, StartsWith("0 "));
  for (const std::string table :
       {"resources", "resource_labels", "resource_conditions", "resource_references"}) {
    EXPECT_THAT(imported, ContainsRegex("copied " + table + " +" +
                                        Run("select count(*) from " + table)[0][0] + "\n"));
  }
  Start();
  ExpectAnswersOf(source);
  EXPECT_EQ(a().Get(std::string(kClusters) + "?search=labels.env%3D'e2'").At("/total"),
            Run("select count(*) from resources join resource_labels on resource_id = id "
                "where kind = 'Cluster' and value = 'e2' and deleted_time is null")[0][0]);
  Must(a().server->Stop());
  ExpectVerified();

  const std::string back = NewDatabase();
  const std::string exported = Timed("export", [&] { return ExportRows(back); });
  ASSERT_THAT(exported, StartsWith("0 "));
  EXPECT_TRUE(Must(support::Sql(back, Script("answers"))) == Run(Script("answers")));
  const std::string again = Outcome({{support::Program("halo-server"), "import", "--dry-run",
                                      "--from-hyperfleet-url-file", PathOf("to")}});
  for (const char* stream : {"resources", "statuses"}) {
    EXPECT_EQ(DigestIn(exported, stream), DigestIn(imported, stream));
    EXPECT_EQ(DigestIn(again, stream), DigestIn(imported, stream));
  }
}

TEST_P(HyperFleetTest, ARehearsalNamesWhatWouldComeAndWhatWouldNot) {
  Fill();
  Run("update resources set kind = 'Gadget' where id = id_of(9)");
  EXPECT_THAT(ImportRows({"--dry-run"}),
              AllOf(ContainsRegex("^0 would copy resources +40\n"),
                    ContainsRegex("would copy adapter_statuses +56\n"),
                    HasSubstr("would leave out 1 rows of adapter_statuses without a resource\n"),
                    HasSubstr("would leave out 3 rows of clusters, a table that HyperFleet"),
                    HasSubstr("1 resources have the kind Gadget")));
  EXPECT_TRUE(IsTargetEmpty());
  EXPECT_THAT(ImportRows(), StartsWith("0 copied"));
  EXPECT_THAT(ImportRows(), AllOf(StartsWith("1 "), HasSubstr("not empty")));
}

TEST_P(HyperFleetToFilesTest, ASourceWithOtherSessionsAllowsOnlyARehearsal) {
  Fill();
  {
    support::Session api_server(source);
    ASSERT_TRUE(api_server.Run("table resources").ok);
    EXPECT_THAT(ImportRows({"--dry-run"}), StartsWith("0 would copy"));
    ASSERT_THAT(ImportRows(), AllOf(StartsWith("1 "), HasSubstr("other sessions (1 of postgres)")));
    EXPECT_TRUE(IsTargetEmpty());
  }
  EXPECT_THAT(ImportRows(), StartsWith("0 copied"));
}

TEST_P(HyperFleetToFilesTest, ASessionThatAppearsDuringTheImportStopsIt) {
  Fill();
  // The import takes this session for one of its own, and then waits for its lock.
  support::Session late(source + "&application_name=halo-server");
  ASSERT_TRUE(late.Run("begin; lock table resource_labels").ok);
  std::string report;
  {
    const engine::Thread import("import", [&] {
      report = Server("import", {"--from-hyperfleet-url-file", Write("from", source)}, {});
    });
    const auto is_waiting = [&late] {
      return late.Run(
                     "select count(*) from pg_locks where not granted and relation = "
                     "'resource_labels'::regclass")
                 .Value() == "1";
    };
    EXPECT_TRUE(support::WaitFor(is_waiting, engine::Deadline::After(std::chrono::minutes(1))));
    EXPECT_TRUE(late.Run("set application_name = hyperfleet; commit").ok);
  }
  EXPECT_THAT(report, AllOf(StartsWith("1 "), HasSubstr("other sessions")));
  EXPECT_TRUE(IsTargetEmpty());
}

TEST_P(HyperFleetToFilesTest, ADeletionUnderWayEndsWhenTheAdaptersHaveFinalized) {
  Fill();
  ASSERT_THAT(ImportRows(), StartsWith("0 "));
  Start();
  const std::vector<std::string> pool =
      Run("select href, generation from resources where id = id_of(16)")[0];
  for (const char* adapter : {"validation", "hypershift"}) {
    EXPECT_EQ(a().Get(pool[0]).At("/deleted_by"), "carol@example.com");
    const std::string report = absl::StrFormat(
        R"({"adapter":"%s","observed_generation":%s,"observed_time":"%s","conditions":[)"
        R"({"type":"Available","status":"False"},{"type":"Applied","status":"False"},)"
        R"({"type":"Health","status":"True"},{"type":"Finalized","status":"True"}]})",
        adapter, pool[1], engine::FormatTimestamp(engine::SystemClock().Now()));
    const Answer put =
        a().Call({"PUT", pool[0] + "/statuses", report, support::HaloServer::Admin()});
    ASSERT_LT(put.status, 300) << put.body;
  }
  EXPECT_EQ(a().Get(pool[0]).status, 404);
  EXPECT_EQ(a().Post(kClusters, R"({"kind":"Cluster","name":"n-0","spec":{}})").status, 409);
}

TEST_P(HyperFleetToFilesTest, OldAndOddRowsAreServed) {
  Fill();
  Run(R"(update resources set href = null, spec = '{"big":1e30,"long":0.1234567890123456789}'
         where id = id_of(0);
         update resources set spec = 'null' where id = id_of(1);
         update adapter_statuses set conditions = conditions || '[{"type":"Old","status":""}]'
         where resource_id = id_of(0))");
  EXPECT_THAT(ImportRows(),
              AllOf(StartsWith("0 "), HasSubstr("1 rows have numbers that were rounded"),
                    HasSubstr("left out 2 conditions of reports")));
  Start();
  const std::string path = std::string(kClusters) + "/" + kFirstId;
  EXPECT_EQ(a().Get(path).At("/href"), path);
  EXPECT_EQ(a().Get(path).At("/spec"), R"({"big":1e+30,"long":0.12345678901234568})");
  EXPECT_EQ(a().Get(Run("select href from resources where id = id_of(1)")[0][0]).At("/spec"), "{}");
  EXPECT_EQ(a().Get(path + "/statuses").Count("/items/0/conditions"), 3);
}

TEST_P(HyperFleetToFilesTest, ARowWhoseOwnerOrReferenceDoesNotExistIsNamed) {
  Fill();
  Run("delete from resources where id = id_of(1);"
      "update resources set owner_id = id where id = id_of(3);"
      "update resources set owner_kind = 'Channel' where id = id_of(4);"
      "alter table resource_references drop constraint resource_references_target_id_fkey;"
      "delete from resources where id = id_of(9)");
  EXPECT_THAT(
      ImportRows(),
      AllOf(StartsWith("1 "), HasSubstr("4 rows cannot be imported"),
            ContainsRegex("resource [-0-9b]+06: its owner, the Cluster [-0-9b]+01, does not exist"),
            ContainsRegex(std::string(kFirstId) + ": it refers to [-0-9b]+09, which does not")));
  EXPECT_TRUE(IsTargetEmpty());
}

TEST_P(HyperFleetToFilesTest, ANewReportKeepsItsEmptyMembers) {
  flags["config"] = Write("config.yaml", R"(
server: {jwt: {enabled: false}}
entities:
  - kind: Channel
    plural: channels
    required_adapters: [dns]
    conditions:
      - type: Quiet
        when: {expression: "true"}
        output: {status: {expression: "true"}, reason: {expression: "''"}}
)");
  Start();
  const std::string path =
      a().Post("/api/hyperfleet/v1/channels", R"({"kind":"Channel","name":"c","spec":{}})")
          .At("/href");
  const Answer put =
      a().Call({"PUT", path + "/statuses",
                R"({"adapter":"dns","observed_generation":1,"conditions":[)"
                R"({"type":"Available","status":"True","message":""},)"
                R"({"type":"Applied","status":"True","reason":"","message":null},)"
                R"({"type":"Health","status":"True"}],)"
                R"("metadata":{"job_name":"","started_time":"0001-01-01T00:00:00Z"}})",
                support::HaloServer::Admin()});
  ASSERT_EQ(put.status, 201) << put.body;
  const auto texts = [](const Answer& answer, const std::string& condition) {
    return answer.At(condition + "/reason") + "|" + answer.At(condition + "/message");
  };
  EXPECT_EQ(texts(put, "/conditions/0"), "<absent>|");
  EXPECT_EQ(texts(put, "/conditions/1"), "|<absent>");
  EXPECT_EQ(texts(put, "/conditions/2"), "<absent>|<absent>");
  EXPECT_EQ(put.At("/metadata"), R"({"job_name":"","started_time":"0001-01-01T00:00:00Z"})");
  EXPECT_EQ(a().Get(path + "/statuses").At("/items/0"), put.At(""));
  EXPECT_EQ(texts(a().Get(path), "/status/conditions/2"), "<absent>|");
  EXPECT_EQ(texts(a().Get(path), "/status/conditions/3"), "|<absent>");
}

TEST_P(HyperFleetTest, FaultyRowsAreNamedAndNothingIsImported) {
  Fill();
  Run("update resources set spec = '[]' where id = id_of(0);"
      "update resources set created_time = 'infinity' where id = id_of(2);"
      "update resources set spec = jsonb_build_object('a', repeat('x', 1100000)) where id = "
      "id_of(3);"
      "update resource_conditions set status = 'Maybe' where resource_id = id_of(4)");
  EXPECT_THAT(ImportRows(),
              AllOf(StartsWith("1 "), HasSubstr("4 rows cannot be imported"),
                    HasSubstr(std::string(kFirstId) + ": spec: it is not an object"),
                    HasSubstr("created_time is not a time"), HasSubstr("more than 1 MiB"),
                    HasSubstr("not True, False or Unknown")));
  EXPECT_TRUE(IsTargetEmpty());
}

TEST_P(HyperFleetToFilesTest, ASourceThatHidesRowsOrLacksATableIsRefused) {
  Fill();
  Run("alter table resource_labels enable row level security");
  EXPECT_THAT(ImportRows(), AllOf(StartsWith("1 "), HasSubstr("row-level security")));
  Run("drop table resource_labels");
  EXPECT_THAT(ImportRows(), HasSubstr("has no table resource_labels"));
  EXPECT_TRUE(IsTargetEmpty());
}

TEST_P(HyperFleetInPlaceTest, AServerDoesNotStartEmptyInItsPlace) {
  source = store->owner_url();
  Run(Script("schema"));
  flags["config"] = Write("config.yaml", "server: {jwt: {enabled: false}}\n");
  EXPECT_THAT([this] { Start(); },
              testing::ThrowsMessage<std::runtime_error>(HasSubstr("grant it select")));
  Run("grant select on all tables in schema public to public");
  Start();  // Empty tables are no obstacle.
  Must(a().server->Stop());
  Run("delete from halo_kv");
  Fill();
  Run("grant select on all tables in schema public to public");
  ASSERT_THAT([this] { Start(); },
              testing::ThrowsMessage<std::runtime_error>(HasSubstr("would serve none of them")));

  flags["hyperfleet-tables"] = "import";
  {
    support::Session api_server(source);
    ASSERT_TRUE(api_server.Run("table resources").ok);
    ASSERT_THAT([this] { Start(); },
                testing::ThrowsMessage<std::runtime_error>(HasSubstr("other sessions")));
  }
  const auto other = Must(
      support::Process::Start({{support::Program("halo-server"), "serve", "--listen=127.0.0.1:0",
                                "--server-tenant-enabled=false", "--hyperfleet-tables=import",
                                store->flags()[0], store->flags()[1]}}));
  Start();
  Must(other->WaitForLine("listening on ", engine::Deadline::Infinite()));
  ExpectAnswersOf(source);
  flags.erase("hyperfleet-tables");
  Start();
  ExpectVerified();
}

TEST_P(HyperFleetTest, AnExportHasWhatWasWrittenSinceTheImport) {
  Fill();
  ASSERT_THAT(ImportRows(), StartsWith("0 "));
  Start();
  const Answer made = a().Post(
      kClusters, R"({"kind":"Cluster","name":"new","spec":{"a":[1.5]},"labels":{"b":"c"}})");
  ASSERT_EQ(made.status, 201);
  const std::string version = Run("select href from resources where id = id_of(8)")[0][0];
  ASSERT_LT(a().Call({"DELETE", version, "", support::HaloServer::Admin()}).status, 300);
  ASSERT_EQ(a().Post("/api/v1/experiments/exp-a/kill", R"({"reason":"r"})").Said(), "200");
  Must(a().server->Stop());
  const std::string back = NewDatabase();
  EXPECT_THAT(ExportRows(back), AllOf(ContainsRegex("^0 copied resources +40\n"),
                                      HasSubstr("left out 1 records of killswitch")));
  EXPECT_EQ(Must(support::Sql(back, "select name from resources where name in ('new', '4.17.0')")),
            support::Rows{{"new"}});
  Start();
  ExpectAnswersOf(back);
}

TEST_P(HyperFleetToFilesTest, AnExportCommitsOnlyAFaithfulCopyIntoEmptyTables) {
  Fill();
  ASSERT_THAT(ImportRows(), StartsWith("0 "));
  const std::string back = NewDatabase();
  EXPECT_THAT(ExportRows(back, {"--dry-run"}), ContainsRegex("^0 would copy resources +40\n"));
  Must(support::Sql(
      back,
      "create function damage() returns trigger as $$ begin new.value = 'x'; return new; end $$ "
      "language plpgsql; create trigger damage before insert on resource_labels for each row "
      "execute function damage()"));
  EXPECT_THAT(ExportRows(back), HasSubstr("export: verify: the rows of"));
  EXPECT_EQ(Must(support::SqlValue(back, "select count(*) from resources")), "0");
  EXPECT_THAT(ExportRows(source), HasSubstr("not empty"));
  Must(support::Sql(back, "alter table resources drop tenancy"));
  EXPECT_THAT(ExportRows(back), HasSubstr("has no column tenancy"));
}

}  // namespace
}  // namespace plane
