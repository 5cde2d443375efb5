// A server whose store's clock was two days ahead and is right again.

#include <gmock/gmock.h>

#include "api/common/json.h"
#include "api/server/maintenance/capability.h"
#include "api/server/maintenance/order_time.h"
#include "api/server/server.h"
#include "engine/compaction/compactor.h"
#include "engine/memory/memory.h"
#include "projections/all.h"
#include "projections/point_in_time.h"
#include "schemas/streams.h"
#include "tests/api/replica/hooked_engine.h"
#include "tests/support/clocks.h"
#include "tests/support/logs.h"
#include "tests/support/poll.h"
#include "tests/support/row_builder.h"

namespace api {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

// The parameter says how many hours ago it happened: after 48, real time has caught up.
class ClockAheadTest : public testing::TestWithParam<int> {
 protected:
  static constexpr std::chrono::hours kAhead{48};

  void SetUp() override {
    clock_.Advance(-std::chrono::hours(GetParam()));
    ServerOptions options;
    options.of<CredentialsCapability>().tokens = *AdminTokens::Parse("ops:token");
    // A first compaction that ran while the clock is ahead would remove the history.
    options.of<MaintenanceCapability>().compaction.retentions = {};
    ASSERT_OK_AND_ASSIGN(server_, Server::Start(*engine_, std::move(options)));
    cluster_ = Create("before");
    start_ = Tick();
    EXPECT_EQ(Report("dns"), 201);
    clock_.Advance(kAhead);
    Create("ahead");
    EXPECT_EQ(Report("dns"), 201);
    clock_.Advance(-kAhead);
  }

  // Lets a second pass and returns the time.
  std::string Tick() {
    clock_.Advance(std::chrono::seconds(1));
    return engine::FormatTimestamp(clock_.Now());
  }
  Response Send(const std::string& method, const std::string& path, const std::string& body = "") {
    dispatch_test::Slot slot;
    server_->router().Dispatch(
        dispatch_test::MakeRequest(method, path, {{"Authorization", "Bearer token"}}, body),
        slot.MakeResponder());
    return slot.Wait();
  }
  std::string Create(const std::string& name) {
    Tick();
    const Response made =
        Send("POST", clusters_, R"({"kind":"Cluster","spec":{},"name":")" + name + "\"}");
    return std::string(ParseJson(made.body).value->at("href").as_string());
  }
  int Report(const std::string& adapter) {
    const std::string body = R"({"adapter":")" + adapter + R"(","observed_time":")" + Tick() +
                             R"(","observed_generation":1,"conditions":[
        {"type":"Available","status":"True"},{"type":"Applied","status":"True"},
        {"type":"Health","status":"True"}]})";
    return Send("PUT", cluster_ + "/statuses", body).status;
  }
  // Returns the text at `pointer` of each item of a list or an audit page.
  std::vector<std::string> List(const std::string& path, const char* pointer = "/name") {
    const JsonObject page = ParseJson(Send("GET", path).body).value->as_object();
    std::vector<std::string> texts;
    for (const JsonValue& item : page.at(page.contains("items") ? "items" : "entries").as_array()) {
      texts.emplace_back(item.at_pointer(pointer).as_string());
    }
    return texts;
  }

  const std::string clusters_ = "/api/hyperfleet/v1/clusters";
  support::WallClock clock_{engine::SystemClock().Now()};
  const std::unique_ptr<engine::Engine> engine_ = engine::memory::Open(schemas::Streams(), clock_);
  std::unique_ptr<Server> server_;
  std::string cluster_;
  std::string start_;
};

INSTANTIATE_TEST_SUITE_P(HoursAgo, ClockAheadTest, testing::Values(1, 100));

TEST_P(ClockAheadTest, ReportsWithTheRightTimeAreStored) {
  EXPECT_EQ(Report("validation"), 201);
  EXPECT_EQ(Report("dns"), 201) << "it replaces the report from the future";
}

TEST_P(ClockAheadTest, ListsAndTheAuditUseTheClock) {
  Create("second");
  const std::string between = Tick();
  Create("third");
  EXPECT_THAT(List(clusters_), ElementsAre("ahead", "third", "second", "before"));
  EXPECT_THAT(List(clusters_ + "?search=created_time<" + between), ElementsAre("second", "before"));
  EXPECT_THAT(List("/api/v1/audit?since=" + between, "/details/name"), ElementsAre("third"));
  EXPECT_THAT(List("/api/v1/audit?until=" + between, "/details/name"),
              ElementsAre("before", "ahead", "second"));
}

TEST_P(ClockAheadTest, AsOfUsesTheClock) {
  const std::string as_of = clusters_ + "?order=name&as_of=";
  EXPECT_THAT(List(as_of + engine::FormatTimestamp(engine::SystemClock().Now())),
              ElementsAre("ahead", "before"));
  Create("second");
  Report("hypershift");
  const std::string between = Tick();
  Report("validation");
  Create("third");
  EXPECT_THAT(List(as_of + start_), ElementsAre("before"));
  EXPECT_THAT(List(as_of + between), ElementsAre("ahead", "before", "second"));
  EXPECT_THAT(List(cluster_ + "/statuses?as_of=" + between, "/adapter"),
              ElementsAre("dns", "hypershift"));
  EXPECT_THAT(List(as_of + Tick()), ElementsAre("ahead", "before", "second", "third"));
}

TEST_P(ClockAheadTest, EarlierTimesArePlacedWithoutTheAuditIndex) {
  ASSERT_OK_AND_ASSIGN(const engine::Tx tx,
                       projections::LastTxAt(engine_->journal(), nullptr,
                                             *engine::ParseTimestamp(start_), support::Soon()));
  EXPECT_EQ(tx, engine::Tx{1});
}

TEST_P(ClockAheadTest, RetentionIsCountedOnTheClock) {
  engine::Compactor compactor(engine_->journal(),
                              {.retentions = {{schemas::kStatusesStream, std::chrono::hours(24)}}});
  ASSERT_OK_AND_ASSIGN(const auto report,
                       compactor.Run([] { return true; }, std::chrono::seconds(30)));
  EXPECT_EQ(report.passed, 0U);
}

TEST_P(ClockAheadTest, TheMonitorWarnsUntilTheClockHasCaughtUp) {
  engine::Follower follower(projections::MainProjections());
  ASSERT_OK(follower.Replay(engine_->journal(), std::nullopt, support::Soon()));
  engine::ClockSkew skew;
  const engine::Timestamp now = engine::SystemClock().Now();
  skew.Observe(now, now, clock_.Now());
  const OrderTimeMonitor monitor(follower, skew);
  EXPECT_NEAR(monitor.SecondsAhead(), 48 * 3600, 600);
  const auto has_warned = [] {
    return testing::Value(support::LogLines(), testing::Contains(HasSubstr("lies in the future")));
  };
  EXPECT_TRUE(support::WaitFor(has_warned, support::Soon()));
  clock_.Advance(kAhead);
  skew.Observe(now, now, clock_.Now());
  EXPECT_EQ(monitor.SecondsAhead(), 0);
}

TEST_P(ClockAheadTest, AMetricShowsTheRowInTheFuture) {
  clock_.Advance(kAhead * 10);
  Create("far-ahead");
  clock_.Set(engine::SystemClock().Now());
  server_.reset();
  ASSERT_OK_AND_ASSIGN(server_, Server::Start(*engine_, {}));
  EXPECT_THAT(Send("GET", "/metrics").body,
              testing::ContainsRegex("\nhalo_order_time_ahead_seconds [1-9]"));
}

}  // namespace
}  // namespace api
