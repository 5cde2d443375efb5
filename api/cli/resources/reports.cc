#include "api/cli/resources/reports.h"

#include <algorithm>
#include <sstream>
#include <utility>

#include <absl/strings/str_format.h>
#include <re2/re2.h>

#include "api/cli/core/report.h"
#include "api/cli/resources/targets.h"
#include "api/common/json_path.h"
#include "api/common/quoting.h"
#include "api/common/shortened.h"
#include "api/spec_schema/spec_secrets.h"
#include "engine/base/status_macros.h"
#include "projections/statuses/not_yet.h"

namespace api::cli::resources {
namespace {

bool IsNotYet(const JsonValue& condition) {
  return TextAt(condition, "reason") == projections::kNotYetReason;
}

// Returns the last line that says something, because a script's error comes after its progress.
// The console's `lastLine` makes the same choice.
std::string LastLineWithWords(const std::string& message) {
  static const RE2 word(R"([\pL\pN])");
  // This is a trace of `set -x`, or the source code that Terraform quotes, with a frame or without.
  static const RE2 noise(R"(^((the command|not yet|standard error)[^:]*: )?\++ |^│  )"
                         R"(|^ +(with \S+,$|on \S+ line \d|\d+: ))");
  static const RE2 frame("^│ ");
  std::string summary = message.substr(message.rfind('\n') + 1);
  std::istringstream lines(message);
  for (std::string line; std::getline(lines, line);) {
    if (RE2::PartialMatch(line, word) && !RE2::PartialMatch(line, noise)) {
      summary = line;
    }
  }
  RE2::Replace(&summary, frame, "");
  return summary;
}

}  // namespace

absl::Status AddReports(ResourceClient& client, const Kind& kind, JsonValue& resource) {
  constexpr std::size_t kPageSize = 100;
  JsonArray reports;
  for (std::size_t page = 0; reports.size() == page * kPageSize; ++page) {
    const absl::StatusOr<Reply> reply = client.Get(absl::StrFormat(
        "%s/statuses?size=%d&page=%d", PathOf(kind, resource), kPageSize, page + 1));
    if (absl::IsNotFound(reply.status())) {
      break;  // The resource was removed meanwhile.
    }
    RETURN_IF_ERROR(reply.status());
    const JsonArray& items = ListAt(reply->body, "items");
    reports.insert(reports.end(), items.begin(), items.end());
  }
  JsonObject status = MapAt(resource, "status");
  status["reports"] = std::move(reports);
  resource.as_object()["status"] = std::move(status);
  return absl::OkStatus();
}

std::string FailureIn(const JsonValue& report, const JsonValue& resource) {
  std::set<std::string> messages;
  for (const JsonValue& condition : ListAt(report, "conditions")) {
    const std::string type = TextAt(condition, "type");
    const bool is_goal =
        IsDeleting(resource) ? type == "Finalized" : type == "Available" || type == "Applied";
    if ((is_goal || type == "Health") && TextAt(condition, "status") == "False") {
      messages.insert(TextOr(condition, "message", TextAt(condition, "reason")));
    }
  }
  return JoinTexts(messages, "; ");
}

schemas::TextMask MaskOfReports(ResourceClient& client, const Kind& kind, JsonValue resource,
                                const MaskFlags& flags) {
  const auto words = flags.words();
  if (words.empty()) {
    return schemas::TextMask(words);
  }
  const std::string path = PathOf(kind, resource);
  if (ValueAt(resource, "spec").is_null()) {
    absl::StatusOr<Reply> whole = client.Get(path);
    if (!whole.ok()) {
      return schemas::TextMask::HidingAll(words);
    }
    resource = std::move(whole->body);
  }
  const auto schema = client.SchemaOf(kind).value_or(nullptr);
  SecretValues secrets = SecretsOfSpec(schema.get(), ValueAt(resource, "spec"), words);
  const auto generation = static_cast<std::int64_t>(NumberAt(resource, "generation"));
  if (MayHaveEarlierSecrets(schema.get(), generation, secrets)) {
    const absl::StatusOr<Reply> history =
        client.Get(absl::StrFormat("%s/history?limit=%d", path, kStatesForMasking));
    if (!history.ok()) {
      return schemas::TextMask::HidingAll(words);
    }
    for (const JsonValue& item : ListAt(history->body, "items")) {
      secrets.merge(SecretsOfSpec(schema.get(), ValueAt(item, "resource.spec"), words));
    }
  }
  return schemas::TextMask(words, WithEncodings(secrets));
}

void PrintReports(ResourceClient& client, const Kind& kind, const JsonArray& resources,
                  const MaskFlags& mask, std::ostream& out) {
  // The longest failure sets the width of every row.
  constexpr std::size_t kFailureBytes = 60;
  JsonArray rows;
  for (const JsonValue& resource : resources) {
    if (ListAt(resource, "status.reports").empty()) {
      continue;
    }
    schemas::TextMask texts = MaskOfReports(client, kind, resource, mask);
    for (const JsonValue& report : ListAt(resource, "status.reports")) {
      JsonObject row = MapAt(report, "");
      row["name"] = FullName(resource) + TenantNote(TenancyAt(resource, "tenancy"), out);
      const std::string failure = texts.Text(FailureIn(report, resource));
      row["failure"] = ShortenedToBytes(LastLineWithWords(failure), kFailureBytes);
      const JsonValue data = MapAt(report, "data");
      row["data"] = CanonicalJson(schemas::Masked(data, schemas::MaskOf(data, texts)));
      for (const JsonValue& condition : ListAt(report, "conditions")) {
        if (TextAt(condition, "type") == "Available") {
          row["available"] = TextAt(condition, "status");
        }
      }
      if (std::ranges::any_of(ListAt(report, "conditions"), IsNotYet)) {
        row["available"] = std::exchange(row["failure"], "");
      }
      rows.emplace_back(std::move(row));
    }
  }
  PrintList(rows,
            {{"NAME", "name"},
             {"ADAPTER", "adapter"},
             {"GENERATION", "observed_generation"},
             {"AVAILABLE", "available"},
             {"FAILURE", "failure"},
             {"DATA", "data"}},
            "no reports", out);
}

}  // namespace api::cli::resources
