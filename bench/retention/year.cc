#include "bench/retention/year.h"

#include <filesystem>

#include <absl/strings/str_format.h>
#include <malloc.h>

#include "api/control/devices/sighting_writer.h"
#include "api/dispatch/commit.h"
#include "api/identity/secrets.h"
#include "api/server/maintenance/retention_sweep.h"
#include "bench/support/or_die.h"
#include "engine/base/check.h"
#include "engine/compaction/compactor.h"
#include "engine/compaction/trusted_clock.h"
#include "engine/sqlite/backend.h"
#include "projections/all.h"
#include "projections/audit.h"
#include "projections/devices/enrollments.h"
#include "projections/devices/reports.h"
#include "projections/expiry.h"
#include "projections/people/requests.h"
#include "tests/support/clocks.h"
#include "tests/support/private_directory.h"

namespace bench {
namespace {

constexpr int kDaysOfYear = 365;
constexpr int kDaysOfEnrollment = 90;
constexpr int kDaysBetweenReports = 7;
constexpr std::chrono::seconds kYearPatience(60);

double HeapMib() {
  const struct mallinfo2 heap = mallinfo2();
  return static_cast<double>(heap.uordblks + heap.hblkhd) / (1 << 20);
}

std::string NewFleetId() {
  return engine::NewUuidV7(engine::SystemClock().Now(), engine::SystemRandom());
}

template <class Image>
const Image& ImageOf(const engine::View& view) {
  return *OrDie(engine::ImageIn<Image>(view));
}

// A command that nobody waits for, so that many share a transaction as they do in a server.
class UnawaitedChange final : public engine::Command {
 public:
  using Propose = std::function<engine::Proposal(const engine::DecideContext&)>;
  explicit UnawaitedChange(Propose propose) : propose_(std::move(propose)) {}

  engine::Deadline deadline() const override { return deadline_; }
  engine::Proposal Decide(const engine::DecideContext& context) override {
    return propose_(context);
  }
  void Finish(const engine::CommandOutcome& outcome) override { OrDie(outcome.why); }

 private:
  const Propose propose_;
  const engine::Deadline deadline_ = engine::Deadline::After(kYearPatience);
};

class FleetYear {
 public:
  FleetYear(int machines, const api::RetentionOptions& retention)
      : ids_(static_cast<std::size_t>(machines)), sweep_(*store_, retention) {}

  DayOfFleet Live(int day) {
    clock_.Advance(std::chrono::days(1));
    store_->clock().Confirm(clock_.Now());
    const auto machines = static_cast<int>(ids_.size());
    for (int machine = day % kDaysOfEnrollment; machine < machines; machine += kDaysOfEnrollment) {
      Enroll(machine);
    }
    Drain();
    Report(day);
    Maintain();
    return Measure();
  }

  void CheckReplay() {
    Drain();
    engine::Follower main(projections::MainProjections());
    engine::Follower audit(projections::AuditProjections());
    OrDie(main.Replay(files_->journal(), std::nullopt, engine::Deadline::Infinite()));
    OrDie(audit.Replay(files_->journal(), std::nullopt, engine::Deadline::Infinite()));
    OrDie(audit.view()->streams.front().health);
    for (const engine::StreamId stream : {schemas::kDevicesStream, schemas::kReportsStream}) {
      OrDie(main.view()->Find(stream)->health);
      ENGINE_CHECK(main.view()->Find(stream)->image->StateDigest() ==
                   store_->main().Last()->Find(stream)->image->StateDigest());
    }
  }

 private:
  api::StoreOptions OptionsOfStore() const {
    api::StoreOptions options;
    options.local_clock = &clock_;
    return options;
  }

  void Submit(UnawaitedChange::Propose propose) {
    store_->committer().Submit(std::make_unique<UnawaitedChange>(std::move(propose)));
  }
  // Waits for what was submitted: this command conflicts with every write before it.
  void Drain() {
    const auto nothing = [](const engine::DecideContext& context) {
      context.footprint.ReadPrefix("");
      return engine::Proposal();
    };
    OrDie(api::Commit(store_->committer(), nothing, engine::Deadline::After(kYearPatience)));
  }

