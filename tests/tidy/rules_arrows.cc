// The tables of arrows. engine/README.md and docs/internals/architecture.md show the same tables.

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include <absl/strings/str_format.h>

#include "tests/tidy/rules.h"

namespace tidy {
namespace {

// A room is a folder of engine/, one of its two groups of headers, or a folder at the top.
using Rooms = std::set<std::string_view>;

// Returns the rooms that each room may include, apart from itself, `base` and `shared`.
const std::map<std::string_view, Rooms>& Arrows() {
  const auto core_and = [](Rooms more) {
    more.insert({"backend", "audit", "leader", "state", "heartbeat", "read", "write", "startup",
                 "compaction"});
    return more;
  };
  static const std::map<std::string_view, Rooms> kArrows = {
      {"base", {}},
      {"shared", {}},
      {"library", {}},
      {"backend", {}},
      {"memory", {"backend"}},
      {"sqlite", {"backend", "memory"}},
      {"postgres", {"backend", "migrations"}},
      {"audit", {"backend"}},
      {"leader", {"backend"}},
      {"state", {"backend"}},
      {"heartbeat", {"backend", "leader", "state"}},
      {"read", {"backend", "state", "heartbeat"}},
      {"write", {"backend", "audit", "state", "heartbeat"}},
      {"startup", {"backend", "state"}},
      {"compaction", {"backend", "leader", "heartbeat"}},
      {"runtime", core_and({})},
      {"tables", {"backend", "state", "write", "library"}},
      {"rocksdb", {"tables", "library"}},
      {"store", core_and({"runtime", "tables", "library", "memory", "sqlite", "postgres"})},
      {"examples", {"library"}},
      {"migrations", {}},
      {"schemas", {"backend", "audit"}},
      {"projections", {"schemas", "backend", "audit", "state", "write"}},
      {"api", core_and({"projections", "schemas", "runtime", "migrations"})},
  };
  return kArrows;
}

// Each folder of engine/postgres may include those before it. The empty name is the folder's top.
constexpr auto kPostgresFolders =
    std::to_array<std::string_view>({"client", "sql", "pool", "journal", "admin", ""});

// Returns the folder of `path` that lies directly in `parent`. It is empty for a file of `parent`.
std::string_view FolderIn(std::string_view parent, std::string_view path) {
  path.remove_prefix(parent.size());
  const std::size_t slash = path.find('/');
  return slash == std::string_view::npos ? "" : path.substr(0, slash);
}

std::string_view RoomOf(std::string_view path) {
  static const std::set<std::string_view> kShared = {
      "engine/audit.h",     "engine/freshness.h",        "engine/health.h",
      "engine/record.h",    "engine/postgres/migrate.h", "engine/term.h",
      "engine/file/file.h", "engine/postgres/options.h", "engine/metadata.h"};
  if (kShared.contains(path)) {
    return "shared";
  }
  if (!path.starts_with("engine/")) {
    return FolderIn("", path);
  }
  const std::string_view folder = FolderIn("engine/", path);
  return folder.empty() ? "library" : folder;
}

auto PostgresLayerOf(std::string_view path) {
  return std::ranges::find(kPostgresFolders, FolderIn("engine/postgres/", path));
}

// These folders put a program together, and so may name the backends.
bool MayNameBackends(const SourceFile& file) {
  return file.IsUnder("api/main") || file.IsUnder("api/cli") || file.IsUnder("api/server");
}

bool MayInclude(const SourceFile& file, std::string_view header) {
  const std::string_view from = RoomOf(file.path);
  const std::string_view to = RoomOf(header);
  if (from == "postgres" && to == from) {
    return PostgresLayerOf(header) <= PostgresLayerOf(file.path);
  }
  if (to == from || to == "base" || (to == "shared" && from != "base") ||
      Arrows().at(from).contains(to)) {
    return true;
  }
  if (to == "memory" || to == "sqlite" || to == "postgres") {
    return MayNameBackends(file);
  }
  // The tools decode the streams that the library adds to a program's store.
  return file.IsUnder("api/cli/store") &&
         (to == "library" || header == "engine/store/own_streams.h" ||
          header == "engine/store/operator_store.h" || header == "engine/tables/metadata_log.h");
}

// Returns why `file` may not have `include`, or nothing.
std::string WhyNotIncluded(const SourceFile& file, const Include& include) {
  // An example is built outside the tree, so it includes its own headers by their names.
  if (!include.quoted || include.path.ends_with("_generated.h") ||
      (file.IsUnder("engine/examples") && RoomOf(include.path).empty())) {
    return "";
  }
  if (RoomOf(include.path).empty()) {
    return absl::StrFormat("include \"%s\" from the root of the tree", include.path);
  }
  return MayInclude(file, include.path)
             ? ""
             : absl::StrFormat("%s may not include %s", file.Folder(), include.path);
}

}  // namespace

Violations CheckIncludeArrows(const SourceTree& tree) {
  Violations violations;
  for (const SourceFile& file : tree.files) {
    if (!Arrows().contains(RoomOf(file.path))) {
      continue;
    }
    for (const Include& include : IncludesOf(file)) {
      if (const std::string why = WhyNotIncluded(file, include); !why.empty()) {
        violations.push_back(absl::StrFormat("%s:%d: %s", file.path, include.line, why));
      }
    }
  }
  return violations;
}

Violations CheckEngineRooms(const SourceTree& tree) {
  Violations violations;
  for (const SourceFile& file : tree.files) {
    if (!file.IsUnder("engine") || !file.IsCpp()) {
      continue;
    }
    const std::string_view room = RoomOf(file.path);
    if (room == "library" && file.path.ends_with(".cc")) {
      violations.push_back(file.path + ":1: the top of engine has only public headers");
    } else if (!Arrows().contains(room) ||
               (room == "postgres" && PostgresLayerOf(file.path) == kPostgresFolders.end())) {
      violations.push_back(file.path + ":1: its folder has no row in the table of arrows");
    }
  }
  return violations;
}

}  // namespace tidy
