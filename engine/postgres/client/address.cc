#include "engine/postgres/client/address.h"

#include <algorithm>
#include <initializer_list>
#include <memory>
#include <string_view>

#include <absl/strings/str_format.h>
#include <arpa/inet.h>
#include <libpq-fe.h>

#include "engine/base/cures.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/text.h"
#include "engine/postgres/client/authorities.h"

namespace engine::postgres::inline libhalo {
namespace {

struct FreeOptions {
  void operator()(PQconninfoOption* options) const { PQconninfoFree(options); }
};
using ConninfoOptions = std::unique_ptr<PQconninfoOption, FreeOptions>;

constexpr std::string_view kEncodingHint =
    "in a user name or password write @ as %40, / as %2F, ? as %3F and % as %25";

constexpr std::string_view kSearchPathSetting = "search_path=";
constexpr std::string_view kRoleSetting = "role=";

// For each keyword whose value comes from the environment, the name of its variable.
using Variables = std::map<std::string, std::string>;

// `keywords` are those whose values have led to the refusal.
absl::Status Refusal(std::string message, const Variables& variables,
                     std::initializer_list<const char*> keywords) {
  for (const char* keyword : keywords) {
    if (const auto found = variables.find(keyword); found != variables.end()) {
      message += absl::StrFormat("; the environment variable %s sets %s", found->second, keyword);
    }
  }
  return absl::InvalidArgumentError(message);
}

// Libpq ends the credentials at the first `@` and finds none behind a `/`. It would take the rest
// of such a password for a host, and messages would show it. A database name may contain `@`.
bool HasUnencodedCredentials(std::string_view url) {
  if (!url.starts_with("postgresql://") && !url.starts_with("postgres://")) {
    return false;
  }
  url.remove_prefix(url.find("//") + 2);
  if (url.find('@') < url.find('/')) {
    url.remove_prefix(url.find('@') + 1);
  }
  url = url.substr(0, url.find('?'));
  return url.find('@') < url.rfind('/');
}

// Returns the key that libpq's `error` calls unknown, unless it may be a piece of a password.
std::optional<std::string_view> UnknownKey(std::string_view url, std::string_view error) {
  if (!error.starts_with("invalid URI query parameter: \"") &&
      !error.starts_with("invalid connection option \"")) {
    return std::nullopt;
  }
  error.remove_prefix(error.find('"') + 1);
  const std::string_view key = error.substr(0, error.rfind('"'));
  const auto is_word = [](char c) {
    return c == '_' || IsDigit(c) || (LowerAscii(c) >= 'a' && LowerAscii(c) <= 'z');
  };
  const std::size_t at = url.rfind(key);
  // These come from other drivers and from later versions of libpq.
  constexpr std::string_view kUsualKeys[] = {
      "currentSchema", "gssdelegation", "load_balance_hosts", "pgbouncer",   "pool_max_conns",
      "require_auth",  "schema",        "search_path",        "sslcertmode", "sslnegotiation"};
  const bool may_be_secret = url.find("password") < at || url.find('@', at) != std::string::npos;
  if (key.empty() || !std::ranges::all_of(key, is_word) || at == std::string::npos ||
      (may_be_secret && std::ranges::count(kUsualKeys, key) == 0)) {
    return std::nullopt;
  }
  return key;
}

// Says what is wrong with a URL that was copied from a shell or from another driver's settings.
// Returns nothing for any other text.
std::string_view FaultOfBeginning(std::string_view url) {
  if (url.starts_with('"') || url.starts_with('\'')) {
    return "begins with a quote; remove the quotes around it";
  }
  if (url.starts_with("jdbc:")) {
    return "begins with jdbc:; remove that, and the parameters that only JDBC knows";
  }
  const std::size_t end = url.find("://");
  const std::string_view head = url.substr(0, end);
  if (end == std::string_view::npos || head == "postgresql" || head == "postgres") {
    return "";
  }
  if (head.ends_with("postgresql") || head.ends_with("postgres")) {
    return "has other text in front of it, such as DATABASE_URL= or psql; keep only the URL, "
           "without quotes";
  }
  return head.find('=') == std::string_view::npos
             ? "has a scheme that libpq does not know; begin it with postgresql://"
             : "";
}

// Libpq's own message can quote the URL, and with it a password.
absl::Status InvalidUrl(std::string_view url, std::string_view error) {
  if (const std::string_view fault = FaultOfBeginning(url); !fault.empty()) {
    return absl::InvalidArgumentError("the database URL " + std::string(fault));
  }
  const std::optional<std::string_view> key = UnknownKey(url, error);
  if (!key.has_value()) {
    return absl::InvalidArgumentError(
        absl::StrFormat("the database URL is not a valid connection URL, or has a key that libpq "
                        "does not know; %s",
                        kEncodingHint));
  }
  const bool names_schema = key == "search_path" || key == "schema" || key == "currentSchema";
  return absl::InvalidArgumentError(absl::StrFormat(
      "the database URL has the key %s, which this machine's libpq %d does not know; %s", *key,
      PQlibVersion() / 10000,
      names_schema ? "write options=-csearch_path%3DSCHEMA instead" : "remove it"));
}

// What the URL says, over what the environment and libpq say. It lacks libpq's default sslmode,
// because ChooseAuthorities has the last word on that.
absl::StatusOr<ServerParams> ParseUrl(const std::string& url, Variables& variables) {
  if (!GUARD("postgres.url-credentials", !HasUnencodedCredentials(url))) {
    return absl::InvalidArgumentError(
        absl::StrFormat("the database URL has an @ in an unexpected place; %s", kEncodingHint));
  }
  char* error = nullptr;
  const ConninfoOptions given(PQconninfoParse(url.c_str(), &error));
  if (given == nullptr) {
    const std::unique_ptr<char, decltype(&PQfreemem)> owner(error, PQfreemem);
    return InvalidUrl(url, error == nullptr ? "" : error);
  }
  ServerParams params;
  const auto take = [&](const PQconninfoOption* option, bool is_default) {
    for (; option->keyword != nullptr; ++option) {
      if (option->val == nullptr || option->val[0] == '\0') {
        continue;
      }
      params[option->keyword] = option->val;
      const bool is_built_in =
          option->compiled != nullptr && std::string_view(option->val) == option->compiled;
      if (is_default && !is_built_in && option->envvar != nullptr) {
        variables[option->keyword] = option->envvar;
      } else {
        variables.erase(option->keyword);
      }
    }
  };
  const ConninfoOptions defaults(PQconndefaults());
  if (defaults == nullptr) {
    return absl::ResourceExhaustedError("no memory to read the database URL");
  }
  take(defaults.get(), /*is_default=*/true);
  if (ParamOf(params, "sslmode") == "prefer") {
    params.erase("sslmode");
  }
  take(given.get(), /*is_default=*/false);
  if (params.contains("service")) {
    return Refusal("a database connection may not use a service file", variables, {"service"});
  }
  return params;
}

std::vector<std::string> SplitList(const ServerParams& params, const std::string& name) {
  std::vector<std::string> items;
  const auto found = params.find(name);
  if (found == params.end()) {
    return items;
  }
  std::string_view rest = found->second;
  for (;;) {
    const std::size_t comma = rest.find(',');
    items.emplace_back(rest.substr(0, comma));
    if (comma == std::string_view::npos) {
      return items;
    }
    rest.remove_prefix(comma + 1);
  }
}

bool IsLoopback(const std::string& host) {
  in_addr v4{};
  if (inet_pton(AF_INET, host.c_str(), &v4) == 1) {
    return (ntohl(v4.s_addr) >> 24) == 127;
  }
  in6_addr v6{};
  if (inet_pton(AF_INET6, host.c_str(), &v6) == 1) {
    return IN6_IS_ADDR_LOOPBACK(&v6);
  }
  return host == "localhost";
}

// The address counts, not the name: `host` is only what a certificate is compared with as soon as
// there is a `hostaddr`.
bool IsThisMachine(const ServerParams& server) {
  const std::string address = ParamOf(server, "hostaddr");
  const std::string host = ParamOf(server, "host");
  if (!address.empty()) {
    return IsLoopback(address);
  }
  return IsSocketPath(host) || IsLoopback(host);
}

// An empty place in a list is not the default, as it looks, but whatever the environment says when
// the connection is made.
bool HasHole(const std::vector<std::string>& list) {
  return list.size() > 1 && std::ranges::count(list, "") != 0;
}

absl::StatusOr<std::vector<ServerParams>> SplitServers(const ServerParams& params,
                                                       const Variables& variables) {
  const std::vector<std::string> hosts = SplitList(params, "host");
  const std::vector<std::string> addresses = SplitList(params, "hostaddr");
  const std::vector<std::string> ports = SplitList(params, "port");
  const std::size_t count = std::max<std::size_t>({1, hosts.size(), addresses.size()});
  const auto fits = [count](const std::vector<std::string>& list) {
    return list.empty() || list.size() == count;
  };
  if (!fits(hosts) || !fits(addresses) || (!fits(ports) && ports.size() != 1)) {
    return Refusal("the database's lists of hosts and ports differ in length", variables,
                   {"host", "hostaddr", "port"});
  }
  if (!GUARD("postgres.url-list", !HasHole(hosts) && !HasHole(addresses))) {
    return Refusal("the database's list of hosts has an empty place", variables,
                   {"host", "hostaddr"});
  }
  std::vector<ServerParams> servers(count, params);
  const auto put = [&servers](const std::string& name, const std::vector<std::string>& list) {
    for (std::size_t i = 0; i < servers.size() && !list.empty(); ++i) {
      servers[i][name] = list.size() == 1 ? list.front() : list[i];
    }
  };
  put("host", hosts);
  put("hostaddr", addresses);
  put("port", ports);
  return servers;
}

bool IsSpace(char c) {
  return c == ' ' || (c >= '\t' && c <= '\r');
}

// The words of libpq's `options`, as the server takes them apart.
std::vector<std::string> Words(std::string_view options) {
  std::vector<std::string> words;
  bool in_word = false;
  for (std::size_t i = 0; i < options.size(); ++i) {
    const char c = options[i];
    if (IsSpace(c)) {
      in_word = false;
      continue;
    }
    if (!in_word) {
      words.emplace_back();
      in_word = true;
    }
    const bool is_escape = c == '\\' && i + 1 < options.size();
    words.back().push_back(is_escape ? options[++i] : c);
  }
  return words;
}

// Returns the `name=value` of each setting in `options`. A word without a dash is a provider's, not
// a setting.
std::vector<std::string> SettingsOf(const std::string& options) {
  std::vector<std::string> settings;
  bool expects_setting = false;
  for (std::string_view word : Words(options)) {
    if (word == "-c" && !expects_setting) {
      expects_setting = true;
      continue;
    }
    if (!expects_setting && !word.starts_with('-')) {
      continue;
    }
    if (!expects_setting) {
      word.remove_prefix(std::min<std::size_t>(2, word.size()));
    }
    expects_setting = false;
    settings.emplace_back(word);
  }
  return settings;
}

// Returns the value of the last setting in the server's `options` that begins with `prefix`.
std::optional<std::string> SettingOf(const ServerParams& server, std::string_view prefix) {
  std::optional<std::string> value;
  for (const std::string& setting : SettingsOf(ParamOf(server, "options"))) {
    if (setting.starts_with(prefix)) {
      value = setting.substr(prefix.size());
    }
  }
  return value;
}

// The search path says where our tables are, and the role whose rights apply. Whatever else a
// session needs we set ourselves; a setting hidden in a URL could only weaken it.
bool AreHarmless(const std::string& options) {
  return std::ranges::all_of(SettingsOf(options), [](const std::string& setting) {
    return setting.starts_with(kSearchPathSetting) || setting.starts_with(kRoleSetting);
  });
}

// Reads a list of SQL identifiers. Outside of double quotes, case and blanks do not count.
std::vector<std::string> IdentifiersOf(std::string_view list) {
  std::vector<std::string> names(1);
  bool is_quoted = false;
  for (std::size_t i = 0; i < list.size(); ++i) {
    const char c = list[i];
    if (is_quoted && list.substr(i).starts_with("\"\"")) {
      names.back() += list[++i];
    } else if (c == '"') {
      is_quoted = !is_quoted;
    } else if (is_quoted) {
      names.back() += c;
    } else if (c == ',') {
      names.emplace_back();
    } else if (!IsSpace(c)) {
      names.back() += LowerAscii(c);
    }
  }
  return names;
}

// Refuses what would make `sslmode=verify-full` mean something else than it says.
absl::Status CheckEncryption(ServerParams& server, const Variables& variables) {
  if (!GUARD("postgres.tls", ParamOf(server, "sslmode") == "verify-full")) {
    return Refusal(
        absl::StrFormat("database host %s is not this machine and sslmode is not verify-full; "
                        "%s allows it",
                        Describe(server), CuresOfProgram().insecure_tls),
        variables, {"host", "hostaddr", "sslmode"});
  }
  // With Kerberos encryption libpq does without TLS, and so without looking at a certificate.
  if (!GUARD("postgres.tls-kerberos", ParamOf(server, "gssencmode") != "require")) {
    return Refusal(absl::StrFormat("gssencmode=require takes the place of TLS; %s allows it",
                                   CuresOfProgram().insecure_tls),
                   variables, {"gssencmode"});
  }
  server["gssencmode"] = "disable";
  const std::string least = ParamOf(server, "ssl_min_protocol_version");
  if (!GUARD("postgres.tls-version", least.empty() || least == "TLSv1.2" || least == "TLSv1.3")) {
    return Refusal(absl::StrFormat("ssl_min_protocol_version is below TLSv1.2; %s allows it",
                                   CuresOfProgram().insecure_tls),
                   variables, {"ssl_min_protocol_version"});
  }
  return absl::OkStatus();
}

absl::Status CheckSession(bool many, const ServerParams& server, const Variables& variables) {
  if (!GUARD("postgres.url-options", AreHarmless(ParamOf(server, "options")))) {
    return Refusal("a database connection's options may set only the search_path and the role",
                   variables, {"options"});
  }
  const std::string wanted = ParamOf(server, "target_session_attrs");
  if (many && !wanted.empty() && wanted != "any" && wanted != "read-write" && wanted != "primary") {
    return Refusal("target_session_attrs has to be read-write: a standby cannot be written",
                   variables, {"target_session_attrs"});
  }
  return absl::OkStatus();
}

// A connection that died without a word must not be waited for until the kernel gives up.
void AddDefaults(const std::string& application_name, ServerParams& server) {
  server.emplace("keepalives_idle", "10");
  server.emplace("keepalives_interval", "3");
  server.emplace("keepalives_count", "3");
  server.emplace("tcp_user_timeout", "15000");
  server.emplace("application_name", application_name);
  server["client_encoding"] = "UTF8";
  server["target_session_attrs"] = "any";
}

}  // namespace

absl::StatusOr<std::vector<ServerParams>> ParseAddress(const std::string& url, bool insecure_tls,
                                                       const std::string& application_name) {
  const std::string trimmed(Trim(url, " \t\r\n"));
  if (trimmed.empty()) {
    return absl::InvalidArgumentError("the database URL is empty");
  }
  Variables variables;
  ASSIGN_OR_RETURN(const ServerParams params, ParseUrl(trimmed, variables));
  ASSIGN_OR_RETURN(std::vector<ServerParams> servers, SplitServers(params, variables));
  const bool many = servers.size() > 1;
  for (ServerParams& server : servers) {
    const bool must_verify = !insecure_tls && !IsThisMachine(server);
    ChooseAuthorities(must_verify, server);
    if (must_verify) {
      RETURN_IF_ERROR(CheckEncryption(server, variables));
    }
    RETURN_IF_ERROR(CheckSession(many, server, variables));
    AddDefaults(application_name, server);
  }
  return servers;
}

std::string ParamOf(const ServerParams& params, const std::string& name) {
  const auto found = params.find(name);
  return found == params.end() ? "" : found->second;
}

std::optional<std::vector<std::string>> SearchPathOf(const ServerParams& server) {
  const std::optional<std::string> path = SettingOf(server, kSearchPathSetting);
  return path ? std::optional(IdentifiersOf(*path)) : std::nullopt;
}

std::string RoleOf(const ServerParams& server) {
  return SettingOf(server, kRoleSetting).value_or("");
}

bool IsSocketPath(const std::string& host) {
  return host.empty() || host.front() == '/' || host.front() == '@';
}

std::string Describe(const ServerParams& server) {
  std::string host = ParamOf(server, "host");
  if (host.empty()) {
    host = ParamOf(server, "hostaddr");
  }
  return absl::StrFormat("%s:%s/%s", host.empty() ? "local socket" : host, ParamOf(server, "port"),
                         ParamOf(server, "dbname"));
}

}  // namespace engine::postgres::inline libhalo
