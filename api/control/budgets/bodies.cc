#include "api/control/budgets/bodies.h"

#include <algorithm>
#include <cmath>

#include <absl/strings/str_format.h>

#include "api/common/json_fields.h"
#include "api/common/json_path.h"
#include "api/http/problem.h"
#include "api/identity/user_id.h"
#include "engine/base/guard.h"
#include "engine/base/text.h"
#include "engine/base/utf8.h"

namespace api {
namespace {

constexpr std::size_t kMaxCorrectionBytes = 64 << 10;
constexpr std::size_t kMaxUsageRecords = 5000;

// A wrong type is a fault of the fields, and gets 400. A value out of range gets 422.
class BudgetBody : public JsonFields {
 public:
  // One odd subject must not block a gateway's whole batch, so NUL is accepted. The size depends on
  // the groups of users, so only the transport limits it.
  explicit BudgetBody(const Request& request)
      : JsonFields(OfBody(request.body(), request.body().size(), true)) {}

  void Require(bool holds, std::string_view reason) {
    if (!holds && invalid_.empty()) {
      invalid_ = record_ < 0 ? "" : absl::StrFormat("records[%d]: ", record_);
      invalid_ += reason;
    }
  }

  // A newer gateway may send more members. But one that stands for a missing member is refused,
  // because ignoring it would leave spending uncounted.
  void RefuseMisnamed(const JsonFields& object, NameList known) {
    constexpr std::pair<const char*, std::string_view> kOtherNames[] = {
        {"cost", "usd"}, {"costUSD", "usd"}, {"user", "subject"}, {"userID", "subject"}};
    for (const auto& [other, meant] : kOtherNames) {
      if (std::ranges::count(known, meant) > 0 && !object.Has(meant) && object.Has(other)) {
        RefuseInPlaceOf(meant, {other});
      }
    }
    const std::string misspelling = object.FindMisspelling(known);
    Require(misspelling.empty(), misspelling);
  }

  void RefuseInPlaceOf(std::string_view missing, const std::vector<std::string>& unknown) {
    if (!GUARD("budgets.understood", unknown.empty())) {
      Require(false, absl::StrFormat("%s is unknown, and %s is missing",
                                     CanonicalJson(JsonValue(unknown.front())), missing));
    }
  }

  static std::string_view Bytes(const JsonFields& parent, std::string_view name) {
    const JsonValue* value = parent.Member(name, boost::json::kind::string);
    return value == nullptr ? "" : ViewOf(*value);
  }

  JsonValue Number(const JsonFields& parent, std::string_view name) {
    const JsonValue& value = parent.Value(name);
    if (!value.is_null() && !value.is_number()) {
      Fail(absl::StrFormat("%s must be of type number", name));
    }
    return value.is_number() ? value : JsonValue(0);
  }

  Spender ReadSpender(const JsonFields& parent) {
    const std::string_view subject = Bytes(parent, "subject");
    Spender spender{CanonicalUser(subject), {}, std::string(Bytes(parent, "ring"))};
    Require(subject.size() <= 256, "subject is over 256 bytes");
    Require(spender.ring.size() <= 128, "ring is over 128 bytes");
    if (const JsonValue* groups = parent.Member("groups", boost::json::kind::array)) {
      for (const JsonValue& group : groups->get_array()) {
        if (!group.is_string()) {
          Fail("groups must hold strings");
        } else if (!ViewOf(group).empty()) {
          spender.groups.emplace_back(ViewOf(group));
        }
      }
    }
    return spender;
  }

  engine::Spend ReadSpend(const JsonFields& parent) {
    const JsonValue usd = Number(parent, "usd");
    const JsonValue tokens = Number(parent, "tokens");
    Require(usd.to_number<double>() >= 0 && tokens.to_number<double>() >= 0,
            "usd and tokens must be finite and >= 0");
    return SpendOf(usd, tokens);
  }

  void ReadRecord(const JsonValue& value, UsageReport& report) {
    ++record_;
    if (!value.is_object()) {
      return Fail("records must hold objects");
    }
    const JsonFields record = Inner(value, "records");
    const NameList known = {"usd", "tokens", "subject", "groups", "ring", "at", "reservation"};
    RefuseMisnamed(record, known);
    if (!record.Has("usd") && !record.Has("tokens")) {
      // A record that cancels a reservation needs no amount.
      const auto texts = record.Has("reservation") ? ExtraTexts::kIgnore : ExtraTexts::kInclude;
      RefuseInPlaceOf("usd", record.Unknown(known, texts));
    }
    report.records.push_back({ReadSpender(record), ReadSpend(record), ReadTime(record)});
    if (const std::string_view id = Bytes(record, "reservation"); !id.empty()) {
      Require(id.size() <= 64, "reservation is over 64 bytes");
      report.reservations.emplace_back(id);
    }
  }

