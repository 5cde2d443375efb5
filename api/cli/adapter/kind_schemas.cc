#include "api/cli/adapter/kind_schemas.h"

#include <set>
#include <utility>
#include <vector>

#include "api/common/json_path.h"
#include "api/common/quoting.h"
#include "engine/base/logging.h"
#include "engine/base/status_macros.h"

namespace api::cli::adapter {

absl::Status KindSchemas::FillDefaults(const Getter& get, Subject& subject) {
  std::vector<JsonValue*> all = {&subject.resource};
  for (auto& relative : subject.relatives) {
    all.push_back(&relative.second.resource);
  }
  std::set<std::string> read;
  for (JsonValue* resource : all) {
    const std::string kind = TextAt(*resource, "kind");
    if (read.insert(kind).second) {
      RETURN_IF_ERROR(Read(get, kind));
    }
    const SpecSchema* schema = Find(kind);
    // A spec that has no room for its defaults stays as it is, so that it can still be torn down.
    if (JsonValue spec = ValueAt(*resource, "spec");
        schema != nullptr && spec.is_object() && schema->ApplyDefaults(spec).ok()) {
      resource->as_object()["spec"] = std::move(spec);
    }
  }
  return absl::OkStatus();
}

const SpecSchema* KindSchemas::Find(const std::string& kind) const {
  const auto found = kinds_.find(kind);
  return found == kinds_.end() ? nullptr : found->second.schema.get();
}

absl::Status KindSchemas::Read(const Getter& get, const std::string& kind) {
  Kept& kept = kinds_[kind];
  Answer answer = get("/api/v1/kinds/" + PercentEncode(kind));
  // Once the route has worked, a refusal may come from a balancer.
  if (!answer.ok() && (answer.is_temporary || !kept.definition.is_null())) {
    return absl::UnavailableError("could not read the kind " + kind + ": " + answer.error);
  }
  if (answer.ok() && answer.body == kept.definition) {
    return absl::OkStatus();
  }
  const resources::KnownSchema schema =
      answer.ok() ? resources::SchemaIn(answer.body) : std::nullopt;
  if (schema) {
    kept = {std::move(answer.body), *schema};
  } else if (!std::exchange(kept.has_warned, true)) {
    engine::Log(engine::Severity::kWarning,
                "the kind's schema is unknown, so the command may lack its newer defaults",
                {{"kind", kind},
                 {"why", answer.ok() ? "this release of halo cannot compile it" : answer.error}});
  }
  return absl::OkStatus();
}

}  // namespace api::cli::adapter
