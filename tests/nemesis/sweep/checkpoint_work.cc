// The sweep's work on checkpoints. It uses the stream of events, which other work leaves alone and
// which has a single key, so each start reads the same number of rows.

#include "engine/base/sha256.h"
#include "tests/nemesis/sweep/site.h"
#include "tests/nemesis/sweep/work.h"
#include "tests/support/toy_checkpoints.h"

namespace sweep {
namespace {

absl::Status PrepareCheckpoint(Site& site, Task& task) {
  engine::Engine& store = site.other().store();
  support::AppendOne(store.journal(), support::kEvents, "", "replaced");
  RETURN_IF_ERROR(
      support::ToyCheckpointWriter(store.journal(), store.key_value(), support::kEvents).Run());
  task.position = support::AppendOne(store.journal(), support::kEvents, "", task.id).position;
  return absl::OkStatus();
}

Answer StartFromCheckpoint(Replica& replica, const Task& task, engine::Deadline deadline) {
  const auto follower = support::ToyFollower(
      engine::CheckpointStore(replica.store().key_value(), deadline), support::kEvents);
  if (!follower->Replay(replica.store().journal(), std::nullopt, deadline).ok()) {
    return Answer::kUnknown;
  }
  const engine::StreamView stream = follower->view()->streams.front();
  return stream.health.ok() && stream.position >= task.position ? Answer::kSuccess : Answer::kStale;
}

// Tasks overwrite each other's index, so each one saves the positions of a stream of its own.
// Whatever an earlier attempt has left must be readable.
Answer SaveCheckpoint(Replica& replica, const Task& task, engine::Deadline deadline) {
  const engine::CheckpointStore store(replica.store().key_value(), deadline);
  const engine::Position first{1};
  const engine::StreamId stream{engine::ReadU32(engine::Sha256Of(task.id)) & 0xffffff};
  const engine::StreamCheckpoint checkpoint{stream, {first, {}, 1}, {{first, first}}};
  const auto save = [&]() -> absl::Status {
    RETURN_IF_ERROR(store.ReadIndex().status());
    ASSIGN_OR_RETURN(const engine::CheckpointHead head, store.WritePositions(checkpoint, {}));
    return store.WriteIndex({{stream, head}});
  };
  const absl::Status saved = save();
  if (absl::IsDataLoss(saved)) {
    return Answer::kStale;
  }
  return saved.ok() ? Answer::kSuccess : Answer::kUnknown;
}

}  // namespace

std::vector<Work> CheckpointWork() {
  return {{.name = "start from a checkpoint",
           .prepare = PrepareCheckpoint,
           .run = StartFromCheckpoint,
           .stored = "select count(*) from halo_journal where record = '@'",
           .is_read = true},
          {.name = "checkpoint",
           .prepare = PrepareCheckpoint,
           .run = SaveCheckpoint,
           .stored = "select count(*) from halo_kv, sha256('@') h where key = "
                     "format('halo/checkpoint/1/%s/0/0',"
                     " get_byte(h, 0) + 256 * get_byte(h, 1) + 65536 * get_byte(h, 2))::bytea"}};
}

}  // namespace sweep
