// `halo get`.

#include <algorithm>
#include <iostream>
#include <map>
#include <sstream>
#include <utility>

#include "api/cli/core/report.h"
#include "api/cli/core/terminal.h"
#include "api/cli/resources/commands.h"
#include "api/cli/resources/follow.h"
#include "api/cli/resources/pause.h"
#include "api/cli/resources/reports.h"
#include "api/common/json_path.h"
#include "engine/base/status_macros.h"
#include "engine/base/utf8.h"

namespace api::cli::resources {
namespace {

using Row = std::vector<std::string>;

const char* StateOf(const JsonValue& resource) {
  if (IsDeleting(resource)) {
    return "deleting";
  }
  if (IsWaiting(resource)) {
    return "waiting";
  }
  if (IsPaused(resource)) {
    return "paused";
  }
  for (const JsonValue& condition : ListAt(resource, "status.conditions")) {
    if (TextAt(condition, "type") == "Reconciled") {
      return TextAt(condition, "status") == "True" ? "reconciled" : "pending";
    }
  }
  return "active";
}

struct Layout {
  Row Keep(Row row) const {
    if (!has_delay) {
      row.pop_back();
    }
    if (!has_tenant) {
      row.erase(row.begin() + 5);
    }
    if (!has_owner) {
      row.erase(row.begin() + 1);
    }
    return row;
  }
  Row Titles() const {
    return Keep({"NAME", "OWNER", "STATE", "GENERATION", "CREATED", "TENANT", "ID", "DELETION"});
  }
  Row RowOf(const JsonValue& resource, const char* state) const {
    return Keep({TextAt(resource, "name"), FullName(ValueAt(resource, "owner_references")), state,
                 Cell(resource, "generation"), Cell(resource, "created_time"),
                 Cell(resource, "tenancy"), TextAt(resource, "id"),
                 Cell(resource, "delete_after")});
  }

  bool has_owner = false;
  bool has_tenant = false;
  bool has_delay = false;
};

bool HasTenant(const JsonValue& resource) {
  return !MapAt(resource, "tenancy").empty();
}

// Prints the rows of a watch. A column grows when a cell needs it, and never shrinks.
class GrowingTable {
 public:
  explicit GrowingTable(const Kind& kind) : layout_{.has_owner = !kind.is_root()} {}

  void Print(const std::vector<Sighting>& sightings, std::ostream& out) {
    const bool is_first = widest_.empty();
    if (is_first) {
      layout_.has_tenant = std::ranges::any_of(sightings, HasTenant, &Sighting::resource);
      widest_ = layout_.RowOf(nullptr, "reconciled");
    }
    TableRows rows;
    for (const auto& [type, resource] : sightings) {
      const bool is_gone = type == Sighting::Type::kRemoved || type == Sighting::Type::kLeft;
      const char* gone = type == Sighting::Type::kLeft ? "left" : "removed";
      const char* state = is_gone ? gone : StateOf(resource);
      // Most reports of adapters change nothing that a row shows.
      const std::string id = TextAt(resource, "id");
      const std::string shown = state + Cell(resource, "generation");
      if (std::exchange(shown_[id], shown) != shown) {
        rows.push_back(layout_.RowOf(resource, state));
      }
      if (is_gone) {
        shown_.erase(id);
      }
    }
    PrintAligned(std::move(rows), is_first, out);
  }

 private:
  // PrintTable needs the titles to style the cells, and `out` itself to recognize a terminal. So it
  // prints them and a row that holds the widths, and these lines are cut off.
  void PrintAligned(TableRows rows, bool with_titles, std::ostream& out) {
    for (const Row& row : rows) {
      for (std::size_t i = 0; i < row.size(); ++i) {
        widest_[i].assign(std::max(widest_[i].size(), engine::CountCharacters(row[i])), 'x');
      }
    }
    rows.insert(rows.begin(), {layout_.Titles(), widest_});
    std::stringbuf table;
    std::streambuf* const own = out.rdbuf(&table);
    PrintTable(std::move(rows), out);
    out.rdbuf(own);
    const std::string text = table.str();
    const std::size_t second = text.find('\n') + 1;
    out << text.substr(0, with_titles ? second : 0) << text.substr(text.find('\n', second) + 1);
  }

