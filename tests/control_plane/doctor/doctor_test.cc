// `halo doctor` on healthy and broken installations.

#include "api/cli/doctor/doctor.h"

#include <filesystem>
#include <sstream>

#include <sqlite3.h>

#include "engine/base/bytes.h"
#include "engine/base/checksum.h"
#include "engine/base/sha256.h"
#include "engine/sqlite/wal_reset.h"
#include "tests/control_plane/plane.h"
#include "tests/support/certificate.h"

namespace plane {
namespace {

using testing::AllOf;
using testing::ContainsRegex;
using testing::StartsWith;

class Doctor : public Plane {
 protected:
  // Returns the exit code and the report, whose columns are one blank apart.
  static std::string Check(std::vector<std::string> args,
                           const std::vector<std::string>& env = {}) {
    args.insert(args.begin(), {support::Program("halo"), "doctor"});
    const auto run =
        Must(support::RunProcess({.argv = args, .env = env}, engine::Deadline::Infinite()));
    std::string report = std::to_string(run.exit.code) + " " + run.out;
    report.erase(
        std::ranges::unique(report, [](char a, char b) { return a == ' ' && b == ' '; }).begin(),
        report.end());
    return report;
  }

  std::string CheckStore(std::vector<std::string> more = {},
                         const std::vector<std::string>& env = {}) const {
    more.insert(more.end(), store->flags().begin(), store->flags().end());
    return Check(more, env);
  }

  void Run(const std::string& sql) const {
    if (GetParam() == "Files") {
      Must(support::RunProcess({{"sqlite3", store->data_dir() + "/halo.db", sql}},
                               engine::Deadline::Infinite()));
    } else {
      Must(support::Sql(store->owner_url(), sql));
    }
  }

  void Kill() {
    ASSERT_EQ(a().Post("/api/v1/experiments/opus-canary/kill", R"({"reason":"r"})").Said(), "200");
  }
};

class DoctorTest : public Doctor {};
class DoctorOnFilesTest : public Doctor {};
class DoctorOnPostgresTest : public Doctor {};
ON_BOTH_STORES(DoctorTest);
ON_STORES(DoctorOnFilesTest, "Files");
ON_STORES(DoctorOnPostgresTest, "Postgres");

TEST(DoctorFlagsTest, TwoStoresAreRefusedBeforeAnyCheck) {
  api::cli::DoctorFlags flags;
  flags.store.data_dir = "data";
  flags.store.database_url_file = "url.txt";
  std::ostringstream out;
  EXPECT_TRUE(absl::IsInvalidArgument(api::cli::Doctor(flags, api::cli::Format::kText, out)));
  EXPECT_EQ(out.str(), "");
}

TEST_P(DoctorTest, ShowsTheSizesOfStreams) {
  Start();
  Kill();
  EXPECT_THAT(CheckStore(), ContainsRegex("ok streams killswitch has about [1-9][0-9]+ bytes in 1 "
                                          "record, and gets [1-9][0-9]+ bytes a day"));
}

TEST_P(DoctorTest, FailsWhenAReplicaHasReportedADamagedRow) {
  Start();
  Must(a().server->Stop());
  std::string streams;
  std::string checksum;
  engine::AppendU64(6, streams);
  engine::AppendU64(engine::Checksum64(streams), checksum);
  const auto bytes = [](const std::string& text) {
    return (GetParam() == "Files" ? "x'" : "'\\x") + engine::ToHex(text) + "'";
  };
  Run("insert into halo_kv (key, value, number) values (" + bytes("halo/checkpoint/1/damaged") +
      ", " + bytes(checksum + streams) + ", 0)");
  const auto server = Must(support::HaloServer::Start(*store));
  EXPECT_THAT(CheckStore({"--server", server->url()}),
              StartsWith("1 fail journal a replica has found a damaged row"));
}

TEST_P(DoctorTest, AHealthyInstallationPassesRunningAndStopped) {
  Start();
  Kill();
  EXPECT_THAT(
      CheckStore({"--server", a().server->url(), "--policy-dir", PathOf("policy")}),
      AllOf(StartsWith("0 "), HasSubstr("is ready"), HasSubstr("replicas: 1 of version"),
            HasSubstr("ok rights"), HasSubstr("ok clocks"),
            HasSubstr("skip certificates not checked"), Not(HasSubstr("different policies"))));
  const std::string url = a().server->url();
  Must(a().server->Stop());
  const std::string streams =
      Must(support::RunHalo({"journal", "streams", store->flags()[0], store->flags()[1]})).out;
  EXPECT_THAT(CheckStore({"--output", "json"}),
              AllOf(StartsWith("0 "), HasSubstr(R"("healthy":true)")));
  EXPECT_EQ(
      Must(support::RunHalo({"journal", "streams", store->flags()[0], store->flags()[1]})).out,
      streams);
  EXPECT_THAT(Check({"--server", url}), StartsWith("1 fail server"));
}

TEST_P(DoctorTest, DamageInAStoppedStoreComesBeforeWarnings) {
  Start();
  Kill();
  Must(a().server->Stop());
  Run("update halo_journal set digest = 1 where stream_id = 1");
  const std::string certificate = Write("tls.crt", Must(support::MakeCertificate()).certificate);
  EXPECT_THAT(
      CheckStore({"--cert-file", certificate}),
      AllOf(StartsWith("1 fail journal"), ContainsRegex("restore a backup.*\nwarn certificates")));
}

TEST_P(DoctorTest, ASinkThatRefusesIsNamed) {
  // The receiver speaks no TLS.
  const auto elsewhere = Must(support::TestStore::OnFiles());
  const auto receiver = Must(support::HaloServer::Start(*elsewhere));
  flags["audit-config"] =
      Write("audit.json", R"({"export":{"sinks":[{"name":"siem","type":"webhook","url":"https)" +
                              receiver->url().substr(4) + R"("}]}})");
  Start();
  Kill();
  const std::string token = "HALO_TOKEN=" + support::HaloServer::Admin()[0].second.substr(7);
  const std::string finding = "1 fail sinks sink siem is 1 entries behind: ";
  EXPECT_TRUE(Eventually(
      [&] { return Check({"--server", a().server->url()}, {token}).starts_with(finding); }));
  Must(a().server->Stop());
  EXPECT_THAT(CheckStore({"--audit-config", flags["audit-config"]}), StartsWith(finding));
}

