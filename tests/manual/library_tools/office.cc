// A program on engine::Store with a job of each kind, on which an operator's commands are tried.
//
// `office WHERE WORD...` prints `done` once it has opened the store. Its words are:
//   jobs          runs the jobs
//   post          runs them with `post` as the new name of `mail`
//   parks         lets `mail` send four keys at once, and park what it cannot send in the log 9
//   release=N     gives it that number
//   unique        declares the unique index `by-seat`
//   extra=NAME    declares the log 9 with that name
// It then answers each line of its input with one of its own:
//   book KEY TEXT N   appends the text N times to that key of `bookings`; `held` is due at once
//   note TEXT         appends the text to `notes`, and `extra TEXT` to the log 9
//   put KEY TEXT      puts the text into `settings`, or without one removes the key
//   remove            removes the job `count`
//   show              prints what the jobs have done in this process, and their health, as JSON

#include <atomic>
#include <iostream>
#include <sstream>

#include "engine/base/await.h"
#include "engine/base/mutex.h"
#include "engine/store.h"
#include "engine/store/peers.h"

namespace {

struct Booking {
  std::string seat;
  std::optional<engine::Timestamp> expires;
};

const engine::EventTable<Booking> kBookings(1, "bookings",
                                            [](const Booking&, const engine::Record& event) {
                                              const bool is_held = event.payload.view() == "held";
                                              return Booking{
                                                  std::string(event.payload.view()),
                                                  is_held ? std::optional(event.at) : std::nullopt};
                                            });
const engine::DueIndex<Booking> kByExpiry(kBookings, "by-expiry", &Booking::expires);
const engine::UniqueIndex<Booking> kBySeat(kBookings, "by-seat", &Booking::seat);
const engine::EventLog kNotes(2, "notes");
const engine::EventLog kCounted(3, "counted");
const engine::StateTable<std::string> kSettings(4, "settings", [](const engine::Record& row) {
  return std::string(row.payload.view());
});

class Office {
 public:
  absl::Status Open(const std::string& where, const std::vector<std::string>& words) {
    std::vector<engine::Stream> streams = {kBookings, kByExpiry, kNotes, kCounted, kSettings};
    engine::StoreOptions options{.lease_ttl = std::chrono::seconds(3)};
    for (const std::string& word : words) {
      const std::string value = word.substr(word.find('=') + 1);
      if (word.starts_with("release=")) {
        options.release = static_cast<std::uint32_t>(std::stoul(value));
      } else if (word.starts_with("extra=")) {
        extra_ = engine::EventLog(9, value);
        streams.push_back(extra_);
      } else if (word == "unique") {
        streams.push_back(kBySeat);
      }
    }
    ASSIGN_OR_RETURN(store_, engine::Store::Open(where, streams, options));
    const bool is_renamed = std::ranges::count(words, "post") > 0;
    engine::JobOptions mail = {.former_name = is_renamed ? "mail" : ""};
    if (std::ranges::count(words, "parks") > 0) {
      mail = {.park_after = 1, .parked = extra_, .parallel_keys = 4};
    }
    return is_renamed || std::ranges::count(words, "jobs") > 0 ? StartJobs(mail) : absl::OkStatus();
  }

  std::string Answer(const std::string& line) {
    std::string verb;
    std::string first;
    std::string second;
    int times = 1;
    std::istringstream(line) >> verb >> first >> second >> times;
    if (verb == "show") {
      return Show();
    }
    if (verb == "remove") {
      return store_->RemoveJob("count", {kNotes}).ToString();
    }
    engine::Changes changes;
    if (verb == "book") {
      changes.assign(static_cast<std::size_t>(times), kBookings.Append(first, second));
    } else if (verb == "put") {
      changes.push_back(second.empty() ? kSettings.Remove(first) : kSettings.Put(first, second));
    } else {
      changes.push_back((verb == "note" ? kNotes : extra_).Append(first));
    }
    const auto written = store_->Write([&](const engine::Reader&) { return changes; },
                                       {.timeout = std::chrono::seconds(3)});
    return written.ok() ? "done" : written.status().ToString();
  }

 private:
  absl::Status StartJobs(const engine::JobOptions& mail) {
    const auto send = [this](const engine::Record& event, engine::Term& /*term*/) {
      if (event.payload.view() == "bad") {
        return absl::InvalidArgumentError("no address");
      }
      const engine::MutexLock lock(mutex_);
      sent_ += (sent_.empty() ? "" : " ") + std::string(event.payload.view());
      return absl::OkStatus();
    };
    const auto count = [](const engine::Reader& /*state*/, const engine::Record& /*event*/) {
      return engine::Changes{kCounted.Append("1")};
    };
    const auto expire = [](const engine::Reader& /*state*/, std::string_view key, const Booking&) {
      return engine::Changes{kBookings.Append(std::string(key), "expired")};
    };
    const auto sweep = [this](engine::Term& term) {
      is_sweeping_ = true;
      while (term.valid()) {
        engine::SleepFor(std::chrono::milliseconds(20));
      }
      is_sweeping_ = false;
      return absl::OkStatus();
    };
    ASSIGN_OR_RETURN(jobs_.emplace_back(),
                     store_->RunOutbox(mail.former_name.empty() ? "mail" : "post",
                                       {kBookings, kNotes}, send, mail));
    ASSIGN_OR_RETURN(jobs_.emplace_back(), store_->SubscribeAsLeader("count", kNotes, count));
    ASSIGN_OR_RETURN(jobs_.emplace_back(), store_->RunWhenDue("expire", kByExpiry, expire));
    ASSIGN_OR_RETURN(jobs_.emplace_back(), store_->RunAsLeader("sweeper", sweep));
    return absl::OkStatus();
  }

  std::string Show() {
    std::string paused;
    for (const engine::JobHealth& job : store_->Health().jobs) {
      if (job.is_paused) {
        paused += (paused.empty() ? "" : " ") + job.lease;
      }
    }
    const engine::MutexLock lock(mutex_);
    return R"({"sent":")" + sent_ + R"(","paused":")" + paused + R"(","sweeping":)" +
           (is_sweeping_ ? "true}" : "false}");
  }

  engine::EventLog extra_ = kNotes;
  engine::Mutex mutex_;
  std::string sent_ ABSL_GUARDED_BY(mutex_);
  std::atomic<bool> is_sweeping_ = false;
  std::unique_ptr<engine::Store> store_;
  std::vector<std::unique_ptr<engine::Job>> jobs_;
};

}  // namespace

int main(int argc, char** argv) {
  engine::SetLogLevel(engine::Severity::kError);
  engine::absence_time = std::chrono::seconds(1);
  Office office;
  if (const absl::Status opened = office.Open(argv[1], {argv + 2, argv + argc}); !opened.ok()) {
    std::cerr << opened << "\n";
    return 1;
  }
  std::cout << "done\n" << std::flush;
  for (std::string line; std::getline(std::cin, line);) {
    std::cout << office.Answer(line) << "\n" << std::flush;
  }
  return 0;
}
