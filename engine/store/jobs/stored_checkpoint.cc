#include "engine/store/jobs/stored_checkpoint.h"

#include <absl/strings/str_format.h>

#include "engine/store/jobs/leased_job.h"
#include "engine/store/own_streams.h"
#include "engine/store/subscription.h"

namespace engine::inline libhalo {

std::vector<std::string> StoredCheckpoint::Keys() const {
  std::vector<std::string> keys;
  keys.reserve(streams.size());
  for (const Stream& stream : streams) {
    keys.push_back(KeyOf(stream));
  }
  return keys;
}

MergedCheckpoint StoredCheckpoint::Get(const Reader& state) const {
  MergedCheckpoint checkpoint;
  for (const Stream& stream : streams) {
    checkpoint.Set(stream.id(), state.Get(CheckpointTable(), KeyOf(stream)));
  }
  return checkpoint;
}

bool StoredCheckpoint::IsSet(const Reader& state) const {
  return std::ranges::all_of(streams, [&](const Stream& stream) {
    return state.Find(CheckpointTable(), KeyOf(stream)) != nullptr;
  });
}

absl::Status StoredCheckpoint::Put(ViewReader& state, const MergedCheckpoint& checkpoint) const {
  return state.Decide([&] {
    Changes changes;
    for (const Stream& stream : streams) {
      const Checkpoint* stored = state.Find(CheckpointTable(), KeyOf(stream));
      if (const Checkpoint next = checkpoint.Of(stream.id()); !stored || *stored != next) {
        changes.push_back(CheckpointTable().Put(KeyOf(stream), next.ToString()));
      }
    }
    return changes;
  });
}

absl::Status StoredCheckpoint::PutUnlessSet(
    ViewReader& state, absl::FunctionRef<Checkpoint(const Stream&)> start_in) const {
  MergedCheckpoint checkpoint;
  for (const Stream& stream : streams) {
    const Checkpoint* stored = state.Find(CheckpointTable(), KeyOf(stream));
    checkpoint.Set(stream.id(), stored == nullptr ? start_in(stream) : *stored);
  }
  return Put(state, checkpoint);
}

std::string StoredCheckpoint::Describe(const Record& event) const {
  return absl::StrFormat("event %d of %s", Raw(event.position), StreamOf(event).name());
}

absl::StatusOr<StoredCheckpoint> CheckpointOfJob(StoreCore& core, const std::string& name,
                                                 std::vector<Stream> events) {
  RETURN_IF_ERROR(CheckSubscribed(core, events));
  std::string lease = name;
  for (const Stream& stream : events) {
    if (!stream.definition().holds_events) {
      return absl::InvalidArgumentError("stream " + stream.name() +
                                        " holds states, which compaction could remove unseen");
    }
    lease += (&stream == &events.front() ? "/" : ".") + stream.name();
  }
  RETURN_IF_ERROR(LeasedJob::CheckStart(core, lease));
  return StoredCheckpoint{name, std::move(events), std::move(lease)};
}

std::map<std::string, StreamId> StreamsOfLease(const Catalogue& catalogue,
                                               const std::string& lease) {
  std::map<std::string, StreamId> streams;
  const std::size_t names = lease.rfind('/') + 1;
  for (std::size_t begin = names, end = 0; end != std::string::npos; begin = end + 1) {
    end = lease.find('.', begin);
    const std::string name = lease.substr(begin, end - begin);
    const auto stream = std::ranges::find(catalogue, name, &StreamSpec::name);
    if (names == 0 || stream == catalogue.end()) {
      return {};
    }
    streams[lease.substr(0, names) + name] = stream->id;
  }
  return streams;
}

}  // namespace engine::inline libhalo
