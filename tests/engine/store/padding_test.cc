// What Purge and the retention leave of a removed key, in every place that the store writes to.

#include "engine/store/padding.h"

#include <filesystem>
#include <fstream>

#include "engine/base/bytes.h"
#include "engine/past.h"
#include "engine/store/internals.h"
#include "tests/engine/store/fixture.h"
#include "tests/support/private_directory.h"

namespace engine::inline libhalo {
namespace {

using testing::IsEmpty;

StateTable<std::string> People(Duration retention) {
  const auto load = [](std::string_view bytes) { return std::string(bytes); };
  return {1,
          "people",
          [load](const Record& record) { return load(record.payload.view()); },
          retention,
          {.save = [](const std::string& text) { return text; }, .load = load}};
}

class PurgeTest : public LibraryTest {
 protected:
  void SetUp() override {}

  std::unique_ptr<Store> Open(const std::string& where, const std::string& cache) const {
    return Store::Open(where, {people}, {.snapshot_dir = directory->path() + "/" + cache}).value();
  }

  // The rows are many and long, so that SQLite moves them between its pages.
  void Fill(Store& into) const {
    for (int i = 0; i < 40; ++i) {
      const std::string number = std::to_string(i);
      ASSERT_OK(Commit(into, {people.Put("stays" + number, std::string(300, 'x')),
                              people.Put("secret-key", "secret-value" + number)}));
    }
  }

  std::vector<std::string> FilesWithASecret() const {
    std::vector<std::string> paths;
    for (const auto& entry : std::filesystem::recursive_directory_iterator(directory->path())) {
      std::stringstream bytes;
      if (entry.is_regular_file()) {
        bytes << std::ifstream(entry.path()).rdbuf();
      }
      if (bytes.view().find("secret-") != std::string::npos) {
        paths.push_back(entry.path());
      }
    }
    return paths;
  }

  std::string RowsWith(const std::string& text) const {
    return support::SqlValue(url, "select count(*) from halo_journal where position('" + text +
                                      "' in key || record) > 0")
        .value();
  }

  const StateTable<std::string> people = People(Duration::zero());
  const std::unique_ptr<support::PrivateDirectory> directory =
      support::PrivateDirectory::Make().value();
};

TEST_F(PurgeTest, NoFileOfADirectoryHasTheKeyOrAValueAfterwards) {
  const std::string data = directory->path() + "/data";
  Fill(*Open(data, "cache"));
  store = Open(data, "cache");
  ASSERT_OK(Commit(*store, {people.Remove("secret-key")}));
  ASSERT_GE(FilesWithASecret().size(), 2U);
  ASSERT_OK(store->Purge(people));
  EXPECT_THAT(FilesWithASecret(), IsEmpty());
  store.reset();
  EXPECT_THAT(FilesWithASecret(), IsEmpty());
  EXPECT_EQ(Open(data, "other")->Read(people, "stays7").value().size(), 300U);
}

TEST_F(PurgeTest, NoDumpAndNoSnapshotOfAnyProcessHasThemAfterwards) {
  Fill(*Open(url, "peer"));
  const auto peer = Open(url, "peer");
  store = Open(url, "own");
  ASSERT_OK(Commit(*store, {people.Remove("secret-key")}, {.audit = {{"admin", "erase"}}}));
  ASSERT_THAT(FilesWithASecret(), testing::Not(IsEmpty()));
  ASSERT_OK(store->Purge(people));
  const auto dump =
      support::RunProcess({.argv = {"pg_dump", url}}, Deadline::Infinite()).value().out;
  EXPECT_THAT(dump, HasSubstr(ToHex("stays7")));
  EXPECT_THAT(dump, testing::Not(HasSubstr(ToHex("secret-"))));
  EXPECT_TRUE(support::WaitFor([&] { return FilesWithASecret().empty(); },
                               Deadline::After(std::chrono::seconds(15))));
  ASSERT_OK(Commit(*peer, {people.Put("secret-key", "back")}));
  EXPECT_EQ(store->History(people, "secret-key").value().size(), 1U);
}

TEST_F(PurgeTest, AProcessThatMissedThePurgeRemovesItsOlderSnapshotsWhenItRunsAgain) {
  Fill(*Open(url, "absent"));
  store = Store::Open(url, {people}).value();
  ASSERT_OK(Commit(*store, {people.Remove("secret-key")}));
  ASSERT_OK(store->Purge(people));
  ASSERT_OK(Commit(*store, Changes(3, people.Put("later", ""))));
  const Position end = RuntimeOf(*store).main().Last()->Find(people.id())->position;
  ASSERT_OK(Compactor(RuntimeOf(*store).journal(), {})
                .RaiseTo(people.id(), Position{Raw(end) - 1}, std::chrono::minutes(1)));
  const auto back = Open(url, "absent");
  EXPECT_TRUE(support::WaitFor([&] { return FilesWithASecret().empty(); }, support::Soon()));
}

TEST_F(PurgeTest, ItKeepsAKeyThatLooksLikePaddingAndRefusesEvents) {
  store = Store::Open(":memory:", {people, kNotes}).value();
  ASSERT_OK(store->Purge(people));
  const std::string key = store->Subscribe(people).Next().value().at(0).key;
  ASSERT_OK(Commit(*store, {people.Put(key, "mine")}));
  ASSERT_OK(store->Purge(people));
  EXPECT_EQ(store->Read(people, key).value(), "mine");
  EXPECT_THAT(store->Subscribe(people).Next().status(), StatusIs(StatusCode::kOutOfRange));
  EXPECT_THAT(store->Purge(kNotes), StatusIs(StatusCode::kInvalidArgument));
}

// The test ages the rows by the time that it gives to each run.
class PaddingTest : public PurgeTest {
 protected:
  void SetUp() override {
    const auto open = [this](const Catalogue& catalogue) {
      EXPECT_OK(postgres::Migrate(WithUrl()));
      engine = std::make_shared<InterceptedEngine>(postgres::Open(catalogue, WithUrl()).value());
      return std::shared_ptr<Engine>(engine);
    };
    store = StoreInternals::Open(open, {brief}).value();
    RuntimeOf(*store).StopMaintenance();
    core.emplace(engine, Declarations::Make({brief}, {}).value(), StoreOptions());
    RuntimeSetup setup = core->MakeSetup();
    ASSERT_OK(core->Start(std::move(setup)));
  }

