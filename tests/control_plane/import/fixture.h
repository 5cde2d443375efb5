// The fixture of imports. The source is the folder `source`, and the target is the plane's store.

#pragma once

#include "engine/backend/engine.h"
#include "tests/control_plane/plane.h"

namespace plane {

class Importing : public Plane {
 protected:
  // Fills the source with one example of each of Halos' files.
  void WriteExample();
  // `$T`, `$D` and `$H` stand for the example's time, device and first hash.
  void Append(const std::string& name, std::string text);
  // Writes audit.jsonl with entries that have these members after `seq`. Returns the head.
  std::string WriteChain(const std::vector<std::string>& entries, int first = 1,
                         std::string prev = "");
  std::map<std::string, std::string> SourceFiles() const;

  support::ProcessOptions Command(const std::vector<std::string>& more = {}) const;
  // Returns the exit code and then the report or the error: "0 copied ...".
  static std::string Outcome(const support::ProcessOptions& command);
  std::string Import(const std::vector<std::string>& more = {}) const;
  // Returns the outcome of a command of `halo-server` on the plane's store.
  std::string Server(const std::string& command, const std::vector<std::string>& other_end,
                     const std::vector<std::string>& more) const;
  // Runs `halo` on the target, expects success and returns the output.
  std::string Halo(std::vector<std::string> args) const;
  void ExpectVerified() const;
  bool IsTargetEmpty() const;
  std::unique_ptr<engine::Engine> OpenTarget() const;
};

inline constexpr char kPlainEntry[] = R"("time":"2026-10-20T08:00:00Z","actor":"a","action":"b")";

class ImportTest : public Importing {};
class ImportToFilesTest : public Importing {};
class ImportToPostgresTest : public Importing {};

}  // namespace plane
