#include "api/cli/store/print.h"

#include <algorithm>

#include "engine/base/check.h"

namespace api::cli {

const std::string& NameOf(const engine::Catalogue& catalogue, engine::StreamId stream) {
  const auto spec = std::ranges::find(catalogue, stream, &engine::StreamSpec::id);
  ENGINE_CHECK(spec != catalogue.end());
  return spec->name;
}

absl::StatusOr<engine::StreamSpec> FindStream(const engine::Catalogue& catalogue,
                                              const std::string& name) {
  const auto spec = std::ranges::find(catalogue, name, &engine::StreamSpec::name);
  if (spec == catalogue.end()) {
    return absl::NotFoundError("there is no stream " + name);
  }
  return *spec;
}

engine::Cursors FromTheStart(const engine::Catalogue& catalogue) {
  engine::Cursors cursors;
  for (const engine::StreamSpec& spec : catalogue) {
    cursors.push_back({spec.id, {}, {}});
  }
  return cursors;
}

}  // namespace api::cli
