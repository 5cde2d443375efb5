// Appends each line `AMOUNT ACCOUNT` of its input to the ledger, all in one write.
//
// usage: bookings STORE

#include <iostream>

#include "engine/store.h"

namespace {

absl::Status Book(const std::string& where) {
  const engine::EventTable<int> accounts(1, "accounts", [](int, std::string_view) { return 0; });
  engine::Changes changes;
  std::string amount;
  std::string account;
  while (std::getline(std::cin, amount, ' ') && std::getline(std::cin, account)) {
    changes.push_back(accounts.Append(account, amount));
  }
  ASSIGN_OR_RETURN(const auto store, engine::Store::Open(where, {accounts}));
  return store->Write([&](const engine::Reader&) { return changes; }).status();
}

}  // namespace

int main(int argc, char** argv) {
  const absl::Status status = argc == 2 ? Book(argv[1]) : absl::InvalidArgumentError("no store");
  std::cerr << status << "\n";
  return status.ok() ? 0 : 1;
}
