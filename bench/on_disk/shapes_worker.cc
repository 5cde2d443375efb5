// usage: on_disk_shapes_worker STORE CACHE MIB PART ROWS [replay]
//
// Runs one part of the benchmark in a process of its own, and prints a name and a figure on each
// line. The table has a budget of MIB, or is in memory if CACHE is empty. PART is `queue`,
// `timers`, `failing` or a shape of shapes.h. With `replay`, it only opens the store.

#include <algorithm>
#include <thread>

#include "bench/on_disk/shapes.h"
#include "bench/on_disk/transfers.h"
#include "bench/on_disk/usage.h"
#include "bench/support/figures.h"
#include "bench/support/or_die.h"
#include "engine/on_disk.h"

namespace bench {
namespace {

constexpr std::size_t kBytesOfWord = 7;
constexpr std::uint64_t kTimedWrites = 200;

// An event that begins with a plus is added to the text, and any other replaces it.
std::string EvolveText(std::string text, std::string_view event) {
  return event.starts_with('+') ? std::move(text.append(event)) : std::string(event);
}

engine::StateCodec<std::string> CodecOfTexts() {
  return {.save = [](const std::string& text) { return text; },
          .load = [](std::string_view saved) { return std::string(saved); }};
}

std::vector<std::string> WordsOfText(const std::string& text) {
  std::vector<std::string> words;
  for (std::size_t at = 0; at < text.size(); at += kBytesOfWord) {
    words.push_back(text.substr(at + 1, 4));
  }
  return words;
}

// The text of a row that is due is its kind, a space, and the time.
std::optional<engine::Timestamp> TimeOfText(const std::string& text) {
  const std::size_t space = text.find(' ');
  return space == std::string::npos
             ? std::nullopt
             : std::optional(engine::Timestamp{std::stoll(text.substr(space))});
}

struct Texts {
  std::vector<engine::Stream> StreamsOf(std::string_view part) const {
    if (part == "models") {
      return {table, by_head, by_group, copies};
    }
    if (part == "timers" || part == "failing") {
      return {table, due};
    }
    if (part == "words" || part == "queue") {
      return {table, part == "words" ? by_word : by_group};
    }
    return {table};
  }

  const engine::EventTable<std::string> table{1, "texts", EvolveText, CodecOfTexts()};
  const engine::Index<std::string> by_word{table, "by-word", WordsOfText};
  const engine::Index<std::string> by_group{
      table, "by-group", [](const std::string& text) { return text.substr(0, 4); }};
  const engine::UniqueIndex<std::string> by_head{
      table, "by-head", [](const std::string& text) { return text.substr(0, 24); }};
  const engine::DerivedTable<std::string> copies{
      table, "copies", [](std::string_view event) { return event.substr(24, 24); }, EvolveText,
      CodecOfTexts()};
  const engine::DueIndex<std::string> due{table, "due", TimeOfText};
};

class TextsWorker {
 public:
  TextsWorker(engine::Store& store, const Texts& texts) : store_(store), texts_(texts) {}

  void WriteShape(const DataShape& shape, std::uint64_t rows) {
    WriteMany(rows * shape.events_of_row, shape.events_of_write, [&](std::uint64_t number) {
      std::string event =
          "+" + DigitsOf('e', number, std::min<std::size_t>(shape.event_bytes, 700));
      event.resize(shape.event_bytes, '.');
      return texts_.table.Append(KeyOfTransfer(number % rows), std::move(event));
    });
  }

  // It times single writes before each tenth of the queue, and after the last one.
  void WorkOffQueue(std::uint64_t rows) {
    WriteRows("ticket", rows + 11 * kTimedWrites, "open");
    const auto take = [&](std::size_t count) {
      Write([&](const engine::Reader& state) {
        engine::Changes changes;
        state.Scan(texts_.by_group, "open", {.limit = count},
                   [&](std::string_view key, const std::string& /*text*/) {
                     changes.push_back(texts_.table.Append(std::string(key), "done"));
                   });
        return changes.size() == count ? engine::Decision(changes)
                                       : absl::InternalError("the queue lacks a row");
      });
    };
    const double first = MedianCost([&] { take(1); });
    double worst = 0;
    for (int tenth = 0; tenth < 10; ++tenth) {
      for (std::uint64_t taken = 100; taken <= rows / 10; taken += 100) {
        take(100);
      }
      worst = std::max(worst, MedianCost([&] { take(1); }));
    }
    PrintFigure("first", first);
    PrintFigure("later", worst);
  }

  // The earliest timer fails once, so its retry competes with all others.
  void ExpireTimers(std::uint64_t rows) {
    const auto write = [&] { WriteRows("other", 1, "idle"); };
    std::unique_ptr<engine::Job> job = StartTimers();
    PrintFigure("first", MedianCost(write));
    job = nullptr;
    WriteRows("timer", rows, "good 2");
    WriteRows("once", 1, "once 1");
    job = StartTimers();
    AwaitDueRows(0);
    PrintFigure("later", MedianCost(write));
    PrintFigure("retry", retry_micros_);
  }

