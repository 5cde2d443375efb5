#include "api/cli/store/store_layout.h"

#include <algorithm>

#include "engine/store/own_streams.h"
#include "projections/lineage.h"
#include "schemas/server_store.h"

namespace api::cli {

StoreLayout StoreLayout::Of(const engine::Catalogue& catalogue) {
  if (schemas::IsServerStore(catalogue)) {
    return {.audit = schemas::kAuditStream, .lineage = projections::LineageFormat()};
  }
  const auto if_stored = [&catalogue](engine::StreamId stream) {
    const auto spec = std::ranges::find(catalogue, stream, &engine::StreamSpec::id);
    return spec != catalogue.end() && spec->name.starts_with(engine::kOwnStreamPrefix)
               ? stream
               : engine::StreamId::kInvalid;
  };
  return {.is_program = true,
          .audit = if_stored(engine::Store::AuditLog().id()),
          .checkpoints = if_stored(engine::CheckpointTable().id()),
          .lineage = {.stream = if_stored(engine::kOwnLineageStream)}};
}

}  // namespace api::cli
