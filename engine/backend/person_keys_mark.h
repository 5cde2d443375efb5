// A key-value row marks each stream that is a table of PersonKeys (engine/person_keys.h). A tool
// lacks the program's declarations, and knows by this mark whose payloads it must not show.

#pragma once

#include <set>
#include <string>

#include "engine/backend/key_value.h"
#include "engine/base/status_macros.h"
#include "engine/record.h"

namespace engine::inline libhalo {

// Returns the row's key. Its value is empty, and it never expires.
inline std::string PersonKeysMarkOf(StreamId stream) {
  return "person-keys/" + std::to_string(Raw(stream));
}

// These two block, and fail as the calls of KeyValue do. The first writes only a missing mark.
inline absl::Status MarkPersonKeys(KeyValue& rows, StreamId stream, Deadline deadline) {
  ASSIGN_OR_RETURN(const std::optional<Entry> mark, rows.Get(PersonKeysMarkOf(stream), deadline));
  return mark ? absl::OkStatus() : rows.Put(PersonKeysMarkOf(stream), "", std::nullopt, deadline);
}

inline absl::StatusOr<std::set<StreamId>> FindPersonKeys(KeyValue& rows, const Catalogue& catalogue,
                                                         Deadline deadline) {
  std::set<StreamId> marked;
  for (const StreamSpec& spec : catalogue) {
    ASSIGN_OR_RETURN(const std::optional<Entry> mark,
                     rows.Get(PersonKeysMarkOf(spec.id), deadline));
    if (mark) {
      marked.insert(spec.id);
    }
  }
  return marked;
}

}  // namespace engine::inline libhalo
