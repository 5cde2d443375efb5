#include "tests/soak/checker.h"

#include <algorithm>
#include <utility>

#include <absl/strings/str_format.h>

#include "engine/base/check.h"

namespace soak {
namespace {

constexpr std::size_t kRememberedLines = 8;

void Remember(std::deque<std::string>& lines, std::string line) {
  lines.push_back(std::move(line));
  if (lines.size() > kRememberedLines) {
    lines.pop_front();
  }
}

}  // namespace

std::optional<Checker::Ticket> Checker::Begin(Operation operation) {
  const engine::MutexLock lock(mutex_);
  Object& object = objects_[operation.object];
  const auto is_write = [](const auto& entry) { return entry.second.operation.writes; };
  if (operation.writes && std::ranges::count_if(object.open, is_write) >= kMaxOpenWrites) {
    return std::nullopt;
  }
  Ticket ticket{operation.object, ++last_id_};
  object.open.emplace(ticket.id, Open{std::move(operation), engine::SystemClock().SinceBoot()});
  Explore(object);
  return ticket;
}

absl::Status Checker::End(const Ticket& ticket, const Result& result) {
  const engine::MutexLock lock(mutex_);
  Object& object = objects_.at(ticket.object);
  Open& open = object.open.at(ticket.id);
  if (result.outcome == Outcome::kUnknown && open.operation.writes) {
    open.ended = engine::SystemClock().SinceBoot();
    return absl::OkStatus();
  }
  const auto explains = [&](const World& world) {
    return world.answers.contains({ticket.id, result.answer});
  };
  const auto had_no_effect = [&](const World& world) {
    return !open.operation.writes || AnswersOf(world, ticket.id).empty();
  };
  const bool binds = result.outcome == Outcome::kAnswered;
  const bool has_answer = binds || result.outcome == Outcome::kTentative;
  const std::string line =
      Line(open, has_answer ? result.answer + (binds ? "" : " (tentative)") : "outcome none");
  const bool possible = (!has_answer || std::ranges::any_of(object.worlds, explains)) &&
                        (binds || std::ranges::any_of(object.worlds, had_no_effect));
  if (!possible) {
    const std::string contradiction = Contradiction(object, ticket.id, line);
    Close(object, ticket.id, [](const World&) { return true; });
    return absl::DataLossError(contradiction);
  }
  if (open.operation.writes) {
    Remember(binds ? object.writes : object.failed_writes, line);
  } else if (has_answer) {
    Remember(object.reads, line);
  }
  Close(object, ticket.id,
        [&](const World& world) { return binds ? explains(world) : had_no_effect(world); });
  return absl::OkStatus();
}

void Checker::Expire(engine::Duration ended_before) {
  const engine::MutexLock lock(mutex_);
  for (auto& [name, object] : objects_) {
    for (auto next = object.open.begin(); next != object.open.end();) {
      const auto& [id, open] = *next++;
      if (open.ended && *open.ended < ended_before) {
        Remember(object.writes, Line(open, "outcome unknown, expired"));
        Close(object, id, [](const World&) { return true; });
      }
    }
  }
}

bool Checker::HasOpenOperations() const {
  const engine::MutexLock lock(mutex_);
  return std::ranges::any_of(objects_, [](const auto& each) { return !each.second.open.empty(); });
}

Checker::Backup Checker::Save() const {
  ENGINE_CHECK(!HasOpenOperations());
  const engine::MutexLock lock(mutex_);
  Backup backup;
  for (const auto& [name, object] : objects_) {
    for (const World& world : object.worlds) {
      backup[name].insert(world.state);
    }
  }
  return backup;
}

std::set<State> Checker::StatesIn(const Backup& backup, const std::string& object) {
  return backup.contains(object) ? backup.at(object) : std::set<State>{State()};
}

void Checker::Restore(const Backup& backup, const LossRule& rule) {
  ENGINE_CHECK(!HasOpenOperations());
  const engine::MutexLock lock(mutex_);
  for (auto& [name, object] : objects_) {
    const std::set<World> lost = std::exchange(object.worlds, {});
    for (const State& saved : StatesIn(backup, name)) {
      for (const World& world : lost) {
        for (const State& state : rule(name, saved, world.state)) {
          object.worlds.insert({state, {}});
        }
      }
    }
    Remember(object.writes, Line({{name, "restore", true, {}}, engine::SystemClock().SinceBoot()},
                                 "back at the backup, but for denials"));
  }
}

void Checker::Forget(const std::string& object) {
  const engine::MutexLock lock(mutex_);
  objects_.erase(object);
}

// Adds every world in which further open writes have taken effect, in any order.
void Checker::Explore(Object& object) {
  std::vector<World> waiting(object.worlds.begin(), object.worlds.end());
  object.worlds.clear();
  while (!waiting.empty()) {
    World world = std::move(waiting.back());
    waiting.pop_back();
    for (const auto& [id, open] : object.open) {
      if (!open.operation.writes) {
        world.answers.emplace(id, open.operation.rule(world.state));
      }
    }
    if (!object.worlds.insert(world).second) {
      continue;
    }
    for (const auto& [id, open] : object.open) {
      if (open.operation.writes && AnswersOf(world, id).empty()) {
        World& next = waiting.emplace_back(world);
        next.answers.emplace(id, open.operation.rule(next.state));
      }
    }
  }
}

void Checker::Close(Object& object, std::int64_t id,
                    const std::function<bool(const World&)>& keep) {
  std::set<World> kept;
  for (World world : object.worlds) {
    if (keep(world)) {
      std::erase_if(world.answers, [id](const auto& answer) { return answer.first == id; });
      kept.insert(std::move(world));
    }
  }
  object.worlds = std::move(kept);
  object.open.erase(id);
}

std::set<std::string> Checker::AnswersOf(const World& world, std::int64_t id) {
  std::set<std::string> answers;
  for (const auto& [of, answer] : world.answers) {
    if (of == id) {
      answers.insert(answer);
    }
  }
  return answers;
}

std::string Checker::Line(const Open& open, const std::string& end) const {
  return absl::StrFormat("  %9.3f to %9.3f s  %s: %s\n", Seconds(open.began - start_),
                         Seconds(open.ended.value_or(engine::SystemClock().SinceBoot()) - start_),
                         open.operation.text, end);
}

std::string Checker::Contradiction(const Object& object, std::int64_t id,
                                   const std::string& line) const {
  std::set<std::string> allowed;
  for (const World& world : object.worlds) {
    allowed.merge(AnswersOf(world, id));
  }
  std::string text = "no order of the operations on " + object.open.at(id).operation.object +
                     " explains\n" + line + "The model allows:";
  for (const std::string& answer : allowed) {
    text += " [" + answer + "]";
  }
  std::multiset<std::string> lines(object.writes.begin(), object.writes.end());
  lines.insert(object.failed_writes.begin(), object.failed_writes.end());
  lines.insert(object.reads.begin(), object.reads.end());
  for (const auto& [other, open] : object.open) {
    if (other != id) {
      lines.insert(Line(open, open.ended ? "outcome unknown" : "still running"));
    }
  }
  text += "\nThe last writes and reads were:\n";
  for (const std::string& earlier : lines) {
    text += earlier;
  }
  return text;
}

}  // namespace soak
