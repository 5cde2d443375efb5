// Measures an outbox on Postgres: its rate with 32 keys at once, and what parked events cost.
//
// The slow receiver needs 100 ms, so one key at a time gets ten events a second. The program fails
// if a key's events come out of order, or a must is missed.

#include <iostream>
#include <random>

#include <absl/strings/numbers.h>

#include "bench/support/figures.h"
#include "bench/support/or_die.h"
#include "bench/targets/table.h"
#include "engine/base/await.h"
#include "engine/store.h"
#include "tests/support/postgres.h"

namespace bench {
namespace {

using std::chrono::milliseconds;

constexpr std::size_t kOutboxRounds = 3;
constexpr int kKeysAtOnce = 32;
constexpr std::uint64_t kSlowEvents = 1600;

const engine::EventTable<int> kMailed(1, "mailed",
                                      [](int count, std::string_view) { return count + 1; });
const engine::EventLog kDeadLetters(2, "dead-letters");

using KeyOfEvent = std::function<std::uint64_t(std::uint64_t event)>;

// A new store with events to send.
class OutboxStore {
 public:
  OutboxStore(std::uint64_t events, const KeyOfEvent& key_of) {
    static int stores = 0;
    const std::string name = "outbox" + std::to_string(++stores);
    store_ = OrDie(engine::Store::Open(OrDie(support::SharedCluster().CreateDatabase(name)),
                                       {kMailed, kDeadLetters}));
    engine::Changes changes;
    for (std::uint64_t i = 0; i < events; ++i) {
      changes.push_back(kMailed.Append(std::to_string(key_of(i)), "a small event"));
      if (changes.size() == 1000 || i + 1 == events) {
        OrDie(store_->Write([&](const engine::Reader&) { return changes; }));
        changes.clear();
      }
    }
  }

  void Start(const engine::JobOptions& options, engine::Duration delay = {}) {
    const auto send = [this, delay](const engine::Record& event, engine::Term&) {
      if (is_refusing) {
        return absl::NotFoundError("no address");
      }
      if (delay > engine::Duration::zero()) {
        engine::SleepFor(delay);
      }
      const engine::MutexLock lock(mutex_);
      if (std::exchange(last_[event.key], event.position) != event.previous) {
        OrDie(absl::InternalError("a key's events have come out of order"));
      }
      return absl::OkStatus();
    };
    job_ = OrDie(store_->RunOutbox("mail", kMailed, send, options));
  }

  // Returns the microseconds from the start of `begin` until the job has nothing left to do.
  double MicrosUntilDone(std::uint64_t parked, const std::function<void()>& begin) {
    const engine::Duration start = engine::SystemClock().SinceBoot();
    begin();
    for (engine::JobHealth job; job.lag != 0 || job.parked != parked;) {
      engine::SleepFor(milliseconds(1));
      job = store_->Health().jobs.at(0);
    }
    return std::chrono::duration<double, std::micro>(engine::SystemClock().SinceBoot() - start)
        .count();
  }

  engine::Store& store() { return *store_; }

  std::atomic<bool> is_refusing = false;

 private:
  engine::Mutex mutex_;
  std::map<std::string, engine::Position> last_;
  std::unique_ptr<engine::Store> store_;
  std::unique_ptr<engine::Job> job_;
};

double RateOfOutbox(std::uint64_t events, const KeyOfEvent& key_of, int keys,
                    engine::Duration delay) {
  OutboxStore outbox(events, key_of);
  return 1e6 * static_cast<double>(events) /
         outbox.MicrosUntilDone(0, [&] { outbox.Start({.parallel_keys = keys}, delay); });
}

void AddRates(std::uint64_t events, std::vector<Row>& rows) {
  std::mt19937_64 random(events);
  const KeyOfEvent any = [&](std::uint64_t) { return random() % 10'000; };
  const std::vector<std::pair<std::string, KeyOfEvent>> shapes = {
      {"32 keys in turn", [](std::uint64_t event) { return event % kKeysAtOnce; }},
      {"10,000 keys at random", any},
      {"keys with ten events in a row", [](std::uint64_t event) { return event / 10; }}};
  const auto add = [&](const Target& target, const std::function<Round()>& measure) {
    std::generate_n(std::back_inserter(rows.emplace_back(Row{target, {}}).rounds), kOutboxRounds,
                    measure);
  };
  for (const auto& shape : shapes) {
    add({"a slow receiver, " + shape.first, "one key at a time", Measure::kRate, 25}, [&] {
      return Round{RateOfOutbox(kSlowEvents, shape.second, kKeysAtOnce, milliseconds(100)),
                   RateOfOutbox(20, shape.second, 1, milliseconds(100))};
    });
  }
  add({"a receiver that takes no time", "one key at a time"}, [&] {
    return Round{RateOfOutbox(events, any, kKeysAtOnce, {}), RateOfOutbox(events, any, 1, {})};
  });
}

// Each of a hundred keys fails its first event, and has its later ones parked behind that.
void AddParking(std::uint64_t events, std::vector<Row>& rows) {
  const KeyOfEvent key_of = [](std::uint64_t event) { return event % 100; };
  const std::string of_events = " " + WithCommas(events) + " events";
  Row parking{{"park" + of_events, "sending them", Measure::kTime}, {}};
  Row skipping{{"skip one of" + of_events, "sending them", Measure::kTime}, {}};
  Row retrying{{"retry" + of_events, "sending them", Measure::kTime}, {}};
  while (parking.rounds.size() < kOutboxRounds) {
    const double sending = 1e6 * static_cast<double>(events) / RateOfOutbox(events, key_of, 1, {});
    OutboxStore outbox(events, key_of);
    outbox.is_refusing = true;
    const auto park = [&] { outbox.Start({.park_after = 1, .parked = kDeadLetters}); };
    parking.rounds.push_back({outbox.MicrosUntilDone(events, park), sending});
    outbox.is_refusing = false;
    const auto skip = [&] {
      OrDie(outbox.store().SkipEvent("mail", kMailed, engine::Position{events}));
    };
    skipping.rounds.push_back({outbox.MicrosUntilDone(events - 1, skip), sending});
    const auto retry = [&] { OrDie(outbox.store().RetryParked("mail", {kMailed})); };
    retrying.rounds.push_back({outbox.MicrosUntilDone(0, retry), sending});
  }
  rows.insert(rows.end(), {parking, skipping, retrying});
}

}  // namespace
}  // namespace bench

int main(int argc, char** argv) {
  std::uint64_t events = 100'000;
  if (argc > 2 || (argc == 2 && !absl::SimpleAtoi(argv[1], &events)) || events == 0) {
    std::cerr << "usage: ./dev bench outbox [EVENTS]\n";
    return 2;
  }
  engine::SetLogLevel(engine::Severity::kError);
  std::vector<bench::Row> rows;
  bench::AddRates(events, rows);
  bench::AddParking(events, rows);
  std::cout << TableOf(rows);
  return std::ranges::any_of(rows, bench::MissesMust) ? 1 : 0;
}
