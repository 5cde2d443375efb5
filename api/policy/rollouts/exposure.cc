#include "api/policy/rollouts/exposure.h"

#include <algorithm>

#include "api/policy/evidence/run.h"
#include "engine/base/bytes.h"
#include "engine/base/guard.h"
#include "engine/base/sha256.h"

namespace api::rollouts {
namespace {

bool LiveStepHasTraffic(const Rollout& rollout) {
  const JsonValue& step = rollout.step(rollout.live);
  if (step.is_null() || rollout.has_ended()) {
    return false;
  }
  if (IsRingWide(step)) {
    const std::string release = TextAt(rollout.json, "change.release");
    const policy::Ring* ring = rollout.policy.FindRing(TextAt(step, "ring"));
    return ring != nullptr && (release.empty() || TextAt(ring->json, "release") == release);
  }
  return rollout.is_experiment_running &&
         (TextAt(rollout.experiment->json, "type") == "shadow" ||
          std::ranges::any_of(rollout.experiment->variants, [](const policy::Variant& variant) {
            return !variant.control && variant.weight > 0;
          }));
}

}  // namespace

std::string ExposedTreatment(const Rollout& rollout) {
  if (!GUARD("rollout.has-traffic", LiveStepHasTraffic(rollout))) {
    return "";
  }
  std::string text = CanonicalJson(ValueAt(rollout.json, "change"));
  if (const policy::Experiment* experiment = rollout.experiment) {
    text += experiment->name + evidence::TreatmentDigest(rollout.policy, *experiment);
  }
  return engine::ToHex(engine::Sha256Of(text));
}

Exposure NextExposure(const Rollout& rollout, const State& state,
                      std::optional<engine::Timestamp> since,
                      std::optional<engine::Timestamp> killed_at, engine::Timestamp now) {
  const engine::Timestamp entered = engine::ParseTimestamp(state.entered_at).value_or(now);
  const Exposure fresh{ExposedTreatment(rollout), since, now};
  // A step that was live before an upgrade or an import keeps its bake.
  Exposure next =
      state.exposure.value_or(Exposure{fresh.treatment, since, since.value_or(entered)});
  if (!GUARD("rollout.same-treatment", next.Continues(fresh))) {
    next = fresh;
  }
  next.bake_start = std::max(next.bake_start, entered);
  // A kill does not take a release away from a ring.
  const bool is_killed = killed_at && !IsRingWide(rollout.step(rollout.live));
  const engine::Timestamp stop = std::max(
      next.bake_start, next.stopped_at.value_or(is_killed ? std::min(*killed_at, now) : now));
  if (next.treatment.empty()) {
    next.stopped_at = next.bake_start;
  } else if (GUARD_AGAINST("rollout.kill-stops-bake", is_killed)) {
    next.stopped_at = stop;
  } else if (next.stopped_at) {
    next.bake_start.micros += std::max(now, stop).micros - stop.micros;
    next.stopped_at.reset();
  }
  return next;
}

StepEvidence RecordedEvidence(const Rollout& rollout, const State& state, engine::Timestamp now) {
  StepEvidence known{now};
  const std::optional<Exposure>& exposure = state.exposure;
  if (exposure) {
    const bool is_same = exposure->treatment == ExposedTreatment(rollout);
    known.since = is_same && !exposure->treatment.empty() ? exposure->since : now;
    if (!is_same) {
      return known;
    }
  }
  if (rollout.live >= 0 && state.IsAt(rollout)) {
    known.entered_at = exposure ? exposure->bake_start : engine::ParseTimestamp(state.entered_at);
    known.stopped_at = exposure ? exposure->stopped_at : std::nullopt;
    if (auto last = evidence::Report::Decode(CanonicalJson(ValueAt(state.last, "report")));
        last.ok()) {
      known.report = *std::move(last);
    }
  }
  return known;
}

}  // namespace api::rollouts
