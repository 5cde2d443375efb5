// `halo budget`.

#include <algorithm>

#include <absl/strings/str_format.h>

#include "api/cli/nouns.h"
#include "api/cli/report.h"
#include "api/common/json_path.h"

namespace api::cli {
namespace {

struct BudgetFlags {
  ServerFlags server;
  std::string budget;
  std::string key;
};

// `unit` is `USD` or `Tokens`, as in the names of the counter's members.
std::string SpendCell(const JsonValue& counter, const std::string& unit, int decimals) {
  std::string text = absl::StrFormat("%.*f", decimals, NumberAt(counter, "spent" + unit));
  if (const JsonValue& limit = ValueAt(counter, "limit" + unit); limit.is_number()) {
    absl::StrAppendFormat(&text, " of %.*f", decimals, NumberAt(limit, ""));
  }
  if (const double reserved = NumberAt(counter, "reserved" + unit); reserved > 0) {
    absl::StrAppendFormat(&text, " (%.*f reserved)", decimals, reserved);
  }
  return text;
}

double SpentFraction(const JsonValue& counter, const std::string& unit) {
  const double limit = NumberAt(counter, "limit" + unit);
  if (limit > 0) {
    return NumberAt(counter, "spent" + unit) / limit;
  }
  // A limit of 0 is always used up.
  return ValueAt(counter, "limit" + unit).is_number() ? 1 : 0;
}

void PrintBudgets(const JsonValue& result, std::ostream& out) {
  JsonArray rows;
  for (const JsonValue& counter : ListAt(result, "budgets")) {
    const double used = std::max(SpentFraction(counter, "USD"), SpentFraction(counter, "Tokens"));
    JsonObject row = MapAt(counter, "");
    row["usd"] = SpendCell(counter, "USD", 2);
    row["tokens"] = SpendCell(counter, "Tokens", 0);
    row["used"] = used >= 1 ? absl::StrFormat("%.0f%% exhausted", used * 100)
                            : absl::StrFormat("%.0f%%", std::min(used * 100, 99.0));
    row["window"] = TextOr(counter, "period", TextAt(counter, "window"));
    rows.push_back(std::move(row));
  }
  PrintList(rows,
            {{"BUDGET", "budget"},
             {"KEY", "key"},
             {"WINDOW", "window"},
             {"USD", "usd"},
             {"TOKENS", "tokens"},
             {"USED", "used"},
             {"ACTION", "action"},
             {"RESETS", "resetAt"}},
            "no budget counters", out);
}

absl::Status BudgetsShow(const BudgetFlags& flags, Format format, std::ostream& out) {
  const std::string query = EncodeForm({{"budget", flags.budget}, {"key", flags.key}});
  return PrintResult(HavingMember("budgets", CallServer(flags.server, "budgets?" + query)), format,
                     out, PrintBudgets);
}

}  // namespace

void AddBudgetCommands(Command& halo) {
  Command& budget =
      halo.AddCommand("budget", "show what was spent on models", "halo budget status");
  auto& flags = budget.Bind(BudgetsShow);
  Command& status = budget.AddCommand("status", "list each counter with its spend and limit",
                                      "halo budget status --key user:alice@example.com");
  status.Bind(BudgetsShow, flags);
  for (Command* command : {&budget, &status}) {
    command->Add("--budget", &flags.budget, "only this budget");
    command->Add("--key", &flags.key, "only user:ID, group:NAME, ring:NAME or org");
    AddServerFlags(*command, flags.server);
  }
}

}  // namespace api::cli
