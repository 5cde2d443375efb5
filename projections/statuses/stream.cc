#include "projections/statuses/stream.h"

#include <span>
#include <utility>
#include <vector>

#include <absl/container/flat_hash_map.h>

#include "engine/base/status_macros.h"
#include "projections/statuses/renewal.h"

namespace projections {
namespace {

// The entries whose times differ from those of their renewals.
struct OutdatedEntries {
  void AddReports(const std::vector<const ReportEntry*>& entries,
                  const std::vector<schemas::Renewal>& renewals) {
    // The shared renewal comes first and wins, because a report never moves out of it.
    absl::flat_hash_map<engine::Position, std::int64_t> times;
    for (const schemas::Renewal& renewal : renewals) {
      for (const auto& [position, time] : renewal.reports) {
        if (GUARD("renewal.shared-wins", !times.contains(position))) {
          times[position] = time;
        }
      }
    }
    for (const ReportEntry* entry : entries) {
      const auto found = times.find(entry->position());
      if (found != times.end() && found->second != entry->table().last_report_time()) {
        reports.emplace_back(entry, found->second);
      }
    }
  }

  void AddConditions(const StatusEntry& entry, schemas::Renewal shared) {
    if (GUARD("renewal.position", shared.conditions == entry.position()) &&
        shared.last_updated_times != UpdatedTimesOf(entry.table())) {
      conditions.emplace_back(&entry, std::move(shared.last_updated_times));
    }
  }

  std::vector<std::pair<const ReportEntry*, std::int64_t>> reports;
  std::vector<std::pair<const StatusEntry*, std::vector<std::int64_t>>> conditions;
};

// The snapshots end here, so that each entry is freed as soon as it is replaced.
OutdatedEntries FindOutdated(std::span<const std::string_view> ids, RenewalJoin::Tables& tables) {
  const auto renewals = std::get<KeyedTable<RenewalTable>>(tables).Rows();
  const auto statuses = std::get<KeyedTable<StatusTable>>(tables).Rows();
  const auto reports = std::get<KeyedTable<ReportTable>>(tables).Rows();
  OutdatedEntries outdated;
  for (const std::string_view id : ids) {
    std::vector<schemas::Renewal> unpacked;
    for (const RenewalEntry* entry : ByRenewal::EntriesIn(renewals, id)) {
      unpacked.push_back(entry->Unpack());
    }
    if (unpacked.empty()) {
      continue;
    }
    outdated.AddReports(ByReport::EntriesIn(reports, id), unpacked);
    if (const auto* status = statuses.Find(IdProbe(id))) {
      outdated.AddConditions(*status->entry, std::move(unpacked.front()));
    }
  }
  return outdated;
}

// Times that do not fit the record leave it as it is. No writer makes such a renewal.
template <class Table>
void PutRenewed(const typename Table::Entry& entry, engine::Payload payload,
                RenewalJoin::Tables& tables, SharedNames& types) {
  engine::Record record;
  record.key = Table::KeyOf(entry.table());
  record.position = entry.position();
  record.payload = std::move(payload);
  const auto state = schemas::DecodeAs<typename Table::State>(record.payload);
  if (state.ok() && Table::KeyOf(**state) == record.key) {
    std::get<KeyedTable<Table>>(tables).Put(record, **state, types);
  }
}

}  // namespace

bool RenewalTable::IsKey(std::string_view key) {
  const StatusKey parts(key);
  return !parts.resource_id.empty() && key == RenewalKey(parts.resource_id, parts.adapter);
}

const char* RenewalTable::FaultOf(const State& renewal) {
  return schemas::UnpackRenewal(schemas::PackedIn(renewal)).ok() ? nullptr
                                                                 : "its times are malformed";
}

// The part begins with 0, which is no entry's position, and the key. The usual part follows.
void RenewalTable::Save(const Entry& entry, std::string& part) {
  engine::AppendU64(0, part);
  engine::AppendU32(static_cast<std::uint32_t>(entry.key().size()), part);
  part += entry.key();
  engine::AppendU64(engine::Raw(entry.position()), part);
  part += schemas::EncodeRenewal(entry.packed());
}

absl::StatusOr<engine::Record> StatusStream::Restore(std::string_view part) {
  constexpr std::size_t kKeyAt = sizeof(std::uint64_t) + sizeof(std::uint32_t);
  if (part.size() < kKeyAt || engine::ReadU64(part) != 0) {
    return KeyedStreamSpec::Restore(part);
  }
  const std::string_view key =
      part.substr(kKeyAt, engine::ReadU32(part.substr(sizeof(std::uint64_t))));
  ASSIGN_OR_RETURN(engine::Record record,
                   KeyedStreamSpec::Restore(part.substr(kKeyAt + key.size())));
  record.key = key;
  return record;
}

std::string StatusStream::KeyOf(const Tombstone& tombstone) {
  const std::string_view id = schemas::Text(tombstone.resource_id());
  const std::string_view adapter = schemas::Text(tombstone.adapter());
  if (tombstone.renewal().value_or(false)) {
    return RenewalKey(id, adapter);
  }
  return tombstone.adapter() == nullptr ? std::string(id) : ReportKey(id, adapter);
}

// Any record counts, because a rewind puts one back after the renewal that names it.
void RenewalJoin::Note(const engine::Record& record) {
  const StatusKey key(record.key);
  changed_.emplace(std::string(key.resource_id));
}

void RenewalJoin::Run(Tables& tables, SharedNames& types) {
  const auto changed = std::exchange(changed_, {});
  if (std::get<KeyedTable<RenewalTable>>(tables).Rows().empty()) {
    return;
  }
  // Neighbours share the nodes of the trees, and a small group stays in the processor's cache.
  constexpr std::size_t kGroup = 128;
  std::vector<std::string_view> ids(changed.begin(), changed.end());
  std::ranges::sort(ids);
  for (std::size_t first = 0; first < ids.size(); first += kGroup) {
    const OutdatedEntries outdated =
        FindOutdated(std::span(ids).subspan(first, std::min(kGroup, ids.size() - first)), tables);
    for (const auto& [entry, time] : outdated.reports) {
      PutRenewed<ReportTable>(*entry, WithReportTime(entry->payload(), time), tables, types);
    }
    for (const auto& [entry, times] : outdated.conditions) {
      PutRenewed<StatusTable>(*entry, WithUpdatedTimes(entry->payload(), times), tables, types);
    }
  }
}

}  // namespace projections
