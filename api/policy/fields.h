// Describes every field of the policy format. Decoding, merging, the checks of single values, the
// reference and the JSON Schema all follow the table in fields_root.cc and fields_kinds.cc, so a
// new field is one entry there.

#pragma once

#include <cstddef>
#include <limits>
#include <span>
#include <string>
#include <string_view>

namespace api::policy {

inline constexpr char kRootFile[] = "halos.yaml";
inline constexpr char kApiVersion[] = "halos.dev/v1";
inline constexpr char kOldApiVersion[] = "halos.dev/v1alpha1";

struct TextFormat {
  // It must match the whole text, and be valid both in RE2 and in ECMAScript with the flag `u`.
  const char* pattern;
  const char* description;
};

inline constexpr TextFormat kNameFormat = {
    "[a-z0-9][a-z0-9._-]{0,62}",
    "1 to 63 lower-case letters, digits, `.`, `_` or `-`, starting with a letter or digit"};

struct Field {
  enum class Type { kText, kFlag, kInteger, kNumber, kRecord, kTextOrList, kAny };
  enum class Shape { kOne, kList, kMap };
  enum Trait : unsigned {
    kShown = 1,                    // The JSON has the field even if it is empty or missing.
    kKeptEmpty = 2,                // An empty value differs from a missing one.
    kRequired = 4,                 // An empty value is an issue. The field is always shown.
    kAddsUp = 8,                   // A merge unites the lists.
    kShorthand = 16,               // A scalar stands for the record's first member.
    kNamed = 32,                   // The records of the list have unique names.
    kByHarness = 64,               // The keys of the mapping are harnesses.
    kByAlias = 128,                // The keys of the mapping are model aliases.
    kRoute = 256,                  // The record is a model route.
    kKeptBlank = 512,              // A key without a value stays, as null or as an empty list.
    kWarnsIfEmpty = 1024,          // The list gives a warning if it is written without entries.
    kDecides = 2048,               // Losing the field or a part of it can give somebody more.
    kLoginRule = 4096,             // A value without entries lets nobody log in.
    kCheckedElsewhere = 1U << 13,  // CheckFields skips the field and its members.
    // Only the reference and the JSON Schema read the rest.
    kRequiredElsewhere = 1U << 14,  // The load fails without the field.
    kGenerated = 1U << 15,          // Simple mode can supply the required field.
    kOpen = 1U << 16,               // The record may have further keys.
    kForDevices = 1U << 17,         // Halo only carries the field and its members to devices.
    kForGateways = 1U << 18,        // It only carries them to gateways.
    kForOthers = 1U << 19,          // It only carries them to other tools.
  };

  std::string_view name;
  Type type = Type::kText;
  unsigned traits = 0;
  const Field* first_member = nullptr;
  std::size_t member_count = 0;
  Shape shape = Shape::kOne;
  std::string_view choices = {};    // Separated by `, `.
  std::string_view refers_to = {};  // What the text names, such as `ring`.
  const TextFormat* format = nullptr;
  double min = 0;
  double max = std::numeric_limits<double>::infinity();
  std::string_view about = {};     // The reference shows this sentence.
  std::string_view fallback = {};  // The default, as JSON unless the field is text.
  const Field* read_as = nullptr;  // Halo itself reads the carried section by this record.

  std::span<const Field> members() const { return {first_member, member_count}; }
  bool Has(unsigned any_of) const { return (traits & any_of) != 0; }
  const Field* Member(std::string_view member) const;
  std::string MemberNames() const;  // Separated by `, `.
  const Field& AsRead() const { return read_as == nullptr ? *this : *read_as; }
  bool IsAlwaysRequired() const { return Has(kRequired | kRequiredElsewhere) && !Has(kGenerated); }
  // Returns to whom Halo only carries the field, or else `outer`, which is that of its record.
  std::string_view Actor(std::string_view outer) const;
  // Returns the field of a mapping's entry. It refers to `key`.
  Field Entry(std::string_view key) const;
  // Returns what gateways expect of a value within a carried section, or null if that is unknown.
  const Field* Expected() const { return type == Type::kAny ? Member(name) : nullptr; }

  // These return a copy with one member changed.
  template <class T>
  constexpr Field With(T Field::* member, T value) const {
    Field copy = *this;
    copy.*member = value;
    return copy;
  }
  constexpr Field Element() const { return With(&Field::shape, Shape::kOne); }
  constexpr Field List() const { return With(&Field::shape, Shape::kList); }
  constexpr Field Map() const { return With(&Field::shape, Shape::kMap); }
  constexpr Field OneOf(std::string_view words) const { return With(&Field::choices, words); }
  constexpr Field Naming(std::string_view what) const { return With(&Field::refers_to, what); }
  constexpr Field Like(const TextFormat& text) const { return With(&Field::format, &text); }
  constexpr Field UpTo(double limit) const { return With(&Field::max, limit); }
  constexpr Field Signed() const { return With(&Field::min, -max); }
  constexpr Field From(double least) const { return With(&Field::min, least); }
  constexpr Field Default(std::string_view value) const { return With(&Field::fallback, value); }
};

// The record of halos.yaml.
const Field& RootRecord();
// A record with one member for each kind of document.
const Field& KindRecords();

// Whether `word` is among `words`, which are separated by `, `.
bool IsOneOf(std::string_view word, std::string_view words);

}  // namespace api::policy
