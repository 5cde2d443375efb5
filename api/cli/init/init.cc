// `halo init`: makes the files and the store of an installation, and says what to do next.

#include <filesystem>

#include <absl/strings/str_format.h>
#include <pwd.h>
#include <re2/re2.h>
#include <sys/stat.h>
#include <unistd.h>

#include "api/cli/core/new_files.h"
#include "api/cli/core/nouns.h"
#include "api/cli/core/report.h"
#include "api/cli/core/terminal.h"
#include "api/cli/init/setup.h"
#include "api/common/json_path.h"
#include "api/common/quoting.h"
#include "api/common/text_file.h"
#include "api/policy/load.h"
#include "api/policy/validate.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"

namespace api::cli {
namespace init {
namespace {

namespace fs = std::filesystem;

// deploy/systemd/halo.service.in has these too.
constexpr char kServiceFolder[] = "/etc/halo";
constexpr char kServiceData[] = "/var/lib/halo";
constexpr char kServiceUser[] = "halo";

struct Target {
  std::string directory;          // It is absolute.
  std::optional<passwd> service;  // The user of halo.service, if the files are for that.
};

bool IsNameTaken(const std::string& path) {
  std::error_code error;
  return fs::exists(fs::symlink_status(path, error));
}

absl::Status RefuseToReplace(const std::string& path) {
  return absl::AlreadyExistsError(
      path +
      " exists already, and `halo init` overwrites nothing; edit it, or name another directory");
}

// This runs before the questions, so that nobody answers them in vain.
absl::StatusOr<Target> FindTarget(const std::string& typed) {
  std::error_code error;
  const fs::path path = fs::weakly_canonical(fs::absolute(typed, error), error);
  if (typed.empty() || error || path == "/") {
    return absl::InvalidArgumentError("DIR must be a directory for Halo's files" +
                                      (error ? ": " + error.message() : ""));
  }
  Target target{(path / "").parent_path(), std::nullopt};
  for (const char* name : {"/halo.yaml", "/policy"}) {
    if (IsNameTaken(target.directory + name)) {
      return RefuseToReplace(target.directory + name);
    }
  }
  const bool is_for_service = target.directory == fs::weakly_canonical(kServiceFolder, error);
  const passwd* user = is_for_service ? getpwnam(kServiceUser) : nullptr;
  if (user == nullptr) {
    return target;
  }
  target.service = *user;
  if (geteuid() != 0) {
    return absl::PermissionDeniedError("only root can set up halo.service; run this with sudo");
  }
  static const RE2 names_file(R"((?m)^[ \t]*(HALO|HYPERFLEET)_CONFIG[ \t]*=)");
  if (RE2::PartialMatch(ReadTextFile(target.directory + "/halo.env").value_or(""), names_file)) {
    return absl::FailedPreconditionError(
        "halo.env names a configuration file already; remove that line to start anew");
  }
  return target;
}

// The package's tokens stay, and so do a .gitignore and a secret that the user has put in place.
bool StaysAsItIs(const InitFlags& flags, const Target& target, const std::string& name) {
  const std::string path = target.directory + "/" + name;
  std::error_code error;
  return (name == ".gitignore" && IsNameTaken(path)) ||
         (name == "admin-tokens" && target.service && IsNameTaken(path)) ||
         (name == "client-secret" &&
          fs::equivalent(flags.client_secret_file.value_or(""), path, error)) ||
         (name == "database-url" &&
          fs::equivalent(flags.database_url_file.value_or(""), path, error));
}

std::string IgnoredByGit(const std::vector<File>& files) {
  std::string lines = "/data/\n";
  for (const File& file : files) {
    lines += file.is_secret ? "/" + file.name + "\n" : "";
  }
  return lines;
}

absl::Status WriteOne(const Target& target, const File& file, NewFiles& made) {
  const fs::path path = fs::path(target.directory) / file.name;
  RETURN_IF_ERROR(made.MakeFolder(path.parent_path()));
  const bool is_private = GUARD_AGAINST("init.private", file.is_secret);
  const auto created = made.Create(path, is_private ? NewFiles::kPrivate : NewFiles::kPublic);
  if (!created.ok()) {
    return absl::IsAlreadyExists(created.status()) ? RefuseToReplace(path) : created.status();
  }
  if (is_private && target.service &&
      fchown(created->get(), target.service->pw_uid, target.service->pw_gid) != 0) {
    return engine::DiskError("cannot give " + path.string() + " to the service's user");
  }
  return NewFiles::Fill(*created, path, file.text);
}

// Returns the policy's warnings. Only an answer can have caused an error.
absl::StatusOr<JsonArray> CheckWrittenPolicy(const Setup& setup) {
  ASSIGN_OR_RETURN(const auto loaded, policy::Load(setup.PathOf("policy")));
  if (GUARD_AGAINST("init.open-provider", policy::LetsEverybodyLogIn(loaded->identity))) {
    return absl::InvalidArgumentError(
        "anybody can get an account at this provider; name your domain with --allowed-domain");
  }
  JsonArray warnings;
  for (const policy::Issue& issue : loaded->IssuesAt(engine::SystemClock().Now())) {
    if (issue.is_error) {
      return absl::InvalidArgumentError(issue.path + ": " + issue.message);
    }
    warnings.emplace_back(issue.ToString());
  }
  return warnings;
}

JsonArray Prerequisites(const Setup& setup) {
  JsonArray notes;
  if (setup.is_behind_proxy()) {
    notes.emplace_back(absl::StrFormat(
        "Let a proxy on this machine serve %s with TLS and pass it to %s. It must keep the header "
        "Host, set X-Forwarded-For and not buffer answers. halo.yaml shows how Halo can end TLS "
        "itself.",
        setup.url, kLocalUrl));
  }
  if (!setup.issuer.empty()) {
    notes.emplace_back(
        absl::StrFormat("Give the client %s at your provider the redirect URI %s/auth/callback.",
                        setup.client_id, setup.url));
  }
  return notes;
}

JsonArray NextCommands(const std::string& typed, const Setup& setup) {
  const bool is_service = setup.is_service;
  const auto file = [&typed](const char* name) {
    return ShellWord((fs::path(typed) / name).string());
  };
  const std::string login = "halo login " + ShellWord(setup.url) + " --with-token";
  JsonArray commands;
  if (is_service && !setup.database_url.empty()) {
    std::error_code error;
    const fs::path prefix = fs::read_symlink("/proc/self/exe", error).parent_path().parent_path();
    commands.emplace_back("sudo install -Dm644 -t /etc/systemd/system/halo.service.d " +
                          ShellWord((prefix / "share/doc/halo/examples/postgres.conf").string()));
    commands.emplace_back("sudo systemctl daemon-reload");
  }
  commands.emplace_back(is_service ? "sudo systemctl restart halo"
                                   : "halo-server serve --config " + file("halo.yaml") + " &");
  commands.emplace_back(is_service ? "sudo cat " + file("admin-tokens") + " | " + login
                                   : login + " <" + file("admin-tokens"));
  commands.emplace_back("halo devices enroll");
  commands.emplace_back("halo kill new-checkout --reason 'a first try'");
  return commands;
}

void PrintInstallation(const JsonValue& result, std::ostream& out) {
  out << "Halo is set up in " << Printable(TextAt(result, "directory")) << ".\n\n"
      << "  halo.yaml     has the server's settings, and names its keys and tokens\n"
      << "  admin-tokens  has the operator's token, which may do everything; give each\n"
      << "                program the least role instead, with `halo tokens create`\n"
      << "  policy/       has an example policy and no secret, so it can go into git\n";
  for (const char* list : {"warnings", "notes"}) {
    for (const std::string& line : NamesAt(result, list)) {
      out << "\n" << Printable(line) << "\n";
    }
  }
  out << "\nNext steps:\n\n";
  for (const std::string& command : NamesAt(result, "next")) {
    out << "  " << Printable(command) << "\n";
  }
}

absl::Status Initialize(const InitFlags& flags, Format format, std::ostream& out) {
  ASSIGN_OR_RETURN(const Target target, FindTarget(flags.directory));
  ASSIGN_OR_RETURN(Setup setup, ReadSetup(flags, target.directory));
  setup.insecure_tls = flags.insecure_tls;
  if (target.service) {
    setup.is_service = true;
    setup.data_dir = kServiceData;
    umask(022);  // The service reads the policy as another user.
  }
  ASSIGN_OR_RETURN(std::vector<File> files, FilesOf(setup));
  if (target.service) {
    files.push_back({"init.env", absl::StrFormat("# halo.service reads this before halo.env.\n"
                                                 "HALO_CONFIG=%s/halo.yaml\n",
                                                 kServiceFolder)});
  } else {
    files.push_back({".gitignore", IgnoredByGit(files)});
  }
  NewFiles made;
  JsonArray written;
  written.emplace_back("halo.yaml");
  for (const File& file : files) {
    if (!StaysAsItIs(flags, target, file.name)) {
      RETURN_IF_ERROR(WriteOne(target, file, made));
      written.emplace_back(file.name);
    }
  }
  ASSIGN_OR_RETURN(const JsonArray warnings, CheckWrittenPolicy(setup));
  // The store comes after every check, because nothing takes it back.
  ASSIGN_OR_RETURN(setup.store_id, MakeStore(setup));
  RETURN_IF_ERROR(WriteOne(target, {"halo.yaml", ServerSettings(setup)}, made));
  made.Keep();
  const JsonObject result{{"directory", setup.directory},
                          {"files", written},
                          {"warnings", warnings},
                          {"notes", Prerequisites(setup)},
                          {"next", NextCommands(flags.directory, setup)}};
  return PrintResult(result, format, out, PrintInstallation);
}

}  // namespace
}  // namespace init

void AddInitCommand(Command& halo) {
  Command& command =
      halo.AddCommand("init", "write a server's settings, keys and first policy into a directory",
                      "halo init acme");
  init::InitFlags& flags = command.Bind(init::Initialize);
  command.Add("DIR", &flags.directory, "where to write; /etc/halo sets up the package's service",
              {.required = true});
  command.Add("--url", &flags.url, "the server's URL (http://127.0.0.1:8080)",
              {.value_name = "URL"});
  command.Add("--org", &flags.org, "the organization's name in the policy (the name of DIR)",
              {.value_name = "NAME"});
  command.Add("--issuer", &flags.issuer, "the OpenID Connect provider with which people log in",
              {.value_name = "URL"});
  command.Add("--client-id", &flags.client_id, "Halo's client at that provider",
              {.value_name = "ID", .needs = "--issuer"});
  command.Add("--client-secret-file", &flags.client_secret_file,
              "a file with that client's secret, which is copied",
              {.value_name = "FILE", .needs = "--client-id"});
  command.Add("--admin-group", &flags.admin_groups, "a group of admins; repeat it for more",
              {.one_at_a_time = true, .value_name = "GROUP", .needs = "--issuer"});
  command.Add("--allowed-domain", &flags.allowed_domains,
              "let only addresses of this domain log in; repeat it for more",
              {.one_at_a_time = true, .value_name = "DOMAIN", .needs = "--issuer"});
  command.Add("--database-url-file", &flags.database_url_file,
              "a file with a Postgres URL, which is copied (none: DIR/data keeps the data)",
              {.value_name = "FILE"});
  command.Add("--database-insecure-tls", &flags.insecure_tls,
              "allow a database on another host without sslmode=verify-full");
  command.Add("--kind", &flags.kinds,
              "a kind of resource of your own, and the adapters that it waits for; repeat it",
              {.one_at_a_time = true, .value_name = "KIND[:ADAPTER,...]"});
  command.Add("--no-stock-kinds", &flags.no_stock_kinds,
              "leave out HyperFleet's kinds, such as Cluster and NodePool");
}

}  // namespace api::cli
