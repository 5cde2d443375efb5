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

// Verifies a record's payload as a buffer of the type Root. The result points into the payload.
// Fails with kInvalidArgument.
template <class Root>
absl::StatusOr<const Root*> DecodeFlat(std::string_view payload) {
  const auto* bytes = reinterpret_cast<const std::uint8_t*>(payload.data());
  const std::size_t size = payload.size();
  if (size == 0 || !flatbuffers::Verifier(bytes, size).VerifyBuffer<Root>(nullptr)) {
    return absl::InvalidArgumentError("the bytes are no valid FlatBuffer of the stream's type");
  }
  return flatbuffers::GetRoot<Root>(bytes);
}
template <class Root>
absl::StatusOr<const Root*> DecodeFlat(const Record& record) {
  return DecodeFlat<Root>(record.payload.view());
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
      : EventTable<State>(number, std::move(name), Decoding(std::move(evolve)), std::move(codec)) {}

  Change Append(std::string key, flatbuffers::FlatBufferBuilder& builder,
                flatbuffers::Offset<Event> event) const {
    return EventTable<State>::Append(std::move(key), EncodeFlat(builder, event, kIdentifier()));
  }
  template <class Object>
    requires std::same_as<typename Object::TableType, Event>
  Change Append(std::string key, const Object& event) const {
    return EventTable<State>::Append(std::move(key), EncodeFlat(event, kIdentifier()));
  }

  // These three are private to Halo. They hide those of Stream.
  template <class Result, class Function, class... Leading>
  static absl::StatusOr<Result> CallWithEvent(const Function& function, const Record& record,
                                              Leading&&... leading) {
    HALO_ASSIGN_OR_RETURN(const Event* event, DecodeFlat<Event>(record));
    if constexpr (std::is_invocable_v<Function, Leading..., const Event&, const Record&>) {
      return function(std::forward<Leading>(leading)..., *event, record);
    } else if constexpr (std::is_invocable_v<Function, Leading..., const Event&>) {
      return function(std::forward<Leading>(leading)..., *event);
    } else {
      return Stream::CallWithEvent<Result>(function, record, std::forward<Leading>(leading)...);
    }
  }
  template <class Function, class... Leading>
  static constexpr bool kNeedsPlace = [] {
    if constexpr (TakesRecord<Function, Leading..., const Event&>) {
      return !kIsPlaceable<Function>;
    } else if constexpr (std::is_invocable_v<Function, Leading..., const Event&>) {
      return false;
    } else {
      return Stream::kNeedsPlace<Function, Leading...>;
    }
  }();
  template <class Function, class... Leading>
  static constexpr bool kTakesEvent = [] {
    if constexpr (std::disjunction_v<
                      std::is_invocable<Function&, Leading..., const Event&, const Record&>,
                      std::is_invocable<Function&, Leading..., const Event&>>) {
      return true;
    } else {
      return Stream::kTakesEvent<Function, Leading...>;
    }
  }();

 private:
  template <class Function>
  static typename EventTable<State>::Evolve Decoding(Function evolve) {
    typename EventTable<State>::Evolve decoding = [evolve = std::move(evolve)](
                                                      State state, const Record& record) {
      return CallWithEvent<State>(evolve, record, std::move(state));
    };
    decoding.needs_place = kNeedsPlace<Function, State>;
    return decoding;
  }
};

}  // namespace engine::inline libhalo
