#include "bench/library/ledgers.h"

#include <atomic>
#include <charconv>
#include <functional>
#include <latch>
#include <random>
#include <semaphore>
#include <vector>

#include <absl/strings/str_format.h>

#include "bench/floors/postgres.h"
#include "bench/peers/connection.h"
#include "bench/support/loop.h"
#include "bench/support/or_die.h"
#include "engine/base/thread.h"
#include "engine/postgres/postgres.h"
#include "tests/support/postgres.h"

namespace bench {
namespace {

constexpr int kPageSize = 1000;  // As in Subscription::Next.
constexpr std::string_view kEventPrefix = R"({"amount": )";

void Require(bool condition, const char* error) {
  if (!condition) {
    OrDie(absl::InternalError(error));
  }
}

std::string EncodeAmount(int amount) {
  return std::string(kEventPrefix) + std::to_string(amount) + "}";
}

int DecodeAmount(std::string_view event) {
  const std::string_view digits = event.substr(kEventPrefix.size());
  int amount = 0;
  Require(std::from_chars(digits.data(), digits.data() + digits.size(), amount).ec == std::errc(),
          "an event has no amount");
  return amount;
}

int DecideAmount(int balance) {
  return balance < 30 ? 100 : -30;
}

std::string AccountName(int number) {
  return "account-" + std::to_string(number);
}

double RateSince(engine::Duration start, int events) {
  return events * 1e6 / MicrosSince(start);
}

// Calls `append` in a loop on each thread, and returns the calls a second after a warm-up.
double MeasureAppends(int threads, engine::Duration length,
                      const std::function<void(int thread)>& append) {
  const auto write_for = [&](engine::Duration duration) {
    std::atomic<int> appends = 0;
    const engine::Duration start = Now();
    std::vector<engine::Thread> running(threads);
    for (int thread = 0; thread < threads; ++thread) {
      running[thread] = engine::Thread("writer", [&, thread] {
        do {
          append(thread);
          ++appends;
        } while (Now() < start + duration);
      });
    }
    running.clear();
    return RateSince(start, appends);
  };
  write_for(length / 2);
  return write_for(length);
}

template <class Visit>
void ReadToEnd(engine::Subscription subscription, const Visit& visit) {
  for (auto page = OrDie(subscription.Next()); !page.empty(); page = OrDie(subscription.Next())) {
    for (const engine::Record& event : page) {
      visit(event);
    }
  }
}

// Checks that each account has its acknowledged events, and that each was decided on the balance
// after the one before.
void CheckBookings(const engine::Subscription& subscription, const std::string& prefix,
                   std::vector<std::atomic<int>>& acknowledged) {
  std::vector<int> balances(acknowledged.size());
  ReadToEnd(subscription, [&](const engine::Record& event) {
    const int account = std::stoi(event.key.substr(prefix.size()));
    const int amount = DecodeAmount(event.payload.view());
    Require(amount == DecideAmount(balances.at(account)), "Halo decided on an old balance");
    balances[account] += amount;
    --acknowledged[account];
  });
  Require(std::ranges::all_of(acknowledged, std::logical_not<int>()), "Halo lost or added events");
}

double StatementsOf(const engine::postgres::Stats& stats) {
  double count = 0;
  for (const auto& series : stats.queries.Collect()) {
    count += static_cast<double>(series.within.back());
  }
  return count;
}

std::string RunEmmett(const std::string& url, const std::string& command,
                      const std::vector<std::int64_t>& numbers) {
  std::vector<std::string> argv = {"node", std::string(HALO_PEERS) + "/emmett.mjs", url, command};
  for (const std::int64_t number : numbers) {
    argv.push_back(std::to_string(number));
  }
  const support::Finished node = OrDie(support::RunProcess({argv}, StepDeadline()));
  Require(node.exit.code == 0, ("emmett.mjs failed: " + node.err).c_str());
  return node.out;
}

}  // namespace

StoreLedger::StoreLedger(const std::string& where, InitialEvents initial)
    : where_(where),
      initial_(initial),
      accounts_(1, "accounts",
                [](int balance, const engine::Record& event) {
                  return balance + DecodeAmount(event.payload.view());
                }),
      stats_(std::make_shared<engine::postgres::Stats>()) {
  engine::StoreOptions options;
  options.postgres.stats = stats_;
  store_ = OrDie(engine::Store::Open(where, {accounts_}, options));
  std::vector<int> owners(initial.count());
  std::ranges::generate(owners, [&, next = 0]() mutable { return next++ / initial.per_account; });
  if (initial.is_shuffled) {
    std::ranges::shuffle(owners, std::mt19937(owners.size()));
  }
  for (int next = 0; next < initial.count();) {
    engine::Changes changes;
    for (; next < initial.count() && changes.size() < kPageSize; ++next) {
      changes.push_back(accounts_.Append(AccountName(owners[next]), EncodeAmount(next)));
    }
    OrDie(store_->Write([&](const engine::Reader& /*state*/) { return changes; }));
  }
}

engine::Store::Decide StoreLedger::Booking(std::string account) const {
  return [this, account = std::move(account)](const engine::Reader& state) {
    const int amount = DecideAmount(state.Get(accounts_, account));
    return engine::Changes{accounts_.Append(account, EncodeAmount(amount))};
  };
}

void StoreLedger::Book(const std::string& account) {
  OrDie(store_->Write(Booking(account)));
}

engine::Subscription StoreLedger::SubscribeAtEnd() {
  engine::Checkpoint end;
  OrDie(store_->Read([&](const engine::Reader& state) { end = state.End(accounts_); }));
  return store_->Subscribe(accounts_, end);
}

double StoreLedger::CatchUp() {
  const engine::Duration start = Now();
  int read = 0;
  ReadToEnd(store_->Subscribe(accounts_), [&](const engine::Record& event) {
    Require(DecodeAmount(event.payload.view()) == read++, "Halo delivered an event out of order");
  });
  Require(read == initial_.count(), "Halo did not deliver every event");
  return RateSince(start, read);
}

double StoreLedger::Append(const AppendLoad& load) {
  const engine::Subscription subscription = SubscribeAtEnd();
  const std::string prefix = AccountName(++runs_) + ".";
  std::vector<std::atomic<int>> acknowledged(load.writers);
  const double rate = MeasureAppends(load.writers, load.length, [&](int writer) {
    const int account = load.shares_account ? 0 : writer;
    Book(prefix + std::to_string(account));
    ++acknowledged[account];
  });
  CheckBookings(subscription, prefix, acknowledged);
  return rate;
}

double StoreLedger::AppendAsync(const AppendLoad& load) {
  const engine::Subscription subscription = SubscribeAtEnd();
  const std::string prefix = AccountName(++runs_) + ".";
  std::vector<std::atomic<int>> acknowledged(load.writers);
  engine::Duration start;
  std::atomic<int> appends;
  for (const engine::Duration length : {load.length / 2, load.length}) {
    std::latch ended(load.writers);
    start = Now();
    appends = 0;
    // The store's one thread for callbacks begins each further write.
    const std::function<void(int)> book = [&](int account) {
      store_->WriteAsync(Booking(prefix + std::to_string(account)), {}, [&, account](auto result) {
        OrDie(std::move(result));
        ++acknowledged[account];
        ++appends;
        Now() < start + length ? book(account) : ended.count_down();
      });
    };
    for (int account = 0; account < load.writers; ++account) {
      book(account);
    }
    ended.wait();
  }
  const double rate = RateSince(start, appends);
  CheckBookings(subscription, prefix, acknowledged);
  return rate;
}

double StoreLedger::TimeOpen() const {
  const engine::Duration start = Now();
  const auto store = OrDie(engine::Store::Open(where_, {accounts_}));
  const double micros = MicrosSince(start);
  std::vector<int> balances[2];
  for (engine::Store* const one : {store.get(), store_.get()}) {
    OrDie(one->Read([&](const engine::Reader& state) {
      for (int account = 0; account < initial_.accounts; ++account) {
        balances[one == store.get() ? 0 : 1].push_back(state.Get(accounts_, AccountName(account)));
      }
    }));
  }
  Require(balances[0] == balances[1], "Halo opened the store with other balances");
  return micros;
}

double StoreLedger::TimeCopy() const {
  return ConnectCopy(where_, accounts_.id())(0, initial_.count());
}

double StoreLedger::CountStatements(int subscribers, int commits) {
  std::counting_semaphore<> delivered(0);
  std::vector<engine::Thread> threads(subscribers);
  for (engine::Thread& thread : threads) {
    thread = engine::Thread("subscriber", [&, subscription = SubscribeAtEnd()]() mutable {
      for (int events = 0; events <= commits;) {
        const std::size_t count = OrDie(subscription.Next(std::chrono::seconds(10))).size();
        Require(count == 1, "a subscriber of Halo did not get the one new event");
        ++events;
        delivered.release();
      }
    });
  }
  const auto commit = [&] {
    Book(AccountName(0));
    for (int i = 0; i < subscribers; ++i) {
      delivered.acquire();
    }
  };
  // The pause lets every subscriber come back and catch up.
  const auto count_after_pause = [this] {
    Pause(std::chrono::milliseconds(10));
    return StatementsOf(*stats_);
  };
  const double before = count_after_pause();
  double after = before;
  for (int i = 0; i < commits; ++i) {
    commit();
    after = count_after_pause();
  }
  commit();  // It ends the subscribers.
  return (after - before) / commits;
}

double StoreLedger::TimeWrite(engine::Duration length) {
  const engine::Subscription subscription = SubscribeAtEnd();
  std::mt19937 random(++runs_);
  std::uniform_int_distribution<int> pick(0, initial_.accounts - 1);
  int unread = 0;
  const double rate = MeasureAppends(1, length, [&](int /*writer*/) {
    Book(AccountName(pick(random)));
    ++unread;
  });
  ReadToEnd(subscription, [&](const engine::Record& /*event*/) { --unread; });
  Require(unread == 0, "Halo lost or added events");
  return 1e6 / rate;
}

void InstallMessageDb(const support::PostgresCluster& cluster, InitialEvents initial) {
  // With an empty environment, no PGSERVICE or PGHOSTADDR leads the script to another server.
  OrDie(support::RunToSuccess(
      {.argv = {"env", "-i", "PATH=/usr/bin:/bin", "PGHOST=" + cluster.socket_directory(),
                "PGPORT=" + std::to_string(cluster.port()), "PGUSER=postgres", "bash",
                "install.sh"},
       .working_directory =
           std::string(HALO_PEERS) + "/node_modules/@eventide/message-db/database"},
      StepDeadline()));
  OrDie(support::Sql(
      cluster.Url("message_store", "message_store"),
      absl::StrFormat("select count(write_message(gen_random_uuid()::varchar,"
                      " 'account-' || n / %d, 'Booked', jsonb_build_object('amount', n)))"
                      " from generate_series(0, %d) n",
                      initial.per_account, initial.count() - 1)));
}

MessageDbLedger::MessageDbLedger(InitialEvents initial)
    : initial_(initial), url_(support::SharedCluster().Url("message_store", "message_store")) {
  InstallMessageDb(support::SharedCluster(), initial);
}

double MessageDbLedger::CatchUp() const {
  Connection connection(url_);
  const auto read_page = [&](int position) {
    return connection.Ask(
        "select global_position, data, stream_name, time"
        " from get_category_messages('account', $1, $2)",
        {std::to_string(position), std::to_string(kPageSize)});
  };
  read_page(1);  // This warms the connection up.
  const engine::Duration start = Now();
  int read = 0;
  for (int position = 1, rows = kPageSize; rows == kPageSize;) {
    const Answer page = read_page(position);
    rows = page.size();
    for (int row = 0; row < rows; ++row) {
      Require(DecodeAmount(page.Text(row, 1)) == read++,
              "message-db delivered an event out of order");
    }
    position = rows == 0 ? position : std::stoi(std::string(page.Text(rows - 1, 0))) + 1;
  }
  Require(read == initial_.count(), "message-db did not deliver every event");
  return RateSince(start, read);
}

double MessageDbLedger::Append(const AppendLoad& load, Categories categories) {
  struct Account {
    std::string name;
    int balance = 0;
    int events = 0;
  };
  ++runs_;
  std::vector<Account> accounts(load.writers);
  for (int i = 0; i < load.writers; ++i) {
    accounts[i].name = absl::StrFormat(
        "account%s-%d.%d", categories == Categories::kOne ? "" : std::to_string(i), runs_, i);
  }
  std::vector<Connection> pool;
  pool.reserve(load.connections);
  for (int i = 0; i < load.connections; ++i) {
    pool.emplace_back(url_);
  }
  // Each connection serves its share of the writers in turn, like a pool that costs nothing.
  std::vector<int> turns(load.connections);
  const double rate = MeasureAppends(load.connections, load.length, [&](int connection) {
    Account& account =
        accounts[(connection + turns[connection]++ * load.connections) % load.writers];
    const int amount = DecideAmount(account.balance);
    pool[connection].Ask(
        "select write_message(gen_random_uuid()::varchar, $1, 'Booked', $2, null, $3)",
        {account.name, EncodeAmount(amount), std::to_string(account.events - 1)});
    account.balance += amount;
    ++account.events;
  });
  for (const Account& account : accounts) {
    const Answer stored =
        pool[0].Ask("select from messages where stream_name = $1", {account.name});
    Require(stored.size() == account.events, "message-db lost or added events");
  }
  return rate;
}

EmmettLedger::EmmettLedger(InitialEvents initial)
    : initial_(initial), url_(OrDie(support::SharedCluster().CreateDatabase("emmett"))) {
  RunEmmett(url_, "fill", {initial.accounts, initial.per_account});
}

double EmmettLedger::CatchUp() const {
  return std::stod(RunEmmett(url_, "catch-up", {initial_.count(), kPageSize}));
}

double EmmettLedger::Append(const AppendLoad& load) {
  const std::int64_t length_ms = load.length / std::chrono::milliseconds(1);
  const std::int64_t warm_up_ms = 2 * length_ms;  // Node.js compiles meanwhile.
  return std::stod(
      RunEmmett(url_, "append", {++runs_, load.writers, load.connections, warm_up_ms, length_ms}));
}

}  // namespace bench
