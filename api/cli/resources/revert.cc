// `halo revert`.

#include "api/cli/core/terminal.h"
#include "api/cli/resources/differences.h"
#include "api/cli/resources/history.h"
#include "api/cli/resources/pause.h"
#include "api/cli/resources/plan.h"
#include "api/cli/resources/preview.h"
#include "api/common/json_path.h"
#include "api/common/quoting.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"

namespace api::cli::resources {
namespace {

// Without flags, it names the newest generation in which the resource was active and different.
// If all earlier ones are like the current one, any will do.
absl::StatusOr<JsonValue> RevertBodyOf(ResourceClient& client, const RevertFlags& flags,
                                       const std::string& path, const JsonValue& current) {
  if (flags.as_of) {
    return JsonValue(JsonObject{{"asOf", *flags.as_of}});
  }
  if (flags.generation) {
    return JsonValue(JsonObject{{"generation", *flags.generation}});
  }
  JsonValue earlier;
  const auto differs = [&](const JsonValue& item) {
    const double generation = NumberAt(item, "generation");
    const JsonValue& state = ValueAt(item, "resource");
    if (generation <= 0 || generation >= NumberAt(current, "generation") || IsDeleting(state)) {
      return false;
    }
    earlier = ValueAt(item, "generation");
    return GUARD("cli.revert-same", !JsonEquals(WithoutRunLabels(WritablePart(state)),
                                                WithoutRunLabels(WritablePart(current))));
  };
  RETURN_IF_ERROR(ReadHistory(client, path, differs).status());
  if (!earlier.is_null()) {
    return JsonValue(JsonObject{{"generation", earlier}});
  }
  return absl::FailedPreconditionError("its history has no earlier state");
}

}  // namespace

absl::Status Revert(const RevertFlags& flags, Format format, std::ostream& out) {
  ResourceClient client;
  RETURN_IF_ERROR(client.Open(flags));
  ASSIGN_OR_RETURN(const Targets targets, ReadTargets(client, flags));
  if (targets.names.size() != 1) {
    return absl::InvalidArgumentError("name one resource, as in `halo revert cluster prod`");
  }
  ASSIGN_OR_RETURN(const JsonArray found, FindTargets(client, targets, {.takes_prefix = false}));
  const JsonValue& resource = found.front();
  const std::string label = LabelOf(resource);
  const std::string path = "resources/" + PercentEncode(TextAt(resource, "id"));
  ASSIGN_OR_RETURN(const Reply current, client.Get(path));
  ASSIGN_OR_RETURN(const JsonValue body, RevertBodyOf(client, flags, path, current.body));
  ASSIGN_OR_RETURN(const Reply planned,
                   client.Change("POST", path + "/revert?dryRun=All", body, current.etag));
  const JsonArray differences =
      MaskedDifferences(client, TextAt(resource, "kind"), WritablePart(current.body),
                        WritablePart(planned.body), flags.mask);
  if (differences.empty()) {
    return PrintOutcome(label, resource, "unchanged", format, out);
  }
  const auto preview = [&](Format as, std::ostream& to) {
    if (as == Format::kJson) {
      return PrintJsonLine(JsonObject{{"resource", label},
                                      {"id", ValueAt(resource, "id")},
                                      {"result", "would change"},
                                      {"changes", differences}},
                           to);
    }
    to << label << TenantNote(TenancyAt(resource, "tenancy"), to) << " would change\n";
    PrintDifferenceLines(differences, to);
  };
  if (const auto goes_on = PreviewAndAsk(flags, preview, format, out); !goes_on.value_or(false)) {
    return goes_on.status();
  }
  RETURN_IF_ERROR(client.Change("POST", path + "/revert", body, current.etag).status());
  return PrintOutcome(label, resource, "reverted", format, out);
}

}  // namespace api::cli::resources
