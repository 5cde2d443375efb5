// Reasons and dry runs.

#include "tests/control_plane/undo/fixture.h"

namespace undo_cases {
namespace {

HttpHeaders Because(const std::string& reason) {
  return By(plane::kAlice, "one", {{"X-Halo-Reason", reason}});
}

TEST_P(UndoTest, AReasonReachesTheAuditAndTheHistory) {
  Serve();
  const Answer cluster = Make("Cluster", "prod", nullptr, "", Because("gr%C3%B6%C3%9Fer+1"));
  EXPECT_EQ(NewestAudit().At("/details/reason"), "größer+1");
  const Answer note = Make("Note", "n", &cluster);
  Patch(cluster, R"("spec":{"size":2})", Because(std::string(1000, 'x')));
  Patch(cluster, R"("spec":{"size":3})");
  EXPECT_EQ(NewestAudit().At("/details/reason"), "<absent>");
  Delete(cluster, Because("too%20big"));
  Send("POST", cluster.At("/href") + "/force-delete", R"({"reason":"stuck"})", Because("other"));
  EXPECT_EQ(NewestAudit().At("/details/reason"), "stuck");
  EXPECT_EQ(Each(Show(cluster, "/history"), "/items", "reason"),
            "stuck too big <absent> " + std::string(1000, 'x') + " größer+1 ");
  EXPECT_EQ(Each(Show(note, "/history"), "/items", "reason"), "too big <absent> ");

  // One route is a Mutate and the other a Blocking.
  EXPECT_EQ(a().Post("/api/v1/toggles/t/unkill", "{}", Because("calm")).status, 200);
  EXPECT_EQ(a().Post("/api/v1/toggles/t/kill", R"({"reason":"own"})", Because("no")).status, 200);
  EXPECT_EQ(NewestAudit().At("/details/reason"), "own");
  const std::string token = R"({"name":"ci","role":"viewer"})";
  EXPECT_EQ(a().Post("/api/v1/service-tokens", token, Because("for%20CI")).status, 201);
  EXPECT_EQ(NewestAudit().At("/details/reason"), "for CI");

  const std::string before = NextTx();
  for (const std::string& wrong :
       {std::string(1001, 'x'), std::string("100%"), std::string("%ff"), std::string("a%00")}) {
    EXPECT_THAT(Send("POST", "backups", R"({"kind":"Backup","name":"b","spec":{}})", Because(wrong))
                    .At("/detail"),
                StartsWith("X-Halo-Reason must"));
  }
  EXPECT_EQ(NextTx(), before);
}

TEST_P(UndoTest, ADryRunAnswersAsTheRealOneAndWritesNothing) {
  Serve();
  const Answer active = Make("Cluster", "active");
  Patch(active, R"("spec":{"size":2})");
  const Answer deleted = Delete(Make("Cluster", "deleted"));
  const std::string before = NextTx();
  const std::string report =
      R"({"adapter":"dns","observed_generation":2,"conditions":[{"type":"Available","status":)"
      R"("True"},{"type":"Applied","status":"True"},{"type":"Health","status":"True"}]})";
  const HttpHeaders keyed = By(plane::kAlice, "one", {{"Idempotency-Key", "k"}});
  const std::tuple<std::string, std::string, std::string, int> requests[] = {
      {"POST", "clusters", R"({"kind":"Cluster","name":"new","spec":{}})", 201},
      {"POST", "clusters", R"({"kind":"Cluster","name":"active","spec":{}})", 409},
      {"PATCH", active.At("/href"), R"({"labels":{"a":"b"}})", 200},
      {"PUT", active.At("/href") + "/statuses", report, 201},
      {"POST", active.At("/href") + "/revert", R"({"generation":1})", 200},
      {"DELETE", active.At("/href"), "", 202},
      {"POST", deleted.At("/href") + "/restore", "", 200},
      {"POST", deleted.At("/href") + "/force-delete", R"({"reason":"r"})", 204}};
  for (const auto& [method, path, body, status] : requests) {
    for (const char* query : {"?dryRun=All", "?dryRun=true"}) {
      const Answer answer = Send(method, path + query, body, keyed);
      EXPECT_EQ(answer.status, status) << path << answer.body;
      EXPECT_EQ(answer.Header("x-halo-dry-run"), "true");
      EXPECT_EQ(answer.Header("etag"), "");
    }
  }
  for (const char* query : {"?dryRun", "?dryRun=", "?dryRun=no", "?dryRun=All&dryRun=false"}) {
    EXPECT_EQ(Send("DELETE", active.At("/href") + query).status, 400) << query;
  }
  EXPECT_EQ(NextTx(), before);
  const Answer real = Send("DELETE", active.At("/href") + "?dryRun=false", "", keyed);
  EXPECT_EQ(real.status, 202);
  EXPECT_EQ(real.Header("x-halo-dry-run"), "");
  EXPECT_EQ(Show(active).At("/deleted_by"), plane::kAlice);
}

TEST_P(UndoTest, EveryOtherWritingRouteRefusesADryRun) {
  Start();
  const Answer document = a().Get("/api/v1/openapi.json");
  int refused = 0;
  for (const auto& [pattern, item] : document.json.at("paths").as_object()) {
    std::string path(pattern);
    std::erase_if(path, [](char c) { return c == '{' || c == '}'; });
    if (!item.as_object().contains("post") || path == "/api/v1/undo" || path == "/api/v1/enroll" ||
        path.starts_with("/scim")) {
      continue;
    }
    // Some routes are for other credentials than an operator's.
    const Answer answer = a().Post(path + "?dryRun=All", R"({"reason":"r"})");
    if (answer.status != 401 && answer.status != 429 && answer.status != 404) {
      EXPECT_EQ(answer.Said(), "400 this route has no dry run, so nothing was done") << path;
      ++refused;
    }
  }
  EXPECT_GT(refused, 20);
  EXPECT_EQ(a().Get("/api/v1/killswitch").Count("/killed"), 0);
}

}  // namespace
}  // namespace undo_cases
