// Today's programs open the stores of every release (README.md).

#include <array>

#include "api/control/people/cookie.h"
#include "api/identity/bearer.h"
#include "engine/base/sha256.h"
#include "tests/released/fixture.h"
#include "tests/released/journal_rows.h"

namespace released {
namespace {

TEST_P(ReleasedStoreTest, AnswersAndReplaysAsItsReleaseDid) {
  ExpectRecordedReplay();
  ASSERT_NO_FATAL_FAILURE(Start());
  ASSERT_FALSE(answers_.as_object().empty());
  ExpectKept(answers_, ReadRecordedPaths(), "");
  // The harness opens the resources of a server that has no recorded configuration.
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

class ReleasedRowsTest : public ReleasedStoreTest {
 protected:
  // The test reads the rows before it migrates.
  void SetUp() override { Load(); }

  std::string Where() const { return cluster_ != nullptr ? store_->url() : PathOf("data"); }

  JournalRows ReadOldRows() {
    if (cluster_ != nullptr || std::filesystem::exists(PathOf("data/halo.db"))) {
      return ReadJournalRows(Where());
    }
    // Only Halo can read the log files of format 1, so it turns a copy of them into tables.
    // AnswersAndReplaysAsItsReleaseDid compares what it reads there with the release's digests.
    std::filesystem::create_directory(PathOf("logs"), PathOf("data"));
    std::filesystem::create_directory(PathOf("tables"), PathOf("data"));
    std::filesystem::copy(PathOf("data"), PathOf("logs"));
    Execute("halo", {"backup", "tables/halo.db", "--data-dir", "logs"});
    return ReadJournalRows(PathOf("tables"));
  }

  // Returns the body of the answer.
  JsonValue Expect(int status, const std::string& method, const std::string& path,
                   const std::string& body = "") {
    const JsonValue answer = Call(method, path, body);
    EXPECT_TRUE(answer.at(0) == status) << method << " " << path << api::CanonicalJson(answer);
    return answer.at(1);
  }
};

TEST_P(ReleasedRowsTest, StayUnchangedAndTheStoreTakesAKindALeaseAndADelayedDeletion) {
  const JournalRows old_rows = ReadOldRows();
  MigrateDatabase();
  ASSERT_NO_FATAL_FAILURE(Start());

  Expect(201, "PUT", "/api/v1/kinds/Ticket",
         R"({"kind":"Ticket","plural":"tickets","deletion_delay":"1h"})");
  Expect(200, "PUT", "/api/v1/leases/sweeper", R"({"holder":"one","ttl":"1h"})");
  Expect(409, "PUT", "/api/v1/leases/sweeper", R"({"holder":"two","ttl":"1h"})");
  const std::string tenancy = further_ == "teams" ? R"(,"tenancy":{"team":"pay"})" : "";
  const JsonValue ticket = Expect(201, "POST", "/api/hyperfleet/v1/tickets",
                                  R"({"kind":"Ticket","name":"first","spec":{})" + tenancy + "}");
  const std::string href(ticket.at("href").as_string());
  Expect(202, "DELETE", href);
  EXPECT_TRUE(Expect(200, "GET", href).as_object().contains("delete_after"));

  ASSERT_OK(server_->Stop());
  ExpectOnlyAddedRows(old_rows, Where());
  Halo({"journal", "verify"});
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

  // Gives a header this test's token in the place of the recorded operator's, and binds the
  // operator's session to that token.
  std::string WithOwnToken(const std::string& value) const {
    constexpr std::array<std::string_view, 2> kRecorded = {"0123456789abcdef0123456789abcdef",
                                                           "7c1e5b9a30d84f62e9a1c47b0d53f8e6"};
    constexpr std::string_view kSession = "halo_session=";
    const std::string own = HaloServer::Admin().front().second;
    if (!value.starts_with(kSession)) {
      return std::ranges::count(kRecorded, api::BearerToken(value)) > 0 ? own : value;
    }
    const std::string key(api::ViewOf(expected_.at("config").at("session-key")));
    const auto mark_of = [&key](std::string_view token) {
      return api::CookieMac(key, "operator " + engine::Sha256Of(token)).substr(0, 22);
    };
    auto session = api::OpenCookie(value.substr(kSession.size()), key, engine::Timestamp());
    if (!session || std::ranges::count(kRecorded, session->operator_mark, mark_of) == 0) {
      return value;
    }
    session->operator_mark = mark_of(api::BearerToken(own));
    return std::string(kSession) + api::SealCookie(*session, key);
  }

  void ExpectRecordedAnswer(const std::string& name) {
    const api::JsonObject& recorded = expected_.at(original_ + "_requests").at(name).as_object();
    const auto text = [&](const char* key) { return std::string(recorded.at(key).as_string()); };
    support::HttpRequest request{text("method"), text("path"), text("body")};
    // Earlier releases ignored this parameter of a write, which is now refused.
    if (request.method == "PATCH") {
      request.path = request.path.substr(0, request.path.find("?fields="));
    }
    for (const auto& header : recorded.at("headers").as_object()) {
      request.headers.emplace_back(header.key(),
                                   WithOwnToken(std::string(api::ViewOf(header.value()))));
    }
    ASSERT_OK_AND_ASSIGN(const auto response, Send(request));
    // This patch ended a pause, which only a resume does now. A tag that is stale would get 412.
    const bool ends_pause = name == "write with the current tag";
    EXPECT_EQ(response.status, ends_pause ? 409 : recorded.at("status").as_int64())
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
  // The server warns of every checkpoint that it cannot use.
  EXPECT_THAT(server_->process().Stderr(), testing::Not(testing::HasSubstr("checkpoint")));
  EXPECT_EQ(Metric("halo_checkpoint_faults"), 0);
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

class ReleasedFurtherStoreTest : public ReleasedCredentialsTest {
 protected:
  void ExpectDeletionInRequestersName(const JsonValue& due) {
    ASSERT_TRUE(plane::Eventually([&] { return Call("GET", Expand(due.at("path"))).at(0) == 404; }))
        << server_->process().Stderr();
    ExpectKept(api::JsonArray{JsonValue(api::JsonObject{{"actor", due.at("by")}})},
               Call("GET", "/api/v1/audit?action=resource.delete").at_pointer("/1/entries"),
               "deletions");
  }
};

TEST_P(ReleasedFurtherStoreTest, AnswersAndReplaysAsItsReleaseDid) {
  ExpectRecordedReplay();
  ASSERT_NO_FATAL_FAILURE(Start());
  ASSERT_FALSE(answers_.as_object().empty());
  ExpectKept(answers_, ReadRecordedPaths(), "");
  ExpectRecordedAnswers();
  if (further_ == "teams") {
    ExpectDeletionInRequestersName(expected_.at(original_ + "_due"));
  }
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

std::vector<ReleasedStoreTest::ParamType> FurtherStores() {
  auto stores = RecordedStores();
  std::erase_if(stores, [](const auto& store) { return !IsFurther(std::get<1>(store)); });
  return stores;
}

INSTANTIATE_TEST_SUITE_P(Releases, ReleasedStoreTest,
                         testing::Combine(testing::ValuesIn(ReleasesWith("files")),
                                          testing::Values("files", "postgres")),
                         NameOf);
INSTANTIATE_TEST_SUITE_P(Releases, ReleasedRowsTest, testing::ValuesIn(RecordedStores()), NameOf);
INSTANTIATE_TEST_SUITE_P(Copies, ReleasedRowsTest,
                         testing::Combine(testing::ValuesIn(ReleasesWith("audit_flags")),
                                          testing::Values("backup", "export")),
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
INSTANTIATE_TEST_SUITE_P(Releases, ReleasedFurtherStoreTest, testing::ValuesIn(FurtherStores()),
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
