// Two servers get the same requests, and only one of them stores renewals.

#include <array>
#include <map>
#include <set>

#include <absl/strings/str_format.h>

#include "api/common/json.h"
#include "api/dispatch/idempotency.h"
#include "api/server/server.h"
#include "engine/base/sha256.h"
#include "engine/compaction/compactor.h"
#include "engine/memory/memory.h"
#include "projections/statuses/renewal.h"
#include "tests/api/feed/feed_fixture.h"
#include "tests/api/renewals/sql_copies.h"
#include "tests/support/clocks.h"
#include "tests/support/seeded_random.h"

namespace renewals_test {
namespace {

const std::string kClusters = "/api/hyperfleet/v1/clusters";
constexpr std::array kRequired = {"validation", "dns", "pullsecret", "hypershift"};

std::string HeaderIn(const api::Response& response, std::string_view name) {
  const auto found = std::ranges::find(response.headers, name, &api::HeaderField::name);
  return found == response.headers.end() ? "" : found->value;
}

std::string ReplaceAll(std::string text, std::string_view from, std::string_view to) {
  for (std::size_t at = 0; (at = text.find(from, at)) != std::string::npos; at += to.size()) {
    text.replace(at, from.size(), to);
  }
  return text;
}

// Requests and answers have `<NAME>` in the place of a cluster's random id.
struct Twin {
  struct Point {
    std::string tx;
    std::string cursor;
    engine::Position statuses;
  };

  Twin(support::WallClock& clock, bool stores_renewals)
      : renews(stores_renewals), store(engine::memory::Open(schemas::Streams(), clock)) {
    Restart();
  }

  void Restart() {
    server.reset();
    api::ServerOptions options;
    options.drain_grace = {};
    options.of<api::ResourcesCapability>().renews_reports = renews;
    options.of<api::CredentialsCapability>().tokens = *api::AdminTokens::Parse("ops:token");
    options.of<api::MaintenanceCapability>().compaction.retentions = {};
    options.of<api::FleetCapability>().fleet_token_hash = engine::ToHex(engine::Sha256Of("token"));
    server = api::Server::Start(*store, std::move(options)).value();
  }

  api::Response Send(const std::string& method, std::string path,
                     const std::string& body = "") const {
    for (const auto& [name, id] : ids) {
      path = ReplaceAll(path, name, id);
    }
    dispatch_test::Slot slot;
    server->router().Dispatch(
        dispatch_test::MakeRequest(
            method, ReplaceAll(path, " ", "%20"),
            {{"Authorization", "Bearer token"}, {"Content-Type", "application/json"}}, body),
        slot.MakeResponder());
    return slot.Wait();
  }

  std::string Named(std::string text) const {
    for (const auto& [name, id] : ids) {
      text = ReplaceAll(text, id, name);
    }
    return text;
  }

  // A refusal has the id and the time of its request.
  std::string Shown(const api::Response& response) const {
    return std::to_string(response.status) + (response.status < 300 ? Named(response.body) : "");
  }

  void NotePoint() {
    const api::Response now = Send("GET", kClusters + "?fields=id");
    const auto tails = store->journal().Tails(support::Soon()).value();
    points.push_back(
        {HeaderIn(now, "X-Halo-Tx"), HeaderIn(now, "X-Halo-Cursor"),
         std::ranges::find(tails, schemas::kStatusesStream, &engine::StreamTail::stream)
             ->position});
  }

  std::ptrdiff_t CountRenewals() const {
    return std::ranges::count_if(
        store->journal()
            .ReadStream(schemas::kStatusesStream, engine::Position{1}, 1000, support::Soon())
            .value(),
        projections::IsRenewal);
  }

  std::set<std::string> MirrorAndExport() {
    SqlCopies& tables = copies ? *copies : copies.emplace();
    EXPECT_OK(tables.Update(server->store()));
    std::set<std::string> rows;
    for (const std::string& row : tables.Rows()) {
      rows.insert(Named(row));
    }
    EXPECT_FALSE(rows.empty());
    return rows;
  }

  const bool renews;
  std::optional<SqlCopies> copies;
  std::unique_ptr<engine::Engine> store;
  std::unique_ptr<api::Server> server;
  std::map<std::string, std::string> ids;
  std::vector<Point> points;  // One follows each write.
};

// It ends with the creation of the cluster `end`, which every filter lets through.
struct TwinWatch {
  TwinWatch(const Twin& watched, const std::string& query, const std::string& cursor)
      : twin(&watched) {
    const api::Response response =
        twin->Send("GET", "/api/v1/watch?" + query + "&cursor=" + cursor);
    EXPECT_EQ(response.status, 200) << response.body;
    source = response.source;
    if (source != nullptr) {
      source->Start([] {});
    }
  }

