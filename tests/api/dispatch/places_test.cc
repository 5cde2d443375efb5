#include "api/dispatch/places.h"

#include <gmock/gmock.h>

#include "api/http/problem.h"
#include "tests/api/dispatch/operators.h"
#include "tests/api/dispatch/test_routes.h"
#include "tests/api/replica/hooked_engine.h"

namespace api {
namespace {

TEST(PlacesTest, ARefusalNamesOnlyTheCallersOwnTenant) {
  Places places("watches", 2);
  const std::array taken = {places.TryTake("team=pay"), places.TryTake("team=pay"),
                            places.TryTake("team=web")};
  EXPECT_THAT(taken, testing::Each(testing::NotNull()));
  EXPECT_EQ(places.TryTake("team=pay"), nullptr);
  const std::string named =
      "the limit of 2 watches is reached, and the tenant team=pay has 2 of them";
  EXPECT_EQ(places.Refuse("team=pay", false), named);
  EXPECT_EQ(places.Refuse("", true), named);
  EXPECT_THAT(places.Refuse("team=web", false), testing::Not(testing::HasSubstr("pay")));
  EXPECT_THAT(support::LogLines(), testing::Contains(testing::HasSubstr("team=pay")).Times(1));
}

TEST(PlacesTest, AWriteThatMeetsAFullQueueIsNotParsed) {
  dispatch_test::HookedEngine engine;
  StoreOptions options;
  options.max_queue = 1;
  ASSERT_OK_AND_ASSIGN(const auto store, Store::Open(engine, projections::MainProjections(),
                                                     projections::AuditProjections(), options));
  Router router;
  router.AddFamily(HyperfleetFamily());
  dispatch_test::Operators operators;
  Workers workers(1, 8);
  Dispatcher dispatcher(router, *store, workers, operators.admission(),
                        [](const std::function<void()>& task) { task(); });
  int parsed = 0;
  const auto prepare = [&parsed](const Call& /*call*/) -> Prepared {
    ++parsed;
    return [](const Call&, const engine::DecideContext&) { return Decision{NoContent()}; };
  };
  dispatcher.Add({{Method::kPost, kResource, Access::kEdit, Mutate{prepare}}});
  const dispatch_test::Gate lock;
  engine.SetBeforeBegin(lock.Hook());
  std::array<dispatch_test::Slot, 2> answers;
  for (dispatch_test::Slot& answer : answers) {
    router.Dispatch(dispatch_test::MakeRequest("POST", kResource), answer.MakeResponder());
    lock.WaitForCaller();
  }
  EXPECT_EQ(answers[1].Wait().status, 503);
  EXPECT_EQ(parsed, 1);
  lock.Open();
  EXPECT_EQ(answers[0].Wait().status, 204);
}

}  // namespace
}  // namespace api
