// The audit route, and the routes that show the journal.

#include <filesystem>
#include <fstream>

#include "engine/audit/audit_chain.h"
#include "tests/control_plane/kills/fixture.h"

namespace plane {
namespace {

class AuditRouteTest : public KillPlane {
 protected:
  void SetUp() override {
    KillPlane::SetUp();
    AllowAnyName();
  }

  void AppendChain(int length, const std::string& target) {
    std::vector<std::string> chain;
    for (int seq = 1; seq <= length; ++seq) {
      chain.push_back(engine::SealAuditEntry({.actor = "ops", .action = "test", .target = target},
                                             static_cast<engine::Position>(seq), {1},
                                             chain.empty() ? "" : chain.back(), {}, {}));
    }
    Append(schemas::kAuditStream, chain);
  }
};
ON_BOTH_STORES(AuditRouteTest);
class SharedAuditTest : public AuditRouteTest {};
ON_STORES(SharedAuditTest, "Postgres");

TEST_P(AuditRouteTest, C34C36AppendsOnBothReplicasPageAsOneChain) {
  StartTwo();
  InParallel(10, [&](int client) {
    for (int i = 0; i < 10; ++i) {
      Kill(client % 2 == 0 ? a() : b(), std::to_string(client * 10 + i));
    }
  });
  int seq = 0;
  std::string hash;
  std::string next = "0";
  for (int pages = 0; pages < 5; ++pages) {
    const Answer page = b().Get("/api/v1/audit?limit=30&since=" + next);
    for (int i = 0; i < page.Count("/entries"); ++i) {
      const std::string entry = "/entries/" + std::to_string(i);
      EXPECT_EQ(page.At(entry + "/seq"), std::to_string(++seq));
      EXPECT_EQ(page.At(entry + "/prev"), std::exchange(hash, page.At(entry + "/hash")));
    }
    next = page.At("/next");
  }
  EXPECT_EQ(seq, 100);
  EXPECT_EQ(a().Get(kAuditPath).At("/head"), hash);
  for (const std::string limit : {"0", "501", "x"}) {
    EXPECT_EQ(a().Get("/api/v1/audit?limit=" + limit).Said(), "400 limit must be 1..500");
  }
  EXPECT_EQ(a().Get("/api/v1/audit?since=x").Said(),
            "400 since must be a sequence number or RFC3339 time");
  EXPECT_EQ(a().Get("/api/v1/streams").At("/streams/0/head"), "100");
  EXPECT_EQ(a().Get("/api/v1/streams/killswitch/records?limit=2").At("/next"), "3");
  EXPECT_EQ(a().Get("/api/v1/watch?streams=none").status, 400);
}

TEST_P(AuditRouteTest, C35ARunningServerNamesAChangedEntry) {
  Start();
  for (const char* name : {"one", "two", "three"}) {
    Kill(a(), name);
  }
  EXPECT_EQ(a().Get(kAuditPath).At("/verified"), "true");
  if (GetParam() == "Files") {
    for (const auto& entry : std::filesystem::recursive_directory_iterator(store->data_dir())) {
      if (entry.is_regular_file()) {
        std::fstream file(entry.path());
        const std::string bytes(std::istreambuf_iterator<char>(file), {});
        // The write-ahead log holds several versions of the entry's page.
        for (std::size_t at = 0; (at = bytes.find(R"("target":"two")", at + 1)) != bytes.npos;) {
          file.seekp(static_cast<std::streamoff>(at) + 10).put('T');
        }
      }
    }
  } else {
    FlipAuditBit(2);
  }
  const Answer audit = a().Get(kAuditPath);
  EXPECT_EQ(audit.At("/verified"), "false");
  EXPECT_THAT(audit.At("/verifyError"), testing::StartsWith("seq 2: "));
  EXPECT_EQ(a().Post("/api/v1/experiments/one/unkill").At("/outcome"), "none");
  EXPECT_EQ(Kill(a(), "four").At("/outcome"), "done");
}

TEST_P(SharedAuditTest, C35TheWholeOfALongChainIsCheckedAgain) {
  AppendChain(2'500, "");
  Start();
  FlipAuditBit(2'200);
  EXPECT_TRUE(Eventually([&] {
    return a().Get("/api/v1/audit?limit=1").At("/verifyError").starts_with("seq 2200: ");
  }));
  FlipAuditBit(2'200);
  EXPECT_TRUE(
      Eventually([&] { return a().Get("/api/v1/audit?limit=1").At("/verified") == "true"; }));
  TakeStoreAway();
  EXPECT_EQ(a().Get("/api/v1/audit?since=0").Said(), "500 audit log unreadable");
}

TEST_P(AuditRouteTest, C37ATargetWithInvalidUtf8Verifies) {
  AppendChain(2, "x\xffy");
  Start();
  const Answer audit = a().Get(kAuditPath);
  EXPECT_EQ(audit.At("/entries/0/target"), "x\uFFFDy");
  EXPECT_EQ(audit.At("/verified"), "true");
}

// A replica of an older release appends its entries without sealing the owed ones first.
TEST_P(SharedAuditTest, ALateEntryMayCoverEarlierRowsThanTheEntryBeforeIt) {
  const auto kills = Append(schemas::kKillSwitchStream, {KillRecord("owed"), KillRecord("next")});
  const std::string next =
      engine::SealAuditEntry({}, engine::Position{1}, {1}, "", {&kills[1], 1}, schemas::Streams());
  const std::string late = engine::SealAuditEntry({}, engine::Position{2}, {1}, next,
                                                  {&kills[0], 1}, schemas::Streams());
  Append(schemas::kAuditStream, {next, late});
  ExpectStoreVerifies();
}

// The entries have the escapes and the nanoseconds of Go's encoding/json.
TEST_P(AuditRouteTest, C38AChainOfTheGoServerVerifiesAndGrows) {
  Append(schemas::kAuditStream,
         {R"({"seq":1,"time":"2026-10-27T09:00:00.123456789Z","actor":"zoë@example.com",)"
          R"("action":"experiment.kill","details":{"reason":"\u003c\u0026\u2028\u0008"},)"
          R"("prev":"","hash":""})",
          R"({"seq":2,"time":"2026-10-27T09:00:01Z","actor":"ops","action":"login","prev":")"
          R"(cf55e43bb38ebefb25aab3e273611a20daa9104169a0fa85f2f1176902a2201b","hash":""})"});
  Start();
  EXPECT_EQ(Kill(a(), "later").status, 200);
  const Answer audit = a().Get(kAuditPath);
  EXPECT_EQ(audit.At("/verified"), "true");
  EXPECT_EQ(audit.At("/entries/0/details/reason"), "<&\u2028\b");
  EXPECT_EQ(audit.At("/entries/2/prev"),
            "57c5499491c9607636d8175600c1346013c564528ceff8662bc762ba28349cb6");
  ExpectStoreVerifies();
}

}  // namespace
}  // namespace plane
