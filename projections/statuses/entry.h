// StatusEntry and ReportEntry: the conditions of a resource, and one adapter's report about it, as
// a projection keeps them: the verified bytes of their records, with the times of any renewal.
//
// Nothing is unpacked: every accessor reads from those bytes. Entries are immutable, so
// thread-safe. Texts live as long as their entry, and that as long as the image it was found in.

#pragma once

#include <string>
#include <string_view>

#include "projections/keyed/entry.h"
#include "projections/statuses/keys.h"
#include "schemas/codec.h"
#include "schemas/renewal.h"
#include "schemas/status_generated.h"

namespace projections {

// All conditions of one resource.
class StatusEntry : public KeyedEntry<schemas::ResourceStatus> {
 public:
  StatusEntry(const engine::Record& record, const schemas::ResourceStatus& table)
      : KeyedEntry(record, table), resource_id_(schemas::Text(table.resource_id())) {}

  std::string_view resource_id() const { return resource_id_; }
  std::string_view id() const { return resource_id_; }  // For IdOrder.

  // Null when the resource has no condition of that type.
  const schemas::ResourceCondition* FindCondition(std::string_view type) const {
    for (const schemas::ResourceCondition* condition : *table().conditions()) {
      if (schemas::Text(condition->type()) == type) {
        return condition;
      }
    }
    return nullptr;
  }

 private:
  std::string_view resource_id_;
};

// The newest report of one adapter about one resource.
class ReportEntry : public KeyedEntry<schemas::AdapterReport> {
 public:
  using KeyedEntry::KeyedEntry;

  std::string_view resource_id() const { return schemas::Text(table().resource_id()); }
  std::string_view adapter() const { return schemas::Text(table().adapter()); }
};

// The newest renewal of one key. Nearly every resource has one, so it keeps no envelope.
class RenewalEntry {
 public:
  // REQUIRES: the table's bytes can be unpacked.
  RenewalEntry(const engine::Record& record, const schemas::StatusRenewal& table)
      : position_(record.position), key_size_(record.key.size()) {
    bytes_.reserve(key_size_ + table.packed()->size());
    bytes_.append(record.key).append(schemas::PackedIn(table));
  }

  engine::Position position() const { return position_; }
  std::string_view key() const { return std::string_view(bytes_).substr(0, key_size_); }
  std::string_view resource_id() const { return StatusKey(key()).resource_id; }
  std::string_view adapter() const { return StatusKey(key()).adapter; }
  std::string_view packed() const { return std::string_view(bytes_).substr(key_size_); }
  schemas::Renewal Unpack() const { return schemas::UnpackRenewal(packed()).value(); }
  // The renewed entries carry its times, so a state has one digest however it is stored.
  std::uint64_t digest() const { return 0; }

 private:
  std::string bytes_;
  engine::Position position_;
  std::size_t key_size_;
};

}  // namespace projections
