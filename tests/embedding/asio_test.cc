#include "engine/asio.h"

#include <latch>

#include <boost/asio/bind_cancellation_slot.hpp>
#include <boost/asio/bind_executor.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/experimental/awaitable_operators.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/thread_pool.hpp>
#include <boost/asio/use_future.hpp>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "engine/http_status.h"
#include "engine/store/read_threads.h"
#include "tests/support/status_matchers.h"

namespace engine::inline libhalo {
namespace {

using absl::StatusCode;
using boost::asio::awaitable;
using support::StatusIs;

class AsioTest : public testing::Test {
 protected:
  // The loop has no other work, so it would end early if an operation did not keep it running.
  absl::Status Run(awaitable<absl::Status> coroutine) {
    auto result = boost::asio::co_spawn(loop, std::move(coroutine), boost::asio::use_future);
    loop.restart();
    loop.run();
    return result.get();
  }

  boost::asio::io_context loop;
  const EventTable<int> counts{1, "counts", [](int count, const Record&) { return count + 1; }};
  const EventLog notes{2, "notes"};
  const std::unique_ptr<Store> store = Store::Open(":memory:", {counts, notes}).value();
};

TEST_F(AsioTest, CoroutineGetsEachResultOnItsOwnLoop) {
  const auto body = [&]() -> awaitable<absl::Status> {
    const auto note = [&](const Reader&) { return Changes{notes.Append("hello")}; };
    HALO_CO_RETURN_IF_ERROR((co_await asio::Write(*store, note)).status());
    const auto add = [&](const Reader& state) {
      return Outcome<int>{{counts.Append("a", "")}, state.Get(counts, "a") + 1};
    };
    const WriteOptions once = {.retry_key = "once", .request = "r"};
    for (int attempt = 0; attempt < 2; ++attempt) {
      HALO_CO_ASSIGN_OR_RETURN(const int count, co_await asio::Execute(*store, add, once));
      EXPECT_EQ(count, 1);
    }
    const auto read = [&](const Reader& state) {
      return std::make_unique<int>(state.Get(counts, "a"));
    };
    HALO_CO_ASSIGN_OR_RETURN(const auto count, co_await asio::Read(*store, read));
    EXPECT_EQ(*count, 1);
    const std::vector<Stream> both = {counts, notes};
    const MergedCheckpoint start;
    HALO_CO_ASSIGN_OR_RETURN(auto all, co_await asio::Next(*store, both, start, Duration::zero()));
    EXPECT_EQ(all.size(), 2U);
    EXPECT_TRUE(loop.get_executor().running_in_this_thread());
    co_return absl::OkStatus();
  };
  EXPECT_OK(Run(body()));
}

TEST_F(AsioTest, TheCallsThatNeedAThreadCompleteOnTheLoopToo) {
  const PersonKeys keys(3, "keys");
  const std::unique_ptr<Store> own = Store::Open(":memory:", {counts, keys}).value();
  const auto body = [&]() -> awaitable<absl::Status> {
    const auto add = [&](const Reader& state) -> Decision {
      Changes changes(2, counts.Append("a", ""));
      HALO_RETURN_IF_ERROR(keys.Seal(state, "ann", "", changes).status());
      return changes;
    };
    HALO_CO_ASSIGN_OR_RETURN(const WriteResult written, co_await asio::Write(*own, add));
    const std::string key = "a";
    const HistoryOptions newest = {.limit = 1, .descending = true};
    HALO_CO_ASSIGN_OR_RETURN(const auto page, co_await asio::History(*own, counts, key, newest));
    EXPECT_EQ(page.at(0).position, Position{2});
    const AsOf then = written.tx;
    HALO_CO_ASSIGN_OR_RETURN(const int count, co_await asio::ReadAsOf(*own, counts, key, then));
    EXPECT_EQ(count, 2);
    const std::string ann = "ann";
    HALO_CO_RETURN_IF_ERROR(co_await asio::Erase(*own, keys, ann));
    const auto has_key = [&](const Reader& state) { return state.Find(keys, ann) != nullptr; };
    const ReadOptions cached = {.freshness = Freshness::kCached};
    HALO_CO_ASSIGN_OR_RETURN(const bool is_left, co_await asio::Query(*own, has_key, cached));
    EXPECT_FALSE(is_left);
    const auto nothing = [](const Reader&) {};
    HALO_CO_RETURN_IF_ERROR(co_await asio::Read(*own, nothing, cached));
    const absl::Status of_events = co_await asio::Purge(*own, counts);
    EXPECT_THAT(of_events, StatusIs(StatusCode::kInvalidArgument));
    own->Stop();
    EXPECT_TRUE(loop.get_executor().running_in_this_thread());
    co_return co_await asio::Purge(*own, keys);
  };
  EXPECT_THAT(Run(body()), StatusIs(StatusCode::kCancelled));
}

TEST_F(AsioTest, JobsAndThePastCanBeManagedFromTheLoop) {
  const auto add = [&](const Reader&) { return Changes{counts.Append("a", "")}; };
  const AsOf first = store->Write(add).value().tx;
  ASSERT_OK(store->Write(add).status());
  const auto refuse = [](const Record&, Term&) { return absl::UnavailableError("away"); };
  const std::string mail = "mail";
  const std::vector<Stream> streams = {counts};
  const Checkpoint start;
  const MergedCheckpoint merged_start;
  ASSERT_OK(store->RunOutbox(mail, counts, refuse).status());
  const auto body = [&]() -> awaitable<absl::Status> {
    for (const bool is_merged : {false, true}) {
      HALO_CO_RETURN_IF_ERROR(co_await asio::SkipEvent(*store, mail, counts, Position{1}));
      HALO_CO_ASSIGN_OR_RETURN(const auto place,
                               co_await asio::JobCheckpoint(*store, mail, counts));
      EXPECT_EQ(place.position(), Position{1});
      if (is_merged) {
        HALO_CO_RETURN_IF_ERROR(co_await asio::ResetJob(*store, mail, streams, merged_start));
      } else {
        HALO_CO_RETURN_IF_ERROR(co_await asio::ResetJob(*store, mail, counts, start));
      }
      EXPECT_EQ(store->JobCheckpoint(mail, counts).value(), start);
    }
    HALO_CO_ASSIGN_OR_RETURN(const PastStore past, co_await asio::OpenPast(*store, first));
    EXPECT_EQ(past.Read(counts, "a").value(), 1);
    HALO_CO_ASSIGN_OR_RETURN(const std::string id, co_await asio::Id(*store));
    EXPECT_EQ(id, store->Id().value());
    HALO_CO_ASSIGN_OR_RETURN(const auto parked, co_await asio::RetryParked(*store, mail, streams));
    EXPECT_EQ(parked, 0U);
    HALO_CO_RETURN_IF_ERROR(co_await asio::RemoveJob(*store, mail, streams));
    co_return co_await asio::SkipEvent(*store, mail, counts, Position{1});
  };
  EXPECT_THAT(Run(body()), StatusIs(StatusCode::kNotFound));
}

TEST_F(AsioTest, ReadPassesOnTheErrorsOfItsFunctionAndOfTheStore) {
  const auto refuse = [](const Reader&) { return absl::NotFoundError("gone"); };
  const auto fail = [](const Reader&) -> absl::StatusOr<int> { throw std::runtime_error("oh"); };
  const auto body = [&]() -> awaitable<absl::Status> {
    HALO_CO_ASSIGN_OR_RETURN(const int number, co_await asio::Read(*store, fail));
    co_return absl::OutOfRangeError(std::to_string(number));
  };
  EXPECT_THAT(Run(asio::Read(*store, refuse)), StatusIs(StatusCode::kNotFound));
  EXPECT_THAT(Run(body()), StatusIs(StatusCode::kInternal));
  store->Stop();
  EXPECT_THAT(Run(asio::Read(*store, refuse)), StatusIs(StatusCode::kCancelled));
}

TEST_F(AsioTest, OtherTokensWorkAndAWaitingCallKeepsItsLoopRunning) {
  std::vector<Record> got;
  const auto keep = [&](absl::StatusOr<std::vector<Record>> page) {
    got = std::move(page).value();
  };
  asio::Next(*store, notes, Checkpoint(), std::chrono::minutes(1),
             boost::asio::bind_executor(loop, keep));
  loop.poll();
  EXPECT_FALSE(loop.stopped());
  const auto note = [&](const Reader&) { return Changes{notes.Append("hello")}; };
  ASSERT_OK(asio::Write(*store, note, {}, boost::asio::use_future).get());
  loop.run();
  EXPECT_EQ(got.at(0).payload.view(), "hello");
}

TEST_F(AsioTest, BlockingCallRunsOnThePool) {
  boost::asio::thread_pool pool(1);
  const auto call = [&] {
    EXPECT_TRUE(pool.get_executor().running_in_this_thread());
    return store->Purge(counts);
  };
  EXPECT_THAT(Run(asio::RunBlocking(pool, call)), StatusIs(StatusCode::kInvalidArgument));
}

class AsioCancellationTest : public AsioTest {
 protected:
  static constexpr Duration kLong = std::chrono::seconds(20);

