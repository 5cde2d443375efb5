// Checker verifies and counts the content of a store as it passes. It keeps no audit entries.

#pragma once

#include <map>

#include "engine/audit/audit_chain.h"
#include "engine/backend/floor_proof.h"
#include "engine/backend/load.h"
#include "engine/state/projection.h"
#include "projections/audit_cut.h"

namespace api::importing {

struct AuditChain {
  // Fails with kDataLoss unless the entry is the next one.
  absl::Status Add(const engine::AuditEntry& entry, std::string hash);

  std::uint64_t total = 0;
  std::string head;
  projections::AuditStart start = {};
};

class Checker final : public engine::LoadSink {
 public:
  struct Stream {
    engine::StreamCursor end;
    std::uint64_t rows = 0;
    std::optional<engine::FloorProof> floor;
    std::unique_ptr<engine::Projection> projection;
    // The digest of a projection of documents covers the time of each, which an import sets anew.
    // So their streams have a checksum of each live document here.
    std::map<std::string, std::uint64_t> documents;
  };

  // It folds records into `projections`, which proves that a server can, and passes everything on
  // to `next` unless that is null.
  Checker(std::vector<std::unique_ptr<engine::Projection>> projections, engine::LoadSink* next);

  absl::Status SetFloor(engine::StreamId stream, const engine::Floor& floor) override;
  absl::Status AddRecords(const std::vector<engine::Record>& records) override;
  absl::Status AddRows(const engine::SideTable& table,
                       std::span<const engine::SideRow> rows) override;
  // Checks that no floor or transaction lacks its records.
  absl::Status Finish() const;

  // Returns the state digest of each projection that has records, by the name of its stream.
  std::vector<std::pair<std::string, std::uint64_t>> StateDigests();
  const Stream& stream(engine::StreamId id) const { return streams_.at(id); }
  const auto& tables() const { return tables_; }
  engine::Tx last_tx() const {
    return engine::Tx{transactions_.empty() ? 0 : transactions_.size() - 1};
  }
  const AuditChain& audit() const { return audit_; }

 private:
  absl::Status Check(const engine::Record& record);

  engine::LoadSink* const next_;
  std::map<engine::StreamId, Stream> streams_;
  std::map<const engine::SideTable*, std::uint64_t> tables_;
  AuditChain audit_;
  std::vector<bool> transactions_;
  engine::Tx compacted_ = {};  // Compaction may have removed whole transactions up to this one.
};

}  // namespace api::importing
