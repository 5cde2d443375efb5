#include "api/control/audit_words.h"

#include <string_view>
#include <utility>

#include "engine/base/checksum.h"

namespace api {
namespace {

std::string_view AfterLastMark(std::string_view text, char mark) {
  return text.substr(text.rfind(mark) + 1);  // npos + 1 is 0.
}

std::string_view AuditedName(const engine::AuditDraft& entry) {
  const auto found = entry.details.find("name");
  return found == entry.details.end() ? std::string_view() : found->second;
}

std::uint32_t AuditWordHash(std::string_view word) {
  return static_cast<std::uint32_t>(engine::Checksum64(word));
}

}  // namespace

bool AuditWords::Matches(const engine::AuditDraft& entry) const {
  return (!verb || entry.action == *verb || AfterLastMark(entry.action, '.') == *verb) &&
         (!about || entry.target == *about || AfterLastMark(entry.target, '/') == *about ||
          AuditedName(entry) == *about);
}

AuditWordIndex::Hashes::Hashes(const engine::AuditDraft& entry)
    : verb(AuditWordHash(AfterLastMark(entry.action, '.'))),
      id(AuditWordHash(AfterLastMark(entry.target, '/'))),
      name(AuditWordHash(AuditedName(entry))) {}

bool AuditWordIndex::Has(std::uint64_t last, const projections::AuditIndex& chain) const {
  engine::MutexLock lock(mutex_);
  const auto block = blocks_.find(projections::AuditIndex::BlockStart(last));
  if (block == blocks_.end()) {
    return false;
  }
  const std::uint64_t end = block->first + block->second.entries.size() - 1;
  return end >= last && chain.HasHash(end, block->second.head);
}

void AuditWordIndex::Put(std::uint64_t first, std::vector<Hashes> entries, std::string head) {
  engine::MutexLock lock(mutex_);
  blocks_[first] = {std::move(entries), std::move(head)};
}

void AuditWordIndex::ForgetBefore(std::uint64_t first) {
  engine::MutexLock lock(mutex_);
  blocks_.erase(blocks_.begin(), blocks_.lower_bound(projections::AuditIndex::BlockStart(first)));
}

void AuditWordIndex::Narrow(const AuditWords& words, std::vector<std::uint64_t>& seqs) const {
  if (seqs.empty()) {
    return;
  }
  const std::string whole_verb = words.verb.value_or("");
  const std::string about = words.about.value_or("");
  const std::uint32_t verb = AuditWordHash(AfterLastMark(whole_verb, '.'));
  const std::uint32_t id = AuditWordHash(AfterLastMark(about, '/'));
  const std::uint32_t name = AuditWordHash(about);
  const std::uint64_t first = projections::AuditIndex::BlockStart(seqs.front());
  engine::MutexLock lock(mutex_);
  if (!blocks_.contains(first)) {
    return;  // A search after a cut has dropped the block meanwhile.
  }
  const std::vector<Hashes>& entries = blocks_.at(first).entries;
  std::erase_if(seqs, [&](std::uint64_t seq) {
    if (seq - first >= entries.size()) {
      return false;  // A search on an older view has replaced the block meanwhile.
    }
    const Hashes& entry = entries[seq - first];
    return (words.verb && entry.verb != verb) ||
           (words.about && entry.id != id && entry.name != name);
  });
}

}  // namespace api
