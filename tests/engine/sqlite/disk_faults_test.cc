// Disks that refuse, shorten and forget: nothing acknowledged is lost, nothing half is seen.

#include <cerrno>
#include <filesystem>
#include <fstream>

#include <absl/strings/str_format.h>
#include <gmock/gmock.h>
#include <sys/stat.h>

#include "engine/base/disk.h"
#include "engine/base/reason.h"
#include "tests/conformance/conformance.h"
#include "tests/engine/sqlite/data_directory.h"
#include "tests/support/logs.h"
#include "tests/support/seeded_random.h"
#include "tests/support/status_matchers.h"

namespace engine::file::inline libhalo {
namespace {

using Kind = CommitOutcome::Kind;
using support::StatusIs;
using testing::HasSubstr;

struct UnsyncedDisk final : HastyDisk {
  int SyncData(int) override {
    errno = EIO;
    return fails ? -1 : 0;
  }
  bool fails = false;
};

class DiskFaultsTest : public testing::Test {
 protected:
  std::unique_ptr<Engine> OpenOn(Disk& disk) {
    return data_.Open({.dir = data_.path(),
                       .on_fatal = [this](const absl::Status&) { ++fatal_; },
                       .disk = &disk});
  }

  DataDirectory data_;
  int fatal_ = 0;
};

TEST_F(DiskFaultsTest, AFullDiskFailsTheTransactionAndLeavesNoTrace) {
  FaultyDisk disk;
  const auto engine = OpenOn(disk);
  const DataDirectory crashed;
  std::vector<std::string> committed;
  for (int round = 0; round < 60; ++round) {
    disk.Arm(1 + round / 4, round % 2 * 1000, round % 4 < 2 ? ENOSPC : EDQUOT, false);
    const std::string payload = std::to_string(round) + std::string(3000, 'x');
    const CommitOutcome outcome = TryAppendEvent(*engine, payload);
    if (outcome.kind == Kind::kCommitted) {
      committed.push_back(payload);
    } else {
      EXPECT_EQ(outcome.kind, Kind::kFailed);
      EXPECT_EQ(ReasonOf(outcome.why), Reason::kDiskFull) << outcome.why;
    }
    EXPECT_OK(engine->presence().Beat({"one", {}, {}}, conformance::Soon()));
    ASSERT_EQ(AllPayloads(*engine), committed);
    crashed.WriteAll(data_.ReadAll());
    ASSERT_EQ(AllPayloads(*crashed.Open()), committed);
  }
  EXPECT_THAT(committed.size(), testing::AllOf(testing::Gt(0U), testing::Lt(60U)));
  EXPECT_EQ(fatal_, 0);
}

TEST_F(DiskFaultsTest, AFailedSyncStopsEveryWrite) {
  support::ExpectErrorLogs();
  UnsyncedDisk disk;
  const auto engine = OpenOn(disk);
  AppendEvent(*engine, "one");
  disk.fails = true;
  EXPECT_EQ(TryAppendEvent(*engine, "two").kind, Kind::kUnknown);
  disk.fails = false;
  const auto refused = StatusIs(absl::StatusCode::kUnavailable, HasSubstr("until a restart"));
  EXPECT_THAT(engine->journal().Begin(conformance::Soon()), refused);
  EXPECT_THAT(engine->key_value().Put("k", "v", {}, conformance::Soon()), refused);
  EXPECT_THAT(engine->CheckReady(conformance::Soon()), refused);
  EXPECT_EQ(fatal_, 1);
  EXPECT_THAT(AllPayloads(*engine), testing::ElementsAre("one"));
}

TEST_F(DiskFaultsTest, ByDefaultAFailedSyncEndsTheProcess) {
  testing::FLAGS_gtest_death_test_style = "threadsafe";
  UnsyncedDisk disk;
  const auto engine = data_.Open({.dir = data_.path(), .disk = &disk});
  disk.fails = true;
  EXPECT_EXIT(TryAppendEvent(*engine, "one"), testing::ExitedWithCode(1),
              "cannot be written any more");
}

TEST_F(DiskFaultsTest, NothingIsAcknowledgedAfterTheFileWasRemoved) {
  support::ExpectErrorLogs();
  for (const char* name : {"/halo.db", "/halo.db-wal"}) {
    data_.WriteAll({});
    const auto engine = OpenOn(Hasty());
    std::filesystem::remove(data_.path() + name);
    EXPECT_THAT(TryAppendEvent(*engine, "one").why,
                StatusIs(absl::StatusCode::kUnavailable, HasSubstr("removed or replaced")));
  }
  EXPECT_EQ(fatal_, 2);
}

TEST_F(DiskFaultsTest, AFirstStartThatDiesAtAnyCallCanBeRepeated) {
  FaultyDisk disk;
  for (int call = 1; call == 1 || disk.Fired(); ++call) {
    data_.WriteAll({});
    disk.Arm(call, 100'000, EIO, true);
    file::Open(conformance::Streams(), {.dir = data_.path(), .disk = &disk}).IgnoreError();
    ASSERT_OK(data_.TryOpen()) << call;
  }
}

// Remembers the synced bytes of each file. After a power cut any other sector may be old or new.
class ForgetfulDisk final : public Disk {
 public:
  explicit ForgetfulDisk(std::function<void()> after_each_call)
      : after_each_call_(std::move(after_each_call)) {}

  ssize_t Write(int fd, std::string_view bytes, std::uint64_t offset) override {
    const ssize_t written = Disk::Write(fd, bytes, offset);
    after_each_call_();
    return written;
  }
  int SyncData(int fd) override { return Sync(fd); }
  int Sync(int fd) override {
    const auto path = std::filesystem::read_symlink(absl::StrFormat("/proc/self/fd/%d", fd));
    if (std::filesystem::is_regular_file(path)) {
      std::string& bytes = synced_[path.extension() == ".new" ? path.stem() : path.filename()];
      bytes.resize(*FileSize(fd));
      EXPECT_OK(ReadAt(fd, bytes.data(), bytes.size(), 0));
    }
    after_each_call_();
    return 0;
  }

  // `keep` says whether a sector that was not synced has reached the disk.
  Files AfterPowerCut(const Files& now, const std::function<bool()>& keep) const {
    constexpr std::size_t kSector = 512;
    Files files = synced_;
    for (const auto& [name, written] : now) {
      for (std::size_t at = 0; at < written.size(); at += kSector) {
        if (std::string& bytes = files[name]; keep()) {
          bytes.resize(std::max(bytes.size(), std::min(at + kSector, written.size())));
          written.copy(bytes.data() + at, kSector, at);
        }
      }
    }
    return files;
  }

 private:
  const std::function<void()> after_each_call_;
  Files synced_;
};

class PowerCutTest : public testing::Test {
 protected:
  // Cuts the power in several ways and looks at what is left.
  void CutPower() {
    if (!started_) {
      return;  // The directory itself is being made.
    }
    const Files now = data_.ReadAll();
    Judge(disk_.AfterPowerCut(now, [] { return false; }));
    Judge(disk_.AfterPowerCut(now, [] { return true; }));
    Judge(disk_.AfterPowerCut(now, [this] { return random_.Below(8) > 0; }));
    ++cuts_;
  }

  // Opens it as it is after the cut: all that was acknowledged, and at most the one in flight.
  void Judge(const Files& files) {
    after_.WriteAll(files);
    auto engine = file::Open(conformance::Streams(), after_.options());
    ASSERT_OK(engine);
    std::vector<std::string> payloads = AllPayloads(**engine);
    if (payloads.size() == acknowledged_.size() + 1) {
      EXPECT_EQ(payloads.back(), in_flight_);
      payloads.pop_back();
    }
    ASSERT_EQ(payloads, acknowledged_);
  }

  support::SeededRandom random_;
  DataDirectory data_;
  DataDirectory after_;
  ForgetfulDisk disk_{[this] { CutPower(); }};
  bool started_ = false;
  int cuts_ = 0;
  std::vector<std::string> acknowledged_;
  std::string in_flight_;
};

TEST_F(PowerCutTest, NothingAcknowledgedIsLostAtAnyCall) {
  Options options = data_.options();
  options.disk = &disk_;
  for (int round = 0; round < 3; ++round) {
    const auto engine = data_.Open(options);
    started_ = true;
    for (int i = 0; i < 6; ++i) {
      in_flight_ = absl::StrFormat("%d.%d ", round, i) + std::string(random_.Below(1500), 'p');
      AppendEvent(*engine, in_flight_);
      acknowledged_.push_back(in_flight_);
    }
  }
  EXPECT_GT(cuts_, 40);
}

// The process dies of a failed sync; the disk never got the frame, though it can be read. The
// next process serves it only after it has made it durable.
TEST_F(PowerCutTest, AFrameReadBackAfterAFailedSyncIsSyncedBeforeItIsServed) {
  const auto first = after_.Open();
  AppendEvent(*first, "not synced");
  data_.WriteAll(after_.ReadAll());
  const auto second = data_.Open({.dir = data_.path(), .disk = &disk_});
  EXPECT_THAT(disk_.AfterPowerCut({}, {})["halo.db"], HasSubstr("not synced"));
}

}  // namespace
}  // namespace engine::file::inline libhalo
