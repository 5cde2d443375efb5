#include "api/dispatch/dispatcher.h"

#include <atomic>
#include <latch>
#include <stdexcept>

#include "api/dispatch/idempotency.h"
#include "api/http/problem.h"
#include "engine/base/bytes.h"
#include "engine/base/reason.h"
#include "projections/kill_list.h"
#include "schemas/codec.h"
#include "tests/api/dispatch/operators.h"
#include "tests/api/dispatch/test_routes.h"
#include "tests/api/replica/hooked_engine.h"
#include "tests/support/poll.h"
#include "tests/support/row_builder.h"

namespace api {
namespace {

using dispatch_test::HeaderOf;
using dispatch_test::HookedEngine;
using dispatch_test::MakeRequest;
using dispatch_test::Slot;
using testing::HasSubstr;
using testing::Not;

constexpr char kControl[] = "/api/v1/thing";

// Kills whatever it is told to.
Decision Kill(const Call& call, const engine::DecideContext& context) {
  const auto list = engine::ImageIn<projections::KillList>(context.view);
  const engine::Proposal proposal = projections::ProposeKill(
      {.name = std::string(call.request->body()), .killed = true, .by = "ops", .reason = "r"},
      **list, context.footprint);
  return {JsonResponse(200, proposal.records.empty() ? "same" : "changed"), proposal};
}

class DispatcherTest : public testing::Test {
 protected:
  void SetUp() override {
    router_.AddFamily(HyperfleetFamily());
    router_.AddFamily(ControlFamily());
    StoreOptions options;
    options.look_interval = std::chrono::hours(1);
    ASSERT_OK_AND_ASSIGN(store_, Store::Open(engine_, projections::MainProjections(),
                                             projections::AuditProjections(), options));
    const auto read = [](const Call& call, const LatestView&) {
      return JsonResponse(200, call.caller.actor);
    };
    const auto kill = [](const Call& call) -> Prepared {
      if (call.request->body().empty()) {
        return JsonResponse(400, "empty");
      }
      return Mutation(Kill);
    };
    dispatcher_.emplace(router_, *store_, workers_, operators_.admission(),
                        [](const std::function<void()>& task) { task(); });
    dispatcher_->Add({{Method::kGet, kResource, Access::kResources, Read{read}}});
    dispatcher_->Add({{Method::kGet, kControl, Access::kAdmin, Read{read}}});
    dispatcher_->Add(
        {{Method::kGet, kProvenRoute, Access::kAdmin,
          ProvenRead{[](const Call&, const ProvenView&) { return JsonResponse(200, "proven"); }}}});
    dispatcher_->Add({{Method::kPost, kResource, Access::kEdit, Mutate{kill}}});
    dispatcher_->Add({{Method::kPost, kControl, Access::kAdmin, Mutate{kill}}});
  }

  Response Ask(const std::string& method, const std::string& target,
               const std::vector<HeaderField>& headers = {}, const std::string& body = "") {
    Slot slot;
    router_.Dispatch(MakeRequest(method, target, headers, body), slot.MakeResponder());
    return slot.Wait();
  }

