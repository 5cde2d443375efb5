// The fixture unpacks a store of a release, and runs today's programs on it.

#pragma once

#include <algorithm>
#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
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

using api::JsonValue;
using support::HaloServer;
using support::TestStore;

inline void ReplaceAll(std::string& text, std::string_view from, const std::string& to) {
  for (auto at = text.find(from); at != std::string::npos; at = text.find(from, at + to.size())) {
    text.replace(at, from.size(), to);
  }
}

// Later releases have more streams, so projections are matched by name.
inline api::JsonObject ByName(const JsonValue& replay) {
  api::JsonObject projections;
  for (const JsonValue& projection : replay.at("projections").as_array()) {
    projections[projection.at("name").as_string()] = projection;
  }
  return projections;
}

// The parameters are the release and the store: "files" or "postgres", or out of the kept files
// "backup", "export", "large_group", "restored", which is the backup after `halo restore-backup`,
// "imported", which is the export imported into Postgres, or a further store: "teams_files",
// "teams_postgres" and so on.
class ReleasedStoreTest : public testing::TestWithParam<std::tuple<std::string, std::string>> {
 protected:
  void SetUp() override {
    ASSERT_NO_FATAL_FAILURE(Load());
    MigrateDatabase();
  }

  // Leaves a recorded store as its release has left it.
  void Load() {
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
    if (IsFurther(source)) {
      further_ = source.substr(0, source.rfind('_'));
    }
    if (source.ends_with("postgres") || source == "imported") {
      ASSERT_OK_AND_ASSIGN(cluster_, support::PostgresCluster::Start(
                                         {.settings = {{"fsync", "off"}}, .env = clock_}));
      ASSERT_OK_AND_ASSIGN(const std::string empty, cluster_->CreateDatabase("released"));
      ASSERT_OK_AND_ASSIGN(
          store_, TestStore::OnCluster(*cluster_, [&](const std::string&) { return empty; }));
      is_held_ = expected_.as_object().contains("dumps_are_held");
    } else {
      ASSERT_OK_AND_ASSIGN(store_, TestStore::OnFiles());
    }
    ASSERT_NO_FATAL_FAILURE(Unpack(release, source.substr(further_.size())));
    if (expected_.as_object().contains("config")) {
      Configure();
    }
    // The confirmed time ends the pause of removals that a start on an old store may cause.
    if (const JsonValue* store = answers_.as_object().if_contains("/api/v1/store")) {
      const engine::Timestamp time{expected_.at("time").as_int64() * 1'000'000};
      serve_flags_.push_back("--expect-store=" + Expand(store->at_pointer("/1/id")));
      serve_flags_.push_back("--confirm-time=" + engine::FormatTimestamp(time));
    }
  }

  // A data directory needs no command.
  void MigrateDatabase() {
    if (cluster_ != nullptr) {
      Execute("halo-server", OnStore({"migrate"}));
    }
  }

