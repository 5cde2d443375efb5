
#include "engine/sqlite/directory.h"

#include <filesystem>
#include <fstream>

#include <gmock/gmock.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tests/conformance/conformance.h"
#include "tests/engine/sqlite/data_directory.h"
#include "tests/support/logs.h"
#include "tests/support/status_matchers.h"

namespace engine::file::inline libhalo {
namespace {

using support::StatusIs;
using testing::HasSubstr;

mode_t ModeOf(const std::string& path) {
  struct stat info = {};
  EXPECT_EQ(stat(path.c_str(), &info), 0) << path;
  return info.st_mode & 07777;
}

class DirectoryTest : public testing::Test {
 protected:
  DataDirectory data_;
};

TEST_F(DirectoryTest, ASecondOpenerIsRefusedByName) {
  const auto engine = data_.Open();
  EXPECT_THAT(file::Open(conformance::Streams(), data_.options()),
              StatusIs(absl::StatusCode::kFailedPrecondition,
                       testing::AllOf(HasSubstr(data_.path()), HasSubstr("in use"))));
}

TEST_F(DirectoryTest, TheLockGoesWithTheEngine) {
  data_.Open().reset();
  EXPECT_NE(data_.Open(), nullptr);
}

TEST_F(DirectoryTest, MissingParentsAreMade) {
  Options options = data_.options();
  options.dir += "/deep/a?b%41#/";
  EXPECT_OK(file::Open(conformance::Streams(), options));
  EXPECT_TRUE(std::filesystem::exists(data_.path() + "/deep/a?b%41#/halo.db"));
  EXPECT_EQ(ModeOf(data_.path() + "/deep"), 0700U);
}

TEST_F(DirectoryTest, NothingIsOpenToOthers) {
  const mode_t before = umask(0);
  {
    AppendEvent(*data_.Open(), "one");
  }
  umask(before);
  EXPECT_EQ(ModeOf(data_.path()), 0700U);
  for (const auto& [name, bytes] : data_.ReadAll()) {
    EXPECT_EQ(ModeOf(data_.path() + "/" + name), 0600U) << name;
  }
}

TEST_F(DirectoryTest, AccessOfOthersIsTakenAway) {
  {
    AppendEvent(*data_.Open(), "one");
  }
  const std::string store = data_.path() + "/halo.db";
  chmod(data_.path().c_str(), 0755);
  chmod(store.c_str(), 0644);
  data_.Open().reset();
  EXPECT_EQ(ModeOf(data_.path()), 0700U);
  EXPECT_EQ(ModeOf(store), 0600U);
  EXPECT_THAT(support::LogLines(), testing::Contains(HasSubstr("access away")));
}

TEST_F(DirectoryTest, SymbolicLinksInsideAreRefused) {
  {
    AppendEvent(*data_.Open(), "one");
  }
  const std::string store = data_.path() + "/halo.db";
  std::filesystem::rename(store, data_.path() + "/elsewhere");
  std::filesystem::create_symlink("elsewhere", store);
  EXPECT_THAT(file::Open(conformance::Streams(), data_.options()),
              StatusIs(absl::StatusCode::kFailedPrecondition, HasSubstr("symbolic link")));
}

TEST_F(DirectoryTest, APipeInPlaceOfAFileIsRefused) {
  {
    AppendEvent(*data_.Open(), "one");
  }
  const std::string store = data_.path() + "/halo.db";
  std::filesystem::remove(store);
  ASSERT_EQ(mkfifo(store.c_str(), 0600), 0);
  EXPECT_THAT(file::Open(conformance::Streams(), data_.options()),
              StatusIs(absl::StatusCode::kFailedPrecondition, HasSubstr("regular file")));
}

TEST_F(DirectoryTest, AnEmptyPathIsRefused) {
  Options options = data_.options();
  options.dir = "";
  EXPECT_THAT(file::Open(conformance::Streams(), options),
              StatusIs(absl::StatusCode::kInvalidArgument));
}

TEST_F(DirectoryTest, AStreamOfAnotherNameIsRefused) {
  data_.Open().reset();
  Catalogue other = conformance::Streams();
  other[1].name = "renamed";
  EXPECT_THAT(file::Open(other, data_.options()),
              StatusIs(absl::StatusCode::kFailedPrecondition, HasSubstr("renamed")));
}

TEST_F(DirectoryTest, ANewStreamIsAddedAndOneThatIsNotAskedForStays) {
  {
    AppendEvent(*data_.Open(), "one");
  }
  const Catalogue other = {{.id = StreamId{7}, .name = "new", .keyed = true}};
  ASSERT_OK_AND_ASSIGN(const auto engine, file::Open(other, data_.options()));
  ASSERT_OK_AND_ASSIGN(const auto tails, engine->journal().Tails(conformance::Soon()));
  ASSERT_EQ(tails.size(), 4U);
  EXPECT_EQ(tails[3].stream, StreamId{7});
  EXPECT_EQ(tails[1].position, Position{1});
}

TEST_F(DirectoryTest, ReadingOnlyNeedsADirectory) {
  EXPECT_THAT(OpenReadOnly(data_.path()), StatusIs(absl::StatusCode::kNotFound));
  std::filesystem::create_directory(data_.path());
  EXPECT_THAT(OpenReadOnly(data_.path()), StatusIs(absl::StatusCode::kNotFound));
  EXPECT_TRUE(std::filesystem::is_empty(data_.path()));
}

TEST_F(DirectoryTest, AVolumeOfAnotherOwnerOpensWithAWarning) {
  if (geteuid() != 0) {
    GTEST_SKIP() << "only root can act as a second user";
  }
  constexpr uid_t kNobody = 65534;
  std::filesystem::create_directory(data_.path());
  ASSERT_EQ(chmod((data_.path() + "/..").c_str(), 0755), 0);
  for (const mode_t mode : {02775U, 0777U}) {
    ASSERT_EQ(chmod(data_.path().c_str(), mode), 0);
    ASSERT_EQ(seteuid(kNobody), 0);
    if (const auto engine = data_.Open()) {
      AppendEvent(*engine, "one");
    }
    ASSERT_EQ(seteuid(0), 0);
    EXPECT_EQ(ModeOf(data_.path()), mode);
    for (const auto& [name, bytes] : data_.ReadAll()) {
      EXPECT_EQ(ModeOf(data_.path() + "/" + name), 0600U) << name;
      // Kubernetes does this at each mount with `fsGroup`.
      chmod((data_.path() + "/" + name).c_str(), 0660);
    }
  }
  EXPECT_THAT(support::LogLines(), testing::Contains(HasSubstr("belongs to another user")));
}

TEST_F(DirectoryTest, AHalosDataDirectoryIsRefusedAndLeftUnchanged) {
  for (const std::string name :
       {"killswitch.jsonl", "devices.jsonl", "budgets.json", "audit-00000000000000000001.jsonl"}) {
    const Files files = {{name, "{}\n"}};
    data_.WriteAll(files);
    chmod(data_.path().c_str(), 0755);
    const auto refused = StatusIs(absl::StatusCode::kFailedPrecondition,
                                  testing::AllOf(HasSubstr(name), HasSubstr("halo-server import")));
    EXPECT_THAT(file::Open(conformance::Streams(), data_.options()), refused);
    EXPECT_THAT(OpenReadOnly(data_.path()), refused);
    EXPECT_EQ(data_.ReadAll(), files);
    EXPECT_EQ(ModeOf(data_.path()), 0755U);
  }
}

TEST_F(DirectoryTest, HalosFilesBesideAJournalGetAWarning) {
  AppendEvent(*data_.Open(), "one");
  std::ofstream(data_.path() + "/killswitch.jsonl") << "{}\n";
  EXPECT_NE(data_.Open(), nullptr);
  EXPECT_THAT(support::LogLines(), testing::Contains(HasSubstr("halo-server import")));
}

TEST_F(DirectoryTest, SharedFoldersAreRefusedAndFuseGetsAWarning) {
  struct TypedDisk : HastyDisk {
    std::uint64_t FileSystemType(int) override { return type; }
    std::uint64_t type = 0;
  } disk;
  Options options = data_.options();
  options.disk = &disk;
  for (const std::uint64_t type :
       {0x6969U, 0xFF534D42U, 0x01021997U, 0x19830326U, 0x786F4256U, 0xBACBACBCU}) {
    disk.type = type;
    EXPECT_THAT(file::Open(conformance::Streams(), options),
                StatusIs(absl::StatusCode::kFailedPrecondition, HasSubstr("network filesystem")));
  }
  disk.type = 0x65735546;
  EXPECT_OK(file::Open(conformance::Streams(), options));
  EXPECT_THAT(support::LogLines(), testing::Contains(HasSubstr("FUSE")));
}

}  // namespace
}  // namespace engine::file::inline libhalo