  void Poll() {
    for (const auto& event : feed_test::ParseEvents(source ? source->Next().bytes : "")) {
      EXPECT_EQ(event.type, "") << event.data;
      if (!event.type.empty() || event.data.find(R"("name":"end")") != std::string::npos) {
        return source.reset();
      }
      if (!event.data.empty()) {
        events.push_back(twin->Named(event.data.substr(event.data.find("\"stream\""))));
        cursors.push_back(event.id);
      }
    }
  }

  void ExpectEvents(std::span<const std::string> expected) {
    ReadToEnd();
    for (std::size_t i = 0; i < std::min(events.size(), expected.size()); ++i) {
      ASSERT_EQ(events[i], expected[i]) << "event " << i;
    }
    EXPECT_EQ(events.size(), expected.size());
  }

  void ReadToEnd() {
    const auto has_ended = [this] {
      Poll();
      return source == nullptr;
    };
    EXPECT_TRUE(support::WaitFor(has_ended, support::Soon(), std::chrono::milliseconds(1)));
  }

  const Twin* twin;
  std::shared_ptr<api::BodySource> source;
  std::vector<std::string> events;
  std::vector<std::string> cursors;
};

class RenewalTwinsTest : public testing::Test {
 protected:
  void SetUp() override { Create("first"); }

  std::string TimeIn(std::int64_t seconds) {
    return engine::FormatTimestamp({clock_.Now().micros + (seconds * 1'000'000)});
  }

  void Compare(const std::string& method, const std::string& path, const std::string& body = "") {
    EXPECT_EQ(renewing_.Shown(renewing_.Send(method, path, body)),
              whole_.Shown(whole_.Send(method, path, body)))
        << method << " " << path << " " << body;
  }

  void EndWrite() {
    whole_.NotePoint();
    renewing_.NotePoint();
    clock_.Advance(std::chrono::seconds(1));
  }

  void Create(const std::string& name) {
    for (Twin* twin : {&whole_, &renewing_}) {
      const api::Response made =
          twin->Send("POST", kClusters, R"({"kind":"Cluster","spec":{},"name":")" + name + "\"}");
      twin->ids["<" + name + ">"] = api::ParseJson(made.body).value->at("id").as_string();
    }
    EndWrite();
  }

