// The worker that writes to a Store.

#include <atomic>
#include <charconv>
#include <future>
#include <optional>

#include <shop.h>

#include "bench/library/processes/worker.h"
#include "bench/support/or_die.h"
#include "engine/store.h"

namespace bench {
namespace {

constexpr int kSharedKeys = 16;
constexpr int kWritesForOnePinned = 20;
constexpr int kInitialStock = 1'000'000'000;
constexpr std::string_view kBeforeAmount = R"({"amount": )";

void Verify(bool condition, const std::string& error) {
  if (!condition) {
    OrDie(absl::DataLossError(error));
  }
}

// An account's amounts count up from 1, so its balance shows a decision on an old state.
struct Account {
  std::int64_t events = 0;
  std::int64_t balance = 0;
};

Account AddAmount(Account account, std::string_view payload) {
  std::int64_t amount = 0;
  std::from_chars(payload.data() + kBeforeAmount.size(), payload.data() + payload.size(), amount);
  return {account.events + 1, account.balance + amount};
}

const engine::EventTable<Account> kAccounts(1, "accounts", AddAmount);

// Follows the accounts with a subscriber and an outbox. One process of all leads the outbox.
class Followers {
 public:
  explicit Followers(engine::Store& store) {
    const auto send = [](const std::vector<engine::Record>&, engine::Term&) {
      return absl::OkStatus();
    };
    outbox_ = OrDie(store.RunOutbox("statements", kAccounts, send, {.starts_at_end = true}));
    engine::Checkpoint end;
    OrDie(store.Read([&](const engine::Reader& state) { end = state.End(kAccounts); }));
    subscriber_ = std::async(std::launch::async, [this, &store, end] {
      engine::Subscription events = store.Subscribe(kAccounts, end);
      while (!is_stopping_) {
        NotePage(OrDie(events.Next(std::chrono::milliseconds(250))));
      }
    });
  }

  void PrintDeliveries(const Schedule& schedule) {
    is_stopping_ = true;
    subscriber_.get();
    for (const auto& [end, latency] : deliveries_) {
      if (end >= schedule.begin && end < schedule.end) {
        std::cout << "delivery " << WholeMicros(latency) << "\n";
      }
    }
  }

 private:
  // Postgres runs on this machine, so a record's time is on this process's clock.
  void NotePage(const std::vector<engine::Record>& page) {
    const engine::Duration end = engine::SystemClock().SinceBoot();
    const engine::Timestamp now = engine::SystemClock().Now();
    for (const engine::Record& event : page) {
      deliveries_.push_back({end, std::chrono::microseconds(now.micros - event.at.micros)});
    }
  }

  std::unique_ptr<engine::Job> outbox_;
  std::vector<TimedWrite> deliveries_;
  std::atomic<bool> is_stopping_ = false;
  std::future<void> subscriber_;
};

class HaloDatabase {
 public:
  explicit HaloDatabase(const Assignment& assignment)
      : load_(assignment.load),
        prefix_(assignment.key_prefix()),
        store_(OrDie(engine::Store::Open(
            assignment.url,
            load_ == "orders" ? shop::kStreams : std::vector<engine::Stream>{kAccounts}))) {
    if (assignment.subscribes) {
      followers_.emplace(*store_);
    }
  }

  Writer NewWriter(int number) {
    const std::string own = prefix_ + std::to_string(number);
    if (load_ == "orders") {
      return NewCustomer(own);
    }
    if (load_ == "shared" || load_ == "any") {
      return [this, random = std::mt19937(number)]() mutable {
        const int accounts = load_ == "any" ? kAnyAccounts : kSharedKeys;
        return Book(prefix_ + std::to_string(random() % accounts), {});
      };
    }
    return [this, own, writes = number]() mutable {
      engine::WriteOptions options;
      if (load_ == "pinned" || (load_ == "mixed" && ++writes % kWritesForOnePinned == 0)) {
        options.audit = {.actor = "bench", .action = "account.book", .target = own};
      }
      return Book(own, options);
    };
  }

  void PrintDeliveries(const Schedule& schedule) {
    if (followers_) {
      followers_->PrintDeliveries(schedule);
    }
  }

  WritesByKey CountStored() {
    WritesByKey stored;
    OrDie(store_->Read([&](const engine::Reader& state) {
      stored = load_ == "orders" ? CountOrders(state) : CountBookings(state);
    }));
    Verify(load_ != "pinned" || CountAuditEntries() == stored,
           "the audit log does not have one entry for each write");
    return stored;
  }

