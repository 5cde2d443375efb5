// A program on engine::Store, whose stores the tools are tried on. No number of its streams is one
// of the server's, so nothing but the tools' own care keeps them from adding those.
//
// `shop WHERE` answers each line of its input, and then prints `done`:
//   fill          writes events, states, an audit entry and a job's checkpoint, and compacts
//   order HEX     appends these bytes to `orders`
//   person K HEX  puts these bytes into `people` under the key K, or without any removes the key
//   crowd N       puts N people of a kilobyte each
//   mail HEX      appends these bytes to `mails`
//   seal K        appends an order that is sealed for the person K, and prints their key
//   purge         purges `people`
//   show          prints the state
// `shop WHERE first` is a release that has only `orders`, and `shop WHERE keys` adds `keys`.
// `shop DIRECTORY STREAM KEY PREVIOUS FLAGS PAYLOAD` appends a row that no Store would write.

#include <iostream>

#include "engine/base/await.h"
#include "engine/base/bytes.h"
#include "engine/person_keys.h"
#include "engine/sqlite/backend.h"
#include "engine/sqlite/catalogue.h"
#include "engine/store.h"

namespace {

using std::chrono::milliseconds;

std::string TextOf(const engine::Record& record) {
  return std::string(record.payload.view());
}
int CountEvent(int count, const engine::Record& /*event*/) {
  return count + 1;
}
const engine::EventTable<int> kOrders(101, "orders", CountEvent);
const engine::StateTable<std::string> kPeople(102, "people", TextOf, milliseconds(1));
const engine::EventTable<int> kMails(103, "mails", CountEvent);
const engine::PersonKeys kKeys(104, "keys");

absl::Status Commit(engine::Store& store, const engine::Changes& changes,
                    const engine::Metadata& metadata = {}) {
  return store
      .Write(
          [&](const engine::Reader& /*state*/) { return changes; },
          {.audit = engine::AuditDraft{.actor = "clerk", .action = "sell"}, .metadata = metadata})
      .status();
}

absl::Status WaitUntil(const std::function<bool()>& holds) {
  const auto deadline = engine::Deadline::After(std::chrono::minutes(1));
  while (!holds()) {
    if (deadline.Remaining() <= engine::Duration::zero()) {
      return absl::DeadlineExceededError("the job or the compaction has not run");
    }
    engine::Awaited<bool>().Wait(engine::Deadline::After(milliseconds(10))).IgnoreError();
  }
  return absl::OkStatus();
}

absl::Status Fill(engine::Store& store) {
  for (const engine::Changes& changes : std::vector<engine::Changes>{
           {kPeople.Put("ann", "Ann"), kPeople.Put("ben", "Ben"), kPeople.Put("cy", "Cy")},
           {kPeople.Put("ann", "Ann Müller"), kPeople.Remove("ben")},
           {kPeople.Put("di", "Di"), kPeople.Remove("cy")},
           {kOrders.Append("o-1", "placed"), kOrders.Append("o-1", "paid\n\u009b")},
           {kOrders.Append("\xff", std::string("\0\x1b", 2))}}) {
    RETURN_IF_ERROR(Commit(store, changes));
  }
  const auto mail = [](const engine::Reader& /*state*/, const engine::Record& /*event*/) {
    return engine::Changes{kMails.Append("all", "sent")};
  };
  ASSIGN_OR_RETURN(const auto job, store.SubscribeAsLeader("mailer", kOrders, mail));
  return WaitUntil([&] {
    const auto ann = store.History(kPeople, "ann");
    return store.Read(kMails, "all").value_or(0) == 3 && ann.ok() && ann->size() == 1;
  });
}

absl::Status Show(engine::Store& store) {
  return store.Read([](const engine::Reader& state) {
    const auto print = [](std::string_view key, const auto& value) {
      std::cout << engine::ToHex(key) << "=" << value << "\n";
    };
    state.ForEach(kOrders, "", print);
    state.ForEach(kPeople, "", print);
    state.ForEach(kMails, "", print);
  });
}

absl::Status AddCrowd(engine::Store& store, int size) {
  engine::Changes changes;
  for (int i = 0; i < size; ++i) {
    changes.push_back(kPeople.Put("p-" + std::to_string(i), std::string(1024, 'p')));
  }
  return Commit(store, changes);
}

absl::Status SealOrder(engine::Store& store, const std::string& person) {
  const auto order = [&](const engine::Reader& state) -> engine::Decision {
    engine::Changes changes;
    ASSIGN_OR_RETURN(const std::string address, kKeys.Seal(state, person, "an address", changes));
    changes.push_back(kOrders.Append("o-4", address));
    return changes;
  };
  RETURN_IF_ERROR(store.Write(order).status());
  ASSIGN_OR_RETURN(const auto key, store.Read(kKeys, person));
  std::cout << engine::ToHex(key) << "\n";
  return absl::OkStatus();
}

std::vector<engine::Stream> StreamsOf(const std::string& release) {
  if (release == "first") {
    return {kOrders};
  }
  std::vector<engine::Stream> streams = {kOrders, kPeople, kMails, engine::Store::MetadataLog()};
  if (release == "keys") {
    streams.push_back(kKeys);
  }
  return streams;
}

absl::Status Serve(const std::string& where, const std::string& release) {
  ASSIGN_OR_RETURN(const auto store,
                   engine::Store::Open(where, StreamsOf(release),
                                       {.compaction_interval = milliseconds(50),
                                        .confirmed_time = engine::SystemClock().Now()}));
  for (std::string line; std::getline(std::cin, line);) {
    if (line.starts_with("order ")) {
      const std::string bytes = engine::FromHex(line.substr(6)).value_or("");
      RETURN_IF_ERROR(Commit(*store, {kOrders.Append("o-2", bytes)}));
    } else if (line.starts_with("person ")) {
      const std::string key = line.substr(7, 1);
      const std::string bytes = engine::FromHex(line.substr(9)).value_or("");
      const engine::Change change = bytes.empty() ? kPeople.Remove(key) : kPeople.Put(key, bytes);
      RETURN_IF_ERROR(Commit(*store, {kOrders.Append("o-3", key), change}, {{"person", key}}));
    } else if (line.starts_with("crowd ")) {
      RETURN_IF_ERROR(AddCrowd(*store, std::stoi(line.substr(6))));
    } else if (line.starts_with("mail ")) {
      const std::string bytes = engine::FromHex(line.substr(5)).value_or("");
      RETURN_IF_ERROR(Commit(*store, {kMails.Append("all", bytes)}));
    } else if (line.starts_with("seal ")) {
      RETURN_IF_ERROR(SealOrder(*store, line.substr(5)));
    } else if (line == "purge") {
      RETURN_IF_ERROR(store->Purge(kPeople));
    } else {
      RETURN_IF_ERROR(line == "fill" ? Fill(*store) : Show(*store));
    }
    std::cout << "done\n" << std::flush;
  }
  return absl::OkStatus();
}

absl::Status Forge(const std::vector<std::string>& words) {
  const auto never = engine::Deadline::Infinite();
  ASSIGN_OR_RETURN(const engine::Catalogue catalogue, engine::file::ReadCatalogue(words.at(0)));
  ASSIGN_OR_RETURN(const auto files, engine::file::Open(catalogue, {.dir = words.at(0)}));
  ASSIGN_OR_RETURN(const auto transaction, files->journal().Begin(never));
  ASSIGN_OR_RETURN(const engine::LockedState state, transaction->Read({}));
  engine::Record row;
  row.stream = std::ranges::find(catalogue, words.at(1), &engine::StreamSpec::name)->id;
  const auto tail = std::ranges::find(state.tails, row.stream, &engine::StreamTail::stream);
  row.position = Next(tail->position);
  row.tx = Next(state.last_tx);
  row.key = words.at(2);
  row.previous = engine::Position{std::stoull(words.at(3))};
  row.flags = static_cast<std::uint16_t>(std::stoi(words.at(4)));
  row.at = state.now;
  row.payload = engine::Payload(words.at(5));
  row.checksum = RowChecksum(row);
  row.digest = ChainDigest(tail->digest, row);
  RETURN_IF_ERROR(transaction->Append({row}, {}));
  return transaction->Commit(never).why;
}

}  // namespace

int main(int argc, char** argv) {
  engine::SetLogLevel(engine::Severity::kError);
  const std::vector<std::string> words(argv + 1, argv + argc);
  const absl::Status status = words.size() <= 2 ? Serve(words.at(0), words.back()) : Forge(words);
  if (!status.ok()) {
    std::cerr << status << "\n";
  }
  return status.ok() ? 0 : 1;
}
