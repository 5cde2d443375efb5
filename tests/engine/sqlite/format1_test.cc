// Converting a data directory of format 1.

#include <gmock/gmock.h>

#include "engine/compaction/compactor.h"
#include "engine/memory/memory.h"
#include "tests/engine/sqlite/data_directory.h"
#include "tests/support/clocks.h"
#include "tests/support/logs.h"
#include "tests/support/process.h"
#include "tests/support/row_builder.h"
#include "tests/support/status_matchers.h"

namespace engine::file::inline libhalo {
namespace {

using support::Soon;
using support::StatusIs;
using testing::HasSubstr;

// format1.tar.gz is what this function wrote with release 2bb9295, at kWrittenAt, into segments and
// state files of 4 KiB. It has rewritten segments, and compacted rows that are still in a segment.
constexpr Timestamp kWrittenAt{1'790'000'000'000'000};
void WriteSampleHistory(Engine& engine) {
  Journal& journal = engine.journal();
  for (std::uint64_t i = 1; i <= 40; ++i) {
    const auto transaction = journal.Begin(Soon()).value();
    support::RowBuilder rows(transaction->Read({}).value());
    rows.Add(support::kThings, std::to_string(i % 3), std::string(300, 't'),
             Position{i > 3 ? i - 3 : 0});
    std::vector<KeptAnswer> answers;
    if (i % 4 == 0) {
      rows.Add(support::kAudit, "", "entry " + std::to_string(i));
      answers.push_back(
          {std::string(32, static_cast<char>(i)), std::string(32, 'r'), "201", Tx{i}, kWrittenAt});
    }
    ASSERT_OK(transaction->Append(rows.rows(), answers));
    ASSERT_OK(transaction->Commit(Soon()).why);
    ASSERT_OK(
        engine.key_value().Put("put", std::string(i * 4, 'v'), std::chrono::hours(1), Soon()));
  }
  const auto old = journal.ReadStream(support::kThings, Position{1}, 25, Soon()).value();
  ASSERT_OK(journal.Compact(PlanCompaction({}, nullptr, old).value(), Soon()));
  ASSERT_OK(engine.key_value().Put("taken", "once", {}, Soon()));
  ASSERT_OK(engine.key_value().Take("taken", Soon()));
  ASSERT_OK(engine.leases().Acquire("leader", "a", std::chrono::hours(1), Soon()));
  ASSERT_OK(engine.key_value().Raise("raised", -7, {}, Soon()));
}

class Format1Test : public testing::Test {
 protected:
  void SetUp() override {
    data_.WriteAll({});
    constexpr char kArchive[] = HALO_SOURCE_ROOT "/tests/engine/sqlite/format1.tar.gz";
    support::ProcessOptions tar;
    tar.argv = {"tar", "-xzf", kArchive, "-C", data_.path()};
    ASSERT_OK(support::RunToSuccess(tar, Soon()));
    old_ = data_.ReadAll();
    last_segment_ = std::prev(old_.lower_bound("journal."))->first;
    WriteSampleHistory(*model_);
  }

  void ExpectConverted() {
    ASSERT_OK_AND_ASSIGN(
        const auto engine,
        file::Open(support::Streams(), {.dir = data_.path(), .clock = &clock_, .disk = &Hasty()}));
    EXPECT_EQ(Bytes(AllRows(*engine)), Bytes(AllRows(*model_)));
    const Question question{.answers = {std::string(32, 4), std::string(32, 40)}};
    const LockedState ours = engine->journal().Begin(Soon()).value()->Read(question).value();
    const LockedState model = model_->journal().Begin(Soon()).value()->Read(question).value();
    EXPECT_EQ(ours.answers, model.answers);
    EXPECT_EQ(ours.tails.back().floor, model.tails.back().floor);
    for (const char* key : {"put", "taken", "raised"}) {
      EXPECT_EQ(engine->key_value().Get(key, Soon()), model_->key_value().Get(key, Soon())) << key;
    }
    EXPECT_FALSE(
        engine->leases().Acquire("leader", "b", std::chrono::hours(1), Soon()).value().held);
    Files files = data_.ReadAll();
    for (const auto& [name, bytes] : old_) {
      EXPECT_TRUE(files["format-1-before-sqlite/" + name] == bytes) << name;
    }
    EXPECT_FALSE(files.contains("head") || files.contains("halo.db.new"));
  }

  void ExpectRefused(const Files& files, const std::string& message) {
    data_.WriteAll(files);
    EXPECT_THAT(data_.TryOpen(), StatusIs(absl::StatusCode::kDataLoss, HasSubstr(message)));
    EXPECT_TRUE(data_.ReadAll() == files) << message;
  }

  DataDirectory data_;
  Files old_;
  std::string last_segment_;
  support::WallClock clock_{kWrittenAt};
  const std::unique_ptr<Engine> model_ = memory::Open(support::Streams(), clock_);
};

TEST_F(Format1Test, AConversionThatDiesAtAnyCallIsFinishedByTheNextStart) {
  FaultyDisk disk;
  for (int call = 1; (call == 1 || disk.Fired()) && !HasFailure(); ++call) {
    SCOPED_TRACE(call);
    data_.WriteAll(old_);
    disk.Arm(call, 100'000, EIO, true);
    file::Open(support::Streams(), {.dir = data_.path(), .disk = &disk}).IgnoreError();
    ExpectConverted();
  }
}

TEST_F(Format1Test, ToolsReadAndCopyItWithoutConvertingIt) {
  EXPECT_EQ(Bytes(AllRows(*OpenReadOnly(data_.path()).value())), Bytes(AllRows(*model_)));
  const DataDirectory copy;
  copy.WriteAll({});
  ASSERT_OK(Backup(data_.path(), copy.path() + "/halo.db"));
  EXPECT_EQ(Bytes(AllRows(*copy.Open())), Bytes(AllRows(*model_)));
  EXPECT_TRUE(data_.ReadAll() == old_);
}

TEST_F(Format1Test, ATornLastFrameAndAnOlderGenerationAreLeftOut) {
  old_[last_segment_] += old_[last_segment_].substr(48, 100);
  old_["state-0000000000000001"] = "replaced";
  data_.WriteAll(old_);
  ExpectConverted();
}

TEST_F(Format1Test, AFlippedBitIsRefusedWithItsFileAndByte) {
  for (const auto& [name, bytes] : old_) {
    // `head` has two copies, `sealed` is a cache, and the last frame of the state may be torn.
    const std::size_t end = name == "head" || name == "sealed"
                                ? 0
                                : bytes.size() - (name.starts_with("state") ? 100 : 0);
    for (std::size_t at = 17; at < end; at += 131) {
      Files files = old_;
      files[name][at] ^= 4;
      ExpectRefused(files, name + " at byte");
    }
  }
}

TEST_F(Format1Test, AMissingFileIsRefused) {
  for (const auto& [name, bytes] : old_) {
    Files files = old_;
    files.erase(name);
    if (name != "lock" && name != "sealed") {
      ExpectRefused(files, name == last_segment_         ? "40 was acknowledged"
                           : name.starts_with("journal") ? "does not follow"
                                                         : "is missing");
    }
  }
}

TEST_F(Format1Test, ADirectoryWithBothFormatsIsRefused) {
  ASSERT_OK(data_.TryOpen());
  old_["halo.db"] = data_.ReadAll()["halo.db"];
  data_.WriteAll(old_);
  EXPECT_THAT(data_.TryOpen(),
              StatusIs(absl::StatusCode::kFailedPrecondition, HasSubstr("holds both")));
}

}  // namespace
}  // namespace engine::file::inline libhalo
