#include "api/policy/rollouts/state.h"
#include "tests/control_plane/plane.h"

namespace plane {
namespace {

using api::rollouts::State;

State HaltedRollout() {
  State state{.rollout = "codex-2", .last = api::JsonObject{{"action", "rollback"}}};
  state.Append({"2026-10-22T09:00:00Z", "enter", 0, "canary-5"});
  state.Append({"2026-10-22T09:05:00.25Z", "halt", 0, "canary-5", "rollback", "", "gateway",
                "errors 12% > 5%"});
  state.Append({"2026-10-22T09:05:01Z", "action", 0, "canary-5", "", "kill"});
  return state;
}

TEST(RolloutStateTest, HashesAreThoseOfHalos) {
  const State state = Must(State::Parse("codex-2", HaltedRollout().Encode()));
  EXPECT_EQ(state.history.back().hash,
            "5fec7a51695fcd7ef19d40caafa63a6c224d4683d18e339cddeabdd9102df936");
  EXPECT_EQ(state.halted, "rollback");
  EXPECT_TRUE(state.done.contains("0/kill"));
  EXPECT_EQ(state.last, HaltedRollout().last);
}

TEST(RolloutStateTest, EnterAndResumeClearTheHaltAndTheActions) {
  for (const std::string event : {"enter", "resume"}) {
    State state = HaltedRollout();
    state.Append({"2026-10-23T09:00:00Z", event, 1});
    EXPECT_EQ(state.step, event == "enter" ? 1 : 0);
    EXPECT_EQ(state.halted + state.halt_source + state.halt_reason, "");
    EXPECT_TRUE(state.done.empty());
  }
}

TEST(RolloutStateTest, AChangedStateIsRefused) {
  for (const std::string before : {R"("reason":")", R"("prev":")", R"("seq":)", R"("rollout":")",
                                   R"("step":)", R"("halted":")", R"("haltSource":")", "0/kil"}) {
    std::string text = HaltedRollout().Encode();
    text[text.find(before, before == R"("prev":")" ? text.rfind("seq") : 0) + before.size()] = '7';
    EXPECT_FALSE(State::Parse("codex-2", text).ok()) << before;
  }
}

}  // namespace
}  // namespace plane
