// These tests let one team use up what all teams share.

#include <absl/strings/str_format.h>

#include "engine/base/thread.h"
#include "tests/api/http/raw_client.h"
#include "tests/control_plane/service_tokens/fixture.h"
#include "tests/support/session.h"

namespace plane::team_load_cases {
namespace {

constexpr char kNotes[] = "/api/hyperfleet/v1/notes";
constexpr char kConfig[] = R"(
server:
  tenant:
    enabled: true
    system_header: X-System
    dimensions: [{header: X-Team, key: team, required: true}, {header: X-Stage, key: stage}]
  jwt: {enabled: true}
entities:
  - {kind: Note, plural: notes}
)";

// The note counts 1,024 bytes more than its spec has.
std::string Note(const std::string& name, std::size_t spec_bytes = 100,
                 const std::string& more = "") {
  return absl::StrFormat(R"({"kind":"Note","name":"%s","spec":{"t":"%s"}%s})", name,
                         std::string(spec_bytes - 8, 'x'), more);
}

class TeamLoadTest : public service_token_cases::TokenPlane {
 protected:
  void Serve() {
    flags["config"] = Write("config.yaml", kConfig);
    StartTwo();
    pay = TokenOf(R"("team":"pay")");
    web = TokenOf(R"("team":"web")");
  }
  HttpHeaders TokenOf(const std::string& tenant) {
    return Bearer(Order("bot", "editor", R"(,"tenant":{)" + tenant + "}").At("/token"));
  }
  support::RawClient BeginPost(const HttpHeaders& caller, const std::string& body,
                               const char* path = kNotes) {
    support::RawClient client(a().server->url().substr(std::string_view("http://").size()));
    client.Request("POST", path, caller[0].first + ": " + caller[0].second + "\r\n", body);
    return client;
  }
  bool HasMetric(const std::string& line) {
    return Eventually(
        [&] { return a().Get("/metrics").body.find(line + "\n") != std::string::npos; });
  }

