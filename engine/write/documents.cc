#include "engine/write/documents.h"

#include <algorithm>

#include <absl/strings/str_format.h>

namespace engine::inline libhalo {
namespace {

bool IsLowerOrDigit(char c) {
  return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9');
}

bool IsOfKind(char c) {
  return IsLowerOrDigit(c) || c == '-';
}

bool IsOfName(char c) {
  return IsOfKind(c) || (c >= 'A' && c <= 'Z') || c == '.' || c == '_' || c == ':' || c == '/';
}

}  // namespace

absl::Status CheckDocumentId(const DocumentId& id) {
  if (id.kind.empty() || id.kind.size() > kMaxDocumentKindBytes ||
      !std::ranges::all_of(id.kind, IsOfKind)) {
    return absl::InvalidArgumentError(
        absl::StrFormat("\"%s\" is not a valid document kind", id.kind));
  }
  if (id.name.empty() || id.name.size() > kMaxDocumentNameBytes ||
      !std::ranges::all_of(id.name, IsOfName)) {
    return absl::InvalidArgumentError(
        absl::StrFormat("\"%s\" is not a valid document name", id.name));
  }
  return absl::OkStatus();
}

std::string DocumentKey(const DocumentId& id) {
  return id.kind + "/" + id.name;
}

absl::Status VersionConflictError(const DocumentId& id, Position expected, Position found) {
  return absl::AbortedError(absl::StrFormat("document %s is at version %d, not %d", DocumentKey(id),
                                            Raw(found), Raw(expected)));
}

}  // namespace engine::inline libhalo
