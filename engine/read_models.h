// Indexes and derived tables are further views of one stream. Give them to Store::Open beside that
// stream. They lie where it does, change with it, and can be read in a write, which then depends on
// them. docs/library/read-models.md is their manual.
//
// They have no records, so a program can add or remove one at any start. Their functions follow the
// rules of a table's function (engine/table.h). A name is [a-z0-9-]{1,64}, and unique in a store.

#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <absl/status/statusor.h>

#include "engine/table.h"

namespace engine::inline libhalo {

// A function that chooses keys returns one of these types, or a StatusOr of it. An empty text is no
// key, and a repeated key counts once.
struct Keys {
  // NOLINTBEGIN(google-explicit-constructor): a function returns any of these.
  Keys(std::vector<std::string> keys = {}) : all(std::move(keys)) {}
  Keys(std::string key) { all.push_back(std::move(key)); }
  Keys(const char* key) : Keys(std::string(key)) {}
  Keys(std::string_view key) : Keys(std::string(key)) {}
  Keys(std::optional<std::string> key) : Keys(std::move(key).value_or("")) {}
  // NOLINTEND(google-explicit-constructor)

  static absl::StatusOr<std::vector<std::string>> Of(absl::StatusOr<Keys> keys) {
    HALO_RETURN_IF_ERROR(keys.status());
    return std::move(keys->all);
  }

  std::vector<std::string> all;
};

// Finds a table's rows by keys that follow from their states. It covers one table, which cannot be
// a derived one.
template <class State>
class Index : public Stream {
 public:
  // `keys_of` is a function of `const State&` that returns Keys, or a pointer to such a member.
  // Only an index on disk uses `version`. With one, other builds reuse its entries, so you must
  // raise it whenever `keys_of` changes.
  template <class Function>
  Index(const Table<State>& table, std::string name, Function keys_of,
        std::optional<std::uint16_t> version = {})
      : Index(Define(table, std::move(name), std::move(keys_of), version)) {}

 protected:
  explicit Index(Definition definition) : Stream(std::move(definition)) {}

  template <class Function>
  static Definition Define(const Stream& table, std::string name, Function keys_of,
                           std::optional<std::uint16_t> version) {
    Definition definition = DefineModel(table, std::move(name));
    definition.keys_of_state = [keys_of = std::move(keys_of)](const void* state) {
      return Keys::Of(std::invoke(keys_of, *static_cast<const State*>(state)));
    };
    definition.version = version.value_or(1);
    definition.reuse_across_builds = version.has_value();
    return definition;
  }
};

struct UniqueOptions {
  std::optional<std::uint16_t> version = {};  // It works as that of an Index.
  // The index binds other processes only once Reader::oldest_release has reached this release.
  // Until then they can give two rows the same key, and none of their writes is refused.
  std::uint32_t since = 0;
};

// A write that gives a row a key of another row fails with kAlreadyExists. While a process that
// declares the index runs, and for 20 seconds more, the puts of other processes into the table fail
// with kUnavailable. Rows that clash already are all kept, and Store::Health names them. One write
// may move a key from one row to another.
template <class State>
class UniqueIndex : public Index<State> {
 public:
  template <class Function>
  UniqueIndex(const Table<State>& table, std::string name, Function keys_of,
              std::optional<std::uint16_t> version = {})
      : UniqueIndex(table, std::move(name), std::move(keys_of), UniqueOptions{version}) {}
  template <class Function>
  UniqueIndex(const Table<State>& table, std::string name, Function keys_of, UniqueOptions options)
      : Index<State>(
            Bound(Index<State>::Define(table, std::move(name), std::move(keys_of), options.version),
                  options.since)) {}

