// What root's tools leave in the directories of a service's user.

#include <filesystem>

#include <sys/stat.h>
#include <unistd.h>

#include "tests/control_plane/import/fixture.h"

namespace plane {
namespace {

using testing::StartsWith;

class RootsToolsTest : public Importing {
 protected:
  static constexpr uid_t kService = 65534;

  void SetUp() override {
    if (geteuid() != 0) {
      GTEST_SKIP() << "only root can give files away";
    }
    Importing::SetUp();
    WriteExample();
    MakeFolderOf(kService, store->data_dir());
  }

  static std::string MakeFolderOf(uid_t user, const std::string& path) {
    std::filesystem::create_directory(path);
    EXPECT_EQ(chown(path.c_str(), user, user), 0);
    return path;
  }

  static bool BelongsTo(uid_t user, const std::string& path) {
    struct stat info = {};
    return lstat(path.c_str(), &info) == 0 && info.st_uid == user && info.st_gid == user;
  }

  static void ExpectAllOfTheService(const std::string& folder) {
    EXPECT_FALSE(std::filesystem::is_empty(folder));
    for (const auto& entry : std::filesystem::recursive_directory_iterator(folder)) {
      EXPECT_TRUE(BelongsTo(kService, entry.path())) << entry.path();
    }
  }
};
ON_STORES(RootsToolsTest, "Files");

TEST_P(RootsToolsTest, EveryFileGoesToTheOwnerOfItsDirectory) {
  ASSERT_THAT(Import(), StartsWith("0 "));
  ExpectAllOfTheService(store->data_dir());

  const std::string home = MakeFolderOf(kService, PathOf("home"));
  EXPECT_THAT(Import({"--data-dir", home + "/new/store/"}), StartsWith("0 "));
  EXPECT_THAT(Server("export", {"--to-data-dir", home + "/copy"}, {}), StartsWith("0 "));
  EXPECT_THAT(Server("export", {"--to-data-dir", home + "/lines/"}, {"--format", "jsonl"}),
              StartsWith("0 "));
  Halo({"backup", home + "/backup.db"});
  ExpectAllOfTheService(home);

  std::filesystem::remove(store->data_dir() + "/lock");
  std::filesystem::remove(store->data_dir() + "/streams");
  Start();
  Enroll();
  ExpectAllOfTheService(store->data_dir());
  Must(a().server->Stop());
  ExpectAllOfTheService(store->data_dir() + "/snapshots");
}

TEST_P(RootsToolsTest, NobodyGetsAFileThatWasNotTheirs) {
  std::filesystem::create_hard_link(Write("precious", "secret"), store->data_dir() + "/lock");
  ASSERT_THAT(Import(), StartsWith("0 "));
  EXPECT_TRUE(BelongsTo(0, PathOf("precious")));
  const std::string backup = MakeFolderOf(kService - 1, PathOf("stranger")) + "/backup.db";
  Halo({"backup", backup});
  EXPECT_TRUE(BelongsTo(0, backup));
}

TEST_P(RootsToolsTest, TheDoctorNamesAStoreThatRootHasKept) {
  ASSERT_THAT(Import(), StartsWith("0 "));
  EXPECT_THAT(Halo({"doctor"}), Not(HasSubstr("belongs to root")));
  ASSERT_EQ(chown((store->data_dir() + "/halo.db").c_str(), 0, 0), 0);
  EXPECT_THAT(Halo({"doctor"}), HasSubstr("halo.db belongs to root"));
}

}  // namespace
}  // namespace plane