  Timestamp Write(const Change& change) const {
    EXPECT_OK(Commit(*store, {change}));
    return RuntimeOf(*store).main().Last()->at;
  }
  // The rows up to `old` are past the retention.
  void Compact(Timestamp old) {
    const Timestamp now{old.micros + 1};
    ASSERT_OK(Compactor(engine->journal(), {.retentions = retentions})
                  .RunAsOf(now, [] { return true; }, std::chrono::minutes(1)));
    ASSERT_OK(FinishCompaction(*core, now, retentions));
  }

  static constexpr Duration kRetention = std::chrono::microseconds(1);
  const StateTable<std::string> brief = People(kRetention);
  const Retentions retentions = {{brief.id(), kRetention}};
  std::optional<StoreCore> core;
};

TEST_F(PaddingTest, RetentionRemovesWhatTheLastRecordReplacedOrRemoved) {
  Write(brief.Put("a", "first"));
  Compact(Write(brief.Put("a", "second")));
  EXPECT_EQ(RowsWith("first"), "0");
  EXPECT_EQ(store->Read(brief, "a").value(), "second");
  Write(brief.Put("secret-key", "secret-value"));
  Compact(Write(brief.Remove("secret-key")));
  EXPECT_EQ(RowsWith("secret-"), "0");
  const std::string rows = RowsWith("");
  const Position end = RuntimeOf(*store).journal().Tails(support::Soon())->front().position;
  Compact(SystemClock().Now());
  EXPECT_EQ(RowsWith(""), rows);
  EXPECT_EQ(RuntimeOf(*store).journal().Tails(support::Soon())->front().position, end);
}

TEST_F(PaddingTest, ItTakesNoPastThatIsWithinTheRetention) {
  Write(brief.Put("a", "first"));
  const Timestamp last = Write(brief.Put("a", "second"));
  Compact(last);
  ASSERT_EQ(RowsWith("first"), "0");
  const PastStore past = PastStore::Open(*store, last).value();
  EXPECT_EQ(past.Read(brief, "a").value(), "second");
  EXPECT_EQ(past.time(), last);
  EXPECT_THAT(PastStore::Open(*store, Timestamp{last.micros - 1})->Read(brief, "a").status(),
              StatusIs(StatusCode::kOutOfRange));
}

TEST_F(PaddingTest, ARemovedKeyDoesNotWaitForALaterRecordToAge) {
  const Timestamp put = Write(brief.Put("secret-key", "secret-value"));
  const Timestamp removed = Write(brief.Remove("secret-key"));
  Compact({put.micros - 1});
  EXPECT_EQ(RowsWith("secret-"), "2");
  Write(brief.Put("a", "young"));
  Write(brief.Put("a", "younger"));
  Compact(removed);
  EXPECT_EQ(RowsWith("secret-"), "0");
  EXPECT_EQ(store->History(brief, "a").value().size(), 2U);
}

TEST_F(PaddingTest, AWriteThatComesBeforeThePaddingKeepsItsHistory) {
  Write(brief.Put("a", "first"));
  const Timestamp old = Write(brief.Put("a", "second"));
  ASSERT_OK(
      Compactor(engine->journal(), {}).RaiseTo(brief.id(), Position{1}, std::chrono::hours(1)));
  engine->after_rows.Set([this] { Write(brief.Put("a", "third")); });
  ASSERT_OK(FinishCompaction(*core, {old.micros + 1}, retentions));
  EXPECT_EQ(RowsWith("first"), "0");
  EXPECT_EQ(RowsWith("second"), "1");
}

}  // namespace
}  // namespace engine::inline libhalo
