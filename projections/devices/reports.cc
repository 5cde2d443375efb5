#include "projections/devices/reports.h"

#include <algorithm>

#include "engine/base/guard.h"
#include "projections/record_fields.h"

namespace projections {
namespace {

// A saved part that begins with this, which is no position, has the renewals of a host.
constexpr std::uint64_t kSavedRenewalsMark = UINT64_MAX;

// The state digest covers these bytes, so their order must not depend on the compiler.
std::string EncodeHostReport(const NewReport& report, std::uint64_t number,
                             std::int64_t received_at) {
  flatbuffers::FlatBufferBuilder body;
  const auto optional = [&body](const std::string& text) {
    return text.empty() ? flatbuffers::Offset<flatbuffers::String>() : body.CreateString(text);
  };
  std::vector<flatbuffers::Offset<schemas::HarnessVersions>> harnesses;
  harnesses.reserve(report.harnesses.size());
  for (const auto& [name, versions] : report.harnesses) {
    const std::array texts = {body.CreateString(name), optional(versions.want),
                              optional(versions.installed)};
    harnesses.push_back(schemas::CreateHarnessVersions(body, texts[0], texts[1], texts[2]));
  }
  const auto [host, time, hostname, user, ring, digest] = std::array{
      body.CreateString(report.host), optional(report.time), body.CreateString(report.hostname),
      optional(report.user),          optional(report.ring), optional(report.digest)};
  const auto versions = body.CreateVector(harnesses);
  const auto drift = body.CreateVectorOfStrings(report.drift);
  const auto [error, code, experiment, variant] =
      std::array{optional(report.last_error), optional(report.error_code),
                 optional(report.experiment), optional(report.variant)};
  return schemas::Encode(
      body,
      schemas::CreateHostReport(body, host, number, received_at, time, hostname, user, ring, digest,
                                versions, drift, error, code, experiment, variant, report.killed));
}

class ReportsProjection final : public engine::Projection {
 public:
  engine::StreamId stream() const override { return Reports::kStream; }
  std::uint32_t fold_version() const override { return 1; }

  absl::Status Apply(const engine::Record& record) override {
    ASSIGN_OR_RETURN(const schemas::RecordView view, schemas::Decode(record.payload));
    if (const auto* removal = view.As<schemas::Removal>()) {
      return Remove(record, *removal);
    }
    if (view.tag() == schemas::Tag::kStatusRenewal) {
      return Renew(record);
    }
    const auto* report = view.As<schemas::HostReport>();
    if (report == nullptr) {
      return schemas::RefuseUnlessSkippable(view);
    }
    if (!GUARD("reports.key",
               record.key == ReportKey(schemas::Text(report->host()), report->number()))) {
      return absl::DataLossError("the record's key names another report");
    }
    Replace(record, *report).slots[report->number() % kReportsKept] = record.position;
    return absl::OkStatus();
  }

  // A part is the slots, then the newest record.
  absl::Status Load(std::string_view part) override {
    if (part.size() >= sizeof(kSavedRenewalsMark) && engine::ReadU64(part) == kSavedRenewalsMark) {
      return LoadRenewals(part.substr(sizeof(kSavedRenewalsMark)));
    }
    decltype(HostEntry::slots) slots;
    if (part.size() < sizeof(slots)) {
      return absl::DataLossError("a saved host is cut off");
    }
    for (engine::Position& slot : slots) {
      slot = engine::Position{engine::ReadU64(part)};
      part.remove_prefix(sizeof(slot));
    }
    engine::Record record;
    record.payload = engine::Payload(part);
    ASSIGN_OR_RETURN(const auto* report, schemas::DecodeAs<schemas::HostReport>(record.payload));
    record.key = ReportKey(schemas::Text(report->host()), report->number());
    record.position = slots[report->number() % kReportsKept];
    Replace(record, *report).slots = slots;
    loaded_host_ = TextOf(report->host());
    return absl::OkStatus();
  }

  std::shared_ptr<const engine::ProjectionImage> Publish() override {
    return std::make_shared<Reports>(hosts_.Snapshot(), digest_);
  }

