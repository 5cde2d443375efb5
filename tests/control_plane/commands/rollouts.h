// The fixture and the example documents of the tests of `halo rollout`.

#pragma once

#include "tests/control_plane/commands/fixture.h"
#include "tests/control_plane/policy/helpers.h"

namespace plane {

inline constexpr char kTrafficRollout[] = R"(axis: traffic
experiment: opus-canary
change: {alias: default}
steps:
  - {name: dark, strategy: dark-launch, percent: 7, bake: 12h, onFailure: pause}
  - name: some
    strategy: canary
    percent: 25
    bake: 1d
    minSamples: 500
    gates:
      guardrails:
        - {metric: latency, direction: decrease, maxRegression: 0.2}
        - {metric: halo.eval.judge.score, direction: increase}
      scorecard: {file: card.json, variant: new, minPass1: 0.7, maxRegression: 0}
      approval: true
  - {name: most, strategy: holdout, percent: 0.1})";

inline constexpr char kClientRollout[] = R"(axis: client
experiment: opus-canary
change: {release: "sha256:bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb"}
baseline: {release: "sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"}
steps:
  - {name: one, strategy: blue-green, ring: team, bake: 1h}
  - {name: two, strategy: progressive, ring: canary}
  - {name: three, strategy: progressive, ring: ga})";

inline constexpr char kPoorScorecard[] = R"({"variants":[{"name":"new","pass1":0.69}]})";

class RolloutCommandTest : public CommandTest {
 protected:
  void WriteRollout(const char* fields, const std::string& step = "") {
    Write("policy/r.yaml",
          Document("Rollout", "r",
                   (step.empty() ? "" : "status: active\nstep: " + step + "\n") + fields));
  }
  // Applies the patch of a dry run, and returns the new policy.
  Answer Apply(const std::string& verb) {
    EXPECT_EQ(Halo("rollout " + verb + " r --reason x --dry-run | git apply"), "0 ");
    return {{}, Json("policy compile").json.at("org")};
  }
};

}  // namespace plane
