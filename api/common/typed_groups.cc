#include "api/common/typed_groups.h"

#include <re2/re2.h>

#include "engine/base/guard.h"
#include "engine/base/text.h"

namespace api {
namespace {

std::string DistinguishedNamePattern() {
  const std::string type = R"((?:[a-z][a-z0-9-]*|\d+(?:\.\d+)+))";
  const std::string escape = R"(\\(?:[ "#+,;<=>\\]|[0-9a-f]{2}))";
  const auto any_but = [&escape](const std::string& more) {
    return R"((?:[^\x00"+,;<>\\)" + more + "]|" + escape + ")";
  };
  const std::string text = any_but(" #") + "(?:" + any_but("") + "*" + any_but(" ") + ")?";
  const std::string strict = type + "=(?:#(?:[0-9a-f]{2})+|" + text + ")?";
  // If these were split, all groups of a company would share a piece such as `DC=com`.
  const std::string older =
      R"( *(?:cn|l|s|st|o|ou|c|street|dc|uid|e) *=(?: *"[^"]*" *|(?:[^,\\]|\\.)*))";
  return "(?i)" + strict + "(?:[,+]" + strict + ")*|" + older + "(?:," + older + ")*";
}

// Whether the text is an LDAP name by RFC 4514. If all its attributes are the standard ones, such
// as CN and DC, it may also have the spaces, quotes and unescaped signs of older notations.
bool IsDistinguishedName(std::string_view text) {
  if (text.find('=') == std::string_view::npos) {
    return false;
  }
  static const RE2 name(DistinguishedNamePattern(), RE2::Latin1);
  // Trimming would take an escaped space from the end, so the text is tried as it is too.
  return GUARD("groups.ldap-name", RE2::FullMatch(std::string(text), name) ||
                                       RE2::FullMatch(std::string(engine::Trim(text)), name));
}

}  // namespace

std::vector<std::string> TypedGroups(const std::vector<std::string>& values) {
  std::vector<std::string> groups;
  for (const std::string& value : values) {
    const bool is_list = !IsDistinguishedName(value);
    groups.emplace_back();
    std::size_t quoted_until = 0;
    for (std::size_t at = 0; at < value.size(); ++at) {
      const char c = value[at];
      // A piece of a quoted value, as in `CN="x,admins"`, must not become a group.
      if (c == '"' && at >= quoted_until && groups.back().ends_with('=')) {
        quoted_until = value.find('"', at + 1) + 1;  // npos + 1 is 0.
      }
      if (c != ',' || !is_list || at < quoted_until) {
        groups.back() += c;
      } else if (groups.back().ends_with('\\')) {
        groups.back().back() = ',';
      } else {
        groups.emplace_back();
      }
    }
  }
  for (std::string& group : groups) {
    group = std::string(engine::Trim(group));
  }
  std::erase(groups, "");
  return groups;
}

}  // namespace api
