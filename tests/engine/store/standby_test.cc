// A write whose wait for the synchronous standby was cut short shows on the primary, although a
// failover would take it back. Nothing that follows the streams may act on it.

#include "tests/engine/store/placed_fixture.h"

namespace engine::inline libhalo {
namespace {

// One store writes numbers. The other has an outbox, a timer and a subscriber that take them.
class StandbyDeliveryTest : public testing::Test {
 protected:
  void SetUp() override {
    support::ExpectErrorLogs();
    ASSERT_OK(primary->Set("synchronous_standby_names", "standby"));
    primary->Reload();
    ASSERT_TRUE(Becomes([this] { return Count("pg_stat_replication where sync_state = 'sync'"); }));
    const std::string url = "user=postgres port=" + std::to_string(primary->port()) +
                            " host=" + primary->socket_directory() + "," +
                            standby->socket_directory();
    writer = OpenPlacing(url, {kNotes, kSums, pending});
    follower = OpenPlacing(url, {kNotes, kSums, pending});
    const auto send = [this](const Record& event, Term& /*term*/) {
      sent = std::max(sent.load(), NumberIn(event));
      return absl::OkStatus();
    };
    const auto fire = [this](const Reader& /*state*/, std::string_view key, int /*sum*/) {
      fired = std::max(fired.load(), NumberOf(key));
      return Changes{kSums.Append(std::string(key), "-1")};
    };
    outbox = follower->RunOutbox("mail", kNotes, send).value();
    timer = follower->RunWhenDue("timer", pending, fire).value();
    feed = follower->Subscribe(kNotes);
    ASSERT_OK(Commit(*writer, ChangesOf(1)));
    ExpectDelivered(1);
  }

  // The jobs then do not wait for a standby that is gone.
  void TearDown() override {
    if (follower != nullptr) {
      follower->Stop();
    }
  }

  static Changes ChangesOf(int number) {
    return {kNotes.Append(std::to_string(number)), kSums.Append(std::to_string(number), "1")};
  }
  static bool Becomes(const std::function<bool()>& condition) {
    return support::WaitFor(condition, support::Soon(), std::chrono::milliseconds(20));
  }
  int Count(const std::string& rows) const {
    return std::stoi(
        support::SqlValue(primary->Url("postgres"), "select count(*) from " + rows).value());
  }
  void CancelWaits() const {
    Count(
        "pg_stat_activity where case when wait_event = 'SyncRep' then pg_cancel_backend(pid) end");
  }

  // Returns once both jobs have committed their work.
  void ExpectDelivered(int number) {
    const std::string key = std::to_string(number);
    EXPECT_THAT(NumbersIn(feed->Next(std::chrono::seconds(20))), ElementsAre(number));
    EXPECT_TRUE(Becomes([&] {
      return follower->JobCheckpoint("mail", kNotes).value() == feed->checkpoint() &&
             follower->Read(kSums, key).value() == 0;
    }));
    EXPECT_EQ(sent, number);
    EXPECT_EQ(fired, number);
  }

  // The follower's commits are cancelled too, so that they fail without a long wait.
  void ExpectSeenButNotDelivered(int number) {
    ASSERT_TRUE(Becomes([&] {
      CancelWaits();
      RuntimeOf(*follower).main().Wake();
      return follower->Read(kSums, std::to_string(number), Freshness::kCached).value() == 1;
    }));
    EXPECT_THAT(NumbersIn(feed->Next(std::chrono::milliseconds(1))), ElementsAre());
    const auto has_tried = [](const Job& job) { return !job.status().ok() || !job.is_leading(); };
    EXPECT_TRUE(Becomes([&] {
      CancelWaits();
      return has_tried(*outbox) && has_tried(*timer);
    }));
    ASSERT_THAT((std::vector<int>{sent, fired}), testing::Each(testing::Lt(number)));
  }

  const std::unique_ptr<support::PostgresCluster> primary =
      support::PostgresCluster::Start({.settings = {{"fsync", "off"}}}).value();
  const std::unique_ptr<support::PostgresCluster> standby =
      support::PostgresCluster::StartStandby(*primary, "standby").value();
  const DueIndex<int> pending{kSums, "pending", [](int sum) {
                                return sum > 0 ? std::optional(Timestamp{1}) : std::nullopt;
                              }};
  std::atomic<int> sent = 0;
  std::atomic<int> fired = 0;
  std::unique_ptr<Store> writer;
  std::unique_ptr<Store> follower;
  std::unique_ptr<Job> outbox;
  std::unique_ptr<Job> timer;
  std::optional<Subscription> feed;
};

TEST_F(StandbyDeliveryTest, APinnedWriteWhoseWaitWasCancelledIsDeliveredOnceTheStandbyHasIt) {
  standby->Kill();
  writer->WriteAsync([](const Reader&) { return ChangesOf(2); }, {.audit = {{"ada", "note"}}},
                     [](const auto& /*result*/) {});
  ASSERT_NO_FATAL_FAILURE(ExpectSeenButNotDelivered(2));
  ASSERT_OK(standby->StartAgain());
  ExpectDelivered(2);
}

TEST_F(StandbyDeliveryTest, APlacedWriteThatARestartShowsAndAFailoverTakesBackIsNeverDelivered) {
  Outpace(*writer, *follower);
  standby->Kill();
  ASSERT_THAT(Commit(*writer, ChangesOf(9), {.timeout = std::chrono::seconds(1)}),
              StatusIs(StatusCode::kUnknown));
  ASSERT_OK(primary->Stop(support::StopMode::kFast));
  ASSERT_OK(primary->StartAgain());
  ASSERT_NO_FATAL_FAILURE(ExpectSeenButNotDelivered(9));
  primary->Kill();
  ASSERT_OK(standby->StartAgain());
  ASSERT_OK(standby->Promote());
  ASSERT_OK(Commit(*writer, ChangesOf(2)));
  ASSERT_OK(follower->ConfirmRestore());  // It has seen a write that is gone, so its timer waits.
  ExpectDelivered(2);
}

TEST_F(StandbyDeliveryTest, AnEmptyCommitAddsNoHeartbeatAndSucceedsOnlyIfTheStandbyConfirmsIt) {
  postgres::Options options;
  options.url = primary->Url("postgres");
  const auto backend = postgres::Open({}, options).value();
  Presence& presence = backend->presence();
  const Replica self = {"probe", {}, {}};
  const std::string beats = "halo_beats where replica = 'probe'";
  const Origin origin = presence.Beat(self, support::Soon()).value().life.origin;
  EXPECT_EQ(presence.CommitEmpty(support::Soon()).value(), origin);
  EXPECT_EQ(Count(beats), 1);
  ASSERT_OK(support::Sql(options.url, "delete from " + beats));
  EXPECT_FALSE(presence.CommitEmpty(support::Soon()).ok());

  ASSERT_OK(presence.Beat(self, support::Soon()));
  ASSERT_OK(presence.CommitEmpty(support::Soon()));
  standby->Kill();
  EXPECT_FALSE(presence.CommitEmpty(Deadline::After(std::chrono::milliseconds(500))).ok());
}

}  // namespace
}  // namespace engine::inline libhalo