 private:
  std::string Book(const std::string& key, const engine::WriteOptions& options) {
    const auto book = [&](const engine::Reader& state) {
      const std::string amount = std::to_string(state.Get(kAccounts, key).events + 1);
      return engine::Changes{kAccounts.Append(key, std::string(kBeforeAmount) + amount + "}")};
    };
    OrDie(store_->Write(book, options));
    return key;
  }

  static shop::Items ItemsOf(const std::string& customer) {
    return {{customer + ".jam", 1}, {customer + ".tea", 1}};
  }

  // The writer places an order and ships it, in turn. Each of the two is a write with a retry key.
  Writer NewCustomer(const std::string& customer) {
    const shop::Items items = ItemsOf(customer);
    OrDie(store_->Write([&](const engine::Reader& state) {
      engine::Changes changes =
          shop::Register(customer, {{}, "Ada", customer + "@example.com"}).changes;
      for (const auto& [article, count] : items) {
        changes.push_back(shop::Deliver(state, article, kInitialStock, 300).changes.front());
      }
      return changes;
    }));
    return [this, customer, items, open_order = std::string()]() mutable {
      if (open_order.empty()) {
        open_order = PlaceOrder(customer, items);
      } else {
        ShipOrder(std::exchange(open_order, ""));
      }
      return customer;
    };
  }

  std::string PlaceOrder(const std::string& customer, const shop::Items& items) {
    const engine::Timestamp now = engine::SystemClock().Now();
    const std::string id = engine::NewUuidV7(now, engine::SystemRandom());
    const auto place = [&](const engine::Reader& state) {
      return shop::Place(state, id, customer, items, now);
    };
    return OrDie(store_->Execute(place, {.retry_key = "place " + id, .request = customer}));
  }

  void ShipOrder(const std::string& id) {
    const auto ship = [&](const engine::Reader& state) { return shop::Ship(state, id); };
    OrDie(store_->Write(ship, {.retry_key = "ship " + id, .request = id}));
  }

  WritesByKey CountBookings(const engine::Reader& state) const {
    WritesByKey stored;
    state.ForEach(kAccounts, prefix_, [&](std::string_view key, const Account& account) {
      Verify(account.balance == account.events * (account.events + 1) / 2,
             "a write was decided on an old state of " + std::string(key));
      stored.emplace(key, account.events);
    });
    return stored;
  }

  WritesByKey CountOrders(const engine::Reader& state) const {
    WritesByKey sales;
    state.ForEach(shop::kSalesByDay, "", [&](std::string_view key, const shop::Sales& row) {
      sales[std::string(key.substr(key.find('/') + 1))] += row.orders;
    });
    WritesByKey stored;
    state.ForEach(shop::kCustomers, prefix_, [&](std::string_view key, const shop::Customer&) {
      const std::string customer(key);
      const auto placed = static_cast<std::int64_t>(state.Count(shop::kByCustomer, key));
      const auto open = static_cast<std::int64_t>(state.Count(shop::kOpenByCustomer, key));
      Verify(sales[customer] == placed, "the sales do not match the orders of " + customer);
      for (const auto& [article, count] : ItemsOf(customer)) {
        Verify(state.Get(shop::kStock, article).count == kInitialStock - placed * count,
               "the stock does not match the orders of " + customer);
      }
      if (placed > 0) {
        stored[customer] = 2 * placed - open;
      }
    });
    return stored;
  }

  WritesByKey CountAuditEntries() {
    WritesByKey entries;
    engine::Subscription log = store_->Subscribe(engine::Store::AuditLog());
    for (auto page = OrDie(log.Next()); !page.empty(); page = OrDie(log.Next())) {
      for (const engine::Record& record : page) {
        const std::string key = OrDie(engine::DecodeAuditEntry(record.payload.view())).what.target;
        if (key.starts_with(prefix_)) {
          ++entries[key];
        }
      }
    }
    return entries;
  }

  const std::string load_;
  const std::string prefix_;
  const std::unique_ptr<engine::Store> store_;
  std::optional<Followers> followers_;
};

}  // namespace
}  // namespace bench

int main(int argc, char** argv) {
  engine::SetLogLevel(engine::Severity::kWarning);
  return bench::RunWorker<bench::HaloDatabase>({argv + 1, argv + argc});
}
