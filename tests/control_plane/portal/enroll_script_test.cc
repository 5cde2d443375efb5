#include <filesystem>

#include "api/common/text_file.h"
#include "engine/base/bytes.h"
#include "engine/base/sha256.h"
#include "tests/control_plane/portal/web_server.h"
#include "tests/control_plane/releases/docker_registry.h"

namespace plane {
namespace {

namespace fs = std::filesystem;

// The stand-in for halod says where it was downloaded and how it was called.
std::string HalodAt(std::string_view target) {
  return "#!/bin/sh\n# " + std::string(target) +
         "\necho \"halod $*\"\n[ $1 = help ] || exit ${HALOD_EXIT:-0}\n";
}

class EnrollScriptTest : public Plane {
 protected:
  // `builds` replace the downloads of some platforms. The server has no checksum for `missing`.
  void Serve(const std::map<std::string, std::string>& builds = {}, const char* missing = "") {
    downloads_.emplace([builds](const api::Request& request) {
      const auto build = builds.find(std::string(request.path().substr(1)));
      return api::TextResponse(200,
                               build == builds.end() ? HalodAt(request.target()) : build->second);
    });
    const std::string query = "?a=$HOME&b='c';d";
    portal["halodURL"] = downloads_->url() + "/{os}-{arch}" + query;
    const auto checksum = [&query](const char* path) {
      return engine::ToHex(engine::Sha256Of(HalodAt(path + query)));
    };
    portal["halodSHA256"] = {{"linux-amd64", checksum("/linux-amd64")},
                             {"darwin-arm64", checksum("/darwin-arm64")},
                             {"linux-arm64", checksum("/another-build")}};
    for (const auto& [platform, bytes] : builds) {
      portal["halodSHA256"].as_object()[platform] = engine::ToHex(engine::Sha256Of(bytes));
    }
    portal["halodSHA256"].as_object().erase(missing);
    // The port is known only after the start, so .curlrc maps the public URL to it.
    portal["baseURL"] = "http://localhost";
    Start();
    const std::string& url = a().server->url();
    Write(".curlrc",
          "noproxy = *\nconnect-to = localhost:80:" + url.substr(url.rfind('/') + 1) + "\n");
    fs::permissions(Write("bin/uname", "#!/bin/sh\n[ $1 = -s ] && echo $SYSTEM || echo $MACHINE\n"),
                    fs::perms::owner_all);
    command = a().Post("/api/v1/launch/laptop", "", As(kAlice)).At("/bash");
  }

  // Returns the output, and the exit code on the last line.
  std::string RunOn(const std::string& system, const std::string& machine) const {
    const auto run = Must(
        support::RunProcess({.argv = {"sh", "-c", "PATH=$PWD/bin:$PATH; " + command},
                             .env = {"HALOS_ROOT=" + PathOf("the root"), "CURL_HOME=" + PathOf(""),
                                     "SYSTEM=" + system, "MACHINE=" + machine},
                             .working_directory = PathOf("")},
                            engine::Deadline::After(std::chrono::minutes(1))));
    return run.out + run.err + "exit " + std::to_string(run.exit.code);
  }

  std::string Installed(const std::string& path) const {
    return api::ReadTextFile(PathOf("the root" + path)).value_or("<absent>");
  }

  std::string command;

