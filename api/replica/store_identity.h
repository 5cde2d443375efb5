// StoreIdentity keeps a replica from serving or changing another store than its own, such as an
// empty database or a detached copy (docs/internals/store-id.md).
//
// A view passes if it has the known or the accepted id, or continues a history that has passed.
// After a loss any other view waits until the recovery has compared it with the kept states.

#pragma once

#include <optional>
#include <string>

#include "api/common/flag.h"
#include "api/replica/kept_states.h"

namespace api {

// `--accept-store` takes this for a store without an id.
inline constexpr char kNoStoreId[] = "none";

bool IsStoreId(std::string_view text);

std::vector<Flag> StoreIdentityFlags(KeepingOptions& options);

// Thread-safe; never blocks on the store.
class StoreIdentity {
 public:
  explicit StoreIdentity(const KeepingOptions& options)
      : expected_(options.expected_store), accepted_(options.accepted_store) {}

  // `loaded` is the main lane before its replay.
  void Begin(const engine::View& loaded, bool has_lost_states);
  // From now on the views of both lanes are checked.
  void Attach(engine::Follower& main, engine::Follower& audit, KeptStates& kept);

  // A lane calls this when it drops `view`. Returns whether that was a state of the own store.
  bool NoteDrop(bool is_main, const engine::View& view);
  std::uint64_t drops() const;
  // A detached copy continues the replica's history, so no lane drops a state. The taker of kept
  // states calls this first, and so gets the last own state too.
  void KeepLastOwnState();

  // Takes the result of comparing `now` with the kept states, the newest of which has `kept_id`. It
  // does nothing if the main lane has dropped a state since `drops` was read.
  void Decide(std::uint64_t drops, const engine::View& now, const std::string& kept_id,
              bool is_same_store);

  // A backup from before the first lineage record gets this id back.
  std::string known_id() const;

  // `kept_state` is the main lane's newest kept state, or null once the recovery has dropped it.
  void NoteKept(const engine::ViewPtr& view);
  engine::ViewPtr kept_state() const;

 private:
  absl::Status CheckMain(const engine::View& view);
  absl::Status CheckAudit(const engine::View& view);
  absl::Status Judge(const engine::View& view) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  void Admit(const engine::View& view) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  bool MeetsExpectation(const std::string& id) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const std::string expected_;
  const std::string accepted_;
  engine::Follower* main_ = nullptr;
  engine::Follower* audit_ = nullptr;
  KeptStates* states_ = nullptr;

  mutable engine::Mutex mutex_;
  std::string known_ ABSL_GUARDED_BY(mutex_);
  // The id with which the current history has passed, and up to which transaction.
  std::optional<std::string> admitted_ ABSL_GUARDED_BY(mutex_);
  engine::Tx admitted_tx_ ABSL_GUARDED_BY(mutex_) = engine::Tx::kBeforeFirst;
  engine::ViewPtr loaded_ ABSL_GUARDED_BY(mutex_);    // Until the first check.
  engine::ViewPtr last_own_ ABSL_GUARDED_BY(mutex_);  // Until KeepLastOwnState.
  bool has_served_ ABSL_GUARDED_BY(mutex_) = false;
  bool awaits_comparison_ ABSL_GUARDED_BY(mutex_) = false;
  bool is_audit_own_ ABSL_GUARDED_BY(mutex_) = false;
  std::uint64_t drops_ ABSL_GUARDED_BY(mutex_) = 0;
  std::weak_ptr<const engine::View> kept_ ABSL_GUARDED_BY(mutex_);
  absl::Status refusal_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace api
