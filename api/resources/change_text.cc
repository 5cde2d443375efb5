#include "api/resources/change_text.h"

#include <string>
#include <string_view>

#include "api/dispatch/mutation.h"
#include "engine/base/status_macros.h"
#include "projections/resources/document.h"
#include "projections/resources/rules.h"
#include "schemas/codec.h"

namespace api {
namespace {

// A record is written by a create, a patch or a delete; which one, it shows.
std::string_view ActionOf(const engine::Record& record, const schemas::Resource& state) {
  if (state.deletion() != nullptr) {
    return "delete";
  }
  return record.previous == engine::Position::kBeforeFirst ? "create" : "patch";
}

std::string_view CauseName(schemas::RemovalCause cause) {
  switch (cause) {
    case schemas::RemovalCause::kCascaded:
      return "cascaded";
    case schemas::RemovalCause::kForced:
      return "forced";
    case schemas::RemovalCause::kFinalized:
      return "finalized";
    default:
      return "deleted";
  }
}

std::string_view ActorOfState(const schemas::Resource& state) {
  return schemas::Text(state.deletion() != nullptr ? state.deletion()->by() : state.updated_by());
}

void WriteReasonOfChange(const flatbuffers::String* reason, JsonWriter& json) {
  WriteIfSet("reason", schemas::Text(reason), json);
}

void WriteState(const engine::Record& record, const schemas::Resource& state,
                const projections::Registry& registry, JsonWriter& json) {
  json.Key("actor").String(ActorOfState(state));
  json.Key("action").String(ActionOf(record, state));
  WriteReasonOfChange(state.reason(), json);
  if (state.restores()) {
    json.Key("restored").Bool(true);
  }
  if (const auto generation = state.reverts_to()) {
    json.Key("reverted_to").Int(*generation);
  }
  if (const auto change = state.schedule_change(); change != schemas::ScheduleChange::kNone) {
    json.Key("deletion")
        .String(change == schemas::ScheduleChange::kScheduled   ? "scheduled"
                : change == schemas::ScheduleChange::kCancelled ? "cancelled"
                                                                : "postponed");
  }
  json.Key("generation").Int(state.generation());
  std::string document;
  projections::AppendResourceState(state, registry, document);
  json.Key("resource").Raw(document);
}

void WriteRemoval(const schemas::ResourceTombstone& tombstone, JsonWriter& json) {
  json.Key("actor").String(schemas::Text(tombstone.by()));
  json.Key("action").String("remove");
  json.Key("removal").BeginObject();
  json.Key("cause").String(CauseName(tombstone.cause()));
  WriteReasonOfChange(tombstone.reason(), json);
  json.EndObject();
  WriteReasonOfChange(tombstone.reason(), json);
}

absl::Status WrongType() {
  return absl::DataLossError("a record of the stream resources is of another type");
}

}  // namespace

absl::Status WriteChange(const engine::Record& record, const projections::Registry& registry,
                         JsonWriter& json) {
  ASSIGN_OR_RETURN(const schemas::RecordView view, schemas::Decode(record.payload));
  if (const auto* state = view.As<schemas::Resource>()) {
    WriteState(record, *state, registry, json);
  } else if (const auto* tombstone = view.As<schemas::ResourceTombstone>()) {
    WriteRemoval(*tombstone, json);
  } else {
    return WrongType();
  }
  return absl::OkStatus();
}

absl::Status WriteHistoryItem(const engine::Record& record, const projections::Registry& registry,
                              JsonWriter& json) {
  json.Key("position").Uint(engine::Raw(record.position));
  const auto version = projections::ResourceVersion::Of(record);
  json.Key("etag").String(EntityTag(version.position, version.digest));
  json.Key("tx").Uint(engine::Raw(record.tx));
  json.Key("time").String(engine::FormatTimestamp(record.at));
  return WriteChange(record, registry, json);
}

absl::StatusOr<const schemas::Resource*> StateIn(const engine::Payload& payload) {
  ASSIGN_OR_RETURN(const schemas::RecordView view, schemas::Decode(payload));
  const auto* state = view.As<schemas::Resource>();
  if (state == nullptr && view.As<schemas::ResourceTombstone>() == nullptr) {
    return WrongType();
  }
  return state;
}

std::string_view ActorOfChange(const engine::Record& record) {
  if ((record.flags & engine::kTombstone) != 0) {
    const auto tombstone = schemas::DecodeAs<schemas::ResourceTombstone>(record.payload);
    return tombstone.ok() ? schemas::Text((*tombstone)->by()) : "";
  }
  const auto state = schemas::DecodeAs<schemas::Resource>(record.payload);
  return state.ok() ? ActorOfState(**state) : "";
}

schemas::RemovalCause RemovalCauseOf(const engine::Record& record) {
  if ((record.flags & engine::kTombstone) == 0) {
    return schemas::RemovalCause::kInvalid;
  }
  const auto tombstone = schemas::DecodeAs<schemas::ResourceTombstone>(record.payload);
  return tombstone.ok() ? (*tombstone)->cause() : schemas::RemovalCause::kInvalid;
}

}  // namespace api
