// The fixture of the tests of retention. Beside the servers it can open the store in this process,
// where a test makes data of any age and sweeps when it wants to.

#pragma once

#include "api/dispatch/commit.h"
#include "api/server/maintenance/retention_sweep.h"
#include "projections/audit.h"
#include "tests/control_plane/plane.h"
#include "tests/support/clocks.h"

namespace plane {

class RetentionPlane : public Plane {
 protected:
  // Opens the store as a replica of its own. On files no server may run meanwhile.
  void Open();
  void Close();
  engine::Journal& journal() { return engine_->journal(); }
  api::Store& replica() { return *replica_; }

  engine::Timestamp Ago(engine::Duration age) const { return api::CutoffOf(clock.Now(), age); }
  // Commits the records that `draft` appends.
  void Put(const std::function<void(const engine::DecideContext&,
                                    std::vector<engine::RecordDraft>&)>& draft);
  // The device's token is its id.
  void PutDevice(const std::string& id, engine::Timestamp expires_at);
  void PutReports(const std::vector<std::string>& hosts, engine::Timestamp at);

  // These append audit entries with a time of the test's choice.
  void AppendEntries(const std::vector<engine::AuditDraft>& drafts, engine::Timestamp time);
  void AppendAged(int count, engine::Duration age);
  // Returns an honest cut through a stored entry, with a cutoff 31 days ago.
  projections::AuditCut CutThrough(std::uint64_t seq);
  // Removes the audit's rows up to this one, whatever its entries say. Works once.
  void RemoveRowsThrough(std::uint64_t seq);

  // Returns the audit lane after it has folded every stored entry.
  engine::ViewPtr AuditNow();
  std::uint64_t FirstKept();
  std::uint64_t AuditFloor();
  absl::Status Sweep(const api::RetentionOptions& options);

  // Runs a shell command in the test's directory, where `halo` and `server` are the programs and
  // $STORE names the store. Returns the exit code, a blank and all output.
  std::string Shell(const std::string& command);

  // It is the clock of a store on files.
  support::WallClock clock{engine::SystemClock().Now()};

 private:
  std::unique_ptr<engine::Engine> engine_;
  std::unique_ptr<api::Store> replica_;
};

inline constexpr std::chrono::days kRetentionMonth(30);
inline constexpr std::chrono::days kRetentionOverdue(40);

}  // namespace plane
