// The targets for policies and for edits of their YAML.

#include "api/common/text_file.h"
#include "api/policy/assign.h"
#include "api/policy/decode.h"
#include "api/policy/directory.h"
#include "api/policy/load.h"
#include "api/policy/proposals/yaml_edit.h"
#include "api/policy/secrets.h"
#include "api/policy/snapshot.h"
#include "tests/fuzz/target.h"

namespace fuzz {
namespace {

namespace policy = api::policy;

// Asks what the routes ask, and returns the answers.
std::string AssignmentsIn(const policy::Policy& loaded) {
  const policy::Names groups = {"platform", "admins"};
  const policy::Ring* ring = RingOf(loaded, "alice", groups);
  const std::string ring_name = ring == nullptr ? "" : ring->name;
  const policy::Unit* unit = UnitOf(loaded, "alice", groups);
  std::string answers = ring_name + " " + (unit == nullptr ? "" : unit->name);
  for (const policy::Experiment& experiment : loaded.experiments) {
    const policy::Variant* variant = VariantOf(experiment, "alice", ring_name);
    answers += " " + (variant == nullptr ? "" : variant->name);
  }
  for (const policy::Toggle& toggle : loaded.toggles) {
    answers += " " + DecideToggle(toggle, "alice", groups, ring_name, false).why;
  }
  for (const policy::Profile& profile : loaded.profiles) {
    answers += api::CanonicalJson(policy::MaskedProfile(profile.resolved.value_or(nullptr)));
  }
  return answers;
}

void CheckPolicySnapshot(const policy::Policy& loaded) {
  const std::string snapshot = WriteSnapshot(loaded);
  const auto read = policy::ReadSnapshot(snapshot);
  Require(read.ok(), "a policy's snapshot can be read");
  Require(WriteSnapshot(**read) == snapshot, "a policy's snapshot reads back");
  Require(AssignmentsIn(**read) == AssignmentsIn(loaded), "a snapshot assigns as its policy does");
}

// Compares two trees, but not the member of `before` at `path`.
bool SameOutside(const policy::YamlNode& before, const policy::YamlNode& after,
                 std::span<const std::string> path) {
  if (before.is_scalar()) {
    return after.is_scalar() && before.text == after.text;
  }
  if (before.kind != after.kind ||
      (path.empty() && before.entries.size() != after.entries.size())) {
    return false;
  }
  const bool is_map = before.kind == policy::YamlNode::Kind::kMap;
  for (std::size_t i = 0; i < before.entries.size(); ++i) {
    const policy::YamlEntry& old = before.entries[i];
    const policy::YamlEntry* now = is_map ? after.Find(old.key) : &after.entries.at(i);
    if (now == nullptr) {
      return false;
    }
    const bool is_on_path = is_map && !path.empty() && old.key == path.front();
    const bool goes_on = path.size() > 1 && old.value->kind == policy::YamlNode::Kind::kMap;
    if ((!is_on_path || goes_on) &&
        !SameOutside(*old.value, *now->value, is_on_path ? path.subspan(1) : path.first(0))) {
      return false;
    }
  }
  return true;
}

std::vector<policy::YamlTree> TreesOf(const std::string& text) {
  policy::YamlSize size;
  const auto trees = ParseYaml("f.yaml", text, policy::YamlDocuments::kAll, size);
  Require(trees.ok(), "an edited file is valid YAML");
  return *trees;
}

}  // namespace

// The parts are halos.yaml and one more file.
bool Policy(std::string_view input) {
  const auto [root, documents] = Parts<2>(input);
  policy::Contents contents;
  contents.root = DecodeRoot(root, contents.root_size);
  contents.files["f.yaml"] = documents;
  if (contents.root.ok()) {
    for (const auto& artifact : api::ListAt(contents.root->json, "supplyChain.artifacts")) {
      contents.artifacts[api::TextAt(artifact, "path")] = "sha256:00";
    }
  }
  const auto loaded = LoadContents(contents);
  if (!Accepted(loaded.status())) {
    return false;
  }
  for (const policy::Issue& issue : (*loaded)->IssuesAt({1'800'000'000'000'000})) {
    Require(!issue.message.empty() && issue.ToString().find('\n') == std::string::npos,
            "an issue is one line with a message");
  }
  if ((*loaded)->Refusal() == nullptr) {
    CheckPolicySnapshot(**loaded);
  }
  return true;
}

// The input is a snapshot, or a bare `org` object, which needs no digest.
bool PolicySnapshot(std::string_view input) {
  const auto read = policy::ReadSnapshot(input);
  if (!Accepted(read.status())) {
    return false;
  }
  CheckPolicySnapshot(**read);
  return true;
}

// The parts are a file with the ring `r`, a path with one letter for each step, and a change: `=`,
// `+` or `-`, followed by JSON.
bool YamlEdit(std::string_view input) {
  const auto [text, path, change] = Parts<3>(input);
  const std::size_t action = std::string_view("=+-").find(change.c_str()[0]);
  const auto value = action > 2 ? std::nullopt : api::ParseJson(change.substr(1)).value;
  if (!value || (action == 0 ? !value->is_primitive() || value->is_null() : !value->is_array()) ||
      path.empty() || text.starts_with(api::kByteOrderMark)) {
    return false;
  }
  api::proposals::Edit edit{"Ring", "r", {}, *value, api::proposals::Edit::Action(action)};
  for (const char step : path.substr(0, 8)) {
    edit.path.emplace_back(1, step);
  }
  const auto edited = EditYaml("f.yaml", text, edit);
  if (!Accepted(edited.status())) {
    return false;
  }
  const std::vector<policy::YamlTree> before = TreesOf(text);
  const std::vector<policy::YamlTree> after = TreesOf(*edited);
  Require(before.size() == after.size(), "an edit keeps the documents");
  int changed = 0;
  for (std::size_t i = 0; i < before.size(); ++i) {
    if (!SameOutside(*before[i], *after[i], {})) {
      Require(++changed == 1 && SameOutside(*before[i], *after[i], edit.path),
              "an edit changes only its field");
    }
  }
  return true;
}

}  // namespace fuzz
