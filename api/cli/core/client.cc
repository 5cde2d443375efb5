#include "api/cli/core/client.h"

#include <algorithm>
#include <array>
#include <cstdlib>

#include <absl/strings/str_format.h>
#include <re2/re2.h>

#include "api/cli/core/terminal.h"
#include "api/cli/core/token_file.h"
#include "api/common/json_path.h"
#include "api/common/quoting.h"
#include "api/common/typed_token.h"
#include "api/dispatch/intent.h"
#include "api/http_client/kept_connection.h"
#include "api/http_client/transfer.h"
#include "api/identity/fetch.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/base/text.h"

namespace api::cli {
namespace {

constexpr std::chrono::seconds kCallTime(15);
constexpr std::chrono::seconds kLongCallTime(35);
constexpr std::chrono::seconds kPolicyWriterTime(150);

std::string NamedServerUrl(const ServerFlags& server) {
  return server.url.empty() ? TrimmedVariable("HALO_SERVER") : server.url;
}

bool HasGivenCredential(const ServerFlags& server) {
  return server.token_file != nullptr ||
         !(TrimmedVariable("HALO_TOKEN") + TrimmedVariable("HALO_SESSION")).empty();
}

std::string LogInAgain(const Context& context) {
  return absl::StrFormat("run `halo login %s%s`", context.server,
                         context.token.empty() ? "" : " --with-token");
}

absl::Status CheckNotExpired(const Context& context) {
  if (GUARD_AGAINST("cli.login-expired", context.HasExpired())) {
    return absl::FailedPreconditionError("your login has ended; " + LogInAgain(context));
  }
  return absl::OkStatus();
}

// A 401 with `Retry-After` means that the store is away.
std::string AdviceForStored(const Context* stored, const TransferAnswer& answer) {
  return stored != nullptr && answer.status == 401 && answer.wait == engine::Duration()
             ? "; your login has ended, so " + LogInAgain(*stored)
             : "";
}

void AddSecretHeader(const std::string& token, const std::string& session,
                     TransferRequest& request) {
  if (!token.empty()) {
    request.headers.emplace_back("Authorization", "Bearer " + token);
  } else if (!session.empty()) {
    request.headers.emplace_back("Cookie", "halo_session=" + session);
  }
}

// Adds the file's token, `token`, HALO_SESSION or the stored credential. Returns the context in the
// last case.
absl::StatusOr<const Context*> AddCredential(const ServerFlags& server, const std::string& token,
                                             TransferRequest& request) {
  if (server.token_file != nullptr) {
    AddSecretHeader(server.token_file->Read(), "", request);
    return nullptr;
  }
  const std::string typed = token.empty() ? TrimmedVariable("HALO_SESSION") : token;
  const std::string secret = OnlyTokenIn(typed).value_or(typed);
  if (Printable(secret) != secret) {
    return absl::FailedPreconditionError(absl::StrFormat(
        "%s has a control character", token.empty() ? "HALO_SESSION" : "HALO_TOKEN"));
  }
  if (!secret.empty()) {
    AddSecretHeader(token.empty() ? "" : secret, secret, request);
    return nullptr;
  }
  ASSIGN_OR_RETURN(const Context* stored, ContextOf(server));
  if (stored == nullptr) {
    return absl::FailedPreconditionError(absl::StrFormat(
        "set HALO_TOKEN to a service token or an operator's, or HALO_SESSION to a halo_session "
        "cookie, or run "
        "`halo login %s`",
        NamedServerUrl(server)));
  }
  // A failed `halo tokens create` leaves the variable empty, and the stored login may allow more.
  if (GUARD_AGAINST("cli.token-wins", std::getenv("HALO_TOKEN") != nullptr)) {
    return absl::FailedPreconditionError(
        "HALO_TOKEN is empty or cannot do this; unset it to use the stored login");
  }
  if (!stored->HasLogin()) {
    return absl::FailedPreconditionError("you are logged out; " + LogInAgain(*stored));
  }
  RETURN_IF_ERROR(CheckNotExpired(*stored));
  AddSecretHeader(stored->token, stored->session, request);
  return stored;
}

absl::Status RefusalOf(int status, const JsonValue& body, const std::string& advice) {
  std::string message = absl::StrFormat("the server answered %d", status);
  if (status / 100 == 3) {
    message += ": halo does not follow redirects";
  } else {
    for (const char* member : {"error", "error_description"}) {
      if (const std::string text = TextAt(body, member); !text.empty()) {
        message += ": " + Printable(text.substr(0, 1000));
      }
    }
  }
  const std::string outcome = TextAt(body, "outcome");
  if (outcome == "done") {
    message += " (the change is in force)";
  } else if (outcome == "unknown") {
    message += " (the change may be in force)";
  }
  return absl::AbortedError(message + advice);
}

absl::StatusOr<TransferRequest> RequestTo(const ServerFlags& server, const std::string& path,
                                          engine::Duration timeout) {
  ASSIGN_OR_RETURN(const std::string base, BaseUrl(server));
  return TransferRequest{.url = base + path,
                         .ca_file = CaFileOf(server),
                         .timeout = timeout,
                         .max_answer_bytes = std::size_t{256} << 20};
}

absl::StatusOr<JsonValue> JsonOfAnswer(const TransferAnswer& answer, const Context* stored) {
  JsonParse parsed = ParseJson(answer.body, JsonNumbers::kNearest, /*allow_nul=*/true);
  if (answer.status / 100 != 2) {
    return RefusalOf(answer.status, parsed.value.value_or(nullptr),
                     AdviceForStored(stored, answer));
  }
  if (!parsed.ok() && answer.status != 204) {
    return absl::DataLossError("the server's answer is not JSON");
  }
  return std::move(parsed.value).value_or(nullptr);
}

absl::StatusOr<JsonValue> TransferJson(const TransferRequest& request,
                                       const Context* stored = nullptr) {
  ASSIGN_OR_RETURN(const TransferAnswer answer, Transfer(request, std::atomic<bool>(false)));
  return JsonOfAnswer(answer, stored);
}

void AddJsonBody(const std::optional<std::string>& body, TransferRequest& request) {
  if (body) {
    request.body = *body;
    request.headers.emplace_back("Content-Type", "application/json");
  }
}

absl::StatusOr<JsonValue> SendCall(const ServerFlags& server, const std::string& path,
                                   const std::optional<std::string>& body, const std::string& token,
                                   engine::Duration timeout) {
  ASSIGN_OR_RETURN(TransferRequest request, RequestTo(server, path, timeout));
  ASSIGN_OR_RETURN(const Context* stored, AddCredential(server, token, request));
  AddJsonBody(body, request);
  return TransferJson(request, stored);
}

// Every release understands these writes, and in an emergency nothing may hold them up.
bool IsKillOrRevocation(std::string_view path) {
  constexpr std::array kEnds = {"kill", "revoke", "revoke-sessions", "revocations"};
  return std::ranges::count(kEnds, path.substr(path.rfind('/') + 1)) > 0;
}

// A command has one server, so it asks once. A gateway may withhold the document of a good server,
// so a refusal of this request stops nothing.
absl::Status CheckBeforeWrite(const ServerFlags& server, const std::string& path) {
  static bool has_passed = false;
  if (has_passed || IsKillOrRevocation(path)) {
    return absl::OkStatus();
  }
  ASSIGN_OR_RETURN(const TransferRequest request,
                   AuthorizedRequest(server, "/api/v1/openapi.json"));
  ASSIGN_OR_RETURN(const TransferAnswer answer, Transfer(request, std::atomic<bool>(false)));
  RETURN_IF_ERROR(CheckServerRelease(JsonOfAnswer(answer, nullptr).value_or(JsonValue())));
  has_passed = true;
  return absl::OkStatus();
}

}  // namespace

absl::Status CheckServerRelease(const JsonValue& document) {
  static const RE2 too_old(R"(^0\.[0-6]\.)");
  if (GUARD_AGAINST("cli.old-server",
                    RE2::PartialMatch(TextAt(document, "info.version"), too_old))) {
    return absl::FailedPreconditionError(
        "this halo needs halo-server 0.7.0 or newer; upgrade the server first, or use the halo of "
        "the server's release");
  }
  return absl::OkStatus();
}

std::string TrimmedVariable(const char* name) {
  const char* value = std::getenv(name);
  return std::string(engine::Trim(value == nullptr ? "" : value, " \t\r\n"));
}

// Errors do not quote the URL, which may hold a password.
absl::StatusOr<std::string> BaseUrl(const ServerFlags& server) {
  std::string url = NamedServerUrl(server);
  if (url.empty()) {
    ASSIGN_OR_RETURN(const Context* context, ContextOf(server));
    if (context == nullptr) {
      return absl::InvalidArgumentError(
          "name the server with --server or HALO_SERVER, or run `halo login URL`");
    }
    // A script whose variable is empty must not act on whichever server is the current one.
    if (GUARD_AGAINST("cli.empty-server",
                      server.has_url || std::getenv("HALO_SERVER") != nullptr)) {
      return absl::InvalidArgumentError(
          "--server or HALO_SERVER is empty; leave it out to use the context");
    }
    url = context->server;
  }
  const bool is_allowed =
      GUARD("cli.secure-url", IsSecureUrl(url)) || (server.allows_http && IsHttpUrl(url));
  if (!is_allowed || url.find_first_of("?#") != std::string::npos) {
    return absl::FailedPreconditionError(
        "--server or HALO_SERVER must be an https URL, or http on loopback, without a user, query "
        "or fragment");
  }
  return std::string(engine::Trim(url, "/"));
}

absl::StatusOr<JsonValue> CallServer(const ServerFlags& server, const std::string& path,
                                     const std::optional<std::string>& body) {
  if (body) {
    RETURN_IF_ERROR(CheckBeforeWrite(server, path));
  }
  return SendCall(server, "/api/v1/" + path, body, TrimmedVariable("HALO_TOKEN"), kCallTime);
}

absl::StatusOr<JsonValue> CallWithMethod(const ServerFlags& server, const char* method,
                                         const std::string& path,
                                         const std::optional<std::string>& body,
                                         const std::string& reason) {
  RETURN_IF_ERROR(CheckBeforeWrite(server, path));
  ASSIGN_OR_RETURN(TransferRequest request, RequestTo(server, "/api/v1/" + path, kLongCallTime));
  ASSIGN_OR_RETURN(const Context* stored,
                   AddCredential(server, TrimmedVariable("HALO_TOKEN"), request));
  AddJsonBody(body, request);
  if (!reason.empty()) {
    request.headers.emplace_back(kReasonHeader, PercentEncode(reason));
  }
  ASSIGN_OR_RETURN(const TransferAnswer answer, KeptConnection().Call(method, request));
  return JsonOfAnswer(answer, stored);
}

absl::StatusOr<JsonValue> CallPolicyWriter(const ServerFlags& server, const std::string& path,
                                           const JsonObject& body) {
  RETURN_IF_ERROR(CheckBeforeWrite(server, path));
  return SendCall(server, "/api/v1/" + path, CanonicalJson(body), TrimmedVariable("HALO_TOKEN"),
                  kPolicyWriterTime);
}

absl::StatusOr<std::string> Download(const ServerFlags& server, const std::string& path) {
  ASSIGN_OR_RETURN(TransferRequest request, AuthorizedRequest(server, "/api/v1/" + path));
  const std::optional<std::string> body = "{}";
  AddJsonBody(body, request);
  request.header_timeout = kCallTime;
  request.timeout = std::chrono::minutes(10);
  request.max_answer_bytes = std::string().max_size();
  ASSIGN_OR_RETURN(TransferAnswer answer, Transfer(request, std::atomic<bool>(false)));
  if (answer.status != 200) {
    return RefusalOf(answer.status, ParseJson(answer.body).value.value_or(nullptr),
                     AdviceForRefusal(server, answer));
  }
  return std::move(answer.body);
}

absl::StatusOr<JsonValue> CallWithSession(const ServerFlags& server, const std::string& path,
                                          const std::optional<std::string>& body) {
  ASSIGN_OR_RETURN(const std::string session, SessionOf(server));
  if (session.empty()) {
    return absl::FailedPreconditionError(
        "set HALO_SESSION to a halo_session cookie, or run `halo login`; an operator's token is "
        "not a session");
  }
  return SendCall(server, path, body, /*token=*/"", kCallTime);
}

absl::StatusOr<JsonValue> CallWithBearer(const ServerFlags& server, const std::string& path,
                                         const JsonObject& body, const std::string& credential) {
  return SendCall(server, "/api/v1/" + path, CanonicalJson(body), credential, kCallTime);
}

absl::StatusOr<JsonValue> CallWithForm(const ServerFlags& server, const std::string& path,
                                       const std::string& form) {
  ASSIGN_OR_RETURN(TransferRequest request, RequestTo(server, "/api/v1/" + path, kCallTime));
  request.body = form;
  request.headers.emplace_back("Content-Type", "application/x-www-form-urlencoded");
  return TransferJson(request);
}

absl::StatusOr<TransferRequest> AuthorizedRequest(const ServerFlags& server,
                                                  const std::string& path) {
  ASSIGN_OR_RETURN(TransferRequest request, RequestTo(server, path, kCallTime));
  RETURN_IF_ERROR(AddCredential(server, TrimmedVariable("HALO_TOKEN"), request).status());
  return request;
}

absl::StatusOr<TransferRequest> AnonymousRequest(const ServerFlags& server,
                                                 const std::string& path) {
  return RequestTo(server, path, kCallTime);
}

std::string AdviceForRefusal(const ServerFlags& server, const TransferAnswer& answer) {
  return AdviceForStored(HasGivenCredential(server) ? nullptr : ContextOf(server).value_or(nullptr),
                         answer);
}

absl::StatusOr<JsonValue> CallAs(const Context& context, const std::string& path,
                                 const std::optional<std::string>& body) {
  ASSIGN_OR_RETURN(TransferRequest request, RequestTo({context.server, ""}, path, kCallTime));
  request.ca_file = context.ca_file;
  AddSecretHeader(context.token, context.session, request);
  AddJsonBody(body, request);
  return TransferJson(request);
}

bool IsRefusalWith(const absl::Status& status, int code) {
  return engine::MessageOf(status).starts_with(absl::StrFormat("the server answered %d", code));
}

bool HasServer(const ServerFlags& server) {
  if (!NamedServerUrl(server).empty()) {
    return true;
  }
  const absl::StatusOr<const Context*> context = ContextOf(server);
  return !context.ok() || *context != nullptr;
}

bool HasCredential(const ServerFlags& server) {
  const Context* context = ContextOf(server).value_or(nullptr);
  return HasGivenCredential(server) || (context != nullptr && context->HasLogin());
}

absl::StatusOr<const Context*> ContextOf(const ServerFlags& server) {
  static const absl::StatusOr<Contexts> contexts = ReadContexts();
  RETURN_IF_ERROR(contexts.status());
  return contexts->Choose(TrimmedVariable("HALO_CONTEXT"), NamedServerUrl(server));
}

// A script that names its server and credential works whatever state the contexts are in.
std::string CaFileOf(const ServerFlags& server) {
  const Context* context = server.ca_file.empty() ? ContextOf(server).value_or(nullptr) : nullptr;
  return context == nullptr ? server.ca_file : context->ca_file;
}

absl::StatusOr<std::string> SessionOf(const ServerFlags& server) {
  if (std::string session = TrimmedVariable("HALO_SESSION"); !session.empty()) {
    return session;
  }
  ASSIGN_OR_RETURN(const Context* context, ContextOf(server));
  if (context == nullptr) {
    return "";
  }
  RETURN_IF_ERROR(CheckNotExpired(*context));
  return context->session;
}

std::string EncodeForm(std::initializer_list<std::pair<const char*, std::string_view>> fields) {
  std::string form;
  for (const auto& [name, value] : fields) {
    if (!value.empty()) {
      absl::StrAppendFormat(&form, "%s%s=%s", form.empty() ? "" : "&", name, PercentEncode(value));
    }
  }
  return form;
}

absl::StatusOr<std::string> PathSegment(std::string_view text) {
  if (text.empty() || text == "." || text == "..") {
    return absl::InvalidArgumentError("a name or id must not be empty, `.` or `..`");
  }
  return PercentEncode(text);
}

absl::StatusOr<JsonValue> HavingMember(const char* member, absl::StatusOr<JsonValue> answer) {
  if (answer.ok() && ValueAt(*answer, member).is_null()) {
    return absl::DataLossError(absl::StrFormat("the server's answer has no member %s", member));
  }
  return answer;
}

}  // namespace api::cli
