// Matches a request's target with the pattern of a route (engine/json_api.h).

#include <algorithm>
#include <set>
#include <vector>

#include "engine/base/bytes.h"
#include "engine/base/percent.h"
#include "engine/base/status_macros.h"
#include "engine/http_status.h"

namespace engine::inline libhalo {
namespace {

using NamedTexts = std::vector<std::pair<std::string_view, std::string_view>>;

// Removes the text up to the first separator from `text`, with the separator, and returns it.
std::string_view CutAt(char separator, std::string_view& text) {
  const std::string_view first = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(first.size() + 1, text.size()));
  return first;
}

std::optional<NamedTexts> MatchPath(std::string_view pattern, std::string_view path) {
  if (std::ranges::count(pattern, '/') != std::ranges::count(path, '/')) {
    return std::nullopt;
  }
  NamedTexts found;
  while (!pattern.empty() || !path.empty()) {
    const std::string_view wanted = CutAt('/', pattern);
    const std::string_view given = CutAt('/', path);
    if (wanted.starts_with('{') && wanted.ends_with('}') && !given.empty()) {
      found.emplace_back(wanted.substr(1, wanted.size() - 2), given);
    } else if (wanted != given) {
      return std::nullopt;
    }
  }
  return found;
}

absl::StatusOr<std::string> DecodeArgument(std::string_view name, std::string_view text,
                                           char plus) {
  PercentDecoded decoded = DecodePercents(text, plus);
  if (!decoded.is_valid || !IsLineOfText(decoded.bytes)) {
    return absl::InvalidArgumentError(std::string(name) +
                                      " must be one line of UTF-8, with valid escapes");
  }
  return std::move(decoded.bytes);
}

absl::StatusOr<RouteArguments> ReadArguments(const NamedTexts& of_path, std::string_view names,
                                             std::string_view query) {
  RouteArguments arguments;
  for (const auto& [name, text] : of_path) {
    ASSIGN_OR_RETURN(arguments[std::string(name)], DecodeArgument(name, text, '+'));
  }
  std::set<std::string_view> unused;
  for (std::string_view rest = names; !rest.empty();) {
    arguments.try_emplace(std::string(*unused.insert(CutAt('&', rest)).first));
  }
  while (!query.empty()) {
    std::string_view value = CutAt('&', query);
    const std::string_view name = CutAt('=', value);
    if (unused.erase(name) == 0) {
      return absl::InvalidArgumentError(
          names.empty() ? "this route takes no query"
                        : "the query may have only these, and each once: " + std::string(names));
    }
    ASSIGN_OR_RETURN(arguments[std::string(name)], DecodeArgument(name, value, ' '));
  }
  return arguments;
}

}  // namespace

bool IsLineOfText(std::string_view text) {
  return IsUtf8(text) &&
         std::ranges::none_of(text, [](unsigned char c) { return c < ' ' || c == 0x7F; });
}

std::optional<absl::StatusOr<RouteArguments>> MatchRoute(std::string_view pattern,
                                                         std::string_view method,
                                                         std::string_view target) {
  if (CutAt(' ', pattern) != method) {
    return std::nullopt;
  }
  // Both have only their queries left then.
  const std::optional<NamedTexts> of_path = MatchPath(CutAt('?', pattern), CutAt('?', target));
  return of_path ? std::optional(ReadArguments(*of_path, pattern, target)) : std::nullopt;
}

}  // namespace engine::inline libhalo
