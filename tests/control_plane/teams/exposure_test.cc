// Tenants stay hidden from a replica that does not know of them, and from callers without a
// credential.

#include "tests/api/http/raw_client.h"
#include "tests/control_plane/service_tokens/fixture.h"
#include "tests/support/paths.h"

namespace plane::exposure_cases {
namespace {

using testing::AllOf;

constexpr char kWithTenants[] = R"(server:
  tenant: {enabled: true, claims_enabled: true, dimensions: [{key: team, required: true}]}
)";
constexpr char kCure[] = "`server.tenant.enabled: false`";

class ExposureTest : public service_token_cases::TokenPlane {
 protected:
  void Configure(const std::string& yaml) { flags["config"] = Write("config.yaml", yaml); }

  static std::string CreateInPay(const Replica& replica) {
    const Answer made =
        replica.Post(support::kClusters,
                     R"({"kind":"Cluster","name":"payroll","spec":{},"tenancy":{"team":"pay"}})");
    EXPECT_EQ(made.status, 201) << made.body;
    return made.At("/href");
  }
};
ON_STORES(ExposureTest, "Postgres");

TEST_P(ExposureTest, AReplicaWithoutTenantsRefusesAStoreThatHasThem) {
  Configure(kWithTenants);
  Start();
  CreateInPay(a());
  Configure("server: {jwt: {enabled: true}}");
  const std::string config = "--config=" + flags["config"];
  EXPECT_THAT(support::HaloServer::Start(*store, {config}).status().ToString(), HasSubstr(kCure));
  const auto doctor =
      Must(support::RunHalo({"doctor", config, store->flags()[0], store->flags()[1]}));
  EXPECT_THAT(doctor.out, AllOf(testing::StartsWith("fail"), HasSubstr(kCure)));

  Configure("server: {tenant: {enabled: false}}");
  EXPECT_EQ(StartAnother().Get(support::kClusters).At("/total"), "1");
}

TEST_P(ExposureTest, ARunningReplicaWithoutTenantsStopsAtTheFirstTenantsResource) {
  Configure("server: {jwt: {enabled: false}}");
  Start();
  ASSERT_EQ(a().Post(support::kClusters, R"({"kind":"Cluster","name":"old","spec":{}})").status,
            201);
  support::RawClient watch(a().server->url().substr(std::string_view("http://").size()));
  watch.Request("GET", "/api/v1/watch");
  ASSERT_EQ(watch.Read().status, 200);

  Configure(kWithTenants);
  const Replica other = StartAnother();
  const std::string href = CreateInPay(other);
  for (const Answer& refused : {a().Call({"DELETE", href}), a().Get(support::kClusters, {})}) {
    EXPECT_EQ(refused.status, 503);
    ASSERT_THAT(refused.body, HasSubstr(kCure));
  }
  EXPECT_THAT(watch.ReadPast("\r\n0\r\n\r\n"),
              AllOf(HasSubstr("event: expired"), Not(HasSubstr("payroll"))));
  EXPECT_THAT(a().Get("/readyz").At("/reason"), HasSubstr(kCure));
  EXPECT_EQ(other.Get(href).At("/deleted_time"), "<absent>");
}

TEST_P(ExposureTest, TheMainPortNamesTenantsAndSchemasOnlyToACredential) {
  const support::ReservedAddress metrics;
  flags["metrics-listen"] = metrics.text();
  Configure(kWithTenants);
  Start();
  CreateInPay(a());
  const char* kind = R"({"kind":"Queue","plural":"queues",
      "schema":{"properties":{"tier":{"type":"string","enum":["moonshot"]}}}})";
  ASSERT_LT(a().Call({"PUT", "/api/v1/kinds/Queue", kind, As(kAlice)}).status, 300);
  const HttpHeaders viewer = Bearer(Order("scraper", "viewer").At("/token"));
  const HttpHeaders web =
      Bearer(Order("web", "viewer", R"(,"tenant":{"team":"web"})").At("/token"));
  const HttpHeaders of_flags = Bearer(Order("app", "flags").At("/token"));

  for (const HttpHeaders& nobody : {HttpHeaders(), Bearer("wrong"), of_flags}) {
    EXPECT_THAT(a().Get("/metrics", nobody).body,
                AllOf(HasSubstr("halo_ready"), Not(HasSubstr("team=pay"))));
    for (const char* path : {"/api/hyperfleet/v1/openapi", "/api/hyperfleet/v1/openapi.html"}) {
      EXPECT_THAT(a().Get(path, nobody).body,
                  AllOf(HasSubstr("/queues"), Not(HasSubstr("moonshot"))));
    }
  }
  EXPECT_THAT(a().Get("/metrics", web).body, Not(HasSubstr("team=pay")));
  EXPECT_THAT(a().Get("/api/hyperfleet/v1/openapi", web).body, HasSubstr("moonshot"));
  for (const HttpHeaders& known : {As(kAlice), viewer, Session(kAlice, {"admins"})}) {
    EXPECT_THAT(a().Get("/metrics", known).body, HasSubstr("team=pay"));
    EXPECT_THAT(a().Get("/api/hyperfleet/v1/openapi", known).body, HasSubstr("moonshot"));
  }
  EXPECT_THAT(Must(support::HttpClient("http://" + metrics.text()).Get("/metrics")).body,
              HasSubstr("team=pay"));
}

}  // namespace
}  // namespace plane::exposure_cases
