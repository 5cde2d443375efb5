// Drafts the records of keyed streams whose tombstone is schemas::Removal.

#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "engine/write/command.h"
#include "projections/keyed/image.h"
#include "schemas/codec.h"
#include "schemas/removal_generated.h"

namespace projections {

template <class... Tables>
struct RemovableStream : KeyedStreamSpec<schemas::Removal, Tables...> {
  static std::string_view KeyOf(const schemas::Removal& removal) {
    return schemas::Text(removal.key());
  }
};

// Names a key in a footprint.
inline std::string FactOf(engine::StreamId stream, std::string_view key) {
  return std::to_string(engine::Raw(stream)) + "/" + std::string(key);
}

template <class State>
engine::Position PositionOf(const KeyedEntry<State>* entry) {
  return entry == nullptr ? engine::Position::kBeforeFirst : entry->position();
}

// Drafts the record that follows `previous`, and notes the key as read and written.
inline engine::RecordDraft DraftPut(engine::StreamId stream, std::string_view key,
                                    engine::Position previous, std::string payload,
                                    engine::Footprint& footprint) {
  footprint.Read(FactOf(stream, key));
  footprint.Write(FactOf(stream, key));
  return {.stream = stream,
          .key = std::string(key),
          .previous = previous,
          .payload = std::move(payload)};
}

inline engine::RecordDraft DraftRemoval(engine::StreamId stream, std::string_view key,
                                        engine::Position previous, engine::Footprint& footprint) {
  flatbuffers::FlatBufferBuilder body;
  const auto removal = schemas::CreateRemoval(body, body.CreateString(key));
  engine::RecordDraft draft =
      DraftPut(stream, key, previous, schemas::Encode(body, removal), footprint);
  draft.flags = engine::kTombstone;
  return draft;
}

inline std::vector<std::string> TextsOf(
    const flatbuffers::Vector<flatbuffers::Offset<flatbuffers::String>>& list) {
  std::vector<std::string> texts;
  texts.reserve(list.size());
  for (const flatbuffers::String* text : list) {
    texts.push_back(text->str());
  }
  return texts;
}

}  // namespace projections
