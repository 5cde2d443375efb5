// Events can never be removed, so seal the personal fields in them under a key for each person.
// An erasure destroys that key. docs/library/removing-data.md is the manual.

#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "engine/reader.h"

namespace engine::inline libhalo {

// A table with one key of AES-256-GCM for each person. Give it to Store::Open like any other. A
// person is named by an id that says nothing about them, because that id is not erased.
class PersonKeys : public StateTable<std::string> {
 public:
  PersonKeys(std::uint32_t number, std::string name);

  // Returns the sealed bytes, which are 37 more than the text's. If the person has no key, it makes
  // one, which commits with the write or the import whose function has got `state`, even if that
  // returns no changes. With any other reader, it then fails with kFailedPrecondition.
  absl::StatusOr<std::string> Seal(const Reader& state, const std::string& person,
                                   std::string_view text) const;
  // This one also adds a key that it makes to `changes`. The function need not return that change.
  absl::StatusOr<std::string> Seal(const Reader& state, const std::string& person,
                                   std::string_view text, Changes& changes) const;

  // Returns the text, or nothing if the person has been erased since it was sealed. Fails with
  // kInvalidArgument for bytes that Seal did not make.
  absl::StatusOr<std::optional<std::string>> Open(const Reader& state, const std::string& person,
                                                  std::string_view sealed) const;

  // Returns the change that erases a person, so that a decision can guard and announce it. The
  // store purges the key within seconds. Store::Erase (engine/store.h) also waits for that. If all
  // processes end first, the next start purges it. Any other removal from this table counts as
  // an erasure too.
  Change Erase(std::string person) const { return Remove(std::move(person)); }

 private:
  const std::string* FindKey(const Reader& state, const std::string& person) const;
};

}  // namespace engine::inline libhalo
