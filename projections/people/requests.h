// The stream `requests`.

#pragma once

#include "projections/keyed/drafts.h"
#include "schemas/request_generated.h"
#include "schemas/streams.h"

namespace projections {

struct AccessRequestTable : TableSpec<schemas::AccessRequest> {
  static std::string_view KeyOf(const State& state) { return schemas::Text(state.key()); }
};
struct RequestStream : RemovableStream<AccessRequestTable> {
  static constexpr std::string_view kNoun = "request";
};

struct Requests final : KeyedImage<RequestStream> {
  static constexpr engine::StreamId kStream = schemas::kRequestsStream;
  static constexpr engine::Freshness kNeeds = engine::Freshness::kLatest;
};

}  // namespace projections
