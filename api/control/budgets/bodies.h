// Reads the bodies of the budget routes. Thread-safe; never blocks.

#pragma once

#include <optional>

#include "api/common/json.h"
#include "api/http/request.h"
#include "api/http/response.h"
#include "engine/backend/budgets.h"

namespace api {

struct Spender {
  std::string user;  // The id is canonical, and empty without a subject.
  std::vector<std::string> groups;
  std::string ring;
};

struct BudgetCheck {
  Spender spender;
  std::optional<engine::Spend> reserve;
  std::int64_t ttl_seconds = 900;
};

struct UsageRecord {
  Spender spender;
  engine::Spend spent;
  std::optional<engine::Timestamp> at;
};

struct UsageReport {
  std::string batch;
  std::vector<UsageRecord> records;
  std::vector<std::string> reservations;
};

struct BudgetCorrection {
  std::string key;  // A user's id in it is canonical.
  std::optional<std::int64_t> nano_usd;
  std::optional<std::int64_t> tokens;
  std::string reason;
};

// Each fills its last argument, or returns a refusal with 413, 400 or 422, checked in this order.
std::optional<Response> ReadBudgetCheck(const Request& request, BudgetCheck& check);
std::optional<Response> ReadUsageReport(const Request& request, UsageReport& report);
std::optional<Response> ReadBudgetCorrection(const Request& request, BudgetCorrection& correction);

// Converts two JSON numbers and rounds tokens up. Other values and negative ones give zero.
engine::Spend SpendOf(const JsonValue& usd, const JsonValue& tokens);

}  // namespace api