 private:
  static Stream::Definition Bound(Stream::Definition index, std::uint32_t since) {
    index.is_unique = true;
    index.binds_since = since;
    return index;
  }
};

// Private to Halo. It returns a key in the order of the times, or none.
std::string DueKeyOf(std::optional<Timestamp> time);

// Orders a table's rows by the times at which they are due, for Store::RunWhenDue.
template <class State>
class DueIndex : public Index<State> {
 public:
  // `time_of` is a function of `const State&` that returns a std::optional<Timestamp>, or a pointer
  // to such a member. A row without a time is never due.
  template <class Function>
  DueIndex(const Table<State>& table, std::string name, Function time_of,
           std::optional<std::uint16_t> version = {})
      : Index<State>(DefineDue(table, std::move(name), std::move(time_of), version)) {}

 private:
  template <class Function>
  static Stream::Definition DefineDue(const Stream& table, std::string name, Function time_of,
                                      std::optional<std::uint16_t> version) {
    static_assert(
        std::is_convertible_v<std::invoke_result_t<Function&, const State&>,
                              std::optional<Timestamp>>,
        "a due time must be a Timestamp or an optional one; a number does not tell its unit");
    const auto due_time = [time_of = std::move(time_of)](const void* state) {
      return std::optional<Timestamp>(std::invoke(time_of, *static_cast<const State*>(state)));
    };
    Stream::Definition index = Index<State>::Define(
        table, std::move(name),
        [due_time](const State& state) { return DueKeyOf(due_time(&state)); }, version);
    index.due_time = due_time;
    return index;
  }
};

// Whether a write has failed because another row has its key in this unique index.
bool IsKeyTaken(const Stream& index, const absl::Status& status);

// The function of a derived table returns this instead of a state, to remove its row. A later event
// of that key begins with State() again.
absl::Status RemoveRow();

// Folds the events of an EventTable or an EventLog again, under other keys. Read it like any table.
// With a snapshot_dir it needs a codec, and the first start after you have added it replays the
// journal.
template <class State>
class DerivedTable : public Table<State> {
 public:
  // `keys_of(event)` returns Keys, and `evolve(state, event)` the next state of each of those keys.
  // Both can take the event in any form that the source's own function can. If `evolve` needs the
  // row's key, it takes that as a `std::string_view` before the state.
  template <class Source, class KeysOf, class Evolve>
  DerivedTable(const Source& source, std::string name, KeysOf keys_of, Evolve evolve,
               StateCodec<State> codec = {})
      : Table<State>(Define<Evolve>(source, std::move(name), std::move(keys_of)),
                     FoldOf<Source>(std::move(evolve)), std::move(codec)) {}

 private:
  template <class Source, class Evolve>
  static constexpr bool kTakesKey = !Source::template kTakesEvent<Evolve, State>;

  template <class Evolve, class Source, class KeysOf>
  static Stream::Definition Define(const Source& source, std::string name, KeysOf keys_of) {
    Stream::Definition definition = Stream::DefineModel(source, std::move(name));
    if constexpr (kTakesKey<Source, Evolve>) {
      definition.needs_place = Source::template kNeedsPlace<Evolve, std::string_view, State>;
    } else {
      definition.needs_place = Source::template kNeedsPlace<Evolve, State>;
    }
    definition.needs_place |= Source::template kNeedsPlace<KeysOf>;
    definition.keys_of_event = [keys_of = std::move(keys_of)](const Record& event) {
      return Keys::Of(Source::template CallWithEvent<Keys>(keys_of, event));
    };
    return definition;
  }

  template <class Source, class Evolve>
  static typename Table<State>::FoldEvent FoldOf(Evolve evolve) {
    return {[evolve = std::move(evolve)]([[maybe_unused]] std::string_view key, State state,
                                         const Record& event) {
      if constexpr (kTakesKey<Source, Evolve>) {
        return Source::template CallWithEvent<State>(evolve, event, key, std::move(state));
      } else {
        return Source::template CallWithEvent<State>(evolve, event, std::move(state));
      }
    }};
  }
};

}  // namespace engine::inline libhalo
