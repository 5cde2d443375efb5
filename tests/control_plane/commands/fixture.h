// Runs the real `halo` as a person does, from a shell.

#pragma once

#include <optional>

#include "tests/control_plane/plane.h"
#include "tests/control_plane/requests/forge.h"

namespace plane {

using testing::StartsWith;

class CommandTest : public Plane {
 protected:
  void SetUp() override;

  // Returns the exit code, a blank, standard output and standard error.
  std::string Shell(const std::string& script);
  std::string Halo(const std::string& arguments);
  Answer Json(const std::string& arguments);

  // Commands use Alice's operator token until this gives them a session.
  void UseSession(const std::string& user, const std::vector<std::string>& groups = {});
  // Commits the policy to a remote. Commands then run in a clone of it.
  void UseForge();

  std::string token;
  std::string session;
  std::optional<Forge> forge;
};

// Matches a text that contains all the parts. Runs of blanks in it count as one.
testing::Matcher<std::string> Prints(std::initializer_list<std::string_view> parts);

}  // namespace plane
