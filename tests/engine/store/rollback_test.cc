// What a release adds binds the older one only while that release runs.

#include "tests/engine/store/two_releases.h"

namespace engine::inline libhalo {
namespace {

class RollbackTest : public TwoReleasesTest {
 protected:
  std::unique_ptr<Store> Open(std::vector<Stream> more = {}, std::uint32_t release = 0) const {
    more.insert(more.end(), {kAccounts, kLimits, kNotes});
    return Store::Open(url, std::move(more), {.lease_ttl = options.lease_ttl, .release = release})
        .value();
  }
  static absl::Status Put(Store& on, const std::string& key, int limit) {
    return Commit(on, {kLimits.Put(key, std::to_string(limit))});
  }
  static auto LacksIndex() {
    return StatusIs(StatusCode::kUnavailable, HasSubstr("unique index by-limit"));
  }
  static bool Await(const std::function<bool()>& condition) {
    return support::WaitFor(condition, support::Soon());
  }
  static std::string KeyOfLimit(int limit) { return std::to_string(limit); }

  const UniqueIndex<int> by_limit{kLimits, "by-limit", KeyOfLimit};
};

TEST_F(RollbackTest, AUniqueIndexBindsWhileItsReleaseRunsAndAgainWhenThatIsBack) {
  const auto older = Open();
  auto newer = Open({by_limit});
  ASSERT_OK(Put(*newer, "a", 1));
  for (const Deadline end = Deadline::After(std::chrono::seconds(6)); !end.HasPassed();
       SleepFor(std::chrono::milliseconds(200))) {
    ASSERT_THAT(Put(*older, "b", 1), LacksIndex());
  }
  newer.reset();
  ASSERT_TRUE(Await([&] { return Put(*older, "b", 1).ok(); }));
  newer = Open({by_limit});
  EXPECT_EQ(newer->Health().clashes.size(), 1U);
  EXPECT_THAT(Put(*older, "c", 2), LacksIndex());
}

TEST_F(RollbackTest, AUniqueIndexWithSinceRefusesNoProcessBeforeTheRetirement) {
  const UniqueIndex<int> later(kLimits, "by-limit", KeyOfLimit, {.since = 2});
  auto one = Open({}, 1);
  const auto two = Open({later}, 2);
  ASSERT_OK(Put(*two, "a", 1));
  EXPECT_OK(Put(*one, "b", 1));
  EXPECT_THAT(Put(*two, "c", 1), StatusIs(StatusCode::kAlreadyExists));
  one.reset();
  ASSERT_TRUE(Await([&] { return RetireReleasesBefore(CoreOf(*two), 2).ok(); }));
  ASSERT_OK(Put(*two, "d", 2));
  EXPECT_THAT(Put(*Open(), "e", 2), LacksIndex());
}

TEST_F(RollbackTest, TheIndexOfARetiredProcessEnds) {
  const auto one = Open({by_limit}, 1);
  const auto two = Open({}, 2);
  support::ExpectErrorLogs();
  ASSERT_OK(Commit(*two, {ChangeOfReleases({.oldest = 2, .candidate = 2, .newest = 2})}));
  EXPECT_TRUE(Await([&] { return Put(*two, "a", 1).ok(); }));
}

TEST_F(RollbackTest, ASubscriberThatLacksAnIndexParksNoEvent) {
  const EventLog parked(9, "parked");
  const auto older = Open({parked});
  const auto newer = Open({by_limit});
  const auto react = [](const Reader&, const Record&) { return Changes{kLimits.Put("a", "1")}; };
  const auto job =
      older->SubscribeAsLeader("set", kNotes, react, {.park_after = 1, .parked = parked}).value();
  ASSERT_OK(Commit(*older, {kNotes.Append("1")}));
  const auto is_passed = [&] {
    return older->JobCheckpoint("set", kNotes).value() != Checkpoint();
  };
  ASSERT_TRUE(Await([&] { return !job->status().ok() || is_passed(); }));
  EXPECT_THAT(job->status(), StatusIs(StatusCode::kUnavailable, HasSubstr("by-limit")));
  ASSERT_OK(older->DropUniqueIndex(kLimits, "by-limit"));
  ASSERT_TRUE(Await(is_passed));
  EXPECT_EQ(older->Read(kLimits, "a").value(), 1);
}

class RenamingTest : public RollbackTest {
 protected:
  static std::unique_ptr<Job> Start(Store& on, const std::string& name,
                                    const std::string& former = "") {
    const auto charge = [](const Reader&, const Record&) {
      return Changes{kAccounts.Append("fees", "1")};
    };
    return on.SubscribeAsLeader(name, kNotes, charge, {.former_name = former}).value();
  }
  // Appends an event, and waits until that job has handled it, and no event twice.
  void ExpectHandledBy(const std::string& job) {
    ASSERT_OK(Commit(*older, {kNotes.Append("1")}));
    ++events;
    const auto is_handled = [&] {
      return Raw(older->JobCheckpoint(job, kNotes).value_or(Checkpoint()).position()) == events;
    };
    ASSERT_TRUE(Await(is_handled)) << job;
    EXPECT_EQ(older->Read(kAccounts, "fees").value(), events);
  }

