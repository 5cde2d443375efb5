// KindSurvey compares the kinds of this replica's file with those of the other live replicas.
//
// Heartbeats say who is live. Each replica that has company describes its file in a key-value row,
// which the others read once.

#pragma once

#include "api/dispatch/kind_catalog.h"

namespace api {

// One thread at a time. Both arguments must outlive it.
class KindSurvey {
 public:
  KindSurvey(Store& store, KindCatalog& catalog);

  // Gives the catalog its PeerKinds. Blocks on the store, and keeps the last result if that fails.
  void Run() { Survey().IgnoreError(); }

 private:
  absl::Status Survey();
  absl::Status Publish(const std::string& self, std::uint64_t epoch);
  void Compare(const JsonObject& theirs, PeerKinds& peers) const;
  void NoteStopped(const engine::Replica& replica, PeerKinds& peers) const;

  Store& store_;
  KindCatalog& catalog_;
  JsonObject own_;  // Each kind has its `digest` and its `adapters`.
  engine::Deadline publish_at_ = engine::Deadline::After({});
  std::uint64_t published_epoch_ = 0;
  std::optional<std::int64_t> first_pulse_micros_;
  std::map<std::string, JsonObject> files_;  // The keys are the replicas' names.
};

}  // namespace api
