#include "api/policy/faults.h"

#include <algorithm>
#include <array>

#include <absl/strings/str_format.h>

#include "api/policy/decode.h"
#include "api/policy/messages.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/text.h"

namespace api::policy {
namespace {

constexpr char kWordsForOn[] = "on, true, yes, y";
constexpr char kWordsForOff[] = "off, false, no, n";

// Whether a field with Field::kKeptBlank is written without a value.
bool IsLeftBlank(const JsonValue& record, std::string_view name) {
  const JsonValue* value = MapAt(record, "").if_contains(name);
  return value != nullptr && value->is_null();
}

bool IsEmptiedList(const JsonValue& record, std::string_view name) {
  return MapAt(record, "").contains(name) &&
         std::ranges::all_of(NamesAt(record, name),
                             [](const std::string& entry) { return engine::Trim(entry).empty(); });
}

bool HasFaultyPercent(const JsonValue& rule) {
  const double percent = NumberAt(rule, "percent");
  return IsLeftBlank(rule, "percent") || percent < 0 || percent > 100;
}

// Returns which way is better for one of Halo's own metrics, and an empty text for any other.
std::string_view KnownDirectionOf(std::string_view metric) {
  if (IsOneOf(metric, "halo.edit.accept_rate, halo.eval.judge.score, halo.eval.agent.fidelity")) {
    return "increase";
  }
  return IsOneOf(metric,
                 "halo.api.error_rate, halo.tool.error_rate, halo.latency.p50_ms, "
                 "halo.latency.p95_ms, halo.cost.usd_per_session, halo.tokens.per_session, "
                 "halo.eval.agent.invalid_call_rate")
             ? "decrease"
             : "";
}

std::string FoldedTextAt(const JsonValue& record, std::string_view name) {
  return engine::LowerCase(engine::Trim(TextAt(record, name)));
}

// Whether all words and numbers within `value` are among the field table's choices and ranges.
bool FollowsFieldTable(const Field& field, const JsonValue& value) {
  if (value.is_string()) {
    return field.choices.empty() || ViewOf(value).empty() || IsOneOf(ViewOf(value), field.choices);
  }
  const double number = NumberAt(value, "");
  const auto element_follows = [&field](const JsonValue& element) {
    return FollowsFieldTable(field, element);
  };
  const auto member_follows = [&value](const Field& member) {
    return FollowsFieldTable(member, ValueAt(value, member.name));
  };
  return number >= field.min && number <= field.max &&
         std::ranges::all_of(ListAt(value, ""), element_follows) &&
         std::ranges::all_of(field.members(), member_follows);
}

// Rewrites one document. A `path` names the record that is passed beside it.
class FaultCloser {
 public:
  FaultCloser(Document& document, const NameSet& rings, Findings& findings)
      : document_(document), rings_(rings), findings_(findings) {}

  void Run(std::string_view kind) {
    if (kind == "Toggle") {
      ForEach("rules", &FaultCloser::CloseToggleRule);
    } else if (kind == "Gateway") {
      ForEach("budgets", &FaultCloser::CloseBudget);
    } else if (kind == "Rollout") {
      ForEach("steps", &FaultCloser::CloseStep);
    } else if (kind == "Ring") {
      CloseRing(document_.json);
    } else if (kind == "Experiment") {
      CloseExperiment(document_.json);
    }
  }

 private:
  void ForEach(const char* list, void (FaultCloser::*close)(JsonValue&, const std::string&)) {
    for (std::size_t i = 0; i < ListAt(document_.json, list).size(); ++i) {
      (this->*close)(document_.json.at(list).at(i), ElementPath(list, i));
    }
  }

  void Error(std::string_view path, std::string_view name, std::string_view fault,
             std::string_view result) {
    findings_.Error(document_, MemberPath(path, name), absl::StrFormat("%s; %s", fault, result));
  }

  // Makes the word one of `choices` and returns whether it was, apart from its case.
  bool Choose(JsonValue& record, std::string_view path, const char* name, const char* choices,
              const char* strictest, std::string_view result) {
    const std::string written = TextAt(record, name);
    const std::string folded = FoldedTextAt(record, name);
    const bool is_known = IsOneOf(folded, choices);
    if (!GUARD("policy.known_word", is_known && written == folded)) {
      Error(path, name, absl::StrFormat("%s is not one of %s", Quoted(written), choices),
            is_known ? "it counts as " + folded : std::string(result));
      record.get_object()[name] = is_known ? folded : strictest;
    }
    return is_known;
  }