  // Half of the rows fail, and half change nothing. The first good timer is due when the job
  // starts.
  void FireBehindFailures(std::uint64_t rows) {
    WriteRows("fails", rows / 2, "fails 1");
    WriteRows("stays", rows - rows / 2, "stays 1");
    WriteRows("good", 1, "good 2");
    const double start = MicrosNow();
    const std::unique_ptr<engine::Job> job = StartTimers();
    AwaitDueRows(rows);
    PrintFigure("first", MicrosNow() - start);
    double worst = 0;
    for (int i = 0; i < 20; ++i) {
      std::this_thread::sleep_for(std::chrono::milliseconds(100));
      WriteRows("good", 1, "good " + std::to_string(i % 2 * 2));  // It lies before or after them.
      const double written = MicrosNow();
      AwaitDueRows(rows);
      worst = std::max(worst, MicrosNow() - written);
    }
    PrintFigure("later", worst);
    WriteRows("once", 1, "once 2");
    AwaitDueRows(rows);
    PrintFigure("retry", retry_micros_);
  }

 private:
  void Write(const engine::Store::Decide& decide) { OrDie(store_.Write(decide).status()); }

  void WriteMany(std::uint64_t events, std::uint64_t of_write,
                 const std::function<engine::Change(std::uint64_t)>& change_of) {
    for (std::uint64_t next = 0; next < events;) {
      engine::Changes changes;
      for (; next < events && changes.size() < of_write; ++next) {
        changes.push_back(change_of(next));
      }
      Write([&](const engine::Reader&) { return changes; });
    }
  }

  // The keys are in the order of their writes.
  void WriteRows(const std::string& prefix, std::uint64_t rows, const std::string& text) {
    WriteMany(rows, 1000, [&](std::uint64_t number) {
      return texts_.table.Append(prefix + engine::ToHex(number), text);
    });
  }

  static double MedianCost(const std::function<void()>& work) {
    std::vector<double> micros(kTimedWrites);
    for (double& time : micros) {
      const double start = ProcessorMicros();
      work();
      time = ProcessorMicros() - start;
    }
    return Median(micros);
  }

  std::unique_ptr<engine::Job> StartTimers() {
    const auto decide = [this](const engine::Reader&, std::string_view key,
                               const std::string& text) -> engine::Decision {
      if (text.starts_with("once")) {
        if (failed_at_ == 0) {
          failed_at_ = MicrosNow();
          return absl::InternalError("it fails once");
        }
        retry_micros_ = MicrosNow() - failed_at_;
      }
      if (text.starts_with("fails")) {
        return absl::InternalError("it always fails");
      }
      return text.starts_with("stays")
                 ? engine::Changes()
                 : engine::Changes{texts_.table.Append(std::string(key), "fired")};
    };
    return OrDie(store_.RunWhenDue("timers", texts_.due, decide));
  }

  void AwaitDueRows(std::size_t rows) {
    const auto count = [&](const engine::Reader& state) {
      return state.CountPrefix(texts_.due, "");
    };
    while (OrDie(store_.Query(count, engine::Freshness::kCached)) != rows) {
      std::this_thread::sleep_for(std::chrono::milliseconds(5));
    }
  }

  engine::Store& store_;
  const Texts& texts_;
  std::atomic<double> failed_at_ = 0;
  std::atomic<double> retry_micros_ = 0;
};

int RunPartOfTexts(const std::vector<std::string>& words) {
  engine::SetLogLevel(engine::Severity::kError);
  const Texts texts;
  const std::string& cache = words.at(1);
  const std::string& part = words.at(3);
  const std::uint64_t rows = std::stoull(words.at(4));
  const engine::OnDiskOptions budget{.memory = std::stoull(words[2]) << 20};
  // The verification of a burst of writes runs in the background, and would count for later ones.
  const bool times_single_writes = part == "queue" || part == "timers";
  auto store = OrDie(engine::Store::Open(
      words[0], texts.StreamsOf(part),
      {.snapshot_dir = cache,
       .use_checkpoints = !times_single_writes,
       .on_disk = cache.empty() ? nullptr : engine::OnDisk({texts.table}, budget)}));
  TextsWorker worker(*store, texts);
  if (words.back() == "replay") {
    const auto count = [&](const engine::Reader& state) {
      return state.CountPrefix(texts.table, "");
    };
    OrDie(OrDie(store->Query(count)) >= rows ? absl::OkStatus()
                                             : absl::InternalError("a row is missing"));
  } else if (part == "queue") {
    worker.WorkOffQueue(rows);
  } else if (part == "timers") {
    worker.ExpireTimers(rows);
  } else if (part == "failing") {
    worker.FireBehindFailures(rows);
  } else {
    worker.WriteShape(*std::ranges::find(kDataShapes, part, &DataShape::name), rows);
  }
  store = nullptr;  // The last flush counts too.
  PrintUsageOfProcess();
  return 0;
}

}  // namespace
}  // namespace bench

int main(int argc, char** argv) {
  return bench::RunPartOfTexts({argv + 1, argv + argc});
}
