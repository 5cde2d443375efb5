#include "api/cli/resources/pause.h"

#include <algorithm>
#include <iostream>
#include <utility>
#include <vector>

#include "api/cli/core/terminal.h"
#include "api/cli/resources/commands.h"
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

absl::Status AboutResource(const JsonValue& resource, const absl::Status& status) {
  return status.ok()
             ? status
             : absl::Status(status.code(), LabelOf(resource) + ": " + engine::MessageOf(status));
}

std::string PathWithoutKind(const JsonValue& resource) {
  return "resources/" + PercentEncode(TextAt(resource, "id"));
}

// Opens the client, and finds the resources. Fails if one of them is being deleted.
absl::StatusOr<JsonArray> FindActiveTargets(ResourceClient& client, const TargetFlags& flags) {
  RETURN_IF_ERROR(client.Open(flags));
  ASSIGN_OR_RETURN(const Targets targets, ReadTargets(client, flags));
  if (targets.names.empty()) {
    return absl::InvalidArgumentError("name a resource after its kind");
  }
  ASSIGN_OR_RETURN(JsonArray found, FindTargets(client, targets, {.takes_prefix = false}));
  for (const JsonValue& resource : found) {
    if (IsDeleting(resource)) {
      const char* why = IsPaused(resource) ? kPausedDeletionAdvice : "it is being deleted";
      return AboutResource(resource, absl::FailedPreconditionError(why));
    }
  }
  return found;
}

absl::Status PostToResource(ResourceClient& client, const JsonValue& resource, const char* route) {
  return AboutResource(resource,
                       client.Change("POST", PathWithoutKind(resource) + route, nullptr).status());
}

absl::Status AwaitRunners(ResourceClient& client, const JsonValue& resource,
                          engine::Deadline deadline) {
  // An idle runner confirms at once, which is not worth a line.
  auto note_at = engine::Deadline::After(std::chrono::seconds(2));
  for (engine::Duration pause = kFirstPause;; BackOff(pause, deadline)) {
    ASSIGN_OR_RETURN(const Reply reply, client.Get(PathWithoutKind(resource) + "/pause"));
    if (!FlagAt(reply.body, "paused")) {
      return absl::FailedPreconditionError("somebody has resumed it meanwhile");
    }
    std::vector<std::string> adapters;
    for (const JsonValue& adapter : ListAt(reply.body, "awaited_adapters")) {
      adapters.push_back(Printable(TextAt(adapter, "")));
    }
    if (adapters.empty()) {
      return absl::OkStatus();
    }
    const std::string why = "a script of " + JoinTexts(adapters, ", ") + " may still run";
    if (deadline.HasPassed()) {
      return absl::DeadlineExceededError(
          "the pause is set, but " + why +
          ", because its runner has not confirmed the pause; run `halo pause` again to wait on");
    }
    if (note_at.HasPassed()) {
      note_at = engine::Deadline::Infinite();
      std::cerr << LabelOf(resource) << ": " << why << "; waiting for its runner\n";
    }
  }
}

// Fails with kAborted if another writer came first.
absl::Status TryToRerun(ResourceClient& client, const std::string& path) {
  ASSIGN_OR_RETURN(const Reply current, client.Get(path));
  if (IsPaused(current.body)) {
    return absl::FailedPreconditionError("it is paused; `halo resume` runs it again");
  }
  JsonObject labels = MapAt(current.body, "labels");
  // A label's value cannot have a colon.
  labels[projections::kRerunLabel] =
      Substitute(engine::FormatTimestamp(engine::SystemClock().Now()), {{":", "-"}});
  JsonObject body;
  body["labels"] = std::move(labels);
  return client.Change("PATCH", path, body, current.etag).status();
}

}  // namespace

absl::Status Pause(const PauseFlags& flags, Format format, std::ostream& out) {
  ASSIGN_OR_RETURN(const engine::Duration timeout, ParseTimeout(flags.timeout));
  ResourceClient client;
  ASSIGN_OR_RETURN(const JsonArray found, FindActiveTargets(client, flags));
  for (const JsonValue& resource : found) {
    RETURN_IF_ERROR(PostToResource(client, resource, "/pause"));
  }
  const auto deadline = engine::Deadline::After(timeout);
  for (const JsonValue& resource : found) {
    RETURN_IF_ERROR(AboutResource(resource, AwaitRunners(client, resource, deadline)));
    RETURN_IF_ERROR(PrintOutcome(LabelOf(resource), resource,
                                 IsPaused(resource) ? "unchanged" : "paused", format, out));
  }
  return absl::OkStatus();
}

absl::Status Resume(const TargetFlags& flags, Format format, std::ostream& out) {
  ResourceClient client;
  ASSIGN_OR_RETURN(const JsonArray found, FindActiveTargets(client, flags));
  for (const JsonValue& resource : found) {
    RETURN_IF_ERROR(PostToResource(client, resource, "/resume"));
    RETURN_IF_ERROR(PrintOutcome(LabelOf(resource), resource,
                                 IsPaused(resource) ? "resumed" : "unchanged", format, out));
  }
  return absl::OkStatus();
}

absl::Status Rerun(const TargetFlags& flags, Format format, std::ostream& out) {
  constexpr int kAttempts = 10;
  ResourceClient client;
  ASSIGN_OR_RETURN(const JsonArray found, FindActiveTargets(client, flags));
  for (const JsonValue& resource : found) {
    ASSIGN_OR_RETURN(const Kind* kind, client.FindKind(TextAt(resource, "kind")));
    absl::Status status = absl::AbortedError("");
    for (int attempt = 0; attempt < kAttempts && absl::IsAborted(status); ++attempt) {
      status = TryToRerun(client, PathOf(*kind, resource));
    }
    RETURN_IF_ERROR(AboutResource(resource, status));
    RETURN_IF_ERROR(PrintOutcome(LabelOf(resource), resource, "will run again", format, out));
  }
  return absl::OkStatus();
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
  // The server keeps a pause, whatever value a document gives the label.
  if (IsPaused(live)) {
    writable.at("labels").as_object()[kPausedLabel] = "true";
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
