// With -DHALO_RELEASE_0_6, this lets Halo's worker and the orders example compile against release
// 0.6.0, in which every function of a table takes the Record.

#pragma once

#ifdef HALO_RELEASE_0_6

#include "engine/flat.h"
#include "engine/store.h"

namespace engine {

template <class Function>
Function Placeable(Function function) {
  return function;
}

template <class Root>
absl::StatusOr<const Root*> DecodeFlat(std::string_view payload) {
  const auto* bytes = reinterpret_cast<const std::uint8_t*>(payload.data());
  if (!flatbuffers::Verifier(bytes, payload.size()).VerifyBuffer<Root>(nullptr)) {
    return absl::InvalidArgumentError("the bytes are no valid FlatBuffer");
  }
  return flatbuffers::GetRoot<Root>(bytes);
}

template <class Base, class... Leading>
struct PayloadTable : Base {
  PayloadTable(std::uint32_t number, const char* name, auto function)
      : Base(number, name, [function](Leading... leading, const Record& record) {
          return function(std::move(leading)..., record.payload.view());
        }) {}
};
template <class State>
using PayloadEventTable = PayloadTable<EventTable<State>, State>;
template <class State>
using PayloadStateTable = PayloadTable<StateTable<State>>;

}  // namespace engine

#define EventTable PayloadEventTable
#define StateTable PayloadStateTable

#endif
