#include <filesystem>
#include <fstream>
#include <sstream>

#include <gmock/gmock.h>

#include "api/cli/store/commands.h"
#include "api/cli/store/print.h"
#include "api/cli/store/state_json.h"
#include "api/cli/store/storage.h"
#include "engine/sqlite/backend.h"
#include "engine/startup/snapshot.h"
#include "projections/all.h"
#include "schemas/streams.h"
#include "tests/api/cli/store/kills.h"
#include "tests/support/status_matchers.h"

namespace api::cli {
namespace {

using support::StatusIs;
using testing::HasSubstr;

class CliTest : public KillsTest {
 protected:
  // Changes the first byte of every `text` in the store's file.
  void Damage(const std::string& text) {
    std::fstream file(flags_.data_dir + "/halo.db",
                      std::ios::in | std::ios::out | std::ios::binary);
    std::stringstream bytes;
    bytes << file.rdbuf();
    for (std::size_t at = 0; (at = bytes.view().find(text, at + 1)) != std::string::npos;) {
      file.seekp(static_cast<std::streamoff>(at)).put('#');
    }
  }
};

TEST_F(CliTest, StreamsShowsHeadsAndDigests) {
  ASSERT_OK(JournalStreams({flags_}, Format::kText, out_));
  EXPECT_THAT(out_.str(), testing::ContainsRegex("killswitch +5 +5 +0  [0-9a-f]{16}"));
  out_.str("");
  ASSERT_OK(JournalStreams({flags_}, Format::kJson, out_));
  EXPECT_THAT(out_.str(), HasSubstr(R"({"name":"audit","head":5,"tx":5,"floor":0,"digest":")"));
}

TEST_F(CliTest, CatPrintsOneObjectALine) {
  ASSERT_OK(JournalCat({.store = flags_, .stream = "killswitch", .from = "2", .to = 3}, out_));
  const std::string text = out_.str();
  EXPECT_EQ(std::ranges::count(text, '\n'), 2);
  EXPECT_THAT(text, HasSubstr(R"({"stream":"killswitch","position":2,"tx":2,"at":")"));
  EXPECT_THAT(text, HasSubstr(R"("name":"b")"));
  EXPECT_THAT(JournalCat({.store = flags_, .stream = "nothing", .from = "1", .to = {}}, out_),
              StatusIs(absl::StatusCode::kNotFound));
}

TEST_F(CliTest, CatShowsTheAuditAsItWasHashed) {
  ASSERT_OK(JournalCat({.store = flags_, .stream = "audit", .from = "1", .to = 1}, out_));
  EXPECT_THAT(out_.str(), HasSubstr(R"("record":{"seq":1,"time":")"));
  EXPECT_THAT(out_.str(), HasSubstr(R"("action":"experiment.kill","target":"a")"));
}

TEST_F(CliTest, ASoundJournalVerifies) {
  ASSERT_OK(JournalVerify({flags_}, Format::kText, out_));
  EXPECT_THAT(out_.str(), HasSubstr("journal verified: 5 transactions"));
  out_.str("");
  ASSERT_OK(
      AuditVerify({.store = flags_, .expect_head = "", .expect_total = 5}, Format::kText, out_));
  EXPECT_THAT(out_.str(), HasSubstr("audit verified: 5 entries over 5 records, head "));
}

TEST_F(CliTest, AChainThatEndsElsewhereThanExpectedIsRefused) {
  EXPECT_THAT(
      AuditVerify({.store = flags_, .expect_head = "", .expect_total = 6}, Format::kText, out_),
      StatusIs(absl::StatusCode::kFailedPrecondition, HasSubstr("6 were expected")));
  EXPECT_THAT(
      AuditVerify({.store = flags_, .expect_head = "00", .expect_total = {}}, Format::kText, out_),
      StatusIs(absl::StatusCode::kFailedPrecondition, HasSubstr("00 was expected")));
}

TEST_F(CliTest, BackupSaysHowFarTheCopyReaches) {
  ASSERT_OK(Backup({flags_, flags_.data_dir + ".db"}, Format::kText, out_));
  EXPECT_THAT(out_.str(), HasSubstr(".db, up to transaction 5"));
  flags_.database_url_file = "url.txt";
  EXPECT_THAT(Backup({flags_, "copy.db"}, Format::kText, out_),
              StatusIs(absl::StatusCode::kInvalidArgument, HasSubstr("pg_dump")));
}

TEST_F(CliTest, DamageIsRefusedWithItsPlace) {
  Damage("errors");
  EXPECT_THAT(
      JournalVerify({flags_}, Format::kText, out_),
      StatusIs(absl::StatusCode::kDataLoss, testing::ContainsRegex("position 1: .*halo.db")));
  EXPECT_THAT(
      AuditVerify({.store = flags_, .expect_head = "", .expect_total = {}}, Format::kText, out_),
      StatusIs(absl::StatusCode::kDataLoss));
}

TEST_F(CliTest, ReplayPrintsPositionsDigestsAndState) {
  ReplayFlags flags;
  flags.store = flags_;
  ASSERT_OK(Replay(flags, Format::kText, out_));
  EXPECT_THAT(out_.str(), testing::ContainsRegex("killswitch +5  [0-9a-f]{16}"));
  EXPECT_THAT(out_.str(), HasSubstr("replayed to transaction 5"));

  out_.str("");
  flags.until = "2";
  flags.stream = "killswitch";
  flags.print = true;
  ASSERT_OK(Replay(flags, Format::kJson, out_));
  EXPECT_THAT(out_.str(), HasSubstr(R"({"tx":2,"projections":[{"name":"killswitch")"));
  EXPECT_THAT(out_.str(), HasSubstr(R"({"experiment":"a","by":"ops","reason":"errors")"));
}

TEST_F(CliTest, ReplayUntilATimeBeforeEverythingIsEmpty) {
  ReplayFlags flags;
  flags.store = flags_;
  flags.until = "2001-01-01T00:00:00Z";
  ASSERT_OK(Replay(flags, Format::kText, out_));
  EXPECT_THAT(out_.str(), HasSubstr("replayed to transaction 0"));
  flags.until = "yesterday";
  EXPECT_THAT(Replay(flags, Format::kText, out_), StatusIs(absl::StatusCode::kInvalidArgument));
}

TEST_F(CliTest, ReplayComparesWithASnapshot) {
  ASSERT_OK_AND_ASSIGN(const auto store, OpenStore(flags_));
  engine::Follower main(projections::MainProjections());
  ASSERT_OK(main.Replay(store->journal(), std::nullopt, engine::Deadline::Infinite()));
  ASSERT_OK_AND_ASSIGN(const auto snapshots,
                       engine::SnapshotDirectory::Open(directory_->path() + "/snapshots"));
  ASSERT_OK(snapshots.Save("main", *main.view()));
  engine::View other = *main.view();
  other.tx = engine::Tx{4};
  ASSERT_OK(snapshots.Save("other", other));
  std::ostringstream out;
  ReplayFlags flags;
  flags.store = flags_;
  flags.compare = snapshots.path() + "/snapshot-main-0000000000000005";
  EXPECT_OK(Replay(flags, Format::kText, out));
  EXPECT_THAT(out.str(), HasSubstr("same state"));
  flags.compare = snapshots.path() + "/snapshot-other-0000000000000004";
  EXPECT_THAT(Replay(flags, Format::kText, out),
              StatusIs(absl::StatusCode::kDataLoss, HasSubstr("killswitch at transaction 4")));
}

TEST_F(CliTest, ReplayComparesWithAnotherSource) {
  ReplayFlags flags;
  flags.store = flags_;
  flags.compare = flags_.data_dir;
  ASSERT_OK(Replay(flags, Format::kText, out_));
  EXPECT_THAT(out_.str(), HasSubstr("replays to the same state"));

  const std::string empty = directory_->path() + "/empty";
  engine::file::Options options;
  options.dir = empty;
  ASSERT_OK(engine::file::Open(schemas::Streams(), options).status());
  flags.compare = empty;
  EXPECT_THAT(Replay(flags, Format::kText, out_),
              StatusIs(absl::StatusCode::kDataLoss, HasSubstr("a different state of stream")));
}

TEST(CliStorageTest, ExactlyOneStoreMustBeNamed) {
  EXPECT_THAT(OpenStore({}), StatusIs(absl::StatusCode::kInvalidArgument));
  StorageFlags both;
  both.data_dir = "a";
  both.database_url_file = "b";
  EXPECT_THAT(OpenStore(both), StatusIs(absl::StatusCode::kInvalidArgument));
  EXPECT_THAT(OpenStoreAt("/nonexistent/url"), StatusIs(absl::StatusCode::kNotFound));
}

}  // namespace
}  // namespace api::cli
