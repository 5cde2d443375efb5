// Today's programs open the stores of every release (README.md).

#include <algorithm>
#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include <absl/strings/str_format.h>
#include <gtest/gtest.h>

#include "api/common/json.h"
#include "tests/control_plane/controller/clickhouse.h"
#include "tests/control_plane/export/receiver.h"
#include "tests/control_plane/plane.h"
#include "tests/released/recording.h"
#include "tests/support/exposition.h"
#include "tests/support/halo_server.h"
#include "tests/support/paths.h"
#include "tests/support/status_matchers.h"

namespace released {
namespace {

using api::JsonValue;
using support::HaloServer;
using support::TestStore;

void ReplaceAll(std::string& text, std::string_view from, const std::string& to) {
  for (auto at = text.find(from); at != std::string::npos; at = text.find(from, at + to.size())) {
    text.replace(at, from.size(), to);
  }
}

// Later releases have more streams, so projections are matched by name.
api::JsonObject ByName(const JsonValue& replay) {
  api::JsonObject projections;
  for (const JsonValue& projection : replay.at("projections").as_array()) {
    projections[projection.at("name").as_string()] = projection;
  }
  return projections;
}

// The parameters are the release and the store: "files" or "postgres", or out of the kept files
// "backup", "export", "large_group", "restored", which is the backup after `halo restore-backup`,
// or "imported", which is the export imported into Postgres.
class ReleasedStoreTest : public testing::TestWithParam<std::tuple<std::string, std::string>> {
 protected:
  void SetUp() override {
    const auto& [release, source] = GetParam();
    expected_ = ExpectedOf(release);
    if (const JsonValue* time = expected_.as_object().if_contains("time")) {
      const std::int64_t now = engine::SystemClock().Now().micros / 1'000'000;
      clock_ = plane::ClockOffBy(absl::StrFormat("%+d", time->as_int64() - now));
    }
    const std::map<std::string, std::string> originals = {{"backup", "files"},
                                                          {"restored", "files"},
                                                          {"export", "postgres"},
                                                          {"imported", "postgres"}};
    original_ = originals.contains(source) ? originals.at(source) : source;
    answers_ = source == "large_group" ? api::JsonObject() : expected_.at(original_);
    if (source == "postgres" || source == "imported") {
      ASSERT_OK_AND_ASSIGN(cluster_, support::PostgresCluster::Start(
                                         {.settings = {{"fsync", "off"}}, .env = clock_}));
      ASSERT_OK_AND_ASSIGN(const std::string empty, cluster_->CreateDatabase("released"));
      ASSERT_OK_AND_ASSIGN(
          store_, TestStore::OnCluster(*cluster_, [&](const std::string&) { return empty; }));
      serve_flags_ = {"--auto-migrate"};
    } else {
      ASSERT_OK_AND_ASSIGN(store_, TestStore::OnFiles());
    }
    ASSERT_NO_FATAL_FAILURE(Unpack(release, source));
    if (expected_.as_object().contains("config")) {
      Configure();
    }
  }

  void Unpack(const std::string& release, const std::string& source) {
    const std::map<std::string, std::string> scripts = {
        {"files", R"(tar --no-same-owner -xzf "$0/files.tar.gz")"},
        // A psql from before August 2025 does not know \restrict.
        {"postgres", R"(zgrep -vE '^\\(un)?restrict ' "$0/postgres.sql.gz" |
                        psql -Xq -v ON_ERROR_STOP=1 "$1")"},
        {"backup", "mkdir -m 700 data; cp kept/backup.db data/halo.db"},
        {"export", "mv kept/export data"},
        {"large_group", "mv kept/large-group data"},
        {"restored", ""},
        {"imported", ""}};
    const std::string kept =
        R"([ ! -e "$0/kept.tar.gz" ] || tar --no-same-owner -xzf "$0/kept.tar.gz"; )";
    ASSERT_OK(
        support::RunToSuccess({.argv = {"bash", "-eo", "pipefail", "-c", kept + scripts.at(source),
                                        kFolder + release, store_->url()},
                               .working_directory = PathOf("")},
                              engine::Deadline::After(std::chrono::minutes(1))));
    if (source == "imported") {
      Execute("halo-server",
              OnStore({"import", "--auto-migrate", "--from-data-dir", "kept/export"}));
    } else if (source == "restored") {
      Halo({"restore-backup", "--create", "kept/backup.db"});
    }
  }