  HttpHeaders pay;
  HttpHeaders web;
};
ON_STORES(TeamLoadTest, "Postgres");

TEST_P(TeamLoadTest, ATeamThatFillsTheQueueIsNamedAndTheOthersGoOn) {
  flags["max-queue"] = "8";
  Serve();
  support::Session lock(store->owner_url());
  ASSERT_TRUE(
      lock.Run("begin; select pg_advisory_xact_lock('halo_journal'::regclass::oid::int4, 0)").ok);
  std::vector<support::RawClient> writes;
  writes.reserve(9);
  for (int i = 0; i < 8; ++i) {
    writes.push_back(BeginPost(pay, Note("note-" + std::to_string(i))));
  }
  ASSERT_TRUE(HasMetric(R"(halo_limit_largest_use{of="waiting requests",tenant="team=pay"} 8)"));
  const Answer refused = a().Post(kNotes, "not even JSON", pay);
  EXPECT_EQ(refused.status, 503);
  EXPECT_THAT(
      refused.body,
      HasSubstr("the limit of 8 waiting requests is reached, and the tenant team=pay has 8"));
  EXPECT_EQ(a().Get(kNotes, web).status, 200);
  EXPECT_EQ(a().Get("/api/v1/killswitch").status, 200);
  EXPECT_THAT(Shell(R"(halo doctor --server "$HALO_SERVER")"),
              HasSubstr("the largest user (team=pay) has 8"));
  writes.push_back(BeginPost(web, Note("quiet")));
  ASSERT_TRUE(lock.Run("rollback").ok);
  for (support::RawClient& write : writes) {
    EXPECT_EQ(write.Read().status, 201);
  }
}

TEST_P(TeamLoadTest, ATeamThatFillsTheMemoryStopsNoOtherTeamAndNoKill) {
  Serve();
  support::Session lock(store->owner_url());
  ASSERT_TRUE(
      lock.Run("begin; select pg_advisory_xact_lock('halo_journal'::regclass::oid::int4, 0)").ok);
  const auto waiting = [this](std::size_t count) {
    return HasMetric(absl::StrFormat(R"(halo_limit_used{of="waiting requests"} %d)", count));
  };
  // Each body counts twice, so nine of them fill the 72 MiB.
  const std::string padding(4'100'000, ' ');
  std::vector<support::RawClient> writes;
  while (writes.size() < 9) {
    writes.push_back(BeginPost(pay, Note("note-" + std::to_string(writes.size())) + padding));
    ASSERT_TRUE(waiting(writes.size()));
  }
  EXPECT_EQ(a().Get(kNotes, pay).status, 200);
  const support::RawAnswer refused = BeginPost(pay, Note("more") + padding).Read();
  EXPECT_EQ(refused.status, 503);
  EXPECT_THAT(refused.body,
              HasSubstr("bytes of waiting requests is reached, and the tenant team=pay"));
  writes.push_back(BeginPost(pay, Note("small")));
  writes.push_back(BeginPost(web, Note("quiet") + padding));
  engine::Thread killer("killer", [this] {
    EXPECT_EQ(a().Post("/api/v1/experiments/opus-canary/kill", R"({"reason":"load"})").status, 200);
  });
  EXPECT_TRUE(waiting(12));
  EXPECT_TRUE(lock.Run("rollback").ok);
  for (support::RawClient& write : writes) {
    EXPECT_EQ(write.Read().status, 201);
  }
  EXPECT_TRUE(HasMetric(R"(halo_limit_used{of="bytes of waiting requests"} 0)"));
}

TEST_P(TeamLoadTest, ABodyWithTooManyValuesIsNotParsed) {
  Serve();
  const auto zeros = [](std::size_t count) {
    std::string text(2 * count - 1, ',');
    for (std::size_t at = 0; at < text.size(); at += 2) {
      text[at] = '0';
    }
    return text;
  };
  const std::string many = zeros(1'100'000);
  const std::string body = R"({"spec":{"a":"\\","b":[)" + many + "]}}";
  // The first route parses on a worker, and the second on a pool of its own.
  for (const support::RawAnswer& refused :
       {BeginPost(pay, body).Read(),
        BeginPost(support::HaloServer::Admin(), body, "/api/v1/service-tokens").Read()}) {
    EXPECT_EQ(refused.status, 413);
    EXPECT_THAT(refused.body, HasSubstr("more than 1048576 values"));
  }
  EXPECT_EQ(a().Post(kNotes, Note("text", 100, R"(,"created_by":"\")" + many + '"'), pay).status,
            201);
  const std::string dense =
      R"({"kind":"Note","name":"dense","spec":{"a":[)" + zeros(400'000) + "]}}";
  EXPECT_EQ(a().Post(kNotes, dense, pay).status, 201);
}

TEST_P(TeamLoadTest, RacingWritesOnTwoReplicasNeverPassTheCap) {
  flags["max-tenant-bytes"] = "20kB";
  Serve();
  std::atomic<int> created = 0;
  std::vector<engine::Thread> writers(40);
  for (std::size_t i = 0; i < writers.size(); ++i) {
    writers[i] = engine::Thread("writer", [&, i] {
      const std::string stage = absl::StrFormat(R"(,"tenancy":{"stage":"s%d"})", i);
      const int status = (i % 2 == 0 ? a() : b())
                             .Post(kNotes, Note("note-" + std::to_string(i), 976, stage), pay)
                             .status;
      EXPECT_THAT(status, testing::AnyOf(201, 413));
      created += status == 201 ? 1 : 0;
    });
  }
  writers.clear();
  EXPECT_EQ(created, 10);
  EXPECT_EQ(a().Post(kNotes, Note("other"), web).status, 201);
  EXPECT_TRUE(HasMetric(R"(halo_tenant_stored_bytes{tenant="team=pay"} 20000)"));
}

TEST_P(TeamLoadTest, ATeamOverItsCapCanShrinkAndDelete) {
  Serve();
  const std::string first = a().Post(kNotes, Note("first", 5000), pay).At("/href");
  const std::string second =
      a().Post(kNotes, Note("second", 5000, R"(,"tenancy":{"stage":"test"})"), pay).At("/href");
  flags["max-tenant-bytes"] = "3000";
  StartTwo();
  EXPECT_EQ(a().Post(kNotes, Note("third"), pay).At("/detail"),
            "the tenant team=pay stores 12048 bytes and may store 3000, so it has no room for 1124 "
            "more: shrink or delete some of its resources (a deleted one counts until its adapters "
            "have finished and its delay has passed)");
  EXPECT_THAT(Shell(R"(halo doctor --server "$HALO_SERVER")"),
              HasSubstr("team=pay stores 12048 bytes"));
  const Answer own = a().Get("/api/v1/tenants", pay);
  EXPECT_EQ(own.At("/tenants/0/storedBytes") + " of " + own.At("/maxBytes"), "12048 of 3000");
  EXPECT_THAT(a().Get("/api/v1/tenants", TokenOf(R"("team":"pay","stage":"test")")).body,
              Not(HasSubstr("storedBytes")));
  EXPECT_EQ(a().Call({"PATCH", first, R"({"labels":{"a":"b"}})", pay}).status, 413);
  EXPECT_EQ(a().Call({"PATCH", first, R"({"spec":{}})", pay}).status, 200);
  EXPECT_EQ(a().Call({"DELETE", second, "", pay}).status, 202);
  EXPECT_EQ(a().Post(second + "/restore", "", pay).status, 413);
  EXPECT_EQ(a().Post(kNotes, Note("third"), pay).status, 201);
}

TEST_P(TeamLoadTest, AnUndoWhoseResultFitsTheCapIsWhole) {
  flags["max-tenant-bytes"] = "20kB";
  Serve();
  const Answer original = a().Post(kNotes, Note("original", 15'000), pay);
  const Answer deleted = a().Call({"DELETE", original.At("/href"), "", pay});
  const Answer replacement = a().Post(kNotes, Note("replacement", 15'000), pay);
  ASSERT_EQ(replacement.status, 201);
  const Answer undone = a().Post(
      "/api/v1/undo", absl::StrFormat(R"({"actor":"%s","since":"%s","reason":"wrong"})",
                                      replacement.At("/created_by"), deleted.At("/deleted_time")));
  EXPECT_THAT(undone.body, HasSubstr(R"("conflicts":[])"));
  EXPECT_EQ(a().Get(original.At("/href"), pay).status, 200);
  EXPECT_EQ(a().Get(replacement.At("/href"), pay).status, 404);
}

}  // namespace
}  // namespace plane::team_load_cases