  void Reset() override {
    hosts_.Clear();
    early_.clear();
    digest_ = 0;
  }

 private:
  // The part follows that of its host. It has the slots, then the newest renewal.
  absl::Status LoadRenewals(std::string_view part) {
    HostRenewals renewals;
    const auto* host = hosts_.Find(std::string_view(loaded_host_));
    if (part.size() < sizeof(renewals.slots) || host == nullptr) {
      return absl::DataLossError("the saved renewals of a host are cut off or misplaced");
    }
    for (engine::Position& slot : renewals.slots) {
      slot = engine::Position{engine::ReadU64(part)};
      part.remove_prefix(sizeof(slot));
    }
    renewals.newest = engine::Payload(part);
    RETURN_IF_ERROR(schemas::DecodeHostRenewal(renewals.newest).status());
    const HostEntry& entry = *host->entry;
    const engine::Position position = std::max(entry.position(), std::ranges::max(renewals.slots));
    Rewrite(entry.payload(), position).renewals = renewals;
    return absl::OkStatus();
  }

  absl::Status Renew(const engine::Record& record) {
    ASSIGN_OR_RETURN(const auto renewal, schemas::DecodeHostRenewal(record.payload));
    const std::string_view name = std::string_view(record.key).substr(0, record.key.rfind('/'));
    if (record.key != HostRenewalKey(name, renewal.number) ||
        (record.flags & engine::kTombstone) != 0) {
      return absl::DataLossError("the record's key or flags are not those of its renewal");
    }
    const auto* host = hosts_.Find(name);
    const schemas::HostRepeat& last = renewal.repeats.back();
    if (host != nullptr && host->entry->table().number() != last.report) {
      return absl::DataLossError("the renewal does not repeat the host's newest report");
    }
    HostRenewals& renewals =
        host == nullptr
            ? early_[std::string(name)]
            : Rewrite(WithTimesOf(last, host->entry->table()), record.position).renewals;
    renewals.slots[renewal.number % kHostRenewalsKept] = record.position;
    renewals.newest = record.payload;
    return absl::OkStatus();
  }

  // The newest report and the renewals go only with their whole host. An older report also goes
  // once repeats have pushed it out of the history.
  absl::Status Remove(const engine::Record& record, const schemas::Removal& removal) {
    const std::string_view key = record.key;
    const std::size_t slash = key.rfind('/');
    if (schemas::Text(removal.key()) != key || slash == std::string_view::npos ||
        (record.flags & engine::kTombstone) == 0) {
      return absl::DataLossError("the record is not the tombstone of a report");
    }
    const std::string_view name = key.substr(0, slash);
    if (key.substr(slash).starts_with("/r")) {
      early_.erase(std::string(name));
    }
    const auto* host = hosts_.Find(name);
    if (host != nullptr && key == ReportKey(name, host->entry->table().number())) {
      digest_ -= host->entry->digest();
      hosts_.Erase(name);
    } else if (host != nullptr) {
      std::ranges::replace(Rewrite(host->entry->payload(), host->entry->position()).slots,
                           record.previous, engine::Position::kBeforeFirst);
    }
    return absl::OkStatus();
  }

  // REQUIRES: `payload` is a valid report.
  HostEntry& Rewrite(engine::Payload payload, engine::Position position) {
    engine::Record record;
    record.payload = std::move(payload);
    const auto& report = *schemas::DecodeAs<schemas::HostReport>(record.payload).value();
    record.key = ReportKey(schemas::Text(report.host()), report.number());
    record.position = position;
    return Replace(record, report);
  }

  // The new entry has the slots of the old one, and may be changed until the next Publish.
  HostEntry& Replace(const engine::Record& record, const schemas::HostReport& report) {
    const auto entry = std::make_shared<HostEntry>(record, report);
    if (const auto* old = hosts_.Find(schemas::Text(report.host()))) {
      entry->slots = old->entry->slots;
      entry->renewals = old->entry->renewals;
      digest_ -= old->entry->digest();
    } else if (auto early = early_.extract(TextOf(report.host()));
               GUARD_AGAINST("reports.early-renewals", !early.empty())) {
      entry->renewals = std::move(early.mapped());
    }
    digest_ += entry->digest();
    hosts_.Insert(ByRecordKey<HostEntry>::RowOf(schemas::Text(report.host()), entry));
    return *entry;
  }

