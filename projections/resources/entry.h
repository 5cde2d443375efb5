// ResourceEntry: one resource as a projection keeps it: its verified bytes and a few fields that
// are looked at all the time.
//
// Nothing is unpacked: every accessor reads from the bytes of the record.

#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <new>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "engine/backend/journal.h"
#include "engine/base/payload.h"
#include "projections/keyed/entry.h"
#include "projections/keyed/slots.h"
#include "projections/search/spec_outline.h"
#include "schemas/codec.h"
#include "schemas/resource_generated.h"

namespace projections {

// Immutable, so thread-safe; never blocks. Texts live as long as the entry, the entry as long as
// the image it was found in.
class ResourceEntry : public KeyedEntry<schemas::Resource> {
 public:
  // `table` is in `record`. `kind` outlives the entry; entries of one kind share it. `paths` get
  // those of the spec. An unchanged spec takes the outline of `old`, which has the same `paths`.
  static std::shared_ptr<const ResourceEntry> Make(
      const engine::Record& record, const schemas::Resource& table, const std::string& kind,
      search::SpecPaths& paths, const ResourceEntry* old = nullptr, Slot slot = 0);
  static void operator delete(void* entry) { ::operator delete(entry); }

  Slot slot() const { return slot_; }
  std::string_view id() const { return id_; }
  std::string_view kind() const { return *kind_; }
  const std::string& kind_text() const { return *kind_; }  // One object for all of the kind.
  std::string_view name() const { return schemas::Text(table().name()); }
  std::string_view owner_id() const { return {owner_id_, owner_id_size_}; }  // Empty: a root.
  std::int64_t created_micros() const { return created_micros_; }
  bool is_root() const { return owner_id_size_ == 0; }
  // DELETE was asked for; it goes when nothing is left to wait for.
  bool is_deleting() const { return table().deletion() != nullptr; }
  // It is active, and its DELETE waits for a delay.
  bool is_scheduled() const { return table().scheduled_deletion() != nullptr; }

  // Whether it is some tenant's: it was created while tenants were told apart.
  bool has_tenancy() const { return table().tenancy() != nullptr && table().tenancy()->size() > 0; }

  // What its spec has.
  const search::SpecOutline& spec_outline() const { return spec_outline_; }

 private:
  // Bytes behind an entry that belong to it.
  struct Behind {
    std::size_t size;
  };
  static void* operator new(std::size_t size, Behind behind) {
    return ::operator new(size + behind.size);
  }
  static void operator delete(void* entry, Behind) { ::operator delete(entry); }

  ResourceEntry(const engine::Record& record, const schemas::Resource& table,
                const std::string& kind, Slot slot, std::span<const search::OutlinedMember> outline,
                bool is_complete)
      : KeyedEntry(record, table),
        created_micros_(table.created_time()),
        kind_(&kind),
        id_(schemas::Text(table.id())),
        owner_id_(table.owner() == nullptr ? nullptr : schemas::Text(table.owner()->id()).data()),
        owner_id_size_(table.owner() == nullptr ? 0 : schemas::Text(table.owner()->id()).size()),
        slot_(slot),
        spec_outline_(outline, is_complete) {}

  std::int64_t created_micros_;
  const std::string* kind_;
  std::string_view id_;
  const char* owner_id_;
  std::uint32_t owner_id_size_;
  Slot slot_;
  search::SpecOutline spec_outline_;  // The last one: it goes on behind the entry.
};

// The value of the label; empty when the resource has none of that key.
std::optional<std::string_view> LabelOf(const ResourceEntry& entry, std::string_view key);

}  // namespace projections
