// Sealed fields, and the erasure of one person.

#include "engine/backend/person_keys_mark.h"
#include "engine/base/bytes.h"
#include "engine/testing.h"
#include "tests/engine/store/fixture.h"

namespace engine::inline libhalo {
namespace {

class EraseTest : public LibraryTest {
 protected:
  EraseTest() { declared.push_back(keys); }

  // An event begins with its person, whose id has one letter.
  Change Sealed(const Reader& state, const std::string& person, const std::string& text) const {
    return kNotes.Append(person + keys.Seal(state, person, text).value());
  }

  absl::Status Note(const std::string& person, const std::vector<std::string>& texts) const {
    const auto decide = [&](const Reader& state) {
      Changes changes;
      for (const std::string& text : texts) {
        changes.push_back(Sealed(state, person, text));
      }
      return changes;
    };
    return store->Write(decide).status();
  }

  std::uint64_t RecordsOfKeys() const {
    return Raw(store->Query([&](const Reader& state) { return state.End(keys); })->position());
  }

  absl::StatusOr<std::optional<std::string>> Open(const std::string& note) const {
    return store->Query(
        [&](const Reader& state) { return keys.Open(state, note.substr(0, 1), note.substr(1)); });
  }

  std::vector<std::string> Texts() const {
    std::vector<std::string> texts;
    const std::vector<Record> notes = store->Subscribe(kNotes).Next().value();
    texts.reserve(notes.size());
    for (const Record& note : notes) {
      texts.push_back(Open(std::string(note.payload.view())).value().value_or("erased"));
    }
    return texts;
  }

  bool JournalHas(const std::string& bytes) const {
    return support::SqlValue(url, "select count(*) from halo_journal where position('\\x" +
                                      ToHex(bytes) + "' in record) > 0")
               .value() != "0";
  }

