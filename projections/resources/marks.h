// Marks: what resources are looked for by, beside kind, owner and age: each label, the name, and
// the tenancy. Included by image.h and what builds it.
//
// A mark is a hash of the kind and what it says. The index keeps one small key for each mark of a
// resource, by mark and then newest first: so the resources of a kind with a label are one range,
// in the order in which lists show them, and their number is known without looking at any.
//
// A hash can be shared by two marks. So what a range gives is looked at again before it is shown.

#pragma once

#include <cstdint>
#include <string_view>

#include "projections/resources/indexes.h"

namespace projections {

std::uint64_t LabelMark(std::string_view kind, std::string_view key, std::string_view value);
std::uint64_t NameMark(std::string_view kind, std::string_view name);
// Of the resources whose tenancy contains `dims`. REQUIRES: one or two dimensions.
std::uint64_t TenancyMark(std::string_view kind, const Tenancy& dims);

// All marks of a resource, sorted: of its labels, its name, and every one and every two of its
// tenant dimensions.
IndexKeys<std::uint64_t> MarksOf(const ResourceEntry& entry);

struct MarkKey {
  MarkKey() = default;
  MarkKey(std::uint64_t m, EntryPtr e)
      : mark(m), created_micros(e->created_micros()), slot(e->slot()) {}

  std::uint64_t mark = 0;
  std::int64_t created_micros = 0;
  Slot slot = 0;
};
struct MarkProbe {
  std::uint64_t mark;
};
struct ByMark {
  using Key = MarkKey;
  static IndexKeys<Key> KeysOf(const ResourceEntry& entry, auto& /*shared*/) {
    IndexKeys<Key> keys;
    for (const std::uint64_t mark : MarksOf(entry)) {
      keys.emplace_back(mark, &entry);
    }
    return keys;
  }
  static bool HaveSameKeys(const ResourceEntry& a, const ResourceEntry& b);
  bool operator()(const MarkKey& a, const MarkKey& b) const {
    if (a.mark != b.mark) {
      return a.mark < b.mark;
    }
    return a.created_micros != b.created_micros ? a.created_micros > b.created_micros
                                                : (*slots)[a.slot]->id() < (*slots)[b.slot]->id();
  }
  bool operator()(const MarkKey& a, const MarkProbe& b) const { return a.mark < b.mark; }
  bool operator()(const MarkProbe& a, const MarkKey& b) const { return a.mark < b.mark; }

  // These belong to the projection, so an image must be searched only with a MarkProbe.
  const Slots<ResourceEntry>* slots = nullptr;
};

}  // namespace projections
