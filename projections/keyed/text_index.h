// TextIndex: an index of a keyed table by one text field, which entries may share.

#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "engine/base/checksum.h"
#include "projections/keyed/spec.h"
#include "schemas/codec.h"

namespace projections {

// `Field` is the accessor of the field in `State`, or a function that derives a text from a state.
// Keys are ordered by a hash of the text, so a search reads only the records that match.
template <class State, auto Field>
struct TextIndex {
  using Entry = KeyedEntry<State>;
  struct Key {
    std::uint64_t hash;
    const Entry* entry;
  };

  static IndexKeys<Key> KeysOf(const Entry& entry, auto& /*shared*/) {
    return {{engine::Checksum64(TextOf(entry)), &entry}};
  }
  bool operator()(const Key& a, const Key& b) const {
    return a.hash != b.hash ? a.hash < b.hash : a.entry->position() < b.entry->position();
  }
  bool operator()(const Key& a, std::uint64_t b) const { return a.hash < b; }
  bool operator()(std::uint64_t a, const Key& b) const { return a < b.hash; }

  // Returns the entries of `image` that have this text, in the order of their records.
  static IndexKeys<const Entry*> Find(const auto& image, std::string_view text) {
    const auto& keys = image.template tree<TextIndex>();
    const std::uint64_t hash = engine::Checksum64(text);
    IndexKeys<const Entry*> found;
    for (auto key = keys.LowerBound(hash); key != keys.end() && key->hash == hash; ++key) {
      if (TextOf(*key->entry) == text) {
        found.push_back(key->entry);
      }
    }
    return found;
  }

 private:
  static auto TextOf(const Entry& entry) {
    if constexpr (std::is_member_function_pointer_v<decltype(Field)>) {
      return schemas::Text((entry.table().*Field)());
    } else {
      return Field(entry.table());
    }
  }
};

}  // namespace projections
