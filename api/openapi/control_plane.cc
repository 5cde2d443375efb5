#include "api/openapi/control_plane.h"

#include <utility>

#include <boost/json/serialize.hpp>

#include "api/common/quoting.h"
#include "api/common/version.h"
#include "api/common/yaml.h"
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
// `first` goes before the first entry of a collection, and `next` before the others.
void EmitYaml(const JsonValue& value, const std::string& first, const std::string& next,
              std::string& out) {
  const std::string deeper = next + "  ";
  const std::string* lead = &first;
  if (value.is_object() && !value.get_object().empty()) {
    for (const auto& [key, member] : value.get_object()) {
      const bool is_path = key.starts_with('/') && IsWordWith(key, "/{}._-");
      out += *std::exchange(lead, &next);
      out.append(is_path || key == "$ref" ? std::string(key) : YamlString(key)).append(":");
      EmitYaml(member, deeper, deeper, out);
    }
  } else if (value.is_array() && !value.get_array().empty()) {
    for (const JsonValue& item : value.get_array()) {
      out.append(*std::exchange(lead, &next)).append("-");
      EmitYaml(item, " ", deeper, out);
    }
  } else {
    out.append(" ").append(value.is_string() ? QuotedYaml(ViewOf(value)) : CanonicalJson(value));
  }
}

}  // namespace

const std::string& ControlPlaneJson() {
  static const std::string text = boost::json::serialize(ControlPlaneDocument());
  return text;
}

const std::string& ControlPlaneYaml() {
  static const std::string text = [] {
    std::string out;
    EmitYaml(ControlPlaneDocument(), "", "\n", out);
    return out + "\n";
  }();
  return text;
}

}  // namespace api
