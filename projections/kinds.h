// StoredKinds holds the definitions of the kinds in the journal. api/dispatch/kind_catalog.h
// compiles them.

#pragma once

#include "projections/keyed/drafts.h"
#include "schemas/kind_generated.h"
#include "schemas/streams.h"

namespace projections {

// Every write of a resource reads this fact, and every change of a kind writes it.
inline constexpr char kKindsFact[] = "kinds";

struct KindTable : TableSpec<schemas::Kind> {
  static std::string_view KeyOf(const State& state) { return schemas::Text(state.name()); }
};
struct KindStream : RemovableStream<KindTable> {
  static constexpr std::string_view kNoun = "kind";
};

struct StoredKinds final : KeyedImage<KindStream> {
  static constexpr engine::StreamId kStream = schemas::kKindsStream;
  static constexpr engine::Freshness kNeeds = engine::Freshness::kLatest;

  const KindTable::Entry* Find(std::string_view kind) const { return Lookup<KindTable>(kind); }
  const auto& rows() const { return tree<std::tuple_element_t<0, KindTable::Orders>>(); }
};

}  // namespace projections
