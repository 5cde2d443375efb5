#include "api/cli/core/contexts.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>

#include <absl/strings/str_format.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "api/cli/core/terminal.h"
#include "api/common/durable_file.h"
#include "api/common/json_fields.h"
#include "api/common/quoting.h"
#include "api/common/text_file.h"
#include "api/http/path_prefix.h"
#include "api/http_client/transfer.h"
#include "engine/base/disk.h"
#include "engine/base/guard.h"
#include "engine/base/owner.h"
#include "engine/base/status_macros.h"
#include "engine/base/text.h"

namespace api::cli {
namespace {

constexpr char kContextsFile[] = "/contexts.json";

// Other programs are called `halo` too, so the folder is not. It is empty if the user has no home.
// The XDG specification has a relative path ignored.
std::string ContextsFolder() {
  for (const auto& [name, below] : {std::pair("XDG_CONFIG_HOME", ""), {"HOME", "/.config"}}) {
    if (const char* value = std::getenv(name); value != nullptr && value[0] == '/') {
      return std::string(value) + below + "/halo-contexts";
    }
  }
  return "";
}

Context ContextIn(const JsonFields& fields) {
  Context context{.name = fields.RequiredText("name"),
                  .server = fields.RequiredText("server"),
                  .ca_file = fields.Text("caFile"),
                  .user = fields.Text("user"),
                  .token = fields.Text("token"),
                  .session = fields.Text("session"),
                  .expires = fields.Time("expiresAt")};
  const std::string secret = context.token + context.session;
  if (!GUARD("contexts.printable", Printable(secret) == secret)) {
    fields.Fail("a credential has a control character");
  }
  return context;
}

// Each context has a line of its own.
std::string ContextsText(const Contexts& contexts) {
  std::vector<std::string> lines;
  for (const Context& context : contexts.all) {
    JsonObject line;
    for (const auto& [name, value] :
         {std::pair("name", context.name),
          {"server", context.server},
          {"caFile", context.ca_file},
          {"user", context.user},
          {"token", context.token},
          {"session", context.session},
          {"expiresAt", context.expires ? engine::FormatTimestamp(*context.expires) : ""}}) {
      if (!value.empty()) {
        line[name] = value;
      }
    }
    lines.push_back("\n  " + CanonicalJson(line));
  }
  return absl::StrFormat("{\"current\": %s, \"contexts\": [%s\n]}\n",
                         CanonicalJson(JsonValue(contexts.current)), JoinTexts(lines));
}

absl::Status WriteContextsIn(const std::string& folder,
                             const std::function<absl::Status(Contexts&)>& change) {
  std::filesystem::path made;
  for (const std::filesystem::path& part : std::filesystem::path(folder)) {
    made /= part;
    if (mkdir(made.c_str(), 0700) == 0) {
      engine::LeaveToOwner(made.string());
    } else if (errno != EEXIST) {
      return engine::DiskError("cannot make " + made.string());
    }
  }
  if (chmod(folder.c_str(), 0700) != 0) {
    return engine::DiskError("cannot protect " + folder);
  }
  ASSIGN_OR_RETURN(const std::string path, ResolveLinks(folder + kContextsFile));
  // All links to one file share this lock.
  const std::string parent = std::filesystem::path(path).parent_path();
  const engine::Fd lock(open(parent.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (lock.get() < 0 || !GUARD("contexts.lock", flock(lock.get(), LOCK_EX) == 0)) {
    return engine::DiskError("cannot lock " + parent);
  }
  ASSIGN_OR_RETURN(Contexts contexts, ReadContexts());
  RETURN_IF_ERROR(change(contexts));
  const std::string text = ContextsText(contexts);
  if (text.size() > kMaxSecretFileBytes) {
    return absl::ResourceExhaustedError(path + " is full; run `halo context delete`");
  }
  RETURN_IF_ERROR(ReplaceFile(path, path + ".halo-tmp", text, "cannot write " + path));
  return SyncFolder(parent) ? absl::OkStatus() : engine::DiskError("cannot sync " + parent);
}

}  // namespace

bool Context::IsFor(const std::string& url) const {
  const std::string other(engine::Trim(url, "/"));
  return GUARD("contexts.own-server", OriginText(server) == OriginText(other) &&
                                          PathPrefixOf(server) == PathPrefixOf(other));
}

absl::StatusOr<const Context*> Contexts::Named(const std::string& name) const {
  std::vector<std::string> names;
  for (const Context& context : all) {
    if (context.name == name) {
      return &context;
    }
    names.push_back(context.name);
  }
  return absl::NotFoundError(absl::StrFormat(
      "there is no context %s; %s", name,
      names.empty() ? "run `halo login URL`" : "you have " + JoinTexts(names, ", ")));
}

absl::StatusOr<const Context*> Contexts::Choose(const std::string& wanted,
                                                const std::string& url) const {
  if (const std::string& name = wanted.empty() ? current : wanted; !name.empty()) {
    ASSIGN_OR_RETURN(const Context* chosen, Named(name));
    if (url.empty() || chosen->IsFor(url)) {
      return chosen;
    }
  }
  const Context* found = nullptr;
  for (const Context& context : all) {
    if (url.empty() || !context.IsFor(url)) {
      continue;
    }
    if (GUARD_AGAINST("contexts.one-choice", found != nullptr)) {
      return absl::FailedPreconditionError(
          absl::StrFormat("the contexts %s and %s are both for this server; set HALO_CONTEXT, or "
                          "run `halo context delete` on one",
                          found->name, context.name));
    }
    found = &context;
  }
  return found;
}

void Contexts::Put(Context context) {
  std::erase_if(all, [&context](const Context& old) { return old.name == context.name; });
  all.push_back(std::move(context));
  std::ranges::sort(all, {}, &Context::name);
}

absl::StatusOr<Contexts> ReadContexts() {
  const std::string folder = ContextsFolder();
  const std::string path = folder + kContextsFile;
  struct stat file{};
  // After `sudo -u`, HOME may be a folder that this user cannot enter.
  if (folder.empty() || stat(path.c_str(), &file) != 0) {
    return Contexts();
  }
  if (!GUARD("contexts.private", (file.st_mode & 077) == 0)) {
    return absl::FailedPreconditionError(
        absl::StrFormat("other users can open %s, which holds credentials; run `chmod 600 %s`",
                        path, ShellWord(path)));
  }
  ASSIGN_OR_RETURN(const std::string text, ReadTextFile(path, kMaxSecretFileBytes));
  const JsonFields fields(text);
  Contexts contexts{.current = fields.Text("current"), .all = {}};
  for (const JsonFields& item : fields.Objects("contexts")) {
    contexts.all.push_back(ContextIn(item));
  }
  if (!fields.fault().empty()) {
    return absl::DataLossError(absl::StrFormat(
        "%s is damaged (%s); delete it and run `halo login URL`", path, fields.fault()));
  }
  return contexts;
}

absl::Status ChangeContexts(const std::function<absl::Status(Contexts&)>& change) {
  const std::string folder = ContextsFolder();
  if (folder.empty()) {
    return absl::FailedPreconditionError("set HOME or XDG_CONFIG_HOME to an absolute path");
  }
  const mode_t before = umask(077);
  absl::Status status = WriteContextsIn(folder, change);
  umask(before);
  return status;
}

}  // namespace api::cli
