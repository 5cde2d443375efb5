#include "projections/audit_index.h"

#include <algorithm>
#include <charconv>
#include <span>

#include "engine/base/bytes.h"
#include "engine/base/checksum.h"
#include "engine/base/guard.h"

namespace projections {
namespace {

// docs/reference/formats/snapshot.md has the layout.
constexpr std::size_t kIndexHeadBytes = 16;
constexpr std::uint64_t kBlockMark = UINT64_MAX - 1;
constexpr std::size_t kIndexEntryBytes = 40;
constexpr std::uint64_t kWordlessBlockMark = 0;
constexpr std::size_t kWordlessEntryBytes = 28;

std::uint32_t AuditValueHash(std::string_view value) {
  return static_cast<std::uint32_t>(engine::Checksum64(value));
}

std::uint32_t AuditWordHash(std::string_view word) {
  return AuditValueHash(word) | 1U;
}

std::string_view AfterLastMark(std::string_view text, char mark) {
  return text.substr(text.rfind(mark) + 1);  // npos + 1 is 0.
}

bool IsWordOfAction(const std::string& word, const std::string& action) {
  return word.find('.') == std::string::npos &&
         ('.' + action + '.').find('.' + word + '.') != std::string::npos;
}

std::string_view AuditedName(const engine::AuditDraft& entry) {
  const auto found = entry.details.find("name");
  return found == entry.details.end() ? std::string_view() : found->second;
}

std::array<std::uint32_t, 3> ReadThreeHashes(std::string_view bytes) {
  return {engine::ReadU32(bytes), engine::ReadU32(bytes.substr(4)),
          engine::ReadU32(bytes.substr(8))};
}

std::uint64_t AuditHashPrefix(std::string_view hash) {
  const std::string_view digits = hash.substr(0, 16);
  std::uint64_t prefix = 0;
  std::from_chars(digits.data(), digits.data() + digits.size(), prefix, 16);
  return prefix;
}

}  // namespace

bool AuditFilter::Matches(const engine::AuditDraft& entry,
                          std::span<const std::string> names) const {
  return (!actor || entry.actor == *actor ||
          std::ranges::find_first_of(names, actor_names) != names.end()) &&
         (!action || entry.action == *action) && (!target || entry.target == *target) &&
         (!verb || entry.action == *verb || IsWordOfAction(*verb, entry.action)) &&
         (!about || entry.target == *about || AfterLastMark(entry.target, '/') == *about ||
          AuditedName(entry) == *about || std::ranges::count(about_targets, entry.target) > 0);
}

void AuditIndex::Add(const engine::AuditEntry& entry, std::string_view hash) {
  const Keys keys{.time = entry.time,
                  .hash = AuditHashPrefix(hash),
                  .values = {AuditValueHash(entry.what.actor), AuditValueHash(entry.what.action),
                             AuditValueHash(entry.what.target)},
                  .words = {AuditWordHash(AfterLastMark(entry.what.action, '.')),
                            AuditWordHash(AfterLastMark(entry.what.target, '/')),
                            AuditWordHash(AuditedName(entry.what))}};
  const std::uint64_t seq = engine::Raw(entry.seq);
  engine::MutexLock lock(mutex_);
  if (seq < first_) {
    return;
  }
  if (const Keys* known = Find(seq);
      known != nullptr && GUARD("audit.index-words", known->hash == keys.hash)) {
    blocks_.at(BlockStart(seq)).entries[seq - BlockStart(seq)].words = keys.words;
    return;
  }
  // A block has no gaps, so blanks stand for the entries that were cut.
  for (std::uint64_t blank = BlockStart(seq); seq == first_ && blank < seq; ++blank) {
    Append(blank, {.time = entry.time});
  }
  Append(seq, keys);
}

void AuditIndex::NameActor(std::string_view actor, std::span<const std::string> names) {
  const std::uint32_t hash = AuditValueHash(actor);
  const engine::MutexLock lock(mutex_);
  named_actors_.insert(hash);
  for (const std::string& name : names) {
    actors_by_name_[AuditValueHash(name)].insert(hash);
  }
}

void AuditIndex::StartAt(std::uint64_t first) {
  engine::MutexLock lock(mutex_);
  first_ = first;
  blocks_.erase(blocks_.begin(), blocks_.lower_bound(BlockStart(first)));
}

std::uint64_t AuditIndex::first() const {
  engine::MutexLock lock(mutex_);
  return first_;
}

bool AuditIndex::HasLaterThan(engine::Timestamp time, std::uint64_t last) const {
  engine::MutexLock lock(mutex_);
  for (const auto& [start, block] : blocks_) {
    const std::uint64_t end = std::min<std::uint64_t>(start + block.entries.size(), last + 1);
    const bool has_later = block.entries[block.latest].time > time;
    for (std::uint64_t seq = std::max(start, first_); has_later && seq < end; ++seq) {
      if (block.entries[seq - start].time > time) {
        return true;
      }
    }
  }
  return false;
}

void AuditIndex::Append(std::uint64_t seq, const Keys& keys) {
  const std::uint64_t first = BlockStart(seq);
  const auto found = seq == first ? blocks_.insert({first, Block()}).first : blocks_.find(first);
  if (found == blocks_.end() || first + found->second.entries.size() != seq) {
    return;
  }
  Block& block = found->second;
  block.entries.reserve(kBlockEntries);
  block.entries.push_back(keys);
  block.earliest = seq == first ? keys.time : std::min(block.earliest, keys.time);
  if (keys.time >= block.entries[block.latest].time) {
    block.latest = seq - first;
  }
  for (const std::uint32_t value : keys.values) {
    block.values.set(value % block.values.size()).set((value >> 16) % block.values.size());
  }
}

const AuditIndex::Keys* AuditIndex::Find(std::uint64_t seq) const {
  const auto found = blocks_.find(BlockStart(seq));
  if (seq < first_ || found == blocks_.end() ||
      seq - found->first >= found->second.entries.size()) {
    return nullptr;
  }
  return &found->second.entries[seq - found->first];
}

bool AuditIndex::Has(std::uint64_t seq) const {
  engine::MutexLock lock(mutex_);
  return Find(seq) != nullptr;
}

bool AuditIndex::HasWords(std::uint64_t seq) const {
  const std::uint64_t start = BlockStart(seq);
  const engine::MutexLock lock(mutex_);
  if (Find(seq) == nullptr) {
    return false;
  }
  const std::span<const Keys> entries = blocks_.at(start).entries;
  return std::ranges::none_of(
      entries.first(seq - start + 1).subspan(std::max(start, first_) - start),
      [](const Keys& keys) { return keys.words[0] == 0; });
}

bool AuditIndex::HasHash(std::uint64_t seq, std::string_view hash) const {
  engine::MutexLock lock(mutex_);
  const Keys* keys = Find(seq);
  return keys != nullptr && keys->hash == AuditHashPrefix(hash);
}

std::vector<std::uint32_t> AuditIndex::ActorsOf(const AuditFilter& filter) const {
  std::vector<std::uint32_t> actors = {AuditValueHash(filter.actor.value_or(""))};
  for (const std::string& name : filter.actor_names) {
    if (const auto found = actors_by_name_.find(AuditValueHash(name));
        found != actors_by_name_.end()) {
      actors.insert(actors.end(), found->second.begin(), found->second.end());
    }
  }
  return actors;
}

bool AuditIndex::HasUnnamedActors(const Block& block) const {
  while (block.named < block.entries.size() &&
         named_actors_.contains(block.entries[block.named].values[0])) {
    ++block.named;
  }
  return block.named < block.entries.size();
}

std::vector<std::uint64_t> AuditIndex::Candidates(const AuditFilter& filter, std::uint64_t first,
                                                  std::uint64_t last) const {
  const std::uint32_t action = AuditValueHash(filter.action.value_or(""));
  const std::uint32_t target = AuditValueHash(filter.target.value_or(""));
  const std::uint32_t verb = AuditWordHash(AfterLastMark(filter.verb.value_or(""), '.'));
  // The index has only an action's last word, and a single word may be any of them.
  const bool is_whole_action = filter.verb && filter.verb->find('.') != std::string::npos;
  const std::uint32_t id = AuditWordHash(AfterLastMark(filter.about.value_or(""), '/'));
  const std::uint32_t name = AuditWordHash(filter.about.value_or(""));
  std::set<std::uint32_t> about_targets;
  for (const std::string& one : filter.about_targets) {
    about_targets.insert(AuditValueHash(one));
  }
  const auto may_have_words = [&](const Keys& keys) {
    return keys.words[0] == 0 || ((!is_whole_action || keys.words[0] == verb) &&
                                  (!filter.about || keys.words[1] == id || keys.words[2] == name ||
                                   about_targets.contains(keys.values[2])));
  };
  const std::uint64_t start = BlockStart(first);
  engine::MutexLock lock(mutex_);
  if (Find(last) == nullptr) {
    return {};  // It was cut meanwhile.
  }
  const Block& block = blocks_.at(start);
  const auto may_be_in_block = [&bits = block.values](std::uint32_t value) {
    return bits[value % bits.size()] && bits[(value >> 16) % bits.size()];
  };
  const std::vector<std::uint32_t> actors = ActorsOf(filter);
  const bool takes_unnamed = !filter.actor_names.empty() && HasUnnamedActors(block);
  if ((filter.actor && !takes_unnamed && std::ranges::none_of(actors, may_be_in_block)) ||
      (filter.action && !may_be_in_block(action)) || (filter.target && !may_be_in_block(target))) {
    return {};
  }
  std::vector<std::uint64_t> found;
  for (std::uint64_t seq = first; seq <= last; ++seq) {
    const Keys& keys = block.entries[seq - start];
    const std::uint32_t actor = keys.values[0];
    if (may_have_words(keys) && (!filter.action || keys.values[1] == action) &&
        (!filter.target || keys.values[2] == target) &&
        (!filter.actor || std::ranges::count(actors, actor) > 0 ||
         (takes_unnamed && !named_actors_.contains(actor)))) {
      found.push_back(seq);
    }
  }
  return found;
}

std::uint64_t AuditIndex::SeqAt(engine::Timestamp time) const {
  engine::MutexLock lock(mutex_);
  std::uint64_t seq = 0;
  engine::Timestamp closest;
  for (const auto& [first, block] : blocks_) {
    if (block.earliest > time) {
      continue;
    }
    const bool is_all_earlier = block.entries[block.latest].time <= time;
    for (std::size_t i = is_all_earlier ? block.latest : 0; i < block.entries.size(); ++i) {
      if (const engine::Timestamp at = block.entries[i].time;
          at <= time && (seq == 0 || at >= closest)) {
        seq = first + i;
        closest = at;
      }
    }
  }
  seq = std::max(seq, first_ - 1);
  for (const Keys* next = Find(seq + 1); next != nullptr && next->time <= time;
       next = Find(seq + 1)) {
    ++seq;
  }
  return seq < first_ ? 0 : seq;
}

std::vector<std::uint64_t> AuditIndex::BlockStarts() const {
  engine::MutexLock lock(mutex_);
  std::vector<std::uint64_t> starts;
  starts.reserve(blocks_.size());
  for (const auto& [first, block] : blocks_) {
    starts.push_back(first);
  }
  return starts;
}

std::string AuditIndex::SaveBlock(std::uint64_t first, std::uint64_t total) const {
  std::vector<Keys> entries;
  {
    engine::MutexLock lock(mutex_);
    if (const auto found = blocks_.find(first); found != blocks_.end()) {
      entries = found->second.entries;
    }
  }
  std::string part;
  engine::AppendU64(kBlockMark, part);
  engine::AppendU64(first, part);
  for (std::size_t i = 0; i < entries.size() && first + i <= total; ++i) {
    engine::AppendU64(static_cast<std::uint64_t>(entries[i].time.micros), part);
    engine::AppendU64(entries[i].hash, part);
    for (const auto& hashes : {entries[i].values, entries[i].words}) {
      for (const std::uint32_t hash : hashes) {
        engine::AppendU32(hash, part);
      }
    }
  }
  return part;
}

bool AuditIndex::IsBlock(std::string_view part) {
  return engine::ReadU64(part) == kBlockMark || engine::ReadU64(part) == kWordlessBlockMark;
}

absl::Status AuditIndex::LoadBlock(std::string_view part, std::uint64_t total) {
  const bool has_words = part.size() >= kIndexHeadBytes && engine::ReadU64(part) == kBlockMark;
  const std::size_t entry_bytes = has_words ? kIndexEntryBytes : kWordlessEntryBytes;
  if (part.size() % entry_bytes != kIndexHeadBytes) {
    return absl::DataLossError("a saved block of the audit index is cut off");
  }
  std::uint64_t seq = engine::ReadU64(part.substr(8));
  if (seq % kBlockEntries != 1 || seq > total ||
      part.size() / entry_bytes > std::min(kBlockEntries, total - seq + 1)) {
    return absl::DataLossError("a saved block of the audit index does not fit the chain");
  }
  engine::MutexLock lock(mutex_);
  for (part.remove_prefix(kIndexHeadBytes); !part.empty(); part.remove_prefix(entry_bytes)) {
    Append(seq++, {.time = {static_cast<std::int64_t>(engine::ReadU64(part))},
                   .hash = engine::ReadU64(part.substr(8)),
                   .values = ReadThreeHashes(part.substr(16)),
                   .words = has_words ? ReadThreeHashes(part.substr(kWordlessEntryBytes))
                                      : std::array<std::uint32_t, 3>()});
  }
  return absl::OkStatus();
}

}  // namespace projections
