// Sealed fields, and the erasure of one person.

#include "engine/backend/person_keys_mark.h"
#include "engine/base/bytes.h"
#include "tests/engine/store/fixture.h"

namespace engine::inline libhalo {
namespace {

class EraseTest : public LibraryTest {
 protected:
  EraseTest() { declared.push_back(keys); }

  // Each event is sealed for the person whom its key names.
  absl::Status Note(const std::string& person, const std::vector<std::string>& texts) const {
    const auto decide = [&](const Reader& state) -> Decision {
      Changes changes;
      for (const std::string& text : texts) {
        ASSIGN_OR_RETURN(const std::string sealed, keys.Seal(state, person, text, changes));
        changes.push_back(kNotes.Append(person + sealed));
      }
      return changes;
    };
    return store->Write(decide).status();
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

TEST_F(EraseTest, AProcessErasesAgainWhatARestoreBringsBack) {
  ASSERT_OK(Note("a", {"Ada"}));
  ASSERT_OK(Note("b", {"Ben"}));
  const std::string key = store->Read(keys, "a").value();
  Sql("create table backup as table halo_journal");
  ASSERT_OK(store->Erase(keys, "a"));
  Sql("lock halo_journal; create table restored (like halo_journal including all);"
      "insert into restored table backup; drop table halo_journal cascade;"
      "alter table restored rename to halo_journal;"
      "update halo_streams set floor = 0, floor_digest = 0, floor_rows = 0, floor_sum = 0");
  ASSERT_TRUE(support::WaitFor([&] { return !JournalHas(key); }, support::Soon()));
  EXPECT_THAT(Texts(), ElementsAre("erased", "Ben"));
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
