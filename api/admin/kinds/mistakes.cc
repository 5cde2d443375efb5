#include "api/admin/kinds/mistakes.h"

#include <algorithm>
#include <map>
#include <set>

#include "api/common/quoting.h"
#include "api/spec_schema/rule.h"

namespace api {
namespace {

// The keys are the hashes of the rules' texts. A rule counts once for each place that has it.
std::multimap<std::uint64_t, std::string> MistakesIn(const SpecSchema* schema) {
  std::multimap<std::uint64_t, std::string> mistakes;
  if (schema == nullptr || schema->warnings().empty()) {
    return mistakes;
  }
  for (const Shape& shape : schema->program().shapes->all) {
    for (const auto& rule : shape.rules) {
      if (const std::string why = ReviewRule(*rule, shape).warning; !why.empty()) {
        mistakes.emplace(rule->hash, "the rule `" + rule->name + "` " + why);
      }
    }
  }
  return mistakes;
}

}  // namespace

absl::Status CheckNoNewMistakes(const KindDefinition& wanted,
                                const projections::StoredKinds& stored, const Kinds& of_file) {
  const auto mistakes = MistakesIn(wanted.schema.get());
  if (mistakes.empty()) {
    return absl::OkStatus();
  }
  const auto* entry = stored.Find(wanted.descriptor.kind);
  const std::shared_ptr<const SpecSchema> present =
      entry == nullptr ? of_file.schemas.Find(wanted.descriptor.kind)
                       : KindDefinition::Parse(schemas::Text(entry->table().definition()))
                             .value_or(KindDefinition())
                             .schema;
  const auto known = MistakesIn(present.get());
  std::set<std::uint64_t> seen;
  for (const auto& mistake : mistakes) {
    if (!seen.insert(mistake.first).second ||
        mistakes.count(mistake.first) <= known.count(mistake.first)) {
      continue;
    }
    // The warnings also name the places, but list only so many.
    std::vector<std::string> texts = wanted.schema->warnings();
    std::erase_if(texts, [&](const std::string& text) { return !text.ends_with(mistake.second); });
    return absl::InvalidArgumentError(texts.empty() ? mistake.second : JoinTexts(texts, "; "));
  }
  return absl::OkStatus();
}

}  // namespace api
