#include "projections/people/effects.h"

#include "engine/base/backoff.h"
#include "projections/record_fields.h"

namespace projections {
namespace {

constexpr std::chrono::microseconds kEffectFirstWait = std::chrono::seconds(15);
constexpr std::chrono::microseconds kEffectLongestWait = std::chrono::minutes(15);
constexpr std::chrono::microseconds kEffectRetryPeriod = std::chrono::hours(24);
constexpr std::chrono::microseconds kEffectRetention = std::chrono::days(30);

}  // namespace

RequestedEffect RequestedEffect::From(const schemas::Effect& record) {
  return {TextOf(record.id()),    TextOf(record.kind()),       TextOf(record.target()),
          TextOf(record.state()), TextOf(record.subject()),    TextOf(record.work()),
          record.attempts(),      TextOf(record.last_error()), TextOf(record.url()),
          {record.created_at()},  {record.retry_at()},         {record.done_at()}};
}

bool RequestedEffect::IsOverdue(engine::Timestamp now) const {
  return now.micros - created_at.micros >= kEffectRetryPeriod.count();
}

void RequestedEffect::ScheduleRetry(engine::Timestamp now) {
  retry_at = {now.micros +
              engine::NthPause(attempts, kEffectFirstWait, kEffectLongestWait).count()};
}

bool HasMissedRetries(const schemas::Effect& record) {
  return std::chrono::microseconds(record.expires_at() - record.retry_at()) >
         kEffectRetention + std::chrono::hours(1);
}

std::vector<const schemas::Effect*> Effects::NewestFirst() const {
  std::vector<const schemas::Effect*> found;
  for (const auto& row : tree<ByRecordKey<EffectTable::Entry>>()) {
    found.push_back(&row.entry->table());
  }
  std::sort(found.begin(), found.end(),
            [](const auto* a, const auto* b) { return a->created_at() > b->created_at(); });
  return found;
}

std::vector<const schemas::Effect*> Effects::Pending() const {
  std::vector<const schemas::Effect*> found;
  for (const auto* entry : EffectTable::ByState::Find(*this, "pending")) {
    found.push_back(&entry->table());
  }
  return found;
}

std::optional<RequestedEffect> Effects::PendingFor(std::string_view subject,
                                                   engine::Footprint& footprint) const {
  footprint.Read(FactOf(kStream, subject));
  for (const schemas::Effect* record : Pending()) {
    if (schemas::Text(record->subject()) == subject) {
      return RequestedEffect::From(*record);
    }
  }
  return std::nullopt;
}

engine::RecordDraft Effects::Draft(const RequestedEffect& effect,
                                   const engine::DecideContext& context) const {
  context.footprint.Write(FactOf(kStream, effect.subject));
  flatbuffers::FlatBufferBuilder body;
  const auto text = [&body](const std::string& value) { return body.CreateString(value); };
  const auto record = schemas::CreateEffect(
      body, text(effect.id), text(effect.kind), text(effect.target), text(effect.state),
      text(effect.subject), text(effect.state == "abandoned" ? "" : effect.work), effect.attempts,
      text(effect.last_error), text(effect.url), effect.created_at.micros, effect.retry_at.micros,
      effect.done_at.micros, context.clock.micros + kEffectRetention.count());
  return DraftPut(kStream, effect.id, PositionOf(Lookup<EffectTable>(effect.id)),
                  schemas::Encode(body, record), context.footprint);
}

engine::RecordDraft Effects::DraftErasure(const RequestedEffect& effect,
                                          engine::Footprint& footprint) const {
  footprint.Write(FactOf(kStream, effect.subject));
  return DraftRemoval(kStream, effect.id, PositionOf(Lookup<EffectTable>(effect.id)), footprint);
}

}  // namespace projections
