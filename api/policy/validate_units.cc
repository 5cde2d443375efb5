// Checks the tree of units, their directories, and what the root delegates to them.

#include <algorithm>

#include <absl/strings/str_format.h>
#include <re2/re2.h>

#include "api/policy/merge.h"
#include "api/policy/messages.h"
#include "api/policy/validate.h"

namespace api::policy {
namespace {

// These variables redirect traffic or credentials, or make a tool run other code.
constexpr char kReservedVariables[] =
    "(?is).*_BASE_URL|.*_API_KEY|ANTHROPIC_.*|OPENAI_.*|GEMINI_.*|CLAUDE_CODE_.*|AWS_.*|"
    "GOOGLE_.*|OTEL_.*|BASH_FUNC_.*|NODE_.*|LD_.*|DYLD_.*|PYTHON.*|GIT_CONFIG_.*|"
    "NPM_CONFIG_.*|CARGO_.*|RUSTC_.*|SSH_ASKPASS.*|HTTP_PROXY|HTTPS_PROXY|ALL_PROXY|"
    "NO_PROXY|SSL_CERT_FILE|SSL_CERT_DIR|REQUESTS_CA_BUNDLE|CURL_CA_BUNDLE|GIT_SSL_CAINFO|"
    "GIT_SSL_NO_VERIFY|PATH|ENV|BASH_ENV|PROMPT_COMMAND|SHELLOPTS|BASHOPTS|PS4|ZDOTDIR|"
    "HOME|XDG_CONFIG_HOME|PAGER|GIT_PAGER|MANPAGER|LESSOPEN|LESSCLOSE|EDITOR|VISUAL|"
    "GIT_EDITOR|GIT_SSH|GIT_SSH_COMMAND|GIT_ASKPASS|GIT_PROXY_COMMAND|GIT_TEMPLATE_DIR|"
    "GIT_EXEC_PATH|GOFLAGS|RUSTC|PERL5LIB|PERL5OPT|RUBYLIB|RUBYOPT|JDK_JAVA_OPTIONS|"
    "JAVA_TOOL_OPTIONS|_JAVA_OPTIONS|DOTNET_STARTUP_HOOKS|ELECTRON_RUN_AS_NODE|"
    "CLAUDE_CONFIG_DIR|CODEX_HOME|CLOUD_ML_REGION";

using UnitsByDirectory = std::map<std::string_view, const Unit*>;

std::string_view DirectoryOf(std::string_view path) {
  const std::size_t slash = path.rfind('/');
  return path.substr(0, slash == std::string_view::npos ? 0 : slash);
}

// Returns the unit with the innermost directory that contains `path`, or null.
const Unit* EnclosingUnit(const UnitsByDirectory& units, std::string_view path) {
  while (!path.empty()) {
    path = DirectoryOf(path);
    if (const auto found = units.find(path); found != units.end()) {
      return found->second;
    }
  }
  return nullptr;
}

}  // namespace

void CheckDelegation(const Document& root, Findings& findings) {
  static const RE2 reserved(kReservedVariables);
  static const RE2 variable(R"([^=\x00- ]+)");
  std::size_t index = 0;
  for (const std::string& key : NamesAt(root.json, "delegation.envKeys")) {
    const std::string path = ElementPath("delegation.envKeys", index++);
    if (!RE2::FullMatch(key, variable)) {
      findings.Error(root, path, "the entry must be the name of an environment variable");
    } else if (RE2::FullMatch(key, reserved)) {
      findings.Error(root, path,
                     Quoted(key) + " cannot be delegated: it can redirect traffic or run code");
    }
  }
}

// A unit's owners can change everything in its directory, so nothing else may be defined there.
void CheckUnits(const Policy& policy, Findings& findings) {
  UnitsByDirectory directories;
  for (const Unit& unit : policy.units) {
    const std::string_view directory = DirectoryOf(unit.file);
    if (directory.empty() || !directories.emplace(directory, &unit).second) {
      findings.Error(unit, "", "a unit needs a directory of its own below the root");
    }
    if (unit.parent.empty() && !unit.users.empty()) {
      findings.Error(unit, "members.users", "a top-level unit selects its members by groups only");
    }
  }
  for (const Unit& unit : policy.units) {
    const std::vector<const Unit*> chain = UnitChain(policy, unit);
    const Unit* outer = EnclosingUnit(directories, DirectoryOf(unit.file));
    if (chain.empty() && policy.FindUnit(unit.parent) != nullptr) {
      findings.Error(unit, "parent",
                     absl::StrFormat("the parents form a cycle, break off, or exceed %d levels",
                                     kMaxChainLength));
    } else if (outer != nullptr && std::ranges::count(chain, outer) == 0) {
      findings.Error(unit, "",
                     absl::StrFormat("the directory is inside that of %s, which is not an ancestor",
                                     Quoted(outer->name)));
    }
  }
  for (const Document* document : DocumentsOf(policy)) {
    const std::string kind = TextAt(document->json, "kind");
    if (const Unit* owner = EnclosingUnit(directories, document->file);
        owner != nullptr && kind != "Unit") {
      findings.Add({true, absl::StrFormat("units[%.128s]", owner->name),
                    absl::StrFormat("a unit's directory may hold only Unit documents, not %s %s",
                                    kind, Quoted(document->name)),
                    document->file, document->LineOf("kind")});
    }
  }
}

}  // namespace api::policy
