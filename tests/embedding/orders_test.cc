// These tests run engine/examples/orders as processes. pages/ follows its page.

#include <array>
#include <atomic>
#include <map>
#include <set>

#include <absl/strings/str_format.h>
#include <boost/json.hpp>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "engine/base/thread.h"
#include "engine/examples/orders/shop.h"
#include "tests/support/clocks.h"
#include "tests/support/http_client.h"
#include "tests/support/poll.h"
#include "tests/support/postgres.h"
#include "tests/support/row_builder.h"
#include "tests/support/status_matchers.h"

namespace shop {
namespace {

using testing::HasSubstr;
using Tally = std::map<int, int>;

struct Answer {
  int status = 0;  // Zero if the connection failed.
  std::string body;

  boost::json::value operator[](const char* name) const {
    return boost::json::parse(body).at(name);
  }
  std::string id() const { return std::string((*this)["id"].as_string()); }
};

bool Eventually(const std::function<bool()>& condition) {
  return support::WaitFor(condition, support::Soon(), std::chrono::milliseconds(10));
}

struct Service {
  void Start(const std::string& where) {
    process =
        support::Process::Start({.argv = {HALO_ORDERS, "serve", where, "127.0.0.1:0"}}).value();
    const std::string line = process->WaitForLine("listening on ", support::Soon()).value();
    url = line.substr(line.find("http"));
  }

  // Thread-safe.
  Answer Call(const std::string& method, const std::string& path, const std::string& body = "",
              const std::string& key = "") const {
    const auto response =
        support::HttpClient(url).Call({method, path, body, {{"Idempotency-Key", key}}});
    return response.ok() ? Answer{response->status, response->body} : Answer();
  }
  Answer Register(const std::string& email) const {
    return Call("POST", "/customers", R"({"name": "Ada", "email": ")" + email + "\"}");
  }
  Answer Deliver(const std::string& article, int count) const {
    return Call("POST", "/stock/" + article,
                absl::StrFormat(R"({"count": %d, "cents": 3})", count));
  }
  Answer Order(const std::string& customer, const std::string& key = "") const {
    return Call("POST", "/customers/" + customer + "/orders", R"({"tea": 1})", key);
  }

