#include "tests/soak/soak.h"

#include <cmath>
#include <iostream>

#include <absl/strings/str_format.h>

#include "tests/soak/administrator.h"
#include "tests/soak/probes.h"
#include "tests/soak/violation.h"

namespace soak {
namespace {

constexpr int kStepsBetweenVerifications = 50;
constexpr int kPrintedSteps = 50;

void Say(const std::string& line) {
  std::cout << line << std::endl;
}

std::string MedianAndLongest(std::vector<Outage> outages, engine::Duration Outage::* figure) {
  std::ranges::sort(outages, {}, figure);
  const engine::Duration middle =
      outages[(outages.size() - 1) / 2].*figure + outages[outages.size() / 2].*figure;
  return absl::StrFormat("%.1f (%.1f)", Seconds(middle) / 2, Seconds(outages.back().*figure));
}

// One soak over a Pair or over Patroni.
template <class Servers>
class Runner {
 public:
  static constexpr bool kIsPatroni = std::is_same_v<Servers, Patroni>;

  // Under Patroni the replicas keep their default timeout, because it shapes the outages.
  Runner(const Options& options, const Faults<Servers>& faults)
      : options_(options),
        faults_(faults),
        site_(servers_, options.server, std::chrono::seconds(kIsPatroni ? 30 : 3)),
        load_(site_, options.seed, options.rate),
        checks_(site_, load_) {}
  // Clients that wait for an answer end with their replica.
  ~Runner() { site_.KillAll(); }

  ExitCode Run(Schedule& schedule) {
    try {
      RunSteps(schedule);
    } catch (const std::exception&) {
      return ReportFailure();
    }
    ReportSuccess();
    return kClean;
  }

 private:
  void RunSteps(Schedule& schedule) {
    checks_.Settle();
    const auto end = engine::Deadline::After(std::chrono::duration_cast<engine::Duration>(
        std::chrono::duration<double>(60 * options_.minutes)));
    while (options_.steps > 0 ? step_.number < options_.steps : !end.HasPassed()) {
      step_ = schedule.Next();
      Say(absl::StrFormat("%7.1f s  %s", Elapsed(), step_.Text()));
      RunStep();
      ++runs_[step_.fault];
      checks_.Settle();
      load_.ForgetDevices();
      if (step_.number % kStepsBetweenVerifications == 0) {
        checks_.SettleFully();
        checks_.VerifyStore();
      }
    }
    checks_.SettleFully();
    checks_.VerifyStore();
  }

  void RunStep() {
    const BadNetwork network(site_, step_);
    load_.RunFor(step_.duration / 4);
    std::optional<Probes> probes;
    if constexpr (kIsPatroni) {
      servers_.AwaitHealthy();
      probes.emplace(site_, servers_);
    }
    faults_.at(step_.fault)({step_, site_, load_, checks_, recoveries_}, servers_);
    load_.RunFor(step_.duration / 4);
    if constexpr (kIsPatroni) {
      servers_.AwaitHealthy();
      const Outage& outage = outages_[step_.fault].emplace_back(probes->Stop());
      Say(absl::StrFormat("%11saway: Postgres %.1f s, writes %.1f s, proven reads %.1f s", "",
                          Seconds(outage.postgres), Seconds(outage.writes),
                          Seconds(outage.proven_reads)));
    }
  }

  // REQUIRES: an exception is being handled.
  ExitCode ReportFailure() {
    Say(site_.Logs());
    const std::string where = absl::StrFormat(
        "seed %d, %s", options_.seed, step_.number == 0 ? "before the first step" : step_.Text());
    try {
      // A client's finding comes first, because it may be the cause of the other failure.
      load_.ThrowIfViolated();
      throw;
    } catch (const Violation& violation) {
      Say("VIOLATION with " + where + "\n" + violation.what());
      return kViolated;
    } catch (const std::exception& error) {
      Say("The soak could not go on with " + where + "\n" + error.what());
      return kCouldNotRun;
    }
  }

