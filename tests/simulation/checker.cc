#include "tests/simulation/checker.h"

#include <algorithm>

#include "engine/compaction/trusted_clock.h"
#include "projections/recovery.h"
#include "tests/simulation/scheduler.h"

namespace simulation {
namespace {

std::uint64_t MainLaneDigest(const auto& streams) {
  std::uint64_t sum = 0;
  for (const auto& stream : streams) {
    sum += stream.stream == schemas::kAuditStream ? 0 : Raw(stream.digest);
  }
  return sum;
}

// The true time decides, whatever the clocks show.
bool IsOlderThan(Duration age, std::int64_t micros) {
  return micros <= WallTime(engine::kClockTolerance - age).micros;
}

const Fact& ListingOf(const Facts& facts, engine::StreamId stream, const std::string& key) {
  return facts.Of({Kind::kListing, projections::LostWrite::IdOf(stream, key)});
}

std::array<Subject, 2> GroupAndUserOf(const Subject& member) {
  const std::size_t slash = member.second.find('/');
  return {{{Kind::kGroup, member.second.substr(0, slash)},
           {Kind::kUser, member.second.substr(slash + 1)}}};
}

}  // namespace

struct Checker::Loss {
  // Returns the generation of a cluster that the replica had, or had on its list, and that is gone.
  const Fact* FindHiddenGenerationOf(const Fact& cluster) const {
    const std::string& id = cluster.subject.second;
    const Fact& listed = ListingOf(now, schemas::kResourcesStream, id);
    if (cluster.subject.first != Kind::kCluster || cluster.state != State::kLive ||
        listed.state == State::kRemoved) {
      return nullptr;
    }
    for (const Fact* lost :
         {&seen.Of(cluster.subject), &ListingOf(seen, schemas::kResourcesStream, id)}) {
      if (lost->state == State::kLive && lost->mark != cluster.mark &&
          lost->number > std::max(cluster.number, listed.number)) {
        return lost;
      }
    }
    return nullptr;
  }

