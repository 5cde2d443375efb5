// The streams of a Store (engine/store.h). A stream holds either events or states, for good:
//
//   EventTable  events with keys; a key's state is folded from all its events; never compacted
//   EventLog    events without keys, and no state; never compacted
//   StateTable  a key's newest record is its state; compaction removes replaced records
//
// These objects only describe a stream. They are immutable and cheap to copy, and any number of
// stores and threads can share one. Each store keeps the states in a persistent tree, so a write
// costs O(log keys) and readers take no lock.
//
// A stream's number (1 to 999,999) and its name ([a-z0-9-]{1,64}, not `halo-...`) are stored, and
// can never change. A key has 1 to kMaxKeyBytes bytes, and a payload at most kMaxRecordBytes.

#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include <absl/status/statusor.h>

#include "engine/base/status_macros.h"
#include "engine/record.h"

namespace engine::inline libhalo {

// A function that takes the Record can see its position and its time. Those are known only under
// the journal's lock, so the writes of its table wait for each other in all processes
// (docs/library/scaling.md). Wrap the function in this to promise that neither value decides
// whether a record is refused, or which keys it gets in an index or a derived table.
template <class Function>
struct Placeable {
  explicit Placeable(Function wrapped) : function(std::move(wrapped)) {}

  template <class... Arguments>
  std::invoke_result_t<Function&, Arguments...> operator()(Arguments&&... arguments) const {
    return std::invoke(function, std::forward<Arguments>(arguments)...);
  }

  mutable Function function;  // It may be a mutable lambda, as in a std::function.
};

// These two are private to Halo. A generic lambda gets the Record.
template <class Function>
inline constexpr bool kIsPlaceable = false;
template <class Function>
inline constexpr bool kIsPlaceable<Placeable<Function>> = true;
template <class Function, class... Leading>
concept TakesRecord = std::is_invocable_v<Function&, Leading..., const Record&>;

// Any of the three kinds, or a read model (engine/read_models.h), without the type of its state.
class Stream {
 public:
  // The classes below fill this in, and the store reads it.
  struct Definition {
    using State = std::shared_ptr<const void>;

    StreamSpec spec;
    bool holds_events = true;
    bool names_retention = false;  // Otherwise that of `spec` is only the default.
    bool holds_person_keys = false;
    // `before` is null for a new row. In a derived table, its key need not be the record's.
    std::function<absl::StatusOr<State>(const void* before, std::string_view key, const Record&)>
        evolve = {};
    bool needs_place = false;  // A function may act on a record's position or time.
    std::uint16_t version = 1;
    std::function<std::string(const void*)> save = {};
    std::function<absl::StatusOr<State>(std::string_view)> load = {};
    std::function<bool(const void*, const void*)> equal = {};
    bool reuse_across_builds = false;
    // The state may have a hash map, so equal ones may be saved with their bytes in other orders.
    bool may_reorder = true;
    // Optional. It works as `evolve`, but may move from `before`.
    std::function<absl::StatusOr<State>(void* before, std::string_view key, const Record&)>
        consume = {};

    // A read model has its source's number, and one of these two functions.
    std::shared_ptr<const Stream> source = {};
    std::function<absl::StatusOr<std::vector<std::string>>(const void*)> keys_of_state = {};
    std::function<absl::StatusOr<std::vector<std::string>>(const Record&)> keys_of_event = {};
    bool is_unique = false;
    std::uint32_t binds_since = 0;
    std::function<std::optional<Timestamp>(const void*)> due_time = {};  // A DueIndex has this.

    // A stream whose payloads have a type has these two, for the matchers of a test. The second
    // gives equal values the same bytes.
    std::string (*describe)(std::string_view payload) = nullptr;
    std::string (*normalize)(std::string_view payload) = nullptr;
  };

  const Definition& definition() const { return *definition_; }
  StreamId id() const { return definition_->spec.id; }
  const std::string& name() const { return definition_->spec.name; }

  // These three are private to Halo. The first gives a function the record, or only its payload.
  template <class Result, class Function, class... Leading>
  static absl::StatusOr<Result> CallWithEvent(Function& function, const Record& event,
                                              Leading&&... leading) {
    if constexpr (TakesRecord<Function, Leading...>) {
      return std::invoke(function, std::forward<Leading>(leading)..., event);
    } else {
      return std::invoke(function, std::forward<Leading>(leading)..., event.payload.view());
    }
  }
  template <class Function, class... Leading>
  static constexpr bool kNeedsPlace = !kIsPlaceable<Function> && TakesRecord<Function, Leading...>;
  template <class Function, class... Leading>
  static constexpr bool kTakesEvent =
      std::disjunction_v<std::is_invocable<Function&, Leading..., const Record&>,
                         std::is_invocable<Function&, Leading..., std::string_view>>;

 protected:
  explicit Stream(Definition definition)
      : definition_(std::make_shared<const Definition>(std::move(definition))) {}

  static Definition DefineModel(const Stream& source, std::string name) {
    Definition definition;
    definition.spec.id = source.id();
    definition.spec.name = std::move(name);
    definition.source = std::make_shared<const Stream>(source);
    return definition;
  }

