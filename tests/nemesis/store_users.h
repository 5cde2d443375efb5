// The two kinds of process that use a store: the server, and a program on the library.

#pragma once

#include <memory>
#include <string>

#include "engine/health.h"
#include "tests/support/halo_server.h"

namespace nemesis {

// Its calls fail the test if they cannot do their work. One thread.
class StoreUser {
 public:
  // `where` is a URL or a data directory.
  static std::unique_ptr<StoreUser> Server(const std::string& where);
  static std::unique_ptr<StoreUser> Program(const std::string& where);
  virtual ~StoreUser() = default;

  // Stops a process that runs, and starts one with the same snapshots.
  virtual void Start() = 0;
  virtual void Stop() = 0;
  // Returns why a start fails.
  virtual std::string Refusal() = 0;
  void RemoveSnapshots() const;

  // The server kills an experiment, and the program erases a person.
  virtual void Deny() = 0;
  virtual void ExpectDenial(bool holds) = 0;
  // Waits until the process is in that state, and checks that it acts accordingly.
  virtual void ExpectState(engine::HistoryState state) = 0;

  // Runs `halo` on the store, and returns what it has printed.
  std::string Halo(std::vector<std::string> words) const;
  const std::string& where() const { return where_; }
  void MoveTo(const std::string& where) { where_ = where; }
  std::string PathOf(const std::string& name) const { return files_->path() + "/" + name; }

 protected:
  explicit StoreUser(std::string where) : where_(std::move(where)) {}

  std::vector<std::string> StoreFlags() const;

 private:
  std::string where_;
  const std::unique_ptr<support::PrivateDirectory> files_ =
      support::PrivateDirectory::Make().value();
};

}  // namespace nemesis
