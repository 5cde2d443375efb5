#include "api/openapi/control_plane.h"

#include <boost/json/serialize.hpp>
#include <yaml-cpp/yaml.h>

#include "api/common/version.h"
#include "api/openapi/control_plane_generated.h"
#include "api/spec_schema/yaml.h"
#include "engine/base/check.h"

namespace api {
namespace {

void MergePart(const JsonObject& part, JsonObject& whole) {
  for (const auto& [key, value] : part) {
    if (JsonValue* known = whole.if_contains(key)) {
      // Two files must not define the same thing.
      ENGINE_CHECK(known->is_object() && value.is_object());
      MergePart(value.get_object(), known->get_object());
    } else {
      whole[key] = value;
    }
  }
}

// Whatever refuses a credential also limits the attempts of an address.
void AddAttemptLimits(JsonObject& paths) {
  for (auto& path : paths) {
    for (auto& operation : path.value().as_object()) {
      JsonObject* fields = operation.value().if_object();
      JsonValue* responses = fields == nullptr ? nullptr : fields->if_contains("responses");
      if (responses != nullptr && responses->as_object().contains("401")) {
        responses->as_object().emplace("429", JsonObject{{"$ref", "#/components/responses/Error"}});
      }
    }
  }
}

// Every writing route refuses a malformed reason, and a dry run that it does not have.
void AddIntentRefusals(JsonObject& paths) {
  for (auto& path : paths) {
    for (const char* method : {"post", "put", "patch", "delete"}) {
      if (JsonValue* operation = path.value().as_object().if_contains(method)) {
        JsonObject& responses = operation->at("responses").as_object();
        responses.emplace("400", JsonObject{{"$ref", "#/components/responses/Error"}});
      }
    }
  }
}

JsonObject ControlPlaneDocument() {
  JsonObject document;
  for (const auto& file : control_plane::kEmbeddedFiles) {
    MergePart(JsonOfYaml(std::string(file.bytes)).value().as_object(), document);
  }
  AddAttemptLimits(document["paths"].as_object());
  AddIntentRefusals(document["paths"].as_object());
  document["info"].as_object()["version"] = kVersion;
  return document;
}

// Texts are quoted, so that `200` and `off` stay texts for every reader.
void EmitYaml(const JsonValue& value, YAML::Emitter& out) {
  if (const JsonObject* object = value.if_object()) {
    out << YAML::BeginMap;
    for (const auto& [key, member] : *object) {
      const bool is_plain =
          key.find_first_not_of("0123456789") != std::string_view::npos && key != "on";
      out << (is_plain ? YAML::Auto : YAML::DoubleQuoted) << std::string(key);
      EmitYaml(member, out);
    }
    out << YAML::EndMap;
  } else if (const JsonArray* array = value.if_array()) {
    out << YAML::BeginSeq;
    for (const JsonValue& item : *array) {
      EmitYaml(item, out);
    }
    out << YAML::EndSeq;
  } else if (value.is_string()) {
    out << YAML::DoubleQuoted << std::string(ViewOf(value));
  } else {
    out << YAML::Load(CanonicalJson(value));
  }
}

}  // namespace

const std::string& ControlPlaneJson() {
  static const std::string text = boost::json::serialize(ControlPlaneDocument());
  return text;
}

const std::string& ControlPlaneYaml() {
  static const std::string text = [] {
    YAML::Emitter out;
    EmitYaml(ControlPlaneDocument(), out);
    return std::string(out.c_str()) + "\n";
  }();
  return text;
}

}  // namespace api