  // An unknown ring in a restriction may be any ring misspelled.
  void CoverAllIfRingIsUnknown(JsonValue& record, const std::string& path,
                               std::string_view result) {
    std::size_t index = 0;
    for (const std::string& ring : NamesAt(record, "rings")) {
      const std::string entry = ElementPath("rings", index++);
      if (!GUARD("policy.known_ring", rings_.contains(ring))) {
        Error(path, entry, "unknown ring " + Quoted(ring), result);
        record.get_object().stable_erase("rings");
      }
    }
  }

  // Returns whether the rule turns its toggle on.
  bool CloseEffect(JsonValue& rule, const std::string& path) {
    if (!rule.get_object().contains("effect")) {
      return true;
    }
    const std::string effect = FoldedTextAt(rule, "effect");
    const bool is_on = IsOneOf(effect, kWordsForOn);
    if (!is_on && !IsOneOf(effect, kWordsForOff)) {
      Error(path, "effect", Quoted(TextAt(rule, "effect")) + " is not one of on, off",
            "it counts as off");
    }
    rule.at("effect") = GUARD("toggle.effect", is_on) ? "on" : "off";
    return is_on;
  }

  // Without its only condition, a rule matches everybody. Without its effect, a ban turns on.
  void CloseCommentedOut(JsonValue& rule, const std::string& path) {
    constexpr std::array kConditions = {"rings", "groups", "users", "percent"};
    JsonObject& fields = rule.get_object();
    const auto is_comment = [&](const char* name) {
      return GUARD_AGAINST("toggle.commented-out",
                           document_.commented_out.contains(MemberPath(path, name)));
    };
    if (is_comment("effect")) {
      Error(path, "effect", "the field is commented out, so restore the line or delete it",
            "it counts as off");
      fields["effect"] = "off";
    }
    const auto* const lost = std::ranges::find_if(kConditions, is_comment);
    if (lost == kConditions.end() ||
        std::ranges::any_of(kConditions, [&](const char* name) { return fields.contains(name); })) {
      return;
    }
    const bool turns_on = CloseEffect(rule, path);
    Error(path, *lost,
          "the rule's only condition is commented out, so restore the line or delete it",
          turns_on ? kNobody : "the rule turns the toggle off for everybody");
    if (turns_on) {
      fields["percent"] = 0;
    }
  }

  void CloseToggleRule(JsonValue& rule, const std::string& path) {
    CloseCommentedOut(rule, path);
    const bool turns_on = CloseEffect(rule, path);
    if (GUARD_AGAINST("toggle.percent", HasFaultyPercent(rule))) {
      Error(path, "percent", "percent must be 0 to 100", turns_on ? kNobody : "it counts as 100");
      rule.at("percent") = turns_on ? 0 : 100;
    }
    for (const std::string list : {"rings", "groups", "users"}) {
      const bool is_empty = GUARD_AGAINST("toggle.emptied", IsEmptiedList(rule, list));
      // A list of blank names is a condition that nobody meets.
      if (is_empty && GUARD("toggle.emptied-ban", turns_on || !NamesAt(rule, list).empty())) {
        Error(path, list, list + " is empty", kNobody);
        // Other readers take an empty list for no condition, and 0 percent for nobody.
        rule.get_object()["percent"] = 0;
      } else if (is_empty) {
        Error(path, list, list + " is empty",
              "the rule turns the toggle off for all who meet its other conditions");
        rule.get_object().stable_erase(list);
      }
    }
    if (!turns_on) {
      CoverAllIfRingIsUnknown(rule, path, "the rule applies in every ring");
    }
  }

  void CloseRing(JsonValue& ring) {
    for (const char* gate : {"posture", "versionGate"}) {
      if (IsOneOf(FoldedTextAt(ring, gate), kWordsForOff)) {
        ring.at(gate) = "off";
      } else if (!TextAt(ring, gate).empty()) {
        Choose(ring, "", gate, "off, warn, enforce", "enforce", "it counts as enforce");
      }
    }
  }

