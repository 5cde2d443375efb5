// The metadata of writes.

#include "engine/importer.h"
#include "engine/testing.h"
#include "tests/engine/store/fixture.h"
#include "tests/support/seeded_random.h"

namespace engine::inline libhalo {
namespace {

using testing::Pair;

class MetadataTest : public LibraryTest {
 protected:
  MetadataTest() { declared.push_back(Store::MetadataLog()); }

  std::string Rows() const {
    return support::SqlValue(url, "select count(*) from halo_journal where stream_id = 1000004")
        .value();
  }
};

TEST(MetadataLogTest, SetAddsOrReplacesAndLeavesCopiesAlone) {
  Metadata metadata;
  metadata.Set("actor", "ann");
  const Metadata copy = metadata;
  metadata.Set("for", metadata.Get("actor"));
  metadata.Set("actor", "bob");
  EXPECT_THAT(metadata.all(), ElementsAre(Pair("actor", "bob"), Pair("for", "ann")));
  EXPECT_THAT(copy.all(), ElementsAre(Pair("actor", "ann")));
}

TEST(MetadataLogTest, EachRecordHasThatOfItsWriteHoweverTheWritesAreSpread) {
  support::SeededRandom random;
  test::Fixture fixture({kAccounts, kNotes, Store::MetadataLog()});
  Store& store = fixture.store();
  std::uint64_t one_in = 1;
  for (int i = 0; i < 3000; ++i) {
    one_in = i % 300 == 0 ? 1 + random.Below(3) * 4 : one_in;
    // A write with metadata has its number there, and any other has a negative number.
    const bool has_some = random.Below(one_in) == 0;
    const std::string number = std::to_string(has_some ? i : -i - 1);
    ASSERT_OK(Commit(
        store,
        {kAccounts.Append(random.Below(150) == 0 ? "rare" : "busy", number), kNotes.Append(number)},
        {.metadata = has_some ? Metadata{{"number", number}} : Metadata()}));
  }
  const auto expect_own = [](const std::vector<Record>& records) {
    for (const Record& record : records) {
      ASSERT_EQ(record.metadata.Get("number"), NumberIn(record) < 0 ? "" : record.payload.view());
    }
  };
  expect_own(store.History(kAccounts, "rare").value());
  expect_own(store.History(kAccounts, "busy", {.descending = true}).value());
  MergedSubscription both = store.Subscribe({kAccounts, kNotes});
  for (std::size_t count = 0; count < 6000;) {
    ASSERT_OK_AND_ASSIGN(const std::vector<Record> page, both.Next());
    expect_own(page);
    count += page.size();
  }
}

TEST_F(MetadataTest, ItIsStoredOnceAndOnlyWithRecords) {
  const WriteOptions by_ann = {.metadata = {{"actor", "änn = admin"}}};
  ASSERT_OK(Commit(*store, {kAccounts.Append("a", "1")}));
  ASSERT_OK(Commit(*store, {kLimits.Remove("missing")}, by_ann));
  EXPECT_EQ(Rows(), "0");
  ASSERT_OK(Commit(*store, {kAccounts.Append("a", "2"), kLimits.Put("a", "3")}, by_ann));
  EXPECT_EQ(Rows(), "1");
  EXPECT_THAT(store->History(kLimits, "a").value().at(0).metadata.all(),
              ElementsAre(Pair("actor", "änn = admin")));
  EXPECT_EQ(OpenPeer()->History(kLimits, "a").value().at(0).metadata.Get("actor"), "");
}

TEST_F(MetadataTest, AReactionCarriesItOnAndNamesItsCause) {
  ASSERT_OK(Commit(*store, {kAccounts.Append("a", "1")}));
  ASSERT_OK(Commit(*store, {kAccounts.Append("a", "2")}, {.metadata = {{"request", "r-2"}}}));
  ASSERT_OK(Commit(*store, {kAccounts.Append("a", "3")}, {.metadata = {{"request", "r-3"}}}));
  const auto note = [](const Reader&, const Record& event) {
    return Changes{kNotes.Append(std::string(event.payload.view()))};
  };
  const auto job = store->SubscribeAsLeader("note", kAccounts, note).value();
  std::vector<Record> notes;
  ASSERT_TRUE(support::WaitFor(
      [&] { return (notes = store->Subscribe(kNotes).Next().value()).size() == 3; },
      support::Soon()));
  EXPECT_THAT(notes[0].metadata.all(), testing::IsEmpty());
  EXPECT_THAT(notes[1].metadata.all(),
              ElementsAre(Pair("cause", "accounts/2"), Pair("request", "r-2")));
  EXPECT_THAT(notes[2].metadata.all(),
              ElementsAre(Pair("cause", "accounts/3"), Pair("request", "r-3")));
}

TEST_F(MetadataTest, AJobsOwnNamesComeBeforeThoseOfTheEvent) {
  Metadata::Values full = {{"actor", "ann"}};
  for (int i = 1; i < 16; ++i) {
    full["name-" + std::to_string(i)] = "";
  }
  ASSERT_OK(Commit(*store, {kAccounts.Append("a", "1")}));
  ASSERT_OK(Commit(*store, {kAccounts.Append("a", "2")}, {.metadata = Metadata(full)}));
  const auto note = [](const Reader&, const Record&) { return Changes{kNotes.Append("1")}; };
  const JobOptions by_job = {.metadata = {{"actor", "job"}, {"zone", "z"}}};
  const auto job = store->SubscribeAsLeader("note", kAccounts, note, by_job).value();
  std::vector<Record> notes;
  ASSERT_TRUE(support::WaitFor(
      [&] { return (notes = store->Subscribe(kNotes).Next().value()).size() == 2; },
      support::Soon()));
  EXPECT_THAT(notes[0].metadata.all(),
              ElementsAre(Pair("actor", "job"), Pair("cause", "accounts/1"), Pair("zone", "z")));
  EXPECT_THAT(notes[1].metadata.all(),
              testing::AllOf(testing::SizeIs(17), testing::IsSupersetOf({Pair("actor", "job")})));
  const auto send = [](const Record&, Term&) { return absl::OkStatus(); };
  EXPECT_THAT(store->RunOutbox("send", kAccounts, send, by_job).status(),
              StatusIs(StatusCode::kInvalidArgument, HasSubstr("takes no metadata")));
}

TEST_F(MetadataTest, RefusesWhatItCannotStore) {
  Metadata::Values many;
  for (int i = 0; i < 17; ++i) {
    many[std::to_string(i)] = "";
  }
  for (const Metadata& faulty :
       {Metadata{{"Actor", "a"}}, Metadata{{"", "a"}}, Metadata{{"a", "two\nlines"}},
        Metadata{{"a", "\xff"}}, Metadata{{"a", std::string(513, 'x')}}, Metadata(many)}) {
    EXPECT_THAT(Commit(*store, {kNotes.Append("1")}, {.metadata = faulty}),
                StatusIs(StatusCode::kInvalidArgument));
  }
  EXPECT_THAT(Commit(*OpenPeer(), {kNotes.Append("1")}, {.metadata = {{"a", "b"}}}),
              StatusIs(StatusCode::kInvalidArgument, HasSubstr("MetadataLog")));
  EXPECT_THAT(store->Subscribe(kNotes).Next().value(), testing::IsEmpty());
}

TEST_F(MetadataTest, AnEditedRowIsReported) {
  ASSERT_OK(Commit(*store, {kAccounts.Append("a", "1")}, {.metadata = {{"actor", "ann"}}}));
  Sql("update halo_journal set record = e'actor=ben\\n' where stream_id = 1000004");
  EXPECT_THAT(store->History(kAccounts, "a", {.timeout = std::chrono::seconds(3)}),
              StatusIs(StatusCode::kDataLoss));
}

TEST_F(MetadataTest, ItKeepsNoWriteFromBeingPlaced) {
  const EventLog events(7, "events");
  const auto open = [&] {
    return Store::Open(url, {kNotes, events, Store::MetadataLog()}).value();
  };
  const std::unique_ptr<Store> stores[] = {open(), open()};
  for (int i = 0; i < 40; ++i) {
    ASSERT_OK(Commit(*stores[i % 2], {events.Append(std::to_string(i))},
                     {.metadata = {{"number", std::to_string(i)}}}));
  }
  const std::vector<Record> records = stores[0]->Subscribe(events).Next().value();
  EXPECT_TRUE(std::ranges::any_of(
      records, [](const Record& record) { return (record.flags & kPlaced) != 0; }));
  for (const Record& record : records) {
    EXPECT_EQ(record.metadata.Get("number"), record.payload.view());
  }
}

TEST_F(MetadataTest, AnImportKeepsIt) {
  const std::string where = NewDatabase();
  ASSERT_OK_AND_ASSIGN(const auto importer, Importer::Open(where, declared));
  ASSERT_OK(importer->Add({kAccounts.Append("a", "1")}, Timestamp{1}, {{"actor", "ann"}}));
  ASSERT_OK(importer->Commit());
  EXPECT_EQ(Store::Open(where, declared)
                .value()
                ->History(kAccounts, "a")
                .value()
                .at(0)
                .metadata.Get("actor"),
            "ann");
}

}  // namespace
}  // namespace engine::inline libhalo