  void ReportSuccess() {
    if (!outages_.empty()) {
      Say("\nSeconds away: the median, and the longest in brackets.\n\n"
          "| fault | runs | Postgres itself | writes | proven reads |\n"
          "| --- | --- | --- | --- | --- |");
    }
    for (const auto& [fault, outages] : outages_) {
      Say(absl::StrFormat("| `%s` | %d | %s | %s | %s |", fault, outages.size(),
                          MedianAndLongest(outages, &Outage::postgres),
                          MedianAndLongest(outages, &Outage::writes),
                          MedianAndLongest(outages, &Outage::proven_reads)));
    }
    if (!recoveries_.empty()) {
      Say("\n" + TableOf(recoveries_));
    }
    const auto count = [this](Outcome outcome) {
      return load_.shared().outcomes[static_cast<int>(outcome)].load();
    };
    Say(absl::StrFormat("\nOperations: %d answered, %d without effect, %d unknown.",
                        count(Outcome::kAnswered) + count(Outcome::kTentative),
                        count(Outcome::kNone), count(Outcome::kUnknown)));
    if constexpr (!kIsPatroni) {
      std::string counts;
      for (const auto& [name, operation] : AdministratorsOperations()) {
        counts += absl::StrFormat(", %d %s", runs_[name], name);
      }
      Say("Administrator:" + counts.substr(1) + ".");
    }
    Say(absl::StrFormat("Compaction passed %d of %d records of resources.",
                        checks_.StreamFigure("resources", "floor"),
                        checks_.StreamFigure("resources", "head")));
    Say(absl::StrFormat("Clean: seed %d, %d faults in %.0f s.", options_.seed, step_.number,
                        Elapsed()));
  }

  double Elapsed() const { return Seconds(engine::SystemClock().SinceBoot() - start_); }

  const Options& options_;
  const Faults<Servers>& faults_;
  Servers servers_;
  Site site_;
  Load load_;
  Checks checks_;
  const engine::Duration start_ = engine::SystemClock().SinceBoot();
  Step step_;
  std::map<std::string, int> runs_;
  std::map<std::string, std::vector<Outage>> outages_;
  std::vector<Recovery> recoveries_;
};

// Throws std::invalid_argument if the options name an unknown fault or leave none.
std::vector<std::string> Choose(std::vector<std::string> names, const Options& options) {
  const auto has = [](const std::vector<std::string>& list, const std::string& name) {
    return std::ranges::find(list, name) != list.end();
  };
  std::string known;
  for (const std::string& name : names) {
    known += " " + name;
  }
  for (const auto& list : {options.faults, options.without}) {
    for (const std::string& name : list) {
      if (!has(names, name)) {
        throw std::invalid_argument("there is no fault '" + name + "'; the faults are:" + known);
      }
    }
  }
  std::erase_if(names, [&](const std::string& name) {
    return has(options.without, name) || (!options.faults.empty() && !has(options.faults, name));
  });
  if (names.empty()) {
    throw std::invalid_argument("--without leaves no fault");
  }
  return names;
}

template <class Servers>
ExitCode SoakOn(const Faults<Servers>& faults, const Options& options) {
  std::vector<std::string> names;
  for (const auto& [name, fault] : faults) {
    names.push_back(name);
  }
  Schedule schedule(options.seed, Choose(names, options),
                    std::chrono::milliseconds(std::llround(1000 * options.fault_seconds)),
                    !options.patroni);
  Say(absl::StrFormat("seed %d", options.seed));
  if (!options.print_schedule) {
    return Runner<Servers>(options, faults).Run(schedule);
  }
  for (int left = options.steps > 0 ? options.steps : kPrintedSteps; left > 0; --left) {
    Say(schedule.Next().Text());
  }
  return kClean;
}

}  // namespace

ExitCode Soak(const Options& options) {
  try {
    return options.patroni ? SoakOn(PatroniFaults(), options) : SoakOn(PairFaults(), options);
  } catch (const std::invalid_argument& error) {
    std::cerr << "error: " << error.what() << "\n";
    return kWrongUsage;
  } catch (const std::exception& error) {
    Say(std::string("The soak could not run: ") + error.what());
    return kCouldNotRun;
  }
}

}  // namespace soak
