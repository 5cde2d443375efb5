#include "engine/asio.h"

#include <boost/asio/bind_executor.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/thread_pool.hpp>
#include <boost/asio/use_future.hpp>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "engine/http_status.h"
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
