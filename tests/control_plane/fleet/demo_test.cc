#include <filesystem>

#include "tests/control_plane/plane.h"

namespace plane {
namespace {

class DemoTest : public Plane {};
ON_STORES(DemoTest, "Files");

TEST_P(DemoTest, TheCommandsThatItPrintsWork) {
  const auto deadline = engine::Deadline::After(std::chrono::minutes(2));
  const std::string script = HALO_SOURCE_ROOT "/tools/demo/demo.py";
  std::filesystem::create_directory_symlink(
      std::filesystem::path(support::Program("halo")).parent_path(), PathOf("build"));
  const auto demo = Must(
      support::Process::Start({.argv = {"python3", script, "demo", support::Program("halo-server"),
                                        "serve", "--listen", "127.0.0.1:0", "--shutdown-delay", "0",
                                        "--admin-token-file", Write("tokens", "operator:secret\n")},
                               .env = {"HALO_LOG_LEVEL=warn"},
                               .working_directory = PathOf("")}));
  Must(demo->WaitForLine("Ctrl-C", deadline));
  Write("printed", demo->Stdout());
  const support::Finished tried = Must(support::RunProcess(
      {.argv = {"bash", "-c", "grep '^  ' printed | bash -e"}, .working_directory = PathOf("")},
      deadline));
  EXPECT_EQ(tried.exit.code, 0) << tried.err;
  for (const char* shown :
       {R"({"compliant":true})", "event: killswitch", "The search index is down.",
        "too many errors", R"("ring":"team")", "of 20000.00", "Developer 21"}) {
    EXPECT_THAT(tried.out, HasSubstr(shown));
  }
  const std::string link = Must(demo->WaitForLine("/auth/link?", deadline));
  const std::size_t path = link.find("/auth/");
  EXPECT_THAT(
      Must(support::HttpClient(link.substr(0, path)).Get(link.substr(path))).Header("set-cookie"),
      HasSubstr("halo_session=ey"));
  demo->Signal(SIGINT);
  EXPECT_EQ(Must(demo->Wait(deadline)).code, 0) << demo->Stderr();
}

}  // namespace
}  // namespace plane
