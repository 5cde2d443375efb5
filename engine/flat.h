// Tables whose events are FlatBuffers. Only programs that include this header need that library.
// docs/library/flatbuffers.md is its manual.

#pragma once

#include <concepts>
#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include <absl/status/statusor.h>
#include <flatbuffers/flatbuffers.h>

#include "engine/table.h"

namespace engine::inline libhalo {

// Verifies the record's payload as a buffer of the type Root. The result points into the record.
// Fails with kInvalidArgument.
template <class Root>
absl::StatusOr<const Root*> DecodeFlat(const Record& record) {
  const auto* bytes = reinterpret_cast<const std::uint8_t*>(record.payload.view().data());
  const std::size_t size = record.payload.size();
  if (size == 0 || !flatbuffers::Verifier(bytes, size).VerifyBuffer<Root>(nullptr)) {
    return absl::InvalidArgumentError("the bytes are no valid FlatBuffer of the stream's type");
  }
  return flatbuffers::GetRoot<Root>(bytes);
}

// Finishes the builder, and returns its bytes. If the schema has a file_identifier, pass what its
// generated function returns, such as `PaymentIdentifier()`.
template <class Root>
std::string EncodeFlat(flatbuffers::FlatBufferBuilder& builder, flatbuffers::Offset<Root> root,
                       const char* file_identifier = nullptr) {
  builder.Finish(root, file_identifier);
  return {reinterpret_cast<const char*>(builder.GetBufferPointer()), builder.GetSize()};
}

// Returns the bytes of an object of `flatc --gen-object-api`. They include the values that equal
// their field's default, so a later schema with another default reads the same values.
template <class Object>
std::string EncodeFlat(const Object& object, const char* file_identifier = nullptr) {
  flatbuffers::FlatBufferBuilder builder;
  builder.ForceDefaults(true);
  return EncodeFlat(builder, Object::TableType::Pack(builder, &object), file_identifier);
}

// Private to Halo.
inline const char* NoFileIdentifier() {
  return nullptr;
}

// An EventTable whose events have the root type Event. Bytes that do not verify never commit.
//
// If the schema has a file_identifier, name its generated function last, as in
// `FlatTable<Till, Payment, PaymentIdentifier>`. Append then writes the identifier into each event.
// The table reads events with and without it.
template <class State, class Event, const char* (*kIdentifier)() = NoFileIdentifier>
class FlatTable : public EventTable<State> {
 public:
  // `evolve` takes `(State, const Event&)`, and then `const Record&` if it needs the key or the
  // time. It returns the next State, or a StatusOr of it, which must not point into the event.
  template <class Function>
  FlatTable(std::uint32_t number, std::string name, Function evolve, StateCodec<State> codec = {})
      : EventTable<State>(
            number, std::move(name),
            [evolve = std::move(evolve)](State state, const Record& record) {
              return CallWithEvent<State>(evolve, record, std::move(state));
            },
            std::move(codec)) {}

  Change Append(std::string key, flatbuffers::FlatBufferBuilder& builder,
                flatbuffers::Offset<Event> event) const {
    return EventTable<State>::Append(std::move(key), EncodeFlat(builder, event, kIdentifier()));
  }
  template <class Object>
    requires std::same_as<typename Object::TableType, Event>
  Change Append(std::string key, const Object& event) const {
    return EventTable<State>::Append(std::move(key), EncodeFlat(event, kIdentifier()));
  }

  // Private to Halo. It hides that of Stream.
  template <class Result, class Function, class... Leading>
  static absl::StatusOr<Result> CallWithEvent(const Function& function, const Record& record,
                                              Leading&&... leading) {
    HALO_ASSIGN_OR_RETURN(const Event* event, DecodeFlat<Event>(record));
    if constexpr (std::is_invocable_v<Function, Leading..., const Event&, const Record&>) {
      return function(std::forward<Leading>(leading)..., *event, record);
    } else if constexpr (std::is_invocable_v<Function, Leading..., const Event&>) {
      return function(std::forward<Leading>(leading)..., *event);
    } else {
      return function(std::forward<Leading>(leading)..., record);
    }
  }
};

}  // namespace engine::inline libhalo
