#include "projections/audit_debts.h"

#include <absl/strings/str_format.h>

#include "projections/keyed/drafts.h"
#include "projections/keyed/projection.h"
#include "schemas/audit_debt_generated.h"
#include "schemas/streams.h"

namespace projections {

struct AuditDebtTable : TableSpec<schemas::AuditDebt> {
  static std::string_view KeyOf(const State& debt) { return schemas::Text(debt.id()); }
};
struct AuditDebtStream : RemovableStream<AuditDebtTable> {
  static constexpr std::string_view kNoun = "audit debt";
};
struct AuditDebtsImage final : KeyedImage<AuditDebtStream> {
  static constexpr engine::StreamId kStream = schemas::kAuditDebtsStream;
  const auto& oldest_first() const { return tree<ByRecordKey<AuditDebtTable::Entry>>(); }
};

namespace {

// Returns null if the stream is not followed or not healthy.
const AuditDebtsImage* DebtsIn(const engine::View& view) {
  return view.Find(AuditDebtsImage::kStream) == nullptr
             ? nullptr
             : engine::ImageIn<AuditDebtsImage>(view).value_or(nullptr);
}

engine::AuditDraft OwedEntryOf(const schemas::AuditDebt& debt) {
  engine::AuditDraft entry{.actor = debt.actor()->str(),
                           .action = debt.action()->str(),
                           .target = debt.target()->str(),
                           .ip = debt.ip()->str(),
                           .request_id = debt.request_id()->str()};
  for (const schemas::AuditDetail* detail : *debt.details()) {
    entry.details[detail->name()->str()] = detail->value()->str();
  }
  return entry;
}

class JournalDebts final : public engine::AuditDebts {
 public:
  engine::StreamId stream() const override { return AuditDebtsImage::kStream; }

  engine::RecordDraft Owe(const engine::AuditDraft& entry,
                          engine::Position position) const override {
    const std::string key = absl::StrFormat("%020d", engine::Raw(position));
    flatbuffers::FlatBufferBuilder body;
    std::vector<flatbuffers::Offset<schemas::AuditDetail>> details;
    details.reserve(entry.details.size());
    for (const auto& [name, value] : entry.details) {
      details.push_back(
          schemas::CreateAuditDetail(body, body.CreateString(name), body.CreateString(value)));
    }
    const auto debt =
        schemas::CreateAuditDebt(body, body.CreateString(key), body.CreateString(entry.actor),
                                 body.CreateString(entry.action), body.CreateString(entry.target),
                                 body.CreateString(entry.ip), body.CreateString(entry.request_id),
                                 body.CreateVector(details));
    return {.stream = stream(), .key = key, .payload = schemas::Encode(body, debt)};
  }

  std::vector<Debt> Oldest(const engine::View& view, std::size_t limit) const override {
    std::vector<Debt> debts;
    if (CountAuditDebts(view) == 0) {
      return debts;
    }
    engine::Footprint unused;  // The batch itself sees to it that a debt is sealed once.
    for (const auto& row : DebtsIn(view)->oldest_first()) {
      if (debts.size() == limit) {
        break;
      }
      debts.push_back({OwedEntryOf(row.entry->table()),
                       DraftRemoval(stream(), row.key, row.entry->position(), unused)});
    }
    return debts;
  }
};

}  // namespace

std::unique_ptr<engine::Projection> MakeAuditDebtsProjection() {
  return std::make_unique<KeyedProjection<AuditDebtsImage>>();
}

const engine::AuditDebts& StoredAuditDebts() {
  static const auto* const debts = new JournalDebts();
  return *debts;
}

std::size_t CountAuditDebts(const engine::View& view) {
  const AuditDebtsImage* image = DebtsIn(view);
  return image == nullptr ? 0 : image->oldest_first().size();
}

}  // namespace projections
