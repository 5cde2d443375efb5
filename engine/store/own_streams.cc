#include "engine/store/own_streams.h"

#include "engine/backend/row_damage.h"
#include "engine/base/checksum.h"
#include "engine/base/guard.h"
#include "engine/tables/release_table.h"
#include "engine/tables/unique_indexes.h"

namespace engine::inline libhalo {
namespace {

struct AuditStream : Stream {
  AuditStream()
      : Stream({.spec = {.id = StreamId{kFirstOwnStream}, .name = "halo-audit", .chained = true}}) {
  }
};

struct AuditHead final : ProjectionImage {
  std::uint64_t StateDigest() const override { return Checksum64(hash); }
  absl::Status Save(const StatePartSink& sink) const override {
    return hash.empty() ? absl::OkStatus() : sink(hash);
  }

  std::string hash;  // Of the newest entry.
};

class AuditVerifier final : public Projection {
 public:
  StreamId stream() const override { return Store::AuditLog().id(); }
  std::uint32_t fold_version() const override { return 1; }

  absl::Status Apply(const Record& record) override {
    ASSIGN_OR_RETURN(const AuditEntry entry, DecodeAuditEntry(record.payload.view()));
    const bool is_linked = entry.prev == head_.hash || (is_partial_ && head_.hash.empty());
    if (!GUARD("library.audit-chain", entry.seq == record.position && is_linked)) {
      return Damage(record, "the audit entry does not continue the hash chain");
    }
    return Load(AuditHash(record.payload.view()));
  }

  std::shared_ptr<const ProjectionImage> Publish() override {
    return std::make_shared<AuditHead>(head_);
  }
  absl::Status Load(std::string_view part) override {
    head_.hash = part;
    return absl::OkStatus();
  }
  void Reset() override {
    head_.hash.clear();
    is_partial_ = false;
  }
  std::unique_ptr<Projection> BeginPartial() override {
    is_partial_ = true;
    return std::make_unique<AuditVerifier>();
  }

 private:
  AuditHead head_;
  bool is_partial_ = false;
};

// An entry that was chained to edited bytes would break the chain for good.
absl::Status CheckAuditHead(const StreamView& audit, const StreamTail& tail) {
  const std::string& verified = static_cast<const AuditHead&>(*audit.image).hash;
  if (verified.empty() || tail.digest != audit.digest ||
      GUARD("library.audit-head", AuditHash(tail.last_payload.view()) == verified)) {
    return absl::OkStatus();
  }
  return absl::DataLossError("the newest audit entry has changed since it was verified");
}

}  // namespace

// These two are never destroyed, because a store in a static variable uses them until it is.
const Stream& Store::AuditLog() {
  static const auto* const stream = new AuditStream;
  return *stream;
}

const StateTable<Checkpoint>& CheckpointTable() {
  static const auto* const table = new StateTable<Checkpoint>(
      kFirstOwnStream + 1, "halo-checkpoints",
      [](const Record& record) { return Checkpoint::Parse(record.payload.view()); },
      std::chrono::hours(1),
      {.save = &Checkpoint::ToString, .load = &Checkpoint::Parse, .reuse_across_builds = true});
  return *table;
}

std::vector<Stream> OwnTables(bool has_releases) {
  std::vector<Stream> own = {CheckpointTable(), UniqueIndexTable()};
  if (has_releases) {
    own.push_back(ReleaseTable());
  }
  return own;
}

absl::StatusOr<Declarations> DeclareWithOwnTables(std::vector<Stream> streams,
                                                  const StoreOptions& options) {
  return Declarations::Make(std::move(streams), options, OwnTables(options.release != 0));
}

bool HasReleaseStream(const Catalogue& catalogue) {
  return std::ranges::count(catalogue, kReleaseStream, &StreamSpec::id) > 0;
}

Catalogue CatalogueWithOwnLogs(const Declarations& declared) {
  Catalogue catalogue = declared.catalogue();
  catalogue.push_back(Store::AuditLog().definition().spec);
  catalogue.push_back({kOwnLineageStream, "halo-lineage"});
  std::ranges::sort(catalogue, {}, &StreamSpec::id);
  return catalogue;
}

std::vector<StreamId> PersonKeysIn(const Declarations& declared) {
  std::vector<StreamId> tables;
  for (const Stream& stream : declared.streams()) {
    if (stream.definition().holds_person_keys) {
      tables.push_back(stream.id());
    }
  }
  return tables;
}

void AddAuditLog(RuntimeSetup& setup) {
  setup.audit.push_back(std::make_unique<AuditVerifier>());
  setup.committer.audit_stream = Store::AuditLog().id();
  setup.committer.check_audit_tail = CheckAuditHead;
}

}  // namespace engine::inline libhalo
