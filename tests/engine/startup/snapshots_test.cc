// These tests check which files of its snapshot_dir a program on the library loads and removes.

#include "engine/startup/snapshots.h"

#include <filesystem>
#include <fstream>

#include <link.h>

#include "engine/base/build_id.h"
#include "engine/read_models.h"
#include "tests/engine/tables/read_models.h"
#include "tests/support/another_build.h"
#include "tests/support/exposition.h"
#include "tests/support/private_directory.h"
#include "tests/support/process.h"

namespace engine::inline libhalo {
namespace {

struct Funds {
  int balance = 0;
  int held = 0;
  friend bool operator==(const Funds&, const Funds&) = default;
};

struct Incomparable {
  int number = 0;
};

template <class State>
StateCodec<State> CodecOfNothing() {
  return {.save = [](const State&) { return ""; },
          .load = [](std::string_view) { return State(); }};
}

template <class State>
EventTable<State> TableOf(StateCodec<State> codec = CodecOfNothing<State>()) {
  return {1, "accounts", [](State state, const Record&) { return state; }, std::move(codec)};
}

class LibrarySnapshotTest : public LibraryTest {
 protected:
  void SetUp() override {}

  absl::StatusOr<std::unique_ptr<Store>> Open(std::vector<Stream> streams,
                                              const std::string& cache = "cache") const {
    return Store::Open(url, std::move(streams), {.snapshot_dir = directory->path() + "/" + cache});
  }

  static EventTable<int> Accounts(int factor, StateCodec<int> codec = CodecOfNumbers()) {
    return {1, "accounts",
            [factor](int sum, const Record& event) { return sum + factor * NumberIn(event); },
            std::move(codec)};
  }

  static DerivedTable<int> Sums(int factor, StateCodec<int> codec = CodecOfNumbers()) {
    return {kNotes, "sums", ParityOfEvent,
            [factor](int sum, const Record& event) { return sum + factor * NumberIn(event); },
            std::move(codec)};
  }

  // Each of these two runs a process that adds 1, and returns the sum.
  int AddTo(const EventTable<int>& accounts) const {
    const auto opened = Open({accounts}).value();
    EXPECT_OK(Commit(*opened, {accounts.Append("a", "1")}));
    return opened->Read(accounts, "a").value();
  }
  int AddTo(const DerivedTable<int>& sums) const {
    const auto opened = Open({kNotes, sums}).value();
    EXPECT_OK(Commit(*opened, {kNotes.Append("1")}));
    return opened->Read(sums, "odd").value();
  }

  int CountFiles(const std::string& prefix, const std::string& cache = "cache") const {
    int count = 0;
    for (const auto& file : std::filesystem::directory_iterator(directory->path() + "/" + cache)) {
      count += file.path().filename().string().starts_with(prefix) ? 1 : 0;
    }
    return count;
  }

  int CountFilesWith(const std::string& text, const std::string& cache = "cache") const {
    int count = 0;
    for (const auto& file : std::filesystem::directory_iterator(directory->path() + "/" + cache)) {
      std::stringstream bytes;
      bytes << std::ifstream(file.path()).rdbuf();
      count += bytes.view().find(text) == std::string::npos ? 0 : 1;
    }
    return count;
  }

  void RemoveFiles(const std::string& prefix) const {
    for (const auto& file : std::filesystem::directory_iterator(directory->path() + "/cache")) {
      if (file.path().filename().string().starts_with(prefix)) {
        std::filesystem::remove(file);
      }
    }
  }

  static auto Failing(const Store& asked) {
    return support::Exposition::Parse(asked.Metrics()).value().Value("halo_snapshot_failing");
  }

