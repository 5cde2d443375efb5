#include "bench/library/compare.h"

#include <iostream>

namespace bench {

void MeasureInTurns(int rounds, std::size_t contenders,
                    absl::FunctionRef<void(std::size_t)> measure) {
  for (int round = 0; round < rounds; ++round) {
    for (std::size_t turn = 0; turn < contenders; ++turn) {
      measure((round + turn) % contenders);
    }
  }
}

void Compare(int rounds, const Target& target, const std::vector<Contender>& contenders,
             std::vector<Row>& rows) {
  std::cerr << "measuring: " << target.work << "\n";
  std::vector<std::vector<double>> figures(contenders.size());
  MeasureInTurns(rounds, contenders.size(),
                 [&](std::size_t i) { figures[i].push_back(contenders[i].measure()); });
  for (std::size_t i = 1; i < contenders.size(); ++i) {
    Target& own = rows.emplace_back(Row{target, {}}).target;
    own.baseline = contenders[i].name;
    if (contenders[i].must || contenders[i].aim) {
      own.must = contenders[i].must;
      own.aim = contenders[i].aim;
    }
    for (int round = 0; round < rounds; ++round) {
      rows.back().rounds.push_back({figures[0][round], figures[i][round]});
    }
  }
}

}  // namespace bench
