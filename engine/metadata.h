// Metadata says who made a write, and why. docs/library/past.md is its manual.
//
// A program that does not declare Store::MetadataLog() sees none, and its jobs pass none on.
// Reading it takes a few more queries for a subscriber's page, and up to a few for each record of a
// history.

#pragma once

#include <initializer_list>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

namespace engine::inline libhalo {

// A few names with their values. It is cheap to copy. A write takes up to 16 names, which are
// [a-z0-9._-]{1,64}. A value is UTF-8 without control characters, and has up to 512 bytes.
class Metadata {
 public:
  using Values = std::map<std::string, std::string, std::less<>>;

  Metadata() = default;
  Metadata(std::initializer_list<Values::value_type> values) : Metadata(Values(values)) {}
  explicit Metadata(Values values) : values_(std::make_shared<const Values>(std::move(values))) {}

  // Returns an empty text for a missing name.
  std::string_view Get(std::string_view name) const {
    const auto found = all().find(name);
    return found == all().end() ? std::string_view() : found->second;
  }
  // Adds a name, or replaces its value. Copies keep what they had. What Get and all have returned
  // is no longer valid.
  void Set(std::string_view name, std::string_view value) {
    Values values = all();
    values[std::string(name)] = value;
    *this = Metadata(std::move(values));
  }
  const Values& all() const {
    static const auto* const none = new Values();
    return values_ == nullptr ? *none : *values_;
  }

 private:
  std::shared_ptr<const Values> values_;
};

}  // namespace engine::inline libhalo