  const Node& node;  // The replica serves it now.
  const Facts& seen;
  const Facts& fork;
  const Facts& now;
};

Checker::Checker(Database& database, Story*& story) : database_(database), story_(story) {
  AddNode(database.head());
  database.on_node = std::bind_front(&Checker::AddNode, this);
}

void Checker::AddNode(const Node& node) {
  constexpr std::array kAuthors = {"a request", "the recovery", "apply", "retention"};
  Facts& facts = facts_.emplace_back(node.parent == nullptr ? Facts() : FactsAt(*node.parent));
  by_digest_.try_emplace(MainLaneDigest(node.tails), &node);
  std::string line;
  std::string fault;
  std::optional<Author> told;
  for (std::span rows = node.appended; !rows.empty(); rows = rows.subspan(1)) {
    story_->digest = Raw(ChainDigest(engine::Digest{story_->digest}, rows.front()));
    written_at_[&rows.front()] = std::min(rows.front().at, WallTime());
    for (Fact& found : FactsOfRow(rows.front(), facts)) {
      const Fact& before = facts.Of(found.subject);
      Fact& fact = versions_.emplace_back(std::move(found));
      fact.decided = before.decided;
      if (fact.state != before.state || fact.number != before.number || fact.mark != before.mark) {
        const Author author = AuthorOf(rows);
        NoteDecision(node, author, fact);
        line += std::exchange(told, author) == author
                    ? ", "
                    : absl::StrFormat(" by %s: ", kAuthors.at(static_cast<std::size_t>(author)));
        line += Describe(fact);
        fault = fault.empty() ? FaultOfChange(node, before, fact, author) : fault;
      }
      std::erase(facts.all, &before);
      facts.all.push_back(&fact);
    }
  }
  story_->totals.commits += node.appended.empty() ? 0 : 1;
  if (!line.empty() || story_->is_verbose) {
    story_->Tell(absl::StrFormat("#%d%s", node.number, line));
  }
  if (!fault.empty()) {
    story_->Fail(fault);
  }
  AddReportTimes(node);
  AddDisks(node);
  volumes_.emplace_back(node.parent == nullptr ? Volumes() : VolumesAt(*node.parent))
      .Take(node, incarnation_starts, last_outage, *story_);
  CheckCompaction(node);
}

void Checker::AddReportTimes(const Node& node) {
  ReportTimes& times = report_times_.emplace_back(
      node.parent == nullptr ? ReportTimes() : report_times_.at(node.parent->number));
  for (const engine::Record& row : node.appended) {
    if (!times.Take(row)) {
      story_->Fail("a renewal names no live record");
    }
  }
}

void Checker::AddDisks(const Node& node) {
  Disks& disks = disks_.emplace_back(node.parent == nullptr ? Disks() : DisksAt(*node.parent));
  for (const engine::Record& row : node.appended) {
    disks.Take(row, node.number, *story_);
  }
}

Checker::Window Checker::OpenWindow() const {
  return {&database_.head(), disks_.size(), database_.current().life.epoch};
}

bool Checker::WasAlwaysAllowed(const Window& window, const std::string& id, int size) const {
  std::vector<const Node*> states = {window.head, &database_.head()};
  for (std::size_t i = window.nodes; i < disks_.size(); ++i) {
    states.insert(states.end(), {&database_.nodes()[i], database_.nodes()[i].parent});
  }
  // An incarnation between two others may have left no node.
  return database_.current().life.epoch <= window.epoch + 1 &&
         std::ranges::all_of(states, [&](const Node* node) {
           return node != nullptr && DisksAt(*node).Allows(id, size);
         });
}

std::vector<const Fact*> Checker::Decisions(const Subject& subject) const {
  const auto found = decisions_.find(subject);
  return found == decisions_.end() ? std::vector<const Fact*>() : found->second;
}

void Checker::NoteDecision(const Node& node, Author author, Fact& fact) {
  if (author == Author::kRequest) {
    fact.decided = node.number;
    decisions_[fact.subject].push_back(&fact);
    return;
  }
  for (const Fact* decision : Decisions(fact.subject)) {
    if ((decision->state == State::kLive) == (fact.state == State::kLive) &&
        decision->mark == fact.mark) {
      fact.decided = decision->decided;
      return;
    }
  }
}

// A request in any history of the same store counts.
bool Checker::HasAuthor(const Node& node, const Fact& fact) const {
  const Kind kind = fact.subject.first;
  const auto was_asked = [&](const Subject& subject, State least) {
    return std::ranges::any_of(Decisions(subject), [&](const Fact* decision) {
      return decision->state >= least && database_.nodes()[decision->decided].root == node.root &&
             (fact.mark.empty() || kind == Kind::kCluster || decision->mark == fact.mark);
    });
  };
  if (kind == Kind::kMember) {
    const auto [group, user] = GroupAndUserOf(fact.subject);
    if (was_asked(group, State::kRemoved) || was_asked(user, State::kRemoved)) {
      return true;
    }
  }
  if (kind == Kind::kDevice &&
      was_asked({Kind::kDeparture, Decisions(fact.subject).at(0)->name}, State::kDenied)) {
    return true;
  }
  return was_asked(fact.subject, kind == Kind::kCluster ? State::kDenied : fact.state);
}

// If the user has left more than once, the clocks decide which departure was the last.
bool Checker::IsLeaversDevice(const Fact& device, const Facts& facts) const {
  const Subject departure{Kind::kDeparture, device.name};
  return device.subject.first == Kind::kDevice && device.state == State::kLive &&
         facts.Of(departure).decided > device.decided &&
         !(has_clock_jumped && Decisions(departure).size() > 1);
}

std::string Checker::FaultOfChange(const Node& node, const Fact& before, const Fact& fact,
                                   Author author) const {
  const auto& [kind, id] = fact.subject;
  const auto fault_if = [&fact](bool is_wrong, const char* what) {
    return is_wrong ? what + (": " + Describe(fact)) : "";
  };
  if (kind == Kind::kListing) {
    return "";
  }
  if (author == Author::kRequest) {
    const Fact& listed = ListingOf(FactsAt(*node.parent), schemas::kResourcesStream, id);
    return fault_if(
        fact.state == State::kLive && listed.state == State::kLive && fact.number <= listed.number,
        "a lost generation is used again");
  }
  if (author == Author::kRetention) {
    const Duration age = kind == Kind::kDevice ? kDeviceRetention : Duration();
    const bool is_due = IsOlderThan(age, before.number) ||
                        (before.state == State::kDenied && IsOlderThan(age, before.row->at.micros));
    return fault_if(!is_due, "removed before its age");
  }
  if (fact.state != State::kLive) {
    for (const Node* past = node.parent; kind == Kind::kKill && past != nullptr;
         past = past->parent) {
      if (author == Author::kRecovery && FactsAt(*past).Of(fact.subject).mark == fact.mark) {
        return fault_if(true, "a lifted kill is back");
      }
    }
    return fault_if(!HasAuthor(node, fact), "nobody asked for this");
  }
  if (kind == Kind::kDevice && IsOlderThan({}, fact.number)) {
    return "";  // It has expired.
  }
  if (IsLeaversDevice(fact, FactsAt(node))) {
    return fault_if(true, "a leaver's device works again");
  }
  return fault_if(kind != Kind::kCluster && before.state > State::kLive, "a denial was undone");
}

void Checker::CheckCompaction(const Node& node) const {
  for (const engine::Record* row : node.compacted) {
    const engine::StreamSpec& spec = database_.catalogue[node.IndexOf(row->stream)];
    if (row == node.compacted.front()) {
      story_->Tell(absl::StrFormat("#%d compacts %s", node.number, spec.name));
    }
    if (!IsOlderThan(spec.chained ? kAuditRetention : spec.retention, written_at_.at(row).micros)) {
      story_->Fail("removed before its age: a row of " + spec.name);
    }
  }
}

const Node* Checker::FindNode(const engine::View& view) const {
  const auto found = by_digest_.find(MainLaneDigest(view.streams));
  return found == by_digest_.end() ? nullptr : found->second;
}

const Node& Checker::NodeOf(const engine::View& view, const std::string& replica) const {
  const Node* found = FindNode(view);
  if (found == nullptr) {
    story_->Fail(replica + " serves a state that no history had");
  }
  if (!report_times_.at(found->number).AreShownBy(view)) {
    story_->Fail("a report or a condition has a wrong time on " + replica);
  }
  return *found;
}

bool Checker::Holds(const Fact& denial, const Loss& loss) const {
  const Kind kind = denial.subject.first;
  const Fact& now = loss.now.Of(denial.subject);
  if (kind == Kind::kSessions || kind == Kind::kDeparture) {
    return now.number >= denial.number;
  }
  const bool can_expire = kind == Kind::kDevice || kind == Kind::kEnrollment;
  const bool is_lifted = std::ranges::any_of(Decisions(denial.subject), [&](const Fact* decision) {
    return decision->state == State::kLive && decision->decided > denial.decided;
  });
  if (is_lifted || (can_expire && IsOlderThan({}, denial.number))) {
    return true;
  }
  // A denial must reach a history that lacks its subject, because the next one may have that.
  if (now.state == State::kUnknown) {
    return denial.state == State::kRemoved || kind == Kind::kEnrollment;
  }
  return now.state >= (can_expire ? State::kDenied : denial.state);
}

// Each case is a sentence of docs/internals/lost-writes.md.
bool Checker::IsStatedLimit(const Fact& denial, const Loss& loss) const {
  const auto& [kind, id] = denial.subject;
  const Fact& now = loss.now.Of(denial.subject);
  const Fact& shared = loss.fork.Of(denial.subject);
  const engine::StreamId stream = denial.row->stream;
  // Compaction changes no digest, so the replica may have met any node with this state.
  engine::Position floor = engine::Position::kBeforeFirst;
  for (const Node& node : database_.nodes()) {
    if (MainLaneDigest(node.tails) == MainLaneDigest(loss.node.tails)) {
      floor = std::max(floor, node.TailOf(stream).floor.position);
    }
  }
  if (denial.state == State::kDenied) {
    // Its key is gone, and compaction has passed its position.
    return denial.row->position <= floor &&
           (kind == Kind::kFreeze || (kind == Kind::kUser && now.state == State::kUnknown));
  }
  // A leaver whose deletion is unproven is deactivated, unless she has left in both histories.
  if (kind == Kind::kUser && now.state == State::kLive &&
      Decisions({Kind::kDeparture, denial.name}).size() == 1) {
    return false;
  }
  // The entry came after the fork, or compaction has removed the record that both had.
  if (shared.state == State::kUnknown || shared.state == State::kRemoved ||
      (now.row != shared.row && shared.row->position < floor)) {
    return true;
  }
  // A member goes with her user or her group, which are checked themselves.
  if (kind == Kind::kMember &&
      std::ranges::any_of(GroupAndUserOf(denial.subject), [&](const auto& owner) {
        return loss.seen.Of(owner).state == State::kRemoved;
      })) {
    return true;
  }
  // The removal is listed as uncertain, and there is a reason to doubt it.
  const std::string key = (kind == Kind::kDevice ? "revoked/" + id : now.row->key) + "/uncertain";
  const bool may_be_uncertain =
      now.decided != shared.decided || (kind == Kind::kDevice && has_clock_jumped);
  return may_be_uncertain && ListingOf(loss.now, stream, key).state != State::kUnknown;
}

void Checker::CheckStep(const std::string& replica, const Node& seen, const Node& now) const {
  const Node* fork = CommonAncestor(&seen, &now);
  if (fork == &seen || seen.parent == nullptr) {
    return;
  }
  const std::string step =
      absl::StrFormat("%s serves #%d after #%d", replica, now.number, seen.number);
  if (fork == nullptr) {
    story_->Fail("another store is served: " + step);
  }
  story_->Tell(absl::StrFormat("%s; they part after #%d", step, fork->number));
  ++story_->totals.checked_losses;
  const Loss loss{now, FactsAt(seen), FactsAt(*fork), FactsAt(now)};
  for (const Fact* fact : loss.seen.all) {
    const Kind kind = fact->subject.first;
    if (fact->state == State::kLive || kind == Kind::kCluster || kind == Kind::kListing ||
        fact == &loss.fork.Of(fact->subject)) {
      continue;
    }
    ++story_->totals.checked_denials;
    if (!Holds(*fact, loss)) {
      ++story_->totals.excused_denials;
      if (!IsStatedLimit(*fact, loss)) {
        story_->Fail("a denial is lost: " + Describe(*fact));
      }
    }
  }
  for (const Fact* fact : loss.now.all) {
    if (IsLeaversDevice(*fact, loss.seen) && !IsOlderThan({}, fact->number)) {
      story_->Fail("a lost departure has left a device: " + Describe(*fact));
    }
    // It is a stated limit that a lost removal has no generation.
    const Fact* hidden = loss.FindHiddenGenerationOf(*fact);
    if (hidden != nullptr &&
        std::ranges::count(Decisions(fact->subject), State::kRemoved, &Fact::state) == 0) {
      story_->Fail("a lost generation is not listed: " + Describe(*hidden));
    }
  }
  if (now.TailOf(schemas::kKillSwitchStream).position <
      seen.TailOf(schemas::kKillSwitchStream).position) {
    story_->Fail("the kill list's version has fallen");
  }
}

}  // namespace simulation
