// The server stores the lineage (engine/state/lineage.h) as records of schemas/lineage.fbs.

#pragma once

#include "engine/state/lineage.h"
#include "schemas/streams.h"

namespace projections {

engine::LineageFormat LineageFormat();

// These two ignore the stream's health. The id is empty before the first lineage record.
inline const engine::Lineage& LineageIn(const engine::View& view) {
  return engine::Lineage::In(view, schemas::kLineageStream);
}
inline const std::string& StoreIdIn(const engine::View& view) {
  return LineageIn(view).newest().store_id;
}

}  // namespace projections
