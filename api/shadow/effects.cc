#include "api/shadow/effects.h"

#include <algorithm>

#include <re2/re2.h>

#include "api/common/quoting.h"
#include "api/policy/fields.h"
#include "api/policy/messages.h"
#include "api/shadow/raw_json.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/text.h"

namespace api::shadow {
namespace {

// Gemini takes `mcpServers` and `mcp_servers` alike, and proxies written in Go ignore case.
std::string FoldedMemberName(const RawObject::Member& member) {
  std::string name = engine::LowerCase(member.name);
  std::erase(name, '_');
  return name;
}

// Returns the items of all members of that folded name, since parsers differ on which one counts.
std::vector<std::string_view> ItemsNamed(const RawObject& object, std::string_view name) {
  std::vector<std::string_view> items;
  for (const RawObject::Member& member : object.members) {
    if (FoldedMemberName(member) == name) {
      const std::vector<std::string_view> more = RawElements(member.value);
      items.insert(items.end(), more.begin(), more.end());
    }
  }
  return items;
}

bool AllAreText(const std::vector<std::string_view>& items, std::string_view text) {
  return std::ranges::all_of(items, [&](std::string_view item) { return Unquote(item) == text; });
}

absl::Status NotReplayed(std::string_view kind, std::string_view name) {
  return absl::InvalidArgumentError("the request is not replayed, because " + std::string(kind) +
                                    " " + policy::Quoted(name) +
                                    " lets the provider run tools or change stored data");
}

bool IsWebSearchTool(std::string_view tool) {
  return RawObject(tool).Text("type").starts_with("web_search");
}

// Only known types pass, so that a provider's next tool is refused.
bool RunsOnTheClient(const std::string& type, const RawObject& tool) {
  if (type == "shell") {
    return std::ranges::all_of(ItemsNamed(tool, "environment"), [](std::string_view place) {
      const auto types = ItemsNamed(RawObject(place), "type");
      return !types.empty() && AllAreText(types, "local");
    });
  }
  if (type == "tool_search") {
    const auto places = ItemsNamed(tool, "execution");
    return !places.empty() && AllAreText(places, "client");
  }
  static const RE2 known(
      "function|custom|local_shell|apply_patch|computer|computer_use_preview|"
      "(bash|text_editor|memory|computer|computer_toolset)_[0-9]+");
  return RE2::FullMatch(type, known);
}

// Checks a tool of Anthropic or OpenAI. One without a type is the client's own.
absl::Status CheckTypedTool(std::string_view text, bool may_be_group = true) {
  const RawObject tool(text);
  std::string checked;
  for (const std::string_view item : ItemsNamed(tool, "type")) {
    const std::string type = Unquote(item);
    const bool is_known = checked.empty()
                              ? (type == "namespace" && may_be_group) || RunsOnTheClient(type, tool)
                              : type == checked;
    if (!GUARD("shadow.client-tools", is_known)) {
      return NotReplayed("the tool", type);
    }
    checked = type;
  }
  if (checked == "namespace") {
    for (const std::string_view inner : ItemsNamed(tool, "tools")) {
      RETURN_IF_ERROR(CheckTypedTool(inner, /*may_be_group=*/false));
    }
  }
  return absl::OkStatus();
}

// Checks a tool of Gemini or of Bedrock's Converse, where a member's name tells the kind.
absl::Status CheckKeyedTool(std::string_view text) {
  constexpr char kOnTheClient[] = "functiondeclarations, computeruse, toolspec, cachepoint";
  const RawObject tool(text);
  for (const RawObject::Member& member : tool.members) {
    if (member.value != "null" &&
        !GUARD("shadow.keyed-tools", policy::IsOneOf(FoldedMemberName(member), kOnTheClient))) {
      return NotReplayed("the tool", member.name);
    }
  }
  return absl::OkStatus();
}

absl::Status CheckRequestMembers(std::string_view protocol, const RawObject& body) {
  // A stored prompt and cached content can bring tools that the request does not show.
  constexpr char kActing[] = "mcpservers, container, conversation, cachedcontent, websearchoptions";
  const bool is_responses = protocol == "openai-responses";
  for (const RawObject::Member& member : body.members) {
    const std::string name = FoldedMemberName(member);
    const bool acts = policy::IsOneOf(name, kActing) || (is_responses && name == "prompt");
    if (GUARD_AGAINST("shadow.acting-members", acts && !RawElements(member.value).empty())) {
      return NotReplayed("its member", member.name);
    }
    if (name != "tools") {
      continue;
    }
    for (const std::string_view tool : RawElements(member.value)) {
      if (protocol == "gemini") {
        RETURN_IF_ERROR(CheckKeyedTool(tool));
      } else if (!is_responses || member.name != "tools" || !IsWebSearchTool(tool)) {
        RETURN_IF_ERROR(CheckTypedTool(tool));
      }
    }
  }
  return absl::OkStatus();
}

// An item of OpenAI's `input` can add tools, or approve the call of a remote one.
absl::Status CheckInputItem(const RawObject& item) {
  for (const std::string_view type : ItemsNamed(item, "type")) {
    if (Unquote(type) == "mcp_approval_response") {
      return NotReplayed("the input", Unquote(type));
    }
  }
  for (const std::string_view tool : ItemsNamed(item, "tools")) {
    RETURN_IF_ERROR(CheckTypedTool(tool));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status CheckForEffects(std::string_view protocol, std::string_view body) {
  const RawObject request(body);
  RETURN_IF_ERROR(CheckRequestMembers(protocol, request));
  for (const std::string_view item : ItemsNamed(request, "input")) {
    RETURN_IF_ERROR(CheckInputItem(RawObject(item)));
  }
  for (const std::string_view config : ItemsNamed(request, "toolconfig")) {
    for (const std::string_view tool : ItemsNamed(RawObject(config), "tools")) {
      RETURN_IF_ERROR(CheckKeyedTool(tool));
    }
  }
  // Converse hands these to the model's own API.
  for (const std::string_view fields : ItemsNamed(request, "additionalmodelrequestfields")) {
    RETURN_IF_ERROR(CheckRequestMembers(protocol, RawObject(fields)));
  }
  return absl::OkStatus();
}

std::string WithoutWebSearch(std::string_view tools) {
  std::vector<std::string> kept;
  for (const std::string_view tool : RawElements(tools)) {
    if (!IsWebSearchTool(tool)) {
      kept.emplace_back(tool);
    }
  }
  return "[" + JoinTexts(kept) + "]";
}

}  // namespace api::shadow
