// FieldChanges counts the stored specs for which a new schema changes the meaning of a field: its
// default is another, or the schema no longer describes it. Thread-compatible; never blocks.

#pragma once

#include <map>

#include "api/spec_schema/budget.h"
#include "api/spec_schema/spec_schema.h"
#include "schemas/mask.h"

namespace api {

struct Shape;

// Whether `after` turns the rules of `before` off, or lacks or rewrites one of them.
bool DropsRules(const SpecSchema& before, const SpecSchema& after);

class FieldChanges {
 public:
  enum class Type {
    kDefaultChanged,  // The spec has the old default, which a file may rely on.
    kDefaultRemoved,  // Likewise, and there is no new one.
    kDefaultMissing,  // The spec lacks a field whose default is new, or which is required.
    kDropped,         // The spec has a property that only the old schema names.
  };
  struct Change {
    std::string old_default = {};  // These two are JSON, shortened for display.
    std::string new_default = {};
    bool is_required = false;
    std::size_t specs = 0;
    std::size_t last_spec = 0;
  };
  // In a path, `*` stands for the items of a list and the members of a map.
  using Changes = std::map<std::pair<std::string, Type>, Change>;

  // Either schema may be null. They must outlive it. With `words`, secret defaults are masked.
  FieldChanges(const SpecSchema* before, const SpecSchema* after,
               schemas::SensitiveWords words = {});

  void Add(const JsonValue& spec);

  // It has at most 100.
  const Changes& changes() const { return changes_; }
  // These specs have further changes, or were too large to look through.
  std::size_t specs_with_more() const { return specs_with_more_; }

 private:
  // The shapes that the two schemas have for one place. Either may be null.
  struct Shapes {
    Shapes Member(std::string_view name) const;

    const Shape* before = nullptr;
    const Shape* after = nullptr;
  };

  void Visit(Shapes shapes, const JsonValue& value);
  void VisitObject(Shapes shapes, const JsonObject& object);
  void VisitMember(Shapes shapes, std::string_view name, const JsonValue& value);
  bool ChangesDefault(Shapes shapes);
  bool IsOldDefault(const Shape& shape, const JsonValue& value);
  bool IsRequired(const Shape& object, std::string_view name);
  // `shape` is one of `shapes`.
  std::string ShownDefault(const Shape* shape, Shapes shapes) const;
  void Count(Type type, Shapes shapes, bool is_required = false);

  const SpecSchema* const before_;
  const SpecSchema* const after_;
  const schemas::SensitiveWords words_;
  Changes changes_;
  std::map<const Shape*, JsonValue> filled_defaults_;
  std::size_t specs_ = 0;
  std::size_t specs_with_more_ = 0;
  // These belong to the spec that is being added.
  std::vector<std::string_view> path_;
  WorkBudget steps_;
  bool has_more_ = false;
};

}  // namespace api
