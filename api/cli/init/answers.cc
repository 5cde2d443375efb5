// Takes the answers of `halo init` from flags or from a terminal, and checks them.

#include <filesystem>
#include <iostream>

#include <absl/strings/str_format.h>
#include <re2/re2.h>
#include <termios.h>
#include <unistd.h>

#include "api/cli/core/terminal.h"
#include "api/cli/init/setup.h"
#include "api/common/quoting.h"
#include "api/common/text_file.h"
#include "api/common/typed_groups.h"
#include "api/http_client/transfer.h"
#include "api/identity/fetch.h"
#include "api/policy/policy.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/base/text.h"

namespace api::cli::init {
namespace {

constexpr std::size_t kMaxAnswerBytes = 4000;  // A terminal cuts a line at 4,095.

// Each returns what an answer must be, or nothing if it is that.
using AnswerRule = std::string (*)(const std::string& answer);

std::string LineRule(const std::string& text) {
  return !text.empty() && text.size() <= kMaxAnswerBytes && Printable(text) == text
             ? ""
             : "one line of UTF-8 with 1 to 4,000 bytes and no control character";
}

std::string ServerUrlRule(const std::string& url) {
  static const RE2 local(R"(http://[^/]+/?)");
  const bool has_form = url.starts_with("https://") || RE2::FullMatch(url, local);
  return has_form && GUARD("init.secure-url", IsSecureUrl(url)) && IsWordWith(url, "-._~:/[]%") &&
                 OriginOfUrl(url).port != "0"
             ? LineRule(url)
             : absl::StrFormat(
                   "an https URL without a query, or http on this machine without a path, such as "
                   "https://halo.example.com or %s",
                   kLocalUrl);
}

std::string IssuerUrlRule(const std::string& url) {
  return IsSecureUrl(url) && url.find_first_of("?#") == std::string::npos
             ? LineRule(url)
             : "the provider's https URL, such as https://login.example.com";
}

std::string DatabaseUrlRule(const std::string& url) {
  static const RE2 form(R"((postgres(ql)?://|[a-z_]+ *=).*)");
  return RE2::FullMatch(url, form) ? LineRule(url)
                                   : "one line such as postgresql://USER:PASSWORD@HOST/DATABASE";
}

std::string YesOrNoRule(const std::string& answer) {
  static const RE2 form("(?i)y|yes|n|no");
  return RE2::FullMatch(answer, form) ? "" : "yes or no";
}

absl::Status CheckAnswer(const char* what, const std::string& answer, AnswerRule rule) {
  const std::string wanted = rule(answer);
  return wanted.empty() ? absl::OkStatus()
                        : absl::InvalidArgumentError(std::string(what) + " must be " + wanted);
}

enum class Asked { kOptional, kRequired, kSecret };

// Asks until the answer is valid. A secret is optional, and the terminal does not show it.
absl::StatusOr<std::string> AskOnTerminal(const std::string& question, AnswerRule rule,
                                          Asked asked) {
  while (true) {
    termios before = {};
    const bool hides = !GUARD("init.hidden-secret", asked != Asked::kSecret) &&
                       tcgetattr(STDIN_FILENO, &before) == 0;
    if (hides) {
      termios silent = before;
      silent.c_lflag = (silent.c_lflag & ~static_cast<tcflag_t>(ECHO)) | ECHONL;
      tcsetattr(STDIN_FILENO, TCSANOW, &silent);
    }
    std::cerr << question << ": " << std::flush;
    std::string line;
    const bool has_line = static_cast<bool>(std::getline(std::cin, line));
    if (hides) {
      tcsetattr(STDIN_FILENO, TCSANOW, &before);
    }
    if (!has_line) {
      std::cerr << "\n";
      return absl::CancelledError("the input ended, so nothing was written");
    }
    std::string answer(engine::Trim(line, " \t\r"));
    if ((answer.empty() && asked != Asked::kRequired) || rule(answer).empty()) {
      return answer;
    }
    std::cerr << "  This must be " << rule(answer) << ".\n";
  }
}

absl::Status AskForClientSecret(Setup& setup) {
  ASSIGN_OR_RETURN(setup.client_secret,
                   AskOnTerminal("The client's secret, not shown [none: a public client]", LineRule,
                                 Asked::kSecret));
  return absl::OkStatus();
}

absl::Status AskForClient(Setup& setup) {
  ASSIGN_OR_RETURN(setup.client_id,
                   AskOnTerminal("The id of Halo's client there", LineRule, Asked::kRequired));
  RETURN_IF_ERROR(AskForClientSecret(setup));
  ASSIGN_OR_RETURN(const std::string groups,
                   AskOnTerminal("The group of admins [none]", LineRule, Asked::kOptional));
  setup.admin_groups = TypedGroups({groups});
  ASSIGN_OR_RETURN(
      const std::string domains,
      AskOnTerminal("The mail domain of those who may log in [any]", LineRule, Asked::kOptional));
  setup.allowed_domains = TypedGroups({domains});
  return absl::OkStatus();
}

absl::Status AskForAll(Setup& setup) {
  std::cerr << "Press Enter to take the answer in brackets.\n";
  ASSIGN_OR_RETURN(setup.url, AskOnTerminal(absl::StrFormat("The server's URL [%s]", kLocalUrl),
                                            ServerUrlRule, Asked::kOptional));
  ASSIGN_OR_RETURN(setup.issuer,
                   AskOnTerminal("The URL of your OpenID Connect provider [none: only a token]",
                                 IssuerUrlRule, Asked::kOptional));
  if (!setup.issuer.empty()) {
    RETURN_IF_ERROR(AskForClient(setup));
  }
  ASSIGN_OR_RETURN(setup.database_url,
                   AskOnTerminal("The URL of a Postgres database, not shown [none: local files]",
                                 DatabaseUrlRule, Asked::kSecret));
  ASSIGN_OR_RETURN(
      const std::string wants_stock,
      AskOnTerminal("Do you want HyperFleet's kinds, such as Cluster? They need its adapters [yes]",
                    YesOrNoRule, Asked::kOptional));
  setup.has_stock_kinds = !engine::LowerCase(wants_stock).starts_with('n');
  return absl::OkStatus();
}

absl::StatusOr<std::string> SecretOfFlag(const char* flag, const std::optional<std::string>& path,
                                         AnswerRule rule) {
  if (!path) {
    return "";
  }
  ASSIGN_OR_RETURN(std::string text, ReadSecretFile(*path, nullptr));
  RETURN_IF_ERROR(CheckAnswer(absl::StrFormat("the text in %s", flag).c_str(), text, rule));
  return text;
}

std::string PluralOfKind(const std::string& kind) {
  static const RE2 hissing(".*(s|x|z|ch|sh)");
  static const RE2 consonant_y(".*[^aeiou]y");
  const std::string word = engine::LowerCase(kind);
  if (RE2::FullMatch(word, consonant_y)) {
    return word.substr(0, word.size() - 1) + "ies";
  }
  return word + (RE2::FullMatch(word, hissing) ? "es" : "s");
}

absl::Status ReadKinds(const std::vector<std::string>& typed, Setup& setup) {
  static const RE2 form(R"(([A-Z][A-Za-z0-9]{0,59})(?::([\w.-]+(?:,[\w.-]+)*))?)");
  std::vector<projections::EntityDescriptor> all;
  if (setup.has_stock_kinds) {
    all = projections::Registry::Stock().entities();
  }
  for (const std::string& text : typed) {
    projections::EntityDescriptor kind;
    std::string adapters;
    if (!RE2::FullMatch(text, form, &kind.kind, &adapters)) {
      return absl::InvalidArgumentError(
          "--kind must be a capital and up to 59 letters or digits, and may name adapters after a "
          "colon, as in Database:provisioner,backup");
    }
    kind.plural = PluralOfKind(kind.kind);
    kind.required_adapters = TypedGroups({adapters});
    setup.kinds.push_back(kind);
    all.push_back(std::move(kind));
  }
  const absl::Status valid = projections::Registry::Create(std::move(all)).status();
  const char* context = setup.has_stock_kinds ? "--kind is added to the stock kinds; " : "--kind: ";
  return valid.ok() ? valid : absl::InvalidArgumentError(context + engine::MessageOf(valid));
}

absl::Status ReadProvider(const InitFlags& flags, Setup& setup) {
  setup.issuer = flags.issuer;
  setup.client_id = flags.client_id;
  setup.admin_groups = TypedGroups(flags.admin_groups);
  setup.allowed_domains = TypedGroups(flags.allowed_domains);
  if (flags.issuer.empty() && flags.client_id.empty() && flags.admin_groups.empty() &&
      flags.allowed_domains.empty() && !flags.client_secret_file) {
    return absl::OkStatus();
  }
  RETURN_IF_ERROR(CheckAnswer("--issuer", setup.issuer, IssuerUrlRule));
  RETURN_IF_ERROR(CheckAnswer("--client-id", setup.client_id, LineRule));
  for (const std::string& group : setup.admin_groups) {
    RETURN_IF_ERROR(CheckAnswer("--admin-group", group, LineRule));
  }
  // An empty variable in a script must not let every domain in.
  if (!flags.allowed_domains.empty() && setup.allowed_domains.empty()) {
    return absl::InvalidArgumentError("--allowed-domain must be a domain, such as example.com");
  }
  ASSIGN_OR_RETURN(setup.client_secret,
                   SecretOfFlag("--client-secret-file", flags.client_secret_file, LineRule));
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<Setup> ReadSetup(const InitFlags& flags, const std::string& directory) {
  RETURN_IF_ERROR(CheckAnswer("DIR", directory, LineRule));
  Setup setup;
  setup.directory = directory;
  setup.data_dir = setup.PathOf("data");
  const std::string name = engine::LowerCase(std::filesystem::path(directory).filename().string());
  setup.org = !flags.org.empty() ? flags.org : policy::IsValidName(name) ? name : "example";
  if (!policy::IsValidName(setup.org)) {
    return absl::InvalidArgumentError(
        "--org must have up to 63 lower-case letters, digits, dots, dashes or underscores");
  }
  setup.url = flags.url;
  if (!flags.url.empty()) {
    RETURN_IF_ERROR(CheckAnswer("--url", flags.url, ServerUrlRule));
  }
  setup.has_stock_kinds = !flags.no_stock_kinds;
  RETURN_IF_ERROR(ReadKinds(flags.kinds, setup));
  RETURN_IF_ERROR(ReadProvider(flags, setup));
  ASSIGN_OR_RETURN(setup.database_url,
                   SecretOfFlag("--database-url-file", flags.database_url_file, DatabaseUrlRule));
  if (isatty(STDIN_FILENO) == 1 && isatty(STDERR_FILENO) == 1) {
    if ((flags.url + flags.org + flags.issuer).empty() && !flags.database_url_file &&
        flags.kinds.empty() && !flags.no_stock_kinds) {
      RETURN_IF_ERROR(AskForAll(setup));
    } else if (!flags.issuer.empty() && !flags.client_secret_file) {
      RETURN_IF_ERROR(AskForClientSecret(setup));
    }
  }
  setup.url = setup.url.empty() ? kLocalUrl : std::string(engine::Trim(setup.url, "/"));
  return setup;
}

}  // namespace api::cli::init
