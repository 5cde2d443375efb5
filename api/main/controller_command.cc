#include "api/main/controller_command.h"

#include <absl/strings/str_format.h>

#include "api/cli/control/local_policy.h"
#include "api/cli/core/report.h"
#include "api/control/controller/leader.h"
#include "api/control/controller/options.h"
#include "api/main/signals.h"
#include "api/policy/proposals/forge_check.h"
#include "engine/base/logging.h"
#include "engine/base/status_message.h"
#include "engine/sqlite/backend.h"
#include "engine/sqlite/catalogue.h"
#include "projections/all.h"
#include "schemas/server_store.h"
#include "schemas/streams.h"

namespace api::cli {
namespace {

struct ControllerFlags : PolicyFlags {
  std::string data_dir;
  std::string verdicts_file;
  evidence::ClickHouseOptions clickhouse;
  // These are the flags of controller::Options.
  std::map<std::string_view, std::optional<std::string>> shared;
  bool once = false;
  bool no_pr = false;
  bool is_served = false;
};

absl::StatusOr<controller::Options> SharedOptionsOf(const ControllerFlags& flags) {
  controller::Options options;
  for (const Flag& flag : options.Flags()) {
    const std::optional<std::string>& given = flags.shared.at(flag.setting.flag);
    const auto status = given ? flag.set(*given) : absl::OkStatus();
    if (!status.ok()) {
      return absl::Status(
          status.code(), absl::StrFormat("--%s: %s", flag.setting.flag, engine::MessageOf(status)));
    }
  }
  if (flags.no_pr) {
    options.repo_directory.clear();
  }
  return options;
}

absl::Status TickOnce(Store& store, controller::Controller& runner, const policy::Policy& org) {
  engine::Mutex mutex;
  engine::CondVar ticked;
  std::optional<absl::Status> result;
  const controller::Leader leader(store, {std::chrono::hours(1)}, [&](controller::TermStore& term) {
    engine::MutexLock lock(mutex);
    result = result ? *result : runner.RunTick(term, &org);
    ticked.Signal();
    return *result;
  });
  engine::MutexLock lock(mutex);
  while (!result) {
    ticked.Wait(mutex);
  }
  return *result;
}

void PrintCounters(const controller::Counters& counters, Format format, std::ostream& out) {
  JsonObject result;
  result["ticks"] = counters.ticks.load();
  result["errors"] = counters.errors.load();
  JsonObject& verdicts = result["verdicts"].emplace_object();
  for (std::size_t i = 0; i < std::size(counters.verdicts); ++i) {
    verdicts[controller::Counters::kVerdicts[i]] = counters.verdicts[i].load();
  }
  PrintResult(JsonValue(result), format, out, [](const JsonValue& value, std::ostream& text) {
    PrintFields(value, {{"ticks", "ticks"}, {"errors", "errors"}, {"verdicts", "verdicts"}}, text);
  }).IgnoreError();
}

absl::Status ControllerRun(const ControllerFlags& flags, Format format, std::ostream& out) {
  Signals signals;
  ASSIGN_OR_RETURN(const controller::Options options, SharedOptionsOf(flags));
  ASSIGN_OR_RETURN(const auto source, evidence::OpenClickHouse(flags.clickhouse));
  using controller::KillSwitch;
  controller::Setup setup{
      .evidence = source.get(),
      .kill_switch = flags.is_served ? KillSwitch::kServed : KillSwitch::kRecorded,
      .policy_directory = flags.directory,
      .verdicts_file = flags.verdicts_file};
  RETURN_IF_ERROR(options.Apply(setup));
  ASSIGN_OR_RETURN(auto accepted, LoadAccepted(flags.directory));
  RETURN_IF_ERROR(schemas::CheckServerStore(engine::file::ReadCatalogue(flags.data_dir)));
  ASSIGN_OR_RETURN(const auto files,
                   engine::file::Open(schemas::Streams(), {.dir = flags.data_dir}));
  StoreOptions store_options;
  store_options.snapshots.dir = flags.data_dir + "/snapshots";
  store_options.checkpoints.enabled = false;  // This command would not verify them.
  ASSIGN_OR_RETURN(const auto store, Store::Open(*files, projections::MainProjections(),
                                                 projections::AuditProjections(), store_options));
  if (!setup.forge && !flags.no_pr) {
    engine::Log(engine::Severity::kWarning, "no pull request is opened without --policy-repo-dir");
  }
  const proposals::ForgeCheckAtStart forge_check(options.Clone(flags.directory));
  controller::Controller runner(std::move(setup));
  absl::Status status;
  if (flags.once) {
    status = TickOnce(*store, runner, *accepted);
  } else {
    signals.Arm();
    const controller::Leader leader(*store, {options.interval}, [&](controller::TermStore& term) {
      const auto loaded = LoadAccepted(flags.directory);
      if (!loaded.ok()) {
        engine::Log(engine::Severity::kError, "the last good policy stays in force",
                    {{"error", engine::MessageOf(loaded.status())}});
      }
      accepted = loaded.value_or(accepted);
      return runner.RunTick(term, accepted.get());
    });
    signals.Wait();
  }
  PrintCounters(runner.counters(), format, out);
  return status;
}

}  // namespace

void AddControllerCommand(Command& halo) {
  const std::string example =
      "halo controller run --once --data-dir ./halo-data --clickhouse-url http://localhost:8123";
  Command& parent = halo.AddCommand("controller", "judge experiments and rollouts", example);
  Command& run = parent.AddCommand("run", "run the controller without a server", example);
  auto& flags = BindLocal(run, ControllerRun);
  run.Add("--data-dir", &flags.data_dir,
          "a data directory that no server has open; a server takes --controller instead",
          {.required = true});
  run.Add("--once", &flags.once, "run one tick, and exit with 1 if it fails");
  run.Add("--no-pr", &flags.no_pr, "open no pull requests");
  run.Add("--killswitch-served", &flags.is_served,
          "report kills as enforced, because a server will serve this data directory");
  run.Add("--verdicts-file", &flags.verdicts_file, "a JSON file that gets the verdicts");
  AddClickHouseFlags(run, flags.clickhouse);
  controller::Options unused;
  for (const Flag& flag : unused.Flags()) {
    run.Add("--" + std::string(flag.setting.flag), &flags.shared[flag.setting.flag],
            std::string(flag.setting.help), {.value_name = std::string(flag.setting.value)});
  }
}

}  // namespace api::cli
