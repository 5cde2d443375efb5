// Provisioning: what the SCIM directory means for people and their devices
// (docs/control-plane/people.md).

#pragma once

#include <optional>
#include <string>
#include <vector>

#include "engine/write/command.h"
#include "engine/write/documents.h"

namespace api {

inline constexpr char kNotProvisioned[] = "user is deactivated or not provisioned";
inline constexpr char kScimIsOff[] = "SCIM provisioning is not enabled on this server";

// The store has this document while the directory is authoritative.
engine::DocumentId AuthoritativeDocumentId();
// Fails if the stream is damaged.
absl::StatusOr<bool> IsStoredAsAuthoritative(const engine::View& view);

// Thread-safe; never blocks.
struct Provisioning {
  bool is_enabled = false;                    // This replica takes the provider's changes.
  std::optional<bool> is_authoritative = {};  // Without a value, the store decides.
  bool is_ignored = false;  // The operator has switched SCIM off in so many words.

  // Says whether there is a directory to obey. A stored one counts on every replica.
  bool HasDirectory(const engine::View& view) const;
  // Says whether the directory also decides who gets in, and with which groups.
  absl::StatusOr<bool> IsAuthoritative(const engine::View& view) const;
  // Replaces `groups` with those of an authoritative directory. Any other directory only drops the
  // groups that the provider has taken from the user. Fails if the stream is damaged.
  absl::Status CorrectGroups(const engine::View& view, std::string_view user,
                             std::vector<std::string>& groups) const;

  // Says whether the directory lets the user in, and corrects `groups` unless that is null. The id
  // need not be canonical. Fails if the stream is damaged.
  // Nobody is let in while being erased, with or without a directory.
  absl::StatusOr<bool> Admits(const engine::View& view, std::string_view user,
                              std::vector<std::string>* groups = nullptr) const;
  // Does the same for a change, and notes what it has read.
  absl::StatusOr<bool> Admits(const engine::DecideContext& context, std::string_view user,
                              std::vector<std::string>* groups = nullptr) const;
};

}  // namespace api