TEST_P(DoctorOnFilesTest, CertificatesAreJudgedByTheirDates) {
  const support::Certificate made = Must(support::MakeCertificate());
  const std::vector<std::string> args = {"--cert-file", Write("tls.crt", made.certificate)};
  EXPECT_THAT(Check(args),
              AllOf(StartsWith("0 warn certificates"), HasSubstr("tls.crt expires at 20")));
  EXPECT_THAT(Check(args, ClockOffBy("+25h")),
              AllOf(StartsWith("1 fail"), HasSubstr("expired at")));
  EXPECT_THAT(Check(args, ClockOffBy("-2h")),
              AllOf(StartsWith("1 fail"), HasSubstr("not valid yet")));
  EXPECT_THAT(Check({"--cert-file", Write("tls.key", made.key)}),
              HasSubstr("has no certificate in PEM"));

  flags["server-https-enabled"] = "";
  flags["server-https-cert-file"] = PathOf("tls.crt");
  flags["server-https-key-file"] = PathOf("tls.key");
  Start();
  EXPECT_THAT(Check({"--server", a().server->url()}), StartsWith("1 fail server"));
  EXPECT_THAT(Check({"--server", a().server->url(), "--ca-file", PathOf("tls.crt")}),
              StartsWith("0 warn certificates the certificate of 127.0.0.1"));
}

TEST_P(DoctorOnFilesTest, AnOlderOrRefusedPolicyIsNamed) {
  Start();
  std::filesystem::copy(PathOf("policy"), PathOf("next"));
  Replace("next/policy.yaml", "percent: 50", "percent: 51");
  EXPECT_THAT(Check({"--server", a().server->url(), "--policy-dir", PathOf("next")}),
              HasSubstr("have different policies"));
  Write("policy/broken.yaml", "kind: [");
  EXPECT_THAT(Check({}, {"HALO_POLICY_DIR=" + PathOf("policy")}),
              testing::AllOf(StartsWith("1 fail policy broken.yaml:1: error: invalid YAML"),
                             HasSubstr("fail policy a server would refuse")));
  EXPECT_TRUE(Eventually([&] {
    return Check({"--server", a().server->url()}).find("serves an older policy") !=
           std::string::npos;
  }));
}

TEST_P(DoctorOnFilesTest, AListenerWithoutMetricsSkipsTheirChecks) {
  flags["metrics-on-main-listener=false"] = "";
  Start();
  EXPECT_EQ(a().Get("/metrics").status, 404);
  EXPECT_THAT(Check({"--server", a().server->url()}),
              AllOf(StartsWith("0 "), HasSubstr("skip clocks")));
}

