// usage: disk_program STORE CACHE RECORD [fork]
//
// Opens the tickets on disk, and hangs before it folds that many records. Otherwise it prints what
// it has, and writes one more pair. It closes the store only after `main`, too late for a flush.
// With `fork`, it first waits for a child that calls exit, as one does whose exec has failed.

#include <iostream>

#include <sys/wait.h>
#include <unistd.h>

#include "engine/on_disk.h"
#include "tests/engine/tables/disk/tickets.h"

namespace {

std::unique_ptr<engine::Store> store;

bool HasChildThatExits() {
  const pid_t child = fork();
  if (child == 0) {
    alarm(20);
    static auto* volatile const kept = store.release();  // It is the parent's.
    std::exit(kept == nullptr ? 1 : 7);  // NOLINT(concurrency-mt-unsafe): it has one thread.
  }
  int status = 0;
  return waitpid(child, &status, 0) == child && WIFEXITED(status) && WEXITSTATUS(status) == 7;
}

}  // namespace

int main(int argc, char** argv) {
  const engine::Tickets tickets;
  static int folds = 0;
  const auto evolve = [hanging = std::stoi(argv[3])](engine::Ticket ticket,
                                                     std::string_view event) {
    if (++folds == hanging) {
      std::cout << "hangs\n" << std::flush;
      pause();
    }
    return engine::Tickets::Add(std::move(ticket), event);
  };
  const engine::EventTable<engine::Ticket> table(1, "tickets", evolve, tickets.Codec());
  const engine::UniqueIndex<engine::Ticket> by_label(table, "by-label", &engine::Ticket::label);
  store =
      engine::Store::Open(argv[1], {table, by_label, tickets.log, tickets.log_by_amount},
                          {.snapshot_dir = argv[2],
                           .on_disk = engine::OnDisk({table, tickets.log}, {.memory = 1 << 20})})
          .value();
  if (argc > 4 && !HasChildThatExits()) {
    return 2;
  }
  std::string next_key;
  const absl::Status read = store->Read([&](const engine::Reader& state) {
    next_key = std::to_string(state.CountPrefix(table, ""));
    std::cout << next_key << " tickets, " << state.Get(tickets.log_by_amount, "1").sum
              << " logged, " << folds << " folded\n";
  });
  const auto pair = [&](const engine::Reader&) {
    return engine::Changes{table.Append(next_key, "1 "), tickets.log.Append("1 ")};
  };
  return read.ok() && store->Write(pair).ok() ? 0 : 1;
}
