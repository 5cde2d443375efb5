// A controller whose experiments and rollouts a test edits between ticks.

#pragma once

#include "api/policy/rollouts/state.h"
#include "engine/base/bytes.h"
#include "tests/control_plane/controller/site.h"

namespace plane {

class RunsTest : public Site {
 protected:
  void SetUp() override {
    Site::SetUp();
    Replace("policy/policy.yaml", "status: running", "status: draft");
  }

  void Edit(const std::string& from, const std::string& to) { Replace("policy/a.yaml", from, to); }
  // Runs a tick that many hours from now.
  void TickAt(int hours) { EXPECT_EQ(RunTick(ClockOffBy("+" + std::to_string(hours) + "h")), 0); }
  std::string Bake() { return a().Get("/api/v1/rollouts/r").At("/state/last/gates/0/status"); }
  void Unkill(const std::string& name) { a().Post("/api/v1/experiments/" + name + "/unkill"); }

  std::string Killed() {
    const Answer list = a().Get("/api/v1/killswitch");
    std::string names;
    for (int i = 0; i < list.Count("/killed"); ++i) {
      names += list.At("/killed/" + std::to_string(i) + "/experiment") + " ";
    }
    return names;
  }

  // Runs `halo` with ClickHouse in the policy directory, and returns what it printed.
  std::string Printed(std::vector<std::string> argv) const {
    argv.insert(argv.begin(), support::Program("halo"));
    argv.push_back("--clickhouse-url=" + clickhouse.url());
    const auto run =
        Must(support::RunProcess({argv, {"HALO_TOKEN=" + engine::ToHex(kAlice)}, PathOf("policy")},
                                 engine::Deadline::After(std::chrono::minutes(1))));
    return run.out + run.err;
  }
};

}  // namespace plane
