// One ledger on Halo's Store, on message-db and on Emmett. An event is {"amount": N}. All calls
// block, and end the program on an error or if an event is missing.

#pragma once

#include <memory>
#include <string>

#include "engine/base/clock.h"
#include "engine/store.h"

namespace bench {

// What a ledger holds at first. The amounts count up from 0, so a reader can check their order.
struct InitialEvents {
  int accounts = 0;
  int per_account = 0;

  int count() const { return accounts * per_account; }
};

// Each writer has a new account. It decides on the balance, appends one event, and waits for the
// commit. A peer's writer remembers its balance and version, so it never reads.
struct AppendLoad {
  int writers = 1;
  int connections = 1;  // For the peers. It divides `writers`.
  engine::Duration length = {};
};

// In all three classes, CatchUp and Append return events a second. CatchUp reads the initial
// events, and must not follow a write.
class StoreLedger {
 public:
  StoreLedger(const std::string& where, InitialEvents initial);
  double CatchUp();
  double Append(const AppendLoad& load);
  // Returns the mean microseconds of a lone write to a random one of the initial accounts.
  double TimeWrite(engine::Duration length);

 private:
  void Book(const std::string& account);
  engine::Subscription SubscribeAtEnd();

  InitialEvents initial_;
  engine::EventTable<int> accounts_;
  std::unique_ptr<engine::Store> store_;
  int runs_ = 0;
};

// message-db is a set of SQL functions, so libpq calls them, with prepared statements.
class MessageDbLedger {
 public:
  // Writers of one category take turns at a lock, and a subscriber follows one category.
  enum class Categories { kOne, kPerAccount };

  explicit MessageDbLedger(InitialEvents initial);
  double CatchUp() const;
  double Append(const AppendLoad& load, Categories categories);

 private:
  InitialEvents initial_;
  std::string url_;
  int runs_ = 0;
};

// Each call runs emmett.mjs.
class EmmettLedger {
 public:
  explicit EmmettLedger(InitialEvents initial);
  double CatchUp() const;
  double Append(const AppendLoad& load);

 private:
  InitialEvents initial_;
  std::string url_;
  int runs_ = 0;
};

}  // namespace bench
