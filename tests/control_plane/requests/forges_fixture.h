// A server that opens its pull requests on a stand-in for a forge.

#pragma once

#include <filesystem>

#include "api/common/text_file.h"
#include "api/policy/proposals/origin.h"
#include "tests/control_plane/controller/site.h"
#include "tests/control_plane/requests/fixture.h"
#include "tests/control_plane/requests/forge_server.h"

namespace plane {

inline constexpr char kReviewersGit[] = "git -c user.name=Bob -c user.email=bob@example.com ";

// Pushes a reviewer's commit to a branch, and returns it.
inline std::string CommitAsReviewer(const Forge& forge, const std::string& branch,
                                    const std::string& options = "-m Review") {
  return forge.Run("rm -rf review; git clone -q --template= -b " + branch +
                   " remote review; cd review; echo reviewed > notes; git add notes; " +
                   kReviewersGit + "commit -q " + options + "; git push -qf; git rev-parse HEAD");
}

inline std::string TipOfBranch(const Forge& forge, const std::string& branch) {
  return forge.Run("git -C remote rev-parse -q --verify " + branch + " || :");
}

class ForgesTest : public RequestsPlane {
 protected:
  void TearDown() override { a() = {}; }

  // Gives a() an empty clone and a token, as docs/reference/forges.md does.
  void StartOn(const ForgeManner& manner) {
    a() = {};
    kind = manner.kind;
    server.emplace(manner, *forge);
    forge->Run("git init -q --template= " + kind + "; cd " + kind + "; git remote add origin " +
               server->CloneUrl() + "; git config credential.helper 'store --file=../stored'");
    portal["forge"] = kind;
    portal["forgeTokenFile"] = Write("token", server->state().token + "\n");
    flags["log-level"] = "info";
    a() = StartWriter(kind);
    EXPECT_TRUE(Eventually([&] { return HasLogged("pull requests can be opened"); }))
        << a().server->process().Stderr();
  }

  bool HasLogged(const std::string& text) {
    return a().server->process().Stderr().find(text) != std::string::npos;
  }

  std::string AskAs(const std::string& name, const std::string& why = "new model") {
    return Ask(a(), name + "-" + kind + "@example.com", "ring-opt-in", "beta", why).At("/id");
  }

  std::string BranchOfRequest(const std::string& id) const {
    return forge->Run("printf %s $(git -C remote branch --list 'halos/request-" + id + "-*')");
  }

  Answer ProposeExpiry(const std::string& day) {
    return a().Post("/api/v1/toggles/hook/propose", R"({"reason":"x","expires":")" + day + "\"}");
  }

  // Merges the branches, and lets the server see a new policy.
  void Merge(const std::string& branches) {
    forge->Run("rm -rf review; git clone -q --template= remote review; cd review; for b in " +
               branches + "; do " + kReviewersGit +
               "merge -q --no-edit origin/$b; done; git push -q; cp beta.yaml ../../policy/new;"
               "mv ../../policy/new ../../policy/beta.yaml");
    a().Get("/api/v1/policy");
  }

  void ExpectRefreshed(const std::string& branch) {
    const std::string main = TipOfBranch(*forge, "main");
    EXPECT_TRUE(Eventually([&] { return TipOfBranch(*forge, branch + "^") == main; }))
        << a().server->process().Stderr();
  }

  std::string RunHalo(std::vector<std::string> words) const {
    words.insert(words.begin(), support::Program("halo"));
    const auto run = Must(support::RunProcess({words, forge->Environment()},
                                              engine::Deadline::After(std::chrono::minutes(1))));
    return run.out + run.err;
  }

  std::string kind = "gh";
  std::optional<ForgeServer> server;
};

}  // namespace plane
