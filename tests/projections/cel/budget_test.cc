#include "projections/cel/budget.h"

#include <gmock/gmock.h>

#include "tests/projections/cel/testing.h"

namespace projections::cel {
namespace {

absl::StatusOr<Value> WithinAMillion(const std::string& source, const Value& v) {
  std::size_t budget = 1'000'000;
  return Evaluate(Parse(source, {"v"}).value(), {v}, budget);
}

std::string Times(int count, const std::string& text) {
  std::string all;
  for (int i = 0; i < count; ++i) {
    all += text;
  }
  return all;
}

TEST(CelBudgetTest, StepsAreSubtracted) {
  const Expression expression = Parse("[1].all(a, a == b)", {"a", "b"}).value();
  EXPECT_FALSE(UsesVariable(expression, 0));
  EXPECT_TRUE(UsesVariable(expression, 1));
  std::size_t budget = 12;
  EXPECT_TRUE(Evaluate(expression, {Value(), Value()}, budget).ok());
  EXPECT_EQ(budget, 3u);
  EXPECT_TRUE(absl::IsResourceExhausted(Evaluate(expression, {Value(), Value()}, budget).status()));
  EXPECT_EQ(budget, 0u);
}

TEST(CelBudgetTest, GrowthIsStopped) {
  const Value text(std::string(100'000, 'a'));
  const std::string tree = "[v]" + Times(60, ".map(x, [x, x])");
  for (const std::string& source : std::vector<std::string>{
           "[v]" + Times(60, ".map(x, x + x)"), "[[1]]" + Times(60, ".map(x, x + x)"),
           "v.replace('', v)", "lists.range(10000).map(i, '').join(v)",
           "lists.range(9223372036854775807)", "'%s'.format(" + tree + ")", tree + " == " + tree,
           tree + ".distinct()", tree + ".flatten(99)", "v.findAll('a*b|a')",
           "v.matches('[ab]{1000}c')", "''.matches(v.replace('aaaa', 'a{0,999}'))",
           "''.matches(v.replace('aaaa', r'\\pL'))",
           "lists.range(99).all(i, toJson(" + tree + ") == '')"}) {
    EXPECT_TRUE(absl::IsResourceExhausted(WithinAMillion(source + " || true", text).status()))
        << source;
  }
}

TEST(CelBudgetTest, OverheadHasItsOwnBound) {
  const std::string text = '"' + std::string(500'000, 'a') + '"';
  EXPECT_EQ(cel_test::Result("size(toJson({v: 1})) > size(v) && v <= v", text), "true");
  EXPECT_THAT(cel_test::Result("lists.range(30).map(i, {v: 1}).size()", text),
              testing::HasSubstr("costs more than 10000"));
}

TEST(CelBudgetTest, ConstantPatternsShareALimit) {
  const auto patterns = [](int count) { return "[" + Times(count, "''.matches('a'),") + "]"; };
  EXPECT_GT(MemoryOf(Parse(patterns(32), {}).value()), 1u << 20);
  EXPECT_THAT(cel_test::Result(patterns(600)), testing::HasSubstr("need more than 16 MiB"));
}

TEST(CelBudgetTest, LargeUnorderedListsAreComparedWithinTheBudget) {
  const Value list = WithinAMillion("lists.range(5000).map(i, {'name': string(i)})", {}).value();
  const Value set = Value::UnorderedList(list.list());
  EXPECT_FALSE(WithinAMillion("v == v.reverse()", list).value().boolean());
  EXPECT_TRUE(WithinAMillion("v == v.reverse() && v + [v[0]] == v && v + [1] != v + [2]", set)
                  .value()
                  .boolean());
}

}  // namespace
}  // namespace projections::cel
