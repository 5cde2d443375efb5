// Writes checkpoints of the toy stream, and starts followers from them.

#pragma once

#include "engine/startup/checkpoint_writer.h"
#include "engine/state/follower.h"
#include "tests/support/row_builder.h"
#include "tests/support/toy_fold.h"

namespace support {

// One new row is enough for this writer, and it never waits.
inline engine::CheckpointWriter ToyCheckpointWriter(engine::Journal& journal,
                                                    engine::KeyValue& rows,
                                                    engine::StreamId stream = kThings) {
  return {journal, rows, {stream}, 1, [](engine::Duration /*pause*/) { return true; }};
}

inline std::unique_ptr<engine::Follower> ToyFollower(const engine::CheckpointStore& store,
                                                     engine::StreamId stream = kThings) {
  std::vector<std::unique_ptr<engine::Projection>> projections;
  projections.push_back(std::make_unique<ToyProjection>(stream));
  auto follower = std::make_unique<engine::Follower>(std::move(projections));
  follower->UseCheckpoints(std::bind_front(engine::LoadCheckpoints, store, std::vector{stream}, 1));
  return follower;
}

}  // namespace support
