// The program behind `./dev soak`.

#include <CLI/CLI.hpp>

#include "tests/soak/soak.h"
#include "tests/support/halo_server.h"
#include "tests/support/seeded_random.h"

// NOLINTNEXTLINE(bugprone-exception-escape): only a wrong definition of a flag throws.
int main(int argc, char** argv) {
  soak::Options options;
  options.seed = engine::SystemRandom().Below(1'000'000'000);
  options.server = support::Program("halo-server");
  CLI::App app("Runs three replicas under load and faults, and checks every answer.", "./dev soak");
  app.add_option("--seed", options.seed, "repeats a schedule of faults (random)")
      ->envname("HALO_SEED");
  auto* minutes = app.add_option("--minutes", options.minutes, "how long to begin faults (10)")
                      ->check(CLI::Range(0.0, 100'000.0));
  app.add_option("--steps", options.steps, "how many faults to run, however long they take")
      ->check(CLI::Range(1, 1'000'000))
      ->excludes(minutes);
  app.add_flag("--patroni", options.patroni, "let Patroni run Postgres, and measure the outages");
  app.add_option("--server", options.server,
                 "the halo-server of another build, with the halo beside it")
      ->check(CLI::ExistingFile);
  app.add_option("--faults", options.faults, "only these faults, with commas")->delimiter(',');
  app.add_option("--without", options.without, "leave these faults out")->delimiter(',');
  app.add_option("--fault-seconds", options.fault_seconds, "the longest that a fault is held (8)")
      ->check(CLI::Range(0.1, 60.0));
  app.add_option("--rate", options.rate, "turns of the clients a second, each a few requests (25)")
      ->check(CLI::Range(1.0, 10'000.0));
  app.add_flag("--print-schedule", options.print_schedule, "print the steps and run nothing");
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    return app.exit(error) == 0 ? soak::kClean : soak::kWrongUsage;
  }
  return soak::Soak(options);
}