  // Only a constructor may call this, because a store knows a stream by its definition's address.
  template <class Payloads>
  void SetTypeOfPayloads() {
    Definition typed = *definition_;
    typed.describe = Payloads::Describe;
    typed.normalize = Payloads::Normalize;
    *this = Stream(std::move(typed));
  }

 private:
  std::shared_ptr<const Definition> definition_;
};

// A record to be written. Append, Put and Remove make one; return it from Store::Write's function.
struct [[nodiscard]] Change {
  Stream stream;
  std::string key;
  std::string payload;
  bool removes = false;
  absl::Status fault = {};  // Why no payload could be made. A write of this change fails with it.
};
using Changes = std::vector<Change>;

// Private to Halo. It tells whether `==` compiles for a type and compares values. The standard's
// containers declare `==` even if their elements have none, and a pointer compares addresses.
// `Outer` are the types that contain this one, which ends the search in a recursive type.
template <class... Outer>
struct ValueEquality {
  template <class Type>
  static constexpr bool Has() {
    if constexpr ((std::is_same_v<Type, Outer> || ...)) {
      return true;
    } else if constexpr (!std::equality_comparable<Type> || std::is_pointer_v<Type> ||
                         requires { typename Type::element_type; }) {
      return false;
    } else if constexpr (requires { typename Type::value_type; }) {
      return ValueEquality<Type, Outer...>::template AllHave<typename Type::value_type>();
    } else {
      return ValueEquality<Type, Outer...>::PartsHave(static_cast<const Type*>(nullptr));
    }
  }

  template <class... Parts>
  static constexpr bool AllHave() {
    return (Has<std::remove_cv_t<Parts>>() && ...);
  }
  template <class First, class Second>
  static constexpr bool PartsHave(const std::pair<First, Second>* /*whole*/) {
    return AllHave<First, Second>();
  }
  template <class... Parts>
  static constexpr bool PartsHave(const std::tuple<Parts...>* /*whole*/) {
    return AllHave<Parts...>();
  }
  template <class... Parts>
  static constexpr bool PartsHave(const std::variant<Parts...>* /*whole*/) {
    return AllHave<Parts...>();
  }
  static constexpr bool PartsHave(const void* /*whole*/) { return true; }
};

// How a table's states are saved. StoreOptions::snapshot_dir needs this. Running processes also use
// it to compare their states (StoreHealth::differing_tables). Several of the store's threads may
// call its functions at once.
template <class State>
struct StateCodec {
  // Only processes with the same version compare their states or share snapshots.
  std::uint16_t version = 1;
  std::function<std::string(const State&)> save{};
  std::function<absl::StatusOr<State>(std::string_view)> load{};
  // No snapshot is saved unless each state loads as an equal one. The default is State's `==`, if
  // it has one.
  std::function<bool(const State&, const State&)> equal{};
  // By default only the build that saved the states loads them, and any other build replays the
  // table. With this, all builds that set it and have the same `version` load them. You must then
  // raise `version` whenever the table's function or this codec changes. Another build folds a
  // sample of an EventTable's keys again at Open, and replays the table if one differs.
  bool reuse_across_builds = false;
};

// A table's function, in either of its forms. Its last parameter is `std::string_view payload`, or
// `const Record&` if it needs the key, the position or the time.
template <class State, class... Leading>
struct TableFunction : std::function<absl::StatusOr<State>(Leading..., const Record&)> {
  using Call = std::function<absl::StatusOr<State>(Leading..., const Record&)>;

  // NOLINTNEXTLINE(google-explicit-constructor): It converts as a std::function does.
  TableFunction(std::nullptr_t /*none*/ = nullptr) {}
  template <class Function>
    requires(TakesRecord<Function, Leading...> ||
             std::is_invocable_v<Function&, Leading..., std::string_view>)
  // NOLINTNEXTLINE(google-explicit-constructor): A caller passes its function.
  TableFunction(Function function)
      : Call([function = std::move(function)](Leading... leading, const Record& record) mutable {
          return Stream::CallWithEvent<State>(function, record, std::move(leading)...);
        }),
        needs_place(Stream::kNeedsPlace<Function, Leading...>) {}

  bool needs_place = true;
};

// A stream with a state for each key. State must be a value: it has a default, its copies share
// nothing that can change, and it points into no record.
//
// The table's function runs on the store's threads, in every process and again at every start. It
// must depend only on its state and the record's key, payload, position and time. A write tries it
// first, and is refused if it fails or throws. If it fails on a stored record, that record's key
// stops (StoreOptions::stops_only_bad_keys).
template <class State>
class Table : public Stream {
  static_assert(!std::is_convertible_v<State, std::shared_ptr<void>> && !std::is_pointer_v<State> &&
                    !std::is_same_v<State, std::string_view>,
                "a state must be a value, or a shared_ptr to const");

 protected:
  using Fold = std::function<absl::StatusOr<State>(const State* before, std::string_view key,
                                                   const Record&)>;

  Table(Definition definition, Fold fold, StateCodec<State> codec)
      : Stream(Complete(std::move(definition), std::move(fold), std::move(codec))) {}

