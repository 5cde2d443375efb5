#include "api/cli/resources/history.h"

#include <absl/strings/str_format.h>

#include "api/cli/core/report.h"
#include "api/cli/core/terminal.h"
#include "api/cli/resources/commands.h"
#include "api/cli/resources/differences.h"
#include "api/cli/resources/plan.h"
#include "api/cli/resources/removed.h"
#include "api/common/json_path.h"
#include "api/common/quoting.h"
#include "api/common/shortened.h"
#include "engine/base/status_macros.h"

namespace api::cli::resources {
namespace {

constexpr std::size_t kChangesShown = 3;

void PrintHistory(ResourceClient& client, const JsonValue& history, const MaskFlags& mask,
                  std::ostream& out) {
  JsonArray items = ListAt(history, "items");
  for (std::size_t i = 0; i < items.size(); ++i) {
    const std::string summary = SummaryOf(client, items, i, mask);
    const std::string reason = TextOr(items[i], "reason", TextAt(items[i], "removal.reason"));
    JsonObject& item = items[i].as_object();
    item["summary"] =
        absl::StrFormat("%s%s%s", summary, summary.empty() || reason.empty() ? "" : ": ", reason);
    if (item.contains("restored") || item.contains("reverted_to")) {
      item["action"] = item.contains("restored") ? "restore" : "revert";
    }
  }
  PrintList(items,
            {{"TIME", "time"},
             {"ACTION", "action"},
             {"ACTOR", "actor"},
             {"GENERATION", "generation"},
             {"CHANGES", "summary"}},
            "no changes", out);
  if (!FlagAt(history, "complete")) {
    out << "older changes were compacted\n";
  }
}

}  // namespace

absl::StatusOr<JsonValue> ReadHistory(ResourceClient& client, const std::string& path,
                                      const std::function<bool(const JsonValue&)>& is_last) {
  JsonArray items;
  for (std::string next;;) {
    ASSIGN_OR_RETURN(const Reply page,
                     client.Get(absl::StrFormat("%s/history?limit=100&cursor=%s", path, next)));
    for (const JsonValue& item : ListAt(page.body, "items")) {
      items.push_back(item);
      if (is_last && is_last(item)) {
        return JsonValue(JsonObject{{"items", std::move(items)}, {"complete", false}});
      }
    }
    next = PercentEncode(TextAt(page.body, "next"));
    if (next.empty()) {
      return JsonValue(
          JsonObject{{"items", std::move(items)}, {"complete", FlagAt(page.body, "complete")}});
    }
  }
}

std::string SummaryOf(ResourceClient& client, const JsonArray& items, std::size_t index,
                      const MaskFlags& mask) {
  const JsonValue& item = items[index];
  if (TextAt(item, "action") == "remove") {
    return TextAt(item, "removal.cause");
  }
  std::vector<std::string> parts;
  if (const std::string deletion = TextAt(item, "deletion"); !deletion.empty()) {
    const JsonValue& resource = ValueAt(item, "resource");
    parts.push_back(IsWaiting(resource) ? deletion + "; " + WaitingNote(resource)
                                        : "deletion " + deletion);
  }
  if (index + 1 == items.size() || ValueAt(items[index + 1], "resource").is_null()) {
    return JoinTexts(parts);
  }
  const JsonArray differences = MaskedDifferences(
      client, TextAt(item, "resource.kind"), WritablePart(ValueAt(items[index + 1], "resource")),
      WritablePart(ValueAt(item, "resource")), mask);
  for (std::size_t i = 0; i < std::min(differences.size(), kChangesShown); ++i) {
    const auto side = [&](const char* name) {
      const std::string value = SideOf(differences[i], name);
      return value.empty() ? "none" : ShortenedToBytes(value, 40);
    };
    parts.push_back(absl::StrFormat("%s: %s -> %s%s", TextAt(differences[i], "path"),
                                    side("before"), side("after"), HiddenNote(differences[i])));
  }
  if (differences.size() > kChangesShown) {
    parts.push_back(absl::StrFormat("%d more", differences.size() - kChangesShown));
  }
  return JoinTexts(parts, ", ");
}

absl::Status History(const TargetFlags& flags, Format format, std::ostream& out) {
  ResourceClient client;
  RETURN_IF_ERROR(client.Open(flags));
  ASSIGN_OR_RETURN(const Targets targets, ReadTargets(client, flags));
  if (targets.names.size() != 1) {
    return absl::InvalidArgumentError("name one resource, as in `halo history cluster prod`");
  }
  const std::string& typed = targets.names.front();
  const std::string name = typed.substr(typed.rfind('/') + 1);
  const absl::StatusOr<JsonArray> found = FindTargets(client, targets, {});
  JsonValue resource = JsonObject{{"id", name}};
  if (absl::IsNotFound(found.status()) && name.size() != 36) {
    ASSIGN_OR_RETURN(resource, FindDeleted(client, *targets.kind, typed));
    if (resource.is_null()) {
      return found.status();
    }
  }
  if (!absl::IsNotFound(found.status())) {
    RETURN_IF_ERROR(found.status());
    resource = found->front();
  }
  ASSIGN_OR_RETURN(const JsonValue history, ReadHistory(client, PathOf(*targets.kind, resource)));
  if (format == Format::kJson) {
    PrintJsonLine(history, out);
  } else {
    PrintHistory(client, history, flags.mask, out);
  }
  return Flush(out);
}

}  // namespace api::cli::resources