  void Unpack(const std::string& release, const std::string& source) {
    const std::map<std::string, std::string> scripts = {
        {"files", R"(tar --no-same-owner -xzf "$0/files.tar.gz")"},
        {"postgres", R"(load "$0/postgres.sql.gz" "$1")"},
        {"_files", R"(mv "kept/$2" data)"},
        {"_postgres", R"(load "kept/$2.sql" "$1")"},
        {"backup", "mkdir -m 700 data; cp kept/backup.db data/halo.db"},
        {"export", "mv kept/export data"},
        {"large_group", "mv kept/large-group data"},
        {"restored", ""},
        {"imported", ""}};
    // A psql from before August 2025 does not know \restrict. Unless its restore is confirmed, the
    // database stands in for the one that was dumped, so it has neither that one's note nor the
    // identifier of its cluster.
    const std::string prelude = R"(
      is_held=$3
      load() {
        zgrep -vE '^\\(un)?restrict ' "$1" | psql -Xq -v ON_ERROR_STOP=1 "$2"
        $is_held || psql -Xq "$2" -c "delete from halo_epoch where server_start = '-infinity'" \
          -c "update halo_epoch set system_identifier = c.system_identifier
              from pg_control_system() c"
      }
      [ ! -e "$0/kept.tar.gz" ] || tar --no-same-owner -xzf "$0/kept.tar.gz"
    )";
    ASSERT_OK(support::RunToSuccess(
        {.argv = {"bash", "-eo", "pipefail", "-c", prelude + scripts.at(source), kFolder + release,
                  store_->url(), further_, is_held_ ? "true" : "false"},
         .working_directory = PathOf("")},
        engine::Deadline::After(std::chrono::minutes(1))));
    if (source == "imported") {
      Execute("halo-server",
              OnStore({"import", "--auto-migrate", "--from-data-dir", "kept/export"}));
    } else if (source == "restored") {
      Halo({"restore-backup", "--create", "kept/backup.db"});
      // A confirmation would add an audit entry that the recorded answers lack.
      ASSERT_OK(support::RunToSuccess(
          {.argv = {"sqlite3", PathOf("data/halo.db"),
                    "delete from halo_kv where cast(key as text) = 'recovery/location'"}},
          engine::Deadline::After(std::chrono::minutes(1))));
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
    for (const auto& file : expected_.at("config").as_object()) {
      std::filesystem::create_directory(std::filesystem::path(PathOf(file.key())).parent_path());
      ASSERT_OK(directory.Write(std::string(file.key()), Expand(file.value())));
    }
    for (const std::string key : {"kill", "workload", "audit"}) {
      ASSERT_OK(directory.Write(key + ".pem", plane::PrivateKeyPem(key)));
    }
    AddFlags(further_.empty() ? "flags" : further_ + "_flags");
  }

  void Start() {
    ASSERT_OK_AND_ASSIGN(server_, HaloServer::Start(*store_, serve_flags_, "ops",
                                                    support::Program("halo-server"), clock_));
    unproven_ = 0;
    if (std::exchange(is_held_, false)) {
      ASSERT_NO_FATAL_FAILURE(ConfirmRestore());
    }
    // A starved server listens before its policy has loaded and its store has answered.
    ASSERT_TRUE(plane::Eventually([this] { return Get("/readyz").status == 200; }))
        << Get("/readyz").body << server_->process().Stderr();
  }

  void ConfirmRestore() {
    ASSERT_TRUE(plane::Eventually([this] {
      return Get("/readyz").body.find("the store was restored or copied") != std::string::npos;
    })) << Get("/readyz").body
        << server_->process().Stderr();
    ASSERT_OK_AND_ASSIGN(const auto kills,
                         support::HttpClient(server_->url())
                             .Call({"GET", "/api/v1/killswitch", "", HaloServer::Admin()}));
    EXPECT_EQ(kills.status, 503);
    ++unproven_;
    Halo({"recover", "confirm", "--reason", "a test", "--yes"});
  }

  support::HttpResponse Get(const std::string& path) const {
    return support::HttpClient(server_->url()).Get(path).value_or(support::HttpResponse());
  }

  std::optional<double> Metric(const std::string& name) const {
    return plane::Must(support::Exposition::Parse(Get("/metrics").body)).Value(name);
  }

  // A heartbeat that takes over a second proves nothing, so the server refuses the request before
  // it changes anything (docs/reference/guarantees.md). This repeats such a request, but no other
  // 503.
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
  std::string further_;   // The name of a further store, such as "teams", or else empty.
  JsonValue answers_;
  plane::Receiver receiver_;
  plane::FakeClickHouse clickhouse_;
  std::vector<std::string> clock_;
  std::unique_ptr<support::PostgresCluster> cluster_;
  std::unique_ptr<TestStore> store_;
  std::vector<std::string> serve_flags_;
  std::unique_ptr<HaloServer> server_;
  bool is_held_ = false;  // The restore of the dump has yet to be confirmed.
  int unproven_ = 0;      // The running server has refused so many requests for lack of a proof.
};

inline std::string NameOf(const testing::TestParamInfo<ReleasedStoreTest::ParamType>& store) {
  std::string name = std::get<0>(store.param) + "_" + std::get<1>(store.param);
  std::ranges::replace_if(name, [](char c) { return c == '.' || c == '-'; }, '_');
  return name;
}

}  // namespace released
