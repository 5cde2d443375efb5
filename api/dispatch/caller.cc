#include "api/dispatch/caller.h"

#include <algorithm>

#include <absl/status/status.h>
#include <absl/strings/str_format.h>

#include "api/common/quoting.h"
#include "api/common/typed_token.h"
#include "api/dispatch/authorization.h"
#include "api/identity/bearer.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/sha256.h"
#include "engine/base/status_macros.h"
#include "engine/base/text.h"

namespace api {
namespace {

constexpr std::size_t kMaxNameBytes = 255;
// A valid token passes from a blocked address, so only its length protects it.
constexpr std::size_t kShortestSafeToken = 16;

// Returns the name and the token of a line without quotes. `rest` is what follows the colon.
std::pair<std::string_view, std::string_view> NameAndTokenIn(std::string_view name,
                                                             std::string_view rest) {
  rest = engine::Trim(WithoutComment(rest));
  // `echo "name:token"` leaves its quotes in the file on Windows.
  for (const char quote : {'"', '\''}) {
    if (name.starts_with(quote) && !name.ends_with(quote) && rest.ends_with(quote)) {
      name.remove_prefix(1);
      rest.remove_suffix(1);
    }
  }
  return {WithoutQuotes(name), BareToken(rest)};
}

// Looks at every byte, whatever differs first.
bool EqualInConstantTime(std::string_view a, std::string_view b) {
  if (a.size() != b.size()) {
    return false;
  }
  unsigned difference = 0;
  for (std::size_t i = 0; i < a.size(); ++i) {
    difference |= static_cast<unsigned char>(a[i]) ^ static_cast<unsigned char>(b[i]);
  }
  return difference == 0;
}

absl::Status CheckLine(std::string_view name, std::string_view token, int line) {
  const auto refuse = [line](std::string_view why) {
    return absl::InvalidArgumentError(absl::StrFormat("line %d: %s", line, why));
  };
  if (name.empty() || token.empty()) {
    return refuse("expected name:token");
  }
  if (name.size() > kMaxNameBytes) {
    return refuse("the name is over 255 bytes");
  }
  if (HasControl(name) || HasControl(token)) {
    return refuse("a control character");
  }
  return absl::OkStatus();
}

// Scheme, user information, port and path taken off: what an Origin or a Host names, with port.
std::string_view HostOfOrigin(std::string_view origin) {
  const std::size_t scheme = origin.find("://");
  return scheme == std::string_view::npos ? std::string_view() : origin.substr(scheme + 3);
}

}  // namespace

bool Caller::May(Access access) const {
  return is_admin || access == Access::kSelf || std::ranges::count(permissions, access) > 0 ||
         std::ranges::any_of(grants, [access](const Grant& one) { return Allows(one, access); });
}

absl::StatusOr<AdminTokens> AdminTokens::Parse(std::string_view text) {
  AdminTokens tokens;
  int number = 0;
  while (!text.empty()) {
    const std::string_view line = TakeTypedLine(text);
    ++number;
    if (line.empty() || line.front() == '#') {
      continue;
    }
    const std::size_t colon = line.find(':');
    const std::string_view rest =
        colon == std::string_view::npos ? std::string_view() : engine::Trim(line.substr(colon + 1));
    const auto [name, token] = NameAndTokenIn(engine::Trim(line.substr(0, colon)), rest);
    RETURN_IF_ERROR(CheckLine(name, token, number));
    const bool is_short = token.size() < kShortestSafeToken;
    // An admin may delete a token and leave its comment. But a generated token may begin with `#`.
    if (rest.starts_with('#') && (is_short || rest.find_first_of(" \t") != rest.npos)) {
      engine::Log(engine::Severity::kWarning, "an operator has a comment in place of a token",
                  {{"line", number}});
      continue;
    }
    // The `#` may be a part of a long token, whose short beginning must not become valid.
    if (GUARD_AGAINST("admin.cut-token", is_short && WithoutComment(rest) != rest)) {
      return absl::InvalidArgumentError(absl::StrFormat(
          "line %d: a token before a comment needs at least 16 characters", number));
    }
    if (is_short) {
      engine::Log(engine::Severity::kWarning,
                  "an operator's token is short enough to be guessed; use `openssl rand -hex 32`",
                  {{"line", number}});
    }
    if (token.find_first_of(" \t") != std::string_view::npos) {
      engine::Log(engine::Severity::kWarning,
                  "an operator's token has a blank in it; a comment must begin with #",
                  {{"line", number}});
    }
    // Quotes and `#` can also be parts of a token, so the text as it is written counts too.
    for (const std::string_view form : {token, rest}) {
      const auto [place, inserted] =
          tokens.names_.emplace(engine::Sha256Of(form), std::string(name));
      if (!inserted && place->second != name) {
        return absl::InvalidArgumentError(
            absl::StrFormat("line %d: the token belongs to another name too", number));
      }
    }
  }
  return tokens;
}

std::optional<std::string> AdminTokens::NameOf(const Request& request) const {
  return NameOfToken(BearerToken(request.Header("Authorization").value_or("")));
}

std::optional<std::string> AdminTokens::NameOfToken(std::string_view token) const {
  if (token.empty()) {
    return std::nullopt;
  }
  const std::string hash = engine::Sha256Of(token);
  std::optional<std::string> found;
  for (const auto& [known, name] : names_) {
    if (GUARD("admin.token", EqualInConstantTime(known, hash))) {
      found = name;
    }
  }
  return found;
}

bool IsCrossOrigin(const Request& request) {
  const std::optional<std::string_view> site = request.Header("Sec-Fetch-Site");
  if (site && *site != "none") {
    return *site != "same-origin";
  }
  const std::optional<std::string_view> origin = request.Header("Origin");
  if (!origin) {
    return false;
  }
  const std::optional<std::string_view> host = request.Header("Host");
  return !host || !EqualsIgnoreCase(HostOfOrigin(*origin), *host);
}

}  // namespace api