  // Returns whether the weights are as meant. A lost weight gives its users to the other variants.
  bool CloseWeights(JsonValue& experiment) {
    bool are_sound = true;
    std::size_t index = 0;
    for (JsonValue& variant : experiment.at("variants").get_array()) {
      const std::string path = ElementPath("variants", index++);
      const bool is_live_control =
          FlagAt(variant, "control") && TextAt(experiment, "type") != "shadow";
      if (IsLeftBlank(variant, "weight") ||
          (is_live_control && !document_.lines.contains(path + ".weight"))) {
        findings_.Error(document_, path + ".weight", "the variant needs a weight");
        variant.at("weight") = 0;
        are_sound = false;
      }
      are_sound = are_sound && !(is_live_control && NumberAt(variant, "weight") < 0);
    }
    return are_sound;
  }

  // Returns whether the field was written without a value.
  bool DropBlank(JsonValue& record, std::string_view path, const std::string& name) {
    const bool is_blank = IsLeftBlank(record, name);
    if (is_blank) {
      findings_.Error(document_, MemberPath(path, name), name + " needs a value");
      record.get_object().stable_erase(name);
    }
    return is_blank;
  }

  // Returns whether it is known which way is better. A guess could turn a verdict around.
  bool CloseDirection(JsonValue& goal, const std::string& path) {
    const std::string metric = TextAt(goal, "metric");
    if (metric.empty() || !TextAt(goal, "direction").empty()) {
      return true;
    }
    const std::string_view known = KnownDirectionOf(metric);
    goal.at("direction") = known;
    if (known.empty()) {
      Error(path, "direction", "Halo does not know which way is better for " + Quoted(metric),
            "write `direction: increase` or `direction: decrease`");
    }
    return !known.empty();
  }

  bool CloseGuardrails(JsonValue& owner, const std::string& path) {
    bool are_sound = true;
    for (std::size_t i = 0; i < ListAt(owner, "guardrails").size(); ++i) {
      are_sound &=
          CloseDirection(owner.at("guardrails").at(i), ElementPath(path + ".guardrails", i));
    }
    return are_sound;
  }

  void CloseExperiment(JsonValue& experiment) {
    bool is_sound = CloseWeights(experiment);
    is_sound &= CloseDirection(experiment.at("metrics").at("primary"), "metrics.primary");
    is_sound &= CloseGuardrails(experiment.at("metrics"), "metrics");
    is_sound &= !DropBlank(experiment, "", "type");
    for (const char* limit : {"minSamples", "maxDays", "maxSpendUSD"}) {
      is_sound &= !DropBlank(experiment.at("stopping"), "stopping", limit);
    }
    const Field& record = *KindRecords().Member("Experiment");
    for (const char* name : {"type", "axis", "sampleRate", "turns", "metrics", "stopping"}) {
      is_sound = is_sound && FollowsFieldTable(*record.Member(name), ValueAt(experiment, name));
    }
    if (TextAt(experiment, "status") == "running" && !GUARD("experiment.sound", is_sound)) {
      Error("", "status", "the experiment has a faulty value", "it counts as paused");
      experiment.at("status") = "paused";
    }
  }

  void CloseStep(JsonValue& step, const std::string& path) {
    CloseGuardrails(step.at("gates"), path + ".gates");
    if (GUARD_AGAINST("rollout.blank-approval", IsLeftBlank(step.at("gates"), "approval"))) {
      Error(path, "gates.approval", "approval must be true or false", "it counts as true");
      step.at("gates").at("approval") = true;
    }
  }

