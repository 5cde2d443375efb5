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

// A tool with a second type is not left out, so that the check sees it.
bool IsLeftOutTool(std::string_view protocol, std::string_view text) {
  const RawObject tool(text);
  const std::string type = tool.Text("type");
  return ((protocol == "openai-responses" && type.starts_with("web_search")) ||
          (protocol == "anthropic-messages" && type.starts_with("advisor_"))) &&
         AllAreText(ItemsNamed(tool, "type"), type);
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
  // The last three are for proxies, and carry tools or credentials.
  constexpr char kActing[] =
      "mcpservers, container, conversation, cachedcontent, websearchoptions, "
      "extrabody, extraheaders, apikey";
  const bool is_responses = protocol == "openai-responses";
  for (const RawObject::Member& member : body.members) {
    const std::string name = FoldedMemberName(member);
    // Go takes `ſ` for `s`.
    const bool is_ascii = std::ranges::all_of(name, [](unsigned char c) { return c < 0x80; });
    const bool acts =
        policy::IsOneOf(name, kActing) || !is_ascii || (is_responses && name == "prompt");
    if (GUARD_AGAINST("shadow.acting-members", acts && !RawElements(member.value).empty())) {
      return NotReplayed("its member", member.name);
    }
    if (name != "tools") {
      continue;
    }
    for (const std::string_view tool : RawElements(member.value)) {
      if (protocol == "gemini") {
        RETURN_IF_ERROR(CheckKeyedTool(tool));
      } else if (member.name != "tools" || !IsLeftOutTool(protocol, tool)) {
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

absl::Status CheckAddedTool(const RawObject& block) {
  for (const std::string_view tool : ItemsNamed(block, "tool")) {
    for (const std::string_view definition : ItemsNamed(RawObject(tool), "definition")) {
      RETURN_IF_ERROR(CheckTypedTool(definition));
    }
  }
  return absl::OkStatus();
}

// A block of Anthropic's messages can add any tool, and a compaction block repeats such additions.
absl::Status CheckToolsInMessage(const RawObject& message) {
  for (const std::string_view text : ItemsNamed(message, "content")) {
    const RawObject block(text);
    RETURN_IF_ERROR(CheckAddedTool(block));
    for (const std::string_view change : ItemsNamed(block, "toolchanges")) {
      RETURN_IF_ERROR(CheckAddedTool(RawObject(change)));
    }
  }
  return absl::OkStatus();
}

}  // namespace

std::string FoldedMemberName(const RawObject::Member& member) {
  std::string name = engine::LowerCase(member.name);
  std::erase(name, '_');
  return name;
}

absl::Status CheckForEffects(std::string_view protocol, std::string_view body) {
  const RawObject request(body);
  RETURN_IF_ERROR(CheckRequestMembers(protocol, request));
  for (const std::string_view item : ItemsNamed(request, "input")) {
    RETURN_IF_ERROR(CheckInputItem(RawObject(item)));
  }
  for (const std::string_view message : ItemsNamed(request, "messages")) {
    RETURN_IF_ERROR(CheckToolsInMessage(RawObject(message)));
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

std::string ReplayedTools(std::string_view protocol, std::string_view tools) {
  const std::vector<std::string_view> all = RawElements(tools);
  std::vector<std::string> kept;
  for (const std::string_view tool : all) {
    if (!IsLeftOutTool(protocol, tool)) {
      kept.emplace_back(tool);
    }
  }
  return kept.size() == all.size() ? std::string(tools) : "[" + JoinTexts(kept) + "]";
}

}  // namespace api::shadow