  const PersonKeys keys{6, "person-keys"};
};

TEST_F(EraseTest, AnErasureKeepsItsTimeoutBehindAnotherOnesPurge) {
  ASSERT_OK(Note("a", {"Ada Street 1"}));
  const std::vector<std::string> nobody;
  const int begins = engine->begins;
  engine->holds_writes = true;
  Answers patient;
  store->EraseAsync(keys, nobody, {}, patient.NewCallback());
  ASSERT_TRUE(support::WaitFor([&] { return engine->begins > begins; }, support::Soon()));
  Answers hurried;
  store->EraseAsync(keys, nobody, std::chrono::milliseconds(10), hurried.NewCallback());
  EXPECT_TRUE(hurried.WaitForAll());
  EXPECT_EQ(hurried.Count(StatusCode::kDeadlineExceeded), 1);
  engine->holds_writes = false;
  EXPECT_TRUE(patient.WaitForAll());
  EXPECT_EQ(patient.Count(StatusCode::kOk), 1);
}

TEST_F(EraseTest, OnlyThatPersonsFieldsAreGoneAndTheyCanComeBack) {
  ASSERT_OK(Note("a", {"Ada Street 1", ""}));
  ASSERT_OK(Note("b", {"Ben Road 2"}));
  EXPECT_THAT(Texts(), ElementsAre("Ada Street 1", "", "Ben Road 2"));
  EXPECT_FALSE(JournalHas("Ada Street"));
  const std::string key = store->Read(keys, "a").value();
  ASSERT_TRUE(JournalHas(key));

  ASSERT_OK(store->Erase(keys, "a"));
  ASSERT_OK(store->Erase(keys, "a"));
  EXPECT_FALSE(JournalHas(key));
  ASSERT_OK(Note("a", {"Ada Lane 3"}));
  EXPECT_THAT(Texts(), ElementsAre("erased", "erased", "Ben Road 2", "Ada Lane 3"));
}

TEST_F(EraseTest, ANewKeyCommitsOnceWhetherOrNotItsListIsReturned) {
  ASSERT_OK(store->Write([&](const Reader& state) {
    Changes dropped;
    return Changes{kNotes.Append("a" + keys.Seal(state, "a", "Ada", dropped).value())};
  }));
  ASSERT_OK(store->Write([&](const Reader& state) {
    Changes changes;
    const std::string sealed = keys.Seal(state, "b", "Ben", changes).value();
    EXPECT_EQ(changes.size(), 1U);
    changes.push_back(kNotes.Append("b" + sealed));
    return changes;
  }));
  EXPECT_THAT(Texts(), ElementsAre("Ada", "Ben"));
  EXPECT_EQ(RecordsOfKeys(), 2U);
}

TEST_F(EraseTest, AReadSealsOnlyForAPersonWhoHasAKey) {
  const auto seal = [&](const Reader& state) {
    Changes changes;
    return keys.Seal(state, "a", "Ada", changes);
  };
  EXPECT_THAT(store->Query(seal),
              StatusIs(StatusCode::kFailedPrecondition, HasSubstr("function of a write")));
  ASSERT_OK(Note("a", {""}));
  EXPECT_EQ(Open("a" + store->Query(seal).value()).value(), "Ada");
}

// A search of the list for each person would take minutes, so the write would miss its deadline.
TEST(SealInMemoryTest, OneWriteSealsForTwentyThousandNewPersons) {
  const PersonKeys keys(6, "person-keys");
  ASSERT_OK_AND_ASSIGN(const auto store, Store::Open(":memory:", {keys, kNotes}));
  ASSERT_OK(store->Write([&](const Reader& state) {
    Changes list(50'000, kNotes.Append(""));
    std::string fields;
    for (int i = 0; i < 20'000; ++i) {
      fields += keys.Seal(state, std::to_string(i), "", list).value();
    }
    return Changes{kNotes.Append(fields)};
  }));
  const auto count = [&](const Reader& state) { return state.CountPrefix(keys, ""); };
  EXPECT_EQ(store->Query(count).value(), 20'000U);
}

TEST_F(EraseTest, ARefusedWriteLeavesNoKey) {
  EXPECT_FALSE(store
                   ->Write([&](const Reader& state) -> Decision {
                     EXPECT_EQ(keys.Open(state, "a", keys.Seal(state, "a", "Ada").value()).value(),
                               "Ada");
                     return absl::NotFoundError("no such order");
                   })
                   .ok());
  EXPECT_FALSE(store
                   ->Write([&](const Reader& state) {
                     return Changes{Sealed(state, "a", "Ada"), kAccounts.Append("a", "ten")};
                   })
                   .ok());
  EXPECT_EQ(RecordsOfKeys(), 0U);
}

TEST_F(EraseTest, WritesThatRaceForANewPersonShareOneKey) {
  ASSERT_EQ(Race(4, [&](int, const Reader& state) { return Changes{Sealed(state, "a", "Ada")}; }),
            4);
  EXPECT_THAT(Texts(), ElementsAre("Ada", "Ada", "Ada", "Ada"));
  EXPECT_EQ(RecordsOfKeys(), 1U);
}

TEST_F(EraseTest, ASealedResultOpensAlthoughItsWriteHasNoChanges) {
  const auto seal = [&](const Reader& state) {
    return Outcome<std::string>{{}, keys.Seal(state, "a", "Ada").value()};
  };
  const WriteOptions once = {.retry_key = "order-1", .request = "seal"};
  ASSERT_OK_AND_ASSIGN(const std::string sealed, store->Execute(seal, once));
  EXPECT_EQ(Open("a" + sealed).value(), "Ada");
  EXPECT_EQ(store->Execute(seal, once).value(), sealed);
}

TEST_F(EraseTest, AWriteThatSealsMayRemoveTheKeyButNotPutAnother) {
  ASSERT_OK(Note("a", {"Ada"}));
  for (const std::string person : {"b", "a"}) {
    EXPECT_EQ(RecordsOfKeys(), 1U) << "it is the key of a, because that of b is never stored";
    const auto seal_and = [&](const Change& change) {
      return store->Write(
          [&](const Reader& state) { return Changes{change, Sealed(state, person, "x")}; });
    };
    EXPECT_THAT(seal_and(keys.Put(person, std::string(40, 'k'))),
                StatusIs(StatusCode::kInvalidArgument, HasSubstr("another key")));
    ASSERT_OK(seal_and(keys.Remove(person)));
  }
  EXPECT_THAT(Texts(), ElementsAre("erased", "erased", "erased"));
}

TEST_F(EraseTest, TheReactionsOfOneTransactionShareAKeyAndARefusedOneLeavesNone) {
  ASSERT_OK(Commit(*store, {kAccounts.Append("a", "1"), kAccounts.Append("a", "2"),
                            kAccounts.Append("b", "3")}));
  const auto react = [&](const Reader& state, const Record& event) -> Decision {
    const Changes changes = {Sealed(state, event.key, std::string(event.payload.view()))};
    return event.key == "a" ? Decision(changes) : absl::NotFoundError("no address");
  };
  ASSERT_OK_AND_ASSIGN(const auto job, store->SubscribeAsLeader("seal", kAccounts, react));
  ASSERT_TRUE(support::WaitFor([&] { return absl::IsNotFound(job->status()); }, support::Soon()));
  EXPECT_THAT(Texts(), ElementsAre("1", "2"));
  EXPECT_EQ(RecordsOfKeys(), 1U);
}

TEST(SealInMemoryTest, TheDecisionsOfATestAndOfATimerCommitTheirKeys) {
  const PersonKeys keys(6, "person-keys");
  const DueIndex<int> by_time(kLimits, "by-time", [](int) { return std::optional(Timestamp{1}); });
  test::Fixture fixture({keys, kLimits, by_time, kNotes});
  const auto note = [&](const Reader& state, std::string_view person) {
    return kNotes.Append(keys.Seal(state, std::string(person), person).value());
  };
  ASSERT_OK_AND_ASSIGN(const Changes changes, fixture.When([&](const Reader& state) {
    return Changes{note(state, "a"), kLimits.Put("b", "1")};
  }));
  EXPECT_EQ(changes.size(), 2U);
  const auto expire = [&](const Reader& state, std::string_view key, const int& /*limit*/) {
    return Changes{note(state, key), kLimits.Remove(std::string(key))};
  };
  ASSERT_OK_AND_ASSIGN(const auto job, fixture.store().RunWhenDue("expire", by_time, expire));
  ASSERT_OK(fixture.Advance());
  ASSERT_OK_AND_ASSIGN(const auto notes, fixture.store().Subscribe(kNotes).Next());
  EXPECT_OK(fixture.store().Read([&](const Reader& state) {
    EXPECT_EQ(keys.Open(state, "a", notes.at(0).payload.view()).value(), "a");
    EXPECT_EQ(keys.Open(state, "b", notes.at(1).payload.view()).value(), "b");
  }));
}

TEST_F(EraseTest, ChangedBytesAreRefused) {
  ASSERT_OK(Note("a", {"Ada"}));
  const std::string note(store->Subscribe(kNotes).Next().value().front().payload.view());
  ASSERT_EQ(note.size(), 1 + 3 + 37U);
  // Another id names another key, and such bytes cannot be told from those of an erased person.
  for (std::size_t i = 10; i < note.size(); ++i) {
    std::string changed = note;
    changed[i] = static_cast<char>(changed[i] ^ 1);
    ASSERT_THAT(Open(changed), StatusIs(StatusCode::kInvalidArgument)) << i;
  }
  EXPECT_THAT(Open("aAda"), StatusIs(StatusCode::kInvalidArgument));
  EXPECT_THAT(Commit(*store, {keys.Put("c", "weak")}), StatusIs(StatusCode::kInvalidArgument));
}

// Another implementation of AES-256-GCM has made these bytes, from the format's description.
TEST_F(EraseTest, TheKnownExampleOpens) {
  ASSERT_OK(Commit(*store, {keys.Put("a", "key-name" + std::string(32, 's'))}));
  const std::string head = std::string("\1") + "key-name" + "twelve bytes";
  EXPECT_EQ(Open("a" + head + *FromHex("5dacba8b4791c95cf4ed6cd480f52d8409e4e6")).value(), "Ada");
}

TEST_F(EraseTest, TheTableOfKeysIsMarkedAtOpenAndAfterARestore) {
  const auto marked = [&] {
    return FindPersonKeys(engine->key_value(), engine->journal().catalogue(), support::Soon())
        .value_or(std::set<StreamId>());
  };
  EXPECT_THAT(marked(), ElementsAre(keys.id()));
  ASSERT_OK(Note("a", {"Ada"}));
  Sql("delete from halo_kv where key = 'person-keys/6' and expires_at is null");
  RestoreTo(1000);
  EXPECT_TRUE(support::WaitFor([&] { return marked().contains(keys.id()); }, support::Soon()));
}

// Node.js has sealed these bytes as docs/reference/formats/sealed.md describes.
TEST_F(EraseTest, OpensTheStoredFormat) {
  ASSERT_OK(Commit(*store, {keys.Put("a", "key-id-10123456789abcdef0123456789abcdef")}));
  EXPECT_EQ(Open("a" + FromHex("016b65792d69642d316e6f6e63652d313233343536"
                               "7518d830b3d47b44ff5d0d4a27c6cf87e55231")
                           .value())
                .value(),
            "Ada");
}

}  // namespace
}  // namespace engine::inline libhalo
