// Requests: what users asked for, and what was decided.

#pragma once

#include "projections/keyed/drafts.h"
#include "projections/keyed/text_index.h"
#include "schemas/request_generated.h"
#include "schemas/streams.h"

namespace projections {

// A copy of a record of schemas/request.fbs.
struct AccessRequest {
  std::string id;
  std::string user;
  std::string canonical_user;
  std::string kind;
  std::string item;
  std::string justification;
  std::string ring = {};
  std::string status = "pending";
  engine::Timestamp created_at = {};
  std::string decided_by = {};
  engine::Timestamp decided_at = {};
  std::string pr_url = {};
  std::string note = {};
  std::string review = {};

  static AccessRequest From(const schemas::AccessRequest& record);
  bool is_pending() const { return status == "pending"; }
};

struct AccessRequestTable : TableSpec<schemas::AccessRequest> {
  using ByUser = TextIndex<State, &State::canonical_user>;
  using Orders = std::tuple<ByRecordKey<Entry>, ByUser>;
  static std::string_view KeyOf(const State& state) { return schemas::Text(state.id()); }
};
struct RequestStream : RemovableStream<AccessRequestTable> {
  static constexpr std::string_view kNoun = "request";
};

struct Requests final : KeyedImage<RequestStream> {
  static constexpr engine::StreamId kStream = schemas::kRequestsStream;
  static constexpr engine::Freshness kNeeds = engine::Freshness::kLatest;

  std::optional<AccessRequest> Find(std::string_view id) const;
  // Returns the requests of one user, or of all.
  std::vector<const schemas::AccessRequest*> NewestFirst(
      const std::optional<std::string>& canonical_user) const;

  // Says whether the same user has a pending request for the same item.
  bool HasPendingLike(const AccessRequest& request, engine::Footprint& footprint) const;
  // Counts the requests that the same user made after `since`.
  std::size_t CountSince(const AccessRequest& request, engine::Timestamp since) const;
  // Adds or replaces the request.
  engine::RecordDraft Draft(const AccessRequest& request, engine::Footprint& footprint) const;
};

}  // namespace projections