  const std::unique_ptr<Store> older = Open();
  std::uint64_t events = 0;
};

TEST_F(RenamingTest, TheFormerJobWaitsAndTakesItsPlaceBackAfterEveryRollback) {
  const auto fees = Start(*older, "fees");
  ExpectHandledBy("fees");
  const auto newer = Open();
  for (int round = 0; round < 2; ++round) {
    auto charges = Start(*newer, "charges", "fees");
    ASSERT_TRUE(Await([&] { return absl::IsFailedPrecondition(fees->status()); }));
    SleepFor(std::chrono::seconds(round == 0 ? 6 : 0));
    ExpectHandledBy("charges");
    charges.reset();
    ExpectHandledBy("fees");
    ASSERT_TRUE(Await([&] { return fees->status().ok(); }));
  }
}

TEST_F(RenamingTest, AFormerJobFollowsTwoRenamingsAndWaitsForANameThatHasLostTheOption) {
  auto job = Start(*older, "fees");
  ExpectHandledBy("fees");
  for (const auto& [name, former] : {std::pair("charges", "fees"), {"dues", "charges"}}) {
    job.reset();
    job = Start(*older, name, former);
    ASSERT_TRUE(Await([&] { return older->Health().jobs.size() == 1; }));
    ExpectHandledBy(name);
  }
  job.reset();
  job = Start(*older, "dues");
  const auto fees = Start(*older, "fees");
  SleepFor(std::chrono::seconds(6));
  EXPECT_THAT(fees->status(), StatusIs(StatusCode::kFailedPrecondition, HasSubstr("job dues")));
  ExpectHandledBy("dues");
  job.reset();
  ExpectHandledBy("fees");
}

TEST_F(RenamingTest, AFormerNameLeadsToTheCheckpointWhereverThatHasGone) {
  auto job = Start(*older, "fees");
  ExpectHandledBy("fees");
  for (const char* name : {"chrages", "charges"}) {
    job.reset();
    job = Start(*older, name, "fees");
    ExpectHandledBy(name);
  }
  const auto sibling = Start(*older, "dues", "fees");
  ASSERT_TRUE(Await([&] { return !sibling->status().ok(); }));
  EXPECT_THAT(sibling->status(), StatusIs(StatusCode::kFailedPrecondition, HasSubstr("charges")));
  ExpectHandledBy("charges");
}

TEST_F(RenamingTest, RemovingTheFormerNameLeavesTheWayBack) {
  auto job = Start(*older, "fees");
  ExpectHandledBy("fees");
  job.reset();
  job = Start(*older, "charges", "fees");
  ExpectHandledBy("charges");
  ASSERT_OK(older->RemoveJob("fees", {kNotes}));
  job.reset();
  job = Start(*older, "fees");
  ExpectHandledBy("fees");
}

// A limit is due unless it is 0. The older release does not understand a negative one.
class OldTimersTest : public RollbackTest {
 protected:
  static std::optional<Timestamp> DueOf(int limit) {
    return limit == 0 ? std::nullopt : std::optional(Timestamp{1});
  }
  static std::unique_ptr<Job> Start(Store& on, const StateTable<int>& table,
                                    const DueIndex<int>& index) {
    const auto clear = [table](const Reader&, std::string_view key, int /*limit*/) {
      return Changes{table.Put(std::string(key), "0")};
    };
    return on.RunWhenDue("clear", index, clear, {.longest_pause = std::chrono::milliseconds(50)})
        .value();
  }
  static bool AwaitCleared(Store& on, const std::string& key) {
    return Await([&] { return on.Read(kLimits, key).value() == 0; });
  }

  const DueIndex<int> due{kLimits, "due", DueOf};
};

TEST_F(OldTimersTest, ALeaderWhoseRowsKeepFailingHandsTheJobToAnotherBuild) {
  const auto older = Open({due});
  const auto old_job = Start(*older, kLimits, due);
  ASSERT_TRUE(Await([&] { return old_job->is_leading(); }));
  const auto newer = Open({due, by_limit});
  const auto new_job = Start(*newer, kLimits, due);
  ASSERT_OK(Put(*newer, "a", 1));
  EXPECT_TRUE(AwaitCleared(*newer, "a"));
}

TEST_F(OldTimersTest, AnUnknownRecordStopsOnlyItsKeyAndItsOwnTimer) {
  const StateTable<int> strict(2, "limits", [](const Record& record) -> absl::StatusOr<int> {
    return NumberIn(record) < 0 ? absl::StatusOr<int>(absl::UnimplementedError("unknown"))
                                : NumberIn(record);
  });
  const DueIndex<int> strict_due(strict, "due", DueOf);
  const auto newer = Open({due}, 2);
  ASSERT_OK(Commit(*newer, {kLimits.Put("a", "-1"), kLimits.Put("b", "1")}));
  const auto older = Store::Open(url, {strict, strict_due}, options).value();
  const auto old_job = Start(*older, strict, strict_due);
  EXPECT_TRUE(AwaitCleared(*newer, "b"));
  EXPECT_OK(older->Health().ready);
  EXPECT_THAT(older->Read(strict, "a"), StatusIs(StatusCode::kDataLoss));
  EXPECT_TRUE(Await([&] { return absl::IsDataLoss(old_job->status()); }));

  const auto new_job = Start(*newer, kLimits, due);
  EXPECT_TRUE(AwaitCleared(*newer, "a"));
}

}  // namespace
}  // namespace engine::inline libhalo
