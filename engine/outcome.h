// What the function of Store::Execute (engine/store.h) returns, and how its result is stored.

#pragma once

#include <charconv>
#include <concepts>
#include <optional>
#include <string>
#include <string_view>

#include <absl/status/statusor.h>

#include "engine/table.h"

namespace engine::inline libhalo {

// The records to commit together, and the value that the caller gets once they have committed.
template <class Result>
struct Outcome {
  Changes changes;
  Result result;
};

// `Type` is the type of the result in an Outcome, or in a StatusOr of one.
template <class Returned>
struct ResultOfOutcome {
  static_assert(sizeof(Returned) == 0,
                "the function of Execute must return an Outcome or a Decision");
};
template <class Result>
struct ResultOfOutcome<Outcome<Result>> {
  using Type = Result;
};
template <class Returned>
struct ResultOfOutcome<absl::StatusOr<Returned>> : ResultOfOutcome<Returned> {};

// `Type` holds either what a function has returned, or an error.
template <class Returned>
struct OrError {
  using Type = absl::StatusOr<Returned>;
};
template <class Value>
struct OrError<absl::StatusOr<Value>> : OrError<Value> {};
template <>
struct OrError<absl::Status> {
  using Type = absl::Status;
};

// A result is stored with its retry key, so that a retry gets the same one. Integers and
// std::string have a codec. For a type of your own, specialize this with the same two functions.
// Load must read what any release of your program has saved within the last day.
//
// A std::optional of such a type needs no codec. It is stored as its value, or as no result. So a
// retry gets an empty one if the call that committed had no result, as a Write has none.
template <class Result>
struct ResultCodec {};

template <>
struct ResultCodec<std::string> {
  static std::string Save(const std::string& result) { return result; }
  static absl::StatusOr<std::string> Load(std::string_view bytes) { return std::string(bytes); }
};

template <std::integral Result>
struct ResultCodec<Result> {
  static std::string Save(Result result) { return std::to_string(result); }
  static absl::StatusOr<Result> Load(std::string_view bytes) {
    decltype(+Result()) number = 0;  // std::from_chars takes no bool.
    std::from_chars(bytes.data(), bytes.data() + bytes.size(), number);
    const auto result = static_cast<Result>(number);
    if (Save(result) != bytes) {
      return absl::OutOfRangeError("it is no number of this type");
    }
    return result;
  }
};

// These two are private to Halo.
template <class Result>
concept HasResultCodec = requires(Result& result) { ResultCodec<Result>::Save(result); };
template <class Result>
concept IsOptionalResult =
    !HasResultCodec<Result> && std::same_as<Result, std::optional<typename Result::value_type>> &&
    HasResultCodec<typename Result::value_type>;

}  // namespace engine::inline libhalo
