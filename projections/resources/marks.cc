#include "projections/resources/marks.h"

#include <algorithm>

#include "engine/base/check.h"
#include "projections/field_hash.h"

namespace projections {
namespace {

enum class MarkOf : std::uint8_t { kLabel = 1, kName = 2, kTenancy = 3 };

FieldHash Hash(MarkOf what, std::string_view kind) {
  FieldHash hash;
  hash.Number(static_cast<std::uint8_t>(what)).Text(kind);
  return hash;
}

std::uint64_t MarkOfPairs(MarkOf what, std::string_view kind, const auto&... pairs) {
  FieldHash hash = Hash(what, kind);
  (hash.Text(schemas::Text(pairs.key())).Text(schemas::Text(pairs.value())), ...);
  return hash.Result();
}

}  // namespace

std::uint64_t LabelMark(std::string_view kind, std::string_view key, std::string_view value) {
  return Hash(MarkOf::kLabel, kind).Text(key).Text(value).Result();
}

std::uint64_t NameMark(std::string_view kind, std::string_view name) {
  return Hash(MarkOf::kName, kind).Text(name).Result();
}

std::uint64_t TenancyMark(std::string_view kind, const Tenancy& dims) {
  ENGINE_CHECK(dims.size() == 1 || dims.size() == 2);
  FieldHash hash = Hash(MarkOf::kTenancy, kind);
  for (const auto& [key, value] : dims) {
    hash.Text(key).Text(value);
  }
  return hash.Result();
}

IndexKeys<std::uint64_t> MarksOf(const ResourceEntry& entry) {
  const std::string_view kind = entry.kind();
  IndexKeys<std::uint64_t> marks = {NameMark(kind, entry.name())};
  if (const auto* labels = entry.table().labels(); labels != nullptr) {
    for (const schemas::KeyValue* label : *labels) {
      marks.push_back(MarkOfPairs(MarkOf::kLabel, kind, *label));
    }
  }
  if (const auto* tenancy = entry.table().tenancy(); tenancy != nullptr) {
    for (flatbuffers::uoffset_t first = 0; first < tenancy->size(); ++first) {
      const schemas::KeyValue& one = *tenancy->Get(first);
      marks.push_back(MarkOfPairs(MarkOf::kTenancy, kind, one));
      for (flatbuffers::uoffset_t second = first + 1; second < tenancy->size(); ++second) {
        marks.push_back(MarkOfPairs(MarkOf::kTenancy, kind, one, *tenancy->Get(second)));
      }
    }
  }
  std::ranges::sort(marks);
  return marks;
}

bool ByMark::HaveSameKeys(const ResourceEntry& a, const ResourceEntry& b) {
  return a.created_micros() == b.created_micros() && a.kind() == b.kind() && a.name() == b.name() &&
         AreSamePairs(a.table().labels(), b.table().labels()) &&
         AreSamePairs(a.table().tenancy(), b.table().tenancy());
}

}  // namespace projections