  std::string PathOf(const std::string& name) const {
    return store_->directory().path() + "/" + name;
  }

  // Puts this test's folder and servers in the place of the recorded ones. The receiver answers
  // 404 to other paths, as a registry without releases does.
  std::string Expand(const JsonValue& value) const {
    std::string text(value.as_string());
    const std::string url = receiver_.url();
    const std::size_t host = url.find("//") + 2;
    ReplaceAll(text, "$DIR", store_->directory().path());
    ReplaceAll(text, "http://127.0.0.1:1/audit", url);
    ReplaceAll(text, "http://127.0.0.1:1/events", url);
    ReplaceAll(text, "http://127.0.0.1:1/clickhouse", clickhouse_.url());
    ReplaceAll(text, "127.0.0.1:1/", url.substr(host, url.rfind('/') + 1 - host));
    return text;
  }

  void AddFlags(const std::string& member) {
    for (const JsonValue& flag : expected_.at(member).as_array()) {
      serve_flags_.push_back(Expand(flag));
    }
  }

  // Gives the server the files and flags that the release had.
  void Configure() {
    const support::PrivateDirectory& directory = store_->directory();
    std::filesystem::create_directory(PathOf("policy"));
    for (const auto& file : expected_.at("config").as_object()) {
      ASSERT_OK(directory.Write(std::string(file.key()), Expand(file.value())));
    }
    for (const std::string key : {"kill", "workload", "audit"}) {
      ASSERT_OK(directory.Write(key + ".pem", plane::PrivateKeyPem(key)));
    }
    AddFlags("flags");
  }

  void Start() {
    ASSERT_OK_AND_ASSIGN(server_, HaloServer::Start(*store_, serve_flags_, "ops",
                                                    support::Program("halo-server"), clock_));
    unproven_ = 0;
    // A starved server listens before its policy has loaded and its store has answered.
    ASSERT_TRUE(plane::Eventually([this] { return Get("/readyz").status == 200; }))
        << Get("/readyz").body << server_->process().Stderr();
  }

  support::HttpResponse Get(const std::string& path) const {
    return support::HttpClient(server_->url()).Get(path).value_or(support::HttpResponse());
  }

  std::optional<double> Metric(const std::string& name) const {
    return plane::Must(support::Exposition::Parse(Get("/metrics").body)).Value(name);
  }

  // A heartbeat that takes over a second proves nothing, so the server refuses the request before
  // it changes anything (docs/guarantees.md, P5). This repeats such a request, but no other 503.
  absl::StatusOr<support::HttpResponse> Send(const support::HttpRequest& request) {
    absl::StatusOr<support::HttpResponse> response;
    plane::Eventually([&] {
      response = support::HttpClient(server_->url()).Call(request);
      return !response.ok() || response->status != 503 ||
             Metric("halo_unproven_reads_total") != ++unproven_;
    });
    return response;
  }

  // Returns `[status, body]`.
  JsonValue Call(const std::string& method, const std::string& path, const std::string& body = "") {
    const auto response = Send({method, path, body, HaloServer::Admin()});
    EXPECT_OK(response);
    return response.ok() ? api::JsonArray{response->status, Parse(response->body)} : JsonValue();
  }

  JsonValue ReadRecordedPaths() {
    api::JsonObject answers;
    for (const auto& recorded : answers_.as_object()) {
      answers[recorded.key()] = Call("GET", recorded.key());
    }
    // This member is the present time.
    if (JsonValue* budgets = answers.if_contains("/api/v1/budgets")) {
      budgets->at(1).as_object().erase("at");
    }
    return answers;
  }

  // Runs a program in the test's folder, expects success and returns the output.
  std::string Execute(const std::string& program, std::vector<std::string> args) {
    args.insert(args.begin(), support::Program(program));
    const support::Finished done =
        support::RunProcess({.argv = args, .env = clock_, .working_directory = PathOf("")},
                            engine::Deadline::After(std::chrono::minutes(1)))
            .value();
    EXPECT_EQ(done.exit.code, 0) << testing::PrintToString(args) << done.out << done.err;
    return done.out;
  }

  std::vector<std::string> OnStore(std::vector<std::string> args) const {
    args.insert(args.end(), store_->flags().begin(), store_->flags().end());
    return args;
  }

  std::string Halo(std::vector<std::string> args) {
    return Execute("halo", OnStore(std::move(args)));
  }

