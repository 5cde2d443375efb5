// Effects: work outside the store that people asked for. Each is stored before its first attempt.

#pragma once

#include "projections/keyed/drafts.h"
#include "projections/keyed/text_index.h"
#include "schemas/effect_generated.h"
#include "schemas/streams.h"

namespace projections {

// A copy of a record of schemas/effect.fbs.
struct RequestedEffect {
  std::string id;
  std::string kind;
  std::string target;
  std::string state = "pending";
  std::string subject = {};
  std::string work = {};
  std::uint32_t attempts = 0;
  std::string last_error = {};
  std::string url = {};
  engine::Timestamp created_at = {};
  engine::Timestamp retry_at = {};
  engine::Timestamp done_at = {};

  static RequestedEffect From(const schemas::Effect& record);
  bool is_pending() const { return state == "pending"; }
  // Says whether 24 hours have passed since it was asked for.
  bool IsOverdue(engine::Timestamp now) const;
  // Sets `retry_at`. The wait is 15 seconds after the first attempt and doubles up to 15 minutes.
  void ScheduleRetry(engine::Timestamp now);
};

// Returns whether the effect was last written over an hour after its retry was due, as after
// downtime, a restore or a jump of the clock.
bool HasMissedRetries(const schemas::Effect& record);

struct EffectTable : TableSpec<schemas::Effect> {
  using ByState = TextIndex<State, &State::state>;
  using Orders = std::tuple<ByRecordKey<Entry>, ByState>;
  static std::string_view KeyOf(const State& state) { return schemas::Text(state.id()); }
};
struct EffectStream : RemovableStream<EffectTable> {
  static constexpr std::string_view kNoun = "effect";
};

struct Effects final : KeyedImage<EffectStream> {
  static constexpr engine::StreamId kStream = schemas::kEffectsStream;
  static constexpr engine::Freshness kNeeds = engine::Freshness::kLatest;

  std::vector<const schemas::Effect*> NewestFirst() const;
  std::vector<const schemas::Effect*> Pending() const;
  // A subject has at most one pending effect.
  std::optional<RequestedEffect> PendingFor(std::string_view subject,
                                            engine::Footprint& footprint) const;

  // Adds or replaces the effect. It lapses 30 days later.
  engine::RecordDraft Draft(const RequestedEffect& effect,
                            const engine::DecideContext& context) const;
  engine::RecordDraft DraftErasure(const RequestedEffect& effect,
                                   engine::Footprint& footprint) const;
};

}  // namespace projections
