#include "api/cli/resources/pause.h"

#include <algorithm>

#include "api/cli/resources/selector.h"
#include "api/common/json_path.h"
#include "api/common/quoting.h"
#include "engine/base/clock.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "projections/resources/run_labels.h"

namespace api::cli::resources {
namespace {

using projections::kPausedLabel;

// Returns the labels that the resource is to have.
using Relabeler = absl::StatusOr<JsonObject> (*)(const JsonValue& resource);

// Returns whether it has changed anything. Fails with kAborted if another writer came first.
absl::StatusOr<bool> TryToRelabel(ResourceClient& client, const std::string& path,
                                  Relabeler relabel) {
  ASSIGN_OR_RETURN(const Reply current, client.Get(path));
  if (IsDeleting(current.body)) {
    return absl::FailedPreconditionError(IsPaused(current.body) ? kPausedDeletionAdvice
                                                                : "it is being deleted");
  }
  ASSIGN_OR_RETURN(JsonObject labels, relabel(current.body));
  if (labels == MapAt(current.body, "labels")) {
    return false;
  }
  JsonObject body;
  body["labels"] = std::move(labels);
  RETURN_IF_ERROR(client.Change("PATCH", path, body, current.etag).status());
  return true;
}

absl::Status RelabelTargets(const TargetFlags& flags, Relabeler relabel, const char* result,
                            Format format, std::ostream& out) {
  constexpr int kAttempts = 10;
  ResourceClient client;
  RETURN_IF_ERROR(client.Open(flags));
  ASSIGN_OR_RETURN(const Targets targets, ReadTargets(client, flags));
  if (targets.names.empty()) {
    return absl::InvalidArgumentError("name a resource after its kind");
  }
  ASSIGN_OR_RETURN(const JsonArray found, FindTargets(client, targets, {.takes_prefix = false}));
  for (const JsonValue& resource : found) {
    absl::StatusOr<bool> changed = absl::AbortedError("");
    for (int attempt = 0; attempt < kAttempts && absl::IsAborted(changed.status()); ++attempt) {
      changed = TryToRelabel(client, PathOf(*targets.kind, resource), relabel);
    }
    if (!changed.ok()) {
      return {changed.status().code(),
              LabelOf(resource) + ": " + engine::MessageOf(changed.status())};
    }
    RETURN_IF_ERROR(
        PrintOutcome(LabelOf(resource), resource, *changed ? result : "unchanged", format, out));
  }
  return absl::OkStatus();
}

absl::StatusOr<JsonObject> LabelsToPause(const JsonValue& resource) {
  JsonObject labels = MapAt(resource, "labels");
  labels[kPausedLabel] = "true";
  return labels;
}

absl::StatusOr<JsonObject> LabelsToResume(const JsonValue& resource) {
  JsonObject labels = MapAt(resource, "labels");
  if (IsPaused(resource)) {
    labels.erase(kPausedLabel);
  }
  return labels;
}

absl::StatusOr<JsonObject> LabelsToRerun(const JsonValue& resource) {
  if (IsPaused(resource)) {
    return absl::FailedPreconditionError("it is paused; `halo resume` runs it again");
  }
  JsonObject labels = MapAt(resource, "labels");
  // A label's value cannot have a colon.
  labels[projections::kRerunLabel] =
      Substitute(engine::FormatTimestamp(engine::SystemClock().Now()), {{":", "-"}});
  return labels;
}

}  // namespace

absl::Status Pause(const TargetFlags& flags, Format format, std::ostream& out) {
  return RelabelTargets(flags, LabelsToPause, "paused", format, out);
}

absl::Status Resume(const TargetFlags& flags, Format format, std::ostream& out) {
  return RelabelTargets(flags, LabelsToResume, "resumed", format, out);
}

absl::Status Rerun(const TargetFlags& flags, Format format, std::ostream& out) {
  return RelabelTargets(flags, LabelsToRerun, "will run again", format, out);
}

bool IsPaused(const JsonValue& resource) {
  const JsonValue* value = MapAt(resource, "labels").if_contains(kPausedLabel);
  return value != nullptr && TextAt(*value, "") == "true";
}

absl::Status CheckNoneIsPaused(ResourceClient& client, const JsonArray& doomed) {
  const auto may_own = [&client](const JsonValue& one) {
    return std::ranges::count(client.kinds(), TextAt(one, "kind"), &Kind::parent_kind) > 0;
  };
  Found paused;
  if (std::ranges::any_of(doomed, may_own)) {
    ASSIGN_OR_RETURN(const Selector selector, Selector::Parse(std::string(kPausedLabel) + "=true"));
    ASSIGN_OR_RETURN(paused, client.List("resources", {.search = selector.Search()}));
  }
  const auto refuse = [](const std::string& who) {
    return absl::FailedPreconditionError(
        who + " is paused and cannot be deleted; run `halo resume` for it first");
  };
  for (const JsonValue& one : doomed) {
    if (IsPaused(one) && !IsDeleting(one)) {
      return refuse(LabelOf(one));
    }
    // The path of a resource has the ids of all its owners.
    const std::string below = "/" + TextAt(one, "id") + "/";
    for (const JsonValue& other : paused.items) {
      if (!IsDeleting(other) && TextAt(other, "href").find(below) != std::string::npos) {
        return refuse(LabelOf(other) + " below " + LabelOf(one));
      }
    }
  }
  return absl::OkStatus();
}

JsonObject WithRunLabelsOf(const JsonValue& live, JsonObject writable) {
  for (const char* key : projections::kRunLabels) {
    if (const JsonValue* value = MapAt(live, "labels").if_contains(key)) {
      writable.at("labels").as_object().emplace(key, *value);
    }
  }
  return writable;
}

JsonObject WithoutRunLabels(JsonObject writable) {
  for (const char* key : projections::kRunLabels) {
    writable.at("labels").as_object().erase(key);
  }
  return writable;
}

}  // namespace api::cli::resources
