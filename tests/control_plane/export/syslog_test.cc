#include <filesystem>

#include <absl/strings/str_format.h>

#include "api/common/text_file.h"
#include "api/control/audit/export/delivery.h"
#include "tests/control_plane/export/fixture.h"
#include "tests/control_plane/export/relay.h"
#include "tests/support/logs.h"
#include "tests/support/reserved_address.h"

namespace plane {
namespace {

constexpr char kRsyslogConfig[] = R"(
global(workDirectory="%1$s" defaultNetstreamDriverCAFile="%1$s/tls.crt"
       defaultNetstreamDriverCertFile="%1$s/tls.crt" defaultNetstreamDriverKeyFile="%1$s/tls.key")
module(load="imtcp" streamDriver.name="gtls" streamDriver.mode="1"
       streamDriver.authMode="x509/certvalid")
input(type="imtcp" address="127.0.0.1" port="%2$d")
template(name="parsed" type="string" string="%%pri%% %%app-name%% %%msgid%% %%msg%%\n")
if $inputname == "imtcp" then action(type="omfile" file="%1$s/syslog" template="parsed")
)";

class SyslogTest : public ExportPlane {
 protected:
  std::string Read(const std::string& name) { return api::ReadTextFile(PathOf(name)).value_or(""); }

  std::unique_ptr<support::Process> StartRsyslog(int port) {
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
  const support::ReservedAddress address;
  auto rsyslog = StartRsyslog(address.port());
  ASSERT_TRUE(Eventually([&] { return address.HasListener(); })) << rsyslog->Stderr();
  AddSink("siem", {{"type", "syslog"},
                   {"address", address.text()},
                   {"facility", 16},
                   {"confirmSeconds", 1},
                   {"certFile", tls.cert_file},
                   {"keyFile", tls.key_file}});
  AddSink("stranger", {{"type", "syslog"}, {"address", address.text()}});
  Start();
  ASSERT_TRUE(HasLines(4)) << Shown("") << rsyslog->Stderr();
  EXPECT_THAT(Read("syslog"), testing::StartsWith(R"(134 halo-server audit {"seq":1,)"));
  ASSERT_TRUE(Reaches(4));
  rsyslog.reset();
  rsyslog = StartRsyslog(address.port());
  Act(1);
  ASSERT_TRUE(HasLines(5)) << Shown("") << rsyslog->Stderr();
  EXPECT_THAT(Shell("halo audit verify --file syslog"), HasSubstr("verified: entries 1 to 5"));
  EXPECT_TRUE(Eventually([&] { return Shown("/sinks/1/lastError") != "<absent>"; }));
  EXPECT_EQ(Shown("/sinks/1/cursor/seq"), "0");
}

TEST_P(SyslogTest, NothingIsLostBehindARelayWhoseBackendIsDown) {
  Relay relay(tls);
  relay.SetBackend(Relay::Backend::kDown);
  Start();
  Act(7);
  AddSink("siem", {{"type", "syslog"}, {"address", relay.address()}});
  Start();
  ASSERT_TRUE(Eventually([&] { return relay.connections_ended() >= 2; })) << Shown("");
  EXPECT_EQ(Shown("/sinks/0/lag"), "7");
  EXPECT_THAT(Shown("/sinks/0/lastError"), HasSubstr("closed the connection"));

  relay.SetBackend(Relay::Backend::kUp);
  ASSERT_TRUE(Reaches(7));
  Write("relayed", relay.Relayed());
  EXPECT_THAT(Shell("halo audit verify --file relayed"), HasSubstr("verified: entries 1 to 7"));
  EXPECT_TRUE(Eventually([&] { return Shown("/sinks/0/lastError") == "<absent>"; }));
  EXPECT_EQ(Metric(a(), "halo_server_audit_forward_sent_total", "sink", "siem"), 7);
  // The error was stored once and removed once, however often a write seemed to succeed.
  EXPECT_EQ(Shell("halo journal cat $STORE --stream documents | grep -c audit-sink-error"),
            "0 2\n");
}

// These drive a Delivery by hand, so that a connection ends between two given calls.
class DeliveryTest : public ExportPlane {
 protected:
  void SetUp() override {
    ExportPlane::SetUp();
    relay = std::make_unique<Relay>(tls);
    sink.type = "syslog";
    sink.url = "https://" + relay->address();
    sink.ca_file = tls.cert_file;
    sink.timeout = std::chrono::seconds(30);
    sink.confirm_after = std::chrono::hours(1);
  }

  absl::Status Send(std::uint64_t seq, std::size_t bytes = 1) {
    api::ExportedEntry entry;
    entry.seq = seq;
    entry.line = std::string(bytes, 'x');
    return delivery.Send({&entry, 1});
  }
  std::uint64_t LastPending() { return delivery.ResumeAfter({}, 0).seq; }
  void EndConnection() {
    relay->Disconnect();
    ASSERT_TRUE(Eventually([&] { return relay->connections_ended() == 1; }));
  }

  std::unique_ptr<Relay> relay;
  api::SinkConfig sink;
  api::Delivery delivery{sink, [] { return true; }};
};
ON_STORES(DeliveryTest, "Files");

TEST_P(DeliveryTest, PendingBatchesEndWithTheirConnection) {
  Must(Send(1));
  Must(Send(2));
  EXPECT_EQ(Must(delivery.TakeConfirmed()).entries, 0U);
  EXPECT_EQ(LastPending(), 2U);
  EndConnection();
  EXPECT_FALSE(Send(3).ok());
  EXPECT_EQ(LastPending(), 0U);
}

TEST_P(DeliveryTest, AConnectionMayEndAfterItsBatchesWereConfirmed) {
  sink.confirm_after = {};
  Must(Send(1));
  EXPECT_EQ(Must(delivery.TakeConfirmed()).last.seq, 1U);
  EndConnection();
  EXPECT_EQ(Must(delivery.TakeConfirmed()).entries, 0U);
  Must(Send(2));
  EXPECT_EQ(Must(delivery.TakeConfirmed()).last.seq, 2U);
}

TEST_P(DeliveryTest, BytesThatTheOtherMachineNeverTookAreNotSent) {
  relay->SetBackend(Relay::Backend::kStuck);
  Must(Send(1));
  sink.timeout = std::chrono::milliseconds(200);
  // This is more than the relay's socket holds, and less than ours does.
  EXPECT_THAT(Send(2, 16 << 10).ToString(), HasSubstr("Timeout"));
  EXPECT_EQ(LastPending(), 0U);
}

TEST_P(DeliveryTest, PendingBatchesOfALostHistoryAreDropped) {
  Must(Send(1));
  EXPECT_EQ(delivery.ResumeAfter({}, /*history_changes=*/1).seq, 0U);
}

}  // namespace
}  // namespace plane
