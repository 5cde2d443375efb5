// What a history says about kills, people, devices and clusters. It is read from the rows
// themselves, so it depends neither on the projections nor on the recovery.

#pragma once

#include <map>
#include <string>

#include "engine/backend/journal.h"

namespace simulation {

// A departure is a user's deprovisioning. A listing is an entry in the list of lost writes.
enum class Kind {
  kKill,
  kFreeze,
  kUser,
  kGroup,
  kMember,
  kDevice,
  kEnrollment,
  kServiceToken,
  kSessions,
  kDeparture,
  kCluster,
  kListing
};
enum class State { kUnknown, kLive, kDenied, kRemoved };
enum class Author { kRequest, kRecovery, kApply, kRetention };

// The id of a member is `GROUP/USER`.
using Subject = std::pair<Kind, std::string>;

struct Fact {
  Subject subject = {};
  State state = State::kUnknown;
  std::string name = {};    // Of a device, it is the user's.
  std::string mark = {};    // It tells a kill, a freeze, a departure or a spec from the others.
  std::int64_t number = 0;  // It is an epoch, an expiry or a generation.
  bool is_uncertain = false;
  const engine::Record* row = nullptr;
  std::size_t decided = 0;  // The number of the node in which somebody asked for this state.
};

// A removed subject stays here.
struct Facts {
  // Returns a fact with the state kUnknown if the history has never had the subject.
  const Fact& Of(const Subject& subject) const;

  std::vector<const Fact*> all;
};

// Returns the new facts of the subjects that the row is about.
std::vector<Fact> FactsOfRow(const engine::Record& row, const Facts& before);

// Returns who wrote the first of these rows, which are the rest of a transaction.
Author AuthorOf(std::span<const engine::Record> rows);

std::string Describe(const Fact& fact);

}  // namespace simulation