  std::unique_ptr<support::Process> process;
  std::string url;
};

class OrdersTest : public testing::Test {
 protected:
  const std::unique_ptr<support::PrivateDirectory> directory =
      support::PrivateDirectory::Make().value();
  const std::string data = directory->path() + "/data";
  Service service;
};

TEST_F(OrdersTest, BadInputIsRefusedAndChangesNothing) {
  service.Start(data);
  const std::string orders = "/customers/" + service.Register("ada@example.com").id() + "/orders";
  service.Deliver("tea", 5);
  struct Case {
    std::string method, path, body;
    int status;
    std::string cause;
  };
  for (const Case& bad : std::vector<Case>{
           {"POST", "/customers", "{", 400, "JSON object"},
           {"POST", "/customers", "[]", 400, "JSON object"},
           {"POST", "/customers", "{\"name\": \"\xff\", \"email\": \"a@b\"}", 400, "JSON object"},
           {"POST", "/customers", R"({"email": "a@b"})", 400, "name must"},
           {"POST", "/customers", R"({"name": "A", "email": "a@b\nc"})", 400, "one line"},
           {"POST", "/customers", R"({"name": "A", "email": "a"})", 400, "an @"},
           {"POST", "/customers", R"({"name": "A", "email": "ADA@example.com"})", 409, "by-email"},
           {"POST", "/customers", std::string(1'000'000, ' '), 413, "limit"},
           {"POST", "/stock/tea", R"({"count": -1, "cents": 1})", 400, "count must"},
           {"POST", "/stock/tea", R"({"count": 1, "cents": 1e99})", 400, "cents must"},
           {"POST", "/stock/", R"({"count": 1, "cents": 1})", 404, "no such route"},
           {"POST", "/stock/a%0Ab", R"({"count": 1, "cents": 1})", 400, "id must be one line"},
           {"POST", orders, "{}", 400, "1 to 100 articles"},
           {"POST", orders, R"({"tea": "1"})", 400, "tea must"},
           {"POST", orders, R"({"tea": 6})", 409, "not enough tea"},
           {"POST", orders, R"({"": 1})", 409, "not enough"},
           {"POST", orders, R"({"tea": 1, "wine": 1})", 409, "not enough wine"},
           {"POST", "/customers/nobody/orders", R"({"tea": 1})", 404, "no such customer"},
           {"POST", "/orders/none/shipment", "", 404, "no such order"},
           {"GET", "/customers/*", "", 404, "no such customer"},
           {"GET", "/customers/a?after=%", "", 400, "after must"},
           {"GET", "/sales?limit=5", "", 400, "takes no query"},
           {"PUT", "/sales", "", 404, "no such route"},
           {"GET", "/a b", "", 400, "cannot read the request"},
       }) {
    const Answer answer = service.Call(bad.method, bad.path, bad.body);
    EXPECT_EQ(answer.status, bad.status) << bad.path << " " << bad.body.substr(0, 80);
    EXPECT_THAT(answer.body, HasSubstr(bad.cause));
  }
  EXPECT_EQ(service.Call("GET", "/stock/tea")["count"], 5);
  EXPECT_EQ(service.Call("GET", "/sales").body, "{}\n");
}

TEST_F(OrdersTest, ProbesMayHaveAQuery) {
  service.Start(data);
  EXPECT_TRUE(Eventually([&] { return service.Call("GET", "/readyz?verbose").status == 200; }));
  EXPECT_THAT(service.Call("GET", "/metrics?name=a").body, HasSubstr("halo_ready 1"));
}

TEST_F(OrdersTest, AWriteHasItsRequestsIdAndTheShopCountsItsMails) {
  service.Start(data);
  service.Deliver("tea", 1);
  const std::string orders = "/customers/" + service.Register("ada@example.com").id() + "/orders";
  const support::HttpRequest order = {"POST", orders, R"({"tea": 1})", {{"X-Request-Id", "r-7"}}};
  const Answer placed = {.body = support::HttpClient(service.url).Call(order).value().body};
  EXPECT_TRUE(Eventually(
      [&] { return service.Call("GET", "/metrics").body.ends_with("\nshop_mails_total 1\n"); }));
  service.process.reset();
  const auto store = engine::Store::Open(data, {kOrders, engine::Store::MetadataLog()}).value();
  EXPECT_EQ(store->History(kOrders, placed.id()).value().at(0).metadata.Get("request"), "r-7");
}

TEST_F(OrdersTest, BadAddressIsRefused) {
  service.Start(data);
  for (const auto& [address, cause] : std::map<std::string, std::string>{
           {"8080", "IP:PORT"},
           {"127.0.0.1:", "IP:PORT"},
           {"127.0.0.1:65536", "IP:PORT"},
           {"shop:80", "IP:PORT"},
           {service.url.substr(service.url.rfind('/') + 1), "in use"}}) {
    const auto done =
        support::RunProcess({.argv = {HALO_ORDERS, "serve", ":memory:", address}}, support::Soon());
    EXPECT_EQ(done.value().exit.code, 1);
    EXPECT_THAT(done.value().err, HasSubstr(cause));
  }
}

TEST_F(OrdersTest, OneConnectionServesSeveralRequestsAndTextStaysText) {
  service.Start(data);
  support::HttpClient client(service.url);
  const boost::json::object customer = {{"name", R"(Zoë "}\ <b>)"}, {"email", "zoe@example.com"}};
  const Answer added = {.body = client.Post("/customers", serialize(customer)).value().body};
  EXPECT_EQ(client.Call({.method = "HEAD", .path = "/sales"}).value().status, 404);
  const Answer found = {.body = client.Get("/customers/" + added.id()).value().body};
  EXPECT_EQ(found["name"], customer.at("name"));
  EXPECT_EQ(client.connections(), 1);
}

TEST_F(OrdersTest, PagesHaveEachOrderOfBothVersionsOnce) {
  const auto first_release = [](const engine::Reader&) {
    const fb::PlacedV1T placed = {{}, "ada", "jam", 2, 1000};
    engine::Changes changes = Register("ada", {{}, "Ada", "ada@example.com"}).changes;
    changes.push_back(kOrders.Append("0", placed));
    return changes;
  };
  ASSERT_OK(engine::Store::Open(data, {kOrders, kCustomers}).value()->Write(first_release));
  service.Start(data);
  service.Deliver("tea", 100);
  std::set<std::string, std::greater<>> placed = {"0"};
  for (int i = 0; i < 44; ++i) {
    const std::string id = *placed.insert(service.Order("ada").id()).first;
    ASSERT_EQ(service.Call("POST", "/orders/" + id + "/shipment").status, 200);
  }

  std::vector<std::string> listed;
  boost::json::array page;
  for (const std::size_t size : {20, 20, 5}) {
    const std::string query = listed.empty() ? "" : "?after=" + listed.back();
    page = service.Call("GET", "/customers/ada" + query)["orders"].as_array();
    ASSERT_EQ(page.size(), size);
    for (const boost::json::value& order : page) {
      listed.emplace_back(order.at("id").as_string());
    }
  }
  EXPECT_THAT(listed, testing::ElementsAreArray(placed));
  EXPECT_EQ(serialize(page.back()), R"({"id":"0","items":{"jam":2},"cents":1000,"shipped":false})");
  std::int64_t cents = 0;
  const boost::json::value days = boost::json::parse(service.Call("GET", "/sales").body);
  for (const auto& day : days.as_object()) {
    cents += day.value().at("cents").as_int64();
  }
  EXPECT_EQ(cents, 1000 + 44 * 3);
  EXPECT_THAT(service.Call("DELETE", "/customers/ada").body, HasSubstr("has open orders"));
}

TEST_F(OrdersTest, SalesAddUpTheCustomersOfEachOfTheLast31Days) {
  const auto orders = [](const engine::Reader&) {
    engine::Changes changes;
    const auto add = [&](const std::string& customer, const std::string& day, int cents) {
      fb::PlacedT placed;
      placed.customer = customer;
      placed.cents = cents;
      placed.day = day;
      changes.push_back(kOrders.Append(std::to_string(changes.size()), std::move(placed)));
    };
    for (int day = 1; day <= 31; ++day) {
      for (const char* customer : {"ada", "ada", "bob"}) {
        add(customer, absl::StrFormat("2020-01-%02d", day), day);
      }
    }
    // These two have no day, so they count under that of their record.
    add("ada", "", 100);
    const fb::PlacedV1T first_release = {{}, "bob", "jam", 2, 1000};
    changes.push_back(kOrders.Append("first", first_release));
    return changes;
  };
  const support::WallClock clock(engine::ParseTimestamp("2020-02-05T23:59:00Z").value());
  ASSERT_OK(engine::Store::Open(data, {kOrders}, {.clock = &clock}).value()->Write(orders));
  service.Start(data);

  std::string expected = R"({"2020-02-05":{"orders":2,"cents":1100})";
  for (int day = 31; day > 1; --day) {
    expected += absl::StrFormat(R"(,"2020-01-%02d":{"orders":3,"cents":%d})", day, 3 * day);
  }
  EXPECT_EQ(service.Call("GET", "/sales").body, expected + "}\n");
}

TEST_F(OrdersTest, RetryOnALaterDayGetsTheFirstOrder) {
  {
    const auto store = engine::Store::Open(data, kStreams).value();
    ASSERT_OK(
        store->Execute([](auto&) { return Register("ada", {{}, "Ada", "ada@example.com"}); }));
    ASSERT_OK(store->Execute([](auto& state) { return Deliver(state, "tea", 5, 3); }));
    const auto place = [](const engine::Reader& state) {
      return Place(state, "first", "ada", {{"tea", 1}},
                   engine::ParseTimestamp("2020-01-31T23:59:59Z").value());
    };
    const std::string request = R"(POST /customers/ada/orders {"tea": 1})";
    ASSERT_OK(store->Execute(place, {.retry_key = "monday", .request = request}));
  }
  service.Start(data);
  EXPECT_EQ(service.Order("ada", "monday").body, "{\"id\":\"first\"}\n");
  EXPECT_EQ(service.Call("GET", "/sales")["2020-01-31"].at("orders"), 1);
  EXPECT_EQ(service.Call("GET", "/stock/tea")["count"], 4);
}

TEST_F(OrdersTest, NewOrderHasTodayInItsEvent) {
  service.Start(data);
  service.Deliver("tea", 1);
  const std::string before = DayOf(engine::SystemClock().Now());
  const std::string id = service.Order(service.Register("ada@example.com").id()).id();
  const std::string after = DayOf(engine::SystemClock().Now());
  service.process.reset();
  const Order order = engine::Store::Open(data, kStreams).value()->Read(kOrders, id).value();
  EXPECT_THAT(order.day, testing::AnyOf(before, after));
}

class OrdersOnPostgresTest : public testing::Test {
 protected:
  void SetUp() override {
    for (Service& service : services) {
      service.Start(url);
    }
  }

