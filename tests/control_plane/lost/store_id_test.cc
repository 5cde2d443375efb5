// A replica serves only its own store.

#include "tests/control_plane/lost/lost_plane.h"

namespace plane {
namespace {

class StoreIdentityTest : public LostPlane {
 protected:
  void SetUp() override {
    LostPlane::SetUp();
    flags["cache-dir"] = PathOf("cache");
    Start();
    device = Enroll();
    id = StoreId();
    ASSERT_EQ(id.size(), 36U);
    Sql("create table backup as table halo_journal");
  }

  void Sql(const std::string& statements) { Must(support::Sql(store->owner_url(), statements)); }
  void Fill(const std::string& rows) {
    Sql("delete from halo_journal; insert into halo_journal select * from backup where " + rows);
  }
  std::string StoreId() {
    const auto printed = support::RunHalo({"store", "id", store->flags()[0], store->flags()[1]});
    return Must(printed).out.substr(0, 36);
  }
  void Revoke() { ASSERT_EQ(a().Post("/api/v1/devices/" + device.id + "/revoke").status, 204); }
  bool BecomesReady() {
    return Eventually([&] { return a().Get("/readyz").status == 200; });
  }
  void ExpectRefusal(const std::string& found) {
    ASSERT_TRUE(Eventually([&] {
      return a().Get("/readyz").body.find("--accept-store " + found) != std::string::npos;
    })) << a().Get("/readyz").body;
    EXPECT_EQ(a().Get("/api/v1/gateway/killswitch", Bearer(kGatewayToken)).status, 503);
    EXPECT_EQ(a().Get(std::string(kClusters) + "?freshness=cached").status, 503);
    EXPECT_EQ(a().Get("/api/v1/audit").status, 503);
    // A rebuild also gives 503, with another message.
    ASSERT_TRUE(Eventually([&] {
      return a().Get("/api/v1/audit").Said().starts_with("503 the store is not the one");
    }));
    EXPECT_EQ(a().Post(kKill, kWhy).status, 503);
    EXPECT_EQ(a().Post("/api/v1/login-links").status, 503);
  }
  void Detach() {
    Must(a().server->Stop());
    Sql("delete from halo_beats");  // The command would watch them for five seconds.
    const auto done =
        support::RunHalo({"store", "detach", store->flags()[0], store->flags()[1], "--yes"});
    ASSERT_EQ(Must(done).exit.code, 0);
  }
  // Another server without a cache makes the first write.
  void WriteWithoutCache() {
    flags.erase("cache-dir");
    ASSERT_EQ(StartAnother().Post(kKill, kWhy).status, 200);
    flags["cache-dir"] = PathOf("cache");
  }

