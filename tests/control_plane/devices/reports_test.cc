#include "tests/control_plane/devices/calls.h"

namespace plane {
namespace {

class HostReportTest : public Plane {};
ON_BOTH_STORES(HostReportTest);

TEST_P(HostReportTest, C09M09AReportBelongsToItsDeviceOrItsHostname) {
  Start();
  const Device device = Enroll();
  const std::string forged = R"(,"user":"boss","device":"other","ring":"ga","digest":"d",
      "harnesses":{"codex":{"want":"2","installed":"1"}})";
  SendReport(a(), device.token, forged + R"(,"drift":["x"])");
  Answer fleet = a().Get("/api/v1/fleet");
  EXPECT_EQ(fleet.At("/hosts/0/user"), kAlice);
  EXPECT_EQ(fleet.At("/hosts/0/device"), device.id);
  SendReport(a(), Enroll().token, forged);
  EXPECT_EQ(a().Get("/api/v1/fleet").At("/total"), "2");
  SendReport(a(), kFleetToken);
  SendReport(a(), kFleetToken, forged);
  fleet = a().Get("/api/v1/fleet");
  EXPECT_EQ(fleet.At("/hosts/2/user"), "boss");
  EXPECT_EQ(fleet.At("/hosts/2/device"), "<absent>");
  EXPECT_EQ(fleet.At("/rings"), R"([{"digests":{"d":3},"driftHosts":1,"hosts":3,"percent":100,)"
                                R"("ring":"ga","versions":{"codex":{"1":3}}}])");
  EXPECT_EQ(AskRing(a(), kFleetToken).status, 401);
}

TEST_P(HostReportTest, C10ABadReportIsRefusedWithItsCause) {
  Start();
  const auto said = [this](const std::string& more) {
    return SendReport(a(), kFleetToken, more).Said();
  };
  const auto text = [](const std::string& name, std::size_t size) {
    return ",\"" + name + "\":\"" + std::string(size, 'x') + "\"";
  };
  EXPECT_EQ(said(text("extra", (1 << 20) - 32)), "204");
  EXPECT_EQ(said(text("extra", (1 << 20) - 31)), "413 report exceeds 1 MiB");
  EXPECT_EQ(a().Post("/api/v1/fleet/report", "{}", Bearer(kFleetToken)).Said(),
            "422 hostname required (at most 253 bytes)");
  for (const auto& [name, limit] :
       std::map<std::string, std::size_t>{{"digest", 256}, {"ring", 128}}) {
    EXPECT_EQ(said(text(name, limit)), "204");
    EXPECT_EQ(said(text(name, limit + 1)),
              "422 field too long: " + name + " may have " + std::to_string(limit) + " bytes");
  }
  std::string harnesses = R"(,"harnesses":{"h":{})";
  for (int i = 1; i < 32; ++i) {
    harnesses += ",\"h" + std::to_string(i) + "\":{}";
  }
  EXPECT_EQ(said(harnesses + "}"), "204");
  EXPECT_EQ(said(harnesses + R"(,"more":{}})"), "422 too many harnesses: a report may have 32");
  EXPECT_THAT(said(R"(,"harnesses":{"":{}})"), HasSubstr("422 invalid harness \"\": a name has"));
  EXPECT_EQ(said(R"(,"harnesses":null,"drift":null,"lastError":"a\u0000")"), "204");
  for (const char* bad : {",", "}{", R"(,"ring":1)", R"(,"drift":[1])", R"(,"time":"now")"}) {
    EXPECT_THAT(said(bad), HasSubstr("400 invalid JSON: "));
  }
}

class LongHostReportTest : public Plane {};
ON_STORES(LongHostReportTest, "Files");

TEST_P(LongHostReportTest, LongTextsAreCutAndTheDriftIsKept) {
  Start();
  const Device device = Enroll();
  const auto letters = [](std::size_t count) {
    std::string text;
    while (text.size() < 2 * count) {
      text += "я";
    }
    return text;
  };
  for (const std::size_t count : {2500U, 50'000U}) {
    const std::string text = letters(count);
    const api::JsonObject report = {
        {"hostname", "laptop"},
        {"lastError", text},
        {"errorCode", text},
        {"user", text},
        {"harnesses", api::JsonObject{{"codex", api::JsonObject{{"installed", text}}}}},
        {"drift", api::JsonTexts(std::vector<std::string>(300, "/etc/a"))}};
    ASSERT_EQ(
        a().Post("/api/v1/fleet/report", api::CanonicalJson(report), Bearer(device.token)).Said(),
        "204");
    const Answer shown = a().Get("/api/v1/devices/" + device.id);
    EXPECT_EQ(shown.At("/last/lastError"), letters(2046) + "…");
    EXPECT_EQ(shown.At("/last/harnesses/codex/installed"), letters(62) + "…");
    EXPECT_EQ(shown.Count("/last/drift"), 256);
  }
  EXPECT_EQ(AskPosture(a()).At("/reason"), "device laptop reported drift in /etc/a");
}

TEST_P(HostReportTest, M10BothReplicasShowTheLast50AlsoAfterARestart) {
  StartTwo();
  const Device device = Enroll();
  for (int i = 0; i <= 50; ++i) {
    SendReport(i % 2 == 0 ? a() : b(), device.token, R"(,"digest":")" + std::to_string(i) + "\"");
  }
  const std::string path = "/api/v1/devices/" + device.id;
  const Answer detail = a().Get(path);
  ASSERT_EQ(detail.Count("/history"), 50);
  for (int i = 0; i < 50; ++i) {
    EXPECT_EQ(detail.At("/history/" + std::to_string(i) + "/digest"), std::to_string(50 - i));
  }
  EXPECT_EQ(b().Get(path).At("/history"), detail.At("/history"));
  Must(b().server->Stop());
  Start();
  EXPECT_EQ(a().Get(path).At("/history"), detail.At("/history"));
}

}  // namespace
}  // namespace plane
