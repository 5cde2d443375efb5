// Hands a browser's session to `halo login`, in the manner of RFC 8628
// (docs/control-plane/people.md).
//
// The command gets a long secret and a short code, and the store a row for each. A person spends
// the code's row, and puts the answer into the secret's row, which the command then spends.

#include "api/common/json_fields.h"
#include "api/common/json_path.h"
#include "api/common/quoting.h"
#include "api/control/people/routes.h"
#include "api/dispatch/commit.h"
#include "api/identity/secrets.h"
#include "api/replica/seal.h"
#include "engine/backend/key_value.h"
#include "engine/base/guard.h"
#include "engine/base/random.h"
#include "engine/base/reason.h"
#include "engine/base/sha256.h"
#include "engine/base/text.h"

namespace api {
namespace {

constexpr std::chrono::seconds kCliLoginLifetime = std::chrono::minutes(10);
constexpr std::chrono::seconds kCliAnswerLifetime = std::chrono::minutes(2);
constexpr int kCliStartsOfAddress = 30;  // These two are for a minute.
constexpr int kCliStartsOfAll = 500;
constexpr std::size_t kMaxCliLoginBody = 1024;

// The secret's row has one of these, or the sealed session.
constexpr char kCliPending[] = "pending";
constexpr char kCliDenied[] = "denied";

// Without vowels, a code spells no word and has no letter that looks like a digit.
std::string NewCliCode() {
  constexpr std::string_view kLetters = "BCDFGHJKLMNPQRSTVWXZ";
  std::string code;
  while (code.size() < 9) {
    code += code.size() == 4 ? '-' : kLetters[engine::SystemRandom().Below(kLetters.size())];
  }
  return code;
}

// Case, blanks and dashes of any sort do not count.
std::string CliCodeRow(std::string_view code) {
  std::string letters = engine::LowerCase(code);
  std::erase_if(letters, [](char c) { return (c < 'a' || c > 'z') && !engine::IsDigit(c); });
  return "cli-code/" + TokenHash(letters);
}

Response CliLoginAnswer(const JsonObject& answer) {
  return JsonResponse(200, CanonicalJson(answer));
}

class CliLogin {
 public:
  CliLogin(const LoginParts& parts, bool is_dev)
      : parts_(parts), rows_(parts.host.store.engine().key_value()), is_dev_(is_dev) {}

  // Strangers can poll, which must delay no other login and no logout.
  Workers* pool() { return &pool_; }

  Response Start(const Call& call) {
    const auto body = JsonFields::OfBody(call.request->body(), kMaxCliLoginBody);
    const std::string host = body.Text("host");
    if (!body.fault().empty()) {
      return ControlError(400, body.Refusal());
    }
    if (is_dev_) {
      return ControlError(409, "--dev-insecure-user switches login off; any HALO_SESSION will do");
    }
    const bool has_provider = MissingForLogin(parts_, call) == nullptr;
    if (!has_provider && parts_.host.admission.tokens().empty()) {
      return ControlError(409, "this server has no identity provider and no --admin-token-file");
    }
    if (std::optional<Response> refusal = RefuseFlood(call)) {
      return *std::move(refusal);
    }
    const std::string secret = RandomToken();
    const std::string row = "cli-secret/" + TokenHash(secret);
    const bool is_name = GUARD("cli-login.host", host.size() <= 64 && IsWordWith(host, "-_."));
    const auto code =
        Keep(call, row,
             CanonicalJson(
                 JsonObject{{"row", row},
                            {"host", is_name ? host : ""},
                            {"address", call.caller.address},
                            {"startedAt", engine::FormatTimestamp(engine::SystemClock().Now())}}));
    if (!code.ok()) {
      return LoginUnavailable(call, code.status());
    }
    JsonObject answer{
        {"secret", secret}, {"code", *code}, {"expiresIn", kCliLoginLifetime.count()}};
    // A login at the provider works only if it begins there.
    if (has_provider) {
      answer["baseURL"] = parts_.shared.portal.base_url;
    }
    return CliLoginAnswer(answer).With("Cache-Control", "no-store");
  }

