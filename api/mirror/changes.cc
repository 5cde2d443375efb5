#include "api/mirror/changes.h"

#include "api/common/json_fields.h"
#include "api/common/stored_json.h"
#include "api/dispatch/masked_answers.h"
#include "api/import/hyperfleet_rows.h"
#include "api/mirror/masked_rows.h"
#include "engine/backend/stream_name.h"
#include "engine/backend/stream_walk.h"
#include "engine/base/check.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "projections/audit.h"
#include "projections/devices/devices.h"
#include "projections/devices/sightings.h"
#include "projections/kill_list.h"
#include "projections/people/requests.h"
#include "projections/resources/image.h"
#include "projections/statuses/image.h"
#include "projections/statuses/renewal.h"
#include "schemas/killswitch_generated.h"

namespace api::mirror {
namespace {

constexpr std::uint64_t kMirrorPageRecords = 1000;
constexpr engine::Duration kMirrorReadTime = std::chrono::seconds(5);

constexpr bool IsMirroredFromMain(engine::StreamId stream) {
  return stream != schemas::kAuditStream && schemas::IsMirrored(stream);
}

// REQUIRES: the stream is healthy.
template <class Image>
const Image& HealthyImage(const engine::View& view) {
  return **engine::ImageIn<Image>(view);
}

JsonValue TextOrNull(std::string_view text) {
  return text.empty() ? JsonValue() : JsonValue(text);
}

// An import can bring the year 0, which Postgres refuses.
std::string MirroredTime(engine::Timestamp time) {
  constexpr engine::Timestamp kYearOne{-62'135'596'800'000'000};
  return engine::FormatTimestamp(GUARD("mirror.year-zero", time >= kYearOne) ? time : kYearOne);
}

JsonValue TimeOrNull(engine::Timestamp time) {
  return time.micros == 0 ? JsonValue() : JsonValue(MirroredTime(time));
}

std::string DeviceRowOf(const schemas::Device& device, const engine::View& view) {
  const std::string_view id = schemas::Text(device.id());
  using Revocations = projections::DeviceRevocationTable;
  const auto* revocation =
      HealthyImage<projections::Devices>(view).Lookup<Revocations>(Revocations::KeyFor(id));
  const auto last_seen = HealthyImage<projections::Sightings>(view).LastOf(id);
  JsonArray groups;
  for (const auto* group : *device.groups()) {
    groups.emplace_back(schemas::Text(group));
  }
  return CanonicalJson(JsonObject{
      {"id", id},
      {"user_id", schemas::Text(device.user())},
      {"canonical_user", schemas::Text(device.canonical_user())},
      {"groups", std::move(groups)},
      {"created_time", MirroredTime({device.created_at()})},
      {"expires_time", MirroredTime({device.expires_at()})},
      {"last_seen_time", TimeOrNull(last_seen.value_or(engine::Timestamp()))},
      {"revoked", revocation != nullptr},
      {"revoked_by",
       TextOrNull(revocation == nullptr ? "" : schemas::Text(revocation->table().by()))}});
}

std::string KillRowOf(const projections::Killed& kill) {
  return CanonicalJson(JsonObject{{"name", kill.name},
                                  {"killed_time", MirroredTime(kill.at)},
                                  {"killed_by", kill.by},
                                  {"reason", TextOrNull(kill.reason)}});
}

std::string RequestRowOf(const projections::AccessRequest& request) {
  return CanonicalJson(JsonObject{{"id", request.id},
                                  {"user_id", request.user},
                                  {"canonical_user", request.canonical_user},
                                  {"kind", request.kind},
                                  {"item", request.item},
                                  {"justification", TextOrNull(request.justification)},
                                  {"ring", TextOrNull(request.ring)},
                                  {"status", request.status},
                                  {"created_time", MirroredTime(request.created_at)},
                                  {"decided_time", TimeOrNull(request.decided_at)},
                                  {"decided_by", TextOrNull(request.decided_by)},
                                  {"note", TextOrNull(request.note)},
                                  {"pr_url", TextOrNull(request.pr_url)},
                                  {"review", ParseStoredJson(request.review)}});
}

absl::StatusOr<std::string> AuditRowOf(const engine::Record& record) {
  ASSIGN_OR_RETURN(const engine::AuditEntry entry, engine::DecodeAuditEntry(record.payload.view()));
  return CanonicalJson(JsonObject{{"seq", Raw(entry.seq)},
                                  {"tx", Raw(record.tx)},
                                  {"time", MirroredTime(entry.time)},
                                  {"actor", entry.what.actor},
                                  {"action", entry.what.action},
                                  {"target", TextOrNull(entry.what.target)},
                                  {"ip", TextOrNull(entry.what.ip)},
                                  {"request_id", TextOrNull(entry.what.request_id)},
                                  {"details", JsonObjectOf(entry.what.details)},
                                  {"prev", TextOrNull(entry.prev)},
                                  {"hash", projections::AuditLink(record.payload.view())}});
}

class ChangeWriter {
 public:
  ChangeWriter(Store& store, const MirrorCut& cut, MirrorTransaction& mirror)
      : store_(store),
        cut_(cut),
        view_(*cut.main),
        mirror_(mirror),
        masks_(store.journal(), cut.main, cut.kinds, MaskedWords()) {}

  absl::StatusOr<MirrorChanges> Write(engine::Cursors from) {
    RETURN_IF_ERROR(Advance(from, *cut_.audit->Find(schemas::kAuditStream)));
    changes_.cursors.push_back(audit_at_);
    const std::uint64_t first = HealthyImage<projections::AuditTrail>(*cut_.audit).first();
    if (!GUARD("mirror.audit-cut", first == 1)) {
      mirror_.RemoveAuditBefore(first);
    }
    for (const engine::StreamId id : schemas::StreamsWhere(IsMirroredFromMain)) {
      const engine::StreamView& stream = *view_.Find(id);
      const std::size_t refills = changes_.refilled.size();
      RETURN_IF_ERROR(Advance(from, stream));
      changes_.cursors.push_back({id, stream.position, stream.digest});
      // Reports are masked with the secrets of their resources.
      static_assert(schemas::kResourcesStream < schemas::kStatusesStream);
      if (id == schemas::kResourcesStream && changes_.refilled.size() > refills) {
        std::erase_if(from, [](const auto& at) { return at.stream == schemas::kStatusesStream; });
      }
    }
    RETURN_IF_ERROR(masks_.status());
    return changes_;
  }

 private:
  absl::Status Advance(const engine::Cursors& from, const engine::StreamView& to) {
    const auto cursor = std::ranges::find(from, to.stream, &engine::StreamCursor::stream);
    if (cursor != from.end()) {
      audit_at_ = to.stream == schemas::kAuditStream ? *cursor : audit_at_;
      ASSIGN_OR_RETURN(const bool leads_there, Follow({cursor->position, cursor->digest}, to));
      if (GUARD("mirror.refills", leads_there)) {
        return absl::OkStatus();
      }
    }
    changes_.refilled.push_back(engine::NameInCatalogue(store_.journal().catalogue(), to.stream));
    return to.stream == schemas::kAuditStream ? RefillAudit() : (this->*CaseOf(to.stream).refill)();
  }

  // Writes what the records after `after` have changed. Returns whether they lead to `to`.
  absl::StatusOr<bool> Follow(const engine::WalkBound& after, const engine::StreamView& to) {
    std::vector<engine::Record> recent;
    const auto pages = [&](engine::Position from, engine::Deadline /*deadline*/) {
      recent = RecentPage(from, to);
      return std::span<const engine::Record>(recent);
    };
    engine::StreamWalk walk(
        store_.journal(),
        {.stream = to.stream, .after = after, .last = {to.position, to.digest}, .pages = pages});
    while (true) {
      const auto record = walk.Next(engine::Deadline::After(kMirrorReadTime));
      if (IsHistoryGone(record.status()) || absl::IsDataLoss(record.status())) {
        return false;
      }
      RETURN_IF_ERROR(record.status());
      if (*record == nullptr) {
        return true;
      }
      RETURN_IF_ERROR(Change(**record));
      RETURN_IF_ERROR(mirror_.SendIfDue());
    }
  }

  // The newest records of the main lane are in memory, which spares the store a query.
  std::vector<engine::Record> RecentPage(engine::Position from, const engine::StreamView& to) {
    std::vector<engine::Record> page;
    for (engine::Cursors at = {{to.stream, engine::Position{Raw(from) - 1}}};
         to.stream != schemas::kAuditStream && at[0].position < to.position &&
         page.size() < kMirrorPageRecords;) {
      const RecentPtr next = store_.recent().Next(at).record;
      if (next == nullptr) {
        break;
      }
      page.push_back(next->record);
      at[0].position = next->record.position;
    }
    return page;
  }

  absl::Status Change(const engine::Record& record) {
    if (record.stream == schemas::kAuditStream) {
      return AddAuditEntry(record);
    }
    if (GUARD_AGAINST("mirror.renewal", projections::IsRenewal(record))) {
      return ChangeRenewed(record);
    }
    const auto change = CaseOf(record.stream).change;
    if (record.stream != schemas::kKillSwitchStream) {
      (this->*change)(record.key);
    } else if (const auto kill = schemas::DecodeAs<schemas::Kill>(record.payload); kill.ok()) {
      // The list leaves out a record of a type that this release does not know.
      (this->*change)(schemas::Text((*kill)->name()));
    }
    return absl::OkStatus();
  }

  absl::Status AddAuditEntry(const engine::Record& record) {
    if (GUARD("mirror.one-cut", record.tx <= cut_.tx)) {
      ASSIGN_OR_RETURN(const std::string row, AuditRowOf(record));
      mirror_.Add(MirrorTable::kAudit, row);
      audit_at_ = {record.stream, record.position, record.digest};
    }
    return absl::OkStatus();
  }

  void ChangeKill(std::string_view name) {
    const projections::Killed* kill = image<projections::KillList>().Find(name);
    if (mirror_.Remove(MirrorTable::kKills, name) && kill != nullptr) {
      mirror_.Add(MirrorTable::kKills, KillRowOf(*kill));
    }
  }

  void ChangeResource(std::string_view id) {
    const projections::ResourceEntry* entry = image<projections::ResourcesImage>().Find(id);
    mirror_.Remove(MirrorTable::kLabels, id);
    mirror_.Remove(MirrorTable::kReferences, id);
    if (mirror_.Remove(MirrorTable::kResources, id) && entry != nullptr) {
      AddResource(*entry);
      MaskReportsAgain(id);
    }
  }

  // A new spec may have a secret that is in a report already.
  void MaskReportsAgain(std::string_view id) {
    const auto reports = image<projections::StatusesImage>().Reports(id);
    if (reports.empty() || !masks_.Of(id).has_values()) {
      return;
    }
    ChangeStatus(id);
    for (const projections::ReportEntry* report : reports) {
      ChangeStatus(projections::ReportKey(id, report->adapter()));
    }
  }

  // A report that the view no longer has at its position is changed by a later record.
  absl::Status ChangeRenewed(const engine::Record& record) {
    ASSIGN_OR_RETURN(const schemas::Renewal renewal, schemas::DecodeRenewal(record.payload));
    const std::string_view id = projections::StatusKey(record.key).resource_id;
    const auto& statuses = image<projections::StatusesImage>();
    if (const auto* report = renewal.renews_report
                                 ? statuses.FindReportAt(id, renewal.reports.front().position)
                                 : nullptr) {
      ChangeStatus(projections::ReportKey(id, report->adapter()));
    }
    if (renewal.renews_conditions) {
      ChangeStatus(id);
    }
    return absl::OkStatus();
  }

  void ChangeStatus(std::string_view key) {
    if (projections::StatusKey(key).is_renewal) {
      return;  // Its tombstone removes no row.
    }
    const auto& statuses = image<projections::StatusesImage>();
    if (key.find('/') == std::string_view::npos) {
      const projections::StatusEntry* status = statuses.Find(key);
      if (mirror_.Remove(MirrorTable::kConditions, key) && status != nullptr) {
        AddAll(MirrorTable::kConditions, MaskedConditionRowsOf(status->table(), masks_));
      }
      return;
    }
    const projections::ReportEntry* report = statuses.Lookup<projections::ReportTable>(key);
    if (mirror_.Remove(MirrorTable::kReports, key) && report != nullptr) {
      AddReport(*report);
    }
  }

  void ChangeDeviceByKey(std::string_view key) {
    const std::string revoked = projections::DeviceRevocationTable::KeyFor("");
    ChangeDevice(key.starts_with(revoked) ? key.substr(revoked.size()) : key);
  }

  void ChangeDevice(std::string_view id) {
    const projections::DeviceEntry* device = image<projections::Devices>().Find(id);
    if (mirror_.Remove(MirrorTable::kDevices, id) && device != nullptr) {
      mirror_.Add(MirrorTable::kDevices, DeviceRowOf(device->table(), view_));
    }
  }

  void ChangeRequest(std::string_view id) {
    const auto request = image<projections::Requests>().Find(id);
    if (mirror_.Remove(MirrorTable::kRequests, id) && request) {
      mirror_.Add(MirrorTable::kRequests, RequestRowOf(*request));
    }
  }

  void AddResource(const projections::ResourceEntry& entry) {
    const projections::ResourceState state = MaskedStateOf(entry.table(), masks_);
    mirror_.Add(MirrorTable::kResources, importing::ResourceRowOf(state));
    AddAll(MirrorTable::kLabels, importing::LabelRowsOf(state));
    AddAll(MirrorTable::kReferences, importing::ReferenceRowsOf(state));
  }

  void AddReport(const projections::ReportEntry& report) {
    const auto* resource = image<projections::ResourcesImage>().Find(report.resource_id());
    mirror_.Add(
        MirrorTable::kReports,
        MaskedReportRowOf(report.table(), resource == nullptr ? "" : resource->kind(), masks_));
  }

  void AddAll(MirrorTable table, const std::vector<std::string>& rows) {
    for (const std::string& row : rows) {
      mirror_.Add(table, row);
    }
  }

  absl::Status RefillKills() {
    return Fill(MirrorTable::kKills, image<projections::KillList>().killed(),
                [this](const auto& kill) { mirror_.Add(MirrorTable::kKills, KillRowOf(*kill)); });
  }

  absl::Status RefillResources() {
    mirror_.RemoveAll(MirrorTable::kLabels);
    mirror_.RemoveAll(MirrorTable::kReferences);
    return Fill(MirrorTable::kResources,
                image<projections::ResourcesImage>().tree<projections::ById>(),
                [this](const auto& row) { AddResource(*row.entry); });
  }

  absl::Status RefillStatuses() {
    const auto& statuses = image<projections::StatusesImage>();
    RETURN_IF_ERROR(Fill(MirrorTable::kConditions, statuses.tree<projections::ByStatusId>(),
                         [this](const auto& row) {
                           AddAll(MirrorTable::kConditions,
                                  MaskedConditionRowsOf(row.entry->table(), masks_));
                         }));
    return Fill(MirrorTable::kReports, statuses.tree<projections::ByReport>(),
                [this](const auto& row) { AddReport(*row.entry); });
  }

  absl::Status RefillRequests() {
    using ById = projections::ByRecordKey<projections::AccessRequestTable::Entry>;
    return Fill(MirrorTable::kRequests, image<projections::Requests>().tree<ById>(),
                [this](const auto& row) { ChangeRequest(row.key); });
  }

  absl::Status RefillDevices() {
    // The sightings come after the devices, and must not add a queued row again.
    using ById = projections::ByRecordKey<projections::DeviceEntry>;
    return Fill(MirrorTable::kDevices, image<projections::Devices>().tree<ById>(),
                [this](const auto& row) { ChangeDevice(row.key); });
  }

  absl::Status Fill(MirrorTable table, const auto& entries, const auto& add) {
    mirror_.RemoveAll(table);
    for (const auto& entry : entries) {
      add(entry);
      RETURN_IF_ERROR(mirror_.SendIfDue());
    }
    return absl::OkStatus();
  }

  absl::Status RefillAudit() {
    mirror_.RemoveAll(MirrorTable::kAudit);
    audit_at_ = {schemas::kAuditStream};
    // After a cut, the digest before the oldest entry is gone. The next entry's link vouches for
    // it.
    const engine::Position cut{HealthyImage<projections::AuditTrail>(*cut_.audit).first() - 1};
    ASSIGN_OR_RETURN(const bool leads_there,
                     Follow({cut}, *cut_.audit->Find(schemas::kAuditStream)));
    return leads_there ? absl::OkStatus()
                       : absl::DataLossError("the stored audit is not the one that was verified");
  }

  template <class Image>
  const Image& image() const {
    return HealthyImage<Image>(view_);
  }

  struct Case {
    engine::StreamId stream;
    void (ChangeWriter::*change)(std::string_view key);
    absl::Status (ChangeWriter::*refill)();
  };
  static constexpr Case kCases[] = {
      {schemas::kKillSwitchStream, &ChangeWriter::ChangeKill, &ChangeWriter::RefillKills},
      {schemas::kResourcesStream, &ChangeWriter::ChangeResource, &ChangeWriter::RefillResources},
      {schemas::kStatusesStream, &ChangeWriter::ChangeStatus, &ChangeWriter::RefillStatuses},
      {schemas::kDevicesStream, &ChangeWriter::ChangeDeviceByKey, &ChangeWriter::RefillDevices},
      {schemas::kSightingsStream, &ChangeWriter::ChangeDeviceByKey, &ChangeWriter::RefillDevices},
      {schemas::kRequestsStream, &ChangeWriter::ChangeRequest, &ChangeWriter::RefillRequests}};
  static_assert(schemas::CoversStreams(kCases, IsMirroredFromMain));
  static_assert(schemas::IsMirrored(schemas::kAuditStream));

  static const Case& CaseOf(engine::StreamId stream) {
    const Case* found = std::ranges::find(kCases, stream, &Case::stream);
    ENGINE_CHECK(found != std::end(kCases));
    return *found;
  }

  Store& store_;
  const MirrorCut& cut_;
  const engine::View& view_;
  MirrorTransaction& mirror_;
  ReportMasks masks_;
  engine::StreamCursor audit_at_;  // The last entry that the mirror has.
  MirrorChanges changes_;
};

}  // namespace

// The audit has a lane of its own. The main view is newer than `before`, so it lacks nothing up to
// that transaction, and the last view of the audit lacks nothing up to the main one's.
absl::StatusOr<MirrorCut> MirrorCut::Take(KindCatalog& kinds, engine::Term& term) {
  Store& store = kinds.store();
  const std::uint64_t history_changes = store.runtime().history_changes();
  const engine::ViewPtr before = store.audit().Last();
  MirrorCut cut;
  ASSIGN_OR_RETURN(cut.main, CatchUpInTerm(store.main(), term));
  ASSIGN_OR_RETURN(cut.audit, CatchUpInTerm(store.audit(), term));
  for (const engine::StreamId stream : schemas::StreamsWhere(IsMirroredFromMain)) {
    RETURN_IF_ERROR(cut.main->Find(stream)->health);
  }
  ASSIGN_OR_RETURN(const auto* trail, engine::ImageIn<projections::AuditTrail>(*cut.audit));
  if (store.runtime().history_changes() != history_changes ||
      cut.audit->Find(schemas::kAuditStream)->is_partial) {
    return absl::UnavailableError("the store's history has changed");
  }
  const auto earlier = engine::ImageIn<projections::AuditTrail>(*before);
  if (!earlier.ok() || (*earlier)->first() != trail->first()) {
    return Take(kinds, term);  // The entry that cut the audit may be later than `before`.
  }
  const engine::View& newest = before->tx > cut.main->tx ? *before : *cut.main;
  cut.tx = newest.tx;
  cut.at = newest.at;
  ASSIGN_OR_RETURN(cut.kinds, kinds.Load(*cut.main));
  return cut;
}

absl::StatusOr<MirrorChanges> WriteMirrorChanges(Store& store, const engine::Cursors& from,
                                                 const MirrorCut& to, MirrorTransaction& mirror) {
  return ChangeWriter(store, to, mirror).Write(from);
}

}  // namespace api::mirror
