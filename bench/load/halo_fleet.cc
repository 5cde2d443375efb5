#include "bench/load/halo_fleet.h"

#include <unordered_map>

#include <absl/strings/escaping.h>
#include <absl/strings/str_format.h>

#include "bench/fleet/common.h"
#include "bench/support/or_die.h"
#include "engine/base/check.h"
#include "projections/statuses/keys.h"
#include "projections/statuses/state.h"
#include "schemas/codec.h"
#include "schemas/renewal.h"
#include "tests/support/paths.h"

namespace bench {
namespace {

// Returns what follows the first `prefix`, up to a quote. Parsing each response would take
// processor time from the servers.
std::string TextAfter(std::string_view json, std::string_view prefix) {
  const std::size_t at = json.find(prefix);
  ENGINE_CHECK(at != std::string_view::npos);
  json.remove_prefix(at + prefix.size());
  return std::string(json.substr(0, json.find('"')));
}

// The report's time follows this text.
std::string ReportLabel(const std::string& key, std::size_t attempts) {
  return absl::StrFormat("report %s with %d attempts at ", key, attempts);
}

using RowCounts = std::unordered_map<std::string, int>;

support::Rows RowsOf(const std::string& url, const char* columns, const char* filter) {
  return OrDie(support::Sql(url, absl::StrFormat("select convert_from(key, 'UTF8')%s"
                                                 " from halo_journal join halo_streams"
                                                 " using (stream_id) where %s order by position",
                                                 columns, filter)));
}

RowCounts StoredReports(const std::string& url) {
  RowCounts stored;
  std::unordered_map<std::uint64_t, std::string> labels;  // Whole reports, by their positions.
  for (const auto& row :
       RowsOf(url, ", position, encode(record, 'hex')", "name = 'statuses' and key like '%/%'")) {
    const engine::Payload payload(absl::HexStringToBytes(row[2]));
    if (projections::StatusKey(row[0]).is_renewal) {
      const schemas::Renewal renewal = OrDie(schemas::DecodeRenewal(payload));
      if (renewal.renews_report) {
        const auto& [position, time] = renewal.reports.front();
        ++stored[labels[engine::Raw(position)] + engine::FormatTimestamp({time})];
      }
    } else {
      const schemas::AdapterReport& report = projections::ReportIn(payload.view());
      const std::string attempts = TextAfter(schemas::Text(report.data()), R"("attempts":)");
      const std::string label = ReportLabel(row[0], std::stoul(attempts));
      labels[std::stoul(row[1])] = label;
      ++stored[label + engine::FormatTimestamp({report.last_report_time()})];
    }
  }
  return stored;
}

}  // namespace

void HaloFleet::Fill(LoadTarget target, std::size_t clusters) {
  target.ports.resize(1);
  HttpLoad load(std::move(target), std::min<std::size_t>(clusters, 256));
  load.RunCount(clusters, Calls(FleetWork::kCreates));
  load.RunCount(clusters * kClusterAdapters.size(), Calls(FleetWork::kReports));
}

CallSource HaloFleet::Calls(FleetWork work) {
  switch (work) {
    case FleetWork::kCreates:
      return [this](std::size_t) { return Create(); };
    case FleetWork::kReports:
    case FleetWork::kChangingReports:
    case FleetWork::kHotReports:
      return std::bind_front(&HaloFleet::Report, this, work);
    default:
      return [this, work](std::size_t) {
        return LoadCall{{"GET", support::kClusters + ReadPath(work)}, Expecting(200)};
      };
  }
}

LoadCall HaloFleet::Create() {
  const std::string key = absl::StrFormat("00000000-0000-4000-8000-%012x", ++creates_);
  const auto on_reply = [this](const LoadReply& reply) {
    ExpectStatus(reply, 201);
    ids_.push_back(TextAfter(reply.body, R"("href":"/api/hyperfleet/v1/clusters/)"));
    return true;
  };
  return {{"POST",
           support::kClusters,
           WithName(bodies_.cluster(), creates_),
           {{"Idempotency-Key", key}}},
          on_reply};
}

LoadCall HaloFleet::Report(FleetWork work, std::size_t server) {
  FleetReport report = bodies_.NextReport(work, server, ids_);
  const std::string key = projections::ReportKey(report.id, report.adapter);
  auto on_reply = [this, label = ReportLabel(key, report.attempts)](const LoadReply& reply) {
    if (reply.status == 204) {
      ++dropped_reports_;
      return false;
    }
    ExpectStatus(reply, 201);
    reports_.push_back(label + TextAfter(reply.body, R"("last_report_time":")"));
    return true;
  };
  return {{"PUT",
           absl::StrFormat("%s/%s/statuses", support::kClusters, report.id),
           std::move(report.body),
           {{"X-System", "true"}}},  // With tenants, a team's own reports are refused.
          std::move(on_reply)};
}

// The search in specs matches nothing, so it tests every cluster, whatever the payload is.
std::string HaloFleet::ReadPath(FleetWork work) {
  switch (work) {
    case FleetWork::kLists:
      return "?size=20";
    case FleetWork::kLabelSearches:
      return "?size=20&search=labels.shard%3D'1'";
    case FleetWork::kConditionSearches:
      return "?size=20&search=status.conditions.Reconciled%3D'True'";
    case FleetWork::kSpecSearches:
      return absl::StrFormat("?search=spec.release.version%%3D'none-%d'", ++reads_);
    default:
      return "/" + ids_[++reads_ % ids_.size()] + "?freshness=latest";
  }
}

absl::Status HaloFleet::CheckStored(const std::string& database_url) const {
  RowCounts stored = StoredReports(database_url);
  for (const auto& row : RowsOf(database_url, "", "name = 'resources'")) {
    ++stored[row[0]];
  }
  for (const auto* acknowledged : {&ids_, &reports_}) {
    for (const std::string& write : *acknowledged) {
      if (--stored[write] < 0) {
        return absl::DataLossError("the journal lacks a write that was acknowledged: " + write);
      }
    }
  }
  return absl::OkStatus();
}

}  // namespace bench
