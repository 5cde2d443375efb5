// What a new build and a rollback fold again, with tables in memory and on disk.

#include <sstream>

#include "engine/person_keys.h"
#include "engine/startup/snapshot.h"
#include "tests/engine/tables/disk/fixture.h"
#include "tests/support/another_build.h"
#include "tests/support/process.h"

namespace engine::inline libhalo {
namespace {

using testing::Contains;
using testing::IsEmpty;
using testing::Not;
using testing::SizeIs;

// Each of these small parts of the C library makes the test another build.
constexpr char kBuildA[] = "libc.so.6";
constexpr char kBuildB[] = "libBrokenLocale.so.1";
constexpr char kBuildC[] = "libanl.so.1";

std::string BytesOfFile(const std::filesystem::path& path) {
  std::stringstream bytes;
  bytes << std::ifstream(path).rdbuf();
  return bytes.str();
}

class BuildsTest : public OnDiskTest {
 protected:
  BuildsTest() { setup.layer_records = 50'000; }

  // Starts a build with these declarations. Returns how many events it has folded into `counted`.
  int Start(const char* build, const Tickets& counted, const std::vector<Stream>& streams) {
    store.reset();
    StoreOptions options = OptionsOf(counted);
    const auto tables = std::make_shared<DiskTables>(*options.on_disk);
    tables->streams = {streams.front()};
    options.on_disk = is_on_disk ? tables : nullptr;
    const support::AnotherBuild loaded(build);
    *counted.folds = 0;
    store = Store::Open(url, streams, options).value();
    return *counted.folds;
  }
  int Start(const char* build, const Tickets& declared) {
    const int folds = Start(build, declared, declared.All());
    ExpectAnswersOfMemory(declared);
    return folds;
  }

  static std::vector<Stream> WithoutModels(const Tickets& declared) {
    return {declared.table, declared.by_label};
  }

  // Its function adds one more in every twentieth key.
  static EventTable<Ticket> SlightlyChanged(const Tickets& declared) {
    return {1, "tickets",
            [count = declared.folds](Ticket ticket, const Record& event) {
              ++*count;
              ticket = Tickets::Add(std::move(ticket), event.payload.view());
              ticket.sum += std::stoi(event.key.substr(1)) % 20 == 7 ? 1 : 0;
              return ticket;
            },
            declared.Codec()};
  }

  bool HasFileWith(std::string_view text) const {
    return std::ranges::any_of(
        std::filesystem::recursive_directory_iterator(cache), [text](const auto& entry) {
          return entry.is_regular_file() && BytesOfFile(entry).find(text) != std::string::npos;
        });
  }

  // Waits until a start has verified what it left out, and returns that line of the log.
  static std::string AwaitVerification(std::size_t earlier_lines) {
    std::string found;
    const auto is_logged = [&] {
      const std::vector<std::string> lines = support::LogLines();
      for (const std::string& line : std::span(lines).subspan(earlier_lines)) {
        if (line.find("read again what") != line.npos && line.find("main") != line.npos) {
          found = line;
        }
      }
      return !found.empty();
    };
    EXPECT_TRUE(support::WaitFor(is_logged, support::Soon()));
    return found;
  }

  bool is_on_disk = true;
  const Tickets versioned{{.version = 1, .index_version = 1}};
};

class NewBuildTest : public BuildsTest, public testing::WithParamInterface<bool> {
 protected:
  NewBuildTest() { is_on_disk = GetParam(); }
};

INSTANTIATE_TEST_SUITE_P(Tables, NewBuildTest, testing::Bool(),
                         [](const auto& place) { return place.param ? "OnDisk" : "InMemory"; });

TEST_P(NewBuildTest, ARollbackReplaysOnlyTheNewerEvents) {
  Start(kBuildA, tickets, WithoutModels(tickets));
  ASSERT_OK(Fill(*store, tickets, 100));
  EXPECT_EQ(Start(kBuildB, tickets), 100);
  // Each stop saves a snapshot, and each purge removes the older ones.
  for (int run = 0; run < 3; ++run) {
    ASSERT_OK(Fill(*store, tickets, 10, 100 + 10 * run));
    ASSERT_OK(Commit(*store, {tickets.secrets.Put("person", "0 x"), tickets.log.Append("1 ")}));
    EXPECT_EQ(Start(kBuildB, tickets), 0);
  }
  ASSERT_OK(store->Purge(tickets.secrets));

  EXPECT_EQ(Start(kBuildA, tickets, WithoutModels(tickets)), 30);
  ASSERT_OK(Fill(*store, tickets, 5, 200));
  EXPECT_EQ(Start(kBuildB, tickets), 5);
}

TEST_P(NewBuildTest, ATableThatOnlyTheNewerBuildHasOutlastsARollback) {
  const std::vector<Stream> more = {tickets.table, tickets.by_label, tickets.log};
  Start(kBuildB, tickets, more);
  ASSERT_OK(Fill(*store, tickets, 100));
  Start(kBuildA, tickets, {tickets.log, tickets.secrets});
  ASSERT_OK(Commit(*store, {tickets.secrets.Put("person", "0 x")}));
  ASSERT_OK(store->Purge(tickets.secrets));
  EXPECT_EQ(Start(kBuildB, tickets, more), 0);
}

TEST_P(NewBuildTest, OnlyThePreviousBuildKeepsItsFiles) {
  int keys = 0;
  for (const char* build : {kBuildA, kBuildB, kBuildA, kBuildC}) {
    Start(build, tickets);
    ASSERT_OK(Fill(*store, tickets, 10, std::exchange(keys, keys + 10)));
  }
  store.reset();
  EXPECT_THAT(Folders(), SizeIs(is_on_disk ? 2 : 0));
  EXPECT_THAT(PathsInCache("snapshot-main-"), SizeIs(2));
  EXPECT_EQ(Start(kBuildA, tickets), 10);
  EXPECT_EQ(Start(kBuildB, tickets), 40);
}

TEST_P(NewBuildTest, APurgeReachesTheSnapshotOfThePreviousBuild) {
  Start(kBuildA, tickets);
  ASSERT_OK(Fill(*store, tickets, 100));
  ASSERT_OK(Commit(*store, {tickets.secrets.Put("person", "0 the secret")}));
  Start(kBuildB, tickets);
  ASSERT_OK(Commit(*store, {tickets.secrets.Remove("person")}));
  ASSERT_TRUE(HasFileWith("the secret"));
  ASSERT_OK(store->Purge(tickets.secrets));
  EXPECT_FALSE(HasFileWith("the secret"));
  EXPECT_EQ(Start(kBuildA, tickets), 0);
  EXPECT_EQ(
      store->Query([&](const Reader& state) { return state.CountPrefix(tickets.secrets, ""); })
          .value(),
      0U);
}

TEST_P(NewBuildTest, ARollbackNoticesALossThatOnlyTheNewerBuildHasSeen) {
  Start(kBuildA, tickets);
  ASSERT_OK(Fill(*store, tickets, 10));
  const std::uint64_t kept = LastTx();
  Start(kBuildB, tickets);
  ASSERT_OK(Fill(*store, tickets, 10, 10));
  store.reset();
  RestoreTo(kept);
  EXPECT_EQ(Start(kBuildA, tickets, tickets.All()), 0);
  EXPECT_THAT(PathsInCache("lost-snapshot-main-"), SizeIs(1));
}

TEST_P(NewBuildTest, ABuildThatReusesStatesFoldsASampleOnce) {
  Start(kBuildA, versioned);
  ASSERT_OK(Fill(*store, versioned, 500));
  EXPECT_EQ(Start(kBuildA, versioned), 0);
  EXPECT_EQ(Start(kBuildB, versioned), 300);
  EXPECT_EQ(Start(kBuildB, versioned), 0);
}

// A sample misses that less often than once in 100,000 runs.
TEST_P(NewBuildTest, AForgottenVersionIsNoticedIfOneStateInTwentyChanges) {
  Start(kBuildA, versioned, {versioned.table});
  ASSERT_OK(Fill(*store, versioned, 1000));
  // None of the newest events is of such a key.
  ASSERT_OK(Commit(*store, Changes(60, versioned.Append(KeyOfNumber(0), 0))));
  const EventTable<Ticket> changed = SlightlyChanged(versioned);
  EXPECT_GT(Start(kBuildB, versioned, {changed}), 1060);
  for (int key = 7; key < 1000; key += 20) {
    EXPECT_EQ(store->Read(changed, KeyOfNumber(key)).value().sum, 2);
  }
  EXPECT_THAT(support::LogLines(), Contains(HasSubstr("raise the version")));
  EXPECT_EQ(Start(kBuildB, versioned, {changed}), 0);
}

TEST_P(NewBuildTest, TheSampleHasTheKeyOfTheNewestEvent) {
  Start(kBuildA, versioned, {versioned.table});
  Changes changes;
  for (int key = 0; key < 3000; ++key) {
    changes.push_back(versioned.Append(KeyOfNumber(20 * key), 1));
  }
  changes.push_back(versioned.Append(KeyOfNumber(7), 1));
  ASSERT_OK(Commit(*store, changes));
  const EventTable<Ticket> changed = SlightlyChanged(versioned);
  Start(kBuildB, versioned, {changed});
  EXPECT_EQ(store->Read(changed, KeyOfNumber(7)).value().sum, 2);
}

TEST_P(NewBuildTest, TheVerifierGoesOnWhereItHasStopped) {
  const auto rows_read_again = [&] {
    store.reset();
    const std::size_t lines = support::LogLines().size();
    Start(kBuildA, tickets, tickets.All());
    const std::string line = AwaitVerification(lines);
    return std::stoi(line.substr(line.find_first_of("0123456789", line.find("rows"))));
  };
  Start(kBuildA, tickets);
  ASSERT_OK(Fill(*store, tickets, 100));
  store.reset();
  const std::string note = cache + "/halo-verified-main";
  const std::string after_100 = BytesOfFile(note);
  EXPECT_EQ(rows_read_again(), 0);
  ASSERT_OK(Fill(*store, tickets, 50, 100));
  EXPECT_EQ(rows_read_again(), 0);
  store.reset();
  std::ofstream(note) << after_100;
  // The store has written a few rows of its own.
  EXPECT_THAT(rows_read_again(), testing::AllOf(testing::Ge(50), testing::Lt(60)));
  store.reset();
  std::ofstream(note) << "1 150 12345\n";
  EXPECT_GE(rows_read_again(), 150) << "the note is of another history";
}

TEST_P(NewBuildTest, DamageIsNeverNotedAsVerified) {
  support::ExpectErrorLogs();
  Start(kBuildA, tickets, {tickets.table});
  // The verifier needs a few pauses to reach the damage.
  ASSERT_OK(Commit(*store, Changes(3000, tickets.Append("a", 1))));
  store.reset();
  std::filesystem::remove(cache + "/halo-verified-main");
  ASSERT_OK(support::Sql(url,
                         "set session_replication_role = replica; update halo_journal "
                         "set record = '9 x' where stream_id = 1 and position = 2990"));
  Start(kBuildA, tickets, {tickets.table});
  store.reset();
  EXPECT_THAT(BytesOfFile(cache + "/halo-verified-main"), Not(HasSubstr("1 3000 ")));
}

TEST_F(BuildsTest, TheSampleFoldsLongHistoriesUpToItsLimit) {
  const std::string data = directory->path() + "/data";
  const StoreOptions options{.snapshot_dir = cache};
  store = Store::Open(data, {versioned.table}, options).value();
  for (int write = 0; write < 41; ++write) {
    const char* key = write == 0 ? "short" : "long";
    ASSERT_OK(Commit(*store, Changes(2500, versioned.Append(key, write + 1, key))));
  }
  store.reset();
  const support::AnotherBuild next;
  *versioned.folds = 0;
  ASSERT_OK(Store::Open(data, {versioned.table}, options));
  EXPECT_EQ(*versioned.folds, 2500);
}

TEST_F(BuildsTest, AddingAnIndexFoldsOnlyTheSample) {
  disk = nullptr;
  setup.memory = std::size_t{1} << 20;
  const std::vector<Stream> fewer = {versioned.table, versioned.by_amount};
  Start(kBuildA, versioned, fewer);
  ASSERT_OK(Fill(*store, versioned, 1000));
  ASSERT_OK(Commit(*store, {versioned.Append("late", 1, "label of " + KeyOfNumber(1))}));
  EXPECT_EQ(Start(kBuildB, versioned), 300);
  EXPECT_GT(Metric("halo_disk_flushes_total"), 2);
  const std::vector<Clash> clashes = store->Health().clashes;
  ASSERT_THAT(clashes, SizeIs(1));
  EXPECT_THAT(clashes.front().rows, ElementsAre(KeyOfNumber(1), "late"));
  ASSERT_OK(Commit(*store, {versioned.Append(KeyOfNumber(5), 3, "another label")}));
  ExpectAnswersOfMemory(versioned);

  EXPECT_EQ(Start(kBuildA, versioned, fewer), 1);
  EXPECT_EQ(Start(kBuildB, versioned), 0);
}

TEST_F(BuildsTest, DroppingReadModelsReplaysNothingAndANewDerivedTableDoes) {
  const DerivedTable<Ticket> first(versioned.table, "first", Tickets::AmountOf, Tickets::Add,
                                   versioned.Codec());
  const Index<Ticket> labels(versioned.table, "labels", &Ticket::label, 1);
  std::vector<Stream> more = versioned.All();
  more.insert(more.begin() + 1, {first, labels});
  Start(kBuildA, versioned, more);
  ASSERT_OK(Fill(*store, versioned, 100));
  EXPECT_EQ(Start(kBuildA, versioned), 0);
  const DerivedTable<Ticket> added(versioned.table, "added", Tickets::AmountOf, Tickets::Add,
                                   versioned.Codec());
  EXPECT_EQ(Start(kBuildA, versioned, {versioned.table, added}), 100);
  EXPECT_EQ(store->Read(added, "1").value().sum, 100);
}

// The index's function fills the disk after some flushes, which leaves what a crash would.
TEST_F(BuildsTest, ACopyThatEndsEarlyIsBegunAgain) {
  support::ExpectErrorLogs();
  setup.memory = std::size_t{1} << 20;
  Start(kBuildA, versioned, {versioned.table});
  ASSERT_OK(Fill(*store, versioned, 1000));
  store.reset();
  int calls = 0;
  const auto label_of = [&](const Ticket& ticket) {
    disk->is_full = disk->is_full || ++calls == 600;
    return ticket.label;
  };
  const Index<Ticket> labels(versioned.table, "labels", label_of, 1);
  ASSERT_THAT(
      Store::Open(url, {versioned.table, labels, versioned.log}, OptionsOf(versioned)).status(),
      StatusIs(StatusCode::kUnavailable));
  disk->is_full = false;
  EXPECT_EQ(Start(kBuildA, versioned, {versioned.table, labels}), 0);
  EXPECT_EQ(
      store->Query([&](const Reader& state) { return state.CountPrefix(labels, ""); }).value(),
      1000U);
}

TEST_F(BuildsTest, AFullDiskCostsThePreviousBuildItsFolder) {
  support::ExpectErrorLogs();
  Start(kBuildA, tickets);
  ASSERT_OK(Fill(*store, tickets, 10));
  Start(kBuildB, tickets);
  store.reset();
  const support::AnotherBuild loaded(kBuildB);
  disk->is_full = true;
  ASSERT_FALSE(Open(tickets).ok());
  EXPECT_THAT(Folders(), SizeIs(2)) << "the file system has room, so that would not help";
  setup.memory = std::size_t{1} << 60;
  ASSERT_FALSE(Open(tickets).ok());
  EXPECT_THAT(Folders(), SizeIs(1));
}

TEST_F(BuildsTest, AReleasedFolderIsCopiedAndGoesWithTheBuildAfter) {
  const std::string archive = HALO_SOURCE_ROOT "/tests/released/290db34/library.tar.gz";
  const support::ProcessOptions tar = {
      .argv = {"tar", "--no-same-owner", "-xf", archive, "-C", directory->path()}};
  ASSERT_EQ(support::RunProcess(tar, support::Soon()).value().err, "");
  cache = directory->path() + "/library/files/snapshots";
  // These are that program's tickets, with their states as text.
  const auto text = [](std::string_view bytes) { return std::string(bytes); };
  const auto codec = [&](std::uint16_t version) {
    return StateCodec<std::string>{
        .version = version, .save = text, .load = text, .reuse_across_builds = true};
  };
  const auto replace = [&](const std::string& /*before*/, std::string_view event) {
    return text(event);
  };
  const EventTable<std::string> table(2, "tickets", replace, codec(3));
  const std::vector<Stream> streams = {
      table, PersonKeys(3, "person-keys"), UniqueIndex<std::string>(table, "by-title", text, 1),
      Index<std::string>(table, "by-due", text, 1),
      DerivedTable<std::string>(table, "edits", text, replace, codec(1))};
  const auto has_keys = [this] {
    const auto snapshots = SnapshotDirectory::Open(cache).value();
    const auto header = snapshots.ReadHeader(SnapshotDirectory::NameOf("main", Tx{0x23})).value();
    return header.streams.at(2).fold_version != kSavedElsewhere;
  };
  for (const char* build : {kBuildA, kBuildB}) {
    EXPECT_EQ(has_keys(), build == std::string_view(kBuildA)) << "no erasure would reach them";
    EXPECT_THAT(PathsInCache("halo-table-2"), Contains(cache + "/halo-table-2"));
    const support::AnotherBuild loaded(build);
    ASSERT_OK(Store::Open(directory->path() + "/library/files/data", streams,
                          {.snapshot_dir = cache, .on_disk = OnDisk({table})}));
    EXPECT_THAT(support::LogLines(), Contains(HasSubstr("copying the rows")));
  }
  EXPECT_THAT(PathsInCache("halo-table-2"), ElementsAre(Not(cache + "/halo-table-2")));
  EXPECT_THAT(PathsInCache("snapshot-main-0000"), IsEmpty());
}

class UpdatedLibraryTest : public RocksDbTest {
 protected:
  // Runs the program with a copy of a library that has another build id. Returns what it prints.
  std::string RunWithUpdated(const std::string& library) const {
    const std::string updates = directory->path() + "/updates";
    std::filesystem::create_directory(updates);
    std::istringstream loaded(
        support::RunProcess({.argv = {"ldd", HALO_DISK_PROGRAM}}, support::Soon()).value().out);
    int copies = 0;
    for (std::string word; loaded >> word;) {
      if (word.starts_with('/') && word.find("/" + library) != word.npos) {
        std::string bytes = BytesOfFile(word);
        constexpr std::string_view kBuildIdNote("\3\0\0\0GNU\0", 8);
        ++bytes.at(bytes.find(kBuildIdNote) + kBuildIdNote.size());
        std::ofstream(updates + word.substr(word.rfind('/'))) << bytes;
        ++copies;
      }
    }
    EXPECT_EQ(copies, 1) << library;
    return support::RunProcess({.argv = {HALO_DISK_PROGRAM, url, cache, "-1"},
                                .env = {"LD_LIBRARY_PATH=" + updates}},
                               support::Soon())
        .value()
        .out;
  }
};

// The program flushes only after so many events, and adds one in each run.
TEST_F(UpdatedLibraryTest, OnlyALibraryThatTheProgramLinksCostsAReplay) {
  {
    const Tickets careless({.ignores_labels = true});
    const std::vector<Stream> streams = {careless.table, careless.log};
    ASSERT_OK(Fill(*Store::Open(url, streams).value(), careless, 1000));
  }
  const auto folds_with = [this](const std::string& library) {
    const std::string out = RunWithUpdated(library);
    return std::stoi(out.substr(out.rfind(", ") + 2));
  };
  EXPECT_EQ(folds_with("libsqlite3.so"), 1000);
  for (const char* only_of_halo : {"libpq.so", "libgssapi_krb5.so", "librocksdb.so"}) {
    EXPECT_LT(folds_with(only_of_halo), 500) << only_of_halo;
  }
  EXPECT_EQ(folds_with("libgcc_s.so"), 1004) << "RocksDB needs it, but so does the program";
}

}  // namespace
}  // namespace engine::inline libhalo
