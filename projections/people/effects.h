// The stream `effects`.

#pragma once

#include "projections/keyed/drafts.h"
#include "schemas/effect_generated.h"
#include "schemas/streams.h"

namespace projections {

struct EffectTable : TableSpec<schemas::Effect> {
  static std::string_view KeyOf(const State& state) { return schemas::Text(state.key()); }
};
struct EffectStream : RemovableStream<EffectTable> {
  static constexpr std::string_view kNoun = "effect";
};

struct Effects final : KeyedImage<EffectStream> {
  static constexpr engine::StreamId kStream = schemas::kEffectsStream;
  static constexpr engine::Freshness kNeeds = engine::Freshness::kLatest;
};

}  // namespace projections
