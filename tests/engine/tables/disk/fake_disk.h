// A DiskStore in memory, whose calls a test can fail or hold.

#pragma once

#include <atomic>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <map>

#include <gtest/gtest.h>

#include "engine/base/mutex.h"
#include "engine/tables/disk/disk_keys.h"
#include "engine/tables/disk/disk_tables.h"

namespace engine::inline libhalo {

// Thread-safe. A file in the folder names its contents, so emptying the folder drops them.
class FakeDisk : public std::enable_shared_from_this<FakeDisk> {
 public:
  void UseFor(DiskTables& tables) {
    tables.cached_bytes = [] { return 0; };
    tables.open = [disk = shared_from_this()](const std::string& folder) {
      return disk->Open(folder);
    };
  }

  absl::StatusOr<std::unique_ptr<DiskStore>> Open(const std::string& folder) {
    if (is_full) {
      return DiskFaultError(DiskFault::kOutage, "the disk is full");
    }
    const MutexLock lock(mutex_);
    std::size_t number = contents_.size();
    if (std::filesystem::exists(folder + "/contents")) {
      std::ifstream(folder + "/contents") >> number;
    } else {
      std::ofstream(folder + "/contents") << number;
      contents_.push_back(std::make_shared<Tree>());
    }
    return std::make_unique<Store>(shared_from_this(), contents_.at(number));
  }

  // That many reads from now, one fails.
  std::atomic<int> reads_until_fault = -1;
  std::atomic<DiskFault> read_fault = DiskFault::kOutage;
  std::atomic<bool> is_full = false;
  std::atomic<int> writes_until_full = -1;
  // They wait while these are set.
  std::atomic<bool> holds_reads = false;
  std::atomic<bool> holds_writes = false;
  std::atomic<int> held = 0;

  std::atomic<std::size_t> largest_batch = 0;  // It counts changes.
  // It is shorter than kLongGap, so that small tests have gaps too.
  const std::size_t long_gap = 2;

  std::atomic<int> reads = 0;
  std::atomic<int> own_rows_put = 0;  // The rows of derived tables do not count.
  std::atomic<int> scanned_keys = 0;  // Removed keys count too, because a real scan passes them.

 private:
  struct Entry {
    std::string key;
    std::optional<std::string> value;
  };
  struct Order {
    static std::string_view Of(const std::shared_ptr<Entry>& entry) { return entry->key; }
    static std::string_view Of(std::string_view key) { return key; }
    bool operator()(const auto& a, const auto& b) const { return Of(a) < Of(b); }
  };
  using Tree = PersistentTree<std::shared_ptr<Entry>, Order>;

  void Hold(const std::atomic<bool>& holds) {
    const MutexLock lock(mutex_);
    for (++held; holds;) {
      never_.WaitUntil(mutex_, Deadline::After(std::chrono::milliseconds(1)));
    }
    --held;
  }

  absl::Status BeginRead(bool is_open) {
    Hold(holds_reads);
    ++reads;
    if (!is_open) {
      return DiskFaultError(DiskFault::kClosed, "it is closed");
    }
    return reads_until_fault-- == 0 ? DiskFaultError(read_fault, "a read has failed")
                                    : absl::OkStatus();
  }

  struct Snapshot final : DiskSnapshot {
    absl::StatusOr<std::optional<std::string>> Get(std::string_view key) const override {
      RETURN_IF_ERROR(disk->BeginRead(*is_open));
      const auto* found = tree.Find(key);
      return found == nullptr ? std::nullopt : (*found)->value;
    }

