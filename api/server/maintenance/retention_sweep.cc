#include "api/server/maintenance/retention_sweep.h"

#include <algorithm>
#include <string>
#include <vector>

#include "api/dispatch/commit.h"
#include "engine/backend/reader.h"
#include "engine/backend/row_damage.h"
#include "engine/base/guard.h"
#include "engine/compaction/trusted_clock.h"
#include "projections/devices/devices.h"
#include "projections/devices/reports.h"
#include "projections/people/requests.h"
#include "projections/recovery.h"
#include "projections/removals.h"

namespace api {
namespace {

// A device has its reports, its own record, a revocation, a sighting and a lost write.
constexpr std::size_t kMostRecordsOfOneRemoval =
    projections::kReportsKept + projections::kHostRenewalsKept + 4;

// `payload` is a host's report or renewal.
absl::StatusOr<std::int64_t> LatestArrivalIn(const engine::Payload& payload) {
  if (const auto report = schemas::DecodeAs<schemas::HostReport>(payload); report.ok()) {
    return (*report)->received_at();
  }
  ASSIGN_OR_RETURN(const auto renewal, schemas::DecodeHostRenewal(payload));
  return std::ranges::max(renewal.repeats, {}, &schemas::HostRepeat::received_at).received_at;
}

engine::Deadline SweepDeadline() {
  return engine::Deadline::After(std::chrono::seconds(5));
}

const auto& RevocationsIn(const projections::Devices& devices) {
  return devices.tree<projections::ByRecordKey<projections::DeviceRevocationTable::Entry>>();
}

// Once the revocation is gone, a listed enrollment could bring the device back.
absl::Status DraftEndOfDevice(const engine::DecideContext& context, const std::string& id,
                              std::vector<engine::RecordDraft>& records) {
  using projections::Recovery;
  ASSIGN_OR_RETURN(const auto* list, engine::ImageIn<Recovery>(context.view));
  context.footprint.ReadPrefix(projections::FactOf(Recovery::kStream, ""));
  const std::string write = projections::LostWrite::IdOf(schemas::kDevicesStream, id);
  if (GUARD_AGAINST("retention.listed-enrollment", list->FindWrite(write) != nullptr)) {
    records.push_back(list->DraftWriteRemoval(write, context.footprint));
  }
  return projections::DraftDeviceRemoval(context, id, records);
}

// Returns the position of the last revocation that is not later than `cutoff`. Only its row has the
// time of a revocation. Those times never fall, so a few rows are enough to read.
absl::StatusOr<engine::Position> LastRevocationUntil(engine::Timestamp cutoff,
                                                     const projections::Devices& devices,
                                                     engine::Journal& journal) {
  std::vector<engine::Position> positions;
  positions.reserve(RevocationsIn(devices).size());
  for (const auto& row : RevocationsIn(devices)) {
    positions.push_back(row.entry->position());
  }
  std::ranges::sort(positions);
  std::size_t old = 0;
  for (std::size_t end = positions.size(); old < end;) {
    const std::size_t middle = old + (end - old) / 2;
    // If compaction has removed the row, the next one's time errs on the side of keeping.
    ASSIGN_OR_RETURN(const engine::Record row,
                     engine::ReadRowFrom(journal, projections::Devices::kStream, positions[middle],
                                         SweepDeadline()));
    if (GUARD("retention.since-revocation", row.at <= cutoff)) {
      old = middle + 1;
    } else {
      end = middle;
    }
  }
  return old == 0 ? engine::Position::kBeforeFirst : positions[old - 1];
}

}  // namespace

struct RetentionSweep::Candidate {
  Kind kind;
  std::string id;
  engine::Position newest_report = engine::Position::kBeforeFirst;
};

// Says what is due. A view finds the candidates, and the view under the lock judges them again.
struct RetentionSweep::Plan {
  bool IsDue(const projections::Devices& devices, std::string_view id) const {
    using Revocations = projections::DeviceRevocationTable;
    const auto* revocation = devices.Lookup<Revocations>(Revocations::KeyFor(id));
    const projections::DeviceEntry* device = devices.Find(id);
    return options.devices != engine::Duration::zero() &&
           ((revocation != nullptr && revocation->position() <= last_revocation) ||
            (device != nullptr &&
             GUARD("retention.since-expiry",
                   projections::HasExpired(device->table(), CutoffOf(now, options.devices)))));
  }
  bool IsDue(const schemas::HostReport& newest) const { return IsReportDue(newest.received_at()); }
  bool IsReportDue(std::int64_t received_at) const {
    return GUARD("retention.silent-hosts",
                 received_at <= CutoffOf(now, options.fleet_reports).micros);
  }
  // An imported request may lack the time of its decision.
  bool IsDue(const schemas::AccessRequest& request) const {
    return GUARD("retention.decided", schemas::Text(request.status()) != "pending") &&
           std::max(request.decided_at(), request.created_at()) <=
               CutoffOf(now, options.requests).micros;
  }

