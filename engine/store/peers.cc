#include "engine/store/peers.h"

#include <charconv>

#include "engine/base/bytes.h"
#include "engine/base/guard.h"
#include "engine/tables/dependencies.h"

namespace engine::inline libhalo {
namespace {

constexpr std::string_view kReleaseWord = "release=";
constexpr std::string_view kBuildWord = "build=";

// Returns the rest of the word that begins so, or an empty text.
std::string_view ValueOfWord(const Replica& process, std::string_view prefix) {
  for (const std::string_view word : process.declarations) {
    if (word.starts_with(prefix)) {
      return word.substr(prefix.size());
    }
  }
  return {};
}

std::uint32_t ReleaseOf(const Replica& process) {
  const std::string_view digits = ValueOfWord(process, kReleaseWord);
  std::uint32_t release = 0;
  std::from_chars(digits.data(), digits.data() + digits.size(), release);
  return release;
}

bool SaysWord(const Replica& process, const std::string& word) {
  return GUARD_AGAINST("peers.silent-declares-all", process.declarations.empty()) ||
         std::ranges::count(process.declarations, word) > 0;
}

}  // namespace

std::vector<std::string> WordsOfProcess(const Declarations& declared, std::uint32_t release) {
  std::vector<std::string> words = {std::string(kReleaseWord) + std::to_string(release),
                                    std::string(kBuildWord) + ToHex(HashOfDeclarations(declared))};
  for (const Place& place : declared.places()) {
    if (place.declared.definition().is_unique) {
      words.push_back(WordOfUniqueIndex(place.table->stream, place.declared.name()));
    }
  }
  return words;
}

std::string WordOfUniqueIndex(const Stream& table, const std::string& index) {
  return "unique=" + table.name() + "/" + index;
}

std::string WordOfJob(const std::string& name) {
  return "job=" + name;
}

std::optional<Peers> Peers::Of(const Roster& roster, std::uint32_t oldest_release) {
  std::shared_ptr<const Roster::Heard> heard = roster.heard();
  if (heard == nullptr || SystemClock().SinceBoot() - heard->at > heard->patience) {
    return std::nullopt;
  }
  return Peers(std::move(heard), oldest_release);
}

std::vector<const Replica*> Peers::HeardAfter(Timestamp time) const {
  std::vector<const Replica*> processes;
  for (const Replica& replica : heard_->pulse.replicas) {
    const std::uint32_t release = ReleaseOf(replica);
    if (replica.at > time && !replica.name.starts_with(kCommandPrefix) &&
        (release == 0 || release >= oldest_release_)) {
      processes.push_back(&replica);
    }
  }
  return processes;
}

std::vector<RunningProcess> Peers::RunningSince(Timestamp time) const {
  std::vector<RunningProcess> running;
  for (const Replica* process : HeardAfter(std::min(time, now()) + -heard_->patience)) {
    running.push_back({process->host, ReleaseOf(*process)});
  }
  return running;
}

bool Peers::HasEnded(const std::string& word, Duration noticed_at) const {
  const Duration absence = absence_time;
  const auto says = [&word](const Replica* process) { return SaysWord(*process, word); };
  return GUARD("peers.listens-first", heard_->steady_for >= absence) &&
         GUARD("peers.awaits-newcomer", heard_->at - noticed_at >= heard_->patience) &&
         GUARD("peers.still-declared", std::ranges::none_of(HeardAfter(now() + -absence), says));
}

bool Peers::IsSaidByAnotherBuild(const std::string& word) const {
  const auto& all = heard_->pulse.replicas;
  const auto self = std::ranges::find(all, heard_->self, &Replica::name);
  const auto is_other = [&](const Replica* process) {
    return SaysWord(*process, word) &&
           (ReleaseOf(*process) != ReleaseOf(*self) ||
            ValueOfWord(*process, kBuildWord) != ValueOfWord(*self, kBuildWord));
  };
  return self != all.end() && std::ranges::any_of(HeardAfter(now() + -heard_->patience), is_other);
}

}  // namespace engine::inline libhalo
