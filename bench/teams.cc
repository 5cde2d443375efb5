// Shows that a team's lists cost by the team's own size.
//
// Two teams have 500 resources each. One state has only these, and another has them spread among
// HALO_BENCH_RESOURCES (100,000) of other tenants. Each case runs in memory on both states in turn,
// and its ratio is the median over the rounds. The cases of the console make the lookups of its
// routes, without the JSON. The program fails if the states give different answers, or if a ratio
// is above 10; a scan of all resources gives about 100.

#include <ctime>

#include "bench/support/figures.h"
#include "bench/support/fleet.h"
#include "bench/support/or_die.h"
#include "bench/support/size.h"
#include "projections/resources/candidates.h"
#include "projections/resources/document.h"
#include "projections/resources/lists.h"
#include "projections/resources/projection.h"
#include "projections/search/parser.h"
#include "projections/statuses/projection.h"

namespace bench {
namespace {

using projections::TenantScope;

constexpr std::size_t kOfBothTeams = 1000;
constexpr int kListRounds = 21;
constexpr double kMaxRatio = 10;

struct State {
  std::shared_ptr<const projections::ResourcesImage> resources;
  std::shared_ptr<const projections::StatusesImage> statuses;
};

// A query returns a number that depends on its answer.
using Query = std::function<std::size_t(const State&, const TenantScope&)>;

// The teams' resources have the contents of the fleet's first ones. Nothing has an owner.
State MakeState(std::size_t others, bool has_others) {
  projections::ResourcesProjection resources;
  projections::StatusesProjection statuses;
  engine::Record record;
  const auto apply = [&record](const std::string& payload, engine::Projection& projection) {
    record.stream = projection.stream();
    record.payload = engine::Payload(payload);
    OrDie(projection.Apply(record));
  };
  const std::size_t all = others + kOfBothTeams;
  for (std::size_t i = 0, own = 0; i < all; ++i) {
    const bool is_own = i == own * all / kOfBothTeams;
    if (!is_own && !has_others) {
      continue;
    }
    const std::size_t contents = is_own ? own++ : i;
    projections::ResourceState resource = FleetResource(contents);
    resource.id = record.key = FleetId(i);
    resource.created_time = resource.updated_time = FleetTime(i);
    resource.owner.reset();
    if (is_own) {
      resource.tenancy = {{"org", contents < kOfBothTeams / 2 ? "pay" : "web"}};
    }
    record.position = engine::Next(record.position);
    apply(projections::EncodeResource(resource), resources);
    apply(projections::EncodeStatus(resource.id, FleetConditions(contents)), statuses);
  }
  return {std::static_pointer_cast<const projections::ResourcesImage>(resources.Publish()),
          std::static_pointer_cast<const projections::StatusesImage>(statuses.Publish())};
}

// The query makes a page of 20 documents with its total.
Query FirstPage(const char* kind, const char* search = nullptr) {
  projections::ListOptions options;
  if (search != nullptr) {
    options.search = std::make_shared<const projections::search::Node>(
        *projections::search::ParseSearch(search));
  }
  return [kind, options](const State& state, const TenantScope& tenant) {
    static const projections::Registry registry = projections::Registry::Stock();
    const projections::ListScope scope{.kind = kind, .tenant = tenant};
    const projections::ListPage page =
        projections::ListPlan(*state.resources, state.statuses.get(), scope, options).Run();
    std::string body;
    for (const projections::ResourceEntry* entry : page.items) {
      projections::AppendResourceDocument(
          entry->table(), &state.statuses->Find(entry->id())->table(), registry, body);
    }
    return page.total + body.size();
  };
}

std::size_t Total(const State& state, const TenantScope& tenant) {
  return state.resources->Count({.tenant = tenant});
}

std::size_t ConsoleCounts(const State& state, const TenantScope& tenant) {
  std::size_t sum = 0;
  for (const projections::ResourceEntry* entry : ResourcesSeenBy(tenant, *state.resources)) {
    const auto* reconciled = state.statuses->Find(entry->id())->FindCondition("Reconciled");
    sum += reconciled->status() == schemas::ConditionStatus::kTrue ? 0 : 1;
  }
  for (std::size_t kind = 0; kind < 8; ++kind) {
    sum += state.resources->Count({.kind = FleetKind(kind), .tenant = tenant});
  }
  return sum;
}

// Measures the processor's time, so that other programs disturb it less.
double MicrosPerCall(const std::function<void()>& call) {
  for (int calls = 1;; calls *= 2) {
    const std::clock_t start = std::clock();
    for (int i = 0; i < calls; ++i) {
      call();
    }
    const double micros = 1e6 * static_cast<double>(std::clock() - start) / CLOCKS_PER_SEC;
    if (micros >= 1000) {
      return micros / calls;
    }
  }
}

// Prints the figures of a row, and returns its ratio.
double Compare(const Query& query, const TenantScope& tenant, const State& alone,
               const State& crowded) {
  const std::size_t answer = query(alone, tenant);
  ENGINE_CHECK(answer > 0);
  const auto measure = [&](const State& state) {
    return MicrosPerCall([&] { ENGINE_CHECK(query(state, tenant) == answer); });
  };
  std::vector<double> without(kListRounds);
  std::vector<double> with(kListRounds);
  std::vector<double> ratios(kListRounds);
  for (int round = 0; round < kListRounds; ++round) {
    without[round] = measure(alone);
    with[round] = measure(crowded);
    ratios[round] = with[round] / without[round];
  }
  absl::PrintF("%s | %s | %.2f |\n", TimeText(Median(without)), TimeText(Median(with)),
               Median(ratios));
  return Median(ratios);
}

int Run() {
  const std::size_t others = TakeSize(kFleetVariable, 100'000);
  const State alone = MakeState(others, /*has_others=*/false);
  const State crowded = MakeState(others, /*has_others=*/true);
  const projections::Tenancy pay = {{"org", "pay"}};
  const projections::Tenancy web = {{"org", "web"}};
  const std::pair<const char*, TenantScope> callers[] = {
      {"one team", TenantScope::Of(pay)},
      {"two teams", TenantScope::UnionOf({{.dims = pay}, {.dims = web}})},
      {"two kinds of a team", TenantScope::UnionOf({{.dims = pay, .kinds = {"Kind1", "Kind2"}}})}};
  const std::pair<const char*, Query> queries[] = {
      {"first page of a kind", FirstPage("Kind1")},
      {"first page of all kinds", FirstPage("")},
      {"total", Total},
      {"search by label", FirstPage("Kind1", "labels.env = 'prod'")},
      {"search in specs", FirstPage("", "spec.release.version > 30")},
      {"the console's counts", ConsoleCounts}};
  absl::PrintF("| grants | case | alone | among %s | ratio |\n| --- | --- | --: | --: | --: |\n",
               WithCommas(others));
  double worst = 0;
  for (const auto& [grants, tenant] : callers) {
    for (const auto& [name, query] : queries) {
      absl::PrintF("| %s | %s | ", grants, name);
      worst = std::max(worst, Compare(query, tenant, alone, crowded));
    }
  }
  absl::PrintF("\nThe worst ratio is %.2f; it must be at most %g.\n", worst, kMaxRatio);
  return worst <= kMaxRatio ? 0 : 1;
}

}  // namespace
}  // namespace bench

int main() {
  return bench::Run();
}
