// A placed write is judged again if, and only if, another has changed something that it has read.

#include <future>

#include "tests/engine/store/placing_pair.h"

namespace engine::inline libhalo {
namespace {

class PlacedConflictTest : public PlacingPairTest {
 protected:
  void SetUp() override { OpenBoth(usual_streams); }

  // Tries `read` in a write with changes, in one without, and in a refusal.
  void ExpectDependsOn(const ReadFunction& read, const Changes& harmful,
                       const Changes& harmless) const {
    for (const Decision& decision : {Decision(Changes{kPace.Append("")}), Decision(),
                                     Decision(absl::FailedPreconditionError("no"))}) {
      SCOPED_TRACE(decision.ok() ? std::to_string(decision->size()) + " changes" : "a refusal");
      const Overtaken spared = WriteAfter(harmless, AfterReading(read, decision));
      EXPECT_EQ(spared.runs, 1);
      EXPECT_EQ(spared.result.status(), decision.status());
      const Overtaken hit = WriteAfter(harmful, AfterReading(read, decision));
      EXPECT_EQ(hit.runs, 2);
      EXPECT_EQ(hit.result.status(), decision.status());
    }
  }

  static Change Add(std::string key) { return kSums.Append(std::move(key), "1"); }
  // Returns a key with a zero byte between the two parts.
  static std::string Zeroed(const std::string& first, const std::string& second) {
    return first + '\0' + second;
  }
};

TEST_F(PlacedConflictTest, AKeyConflictsOnlyWithThatKeyOfItsTable) {
  const Changes near = {Add("a"), Add("abc"), kNames.Put("ab", "x")};
  ExpectDependsOn([](const Reader& state) { state.Get(kSums, "ab"); }, {Add("z"), Add("ab")}, near);
  ExpectDependsOn([](const Reader& state) { state.Version(kSums, "ab"); }, {Add("ab")}, near);
}

TEST_F(PlacedConflictTest, AWriteDependsOnTheKeyThatItChanges) {
  const Overtaken write = WriteAfter({Add("a")}, [](const Reader&) { return Changes{Add("a")}; });
  EXPECT_EQ(write.runs, 2);
  EXPECT_EQ(std::ssize(store->History(kSums, "a").value()), store->Read(kSums, "a").value());
}

TEST_F(PlacedConflictTest, ARemovalConflictsWithAReaderOfTheKeyOrOfItsIndexKey) {
  const auto expect_conflict = [this](const ReadFunction& read) {
    const auto remove = [this] {
      ASSERT_OK(Commit(*store, {kNames.Put("row", "ada")}));
      ASSERT_OK(Commit(*other, {kNames.Remove("row")}));
    };
    EXPECT_EQ(WriteAfter(remove, AfterReading(read)).runs, 2);
  };
  expect_conflict([](const Reader& state) { state.Get(kNames, "row"); });
  expect_conflict([](const Reader& state) { state.Find(kByName, "ada"); });
}

TEST_F(PlacedConflictTest, APrefixAndACountConflictOnlyWithTheKeysUnderThem) {
  const Changes near = {Add("a"), Add("ac"), Add("xab"), kNames.Put("ab", "x")};
  ExpectDependsOn([](const Reader& state) { state.ForEach(kSums, "ab", [](auto, auto) {}); },
                  {Add("abc")}, near);
  ExpectDependsOn([](const Reader& state) { state.CountPrefix(kSums, "ab"); }, {Add("ab")}, near);
}

TEST_F(PlacedConflictTest, TheEndConflictsWithEveryRecordOfItsStream) {
  ExpectDependsOn([](const Reader& state) { state.End(kSums); }, {Add("a")}, {kVisits.Append("a")});
  ExpectDependsOn([](const Reader& state) { state.End(kVisits); }, {kVisits.Append("a")},
                  {Add("a")});
}

TEST_F(PlacedConflictTest, AnIndexLookUpConflictsOnlyWithRowsThatHaveOrHadItsKey) {
  const Changes near = {kNames.Put("ada", "ad"), kNames.Put("2", "adam"), kVisits.Append("ada")};
  const auto find = [](const Reader& state) { state.Find(kByName, "ada"); };
  ExpectDependsOn(find, {kNames.Put("1", "ada")}, near);
  ExpectDependsOn([](const Reader& state) { state.Count(kByName, "ada"); },
                  {kNames.Put("3", "ada")}, near);
  const auto rename = [this] {
    ASSERT_OK(Commit(*store, {kNames.Put("1", "ada")}));
    ASSERT_OK(Commit(*other, {kNames.Put("1", "bob")}));
  };
  EXPECT_EQ(WriteAfter(rename, AfterReading(find)).runs, 2);
}

TEST_F(PlacedConflictTest, ARangeOfAnIndexConflictsWithEveryChangeOfTheIndex) {
  // An empty text is no key, so that row changes no entry.
  const Changes beside = {kNames.Put("2", ""), kVisits.Append("ada")};
  ExpectDependsOn(
      [](const Reader& state) { state.Scan(kByName, {.prefix = "a"}, [](auto, auto, auto) {}); },
      {kNames.Put("1", "ada")}, beside);
  ExpectDependsOn([](const Reader& state) { state.CountPrefix(kByName, "a"); },
                  {kNames.Put("1", "ada")}, beside);
}

TEST_F(PlacedConflictTest, ADerivedKeyConflictsWithItsEventsAndARangeWithAll) {
  ExpectDependsOn([](const Reader& state) { state.Get(kVisitCounts, "ada"); },
                  {kVisits.Append("ada")},
                  {kVisits.Append("ad"), kVisits.Append("adam"), kNames.Put("1", "ada")});
  ExpectDependsOn([](const Reader& state) { state.ForEach(kVisitCounts, "a", [](auto, auto) {}); },
                  {kVisits.Append("ada")}, {kVisits.Append(""), kNames.Put("1", "ada")});
  const auto visit = [](const Reader&) { return Changes{kVisits.Append("ada")}; };
  EXPECT_TRUE(Conflicts({kVisits.Append("ada")}, visit));
  EXPECT_FALSE(Conflicts({kVisits.Append("bob")}, visit));
}

TEST_F(PlacedConflictTest, KeysOfATableAreComparedPastAZeroByte) {
  ExpectDependsOn([](const Reader& state) { state.Get(kSums, Zeroed("a", "b")); },
                  {Add(Zeroed("a", "b"))}, {Add("a"), Add(Zeroed("a", "")), Add(Zeroed("a", "c"))});
  ExpectDependsOn([](const Reader& state) { state.CountPrefix(kSums, Zeroed("", "\xff")); },
                  {Add(Zeroed("", "\xff\xff"))}, {Add(Zeroed("", "")), Add("\xff")});
}

TEST_F(PlacedConflictTest, KeysOfReadModelsConflictAlsoWithAZeroByte) {
  for (const std::string& key : {Zeroed("a", "b"), Zeroed("", "b"), Zeroed("a", "")}) {
    const std::vector<ReadFunction> reads = {
        [&](const Reader& state) { state.Find(kByName, key); },
        [&](const Reader& state) { state.CountPrefix(kByName, key.substr(0, 1)); },
        [&](const Reader& state) { state.CountPrefix(kByName, key.substr(0, 2)); },
        [&](const Reader& state) { state.Get(kVisitCounts, key); },
        [&](const Reader& state) { state.CountPrefix(kVisitCounts, key.substr(0, 2)); }};
    for (const ReadFunction& read : reads) {
      EXPECT_TRUE(Conflicts({kNames.Put(key, key), kVisits.Append(key)}, AfterReading(read)));
    }
  }
}

TEST_F(PlacedConflictTest, AViewMayBeAThousandRowsBehindAndNoMore) {
  const auto write = [](const Reader&) { return Changes{Add("ours")}; };
  EXPECT_FALSE(Conflicts(Changes(1000, Add("theirs")), write));
  const Overtaken far_behind = WriteAfter(Changes(1001, Add("theirs")), write);
  EXPECT_GT(far_behind.runs, 1);
  EXPECT_EQ(far_behind.result.value().tx, Next(NewestTxOf(*other)));

  Changes hidden(2100, Add("theirs"));
  hidden.front() = Add("ours");
  EXPECT_TRUE(Conflicts(hidden, write));
  EXPECT_EQ(std::ssize(store->History(kSums, "ours").value()), store->Read(kSums, "ours").value());
}

// A purge gives the others time to catch up, so the write's function holds on to its view.
TEST_F(PlacedConflictTest, ARemovalThatCompactionHasErasedIsNotMissed) {
  ASSERT_OK(Commit(*store, {kNames.Put("row", "ada")}));
  LetBothPlace();
  std::promise<void> began;
  std::promise<void> erased;
  const auto decide = [&, is_first = true](const Reader& state) mutable -> Decision {
    if (std::exchange(is_first, false)) {
      began.set_value();
      erased.get_future().wait();
    }
    if (state.Find(kNames, "row") == nullptr) {
      return absl::NotFoundError("no row");
    }
    return Changes{Add("a")};
  };
  auto write = std::async(std::launch::async, [&] { return store->Write(decide); });
  began.get_future().wait();
  EXPECT_OK(Commit(*other, {kNames.Remove("row")}));
  EXPECT_OK(other->Purge(kNames));
  erased.set_value();
  EXPECT_THAT(write.get(), StatusIs(StatusCode::kNotFound));
  EXPECT_EQ(support::SqlValue(url, "select count(*) from halo_journal where key = 'row'").value(),
            "0");
}

TEST_F(PlacedConflictTest, NewsThatAreTooLargeForTheReplyAreReadAfterwards) {
  const std::string large = "1" + std::string(kMaxRecordBytes - 1, ' ');
  const auto flood = [&] {
    Changes changes(10, Add("theirs"));
    changes.push_back(kSums.Append("theirs", large));
    ASSERT_OK(Commit(*other, changes));
  };
  const Overtaken spared = WriteAfter(flood, [](const Reader&) { return Changes{Add("ours")}; });
  EXPECT_EQ(spared.runs, 1);
  EXPECT_EQ(NewestTxOf(*store), spared.result.value().tx);

  int seen = 0;
  const auto look = [&seen](const Reader& state) { seen = state.Get(kSums, "theirs"); };
  ASSERT_OK(WriteAfter(flood, AfterReading(look)).result);
  EXPECT_EQ(seen, other->Read(kSums, "theirs").value());
}

}  // namespace
}  // namespace engine::inline libhalo
