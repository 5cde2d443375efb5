// library_roll_test.py builds this program with the preceding release's library and with today's,
// so it uses only what that release's manual shows.
//
// `post_office WHERE SNAPSHOTS SENT` opens a store and starts its jobs, of which the outbox appends
// to the file SENT. It then answers each line `TAG COMMAND ARGUMENT...` of its input with the line
// `TAG OK RESULT` or `TAG ERROR`. Several commands run at once.

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <fstream>
#include <functional>
#include <future>
#include <iostream>
#include <map>
#include <sstream>
#include <string>
#include <vector>

#include "engine/base/mutex.h"
#include "engine/read_models.h"
#include "engine/store.h"

namespace {

using engine::Changes;
using engine::Reader;
using engine::Store;
using Answer = absl::StatusOr<std::string>;

constexpr int kWorkers = 4;

std::atomic<std::int64_t> counted_events = 0;

std::int64_t CountEvent(std::int64_t count, std::string_view /*event*/) {
  ++counted_events;
  return count + 1;
}

std::string TextOf(std::string_view bytes) {
  return std::string(bytes);
}

// A parcel is a person's id, a line feed, and a sealed address.
std::string PersonOf(std::string_view parcel) {
  return TextOf(parcel.substr(0, parcel.find('\n')));
}

std::string LastEvent(const std::string& /*state*/, std::string_view event) {
  return TextOf(event);
}

const engine::StateCodec<std::int64_t> kCountCodec = {
    .save = [](std::int64_t count) { return std::to_string(count); },
    .load = [](std::string_view bytes) -> std::int64_t { return std::stoll(TextOf(bytes)); },
    .reuse_across_builds = true};
const engine::StateCodec<std::string> kTextCodec = {
    .save = TextOf, .load = TextOf, .reuse_across_builds = true};

const engine::EventTable<std::int64_t> kCounters(1, "counters", CountEvent, kCountCodec);
const engine::StateTable<std::string> kRentals(2, "rentals", TextOf, kTextCodec);
const engine::UniqueIndex<std::string> kByBox(kRentals, "by-box", TextOf);
const engine::PersonKeys kKeys(3, "person-keys");
const engine::EventTable<std::string> kParcels(4, "parcels", LastEvent, kTextCodec);
const engine::DerivedTable<std::int64_t> kReceived(kParcels, "received", PersonOf, CountEvent,
                                                   kCountCodec);
// A reminder is its time, or empty once it is done.
const engine::EventTable<std::string> kReminders(5, "reminders", LastEvent, kTextCodec);
const engine::DueIndex<std::string> kByTime(kReminders, "by-time", [](const std::string& time) {
  return engine::ParseTimestamp(time);
});

// A write's id is also its retry key.
struct Request {
  std::string id;
  std::string subject;

