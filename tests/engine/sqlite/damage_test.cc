// A damaged `halo.db` is refused, or stops only the streams that it touches.

#include <gmock/gmock.h>

#include "engine/state/follower.h"
#include "tests/engine/sqlite/data_directory.h"
#include "tests/support/logs.h"
#include "tests/support/row_builder.h"
#include "tests/support/status_matchers.h"
#include "tests/support/toy_fold.h"

namespace engine::file::inline libhalo {
namespace {

using support::Soon;
using support::StatusIs;
using testing::HasSubstr;

class DamagedFileTest : public testing::Test {
 protected:
  void SetUp() override {
    const auto engine = data_.Open();
    ASSERT_OK(engine->key_value().Put("key", "a stored value", {}, Soon()));
    for (int i = 1; i <= 20; ++i) {
      support::AppendOne(engine->journal(), support::kThings, "k",
                         "thing " + std::to_string(i) + std::string(1500, '.'));
    }
    AppendEvent(*engine, "event");
    killed_ = data_.ReadAll();
  }

  void ZeroPageOf(const std::string& text) {
    Files files = data_.ReadAll();
    files["halo.db"].replace(files["halo.db"].find(text) / 2048 * 2048, 2048, 2048, '\0');
    data_.WriteAll(files);
  }

  void ExpectRefused(const Files& files, const std::string& message,
                     absl::StatusCode code = absl::StatusCode::kDataLoss) {
    data_.WriteAll(files);
    EXPECT_THAT(OpenReadOnly(data_.path()), StatusIs(code, HasSubstr(message)));
    EXPECT_THAT(data_.TryOpen(), StatusIs(code, HasSubstr(message)));
    EXPECT_TRUE(data_.ReadAll() == files) << message;
  }

  void ExpectOnlyThingsStopAtFive() {
    support::ExpectErrorLogs();
    const auto engine = data_.Open();
    const auto damaged = StatusIs(absl::StatusCode::kDataLoss, HasSubstr("stream 3 position 5"));
    EXPECT_THAT(engine->journal().ReadStream(support::kThings, Position{1}, 99, Soon()), damaged);
    EXPECT_THAT(engine->journal().ReadAfter(support::FromTheStart(), Soon()), damaged);
    std::vector<std::unique_ptr<Projection>> projections;
    projections.push_back(std::make_unique<support::ToyProjection>(support::kEvents));
    projections.push_back(std::make_unique<support::ToyProjection>(support::kThings));
    Follower follower(std::move(projections));
    AppendEvent(*engine, "after the damage");
    ASSERT_OK(follower.Replay(engine->journal(), {}, Soon()));
    EXPECT_THAT(follower.view()->Find(support::kThings)->health, damaged);
    EXPECT_EQ(follower.view()->Find(support::kEvents)->position, Position{2});
  }

  DataDirectory data_;
  Files killed_;
};

TEST_F(DamagedFileTest, AChangedRowStopsItsStream) {
  data_.Sql("update halo_journal set at = at + 1 where position = 5");
  ExpectOnlyThingsStopAtFive();
}

TEST_F(DamagedFileTest, AMissingRowStopsItsStream) {
  data_.Sql("delete from halo_journal where position = 5");
  ExpectOnlyThingsStopAtFive();
}

TEST_F(DamagedFileTest, AnUnreadablePageStopsItsStream) {
  ZeroPageOf("thing 5.");
  ExpectOnlyThingsStopAtFive();
}

TEST_F(DamagedFileTest, AnUnreadableLastRowIsRefused) {
  ZeroPageOf("thing 20.");
  ExpectRefused(data_.ReadAll(), "the last row of stream");
}

TEST_F(DamagedFileTest, ALastRowWithADamagedTimeIsRefused) {
  data_.Sql("update halo_journal set at = at + (1 << 48) where position = 20");
  ExpectRefused(data_.ReadAll(), "stream 3 position 20");
}

TEST_F(DamagedFileTest, AShortFileIsRefusedBesideALogToo) {
  auto engine = data_.Open();
  AppendEvent(*engine, std::string(9000, 'x'));
  Files files = data_.ReadAll();
  engine.reset();
  files["halo.db"].resize(files["halo.db"].size() - 8192);
  ExpectRefused(files, "halo.db is damaged");
}

TEST_F(DamagedFileTest, APageOutsideTheJournalFailsItsReadsAndTheCheck) {
  EXPECT_OK(CheckPages(data_.path()));
  ZeroPageOf("a stored value");
  EXPECT_THAT(CheckPages(data_.path()),
              StatusIs(absl::StatusCode::kDataLoss, testing::ContainsRegex("[Pp]age [0-9]+")));
  EXPECT_THAT(data_.Open()->key_value().Get("key", Soon()), StatusIs(absl::StatusCode::kDataLoss));
}

TEST_F(DamagedFileTest, AShortEmptyOrMissingFileIsRefused) {
  Files files = data_.ReadAll();
  files["halo.db"].resize(20'000);
  ExpectRefused(files, "halo.db at byte 20000: the file is cut off");
  killed_["halo.db"].clear();
  ExpectRefused(killed_, "halo.db at byte 0");
  files.erase("halo.db");
  ExpectRefused(files, "halo.db is missing");
}

TEST_F(DamagedFileTest, AnotherFormatOrApplicationIsRefused) {
  data_.Sql("pragma user_version = 99");
  ExpectRefused(data_.ReadAll(), "of format 99", absl::StatusCode::kFailedPrecondition);
  data_.Sql("pragma application_id = 0");
  ExpectRefused(data_.ReadAll(), "not a Halo store", absl::StatusCode::kFailedPrecondition);
}

TEST_F(DamagedFileTest, ALogThatLostAcknowledgedCommitsIsRefused) {
  for (std::size_t at = 1; at < killed_["halo.db-wal"].size(); at += 20'011) {
    Files files = killed_;
    files["halo.db-wal"][at] ^= 1;
    ExpectRefused(files, "which was acknowledged");
    files["halo.db-wal"].resize(at);
    ExpectRefused(files, "which was acknowledged");
  }
  killed_["halo.db-wal"].pop_back();
  killed_.erase("streams");
  data_.WriteAll(killed_);
  EXPECT_EQ(AllRows(*data_.Open()).size(), 20U);
}

TEST_F(DamagedFileTest, ACommitDoesNotBuildOnRowsThatAnotherProgramRemoved) {
  const auto engine = data_.Open();
  data_.Sql("delete from halo_journal where stream_id = 2");
  EXPECT_EQ(TryAppendEvent(*engine, "one").kind, CommitOutcome::Kind::kFailed);
  EXPECT_EQ(TryAppendEvent(*engine, "two").kind, CommitOutcome::Kind::kCommitted);
  EXPECT_THAT(data_.Sql("select position from halo_journal where stream_id = 2"),
              testing::ElementsAre("1"));
}

}  // namespace
}  // namespace engine::file::inline libhalo
