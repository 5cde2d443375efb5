// A write that needs its exact place is pinned, although its process places others.

#include <future>

#include "tests/engine/store/placing_pair.h"
#include "tests/support/fault_proxy.h"
#include "tests/support/session.h"

namespace engine::inline libhalo {
namespace {

class PinTest : public PlacingPairTest {
 protected:
  // Holds a lease until it is destroyed.
  struct Leader {
    explicit Leader(Store& of) {
      job = of.RunAsLeader("lease", [this](Term& term) {
                began.set_value(term.fence());
                term.WaitUntilEnded(Deadline::Infinite());
                return absl::OkStatus();
              }).value();
      fence = began.get_future().get();
    }

    std::promise<Fence> began;
    std::unique_ptr<Job> job;
    Fence fence;
  };

  // The write begins on a view that lacks `theirs`.
  void ExpectCountedAs(Pin pin, const std::function<absl::Status()>& write,
                       const Changes& theirs = {}) const {
    LetBothPlace();
    ASSERT_OK(Commit(*other, theirs));
    const std::uint64_t placed = WritesOf(*store, Pin::kNone);
    const std::uint64_t before = WritesOf(*store, pin);
    ASSERT_OK(write());
    EXPECT_EQ(WritesOf(*store, pin), before + 1);
    EXPECT_EQ(WritesOf(*store, Pin::kNone), placed + (pin == Pin::kNone ? 1 : 0));
    const std::string name(kPinNames[static_cast<std::size_t>(pin)]);
    const std::string series = pin == Pin::kNone
                                   ? "halo_writes_placed_total"
                                   : "halo_writes_pinned_total{reason=\"" + name + "\"}";
    EXPECT_THAT(store->Metrics(), HasSubstr(series + " " + std::to_string(before + 1) + "\n"));
  }
  void ExpectCountedAs(Pin pin, const Changes& ours, const WriteOptions& options = {},
                       const Changes& theirs = {}) const {
    ExpectCountedAs(pin, [&] { return Commit(*store, ours, options); }, theirs);
  }

  static std::string PlaceOf(const Record& record) {
    return std::to_string(Raw(record.position)) + "@" + std::to_string(record.at.micros);
  }
};

TEST_F(PinTest, AProcessAloneDoesNotPlace) {
  store = OpenPatient(url, usual_streams);
  for (int i = 0; i < 5; ++i) {
    ASSERT_OK(Commit(*store, {kSums.Append("a", "1")}));
  }
  EXPECT_EQ(WritesOf(*store, Pin::kAlone), 5U);
  EXPECT_EQ(support::SqlValue(url, "select count(*) from halo_calls").value(), "0");
  EXPECT_EQ(support::SqlValue(url, "select count(*) from halo_durable").value(), "0");
}

TEST_F(PinTest, TheFirstWriteOfAProcessBeginsItsBranch) {
  OpenBoth(usual_streams);
  // Writes without changes show the other writer to the committer, and begin no branch.
  for (int i = 0; i < 2; ++i) {
    ASSERT_OK(Commit(*other, {kPace.Append("")}));
    ASSERT_OK(Commit(*store, {}));
  }
  ASSERT_OK(Commit(*store, {kSums.Append("a", "1")}));
  EXPECT_EQ(WritesOf(*store, Pin::kBranch), 1U);
  ExpectCountedAs(Pin::kNone, {kSums.Append("a", "1")});
}

TEST_F(PinTest, AnAuditEntryPinsItsWrite) {
  OpenBoth(usual_streams);
  ExpectCountedAs(Pin::kAudit, {kSums.Append("a", "1")}, {.audit = {{"ada", "book"}}},
                  {kSums.Append("b", "1")});
  const Record entry = other->Subscribe(Store::AuditLog()).Next().value().at(0);
  const Record booked = other->History(kSums, "a").value().at(0);
  EXPECT_EQ(entry.tx, booked.tx);
  EXPECT_EQ(DecodeAuditEntry(entry.payload.view()).value().time, booked.at);
}

TEST_F(PinTest, AJobAndAVeryLargeWriteArePinned) {
  OpenBoth(usual_streams);
  ExpectCountedAs(Pin::kJob, [this] {
    const auto react = [](const Reader&, const Record&) { return Changes(); };
    return store->SubscribeAsLeader("job", kVisits, react, {.starts_at_end = true}).status();
  });
  ExpectCountedAs(Pin::kNone, Changes(kMaxPlacedRows, kSums.Append("a", "1")));
  ExpectCountedAs(Pin::kOther, Changes(kMaxPlacedRows + 1, kSums.Append("a", "1")));
  EXPECT_EQ(other->Read(kSums, "a").value(), 2 * kMaxPlacedRows + 1);
}

TEST_F(PinTest, AWriteThatReadsVeryMuchIsPinned) {
  OpenBoth(usual_streams);
  const auto reading = [this](std::size_t prefixes, std::size_t keys) {
    return [this, prefixes, keys] {
      const auto read = [&](const Reader& state) {
        for (std::size_t i = 0; i < prefixes; ++i) {
          state.ForEach(kSums, std::to_string(i) + "/", [](std::string_view, int) {});
        }
        for (std::size_t i = 0; i < keys; ++i) {
          EXPECT_EQ(state.Get(kSums, std::to_string(i)), 0);
        }
        return absl::OkStatus();
      };
      return store->Write(AfterReading(read)).status();
    };
  };
  ExpectCountedAs(Pin::kNone, reading(kMaxPlacedPrefixes, kMaxPlacedReads / 2));
  ExpectCountedAs(Pin::kOther, reading(kMaxPlacedPrefixes + 1, 0));
  ExpectCountedAs(Pin::kOther, reading(0, kMaxPlacedReads + 1));
}

// With the default lifetime, several calls expire while another session has the lock.
class LateWriteTest : public PinTest {
 protected:
  void SetUp() override {
    store = OpenPlacing(url, usual_streams);
    other = OpenPlacing(url, usual_streams);
  }

