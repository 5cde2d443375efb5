// ErasureSubject recognises the ids of the people who are being erased. Immutable; never blocks.
//
// The store keeps only hashes of the ids, so a replica that resumes an erasure hashes each text
// that could be one. With the ids themselves the answers are the same, and come faster.

#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace api {

class ErasureSubject {
 public:
  static ErasureSubject OfIds(const std::set<std::string>& canonical_ids);
  // The keys are those of projections::ErasedKey.
  static ErasureSubject OfKeys(const std::vector<std::string>& keys);

  // `id` need not be canonical.
  bool Is(std::string_view id) const;
  // Says whether a record or a JSON text has an id as a whole text, or an address as a word.
  bool IsMentionedIn(std::string_view bytes) const;

  const std::set<std::string>& keys() const { return keys_; }
  // It is empty if only the hashes are known.
  const std::set<std::string>& ids() const { return ids_; }

 private:
  bool MayBeIn(std::string_view bytes) const;
  bool IsWholeText(std::string_view text) const;
  bool HasAddress(std::string_view text) const;

  std::set<std::string> keys_;
  std::set<std::string> ids_;
  std::vector<std::string> stems_;  // Every spelling of an id has one of these, in some case.
};

}  // namespace api
