#include "bench/targets/table.h"

#include <algorithm>
#include <functional>
#include <iterator>

#include <absl/strings/str_format.h>

#include "bench/support/figures.h"

namespace bench {
namespace {

std::vector<double> Column(const Row& row, const std::function<double(const Round&)>& pick) {
  std::vector<double> values;
  std::ranges::transform(row.rounds, std::back_inserter(values), pick);
  return values;
}

std::vector<double> Ratios(const Row& row) {
  return Column(row, [](const Round& round) { return round.halo / round.baseline; });
}

bool Reaches(const Row& row, double bound) {
  const double ratio = Median(Ratios(row));
  return row.target.measure == Measure::kRate ? ratio >= bound : ratio <= bound;
}

std::string Figure(const Row& row, double Round::* side) {
  const double value = Median(Column(row, side));
  if (row.target.measure == Measure::kTime) {
    return TimeText(value);
  }
  return Rounded(value) + (row.target.measure == Measure::kRate ? "/s" : "");
}

std::string Bound(const Target& target, std::optional<double> bound) {
  const char* const sign = target.measure == Measure::kRate ? "≥" : "≤";
  return bound ? absl::StrFormat("%s %g", sign, *bound) : "";
}

const char* Verdict(const Row& row) {
  if (MissesMust(row)) {
    return "MISSED";
  }
  if (row.target.aim && Reaches(row, *row.target.aim)) {
    return "aim met";
  }
  return row.target.must ? "must met" : "";
}

}  // namespace

bool MissesMust(const Row& row) {
  return row.target.must && !Reaches(row, *row.target.must);
}

std::vector<Row> AgainstOtherBuild(const std::vector<Row>& rows) {
  std::vector<Row> result;
  for (const Row& row : rows) {
    if (row.rounds.front().other_build) {
      result.push_back(
          {{row.target.work, "the other build", Measure::kRate, kMustOfOtherBuild}, {}});
      for (const Round& round : row.rounds) {
        result.back().rounds.push_back({round.halo, *round.other_build});
      }
    }
  }
  return result;
}

std::string TableOf(const std::vector<Row>& rows) {
  std::string text =
      "| work | against | Halo | baseline | ratio | spread | must | aim | result |\n"
      "| --- | --- | --: | --: | --: | --: | --: | --: | --- |\n";
  for (const Row& row : rows) {
    const Target& target = row.target;
    const std::vector<double> ratios = Ratios(row);
    text +=
        absl::StrFormat("| %s | %s | %s | %s | %.2f | %.2f to %.2f | %s | %s | %s |\n", target.work,
                        target.baseline, Figure(row, &Round::halo), Figure(row, &Round::baseline),
                        Median(ratios), std::ranges::min(ratios), std::ranges::max(ratios),
                        Bound(target, target.must), Bound(target, target.aim), Verdict(row));
  }
  return text;
}

}  // namespace bench
