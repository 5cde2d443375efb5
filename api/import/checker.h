// Checker verifies the content of a server's store as it passes. It keeps no audit entries.

#pragma once

#include <map>

#include "engine/audit/audit_chain.h"
#include "engine/backend/load_checker.h"
#include "engine/state/projection.h"
#include "projections/audit_cut.h"
#include "projections/audit_redaction.h"

namespace api::importing {

struct AuditChain {
  // Fails with kDataLoss unless the entry is the next one.
  absl::Status Add(const engine::AuditEntry& entry, std::string_view payload);

  std::uint64_t total = 0;
  std::string head;
  projections::AuditStart start = {};
  projections::AuditRedactions redactions = {};
};

class Checker final : public engine::LoadChecker {
 public:
  struct Stream {
    std::unique_ptr<engine::Projection> projection;
    // The digest of a projection of documents covers the time of each, which an import sets anew.
    // So their streams have a checksum of each live document here.
    std::map<std::string, std::uint64_t> documents;
  };

  // It folds records into `projections`, which proves that a server can, and passes everything on
  // to `next` unless that is null.
  Checker(std::vector<std::unique_ptr<engine::Projection>> projections, engine::LoadSink* next);

  // It also checks where the audit begins, and its redacted entries.
  absl::Status Finish() const override;

  // Returns the state digest of each projection that has records, by the name of its stream.
  std::vector<std::pair<std::string, std::uint64_t>> StateDigests();
  const Stream& stream(engine::StreamId id) const { return streams_.at(id); }
  const AuditChain& audit() const { return audit_; }

 private:
  absl::Status Inspect(const engine::Record& record) override;

  std::map<engine::StreamId, Stream> streams_;
  AuditChain audit_;
};

}  // namespace api::importing
