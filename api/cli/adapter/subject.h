// Subject is what a command gets to know: a resource, its reports, its owners and its targets.
// Everything is read with the runner's token, so a command learns nothing that the token may not
// read. Thread-compatible; the readers block.

#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>

#include <absl/status/statusor.h>

#include "api/cli/adapter/connection.h"
#include "api/cli/adapter/settings.h"

namespace api::cli::adapter {

struct ReportedResource {
  JsonValue resource;
  JsonObject reports;  // The keys are the adapters.
};

struct Subject {
  std::int64_t generation() const;
  bool is_deleting() const;
  const char* action() const { return is_deleting() ? "delete" : "apply"; }
  const char* goal() const { return is_deleting() ? "Finalized" : "Available"; }
  // Returns the adapter's condition of that type, or null unless it is about this generation.
  JsonValue CurrentCondition(std::string_view type) const;
  bool HasSuccess() const;
  // Returns the time of the adapter's report, or zero without one.
  engine::Timestamp reported_at() const;

  // Returns the command's standard input.
  std::string Input() const;
  // Returns a hash of the other reports on the resource and of those on its relatives. It leaves
  // out times and messages, or two adapters that fail would wake each other for ever.
  std::size_t HashOfOtherReports() const;
  // Returns a digest of only the `data` in those reports, or an empty text if they have none. The
  // adapter's report keeps it as the name of its job, so that any runner can tell what is new.
  std::string DigestOfOtherData() const;
  bool HasNewData() const;
  // Says whether some of that data may come from a script that reads this adapter's data in turn.
  bool MayBeInLoop() const;
  // Returns the ids of the resource and its relatives.
  std::set<std::string> Ids() const;

  std::string id;
  std::string path;
  JsonValue resource;
  JsonValue report;  // It is this adapter's, or null.
  JsonObject other_reports;
  std::string lost_write;
  bool has_children = false;
  std::map<std::string, ReportedResource> relatives;  // The keys are ids.
};

// Sends a GET for a path that starts at the root.
using Getter = std::function<Answer(const std::string& path)>;

// Reads all but the relatives. Fails with kNotFound or kUnavailable.
absl::StatusOr<Subject> ReadSubject(const Settings& settings, const Getter& get,
                                    const std::string& id);

// Adds the owners and the targets, and gives a finalizing resource its last references again. Fails
// in the same way, and with kCancelled if the deletion was taken back meanwhile. `on_found` gets
// the id of each relative before its reports are read.
using IdHandler = std::function<void(const std::string& id)>;
absl::Status AddRelatives(const Getter& get, const IdHandler& on_found, Subject& subject);

// Returns the condition of that type in a report or in a resource's `status`, or null.
JsonValue ConditionIn(const JsonValue& owner, std::string_view type);

}  // namespace api::cli::adapter
