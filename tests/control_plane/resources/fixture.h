// Runs the real `halo` from a shell, against a server with kinds of every shape.

#pragma once

#include "tests/control_plane/plane.h"

namespace resource_cli {

using plane::Must;
using testing::AllOf;
using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

inline constexpr char kApi[] = "/api/hyperfleet/v1/";

class ResourceCommandTest : public plane::Plane {
 protected:
  // `settings` is the key `server` of the configuration file.
  void Serve(const std::string& settings = "{jwt: {enabled: false}}");

  // The script runs in the test's directory.
  std::unique_ptr<support::Process> Spawn(const std::string& script);
  // These return the exit code, a blank, standard output and standard error.
  static std::string Finish(support::Process& process);
  std::string Sh(const std::string& script);
  std::string Apply(const std::string& documents);

  plane::Answer Json(const std::string& arguments);
  // Returns the names in the JSON of `halo get`, with a blank after each.
  std::string Names(const std::string& arguments);
  std::string IdOf(const std::string& kind_and_name);
  // Reports as the adapter of a cluster.
  void Report(const std::string& id, int generation, const std::string& condition = "Available");
  // Fails the test unless the process prints a line with `text`.
  static void Await(support::Process& process, const std::string& text);

  std::string url;
  std::string token;
};

// The same, for the tests in which the store matters.
class ResourceStoreTest : public ResourceCommandTest {};

// Returns a document. `more` continues its flow mapping.
std::string Doc(const std::string& kind, const std::string& name,
                const std::string& more = "spec: {}");

}  // namespace resource_cli