  engine::WriteOptions Once() const { return {.retry_key = id, .request = subject}; }
};

// Returns the counter's next number.
Answer Draw(Store& store, const Request& request, const engine::WriteOptions& options) {
  const auto draw = [&](const Reader& state) {
    return engine::Outcome<std::string>{{kCounters.Append(request.subject, request.id)},
                                        std::to_string(state.Get(kCounters, request.subject) + 1)};
  };
  return store.Execute(draw, options);
}

Answer DrawPlaced(Store& store, const Request& request) {
  return Draw(store, request, request.Once());
}

Answer DrawPinned(Store& store, const Request& request) {
  engine::WriteOptions options = request.Once();
  options.audit = {.actor = "clerk", .action = "counter.draw", .target = request.subject};
  options.metadata = {{"actor", "clerk"}};
  return Draw(store, request, options);
}

Answer Rent(Store& store, const Request& request) {
  const auto rent = [&](const Reader&) {
    return Changes{kRentals.Put(request.id, request.subject)};
  };
  const absl::Status status = store.Write(rent, request.Once()).status();
  if (engine::IsKeyTaken(kByBox, status)) {
    return "taken";
  }
  HALO_RETURN_IF_ERROR(status);
  return "rented";
}

Answer Ship(Store& store, const Request& request) {
  const auto ship = [&](const Reader& state) -> engine::Decision {
    Changes changes = {kReminders.Append(request.id, engine::FormatTimestamp(state.now()))};
    HALO_ASSIGN_OR_RETURN(const std::string sealed,
                          kKeys.Seal(state, request.subject, "street-" + request.id, changes));
    changes.push_back(kParcels.Append(request.id, request.subject + "\n" + sealed));
    return changes;
  };
  HALO_RETURN_IF_ERROR(store.Write(ship, request.Once()).status());
  return "shipped";
}

Answer Erase(Store& store, const Request& request) {
  HALO_RETURN_IF_ERROR(store.Erase(kKeys, request.id));
  return "erased";
}

// Returns a word `TABLE/KEY=VALUE` for each row.
Answer Show(Store& store, const Request& /*request*/) {
  return store.Query([](const Reader& state) {
    std::ostringstream out;
    const auto print = [&out](const char* table) {
      return [&out, table](std::string_view key, const auto& value) {
        out << ' ' << table << '/' << key << '=' << value;
      };
    };
    state.Scan(kCounters, {}, print("counters"));
    state.Scan(kRentals, {}, print("rentals"));
    state.Scan(kReceived, {}, print("received"));
    state.Scan(kByBox, {}, [&](std::string_view box, std::string_view key, const std::string&) {
      print("by-box")(box, key);
    });
    state.Scan(kParcels, {}, [&](std::string_view key, const std::string& parcel) {
      const std::string person = PersonOf(parcel);
      const auto address = kKeys.Open(state, person, parcel.substr(person.size() + 1));
      print("parcels")(key, address.ok() ? address->value_or("erased") : "unreadable");
    });
    return out.str();
  });
}

// Returns the metrics in one line, unless the process has noticed a fault.
Answer Inspect(Store& store, const Request& /*request*/) {
  const engine::StoreHealth health = store.Health();
  if (!health.differing_tables.empty() || !health.clashes.empty() || !health.lost_writes.empty()) {
    return absl::DataLossError(store.Metrics());
  }
  return store.Metrics();
}

Answer Stop(Store& store, const Request& /*request*/) {
  store.Stop();
  return "stopped";
}

const std::map<std::string, std::function<Answer(Store&, const Request&)>> kCommands = {
    {"draw", DrawPlaced}, {"draw-audited", DrawPinned},
    {"rent", Rent},       {"ship", Ship},
    {"erase", Erase},     {"show", Show},
    {"inspect", Inspect}, {"stop", Stop}};

void Print(const std::string& tag, const Answer& answer) {
  static engine::Mutex output;
  std::string text = answer.ok() ? "OK " + *answer : answer.status().ToString();
  std::ranges::replace(text, '\n', ';');
  const engine::MutexLock lock(output);
  std::cout << tag << ' ' << text << '\n' << std::flush;
}

bool ReadLine(std::string& line) {
  static engine::Mutex input;
  const engine::MutexLock lock(input);
  return static_cast<bool>(std::getline(std::cin, line));
}

void Serve(Store& store) {
  for (std::string line; ReadLine(line);) {
    std::string tag;
    std::string command;
    Request request;
    std::istringstream(line) >> tag >> command >> request.id >> request.subject;
    Print(tag, kCommands.at(command)(store, request));
  }
}

absl::Status Run(const std::string& where, const std::string& snapshots, const std::string& sent) {
  HALO_ASSIGN_OR_RETURN(
      const auto store,
      Store::Open(where,
                  {kCounters, kRentals, kByBox, kKeys, kParcels, kReceived, kReminders, kByTime,
                   Store::MetadataLog()},
                  {.lease_ttl = std::chrono::seconds(3), .snapshot_dir = snapshots}));
  const std::int64_t replayed = counted_events;

  const auto charge = [](const Reader&, const engine::Record& parcel) {
    return Changes{kCounters.Append("fee-" + parcel.key, "")};
  };
  const auto remind = [](const Reader&, std::string_view key, const std::string&) {
    return Changes{kReminders.Append(TextOf(key), ""),
                   kCounters.Append("reminder-" + TextOf(key), "")};
  };
  const auto send = [&sent](const engine::Record& parcel, engine::Term&) {
    std::ofstream(sent, std::ios::app) << parcel.key + "\n";
    return absl::OkStatus();
  };
  HALO_ASSIGN_OR_RETURN(const auto fees, store->SubscribeAsLeader("fees", kParcels, charge));
  HALO_ASSIGN_OR_RETURN(const auto timer, store->RunWhenDue("remind", kByTime, remind));
  HALO_ASSIGN_OR_RETURN(const auto outbox, store->RunOutbox("post", kParcels, send));

  Print("open", std::to_string(replayed));
  std::vector<std::future<void>> workers(kWorkers);
  for (std::future<void>& worker : workers) {
    worker = std::async(std::launch::async, Serve, std::ref(*store));
  }
  return absl::OkStatus();
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 4) {
    std::cerr << "usage: post_office WHERE SNAPSHOTS SENT\n";
    return 2;
  }
  // Otherwise each read would flush the output without its lock.
  std::cin.tie(nullptr);
  const absl::Status status = Run(argv[1], argv[2], argv[3]);
  if (!status.ok()) {
    Print("open", status);
  }
  return status.ok() ? 0 : 1;
}
