// Today's programs open the stores of every release (README.md).

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>
#include <tuple>
#include <vector>

#include <gtest/gtest.h>

#include "api/json.h"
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
    std::ifstream file(kFolder + release + "/expected.json");
    const JsonValue expected = Parse({std::istreambuf_iterator<char>(file), {}});
    answers_ = expected.at(backend);
    digests_ = expected.at(backend + "_digests");
    std::string unpack = "tar --no-same-owner -xzf files.tar.gz -C \"$0\"";
    if (backend == "files") {
      ASSERT_OK_AND_ASSIGN(store_, TestStore::OnFiles());
    } else {
      const support::PostgresCluster& cluster = support::SharedCluster();
      ASSERT_OK_AND_ASSIGN(const std::string empty, cluster.CreateDatabase("released"));
      ASSERT_OK_AND_ASSIGN(
          store_, TestStore::OnCluster(cluster, [&](const std::string&) { return empty; }));
      // A psql from before August 2025 does not know \restrict.
      unpack =
          R"(zgrep -vE '^\\(un)?restrict ' postgres.sql.gz | psql -Xq -v ON_ERROR_STOP=1 "$1")";
      serve_flags_ = {"--auto-migrate"};
    }
    ASSERT_OK(support::RunToSuccess({.argv = {"bash", "-o", "pipefail", "-c", unpack,
                                              store_->directory().path(), store_->url()},
                                     .working_directory = kFolder + release},
                                    engine::Deadline::After(std::chrono::minutes(1))));
  }

  void Start() { ASSERT_OK_AND_ASSIGN(server_, HaloServer::Start(*store_, serve_flags_)); }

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
    const support::Finished done = support::RunHalo(args).value();
    EXPECT_EQ(done.exit.code, 0) << done.err;
    return done.out;
  }

  JsonValue answers_;
  JsonValue digests_;
  std::unique_ptr<TestStore> store_;
  std::vector<std::string> serve_flags_;
  std::unique_ptr<HaloServer> server_;
};

TEST_P(ReleasedStoreTest, AnswersAndReplaysAsItsReleaseDid) {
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
  EXPECT_TRUE(Call("POST", "/api/v1/experiments/added/kill", R"({"reason":"test"})").at(0) == 200);
  const JsonValue written = ReadRecordedPaths();
  ASSERT_OK(server_->Stop());
  Halo({"journal", "verify"});
  Halo({"audit", "verify"});

  ASSERT_NO_FATAL_FAILURE(Start());
  ExpectKept(written, ReadRecordedPaths(), "");
  EXPECT_TRUE(Call("GET", old_cluster).at_pointer("/1/spec/upgraded").as_bool());
  EXPECT_EQ(audit_total(), entries + 3);
}

INSTANTIATE_TEST_SUITE_P(
    Releases, ReleasedStoreTest,
    testing::Combine(testing::ValuesIn(Releases()), testing::Values("files", "postgres")),
    [](const auto& store) {
      std::string name = std::get<0>(store.param) + "_" + std::get<1>(store.param);
      std::ranges::replace_if(name, [](char c) { return c == '.' || c == '-'; }, '_');
      return name;
    });

}  // namespace
}  // namespace released
