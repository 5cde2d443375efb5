// A standby is promoted while the old primary still answers, or before it boots again.

#include <absl/strings/str_format.h>
#include <gmock/gmock.h>

#include "engine/postgres/admin/inspect.h"
#include "engine/postgres/admin/long_transaction.h"
#include "engine/postgres/migrate.h"
#include "engine/postgres/postgres.h"
#include "engine/store.h"
#include "tests/support/pgbouncer.h"
#include "tests/support/poll.h"
#include "tests/support/postgres.h"
#include "tests/support/row_builder.h"
#include "tests/support/status_matchers.h"

namespace engine::inline libhalo {
namespace {

using support::PostgresCluster;
using support::StatusIs;
using testing::HasSubstr;

int CountEvent(int count, const Record& /*event*/) {
  return count + 1;
}
const EventTable<int> kVisits(1, "visits", CountEvent);
constexpr Duration kShortCall = std::chrono::milliseconds(200);

class FormerPrimaryTest : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_OK_AND_ASSIGN(old_, PostgresCluster::Start({.settings = {{"fsync", "off"}}}));
    ASSERT_OK(postgres::Migrate(OptionsOf({old_.get()})));
    ASSERT_OK_AND_ASSIGN(new_, PostgresCluster::StartStandby(*old_, "two"));
  }

  static postgres::Options OptionsOf(const std::vector<const PostgresCluster*>& clusters) {
    std::string hosts;
    for (const PostgresCluster* cluster : clusters) {
      hosts += (hosts.empty() ? "" : ",") + cluster->socket_directory();
    }
    postgres::Options options;
    options.url = absl::StrFormat("host=%s port=%d user=postgres", hosts, clusters[0]->port());
    options.connect_attempts = 1;
    return options;
  }
  static absl::StatusOr<std::unique_ptr<Store>> OpenAt(const std::string& url) {
    StoreOptions options;
    options.postgres.connect_attempts = 1;
    return Store::Open(url, {kVisits}, options);
  }
  static absl::StatusOr<std::unique_ptr<Store>> OpenOn(
      const std::vector<const PostgresCluster*>& clusters) {
    return OpenAt(OptionsOf(clusters).url);
  }
  static absl::Status Visit(Store& store) {
    return store.Write([](const Reader&) { return Changes{kVisits.Append("a", "")}; }).status();
  }
  static bool StopsReading(Store& store) {
    return support::WaitFor(
        [&] { return !store.Read(kVisits, "a", Freshness::kLatest, kShortCall).ok(); },
        support::Soon());
  }

  void NameStandby(const std::string& name) {
    ASSERT_OK(old_->Set("synchronous_standby_names", name));
    old_->Reload();
    const auto is_set = [&] {
      return support::SqlValue(old_->Url("postgres"), "select sync_state from pg_stat_replication")
                 .value_or("") == "sync";
    };
    ASSERT_TRUE(name.empty() || support::WaitFor(is_set, support::Soon()));
  }
  // The new primary then has one visit, and the old one has none.
  void FailOverAndBootTheOldPrimary() {
    ASSERT_OK(old_->Stop(support::StopMode::kFast));
    ASSERT_OK(new_->Promote());
    ASSERT_OK(Visit(*OpenOn({new_.get()}).value()));
    ASSERT_OK(old_->StartAgain());
  }

  std::unique_ptr<PostgresCluster> old_;
  std::unique_ptr<PostgresCluster> new_;
};

TEST_F(FormerPrimaryTest, ADefaultReadIsProvenWhereCommitsWaitForAStandby) {
  const auto older = OpenOn({old_.get()}).value();
  ASSERT_OK(older->Read(kVisits, "a"));
  NameStandby("two");
  const auto pooler = support::PgBouncer::Start(*old_).value();
  const auto pooled = OpenAt(pooler->Url("postgres")).value();
  const auto direct = OpenOn({old_.get()}).value();
  ASSERT_OK(Visit(*older));
  for (Store* store : {older.get(), pooled.get(), direct.get()}) {
    EXPECT_EQ(store->Read(kVisits, "a").value(), 1);
  }

  ASSERT_OK(new_->Promote());
  ASSERT_OK(Visit(*OpenOn({new_.get()}).value()));
  for (Store* store : {older.get(), pooled.get(), direct.get()}) {
    ASSERT_TRUE(StopsReading(*store));
    EXPECT_EQ(store->Read(kVisits, "a", Freshness::kCached).value(), 1);
  }
  NameStandby("");
  EXPECT_OK(direct->Read(kVisits, "a"));
}

