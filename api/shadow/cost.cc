#include "api/shadow/cost.h"

#include <algorithm>
#include <cmath>

#include <re2/re2.h>

#include "api/policy/fields.h"
#include "api/shadow/effects.h"
#include "api/shadow/raw_json.h"
#include "api/shadow/store.h"
#include "engine/base/guard.h"
#include "engine/base/text.h"

namespace api::shadow {
namespace {

constexpr double kContextWindowTokens = 1'100'000;
constexpr double kLongestReplyTokens = 128'000;
// Providers add their own instructions, above all for tools.
constexpr double kProviderPromptTokens = 4'000;
constexpr double kProvidersToolTokens = 8'000;

bool HasTokenCount(const RawObject& object, std::initializer_list<std::string_view> names) {
  return std::ranges::any_of(names, [&](std::string_view name) {
    const std::string_view count = object.Find(name);
    return !count.empty() && engine::IsDigit(count.front());
  });
}

// Reads the spellings of Anthropic, OpenAI's two APIs, Bedrock's Converse and Amazon Nova.
void AddTokenCounts(const RawObject& counts, Usage& usage) {
  const auto add = [](std::int64_t& sum, std::int64_t more) {
    sum = std::min(sum + more, kMaxShadowAmount);
  };
  add(usage.input, counts.Largest({"input_tokens", "prompt_tokens", "inputTokens"}));
  add(usage.output, counts.Largest({"output_tokens", "completion_tokens", "outputTokens"}));
  std::int64_t read = 0;
  std::int64_t written = 0;
  for (const char* name : {"input_tokens_details", "prompt_tokens_details"}) {
    const RawObject details(counts.Find(name));
    read = std::max(read, details.Largest({"cached_tokens"}));
    written = std::max(written, details.Largest({"cache_write_tokens"}));
  }
  add(usage.repeated, read + written);
  add(usage.cache_read,
      std::max(read, counts.Largest({"cache_read_input_tokens", "cacheReadInputTokens",
                                     "cacheReadInputTokenCount"})));
  add(usage.cache_write,
      std::max(written, counts.Largest({"cache_creation_input_tokens", "cacheWriteInputTokens",
                                        "cacheWriteInputTokenCount"})));
}

// The provider loads such input itself, or decodes it. A compressed image, sound or PDF can have
// far more tokens than bytes.
bool IsInputOfUnknownSize(const std::string& name, std::string_view value) {
  if (policy::IsOneOf(name, "imageurl, inlinedata, inputaudio, s3location")) {
    return value != "n";  // Null is no input.
  }
  if (!value.starts_with('"')) {
    return name == "images" && value == "[";
  }
  if (name == "type") {
    return policy::IsOneOf(Unquote(value), "url, base64, item_reference, image_generation_call");
  }
  return policy::IsOneOf(name, "fileid, fileurl, fileuri, filedata, bytes, previousresponseid");
}

// The request has only the name of such a tool, and the provider adds its description.
bool IsProvidersTool(const std::string& name, std::string_view value) {
  static const RE2 type(
      "(local_)?shell|apply_patch|tool_search|computer(_use_preview)?|"
      "(bash|text_editor|memory|computer|computer_toolset)_[0-9]+");
  return name == "computeruse" || (name == "type" && RE2::FullMatch(Unquote(value), type));
}

// OpenAI loads such an item by its id. A reference need not say that it is one.
bool IsStoredItem(std::string_view text) {
  const RawObject item(text);
  const std::string type = item.Text("type");
  return !item.Find("id").empty() &&
         ((type.empty() && item.Find("content").empty()) ||
          (type == "reasoning" && item.Find("encrypted_content").empty()));
}

double MostInputTokens(std::string_view body) {
  // A token of text has at least one byte.
  double tokens = static_cast<double>(body.size()) + kProviderPromptTokens;
  bool is_size_unknown =
      std::ranges::any_of(RawElements(RawObject(body).Find("input")), IsStoredItem);
  ForEachNestedMember(body, [&](std::string_view quoted_name, std::string_view value) {
    const std::string name = FoldedMemberName({Unquote(quoted_name), quoted_name, value});
    is_size_unknown = is_size_unknown || IsInputOfUnknownSize(name, value);
    if (GUARD_AGAINST("shadow.reserve-tools", IsProvidersTool(name, value))) {
      tokens += kProvidersToolTokens;
    }
  });
  return GUARD_AGAINST("shadow.reserve-references", is_size_unknown)
             ? std::max(tokens, kContextWindowTokens)
             : tokens;
}

double MostOutputTokens(const RawObject& body) {
  std::int64_t limit =
      body.Largest({"max_tokens", "max_output_tokens", "max_completion_tokens", "max_gen_len"});
  std::int64_t replies = std::max<std::int64_t>(body.Largest({"n"}), 1);
  for (const char* name : {"generationConfig", "generation_config", "inferenceConfig"}) {
    const RawObject config(body.Find(name));
    limit = std::max(limit, config.Largest({"maxOutputTokens", "max_output_tokens", "maxTokens",
                                            "max_new_tokens"}));
    replies = std::max(replies, config.Largest({"candidateCount", "candidate_count"}));
  }
  return (limit > 0 ? static_cast<double>(limit) : kLongestReplyTokens) *
         static_cast<double>(replies);
}

}  // namespace

std::int64_t NanoUsd(double usd) {
  return std::llround(std::min(usd * 1e9, static_cast<double>(kMaxShadowAmount)));
}

double Usd(std::int64_t amount) {
  return static_cast<double>(amount) / 1e9;
}

std::optional<Usage> Usage::Of(std::string_view response) {
  const RawObject top(response);
  if (const RawObject counts(top.Find("usage"));
      HasTokenCount(counts, {"input_tokens", "prompt_tokens", "inputTokens"})) {
    // Anthropic's totals leave out the iterations that compact the context.
    const std::vector<std::string_view> iterations = RawElements(counts.Find("iterations"));
    Usage usage;
    for (const std::string_view iteration : iterations) {
      AddTokenCounts(RawObject(iteration), usage);
    }
    if (iterations.empty()) {
      AddTokenCounts(counts, usage);
    }
    return usage;
  }
  if (const RawObject gemini(top.Find("usageMetadata"));
      HasTokenCount(gemini, {"promptTokenCount"})) {
    const auto count = [&](std::string_view name) { return gemini.Largest({name}); };
    return Usage{.input = count("promptTokenCount") + count("toolUsePromptTokenCount"),
                 .output = count("candidatesTokenCount") + count("thoughtsTokenCount"),
                 .cache_read = count("cachedContentTokenCount"),
                 .repeated = count("cachedContentTokenCount")};
  }
  if (HasTokenCount(top, {"prompt_token_count"})) {  // Llama on Bedrock.
    return Usage{top.Largest({"prompt_token_count"}), top.Largest({"generation_token_count"})};
  }
  return std::nullopt;
}

std::int64_t Prices::Cost(const Usage& usage) const {
  const auto at = [](std::int64_t tokens, double price) {
    return static_cast<double>(std::max<std::int64_t>(tokens, 0)) * price;
  };
  return NanoUsd((at(usage.input - usage.repeated, input) + at(usage.output, output) +
                  at(usage.cache_read, cache_read > 0 ? cache_read : input) +
                  at(usage.cache_write, cache_write > 0 ? cache_write : input)) /
                 1e6);
}

std::int64_t Prices::Reservation(std::string_view body) const {
  const RawObject members(body);
  // To compact the context, the model runs once more.
  const auto asks_to_compact = [](const RawObject& fields) {
    return fields.Find("context_management").find("\"compact") != std::string_view::npos;
  };
  const bool compacts = asks_to_compact(members) ||
                        asks_to_compact(RawObject(members.Find("additionalModelRequestFields")));
  return NanoUsd((MostInputTokens(body) * std::max({input, cache_read, cache_write}) +
                  MostOutputTokens(members) * output) *
                 (compacts ? 2 : 1) / 1e6);
}

}  // namespace api::shadow
