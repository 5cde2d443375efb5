// The ledger of engine/examples, driven by commands. It must have no retries and no recovery code,
// because replicas_test.cc shows that a program needs none.
//
// usage: ledger_replica DATABASE_URL
//
// A line of input is `ID COMMAND ARGUMENTS`, and runs on its own thread. Each line of the answer
// begins with the ID, and the last one is `ID end STATUS`.

#include <atomic>
#include <iostream>
#include <sstream>

#include "engine/base/thread.h"
#include "engine/store.h"

namespace {

// An event is an amount, followed by a reference that makes it unique.
std::int64_t ParseAmount(const engine::Record& record) {
  return std::stoll(std::string(record.payload.view()));
}
std::int64_t AddAmount(std::int64_t balance, const engine::Record& event) {
  return balance + ParseAmount(event);
}
const engine::EventTable<std::int64_t> kAccounts(1, "accounts", AddAmount);
const engine::StateTable<std::int64_t> kTotals(2, "totals", ParseAmount);
const engine::EventLog kNotes(3, "notes");

// The sum of the positions reveals a skipped event that a repeated one hides from the count.
engine::Decision Count(const engine::Reader& state, const engine::Record& event) {
  const auto add = [&](const std::string& key, std::int64_t amount) {
    return kTotals.Put(key, std::to_string(state.Get(kTotals, key) + amount));
  };
  return engine::Changes{add("events", 1),
                         add("positions", static_cast<std::int64_t>(event.position))};
}

// The hash depends on each event of both streams, and on their order.
engine::Decision Hash(const engine::Reader& state, const engine::Record& event) {
  const std::int64_t hash = state.Get(kTotals, "hash") * 31 +
                            static_cast<std::int64_t>(event.position) * 4 +
                            static_cast<std::int64_t>(event.stream);
  return engine::Changes{kTotals.Put("hash", std::to_string(hash % 1'000'000'007))};
}

void Print(const std::string& id, const std::string& text) {
  std::cout << id + " " + text + "\n" << std::flush;
}

void Print(const std::string& id, const std::vector<engine::Record>& events) {
  for (const engine::Record& event : events) {
    Print(id, std::to_string(engine::Raw(event.position)) + " " + event.key + " " +
                  std::string(event.payload.view()));
  }
}

// Books the amount `count` times in one write, and prints the status code with each event.
absl::Status Book(engine::Store& store, const std::string& id, const std::string& account,
                  std::int64_t amount, int count) {
  static std::atomic<int> serial = 0;
  engine::Changes changes;
  for (int i = 0; i < count; ++i) {
    changes.push_back(kAccounts.Append(
        account, std::to_string(amount) + "/" + id + "/" + std::to_string(++serial)));
  }
  const auto decide = [&](const engine::Reader& state) -> engine::Decision {
    if (state.Get(kAccounts, account) + amount * count < 0) {
      return absl::FailedPreconditionError("insufficient funds");
    }
    return changes;
  };
  const absl::Status status = store.Write(decide).status();
  for (const engine::Change& change : changes) {
    Print(id, "write " + change.payload + " " + absl::StatusCodeToString(status.code()));
  }
  return status;
}

// Prints the new balance. The number of the call is its retry key.
absl::Status BookOnce(engine::Store& store, const std::string& id, const std::string& account,
                      std::int64_t amount, int call) {
  const auto decide =
      [&](const engine::Reader& state) -> absl::StatusOr<engine::Outcome<std::int64_t>> {
    const std::int64_t balance = state.Get(kAccounts, account) + amount;
    if (balance < 0) {
      return absl::FailedPreconditionError("insufficient funds");
    }
    const std::string event = std::to_string(amount) + "/" + std::to_string(call);
    return {{{kAccounts.Append(account, event)}, balance}};
  };
  ASSIGN_OR_RETURN(const std::int64_t balance,
                   store.Execute(decide, {.retry_key = std::to_string(call), .request = "r"}));
  Print(id, std::to_string(balance));
  return absl::OkStatus();
}

// Prints events until the first error.
absl::Status Subscribe(engine::Store& store, const std::string& id, const std::string& saved) {
  engine::Checkpoint after;
  if (!saved.empty()) {
    ASSIGN_OR_RETURN(after, engine::Checkpoint::Parse(saved));
  }
  engine::Subscription subscription = store.Subscribe(kAccounts, after);
  while (true) {
    ASSIGN_OR_RETURN(const auto events, subscription.Next(std::chrono::hours(1)));
    Print(id, "checkpoint " + subscription.checkpoint().ToString());
    Print(id, events);
  }
}

// Prints the events of both streams until the first error. A page's checkpoint follows its events.
absl::Status SubscribeToBoth(engine::Store& store, const std::string& id,
                             const std::string& saved) {
  engine::MergedCheckpoint after;
  if (!saved.empty()) {
    ASSIGN_OR_RETURN(after, engine::MergedCheckpoint::Parse(saved));
  }
  engine::MergedSubscription subscription = store.Subscribe({kNotes, kAccounts}, after);
  while (true) {
    ASSIGN_OR_RETURN(const auto events, subscription.Next(std::chrono::hours(1)));
    for (const engine::Record& event : events) {
      Print(id, std::to_string(engine::Raw(event.stream)) + " " +
                    std::to_string(engine::Raw(event.position)));
    }
    Print(id, "saved " + subscription.checkpoint().ToString());
  }
}

// Writes a note, a booking, or both at once.
absl::Status Mix(engine::Store& store, int turn) {
  engine::Changes changes;
  if (turn % 3 != 0) {
    changes.push_back(kNotes.Append("note"));
  }
  if (turn % 3 != 1) {
    changes.push_back(kAccounts.Append("mixed", "1"));
  }
  return store.Write([&](const engine::Reader&) { return changes; }).status();
}

absl::Status Execute(engine::Store& store, const engine::Job& counter, const engine::Job& hasher,
                     const std::string& id, const std::string& line) {
  static std::atomic<bool> is_load_on = false;
  std::string command;
  std::string argument;
  std::int64_t amount = 0;
  int count = 0;
  std::istringstream(line) >> command >> argument >> amount >> count;
  if (command == "book") {
    return Book(store, id, argument, amount, count);
  }
  if (command == "book-once") {
    return BookOnce(store, id, argument, amount, count);
  }
  if (command == "subscribe") {
    return Subscribe(store, id, argument);
  }
  if (command == "subscribe-to-both") {
    return SubscribeToBoth(store, id, argument);
  }
  if (command == "load") {
    is_load_on = argument == "on";
  } else if (command == "deposit-under-load") {
    while (is_load_on) {
      Book(store, id, argument, 1, 1).IgnoreError();  // It has printed its status.
    }
  } else if (command == "mix-under-load") {
    for (int turn = 0; is_load_on; ++turn) {
      RETURN_IF_ERROR(Mix(store, turn));
    }
  } else if (command == "balance") {
    ASSIGN_OR_RETURN(const std::int64_t balance, store.Read(kAccounts, argument));
    Print(id, std::to_string(balance));
  } else if (command == "total") {
    ASSIGN_OR_RETURN(const std::int64_t total, store.Read(kTotals, argument));
    Print(id, std::to_string(total));
  } else if (command == "history") {
    ASSIGN_OR_RETURN(const auto history, store.History(kAccounts, argument));
    Print(id, history);
  } else if (command == "role") {
    Print(id, (argument == "hash" ? hasher : counter).is_leading() ? "leader" : "follower");
  } else {
    return absl::InvalidArgumentError("unknown command " + command);
  }
  return absl::OkStatus();
}

absl::Status Run(const std::string& where) {
  ASSIGN_OR_RETURN(const auto store, engine::Store::Open(where, {kAccounts, kTotals, kNotes},
                                                         {.lease_ttl = std::chrono::seconds(1)}));
  ASSIGN_OR_RETURN(const auto counter, store->SubscribeAsLeader("counter", kAccounts, Count));
  ASSIGN_OR_RETURN(const auto hasher, store->SubscribeAsLeader("hash", {kAccounts, kNotes}, Hash));
  std::vector<engine::Thread> threads;
  for (std::string id, line; std::getline(std::cin >> id, line);) {
    threads.emplace_back("command", [&, id, line] {
      const absl::Status status = Execute(*store, *counter, *hasher, id, line);
      Print(id,
            engine::IsHistoryChanged(status) ? "end history changed" : "end " + status.ToString());
    });
  }
  return absl::OkStatus();
}

}  // namespace

int main(int argc, char** argv) {
  const absl::Status status =
      argc == 2 ? Run(argv[1]) : absl::InvalidArgumentError("usage: ledger_replica DATABASE_URL");
  if (!status.ok()) {
    std::cerr << status << "\n";
  }
  return status.ok() ? 0 : 1;
}