  // Expects the recorded positions and digests. Returns whether all fold versions are the recorded
  // ones, because a state digest holds only within its fold version.
  bool ExpectRecordedReplay() {
    api::JsonObject recorded = ByName(expected_.at(original_ + "_digests"));
    const api::JsonObject now = ByName(Parse(Halo({"replay", "--output", "json"})));
    bool is_same_fold = true;
    for (auto& projection : recorded) {
      api::JsonObject& members = projection.value().as_object();
      if (members.at("fold_version") != now.at(projection.key()).at("fold_version")) {
        members.erase("fold_version");
        members.erase("state_digest");
        is_same_fold = false;
      }
    }
    ExpectKept(recorded, now, "replay");
    return is_same_fold;
  }

  JsonValue expected_;
  std::string original_;  // Whose recorded answers the store has to give.
  JsonValue answers_;
  plane::Receiver receiver_;
  plane::FakeClickHouse clickhouse_;
  std::vector<std::string> clock_;
  std::unique_ptr<support::PostgresCluster> cluster_;
  std::unique_ptr<TestStore> store_;
  std::vector<std::string> serve_flags_;
  std::unique_ptr<HaloServer> server_;
  int unproven_ = 0;  // The running server has refused so many requests for lack of a proof.
};

TEST_P(ReleasedStoreTest, AnswersAndReplaysAsItsReleaseDid) {
  ExpectRecordedReplay();
  ASSERT_NO_FATAL_FAILURE(Start());
  ASSERT_FALSE(answers_.as_object().empty());
  ExpectKept(answers_, ReadRecordedPaths(), "");
  // Resources need a credential where baseURL is https, as it is in every recorded configuration.
  for (const auto& recorded : answers_.as_object()) {
    if (recorded.key().starts_with("/api/hyperfleet/")) {
      ASSERT_OK_AND_ASSIGN(const auto anonymous, Send({"GET", recorded.key()}));
      EXPECT_EQ(anonymous.status, expected_.as_object().contains("config") ? 401 : 200)
          << recorded.key();
    }
  }
  ASSERT_OK(server_->Stop());
  ExpectRecordedReplay();
}

TEST_P(ReleasedStoreTest, TakesWritesAndOpensAgain) {
  ASSERT_NO_FATAL_FAILURE(Start());
  const auto audit_total = [this] {
    return Call("GET", "/api/v1/audit").at_pointer("/1/total").as_int64();
  };
  const std::int64_t entries = audit_total();
  const std::string old_cluster(
      Call("GET", support::kClusters).at_pointer("/1/items/0/href").as_string());
  EXPECT_TRUE(Call("PATCH", old_cluster, R"({"spec":{"upgraded":true}})").at(0) == 200);
  EXPECT_TRUE(
      Call("POST", support::kClusters, R"({"kind":"Cluster","name":"added","spec":{}})").at(0) ==
      201);
  EXPECT_TRUE(Call("POST", "/api/v1/experiments/opus-canary/kill", R"({"reason":"test"})").at(0) ==
              200);
  const JsonValue written = ReadRecordedPaths();
  ASSERT_OK(server_->Stop());
  Halo({"journal", "verify"});
  Halo({"audit", "verify"});

  ASSERT_NO_FATAL_FAILURE(Start());
  ExpectKept(written, ReadRecordedPaths(), "");
  EXPECT_TRUE(Call("GET", old_cluster).at_pointer("/1/spec/upgraded").as_bool());
  EXPECT_EQ(audit_total(), entries + 3);
}

class ReleasedCredentialsTest : public ReleasedStoreTest {
 protected:
  void ExpectRecordedAnswers() {
    const api::JsonObject& requests = expected_.at(original_ + "_requests").as_object();
    ASSERT_FALSE(requests.empty());
    for (const auto& named : requests) {
      ExpectRecordedAnswer(named.key());
    }
  }