  // Runs 50 calls at once on the three processes, and counts their statuses.
  Tally Race(const std::function<Answer(const Service&)>& call) const {
    std::array<int, 50> statuses = {};
    std::vector<engine::Thread> threads;
    threads.reserve(statuses.size());
    for (std::size_t i = 0; i < statuses.size(); ++i) {
      threads.emplace_back("client", [&, i] { statuses[i] = call(services[i % 3]).status; });
    }
    threads.clear();
    Tally tally;
    for (const int status : statuses) {
      ++tally[status];
    }
    return tally;
  }

  // Repeats an order with its key on each process in turn, until one places or refuses it.
  Answer OrderUntilAnswered(const std::string& customer, const std::string& key,
                            std::size_t turn) const {
    Answer answer;
    EXPECT_TRUE(Eventually([&] {
      answer = services[turn++ % 3].Order(customer, key);
      return answer.status != 0 && answer.status != 503 && answer.status != 504;
    }));
    return answer;
  }

  const std::unique_ptr<support::PostgresCluster> cluster =
      support::PostgresCluster::Start().value();
  const std::string url = cluster->CreateDatabase("shop").value();
  std::array<Service, 3> services;
};

TEST_F(OrdersOnPostgresTest, OneOfFiftyRegistrationsOfAnAddressWins) {
  for (const std::string email : {"ada@example.com", "bob@example.com", "cy@example.com"}) {
    EXPECT_EQ(Race([&](const Service& service) { return service.Register(email); }),
              (Tally{{200, 1}, {409, 49}}));
  }
  EXPECT_EQ(support::SqlValue(url, "select count(*) from halo_journal where stream_id = 3").value(),
            "3");
}

TEST_F(OrdersOnPostgresTest, RacingOrdersNeverExceedTheLimitOfOpenOnes) {
  // Each order has its own article, so that only the index's count ties them together.
  for (int article = 0; article < 100; ++article) {
    services[0].Deliver(std::to_string(article), 1);
  }
  const std::string customer = "/customers/" + services[0].Register("ada@example.com").id();
  std::atomic<int> article = 0;
  const auto order = [&](const Service& service) {
    return service.Call("POST", customer + "/orders", absl::StrFormat(R"({"%d": 1})", article++));
  };
  EXPECT_EQ(Race(order), (Tally{{200, 10}, {409, 40}}));
  const std::string one(services[1].Call("GET", customer)["orders"].at(0).at("id").as_string());
  EXPECT_EQ(services[1].Call("POST", "/orders/" + one + "/shipment").status, 200);
  EXPECT_EQ(Race(order), (Tally{{200, 1}, {409, 49}}));
  EXPECT_EQ(services[2].Call("GET", customer)["orders"].as_array().size(), 11U);
}

TEST_F(OrdersOnPostgresTest, NeverOversellsThroughAKillAndARestartOfPostgres) {
  constexpr int kBuyers = 12;
  constexpr int kTea = 200;
  std::array<std::vector<std::string>, kBuyers> bought;
  std::atomic<int> sold = 0;
  std::atomic<int> faults = 0;
  const auto buy = [&](int buyer, const std::string& customer) {
    for (int turn = buyer; !HasFailure(); ++turn) {
      // The stock must last until both faults have begun.
      Eventually([&] { return sold < 70 * (faults + 1); });
      const std::string key = absl::StrFormat("%s-%d", customer, turn);
      const Answer answer = OrderUntilAnswered(customer, key, turn);
      if (answer.status != 200) {
        EXPECT_THAT(answer.body, HasSubstr("not enough tea"));
        return;
      }
      bought[buyer].push_back(answer.id());
      ++sold;
      EXPECT_EQ(OrderUntilAnswered(customer, key, turn + 1).body, answer.body);
      const std::string shipment = "/orders/" + answer.id() + "/shipment";
      EXPECT_TRUE(Eventually(
          [&] { return services[1].Call("POST", shipment, "", "ship-" + key).status == 200; }));
    }
  };
  services[0].Deliver("tea", kTea);
  std::vector<engine::Thread> buyers;
  for (int buyer = 0; buyer < kBuyers; ++buyer) {
    const std::string customer =
        services[0].Register(absl::StrFormat("%d@example.com", buyer)).id();
    buyers.emplace_back("buyer", [&, buyer, customer] { buy(buyer, customer); });
  }
  EXPECT_TRUE(Eventually([&] { return sold >= 40; }));
  services[0].process->Signal(SIGKILL);
  ++faults;
  EXPECT_TRUE(Eventually([&] { return sold >= 100; }));
  EXPECT_OK(cluster->Stop(support::StopMode::kImmediate));
  ++faults;
  EXPECT_OK(cluster->StartAgain());
  buyers.clear();

  std::set<std::string> acknowledged;
  for (const std::vector<std::string>& ids : bought) {
    acknowledged.insert(ids.begin(), ids.end());
  }
  EXPECT_EQ(sold, kTea);
  const support::Rows rows =
      support::Sql(url,
                   "select distinct encode(key, 'escape') from halo_journal where stream_id = 1")
          .value();
  std::set<std::string> stored;
  for (const std::vector<std::string>& row : rows) {
    stored.insert(row[0]);
  }
  EXPECT_EQ(stored, acknowledged);
  EXPECT_EQ(std::ssize(stored), kTea);
  services[0].Start(url);
  for (const Service& service : services) {
    EXPECT_EQ(service.Call("GET", "/stock/tea")["count"], 0);
  }
}

// The store's timeout would answer differently, so the answer shows that the signal ended the wait.
TEST_F(OrdersOnPostgresTest, SignalEndsAWaitingRequestAndTheProcessWhilePostgresIsAway) {
  Service& service = services[0];
  EXPECT_TRUE(Eventually([&] { return service.Call("GET", "/readyz").status == 200; }));
  ASSERT_OK(cluster->Stop(support::StopMode::kImmediate));
  EXPECT_TRUE(Eventually([&] { return service.Call("GET", "/readyz").status == 503; }));
  Answer answer;
  engine::Thread client("client", [&] { answer = service.Register("ada@example.com"); });
  EXPECT_TRUE(Eventually([&] {
    return service.Call("GET", "/metrics").body.find("\nhalo_calls_in_flight 1\n") !=
           std::string::npos;
  }));
  service.process->Signal(SIGTERM);
  EXPECT_EQ(service.process->Wait(support::Soon()).value().code, 0);
  client.Join();
  EXPECT_EQ(answer.status, 503);
  EXPECT_THAT(answer.body, HasSubstr("stopped"));
}

}  // namespace
}  // namespace shop
