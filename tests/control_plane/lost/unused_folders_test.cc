// A server takes over the snapshots that other servers have left on its machine.

#include <set>

#include "api/replica/folder_locks.h"
#include "tests/control_plane/erasure/fixture.h"
#include "tests/control_plane/lost/lost_plane.h"

namespace plane {
namespace {

class UnusedFoldersTest : public LostPlane {
 protected:
  std::vector<std::string> Machine() const { return {"XDG_STATE_HOME=" + PathOf("state")}; }
  void Sql(const std::string& statements) { Must(support::Sql(store->owner_url(), statements)); }

  // Returns the paths below the test's directory that match. A server may remove some meanwhile.
  std::set<std::string> Find(const std::function<bool(const std::filesystem::path&)>& matches) {
    std::set<std::string> found;
    std::error_code error;
    for (std::filesystem::recursive_directory_iterator next(PathOf(""), error), end;
         !error && next != end; next.increment(error)) {
      if (matches(next->path())) {
        found.insert(next->path());
      }
    }
    return error ? Find(matches) : found;
  }
  std::set<std::string> SnapshotsWith(const std::string& text) {
    return Find([&text](const std::filesystem::path& path) {
      return path.filename().string().find("snapshot-main") != std::string::npos &&
             erasure_cases::BytesOfFile(path).find(text) != std::string::npos;
    });
  }
  std::set<std::string> DefaultDirectories() {
    return Find([](const auto& path) { return path.parent_path().filename() == "halo"; });
  }
  bool HasWarnedOf(const std::string& why) {
    return Eventually(
        [&] { return a().server->process().Stderr().find(why) != std::string::npos; });
  }

  // Puts a copy of the table `production` in the store's place, and serves it for a moment.
  std::string ServeClone() {
    Sql("delete from halo_journal; delete from halo_beats;"
        "insert into halo_journal select * from production");
    const auto done =
        support::RunHalo({"store", "detach", store->flags()[0], store->flags()[1], "--yes"});
    EXPECT_EQ(Must(done).exit.code, 0);
    const std::set<std::string> before = DefaultDirectories();
    Start(Machine());
    std::set<std::string> added = DefaultDirectories();
    std::erase_if(added, [&before](const std::string& path) { return before.contains(path); });
    return *added.begin();
  }
};
ON_STORES(UnusedFoldersTest, "Postgres");

TEST_P(UnusedFoldersTest, AnErasureReachesTheFolderOfAServerThatHasStopped) {
  Start(Machine());
  const Device device = Enroll();
  ASSERT_EQ(
      a().Post("/api/v1/fleet/report", R"({"hostname":"wonder-laptop"})", Bearer(device.token))
          .status,
      204);
  Replica next = StartAnother(Machine());
  const Replica third = StartAnother(Machine());
  const std::string directory = *DefaultDirectories().begin();
  Must(a().server->Stop());
  Must(third.server->Stop());
  a() = std::move(next);
  ASSERT_TRUE(Eventually([&] { return !SnapshotsWith("wonder-laptop").empty(); }));
  ASSERT_EQ(EraseAlice().Said(), "200");
  EXPECT_TRUE(Eventually([&] {
    return SnapshotsWith("wonder-laptop").empty() && !std::filesystem::exists(directory + "/3");
  }));
}

TEST_P(UnusedFoldersTest, TheFolderOfARunningServerStaysAndTheNextStartFindsTheSnapshots) {
  flags["cache-dir"] = PathOf("cache");
  Start();
  Cluster("early");
  Replica second = StartAnother();
  Must(second.server->Stop());
  ASSERT_TRUE(Eventually([&] { return !std::filesystem::exists(PathOf("cache/2")); }));
  second = StartAnother();
  EXPECT_THAT(api::SnapshotFilesIn(PathOf("cache")), Not(testing::IsEmpty()));
  Write("cache/notes", "mine");
  Must(a().server->Stop());
  ASSERT_TRUE(Eventually([&] { return api::SnapshotFilesIn(PathOf("cache")).empty(); }));
  second = {};  // It is killed.
  Start();
  EXPECT_THAT(api::SnapshotFilesIn(PathOf("cache/2")), Not(testing::IsEmpty()));
  Must(a().server->Stop());
  EXPECT_THAT(api::SnapshotFilesIn(PathOf("cache")), Not(testing::IsEmpty()));
  EXPECT_FALSE(std::filesystem::exists(PathOf("cache/2")));
  EXPECT_TRUE(std::filesystem::exists(PathOf("cache/notes")));
}

TEST_P(UnusedFoldersTest, AKillThatOnlyAnotherFolderHasHoldsFromTheStart) {
  Start(Machine());
  Cluster("early");
  BackUp();
  const std::string directory = *DefaultDirectories().begin();
  Must(a().server->Stop());
  {
    const auto lock = Must(api::LockFolder(directory));
    Start(Machine());
    ASSERT_EQ(a().Post(kKill, kWhy).status, 200);
    Must(a().server->Stop());
  }
  PutBack();
  Start(Machine());
  EXPECT_TRUE(IsKilled(a()));
  EXPECT_FALSE(std::filesystem::exists(directory + "/2"));
  EXPECT_TRUE(Eventually([&] { return CountLostFiles(directory) == 0; }));
}

TEST_P(UnusedFoldersTest, SnapshotsThatAreDamagedOrOfAnotherStoreStay) {
  flags["cache-dir"] = PathOf("cache");
  Start();
  Cluster("own");
  Must(a().server->Stop());
  const auto other = Must(support::TestStore::OnFiles());
  const Replica foreign{
      Must(support::HaloServer::Start(*other, {"--cache-dir", PathOf("cache/2")}))};
  ASSERT_EQ(foreign.Post(kClusters, R"({"kind":"Cluster","spec":{},"name":"foreign"})").status,
            201);
  Must(foreign.server->Stop());
  const std::string damaged = Write("cache/3/snapshot-main-0000000000000001", "damaged");
  Start();
  EXPECT_TRUE(HasWarnedOf("of another store"));
  EXPECT_TRUE(HasWarnedOf("cache/3"));
  EXPECT_THAT(SnapshotsWith("foreign"), testing::ElementsAre(HasSubstr("cache/2/")));
  EXPECT_TRUE(std::filesystem::exists(damaged));
}

TEST_P(UnusedFoldersTest, ACloneRemovesOnlyTheEarlierClonesOfItsDatabase) {
  Start(Machine());
  Cluster("disk");
  Must(a().server->Stop());
  const std::string production = *DefaultDirectories().begin();
  Sql("create table production as table halo_journal");
  Write("url", store->url() + "&options=-csearch_path%3Dpublic");
  const std::string elsewhere = ServeClone();
  Must(a().server->Stop());
  Write("url", store->url());
  const std::string first = ServeClone();
  Must(a().server->Stop());
  const std::string second = ServeClone();
  EXPECT_TRUE(Eventually([&] { return !std::filesystem::exists(first); }));
  Must(a().server->Stop());
  EXPECT_THAT(DefaultDirectories(), testing::UnorderedElementsAre(production, elsewhere, second));
  EXPECT_THAT(SnapshotsWith("disk"), testing::Contains(HasSubstr(elsewhere)));
}

}  // namespace
}  // namespace plane