  Device device;
  std::string id;
};
ON_STORES(StoreIdentityTest, "Postgres");

TEST_P(StoreIdentityTest, RefusesAnEmptyDatabaseUntilItsBackupIsRestored) {
  Revoke();
  Must(a().server->Stop());
  Fill("false");
  for (int start = 0; start < 2; ++start) {
    Start();
    ASSERT_NO_FATAL_FAILURE(ExpectRefusal("none"));
  }
  EXPECT_THAT(a().Get("/readyz").body, HasSubstr(id));
  Fill("true");
  ASSERT_TRUE(BecomesReady());
  EXPECT_EQ(StatusFor(device), 401);
}

TEST_P(StoreIdentityTest, TakesNothingFromAnotherStoreWhileItRuns) {
  Revoke();
  Fill("false");
  ASSERT_NO_FATAL_FAILURE(ExpectRefusal("none"));
  WriteWithoutCache();
  ASSERT_NO_FATAL_FAILURE(ExpectRefusal(StoreId()));
  Fill("true");
  ASSERT_TRUE(BecomesReady());
  EXPECT_EQ(StatusFor(device), 401);
  EXPECT_FALSE(IsKilled(a()));
}

TEST_P(StoreIdentityTest, ServesOnlyTheExpectedOrAcceptedStoreWithoutACache) {
  flags.erase("cache-dir");
  flags["expect-store"] = id;
  Start();
  EXPECT_EQ(StatusFor(device), 200);
  Must(a().server->Stop());
  Fill("false");
  Start();
  ASSERT_NO_FATAL_FAILURE(ExpectRefusal("none"));
  flags["accept-store"] = "none";
  Start();
  ASSERT_EQ(a().Post(kKill, kWhy).status, 200);
  EXPECT_NE(StoreId(), id);
}

TEST_P(StoreIdentityTest, KeepsItsDenialsWhileItRefusesADetachedCopy) {
  Revoke();
  Detach();
  Start();
  ASSERT_NO_FATAL_FAILURE(ExpectRefusal(StoreId()));
  Fill("true");
  ASSERT_TRUE(BecomesReady());
  EXPECT_EQ(StatusFor(device), 401);
}

TEST_P(StoreIdentityTest, ApplyingAllLeavesOutTheWritesOfAFormerStore) {
  const Answer admin = a().Post("/api/v1/service-tokens", R"({"name":"ci","role":"admin"})");
  ASSERT_EQ(admin.status, 201) << admin.body;
  Cluster("former");
  Must(a().server->Stop());
  Fill("false");
  WriteWithoutCache();
  flags["accept-store"] = StoreId();
  Start();
  ASSERT_TRUE(BecomesReady());
  EXPECT_THAT(Recover({}).out, HasSubstr("only by its id (of another store)"));
  EXPECT_THAT(Recover({"apply", "--all", "--yes"}).out,
              testing::AllOf(HasSubstr("applied 0;"), HasSubstr("left out as another store's")));
  EXPECT_EQ(a().Get("/api/v1/killswitch", Bearer(admin.At("/token"))).status, 401);
  EXPECT_EQ(StatusFor(device), 401);
  const std::string chosen = a().Get("/api/v1/recovery?q=former").At("/writes/0/id");
  EXPECT_THAT(Recover({"apply", chosen, "--yes"}).out, HasSubstr("applied 1;"));

  // A later loss of the accepted store is its own.
  BackUp();
  Cluster("own");
  ASSERT_NO_FATAL_FAILURE(Lose());
  EXPECT_THAT(Recover({"apply", "--all", "--yes"}).out, HasSubstr("applied 1;"));
}

// The stream 18 is the lineage, which older releases do not write.
class StoreWithoutIdTest : public StoreIdentityTest {
 protected:
  void SetUp() override {
    StoreIdentityTest::SetUp();
    Must(a().server->Stop());
    std::filesystem::remove_all(PathOf("cache"));
    Sql("delete from backup where stream_id = 18");
    Fill("true");
    Start();
  }
};
ON_STORES(StoreWithoutIdTest, "Postgres");

TEST_P(StoreWithoutIdTest, GetsItsIdAndItsDenialsBack) {
  Revoke();
  flags["expect-store"] = StoreId();
  Must(a().server->Stop());
  Fill("true");
  Start();
  ASSERT_TRUE(BecomesReady());
  EXPECT_EQ(StatusFor(device), 401);
  EXPECT_EQ(StoreId(), flags["expect-store"]);
}

TEST_P(StoreWithoutIdTest, StaysTheSameStoreUnderASecondId) {
  Revoke();
  Must(a().server->Stop());
  Fill("true");
  WriteWithoutCache();
  Start();
  ASSERT_TRUE(BecomesReady());
  EXPECT_EQ(StatusFor(device), 401);
}

TEST_P(StoreWithoutIdTest, IsNotTheExpectedStoreEvenWithItsOwnCache) {
  Must(a().server->Stop());
  flags["expect-store"] = id;
  Start();
  ExpectRefusal("none");
}

TEST_P(StoreWithoutIdTest, IsRefusedIfItSharesNoRecord) {
  Must(a().server->Stop());
  Fill("false");
  WriteWithoutCache();
  Sql("delete from halo_journal where stream_id = 18");
  Start();
  ExpectRefusal("none");
}

TEST_P(StoreWithoutIdTest, IsRefusedOnceItIsDetached) {
  Detach();
  Start();
  ExpectRefusal(StoreId());
}

TEST(RequiredStoreTest, AServerWithoutAKeyMakesNoneIfItIsToldSo) {
  const auto store = Must(support::TestStore::OnFiles());
  EXPECT_THAT(support::HaloServer::Start(*store, {"--require-store"}).status().ToString(),
              HasSubstr("has no store"));
  Must(Must(support::HaloServer::Start(*store, {"--require-store=false"}))->Stop());
  Must(support::HaloServer::Start(*store, {"--require-store"}));
}

}  // namespace
}  // namespace plane
