#include "engine/beast.h"

#include <filesystem>

#include <boost/asio/thread_pool.hpp>
#include <boost/asio/write.hpp>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "engine/base/thread.h"
#include "engine/json_api.h"
#include "tests/support/http_client.h"
#include "tests/support/poll.h"
#include "tests/support/private_directory.h"
#include "tests/support/reserved_address.h"
#include "tests/support/row_builder.h"
#include "tests/support/status_matchers.h"

namespace engine::beast::inline libhalo {
namespace {

using testing::HasSubstr;

// It answers with the status in the path and the request's body, unless the path names a fault.
boost::asio::awaitable<Response> Echo(const Request& request) {
  if (request.target().starts_with("/throw")) {
    throw std::runtime_error("out of tea");
  }
  if (request.target() == "/number") {
    throw 7;  // NOLINT(hicpp-exception-baseclass): A handler may throw anything.
  }
  if (request.target() == "/header") {
    co_return Respond(200, request.body(), "");
  }
  co_return Respond(static_cast<unsigned>(std::stoi(std::string(request.target().substr(1)))),
                    "text/plain", request.body());
}

class BeastTest : public testing::Test {
 protected:
  BeastTest() {
    SetLogSink([this](Severity /*severity*/, std::string_view line) {
      const MutexLock lock(mutex_);
      log_ += line;
    });
    boost::asio::co_spawn(loop, Serve(std::move(acceptor), *store, Echo), boost::asio::detached);
  }
  ~BeastTest() override {
    loop.stop();
    loop.join();
    SetLogSink({});
  }

  std::string TakeLog() {
    const MutexLock lock(mutex_);
    return std::exchange(log_, {});
  }

  const std::unique_ptr<Store> store = Store::Open(":memory:", {EventLog(1, "notes")}).value();
  boost::asio::thread_pool loop{1};
  boost::asio::ip::tcp::acceptor acceptor = Listen(loop.get_executor(), "127.0.0.1:0").value();
  const boost::asio::ip::tcp::endpoint address = acceptor.local_endpoint();
  support::HttpClient client{"127.0.0.1", address.port()};

