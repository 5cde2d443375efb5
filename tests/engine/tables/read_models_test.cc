#include "engine/read_models.h"

#include "engine/reader.h"
#include "engine/store/internals.h"
#include "engine/tables/declarations.h"
#include "engine/tables/index_tree.h"
#include "engine/tables/table_image.h"
#include "engine/tables/table_row.h"
#include "tests/engine/tables/read_models.h"
#include "tests/support/private_directory.h"
#include "tests/support/seeded_random.h"

namespace engine::inline libhalo {
namespace {

class ReadModelTest : public LibraryTest {
 protected:
  void SetUp() override {
    declared = {kAccounts, kLimits, kNotes, by_parity, by_limit, sums, note_sums};
    LibraryTest::SetUp();
  }

  absl::Status SetLimit(const std::string& key, int limit) const {
    return Commit(*store, {kLimits.Put(key, std::to_string(limit))});
  }

  const Index<int> by_parity{kAccounts, "by-parity", ParityOf};
  const UniqueIndex<int> by_limit{kLimits, "by-limit", NumberUnlessZero};
  const DerivedTable<int> sums{kAccounts, "sums", ParityOfEvent, AddNumber};
  const DerivedTable<int> note_sums{kNotes, "note-sums", ParityOfEvent, AddNumber};
};

TEST_F(ReadModelTest, ARangeOfATableHasBoundsALimitAndBothDirections) {
  for (const char* key : {"a", "b1", "b2", "b3", "b\xFF", "c"}) {
    Book(key, {1});
  }
  const auto keys = [&](const Range& range) {
    std::string text = ReadRows(*store, kAccounts, range).value();
    std::erase_if(text, [](char c) { return c == '='; });
    return text;
  };
  EXPECT_EQ(keys({.prefix = "b", .after = "b1", .limit = 2}), "b21 b31 ");
  EXPECT_EQ(keys({.prefix = "b", .from = "a", .limit = 1}), "b11 ");
  EXPECT_EQ(keys({.prefix = "b", .limit = 2, .descending = true}),
            "b\xFF"
            "1 b31 ");
  EXPECT_EQ(keys({.from = "b2", .descending = true}), "b21 b11 a1 ");
  EXPECT_EQ(keys({.prefix = "b", .after = "b2", .descending = true}), "b11 ");
  EXPECT_EQ(keys({.prefix = "b", .after = "c"}), "");
  EXPECT_EQ(keys({.limit = 0}), "");
  ASSERT_OK(store->Read([&](const Reader& state) {
    int visits = 0;
    state.Scan(kAccounts, {}, [&](std::string_view key, int) { return ++visits, key != "b1"; });
    EXPECT_EQ(visits, 2);
    EXPECT_EQ(state.CountPrefix(kAccounts, "b"), 4U);
  }));
}

TEST_F(ReadModelTest, AnIndexHasLookUpsPagesPrefixesAndCounts) {
  ASSERT_OK(Commit(*store, {kAccounts.Append("a", "1"), kAccounts.Append("b", "2"),
                            kAccounts.Append("c", "3"), kAccounts.Append("d", "5")}));
  Book("d", {1});
  EXPECT_EQ(ReadRows(*store, by_parity).value(), "even:b=2 even:d=6 odd:a=1 odd:c=3 ");
  EXPECT_EQ(ReadRows(*store, by_parity, {.after = "even", .limit = 1}).value(), "odd:a=1 ");
  EXPECT_EQ(ReadRows(*store, by_parity,
                     {.after = "odd", .after_row = "c", .limit = 2, .descending = true})
                .value(),
            "odd:a=1 even:d=6 ");
  ASSERT_OK(store->Read([&](const Reader& state) {
    std::string page;
    state.Scan(by_parity, "odd", {.after = "a"}, [&](std::string_view key, int) { page += key; });
    EXPECT_EQ(page, "c");
    EXPECT_EQ(state.KeyOf(by_parity, "even"), "b");
    EXPECT_EQ(*state.Find(by_parity, "even"), 2);
    EXPECT_EQ(state.Find(by_parity, "eve"), nullptr);
    EXPECT_EQ(state.Count(by_parity, "odd"), 2U);
    EXPECT_EQ(state.Count(by_parity, ""), 0U);
    EXPECT_EQ(state.CountPrefix(by_parity, "ev"), 2U);
  }));
}

TEST(IndexOrderTest, HeadsNeverChangeTheOrderOfAnyBytes) {
  support::SeededRandom random;
  const auto text = [&] {
    std::string bytes(random.Below(2) == 0 ? 0 : 20, 'a');
    for (std::uint64_t left = random.Below(5); left > 0; --left) {
      bytes += std::string_view("\0a\xFF", 3)[random.Below(3)];
    }
    return bytes;
  };
  for (int i = 0; i < 20'000; ++i) {
    const std::string key = text();
    const std::string other = text();
    const TableRow row{text(), {}, {}, 0, nullptr};
    const TableRow other_row{text(), {}, {}, 0, nullptr};
    const IndexEntry entry(key, row);
    ASSERT_EQ(IndexOrder()(entry, IndexEntry(other, other_row)),
              std::tie(key, row.key) < std::tie(other, other_row.key));
    ASSERT_EQ(IndexProbe({other, true}).Compare(entry) <=> 0,
              key.substr(0, other.size()) <=> other);
    const std::string begin = row.key.substr(0, other_row.key.size());
    ASSERT_EQ(IndexProbe({other}, {other_row.key, true}).Compare(entry) <=> 0,
              std::tie(key, begin) <=> std::tie(other, other_row.key));
  }
}

TEST_F(ReadModelTest, OneOfFiftyRacingWritesGetsAUniqueKey) {
  const auto claim = [](int writer, const Reader&) -> Decision {
    return Changes{kLimits.Put(std::to_string(writer), "7")};
  };
  Answers answers;
  engine->holds_writes = true;
  for (int i = 0; i < 50; ++i) {
    store->WriteAsync(std::bind_front(claim, i), {}, answers.NewCallback());
  }
  engine->holds_writes = false;
  ASSERT_TRUE(answers.WaitForAll());
  EXPECT_EQ(answers.Count(StatusCode::kOk), 1);
  EXPECT_EQ(answers.Count(StatusCode::kAlreadyExists), 49);
}

TEST_F(ReadModelTest, ALimitThatADecisionChecksByACountIsNeverExceeded) {
  EXPECT_EQ(Race(30,
                 [&](int writer, const Reader& state) -> Decision {
                   if (state.Count(by_parity, "odd") >= 3) {
                     return absl::FailedPreconditionError("there are enough");
                   }
                   return Changes{kAccounts.Append(std::to_string(writer), "1")};
                 }),
            3);
}

// No derived table follows kLimits, so only the index can make these writes conflict.
TEST_F(ReadModelTest, AWriteConflictsWithADecisionThatReadOnlyItsIndex) {
  EXPECT_EQ(Race(30,
                 [&](int writer, const Reader& state) -> Decision {
                   if (state.CountPrefix(by_limit, "") >= 3) {
                     return absl::FailedPreconditionError("there are enough");
                   }
                   return Changes{kLimits.Put(std::to_string(writer), std::to_string(writer + 1))};
                 }),
            3);
}

TEST_F(ReadModelTest, ALimitThatADecisionChecksByADerivedTableIsNeverExceeded) {
  EXPECT_EQ(Race(30,
                 [&](int /*writer*/, const Reader& state) -> Decision {
                   if (state.Get(note_sums, "odd") >= 3) {
                     return absl::FailedPreconditionError("there are enough");
                   }
                   return Changes{kNotes.Append("1")};
                 }),
            3);
}

TEST_F(ReadModelTest, OneWriteMayExchangeUniqueKeysButNotRepeatOne) {
  ASSERT_OK(Commit(*store, {kLimits.Put("a", "1"), kLimits.Put("b", "2"), kLimits.Put("c", "0"),
                            kLimits.Put("d", "0")}));
  EXPECT_OK(Commit(*store, {kLimits.Put("a", "2"), kLimits.Put("b", "1")}));
  EXPECT_OK(Commit(*store, {kLimits.Put("c", "2"), kLimits.Remove("a")}));
  EXPECT_THAT(Commit(*store, {kLimits.Put("x", "5"), kLimits.Put("y", "5")}),
              StatusIs(StatusCode::kAlreadyExists, HasSubstr("by-limit")));
  EXPECT_EQ(ReadRows(*store, by_limit).value(), "1:b=1 2:c=2 ");
  EXPECT_TRUE(IsKeyTaken(by_limit, SetLimit("x", 1)));
  EXPECT_FALSE(IsKeyTaken(by_parity, SetLimit("x", 1)));
}

TEST_F(ReadModelTest, AQueryReturnsItsValueOrAnyError) {
  Book("a", {1});
  const auto count = [&](const Reader& state) { return state.Count(by_parity, "odd"); };
  EXPECT_EQ(store->Query(count).value(), 1U);
  EXPECT_THAT(OpenPeer()->Query(count).status(), StatusIs(StatusCode::kInvalidArgument));
  EXPECT_THAT(store->Query([](const Reader&) { return absl::NotFoundError("no order"); }),
              StatusIs(StatusCode::kNotFound));
}

TEST_F(ReadModelTest, ProcessesThatDeclareDifferentOnesProveTheirReadsToEachOther) {
  const auto plain = OpenPeer();
  ASSERT_OK(Commit(*plain, {kAccounts.Append("a", "3")}));
  ASSERT_OK(SetLimit("a", 1));
  EXPECT_EQ(store->Read(sums, "odd", Freshness::kProven).value(), 3);
  EXPECT_EQ(plain->Read(kAccounts, "a", Freshness::kProven).value(), 3);
  for (const Stream& stream : {Stream(kAccounts), Stream(kLimits)}) {
    const StreamView with = *RuntimeOf(*store).main().Last()->Find(stream.id());
    const StreamView without = *RuntimeOf(*plain).main().Last()->Find(stream.id());
    EXPECT_EQ(with.image->StateDigest(), without.image->StateDigest());
    EXPECT_EQ(with.fold_version, without.fold_version);
  }
}

TEST_F(ReadModelTest, AReactionSeesWhatEarlierOnesInItsTransactionHaveChanged) {
  ASSERT_OK(Commit(*store, Changes(5, kNotes.Append("0"))));
  const auto react = [&](const Reader& state, const Record& event) {
    const auto next = state.CountPrefix(by_limit, "") + 1;
    return Changes{kLimits.Put(std::to_string(Raw(event.position)), std::to_string(next)),
                   kAccounts.Append("a", std::to_string(state.Get(sums, "even") + 2))};
  };
  const auto job = store->SubscribeAsLeader("number", kNotes, react).value();
  ASSERT_TRUE(support::WaitFor(
      [&] { return !job->status().ok() || store->Read(kLimits, "5").value() != 0; },
      support::Soon()));
  EXPECT_EQ(ReadRows(*store, kLimits).value(), "1=1 2=2 3=3 4=4 5=5 ");
  EXPECT_EQ(store->Read(sums, "even").value(), 62);
}

TEST_F(ReadModelTest, AWriteIsRefusedIfAFunctionOfAReadModelRefusesIt) {
  support::ExpectErrorLogs();
  const Index<int> picky(kLimits, "picky", [](int limit) -> absl::StatusOr<std::string> {
    return limit < 0 ? absl::StatusOr<std::string>(absl::OutOfRangeError("negative")) : "fine";
  });
  store = Store::Open(url, {kLimits, kNotes, by_limit, picky, note_sums}).value();
  EXPECT_THAT(SetLimit("a", -1), StatusIs(StatusCode::kOutOfRange, HasSubstr("picky: negative")));
  EXPECT_THAT(Commit(*store, {kNotes.Append("no number")}),
              StatusIs(StatusCode::kInternal, HasSubstr("note-sums")));
}

// Each state counts itself, so `most` is how many a call has kept at once.
struct Members {
  Members() { most = std::max(most.load(), ++alive); }
  Members(const Members& other) : Members() { count = other.count, ++copies; }
  Members(Members&& other) noexcept : Members() { count = other.count; }
  Members& operator=(const Members&) = default;
  Members& operator=(Members&&) = default;
  ~Members() { --alive; }

