// Reader is what the functions of Store::Read and Store::Write (engine/store.h) see.

#pragma once

#include <concepts>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>

#include <absl/functional/function_ref.h>

#include "engine/checkpoint.h"
#include "engine/outcome.h"
#include "engine/read_models.h"
#include "engine/table.h"

namespace engine::inline libhalo {

class SealingKeys;

// The keys that Reader::Scan visits, in byte order. An empty text sets no bound.
struct Range {
  std::string prefix = {};
  // The scan begins at the key `from`, or after the key `after`, in its direction. For the next
  // page of a list, set `after` to the last key of this one.
  std::string from = {};
  std::string after = {};
  // In a scan of a whole index, it begins after this row of the key `after`, and not after all.
  std::string after_row = {};
  std::size_t limit = SIZE_MAX;
  bool descending = false;
  // Each row is valid only during its visit. A long scan of a table on disk needs this, because the
  // reader otherwise keeps all its rows in memory.
  bool forgets_rows = false;
};

// The state of all tables at one transaction. A write depends on everything that it reads here,
// also on keys that it finds missing. One thread. It blocks only to read a table on disk. The
// reader and its pointers are valid until the function that got it returns.
class Reader {
 public:
  Reader(const Reader&) = delete;
  Reader& operator=(const Reader&) = delete;
  virtual ~Reader() = default;

  // Returns null for a missing key.
  template <class State>
  const State* Find(const Table<State>& table, std::string_view key) const {
    return static_cast<const State*>(FindState(table, key));
  }
  // Returns State() for a missing key.
  template <class State>
  State Get(const Table<State>& table, std::string_view key) const {
    const State* state = Find(table, key);
    return state == nullptr ? State() : *state;
  }
  // Calls `visit(std::string_view key, const State&)` for each key with the prefix, in byte order.
  // It treats an absl::Status as Scan does, and ignores any other result. It has no
  // Range::forgets_rows.
  template <class State, class Visit>
  auto ForEach(const Table<State>& table, std::string_view prefix, Visit visit) const {
    const auto visit_any = [&visit](std::string_view key, const State& state) {
      if constexpr (kIsStatus<decltype(visit(key, state))>) {
        return visit(key, state);
      } else {
        visit(key, state);
      }
    };
    return Scan(table, {.prefix = std::string(prefix)}, visit_any);
  }

  // Each Scan calls `visit(std::string_view key, const State&)` for the rows in the range. If that
  // returns false, the scan ends. If it returns an absl::Status, the scan ends at the first error
  // and returns that, or else OK. It costs O(log rows), and then what it visits.
  template <class State, class Visit>
  auto Scan(const Table<State>& table, const Range& range, Visit visit) const {
    return ScanRows<State>(table, {}, range, WithoutIndexKey<State>(visit));
  }
  // Visits the rows that have `index_key`. The range is one of the rows' keys.
  template <class State, class Visit>
  auto Scan(const Index<State>& index, std::string_view index_key, const Range& range,
            Visit visit) const {
    return ScanRows<State>(index, index_key, range, WithoutIndexKey<State>(visit));
  }
  // The range is one of the index's keys, and `visit` gets that key as its first argument.
  template <class State, class Visit>
  auto Scan(const Index<State>& index, const Range& range, Visit visit) const {
    return ScanRows<State>(index, {}, range, visit);
  }

  // Returns the key of the first row that has `index_key`, or an empty text.
  template <class State>
  std::string_view KeyOf(const Index<State>& index, std::string_view index_key) const {
    std::string_view found;
    Scan(index, index_key, {.limit = 1}, [&](std::string_view key, const State&) { found = key; });
    return found;
  }
  // Returns the state of that row, or null.
  template <class State>
  const State* Find(const Index<State>& index, std::string_view index_key) const {
    const State* found = nullptr;
    Scan(index, index_key, {.limit = 1},
         [&](std::string_view, const State& state) { found = &state; });
    return found;
  }

  // These cost O(log rows). The first returns how many rows have `index_key`. The second counts the
  // keys of a table, or the entries of an index, that begin with `prefix`.
  template <class State>
  std::size_t Count(const Index<State>& index, std::string_view index_key) const {
    return CountRange(index, index_key, "");
  }
  std::size_t CountPrefix(const Stream& table_or_index, std::string_view prefix) const {
    return CountRange(table_or_index, {}, prefix);
  }