  absl::Status FindDevices(const engine::View& view, engine::Journal& journal) {
    ASSIGN_OR_RETURN(const auto* devices, engine::ImageIn<projections::Devices>(view));
    ASSIGN_OR_RETURN(last_revocation,
                     LastRevocationUntil(CutoffOf(now, options.devices), *devices, journal));
    for (const schemas::Device* device : devices->All()) {
      if (IsDue(*devices, schemas::Text(device->id()))) {
        candidates.push_back({kDevices, device->id()->str()});
      }
    }
    return absl::OkStatus();
  }

  // A report that arrived while the clock was behind looks old. Its row does not, because the times
  // of rows never fall. An imported row is young too, so the host's other reports decide then.
  absl::StatusOr<bool> AreAllReportsDue(const projections::HostEntry& host,
                                        engine::Journal& journal) const {
    std::vector<engine::Position> positions(host.slots.begin(), host.slots.end());
    positions.insert(positions.end(), host.renewals.slots.begin(), host.renewals.slots.end());
    std::ranges::sort(positions, std::greater<>());
    for (const engine::Position position : positions) {
      if (position == engine::Position::kBeforeFirst) {
        break;
      }
      const auto row =
          engine::ReadRowAt(journal, projections::Reports::kStream, position, SweepDeadline());
      if (absl::IsOutOfRange(row.status())) {
        return false;  // A newer report has replaced it.
      }
      RETURN_IF_ERROR(row.status());
      if (GUARD("retention.backdated-report", row->at <= CutoffOf(now, options.fleet_reports))) {
        break;
      }
      ASSIGN_OR_RETURN(const std::int64_t received_at, LatestArrivalIn(row->payload));
      if (!IsReportDue(received_at)) {
        return false;
      }
    }
    return true;
  }

  absl::Status FindHosts(const engine::View& view, engine::Journal& journal, const GoOn& go_on) {
    ASSIGN_OR_RETURN(const auto* devices, engine::ImageIn<projections::Devices>(view));
    ASSIGN_OR_RETURN(const auto* reports, engine::ImageIn<projections::Reports>(view));
    constexpr std::string_view kPrefix = projections::kDeviceHostPrefix;
    for (const schemas::HostReport* report : reports->Newest()) {
      const std::string_view host = schemas::Text(report->host());
      const auto* device =
          host.starts_with(kPrefix) ? devices->Find(host.substr(kPrefix.size())) : nullptr;
      // A device takes its reports along, and no key may be removed twice.
      if (!IsDue(*report) || (device != nullptr && IsDue(*devices, host.substr(kPrefix.size())))) {
        continue;
      }
      // No report is older than its device, whatever its date says.
      if (GUARD_AGAINST("retention.young-device",
                        device != nullptr && device->table().created_at() >
                                                 CutoffOf(now, options.fleet_reports).micros)) {
        continue;
      }
      const projections::HostEntry& entry = *reports->Find(host);
      ASSIGN_OR_RETURN(const bool is_due, AreAllReportsDue(entry, journal));
      if (is_due) {
        candidates.push_back({kFleetReports, std::string(host), entry.position()});
      }
      if (!go_on()) {
        break;
      }
    }
    return absl::OkStatus();
  }

  absl::Status FindRequests(const engine::View& view) {
    ASSIGN_OR_RETURN(const auto* requests, engine::ImageIn<projections::Requests>(view));
    for (const schemas::AccessRequest* request : requests->NewestFirst(std::nullopt)) {
      if (IsDue(*request)) {
        candidates.push_back({kRequests, request->id()->str()});
      }
    }
    return absl::OkStatus();
  }

  // Appends nothing unless the candidate is still due.
  absl::Status Draft(const Candidate& candidate, const engine::DecideContext& context,
                     std::vector<engine::RecordDraft>& records) const {
    if (candidate.kind == kDevices) {
      ASSIGN_OR_RETURN(const auto* devices, engine::ImageIn<projections::Devices>(context.view));
      return IsDue(*devices, candidate.id) ? DraftEndOfDevice(context, candidate.id, records)
                                           : absl::OkStatus();
    }
    if (candidate.kind == kFleetReports) {
      ASSIGN_OR_RETURN(const auto* reports, engine::ImageIn<projections::Reports>(context.view));
      const projections::HostEntry* host = reports->Find(candidate.id);
      return host != nullptr &&
                     GUARD("retention.no-new-report", host->position() == candidate.newest_report)
                 ? projections::DraftHostRemoval(context, candidate.id, records)
                 : absl::OkStatus();
    }
    ASSIGN_OR_RETURN(const auto* requests, engine::ImageIn<projections::Requests>(context.view));
    ASSIGN_OR_RETURN(const bool has_effect, projections::HasPendingEffect(context, candidate.id));
    const auto* request = requests->Lookup<projections::AccessRequestTable>(candidate.id);
    return request != nullptr && IsDue(request->table()) &&
                   GUARD("retention.pending-effect", !has_effect)
               ? projections::DraftRequestRemoval(context, candidate.id, records)
               : absl::OkStatus();
  }

