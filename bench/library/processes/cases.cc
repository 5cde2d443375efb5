#include "bench/library/processes/cases.h"

#include <algorithm>
#include <filesystem>
#include <sstream>

#include <absl/strings/numbers.h>
#include <unistd.h>

#include "engine/base/status_macros.h"

namespace bench {
namespace {

const std::vector<ServiceLoad> kLoads = {
    {"any", "any account"},
    {"own", "own account"},
    {"orders", "orders"},
    {"shared", "16 shared accounts"},
    {"pinned", "pinned writes"},
    {"mixed", "1 write in 20 pinned"},
    {"p99", "p99 at 1,000 writes a second", ServiceLoad::Shows::kP99, 1000},
    {"idle-feed", "commit to subscriber at 20 writes a second", ServiceLoad::Shows::kDelivery, 20},
    {"busy-feed", "commit to subscriber at 400 writes a second", ServiceLoad::Shows::kDelivery,
     400}};

const std::vector<ServiceCase> kServiceCases = {{{"any", {1, 1}}},
                                                {{"any", {1, 24}}},
                                                {{"any", {3, 1}}},
                                                {{"any", {8, 1}}, {0.65, 1}},
                                                {{"any", {16, 1}}},
                                                {{"any", {3, 8}}},
                                                {{"any", {8, 8}}, {2, 4}},
                                                {{"any", {32, 4}}, {0.65, 2}},
                                                {{"own", {1, 1}}, {{}, 1}},
                                                {{"own", {1, 24}}, {{}, 2}},
                                                {{"own", {3, 1}}, {0.65, 1}},
                                                {{"own", {8, 1}}, {0.5, 1}},
                                                {{"own", {16, 1}}, {}, {0.55, 1}},
                                                {{"own", {32, 1}}, {}, {0.4, 1}},
                                                {{"own", {16, 1}, 5}, {}, {0.6, 1.5}},
                                                {{"own", {3, 8}}, {1, 2}},
                                                {{"own", {8, 8}}, {1.4, 3}},
                                                {{"orders", {3, 8}}},
                                                {{"shared", {3, 8}}},
                                                {{"pinned", {3, 8}}},
                                                {{"p99", {8, 8}}, {2}},
                                                {{"idle-feed", {8, 1}}},
                                                {{"busy-feed", {8, 1}}},
                                                {{"own", {16, 1}, 1, Stall::kLock}},
                                                {{"own", {16, 1}, 1, Stall::kStandby}},
                                                {{"own", {16, 1}, 1, Stall::kDisk}},
                                                {{"mixed", {16, 1}, 1, Stall::kLock}},
                                                {{"mixed", {16, 1}, 1, Stall::kStandby}},
                                                {{"mixed", {16, 1}, 1, Stall::kDisk}}};

template <class Item>
std::vector<Item> OrOnly(const std::vector<Item>& items, Item fallback) {
  return items.empty() ? std::vector<Item>{std::move(fallback)} : items;
}

template <class Item>
bool Admits(const std::vector<Item>& chosen, const Item& item) {
  return chosen.empty() || std::ranges::count(chosen, item) > 0;
}

std::vector<ServiceCase> CasesOfShapes(const CaseChoice& choice) {
  std::vector<ServiceCase> cases;
  for (const std::string& load : OrOnly<std::string>(choice.loads, "own")) {
    for (const Shape shape : choice.shapes) {
      for (const Stall stall : OrOnly(choice.stalls, Stall::kNone)) {
        const ServiceSetup setup{load, shape, choice.delay_ms.value_or(1), stall};
        const auto known = std::ranges::find(kServiceCases, setup, &ServiceCase::setup);
        cases.push_back(known == kServiceCases.end() ? ServiceCase{setup} : *known);
      }
    }
  }
  return cases;
}

absl::Status AddListItem(const std::string& flag, const std::string& item, CaseChoice& choice) {
  if (flag == "--loads") {
    if (std::ranges::count(kLoads, item, &ServiceLoad::name) == 0) {
      return absl::InvalidArgumentError("there is no load '" + item + "'");
    }
    choice.loads.push_back(item);
    return absl::OkStatus();
  }
  if (flag == "--stalls") {
    const auto* const name = std::ranges::find(kStallNames, item);
    if (name == kStallNames.end()) {
      return absl::InvalidArgumentError("there is no stall '" + item + "'");
    }
    choice.stalls.push_back(static_cast<Stall>(name - kStallNames.begin()));
    return absl::OkStatus();
  }
  Shape shape;
  char times = 0;
  std::istringstream text(item);
  if (!(text >> shape.processes >> times >> shape.threads) || !text.eof() || times != 'x' ||
      shape.processes < 1 || shape.threads < 1) {
    return absl::InvalidArgumentError("a shape must be like 3x8, not '" + item + "'");
  }
  choice.shapes.push_back(shape);
  return absl::OkStatus();
}

}  // namespace

absl::Status ApplyCaseFlag(const std::string& flag, const std::string& value, CaseChoice& choice) {
  if (flag == "--loads" || flag == "--shapes" || flag == "--stalls") {
    std::istringstream items(value + ",");
    for (std::string item; std::getline(items, item, ',');) {
      HALO_RETURN_IF_ERROR(AddListItem(flag, item, choice));
    }
  } else if (flag == "--standby" || flag == "--subscribe") {
    if (value != "yes" && value != "no") {
      return absl::InvalidArgumentError(flag + " must be yes or no");
    }
    (flag == "--standby" ? choice.has_standby : choice.subscribes) = value == "yes";
  } else if (flag == "--delay") {
    if (int delay = 0; absl::SimpleAtoi(value, &delay) && delay >= 1 && delay <= 100) {
      choice.delay_ms = delay;
    } else {
      return absl::InvalidArgumentError("--delay must be from 1 to 100");
    }
  } else if (flag == "--against") {
    if (!std::filesystem::is_regular_file(value) || access(value.c_str(), X_OK) != 0) {
      return absl::InvalidArgumentError(value + " is not a program");
    }
    choice.other_worker = std::filesystem::absolute(value);
  } else {
    return absl::InvalidArgumentError("there is no flag " + flag);
  }
  return absl::OkStatus();
}

const ServiceLoad& LoadOf(const ServiceCase& one) {
  return *std::ranges::find(kLoads, one.setup.load, &ServiceLoad::name);
}

std::vector<ServiceCase> ChosenCases(const CaseChoice& choice) {
  std::vector<ServiceCase> cases = choice.shapes.empty() ? kServiceCases : CasesOfShapes(choice);
  std::erase_if(cases, [&](const ServiceCase& one) {
    return !Admits(choice.loads, one.setup.load) || !Admits(choice.stalls, one.setup.stall) ||
           choice.delay_ms.value_or(one.setup.delay_ms) != one.setup.delay_ms;
  });
  for (ServiceCase& one : cases) {
    const ServiceLoad& load = LoadOf(one);
    one.setup.writes_per_second = load.writes_per_second;
    one.setup.subscribes =
        choice.subscribes.value_or(false) || load.shows == ServiceLoad::Shows::kDelivery;
    if (one.setup.subscribes) {
      one.of_message_db = {};  // It has no subscribers here.
    }
  }
  return cases;
}

}  // namespace bench
