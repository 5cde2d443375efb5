// `halo budget`.

#include <algorithm>
#include <cmath>

#include <absl/strings/str_format.h>

#include "api/cli/core/nouns.h"
#include "api/cli/core/report.h"
#include "api/common/json_path.h"
#include "engine/base/status_macros.h"

namespace api::cli {
namespace {

struct BudgetFlags {
  ServerFlags server;
  std::string budget;
  std::string key;
  std::string search;
  std::optional<std::uint64_t> limit;
  std::string cursor;
};

struct BudgetCorrectFlags {
  ServerFlags server;
  std::string budget;
  std::string key;
  std::optional<double> usd;
  std::optional<std::uint64_t> tokens;
  std::string reason;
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
    // It rounds down, as the console does. In a double, 100 * 0.29 is just below 29.
    const double percent = std::floor(used * 100 + 1e-9);
    row["used"] = used >= 1 ? absl::StrFormat("%.0f%% exhausted", percent)
                            : absl::StrFormat("%.0f%%", std::min(percent, 99.0));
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
  if (const std::string next = Cell(result, "next"); !next.empty()) {
    out << absl::StrFormat("%d of %s shown; for the next page add --cursor=%s\n", rows.size(),
                           Cell(result, "matched"), next);
  }
}

void PrintCorrectedCounter(const JsonValue& counter, std::ostream& out) {
  PrintBudgets(JsonObject{{"budgets", JsonArray(1, counter)}}, out);
}

absl::Status BudgetsShow(const BudgetFlags& flags, Format format, std::ostream& out) {
  if (flags.limit && (*flags.limit < 1 || *flags.limit > 1000)) {
    return absl::InvalidArgumentError("--limit must be from 1 to 1000");
  }
  const bool is_paged = flags.limit || !flags.search.empty() || !flags.cursor.empty();
  const std::string query = EncodeForm({{"budget", flags.budget},
                                        {"key", flags.key},
                                        {"q", flags.search},
                                        {"sort", is_paged ? "-used" : ""},
                                        {"limit", flags.limit ? std::to_string(*flags.limit) : ""},
                                        {"cursor", flags.cursor}});
  return PrintResult(HavingMember("budgets", CallServer(flags.server, "budgets?" + query)), format,
                     out, PrintBudgets);
}

absl::Status BudgetCorrect(const BudgetCorrectFlags& flags, Format format, std::ostream& out) {
  if (!flags.usd && !flags.tokens) {
    return absl::InvalidArgumentError("give the right amount with --usd or --tokens");
  }
  JsonObject body{{"key", flags.key}, {"reason", flags.reason}};
  if (flags.usd) {
    if (!(*flags.usd >= 0 && *flags.usd <= 1e9)) {
      return absl::InvalidArgumentError("--usd must be from 0 to 1e9");
    }
    body["spentUSD"] = *flags.usd;
  }
  if (flags.tokens) {
    body["spentTokens"] = *flags.tokens;
  }
  ASSIGN_OR_RETURN(const std::string name, PathSegment(flags.budget));
  return PrintResult(
      HavingMember("spentUSD",
                   CallServer(flags.server, "budgets/" + name + "/correct", CanonicalJson(body))),
      format, out, PrintCorrectedCounter);
}

void AddBudgetCorrect(Command& budget) {
  Command& correct = budget.AddCommand(
      "correct", "set what a counter has spent in its current window",
      "halo budget correct each-user --key user:alice@example.com --usd 4 --reason 'wrong price'");
  auto& flags = BindRemote(correct, BudgetCorrect);
  correct.Add("BUDGET", &flags.budget, "its name in the policy", {.required = true});
  correct.Add("--key", &flags.key, "user:ID, group:NAME, ring:NAME or org", {.required = true});
  correct.Add("--usd", &flags.usd, "the right amount of dollars");
  correct.Add("--tokens", &flags.tokens, "the right number of tokens");
  correct.Add("--reason", &flags.reason, "the reason for the audit", {.required = true});
}

}  // namespace

void AddBudgetCommands(Command& halo) {
  Command& budget =
      halo.AddCommand("budget", "show or correct what was spent on models", "halo budget status");
  budget.alias = "budgets";
  auto& flags = budget.Bind(BudgetsShow);
  Command& status = budget.AddCommand("status", "list each counter with its spend and limit",
                                      "halo budget status --key user:alice@example.com");
  status.Bind(BudgetsShow, flags);
  for (Command* command : {&budget, &status}) {
    command->Add("--budget", &flags.budget, "only this budget");
    command->Add("--key", &flags.key, "only user:ID, group:NAME, ring:NAME or org");
    command->Add("--search", &flags.search,
                 "only counters whose user, group or ring has these words");
    command->Add("--limit", &flags.limit, "only this many counters, the fullest first: 1 to 1000");
    command->Add("--cursor", &flags.cursor, "continue after the page that printed this");
    AddServerFlags(*command, flags.server);
  }
  AddBudgetCorrect(budget);
}

}  // namespace api::cli