TEST_P(DoctorOnFilesTest, AMissingStoreAndOpenFilesAreNamed) {
  EXPECT_THAT(CheckStore(), StartsWith("1 fail disk cannot open"));
  EXPECT_FALSE(std::filesystem::exists(store->data_dir()));
  EXPECT_THAT(Check({"--data-dir", PathOf("policy")}), HasSubstr("holds no Halo store"));
  Start();
  std::filesystem::permissions(store->data_dir() + "/halo.db", std::filesystem::perms::all);
  EXPECT_THAT(CheckStore(), ContainsRegex("warn rights .*halo.db is open to all users"));
  std::filesystem::permissions(store->data_dir() + "/halo.db", std::filesystem::perms::owner_read);
  EXPECT_THAT(CheckStore(), ContainsRegex("^1 fail rights .*halo.db is read-only"));
  EXPECT_THAT(Check({"--database-url-file", "postgresql://app:secret@localhost/halo"}),
              AllOf(HasSubstr("not a URL"), Not(HasSubstr("secret"))));
  EXPECT_THAT(Check({"--server", "https://user:secret@localhost"}),
              AllOf(StartsWith("1 "), Not(HasSubstr("secret"))));
}

TEST(WalResetTest, TheFixedVersionsAreKnown) {
  for (const int version : {3'037'000, 3'044'005, 3'045'000, 3'050'006, 3'051'000, 3'051'002}) {
    EXPECT_TRUE(engine::sqlite::HasWalResetBug(version)) << version;
  }
  for (const int version : {3'044'006, 3'050'007, 3'051'003, 3'053'000}) {
    EXPECT_FALSE(engine::sqlite::HasWalResetBug(version)) << version;
  }
}

TEST_P(DoctorOnFilesTest, OnlyAStoreThatLitestreamWritesIsWarnedOfTheWalResetBug) {
  for (const bool has_litestream : {false, true}) {
    Start();
    Must(a().server->Stop());
    const bool applies =
        has_litestream && engine::sqlite::HasWalResetBug(sqlite3_libversion_number());
    EXPECT_EQ(a().server->process().Stderr().find("WAL-reset") != std::string::npos, applies);
    EXPECT_EQ(CheckStore().starts_with("0 warn journal Litestream has written"), applies);
    Run("create table if not exists _litestream_seq (id integer primary key, seq integer)");
  }
}

TEST_P(DoctorOnFilesTest, TheServersConfigurationFileIsRead) {
  Start();
  const support::Certificate made = Must(support::MakeCertificate());
  const std::string config = Write(
      "config.yaml", "halo: {data_dir: " + store->data_dir() + ", policy_dir: " + PathOf("policy") +
                         "}\nserver: {jwt: {enabled: false}}\nhealth: {tls: {enabled: true, " +
                         "cert_file: " + Write("tls.crt", made.certificate) +
                         ", key_file: " + Write("tls.key", made.key) + "}}\n");
  for (const std::string& report :
       {Check({"--config", config}), Check({}, {"HALO_CONFIG=" + config}),
        Check({}, {"HYPERFLEET_CONFIG=" + config})}) {
    EXPECT_THAT(report, AllOf(StartsWith("0 "), HasSubstr("ok config"), HasSubstr("ok rights"),
                              HasSubstr("tls.crt expires"), Not(HasSubstr("skip policy"))));
  }
  EXPECT_THAT(Check({"--config", config}, {"HYPERFLEET_HALO_DATA_DIR=" + PathOf("policy")}),
              HasSubstr("policy holds no Halo store"));
  EXPECT_THAT(Check({"--config", config}, {"HALO_DATA_DIRS=x"}),
              StartsWith("0 warn config HALO_DATA_DIRS is not a setting"));
  Replace("config.yaml", "server: {", "server: {port: 99999, ");
  EXPECT_THAT(Check({"--config", config}), StartsWith("1 fail config server.port in "));
  Replace("config.yaml", "port", "prot");
  EXPECT_THAT(Check({"--config", config}),
              ContainsRegex("^1 fail config .*unknown key server.prot"));
}

TEST_P(DoctorOnFilesTest, EveryRefusedSettingIsNamedInOneRun) {
  const std::string config = Write("config.yaml", R"(server:
  prot: 1
  jwt:
    configs:
      - {issuer_url: 'https://a.example', jwk_cert_file: keys}
      - {issuer_url: 'https://b.example', jwk_cert_file: keys}
  tenant: {enabled: true, system_header: X-S, dimensions: [{header: X-O, key: o, required: true}]}
halo: {colour: red}
)");
  const std::string tokens = Write("tokens", "ann:123\nbob:456\n");
  const std::string report =
      Check({"--config", config, "--", "--admin-token-file", tokens, "--workers=0", "--gone=1"},
            {"HALO_DEVICE_TTL=soon"});
  for (const std::string refused :
       {"unknown key server.prot", "unknown key halo.colour", "a.example has no audience",
        "b.example has no audience", "trusted_proxy_cidrs", "line 1: the token",
        "line 2: the token", "--workers", "does not take `--gone`", "HALO_DEVICE_TTL"}) {
    EXPECT_THAT(report, ContainsRegex("fail config [^\n]*" + refused));
  }
  EXPECT_THAT(report, StartsWith("1 "));
}

