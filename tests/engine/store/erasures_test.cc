// The store purges an erased key, erases it again after a restore, and keeps all other keys.

#include <filesystem>
#include <fstream>

#include <absl/strings/str_format.h>

#include "engine/base/bytes.h"
#include "tests/engine/store/fixture.h"
#include "tests/support/private_directory.h"

namespace engine::inline libhalo {
namespace {

class ErasuresTest : public LibraryTest {
 protected:
  void SetUp() override { Reopen(); }

  // Closes the store first, so that it saves its snapshots.
  void Reopen() {
    store.reset();
    store = Store::Open(url, {keys, kNotes}, {.snapshot_dir = folder->path()}).value();
  }
  std::unique_ptr<Store> OpenOther() const { return Store::Open(url, {keys, kNotes}).value(); }

  void Add(Store& to, const std::vector<std::string>& persons) const {
    ASSERT_OK(to.Write([&](const Reader& state) -> Decision {
      for (const std::string& person : persons) {
        RETURN_IF_ERROR(keys.Seal(state, person, "").status());
      }
      return Changes{kNotes.Append("")};
    }));
  }
  std::vector<std::string> Persons() const {
    std::vector<std::string> persons;
    for (const char* person : {"a", "b", "c"}) {
      if (!store->Read(keys, person).value().empty()) {
        persons.emplace_back(person);
      }
    }
    return persons;
  }
  bool ComesToHave(const std::vector<std::string>& persons) const {
    return support::WaitFor([&] { return Persons() == persons; }, support::Soon());
  }
  bool JournalLoses(const std::string& key) const { return JournalAtLoses(url, key); }
  static bool JournalAtLoses(const std::string& where, const std::string& key) {
    const std::string count =
        "select count(*) from halo_journal where position('\\x" + ToHex(key) + "' in record) > 0";
    return support::WaitFor([&] { return support::SqlValue(where, count).value() == "0"; },
                            support::Soon(), std::chrono::milliseconds(50));
  }

  void BackUp(const std::string& name) const {
    Sql(
        absl::StrFormat("create table %1$s as table halo_journal;"
                        "create table %1$s_streams as table halo_streams",
                        name));
  }
  void Restore(const std::string& name) const {
    Sql(absl::StrFormat(
        "lock halo_journal; create table restored (like halo_journal including all);"
        "insert into restored table %1$s; drop table halo_journal cascade;"
        "alter table restored rename to halo_journal; delete from halo_durable;"
        "delete from halo_calls; update halo_streams s set (floor, floor_digest, floor_rows,"
        " floor_sum) = (b.floor, b.floor_digest, b.floor_rows, b.floor_sum)"
        " from %1$s_streams b where b.stream_id = s.stream_id",
        name));
  }

  std::map<std::string, std::string> Files() const {
    std::map<std::string, std::string> files;
    for (const auto& entry : std::filesystem::directory_iterator(folder->path())) {
      std::ifstream file(entry.path());
      files[entry.path().filename()].assign(std::istreambuf_iterator<char>(file), {});
    }
    return files;
  }