  // Returns an opaque number that differs after each change of the key, also across a restore, or
  // 0 for a missing key. Compare it in a later write to make that depend on this read.
  virtual std::uint64_t Version(const Stream& table, std::string_view key) const = 0;
  // A subscription from this checkpoint gets exactly the records that this state lacks.
  virtual Checkpoint End(const Stream& stream) const = 0;
  // Returns the time by the store's clock (StoreOptions::clock). It is the same at each call.
  virtual Timestamp now() const = 0;
  // Returns the oldest StoreOptions::release that may still run, or 0 if any may. Write a new kind
  // of event only once this has reached the first release that understands it.
  virtual std::uint32_t oldest_release() const { return 0; }

 protected:
  using RowVisitor =
      absl::FunctionRef<bool(std::string_view index_key, std::string_view key, const void* state)>;
  using IndexKey = std::optional<std::string_view>;
  Reader() = default;

 private:
  friend class PersonKeys;

  template <class Result>
  static constexpr bool kIsStatus = std::is_same_v<std::remove_cvref_t<Result>, absl::Status>;

  template <class State, class Visit>
  static auto WithoutIndexKey(Visit& visit) {
    return [&visit](std::string_view /*index_key*/, std::string_view key,
                    const State& state) -> decltype(auto) { return visit(key, state); };
  }

  // It returns a status only if `visit` does, so that no other caller has one to ignore.
  template <class State, class Visit>
  auto ScanRows(const Stream& of, IndexKey index_key, const Range& range, Visit&& visit) const {
    using Result = std::invoke_result_t<Visit&, std::string_view&, std::string_view&, const State&>;
    absl::Status status;
    const auto goes_on = [&](std::string_view entry, std::string_view key,
                             const void* row) -> bool {
      const State& state = *static_cast<const State*>(row);
      if constexpr (kIsStatus<Result>) {
        status = visit(entry, key, state);
        return status.ok();
      } else if constexpr (std::is_void_v<Result>) {
        visit(entry, key, state);
        return true;
      } else {
        return visit(entry, key, state);
      }
    };
    VisitRange(of, index_key, range, goes_on);
    if constexpr (kIsStatus<Result>) {
      return status;
    }
  }

  virtual const void* FindState(const Stream& table, std::string_view key) const = 0;
  virtual void VisitRange(const Stream& /*of*/, IndexKey /*index_key*/, const Range& /*range*/,
                          RowVisitor /*visit*/) const {}
  virtual std::size_t CountRange(const Stream& /*of*/, IndexKey /*index_key*/,
                                 std::string_view /*prefix*/) const {
    return 0;
  }
  // Returns null outside the function of a write or an import.
  virtual SealingKeys* sealing_keys() const { return nullptr; }
};

// The function of a read, which takes `const Reader&`. If it returns a Status or a StatusOr, its
// error becomes that of the read. Any other result is dropped; Store::Query returns it.
class ReadFunction : public std::function<absl::Status(const Reader& state)> {
 public:
  template <std::invocable<const Reader&> Function>
  // NOLINTNEXTLINE(google-explicit-constructor): a caller passes a lambda.
  ReadFunction(Function read)
      : function([read = std::move(read)](const Reader& state) mutable -> absl::Status {
          if constexpr (requires { ErrorIn(read(state)); }) {
            return ErrorIn(read(state));
          } else {
            static_cast<void>(read(state));
            return absl::OkStatus();
          }
        }) {}

 private:
  static absl::Status ErrorIn(const absl::Status& status) { return status; }
  template <class Value>
  static absl::Status ErrorIn(const absl::StatusOr<Value>& result) {
    return result.status();
  }
};

// What Store::Query returns for a function.
template <class Function>
using QueryResult = typename OrError<std::invoke_result_t<Function&, const Reader&>>::Type;

// Private to Halo. `run` runs a ReadFunction, and returns the status of that read.
template <class Function, class Run>
QueryResult<Function> QueryBy(Function& read, Run run) {
  QueryResult<Function> result;
  const absl::Status status = run([&](const Reader& state) { result = read(state); });
  return status.ok() ? std::move(result) : QueryResult<Function>(status);
}

}  // namespace engine::inline libhalo
