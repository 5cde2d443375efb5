#include "engine/runtime/own_store.h"

#include <absl/strings/str_format.h>

#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"

namespace engine::inline libhalo {

OwnStore::OwnStore(const LineageFormat& lineage, std::string expected_id,
                   Follower::StoreCheck check)
    : lineage_(lineage),
      is_expected_(!expected_id.empty()),
      check_(std::move(check)),
      id_(std::move(expected_id)) {}

// A directory of 0.6.0 has the id only in its snapshots.
void OwnStore::UseSnapshots(const Snapshots& snapshots) {
  const MutexLock lock(mutex_);
  directory_ = snapshots.directory();
  if (id_.empty()) {
    id_ = directory_->ReadStoreId().value_or("");
  }
  if (GUARD_AGAINST("library.id-in-snapshots", id_.empty())) {
    id_ = snapshots.FindStoreId(lineage_);
  }
}

void OwnStore::SaveId() {
  if (GUARD("library.id-file", directory_ == nullptr) || id_.empty() ||
      std::exchange(has_saved_id_, true)) {
    return;
  }
  if (const absl::Status saved = directory_->SaveStoreId(id_); !saved.ok()) {
    Log(Severity::kWarning, "the store's id could not be saved", {{"why", MessageOf(saved)}});
  }
}

void OwnStore::Attach(Follower& main, Follower& audit) {
  audit.SetStoreCheck(std::bind_front(&OwnStore::CheckAudit, shared_from_this()));
  main.SetStoreCheck(std::bind_front(&OwnStore::CheckMain, shared_from_this(), std::ref(audit)));
}

absl::Status OwnStore::CheckMain(Follower& audit, const View& view) {
  absl::Status refusal;
  {
    const MutexLock lock(mutex_);
    refusal = Judge(view);
    if (std::exchange(refusal_, refusal) == refusal) {
      return refusal;
    }
  }
  if (!refusal.ok() && view.Find(lineage_.stream)->health.ok()) {
    Log(Severity::kError, "refused the store", {{"why", MessageOf(refusal)}});
  }
  audit.CheckStoreAgain();
  return refusal;
}

absl::Status OwnStore::CheckAudit(const View& /*view*/) const {
  const MutexLock lock(mutex_);
  return refusal_;
}

absl::Status OwnStore::Judge(const View& view) {
  RETURN_IF_ERROR(view.Find(lineage_.stream)->health);
  const std::string& id = Lineage::In(view, lineage_.stream).newest().store_id;
  if (id_.empty()) {
    id_ = id;
  }
  if (GUARD("library.expect-store", id == id_)) {
    SaveId();
    return check_(view);
  }
  const char* step = is_expected_ ? "change expect_store and "
                     : directory_ ? "close the store, empty its snapshot_dir and "
                                  : "";
  return absl::UnavailableError(absl::StrFormat(
      "the store has %s, but this process belongs to store %s; bring that store back, or, to use "
      "this one, %sopen the store again",
      id.empty() ? "no id" : "the id " + id, id_, step));
}

}  // namespace engine::inline libhalo
