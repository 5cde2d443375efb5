// A local disk that fails gives no wrong answer and loses no write, and the store heals.

#include "engine/tables/table_image.h"
#include "tests/engine/tables/disk/fixture.h"

namespace engine::inline libhalo {
namespace {

class DiskFaultTest : public OnDiskTest {
 protected:
  DiskFaultTest() { support::ExpectErrorLogs(); }

  // Runs `step` with its first read failing, then its second, and so on, until it reads no more.
  void FailEachRead(const std::function<void()>& step) {
    ASSERT_OK(Open(tickets));
    for (int read = 0; !HasFailure(); ++read) {
      SCOPED_TRACE(read);
      ASSERT_OK(Open(tickets));
      disk->reads_until_fault = read;
      step();
      if (disk->reads_until_fault.exchange(-1) >= 0) {
        ASSERT_GT(read, 1);
        return;
      }
    }
  }
};

TEST_F(DiskFaultTest, AFailedReadIsNeverAMissingKeyOrARefusal) {
  ASSERT_OK(Open(tickets));
  ASSERT_OK(Commit(*store, {tickets.Append("a", 1, "taken"), tickets.Append("b", 2, "other")}));
  const std::uint64_t tx = LastTx();
  FailEachRead([&] {
    const auto claim = [&](const Reader& state) -> Decision {
      if (state.Find(tickets.table, "b") == nullptr) {
        return absl::NotFoundError("b is missing");
      }
      return Changes{tickets.Append("c", 2, "taken")};
    };
    const absl::Status status = store->Write(claim).status();
    EXPECT_TRUE(IsKeyTaken(tickets.by_label, status)) << status;
  });
  EXPECT_EQ(LastTx(), tx);
}

TEST_F(DiskFaultTest, AFailedReadInAFoldStopsNoKeyAndNoDerivedTable) {
  setup.stops_only_bad_keys = true;
  setup.layer_records = 50'000;
  const std::unique_ptr<Store> writer = OpenInMemory(tickets);
  ASSERT_OK(Commit(*writer, {tickets.Append("a", 1, "first")}));
  int labels = 0;
  FailEachRead([&] {
    ASSERT_OK(Commit(*writer, {tickets.Append("a", 1, std::to_string(++labels))}));
    const auto sums = [&](const Reader& state) {
      return state.Get(tickets.table, "a").sum + state.Get(tickets.by_amount, "1").sum +
             static_cast<int>(state.Count(tickets.by_digit, std::to_string((1 + labels) % 10)));
    };
    // The read itself can meet the fault, if the fold has not.
    absl::StatusOr<int> sum;
    support::WaitFor([&] { return !absl::IsUnavailable((sum = store->Query(sums)).status()); },
                     support::Soon());
    ASSERT_OK(sum);
    EXPECT_EQ(*sum, 2 * (1 + labels) + 1);
    EXPECT_THAT(store->Health().stopped_keys, testing::IsEmpty());
  });
}

TEST_F(DiskFaultTest, AnOutageReopensTheFolderAndDamageEmptiesIt) {
  ASSERT_OK(Open(tickets));
  ASSERT_OK(Fill(*store, tickets, 200));
  for (const DiskFault fault : {DiskFault::kOutage, DiskFault::kDamage}) {
    ASSERT_OK(Open(tickets));
    const std::uint64_t rebuilds =
        TableImage::In(*RuntimeOf(*store).main().Last(), tickets.table).rebuilds;
    disk->read_fault = fault;
    disk->reads_until_fault = 0;
    EXPECT_THAT(store->Read(tickets.table, KeyOfNumber(1)), StatusIs(StatusCode::kUnavailable));
    ASSERT_TRUE(support::WaitFor(
        [&] {
          return TableImage::In(*RuntimeOf(*store).main().Last(), tickets.table).rebuilds >
                 rebuilds;
        },
        support::Soon()));
    ExpectAnswersOfMemory(tickets);
    EXPECT_EQ(*tickets.folds, fault == DiskFault::kDamage ? 200 : 0);
    EXPECT_EQ(Metric("halo_disk_faults_total"), 1);
  }
}

TEST_F(DiskFaultTest, OpenHealsDamageThatItMeetsAfterResuming) {
  ASSERT_OK(Open(tickets));
  ASSERT_OK(Fill(*store, tickets, 100));
  store.reset();
  disk->read_fault = DiskFault::kDamage;
  for (int read = 0; !HasFailure(); ++read) {
    SCOPED_TRACE(read);
    ASSERT_OK(
        Commit(*OpenInMemory(tickets), {tickets.Append(KeyOfNumber(1), 1, std::to_string(read))}));
    disk->reads_until_fault = read;
    ASSERT_OK(Open(tickets));
    const bool has_failed = disk->reads_until_fault.exchange(-1) < 0;
    ExpectAnswersOfMemory(tickets);
    store.reset();
    if (!has_failed) {
      break;
    }
  }
}

TEST_F(DiskFaultTest, AFullDiskStopsOnlyThisProcessUntilThereIsRoom) {
  ASSERT_OK(Open(tickets));
  const std::unique_ptr<Store> other = OpenInMemory(tickets);
  disk->is_full = true;
  ASSERT_OK(Fill(*other, tickets, 200));
  EXPECT_THAT(store->Read([](const Reader&) {}, Freshness::kLatest, std::chrono::milliseconds(300)),
              StatusIs(StatusCode::kUnavailable));
  EXPECT_THAT(store->Health().ready, StatusIs(StatusCode::kUnavailable, HasSubstr("is full")));
  disk->is_full = false;
  ASSERT_OK(Commit(*store, {tickets.Append("after", 1)}));
  ExpectAnswersOfMemory(tickets);
}

TEST_F(DiskFaultTest, AStalledDiskLetsOthersWriteAndHealthAnswer) {
  ASSERT_OK(Open(tickets));
  const std::unique_ptr<Store> other = OpenInMemory(tickets);
  ASSERT_OK(Fill(*store, tickets, 10));
  ASSERT_OK(Flush(tickets));
  // Its second run has the journal's lock, because the other store has written in between.
  std::atomic<int> runs = 0;
  const auto stall = [&](const Reader& state) {
    if (runs++ == 0) {
      Thread("other", [&] { EXPECT_OK(Commit(*other, {tickets.Append("first", 1)})); }).Join();
    } else if (runs == 2) {
      disk->holds_reads = true;
    }
    return Changes{tickets.Append(KeyOfNumber(1), state.Get(tickets.table, "first").sum)};
  };
  Thread writer("writer",
                [&] { EXPECT_OK(store->Write(stall, {.audit = AuditDraft{"ops", "stall"}})); });
  ASSERT_TRUE(support::WaitFor([&] { return disk->held > 0; }, support::Soon()));
  EXPECT_OK(Commit(*other, {tickets.Append("second", 1)}));
  EXPECT_THAT(store->Health().stopped_keys, testing::IsEmpty());
  EXPECT_THAT(store->Metrics(), HasSubstr("halo_disk_reads_total"));
  disk->holds_reads = false;
  writer.Join();
  ExpectAnswersOfMemory(tickets);
}

TEST_F(DiskFaultTest, ACodecThatChangesAStateRefusesTheWriteAndStopsAReplay) {
  const Tickets forgetful({.forgets_labels = true});
  ASSERT_OK(Open(forgetful));
  EXPECT_OK(Commit(*store, {forgetful.Append("a", 1)}));
  EXPECT_THAT(Commit(*store, {forgetful.Append("a", 1, "label")}),
              StatusIs(StatusCode::kInvalidArgument, HasSubstr("mend the StateCodec")));
  store.reset();
  ASSERT_OK(Commit(*OpenInMemory(tickets), {tickets.Append("b", 1, "label")}));
  EXPECT_THAT(Open(forgetful),
              StatusIs(StatusCode::kDataLoss, HasSubstr("the state after record 2 in tickets")));
}

// The second write of each pair depends on the first, so it is judged on a fork that has that one.
TEST_F(DiskFaultTest, TheRowsOfAFailedCommitNeverReachTheDisk) {
  setup.timeout = std::chrono::seconds(1);
  ASSERT_OK(Open(tickets));
  ASSERT_OK(Fill(*store, tickets, 10));
  ASSERT_OK(support::Sql(
      url, "alter table halo_journal add constraint no_z check (key <> 'z') not valid"));
  Answers answers;
  for (int i = 0; i < 20; ++i) {
    store->WriteAsync([&](const Reader&) { return Changes{tickets.Append("z", 1)}; }, {},
                      answers.NewCallback());
  }
  ASSERT_TRUE(answers.WaitForAll());
  EXPECT_EQ(answers.Count(StatusCode::kOk), 0);
  ASSERT_OK(Flush(tickets));
  ASSERT_OK(Open(tickets));
  EXPECT_EQ(*tickets.folds, 0);
  ExpectAnswersOfMemory(tickets);
}

}  // namespace

}  // namespace engine::inline libhalo