  Reports::Tree hosts_;
  // After compaction, renewals can come before the first report that is left of their host.
  std::map<std::string, HostRenewals> early_;
  std::string loaded_host_;
  std::uint64_t digest_ = 0;
};

}  // namespace

std::string ReportKey(std::string_view host, std::uint64_t number) {
  return std::string(host) + "/" + std::to_string(number % kReportsKept);
}

std::string HostRenewalKey(std::string_view host, std::uint64_t number) {
  return std::string(host) + "/r" + std::to_string(number % kHostRenewalsKept);
}

absl::Status Reports::Save(const engine::StatePartSink& sink) const {
  std::string part;
  for (const auto& host : hosts_) {
    part.clear();
    for (const engine::Position slot : host.entry->slots) {
      engine::AppendU64(engine::Raw(slot), part);
    }
    part += host.entry->payload().view();
    RETURN_IF_ERROR(sink(part));
    if (const HostRenewals& renewals = host.entry->renewals; renewals.newest.size() > 0) {
      part.clear();
      engine::AppendU64(kSavedRenewalsMark, part);
      for (const engine::Position slot : renewals.slots) {
        engine::AppendU64(engine::Raw(slot), part);
      }
      RETURN_IF_ERROR(sink(part.append(renewals.newest.view())));
    }
  }
  return absl::OkStatus();
}

std::vector<const schemas::HostReport*> Reports::Newest() const {
  std::vector<const schemas::HostReport*> reports;
  reports.reserve(hosts_.size());
  for (const auto& host : hosts_) {
    reports.push_back(&host.entry->table());
  }
  return reports;
}

const HostEntry* Reports::Find(std::string_view host) const {
  const auto* row = hosts_.Find(host);
  return row == nullptr ? nullptr : row->entry.get();
}

const HostEntry* Reports::OfDevice(std::string_view id) const {
  return Find(std::string(kDeviceHostPrefix).append(id));
}

std::unique_ptr<engine::Projection> MakeReportsProjection() {
  return std::make_unique<ReportsProjection>();
}

NewReport FieldsOf(const schemas::HostReport& report) {
  NewReport fields{.host = TextOf(report.host()),
                   .time = TextOf(report.time()),
                   .hostname = TextOf(report.hostname()),
                   .user = TextOf(report.user()),
                   .ring = TextOf(report.ring()),
                   .digest = TextOf(report.digest()),
                   .last_error = TextOf(report.last_error()),
                   .error_code = TextOf(report.error_code()),
                   .experiment = TextOf(report.experiment()),
                   .variant = TextOf(report.variant()),
                   .harnesses = {},
                   .drift = TextsOf(*report.drift()),
                   .killed = report.killed()};
  for (const schemas::HarnessVersions* harness : *report.harnesses()) {
    fields.harnesses[TextOf(harness->name())] = {TextOf(harness->want()),
                                                 TextOf(harness->installed())};
  }
  return fields;
}

engine::Payload WithTimesOf(const schemas::HostRepeat& repeat, const schemas::HostReport& report) {
  NewReport fields = FieldsOf(report);
  fields.time = repeat.time;
  return engine::Payload(EncodeHostReport(fields, report.number(), repeat.received_at));
}

engine::RecordDraft DraftHostReport(const Reports& reports, const NewReport& report,
                                    engine::Timestamp received_at, engine::Footprint& footprint) {
  const HostEntry* last = reports.Find(report.host);
  const std::uint64_t number = last == nullptr ? 0 : last->table().number() + 1;
  return DraftPut(
      Reports::kStream, ReportKey(report.host, number),
      last == nullptr ? engine::Position::kBeforeFirst : last->slots[number % kReportsKept],
      EncodeHostReport(report, number, received_at.micros), footprint);
}

}  // namespace projections
