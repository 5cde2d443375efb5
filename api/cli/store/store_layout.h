// Says who owns a store, and which of its streams the tools can decode. Never blocks.

#pragma once

#include "engine/backend/journal.h"
#include "engine/state/lineage.h"

namespace api::cli {

// A program on the engine's lower interfaces has none of the three streams. They are kInvalid then.
struct StoreLayout {
  static StoreLayout Of(const engine::Catalogue& catalogue);

  bool is_program = false;  // A program that uses the library owns the store, not halo-server.
  engine::StreamId audit = engine::StreamId::kInvalid;
  engine::StreamId checkpoints = engine::StreamId::kInvalid;  // Those of a program's jobs.
  engine::LineageFormat lineage = {};
};

}  // namespace api::cli