  const std::unique_ptr<support::PrivateDirectory> directory =
      support::PrivateDirectory::Make().value();
  const StateTable<int> limits{2, "limits", NumberIn, Duration::zero(), CodecOfNumbers()};
};

TEST_F(LibrarySnapshotTest, StatesBelongToTheBuildThatSavedThem) {
  EXPECT_EQ(AddTo(Accounts(1)), 1);
  EXPECT_EQ(AddTo(Accounts(10)), 11) << "the same build takes the snapshot";
  const support::AnotherBuild next;
  EXPECT_EQ(AddTo(Accounts(100)), 300);
  EXPECT_EQ(AddTo(Accounts(1)), 301);
}

TEST_F(LibrarySnapshotTest, StatesOfADerivedTableBelongToTheBuildThatSavedThem) {
  EXPECT_EQ(AddTo(Sums(1)), 1);
  const support::AnotherBuild next;
  EXPECT_EQ(AddTo(Sums(100)), 200);
  EXPECT_THAT(support::LogLines(), testing::Each(testing::Not(HasSubstr("refused a snapshot"))));
}

TEST_F(LibrarySnapshotTest, BuildsThatOptInShareTheStatesOfOneVersion) {
  StateCodec<int> shared = CodecOfNumbers();
  shared.reuse_across_builds = true;
  EXPECT_EQ(AddTo(Accounts(1)), 1);
  EXPECT_EQ(AddTo(Accounts(10, shared)), 20) << "nobody has vouched for the former version";
  const support::AnotherBuild next;
  EXPECT_EQ(AddTo(Accounts(10, shared)), 30);
  EXPECT_THAT(support::LogLines(), testing::Contains(HasSubstr("folded a sample")));
  shared.version = 2;
  EXPECT_EQ(AddTo(Accounts(100, shared)), 400);
}

TEST_F(LibrarySnapshotTest, AnotherBuildReplaysOnlyTheStreamsThatDoNotOptIn) {
  StateCodec<int> shared = CodecOfNumbers();
  shared.reuse_across_builds = true;
  const EventTable<int> before = Accounts(1);
  ASSERT_OK(Commit(*Open({before, kNotes, Sums(1, shared)}).value(),
                   {before.Append("a", "1"), kNotes.Append("1")}));
  const support::AnotherBuild next;
  const EventTable<int> accounts = Accounts(100);
  const DerivedTable<int> sums = Sums(100, shared);
  const auto opened = Open({accounts, kNotes, sums}).value();
  EXPECT_EQ(opened->Read(accounts, "a").value(), 100);
  EXPECT_EQ(opened->Read(sums, "odd").value(), 1);
}

TEST_F(LibrarySnapshotTest, OnlyABuildThatOptsInLoadsTheStatesOfAReleasedSnapshot) {
  const std::string archive = HALO_SOURCE_ROOT "/tests/released/f6139a6/library.tar.gz";
  for (const bool opts_in : {true, false}) {
    const auto copy = support::PrivateDirectory::Make().value();
    const support::ProcessOptions tar = {
        .argv = {"tar", "--no-same-owner", "-xf", archive, "-C", copy->path()}};
    ASSERT_EQ(support::RunProcess(tar, support::Soon()).value().err, "");
    // Only a loaded state is 1, and the sample takes it for a folded one.
    const StateCodec<int> codec = {.save = [](int) { return ""; },
                                   .load = [](std::string_view) { return 1; },
                                   .equal = [](int, int) { return true; },
                                   .reuse_across_builds = opts_in};
    const auto keep = [](int state, const Record&) { return state; };
    const auto zero = [](const Record&) { return 0; };
    const EventTable<int> accounts(1, "accounts", keep, codec);
    const auto shop =
        Store::Open(copy->path() + "/library/files/data",
                    {accounts, EventTable<int>(2, "tills", keep, codec), EventLog(3, "refunds"),
                     StateTable<int>(4, "customers", zero, Duration::zero(), codec),
                     StateTable<int>(5, "sessions", zero, Duration::zero(), codec)},
                    {.snapshot_dir = copy->path() + "/library/files/snapshots"})
            .value();
    EXPECT_EQ(shop->Read(accounts, "ada").value(), opts_in ? 1 : 0);
  }
}

TEST_F(LibrarySnapshotTest, AFileCountsByItsBuildIdOrElseByItsBytes) {
  std::stringstream original;
  {
    const support::AnotherBuild loaded;
    link_map* library = nullptr;
    ASSERT_EQ(dlinfo(loaded.handle(), RTLD_DI_LINKMAP, static_cast<void*>(&library)), 0);
    original << std::ifstream(library->l_name).rdbuf();
  }
  const std::string path = directory->path() + "/library.so";
  const auto id_with = [&path](const std::string& bytes, bool is_removed = false) {
    std::ofstream(path) << bytes;
    const support::AnotherBuild loaded(path);
    if (is_removed) {
      std::filesystem::remove(path);
    }
    return BuildId();
  };
  std::string bytes = original.str();
  EXPECT_EQ(id_with(bytes), id_with(bytes + "x"));
  bytes.at(bytes.find(std::string("\3\0\0\0GNU\0", 8))) = 99;  // No note has this type.
  EXPECT_EQ(id_with(bytes), id_with(bytes));
  EXPECT_NE(id_with(bytes), id_with(bytes + "x"));
  EXPECT_NE(id_with(bytes, true), id_with(bytes, true));
}

TEST_F(LibrarySnapshotTest, AddingOrChangingADerivedTableNeedsOnlyARestart) {
  const auto run_without = [&] {
    const DerivedTable<int> other(kNotes, "other", ParityOfEvent, AddNumber, CodecOfNumbers());
    AddTo(other);
  };
  run_without();
  EXPECT_EQ(AddTo(Sums(1)), 2);
  EXPECT_EQ(AddTo(Sums(10)), 12) << "the same version takes the snapshot";
  EXPECT_EQ(AddTo(Sums(10, CodecOfNumbers(2))), 40);
  run_without();
  EXPECT_EQ(AddTo(Sums(10, CodecOfNumbers(2))), 60);
}

TEST_F(LibrarySnapshotTest, AStateIsSavedOnlyIfItLoadsAsAnEqualOne) {
  const EventTable<Funds> accounts(
      1, "accounts",
      [](Funds funds, const Record& event) { return funds.held += NumberIn(event), funds; },
      {.save = [](const Funds& funds) { return std::to_string(funds.balance); },
       .load = [](std::string_view text) { return Funds{std::stoi(std::string(text))}; }});
  ASSERT_OK(Commit(*Open({accounts, limits}).value(), {accounts.Append("a", "80")}));
  EXPECT_THAT(support::LogLines(), testing::Contains(HasSubstr("record 1 in accounts")));
  store = Open({accounts, limits}).value();
  EXPECT_EQ(store->Read(accounts, "a").value().held, 80);

  // A purge replaces the older snapshots, so it tries to save one.
  ASSERT_OK(Commit(*store, {accounts.Append("a", "-80")}));
  store.reset();
  store = Open({accounts, limits}).value();
  EXPECT_EQ(Failing(*store), 0);
  ASSERT_OK(Commit(*store, {accounts.Append("a", "80")}));
  ASSERT_OK(store->Purge(limits));
  EXPECT_EQ(Failing(*store), 1);
  store.reset();
}

TEST_F(LibrarySnapshotTest, OpenNamesADirectoryThatCannotBeUsed) {
  EXPECT_THAT(Open({limits}, "missing/cache").status(),
              StatusIs(StatusCode::kUnavailable, HasSubstr("missing/cache")));
}

TEST_F(LibrarySnapshotTest, OpenNamesATableWhoseStatesItCannotCompare) {
  using Many = std::vector<Incomparable>;
  for (const Stream& table : std::initializer_list<Stream>{
           TableOf<Incomparable>(), TableOf<Many>(), TableOf<std::map<int, std::optional<Many>>>(),
           TableOf<std::tuple<int, std::variant<int, Many>>>(),
           TableOf<std::shared_ptr<const int>>(), TableOf<std::vector<const int*>>()}) {
    EXPECT_THAT(Open({table}).status(),
                StatusIs(StatusCode::kInvalidArgument,
                         testing::AllOf(HasSubstr("accounts"), HasSubstr(".equal"))));
  }
  EXPECT_OK(Store::Open(url, {TableOf<Many>()}));
  struct Tree : std::map<int, std::vector<Tree>> {};
  EXPECT_OK(Open({TableOf<std::pair<std::string, std::vector<Funds>>>()}));
  EXPECT_OK(Open({TableOf<Tree>()}));
  StateCodec<Many> codec = CodecOfNothing<Many>();
  codec.equal = [](const Many& one, const Many& other) { return one.size() == other.size(); };
  EXPECT_OK(Open({TableOf(codec)}));
}

TEST_F(LibrarySnapshotTest, AStateOfAnySizeIsSaved) {
  std::atomic<int> folds = 0;
  const auto grow = [&](const std::string& /*before*/, const Record& event) {
    ++folds;
    std::string text(NumberIn(event), '\xFE');
    for (std::size_t i = 100; i < text.size(); i += 1000) {
      text[i] = static_cast<char>(i / 1000);
    }
    return text;
  };
  const EventTable<std::string> texts(
      1, "texts", grow,
      {.save = [](const std::string& text) { return text; },
       .load = [](std::string_view bytes) { return std::string(bytes); }});
  // A saved row has 32 bytes and the key before its state.
  const std::size_t sizes[] = {kMaxRecordBytes - 33, kMaxRecordBytes - 32, 2 * kMaxRecordBytes - 33,
                               3'500'000, 0};
  std::map<std::string, std::string> written;
  store = Open({texts}).value();
  for (const std::size_t size : sizes) {
    const std::string key = std::to_string(written.size());
    ASSERT_OK(Commit(*store, {texts.Append(key, std::to_string(size))}));
    written[key] = store->Read(texts, key).value();
  }
  store.reset();
  folds = 0;
  const auto again = Open({texts}).value();
  EXPECT_EQ(folds, 0);
  for (const auto& [key, text] : written) {
    EXPECT_TRUE(again->Read(texts, key).value() == text) << key;
  }
}

TEST_F(LibrarySnapshotTest, SnapshotsOfAnyBuildAndAnyStreamsNameTheStore) {
  AddTo(Accounts(1));
  const std::string id = Open({Accounts(1)}).value()->Id().value();
  RemoveFiles("store-");  // 0.6.0 left no such file.
  Sql("create table backup as select * from halo_journal");
  RestoreTo(0);
  const support::AnotherBuild next;
  const auto is_refused = StatusIs(StatusCode::kFailedPrecondition,
                                   testing::AllOf(HasSubstr(id), HasSubstr("snapshot_dir")));
  EXPECT_THAT(Open({Accounts(1), kNotes}).status(), is_refused);
  EXPECT_THAT(Open({Accounts(1)}).status(), is_refused) << "a refusal forgets nothing";
  Sql("insert into halo_journal select * from backup");
  EXPECT_EQ(AddTo(Accounts(1)), 2);
}

TEST_F(LibrarySnapshotTest, TheDirectoryNamesTheStoreEvenWithoutASnapshot) {
  ASSERT_OK(Commit(*Open({limits}).value(), {limits.Put("a", "1")}));
  RemoveFiles("snapshot-");
  RestoreTo(0);
  EXPECT_THAT(Open({limits}).status(), StatusIs(StatusCode::kFailedPrecondition));
}

TEST_F(LibrarySnapshotTest, NoSnapshotKeepsAStateTableThatIsNoLongerDeclared) {
  ASSERT_OK(Commit(*Open({Accounts(1), limits}).value(), {limits.Put("person", "1")}));
  ASSERT_EQ(CountFilesWith("person"), 1);
  const auto opened = Open({Accounts(1)}).value();
  EXPECT_EQ(CountFilesWith("person"), 0);
}

TEST_F(LibrarySnapshotTest, ExpectStoreMovesAProcessToAnotherStore) {
  AddTo(Accounts(1));
  RestoreTo(0);
  store = Store::Open(url, {kAccounts}).value();
  Book("a", {5});
  EXPECT_THAT(Open({Accounts(1)}).status(), StatusIs(StatusCode::kFailedPrecondition));
  ASSERT_OK(Store::Open(
      url, {Accounts(1)},
      {.snapshot_dir = directory->path() + "/cache", .expect_store = store->Id().value()}));
  EXPECT_EQ(AddTo(Accounts(1)), 6);
}

TEST_F(LibrarySnapshotTest, APurgeRemovesTheSnapshotsOfALostHistoryInEveryProcess) {
  store = Store::Open(url, {limits}).value();
  for (int i = 0; i < 9; ++i) {
    ASSERT_OK(Commit(*store, {limits.Put("person", std::to_string(i))}));
  }
  for (const char* cache : {"cache", "running", "absent"}) {
    ASSERT_OK(Open({limits}, cache));
  }
  const auto running = Open({limits}, "running").value();
  RestoreTo(1);
  const auto purger = Open({limits}).value();
  ASSERT_EQ(CountFiles("lost-"), 1);
  ASSERT_OK(Commit(*purger, {limits.Remove("person")}));
  ASSERT_OK(purger->Purge(limits));
  EXPECT_EQ(CountFiles("lost-"), 0);

  const auto absent = Open({limits}, "absent").value();
  for (const char* cache : {"running", "absent"}) {
    EXPECT_TRUE(support::WaitFor(
        [&] { return CountFilesWith("person", cache) + CountFiles("lost-", cache) == 0; },
        Deadline::After(std::chrono::seconds(15))))
        << cache;
  }
}

TEST_F(LibrarySnapshotTest, APurgeFromBeforeALossLeavesItsSnapshot) {
  store = Open({limits}).value();
  ASSERT_OK(Commit(*store, {limits.Put("a", "1")}));
  ASSERT_OK(store->Purge(limits));
  store.reset();
  ASSERT_OK(Commit(*Open({limits}).value(), {limits.Put("a", "2")}));
  RestoreTo(2);
  ASSERT_OK(Open({limits}));
  EXPECT_EQ(CountFiles("lost-"), 1);
}

}  // namespace
}  // namespace engine::inline libhalo