    absl::Status Scan(const KeyInterval& keys, DiskScan how, Visit visit) const override {
      RETURN_IF_ERROR(disk->BeginRead(*is_open));
      const std::size_t begin = tree.CountBefore(std::string_view(keys.begin));
      const std::size_t end = tree.CountBefore(std::string_view(keys.end));
      std::size_t visited = 0;
      std::size_t removed = 0;
      for (std::size_t i = begin; i < end; ++i) {
        const Entry& entry = **tree.Select(how.descending ? begin + end - 1 - i : i);
        ++disk->scanned_keys;
        EXPECT_TRUE(!how.has_one_filter_key || FilterKeyOf(entry.key) == FilterKeyOf(keys.begin));
        removed = entry.value ? 0 : removed + 1;
        if (removed == disk->long_gap && how.long_gaps != nullptr) {
          how.long_gaps->push_back(visited);
        }
        visited += entry.value ? 1 : 0;
        if (entry.value && !visit(entry.key, *entry.value)) {
          break;
        }
      }
      return absl::OkStatus();
    }

    std::shared_ptr<FakeDisk> disk;
    std::shared_ptr<std::atomic<bool>> is_open;
    Tree::Snapshots tree;
  };

  class Store final : public DiskStore {
   public:
    Store(std::shared_ptr<FakeDisk> disk, std::shared_ptr<Tree> tree)
        : disk_(std::move(disk)), tree_(std::move(tree)) {}
    ~Store() override { *is_open_ = false; }

    std::shared_ptr<const DiskSnapshot> Snapshot() override {
      const auto snapshot = std::make_shared<FakeDisk::Snapshot>();
      snapshot->disk = disk_;
      snapshot->is_open = is_open_;
      snapshot->tree = tree_->Snapshot();
      return snapshot;
    }

    absl::Status Write(DiskBatch batch) override {
      disk_->Hold(disk_->holds_writes);
      EXPECT_FALSE(has_failed_) << "a store that has failed must be opened again";
      if (disk_->writes_until_full-- == 0) {
        disk_->is_full = true;
      }
      has_failed_ = disk_->is_full;
      if (has_failed_) {
        return DiskFaultError(DiskFault::kOutage, "the disk is full");
      }
      disk_->largest_batch = std::max(disk_->largest_batch.load(), batch.size());
      std::ranges::for_each(batch, std::bind_front(&Store::Change, this));
      return absl::OkStatus();
    }

    std::uint64_t file_bytes() const override { return tree_->size(); }

   private:
    void Change(const DiskChange& change) {
      const auto* old = tree_->Find(std::string_view(change.key));
      const bool is_there = old != nullptr && (*old)->value.has_value();
      const bool puts = change.kind == DiskChange::Kind::kPut;
      EXPECT_TRUE(is_there || change.kind != DiskChange::Kind::kRemoveOnce);
      EXPECT_FALSE(is_there && puts && change.value.empty()) << "an index entry is put twice";
      disk_->own_rows_put += puts && change.key.starts_with(std::string_view("r\0", 2)) ? 1 : 0;
      tree_->Insert(std::make_shared<Entry>(
          Entry{change.key, puts ? std::optional(change.value) : std::nullopt}));
    }

    const std::shared_ptr<FakeDisk> disk_;
    const std::shared_ptr<Tree> tree_;
    const std::shared_ptr<std::atomic<bool>> is_open_ = std::make_shared<std::atomic<bool>>(true);
    bool has_failed_ = false;
  };

  Mutex mutex_;
  CondVar never_;
  std::vector<std::shared_ptr<Tree>> contents_ ABSL_GUARDED_BY(mutex_);
};

// The real disk for spill files, where a test can make one write fail or change a byte.
struct SpillDisk final : Disk {
  int Create(int directory, const std::string& name) override {
    ++files;
    return Disk::Create(directory, name);
  }

  ssize_t Write(int fd, std::string_view bytes, std::uint64_t offset) override {
    if (writes_until_fault-- != 0) {
      return Disk::Write(fd, bytes, offset);
    }
    if (fault == DiskFault::kOutage) {
      errno = ENOSPC;
      return -1;
    }
    std::string damaged(bytes);
    ++damaged[damaged.size() / 2];
    return Disk::Write(fd, damaged, offset);
  }

  std::atomic<int> files = 0;
  std::atomic<int> writes_until_fault = -1;
  std::atomic<DiskFault> fault = DiskFault::kOutage;
};

}  // namespace engine::inline libhalo