  Response Poll(const Call& call) {
    const Request& request = *call.request;
    const std::string row =
        "cli-secret/" +
        TokenHash(JsonFields::OfBody(request.body(), kMaxCliLoginBody).Text("secret"));
    auto found = rows_.Get(row, request.deadline());
    if (found.ok() && *found &&
        GUARD_AGAINST("cli-login.secret-once", (*found)->value != kCliPending)) {
      found = rows_.Take(row, request.deadline());
    }
    if (!found.ok()) {
      return LoginUnavailable(call, found.status());
    }
    const std::string value = *found ? (*found)->value : "";
    if (value == kCliPending || value == kCliDenied) {
      return CliLoginAnswer({{"status", value}});
    }
    const std::string cookie = SessionSeal().Open(row, value).value_or("");
    if (const std::optional<Cookie> session = parts_.sessions.Open(cookie)) {
      const std::int64_t now_seconds = engine::SystemClock().Now().micros / 1'000'000;
      return CliLoginAnswer({{"status", "confirmed"},
                             {"session", cookie},
                             {"expiresIn", session->expires_seconds - now_seconds}})
          .With("Cache-Control", "no-store");
    }
    std::optional<Response> blocked = RefuseBlockedLogin(parts_, call);
    return blocked ? *std::move(blocked)
                   : FailLogin(parts_.shared.limiter, call, 400,
                               "the login is unknown, finished or over ten minutes old",
                               "a command asked with a secret that the store does not have");
  }

  // A code is short, so unlike a token even the right one does not pass from a blocked address.
  std::optional<Response> RefusePerson(const Call& call) const {
    const bool is_browser = !call.request->Header("Authorization") && !is_dev_;
    if (!GUARD("cli-login.session-only", is_browser)) {
      return ControlError(403, "only a browser's session can confirm a login");
    }
    return RefuseBlockedLogin(parts_, call);
  }

  Response LookUp(const Call& call) {
    const absl::StatusOr<JsonValue> login = Find(call, /*spends=*/false);
    if (!login.ok()) {
      return RefuseCode(call, login.status());
    }
    const std::string address = TextAt(*login, "address");
    return CliLoginAnswer(
        {{"host", TextAt(*login, "host")},
         {"address", address},
         {"sameAddress",
          GUARD("cli-login.address", ClientKey(address) == ClientKey(call.caller.address))},
         {"startedAt", TextAt(*login, "startedAt")},
         {"sessionEndsAt",
          engine::FormatTimestamp({SessionOf(call).expires_seconds * 1'000'000})}});
  }

  // The command gets this very session. A new one would let a session renew itself for ever,
  // without the provider and the rules of a login.
  Response Decide(bool confirms, const Call& call) {
    const auto login = Find(call, /*spends=*/true);
    if (!login.ok()) {
      return RefuseCode(call, login.status());
    }
    const engine::Deadline deadline = call.request->deadline();
    const absl::Status audited = CommitAudit(
        parts_.host.store.committer(),
        AuditDraftOf(call, confirms ? "login.cli" : "login.cli.denied", "",
                     {{"address", TextAt(*login, "address")}, {"host", TextAt(*login, "host")}}),
        deadline);
    // A broken audit must not lock out those who have to kill or revoke something.
    if (!audited.ok() && engine::ReasonOf(audited) != engine::Reason::kAuditUnavailable) {
      return LoginUnavailable(call, audited);
    }
    const std::string row = TextAt(*login, "row");
    const std::string answer =
        GUARD("cli-login.confirmed", confirms)
            ? SessionSeal().Close(row, parts_.sessions.WithoutIdleLimit(SessionOf(call)))
            : kCliDenied;
    const absl::Status stored = rows_.Put(row, answer, kCliAnswerLifetime, deadline);
    return stored.ok() ? NoContent() : LoginUnavailable(call, stored);
  }

 private:
  Cookie SessionOf(const Call& call) const {
    return parts_.sessions.Open(CookieIn(*call.request, kSessionCookie)).value_or(Cookie());
  }

