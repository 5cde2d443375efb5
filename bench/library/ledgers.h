// One ledger on Halo's Store, on message-db and on Emmett. An event is {"amount": N}. All calls
// block, and end the program on an error or if an event is missing.

#pragma once

#include <memory>
#include <string>

#include "engine/base/clock.h"
#include "engine/store.h"
#include "tests/support/postgres.h"

namespace bench {

// What a ledger holds at first. The amounts count up from 0, so a reader can check their order.
struct InitialEvents {
  int accounts = 0;
  int per_account = 0;
  bool is_shuffled = false;  // The events of an account lie apart, or else one after another.

  int count() const { return accounts * per_account; }
};

// Each writer has a new account. It decides on the balance, appends one event, and waits for the
// commit. A peer's writer remembers its balance and version, so it never reads.
struct AppendLoad {
  int writers = 1;
  int connections = 1;  // For the peers. It divides `writers`.
  engine::Duration length = {};
  bool shares_account = false;  // For Halo: all writers have the same account.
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
  // As Append, but one thread keeps `load.writers` writes in flight.
  double AppendAsync(const AppendLoad& load);
  // These two return microseconds, and must not follow a write. The first opens the store again,
  // and the second copies its rows out of Postgres.
  double TimeOpen() const;
  double TimeCopy() const;
  // Returns the SQL statements of the whole process for one commit, while that many subscribers
  // wait at the end of the stream.
  double CountStatements(int subscribers, int commits);

 private:
  engine::Store::Decide Booking(std::string account) const;
  void Book(const std::string& account);
  engine::Subscription SubscribeAtEnd();

  std::string where_;
  InitialEvents initial_;
  engine::EventTable<int> accounts_;
  std::shared_ptr<engine::postgres::Stats> stats_;
  std::unique_ptr<engine::Store> store_;
  int runs_ = 0;
};

// Creates the database and the role `message_store`, with these events.
void InstallMessageDb(const support::PostgresCluster& cluster, InitialEvents initial);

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
