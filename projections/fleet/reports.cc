#include "projections/fleet/reports.h"

#include "engine/base/guard.h"

namespace projections {
namespace {

class ReportsProjection final : public engine::Projection {
 public:
  engine::StreamId stream() const override { return Reports::kStream; }
  std::uint32_t fold_version() const override { return 1; }

  absl::Status Apply(const engine::Record& record) override {
    ASSIGN_OR_RETURN(const schemas::RecordView view, schemas::Decode(record.payload));
    if (const auto* removal = view.As<schemas::Removal>()) {
      return Remove(record, *removal);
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
    return absl::OkStatus();
  }

  std::shared_ptr<const engine::ProjectionImage> Publish() override {
    return std::make_shared<Reports>(hosts_.Snapshot(), digest_);
  }

  void Reset() override {
    hosts_.Clear();
    digest_ = 0;
  }

 private:
  // One transaction removes all slots of a host, so the first tombstone takes the whole host.
  absl::Status Remove(const engine::Record& record, const schemas::Removal& removal) {
    const std::string_view key = record.key;
    const std::size_t slash = key.rfind('/');
    if (schemas::Text(removal.key()) != key || slash == std::string_view::npos ||
        (record.flags & engine::kTombstone) == 0) {
      return absl::DataLossError("the record is not the tombstone of a report");
    }
    if (const auto* host = hosts_.Find(key.substr(0, slash))) {
      digest_ -= host->entry->digest();
      hosts_.Erase(key.substr(0, slash));
    }
    return absl::OkStatus();
  }

  // The new entry has the slots of the old one, and may be changed until the next Publish.
  HostEntry& Replace(const engine::Record& record, const schemas::HostReport& report) {
    const auto entry = std::make_shared<HostEntry>(record, report);
    if (const auto* old = hosts_.Find(schemas::Text(report.host()))) {
      entry->slots = old->entry->slots;
      digest_ -= old->entry->digest();
    }
    digest_ += entry->digest();
    hosts_.Insert(ByRecordKey<HostEntry>::RowOf(schemas::Text(report.host()), entry));
    return *entry;
  }

  Reports::Tree hosts_;
  std::uint64_t digest_ = 0;
};

}  // namespace

std::string ReportKey(std::string_view host, std::uint64_t number) {
  return std::string(host) + "/" + std::to_string(number % kReportsKept);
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

engine::RecordDraft DraftHostReport(const Reports& reports, const NewReport& report,
                                    engine::Timestamp received_at, engine::Footprint& footprint) {
  const HostEntry* last = reports.Find(report.host);
  const std::uint64_t number = last == nullptr ? 0 : last->table().number() + 1;
  flatbuffers::FlatBufferBuilder body;
  const auto optional = [&body](const std::string& text) {
    return text.empty() ? flatbuffers::Offset<flatbuffers::String>() : body.CreateString(text);
  };
  std::vector<flatbuffers::Offset<schemas::HarnessVersions>> harnesses;
  harnesses.reserve(report.harnesses.size());
  for (const auto& [name, versions] : report.harnesses) {
    harnesses.push_back(schemas::CreateHarnessVersions(
        body, body.CreateString(name), optional(versions.want), optional(versions.installed)));
  }
  const auto table = schemas::CreateHostReport(
      body, body.CreateString(report.host), number, received_at.micros, optional(report.time),
      body.CreateString(report.hostname), optional(report.user), optional(report.ring),
      optional(report.digest), body.CreateVector(harnesses),
      body.CreateVectorOfStrings(report.drift), optional(report.last_error),
      optional(report.error_code), optional(report.experiment), optional(report.variant),
      report.killed);
  return DraftPut(
      Reports::kStream, ReportKey(report.host, number),
      last == nullptr ? engine::Position::kBeforeFirst : last->slots[number % kReportsKept],
      schemas::Encode(body, table), footprint);
}

}  // namespace projections
