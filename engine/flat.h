// Tables whose events or states are FlatBuffers. Only programs that include this header need that
// library. docs/library/modelling.md is its manual.
//
// Verifying proves that the bytes are safe to read, and not that they were written as this type. A
// record is aligned to 8 bytes, so do not use `force_align` above that.

#pragma once

#include <concepts>
#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include <absl/status/statusor.h>
#include <flatbuffers/flatbuffers.h>
#include <flatbuffers/minireflect.h>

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

// Private to Halo. It has what the tables below do with the bytes of the type Root.
template <class Root>
struct FlatPayloads {
  // `bytes` must be aligned as a record's are.
  static auto Unpack(std::string_view bytes) {
    using Object = typename Root::NativeTableType;
    const absl::StatusOr<const Root*> root = DecodeFlat<Root>(bytes);
    if (!root.ok()) {
      return absl::StatusOr<Object>(root.status());
    }
    Object object;
    (*root)->UnPackTo(&object);
    return absl::StatusOr<Object>(std::move(object));
  }

  static std::string Normalize(std::string_view payload) {
    if constexpr (requires { typename Root::NativeTableType; }) {
      if (const auto object = Unpack(payload); object.ok()) {
        return EncodeFlat(*object);
      }
    }
    return std::string(payload);
  }

  static std::string Describe(std::string_view payload) {
    std::string text;
    flatbuffers::EscapeString(payload.data(), payload.size(), &text, /*allow_non_utf8=*/true,
                              /*natural_utf8=*/false);
    if (!DecodeFlat<Root>(payload).ok()) {
      return text + " (no valid FlatBuffer)";
    }
    if constexpr (requires { Root::MiniReflectTypeTable(); }) {
      const std::string normal = Normalize(payload);
      return flatbuffers::FlatBufferToString(reinterpret_cast<const std::uint8_t*>(normal.data()),
                                             Root::MiniReflectTypeTable());
    } else {
      return text + " (run flatc with --reflect-names to see the fields)";
    }
  }
};

// Returns the codec of a state that is an object of `flatc --gen-object-api`, such as BookingT. It
// verifies what it loads. Two states are equal if their bytes are, so it needs no `--gen-compare`.
// It keeps the other members of `codec`, as in `FlatCodec<BookingT>({.version = 2})`. The same
// braces take `reuse_across_builds`.
template <class Object>
StateCodec<Object> FlatCodec(StateCodec<Object> codec = {}) {
  static_assert(std::derived_from<Object, flatbuffers::NativeTable>,
                "the state must be an object of flatc --gen-object-api, whose name ends in T");
  codec.save = [](const Object& state) { return EncodeFlat(state); };
  // The copy is aligned, which a part of a snapshot need not be.
  codec.load = [](std::string_view saved) {
    return FlatPayloads<typename Object::TableType>::Unpack(std::string(saved));
  };
  codec.equal = [](const Object& one, const Object& other) {
    return EncodeFlat(one) == EncodeFlat(other);
  };
  return codec;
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
      : EventTable<State>(number, std::move(name), Decoding(std::move(evolve)), std::move(codec)) {
    Stream::SetTypeOfPayloads<FlatPayloads<Event>>();
  }

  Change Append(std::string key, flatbuffers::FlatBufferBuilder& builder,
                flatbuffers::Offset<Event> event) const {
    return EventTable<State>::Append(std::move(key), EncodeFlat(builder, event, kIdentifier()));
  }
  template <class Object>
    requires std::same_as<typename Object::TableType, Event>
  Change Append(std::string key, const Object& event) const {
    return EventTable<State>::Append(std::move(key), EncodeFlat(event, kIdentifier()));
  }
  // If Event's only field is a union, of any name, this appends the event that has `member` there.
  // If the union has no such member, the write fails with kInvalidArgument.
  template <std::derived_from<flatbuffers::NativeTable> Member>
    requires(!std::same_as<typename Member::TableType, Event>)
  Change Append(std::string key, Member member) const {
    typename Event::NativeTableType event;
    static_assert(kHasOneField<decltype(event)>,
                  "Append takes a member of a union only if that union is the event's only field; "
                  "append the whole event instead");
    auto& [field] = event;
    static_assert(
        requires { field.Set(std::move(member)); },
        "the event's field is no union, or has one type twice; append the whole event instead");
    field.Set(std::move(member));
    Change change = Append(std::move(key), event);
    // The generated code does not show the compiler which members a union has.
    if (field.value == nullptr) {
      change.fault = absl::InvalidArgumentError(
          "Append got an object that is no member of the union in the events of " + this->name());
    }
    return change;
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
  struct AnyField {
    template <class Field>
    operator Field() const;  // NOLINT(google-explicit-constructor): It stands for any field.
  };
  // The first pair of braces is for the object's base class.
  template <class Object>
  static constexpr bool kHasOneField =
      requires { Object{{}, AnyField()}; } && !requires { Object{{}, AnyField(), AnyField()}; };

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

// A StateTable whose states are objects of `flatc --gen-object-api`, such as ShowT. Bytes that do
// not verify never commit. Its codec is `FlatCodec(codec)`. The retention works as that of a
// StateTable, and the identifier as that of a FlatTable.
template <class Object, const char* (*kIdentifier)() = NoFileIdentifier>
class FlatStateTable : public StateTable<Object> {
  static_assert(std::derived_from<Object, flatbuffers::NativeTable>,
                "the state must be an object of flatc --gen-object-api, whose name ends in T");
  using Payloads = FlatPayloads<typename Object::TableType>;

 public:
  template <class = void>
  FlatStateTable(std::uint32_t number, std::string name, StateCodec<Object> codec = {})
      : StateTable<Object>(number, std::move(name), Payloads::Unpack, FlatCodec(std::move(codec))) {
    Stream::SetTypeOfPayloads<Payloads>();
  }
  FlatStateTable(std::uint32_t number, std::string name, Duration retention,
                 StateCodec<Object> codec = {})
      : StateTable<Object>(number, std::move(name), Payloads::Unpack, retention,
                           FlatCodec(std::move(codec))) {
    Stream::SetTypeOfPayloads<Payloads>();
  }

  Change Put(std::string key, const Object& state) const {
    return StateTable<Object>::Put(std::move(key), EncodeFlat(state, kIdentifier()));
  }
};

}  // namespace engine::inline libhalo