TEST_P(DoctorOnFilesTest, TheServersFlagsAndVariablesAreCheckedWithoutAFile) {
  const std::string weak = Write("weak", "ann:123");
  const std::string strong = Write("strong", "ann:" + OperatorToken(kAlice));
  EXPECT_THAT(Check({}, {"HALO_ADMIN_TOKEN_FILE=" + weak}), StartsWith("1 fail config HALO_ADMIN"));
  EXPECT_THAT(Check({"--", "--admin-token-file", weak}), StartsWith("1 fail config --admin"));
  EXPECT_THAT(Check({"--", "--admin-token-file", strong}),
              AllOf(StartsWith("0 "), HasSubstr("ok config")));
  // The server may get its tokens by a flag that the doctor was not told of.
  const std::string config = Write("config.yaml", "server: {jwt: {enabled: true}}");
  EXPECT_THAT(Check({"--config", config}), StartsWith("0 warn config a server would not start"));
  EXPECT_THAT(Check({"--config", config, "--", "--admin-token-file", strong}),
              HasSubstr("ok config"));
}

TEST_P(DoctorOnPostgresTest, TheConfigurationFileMayNameTheDatabasePartByPart) {
  const auto part = [this](const std::string& value) {
    return Must(support::SqlValue(store->url(), "select " + value));
  };
  const std::string config =
      "server: {jwt: {enabled: false}}\ndatabase: {host: " +
      support::SharedCluster().socket_directory() + ", port: " + part("current_setting('port')") +
      ", name: " + part("current_database()") + ", username: " + part("current_user") + "}\n";
  EXPECT_THAT(Check({"--config", Write("config.yaml", config)}),
              AllOf(StartsWith("0 "), HasSubstr("ok config"), HasSubstr("ok rights"),
                    HasSubstr("ok journal")));
}

TEST_P(DoctorOnPostgresTest, MissingAndSurplusRightsAreNamed) {
  Run("do $$ begin execute (select format('revoke insert on halo_journal from %I', grantee) from "
      "information_schema.table_privileges where table_name = 'halo_journal' and grantee <> "
      "current_user limit 1); end $$");
  EXPECT_THAT(CheckStore(),
              AllOf(StartsWith("1 fail rights the role lacks"), HasSubstr("halo_journal")));
  EXPECT_THAT(Check({"--database-url-file", Write("owner", store->owner_url())}),
              StartsWith("0 warn rights the role may update halo_journal"));
}

TEST_P(DoctorOnPostgresTest, ClocksAndVersionsOfAllReplicasAreCompared) {
  Start();
  EXPECT_THAT(CheckStore({}, ClockOffBy("+5m")),
              ContainsRegex("^1 fail clocks the clock of this machine is (299|300).* ahead of"));
  const Replica late = StartAnother(ClockOffBy("-45"));
  EXPECT_TRUE(Eventually(
      [&] { return Check({"--server", late.server->url()}).starts_with("0 warn clocks"); }));
  Run("insert into halo_beats select (jsonb_populate_record(r, jsonb_build_object("
      "'replica', replica || '0', 'at', now() - interval '12 s'))).* from halo_beats r limit 1");
  const std::vector<std::string> server = {"--server", a().server->url()};
  EXPECT_TRUE(
      Eventually([&] { return Check(server).find("replicas: 3 of") != std::string::npos; }));
  EXPECT_THAT(CheckStore(server), Not(HasSubstr("replicas: 3 of")));
  Run("insert into halo_beats select (jsonb_populate_record(r, jsonb_build_object("
      "'replica', 'old-1', 'at', now() + '50 s'))).* from halo_beats r limit 1");
  EXPECT_TRUE(Eventually([&] {
    return CheckStore().find("warn versions the replicas differ: 2 of version") !=
           std::string::npos;
  }));
  EXPECT_TRUE(Eventually([&] {
    return Check({"--server", a().server->url()}).find("the replicas differ") != std::string::npos;
  }));
}

TEST_P(DoctorOnPostgresTest, UnsafeSettingsAndAnEmptyOrAbsentDatabaseAreNamed) {
  const auto cluster = Must(
      support::PostgresCluster::Start({.settings = {{"fsync", "off"}, {"autovacuum", "off"}}}));
  const std::vector<std::string> args = {"--database-url-file",
                                         Write("url", cluster->Url("postgres"))};
  EXPECT_THAT(Check(args), AllOf(StartsWith("1 fail database"), HasSubstr("halo-server migrate"),
                                 HasSubstr("fsync or full_page_writes is off"),
                                 HasSubstr("warn database autovacuum is off")));
  Must(cluster->Stop(support::StopMode::kImmediate));
  EXPECT_THAT(Check(args), AllOf(StartsWith("1 fail database"), HasSubstr("that Postgres runs")));
}

}  // namespace
}  // namespace plane
