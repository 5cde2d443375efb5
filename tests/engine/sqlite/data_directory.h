// A data directory of a test, its files as bytes, and disks that fail or forget on purpose.

#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "engine/backend/engine.h"
#include "engine/base/disk.h"
#include "engine/file/file.h"
#include "engine/sqlite/backend.h"
#include "tests/support/private_directory.h"

namespace engine::file::inline libhalo {

// Does not wait for the disk: for tests of what is read back while the machine stays up.
class HastyDisk : public Disk {
 public:
  int SyncData(int) override { return 0; }
  int Sync(int) override { return 0; }
};
HastyDisk& Hasty();

using Files = std::map<std::string, std::string>;  // Bytes by name.

// Thread-compatible.
class DataDirectory {
 public:
  DataDirectory();

  std::string path() const { return private_->path() + "/data"; }
  // The store does not wait for the disk, and a failed sync does not end the process.
  Options options() const;
  std::unique_ptr<Engine> Open(Options options) const;
  std::unique_ptr<Engine> Open() const { return Open(options()); }

  absl::Status TryOpen() const;
  // Runs SQL on a connection of its own, and returns the first column of each row.
  std::vector<std::string> Sql(const char* sql) const;

  // Files in a folder have names such as `folder/file`.
  Files ReadAll() const;
  // Makes the directory hold exactly these files.
  void WriteAll(const Files& files) const;

 private:
  std::unique_ptr<support::PrivateDirectory> private_;
};

// Fails a range of the calls that change files. A write that fails first writes half of its bytes.
class FaultyDisk final : public HastyDisk {
 public:
  // Fails call number `first` from now, and `more` after it. Syncs count only with `syncs`.
  void Arm(int first, int more, int error, bool syncs) {
    calls_ = 0;
    first_ = first;
    last_ = first + more;
    error_ = error;
    syncs_ = syncs;
  }
  bool Fired() const { return calls_ >= first_; }

  int Create(int directory, const std::string& name) override {
    return Fails() ? -1 : Disk::Create(directory, name);
  }
  ssize_t Write(int fd, std::string_view bytes, std::uint64_t offset) override {
    if (!Fails()) {
      return Disk::Write(fd, bytes, offset);
    }
    Disk::Write(fd, bytes.substr(0, calls_ == first_ ? bytes.size() / 2 : 0), offset);
    return -1;
  }
  int Truncate(int fd, std::uint64_t size) override {
    return Fails() ? -1 : Disk::Truncate(fd, size);
  }
  int Rename(int directory, const std::string& from, const std::string& to) override {
    return Fails() ? -1 : Disk::Rename(directory, from, to);
  }
  int Remove(int directory, const std::string& name) override {
    return Fails() ? -1 : Disk::Remove(directory, name);
  }
  int SyncData(int fd) override { return Sync(fd); }
  int Sync(int) override { return syncs_ && Fails() ? -1 : 0; }

 private:
  bool Fails() {
    errno = error_;
    ++calls_;
    return calls_ >= first_ && calls_ <= last_;
  }

  int calls_ = 0;
  int first_ = 1;
  int last_ = 0;
  int error_ = 0;
  bool syncs_ = false;
};

// One transaction with one record in the events stream; returns its row. Fails the test when it
// does not commit.
Record AppendEvent(Engine& engine, const std::string& payload);
// Likewise, but returns what came of it.
CommitOutcome TryAppendEvent(Engine& engine, const std::string& payload);

// Every row, by Scan.
std::vector<Record> AllRows(Engine& engine);
// Returns every field of each row.
std::vector<std::string> Bytes(std::span<const Record> rows);
std::vector<std::string> AllPayloads(Engine& engine);

}  // namespace engine::file::inline libhalo
