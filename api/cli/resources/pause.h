// `halo pause`, `halo resume` and `halo rerun` set the labels of run_labels.h. One thread; the
// commands block.

#pragma once

#include "api/cli/resources/targets.h"

namespace api::cli::resources {

struct PauseFlags : TargetFlags {
  std::string timeout = "10m";
};
// Returns once no script runs for the resources. They stay paused if that takes too long.
absl::Status Pause(const PauseFlags& flags, Format format, std::ostream& out);
absl::Status Resume(const TargetFlags& flags, Format format, std::ostream& out);
absl::Status Rerun(const TargetFlags& flags, Format format, std::ostream& out);

bool IsPaused(const JsonValue& resource);

// Fails with kFailedPrecondition if one of the resources, or one below them, is paused.
absl::Status CheckNoneIsPaused(ResourceClient& client, const JsonArray& doomed);

// A server of an earlier release deletes a paused resource too.
inline constexpr char kPausedDeletionAdvice[] =
    "it was deleted while it was paused; restore it, resume it and delete it again";

// These two take the writable part of a resource. The first adds those of the labels that `live`
// has and `writable` lacks.
JsonObject WithRunLabelsOf(const JsonValue& live, JsonObject writable);
JsonObject WithoutRunLabels(JsonObject writable);

}  // namespace api::cli::resources
