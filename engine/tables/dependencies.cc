#include "engine/tables/dependencies.h"

#include <algorithm>
#include <string>
#include <string_view>

#include <absl/strings/str_format.h>

#include "engine/base/build_id.h"
#include "engine/base/checksum.h"
#include "engine/base/guard.h"

namespace engine::inline libhalo {
namespace {

std::string WithStream(StreamId stream, std::string_view key) {
  std::string bytes;
  for (const unsigned shift : {24U, 16U, 8U, 0U}) {
    bytes.push_back(static_cast<char>(Raw(stream) >> shift));
  }
  return bytes.append(key);
}

// An index's facts go on with a zero byte and a row's key, and a look-up names no row. So a fact
// counts only up to such a byte.
std::int32_t HashOfFact(const Place& place, std::string_view fact) {
  return static_cast<std::int32_t>(Checksum64(fact.substr(0, fact.find('\0', place.facts.size()))));
}

// The hash of the whole model is that of the empty key.
std::int32_t HashOfModel(const Place& place) {
  return HashOfFact(place, place.facts);
}

void AddRead(const Place& place, std::string_view fact, bool is_prefix, Dependencies& on) {
  const std::string_view key = fact.substr(place.facts.size());
  if (place.kind == Place::Kind::kStream) {
    (is_prefix && !key.empty() ? on.read_prefixes : on.read_keys)
        .insert(WithStream(place.declared.id(), key));
    return;
  }
  on.model_streams.insert(place.declared.id());
  const bool names_key =
      GUARD("placed.range-reads-all", !is_prefix || key.find('\0') != std::string_view::npos);
  on.read_facts.insert(names_key ? HashOfFact(place, fact) : HashOfModel(place));
}

}  // namespace

// Facts name a read model by its place among all declarations, and another build may compute them
// in another way, whatever the versions say.
std::uint64_t HashOfDeclarations(const Declarations& declared) {
  std::string numbers;
  std::vector<Stream> all;
  for (const Place& place : declared.places()) {
    absl::StrAppendFormat(&numbers, "%d ", Raw(place.declared.id()));
    all.push_back(place.declared);
  }
  if (all.size() == declared.streams().size()) {
    return 0;  // There is no read model.
  }
  const std::uint64_t build = BuildId();
  return HashOfFunctions(numbers + std::to_string(build), all, build);
}

Describe DescribeTables(const Declarations& declared, StreamId lineage) {
  return [&declared, lineage, hash = HashOfDeclarations(declared)](
             const Footprint& footprint, const View& view, Dependencies& on) {
    // A lost history can leave facts behind for numbers that now belong to other writes. The next
    // write begins a branch, so those facts then have another hash.
    on.declarations = hash == 0 ? 0 : Raw(CombineHashes(view.Find(lineage)->digest, hash));
    on.read_keys.insert(WithStream(lineage, ""));
    for (const std::string& fact : footprint.reads()) {
      AddRead(declared.PlaceOf(fact), fact, /*is_prefix=*/false, on);
    }
    for (const std::string& prefix : footprint.prefixes()) {
      AddRead(declared.PlaceOf(prefix), prefix, /*is_prefix=*/true, on);
    }
    for (const std::string& fact : footprint.writes()) {
      if (const Place& place = declared.PlaceOf(fact); place.kind != Place::Kind::kStream) {
        on.changed_facts.insert({HashOfFact(place, fact), HashOfModel(place)});
      }
    }
  };
}

}  // namespace engine::inline libhalo
