#include "api/policy/proposals/origin.h"

#include <filesystem>

#include <absl/strings/str_format.h>
#include <re2/re2.h>

#include "api/http_client/transfer.h"
#include "api/identity/fetch.h"
#include "api/policy/fields.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/text.h"

namespace api::proposals {
namespace {

constexpr char kForgeKinds[] = "github, gitlab, gitea, forgejo";

struct PublicForge {
  std::string_view host;
  std::string_view ssh_host;  // It serves ssh on port 443.
  std::string_view kind;
};
constexpr PublicForge kPublicForges[] = {{"github.com", "ssh.github.com", "github"},
                                         {"gitlab.com", "altssh.gitlab.com", "gitlab"},
                                         {"gitea.com", "gitea.com", "gitea"},
                                         {"codeberg.org", "codeberg.org", "forgejo"}};

struct RemoteAddress {
  bool is_http() const { return scheme == "http" || scheme == "https"; }

  std::string scheme;
  std::string host;  // It is empty for a directory.
  std::string port;  // It begins with its colon.
  std::string path;
};

RemoteAddress ParseRemote(const std::string& text) {
  static const RE2 url(R"(([a-z+]+)://(?:[^/]*@)?(\w[\w.-]*|\[[\w:.]+\])(:\d+)?/(.+))");
  static const RE2 scp(R"((?:[^/@:]+@)?(\w[\w.-]*|\[[\w:.]+\]):(/?[^/].*))");
  RemoteAddress remote;
  if (!RE2::FullMatch(text, url, &remote.scheme, &remote.host, &remote.port, &remote.path) &&
      !RE2::FullMatch(text, scp, &remote.host, &remote.path)) {
    return {};
  }
  remote.host = engine::LowerCase(remote.host);
  remote.path = std::string(engine::Trim(remote.path, "/"));
  remote.path.resize(remote.path.size() - (remote.path.ends_with(".git") ? 4 : 0));
  return remote;
}

// The host may be an alias of ssh's configuration.
std::string WebHostOfSsh(const std::string& directory, std::string host, const Limit& limit) {
  static const RE2 real_name(R"((?m)^hostname (\w[\w.-]*)$)");
  RE2::PartialMatch(RunProgram(directory, {"ssh", "-G", host}, limit).value_or(""), real_name,
                    &host);
  const PublicForge* known = std::ranges::find(kPublicForges, host, &PublicForge::ssh_host);
  return known == std::end(kPublicForges) ? host : std::string(known->host);
}

std::string SchemeHostAndPort(const std::string& url) {
  const UrlOrigin parts = OriginOfUrl(url);
  return parts.scheme + "://" + engine::LowerCase(parts.host) + ":" + parts.port;
}

// Replaces the site by the configured one, which may have a path.
absl::Status UseForgeUrl(const ForgeSettings& forge, const RemoteAddress& remote, Origin& origin) {
  const std::string site(engine::Trim(forge.url, "/"));
  if (remote.is_http()) {
    const std::size_t slash = site.find('/', site.find("://") + 3);
    const std::string prefix = slash == std::string::npos ? "" : site.substr(slash + 1) + "/";
    if (!GUARD("forges.own-origin", SchemeHostAndPort(site) == SchemeHostAndPort(origin.site) &&
                                        origin.project.starts_with(prefix))) {
      return absl::FailedPreconditionError(
          absl::StrFormat("origin is on %s and not below %s", origin.site, forge.url_name));
    }
    origin.project.erase(0, prefix.size());
  }
  origin.site = site;
  return absl::OkStatus();
}

absl::Status ChooseForgeApi(const ForgeSettings& forge, Origin& origin) {
  if (!GUARD("forges.tls", IsSecureUrl(origin.site))) {
    return absl::FailedPreconditionError(absl::StrFormat(
        "origin is on %s, but the token goes only over https, or http on loopback", origin.site));
  }
  const std::string host = engine::LowerCase(OriginOfUrl(origin.site).host);
  const bool is_github_cloud = host == "github.com" || host.ends_with(".ghe.com");
  origin.kind = forge.kind.empty() && is_github_cloud ? "github" : forge.kind;
  if (origin.kind.empty()) {
    const PublicForge* known = std::ranges::find(kPublicForges, host, &PublicForge::host);
    if (known == std::end(kPublicForges)) {
      return absl::FailedPreconditionError(
          absl::StrFormat("set %s to what runs on %s: %s", forge.kind_name, host, kForgeKinds));
    }
    origin.kind = known->kind;
  }
  const auto slashes = std::ranges::count(origin.project, '/');
  if (slashes == 0 || (slashes > 1 && origin.kind != "gitlab")) {
    return absl::FailedPreconditionError(absl::StrFormat(
        "the path of origin is not OWNER/REPOSITORY; set %s if the forge's own URL has a path",
        forge.url_name));
  }
  if (origin.kind == "github") {
    origin.api = is_github_cloud ? "https://api." + host : origin.site + "/api/v3";
  } else {
    origin.api = origin.site + (origin.kind == "gitlab" ? "/api/v4" : "/api/v1");
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::string> ReadForgeToken(const ForgeSettings& forge) {
  absl::StatusOr<std::string> token = ReadBearerFile(forge.token_file);
  if (token.ok()) {
    return token;
  }
  // The other error quotes the path, where somebody may have put the token itself.
  return absl::FailedPreconditionError(absl::StrFormat(
      "%s must name a file that %s", forge.token_name,
      absl::IsNotFound(token.status()) ? "Halo can read" : "holds one token and nothing else"));
}

absl::Status CheckForgeSettings(const ForgeSettings& forge) {
  if (forge.token_file.empty()) {
    return forge.kind.empty() && forge.url.empty()
               ? absl::OkStatus()
               : absl::FailedPreconditionError(absl::StrFormat(
                     "%s needs %s", forge.kind.empty() ? forge.url_name : forge.kind_name,
                     forge.token_name));
  }
  if (!forge.kind.empty() && !policy::IsOneOf(forge.kind, kForgeKinds)) {
    return absl::FailedPreconditionError(
        absl::StrFormat("%s must be one of %s", forge.kind_name, kForgeKinds));
  }
  if (!forge.url.empty() &&
      (!IsSecureUrl(forge.url) || forge.url.find_first_of("?#") != std::string::npos)) {
    return absl::FailedPreconditionError(absl::StrFormat(
        "%s must be an https URL without a user or a query (http is allowed only on loopback)",
        forge.url_name));
  }
  return ReadForgeToken(forge).status();
}

absl::StatusOr<Origin> FindOrigin(const Repository& repository, const Limit& limit) {
  const ForgeSettings& forge = repository.forge;
  if (std::error_code error; !std::filesystem::is_directory(repository.directory, error)) {
    return absl::FailedPreconditionError(repository.directory + " is not a directory");
  }
  ASSIGN_OR_RETURN(const std::string url,
                   RunGit(repository.directory, {"remote", "get-url", "--push", "origin"}, limit));
  const RemoteAddress remote = ParseRemote(url);
  if (remote.host.empty()) {
    if (forge.token_file.empty()) {
      return Origin{.project = url};
    }
    return absl::FailedPreconditionError("origin is not the https or ssh URL of a forge");
  }
  Origin origin{.project = remote.path};
  if (remote.is_http()) {
    origin.site = remote.scheme + "://" + remote.host + remote.port;
  } else if (forge.url.empty()) {
    origin.site = "https://" + WebHostOfSsh(repository.directory, remote.host, limit);
  }
  if (!forge.url.empty()) {
    RETURN_IF_ERROR(UseForgeUrl(forge, remote, origin));
  }
  if (!forge.token_file.empty()) {
    RETURN_IF_ERROR(ChooseForgeApi(forge, origin));
  }
  return origin;
}

absl::StatusOr<std::string> RunGit(const std::string& directory, std::vector<std::string> arguments,
                                   const Limit& limit, const ProgramExtras& extras) {
  // What git detaches would stay a zombie of a server that is process 1.
  arguments.insert(arguments.begin(),
                   {"git", "-c", "core.autocrlf=false", "-c", "core.fsmonitor=", "-c",
                    "gc.autoDetach=false", "-c", "maintenance.autoDetach=false"});
  return RunProgram(directory, std::move(arguments), limit, extras);
}

absl::StatusOr<std::string> RunGitOnOrigin(const Repository& repository, const Origin& origin,
                                           std::vector<std::string> arguments, const Limit& limit) {
  if (!repository.is_dedicated) {
    // The maintenance of a user's checkout could take all the time.
    arguments.insert(arguments.begin(), {"-c", "maintenance.auto=false"});
  }
  ProgramExtras extras;
  if (!origin.api.empty()) {
    ASSIGN_OR_RETURN(extras.secret, ReadForgeToken(repository.forge));
    extras.variables = {"HALO_FORGE_PASSWORD=" + extras.secret};
    const std::string site = SchemeHostAndPort(origin.site);
    const std::string scope = GUARD("forges.git-scope", site.empty()) ? "" : site + ".";
    const std::string key = "credential." + scope + "helper=";
    const std::string helper = absl::StrFormat(
        R"(!f() { [ "$1" != get ] || printf '%%s\n' username=%s "password=$%s"; }; f)",
        origin.kind == "github" ? "x-access-token" : "oauth2", "HALO_FORGE_PASSWORD");
    // The empty value turns the other helpers off, which would store the token.
    arguments.insert(arguments.begin(), {"-c", key, "-c", key + helper});
    if (site.starts_with("http://")) {
      arguments.insert(arguments.begin(), {"-c", "http." + site + ".proxy="});
    }
  }
  return RunGit(repository.directory, std::move(arguments), limit, extras);
}

}  // namespace api::proposals
