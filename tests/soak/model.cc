#include "tests/soak/model.h"

#include <algorithm>
#include <utility>

#include <absl/strings/str_format.h>

namespace soak::model {
namespace {

// The places in a resource's state.
constexpr std::size_t kBorn = 0;
constexpr std::size_t kGeneration = 1;
constexpr std::size_t kValue = 2;
constexpr std::size_t kSkipped = 3;  // The generations that were lost follow in order.

const State kLaunched = {1};
const State kEnrolled = {2};
const State kRevoked = {3};

// A lost kill is not committed again yet. Only a new kill passes then, and takes its place.
const State kOwed = {-1};
constexpr char kNoAnswer[] = "no answer before the recovery";

std::string Shown(const State& resource) {
  return resource.empty() ? kAbsent
                          : ResourceText(resource[kBorn], resource[kGeneration], resource[kValue]);
}

Operation Assign(const std::string& object, const std::string& text, const State& next) {
  return {object, text, true, [next](State& state) {
            state = next;
            return kDone;
          }};
}

State Skipping(State resource, std::int64_t generation) {
  const auto place = std::lower_bound(resource.begin() + kSkipped, resource.end(), generation);
  if (place == resource.end() || *place != generation) {
    resource.insert(place, generation);
  }
  return resource;
}

bool AreOneResource(const State& one, const State& other) {
  return !one.empty() && !other.empty() && one[kBorn] == other[kBorn];
}

// One object's states in two histories. The first has `fork`, `saved` and `first_end`. The second
// goes from `fork` to `lost`.
struct Histories {
  State fork;
  State saved;
  State first_end;
  State lost;
};

std::set<State> StatesAfterReturn(const std::string& object, const Histories& h) {
  if (object.starts_with("toggle-") && h.lost == h.fork) {
    return {h.saved};
  }
  std::set<State> after_first = AfterLoss(object, h.saved, h.first_end);
  // The second history has not removed a device that it never had.
  if (object.starts_with("device-")) {
    return h.lost.empty() ? after_first : AfterLoss(object, *after_first.begin(), h.lost);
  }
  // The list of the first loss comes along, unless a deletion has replaced the entry.
  if (object.starts_with("channel-") && !AreOneResource(h.saved, h.lost)) {
    after_first.insert(h.saved);
    return after_first;
  }
  if (object.starts_with("user-")) {
    std::set<State> states = AfterLoss(object, h.fork, h.lost);
    // If the backup has the last revocation, the sessions that began after it are valid again.
    if (h.fork.empty() || !std::ranges::includes(h.saved, h.fork)) {
      states.merge(after_first);
    }
    return states;
  }
  return AfterLoss(object, h.saved, h.lost);
}

}  // namespace

std::string ResourceText(Mark born, std::int64_t generation, Mark value) {
  return absl::StrFormat("resource %d, generation %d, value %d", born, generation, value);
}

Operation Create(const std::string& name, Mark mark) {
  return {name, absl::StrFormat("create %d", mark), true, [mark](State& state) -> std::string {
            if (!state.empty()) {
              return kNameTaken;
            }
            state = {mark, 1, mark};
            return Shown(state);
          }};
}

Operation Patch(const std::string& name, Mark born, std::optional<Mark> if_value, Mark mark) {
  const std::string condition = if_value ? absl::StrFormat(" if it has %d", *if_value) : "";
  return {name, absl::StrFormat("patch %d to %d%s", born, mark, condition), true,
          [=](State& state) -> std::string {
            if (state.empty() || state[kBorn] != born) {
              return kAbsent;
            }
            if (if_value && state[kValue] != *if_value) {
              return kOtherVersion;
            }
            state[kValue] = mark;
            ++state[kGeneration];
            while (state.size() > kSkipped && state[kSkipped] == state[kGeneration]) {
              state.erase(state.begin() + kSkipped);
              ++state[kGeneration];
            }
            return Shown(state);
          }};
}

Operation Delete(const std::string& name, Mark born) {
  return {name, absl::StrFormat("delete %d", born), true, [born](State& state) -> std::string {
            if (state.empty() || state[kBorn] != born) {
              return kAbsent;
            }
            state.clear();
            return kDone;
          }};
}

Operation ReadResource(const std::string& name) {
  return {name, "read", false, Shown};
}

Operation Kill(const std::string& toggle, Mark mark) {
  return {toggle, absl::StrFormat("kill %d", mark), true, [mark](State& state) -> std::string {
            if (!state.empty() && state != kOwed) {
              return kUnchanged;
            }
            state = {mark};
            return kDone;
          }};
}

Operation Unkill(const std::string& toggle) {
  return {toggle, "unkill", true, [](State& state) -> std::string {
            if (state == kOwed) {
              return kNoAnswer;
            }
            return std::exchange(state, {}).empty() ? kUnchanged : kDone;
          }};
}

Operation ReadKill(const std::string& toggle) {
  return {toggle, "read the kill list", false, [](State& state) -> std::string {
            return state == kOwed ? kNoAnswer : state.empty() ? kAbsent : std::to_string(state[0]);
          }};
}

Operation Launch(const std::string& device) {
  return Assign(device, "launch", kLaunched);
}

Operation Enroll(const std::string& device) {
  return {device, "enroll", true, [](State& state) -> std::string {
            if (state != kLaunched) {
              return kRefused;
            }
            state = kEnrolled;
            return kDone;
          }};
}

Operation RevokeDevice(const std::string& device) {
  return {device, "revoke", true, [](State& state) -> std::string {
            if (state != kEnrolled && state != kRevoked) {
              return kAbsent;
            }
            state = kRevoked;
            return kDone;
          }};
}

Operation UseDevice(const std::string& device) {
  return {device, "use the device's token", false,
          [](State& state) -> std::string { return state == kEnrolled ? kDone : kRefused; }};
}

// The state lists the live sessions.
Operation LogIn(const std::string& user, Mark session) {
  return {user, absl::StrFormat("log in as session %d", session), true, [session](State& state) {
            state.insert(std::ranges::lower_bound(state, session), session);
            return kDone;
          }};
}

Operation LogOut(const std::string& user, Mark session) {
  return {user, absl::StrFormat("log out session %d", session), true, [session](State& state) {
            if (std::ranges::binary_search(state, session)) {
              state.clear();
            }
            return kDone;
          }};
}

Operation RevokeSessions(const std::string& user) {
  return Assign(user, "revoke all sessions", {});
}

Operation UseSession(const std::string& user, Mark session) {
  return {user, absl::StrFormat("use session %d", session), false,
          [session](State& state) -> std::string {
            return std::ranges::binary_search(state, session) ? kDone : kRefused;
          }};
}

Operation Spend(const std::string& subject, std::int64_t tokens) {
  return {subject, absl::StrFormat("spend %d", tokens), true, [tokens](State& state) {
            state.resize(1);
            state[0] += tokens;
            return kDone;
          }};
}

Operation ReadSpent(const std::string& subject) {
  return {subject, "read the counter", false,
          [](State& state) { return std::to_string(state.empty() ? 0 : state[0]); }};
}

std::set<State> AfterLoss(const std::string& object, const State& saved, const State& lost) {
  if (object.starts_with("channel-") && AreOneResource(saved, lost)) {
    State resource = saved;
    for (std::int64_t used = saved[kGeneration] + 1; used <= lost[kGeneration]; ++used) {
      resource = Skipping(std::move(resource), used);
    }
    return {resource};
  }
  if (object.starts_with("toggle-") && !lost.empty()) {
    return {lost, saved.empty() ? kOwed : lost};
  }
  if (object.starts_with("device-") && saved == kEnrolled) {
    return {lost};
  }
  // The device is lost, and its token stays used.
  if (object.starts_with("device-") && saved == kLaunched && lost != kLaunched) {
    return {State()};
  }
  // Sessions are cookies, so a login cannot be lost. A revocation that is committed again ends
  // them all. If the backup has no session, the states do not show whether there was one.
  if (object.starts_with("user-")) {
    return saved.empty() ? std::set{lost, State()}
                         : std::set{std::ranges::includes(lost, saved) ? lost : State()};
  }
  return {saved};
}

Checker::LossRule AfterReturn(Checker::Backup fork, Checker::Backup first_end) {
  return [forks = std::move(fork), ends = std::move(first_end)](
             const std::string& object, const State& saved, const State& lost) {
    std::set<State> states;
    for (const State& at_fork : Checker::StatesIn(forks, object)) {
      for (const State& at_end : Checker::StatesIn(ends, object)) {
        states.merge(StatesAfterReturn(object, {at_fork, saved, at_end, lost}));
      }
    }
    return states;
  };
}

std::set<State> BeforeUnknownLoss(const std::string& object, const State& /*saved*/,
                                  const State& now) {
  std::set<State> states = {now};
  if (object.starts_with("channel-") && !now.empty()) {
    for (int ahead = 1; ahead <= Checker::kMaxOpenWrites; ++ahead) {
      for (const State& state : std::set(states)) {
        states.insert(Skipping(state, now[kGeneration] + ahead));
      }
    }
  }
  return states;
}

}  // namespace soak::model
