#include "api/policy/views.h"

#include "api/policy/group_order.h"
#include "api/policy/secrets.h"
#include "api/policy/unenforced.h"
#include "engine/base/status_message.h"

namespace api {
namespace {

void WriteRing(const policy::Policy& policy, const policy::Ring& ring, JsonWriter& json) {
  json.BeginObject();
  json.Key("name").String(ring.name);
  json.Key("order").Int(ring.order);
  json.Key("profile").String(ring.profile);
  WriteIfSet("release", ring.release, json);
  json.Key("membership").Value(MapAt(ring.json, "membership"));
  const policy::Profile* profile = policy.FindProfile(ring.profile);
  if (profile == nullptr) {
    json.Key("error").String("profile \"" + ring.profile + "\" does not exist");
  } else if (!profile->resolved.ok()) {
    json.Key("error").String(engine::MessageOf(profile->resolved.status()));
  } else {
    json.Key("resolved").Value(policy::MaskedProfile(*profile->resolved));
  }
  json.EndObject();
}

}  // namespace

void WriteTexts(std::string_view key, std::span<const std::string> texts, JsonWriter& json) {
  json.Key(key).BeginArray();
  for (const std::string& text : texts) {
    json.String(text);
  }
  json.EndArray();
}

void WritePolicy(const policy::Policy& policy, engine::Timestamp now, JsonWriter& json) {
  json.BeginObject();
  json.Key("org").String(policy.org);
  if (policy.gateway) {
    json.Key("gateway").Value(policy.gateway->json);
  }
  json.Key("agents").Value(MapAt(policy.root.json, "agents"));
  json.Key("rings").BeginArray();
  for (const policy::Ring& ring : policy.rings) {
    WriteRing(policy, ring, json);
  }
  json.EndArray().Key("profiles").BeginArray();
  for (const policy::Profile& profile : policy.profiles) {
    json.String(profile.name);
  }
  json.EndArray().Key("experiments").BeginArray();
  for (const policy::Experiment& experiment : policy.experiments) {
    WriteExperiment(experiment, json);
  }
  json.EndArray().Key("issues").BeginArray();
  for (const policy::Issue& issue : policy.IssuesAt(now)) {
    json.BeginObject();
    json.Key("severity").String(issue.severity());
    json.Key("path").String(issue.path);
    json.Key("message").String(issue.message);
    json.EndObject();
  }
  json.EndArray().Key("unenforced").BeginArray();
  for (const policy::Issue& section : policy::UnenforcedSections(policy)) {
    json.String(section.path);
  }
  json.EndArray().EndObject();
}

void WriteExperiment(const policy::Experiment& experiment, JsonWriter& json,
                     std::string_view verdict, std::string_view run) {
  json.BeginObject();
  json.Key("name").String(experiment.name);
  json.Key("type").String(TextAt(experiment.json, "type"));
  json.Key("axis").String(experiment.axis);
  json.Key("status").String(TextOr(experiment.json, "status", "draft"));
  WriteTexts("rings", experiment.rings, json);
  json.Key("variants").Value(ListAt(experiment.json, "variants"));
  if (const double rate = NumberAt(experiment.json, "sampleRate"); rate != 0) {
    json.Key("sampleRate").Double(rate);
  }
  json.Key("metrics").Value(MapAt(experiment.json, "metrics"));
  json.Key("stopping").Value(MapAt(experiment.json, "stopping"));
  if (!verdict.empty()) {
    json.Key("verdict").Raw(verdict);
  }
  if (!run.empty()) {
    json.Key("run").Raw(run);
  }
  json.EndObject();
}

void WriteAssignment(const policy::Policy& policy, std::string_view user, policy::Groups groups,
                     JsonWriter& json, std::span<const policy::Issue> warnings) {
  const policy::Ring* ring = policy::RingOf(policy, user, groups);
  json.BeginObject();
  json.Key("user").String(user);
  WriteTexts("groups", policy::NamedGroupsFirst(&policy, {groups.begin(), groups.end()}), json);
  json.Key("ring").String(ring == nullptr ? "" : ring->name);
  if (ring != nullptr) {
    WriteIfSet("profile", ring->profile, json);
    WriteIfSet("release", ring->release, json);
  }
  WriteUserVariants(policy, user, ring, json.Key("assignments"));
  if (!warnings.empty()) {
    json.Key("warnings").BeginArray();
    for (const policy::Issue& warning : warnings) {
      json.String(warning.ToString());
    }
    json.EndArray();
  }
  json.EndObject();
}

void WriteUserVariants(const policy::Policy& policy, std::string_view user,
                       const policy::Ring* ring, JsonWriter& json) {
  json.BeginArray();
  for (const policy::Experiment& experiment : policy.experiments) {
    json.BeginObject();
    json.Key("experiment").String(experiment.name);
    json.Key("status").String(TextOr(experiment.json, "status", "draft"));
    if (const auto* variant = ring ? policy::VariantOf(experiment, user, ring->name) : nullptr) {
      json.Key("variant").String(variant->name);
      if (variant->control) {
        json.Key("control").Bool(true);
      }
    }
    json.EndObject();
  }
  json.EndArray();
}

}  // namespace api
