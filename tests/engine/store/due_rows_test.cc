// RunWhenDue, and the threads of jobs that wait.

#include <filesystem>

#include "engine/testing.h"
#include "tests/engine/store/job_fixture.h"

namespace engine::inline libhalo {
namespace {

// An event is the time at which its key is due, in microseconds, or else "fired".
struct Alarm {
  bool operator==(const Alarm&) const = default;

  std::optional<Timestamp> due;
  int fired = 0;
};

struct Alarms {
  static Alarm Evolve(Alarm alarm, std::string_view event) {
    alarm.fired += event == "fired" ? 1 : 0;
    alarm.due =
        event == "fired" ? std::nullopt : std::optional(Timestamp{std::stoll(std::string(event))});
    return alarm;
  }
  Change Set(const std::string& key, Timestamp time) const {
    return table.Append(key, std::to_string(time.micros));
  }
  auto Fire() const {
    return [this](const Reader&, std::string_view key, const Alarm&) -> Decision {
      return Changes{table.Append(std::string(key), "fired")};
    };
  }

  const EventTable<Alarm> table{5, "alarms", Evolve};
  const DueIndex<Alarm> by_time{table, "by-time", &Alarm::due};
};

class DueRowsTest : public testing::Test {
 protected:
  int Fired(const std::string& key) {
    return fixture.store().Read(alarms.table, key).value().fired;
  }