  std::optional<Response> Refused() const {
    if (!fault().empty()) {
      return ControlError(400, Refusal());
    }
    return invalid_.empty() ? std::nullopt : std::optional(ControlError(422, invalid_));
  }

 private:
  std::optional<engine::Timestamp> ReadTime(const JsonFields& record) {
    const std::string_view text = Bytes(record, "at");
    // Go writes this time for one that is not set.
    if (!record.Has("at") || text.starts_with("0001-01-01T00:00:00")) {
      return std::nullopt;
    }
    const auto time = engine::ParseTimestamp(text);
    if (!time) {
      Fail(absl::StrFormat("records[%d]: at must be an RFC 3339 time", record_));
    }
    return time;
  }

  std::string invalid_;
  int record_ = -1;
};

}  // namespace

engine::Spend SpendOf(const JsonValue& usd, const JsonValue& tokens) {
  engine::Spend spend{engine::NanoDollars(NumberAt(usd, "")), 0};
  const double count = std::ceil(NumberAt(tokens, ""));
  if (count > 0) {
    spend.tokens = tokens.is_int64() ? tokens.get_int64()
                   : count < 0x1p63  ? static_cast<std::int64_t>(count)
                                     : engine::kMaxSpend;
  }
  return spend;
}

std::optional<Response> ReadBudgetCheck(const Request& request, BudgetCheck& check) {
  BudgetBody body(request);
  body.RefuseMisnamed(body, {"subject", "groups", "ring", "reserve"});
  check.spender = body.ReadSpender(body);
  if (body.Member("reserve", boost::json::kind::object) != nullptr) {
    const JsonFields reserve = body.Object("reserve");
    body.RefuseMisnamed(reserve, {"usd", "tokens", "ttlSeconds"});
    check.reserve = body.ReadSpend(reserve);
    if (const JsonValue* ttl = reserve.Member("ttlSeconds", boost::json::kind::int64)) {
      check.ttl_seconds = ttl->get_int64();
    }
    body.Require(check.ttl_seconds >= 1 && check.ttl_seconds <= 3600,
                 "ttlSeconds must be from 1 to 3600");
    body.Require(check.reserve != engine::Spend(), "reserve needs usd or tokens");
  }
  return body.Refused();
}

std::optional<Response> ReadUsageReport(const Request& request, UsageReport& report) {
  BudgetBody body(request);
  report.batch = body.Bytes(body, "batch");
  body.Require(!report.batch.empty() && report.batch.size() <= 64,
               "batch id required (at most 64 bytes)");
  if (!body.Has("records")) {
    body.RefuseInPlaceOf("records", body.Unknown({"batch"}, JsonFields::ExtraTexts::kIgnore));
  }
  if (const JsonValue* member = body.Member("records", boost::json::kind::array)) {
    const JsonArray& records = member->get_array();
    body.Require(records.size() <= kMaxUsageRecords, "more than 5000 records");
    for (std::size_t i = 0; i < std::min(records.size(), kMaxUsageRecords); ++i) {
      body.ReadRecord(records[i], report);
    }
  }
  return body.Refused();
}

std::optional<Response> ReadBudgetCorrection(const Request& request, BudgetCorrection& correction) {
  if (request.body().size() > kMaxCorrectionBytes) {
    return ControlError(413, "the body is over 64 KiB");
  }
  BudgetBody body(request);
  body.RefuseUnknown({"key", "spentUSD", "spentTokens", "reason"});
  correction.key = BudgetBody::Bytes(body, "key");
  if (correction.key.starts_with("user:")) {
    correction.key = "user:" + CanonicalUser(correction.key.substr(5));
  }
  body.Require(!correction.key.empty() && correction.key.size() <= engine::kMaxBudgetNameBytes,
               "key must have 1 to 512 bytes");
  correction.reason = engine::Trim(body.Text("reason"), " \t\r\n");
  body.Require(!correction.reason.empty() && engine::CountCharacters(correction.reason) <= 500,
               "reason must have 1 to 500 characters");
  const JsonValue usd = body.Number(body, "spentUSD");
  const JsonValue tokens = body.Number(body, "spentTokens");
  body.Require(body.Has("spentUSD") || body.Has("spentTokens"),
               "spentUSD or spentTokens is required");
  body.Require(usd.to_number<double>() >= 0 && usd.to_number<double>() <= 1e9,
               "spentUSD must be from 0 to 1e9");
  body.Require(tokens.to_number<double>() >= 0 && tokens.to_number<double>() <= 1e18,
               "spentTokens must be from 0 to 1e18");
  const engine::Spend spend = SpendOf(usd, tokens);
  correction.nano_usd = body.Has("spentUSD") ? std::optional(spend.nano_usd) : std::nullopt;
  correction.tokens = body.Has("spentTokens") ? std::optional(spend.tokens) : std::nullopt;
  return body.Refused();
}

}  // namespace api
