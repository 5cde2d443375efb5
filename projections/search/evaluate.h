// Whether a resource is what a search looks for.
//
// As in SQL, a comparison with what a resource does not have is neither true nor false, and stays
// so under `not`: `not (deleted_by = 'x')` finds no active resource.
//
// A number and a string with a dot have no order: "4.9" is below 4.16 as a version, and above it as
// a decimal. If the answer depends on such a comparison, it is kAmbiguous.
//
// Pure functions; thread-safe, never block.

#pragma once

#include <algorithm>
#include <string>
#include <string_view>

#include "projections/resources/entry.h"
#include "projections/search/json_scan.h"
#include "projections/search/tree.h"
#include "projections/statuses/image.h"

namespace projections::search {

// In this order `and` is the least of its parts, `or` the greatest.
enum class Truth { kFalse, kUnknown, kAmbiguous, kTrue };

inline Truth TruthOf(bool is_true) {
  return is_true ? Truth::kTrue : Truth::kFalse;
}

// What a node says, and all below it. `judge` says it of one that is a test; any type will do that
// has `kind` and `children`. A `not` is carried down to the tests by De Morgan's laws, so that an
// unknown part hides an ambiguous one only where that cannot change the answer.
template <typename AnyNode, typename Judge>
Truth TruthOfTree(const AnyNode& node, const Judge& judge, bool is_negated = false) {
  switch (node.kind) {
    case NodeKind::kTest: {
      const Truth truth = judge(node);
      const bool is_certain = truth == Truth::kTrue || truth == Truth::kFalse;
      return is_negated && is_certain ? TruthOf(truth == Truth::kFalse) : truth;
    }
    case NodeKind::kNot:
      return TruthOfTree(node.children.front(), judge, !is_negated);
    case NodeKind::kAnd:
    case NodeKind::kOr:
      break;
  }
  const bool is_and = (node.kind == NodeKind::kAnd) != is_negated;
  const Truth decides = TruthOf(!is_and);
  Truth all = TruthOf(is_and);
  for (const AnyNode& child : node.children) {
    const Truth truth = TruthOfTree(child, judge, is_negated);
    if (truth == decides) {
      return truth;
    }
    all = is_and ? std::min(all, truth) : std::max(all, truth);
  }
  return all;
}

// Whether the test compares numbers. Else it compares texts.
bool IsOfNumbers(const Test& test);

// `statuses` has the conditions; null: there are none.
Truth TruthOfTest(const Test& test, const ResourceEntry& entry, const StatusesImage* statuses);
// The same of a member of a spec. REQUIRES: the test is of one.
Truth TruthOfMember(const Test& test, const JsonSlice& member);

// Judges a whole search for a state that is in no image. `conditions` may be null. Lists use
// projections/search/matcher.h, which is faster and says the same.
Truth TruthOfSearchWith(const Node& node, const ResourceEntry& entry,
                        const StatusEntry* conditions);

// Tells a user why a search is kAmbiguous for the resource `id`, and what to do.
std::string ExplainAmbiguity(std::string_view id);

}  // namespace projections::search