  const RetentionOptions& options;
  const engine::Timestamp now;
  engine::Position last_revocation = engine::Position::kBeforeFirst;
  std::vector<Candidate> candidates = {};
};

absl::Status RetentionSweep::Run(const GoOn& go_on) {
  absl::Status status = engine::UnavailableIfHistoryChanged(
      engine::WithStreamName(store_.journal().catalogue(), Sweep(go_on)));
  if (status.ok()) {
    last_success_seconds_ = engine::SystemClock().Now().micros / 1'000'000;
  } else if (absl::IsOutOfRange(status)) {
    held_ = Hold::kClock;
  } else if (go_on()) {
    ++errors_;
  }
  return status;
}

absl::Status RetentionSweep::Sweep(const GoOn& go_on) {
  held_ = Hold::kNone;
  history_changes_ = store_.runtime().history_changes();
  store_.heartbeat().WaitForFirst(SweepDeadline());
  RETURN_IF_ERROR(CheckMayRemove());
  ASSIGN_OR_RETURN(const engine::Timestamp now, store_.clock().Now());
  // An empty commit brings the main lane up to date.
  const auto nothing = [](const engine::DecideContext& /*context*/) { return engine::Proposal(); };
  RETURN_IF_ERROR(Commit(store_.committer(), nothing, SweepDeadline()));
  absl::Status status = RemoveRecords(now, go_on);
  if (options_.audit != engine::Duration::zero()) {
    status.Update(CutAudit(now, go_on));
  }
  return status;
}

absl::Status RetentionSweep::CheckMayRemove() {
  // A plan names positions and hashes, which mean other records in another history.
  if (!GUARD("retention.same-history", history_changes_ == store_.runtime().history_changes())) {
    return absl::UnavailableError("the store's history has changed during the sweep");
  }
  return absl::OkStatus();
}

absl::Status RetentionSweep::RemoveRecords(engine::Timestamp now, const GoOn& go_on) {
  constexpr engine::Duration kForEver = engine::Duration::zero();
  Plan plan{options_, now};
  const engine::ViewPtr view = store_.main().Last();
  RETURN_IF_ERROR(options_.devices == kForEver ? absl::OkStatus()
                                               : plan.FindDevices(*view, store_.journal()));
  RETURN_IF_ERROR(options_.fleet_reports == kForEver
                      ? absl::OkStatus()
                      : plan.FindHosts(*view, store_.journal(), go_on));
  RETURN_IF_ERROR(options_.requests == kForEver ? absl::OkStatus() : plan.FindRequests(*view));
  for (std::span<const Candidate> rest = plan.candidates; !rest.empty() && go_on();) {
    ASSIGN_OR_RETURN(const std::size_t done, RemoveSome(plan, rest));
    rest = rest.subspan(done);
  }
  return absl::OkStatus();
}

absl::StatusOr<std::size_t> RetentionSweep::RemoveSome(const Plan& plan,
                                                       std::span<const Candidate> candidates) {
  constexpr std::size_t kMost = kRowsAtOnce;
  std::size_t done = 0;
  std::array<std::uint64_t, kKinds> counts = {};
  const auto propose =
      [&](const engine::DecideContext& context) -> absl::StatusOr<engine::Proposal> {
    RETURN_IF_ERROR(CheckMayRemove());
    engine::Proposal proposal;
    counts = {};
    for (done = 0;
         done < std::min(candidates.size(), kMost) &&
         GUARD("retention.bounded", proposal.records.size() + kMostRecordsOfOneRemoval <= kMost);
         ++done) {
      const std::size_t before = proposal.records.size();
      RETURN_IF_ERROR(plan.Draft(candidates[done], context, proposal.records));
      counts.at(candidates[done].kind) += proposal.records.size() > before ? 1U : 0U;
    }
    proposal.audit = {.actor = projections::kRetentionActor,
                      .action = "retention.sweep",
                      .details = {{"devices", std::to_string(counts[kDevices])},
                                  {"fleetReports", std::to_string(counts[kFleetReports])},
                                  {"requests", std::to_string(counts[kRequests])}}};
    return proposal;
  };
  RETURN_IF_ERROR(Commit(store_.committer(), propose, SweepDeadline()));
  for (std::size_t kind = 0; kind < kKinds; ++kind) {
    removed_.at(kind) += counts.at(kind);
  }
  return done;
}

void RetentionSweep::AddMetrics(Samples& samples) const {
  constexpr std::array kKindNames = {"devices", "fleet_reports", "requests", "audit"};
  for (std::size_t kind = 0; kind < kKinds; ++kind) {
    samples.Counter("halo_retention_removed_total",
                    "Devices, hosts, requests and audit entries that this process removed.",
                    removed_.at(kind).load(), {{"kind", kKindNames.at(kind)}});
  }
  for (const auto& [hold, name] :
       {std::pair{Hold::kSink, "sink"}, {Hold::kSignature, "signature"}, {Hold::kClock, "clock"}}) {
    samples.Gauge("halo_retention_held", "1 if the last sweep kept data that was due.",
                  held_ == hold, {{"reason", name}});
  }
  samples.Counter("halo_retention_errors_total", "Sweeps of this process that failed.",
                  errors_.load());
  samples.Gauge("halo_retention_last_success_timestamp_seconds",
                "When this process last finished a sweep; 0 before the first.",
                last_success_seconds_.load());
}

}  // namespace api