  HookedEngine engine_;
  Router router_;
  dispatch_test::Operators operators_;
  std::unique_ptr<Store> store_;
  Workers workers_{1, 1};
  std::optional<Dispatcher> dispatcher_;
};

TEST_F(DispatcherTest, ReadsRideOnAFlightOfTheirOwn) {
  const std::uint64_t before = store_->main().coalescer().counters().flights;
  EXPECT_EQ(Ask("GET", kResource).body, kSystemActor);
  EXPECT_EQ(store_->main().coalescer().counters().flights, before + 1);
}

TEST_F(DispatcherTest, WhatOneReadThrowsIsItsOwn) {
  constexpr char kThrows[] = "/api/v1/throws";
  dispatcher_->Add({{Method::kGet, kThrows, Access::kAdmin,
                     Read{[](const Call&, const LatestView&) -> ReadAnswer {
                       throw std::runtime_error("no memory");
                     }}}});
  support::ExpectErrorLogs();
  // Whichever lane's flight is held, it may still be on its way when the test is over.
  const dispatch_test::Gate gate;
  engine_.SetAfterRead(gate.Hook());
  Slot before;
  router_.Dispatch(MakeRequest("GET", kResource), before.MakeResponder());
  gate.WaitForCaller();
  engine_.SetAfterRead(nullptr);
  // These two ride on the next flight.
  Slot throws;
  Slot other;
  router_.Dispatch(MakeRequest("GET", kThrows, {kAdmin}), throws.MakeResponder());
  router_.Dispatch(MakeRequest("GET", kResource), other.MakeResponder());
  gate.Open();
  EXPECT_EQ(before.Wait().status, 200);
  EXPECT_EQ(throws.Wait().status, 500);
  EXPECT_EQ(other.Wait().status, 200);
}

TEST_F(DispatcherTest, CachedReadsAskNobody) {
  const std::uint64_t before = store_->main().coalescer().counters().flights;
  EXPECT_EQ(Ask("GET", std::string(kResource) + "?freshness=cached").status, 200);
  EXPECT_EQ(store_->main().coalescer().counters().flights, before);
  EXPECT_EQ(Ask("GET", std::string(kResource) + "?freshness=latest").status, 200);
  EXPECT_EQ(store_->main().coalescer().counters().flights, before + 1);
  const Response refused = Ask("GET", std::string(kResource) + "?freshness=old");
  EXPECT_EQ(refused.status, 400);
  EXPECT_THAT(refused.body, HasSubstr("HYPERFLEET-VAL-000"));
}

// Whether this thread dispatches requests, as the I/O thread does.
thread_local bool dispatches = false;

TEST_F(DispatcherTest, ALongReadIsDoneByAWorker) {
  dispatcher_->Add({{Method::kGet, "/api/v1/long", Access::kAdmin,
                     Read{[](const Call&, const LatestView&) -> ReadAnswer {
                       EXPECT_TRUE(dispatches);
                       return [](const auto& /*gone*/) {
                         return JsonResponse(200, dispatches ? "here" : "elsewhere");
                       };
                     }}}});
  dispatches = true;
  const Response response = Ask("GET", "/api/v1/long?freshness=cached", {kAdmin});
  dispatches = false;
  EXPECT_EQ(response.body, "elsewhere");
  EXPECT_EQ(HeaderOf(response, "X-Halo-Tx"), "0");
}

TEST_F(DispatcherTest, NobodyWorksForAClientThatHasGone) {
  class GoneSink final : public AnswerSink {
   public:
    void Answer(Response) override { ADD_FAILURE() << "answered"; }
    void Abandon() override { abandoned.count_down(); }
    bool Gone() const override { return true; }
    std::latch abandoned{1};
  };
  dispatcher_->Add({{Method::kGet, "/api/v1/long", Access::kAdmin,
                     Read{[](const Call&, const LatestView&) -> ReadAnswer {
                       return [](const auto& /*gone*/) {
                         ADD_FAILURE() << "begun";
                         return Response();
                       };
                     }}}});
  const auto sink = std::make_shared<GoneSink>();
  router_.Dispatch(MakeRequest("GET", "/api/v1/long?freshness=cached", {kAdmin}), Responder(sink));
  sink->abandoned.wait();
}

// So does every other line that is written because of a request.
TEST_F(DispatcherTest, TheLineOfAFailureNamesItsTrace) {
  engine_.SetAfterRead([] { return absl::UnavailableError("away"); });
  const HeaderField trace = {"traceparent",
                             "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"};
  EXPECT_EQ(Ask("GET", kResource, {trace}).status, 503);
  EXPECT_THAT(support::LogLines(),
              testing::Contains(AllOf(HasSubstr("store failed a request"),
                                      HasSubstr("0af7651916cd43dd8448eb211c80319c"))));
}

TEST_F(DispatcherTest, OperatorsAreKnownByTheirTokens) {
  EXPECT_EQ(Ask("GET", kResource, {kAdmin}).body, "ops");
  EXPECT_EQ(Ask("GET", kControl, {kAdmin}).body, "ops");
  EXPECT_EQ(Ask("GET", kControl).status, 401);
  EXPECT_EQ(Ask("POST", kControl, {}, "x").status, 401);
  EXPECT_EQ(Ask("POST", kControl,
                {kAdmin, {"Origin", "https://evil.example"}, {"Cookie", "proxy=1"}}, "x")
                .status,
            403);
}

TEST_F(DispatcherTest, APageOfAnotherSiteChangesNoResource) {
  for (const HeaderField& field : {HeaderField{"Origin", "https://evil.example"},
                                   HeaderField{"Sec-Fetch-Site", "cross-site"}}) {
    const Response refused = Ask("POST", kResource, {field}, "x");
    EXPECT_EQ(refused.status, 403);
    EXPECT_THAT(refused.body, HasSubstr("HYPERFLEET-AUZ-001"));
    EXPECT_EQ(Ask("GET", kResource, {field}).status, 200);
  }
}

TEST_F(DispatcherTest, OnlyOperatorsSeeTransactions) {
  EXPECT_EQ(HeaderOf(Ask("POST", kControl, {kAdmin}, "x"), "X-Halo-Tx"), "1");
  EXPECT_EQ(HeaderOf(Ask("POST", kControl, {kAdmin}, "x"), "X-Halo-Tx"), "1");
  EXPECT_EQ(HeaderOf(Ask("GET", kControl, {kAdmin}), "X-Halo-Tx"), "1");
  EXPECT_EQ(HeaderOf(Ask("GET", kResource), "X-Halo-Tx"), "");
  EXPECT_EQ(HeaderOf(Ask("POST", kResource, {}, "y"), "X-Halo-Tx"), "");
}

TEST_F(DispatcherTest, MutationsSayWhetherTheyChangedAnything) {
  EXPECT_EQ(Ask("POST", kResource, {}, "x").body, "changed");
  EXPECT_EQ(Ask("POST", kResource, {}, "x").body, "same");
  EXPECT_EQ(Ask("POST", kResource).status, 400);
}

TEST_F(DispatcherTest, WhatIsSentAgainUnderItsKeyGetsTheFirstAnswer) {
  const HeaderField key = {"Idempotency-Key", "k-1"};
  for (const char* path : {kResource, kControl}) {
    const Response first = Ask("POST", path, {kAdmin, key}, path);
    EXPECT_EQ(first.body, "changed");
    EXPECT_EQ(HeaderOf(first, "Idempotent-Replayed"), "");
    ASSERT_EQ(Ask("POST", path, {kAdmin}, "another").status, 200);
    const Response again = Ask("POST", path, {kAdmin, key}, path);
    EXPECT_EQ(again.status, first.status);
    EXPECT_EQ(again.body, "changed") << "judged afresh it would be the same";
    EXPECT_EQ(HeaderOf(again, "Idempotent-Replayed"), "true");
    EXPECT_EQ(HeaderOf(again, "X-Halo-Tx"), HeaderOf(first, "X-Halo-Tx"));
  }
  // It is counted when the batch has been judged; the answer is out before.
  EXPECT_TRUE(support::WaitFor([&] { return store_->committer().counters().repeated == 2; },
                               support::Soon()));
}

TEST_F(DispatcherTest, AnotherBodyUnderAKeyIsRefused) {
  const HeaderField key = {"Idempotency-Key", "k-1"};
  ASSERT_EQ(Ask("POST", kResource, {kAdmin, key}, "x").status, 200);
  ASSERT_EQ(Ask("POST", kControl, {kAdmin, key}, "z").body, "changed") << "a key is of a path";
  const Response problem = Ask("POST", kResource, {kAdmin, key}, "y");
  EXPECT_EQ(problem.status, 422);
  EXPECT_THAT(problem.body, HasSubstr("HYPERFLEET-CNF-004"));
  EXPECT_THAT(problem.body, HasSubstr("errors/conflict"));
  const Response error = Ask("POST", kControl, {kAdmin, key}, "y");
  EXPECT_EQ(error.status, 422);
  EXPECT_THAT(error.body, HasSubstr(R"({"error":)"));
}

TEST_F(DispatcherTest, AnAnswerWithoutAContentHashMatchesTheSameBytes) {
  const HeaderField header = {"Idempotency-Key", "k-1"};
  const std::string body = R"({"b":1, "a":2})";
  ASSERT_OK_AND_ASSIGN(
      const auto key,
      RetryKeyOf(*dispatch_test::MakeRequest("POST", kResource, {header}, body), {"ops", true}));
  EXPECT_EQ(engine::ToHex(key->request),
            "8d138990805366d37a793c7c9bb935d22c3e7277dff1f9ce2cb318b5a9176c2e");
  {
    ASSERT_OK_AND_ASSIGN(const auto transaction, engine_.journal().Begin(support::Soon()));
    ASSERT_OK_AND_ASSIGN(const auto state, transaction->Read({.answers = {key->key}}));
    const std::string payload =
        schemas::EncodeBody(schemas::Tag{999}, "x", schemas::Skippable::kYes);
    const auto rows =
        support::RowBuilder(state).Add(schemas::kKillSwitchStream, "", payload).rows();
    const std::string answer = EncodeAnswer(TextResponse(200, "kept"));
    ASSERT_OK(
        transaction->Append(rows, {{key->key, key->request, answer, rows[0].tx, rows[0].at}}));
    ASSERT_OK(transaction->Commit(support::Soon()).why);
  }
  EXPECT_EQ(Ask("POST", kResource, {kAdmin, header}, body).body, "kept");
  EXPECT_EQ(Ask("POST", kResource, {kAdmin, header}, "{}").status, 422);
}

TEST_F(DispatcherTest, AKeyIsItsCallersOwn) {
  const HeaderField key = {"Idempotency-Key", "k-1"};
  ASSERT_EQ(Ask("POST", kResource, {kAdmin, key}, "x").body, "changed");
  EXPECT_EQ(Ask("POST", kResource, {key}, "x").body, "same") << "a stranger's is judged afresh";
  EXPECT_EQ(Ask("POST", kResource, {key}, "y").body, "changed");
}

TEST_F(DispatcherTest, WhatIsNoKeyIsRefusedInTheFormOfTheFamily) {
  const HeaderField bad = {"Idempotency-Key", "two words"};
  const Response problem = Ask("POST", kResource, {bad}, "x");
  EXPECT_EQ(problem.status, 400);
  EXPECT_THAT(problem.body, HasSubstr("HYPERFLEET-VAL-000"));
  EXPECT_THAT(problem.body, HasSubstr(R"("field":"Idempotency-Key")"));
  const Response error = Ask("POST", kControl, {kAdmin, bad}, "x");
  EXPECT_EQ(error.status, 400);
  EXPECT_THAT(error.body, HasSubstr(R"({"error":)"));
  EXPECT_EQ(Ask("GET", kResource, {bad}).status, 200) << "a read has no key";
}

TEST_F(DispatcherTest, WithoutTheStoreResourcesRefuse) {
  engine_.SetAfterRead([] { return absl::UnavailableError("SQLSTATE 57P01"); });
  const Response refused = Ask("GET", kResource);
  EXPECT_EQ(refused.status, 503);
  EXPECT_EQ(HeaderOf(refused, "Retry-After"), "1");
  EXPECT_THAT(refused.body, HasSubstr("HYPERFLEET-SVC-001"));
  EXPECT_THAT(refused.body, Not(HasSubstr("SQLSTATE")));
  EXPECT_THAT(refused.body, Not(HasSubstr("outcome")));
}

TEST_F(DispatcherTest, WithoutTheStoreListsOfTheControlPlaneGoStale) {
  engine_.SetAfterRead([] { return absl::UnavailableError("gone"); });
  const Response stale = Ask("GET", kControl, {kAdmin});
  EXPECT_EQ(stale.status, 200);
  EXPECT_THAT(HeaderOf(stale, "X-Halo-Stale"), testing::MatchesRegex("[0-9]+"));
  EXPECT_EQ(dispatcher_->stale_answers(), 1u);
  engine_.SetAfterRead(nullptr);
  EXPECT_EQ(HeaderOf(Ask("GET", kControl, {kAdmin}), "X-Halo-Stale"), "");
}

TEST_F(DispatcherTest, WhatHasToBeProvenIsNeverOlder) {
  EXPECT_EQ(Ask("GET", kProvenRoute, {kAdmin}).body, "proven");
  EXPECT_EQ(Ask("GET", std::string(kProvenRoute) + std::string("?freshness=cached"), {kAdmin}).body,
            "proven");
  EXPECT_EQ(Ask("GET", kProvenRoute).status, 401);
  engine_.SetAfterRead([] { return absl::UnavailableError("SQLSTATE 57P01"); });
  for (const char* query : {"", "?freshness=cached"}) {
    const Response refused = Ask("GET", std::string(kProvenRoute) + std::string(query), {kAdmin});
    EXPECT_EQ(refused.status, 503);
    EXPECT_EQ(HeaderOf(refused, "Retry-After"), "1");
    EXPECT_THAT(refused.body, testing::StartsWith(R"({"error":)"));
    EXPECT_EQ(HeaderOf(refused, "X-Halo-Stale"), "");
  }
  EXPECT_EQ(dispatcher_->unproven(), 2u);
  engine_.SetAfterRead(nullptr);
  EXPECT_EQ(Ask("GET", kProvenRoute, {kAdmin}).status, 200);
}

TEST_F(DispatcherTest, AWriteThatFailedSaysThatNothingHappened) {
  engine_.SetBeforeBegin([] { return absl::UnavailableError("SQLSTATE 08006"); });
  const Response problem = Ask("POST", kResource, {}, "x");
  EXPECT_EQ(problem.status, 503);
  EXPECT_THAT(problem.body, HasSubstr(R"("outcome":"none")"));
  EXPECT_THAT(problem.body, Not(HasSubstr("SQLSTATE")));
  const Response error = Ask("POST", kControl, {kAdmin}, "x");
  EXPECT_EQ(error.status, 503);
  EXPECT_THAT(error.body, HasSubstr(R"("outcome":"none"})"));
  EXPECT_EQ(HeaderOf(error, "Retry-After"), "1");
}

TEST_F(DispatcherTest, AWriteThatMayHaveHappenedSaysSo) {
  Call call{MakeRequest("POST", kResource), {}};
  const Response problem =
      StoreFailure(*call.request, absl::UnknownError("lost"), Outcome::kUnknown);
  EXPECT_EQ(problem.status, 503);
  EXPECT_THAT(problem.body, HasSubstr(R"("outcome":"unknown")"));
}

TEST_F(DispatcherTest, FailuresHaveTheirStatus) {
  const auto request = MakeRequest("POST", kResource);
  const auto status = [&](const absl::Status& why) {
    return StoreFailure(*request, why, Outcome::kNone).status;
  };
  EXPECT_EQ(status(absl::UnavailableError("")), 503);
  EXPECT_EQ(status(absl::DeadlineExceededError("")), 503);
  EXPECT_EQ(status(absl::ResourceExhaustedError("")), 503);
  EXPECT_EQ(status(absl::DataLossError("")), 503);
  EXPECT_EQ(status(absl::InvalidArgumentError("")), 413);
  support::ExpectErrorLogs();
  EXPECT_EQ(status(absl::InternalError("")), 500);
}

TEST_F(DispatcherTest, AnAnswerSaysWhatAilsTheStoreInOurWords) {
  for (const engine::Reason reason :
       {engine::Reason::kDiskFull, engine::Reason::kLockBusy, engine::Reason::kForbidden,
        engine::Reason::kReadOnly, engine::Reason::kRebuilding}) {
    engine_.SetBeforeBegin([reason] {
      return engine::WithReason(reason, absl::PermissionDeniedError("SQLSTATE 42501"));
    });
    const std::string sentence(engine::Sentence(reason));
    const Response problem = Ask("POST", kResource, {}, "x");
    EXPECT_EQ(problem.status, 503);
    EXPECT_THAT(problem.body, HasSubstr("\"detail\":\"" + sentence + "\""));
    EXPECT_THAT(problem.body, HasSubstr(R"("outcome":"none")"));
    EXPECT_THAT(problem.body, Not(HasSubstr("SQLSTATE")));
    const Response error = Ask("POST", kControl, {kAdmin}, "x");
    EXPECT_THAT(error.body, HasSubstr("{\"error\":\"" + sentence + "\""));
    EXPECT_EQ(HeaderOf(error, "Retry-After"), "1");
  }
}

TEST_F(DispatcherTest, AFullDiskIsNoOverload) {
  const auto request = MakeRequest("POST", kResource);
  const absl::Status full =
      engine::WithReason(engine::Reason::kDiskFull, absl::ResourceExhaustedError(""));
  EXPECT_THAT(StoreFailure(*request, full).body, HasSubstr("the store's disk is full"));
  EXPECT_THAT(StoreFailure(*request, absl::ResourceExhaustedError("")).body,
              HasSubstr("too many requests"));
}

// A route without its access does not compile.
static_assert(std::is_constructible_v<Route, Method, const char*, Access, Read>);
static_assert(!std::is_constructible_v<Route, Method, const char*, Read>);
static_assert(!std::is_aggregate_v<Route> && !std::is_default_constructible_v<Route>);

TEST_F(DispatcherTest, EachAccessAdmitsOnlyItsCallers) {
  const auto expect = [this](const std::vector<Access>& accesses, int anonymous, int as_operator) {
    for (const Access access : accesses) {
      const std::string path = "/api/v1/" + std::to_string(static_cast<int>(access));
      dispatcher_->Add(
          {{Method::kGet, path, access, Immediate{[](const Call&) { return Response(); }}}});
      EXPECT_EQ(Ask("GET", path).status, anonymous) << path;
      EXPECT_EQ(Ask("GET", path, {kAdmin}).status, as_operator) << path;
    }
  };
  expect({Access::kPublic}, 200, 200);
  expect({Access::kSession, Access::kRead, Access::kOperate, Access::kApprove, Access::kAudit,
          Access::kAdmin},
         401, 200);
  expect({Access{}, Access::kGateway, Access::kFleetOrDevice, Access::kDevice, Access::kWorkload,
          Access::kScim},
         401, 401);
}

TEST_F(DispatcherTest, FullWorkersRefuse) {
  std::latch started(1);
  std::latch release(1);
  const auto slow = [&](const Call& call, const LatestView&) -> ReadAnswer {
    return [&, holds = call.request->Query("hold").has_value()](const auto& /*gone*/) {
      if (holds) {
        started.count_down();
        release.wait();
      }
      return JsonResponse(200, "");
    };
  };
  dispatcher_->Add({{Method::kGet, "/api/v1/long", Access::kPublic, Read{slow}, {{"hold"}}}});
  Slot first;
  Slot second;
  Slot third;
  router_.Dispatch(MakeRequest("GET", "/api/v1/long?freshness=cached&hold=1"),
                   first.MakeResponder());
  started.wait();
  router_.Dispatch(MakeRequest("GET", "/api/v1/long?freshness=cached"), second.MakeResponder());
  router_.Dispatch(MakeRequest("GET", "/api/v1/long?freshness=cached"), third.MakeResponder());
  EXPECT_EQ(third.Wait().status, 503);
  release.count_down();
  EXPECT_EQ(first.Wait().status, 200);
  EXPECT_EQ(second.Wait().status, 200);
}

TEST_F(DispatcherTest, LargeBodiesWaitForAWorker) {
  std::latch started(1);
  std::latch release(1);
  workers_.Run([&] {
    started.count_down();
    release.wait();
  });
  started.wait();
  EXPECT_EQ(Ask("POST", kResource, {}, "small").body, "changed");
  const std::string large(std::size_t{200} << 10, 'x');
  Slot queued;
  router_.Dispatch(MakeRequest("POST", kResource, {}, large), queued.MakeResponder());
  const Response refused = Ask("POST", kResource, {}, large);
  EXPECT_EQ(refused.status, 503);
  EXPECT_THAT(refused.body, HasSubstr(R"("outcome":"none")"));
  release.count_down();
  EXPECT_EQ(queued.Wait().body, "changed");
}

}  // namespace
}  // namespace api