  struct Said {
    const char* available = "True";
    const char* finalized = "False";
    int data = 0;
    std::int64_t age_seconds = 0;
  };
  void Report(const std::string& path, const std::string& adapter, const Said& said) {
    const api::Response now = whole_.Send("GET", path + "?fields=generation");
    const std::int64_t generation =
        now.status == 200 ? api::ParseJson(now.body).value->at("generation").as_int64() : 1;
    Compare("PUT", path + "/statuses",
            absl::StrFormat(R"({"adapter":"%s","observed_generation":%d,"observed_time":"%s",
                "data":{"n":%d},"conditions":[{"type":"Available","status":"%s"},
                {"type":"Finalized","status":"%s"},{"type":"Applied","status":"True"},
                {"type":"Health","status":"True"}]})",
                            adapter, generation, TimeIn(-said.age_seconds), said.data,
                            said.available, said.finalized));
    EndWrite();
  }

  void ReportAll(const std::string& path, const char* finalized = "False") {
    for (const char* adapter : kRequired) {
      Report(path, adapter, {.finalized = finalized});
    }
  }

  void Write(const std::string& method, const std::string& path, const std::string& body = "") {
    Compare(method, path, body);
    EndWrite();
  }

  void WriteSomething(const std::string& path, support::SeededRandom& random) {
    const std::uint64_t dice = random.Below(24);
    if (dice == 0) {
      Write("PATCH", path, absl::StrFormat(R"({"spec":{"n":%d}})", random.Below(2)));
    } else if (dice == 1) {
      Write("DELETE", path);
      ReportAll(path, random.Below(2) == 0 ? "True" : "False");
      Write("POST", path + "/restore", "{}");
    } else if (dice < 6) {
      ReportAll(path);
    } else {
      constexpr std::array kAvailable = {"False", "Unknown", "True"};
      Report(path, dice < 12 ? "other/" + std::to_string(random.Below(10)) : kRequired.at(dice % 4),
             {.available = kAvailable.at(std::min<std::size_t>(random.Below(12), 2)),
              .data = random.Below(6) == 0 ? 1 : 0,
              .age_seconds = static_cast<std::int64_t>(random.Below(8))});
    }
  }

  // Resources enter and leave these filters by their times alone.
  std::vector<std::string> WatchQueries(std::int64_t seconds) {
    const std::string search = "search=name='end' or status.conditions.";
    return {"streams=resources,statuses", "streams=resources,statuses&kind=clusters",
            search + "Reconciled.last_updated_time<'" + TimeIn(seconds) + "'",
            search + "DnsSuccessful.last_updated_time>'" + TimeIn(seconds) +
                "'&streams=resources,statuses"};
  }

  void CompareEarlierState(std::size_t point) {
    for (const std::string& path : {kClusters + "?as_of=", first_ + "/statuses?as_of="}) {
      const api::Response expected = whole_.Send("GET", path + whole_.points[point].tx);
      EXPECT_THAT(expected.status, testing::AnyOf(200, 404));
      EXPECT_EQ(renewing_.Shown(renewing_.Send("GET", path + renewing_.points[point].tx)),
                whole_.Shown(expected))
          << "after write " << point;
    }
  }

  // It also resumes after each `stride`th event.
  void CompareWatch(const std::string& query, std::size_t point, std::size_t stride) {
    SCOPED_TRACE(query);
    TwinWatch expected(whole_, query, whole_.points[point].cursor);
    expected.ReadToEnd();
    TwinWatch watch(renewing_, query, renewing_.points[point].cursor);
    watch.ExpectEvents(expected.events);
    for (std::size_t seen = stride; seen <= watch.events.size() && !HasFailure(); seen += stride) {
      TwinWatch(renewing_, query, watch.cursors[seen - 1])
          .ExpectEvents(std::span(expected.events).subspan(seen));
    }
  }

  void CompactAndRestart(std::size_t point) {
    for (Twin* twin : {&whole_, &renewing_}) {
      EXPECT_OK(engine::Compactor(twin->store->journal(), {})
                    .RaiseTo(schemas::kStatusesStream, twin->points[point].statuses,
                             std::chrono::seconds(30)));
      twin->Restart();
    }
  }

  const std::string first_ = kClusters + "/<first>";
  support::WallClock clock_{{engine::SystemClock().Now().micros - 3'600'000'000}};
  Twin whole_{clock_, /*stores_renewals=*/false};
  Twin renewing_{clock_, /*stores_renewals=*/true};
};

TEST_F(RenewalTwinsTest, RandomRequestsGetTheSameAnswersEventsAndEarlierStates) {
  support::SeededRandom random;
  Create("second");
  for (int i = 0; i < 20; ++i) {
    Report(first_, "other/" + std::to_string(i % 10), {});
  }
  const std::vector<std::string> queries = WatchQueries(70);
  std::vector<std::array<TwinWatch, 2>> live;
  live.reserve(queries.size());
  for (const std::string& query : queries) {
    live.push_back({TwinWatch(whole_, query, ""), TwinWatch(renewing_, query, "")});
  }
  while (whole_.points.size() < 140 && !HasFailure()) {
    const std::string path = random.Below(3) == 0 ? kClusters + "/<second>" : first_;
    WriteSomething(path, random);
    Compare("GET", path);
    Compare("GET", path + "/statuses");
    Compare("GET", kClusters +
                       "?search=status.conditions.Reconciled='True' and "
                       "status.conditions.Reconciled.last_updated_time<'" +
                       TimeIn(-12) + "'");
    for (auto& watches : live) {
      watches[1].Poll();
    }
    if (random.Below(10) == 0) {
      EXPECT_EQ(renewing_.MirrorAndExport(), whole_.MirrorAndExport());
    }
  }
  Create("end");
  for (auto& [expected, watch] : live) {
    expected.ReadToEnd();
    watch.ExpectEvents(expected.events);
  }
  for (const std::size_t floor : {std::size_t{0}, 40 + random.Below(60)}) {
    if (floor > 0) {
      CompactAndRestart(floor);
      renewing_.copies.reset();
    }
    EXPECT_EQ(renewing_.MirrorAndExport(), whole_.MirrorAndExport());
    for (std::size_t at = floor; at < whole_.points.size(); at += 1 + random.Below(12)) {
      CompareEarlierState(at);
    }
    for (const std::string& query : queries) {
      CompareWatch(query, floor, 50 + random.Below(50));
    }
    Compare("GET", kClusters);
    Compare("GET", first_ + "/statuses");
  }
}

TEST_F(RenewalTwinsTest, RepeatedReportsAreStoredAsRenewals) {
  ReportAll(first_);
  ReportAll(first_);
  EXPECT_EQ(whole_.CountRenewals(), 0);
  EXPECT_EQ(renewing_.CountRenewals(), 4);
}

TEST_F(RenewalTwinsTest, RepeatedReportsOfHostsAreStoredAsRenewals) {
  for (int i = 0; i < 3; ++i) {
    Write("POST", "/api/v1/fleet/report", R"({"hostname":"h","time":")" + TimeIn(-5) + "\"}");
  }
  EXPECT_THAT(renewing_.Send("GET", "/api/v1/streams/reports/records").body,
              testing::HasSubstr(R"("repeats":[{"report":0,)"));
}

