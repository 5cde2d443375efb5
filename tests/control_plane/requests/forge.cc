#include "tests/control_plane/requests/forge.h"

#include <filesystem>
#include <fstream>

#include "api/common/text_file.h"
#include "tests/control_plane/plane.h"

namespace plane {
namespace {

// It lists every pull request, whatever was asked, with the last line of its body.
constexpr char kStandInGh[] = R"sh(#!/bin/sh
cd "${0%/*}/.."
echo "$1 $2" >> calls
. ./before
n=1
if [ "$1 $2" = "pr list" ]; then
  echo "$*" > listed
  printf '['
  while [ -d pulls/$n ]; do
    read -r last < pulls/$n/last
    printf '%s{"url":"https://git.example.com/pull/%s","body":"%s"}' "$comma" $n "$last"
    comma=, n=$((n + 1))
  done
  echo ']'
  exit
fi
[ "$1 $2" = "pr create" ] && mkdir draft$$ || exit 2
while shift 2; [ $# -gt 0 ]; do printf %s "$2" > "draft$$/${1#--}"; done
tail -n 1 draft$$/body > draft$$/last
while [ -d pulls/$n ] || ! mv -T draft$$ pulls/$n; do n=$((n + 1)); done
echo " https://git.example.com/pull/$n"
)sh";

}  // namespace

Forge::Forge(std::string directory, const std::string& files) : directory_(std::move(directory)) {
  std::filesystem::create_directories(directory_ + "/bin");
  std::ofstream(directory_ + "/bin/gh") << kStandInGh;
  Run("chmod +x bin/gh; mkdir pulls; : > before; : > calls;"
      "git init -q --template= --bare -b main remote; export GIT_DIR=$PWD/remote GIT_WORK_TREE='" +
      files + "'; git add -A; git -c user.name=Bob -c user.email=bob@example.com commit -qm Begin");
}

std::string Forge::Run(const std::string& script) const {
  const support::Finished run =
      Must(support::RunProcess({{"sh", "-ec", script}, Environment(), directory_},
                               engine::Deadline::After(std::chrono::minutes(1))));
  if (run.exit.code != 0) {
    throw std::runtime_error(script + ": " + run.err);
  }
  return run.out;
}

std::string Forge::Clone(const std::string& name) const {
  Run("git clone -q --template= remote " + name);
  return directory_ + "/" + name;
}

std::vector<std::string> Forge::Environment() const {
  return {"PATH=" + directory_ + "/bin:" + std::getenv("PATH"), "GIT_CONFIG_GLOBAL=/dev/null",
          "GIT_CONFIG_NOSYSTEM=1"};
}

void Forge::BeforeGh(const std::string& script) const {
  std::ofstream(directory_ + "/before") << script;
}

int Forge::PullRequests() const {
  return static_cast<int>(
      std::distance(std::filesystem::directory_iterator(directory_ + "/pulls"), {}));
}

std::string Forge::Pull(int number, const std::string& part) const {
  return Must(api::ReadTextFile(directory_ + "/pulls/" + std::to_string(number) + "/" + part));
}

std::string Forge::UrlOf(int number) {
  return "https://git.example.com/pull/" + std::to_string(number);
}

std::string Forge::Changes(int number) const {
  return Run("git -C remote diff main " + Pull(number, "head") +
             " | grep '^[-+]' | grep -v '^[-+][-+][-+] '");
}

std::string Forge::Branches() const {
  return Run("git -C remote branch --format='%(refname:short)'");
}

}  // namespace plane