  void ExpectRecordedAnswer(const std::string& name) {
    const api::JsonObject& recorded = expected_.at(original_ + "_requests").at(name).as_object();
    const auto text = [&](const char* key) { return std::string(recorded.at(key).as_string()); };
    support::HttpRequest request{text("method"), text("path"), text("body")};
    for (const auto& header : recorded.at("headers").as_object()) {
      request.headers.emplace_back(header.key(), api::ViewOf(header.value()));
    }
    ASSERT_OK_AND_ASSIGN(const auto response, Send(request));
    EXPECT_EQ(response.status, recorded.at("status").as_int64())
        << name << ": " << response.body << server_->process().Stderr();
    if (const JsonValue* answer = recorded.if_contains("answer")) {
      ExpectKept(*answer, Parse(response.body), name);
    }
  }
};

TEST_P(ReleasedCredentialsTest, LiveOnesWorkAndRevokedOnesDoNot) {
  ASSERT_NO_FATAL_FAILURE(Start());
  ExpectRecordedAnswers();
  ASSERT_OK(server_->Stop());
  Halo({"journal", "verify"});
}

TEST_P(ReleasedCredentialsTest, TheSameHoldsAfterACrashAndWithoutSnapshots) {
  ASSERT_NO_FATAL_FAILURE(Start());
  server_->Kill();
  serve_flags_.push_back("--cache-dir=" + PathOf("empty-cache"));
  ASSERT_NO_FATAL_FAILURE(Start());
  ExpectKept(answers_, ReadRecordedPaths(), "");
  ExpectRecordedAnswers();
}

class ReleasedCopyTest : public ReleasedCredentialsTest {};

TEST_P(ReleasedCopyTest, AnswersAndReplaysAsItsOriginalDid) {
  ExpectRecordedReplay();
  ASSERT_NO_FATAL_FAILURE(Start());
  ExpectKept(answers_, ReadRecordedPaths(), "");
  ExpectRecordedAnswers();
  ASSERT_OK(server_->Stop());
  Halo({"journal", "verify"});
  Halo({"audit", "verify", "--public-key-file", "audit.pub"});
}

class ReleasedLargeGroupTest : public ReleasedCredentialsTest {};

TEST_P(ReleasedLargeGroupTest, KeepsItsMembersAndTakesChanges) {
  ExpectRecordedReplay();
  ASSERT_NO_FATAL_FAILURE(Start());
  ExpectRecordedAnswers();
  ASSERT_OK(server_->Stop());
  Halo({"journal", "verify"});
  Halo({"audit", "verify"});
}

class ReleasedControllerTest : public ReleasedCredentialsTest {};

// The release's controller killed `harmful` and an operator lifted that. It is still as harmful.
TEST_P(ReleasedControllerTest, RepeatsNoKillAndNoEvent) {
  clickhouse_.SetWindow(
      "harmful",
      {.start = engine::Timestamp{(expected_.at("time").as_int64() - 3600) * 1'000'000}});
  clickhouse_.Set("harmful", "halo.api.error_rate", "gateway", plane::WorseSamples());
  AddFlags("controller_flags");
  ASSERT_NO_FATAL_FAILURE(Start());
  // The notifier sends in one round what it has found in the round before.
  ASSERT_TRUE(plane::Eventually([this] {
    return Metric("halo_controller_ticks_total") >= 1 && Metric("halo_notifier_rounds_total") >= 2;
  }));
  // It judges the other experiments, but not a run that it has rolled back.
  EXPECT_THAT(clickhouse_.Asked("opus-canary"), testing::Not(testing::IsEmpty()));
  EXPECT_THAT(clickhouse_.Asked("harmful"), testing::IsEmpty());
  EXPECT_EQ(Metric("halo_controller_errors_total"), 0) << server_->process().Stderr();
  for (const char* path :
       {"/api/v1/killswitch", "/api/v1/effects", "/api/v1/rollouts/new-model/approvals"}) {
    ExpectKept(answers_.at(path), Call("GET", path), path);
  }

  ExpectRecordedAnswer("decision of a pending request");
  ASSERT_TRUE(plane::Eventually(
      [this] { return receiver_.Bodies().find("request.denied") != std::string::npos; }));
  ASSERT_OK(server_->Stop());
  EXPECT_EQ(receiver_.requests().size(), 1) << receiver_.Bodies();
}

class ReleasedKeptFilesTest : public ReleasedCredentialsTest {
 protected:
  std::string Kept(const std::string& name) const {
    return absl::StrFormat("kept/%s-%s.jsonl", original_, name);
  }
  const JsonValue& Recorded(const char* member) const {
    return expected_.at(original_ + "_audit").at(member);
  }
  api::JsonArray Received() const {
    api::JsonArray entries;
    for (const api::RequestPtr& request : receiver_.requests()) {
      const JsonValue batch = Parse(std::string(request->body()));
      entries.insert(entries.end(), batch.as_array().begin(), batch.as_array().end());
    }
    return entries;
  }
};

TEST_P(ReleasedKeptFilesTest, SnapshotsMatchTheJournalAndAreUsed) {
  const std::string cache =
      PathOf(original_ == "files" ? "data/snapshots" : "kept/postgres-snapshots");
  const bool is_same_fold = ExpectRecordedReplay();
  std::map<std::string, int> counts;
  for (const auto& file : std::filesystem::directory_iterator(cache)) {
    if (is_same_fold) {
      Halo({"replay", "--compare", file.path()});
    }
    const std::string name = file.path().filename();
    ++counts[name.substr(0, name.rfind('-'))];
  }
  const int per_lane = std::get<0>(GetParam()) == "cd2696b" ? 1 : 2;
  EXPECT_THAT(counts, testing::ElementsAre(testing::Pair("snapshot-audit", per_lane),
                                           testing::Pair("snapshot-main", per_lane)));
  serve_flags_.push_back("--cache-dir=" + cache);
  ASSERT_NO_FATAL_FAILURE(Start());
  ExpectKept(answers_, ReadRecordedPaths(), "");
  ExpectRecordedAnswers();
  // The server warns of every snapshot that it does not use.
  EXPECT_THAT(server_->process().Stderr(), testing::Not(testing::HasSubstr("snapshot")));
}

TEST_P(ReleasedKeptFilesTest, TheAuditCopiesVerifyAndTheSinkAndTheSignerContinueThem) {
  for (const std::string copy : {"audit", "sink"}) {
    Execute("halo", {"audit", "verify", "--file", Kept(copy), "--public-key-file", "audit.pub",
                     "--expect-head", std::string(Recorded("head").as_string()), "--expect-total",
                     api::CanonicalJson(Recorded("total"))});
  }
  Execute("halo", {"audit", "check", Kept("proof"), "--public-key-file", "audit.pub"});

  // The sink's copy also has the entries that retention has cut from the store.
  Halo({"audit", "verify", "--file", Kept("sink"), "--public-key-file", "audit.pub"});

  AddFlags("audit_flags");
  ASSERT_NO_FATAL_FAILURE(Start());
  EXPECT_TRUE(Call("POST", "/api/v1/experiments/checkout/kill", R"({"reason":"test"})").at(0) ==
              200);
  ASSERT_TRUE(plane::Eventually([this] {
    const api::JsonArray entries = Received();
    return !entries.empty() && entries.back().at("action") == "audit.checkpoint";
  }));
  ASSERT_OK(server_->Stop());
  const JsonValue next = Received().front();
  EXPECT_EQ(next.at("seq").as_int64(), Recorded("total").as_int64() + 1);
  ExpectKept(Recorded("head"), next.at("prev"), "prev");
  Halo({"audit", "verify", "--public-key-file", "audit.pub", "--heads-from", Kept("sink")});
}

std::string NameOf(const testing::TestParamInfo<ReleasedStoreTest::ParamType>& store) {
  std::string name = std::get<0>(store.param) + "_" + std::get<1>(store.param);
  std::ranges::replace_if(name, [](char c) { return c == '.' || c == '-'; }, '_');
  return name;
}

INSTANTIATE_TEST_SUITE_P(Releases, ReleasedStoreTest,
                         testing::Combine(testing::ValuesIn(Releases()),
                                          testing::Values("files", "postgres")),
                         NameOf);
INSTANTIATE_TEST_SUITE_P(Releases, ReleasedCredentialsTest,
                         testing::Combine(testing::ValuesIn(ReleasesWith("files_requests")),
                                          testing::Values("files", "postgres")),
                         NameOf);
INSTANTIATE_TEST_SUITE_P(Releases, ReleasedCopyTest,
                         testing::Combine(testing::ValuesIn(ReleasesWith("audit_flags")),
                                          testing::Values("backup", "restored", "export",
                                                          "imported")),
                         NameOf);
INSTANTIATE_TEST_SUITE_P(Releases, ReleasedLargeGroupTest,
                         testing::Combine(testing::ValuesIn(ReleasesWith("large_group_requests")),
                                          testing::Values("large_group")),
                         NameOf);
INSTANTIATE_TEST_SUITE_P(Releases, ReleasedControllerTest,
                         testing::Combine(testing::ValuesIn(ReleasesWith("controller_flags")),
                                          testing::Values("files", "postgres")),
                         NameOf);
INSTANTIATE_TEST_SUITE_P(Releases, ReleasedKeptFilesTest,
                         testing::Combine(testing::ValuesIn(ReleasesWith("audit_flags")),
                                          testing::Values("files", "postgres")),
                         NameOf);

}  // namespace
}  // namespace released
