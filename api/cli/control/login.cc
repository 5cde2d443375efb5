// `halo login`, `context` and `logout` (docs/control-plane/people.md).

#include <algorithm>
#include <array>
#include <filesystem>
#include <iostream>
#include <sstream>
#include <thread>

#include <absl/strings/str_format.h>
#include <fcntl.h>
#include <spawn.h>
#include <unistd.h>

#include "api/cli/core/contexts.h"
#include "api/cli/core/nouns.h"
#include "api/cli/core/report.h"
#include "api/cli/core/terminal.h"
#include "api/common/json_path.h"
#include "api/common/quoting.h"
#include "api/common/text_file.h"
#include "api/common/typed_token.h"
#include "api/http_client/rate_limit.h"
#include "engine/base/deadline.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/base/text.h"

namespace api::cli {
namespace {

constexpr std::size_t kMaxContextNameBytes = 200;
constexpr std::size_t kMaxStoredSecretBytes = 8192;
constexpr char kLoginPollPath[] = "/auth/cli/poll";
// A restart fails some polls, and the login goes on.
constexpr int kMaxFailedLoginPolls = 30;

struct LoginFlags {
  ServerFlags server;
  std::optional<std::string> name;
  bool no_browser = false;
  bool with_token = false;
};

struct ContextFlags {
  std::string name;
};

absl::StatusOr<std::string> ReadTokenInput() {
  if (isatty(STDIN_FILENO) == 1) {
    const char* typed = getpass("Paste the token: ");
    return typed == nullptr ? "" : typed;
  }
  return ReadStandardInput(kMaxSecretFileBytes);
}

// Returns the only token of `text`, or that of its first `name:token` line.
absl::StatusOr<std::string> TokenToStoreIn(std::string_view text) {
  if (text.find('\0') != std::string_view::npos) {
    return absl::FailedPreconditionError("standard input is not text in UTF-8");
  }
  std::string_view line;
  for (std::string_view rest = text; !rest.empty() && (line.empty() || line.starts_with('#'));) {
    line = TakeTypedLine(rest);
  }
  line = line.starts_with('#') ? "" : engine::Trim(WithoutComment(line));
  const std::size_t colon = line.find(':');
  if (colon != std::string_view::npos) {
    // The quotes may be around the whole line, or around the name and the token each.
    const bool is_one_word = line.substr(0, colon).find(line[0], 1) == std::string_view::npos;
    line = is_one_word ? WithoutQuotes(line) : line;
    text = line.substr(line.find(':') + 1);
  }
  absl::StatusOr<std::string> token = OnlyTokenIn(text);
  if (!token.ok()) {
    return absl::FailedPreconditionError("standard input: " + engine::MessageOf(token.status()));
  }
  return token;
}

// BROWSER lists commands between colons, and `%s` in one stands for the address.
std::vector<std::string> BrowserCommand(const std::string& address) {
  const std::string named = TrimmedVariable("BROWSER");
  if (named.empty()) {
    const bool has_display =
        !(TrimmedVariable("DISPLAY") + TrimmedVariable("WAYLAND_DISPLAY")).empty();
    if (!has_display || !TrimmedVariable("SSH_CONNECTION").empty()) {
      return {};
    }
    return {"xdg-open", address};
  }
  const std::string first = named.substr(0, named.find(':'));
  if (first.starts_with('/') && access(first.c_str(), X_OK) == 0) {
    return {first, address};
  }
  std::vector<std::string> words;
  std::istringstream stream(first);
  for (std::string word; stream >> word;) {
    words.push_back(Substitute(WithoutQuotes(word), {{"%s", address}}));
  }
  if (!words.empty() && first.find("%s") == std::string::npos) {
    words.push_back(address);
  }
  return words;
}

// The browser has a session of its own, so that Ctrl-C does not close it.
bool OpenInBrowser(const std::string& address) {
  std::vector<std::string> words = BrowserCommand(address);
  if (words.empty()) {
    return false;
  }
  std::vector<char*> argv(words.size() + 1);
  std::ranges::transform(words, argv.begin(), [](std::string& word) { return word.data(); });
  posix_spawn_file_actions_t files;
  posix_spawn_file_actions_init(&files);
  for (const int fd : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
    posix_spawn_file_actions_addopen(&files, fd, "/dev/null", O_RDWR, 0);
  }
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSID);
  pid_t child = 0;
  const int error = posix_spawnp(&child, argv[0], &files, &attributes, argv.data(), environ);
  posix_spawnattr_destroy(&attributes);
  posix_spawn_file_actions_destroy(&files);
  return error == 0;
}

absl::StatusOr<JsonValue> StartBrowserLogin(const Context& context) {
  std::array<char, 256> host{};
  gethostname(host.data(), host.size() - 1);
  auto started = HavingMember("secret", CallAs(context, "/auth/cli/start",
                                               CanonicalJson(JsonObject{{"host", host.data()}})));
  if (IsRefusalWith(started.status(), 404) || IsRefusalWith(started.status(), 405)) {
    return absl::FailedPreconditionError(
        context.server +
        " offers no login through the browser; check the URL, or use `halo login --with-token`");
  }
  return started;
}

// Returns the server's answer that has the session.
absl::StatusOr<JsonValue> AwaitConfirmation(const Context& context, const JsonValue& started) {
  const std::string body = CanonicalJson(JsonObject{{"secret", TextAt(started, "secret")}});
  const auto deadline = engine::Deadline::After(std::chrono::seconds(
      static_cast<int>(std::clamp(NumberAt(started, "expiresIn"), 0.0, 3600.0))));
  const TransferRequest poll{.url = context.server + kLoginPollPath};
  for (int failures = 0; !deadline.HasPassed();) {
    const engine::Duration pause = RemainingPause(poll);
    if (pause > deadline.Remaining()) {
      return absl::UnavailableError(engine::MessageOf(CheckNotPaused(poll)) +
                                    "; run `halo login` again after it");
    }
    std::this_thread::sleep_for(std::max<engine::Duration>(pause, std::chrono::seconds(1)));
    auto answer = HavingMember("status", CallAs(context, kLoginPollPath, body));
    if (IsRefusalWith(answer.status(), 400)) {
      break;
    }
    failures = answer.ok() ? 0 : failures + 1;
    const std::string status = answer.ok() ? TextAt(*answer, "status") : "";
    if (status == "confirmed" || failures == kMaxFailedLoginPolls) {
      return answer;
    }
    if (status == "denied") {
      return absl::PermissionDeniedError("the login was denied in the browser");
    }
  }
  return absl::DeadlineExceededError("the code has expired; run `halo login` again");
}

absl::Status GetSessionByBrowser(bool may_open, Context& context) {
  ASSIGN_OR_RETURN(const JsonValue started, StartBrowserLogin(context));
  const std::string code = TextAt(started, "code");
  const std::string page = TextOr(started, "baseURL", context.server) + "/#/cli";
  if (!GUARD("cli.login-page", IsHttpUrl(page) && IsWordWith(code, "-"))) {
    return absl::DataLossError("the server's answer has no code or no http address");
  }
  const std::string link = page + "?code=" + code;
  const bool is_open = may_open && OpenInBrowser(link);
  std::cerr << absl::StrFormat(
      "Your code is %s. %s:\n  %s\nWaiting for you to confirm; Ctrl-C cancels.\n", code,
      is_open ? "Confirm it in the browser, which opens this address"
              : "Open this address in any browser and enter it",
      Printable(is_open ? link : page));
  ASSIGN_OR_RETURN(const JsonValue answer, AwaitConfirmation(context, started));
  context.session = TextAt(answer, "session");
  const auto seconds =
      static_cast<std::int64_t>(std::clamp(NumberAt(answer, "expiresIn"), 0.0, 1e9));
  context.expires = {(engine::SystemClock().Now().micros / 1'000'000 + seconds) * 1'000'000};
  return absl::OkStatus();
}

// Returns the context without a login. One that exists for the server lends its name and CA file.
absl::StatusOr<Context> ContextToLogIn(const LoginFlags& flags) {
  ASSIGN_OR_RETURN(const Contexts contexts, ReadContexts());
  ServerFlags server = flags.server;
  server.url = server.url.substr(0, server.url.find("/#"));
  if (!server.url.empty() && server.url.find("://") == std::string::npos) {
    server.url.insert(0, "https://");
  }
  const Context* old = flags.name ? contexts.Named(*flags.name).value_or(nullptr) : nullptr;
  if (server.url.empty() && old != nullptr) {
    server.url = old->server;
  }
  absl::StatusOr<std::string> url = BaseUrl(server);
  if (!url.ok() && !server.url.empty()) {
    return absl::FailedPreconditionError(
        "the server must have an https URL, or http on loopback, without a user or query");
  }
  RETURN_IF_ERROR(url.status());
  server.url = *url;
  if (old == nullptr || !old->IsFor(*url)) {
    old = ContextOf(server).value_or(nullptr);
  }
  Context context{
      .name = flags.name.value_or(old == nullptr ? url->substr(url->find("://") + 3) : old->name),
      .server = *url,
      .ca_file = old == nullptr ? "" : old->ca_file};
  if (std::error_code error; !server.ca_file.empty()) {
    context.ca_file = std::filesystem::absolute(server.ca_file, error).string();
  }
  const std::string& name = context.name;
  if (name.empty() || name.size() > kMaxContextNameBytes || name.starts_with('-') ||
      name.find(' ') != std::string::npos || Printable(name) != name) {
    return absl::InvalidArgumentError(
        "--name needs 1 to 200 bytes without blanks, and must not begin with a dash");
  }
  return context;
}

// A server without a policy does not say who the user is, but its kill switch works.
absl::Status CheckNewLogin(Context& context) {
  const std::string secret = context.token + context.session;
  if (secret.empty() || secret.size() > kMaxStoredSecretBytes || Printable(secret) != secret) {
    return absl::FailedPreconditionError(
        "the credential is empty, is over 8,192 bytes or has a control character");
  }
  const auto check = [&context] {
    return HavingMember("roles", CallAs(context, "/api/v1/capabilities")).status();
  };
  absl::Status checked = check();
  // Only a server on this machine has an http URL, and the command before may have started it.
  for (int tries = 0;
       tries < 50 && absl::IsUnavailable(checked) && context.server.starts_with("http://");
       ++tries) {
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
    checked = check();
  }
  if (!GUARD("cli.login-checked", checked.ok())) {
    return {checked.code(), engine::MessageOf(checked) + "; nothing is stored"};
  }
  context.user = TextAt(CallAs(context, "/api/v1/me").value_or(JsonValue()), "id");
  return absl::OkStatus();
}

// The result has no credential.
JsonObject DescribeContext(const Context& context, bool is_current) {
  JsonObject row{{"name", context.name}, {"server", context.server}, {"current", is_current}};
  const char* const login = context.token.empty() ? "session" : "token";
  row["login"] = !context.HasLogin() ? "none" : context.HasExpired() ? "expired" : login;
  for (const auto& [name, value] :
       {std::pair("user", context.user),
        {"caFile", context.ca_file},
        {"expiresAt", context.expires ? engine::FormatTimestamp(*context.expires) : ""}}) {
    if (!value.empty()) {
      row[name] = value;
    }
  }
  return row;
}

void WarnOfWinningVariables() {
  for (const char* name : {"HALO_SERVER", "HALO_TOKEN", "HALO_SESSION", "HALO_CONTEXT"}) {
    if (!TrimmedVariable(name).empty()) {
      std::cerr << "warning: " << name << " is set, and wins over the current context\n";
    }
  }
}

void PrintNewLogin(const JsonValue& context, std::ostream& out) {
  const auto part = [&context](const char* word, const char* path) {
    const std::string text = Printable(TextAt(context, path));
    return text.empty() ? text : word + text;
  };
  out << part("logged in to ", "server") << part(" as ", "user") << part(" until ", "expiresAt")
      << part("; the current context is ", "name") << "\n";
}

void PrintContexts(const JsonValue& result, std::ostream& out) {
  JsonArray rows = ListAt(result, "contexts");
  for (JsonValue& row : rows) {
    row.as_object()["current"] = FlagAt(row, "current") ? "*" : "";
  }
  PrintList(rows,
            {{"CURRENT", "current"},
             {"NAME", "name"},
             {"SERVER", "server"},
             {"USER", "user"},
             {"LOGIN", "login"},
             {"EXPIRES", "expiresAt"}},
            "no contexts; run `halo login URL`", out);
}

void PrintUsedContext(const JsonValue& context, std::ostream& out) {
  out << "the current context is " << Cell(context, "name") << ", at " << Cell(context, "server")
      << "\n";
}

void PrintDeletedContext(const JsonValue& context, std::ostream& out) {
  out << "the context " << Cell(context, "name") << " is deleted"
      << (FlagAt(context, "current") ? ", and no context is current\n" : "\n");
}

void PrintLogout(const JsonValue& result, std::ostream& out) {
  if (FlagAt(result, "tokenRemoved")) {
    out << "the token is removed from this machine; the server still accepts it\n";
    return;
  }
  out << (FlagAt(result, "wasAccepted")
              ? "you are logged out everywhere\n"
              : "the server did not accept this session, so your other sessions may still work\n");
}

absl::Status LoginRun(const LoginFlags& flags, Format format, std::ostream& out) {
  ASSIGN_OR_RETURN(Context context, ContextToLogIn(flags));
  if (flags.with_token) {
    ASSIGN_OR_RETURN(const std::string text, ReadTokenInput());
    ASSIGN_OR_RETURN(context.token, TokenToStoreIn(text));
  } else {
    RETURN_IF_ERROR(GetSessionByBrowser(!flags.no_browser, context));
  }
  RETURN_IF_ERROR(CheckNewLogin(context));
  RETURN_IF_ERROR(ChangeContexts([&context](Contexts& contexts) {
    contexts.current = context.name;
    contexts.Put(context);
    return absl::OkStatus();
  }));
  WarnOfWinningVariables();
  return PrintResult(DescribeContext(context, true), format, out, PrintNewLogin);
}

absl::Status ContextList(const ContextFlags& /*flags*/, Format format, std::ostream& out) {
  ASSIGN_OR_RETURN(const Contexts contexts, ReadContexts());
  JsonArray rows;
  for (const Context& context : contexts.all) {
    rows.emplace_back(DescribeContext(context, context.name == contexts.current));
  }
  WarnOfWinningVariables();
  return PrintResult(JsonObject{{"contexts", rows}}, format, out, PrintContexts);
}

absl::Status ContextUse(const ContextFlags& flags, Format format, std::ostream& out) {
  JsonObject result;
  RETURN_IF_ERROR(ChangeContexts([&](Contexts& contexts) -> absl::Status {
    ASSIGN_OR_RETURN(const Context* context, contexts.Named(flags.name));
    result = DescribeContext(*context, true);
    contexts.current = flags.name;
    return absl::OkStatus();
  }));
  WarnOfWinningVariables();
  return PrintResult(result, format, out, PrintUsedContext);
}

absl::Status ContextDelete(const ContextFlags& flags, Format format, std::ostream& out) {
  JsonObject result;
  RETURN_IF_ERROR(ChangeContexts([&](Contexts& contexts) -> absl::Status {
    ASSIGN_OR_RETURN(const Context* context, contexts.Named(flags.name));
    result = DescribeContext(*context, contexts.current == flags.name);
    std::erase_if(contexts.all, [&flags](const Context& each) { return each.name == flags.name; });
    if (contexts.current == flags.name) {
      contexts.current.clear();
    }
    return absl::OkStatus();
  }));
  return PrintResult(result, format, out, PrintDeletedContext);
}

using SessionCall =
    std::function<absl::StatusOr<JsonValue>(const char* path, const std::optional<std::string>&)>;

absl::StatusOr<JsonValue> EndAllSessions(const SessionCall& call) {
  // The server also answers 204 to a dead session, which ends no other.
  const absl::Status accepted = call("/api/v1/capabilities", std::nullopt).status();
  if (!absl::IsAborted(accepted)) {
    RETURN_IF_ERROR(accepted);
  }
  RETURN_IF_ERROR(call("/auth/logout", "{}").status());
  return JsonObject{{"loggedOut", true}, {"wasAccepted", accepted.ok()}};
}

// The credential leaves this machine even if the server is away.
absl::StatusOr<JsonValue> EndStoredLogin(const Context& context) {
  RETURN_IF_ERROR(ChangeContexts([&context](Contexts& contexts) {
    for (Context& each : contexts.all) {
      if (each.token == context.token && each.session == context.session &&
          GUARD_AGAINST("cli.logout-removes", each.IsFor(context.server))) {
        each = {.name = each.name, .server = each.server, .ca_file = each.ca_file};
      }
    }
    return absl::OkStatus();
  }));
  if (context.session.empty()) {
    return JsonObject{{"loggedOut", true}, {"tokenRemoved", true}};
  }
  auto ended = EndAllSessions(std::bind_front(CallAs, context));
  if (!ended.ok()) {
    return absl::UnavailableError(
        "the session is removed from this machine, but goes on until you log out in the console: " +
        engine::MessageOf(ended.status()));
  }
  return ended;
}

absl::Status LogoutRun(const ServerFlags& flags, Format format, std::ostream& out) {
  if (!TrimmedVariable("HALO_SESSION").empty()) {
    return PrintResult(EndAllSessions(std::bind_front(CallWithSession, flags)), format, out,
                       PrintLogout);
  }
  ASSIGN_OR_RETURN(const Context* stored, ContextOf(flags));
  if (stored == nullptr) {
    return absl::FailedPreconditionError(
        "set HALO_SESSION to a halo_session cookie to end that session; no credential of "
        "`halo login` is stored for this server, and an operator's token is not a session");
  }
  if (!stored->HasLogin()) {
    return absl::FailedPreconditionError("you are not logged in to " + stored->server);
  }
  if (std::getenv("HALO_TOKEN") != nullptr) {
    return absl::FailedPreconditionError(
        "HALO_TOKEN is set, and a token is not a session; unset it to end the stored login");
  }
  Context context = *stored;
  context.ca_file = CaFileOf(flags);
  ASSIGN_OR_RETURN(context.server, BaseUrl(flags));
  return PrintResult(EndStoredLogin(context), format, out, PrintLogout);
}

void AddContextCommands(Command& halo) {
  Command& context =
      halo.AddCommand("context", "list and choose the servers of halo login", "halo context");
  context.Bind(ContextList);
  context.AddCommand("list", "list the contexts", "halo context list").Bind(ContextList);
  Command& use =
      context.AddCommand("use", "make a context the current one", "halo context use prod");
  use.Add("NAME", &use.Bind(ContextUse).name, "the context's name", {.required = true});
  Command& remove =
      context.AddCommand("delete", "remove a context and its credential from this machine",
                         "halo context delete staging");
  remove.Add("NAME", &remove.Bind(ContextDelete).name, "the context's name", {.required = true});
}

}  // namespace

void AddLoginCommands(Command& halo) {
  Command& login = halo.AddCommand("login", "log in to a server, and make it the current context",
                                   "halo login https://halo.example.com");
  LoginFlags& flags = login.Bind(LoginRun);
  login.Add("URL,--server", &flags.server.url, "the server's URL; without it, the current server");
  login.Add("--name", &flags.name, "the context's name; without it, the URL's host");
  login.Add("--no-browser", &flags.no_browser, "print a code to enter in a browser elsewhere");
  login.Add("--with-token", &flags.with_token,
            "read a token, or a name:token line, from standard input",
            {.excludes = {"--no-browser"}});
  login.Add("--ca-file", &flags.server.ca_file, "further CA certificates to trust, in PEM");
  AddContextCommands(halo);
  Command& logout = halo.AddCommand(
      "logout", "end all your sessions, and remove the stored credential", "halo logout");
  AddServerFlags(logout, logout.Bind(LogoutRun));
}

}  // namespace api::cli
