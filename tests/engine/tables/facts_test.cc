// A placed write that has read an index or a derived table trusts the facts of newer writes only if
// their writer has computed them as it would have.

#include "tests/engine/store/placing_pair.h"
#include "tests/support/another_build.h"

namespace engine::inline libhalo {
namespace {

class FactsTest : public PlacingPairTest {
 protected:
  static std::unique_ptr<Store> OpenAnotherBuild(const std::string& url,
                                                 const std::vector<Stream>& streams) {
    const support::AnotherBuild build;
    return OpenPatient(url, streams);
  }

  const Store::Decide look_up =
      AfterReading([](const Reader& state) { state.Find(kByName, "ada"); });
  const UniqueIndex<std::string> unique{kNames, "unique", TextOfPayload};
};

// An audited write that commits on a guess stores no facts, so it may cost the next one a miss.
TEST_F(FactsTest, AuditedAndPlainWritesOfSeparateKeysDoNotKeepConflicting) {
  OpenBoth({kNames, unique});
  LetBothPlace();
  constexpr std::uint64_t kTurns = 10;
  const std::uint64_t misses = MissesOf(*store);
  const std::uint64_t placed = WritesOf(*store, Pin::kNone);
  for (std::uint64_t turn = 0; turn < kTurns; ++turn) {
    const auto put = [turn](const std::string& prefix) {
      return Changes{kNames.Put(prefix + std::to_string(turn), prefix + std::to_string(turn))};
    };
    ASSERT_OK(Commit(*other, put("audited"), {.audit = {{"ada", "put"}}}));
    ASSERT_OK(Commit(*store, put("first")));
    ASSERT_OK(Commit(*other, put("plain")));
    ASSERT_OK(Commit(*store, put("second")));
  }
  EXPECT_LE(MissesOf(*store) - misses, kTurns);
  EXPECT_EQ(WritesOf(*store, Pin::kNone) - placed, 2 * kTurns);
}

TEST_F(FactsTest, AnAuditedWriteUnderTheLockConflictsOnlyByItsKeys) {
  store = OpenPatient(url, usual_streams);
  StoreOptions always_locks;
  always_locks.postgres.streak_pause = Duration::zero();
  other = OpenPlacing(url, usual_streams, always_locks);
  other_places = false;
  const auto audited = [this](const std::string& name) {
    return [this, name] {
      ASSERT_OK(Commit(*other, {kNames.Put(name, name)}, {.audit = {{"ada", "put"}}}));
    };
  };
  EXPECT_EQ(WriteAfter(audited("bob"), look_up).runs, 1);
  EXPECT_EQ(WriteAfter(audited("ada"), look_up).runs, 2);
}

TEST_F(FactsTest, AWriterThatLacksTheIndexConflictsWithEveryLookUp) {
  store = OpenPatient(url, usual_streams);
  for (const std::vector<Stream>& streams :
       {std::vector<Stream>{kNames}, std::vector<Stream>{kSums, kNames, kVisits, kVisitCounts}}) {
    other = OpenPatient(url, streams);
    EXPECT_TRUE(Conflicts({kNames.Put("1", "ada")}, look_up));
    EXPECT_FALSE(Conflicts({kPace.Append("")}, look_up));
  }
}

TEST_F(FactsTest, AWriterWithOtherCodeUnderTheIndexsNameConflictsWithEveryLookUp) {
  const Index<std::string> shouted(kNames, "by-name",
                                   [](const std::string& name) { return name + "!"; });
  store = OpenPatient(url, {kNames, kByName});
  other = OpenAnotherBuild(url, {kNames, shouted});
  EXPECT_TRUE(Conflicts({kNames.Put("1", "ada")}, look_up));
}

TEST_F(FactsTest, TheSameExecutableWithAnotherVersionOfAModelConflictsWithEveryLookUp) {
  const auto shout = [](std::string_view text) { return std::string(text) + "!"; };
  const DerivedTable<int> counts(kVisits, "visit-counts", shout,
                                 [](int count, std::string_view) { return count + 1; },
                                 {.version = 2});
  const auto count = AfterReading([](const Reader& state) { state.Get(kVisitCounts, "ada"); });
  store = OpenPatient(url, usual_streams);
  other = OpenPatient(url, {kSums, kNames, kByName, kVisits, counts});
  EXPECT_TRUE(Conflicts({kVisits.Append("ada")}, count));
  const Index<std::string> index(kNames, "by-name", shout, 2);
  other = OpenPatient(url, {kSums, kNames, index, kVisits, kVisitCounts});
  EXPECT_TRUE(Conflicts({kNames.Put("1", "ada")}, look_up));

  // The same index has other keys if its table has other states.
  const StateTable<std::string> table(13, "names", shout, {.version = 2});
  const Index<std::string> same_index(table, "by-name", TextOfPayload);
  other = OpenPatient(url, {kSums, table, same_index, kVisits, kVisitCounts});
  EXPECT_TRUE(Conflicts({table.Put("2", "ada")}, look_up));

  other = OpenPatient(url, usual_streams);
  EXPECT_FALSE(Conflicts({kVisits.Append("bob")}, count));
}

TEST_F(FactsTest, OneOfFiftyClaimsOfAUniqueKeyWinsAcrossTwoExecutables) {
  const UniqueIndex<std::string> shouted(kNames, "unique",
                                         [](const std::string& name) { return name + "!"; });
  store = OpenPatient(url, {kNames, unique});
  other = OpenAnotherBuild(url, {kNames, shouted});
  // A store with many claims in one batch takes the lock, so every other race has only two.
  for (int race = 0; race < 10; ++race) {
    LetBothPlace();
    const int claims = race % 2 == 0 ? 50 : 2;
    Answers answers;
    for (int i = 0; i < claims; ++i) {
      const Change claim = kNames.Put(std::to_string(100 * race + i), std::to_string(race));
      (i % 2 == 0 ? store : other)
          ->WriteAsync([claim](const Reader&) { return Changes{claim}; }, {},
                       answers.NewCallback());
    }
    ASSERT_TRUE(answers.WaitForAll());
    EXPECT_EQ(answers.Count(StatusCode::kOk), 1);
    EXPECT_EQ(answers.Count(StatusCode::kAlreadyExists), claims - 1);
  }
}

// Only the second store's copy of the function fails, as if that process had run out of memory.
TEST_F(FactsTest, AWriterWhoseDerivedTableHasAFaultStoresNoFacts) {
  support::ExpectErrorLogs();
  const DerivedTable<int> faulty(kVisits, "visit-counts", TextOfPayload,
                                 [](int, std::string_view visitor) -> absl::StatusOr<int> {
                                   if (visitor == "poison") {
                                     return absl::InternalError("a fault");
                                   }
                                   return 0;
                                 });
  store = OpenPatient(url, {kVisits, kVisitCounts});
  other = OpenPatient(url, {kVisits, faulty});
  ASSERT_OK(Commit(*store, {kVisits.Append("poison")}));
  EXPECT_TRUE(Conflicts({kVisits.Append("ada")},
                        AfterReading([](const Reader& state) { state.Get(kVisitCounts, "ada"); })));
  EXPECT_GT(WritesOf(*other, Pin::kOther), 0U);
}

TEST_F(FactsTest, AnIndexThatAnotherProcessHasRepairedRefusesNoWrite) {
  support::ExpectErrorLogs();
  const StateTable<int> numbers(13, "names", NumberOf);
  const Index<int> by_number(numbers, "by-number", [](int value) { return std::to_string(value); });
  store = OpenPatient(url, {numbers, by_number}, {.stops_only_bad_keys = true});
  other = OpenPatient(url, {kNames});
  LetBothPlace();
  ASSERT_OK(Commit(*other, {kNames.Put("row", "no number")}));
  const auto find = AfterReading([&](const Reader& state) { state.Find(by_number, "1"); });
  ASSERT_THAT(store->Read(numbers, "row"), StatusIs(StatusCode::kDataLoss));
  ASSERT_THAT(store->Write(find), StatusIs(StatusCode::kDataLoss));
  ASSERT_OK(Commit(*other, {kNames.Put("row", "1")}));
  EXPECT_OK(store->Write(find));
}

// Nobody who still runs has seen the lost write, so nobody begins a branch.
TEST_F(FactsTest, FactsThatALostWriteHasLeftBehindDoNotCoverTheNextWithItsNumber) {
  OpenBoth(usual_streams);
  const auto replace_lost_write = [this] {
    ASSERT_OK(support::Sql(url,
                           "insert into halo_calls select last_tx + 1, 1, last_tx + 1, "
                           "clock_timestamp(), declarations, '{}' from halo_calls "
                           "order by last_tx desc limit 1"));
    ASSERT_OK(Commit(*other, {kNames.Put("1", "ada")}));
  };
  EXPECT_EQ(WriteAfter(replace_lost_write, look_up).runs, 2);
}

TEST_F(FactsTest, APurgeLeavesNoFact) {
  OpenBoth(usual_streams);
  LetBothPlace();
  ASSERT_OK(Commit(*store, {kNames.Put("1", "secret")}));
  ASSERT_OK(Commit(*other, {kNames.Put("1", "public")}));
  const std::string with_facts = "select count(*) from halo_calls where cardinality(facts) > 0";
  ASSERT_EQ(support::SqlValue(url, with_facts).value(), "2");
  ASSERT_OK(store->Purge(kNames));
  EXPECT_EQ(support::SqlValue(url, with_facts).value(), "0");

  // A write whose facts are gone may have changed any key.
  const auto visit_and_purge = [this] {
    ASSERT_OK(Commit(*other, {kVisits.Append("ada")}));
    ASSERT_OK(support::Sql(url, "update halo_calls set facts = null"));
  };
  const auto count = [](const Reader& state) { state.Get(kVisitCounts, "ada"); };
  EXPECT_EQ(WriteAfter(visit_and_purge, AfterReading(count)).runs, 2);
}

}  // namespace
}  // namespace engine::inline libhalo
