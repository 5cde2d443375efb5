// Who may ask for an erasure and confirm it, and the command that does so.

#include "engine/base/bytes.h"
#include "tests/control_plane/erasure/fixture.h"

namespace plane::erasure_cases {
namespace {

using testing::StartsWith;

class ErasureOrderTest : public ErasurePlane {
 protected:
  // Returns the exit code, a blank, and both outputs.
  std::string EraseAs(const std::string& admin, std::vector<std::string> more) {
    more.insert(more.begin(), {support::Program("halo"), "users", "erase", kAlice, "--alias",
                               "al.os", "--reason", "ticket 4711"});
    const auto run = Must(support::RunProcess(
        {more, {"HALO_TOKEN=" + OperatorToken(admin), "HALO_SERVER=" + a().server->url()}},
        engine::Deadline::Infinite()));
    return std::to_string(run.exit.code) + " " + run.out + run.err;
  }
};
ON_STORES(ErasureOrderTest, "Files");

TEST_P(ErasureOrderTest, ABadOrderIsRefusedWithItsCause) {
  Start();
  const std::pair<const char*, const char*> orders[] = {
      {R"({"user":"bob@x","reason":"r","alias":["b"]})", "400 "},
      {R"({"user":"bob@x","reason":" "})", "422 reason is required"},
      {R"({"reason":"r"})", "422 user must have 3"},
      {R"({"user":"Halo-Server","reason":"r"})", "422 user is a role"},
      {R"({"user":"bob@x","aliases":["canary"],"reason":"r"})", R"(422 the alias "canary" is)"},
      {R"({"user":"bob@x","aliases":["2026-01-02T03:04:05Z"],"reason":"r"})", "422 the alias"},
      {R"({"user":"bob@x","reason":"Bob@X asked."})", "422 the audit keeps the reason"},
      {R"({"user":" CAROL@example.com","reason":"r"})", "403 you cannot erase yourself"},
      {R"({"user":"bob@x","aliases":["user:carol@example.com"],"reason":"r"})", "403 you cannot"}};
  for (const auto& [order, refusal] : orders) {
    EXPECT_THAT(a().Post(kEraseRoute, order, As(kCarol)).Said(), StartsWith(refusal)) << order;
  }
  EXPECT_EQ(a().Post(kEraseRoute, kAliceOrder, Session(kCarol, {"operators"})).status, 403);
}

TEST_P(ErasureOrderTest, OnlyASecondAdminWithTheSameOrderConfirmsAndOnlyOnce) {
  Start();
  const Device device = EnrollAndReport("bob@example.com", "laptop");
  const std::string confirm = AskForErasure();
  const std::string shown = confirm.substr(0, confirm.rfind('/'));
  EXPECT_EQ(a().Get(shown, As(kCarol)).At("/aliases"), R"(["al.os","wonder-host"])");
  EXPECT_THAT(Traces(), testing::IsEmpty());
  EXPECT_THAT(a().Post(confirm, kAliceOrder).Said(), StartsWith("403 another admin"));
  EXPECT_THAT(a().Post(confirm, kAliceOrder, As(kAlice)).Said(), StartsWith("403 you cannot"));
  const std::string dry = std::string(kAliceOrder).insert(1, R"("dryRun":true,)");
  EXPECT_EQ(a().Post(confirm, dry, As(kCarol)).status, 422);
  EXPECT_EQ(a().Post(confirm, R"({"user":"alice@example.com","reason":"ticket 4711"})", As(kCarol))
                .status,
            409);
  EXPECT_EQ(a().Get("/api/v1/me", Session(kAlice)).status, 200);
  constexpr char kRespelled[] =
      R"({"user":"alice@example.com","aliases":["al.os","WONDER-HOST"],"reason":"ticket 4711 "})";
  EXPECT_EQ(a().Post(confirm, kRespelled, As(kCarol)).Said(), "200");
  EXPECT_EQ(a().Post(confirm, kAliceOrder, As(kCarol)).status, 404);
  EXPECT_EQ(a().Get(shown).status, 404);
  EXPECT_EQ(StatusOfDevice(a(), device), 200);
  const Answer entry = a().Get("/api/v1/audit?action=subject.erase");
  EXPECT_EQ(entry.At("/entries/0/actor") + " " + entry.At("/entries/0/details/requestedBy"),
            "carol@example.com ops");
  EXPECT_FALSE(HasTraceOfAlice(a().Get("/api/v1/audit").body));

  const std::string late = AskForErasure();
  Start(ClockOffBy("+61m"));
  EXPECT_EQ(a().Post(late, kAliceOrder, As(kCarol)).status, 404);
}

TEST_P(ErasureOrderTest, TheCommandPreviewsAsksAndConfirms) {
  users = {"dave", kCarol};
  Start();
  const Device device = EnrollAndReport(kAlice, "wonder-laptop");
  // The device of another person keeps its report, though its host has her alias.
  const Device other = EnrollAndReport(kMalice, "al.os");
  const std::string dry = EraseAs("dave", {"--dry-run"});
  EXPECT_THAT(dry, testing::ContainsRegex("^0 ERASED +COUNT\ndevices +1\n"));
  EXPECT_THAT(dry, testing::ContainsRegex("\nfleetReports +1 +others' devices"));
  EXPECT_THAT(dry, HasSubstr("warning: everybody's older history ends"));
  const std::string asked = EraseAs("dave", {});
  ASSERT_THAT(asked, StartsWith("0 erasure "));
  const std::string id = asked.substr(10, 24);
  EXPECT_THAT(EraseAs("dave", {"--confirm", id}), HasSubstr("1 error: the server answered 403"));
  EXPECT_THAT(EraseAs(kCarol, {"--confirm", ""}), StartsWith("2 "));
  EXPECT_EQ(StatusOfDevice(a(), device), 200);
  EXPECT_THAT(EraseAs(kCarol, {"--confirm", id}), HasSubstr("erasure " + id + " is finished\n"));
  EXPECT_EQ(StatusOfDevice(a(), device), 401);
  EXPECT_THAT(a().Get("/api/v1/devices/" + other.id).body, HasSubstr("al.os"));
}

}  // namespace
}  // namespace plane::erasure_cases