  absl::Status WriteWhileLockedUntil(const std::function<bool()>& is_over) const {
    support::Session holder(url);
    holder.Run("select pg_advisory_lock('halo_journal'::regclass::oid::int4, 0)");
    auto write = std::async(std::launch::async, [this] {
      return Commit(*store, {kSums.Append("a", "1")}, {.timeout = std::chrono::seconds(20)});
    });
    EXPECT_TRUE(support::WaitFor(is_over, support::Soon()));
    holder.Run("select pg_advisory_unlock_all()");
    return write.get();
  }
};

TEST_F(LateWriteTest, IsPlacedAgain) {
  LetBothPlace();
  const std::uint64_t misses = MissesOf(*store);
  const std::uint64_t placed = WritesOf(*store, Pin::kNone);
  ASSERT_OK(WriteWhileLockedUntil([&] { return MissesOf(*store) >= misses + 2; }));
  EXPECT_EQ(WritesOf(*store, Pin::kNone), placed + 1);
}

TEST_F(LateWriteTest, FailsAtItsDeadlineWithAnErrorThatNamesTheLock) {
  LetBothPlace();
  support::Session holder(url);
  holder.Run("select pg_advisory_lock('halo_journal'::regclass::oid::int4, 0)");
  EXPECT_THAT(Commit(*store, {kSums.Append("a", "1")}, {.timeout = std::chrono::seconds(1)}),
              StatusIs(StatusCode::kDeadlineExceeded, HasSubstr("lock was not free")));
}

TEST_F(LateWriteTest, TakesAPlaceInTheQueueAfterSeconds) {
  LetBothPlace();
  const std::uint64_t alone = WritesOf(*store, Pin::kAlone);
  const std::string waits_for_turn =
      "select count(*) from pg_stat_activity where datname = current_database()"
      " and wait_event = 'advisory' and query like '%halo_await_mark%'";
  EXPECT_OK(
      WriteWhileLockedUntil([&] { return support::SqlValue(url, waits_for_turn).value() == "1"; }));
  EXPECT_EQ(WritesOf(*store, Pin::kAlone), alone);
}

TEST_F(PinTest, AnOldLeadersWriteNeverAppearsAfterTheNewLeadersFirstRead) {
  const auto proxy = support::FaultProxy::Start(support::SharedCluster().socket_directory(),
                                                support::SharedCluster().port())
                         .value();
  other = OpenPatient(url, usual_streams);
  store = OpenPatient(proxy->Through(url), usual_streams);
  std::optional<Leader> leader(std::in_place, *other);
  ExpectCountedAs(Pin::kFence, {kSums.Append("a", "1")}, {.fence = leader->fence});

  LetBothPlace();
  proxy->Hold(support::FaultProxy::Direction::kToServer);
  auto late = std::async(std::launch::async, [this, fence = leader->fence] {
    return Commit(*store, {kSums.Append("a", "1")}, {.fence = fence});
  });
  EXPECT_TRUE(proxy->WaitUntilHolding(support::Soon()));
  leader.emplace(*other);
  EXPECT_EQ(other->Read(kSums, "a").value(), 1);
  proxy->Release();
  EXPECT_TRUE(IsFenced(late.get()));
  EXPECT_EQ(other->Read(kSums, "a").value(), 1);
  store.reset();
}

TEST_F(PinTest, AWriteThatAsksForTheTimeIsDatedWithThatTime) {
  OpenBoth(usual_streams);
  const auto note_time = [](const Reader& state) {
    return Changes{kNames.Put("time", std::to_string(state.now().micros))};
  };
  ExpectCountedAs(Pin::kTime, [&] { return store->Write(note_time).status(); },
                  {kSums.Append("b", "1")});
  const Record record = other->History(kNames, "time").value().at(0);
  EXPECT_EQ(record.payload.view(), std::to_string(record.at.micros));
}

TEST_F(PinTest, ARefusalDoesNotRestOnTheTimeOfAnOldView) {
  OpenBoth(usual_streams);
  LetBothPlace();
  ASSERT_OK(Commit(*other, {kSums.Append("b", "1")}));
  const Timestamp opens = other->History(kSums, "b").value().at(0).at;
  EXPECT_OK(store->Write([opens](const Reader& state) {
    return state.now() < opens ? absl::FailedPreconditionError("too early") : absl::OkStatus();
  }));
}

// Both writes would have the same position on their own views.
TEST_F(PinTest, ATableThatSeesTheRecordGetsItsRealPlace) {
  const StateTable<std::string> places(20, "places", PlaceOf);
  const auto parity_of = [](const std::string& place) {
    return std::to_string(NumberOf(place) % 2);
  };
  const UniqueIndex<std::string> by_parity(places, "by-parity", parity_of);
  const StateTable<int> odd(21, "odd", [](const Record& record) -> absl::StatusOr<int> {
    if (Raw(record.position) % 2 == 0 && record.key == "odd") {
      return absl::FailedPreconditionError("the position is even");
    }
    return 0;
  });
  OpenBoth({places, by_parity, odd});
  ExpectCountedAs(Pin::kTable, {places.Put("b", "")}, {}, {places.Put("a", "")});
  EXPECT_TRUE(IsKeyTaken(by_parity, Commit(*other, {places.Put("c", "")})));
  LetBothPlace();
  ASSERT_OK(Commit(*other, {odd.Put("any", "")}));
  EXPECT_THAT(Commit(*store, {odd.Put("odd", "")}), StatusIs(StatusCode::kFailedPrecondition));

  const auto replay = OpenPatient(url, {places, by_parity, odd});
  EXPECT_THAT(replay->Health().clashes, testing::IsEmpty());
  EXPECT_EQ(store->Read(places, "b").value(), PlaceOf(replay->History(places, "b").value().at(0)));
}

TEST_F(PinTest, ADerivedTableThatTakesItsKeyFromTheTimePinsItsSource) {
  const DerivedTable<int> by_time(
      kSums, "by-time", [](const Record& event) { return std::to_string(event.at.micros); },
      [](int count, std::string_view) { return count + 1; });
  const DerivedTable<int> after_noon(
      kVisits, "after-noon", TextOfPayload, [](int, const Record& event) -> absl::StatusOr<int> {
        if (event.at.micros < std::stoll(TextOfPayload(event.payload.view()))) {
          return absl::FailedPreconditionError("too early");
        }
        return 0;
      });
  OpenBoth({kSums, by_time, kVisits, after_noon});
  ExpectCountedAs(Pin::kTable, {kSums.Append("a", "1")}, {}, {kSums.Append("b", "1")});
  const std::string time = std::to_string(other->History(kSums, "a").value().at(0).at.micros);
  EXPECT_EQ(store->Read(by_time, time).value(), 1);

  LetBothPlace();
  ASSERT_OK(Commit(*other, {kSums.Append("c", "1")}));
  const Timestamp noon = other->History(kSums, "c").value().at(0).at;
  EXPECT_OK(Commit(*store, {kVisits.Append(std::to_string(noon.micros))}));
}

TEST_F(PinTest, APlaceableFunctionIsPlacedAndItsStateHasTheRealPlace) {
  const StateTable<std::string> places(20, "places", Placeable(PlaceOf));
  OpenBoth({places});
  ExpectCountedAs(Pin::kNone, {places.Put("b", "")}, {}, {places.Put("a", "")});
  const Record record = other->History(places, "b").value().at(0);
  EXPECT_EQ(record.position, Position{2});
  EXPECT_EQ(store->Read(places, "b", Freshness::kCached).value(), PlaceOf(record));
}

TEST_F(PinTest, ABurstOnOneKeyIsJudgedInRoundsAndPlacingThenGoesOn) {
  OpenBoth(usual_streams);
  LetBothPlace();
  std::promise<void> queued;
  const auto count = [gate = queued.get_future().share()](const Reader& state) {
    gate.wait();
    return Changes{kNames.Put("count", state.Get(kNames, "count") + "1")};
  };
  Answers answers;
  for (int i = 0; i < 40; ++i) {
    (i % 2 == 0 ? store : other)->WriteAsync(count, {}, answers.NewCallback());
  }
  const std::uint64_t batches = RuntimeOf(*store).committer().counters().batches;
  queued.set_value();
  ASSERT_TRUE(answers.WaitForAll());
  EXPECT_EQ(store->Read(kNames, "count").value(), std::string(40, '1'));
  EXPECT_GE(WritesOf(*store, Pin::kConflict), 10U);
  EXPECT_LT(RuntimeOf(*store).committer().counters().batches - batches, 10U);

  // From its first placed write on, each store places all.
  LetBothPlace();
  const std::uint64_t placed = WritesOf(*store, Pin::kNone) + WritesOf(*other, Pin::kNone);
  for (int i = 0; i < 100; ++i) {
    ASSERT_OK(Commit(*(i % 2 == 0 ? store : other), {kSums.Append(std::to_string(i % 2), "1")}));
  }
  EXPECT_EQ(WritesOf(*store, Pin::kNone) + WritesOf(*other, Pin::kNone), placed + 100);
}

}  // namespace
}  // namespace engine::inline libhalo
