// Today's programs open the stores of every release (README.md).

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>
#include <tuple>
#include <vector>

#include <absl/strings/str_format.h>
#include <gtest/gtest.h>

#include "api/json.h"
#include "tests/control_plane/plane.h"
#include "tests/support/halo_server.h"
#include "tests/support/paths.h"
#include "tests/support/status_matchers.h"

namespace released {
namespace {

using api::JsonValue;
using support::HaloServer;
using support::TestStore;

constexpr char kFolder[] = HALO_SOURCE_ROOT "/tests/released/";

std::vector<std::string> Releases() {
  std::vector<std::string> names;
  for (const auto& entry : std::filesystem::directory_iterator(kFolder)) {
    if (entry.is_directory()) {
      names.push_back(entry.path().filename());
    }
  }
  std::ranges::sort(names);
  return names;
}

JsonValue Parse(const std::string& text) {
  const api::JsonParse parsed = api::ParseJson(text);
  EXPECT_TRUE(parsed.ok()) << text;
  return parsed.value.value_or(nullptr);
}

JsonValue ExpectedOf(const std::string& release) {
  std::ifstream file(kFolder + release + "/expected.json");
  return Parse({std::istreambuf_iterator<char>(file), {}});
}

// The first release kept no credentials.
std::vector<std::string> ReleasesWithCredentials() {
  std::vector<std::string> names = Releases();
  std::erase(names, "53b8433");
  return names;
}

// Expects everything of `before` in `now`, whose objects may have more members.
void ExpectKept(const JsonValue& before, const JsonValue& now, const std::string& path) {
  if (before.is_object() && now.is_object()) {
    for (const auto& member : before.get_object()) {
      const std::string key = member.key();
      // These two report the progress of a background check.
      if (key != "verifiedThrough" && key != "fullScanAt") {
        ASSERT_TRUE(now.get_object().contains(key)) << path << "." << key << " is gone";
        ExpectKept(member.value(), now.at(key), path + "." + key);
      }
    }
  } else if (before.is_array() && now.is_array()) {
    ASSERT_EQ(now.get_array().size(), before.get_array().size()) << path;
    for (std::size_t i = 0; i < before.get_array().size(); ++i) {
      ExpectKept(before.at(i), now.at(i), path + "." + std::to_string(i));
    }
  } else {
    EXPECT_EQ(api::CanonicalJson(now), api::CanonicalJson(before)) << path;
  }
}

// The parameters are the release and the backend.
class ReleasedStoreTest : public testing::TestWithParam<std::tuple<std::string, std::string>> {
 protected:
  void SetUp() override {
    const auto& [release, backend] = GetParam();
    const JsonValue expected = ExpectedOf(release);
    if (const JsonValue* time = expected.as_object().if_contains("time")) {
      const std::int64_t now = engine::SystemClock().Now().micros / 1'000'000;
      clock_ = plane::ClockOffBy(absl::StrFormat("%+d", time->as_int64() - now));
    }
    answers_ = expected.at(backend);
    digests_ = expected.at(backend + "_digests");
    std::string unpack = "tar --no-same-owner -xzf files.tar.gz -C \"$0\"";
    if (backend == "files") {
      ASSERT_OK_AND_ASSIGN(store_, TestStore::OnFiles());
    } else {
      ASSERT_OK_AND_ASSIGN(cluster_, support::PostgresCluster::Start({.env = clock_}));
      ASSERT_OK_AND_ASSIGN(const std::string empty, cluster_->CreateDatabase("released"));
      ASSERT_OK_AND_ASSIGN(
          store_, TestStore::OnCluster(*cluster_, [&](const std::string&) { return empty; }));
      // A psql from before August 2025 does not know \restrict.
      unpack =
          R"(zgrep -vE '^\\(un)?restrict ' postgres.sql.gz | psql -Xq -v ON_ERROR_STOP=1 "$1")";
      serve_flags_ = {"--auto-migrate"};
    }
    ASSERT_OK(support::RunToSuccess({.argv = {"bash", "-o", "pipefail", "-c", unpack,
                                              store_->directory().path(), store_->url()},
                                     .working_directory = kFolder + release},
                                    engine::Deadline::After(std::chrono::minutes(1))));
    if (expected.as_object().contains("config")) {
      Configure(expected);
    }
  }

  // Gives the server the files and flags that the release had.
  void Configure(const JsonValue& expected) {
    const support::PrivateDirectory& directory = store_->directory();
    const auto expand = [&directory](const JsonValue& value) {
      constexpr std::string_view kMark = "$DIR";
      std::string text(value.as_string());
      for (auto at = text.find(kMark); at != std::string::npos; at = text.find(kMark, at + 1)) {
        text.replace(at, kMark.size(), directory.path());
      }
      return text;
    };
    std::filesystem::create_directory(directory.path() + "/policy");
    for (const auto& file : expected.at("config").as_object()) {
      ASSERT_OK(directory.Write(std::string(file.key()), expand(file.value())));
    }
    for (const std::string key : {"kill", "workload"}) {
      ASSERT_OK(directory.Write(key + ".pem", plane::PrivateKeyPem(key)));
    }
    for (const JsonValue& flag : expected.at("flags").as_array()) {
      serve_flags_.push_back(expand(flag));
    }
  }