 private:
  Mutex mutex_;
  std::string log_ ABSL_GUARDED_BY(mutex_);
};

TEST_F(BeastTest, ClientThatExpectsItIsToldToSendItsBody) {
  boost::asio::ip::tcp::socket socket(loop);
  socket.connect(address);
  boost::beast::flat_buffer buffer;
  const auto exchange = [&](const std::string& bytes) {
    boost::asio::write(socket, boost::asio::buffer(bytes));
    Response response;
    boost::beast::http::read(socket, buffer, response);
    return response;
  };
  const std::string head = "POST /200 HTTP/1.1\r\nExpect: 100-Continue\r\nContent-Length: ";
  ASSERT_EQ(exchange(head + "3\r\n\r\n").result_int(), 100U);
  EXPECT_EQ(exchange("tea").body(), "tea");
  EXPECT_EQ(exchange(head + "0\r\n\r\n").result_int(), 200U);
  EXPECT_EQ(exchange("POST /200 HTTP/1.1\r\nContent-Length: 3\r\n\r\njam").body(), "jam");
  EXPECT_EQ(exchange(head + "65537\r\n\r\n").result_int(), 413U);
}

TEST_F(BeastTest, FailedHandlerIsLoggedAndAnsweredWith500) {
  for (const auto& [path, cause] : std::map<std::string, std::string>{
           {"/throw?secret", R"("method":"POST","path":"/throw","why":"out of tea")"},
           {"/number", "an exception"},
           {"/204", "has a body"},
           {"/304", "has a body"},
           {"/100", "status 100"},
           {"/600", "status 600"},
           {"/header", "line break"}}) {
    ASSERT_OK_AND_ASSIGN(const auto answer, client.Post(path, "a\r\nSet-Cookie: b"));
    EXPECT_EQ(answer.status, 500) << path;
    EXPECT_EQ(answer.body, "the handler has failed\n");
    EXPECT_THAT(TakeLog(), HasSubstr(cause));
  }
  EXPECT_EQ(client.Get("/204").value().status, 204);
  EXPECT_EQ(client.Post("/599", "a").value().status, 599);
  EXPECT_THAT(TakeLog(), testing::Not(HasSubstr("handler")));
  EXPECT_EQ(client.connections(), 1);
}

TEST_F(BeastTest, HeadersMayHave64KiB) {
  EXPECT_EQ(client.Get("/200", {{"Cookie", std::string(65'000, 'a')}}).value().status, 200);
  EXPECT_EQ(client.Get("/200", {{"Cookie", std::string(65'536, 'a')}}).value().status, 431);
}

TEST_F(BeastTest, Ipv6AddressMayHaveBrackets) {
  // The machine may have no IPv6.
  const absl::StatusCode expected = Listen(loop.get_executor(), "::1:0").status().code();
  EXPECT_NE(expected, absl::StatusCode::kInvalidArgument);
  EXPECT_EQ(Listen(loop.get_executor(), "[::1]:0").status().code(), expected);
  for (const char* bad : {"[::1]", "[::1:0", "::1]:0", "[]:0", "[:0"}) {
    EXPECT_THAT(Listen(loop.get_executor(), bad),
                support::StatusIs(absl::StatusCode::kInvalidArgument));
  }
}

TEST(MatchRouteTest, NamesSegmentsAndTheQuery) {
  const auto match = [](std::string_view target) {
    return MatchRoute("GET /shows/{show}/seats/{seat}?after&limit", "GET", target);
  };
  EXPECT_EQ(match("/shows/a%2Fb/seats/1+2?after=x+y%26").value().value(),
            (RouteArguments{{"show", "a/b"}, {"seat", "1+2"}, {"after", "x y&"}, {"limit", ""}}));
  for (const char* other : {"", "/", "/shows/a/seats", "/shows/a/seats/", "/shows//seats/1",
                            "/shows/a/seats/1/", "/shows/a/rows/1", "shows/a/seats/1/"}) {
    EXPECT_FALSE(match(other).has_value()) << other;
  }
  EXPECT_FALSE(MatchRoute("GET /shows", "PUT", "/shows").has_value());
  for (const std::string bad : {"%", "%00", "%ff", "1?seat=2", "1?limit=1&limit=2", "1?after=%7"}) {
    EXPECT_THAT(match("/shows/a/seats/" + bad).value().status(),
                support::StatusIs(absl::StatusCode::kInvalidArgument))
        << bad;
  }
}

bool WaitUntilSet(const std::atomic<bool>& flag) {
  return support::WaitFor([&flag] { return flag.load(); }, support::Soon());
}

// Run gets its signals from this process.
class RunTest : public testing::Test {
 protected:
  Reply WriteWhenAllowed(const Call& call) {
    has_request = true;
    boost::asio::steady_timer pause(co_await boost::asio::this_coro::executor);
    while (!may_write) {
      pause.expires_after(std::chrono::milliseconds(1));
      co_await pause.async_wait(boost::asio::use_awaitable);
    }
    const auto note = [this](const Reader& /*state*/) { return Changes{notes.Append("tea")}; };
    HALO_CO_RETURN_IF_ERROR((co_await asio::Execute(call.store, note, call.once)).status());
    co_return boost::json::object();
  }
  absl::StatusOr<std::unique_ptr<Store>> OpenWhenAllowed() {
    is_opening = true;
    WaitUntilSet(may_open);
    return Store::Open(directory->path() + "/data", {notes});
  }

  void Start() {
    running = Thread("run", [this] { EXPECT_OK(beast::Run(service)); });
    ASSERT_TRUE(WaitUntilSet(may_open ? is_ready : is_opening));
  }
  int StatusOf(const std::string& path) const {
    const auto answer = support::HttpClient("http://" + service.address).Get(path);
    return answer.ok() ? answer->status : 0;
  }
  // Returns the status of a request that is in flight at the signal.
  int StatusThroughSignal(const std::function<void()>& after_signal) {
    Start();
    int status = -1;
    Thread client("client", [&] { status = StatusOf("/note"); });
    EXPECT_TRUE(WaitUntilSet(has_request));
    std::raise(SIGTERM);
    EXPECT_TRUE(support::WaitFor([this] { return StatusOf("/readyz") != 200; }, support::Soon()));
    after_signal();
    client.Join();
    running.Join();
    return status;
  }

  const EventLog notes{1, "notes"};
  const std::unique_ptr<support::PrivateDirectory> directory =
      support::PrivateDirectory::Make().value();
  const support::ReservedAddress address;
  std::atomic<bool> may_open = true;
  std::atomic<bool> is_opening = false;
  std::atomic<bool> is_ready = false;
  std::atomic<bool> has_request = false;
  std::atomic<bool> may_write = false;
  Service service = {
      .address = "127.0.0.1:" + std::to_string(address.port()),
      .open = [this] { return OpenWhenAllowed(); },
      .handler = JsonHandler({{"GET /note", std::bind_front(&RunTest::WriteWhenAllowed, this)}}),
      .on_ready = [this](const std::string& /*url*/) { is_ready = true; },
      .stop_store_after = std::chrono::minutes(1),
      .give_up_after = std::chrono::minutes(1)};
  Thread running;
};

TEST_F(RunTest, ProbesAreAnsweredWhileTheStoreOpens) {
  may_open = false;
  service.metrics = []() -> std::string { throw std::runtime_error("no metrics"); };
  SetLogSink([](Severity /*severity*/, std::string_view /*line*/) {});
  Start();
  EXPECT_EQ(StatusOf("/healthz"), 200);
  for (const char* path : {"/readyz", "/metrics", "/note"}) {
    EXPECT_EQ(StatusOf(path), 503) << path;
  }
  may_open = true;
  ASSERT_TRUE(WaitUntilSet(is_ready));
  EXPECT_EQ(StatusOf("/readyz"), 200);
  EXPECT_EQ(StatusOf("/healthz"), 200);
  EXPECT_EQ(StatusOf("/metrics"), 500);
  std::raise(SIGINT);
  running.Join();
  SetLogSink({});
}

TEST_F(RunTest, ASignalWhileTheStoreOpensEndsTheProcess) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  service.open = [this] {
    std::filesystem::remove_all(directory->path());
    std::raise(SIGTERM);
    WaitUntilSet(is_ready);
    return absl::UnavailableError("the process should have ended");
  };
  EXPECT_EXIT(beast::Run(service).IgnoreError(), testing::ExitedWithCode(0), "");
}

TEST_F(RunTest, ARequestInFlightStillWritesWhileNewOnesAreRefused) {
  const auto after_signal = [this] {
    EXPECT_EQ(StatusOf("/note"), 503);
    EXPECT_EQ(StatusOf("/healthz"), 200);
    may_write = true;
  };
  EXPECT_EQ(StatusThroughSignal(after_signal), 200);
}

TEST_F(RunTest, ALateRequestGetsItsAnswerAndAnOutboxCommitsWhatItHasSent) {
  ASSERT_OK(OpenWhenAllowed().value()->Write([&](auto&) { return Changes{notes.Append("jam")}; }));
  std::atomic<bool> is_sending = false;
  const auto send = [&](const Record& /*event*/, Term& term) {
    is_sending = true;
    term.WaitUntilEnded(Deadline::Infinite());
    return absl::OkStatus();
  };
  std::atomic<Store*> store = nullptr;
  service.jobs = {[&](Store& open) { return (store = &open)->RunOutbox("send", notes, send); }};
  service.on_ready = [&](const std::string& /*url*/) { is_ready = WaitUntilSet(is_sending); };
  service.stop_store_after = {};
  const auto after_signal = [&] {
    EXPECT_TRUE(support::WaitFor([&] { return !store.load()->Id().ok(); }, support::Soon()));
    may_write = true;
  };
  EXPECT_EQ(StatusThroughSignal(after_signal), 503);
  EXPECT_EQ(OpenWhenAllowed().value()->JobCheckpoint("send", notes).value().position(),
            Position{1});
}

TEST_F(RunTest, ASignalWhileTheJobsStartEndsThemInOrder) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");
  service.jobs = {[this](Store& store) {
    std::raise(SIGTERM);
    StatusOf("/healthz");  // The event loop takes the signal before this request.
    return store.RunAsLeader("idle", [](Term&) { return absl::OkStatus(); });
  }};
  const auto run = [this] {
    const bool has_returned = beast::Run(service).ok() && !is_ready;
    std::filesystem::remove_all(directory->path());
    std::_Exit(has_returned ? 7 : 1);
  };
  EXPECT_EXIT(run(), testing::ExitedWithCode(7), "");
}

TEST_F(RunTest, ARequestThatNeverEndsLosesItsConnection) {
  service.give_up_after = std::chrono::milliseconds(10);
  EXPECT_EQ(StatusThroughSignal([] {}), 0);
}

TEST_F(RunTest, AFailedStartIsReturned) {
  service.jobs = {[](Store& store) { return store.RunAsLeader("NO NAME", nullptr); }};
  EXPECT_THAT(beast::Run(service), support::StatusIs(absl::StatusCode::kInvalidArgument));
  service.open = [] { return absl::DataLossError("damaged"); };
  EXPECT_THAT(beast::Run(service), support::StatusIs(absl::StatusCode::kDataLoss));
  EXPECT_THAT(beast::Run({}), support::StatusIs(absl::StatusCode::kInvalidArgument));
  EXPECT_FALSE(is_ready);
}

}  // namespace
}  // namespace engine::beast::inline libhalo
