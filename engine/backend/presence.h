// Presence is the seam for who is alive: the life of the store that answers, and the replicas that
// work on it.
//
// A replica says twice a second that it is there (engine/heartbeat.h). That is a commit as real as
// any append: whoever acknowledges it may decide. Backends: engine/postgres (docs/tables.md), and
// engine/local_presence.h for stores in one process. tests/conformance holds for all.

#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <absl/status/statusor.h>

#include "engine/backend/journal.h"
#include "engine/base/deadline.h"

namespace engine::inline libhalo {

// Whoever was silent for longer is forgotten.
inline constexpr Duration kPresenceTime = std::chrono::minutes(1);
// The replica of a command of `halo` has a name that begins with this.
inline constexpr std::string_view kCommandPrefix = "command.";

// One life of the store's server, and its number: 1 or more, greater for a later life.
struct Life {
  Origin origin;
  std::uint64_t epoch = 0;
  friend bool operator==(const Life&, const Life&) = default;
};

// What a replica folded a stream to.
struct FoldedStream {
  StreamId stream = StreamId::kInvalid;
  Position position = Position::kBeforeFirst;
  std::uint32_t fold_version = 0;
  std::uint64_t state_digest = 0;
  // The digest of the row at `position`, which names the history.
  Digest history = Digest::kEmpty;
  friend bool operator==(const FoldedStream&, const FoldedStream&) = default;
};

struct Replica {
  std::string name;  // [A-Za-z0-9._-]{1,128}, one a process.
  Timestamp at;      // When it said so, on the store's clock; the store fills it in.
  std::vector<FoldedStream> streams;
  // These are for people to read, and are empty if the replica has not told them.
  std::string version = {};
  std::string host = {};
  std::vector<std::string> leases = {};
  // What a program on the library says of itself (engine/store/peers.h), in printable ASCII.
  std::vector<std::string> declarations = {};
};

struct Pulse {
  Life life;                      // Who acknowledged it.
  Timestamp now;                  // The store's clock.
  std::vector<Replica> replicas;  // Who spoke within kPresenceTime, by name; ourselves included.
};

// ReadVerdict (engine/backend/verdict.h) uses these facts to tell a restore from a failover. Only
// Postgres fills them in.
struct Whereabouts {
  // It names the tables that hold the store. A restart and a failover keep it, and a restored dump
  // or a copy has another.
  std::string location;
  std::int32_t timeline = 0;  // A promotion changes it. It is zero if the server does not tell it.
  // This server has a new timeline, and was not yet running at the newest heartbeat. Whoever notes
  // its life marks the store as a backup in the same commit, and from then on this is false.
  bool is_promoted_backup = false;
};

// Thread-safe. Calls block on the store, at most until their deadline.
class Presence {
 public:
  virtual ~Presence() = default;

  // The life that answers now, with its epoch; a life that nobody has met is given one, durably.
  // Fails with kUnavailable, kDeadlineExceeded.
  virtual absl::StatusOr<Life> NoteLife(Deadline deadline) = 0;

  // Writes `self` over what that replica said before, forgets who is silent, and answers once that
  // is as durable as an append. Fails as the store does; it may have been written then, and nothing
  // is proven.
  virtual absl::StatusOr<Pulse> Beat(const Replica& self, Deadline deadline) = 0;

  // Makes a commit that proves as much as a beat, but adds no row, so that it can come at any rate.
  // Returns who has acknowledged it. After a failure, call Beat instead.
  virtual absl::StatusOr<Origin> CommitEmpty(Deadline /*deadline*/) {
    return absl::UnimplementedError("this backend proves itself only by beats");
  }

  // Writes nothing, and fails as a read does.
  virtual absl::StatusOr<Whereabouts> ReadWhereabouts(Deadline /*deadline*/) {
    return Whereabouts();
  }
};

}  // namespace engine::inline libhalo
