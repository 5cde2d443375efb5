// Reads Halos' devices and reports.

#include "api/identity/user_id.h"
#include "api/import/halos_files.h"
#include "engine/base/guard.h"
#include "projections/devices/devices.h"
#include "projections/devices/reports.h"
#include "projections/devices/sightings.h"

namespace api::importing {
namespace {

struct HalosDevice {
  projections::NewDevice device;
  std::optional<engine::Timestamp> seen;
  bool is_revoked = false;
};

HalosDevice HalosDeviceIn(const JsonFields& line) {
  constexpr engine::Timestamp kEndOfYear9999{253'402'300'799'000'000};
  // Halos gives this lifetime to a device from before it stored expiries.
  constexpr std::chrono::microseconds kDefaultLife = std::chrono::hours(2160);
  const auto created = line.Time("createdAt").value_or(engine::Timestamp());
  const auto expires = line.Text("expiresAt").empty()
                           ? engine::Timestamp{created.micros + kDefaultLife.count()}
                           : line.Time("expiresAt").value_or(kEndOfYear9999);
  const std::string user = line.Text("userID");
  return {{line.RequiredText("id"), user, CanonicalUser(user), line.Texts("groups"),
           line.RequiredText("hash"), created, std::min(expires, kEndOfYear9999)},
          std::max(line.Time("lastSeen"), line.Time("lastAuth")),
          line.Bool("revoked")};
}

absl::Status AddHalosDevice(const HalosDevice& source, JournalBuilder& journal) {
  engine::Footprint unused;
  const engine::RecordDraft draft = DraftDevice(source.device, unused);
  RETURN_IF_ERROR(journal.Add(draft));
  if (source.is_revoked) {
    const engine::Payload payload(draft.payload);
    ASSIGN_OR_RETURN(const auto* stored, schemas::DecodeAs<schemas::Device>(payload));
    RETURN_IF_ERROR(journal.Add(
        ProposeRevocation(projections::Devices(), *stored, kImportActor, unused).records[0]));
  }
  return source.seen ? journal.Add(*DraftSighting(projections::Sightings(), source.device.id,
                                                  *source.seen, unused))
                     : absl::OkStatus();
}

projections::NewReport HalosReportIn(const JsonFields& line) {
  projections::NewReport report;
  report.hostname = line.RequiredText("hostname");
  const std::string device = line.Text("device");
  report.host = device.empty() ? "host:" + report.hostname
                               : std::string(projections::kDeviceHostPrefix) + device;
  report.time = line.Time("time") ? line.Text("time") : "";
  report.user = line.Text("user");
  report.ring = line.Text("ring");
  report.digest = line.Text("digest");
  report.drift = line.Texts("drift");
  report.last_error = line.Text("lastError");
  report.error_code = line.Text("errorCode");
  report.experiment = line.Text("experiment");
  report.variant = line.Text("variant");
  report.killed = line.Bool("killed");
  const JsonFields harnesses = line.Object("harnesses");
  for (const std::string& name : harnesses.Names()) {
    const JsonFields versions = harnesses.Object(name);
    report.harnesses[name] = {versions.Text("want"), versions.Text("installed")};
  }
  return report;
}

}  // namespace

absl::Status ReadHalosDevices(HalosFile& file) {
  std::map<std::string, HalosDevice> devices;
  const auto take = [&devices](const JsonFields& line) {
    HalosDevice next = HalosDeviceIn(line);
    if (line.fault().empty()) {
      HalosDevice& known = devices[next.device.id];
      next.is_revoked |= GUARD_AGAINST("import.revoked-sticks", known.is_revoked);
      known = std::move(next);
    }
    return absl::OkStatus();
  };
  ASSIGN_OR_RETURN(const auto removed, file.ReadLinesAndRemovals(take));
  for (const std::string& id : removed) {
    devices.erase(id);
  }
  for (const auto& [id, device] : devices) {
    RETURN_IF_ERROR(AddHalosDevice(device, file.journal));
  }
  return absl::OkStatus();
}

absl::Status ReadHalosReports(HalosFile& file) {
  const projections::Reports none({}, 0);
  std::map<std::string, engine::RecordDraft> newest;
  RETURN_IF_ERROR(file.ReadLines([&](const JsonFields& line) {
    const projections::NewReport report = HalosReportIn(line);
    const auto received = line.Time("lastSeen").value_or(engine::Timestamp());
    if (engine::Footprint unused; line.fault().empty()) {
      newest[report.host] = DraftHostReport(none, report, received, unused);
    }
    return absl::OkStatus();
  }));
  file.copied = newest.size();
  for (auto& [host, draft] : newest) {
    RETURN_IF_ERROR(file.journal.Add(std::move(draft)));
  }
  return absl::OkStatus();
}

}  // namespace api::importing
