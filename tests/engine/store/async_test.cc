#include "engine/store/call.h"
#include "engine/store/callbacks.h"
#include "engine/store/fetch.h"
#include "engine/store/internals.h"
#include "tests/engine/store/fixture.h"

namespace engine::inline libhalo {
namespace {

TEST_F(LibraryTest, OneThreadKeepsTenThousandCallsInFlightAndMoreAreRefusedAtOnce) {
  constexpr int kCalls = 10'000;
  const auto limited =
      StoreInternals::Open([this](const Catalogue&) { return std::shared_ptr<Engine>(engine); },
                           {kAccounts, kLimits, kNotes},
                           {.timeout = std::chrono::hours(1), .max_calls = kCalls})
          .value();
  Answers answers;
  engine->holds_writes = true;
  for (int i = 0; i < kCalls; ++i) {
    limited->WriteAsync([](const Reader&) { return Changes{kNotes.Append("")}; }, {},
                        answers.NewCallback());
  }
  Answers refused;
  limited->WriteAsync(Deposit, {}, refused.NewCallback());
  limited->ReadAsync([](const Reader&) {}, refused.NewCallback());
  limited->NextAsync(kNotes, {}, {}, refused.NewCallback());
  EXPECT_TRUE(refused.WaitForAll());
  EXPECT_EQ(refused.Count(StatusCode::kResourceExhausted), 3);
  EXPECT_EQ(answers.Count(StatusCode::kOk), 0);
  engine->holds_writes = false;
  EXPECT_TRUE(answers.WaitForAll());
  EXPECT_EQ(answers.Count(StatusCode::kOk), kCalls);
  limited->Stop();
}

TEST_F(LibraryTest, CallbackCanBeginTheNextCallAtTheLimitAndCanBlock) {
  const auto small = Store::Open(":memory:", {kAccounts}, {.max_calls = 1}).value();
  const absl::StatusOr<int> balance = Await<int>([&](auto end) {
    small->WriteAsync(Deposit, {}, [&, end](const auto& /*first*/) {
      small->WriteAsync(Deposit, {},
                        [&, end](const auto& /*second*/) { end(small->Read(kAccounts, "a")); });
    });
  });
  EXPECT_EQ(balance.value(), 2);
}

TEST_F(LibraryTest, AsyncReadSeesAnotherReplicasWrite) {
  ASSERT_OK(OpenPeer()->Write(Deposit));
  int balance = 0;
  Answers answers;
  store->ReadAsync([&](const Reader& state) { balance = state.Get(kAccounts, "a"); },
                   answers.NewCallback());
  ASSERT_TRUE(answers.WaitForAll());
  EXPECT_EQ(balance, 1);
}

TEST_F(LibraryTest, AsyncNextWaitsForAnEventAndGoesOnAfterIt) {
  const auto next = [&](Checkpoint after, Duration wait, std::initializer_list<int> amounts) {
    return Await<std::vector<Record>>([&](auto done) {
      store->NextAsync(kAccounts, after, wait, done);
      Book("a", amounts);
    });
  };
  const auto first = next({}, std::chrono::hours(1), {5});
  ASSERT_THAT(NumbersIn(first), ElementsAre(5));
  const Checkpoint after = Checkpoint::After(first->back());
  EXPECT_THAT(NumbersIn(next(after, std::chrono::milliseconds(10), {})), ElementsAre());
  EXPECT_THAT(NumbersIn(next(after, std::chrono::hours(1), {6})), ElementsAre(6));
}

TEST_F(LibraryTest, BadArgumentsAndExceptionsReachTheCallbackAndEndNothingElse) {
  support::ExpectErrorLogs();
  store->WriteAsync(Deposit, {}, [](const auto& /*result*/) { throw std::runtime_error("oops"); });
  Answers answers;
  store->WriteAsync(Deposit, {.timeout = Duration::zero()}, answers.NewCallback());
  store->NextAsync(EventLog(9, "other"), {}, {}, answers.NewCallback());
  store->ReadAsync([](const Reader&) { throw std::runtime_error("oops"); }, answers.NewCallback());
  store->WriteAsync(Deposit, {}, answers.NewCallback());
  ASSERT_TRUE(answers.WaitForAll());
  EXPECT_EQ(answers.Count(StatusCode::kInvalidArgument), 2);
  EXPECT_EQ(answers.Count(StatusCode::kInternal), 1);
  EXPECT_EQ(answers.Count(StatusCode::kOk), 1);
  store->Stop();
}

void DestroyInACallback(std::unique_ptr<Store> store) {
  Store& open = *store;
  std::atomic<bool> has_returned = false;
  std::atomic<bool> is_destroyed = false;
  open.WriteAsync(Deposit, {}, [&, store = std::move(store)](const auto& /*result*/) mutable {
    support::WaitFor([&] { return has_returned.load(); }, support::Soon());
    store.reset();
    is_destroyed = true;
  });
  has_returned = true;
  ASSERT_TRUE(support::WaitFor([&] { return is_destroyed.load(); }, support::Soon()));
}

TEST(LibraryCallbackTest, CallbackMayDestroyTheStore) {
  Answers answers;
  auto store = Store::Open(":memory:", {kAccounts, kNotes}).value();
  store->NextAsync(kNotes, {}, std::chrono::hours(1), answers.NewCallback());
  DestroyInACallback(std::move(store));
  EXPECT_EQ(answers.Count(StatusCode::kCancelled), 1);
}

TEST(LibraryCallbackTest, CallsThatBeginWhileACallbackDestroysTheStoreGetTheirCallbacks) {
  Answers answers;
  auto store = Store::Open(":memory:", {kAccounts, kNotes}).value();
  Store& open = *store;
  open.NextAsync(kNotes, {}, std::chrono::hours(1), [&](const auto& /*result*/) {
    open.WriteAsync(Deposit, {}, answers.NewCallback());
    open.ReadAsync([](const Reader&) {}, answers.NewCallback());
  });
  DestroyInACallback(std::move(store));
  EXPECT_TRUE(answers.HasAll());
  EXPECT_EQ(answers.Count(StatusCode::kCancelled), 2);
}

TEST_F(LibraryTest, TheWritesOfTenantsTakeTurns) {
  engine->holds_writes = true;
  Answers answers;
  for (const char* amount : {"1", "1", "1", "2"}) {
    store->WriteAsync([amount](const Reader&) { return Changes{kNotes.Append(amount)}; },
                      {.tenant = amount}, answers.NewCallback());
  }
  engine->holds_writes = false;
  ASSERT_TRUE(answers.WaitForAll());
  EXPECT_THAT(NumbersIn(engine->journal().ReadStream(kNotes.id(), Position{1}, 9, support::Soon())),
              ElementsAre(1, 2, 1, 1));
}

}  // namespace
}  // namespace engine::inline libhalo
