// A store on Postgres, whose rows a test can edit, and whose calls it can intercept.

#pragma once

#include <atomic>
#include <map>

#include <gmock/gmock.h>

#include "engine/postgres/migrate.h"
#include "engine/postgres/postgres.h"
#include "engine/runtime/runtime.h"
#include "engine/store.h"
#include "engine/store/internals.h"
#include "tests/support/hooked_journal.h"
#include "tests/support/logs.h"
#include "tests/support/poll.h"
#include "tests/support/postgres.h"
#include "tests/support/row_builder.h"
#include "tests/support/status_matchers.h"

namespace engine::inline libhalo {

using absl::StatusCode;
using support::StatusIs;
using testing::ElementsAre;
using testing::HasSubstr;

inline int NumberIn(const Record& record) {
  return std::stoi(std::string(record.payload.view()));
}
inline int AddNumber(int sum, const Record& event) {
  return sum + NumberIn(event);
}
inline const EventTable<int> kAccounts(1, "accounts", AddNumber);
inline const StateTable<int> kLimits(2, "limits", NumberIn);
inline const EventLog kNotes(3, "notes");

inline std::vector<int> NumbersIn(const absl::StatusOr<std::vector<Record>>& records) {
  std::vector<int> numbers;
  std::ranges::transform(records.value(), std::back_inserter(numbers), NumberIn);
  return numbers;
}

inline absl::Status Commit(Store& store, const Changes& changes, const WriteOptions& options = {}) {
  return store.Write([&](const Reader&) { return changes; }, options).status();
}

// Counts how often each of its callbacks has run, and with which codes.
class Answers {
 public:
  auto NewCallback() {
    const MutexLock lock(mutex_);
    runs_.push_back(0);
    return [this, call = runs_.size() - 1](const auto& result) {
      const MutexLock answered(mutex_);
      ++runs_[call];
      ++codes_[support::StatusOf(result).code()];
    };
  }
  bool HasAll() {
    const MutexLock lock(mutex_);
    return std::ranges::count(runs_, 1) == std::ssize(runs_);
  }
  bool WaitForAll() {
    return support::WaitFor([this] { return HasAll(); }, support::Soon());
  }
  int Count(StatusCode code) {
    const MutexLock lock(mutex_);
    return codes_[code];
  }

 private:
  Mutex mutex_;
  std::vector<int> runs_;
  std::map<StatusCode, int> codes_;
};

inline Decision Deposit(const Reader& /*state*/) {
  return Changes{kAccounts.Append("a", "1")};
}

// Runs a function once, on the next thread that passes.
class Interception {
 public:
  void Set(std::function<void()> function) {
    function_ = std::move(function);
    is_set_ = true;
  }
  void Pass() {
    if (is_set_.exchange(false)) {
      function_();
    }
  }

 private:
  std::function<void()> function_;
  std::atomic<bool> is_set_ = false;
};

struct InterceptedEngine final : Engine {
  explicit InterceptedEngine(std::unique_ptr<Engine> engine) : behind(std::move(engine)) {
    hooked.hooks.before_begin = [this] {
      ++begins;
      support::WaitFor([this] { return !holds_writes; }, support::Soon());
      if (refuses_writes) {
        return absl::InvalidArgumentError("refused");
      }
      return failures-- > 0 ? absl::UnavailableError("away") : absl::OkStatus();
    };
    // The compactor reads the empty tables at the start, and must not take the interception.
    hooked.hooks.on_rows = [this](std::vector<Record>& rows) {
      if (!rows.empty()) {
        after_rows.Pass();
      }
    };
  }

  Journal& journal() override { return hooked; }
  KeyValue& key_value() override { return behind->key_value(); }
  Leases& leases() override { return behind->leases(); }
  Presence& presence() override { return behind->presence(); }
  absl::Status CheckReady(Deadline deadline) override { return behind->CheckReady(deadline); }
  std::string backend() const override { return behind->backend(); }

  std::unique_ptr<Engine> behind;
  support::HookedJournal hooked{behind->journal()};
  std::atomic<bool> holds_writes = false;
  std::atomic<bool> refuses_writes = false;
  std::atomic<int> begins = 0;
  std::atomic<int> failures = 0;
  Interception after_rows;
};

class LibraryTest : public testing::Test {
 protected:
  static std::string NewDatabase() {
    static int count = 0;
    return support::SharedCluster().CreateDatabase("library" + std::to_string(++count)).value();
  }

  // A copy of a migrated database takes less time than the migrations.
  static std::string CopyOfMigratedDatabase() {
    static const std::string original = [] {
      postgres::Options database;
      database.url = NewDatabase();
      EXPECT_OK(postgres::Migrate(database));
      return support::SqlValue(database.url, "select current_database()").value();
    }();
    return support::SharedCluster().CreateDatabase("library", original).value();
  }

  void SetUp() override {
    const auto open = [this](const Catalogue& catalogue) {
      engine = std::make_shared<InterceptedEngine>(postgres::Open(catalogue, WithUrl()).value());
      return std::shared_ptr<Engine>(engine);
    };
    ASSERT_OK_AND_ASSIGN(store, StoreInternals::Open(open, declared, options));
  }

  postgres::Options WithUrl() const {
    postgres::Options result;
    result.url = url;
    return result;
  }

  // Returns another replica. `store` gets no wake-ups from it.
  std::unique_ptr<Store> OpenPeer(Duration timeout = std::chrono::seconds(30)) const {
    StoreOptions peer = options;
    peer.timeout = timeout;
    return Store::Open(url, {kAccounts, kLimits, kNotes}, peer).value();
  }

  void Book(const std::string& account, std::initializer_list<int> amounts) const {
    for (const int amount : amounts) {
      ASSERT_OK(Commit(*store, {kAccounts.Append(account, std::to_string(amount))}));
    }
  }

  void Sql(const std::string& statements) const {
    support::ExpectErrorLogs();
    ASSERT_OK(support::Sql(url, statements));
  }

  // As pg_restore does, this puts a new table in the journal's place.
  void RestoreTo(int tx) const {
    Sql("lock halo_journal; create table restored (like halo_journal including all);"
        "insert into restored select * from halo_journal where tx <= " +
        std::to_string(tx) +
        "; drop table halo_journal cascade; alter table restored rename to halo_journal");
  }

  // Queues all writes for one batch, and returns how many of them succeeded.
  int Race(int writers, const std::function<Decision(int, const Reader&)>& decide) const {
    std::atomic<int> winners = 0;
    std::vector<Thread> threads;
    threads.reserve(writers);
    engine->holds_writes = true;
    for (int i = 0; i < writers; ++i) {
      threads.emplace_back("writer", [&, i] {
        const absl::Status status = store->Write(std::bind_front(decide, i)).status();
        EXPECT_TRUE(status.ok() || absl::IsFailedPrecondition(status)) << status;
        winners += status.ok() ? 1 : 0;
      });
    }
    support::WaitFor([] { return false; }, Deadline::After(std::chrono::milliseconds(100)));
    engine->holds_writes = false;
    threads.clear();
    return winners;
  }

  const std::string url = CopyOfMigratedDatabase();
  const StoreOptions options = {.lease_ttl = std::chrono::seconds(3)};
  std::vector<Stream> declared = {kAccounts, kLimits, kNotes};
  std::shared_ptr<InterceptedEngine> engine;
  std::unique_ptr<Store> store;
};

}  // namespace engine::inline libhalo