TEST_F(FormerPrimaryTest, TheFirstReadOfAProcessIsProvenToo) {
  NameStandby("two");
  ASSERT_OK(Visit(*OpenOn({old_.get()}).value()));
  ASSERT_OK(new_->Promote());
  const auto late = OpenOn({old_.get()}).value();
  EXPECT_FALSE(late->Read(kVisits, "a", Freshness::kLatest, kShortCall).ok());
  NameStandby("");
}

TEST_F(FormerPrimaryTest, AWriteWithoutChangesDoesNotAnswerFromTheOldPrimary) {
  NameStandby("two");
  const auto store = OpenOn({old_.get()}).value();
  ASSERT_OK(Visit(*store));
  const auto change_nothing = [&store](Duration timeout) {
    return store->Write([](const Reader&) { return Changes{}; }, {.timeout = timeout}).status();
  };
  ASSERT_OK(change_nothing(std::chrono::seconds(20)));
  ASSERT_OK(new_->Promote());
  EXPECT_TRUE(support::WaitFor([&] { return !change_nothing(std::chrono::seconds(1)).ok(); },
                               support::Soon(), std::chrono::milliseconds(20)));
  NameStandby("");
}

TEST_F(FormerPrimaryTest, WithoutASynchronousStandbyAReadNeedsNoCommit) {
  const auto store = OpenOn({old_.get()}).value();
  ASSERT_OK(Visit(*store));
  ASSERT_OK(old_->Set("default_transaction_read_only", "on"));
  old_->Reload();
  ASSERT_TRUE(support::WaitFor(
      [&] { return !store->Read(kVisits, "a", Freshness::kProven, kShortCall).ok(); },
      support::Soon()));
  EXPECT_EQ(store->Read(kVisits, "a").value(), 1);
}

TEST_F(FormerPrimaryTest, AStartingProcessTakesTheHighestTimeline) {
  EXPECT_OK(OpenOn({new_.get(), old_.get()})) << "a standby is no rival";
  EXPECT_OK(OpenOn({old_.get(), old_.get()})) << "one server may have two addresses";
  ASSERT_NO_FATAL_FAILURE(FailOverAndBootTheOldPrimary());
  EXPECT_EQ(OpenOn({old_.get(), new_.get()}).value()->Read(kVisits, "a").value(), 1);
  EXPECT_EQ(OpenOn({new_.get(), old_.get()}).value()->Read(kVisits, "a").value(), 1);
  EXPECT_EQ(OpenOn({old_.get()}).value()->Read(kVisits, "a").value(), 0) << "one can go back";

  ASSERT_OK(support::Sql(new_->Url("postgres"), "select pg_create_physical_replication_slot('a')"));
  const postgres::Options both = OptionsOf({old_.get(), new_.get()});
  EXPECT_EQ(postgres::Inspect(both).value().inactive_slots, 1);
  const postgres::Statement slots{"", "select 1 from pg_replication_slots"};
  postgres::LongTransaction exporter(postgres::ConnectForTool(both).value());
  EXPECT_EQ(exporter.Run(slots).value().rows(), 1);
}

TEST_F(FormerPrimaryTest, AServerThatTakesNoWritesStillExposesAFormerPrimary) {
  ASSERT_NO_FATAL_FAILURE(FailOverAndBootTheOldPrimary());
  const auto standby = PostgresCluster::StartStandby(*new_, "three").value();
  EXPECT_THAT(OpenOn({old_.get(), standby.get()}),
              StatusIs(absl::StatusCode::kUnavailable, HasSubstr("it is a former primary")));
  ASSERT_OK(support::Sql(new_->Url("postgres"),
                         "alter database postgres set default_transaction_read_only = on"));
  EXPECT_EQ(OpenOn({old_.get(), new_.get()}).value()->Read(kVisits, "a").value(), 1);
}

TEST_F(FormerPrimaryTest, AProcessDoesNotFallBackToThePrimaryThatItHasPassedOver) {
  ASSERT_NO_FATAL_FAILURE(FailOverAndBootTheOldPrimary());
  const auto opened = postgres::Open({}, OptionsOf({old_.get(), new_.get()})).value();
  new_->Kill();
  EXPECT_THAT(opened->CheckReady(support::Soon()).ToString(), HasSubstr("it is a former primary"));
}

TEST_F(FormerPrimaryTest, AStartingProcessRefusesATie) {
  const auto is_refused =
      StatusIs(absl::StatusCode::kFailedPrecondition, HasSubstr("out of the URL"));
  const auto copy = PostgresCluster::Restore(*old_).value();
  EXPECT_THAT(OpenOn({old_.get(), copy.get()}), is_refused);
  EXPECT_THAT(postgres::Migrate(OptionsOf({old_.get(), copy.get()})), is_refused);
  copy->Kill();
  EXPECT_OK(OpenOn({old_.get(), copy.get()})) << "a host that is down is no rival";
}

}  // namespace
}  // namespace engine::inline libhalo
