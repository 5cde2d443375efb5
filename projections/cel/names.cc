#include "projections/cel/names.h"

#include <algorithm>
#include <array>
#include <map>

namespace projections::cel {

const std::vector<Overload>* FindFunction(std::string_view name) {
  static const auto* const functions = [] {
    auto* all = new std::map<std::string_view, std::vector<Overload>>();
    for (const Library& library :
         {CoreLibrary(), ConversionLibrary(), TimeLibrary(), StringLibrary(), FormatLibrary(),
          PatternLibrary(), ListLibrary(), UrlLibrary(), NetworkLibrary(), QuantityLibrary(),
          SemverLibrary(), NamedFormatLibrary()}) {
      for (const Overload& overload : library) {
        (*all)[overload.name].push_back(overload);
      }
    }
    return all;
  }();
  const auto found = functions->find(name);
  return found == functions->end() ? nullptr : &found->second;
}

const Macro* FindMacro(std::string_view name) {
  static constexpr auto kMacros = std::to_array<Macro>({
      {"all", Fold::kAll, 1, 2},
      {"exists", Fold::kExists, 1, 2},
      {"exists_one", Fold::kExistsOne, 1, 2},
      {"existsOne", Fold::kExistsOne, 1, 2},
      {"filter", Fold::kFilter, 1, 1},
      {"map", Fold::kMap, 1, 1},
      {"transformList", Fold::kMap, 2, 2},
      {"transformMap", Fold::kMapValues, 2, 2},
      {"transformMapEntry", Fold::kMapEntries, 2, 2},
      {"optMap", Fold::kOptMap, 1, 1},
      {"optFlatMap", Fold::kOptFlatMap, 1, 1},
  });
  const auto found = std::ranges::find(kMacros, name, &Macro::name);
  return found == kMacros.end() ? nullptr : &*found;
}

}  // namespace projections::cel