  static inline std::atomic<int> alive = 0, most = 0, copies = 0;
  int count = 0;
};

TEST_F(ReadModelTest, ManyEventsOfOneKeyCostOneStateAndOneCallOfAnIndex) {
  const EventTable<Members> groups(1, "accounts", [](Members members, const Record&) {
    ++members.count;
    return members;
  });
  std::atomic<int> indexed = 0;
  const Index<Members> by_size(groups, "by-size", [&](const Members& members) {
    return ++indexed, std::to_string(members.count);
  });
  ASSERT_OK(Commit(*Store::Open(url, {groups, by_size}).value(),
                   Changes(500, groups.Append("all", "1"))));
  EXPECT_LT(Members::most, 20);
  EXPECT_LT(Members::copies, 20);
  EXPECT_LT(indexed.exchange(0), 20);

  const auto reopened = Store::Open(url, {groups, by_size}).value();
  EXPECT_EQ(indexed, 1);
  EXPECT_EQ(
      reopened->Query([&](const Reader& state) { return state.Count(by_size, "500"); }).value(),
      1U);
}

TEST_F(ReadModelTest, WrongDeclarationsAndUsesAreRefused) {
  const DerivedTable<int> of_states(kLimits, "of-states", ParityOfEvent, AddNumber);
  const Index<int> of_derived(sums, "of-derived", ParityOf);
  const Index<int> namesake(kAccounts, "accounts", ParityOf);
  for (const std::vector<Stream>& streams :
       std::vector<std::vector<Stream>>{{kLimits, of_states},
                                        {kAccounts, sums, of_derived},
                                        {kAccounts, namesake},
                                        {kLimits, by_parity}}) {
    EXPECT_THAT(Store::Open(":memory:", streams).status(),
                StatusIs(StatusCode::kInvalidArgument, HasSubstr(streams.back().name())));
  }
  for (const absl::Status& status :
       {store->Subscribe(sums).Next().status(), store->History(sums, "odd").status(),
        store->Purge(by_limit), Commit(*store, {Change{sums, "odd", "1"}}),
        store->Read([&](const Reader& state) { state.End(by_parity); }),
        store->Read([&](const Reader& state) { state.Version(by_parity, "odd"); }),
        ReadRows(*OpenPeer(), by_parity).status()}) {
    EXPECT_THAT(status, StatusIs(StatusCode::kInvalidArgument));
  }
}

}  // namespace
}  // namespace engine::inline libhalo
