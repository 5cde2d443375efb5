#include "api/policy/proposals/policy_edit.h"

#include <filesystem>

#include <absl/strings/str_format.h>
#include <re2/re2.h>
#include <unistd.h>

#include "api/common/durable_file.h"
#include "api/policy/directory.h"
#include "api/policy/fields.h"
#include "api/policy/load.h"
#include "api/policy/messages.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/base/text.h"

namespace api::proposals {
namespace {

const policy::Document* EditedDocument(const policy::Policy& org, const Edit& edit) {
  const std::pair<std::string_view, const policy::Document*> candidates[] = {
      {"Ring", org.FindRing(edit.name)},
      {"Profile", org.FindProfile(edit.name)},
      {"Experiment", org.FindExperiment(edit.name)},
      {"Toggle", org.FindToggle(edit.name)},
      {"Rollout", org.FindRollout(edit.name)},
      {"Unit", org.FindUnit(edit.name)},
      {"Gateway", org.gateway && org.gateway->name == edit.name ? &*org.gateway : nullptr}};
  for (const auto& [kind, document] : candidates) {
    if (kind == edit.kind) {
      return document;
    }
  }
  return nullptr;
}

// A document's own list replaces the one that it inherits, so it has to repeat those entries.
void KeepInherited(const policy::Policy& org, const policy::Document& document, Edit& edit) {
  const policy::Profile* profile = edit.kind == "Profile" ? org.FindProfile(edit.name) : nullptr;
  const JsonValue* value = profile && profile->resolved.ok() ? &*profile->resolved : &document.json;
  for (const std::string& step : edit.path) {
    value = &ValueAt(*value, step);
  }
  const JsonArray& inherited = ListAt(*value, "");
  JsonArray& entries = edit.value.get_array();
  const policy::NameSet texts = policy::NameSetAt(*value, "");
  const bool adds_nothing = std::ranges::all_of(entries, [&](const JsonValue& entry) {
    return entry.is_string() ? texts.contains(ViewOf(entry))
                             : std::ranges::count(inherited, entry) > 0;
  });
  if (adds_nothing) {
    entries.clear();
  } else if (!GUARD("proposals.inherited", inherited.empty())) {
    entries.insert(entries.begin(), inherited.begin(), inherited.end());
  }
}

absl::Status ApplyEdit(const policy::Policy& org, Edit edit,
                       std::map<std::string, std::string>& files) {
  const policy::Document* document = EditedDocument(org, edit);
  if (document == nullptr) {
    return absl::InvalidArgumentError(
        absl::StrFormat("the policy has no %s %s", edit.kind, policy::Quoted(edit.name)));
  }
  if (edit.kind == "Toggle" && edit.path.size() > 1 && edit.path[0] == "rules" &&
      ListAt(document->json, "rules").empty()) {
    return absl::InvalidArgumentError("the toggle has no rule " + policy::Quoted(edit.path[1]));
  }
  if (edit.action == Edit::Action::kAppend && edit.value.is_array()) {
    KeepInherited(org, *document, edit);
  }
  std::string file = document->file;
  if (file == policy::kRootFile) {
    std::string name = edit.name;
    std::ranges::replace(name, '/', '-');
    file = absl::StrFormat("%ss/%s.yaml", engine::LowerCase(edit.kind), name);
    std::string& text = files[file];
    if (absl::IsNotFound(EditYaml(file, text, edit).status())) {
      text += absl::StrFormat(
          "%sapiVersion: %s\nkind: %s\nname: %s\n", text.empty() ? "" : "\n---\n",
          policy::kApiVersion, edit.kind,
          policy::IsValidName(edit.name) ? edit.name : CanonicalJson(JsonValue(edit.name)));
    }
  }
  ASSIGN_OR_RETURN(files[file], EditYaml(file, files[file], edit));
  return absl::OkStatus();
}

// An old error stays the same error when the entries before it are removed.
std::string ErrorIdentity(const policy::Issue& issue) {
  static const RE2 last_index(R"(\[\d+\]$)");
  std::string path = issue.path;
  RE2::Replace(&path, last_index, "");
  return path + ": " + issue.message;
}

absl::Status RefuseNewErrors(const policy::Policy& before, const policy::Policy& after,
                             NewErrors new_errors) {
  policy::NameSet old;
  for (const policy::Issue& issue : before.issues) {
    old.insert(ErrorIdentity(issue));
  }
  for (const policy::Issue& issue : after.issues) {
    const bool counts = new_errors == NewErrors::kRefuse ? issue.is_error : issue.Refuses();
    if (counts && !GUARD("proposals.new-error", old.contains(ErrorIdentity(issue)))) {
      return absl::InvalidArgumentError("the edited policy has a new error: " + issue.ToString());
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::vector<FileChange>> PlanEdits(const std::string& directory,
                                                  const std::vector<Edit>& edits,
                                                  NewErrors new_errors) {
  policy::Contents contents = policy::ReadContents(directory, [](const std::string&) {});
  const auto before = policy::LoadContents(contents);
  if (!before.ok()) {
    return absl::FailedPreconditionError("the policy does not load: " +
                                         engine::MessageOf(before.status()));
  }
  std::map<std::string, std::string> old_files = contents.files;
  for (const Edit& edit : edits) {
    RETURN_IF_ERROR(ApplyEdit(**before, edit, contents.files));
  }
  const auto after = policy::LoadContents(contents);
  if (!after.ok()) {
    return absl::InvalidArgumentError("the edited policy does not load: " +
                                      engine::MessageOf(after.status()));
  }
  if ((*after)->digest == (*before)->digest) {
    return absl::AlreadyExistsError("the policy already says so");
  }
  RETURN_IF_ERROR(RefuseNewErrors(**before, **after, new_errors));
  std::vector<FileChange> changes;
  for (const auto& [path, text] : contents.files) {
    if (text != old_files[path]) {
      changes.push_back({path, old_files[path], text});
    }
  }
  return changes;
}

absl::Status WriteChanges(const std::string& directory, const std::vector<FileChange>& changes) {
  namespace fs = std::filesystem;
  for (const FileChange& change : changes) {
    std::error_code error;
    const fs::path path = fs::weakly_canonical(fs::path(directory) / change.path, error);
    fs::create_directories(path.parent_path(), error);
    const std::string draft = absl::StrFormat("%s.%d.tmp", path.native(), getpid());
    RETURN_IF_ERROR(ReplaceFile(path, draft, change.after, "cannot write " + change.path));
  }
  return absl::OkStatus();
}

}  // namespace api::proposals