 private:
  std::optional<WebServer> downloads_;
};
ON_STORES(EnrollScriptTest, "Files");

TEST_P(EnrollScriptTest, TheLaunchCommandEnrollsALinuxMachineOnce) {
  Serve();
  ASSERT_THAT(RunOn("Linux", "x86_64"),
              HasSubstr("halod service install --start\nThe halod service has started.\nexit 0"));
  EXPECT_THAT(Installed("/usr/local/lib/halos/halod"), HasSubstr("linux-amd64"));
  EXPECT_EQ(Installed("/etc/halos/release.pub"), a().Get("/enroll/release.pub").body);
  EXPECT_EQ(Installed("/etc/halos/killswitch.pub"), a().Get("/enroll/killswitch.pub").body);
  EXPECT_EQ(static_cast<int>(fs::status(PathOf("the root/etc/halos/halod.yaml")).permissions()),
            0600);
  const std::string config = Installed("/etc/halos/halod.yaml");
  const Device device = DeviceIn({{200, "", {}, config}, {}});
  EXPECT_EQ(a().Get("/api/v1/fleet/ring", Bearer(device.token)).At("/subject"), kAlice);

  EXPECT_THAT(RunOn("Linux", "x86_64"), HasSubstr("already used token\"}\nexit 1"));
  EXPECT_EQ(Installed("/etc/halos/halod.yaml"), config);
}

TEST_P(EnrollScriptTest, AMacEnrollsWithoutAKillKeyOrAServiceManager) {
  flags.erase("killswitch-key-file");
  Serve();
  command = "export HALOD_EXIT=1; " + command;
  EXPECT_THAT(RunOn("Darwin", "arm64"), HasSubstr("bin/halod service install --start\nexit 0"));
  EXPECT_THAT(Installed("/Library/Halos/bin/halod"), HasSubstr("darwin-arm64"));
  EXPECT_THAT(Installed("/Library/Halos/etc/halod.yaml"),
              HasSubstr("pubkey: /Library/Halos/etc/release.pub\n"));
  EXPECT_EQ(Installed("/Library/Halos/etc/killswitch.pub"), "<absent>");
}

TEST_P(EnrollScriptTest, AnUnverifiedHalodIsNotInstalledAndTheTokenStaysUsable) {
  Serve();
  EXPECT_THAT(RunOn("Linux", "aarch64"), HasSubstr("error: checksum mismatch"));
  EXPECT_EQ(RunOn("Darwin", "x86_64"),
            "error: the server has no halod checksum for darwin-amd64\nexit 1");
  EXPECT_THAT(RunOn("SunOS", "x86_64"), HasSubstr("supports Linux and macOS"));
  EXPECT_FALSE(fs::exists(PathOf("the root")));
  EXPECT_THAT(RunOn("Linux", "x86_64"), HasSubstr("This machine is enrolled."));
}

TEST_P(EnrollScriptTest, AnArchiveIsUnpackedAndHalodIsTriedBeforeTheTokenIsUsed) {
  Write("build/halod", HalodAt("packed"));
  Write("build/README.md", "Read me.");
  Serve({{"linux-amd64", Shell(PathOf("build"), "tar -czf - README.md halod")},
         {"linux-arm64", Shell(PathOf("build"), "tar -czf - README.md")},
         {"darwin-arm64", "<html>Please log in.</html>"},
         {"darwin-amd64", ""}});
  EXPECT_THAT(RunOn("Linux", "aarch64"), HasSubstr("without a file named halod\nexit 1"));
  EXPECT_THAT(RunOn("Darwin", "arm64"), HasSubstr("the token is still unused\nexit 1"));
  EXPECT_THAT(RunOn("Darwin", "x86_64"), HasSubstr("the token is still unused\nexit 1"));
  EXPECT_TRUE(fs::is_empty(PathOf("the root/Library/Halos/bin")));
  EXPECT_THAT(RunOn("Linux", "x86_64"), HasSubstr("The halod service has started.\nexit 0"));
  EXPECT_EQ(Installed("/usr/local/lib/halos/halod"), HalodAt("packed"));
}

TEST_P(EnrollScriptTest, ATerminalUnderRosettaGetsTheBuildOfTheHardware) {
  Serve();
  fs::permissions(Write("bin/sysctl", "#!/bin/sh\n[ \"$*\" = '-n hw.optional.arm64' ] && echo 1\n"),
                  fs::perms::owner_all);
  EXPECT_THAT(RunOn("Darwin", "x86_64"), HasSubstr("This machine is enrolled."));
  EXPECT_THAT(Installed("/Library/Halos/bin/halod"), HasSubstr("darwin-arm64"));
}

TEST_P(EnrollScriptTest, RosettaRunsTheAmd64BuildWhenThereIsNoOther) {
  Serve({{"darwin-amd64", HalodAt("emulated")}}, "darwin-arm64");
  fs::permissions(Write("bin/sysctl", "#!/bin/sh\necho 1\n"), fs::perms::owner_all);
  EXPECT_THAT(RunOn("Darwin", "x86_64"), HasSubstr("This machine is enrolled."));
  EXPECT_EQ(Installed("/Library/Halos/bin/halod"), HalodAt("emulated"));
}

// halod reads its configuration from this folder, whatever Windows calls its folder of programs.
TEST_P(EnrollScriptTest, WindowsInstallsWhereTheConfigurationLooksForTheKeys) {
  Start();
  EXPECT_THAT(a().Get("/enroll.ps1").body, HasSubstr(R"($programs = 'C:\Program Files\Halos')"));
  EXPECT_THAT(
      a().Post("/api/v1/enroll", R"({"os":"windows","token":")" + EnrollmentToken() + "\"}").body,
      HasSubstr(R"(pubkey: C:\Program Files\Halos\etc\release.pub)"));
}

TEST_P(EnrollScriptTest, AScriptThatIsCutOffDoesNothing) {
  Serve();
  Write("enroll.sh", a().Get("/enroll.sh").body);
  command =
      "n=$(wc -l < enroll.sh); while [ $((n -= 1)) -gt 0 ]; do head -n $n enroll.sh | sh -s -- " +
      EnrollmentToken() + "; done";
  EXPECT_THAT(RunOn("Linux", "x86_64"), HasSubstr("end of file"));
  EXPECT_FALSE(fs::exists(PathOf("the root")));
}

}  // namespace
}  // namespace plane
