// The tests of `halo init` and `halo devices` run the programs as a user does.

#pragma once

#include <array>
#include <cstdlib>
#include <filesystem>

#include <fcntl.h>
#include <unistd.h>

#include "api/common/text_file.h"
#include "engine/base/disk.h"
#include "tests/control_plane/plane.h"

namespace plane::setting_up {

using testing::StartsWith;
using Words = std::vector<std::string>;

inline engine::Deadline Patience() {
  return engine::Deadline::After(std::chrono::seconds(60));
}

// Runs a shell's command line on a terminal of its own.
class OnTerminal {
 public:
  explicit OnTerminal(support::ProcessOptions shell) {
    EXPECT_EQ(grantpt(master_.get()) + unlockpt(master_.get()), 0);
    shell.argv[2] = "exec <\"$0\" >\"$0\" 2>&1; " + shell.argv[2] + "; echo exit $?.";
    shell.argv.emplace_back(ptsname(master_.get()));
    process_ = Must(support::Process::Start(shell));
  }

  // Returns all that the terminal has shown, once that has `text`.
  std::string Until(const std::string& text) {
    const bool is_shown = Eventually([&] {
      std::array<char, 8192> buffer = {};
      shown_.append(buffer.data(),
                    std::max<ssize_t>(read(master_.get(), buffer.data(), buffer.size()), 0));
      return shown_.find(text, answered_) != std::string::npos;
    });
    EXPECT_TRUE(is_shown) << text << " is not in " << shown_;
    return shown_;
  }

  void Answer(const std::string& question, const std::string& keys) {
    answered_ = Until(question).size();
    EXPECT_EQ(write(master_.get(), keys.data(), keys.size()), std::ssize(keys));
  }

 private:
  engine::Fd master_{posix_openpt(O_RDWR | O_NOCTTY | O_NONBLOCK | O_CLOEXEC)};
  std::unique_ptr<support::Process> process_;
  std::string shown_;
  std::size_t answered_ = 0;
};

class AsUser : public Plane {
 protected:
  support::ProcessOptions InShell(const std::string& line) const {
    const std::string programs = std::filesystem::absolute(support::Program("halo")).parent_path();
    Words all = {"HOME=" + PathOf("user"), "XDG_CONFIG_HOME=" + PathOf("user"), "TERM=xterm",
                 "NO_COLOR=", "PATH=" + programs + ":/usr/bin:/bin"};
    all.insert(all.end(), variables.begin(), variables.end());
    return {.argv = {"sh", "-c", line}, .env = all, .working_directory = PathOf("")};
  }

  // Returns the exit code, a blank, and all that the line has printed.
  std::string Sh(const std::string& line) const {
    const auto done = Must(support::RunProcess(InShell(line), Patience()));
    return std::to_string(done.exit.code) + " " + done.out + done.err;
  }

  // Starts a server in another working directory.
  std::unique_ptr<support::Process> Serve(const std::string& flags_of_server) const {
    auto server = Must(support::Process::Start(
        InShell("here=$PWD; cd /; exec halo-server serve " + flags_of_server)));
    Must(server->WaitForLine("listening on ", Patience()));
    return server;
  }

  std::string Read(const std::string& name) const { return Must(api::ReadTextFile(PathOf(name))); }

  std::string OperatorToken(const std::string& directory) const {
    const std::string line = Read(directory + "/admin-tokens");
    return line.substr(line.find(':') + 1, 64);
  }

  void UseInstallation(const std::string& directory) {
    variables = {"HALO_SERVER=" + address.url(), "HALO_TOKEN=" + OperatorToken(directory)};
  }

  // Creates a resource on the server at `address`, and returns the status.
  int Create(const std::string& kind, const std::string& plural,
             const HttpHeaders& headers = As(kAlice)) const {
    const std::string body = R"({"name":"orders","spec":{},"kind":")" + kind + "\"}";
    return Must(support::HttpClient(address.url())
                    .Post("/api/hyperfleet/v1/" + plural, body, headers))
        .status;
  }

  // Carol is an operator, and `$ALICE halo` runs as a person without a role.
  void StartAndLogIn() {
    Start();
    variables = {"HALO_SERVER=" + a().server->url(), "HALO_TOKEN=" + As(kCarol)[0].second.substr(7),
                 "ALICE=env HALO_TOKEN= HALO_SESSION=" + SessionValue(kAlice)};
  }

  support::ReservedAddress address;
  Words variables;
};

}  // namespace plane::setting_up