  const Alarms alarms;
  test::Fixture fixture{{alarms.table, alarms.by_time}};
};

TEST_F(DueRowsTest, ARowFiresOnceWhenItsTimeHasCome) {
  using std::chrono::hours;
  const auto job = fixture.store().RunWhenDue("ring", alarms.by_time, alarms.Fire()).value();
  fixture.Given({alarms.Set("past", Timestamp{-5}), alarms.Set("soon", fixture.now() + hours(1)),
                 alarms.Set("moved", fixture.now() + hours(1))});
  fixture.Given({alarms.Set("moved", fixture.now() + hours(48))});
  ASSERT_OK(fixture.Advance(hours(1) - std::chrono::microseconds(1)));
  EXPECT_THAT((std::vector{Fired("past"), Fired("soon"), Fired("moved")}), ElementsAre(1, 0, 0));
  ASSERT_OK(fixture.Advance(std::chrono::microseconds(1)));
  EXPECT_THAT((std::vector{Fired("past"), Fired("soon"), Fired("moved")}), ElementsAre(1, 1, 0));
  ASSERT_OK(fixture.Advance(hours(100)));
  EXPECT_THAT((std::vector{Fired("past"), Fired("soon"), Fired("moved")}), ElementsAre(1, 1, 1));
}

TEST(AdvanceTest, EachTimerOfAChainFiresAtItsOwnTimeWhileARowFails) {
  using std::chrono::minutes;
  const Alarms alarms;
  const DueIndex<int> limits_by_time(kLimits, "limits-by-time",
                                     [](int minute) { return Timestamp{0} + minutes(minute); });
  test::Fixture fixture({alarms.table, alarms.by_time, kLimits, limits_by_time, kNotes},
                        Timestamp{0});
  const auto note = [](const Reader& state) {
    return kNotes.Append(std::to_string(state.now().micros / 60'000'000));
  };
  const auto ring = [&](const Reader& state, std::string_view key, const Alarm&) -> Decision {
    if (key == "bad") {
      return absl::NotFoundError("no bell");
    }
    return Changes{note(state), alarms.table.Append("a", "fired"),
                   kLimits.Put("a", std::to_string(state.now().micros / 60'000'000 + 5))};
  };
  const auto rearm = [&](const Reader& state, std::string_view /*key*/, int /*minute*/) {
    return Changes{note(state), kLimits.Remove("a"), alarms.Set("a", state.now() + minutes(10))};
  };
  const auto first = fixture.store().RunWhenDue("ring", alarms.by_time, ring).value();
  const auto second = fixture.store().RunWhenDue("rearm", limits_by_time, rearm).value();
  fixture.Given({alarms.Set("a", fixture.now()), alarms.Set("bad", fixture.now() + minutes(1))});
  EXPECT_THAT(fixture.Advance(minutes(42)), StatusIs(StatusCode::kNotFound, HasSubstr("no bell")));
  EXPECT_THAT(NumbersIn(fixture.store().Subscribe(kNotes).Next()),
              ElementsAre(0, 5, 15, 20, 30, 35));
  EXPECT_EQ(fixture.now(), Timestamp{0} + minutes(42));
}

TEST_F(DueRowsTest, AdvancePassesRowsThatNoJobFires) {
  fixture.Given({alarms.Set("a", fixture.now() + std::chrono::hours(1))});
  const Timestamp end = fixture.now() + std::chrono::hours(2);
  ASSERT_OK(fixture.Advance(std::chrono::hours(2)));
  EXPECT_EQ(fixture.now(), end);
}

TEST_F(DueRowsTest, ARowThatFailsOrStaysDueHoldsUpNoOtherAndHasNoEffect) {
  std::atomic<bool> is_broken = true;
  const auto decide = [&](const Reader& state, std::string_view key,
                          const Alarm& alarm) -> Decision {
    if (is_broken && key == "a") {
      return absl::NotFoundError("no bell");
    }
    return is_broken && key == "c" ? Changes{alarms.table.Append("wrong", "fired")}
                                   : alarms.Fire()(state, key, alarm);
  };
  for (const char* key : {"a", "b", "c", "d"}) {
    fixture.Given({alarms.Set(key, fixture.now())});
  }
  const auto job = fixture.store().RunWhenDue("ring", alarms.by_time, decide).value();
  const auto has_fired = [&](const char* key) {
    return support::WaitFor([&] { return Fired(key) == 1; }, support::Soon());
  };
  ASSERT_TRUE(has_fired("d"));
  ASSERT_EQ(Fired("wrong"), 0);
  EXPECT_THAT(fixture.Advance(), StatusIs(StatusCode::kNotFound, "the row a: no bell"));
  EXPECT_EQ(Fired("b"), 1);
  is_broken = false;
  EXPECT_TRUE(has_fired("a") && has_fired("c"));
  EXPECT_OK(fixture.Advance());
}

TEST_F(DueRowsTest, ManyRowsThatFailAtOnceAgainHoldUpNoLaterOne) {
  Changes changes = {alarms.Set("good", fixture.now())};
  for (int i = 0; i < 300; ++i) {
    changes.push_back(alarms.Set(std::to_string(i), Timestamp{i}));
  }
  fixture.Given(changes);
  const auto decide = [&](const Reader& state, std::string_view key, const Alarm& alarm) {
    return key == "good" ? alarms.Fire()(state, key, alarm)
                         : RetryAfter({}, absl::NotFoundError("no bell"));
  };
  const JobOptions at_once = {.longest_pause = std::chrono::milliseconds(1)};
  const auto job = fixture.store().RunWhenDue("ring", alarms.by_time, decide, at_once).value();
  EXPECT_TRUE(support::WaitFor([&] { return Fired("good") == 1; }, support::Soon()));
}

TEST_F(DueRowsTest, HealthShowsForHowLongTheOldestRowHasBeenDue) {
  using std::chrono::seconds;
  const auto refuse = [](const Reader&, std::string_view, const Alarm&) {
    return absl::NotFoundError("no bell");
  };
  const auto job = fixture.store().RunWhenDue("ring", alarms.by_time, refuse).value();
  const auto overdue = [&] { return fixture.store().Health().jobs.at(0).overdue; };
  fixture.Given({alarms.Set("later", fixture.now() + seconds(5))});
  EXPECT_EQ(overdue(), seconds(0));
  fixture.Given({alarms.Set("a", fixture.now() + seconds(-7)),
                 alarms.Set("b", fixture.now() + seconds(-90))});
  EXPECT_THAT(fixture.store().Metrics(),
              HasSubstr("halo_job_overdue_seconds{lease=\"ring/by-time\"} 90\n"));
  fixture.Given({alarms.table.Append("b", "fired")});
  EXPECT_EQ(overdue(), seconds(7));
  fixture.Given({alarms.Set("c", Timestamp{INT64_MIN})});
  EXPECT_EQ(overdue(), std::chrono::years(100));
}

TEST_F(DueRowsTest, ItsEventsHaveTheJobsMetadata) {
  test::Fixture with_log({alarms.table, alarms.by_time, Store::MetadataLog()});
  const auto start = [&](const Metadata& metadata) {
    return with_log.store().RunWhenDue("ring", alarms.by_time, alarms.Fire(),
                                       {.metadata = metadata});
  };
  EXPECT_THAT(start({{"Actor", "bell"}}).status(), StatusIs(StatusCode::kInvalidArgument));
  const auto job = start({{"actor", "bell"}}).value();
  with_log.Given({alarms.Set("a", with_log.now())});
  ASSERT_OK(with_log.Advance());
  EXPECT_EQ(with_log.store().History(alarms.table, "a")->at(1).metadata.all(),
            (Metadata::Values{{"actor", "bell"}, {"cause", "ring/by-time"}}));
}

TEST_F(DueRowsTest, RowsThatWaitOrChangeNothingAreDecidedOnceAndHideNoEarlierRow) {
  constexpr int kBad = 1000;
  Changes changes;
  for (int i = 0; i < kBad; ++i) {
    changes.push_back(alarms.Set(std::to_string(i), Timestamp{100 + i}));
  }
  fixture.Given(changes);
  std::map<std::string, int> decisions;
  const auto decide = [&](const Reader& state, std::string_view key,
                          const Alarm& alarm) -> Decision {
    if (key.starts_with("good")) {
      return alarms.Fire()(state, key, alarm);
    }
    if (alarm.due.value_or(Timestamp()).micros % 2 == 0) {
      return Changes();
    }
    ++decisions[std::string(key)];
    return RetryAfter(std::chrono::hours(1), absl::NotFoundError("no bell"));
  };
  auto job = fixture.store().RunWhenDue("ring", alarms.by_time, decide).value();
  for (const auto& [key, time] : {std::pair("good-last", 5000), {"good-first", 1}, {"good", 500}}) {
    fixture.Given({alarms.Set(key, Timestamp{time})});
    ASSERT_TRUE(support::WaitFor([&] { return Fired(key) == 1; }, support::Soon())) << key;
  }
  std::ranges::for_each(changes, [](Change& change) { change.payload = "fired"; });
  fixture.Given(changes);
  EXPECT_TRUE(support::WaitFor([&] { return job->status().ok(); }, support::Soon()));
  job.reset();
  EXPECT_THAT(decisions, testing::AllOf(testing::SizeIs(kBad / 2),
                                        testing::Each(testing::Pair(testing::_, 1))));
}

TEST_F(DueRowsTest, ARowThatFailedOnceIsTriedAgainWhileOthersAreAlwaysDue) {
  fixture.Given({alarms.Set("once", Timestamp{0}), alarms.Set("busy", Timestamp{1})});
  std::atomic<bool> has_failed = false;
  const auto decide = [&](const Reader& state, std::string_view key,
                          const Alarm& alarm) -> Decision {
    if (key == "busy") {
      return Changes{alarms.Set("busy", {alarm.due.value_or(Timestamp()).micros + 1})};
    }
    return has_failed.exchange(true) ? alarms.Fire()(state, key, alarm)
                                     : absl::NotFoundError("no bell");
  };
  const auto job = fixture.store().RunWhenDue("ring", alarms.by_time, decide).value();
  EXPECT_TRUE(support::WaitFor([&] { return Fired("once") == 1; }, support::Soon()));
}

TEST_F(NumbersJobTest, EachTimerFiresOnceWhileLeadersComeAndGo) {
  constexpr int kTimers = 300;
  const Alarms alarms;
  const auto open = [&] {
    return Store::Open(url, {kNotes, alarms.table, alarms.by_time},
                       {.lease_ttl = std::chrono::milliseconds(600)})
        .value();
  };
  const std::unique_ptr<Store> stores[] = {open(), open()};
  Changes timers;
  for (int i = 0; i < kTimers; ++i) {
    timers.push_back(
        alarms.Set(std::to_string(i), SystemClock().Now() + std::chrono::milliseconds(10 * i)));
  }
  ASSERT_OK(Commit(*stores[0], timers));
  std::atomic<bool> is_early = false;
  const auto fire = [&](const Reader& state, std::string_view key, const Alarm& alarm) {
    is_early = is_early || state.now() < alarm.due;
    return alarms.Fire()(state, key, alarm);
  };
  const std::unique_ptr<Job> jobs[] = {stores[0]->RunWhenDue("ring", alarms.by_time, fire).value(),
                                       stores[1]->RunWhenDue("ring", alarms.by_time, fire).value()};
  const auto waiting = [&](const Reader& state) { return state.CountPrefix(alarms.by_time, ""); };
  // The leader goes on as if it had its lease, until the database refuses it.
  const auto has_ended = [&] {
    EXPECT_OK(support::Sql(url, "update halo_leases set expires_at = now() where random() < 0.1"));
    return stores[0]->Query(waiting).value() == 0;
  };
  ASSERT_TRUE(support::WaitFor(has_ended, support::Soon()));
  EXPECT_FALSE(is_early);
  EXPECT_OK(stores[1]->Read([&](const Reader& state) {
    state.ForEach(alarms.table, "", [](std::string_view key, const Alarm& alarm) {
      EXPECT_EQ(alarm.fired, 1) << key;
    });
  }));
}

TEST(IdleJobsTest, AThousandOfThemHaveNoThreadOfTheirOwn) {
  const auto threads = [] {
    return std::distance(std::filesystem::directory_iterator("/proc/self/task"), {});
  };
  test::Fixture fixture({kNotes});
  std::atomic<int> sent = 0;
  std::vector<std::unique_ptr<Job>> jobs;
  const auto start = [&](int count) {
    for (int i = 0; i < count; ++i) {
      const auto send = [&sent](const Record&, Term&) { return ++sent, absl::OkStatus(); };
      jobs.push_back(fixture.store().RunOutbox(std::to_string(jobs.size()), kNotes, send).value());
    }
    return fixture.Advance();
  };
  ASSERT_OK(start(1));
  // The store has one thread for leases, and up to eight that read pages.
  const auto most = threads() + 9;
  ASSERT_OK(start(999));
  fixture.Given({kNotes.Append("1")});
  ASSERT_OK(fixture.Advance());
  EXPECT_EQ(sent, 1000);
  EXPECT_TRUE(support::WaitFor([&] { return threads() <= most; }, support::Soon())) << threads();
}

}  // namespace
}  // namespace engine::inline libhalo
