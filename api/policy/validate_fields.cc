// Checks what the field table states: required values, choices, ranges, formats and references.

#include <cmath>

#include <absl/strings/str_format.h>
#include <re2/re2.h>

#include "api/policy/fields.h"
#include "api/policy/harnesses.h"
#include "api/policy/messages.h"
#include "api/policy/validate.h"
#include "engine/base/text.h"

namespace api::policy {
namespace {

// Returns the names that a field may refer to, by Field::refers_to.
std::map<std::string, NameSet, std::less<>> DefinedNames(const Policy& policy) {
  std::map<std::string, NameSet, std::less<>> names;
  for (const Document* document : DocumentsOf(policy)) {
    names[engine::LowerCase(TextAt(document->json, "kind"))].insert(document->name);
  }
  for (const Harness& harness : Harnesses()) {
    names["harness"].emplace(harness.name);
  }
  for (const auto& [what, path] : {std::pair("issuer", "workloads.issuers"),
                                   {"remote agent", "agents.remote"},
                                   {"artifact", "supplyChain.artifacts"}}) {
    for (const JsonValue& entry : ListAt(policy.root.json, path)) {
      names[what].insert(TextAt(entry, "name"));
    }
  }
  if (policy.gateway) {
    for (const auto& [what, path] :
         {std::pair("model alias", "models"), {"upstream", "upstreams"}}) {
      for (const auto& entry : MapAt(policy.gateway->json, path)) {
        names[what].insert(entry.key());
      }
    }
  }
  return names;
}

class FieldChecker {
 public:
  FieldChecker(const Policy& policy, Findings& findings)
      : policy_(policy), findings_(findings), names_(DefinedNames(policy)) {}

  void Check(const Field& record, const Document& document) {
    document_ = &document;
    Value(record, document.json, "");
  }

 private:
  void Error(std::string_view path, std::string_view message) {
    findings_.Error(*document_, path, message);
  }

  void Value(const Field& field, const JsonValue& value, const std::string& path) {
    if (value.is_null() || field.type == Field::Type::kAny || field.Has(Field::kCheckedElsewhere)) {
      return;
    }
    const bool is_blank = value.is_string() && engine::Trim(ViewOf(value)).empty();
    if (field.Has(Field::kRequired) && (is_blank || IsEmptyValue(value))) {
      Error(path, absl::StrFormat("%s is required and must not be empty", field.name));
    } else if (field.Has(Field::kLoginRule) && value.is_structured() && IsEmptyValue(value)) {
      findings_.Warn(*document_, path, "the value is empty, so nobody can log in");
    } else if (field.Has(Field::kWarnsIfEmpty) && value.is_array() && IsEmptyValue(value)) {
      const bool is_requirement = field.type == Field::Type::kTextOrList;
      findings_.Warn(*document_, path,
                     absl::StrFormat("%s is empty, so it %s nothing", field.name,
                                     is_requirement ? "requires" : "allows"));
    } else if (field.shape == Field::Shape::kList ||
               (field.shape == Field::Shape::kOne && value.is_array())) {
      List(field, value.get_array(), path);
    } else if (field.shape == Field::Shape::kMap) {
      for (const auto& entry : value.get_object()) {
        const std::string at = MemberPath(path, entry.key());
        if (field.Has(Field::kByHarness | Field::kByAlias)) {
          Reference(field.Has(Field::kByHarness) ? "harness" : "model alias", entry.key(), at);
        }
        Value(field.Element(), entry.value(), at);
      }
    } else if (value.is_object()) {
      for (const auto& member : value.get_object()) {
        Value(*field.Member(member.key()), member.value(), MemberPath(path, member.key()));
      }
      if (field.Has(Field::kRoute)) {
        Route(value, path);
      }
    } else if (value.is_string()) {
      Text(field, TextAt(value, ""), path);
    } else if (const double number = NumberAt(value, "");
               number < field.min || number > field.max) {
      Error(path, std::isinf(field.max) ? absl::StrFormat("%s must not be negative", field.name)
                                        : absl::StrFormat("%s must be %g to %g, not %g", field.name,
                                                          field.min, field.max, number));
    }
  }

  void List(const Field& field, const JsonArray& list, const std::string& path) {
    NameSet seen;
    for (std::size_t i = 0; i < list.size(); ++i) {
      const std::string at = ElementPath(path, i);
      Value(field.Element(), list[i], at);
      if (field.Has(Field::kNamed) && !seen.insert(TextAt(list[i], "name")).second) {
        Error(at + ".name", "duplicate name " + Quoted(TextAt(list[i], "name")));
      }
    }
  }

  void Text(const Field& field, const std::string& text, const std::string& path) {
    // An empty field is not set, but an empty element of a list is a value.
    if (text.empty() && !path.ends_with(']')) {
      return;
    }
    if (!field.choices.empty() && !IsOneOf(text, field.choices)) {
      Error(path, absl::StrFormat("%s is not one of %s", Quoted(text), field.choices));
    }
    if (!field.refers_to.empty()) {
      Reference(field.refers_to, text, path);
    }
    if (field.format != nullptr) {
      const RE2& pattern = patterns_.try_emplace(field.format, field.format->pattern).first->second;
      if (!RE2::FullMatch(text, pattern)) {
        // The text is not quoted, because a URL may hold a password.
        Error(path, absl::StrFormat("%s must be %s", field.name, field.format->description));
      }
    }
  }

  void Reference(std::string_view what, std::string_view name, const std::string& path) {
    // A missing Gateway is one issue. Only agents cannot do without its aliases.
    if (!policy_.gateway && document_ != &policy_.root && IsOneOf(what, "model alias, upstream")) {
      return;
    }
    if (!names_[std::string(what)].contains(name)) {
      Error(path, absl::StrFormat("unknown %s %s", what, Quoted(name)));
    }
  }

  void Route(const JsonValue& route, const std::string& path) {
    const JsonArray& targets = ListAt(route, "targets");
    if (targets.empty() ? TextAt(route, "model").empty() : route.get_object().size() > 1) {
      Error(path, "a route needs either an upstream and a model, or targets");
    } else if (policy_.gateway && TextAt(policy_.gateway->json, "engine") != "external") {
      for (const JsonValue& target : targets.empty() ? JsonArray(1, route) : targets) {
        if (TextAt(target, "upstream").empty()) {
          Error(path, "the model needs an upstream, or a provider in simple mode");
        }
      }
    }
  }

  const Policy& policy_;
  Findings& findings_;
  std::map<std::string, NameSet, std::less<>> names_;
  std::map<const TextFormat*, RE2> patterns_;
  const Document* document_ = nullptr;
};

}  // namespace

void CheckFields(const Policy& policy, Findings& findings) {
  FieldChecker checker(policy, findings);
  checker.Check(RootRecord(), policy.root);
  for (const Document* document : DocumentsOf(policy)) {
    checker.Check(*KindRecords().Member(TextAt(document->json, "kind")), *document);
  }
}

}  // namespace api::policy
