#include "projections/devices/host_renewals.h"

#include <algorithm>

#include "engine/base/guard.h"
#include "engine/base/status_macros.h"

namespace projections {
namespace {

bool RepeatsLastReport(const NewReport& report, const HostEntry& host) {
  NewReport last = FieldsOf(host.table());
  last.time = report.time;
  return GUARD("reports.same-report", last == report);
}

// At least kReportsKept repeats follow `overwritten`. They repeat the newest report before it or
// later ones, so the history needs no older one.
void DraftOutdatedReports(const HostEntry& host, engine::Position overwritten,
                          engine::Footprint& footprint, std::vector<engine::RecordDraft>& drafts) {
  engine::Position needed = engine::Position::kBeforeFirst;
  for (const engine::Position slot : host.slots) {
    needed = GUARD("reports.history-kept", slot < overwritten) ? std::max(needed, slot) : needed;
  }
  // The oldest goes first, so no floor leaves a renewal behind an older report than its own.
  for (std::size_t step = 1; step < kReportsKept; ++step) {
    const std::size_t slot = (host.table().number() + step) % kReportsKept;
    if (host.slots[slot] != engine::Position::kBeforeFirst && host.slots[slot] < needed) {
      drafts.push_back(DraftRemoval(Reports::kStream,
                                    ReportKey(schemas::Text(host.table().host()), slot),
                                    host.slots[slot], footprint));
    }
  }
}

// Returns an empty payload if there is no such row.
absl::StatusOr<engine::Payload> ReadSlot(const ReportRowReader& read, engine::Position slot) {
  if (slot == engine::Position::kBeforeFirst) {
    return engine::Payload();
  }
  const absl::StatusOr<engine::Record> row = read(slot);
  if (absl::IsOutOfRange(row.status())) {
    return engine::Payload();
  }
  RETURN_IF_ERROR(row.status());
  return row->payload;
}

// Returns the oldest first.
absl::StatusOr<std::vector<schemas::HostRepeat>> ReadRepeats(HostRenewals renewals,
                                                             const ReportRowReader& read) {
  std::ranges::sort(renewals.slots);
  std::vector<schemas::HostRepeat> repeats;
  for (const engine::Position slot : renewals.slots) {
    engine::Payload payload = renewals.newest;
    if (slot != renewals.slots.back()) {
      ASSIGN_OR_RETURN(payload, ReadSlot(read, slot));
    }
    if (payload.size() > 0) {
      ASSIGN_OR_RETURN(const auto renewal, schemas::DecodeHostRenewal(payload));
      repeats.insert(repeats.end(), renewal.repeats.begin(), renewal.repeats.end());
    }
  }
  return repeats;
}

}  // namespace

std::vector<engine::RecordDraft> DraftReportOrRenewal(const Reports& reports,
                                                      const NewReport& report,
                                                      engine::Timestamp received_at,
                                                      engine::Footprint& footprint) {
  const HostEntry* host = reports.Find(report.host);
  if (host == nullptr || !RepeatsLastReport(report, *host)) {
    return {DraftHostReport(reports, report, received_at, footprint)};
  }
  // Whole reports and removals claim this key too, so none of them shares a batch with the repeat.
  const std::string next =
      FactOf(Reports::kStream, ReportKey(report.host, host->table().number() + 1));
  footprint.Read(next);
  footprint.Write(next);
  schemas::HostRenewal renewal;
  if (host->renewals.newest.size() > 0) {
    renewal = schemas::DecodeHostRenewal(host->renewals.newest).value();
  }
  if (renewal.repeats.size() >= kRepeatsInRenewal) {
    renewal = {.number = renewal.number + 1};
  }
  renewal.repeats.push_back({host->table().number(), received_at.micros, report.time});
  const engine::Position previous = host->renewals.slots[renewal.number % kHostRenewalsKept];
  std::vector drafts = {DraftPut(Reports::kStream, HostRenewalKey(report.host, renewal.number),
                                 previous, schemas::EncodeHostRenewal(renewal), footprint)};
  if (renewal.repeats.size() == 1) {
    DraftOutdatedReports(*host, previous, footprint, drafts);
  }
  return drafts;
}

absl::Status ReadHostHistory(const HostEntry& host, const ReportRowReader& read,
                             const std::function<void(const schemas::HostReport&)>& take) {
  ASSIGN_OR_RETURN(std::vector<schemas::HostRepeat> repeats, ReadRepeats(host.renewals, read));
  const std::uint64_t newest = host.table().number();
  std::size_t count = 0;
  for (std::uint64_t back = 0; back <= newest && count < kReportsKept; ++back) {
    const engine::Position slot = host.slots[(newest - back) % kReportsKept];
    engine::Payload payload = host.payload();
    if (slot != host.position()) {
      ASSIGN_OR_RETURN(payload, ReadSlot(read, slot));
    }
    if (payload.size() == 0) {
      break;  // The older ones have gone before it.
    }
    ASSIGN_OR_RETURN(const auto* report, schemas::DecodeAs<schemas::HostReport>(payload));
    for (; !repeats.empty() && repeats.back().report == report->number() && count < kReportsKept;
         ++count) {
      const engine::Payload repeated = WithTimesOf(repeats.back(), *report);
      take(*schemas::DecodeAs<schemas::HostReport>(repeated).value());
      repeats.pop_back();
    }
    if (count++ < kReportsKept) {
      take(*report);
    }
  }
  return absl::OkStatus();
}

}  // namespace projections
