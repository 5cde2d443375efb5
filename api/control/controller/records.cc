#include "api/control/controller/records.h"

#include "api/control/kills/kill_room.h"
#include "projections/documents.h"

namespace api::controller {
namespace {

// Other writers wait while a transaction commits, so a batch stays small.
constexpr std::size_t kMaxDeferredWrites = 128;
constexpr std::size_t kMaxDeferredBytes = std::size_t{256} << 10;

absl::StatusOr<const projections::DocumentsImage*> DocumentsIn(const engine::View& view,
                                                               Stream stream) {
  if (stream == Stream::kDocuments) {
    return engine::ImageIn<projections::Documents>(view);
  }
  return engine::ImageIn<projections::ControllerState>(view);
}

absl::StatusOr<engine::Proposal> ProposeWrite(const Write& write, const engine::View& seen,
                                              const engine::DecideContext& context,
                                              const engine::InTerm& term) {
  ASSIGN_OR_RETURN(const auto* before, DocumentsIn(seen, write.stream));
  ASSIGN_OR_RETURN(const auto* now, DocumentsIn(context.view, write.stream));
  const auto* old = before->Find(write.id);
  if (old == nullptr && !write.body) {
    return engine::Proposal();
  }
  const engine::StreamId stream = write.stream == Stream::kDocuments
                                      ? schemas::kDocumentsStream
                                      : schemas::kControllerStateStream;
  return (write.body ? projections::ProposeDocument : projections::ProposeDocumentRemoval)(
      term, stream, *now,
      {write.id, old == nullptr ? engine::kNoVersion : old->version, write.body.value_or("")},
      context.footprint);
}

absl::StatusOr<engine::Proposal> ProposeControllerKill(const Kill& kill,
                                                       const engine::DecideContext& context) {
  ASSIGN_OR_RETURN(const auto* list, engine::ImageIn<projections::KillList>(context.view));
  if (list->Find(kill.experiment) == nullptr && !HasRoomForKill(*list, context.footprint)) {
    return absl::ResourceExhaustedError("the kill list is full");
  }
  engine::Proposal proposal = projections::ProposeKill(
      {.name = kill.experiment, .by = "halo-controller", .reason = kill.reason}, *list,
      context.footprint, projections::OwnTimeOfKill(context));
  proposal.handling.outlives_audit = proposal.audit.has_value();
  return proposal;
}

}  // namespace

absl::StatusOr<TextMap> ListDocuments(const engine::View& view, Stream stream,
                                      const engine::DocumentId& prefix) {
  ASSIGN_OR_RETURN(const auto* documents, DocumentsIn(view, stream));
  const auto& rows = documents->tree<projections::ByRecordKey<projections::Document>>();
  const std::string start = engine::DocumentKey(prefix);
  TextMap found;
  for (auto row = rows.LowerBound(std::string_view(start));
       row != rows.end() && row->key.starts_with(start); ++row) {
    found[std::string(row->key.substr(start.size()))] = row->entry->body;
  }
  return found;
}

proposals::Limit Records::LimitAt(engine::Deadline deadline) const {
  return {deadline, [this] {
            return leads() ? absl::OkStatus() : absl::CancelledError("the term has ended");
          }};
}

absl::StatusOr<std::optional<std::string>> Records::Find(Stream stream,
                                                         const engine::DocumentId& id) const {
  if (const auto write = deferred_.find(engine::DocumentKey(id)); write != deferred_.end()) {
    return write->second.body;
  }
  ASSIGN_OR_RETURN(const auto* documents, DocumentsIn(*view_, stream));
  const projections::Document* document = documents->Find(id);
  return document == nullptr ? std::nullopt : std::optional(document->body);
}

absl::Status Records::Commit(const Writes& writes, const std::optional<Kill>& kill) {
  if (writes.empty() && !kill) {
    return absl::OkStatus();
  }
  for (const Write& write : writes) {
    deferred_.erase(engine::DocumentKey(write.id));
  }
  const engine::ViewPtr seen = view_;
  Flush();
  return CommitOver(seen, writes, kill);
}

void Records::Defer(Write write) {
  deferred_bytes_ += write.body ? write.body->size() : 0;
  const std::string key = engine::DocumentKey(write.id);
  deferred_[key] = std::move(write);
  if (deferred_.size() >= kMaxDeferredWrites || deferred_bytes_ >= kMaxDeferredBytes) {
    Flush();
  }
}

void Records::Flush() {
  Writes writes;
  for (auto& [key, write] : std::exchange(deferred_, {})) {
    writes.push_back(std::move(write));
  }
  deferred_bytes_ = 0;
  if (!writes.empty()) {
    flush_status_.Update(CommitOver(view_, writes, {}));
  }
}

absl::Status Records::CommitOver(const engine::ViewPtr& seen, const Writes& writes,
                                 const std::optional<Kill>& kill) {
  const auto body = [seen, writes, kill](
                        const engine::DecideContext& context,
                        const engine::InTerm& term) -> absl::StatusOr<engine::Proposal> {
    engine::Proposal all;
    if (kill) {
      ASSIGN_OR_RETURN(all, ProposeControllerKill(*kill, context));
    }
    for (const Write& write : writes) {
      ASSIGN_OR_RETURN(engine::Proposal one, ProposeWrite(write, *seen, context, term));
      std::ranges::move(one.records, std::back_inserter(all.records));
    }
    return all;
  };
  ASSIGN_OR_RETURN(view_, store_.Commit(body));
  return absl::OkStatus();
}

}  // namespace api::controller