  const PersonKeys keys{6, "person-keys"};
  const std::unique_ptr<support::PrivateDirectory> folder =
      support::PrivateDirectory::Make().value();
};

TEST_F(ErasuresTest, TheStorePurgesTheKeyThatADecisionHasErased) {
  Add(*store, {"a", "b"});
  const std::string key = store->Read(keys, "a").value();
  ASSERT_OK(Commit(*store, {keys.Erase("a"), kNotes.Append("a has left")}));
  store.reset();
  store = OpenOther();
  EXPECT_TRUE(JournalLoses(key));
  EXPECT_THAT(Persons(), ElementsAre("b"));
}

TEST_F(ErasuresTest, AProcessThatOnlySawAnErasureRepeatsIt) {
  Add(*store, {"a", "b"});
  const std::string key = store->Read(keys, "a").value();
  BackUp("backup");
  ASSERT_OK(Commit(*OpenOther(), {keys.Erase("a")}));
  ASSERT_THAT(Persons(), ElementsAre("b"));
  Restore("backup");
  EXPECT_TRUE(JournalLoses(key));
  EXPECT_THAT(Persons(), ElementsAre("b"));
}

// A recovery to a point in time begins a new timeline, as a promotion does.
TEST_F(ErasuresTest, AnErasureIsRepeatedAfterABaseBackupIsPutBack) {
  support::ExpectErrorLogs();
  const auto server = support::PostgresCluster::Start({.settings = {{"fsync", "off"}}}).value();
  for (const bool has_new_timeline : {false, true}) {
    SCOPED_TRACE(has_new_timeline);
    const std::string shop = server->CreateDatabase(has_new_timeline ? "new" : "same").value();
    store = Store::Open(shop, {keys, kNotes}).value();
    Add(*store, {"a", "b"});
    const std::string key = store->Read(keys, "a").value();
    ASSERT_OK_AND_ASSIGN(const auto backup, support::PostgresCluster::Restore(*server));
    ASSERT_OK(Commit(*store, {keys.Erase("a")}));
    if (has_new_timeline) {
      ASSERT_OK(backup->Demote());
      ASSERT_OK(backup->Promote());
    }
    ASSERT_OK(server->Stop(support::StopMode::kFast));
    ASSERT_OK(server->TakeDataOf(*backup));
    ASSERT_OK(server->StartAgain());
    EXPECT_TRUE(JournalAtLoses(shop, key));
    EXPECT_THAT(Persons(), ElementsAre("b"));
    store.reset();
  }
}

TEST_F(ErasuresTest, ARestartedProcessNeverShowsTheKeyAndNamesTheLoss) {
  Add(*store, {"a", "b"});
  BackUp("backup");
  ASSERT_OK(Commit(*store, {keys.Erase("a"), kNotes.Append("")}));
  store.reset();
  Restore("backup");
  Reopen();
  EXPECT_THAT(Persons(), ElementsAre("b"));
  ASSERT_EQ(store->Health().lost_writes.size(), 1U);
  EXPECT_THAT(store->Health().lost_writes[0].streams,
              testing::UnorderedElementsAre("notes", "person-keys"));
  EXPECT_EQ(store->Health().history.state, HistoryState::kUnknown);

  ASSERT_OK(store->ConfirmRestore());
  EXPECT_EQ(store->Health().history.state, HistoryState::kWhole);
  Reopen();
  EXPECT_EQ(store->Health().history.state, HistoryState::kWhole);
  EXPECT_THAT(store->Health().lost_writes, testing::IsEmpty());
}

// The second process knows the loss only from the store, and the second restore takes that back.
TEST_F(ErasuresTest, ALossStaysKnownThroughASecondRestore) {
  Add(*store, {"a"});
  BackUp("backup");
  Add(*store, {"b"});
  Restore("backup");
  const auto has_recorded_loss = [this] {
    return support::SqlValue(url, "select count(*) from halo_kv where key = 'recovery/lost-until'")
               .value() == "1";
  };
  const auto binds_others = [this] {
    return OpenOther()->Health().history.state == HistoryState::kKnownLoss;
  };
  ASSERT_TRUE(support::WaitFor(binds_others, support::Soon()));
  store.reset();
  store = OpenOther();
  Sql("delete from halo_kv where key = 'recovery/lost-until'");
  Restore("backup");
  EXPECT_TRUE(support::WaitFor(has_recorded_loss, support::Soon()));
  EXPECT_EQ(store->Health().history.state, HistoryState::kKnownLoss);
}

// The history that has erased `a` never had `c`, nor the second key of `a`.
TEST_F(ErasuresTest, AnOlderSnapshotCostsNoNewerPersonHerKey) {
  Add(*store, {"a", "b"});
  BackUp("backup");
  ASSERT_OK(Commit(*store, {keys.Erase("a")}));
  for (int i = 0; i < 5; ++i) {
    Add(*store, {"filler" + std::to_string(i)});
  }
  store.reset();
  Restore("backup");
  {
    const auto other = OpenOther();
    Add(*other, {"c"});
    ASSERT_OK(Commit(*other, {keys.Erase("a")}));
    Add(*other, {"a"});
  }
  Reopen();
  EXPECT_THAT(Persons(), ElementsAre("a", "b", "c"));
}

TEST_F(ErasuresTest, AnErasureOutlivesADetourThroughAnOlderBackup) {
  Add(*store, {"b"});
  BackUp("older");
  Add(*store, {"a"});
  BackUp("newer");
  ASSERT_OK(Commit(*store, {keys.Erase("a")}));
  Add(*store, {"c"});
  Restore("older");
  ASSERT_TRUE(ComesToHave({"b"}));
  ASSERT_OK(store->Erase(keys, "nobody"));
  store.reset();
  Restore("newer");
  Reopen();
  EXPECT_THAT(Persons(), ElementsAre("b"));
}

TEST_F(ErasuresTest, NoSnapshotHasAKeySoAnErasureReplacesNone) {
  Add(*store, {"a", "b"});
  const std::string secret = store->Read(keys, "b").value().substr(8);
  store.reset();
  const auto before = Files();
  ASSERT_FALSE(before.empty());
  Reopen();
  ASSERT_OK(store->Erase(keys, "a"));
  const auto after = Files();
  for (const auto& [name, bytes] : before) {
    EXPECT_TRUE(after.contains(name) && after.at(name) == bytes) << name;
  }
  for (const auto& [name, bytes] : after) {
    EXPECT_EQ(bytes.find(secret), std::string::npos) << name;
  }
}

TEST_F(ErasuresTest, AListAndTheCallsThatWaitShareTheirPurges) {
  std::vector<std::string> persons(2500);
  std::ranges::generate(persons, [i = 0]() mutable { return std::to_string(i++); });
  Add(*store, persons);
  Add(*store, {"a"});
  const auto other = OpenOther();
  Answers answers;
  constexpr int kSingle = 300;
  for (int i = 0; i < kSingle; ++i) {
    store->EraseAsync(keys, persons[i], {}, answers.NewCallback());
  }
  store->EraseAsync(keys, "", {}, answers.NewCallback());
  ASSERT_OK(store->Erase(keys, std::vector(persons.begin() + kSingle, persons.end())));
  ASSERT_TRUE(answers.WaitForAll());
  EXPECT_EQ(answers.Count(StatusCode::kOk), kSingle);
  EXPECT_EQ(answers.Count(StatusCode::kInvalidArgument), 1);
  ASSERT_OK(other->Read([&](const Reader& state) {
    EXPECT_EQ(state.CountPrefix(keys, ""), 1U);
    const std::uint64_t paddings = Raw(state.End(keys).position()) - 2 * persons.size() - 1;
    EXPECT_LT(paddings, 100U) << "a purge has two";
  }));
}

TEST_F(LibraryTest, ACallThatWaitsForAThreadEndsAtItsTimeout) {
  Answers purges;
  Answers history;
  engine->holds_writes = true;
  for (int i = 0; i < 8; ++i) {
    store->PurgeAsync(kLimits, {}, purges.NewCallback());
  }
  store->HistoryAsync(kAccounts, "a", {.timeout = std::chrono::milliseconds(50)},
                      history.NewCallback());
  EXPECT_TRUE(history.WaitForAll());
  EXPECT_EQ(history.Count(StatusCode::kDeadlineExceeded), 1);
  EXPECT_EQ(purges.Count(StatusCode::kOk), 0);
  engine->holds_writes = false;
  EXPECT_TRUE(purges.WaitForAll());
}

}  // namespace
}  // namespace engine::inline libhalo
