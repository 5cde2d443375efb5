#include "engine/outcome.h"
#include "engine/store/call.h"
#include "engine/store/internals.h"
#include "engine/store/retry_key.h"
#include "tests/engine/store/fixture.h"

namespace engine::inline libhalo {

struct Receipt {
  std::string text;
};

template <>
struct ResultCodec<Receipt> {
  static std::string Save(const Receipt& receipt) { return receipt.text; }
  static Receipt Load(std::string_view bytes) { return {std::string(bytes)}; }
};

namespace {

absl::StatusOr<Outcome<int>> NextInvoice(const Reader& state) {
  return {{{kAccounts.Append("invoices", "1")}, state.Get(kAccounts, "invoices") + 1}};
}

TEST_F(LibraryTest, RetryGetsTheResultOfTheCallThatCommitted) {
  EXPECT_EQ(store->Execute(NextInvoice, {.retry_key = "k", .request = "r"}).value(), 1);
  EXPECT_EQ(store->Execute(NextInvoice).value(), 2);
  EXPECT_EQ(store->Execute(NextInvoice, {.retry_key = "k", .request = "r"}).value(), 1);
  EXPECT_EQ(OpenPeer()->Execute(NextInvoice, {.retry_key = "k", .request = "r"}).value(), 1);
  EXPECT_TRUE(store->Write(Deposit, {.retry_key = "k", .request = "r"}).value().is_repeated);
  EXPECT_EQ(store->Read(kAccounts, "invoices").value(), 2);
}

TEST_F(LibraryTest, OutcomeWithoutChangesAndRefusalLeaveTheRetryKeyUnused) {
  const auto peek = [](const Reader&) { return Outcome<int>{{}, 7}; };
  const auto refuse = [](const Reader&) -> absl::StatusOr<Outcome<int>> {
    return absl::NotFoundError("no such order");
  };
  EXPECT_EQ(store->Execute(peek, {.retry_key = "k", .request = "r"}).value(), 7);
  EXPECT_THAT(store->Execute(refuse, {.retry_key = "k", .request = "r"}).status(),
              StatusIs(StatusCode::kNotFound));
  EXPECT_EQ(store->Execute(NextInvoice, {.retry_key = "k", .request = "r"}).value(), 1);
}

TEST_F(LibraryTest, ExecuteFailsIfTheRetryKeyHasNoResultOfItsType) {
  ASSERT_OK(store->Write(Deposit, {.retry_key = "written", .request = "r"}));
  EXPECT_THAT(store->Execute(NextInvoice, {.retry_key = "written", .request = "r"}).status(),
              StatusIs(StatusCode::kAlreadyExists, HasSubstr("no result is stored")));
  const auto print = [](const Reader&) { return Outcome<Receipt>{{kNotes.Append("")}, {"paid"}}; };
  for (int i = 0; i < 2; ++i) {
    EXPECT_EQ(store->Execute(print, {.retry_key = "receipt", .request = "r"}).value().text, "paid");
  }
  EXPECT_THAT(store->Execute(NextInvoice, {.retry_key = "receipt", .request = "r"}).status(),
              StatusIs(StatusCode::kAlreadyExists, HasSubstr("cannot be read")));
  EXPECT_EQ(store->Read(kAccounts, "invoices").value(), 0);
}

TEST_F(LibraryTest, ARouteThatGainsOrLosesAResultAnswersItsRetries) {
  const auto maybe = [](const Reader& state) {
    return Outcome<std::optional<int>>{NextInvoice(state)->changes, NextInvoice(state)->result};
  };
  const WriteOptions without = {.retry_key = "without", .request = "r"};
  const WriteOptions with = {.retry_key = "with", .request = "r"};
  const WriteResult first = store->Execute(Deposit, without).value();
  EXPECT_EQ(store->Execute(maybe, with).value(), 1);
  const auto peer = OpenPeer();
  for (Store* process : {store.get(), peer.get()}) {
    EXPECT_EQ(process->Execute(maybe, without).value(), std::nullopt);
    EXPECT_EQ(process->Write(Deposit, without).value().tx, first.tx);
    EXPECT_EQ(process->Execute(maybe, with).value(), 1);
    EXPECT_EQ(process->Execute(NextInvoice, with).value(), 1);
    const auto again = Await<WriteResult>([&](auto done) {
      process->ExecuteAsync([](const Reader& state) { return *Deposit(state); }, with, done);
    });
    EXPECT_TRUE(again.value().is_repeated);
  }
  EXPECT_EQ(store->Read(kAccounts, "a").value(), 1);
  EXPECT_EQ(store->Read(kAccounts, "invoices").value(), 1);
}

TEST_F(LibraryTest, OnlyARetryKeyNeedsACodec) {
  const auto make = [](const Reader&) {
    return Outcome<std::unique_ptr<int>>{{kAccounts.Append("a", "1")}, std::make_unique<int>(5)};
  };
  EXPECT_THAT(store->Execute(make, {.retry_key = "k", .request = "r"}).status(),
              StatusIs(StatusCode::kInvalidArgument, HasSubstr("ResultCodec")));
  EXPECT_EQ(*store->Execute(make).value(), 5);
  EXPECT_EQ(store->Read(kAccounts, "a").value(), 1);
}

TEST(ResultCodecTest, IntegersReadOnlyWhatFitsTheirType) {
  EXPECT_EQ(ResultCodec<std::int64_t>::Load(std::to_string(INT64_MIN)).value(), INT64_MIN);
  EXPECT_TRUE(ResultCodec<bool>::Load(ResultCodec<bool>::Save(true)).value());
  for (const char* bytes : {"256", "-1", "", "1x"}) {
    EXPECT_FALSE(ResultCodec<std::uint8_t>::Load(bytes).ok()) << bytes;
  }
}

TEST_F(LibraryTest, WritersOfOneKeyShareACommit) {
  Book("a", {0});
  // A busy machine ends some batches by time.
  const auto untimed_batches = [this] {
    const Committer::Counters counters = RuntimeOf(*store).committer().counters();
    return counters.batches - counters.timed_batches;
  };
  const std::uint64_t before = untimed_batches();
  Answers answers;
  engine->holds_writes = true;
  for (int i = 0; i < 64; ++i) {
    store->ExecuteAsync(NextInvoice, {}, answers.NewCallback());
  }
  engine->holds_writes = false;
  ASSERT_TRUE(answers.WaitForAll());
  EXPECT_EQ(untimed_batches(), before + 1);
  EXPECT_EQ(OpenPeer()->Read(kAccounts, "invoices").value(), 64);
}

TEST_F(LibraryTest, NoResultComesFromARoundWhoseCommitFailed) {
  Book("a", {0});
  std::atomic<bool> fails = true;
  engine->hooked.hooks.on_commit = [&](const auto& /*rows*/, const auto& commit) {
    return fails.exchange(false)
               ? CommitOutcome{CommitOutcome::Kind::kFailed, absl::UnavailableError("away")}
               : commit();
  };
  const auto deposit = [](const Reader& state) {
    return Outcome<std::uint64_t>{{kAccounts.Append("a", "1")}, state.Version(kAccounts, "a")};
  };
  std::vector<std::uint64_t> seen;
  std::atomic<int> answered = 0;
  engine->holds_writes = true;
  for (int i = 0; i < 5; ++i) {
    store->ExecuteAsync(deposit, {}, [&](absl::StatusOr<std::uint64_t> version) {
      seen.push_back(version.value());
      ++answered;
    });
  }
  engine->holds_writes = false;
  ASSERT_TRUE(support::WaitFor([&] { return answered == 5; }, support::Soon()));
  const std::vector<Record> history = store->History(kAccounts, "a").value();
  std::vector<std::uint64_t> stored(history.size());
  std::ranges::transform(history, stored.begin(),
                         [](const Record& one) { return Raw(one.digest); });
  stored.pop_back();
  EXPECT_THAT(seen, testing::UnorderedElementsAreArray(stored));
  store.reset();
}

TEST_F(LibraryTest, ARetryKeyNeedsItsRequest) {
  EXPECT_THAT(store->Write(Deposit, {.retry_key = "k"}).status(),
              StatusIs(StatusCode::kInvalidArgument, HasSubstr("add .request")));
  EXPECT_EQ(store->Read(kAccounts, "a").value(), 0);
}

TEST_F(LibraryTest, ARetryKeyBelongsToItsTenant) {
  const auto peer = OpenPeer();
  for (Store* process : {store.get(), peer.get()}) {
    int invoice = 0;
    for (const char* tenant : {"", "acme", "globex"}) {
      const WriteOptions once = {.retry_key = "k", .request = "r", .tenant = tenant};
      EXPECT_EQ(process->Execute(NextInvoice, once).value(), ++invoice);
    }
  }
}

TEST_F(LibraryTest, AKeyOfAnOlderReleaseMatchesAnyTenantAndWithoutARequestAnyRequest) {
  Book("a", {1});
  Sql("insert into halo_idempotency values (sha256('bare'), sha256(''), 'R7', 1, now()),"
      " (sha256('full'), sha256('tea'), 'R8', 1, now())");
  const auto peer = OpenPeer();
  for (Store* process : {store.get(), peer.get()}) {
    for (const char* tenant : {"", "acme"}) {
      const auto retry = [&](const char* key, const char* request) {
        return process->Execute(NextInvoice,
                                {.retry_key = key, .request = request, .tenant = tenant});
      };
      EXPECT_EQ(retry("bare", "anything").value(), 7);
      EXPECT_EQ(retry("full", "tea").value(), 8);
      EXPECT_THAT(retry("full", "coffee").status(), StatusIs(StatusCode::kAlreadyExists));
    }
  }
}

}  // namespace
}  // namespace engine::inline libhalo