  // The store does not have this key, so its readers get no session.
  Seal SessionSeal() const { return Seal(engine::Sha256Of("cli login " + parts_.sessions.Key())); }

  // The address comes first, so that one client cannot use up the share of all.
  std::optional<Response> RefuseFlood(const Call& call) {
    for (const auto& [key, limit] :
         {std::pair("cli-starts/" + ClientKey(call.caller.address), kCliStartsOfAddress),
          std::pair(std::string("cli-starts"), kCliStartsOfAll)}) {
      const auto count = rows_.Count(key, std::chrono::minutes(1), limit, call.request->deadline());
      if (!count.ok()) {
        return LoginUnavailable(call, count.status());
      }
      if (!GUARD("cli-login.starts", *count <= limit)) {
        return ControlError(429, "too many logins have begun; try again in a minute")
            .With("Retry-After", "60");
      }
    }
    return std::nullopt;
  }

  // Writes both rows, and returns the code.
  absl::StatusOr<std::string> Keep(const Call& call, const std::string& row,
                                   const std::string& login) {
    const engine::Deadline deadline = call.request->deadline();
    RETURN_IF_ERROR(rows_.Put(row, kCliPending, kCliLoginLifetime, deadline));
    for (;;) {
      std::string code = NewCliCode();
      ASSIGN_OR_RETURN(const bool is_new,
                       rows_.Add(CliCodeRow(code), login, kCliLoginLifetime, deadline));
      if (is_new) {
        return code;
      }
    }
  }

  // Fails with kNotFound if no login waits with the request's code.
  absl::StatusOr<JsonValue> Find(const Call& call, bool spends) {
    const Request& request = *call.request;
    const std::string row =
        CliCodeRow(JsonFields::OfBody(request.body(), kMaxCliLoginBody).Text("code"));
    ASSIGN_OR_RETURN(const auto found, spends ? rows_.Take(row, request.deadline())
                                              : rows_.Get(row, request.deadline()));
    if (!found) {
      return absl::NotFoundError("");
    }
    return ParseJson(found->value).value.value_or(nullptr);
  }

  Response RefuseCode(const Call& call, const absl::Status& status) const {
    return absl::IsNotFound(status)
               ? FailLogin(parts_.shared.limiter, call, 404,
                           "the code is wrong, used or over ten minutes old",
                           "no command waits with the code that this user entered")
               : LoginUnavailable(call, status);
  }

  const LoginParts parts_;
  engine::KeyValue& rows_;
  const bool is_dev_;
  Workers pool_{2, 256};
};

// Another site's page must not use up the budgets of its visitor's address.
std::optional<Response> RefuseCliLoginFromPage(const Call& call) {
  if (GUARD_AGAINST("cli-login.same-origin", IsCrossOrigin(*call.request))) {
    return ControlError(403, "cross-origin request rejected");
  }
  return std::nullopt;
}

}  // namespace

void AddCliLoginRoutes(const LoginParts& parts, bool is_dev) {
  using std::bind_front;
  auto* login = &parts.host.Keep<CliLogin>(parts, is_dev);
  const auto check_person = bind_front(&CliLogin::RefusePerson, login);
  parts.host.routes.Add({
      {Method::kPost, "/auth/cli/start", Access::kPublic,
       Blocking{login->pool(), bind_front(&CliLogin::Start, login), RefuseCliLoginFromPage}},
      {Method::kPost, "/auth/cli/poll", Access::kPublic,
       Blocking{login->pool(), bind_front(&CliLogin::Poll, login), RefuseCliLoginFromPage}},
      {Method::kPost, "/api/v1/cli-logins/lookup", Access::kSession,
       Blocking{login->pool(), bind_front(&CliLogin::LookUp, login), check_person}},
      {Method::kPost, "/api/v1/cli-logins/confirm", Access::kSession,
       Blocking{login->pool(), bind_front(&CliLogin::Decide, login, true), check_person}},
      {Method::kPost, "/api/v1/cli-logins/deny", Access::kSession,
       Blocking{login->pool(), bind_front(&CliLogin::Decide, login, false), check_person}},
  });
}

}  // namespace api
