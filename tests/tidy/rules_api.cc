#include <algorithm>
#include <array>
#include <filesystem>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include <absl/strings/str_format.h>

#include "tests/tidy/rules.h"

namespace tidy {
namespace {

// A folder may include those before it. A new folder needs a place here.
constexpr auto kApiFolders = std::to_array<std::string_view>(
    {"common",  "http",    "http_client", "tracing",  "identity",  "spec_schema",
     "policy",  "replica", "access",      "dispatch", "resources", "feed",
     "openapi", "admin",   "control",     "console",  "server",    "import",
     "mirror",  "shadow",  "cli",         "main"});

// Returns the folder at `depth` of a path, where `api` has 0. It is empty if the file lies higher.
std::string FolderAt(const std::string& path, int depth) {
  const std::filesystem::path folders = std::filesystem::path(path).parent_path();
  return std::ranges::distance(folders) > depth ? std::next(folders.begin(), depth)->string() : "";
}

bool MayIncludeInControl(const std::string& from, const std::string& to) {
  static const std::map<std::string, std::set<std::string>> kArrows = {
      {"controller", {"budgets", "governance", "kills"}},
      {"devices", {"releases"}},
      {"enforcement", {"budgets", "devices", "service_tokens", "tokens"}},
      {"erasure", {"audit", "controller", "people"}},
      {"policy", {"audit"}},
      {"recovery", {"governance", "kills", "service_tokens"}},
      {"requests", {"controller", "governance"}},
      {"tokens", {"people"}}};
  return from == to || to == "shared" || (kArrows.contains(from) && kArrows.at(from).contains(to));
}

// Returns why `file` may not include `header`, or nothing.
std::string WhyForbidden(const std::string& file, const std::string& header) {
  const std::string from = FolderAt(file, 1);
  const std::string to = FolderAt(header, 1);
  if (std::ranges::find(kApiFolders, to) > std::ranges::find(kApiFolders, from)) {
    return "it is in a higher layer of api";
  }
  if ((from == "admin" || from == "control" || from == "console") &&
      (to == "resources" || to == "feed" || to == "openapi")) {
    return "the control plane does not use the resource API";
  }
  if (from == "control" && to == from &&
      !MayIncludeInControl(FolderAt(file, 2), FolderAt(header, 2))) {
    return "no arrow joins these parts of api/control";
  }
  if (file.starts_with("api/cli/core/") && to == "cli" && FolderAt(header, 2) != "core") {
    return "the core of the command line knows no command";
  }
  return "";
}

// Maps the name of each library and dependency that a folder of api declares to that folder.
std::map<std::string, std::string> DeclaredInApi(const SourceTree& tree) {
  std::map<std::string, std::string> folders;
  for (const SourceFile& file : tree.files) {
    if (file.Folder().starts_with("api/") && file.FileName() == "meson.build") {
      for (const std::string& line : file.lines) {
        const std::size_t end =
            std::min(line.find(" = declare_dependency("), line.find(" = static_library("));
        if (end != std::string::npos) {
          folders[line.substr(0, end)] = FolderAt(file.path, 1);
        }
      }
    }
  }
  return folders;
}

// Returns the pairs of a folder and one whose headers its sources include.
std::set<std::pair<std::string, std::string>> IncludedInApi(const SourceTree& tree) {
  std::set<std::pair<std::string, std::string>> included;
  for (const SourceFile& file : tree.files) {
    if (file.IsUnder("api") && file.IsCpp()) {
      const std::string from = FolderAt(file.path, 1);
      for (const Include& include : IncludesOf(file)) {
        if (include.path.starts_with("api/")) {
          included.emplace(from, FolderAt(include.path, 1));
        }
      }
    }
  }
  return included;
}

}  // namespace

Violations CheckApiLayers(const SourceTree& tree) {
  Violations violations;
  for (const SourceFile& file : tree.files) {
    if (!file.IsUnder("api")) {
      continue;
    }
    const std::string folder = FolderAt(file.path, 1);
    if (folder.empty() ? file.IsCpp() && file.path != "api/third_party_net.cc"
                       : std::ranges::count(kApiFolders, folder) == 0) {
      violations.push_back(file.path + ":1: it lies in no layer of api");
    }
    for (const Include& include : IncludesOf(file)) {
      if (include.path.find("../") != std::string::npos) {
        violations.push_back(absl::StrFormat("%s:%d: include %s from the root of the tree",
                                             file.path, include.line, include.path));
      } else if (const std::string why = WhyForbidden(file.path, include.path);
                 include.path.starts_with("api/") && !why.empty()) {
        violations.push_back(absl::StrFormat("%s:%d: %s is forbidden: %s", file.path, include.line,
                                             include.path, why));
      }
    }
  }
  return violations;
}

Violations CheckApiBuildFiles(const SourceTree& tree) {
  const auto declared = DeclaredInApi(tree);
  const auto included = IncludedInApi(tree);
  Violations violations;
  for (const SourceFile& file : tree.files) {
    if (!file.IsUnder("api") || file.FileName() != "meson.build") {
      continue;
    }
    const std::string own = FolderAt(file.path, 1);
    for (std::size_t i = 0; i < file.lines.size(); ++i) {
      const std::string place = absl::StrFormat("%s:%d: ", file.path, i + 1);
      if (file.lines[i].find("../") != std::string::npos) {
        violations.push_back(place + "a source is compiled by its own folder or a parent");
      }
      for (const auto& [name, folder] : declared) {
        if (FindWord(file.lines[i], name) != std::string::npos && folder != own &&
            !included.contains({own, folder})) {
          violations.push_back(absl::StrFormat("%sno source includes a header of %s", place, name));
        }
      }
    }
  }
  return violations;
}

}  // namespace tidy