  struct FoldEvent {
    std::function<absl::StatusOr<State>(std::string_view key, State state, const Record& event)>
        evolve;
  };
  Table(Definition definition, const FoldEvent& fold, StateCodec<State> codec)
      : Table(
            WithConsume(std::move(definition), fold),
            [fold](const State* before, std::string_view key, const Record& event) {
              return fold.evolve(key, before == nullptr ? State() : *before, event);
            },
            std::move(codec)) {}

 private:
  static absl::StatusOr<Definition::State> Share(absl::StatusOr<State> state) {
    if (!state.ok()) {
      return state.status();
    }
    return Definition::State(std::make_shared<State>(*std::move(state)));
  }

  static Definition WithConsume(Definition definition, const FoldEvent& fold) {
    definition.consume = [fold](void* before, std::string_view key, const Record& event) {
      return Share(fold.evolve(key, std::move(*static_cast<State*>(before)), event));
    };
    return definition;
  }

  static Definition Complete(Definition definition, Fold fold, StateCodec<State> codec) {
    definition.spec.keyed = true;
    definition.evolve = [fold = std::move(fold)](const void* before, std::string_view key,
                                                 const Record& record) {
      return Share(fold(static_cast<const State*>(before), key, record));
    };
    definition.version = codec.version;
    definition.reuse_across_builds = codec.reuse_across_builds;
    definition.may_reorder =
        !std::is_trivially_copyable_v<State> && !std::is_same_v<State, std::string>;
    if constexpr (ValueEquality<>::Has<State>()) {
      codec.equal = codec.equal ? std::move(codec.equal) : std::equal_to<State>();
    }
    if (codec.equal) {
      definition.equal = [equal = std::move(codec.equal)](const void* one, const void* other) {
        return equal(*static_cast<const State*>(one), *static_cast<const State*>(other));
      };
    }
    if (codec.save && codec.load) {
      definition.save = [save = std::move(codec.save)](const void* state) {
        return save(*static_cast<const State*>(state));
      };
      definition.load = [load = std::move(codec.load)](std::string_view bytes) {
        return Share(load(bytes));
      };
    }
    return definition;
  }
};

template <class State>
class EventTable : public Table<State> {
 public:
  // Returns the state after the event. It gets the state before, or State() at first. If it
  // changes and returns its argument, a replay need not copy the state for each event.
  using Evolve = TableFunction<State, State>;

  EventTable(std::uint32_t number, std::string name, const Evolve& evolve,
             StateCodec<State> codec = {})
      : Table<State>({.spec = {.id = StreamId{number}, .name = std::move(name)},
                      .needs_place = evolve.needs_place},
                     typename Table<State>::FoldEvent{
                         [evolve](std::string_view /*key*/, State state, const Record& event) {
                           return evolve(std::move(state), event);
                         }},
                     std::move(codec)) {}

  Change Append(std::string key, std::string event) const {
    return {*this, std::move(key), std::move(event)};
  }
};

template <class State>
class StateTable : public Table<State> {
 public:
  // It gets no earlier state, because compaction removes the records which led to that.
  using Decode = TableFunction<State>;

  // Replaced records stay for as long as the store has recorded for this table, or else for 30
  // days. It is a template so that a fourth argument `{}` means the retention zero.
  template <class = void>
  StateTable(std::uint32_t number, std::string name, const Decode& decode,
             StateCodec<State> codec = {})
      : StateTable({StreamId{number}, std::move(name)}, {}, decode, std::move(codec)) {}
  // They stay for `retention`, or for ever if that is zero. Store::Open records it for all
  // processes.
  StateTable(std::uint32_t number, std::string name, const Decode& decode, Duration retention,
             StateCodec<State> codec = {})
      : StateTable({StreamId{number}, std::move(name)}, retention, decode, std::move(codec)) {}

  Change Put(std::string key, std::string payload) const {
    return {*this, std::move(key), std::move(payload)};
  }
  // Subscribers get a record with the flag kTombstone. Nothing is written for a missing key.
  Change Remove(std::string key) const { return {*this, std::move(key), "", true}; }

 private:
  friend class PersonKeys;

  StateTable(StreamSpec spec, std::optional<Duration> retention, const Decode& decode,
             StateCodec<State> codec, bool holds_person_keys = false)
      : Table<State>(
            {.spec = {.id = spec.id,
                      .name = std::move(spec.name),
                      .retention = retention.value_or(std::chrono::days(30))},
             .holds_events = false,
             .names_retention = retention.has_value(),
             .holds_person_keys = holds_person_keys,
             .needs_place = decode.needs_place},
            [decode](const State* /*before*/, std::string_view /*key*/, const Record& record) {
              return decode(record);
            },
            std::move(codec)) {}
};

class EventLog : public Stream {
 public:
  EventLog(std::uint32_t number, std::string name)
      : Stream({.spec = {.id = StreamId{number}, .name = std::move(name)}}) {}

  Change Append(std::string event) const { return {*this, "", std::move(event)}; }
};

}  // namespace engine::inline libhalo
