#include <filesystem>

#include <absl/strings/str_format.h>

#include "api/text_file.h"
#include "tests/control_plane/export/fixture.h"

namespace plane {
namespace {

constexpr char kRsyslogConfig[] = R"(
global(workDirectory="%1$s" defaultNetstreamDriverCAFile="%1$s/tls.crt"
       defaultNetstreamDriverCertFile="%1$s/tls.crt" defaultNetstreamDriverKeyFile="%1$s/tls.key")
module(load="imtcp" streamDriver.name="gtls" streamDriver.mode="1"
       streamDriver.authMode="x509/certvalid")
input(type="imtcp" address="127.0.0.1" port="%2$s" listenPortFileName="%1$s/port")
template(name="parsed" type="string" string="%%pri%% %%app-name%% %%msgid%% %%msg%%\n")
if $inputname == "imtcp" then action(type="omfile" file="%1$s/syslog" template="parsed")
)";

class SyslogTest : public ExportPlane {
 protected:
  std::string Read(const std::string& name) { return api::ReadTextFile(PathOf(name)).value_or(""); }

  std::unique_ptr<support::Process> StartRsyslog(const std::string& port) {
    // Ubuntu's AppArmor profile is meant for the system's daemon and knows only its files.
    std::filesystem::copy_file("/usr/sbin/rsyslogd", PathOf("rsyslogd"),
                               std::filesystem::copy_options::skip_existing);
    const std::string config =
        Write("rsyslog.conf", absl::StrFormat(kRsyslogConfig, store->directory().path(), port));
    return Must(support::Process::Start({{PathOf("rsyslogd"), "-n", "-iNONE", "-f", config}}));
  }

  bool HasLines(int count) {
    return Eventually([&] { return std::ranges::count(Read("syslog"), '\n') >= count; });
  }
};
ON_STORES(SyslogTest, "Files");

TEST_P(SyslogTest, RsyslogGetsEveryEntryAcrossItsRestartAndRefusesAStranger) {
  Start();
  Act(4);
  auto rsyslog = StartRsyslog("0");
  ASSERT_TRUE(Eventually([&] { return !Read("port").empty(); })) << rsyslog->Stderr();
  const std::string port = Read("port");
  AddSink("siem", {{"type", "syslog"},
                   {"address", "127.0.0.1:" + port},
                   {"facility", 16},
                   {"certFile", tls.cert_file},
                   {"keyFile", tls.key_file}});
  AddSink("stranger", {{"type", "syslog"}, {"address", "127.0.0.1:" + port}});
  Start();
  ASSERT_TRUE(HasLines(4)) << Shown("") << rsyslog->Stderr();
  EXPECT_THAT(Read("syslog"), testing::StartsWith(R"(134 halo-server audit {"seq":1,)"));
  rsyslog.reset();
  rsyslog = StartRsyslog(port);
  Act(1);
  ASSERT_TRUE(HasLines(5)) << Shown("") << rsyslog->Stderr();
  EXPECT_THAT(Shell("halo audit verify --file syslog"), HasSubstr("verified: entries 1 to 5"));
  EXPECT_TRUE(Eventually([&] { return Shown("/sinks/1/lastError") != "<absent>"; }));
  EXPECT_EQ(Shown("/sinks/1/cursor/seq"), "0");
}

}  // namespace
}  // namespace plane
