// Forge: a bare git remote with a stand-in `gh`, all in one directory. Failures throw.

#pragma once

#include <string>
#include <vector>

namespace plane {

class Forge {
 public:
  // The branch `main` gets the files of the directory `files`.
  Forge(std::string directory, const std::string& files);

  // Runs a shell script in the forge's directory, where the remote is `remote`. Returns its output.
  std::string Run(const std::string& script) const;
  // Returns the path of a new clone.
  std::string Clone(const std::string& name) const;
  // A program with these variables finds our `gh` and no git configuration.
  std::vector<std::string> Environment() const;
  // From now on `gh` first runs this script, in the forge's directory and with its arguments.
  void BeforeGh(const std::string& script) const;

  // Unlike a real forge, this one accepts several pull requests for one branch.
  int PullRequests() const;
  // Returns the `title`, `body`, `head` or `base` of a pull request. The first has number 1.
  std::string Pull(int number, const std::string& part) const;
  static std::string UrlOf(int number);
  // Returns the added and removed lines of a pull request.
  std::string Changes(int number) const;
  // Returns the names of the remote's branches, one a line.
  std::string Branches() const;

 private:
  std::string directory_;
};

}  // namespace plane
