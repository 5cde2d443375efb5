// A ledger. Run it as `ledger DIRECTORY` or `ledger postgresql:///ledger`.

#include <iostream>

#include <engine/store.h>

// An event is an amount, and an account's state is the sum of its events.
std::int64_t AddAmount(std::int64_t balance, std::string_view event) {
  return balance + std::stoll(std::string(event));
}
const engine::EventTable<std::int64_t> kAccounts(1, "accounts", AddAmount);

absl::Status Book(engine::Store& store, const std::string& account, std::int64_t amount) {
  const auto decide = [&](const engine::Reader& state) -> engine::Decision {
    if (state.Get(kAccounts, account) + amount < 0) {
      return absl::FailedPreconditionError("insufficient funds");
    }
    return engine::Changes{kAccounts.Append(account, std::to_string(amount))};
  };
  return store.Write(decide).status();
}

void Print(const char* label, const std::vector<engine::Record>& events) {
  for (const engine::Record& event : events) {
    std::cout << label << ": " << event.key << " " << event.payload.view() << "\n";
  }
}

absl::Status Run(const std::string& where) {
  HALO_ASSIGN_OR_RETURN(const auto store, engine::Store::Open(where, {kAccounts}));
  engine::Subscription subscription = store->Subscribe(kAccounts);

  HALO_RETURN_IF_ERROR(Book(*store, "checking", 100));
  HALO_RETURN_IF_ERROR(Book(*store, "savings", 50));
  HALO_RETURN_IF_ERROR(Book(*store, "checking", -30));
  HALO_ASSIGN_OR_RETURN(const std::int64_t balance, store->Read(kAccounts, "checking"));
  std::cout << "balance: " << balance << "\n";
  std::cout << "overdraft: " << Book(*store, "checking", -balance - 1) << "\n";

  HALO_ASSIGN_OR_RETURN(const auto history, store->History(kAccounts, "checking"));
  Print("history", history);
  HALO_ASSIGN_OR_RETURN(const auto events, subscription.Next());
  Print("subscription", events);
  return absl::OkStatus();
}

int main(int argc, char** argv) {
  engine::SetLogLevel(engine::Severity::kWarning);
  const absl::Status status = Run(argc > 1 ? argv[1] : "ledger-data");
  if (!status.ok()) {
    std::cerr << status << "\n";
  }
  return status.ok() ? 0 : 1;
}
