// Names a stream for logs and messages. Thread-safe; never blocks.

#pragma once

#include <algorithm>
#include <string>

#include "engine/backend/journal.h"

namespace engine::inline libhalo {

// Returns the stream's name, or its number if the catalogue lacks it.
inline std::string NameInCatalogue(const Catalogue& catalogue, StreamId stream) {
  const auto spec = std::ranges::find(catalogue, stream, &StreamSpec::id);
  return spec == catalogue.end() ? std::to_string(Raw(stream)) : spec->name;
}

}  // namespace engine::inline libhalo
