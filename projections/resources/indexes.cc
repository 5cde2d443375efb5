#include "projections/resources/indexes.h"

#include <algorithm>
#include <array>
#include <cstddef>

#include "engine/base/checksum.h"
#include "projections/field_hash.h"

namespace projections {
namespace {

constexpr std::size_t kUuidLength = 36;

// Of each byte: the digit, or kNoDigit.
constexpr unsigned kNoDigit = 16;
constexpr std::array<std::uint8_t, 256> kDigits = [] {
  std::array<std::uint8_t, 256> digits{};
  digits.fill(kNoDigit);
  for (unsigned i = 0; i < 16; ++i) {
    digits[static_cast<unsigned char>("0123456789abcdef"[i])] = static_cast<std::uint8_t>(i);
  }
  return digits;
}();

bool HasTenancy(const KeyValues* pairs, const Tenancy& tenancy) {
  const std::size_t size = pairs == nullptr ? 0 : pairs->size();
  if (size != tenancy.size()) {
    return false;
  }
  auto expected = tenancy.begin();
  for (flatbuffers::uoffset_t i = 0; i < size; ++i, ++expected) {
    const schemas::KeyValue* pair = pairs->Get(i);
    if (schemas::Text(pair->key()) != expected->first ||
        schemas::Text(pair->value()) != expected->second) {
      return false;
    }
  }
  return true;
}

}  // namespace

std::uint64_t IdProbe::HintOf(std::string_view text) {
  if (text.size() != kUuidLength) {
    return engine::Checksum64(text);
  }
  std::uint64_t hint = 0;
  unsigned all = 0;
  const auto add = [&](std::size_t first, std::size_t last) {
    for (std::size_t i = first; i < last; ++i) {
      const unsigned digit = kDigits[static_cast<unsigned char>(text[i])];
      all |= digit;
      hint = hint << 4 | digit;
    }
  };
  add(0, 8);
  add(9, 13);
  add(14, 18);
  return text[8] == '-' && text[13] == '-' && (all & kNoDigit) == 0 ? hint
                                                                    : engine::Checksum64(text);
}

bool HasName(const ResourceEntry& entry, const NameProbe& name) {
  return entry.kind() == name.kind && entry.owner_id() == name.owner_id &&
         entry.name() == name.name &&
         (!entry.is_root() || HasTenancy(entry.table().tenancy(), name.tenancy));
}

bool AreSamePairs(const KeyValues* a, const KeyValues* b) {
  if (a == nullptr || b == nullptr) {
    return a == b;
  }
  return std::equal(a->begin(), a->end(), b->begin(), b->end(), [](const auto* x, const auto* y) {
    return schemas::Text(x->key()) == schemas::Text(y->key()) &&
           schemas::Text(x->value()) == schemas::Text(y->value());
  });
}

NameKey::NameKey(EntryPtr e) : slot(e->slot()) {
  FieldHash fields;
  fields.Text(e->kind()).Text(e->owner_id()).Text(e->name());
  if (const KeyValues* tenancy = e->table().tenancy(); tenancy != nullptr && e->is_root()) {
    for (const schemas::KeyValue* pair : *tenancy) {
      fields.Text(schemas::Text(pair->key())).Text(schemas::Text(pair->value()));
    }
  }
  hash = fields.Result();
}

HashedName::HashedName(const NameProbe& n) : hash(0), name(n) {
  FieldHash fields;
  fields.Text(n.kind).Text(n.owner_id).Text(n.name);
  if (n.owner_id.empty()) {
    for (const auto& [key, value] : n.tenancy) {
      fields.Text(key).Text(value);
    }
  }
  hash = fields.Result();
}

bool ByName::HaveSameKeys(const ResourceEntry& a, const ResourceEntry& b) {
  return a.is_deleting() == b.is_deleting() && a.kind() == b.kind() &&
         a.owner_id() == b.owner_id() && a.name() == b.name() &&
         AreSamePairs(a.table().tenancy(), b.table().tenancy());
}

bool ByName::operator()(const NameKey& a, const NameKey& b) const {
  return a.hash != b.hash ? a.hash < b.hash : a.slot < b.slot;
}
bool ByName::operator()(const NameKey& a, const HashedName& b) const {
  return a.hash < b.hash;
}
bool ByName::operator()(const HashedName& a, const NameKey& b) const {
  return a.hash < b.hash;
}

}  // namespace projections