TEST_F(RenewalTwinsTest, StoredResponsesAreCompressed) {
  std::string key;
  const auto create = [&](const std::string& body) {
    const auto request = dispatch_test::MakeRequest(
        "POST", kClusters, {{"Authorization", "Bearer token"}, {"Idempotency-Key", "k"}}, body);
    key = api::RetryKeyOf(*request, {"ops", true}).value().value().key;
    dispatch_test::Slot slot;
    renewing_.server->router().Dispatch(request, slot.MakeResponder());
    return slot.Wait();
  };
  const api::Response first = create(R"({"kind":"Cluster","name":"kept","spec":{"a":1,"b":2}})");
  ASSERT_EQ(first.status, 201);
  EXPECT_EQ(create(R"({"spec": {"b": 2, "a": 1}, "name": "kept", "kind": "Cluster"})").body,
            first.body);
  EXPECT_EQ(create(R"({"kind":"Cluster","name":"kept","spec":{"a":1,"b":3}})").status, 422);
  ASSERT_OK_AND_ASSIGN(const auto transaction, renewing_.store->journal().Begin(support::Soon()));
  ASSERT_OK_AND_ASSIGN(const auto state, transaction->Read({.answers = {key}}));
  EXPECT_LT(state.answers.at(0).answer.size(), first.body.size() / 2);
}

TEST_F(RenewalTwinsTest, ARenewalChangesTheTag) {
  ReportAll(first_);
  const std::string before = HeaderIn(renewing_.Send("GET", first_), "ETag");
  Report(first_, "dns", {});
  const std::string after = HeaderIn(renewing_.Send("GET", first_), "ETag");
  EXPECT_NE(after, before);
  EXPECT_EQ(HeaderIn(renewing_.Send("PATCH", first_, R"({"spec":{}})"), "ETag"), after);
}

TEST_F(RenewalTwinsTest, WatchesResumeAfterEachEvent) {
  ReportAll(first_);
  const std::size_t start = whole_.points.size() - 1;
  const std::vector<std::string> queries = WatchQueries(0);
  ReportAll(first_);
  Report(first_, "dns", {.available = "False"});
  Write("DELETE", first_);
  Write("POST", first_ + "/force-delete", R"({"reason":"stuck"})");
  Write("POST", first_ + "/restore", "{}");
  Create("end");
  CompareWatch(queries.front(), start, 1);
  CompactAndRestart(start);
  for (const std::string& query : queries) {
    CompareWatch(query, start, 1);
  }
}

TEST_F(RenewalTwinsTest, FiltersSeeTheTimesBeforeTheFirstRenewal) {
  ReportAll(first_);
  const std::size_t start = whole_.points.size() - 1;
  const std::vector<std::string> queries = WatchQueries(-1);
  Report(first_, "dns", {});
  Create("end");
  CompareWatch(queries.back(), start, 1);
}

TEST_F(RenewalTwinsTest, EarlierStatesHaveTheirOwnTimes) {
  ReportAll(first_);
  ReportAll(first_);
  Report(first_, "dns", {.available = "False"});
  for (std::size_t point = 0; point < whole_.points.size(); ++point) {
    CompareEarlierState(point);
  }
}

TEST_F(RenewalTwinsTest, TheReportsTimePlacesARenewalAfterTheClockWasSetBack) {
  ReportAll(first_);
  clock_.Advance(std::chrono::hours(48));
  Create("ahead");
  clock_.Advance(-std::chrono::hours(48));
  Report(first_, "dns", {});
  const std::string between = TimeIn(-1);
  Report(first_, "dns", {});
  Compare("GET", first_ + "/statuses?as_of=" + between);
}

}  // namespace
}  // namespace renewals_test
