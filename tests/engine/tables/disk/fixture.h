// A journal in Postgres, and stores of tickets on it.

#pragma once

#include "engine/on_disk.h"
#include "tests/engine/store/fixture.h"
#include "tests/engine/tables/disk/fake_disk.h"
#include "tests/engine/tables/disk/tickets.h"
#include "tests/support/exposition.h"
#include "tests/support/private_directory.h"

namespace engine::inline libhalo {

class OnDiskTest : public testing::Test {
 protected:
  struct Setup {
    std::uint64_t layer_records = 1;
    std::size_t memory = std::size_t{16} << 20;
    std::size_t fence_gap = 4;
    std::uint64_t free_bytes = UINT64_MAX;
    bool stops_only_bad_keys = false;
    Duration timeout = std::chrono::seconds(30);
  };

  static std::string NewDatabase() {
    static int count = 0;
    return support::SharedCluster().CreateDatabase("disk" + std::to_string(++count)).value();
  }

  StoreOptions OptionsOf(const Tickets& declared) const {
    auto tables = std::make_shared<DiskTables>(
        *OnDisk({declared.table, declared.log}, {.memory = setup.memory}));
    tables->layer_records = setup.layer_records;
    tables->fence_gap = setup.fence_gap;
    tables->spill_disk = spill_disk.get();
    tables->free_bytes = [bytes = setup.free_bytes](const std::string&) { return bytes; };
    if (disk != nullptr) {
      disk->UseFor(*tables);
    }
    return {.timeout = setup.timeout,
            .snapshot_dir = cache,
            .stops_only_bad_keys = setup.stops_only_bad_keys,
            .on_disk = tables};
  }

  // Closes `store`, and opens it again.
  absl::Status Open(const Tickets& declared) {
    store.reset();
    *declared.folds = 0;
    ASSIGN_OR_RETURN(store, Store::Open(url, declared.All(), OptionsOf(declared)));
    return absl::OkStatus();
  }

  std::unique_ptr<Store> OpenInMemory(const Tickets& declared) const {
    return Store::Open(url, declared.All(), {.stops_only_bad_keys = setup.stops_only_bad_keys})
        .value();
  }

  static std::string KeyOfNumber(int number) { return "k" + std::to_string(100'000 + number); }

  // Gives the keys from `first` on the sum 1 and a label of their own, 50 in each write.
  static absl::Status Fill(Store& to, const Tickets& declared, int keys, int first = 0) {
    for (int done = 0; done < keys;) {
      Changes changes;
      for (; changes.size() < 50 && done < keys; ++done) {
        const std::string key = KeyOfNumber(first + done);
        changes.push_back(declared.Append(key, 1, "label of " + key));
      }
      RETURN_IF_ERROR(Commit(to, changes));
    }
    return absl::OkStatus();
  }

  // Returns once all earlier tickets lie on the disk.
  absl::Status Flush(const Tickets& declared) const {
    for (int i = 0; i < 3; ++i) {
      RETURN_IF_ERROR(Commit(*store, {declared.Append("~", 0)}));
    }
    return absl::OkStatus();
  }

  // Returns all rows of the table and of its read models as text.
  static absl::StatusOr<std::string> TextOfAll(auto& from, const Tickets& declared) {
    std::string text;
    const auto add = [&text](std::string_view key, const Ticket& ticket) {
      text.append(key).append("=").append(ticket.Text()).append("\n");
    };
    const auto add_entry = [&](std::string_view index_key, std::string_view key, const Ticket& t) {
      text.append(index_key).append(":");
      add(key, t);
    };
    RETURN_IF_ERROR(from.Read([&](const Reader& state) {
      state.Scan(declared.table, {.forgets_rows = true}, add);
      state.Scan(declared.by_amount, {.forgets_rows = true}, add);
      state.Scan(declared.by_label, {.forgets_rows = true}, add_entry);
      state.Scan(declared.by_digit, {.forgets_rows = true}, add_entry);
      text += std::to_string(state.CountPrefix(declared.by_digit, ""));
    }));
    return text;
  }

  // The store may still be healing, but it must never give another answer than one in memory.
  void ExpectAnswersOfMemory(const Tickets& declared) const {
    const Tickets same(declared.rules);
    const std::string expected = TextOfAll(*OpenInMemory(same), same).value();
    absl::StatusOr<std::string> found;
    support::WaitFor(
        [&] { return !absl::IsUnavailable((found = TextOfAll(*store, declared)).status()); },
        support::Soon());
    ASSERT_OK(found);
    EXPECT_TRUE(*found == expected);
  }

  double Metric(const std::string& name) const {
    return support::Exposition::Parse(store->Metrics())
        ->Value(name, {{"stream", "tickets"}})
        .value();
  }

  std::vector<std::string> PathsInCache(std::string_view start) const {
    std::vector<std::string> paths;
    for (const auto& entry : std::filesystem::directory_iterator(cache)) {
      if (entry.path().filename().string().starts_with(start)) {
        paths.push_back(entry.path());
      }
    }
    return paths;
  }
  std::vector<std::string> Folders() const { return PathsInCache("halo-table-1"); }

  std::uint64_t LastTx() const {
    return std::stoull(support::SqlValue(url, "select max(tx) from halo_journal").value());
  }

  // As pg_restore does, this puts a new table in the journal's place.
  void RestoreTo(std::uint64_t tx) const {
    support::ExpectErrorLogs();
    ASSERT_OK(support::Sql(
        url,
        "lock halo_journal; create table restored (like halo_journal including all);"
        "insert into restored select * from halo_journal where tx <= " +
            std::to_string(tx) +
            "; drop table halo_journal cascade; alter table restored rename to halo_journal"));
  }

  const std::string url = NewDatabase();
  const std::unique_ptr<support::PrivateDirectory> directory =
      support::PrivateDirectory::Make().value();
  std::string cache = directory->path() + "/cache";
  std::shared_ptr<FakeDisk> disk = std::make_shared<FakeDisk>();  // Null stands for RocksDB.
  const std::unique_ptr<SpillDisk> spill_disk = std::make_unique<SpillDisk>();
  Setup setup;
  const Tickets tickets;
  std::unique_ptr<Store> store;
};

class RocksDbTest : public OnDiskTest {
 protected:
  RocksDbTest() { disk = nullptr; }
};

}  // namespace engine::inline libhalo
