#include "projections/people/requests.h"

#include "projections/record_fields.h"

namespace projections {
namespace {

std::string RequesterFact(const AccessRequest& request) {
  return FactOf(Requests::kStream, "user/" + request.canonical_user);
}

}  // namespace

AccessRequest AccessRequest::From(const schemas::AccessRequest& record) {
  return {TextOf(record.id()),         TextOf(record.user()),   TextOf(record.canonical_user()),
          TextOf(record.kind()),       TextOf(record.item()),   TextOf(record.justification()),
          TextOf(record.ring()),       TextOf(record.status()), {record.created_at()},
          TextOf(record.decided_by()), {record.decided_at()},   TextOf(record.pr_url()),
          TextOf(record.note()),       TextOf(record.review())};
}

std::optional<AccessRequest> Requests::Find(std::string_view id) const {
  const auto* entry = Lookup<AccessRequestTable>(id);
  return entry == nullptr ? std::nullopt : std::optional(AccessRequest::From(entry->table()));
}

std::vector<const schemas::AccessRequest*> Requests::NewestFirst(
    const std::optional<std::string>& canonical_user) const {
  std::vector<const schemas::AccessRequest*> found;
  if (canonical_user) {
    for (const auto* entry : AccessRequestTable::ByUser::Find(*this, *canonical_user)) {
      found.push_back(&entry->table());
    }
  } else {
    for (const auto& row : tree<ByRecordKey<AccessRequestTable::Entry>>()) {
      found.push_back(&row.entry->table());
    }
  }
  std::sort(found.begin(), found.end(), [](const auto* a, const auto* b) {
    return a->created_at() != b->created_at() ? a->created_at() > b->created_at()
                                              : *a->id() < *b->id();
  });
  return found;
}

bool Requests::HasPendingLike(const AccessRequest& request, engine::Footprint& footprint) const {
  footprint.Read(RequesterFact(request));
  for (const auto* entry : AccessRequestTable::ByUser::Find(*this, request.canonical_user)) {
    const schemas::AccessRequest& other = entry->table();
    if (schemas::Text(other.status()) == "pending" && schemas::Text(other.kind()) == request.kind &&
        schemas::Text(other.item()) == request.item) {
      return true;
    }
  }
  return false;
}

std::size_t Requests::CountSince(const AccessRequest& request, engine::Timestamp since) const {
  std::size_t count = 0;
  for (const auto* entry : AccessRequestTable::ByUser::Find(*this, request.canonical_user)) {
    count += entry->table().created_at() > since.micros ? 1U : 0U;
  }
  return count;
}

engine::RecordDraft Requests::Draft(const AccessRequest& request,
                                    engine::Footprint& footprint) const {
  footprint.Write(RequesterFact(request));
  flatbuffers::FlatBufferBuilder body;
  const auto text = [&body](const std::string& value) { return body.CreateString(value); };
  const auto record = schemas::CreateAccessRequest(
      body, text(request.id), text(request.user), text(request.canonical_user), text(request.kind),
      text(request.item), text(request.justification), text(request.ring), text(request.status),
      request.created_at.micros, text(request.decided_by), request.decided_at.micros,
      text(request.pr_url), text(request.note),
      request.review.empty() ? flatbuffers::Offset<flatbuffers::String>() : text(request.review));
  return DraftPut(kStream, request.id, PositionOf(Lookup<AccessRequestTable>(request.id)),
                  schemas::Encode(body, record), footprint);
}

}  // namespace projections
