#include "api/access/caller.h"

#include <algorithm>

#include <absl/status/status.h>
#include <absl/strings/str_format.h>

#include "api/access/authorization.h"
#include "api/common/quoting.h"
#include "api/common/typed_token.h"
#include "api/identity/bearer.h"
#include "api/identity/secrets.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/sha256.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/base/text.h"

namespace api {
namespace {

constexpr std::size_t kMaxNameBytes = 255;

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

// Adds the token of a line to `names`. A token that two names share stays there with no name.
absl::Status AddTokenLine(std::string_view line, int number, bool (*is_weak)(std::string_view),
                          std::map<std::string, std::string>& names) {
  const auto refuse = [number](std::string_view why) {
    return absl::InvalidArgumentError(absl::StrFormat("line %d: %s", number, why));
  };
  const std::size_t colon = line.find(':');
  const std::string_view rest =
      colon == std::string_view::npos ? std::string_view() : engine::Trim(line.substr(colon + 1));
  const auto [name, token] = NameAndTokenIn(engine::Trim(line.substr(0, colon)), rest);
  if (name.empty() || token.empty()) {
    return refuse("expected name:token");
  }
  if (name.size() > kMaxNameBytes) {
    return refuse("the name is over 255 bytes");
  }
  if (HasControl(name) || HasControl(token)) {
    return refuse("a control character");
  }
  // An admin may delete a token and leave its comment. But a generated token may begin with `#`.
  if (rest.starts_with('#') &&
      (token.size() < kShortestSafeToken || rest.find_first_of(" \t") != rest.npos)) {
    engine::Log(engine::Severity::kWarning, "an operator has a comment in place of a token",
                {{"line", number}});
    return absl::OkStatus();
  }
  if (is_weak != nullptr && is_weak(token)) {
    return refuse(
        "the token can be guessed, because it is short, repeats itself or counts; replace it "
        "with the output of `openssl rand -hex 32`");
  }
  if (token.find_first_of(" \t") != std::string_view::npos) {
    engine::Log(engine::Severity::kWarning,
                "an operator's token has a blank in it; a comment must begin with #",
                {{"line", number}});
  }
  // Quotes and `#` can also be parts of a token, so the text as it is written counts too.
  for (const std::string_view form : {token, rest}) {
    std::string& owner = names.try_emplace(engine::Sha256Of(form), name).first->second;
    if (owner != name) {
      owner.clear();
      return refuse("the token belongs to another name too");
    }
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

absl::StatusOr<AdminTokens> AdminTokens::Parse(std::string_view text,
                                               bool (*is_weak)(std::string_view),
                                               std::vector<std::string>* faults) {
  AdminTokens tokens;
  for (int number = 1; !text.empty(); ++number) {
    const std::string_view line = TakeTypedLine(text);
    if (line.empty() || line.front() == '#') {
      continue;
    }
    const absl::Status added = AddTokenLine(line, number, is_weak, tokens.names_);
    if (faults == nullptr) {
      RETURN_IF_ERROR(added);
    } else if (!added.ok()) {
      faults->push_back(engine::MessageOf(added));
    }
  }
  std::erase_if(tokens.names_, [](const auto& entry) { return entry.second.empty(); });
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