  // Returns false if it is unknown whose spending the budget counts, or over which time.
  bool CloseCounters(JsonValue& budget, const std::string& path) {
    JsonObject& fields = budget.get_object();
    bool is_known =
        Choose(budget, path, "scope", "user, group, ring, org", "org", kNoSpendingAtAll);
    if (TextAt(budget, "scope") == "group" &&
        (!fields.contains("groups") || IsEmptiedList(budget, "groups"))) {
      Error(path, "groups", "the scope `group` needs groups", kNoSpendingAtAll);
      fields["scope"] = "org";
      fields.stable_erase("groups");
      is_known = false;
    }
    if (!Choose(budget, path, "window", "day, week, month, rolling", "month", kNoSpending)) {
      is_known = false;
    }
    const auto period = ParseBake(TextAt(budget, "period")).value_or(engine::Duration::zero());
    if (TextAt(budget, "window") == "rolling" &&
        (period < std::chrono::hours(1) || period > std::chrono::hours(2160))) {
      Error(path, "period", "a rolling window needs a period of 1h to 2160h", kNoSpending);
      fields["period"] = "2160h";
      is_known = false;
    }
    // Counters belong to the name, and the store takes names of up to 512 bytes.
    const std::string name = TextAt(budget, "name");
    if (name.empty() || name.size() > 512 ||
        !GUARD("budgets.unique-name", budget_names_.insert(name).second)) {
      Error(path, "name", "the name " + Quoted(name) + " is a duplicate or unusable", kNoSpending);
      fields["name"] = absl::StrFormat("faulty-%d", ++renamed_budgets_);
      budget_names_.insert(TextAt(budget, "name"));
      is_known = false;
    }
    return is_known;
  }

  void CloseLimits(JsonValue& budget, const std::string& path) {
    JsonObject& fields = budget.get_object();
    if (!fields.contains("limitUSD") && !fields.contains("limitTokens")) {
      Error(path, "", "a budget needs limitUSD or limitTokens", kNoSpending);
      fields["limitUSD"] = 0;
      return;
    }
    for (const std::string limit : {"limitUSD", "limitTokens"}) {
      if (IsLeftBlank(budget, limit) || NumberAt(budget, limit) < 0) {
        Error(path, limit, limit + " must be 0 or more", kNoSpending);
        fields[limit] = 0;
      } else if (fields.contains(limit) && NumberAt(budget, limit) == 0) {
        findings_.Warn(document_, MemberPath(path, limit),
                       "a limit of 0 is used up from the start; leave the field out for no limit");
      }
    }
  }

  void CloseBudget(JsonValue& budget, const std::string& path) {
    constexpr char kEverybody[] = "the budget applies without this filter";
    CloseLimits(budget, path);
    if (const bool is_known = CloseCounters(budget, path); !GUARD("budgets.faulty", is_known)) {
      budget.get_object()["limitUSD"] = 0;
    }
    if (TextAt(budget, "action").empty()) {
      Error(path, "action", "write `action: warn`, which is Halos' default, or `action: enforce`",
            "it counts as enforce");
      budget.get_object()["action"] = "enforce";
      document_.filled_in.insert(MemberPath(path, "action"));
    } else {
      Choose(budget, path, "action", "warn, enforce", "enforce", "it counts as enforce");
    }
    for (const std::string list : {"groups", "rings"}) {
      if (IsEmptiedList(budget, list)) {
        Error(path, list, list + " is empty", kEverybody);
        budget.get_object().stable_erase(list);
      }
    }
    CoverAllIfRingIsUnknown(budget, path, kEverybody);
  }

  static constexpr char kNobody[] = "the rule matches nobody";
  static constexpr char kNoSpending[] = "the budget has a limit of 0";
  static constexpr char kNoSpendingAtAll[] =
      "the budget has a limit of 0, for the whole organisation";

  Document& document_;
  const NameSet& rings_;
  Findings& findings_;
  NameSet budget_names_;
  int renamed_budgets_ = 0;
};

}  // namespace

absl::Status CloseFaults(std::vector<Document>& documents, Findings& findings) {
  NameSet rings;
  for (const Document& document : documents) {
    if (TextAt(document.json, "kind") == "Ring") {
      rings.insert(document.name);
    }
  }
  for (Document& document : documents) {
    const std::string kind = TextAt(document.json, "kind");
    const JsonValue written = document.json;
    FaultCloser(document, rings, findings).Run(kind);
    if (document.json != written) {
      // Decoding puts the fields back into the order on which the digest depends.
      ASSIGN_OR_RETURN(Document ordered,
                       DecodeJson(document.file, *KindRecords().Member(kind), document.json));
      document.json = std::move(ordered.json);
    }
  }
  return absl::OkStatus();
}

}  // namespace api::policy