  Layout layout_;
  Row widest_;
  std::map<std::string, std::string> shown_;
};

void PrintEvents(const std::vector<Sighting>& sightings, std::ostream& out) {
  constexpr std::array<const char*, 4> kTypes = {"added", "changed", "left", "removed"};
  for (const Sighting& sighting : sightings) {
    PrintJsonLine(JsonObject{{"event", kTypes.at(static_cast<std::size_t>(sighting.type))},
                             {"resource", sighting.resource}},
                  out);
  }
}

absl::Status WatchTargets(ResourceClient& client, const Targets& targets, const Lookup& lookup,
                          Format format, std::ostream& out) {
  FollowRequest request{targets.kind, lookup.query};
  if (targets.names.empty()) {
    ASSIGN_OR_RETURN(request.query.search, SearchOf(client, targets, lookup));
  } else {
    ASSIGN_OR_RETURN(request.only, FindTargets(client, targets, lookup));
  }
  GrowingTable table(*targets.kind);
  return Follow(client, request, [&](const auto& sightings) -> absl::StatusOr<bool> {
    if (sightings.empty()) {
      std::cerr << "no " << Printable(targets.kind->plural) << " found yet\n";
    } else if (format == Format::kJson) {
      PrintEvents(sightings, out);
    } else {
      table.Print(sightings, out);
    }
    RETURN_IF_ERROR(Flush(out));
    return true;
  });
}

JsonArray SortedByName(JsonArray items) {
  std::multimap<std::string, JsonValue*> by_name;
  for (JsonValue& item : items) {
    by_name.emplace(FullName(item), &item);
  }
  JsonArray sorted;
  for (const auto& entry : by_name) {
    sorted.push_back(std::move(*entry.second));
  }
  return sorted;
}

absl::Status PrintKinds(const ResourceClient& client, Format format, std::ostream& out) {
  JsonArray kinds;
  for (const Kind& kind : client.kinds()) {
    JsonObject row{{"kind", kind.kind}, {"plural", kind.plural}};
    if (!kind.is_root()) {
      row["owner"] = kind.parent_kind;
    }
    kinds.emplace_back(std::move(row));
  }
  JsonObject result;
  result["kinds"] = std::move(kinds);
  return PrintResult(JsonValue(std::move(result)), format, out,
                     [](const JsonValue& all, std::ostream& text) {
                       PrintList(ListAt(all, "kinds"),
                                 {{"KIND", "kind"}, {"PLURAL", "plural"}, {"OWNER", "owner"}},
                                 "the server has no kinds", text);
                     });
}

}  // namespace

absl::Status Get(const GetFlags& flags, Format format, std::ostream& out) {
  const bool is_about_kinds = flags.kind.empty() && flags.names.empty();
  if (is_about_kinds && (flags.owner || flags.selector || flags.search || flags.as_of ||
                         flags.watches || flags.shows_reports)) {
    return absl::InvalidArgumentError("name a kind; `halo get` lists them");
  }
  if (flags.as_of && flags.as_of->empty()) {
    return absl::InvalidArgumentError("--as-of needs a transaction or an RFC 3339 time");
  }
  ResourceClient client;
  RETURN_IF_ERROR(client.Open(flags));
  if (is_about_kinds) {
    return PrintKinds(client, format, out);
  }
  ASSIGN_OR_RETURN(const Targets targets, ReadTargets(client, flags));
  Lookup lookup;
  // Reports are masked with the secrets of the spec.
  const bool needs_spec = format == Format::kJson || flags.shows_reports;
  lookup.query = {.as_of = flags.as_of.value_or(""), .is_brief = !needs_spec};
  if (flags.watches) {
    return WatchTargets(client, targets, lookup, format, out);
  }
  ASSIGN_OR_RETURN(JsonArray found, FindTargets(client, targets, lookup));
  JsonArray items = SortedByName(std::move(found));
  if (flags.shows_reports) {
    for (JsonValue& item : items) {
      RETURN_IF_ERROR(AddReports(client, *targets.kind, item));
    }
  }
  if (format == Format::kJson && targets.names.size() == 1) {
    PrintJsonLine(items.front(), out);
  } else if (format == Format::kJson) {
    JsonValue list;
    list.emplace_object()["items"] = std::move(items);
    PrintJsonLine(list, out);
  } else if (items.empty()) {
    std::cerr << "no " << Printable(targets.kind->plural) << " found\n";
  } else if (flags.shows_reports) {
    PrintReports(client, *targets.kind, items, flags.mask, out);
  } else {
    const Layout layout{!targets.kind->is_root(), std::ranges::any_of(items, HasTenant),
                        std::ranges::any_of(items, IsWaiting)};
    TableRows rows = {layout.Titles()};
    for (const JsonValue& item : items) {
      rows.push_back(layout.RowOf(item, StateOf(item)));
      WarnOfRefusedDeletion(item);
    }
    PrintTable(std::move(rows), out);
  }
  return Flush(out);
}

}  // namespace api::cli::resources