  void Start() {
    ASSERT_OK_AND_ASSIGN(server_, HaloServer::Start(*store_, serve_flags_, "ops",
                                                    support::Program("halo-server"), clock_));
  }

  // Returns `[status, body]`.
  JsonValue Call(const std::string& method, const std::string& path, const std::string& body = "") {
    const auto response =
        support::HttpClient(server_->url()).Call({method, path, body, HaloServer::Admin()});
    EXPECT_OK(response);
    return response.ok() ? api::JsonArray{response->status, Parse(response->body)} : JsonValue();
  }

  JsonValue ReadRecordedPaths() {
    api::JsonObject answers;
    for (const auto& recorded : answers_.as_object()) {
      answers[recorded.key()] = Call("GET", recorded.key());
    }
    return answers;
  }

  // Runs `halo` on the store, expects success and returns the output.
  std::string Halo(std::vector<std::string> args) {
    args.insert(args.end(), store_->flags().begin(), store_->flags().end());
    args.insert(args.begin(), support::Program("halo"));
    const support::Finished done =
        support::RunProcess({.argv = args, .env = clock_},
                            engine::Deadline::After(std::chrono::minutes(1)))
            .value();
    EXPECT_EQ(done.exit.code, 0) << done.err;
    return done.out;
  }

  JsonValue answers_;
  JsonValue digests_;
  std::vector<std::string> clock_;
  std::unique_ptr<support::PostgresCluster> cluster_;
  std::unique_ptr<TestStore> store_;
  std::vector<std::string> serve_flags_;
  std::unique_ptr<HaloServer> server_;
};

TEST_P(ReleasedStoreTest, AnswersAndReplaysAsItsReleaseDid) {
  const JsonValue before_upgrade = Parse(Halo({"replay", "--output", "json"}));
  ASSERT_NO_FATAL_FAILURE(Start());
  ASSERT_FALSE(answers_.as_object().empty());
  ExpectKept(answers_, ReadRecordedPaths(), "");
  ASSERT_OK(server_->Stop());

  // Later releases have more streams, so projections are matched by name.
  const auto by_name = [](const JsonValue& replay) {
    api::JsonObject projections;
    for (const JsonValue& projection : replay.at("projections").as_array()) {
      projections[projection.at("name").as_string()] = projection;
    }
    return projections;
  };
  ExpectKept(by_name(digests_), by_name(before_upgrade), "replay before the upgrade");
  ExpectKept(by_name(digests_), by_name(Parse(Halo({"replay", "--output", "json"}))), "replay");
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
    const auto& [release, backend] = GetParam();
    const api::JsonObject requests = ExpectedOf(release).at(backend + "_requests").as_object();
    ASSERT_FALSE(requests.empty());
    for (const auto& named : requests) {
      const api::JsonObject& recorded = named.value().as_object();
      const auto text = [&](const char* key) { return std::string(recorded.at(key).as_string()); };
      support::HttpRequest request{text("method"), text("path"), text("body")};
      for (const auto& header : recorded.at("headers").as_object()) {
        request.headers.emplace_back(header.key(), api::ViewOf(header.value()));
      }
      ASSERT_OK_AND_ASSIGN(const auto response, support::HttpClient(server_->url()).Call(request));
      ExpectKept(recorded.at("status"), response.status, named.key());
      if (const JsonValue* answer = recorded.if_contains("answer")) {
        ExpectKept(*answer, Parse(response.body), named.key());
      }
    }
  }
};

TEST_P(ReleasedCredentialsTest, LiveOnesWorkAndRevokedOnesDoNot) {
  ASSERT_NO_FATAL_FAILURE(Start());
  ExpectRecordedAnswers();
}

TEST_P(ReleasedCredentialsTest, TheSameHoldsAfterACrashAndWithoutSnapshots) {
  ASSERT_NO_FATAL_FAILURE(Start());
  server_->Kill();
  serve_flags_.push_back("--cache-dir=" + store_->directory().path() + "/empty-cache");
  ASSERT_NO_FATAL_FAILURE(Start());
  ExpectKept(answers_, ReadRecordedPaths(), "");
  ExpectRecordedAnswers();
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
                         testing::Combine(testing::ValuesIn(ReleasesWithCredentials()),
                                          testing::Values("files", "postgres")),
                         NameOf);

}  // namespace
}  // namespace released
