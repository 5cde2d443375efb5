// Site is the fixture of the controller's cases: servers with `--controller`, a ClickHouse
// stand-in, a webhook, Slack and, on request, a forge. The policy is Plane's, with the running
// `opus-canary`.

#pragma once

#include "tests/control_plane/controller/clickhouse.h"
#include "tests/control_plane/controller/documents.h"
#include "tests/control_plane/export/receiver.h"
#include "tests/control_plane/plane.h"
#include "tests/control_plane/requests/forge.h"

namespace plane {

inline constexpr char kHookSecret[] = "acme-hook-secret";

class Site : public Plane {
 protected:
  // Sets the flags and starts nothing.
  void SetUp() override;
  void TearDown() override;

  // Makes `forge` from the policy as it is now, and gives the servers a clone of it.
  void UseForge();
  // Pass this to Start and StartAnother, so that the servers find the forge's `gh`.
  std::vector<std::string> Environment() const;

  // These give a GuardedExperiment the evidence for a rollback or a promotion.
  void MakeWorse(const std::string& experiment, const std::string& source = "gateway");
  void MakeBetter(const std::string& experiment);

  // Stops a() cleanly if it runs, which releases the lease.
  void StopA();
  // Restarts a() and waits for the end of its first tick. The next one
  // would come after an hour, or after 15 seconds if this one failed. Returns the tick's errors.
  int RunTick(const std::vector<std::string>& env = {});
  // Returns `halo controller run` with the controller's flags, on files.
  support::ProcessOptions ControllerCommand(const std::vector<std::string>& more) const;
  // Runs that with `--once`. It first stops a().
  support::Finished RunOnce(const std::vector<std::string>& more = {"--killswitch-served"});

  // Returns the value of a series such as `halo_leader{lease="controller"}`, or -1.
  static double MetricOf(const Replica& replica, const std::string& series);
  // Returns the bodies that the webhook got, as an array: Events().At("/0/verdict").
  Answer Events() const;

  FakeClickHouse clickhouse;
  Receiver webhook;
  Receiver slack;
  std::optional<Forge> forge;
};

}  // namespace plane