  // The machine gets a new device and its owner has a request decided. One in ten old devices is
  // revoked, and the others expire.
  void Enroll(int machine) {
    const std::string user = absl::StrFormat("user-%d@example.com", machine);
    const std::string id = NewFleetId();
    const std::string old = std::exchange(ids_[static_cast<std::size_t>(machine)], id);
    Submit([=](const engine::DecideContext& context) {
      const std::string hash = api::TokenHash(id);
      const engine::Timestamp end =
          api::CutoffOf(context.clock, -std::chrono::days(kDaysOfEnrollment));
      return engine::Proposal{
          {projections::DraftEnrollment({id, user, {"staff"}, hash, context.clock},
                                        context.footprint),
           projections::DraftDevice({id, user, user, {"staff"}, hash, context.clock, end},
                                    context.footprint)},
          engine::AuditDraft{user, "device.enroll", id, "192.0.2.1", id, {{"ring", "ga"}}}};
    });
    Submit([=](const engine::DecideContext& context) {
      projections::AccessRequest request{id, user, user, "model", "large", "for a migration"};
      request.status = "approved";
      request.created_at = request.decided_at = context.clock;
      return engine::Proposal{
          {ImageOf<projections::Requests>(context.view).Draft(request, context.footprint)},
          engine::AuditDraft{"ops", "request.approve", id, "192.0.2.1", id, {{"user", user}}}};
    });
    if (!old.empty() && machine / kDaysOfEnrollment % 10 == 0) {
      Submit([=](const engine::DecideContext& context) {
        const auto& devices = ImageOf<projections::Devices>(context.view);
        return ProposeRevocation(devices, devices.Find(old)->table(), user, context.footprint);
      });
    }
  }

  void Report(int day) {
    const engine::ViewPtr view = store_->main().Last();
    std::vector<std::string> due;
    for (auto machine = static_cast<std::size_t>(day % kDaysBetweenReports); machine < ids_.size();
         machine += kDaysBetweenReports) {
      if (const auto* device = ImageOf<projections::Devices>(*view).Find(ids_[machine])) {
        sightings_.Note(*device, clock_.Now());
        due.push_back(ids_[machine]);
      }
    }
    Submit([due](const engine::DecideContext& context) {
      projections::NewReport report;
      report.ring = "ga";
      report.digest = "sha256:" + std::string(64, 'a');
      report.harnesses["agent"] = {"2.1.0", "2.1.0"};
      engine::Proposal proposal;
      proposal.records.reserve(due.size());
      for (const std::string& id : due) {
        report.hostname = "laptop-" + id.substr(24);
        report.host = std::string(projections::kDeviceHostPrefix) + id;
        proposal.records.push_back(DraftHostReport(ImageOf<projections::Reports>(context.view),
                                                   report, context.clock, context.footprint));
      }
      return proposal;
    });
    Drain();
  }

  void Maintain() {
    const auto go_on = [] { return true; };
    OrDie(api::Commit(store_->committer(),
                      std::bind_front(projections::ProposeExpiry, clock_.Now()),
                      engine::Deadline::After(kYearPatience)));
    OrDie(sweep_.Run(go_on));
    ENGINE_CHECK(OrDie(compactor_.Run(go_on, kYearPatience)).damaged.empty());
  }

  DayOfFleet Measure() const {
    std::uintmax_t bytes = 0;
    for (const auto& file : std::filesystem::directory_iterator(dir_)) {
      bytes += file.is_regular_file() ? file.file_size() : 0;
    }
    const engine::ViewPtr main = store_->main().Last();
    const engine::ViewPtr audit = store_->audit().Last();
    const auto& trail = ImageOf<projections::AuditTrail>(*audit);
    using Order = projections::ByRecordKey<projections::DeviceEntry>;
    return {HeapMib() - heap_before_, static_cast<double>(bytes) / (1 << 20),
            ImageOf<projections::Devices>(*main).tree<Order>().size(),
            trail.total() + 1 - trail.first()};
  }

  const double heap_before_ = HeapMib();
  support::WallClock clock_{engine::SystemClock().Now()};
  const std::unique_ptr<support::PrivateDirectory> directory_ =
      OrDie(support::PrivateDirectory::Make());
  const std::string dir_ = directory_->path() + "/data";
  const std::unique_ptr<engine::Engine> files_ =
      OrDie(engine::file::Open(schemas::Streams(), {.dir = dir_, .clock = &clock_}));
  const std::unique_ptr<api::Store> store_ = OrDie(api::Store::Open(
      *files_, projections::MainProjections(), projections::AuditProjections(), OptionsOfStore()));
  std::vector<std::string> ids_;  // The current device of each machine.
  api::SightingWriter sightings_{*store_};
  api::RetentionSweep sweep_;
  engine::Compactor compactor_{files_->journal(),
                               {.retentions = engine::DefaultRetentions(schemas::Streams())}};
};

}  // namespace

std::vector<DayOfFleet> SimulateYear(int devices, const api::RetentionOptions& retention) {
  std::vector<DayOfFleet> days;
  days.reserve(kDaysOfYear);
  FleetYear year(devices, retention);
  for (int day = 0; day < kDaysOfYear; ++day) {
    days.push_back(year.Live(day));
  }
  year.CheckReplay();
  return days;
}

}  // namespace bench
