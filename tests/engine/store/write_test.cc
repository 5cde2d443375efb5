#include <map>

#include "engine/backend/row_damage.h"
#include "engine/state/history.h"
#include "engine/store/internals.h"
#include "engine/tables/table_projection.h"
#include "tests/engine/history_log.h"
#include "tests/engine/store/fixture.h"
#include "tests/support/seeded_random.h"

namespace engine::inline libhalo {
namespace {

Decision OnlyIf(bool condition, const Change& change) {
  return condition ? Decision(Changes{change}) : absl::FailedPreconditionError("no");
}

TEST_F(LibraryTest, RefusalReachesTheCallerAndIsNotRetried) {
  for (const absl::Status& refusal :
       {absl::OkStatus(), absl::FailedPreconditionError("insufficient funds"),
        absl::UnavailableError("closed")}) {
    int calls = 0;
    const auto refuse = [&](const Reader&) -> Decision { return ++calls, refusal; };
    EXPECT_EQ(store->Write(refuse, {.audit = AuditDraft{"ada", "withdraw"}}).status(), refusal);
    EXPECT_EQ(calls, 1);
  }
  EXPECT_EQ(support::SqlValue(url, "select count(*) from halo_journal").value(), "0");
}

TEST_F(LibraryTest, OneOfFiftyRacingWithdrawalsWins) {
  Book("a", {100});
  const auto withdraw = [](int, const Reader& state) {
    return OnlyIf(state.Get(kAccounts, "a") >= 100, kAccounts.Append("a", "-100"));
  };
  EXPECT_EQ(Race(50, withdraw), 1);
  EXPECT_EQ(store->Read(kAccounts, "a").value(), 0);
}

TEST_F(LibraryTest, WriteDependsOnKeysThatItOnlyReads) {
  const auto claim = [](int i, const Reader& state) {
    return OnlyIf(state.Find(kLimits, std::to_string(1 - i)) == nullptr,
                  kLimits.Put(std::to_string(i), "1"));
  };
  EXPECT_EQ(Race(2, claim), 1);
}

TEST_F(LibraryTest, WriteDependsOnPrefixesAndEnds) {
  ASSERT_OK(Commit(*store, {kLimits.Put("seat", "1"), kLimits.Put("seats", "1")}));
  const auto take_seat = [](int i, const Reader& state) {
    int taken = 0;
    state.ForEach(kLimits, "seat/", [&](std::string_view, int) { ++taken; });
    return OnlyIf(taken < 3, kLimits.Put("seat/" + std::to_string(i), "1"));
  };
  EXPECT_EQ(Race(10, take_seat), 3);
  const auto be_first = [](int, const Reader& state) {
    return OnlyIf(state.End(kNotes) == Checkpoint(), kNotes.Append("1"));
  };
  EXPECT_EQ(Race(10, be_first), 1);
}

TEST_F(LibraryTest, IndependentWritesShareTransactionsAndKeepTheirHistories) {
  const auto append = [](int i, const Reader&) {
    const std::string key = std::to_string(i);
    return Changes{kAccounts.Append(key, key), kNotes.Append(""), kAccounts.Append(key, "7")};
  };
  EXPECT_EQ(Race(20, append), 20);
  EXPECT_LT(RuntimeOf(*store).committer().counters().batches, 20U);
  for (int i = 0; i < 20; ++i) {
    EXPECT_THAT(NumbersIn(store->History(kAccounts, std::to_string(i))), ElementsAre(i, 7));
  }
}

TEST_F(LibraryTest, BusyWritersDoNotStarveAWriteThatReadsAllKeys) {
  constexpr std::uint64_t kWriters = 32;
  const auto peer = OpenPeer();
  std::atomic<bool> is_done = false;
  std::vector<Thread> writers;
  writers.reserve(kWriters);
  for (std::uint64_t i = 0; i < kWriters; ++i) {
    writers.emplace_back("writer", [&, i] {
      while (!is_done && Commit(*peer, {kAccounts.Append(std::to_string(i), "1")}).ok()) {
      }
    });
  }
  for (int i = 0; i < 60 && !HasFailure(); ++i) {
    std::vector<std::uint64_t> ends;
    EXPECT_OK(peer->Write([&](const Reader& state) {
      ends.push_back(Raw(state.End(kAccounts).position()));
      return Changes{kNotes.Append("")};
    }));
    EXPECT_LE(ends.back() - ends.front(), 10 * kWriters);
  }
  is_done = true;
}

TEST_F(LibraryTest, RefusesARecordThatTheTableCannotFold) {
  ASSERT_THAT(Commit(*store, {kAccounts.Append("a", "5"), kAccounts.Append("a", "five")}),
              StatusIs(StatusCode::kInternal, HasSubstr("accounts refuses the record")));
  EXPECT_EQ(store->Read(kAccounts, "a").value(), 0);
}

TEST_F(LibraryTest, RefusesInvalidChanges) {
  const Change largest = kNotes.Append(std::string(kMaxRecordBytes, 'x'));
  const Changes invalid[] = {{kAccounts.Append("", "1")},
                             {kAccounts.Append(std::string(kMaxKeyBytes + 1, 'k'), "1")},
                             {kNotes.Append(largest.payload + "x")},
                             {{kAccounts, "a", "", true}},
                             {{Store::AuditLog(), "", "{}"}},
                             Changes(4, largest)};
  for (const Changes& changes : invalid) {
    EXPECT_THAT(Commit(*store, changes), StatusIs(StatusCode::kInvalidArgument));
  }
  EXPECT_OK(Commit(*store, {largest, kAccounts.Append(std::string(kMaxKeyBytes, '\0'), "1")}));
}

TEST_F(LibraryTest, RefusesATableThatWasNotOpened) {
  const EventTable<int> twin(1, "accounts", AddNumber);
  const auto read_twin = [&](const Reader& state) {
    return OnlyIf(state.Get(twin, "a") == 0, kNotes.Append(""));
  };
  for (const absl::Status& status :
       {store->Write(read_twin).status(), store->Read(twin, "a").status(),
        store->History(twin, "a").status(), store->Subscribe(twin).Next().status()}) {
    EXPECT_THAT(status, StatusIs(StatusCode::kInvalidArgument, HasSubstr("Store::Open")));
  }
}

TEST_F(LibraryTest, RefusesReadsThatBypassTheFootprint) {
  absl::Status inner;
  ASSERT_OK(store->Write([&](const Reader&) {
    inner = store->Read(kAccounts, "a", Freshness::kCached).status();
    return Changes();
  }));
  EXPECT_THAT(inner, StatusIs(StatusCode::kFailedPrecondition, HasSubstr("cannot call a store")));
  ASSERT_OK(store->Read([&](const Reader&) { inner = Commit(*store, {kNotes.Append("")}); }));
  EXPECT_THAT(inner, StatusIs(StatusCode::kFailedPrecondition, HasSubstr("inside Read")));
}

TEST_F(LibraryTest, RetryKeyCommitsOnceAcrossReplicas) {
  const auto deposit = [](const Reader&) { return Changes{kAccounts.Append("a", "5")}; };
  const WriteResult first = store->Write(deposit, {.retry_key = "k", .request = "r"}).value();
  const WriteResult second = OpenPeer()->Write(deposit, {.retry_key = "k", .request = "r"}).value();
  EXPECT_TRUE(!first.is_repeated && second.is_repeated);
  EXPECT_EQ(first.tx, second.tx);
  EXPECT_THAT(store->Write(deposit, {.retry_key = "k", .request = "other"}).status(),
              StatusIs(StatusCode::kAlreadyExists));
  EXPECT_EQ(store->Read(kAccounts, "a").value(), 5);
}

TEST_F(LibraryTest, AuditEntriesFormAChain) {
  for (const char* actor : {"ada", "bob"}) {
    ASSERT_OK(Commit(*store, {kNotes.Append("")}, {.audit = AuditDraft{actor, "note"}}));
  }
  const auto records = store->Subscribe(Store::AuditLog()).Next().value();
  ASSERT_EQ(records.size(), 2U);
  const AuditEntry entry = DecodeAuditEntry(records[1].payload.view()).value();
  EXPECT_EQ(entry.what.actor, "bob");
  EXPECT_EQ(entry.prev, AuditHash(records[0].payload.view()));

  support::ExpectErrorLogs();
  const std::string forged = EncodeAuditEntry({Position{3}, entry.time, entry.what, entry.prev});
  support::AppendOne(engine->journal(), Store::AuditLog().id(), "", forged);
  EXPECT_THAT(OpenPeer(std::chrono::seconds(1))->Subscribe(Store::AuditLog()).Next().status(),
              StatusIs(StatusCode::kDataLoss, HasSubstr("hash chain")));
}

TEST_F(LibraryTest, ChainsNoEntryToAnEditedOne) {
  const WriteOptions audited = {.audit = AuditDraft{"ada", "note"}};
  ASSERT_OK(Commit(*store, {kNotes.Append("")}, audited));
  ASSERT_OK(store->Subscribe(Store::AuditLog()).Next());
  Sql("update halo_journal set record = record || ' ' where stream_id > 3");
  EXPECT_THAT(Commit(*store, {kNotes.Append("")}, audited), StatusIs(StatusCode::kDataLoss));
}

TEST_F(LibraryTest, ReadSeesAnotherReplicasWrite) {
  const auto peer = OpenPeer();
  for (int i = 1; i <= 6; ++i) {
    ASSERT_OK(Commit(*peer, {kAccounts.Append("a", "1")}));
    const Freshness freshness = i % 2 == 0 ? Freshness::kProven : Freshness::kLatest;
    EXPECT_EQ(store->Read(kAccounts, "a", freshness).value(), i);
  }
}

TEST_F(LibraryTest, WriteOutlastsAnOutage) {
  engine->failures = 3;
  Book("a", {5});
  EXPECT_EQ(store->Read(kAccounts, "a").value(), 5);
}

TEST_F(LibraryTest, ServesTheRestoredStateAndCountsOnlyItsOwnLoss) {
  const auto version = [this] {
    std::uint64_t found = 0;
    EXPECT_OK(store->Read([&](const Reader& state) { found = state.Version(kAccounts, "a"); }));
    return found;
  };
  const auto other = Store::Open(":memory:", {kNotes}).value();
  Book("a", {100, -30});
  const std::uint64_t lost_version = version();
  RestoreTo(1);
  EXPECT_EQ(store->Read(kAccounts, "a").value(), 100);
  Book("a", {-1});
  EXPECT_EQ(store->Read(kAccounts, "a").value(), 99);
  EXPECT_NE(version(), lost_version);

  EXPECT_EQ(RuntimeOf(*store).history_changes(), 1U);
  EXPECT_EQ(LoggedHistoryChanges(), 1U);
  EXPECT_EQ(RuntimeOf(*other).history_changes(), 0U);
  EXPECT_EQ(RuntimeOf(*store).commit_times().LastHour(SystemClock().SinceBoot()).whole.count, 3U);
  EXPECT_EQ(RuntimeOf(*other).commit_times().LastHour(SystemClock().SinceBoot()).whole.count, 0U);
}

TEST(LibraryTableTest, WriteCopiesNoOtherState) {
  const auto store = Store::Open(":memory:", {kAccounts}).value();
  Changes accounts;
  for (int i = 0; i < 1000; ++i) {
    accounts.push_back(kAccounts.Append(std::to_string(i), "1"));
  }
  ASSERT_OK(Commit(*store, accounts));
  const ViewPtr before = RuntimeOf(*store).main().Last();
  ASSERT_OK(Commit(*store, {kAccounts.Append("500", "1")}));
  const ViewPtr after = RuntimeOf(*store).main().Last();
  int shared = 0;
  for (const TableRowPtr& row : TableImage::In(*before, kAccounts).rows_in_memory()) {
    shared += &row == TableImage::In(*after, kAccounts).rows_in_memory().Find(row->key) ? 1 : 0;
  }
  EXPECT_GE(shared, 1000 - 16);
}

TEST_F(LibraryTest, RandomPutsAndRemovalsSurviveCompaction) {
  support::SeededRandom random;
  std::map<std::string, int> model;
  for (int write = 0; write < 60; ++write) {
    Changes changes;
    for (int i = 0; i < 4; ++i) {
      const std::string key = std::to_string(random.Below(6));
      const bool removes = random.Below(3) == 0;
      changes.push_back(removes ? kLimits.Remove(key) : kLimits.Put(key, std::to_string(write)));
      model[key] = write;
      model.erase(removes ? key : "");
    }
    ASSERT_OK(Commit(*store, changes));
  }
  Compactor compactor(engine->journal(), {.retentions = {{kLimits.id(), Duration(1)}}});
  EXPECT_GT(compactor.Run([] { return true; }, std::chrono::seconds(30)).value().removed, 100U);
  std::map<std::string, int> replayed;
  ASSERT_OK(OpenPeer()->Read([&](const Reader& state) {
    state.ForEach(kLimits, "", [&](std::string_view key, int n) { replayed.emplace(key, n); });
  }));
  EXPECT_EQ(replayed, model);
}

TEST_F(LibraryTest, ALeadersWriteIsFencedWithoutAskingForIt) {
  const auto other = Store::Open(":memory:", {kAccounts}).value();
  std::vector<absl::Status> writes;
  std::atomic<bool> is_done = false;
  const auto lead = [&](Term& /*term*/) {
    if (!is_done) {
      writes.push_back(store->Write(Deposit).status());
      Sql("update halo_leases set holder = 'next', token = token + 1 where name = 'interest'");
      writes.push_back(store->Write(Deposit).status());
      Answers chained;
      store->ReadAsync([](const Reader&) {},
                       [&, done = chained.NewCallback()](const absl::Status&) {
                         store->WriteAsync(Deposit, {}, done);
                       });
      EXPECT_TRUE(chained.WaitForAll());
      EXPECT_EQ(chained.Count(StatusCode::kFailedPrecondition), 1);
      writes.push_back(other->Write(Deposit).status());
      Thread("helper", [&] { writes.push_back(store->Write(Deposit).status()); }).Join();
      is_done = true;
    }
    return absl::OkStatus();
  };
  const auto job = store->RunAsLeader("interest", lead).value();
  ASSERT_TRUE(support::WaitFor([&] { return is_done.load(); }, support::Soon()));
  const auto is_ok = StatusIs(StatusCode::kOk);
  EXPECT_THAT(writes, ElementsAre(is_ok,
                                  StatusIs(StatusCode::kFailedPrecondition,
                                           HasSubstr("write from another thread")),
                                  is_ok, is_ok));
  EXPECT_TRUE(IsFenced(writes[1]));
}

}  // namespace
}  // namespace engine::inline libhalo