  // The operation adds its status to `ends`, and Cancel cancels it.
  auto Token() {
    const auto keep = [this](const auto& result) { ends.push_back(result.status()); };
    return boost::asio::bind_cancellation_slot(signal.slot(),
                                               boost::asio::bind_executor(loop, keep));
  }
  void Cancel() { signal.emit(boost::asio::cancellation_type::terminal); }
  std::vector<absl::Status> TakeEnds() {
    loop.restart();
    loop.run();
    return std::exchange(ends, {});
  }
  void WriteNote() {
    ASSERT_OK(small->Write([&](const Reader&) { return Changes{notes.Append("hello")}; }));
  }

  std::latch may_go_on{1};
  boost::asio::cancellation_signal signal;
  std::vector<absl::Status> ends;
  std::unique_ptr<Store> small = Store::Open(":memory:", {counts, notes}, {.max_calls = 3}).value();
};

TEST_F(AsioCancellationTest, TimerEndsNextAnyNumberOfTimesAndTheLastOneGetsItsRecord) {
  const auto body = [&]() -> awaitable<absl::Status> {
    using boost::asio::experimental::awaitable_operators::operator||;
    const Checkpoint start;
    boost::asio::steady_timer timer(loop);
    for (int turn = 0; turn < 20; ++turn) {
      timer.expires_after(std::chrono::milliseconds(1));
      const auto first = co_await (asio::Next(*small, notes, start, kLong) ||
                                   timer.async_wait(boost::asio::use_awaitable));
      EXPECT_EQ(first.index(), 1U);
      if (small->Metrics().find("\nhalo_calls_in_flight 0\n") == std::string::npos) {
        co_return absl::InternalError("the cancelled call is still in flight");
      }
    }
    boost::asio::post(loop, [&] { WriteNote(); });
    HALO_CO_ASSIGN_OR_RETURN(const auto page, co_await asio::Next(*small, notes, start, kLong));
    EXPECT_EQ(page.size(), 1U);
    co_return absl::OkStatus();
  };
  EXPECT_OK(Run(body()));
}

TEST_F(AsioCancellationTest, CancellationAfterTheEndDoesNothing) {
  asio::Next(*small, std::vector<Stream>{notes}, MergedCheckpoint(), Duration::max(), Token());
  Cancel();
  EXPECT_THAT(TakeEnds(), testing::ElementsAre(StatusIs(StatusCode::kCancelled)));
  asio::Next(*small, notes, Checkpoint(), Duration::zero(), Token());
  EXPECT_THAT(TakeEnds(), testing::ElementsAre(absl::OkStatus()));
  small.reset();
  Cancel();
  EXPECT_THAT(TakeEnds(), testing::IsEmpty());
}

TEST_F(AsioCancellationTest, FunctionOfACancelledReadNeverRuns) {
  small = Store::Open(":memory:", {counts, notes}).value();
  for (std::size_t i = 0; i < ReadThreads::kMaxThreads; ++i) {
    small->ReadAsync([&](const Reader&) { may_go_on.wait(); }, [](const absl::Status&) {},
                     Freshness::kCached);
  }
  int runs = 0;
  asio::Read(
      *small, [&](const Reader&) { return ++runs; }, Freshness::kLatest, std::nullopt, Token());
  Cancel();
  may_go_on.count_down();
  EXPECT_THAT(TakeEnds(), testing::ElementsAre(StatusIs(StatusCode::kCancelled)));
  EXPECT_EQ(runs, 0);
}

TEST_F(AsioCancellationTest, ReadWhoseFunctionHasBegunEndsOnlyAfterIt) {
  std::latch has_begun(1);
  const auto read = [&](const Reader&) {
    has_begun.count_down();
    may_go_on.wait();
    return 1;
  };
  asio::Read(*small, read, Freshness::kLatest, std::nullopt, Token());
  has_begun.wait();
  Cancel();
  loop.poll();
  EXPECT_THAT(ends, testing::IsEmpty());
  may_go_on.count_down();
  EXPECT_THAT(TakeEnds(), testing::ElementsAre(absl::OkStatus()));
}

TEST(HttpStatusTest, OnlyAnUnknownOutcomeIs504) {
  std::vector<unsigned> statuses;
  for (int code = 0; code <= static_cast<int>(StatusCode::kUnauthenticated); ++code) {
    statuses.push_back(HttpStatusOf(absl::Status(static_cast<StatusCode>(code), "")));
  }
  EXPECT_THAT(statuses, testing::ElementsAre(200, 503, 504, 400, 503, 404, 409, 403, 503, 409, 409,
                                             400, 501, 500, 503, 500, 401));
}

}  // namespace
}  // namespace engine::inline libhalo
