#include "api/dispatch/listing.h"

#include <algorithm>
#include <cstdint>
#include <tuple>

#include <absl/strings/str_format.h>

#include "api/common/flag.h"
#include "api/identity/base64.h"
#include "api/identity/user_id.h"
#include "engine/base/text.h"

namespace api {
namespace {

std::vector<std::string> PartsBetween(std::string_view text, char separator) {
  std::vector<std::string> parts(1);
  for (const char c : text) {
    c == separator ? parts.resize(parts.size() + 1) : parts.back().push_back(c);
  }
  return parts;
}

}  // namespace

KnownParameters Listing::Parameters(Texts filters) {
  KnownParameters known{.single = filters};
  for (const char* name : {"q", "sort", "limit", "cursor"}) {
    known.single.emplace_back(name);
  }
  return known;
}

Listing::Listing(const Request& request, Texts sorts) : request_(request) {
  sort_ = Filter("sort").value_or(*sorts.begin());
  CheckChoice("sort", sort(), sorts);
  if (const auto limit = ParseInteger(Filter("limit").value_or("100"), 0, 1000); limit.ok()) {
    limit_ = *limit;
  } else {
    status_.Update(absl::InvalidArgumentError("limit must be 0..1000"));
  }
  if (const auto query = Filter("q"); query && query->size() > 256) {
    status_.Update(absl::InvalidArgumentError("q must be at most 256 bytes"));
  } else if (query) {
    words_ = PartsBetween(CanonicalUser(*query), ' ');
  }
  if (const auto cursor = Filter("cursor")) {
    ReadCursor(*cursor);
  }
}

void Listing::ReadCursor(std::string_view cursor) {
  if (const auto parts = PartsBetween(cursor, '.'); parts.size() == 4 && parts[0] == sort_) {
    const auto number = ParseInteger(parts[1], INT64_MIN, INT64_MAX);
    const auto text = DecodeBase64Url(parts[2]);
    const auto id = DecodeBase64Url(parts[3]);
    if (number.ok() && text && id) {
      after_number_ = *number;
      after_text_ = *text;
      after_id_ = *id;
      return;
    }
  }
  status_.Update(absl::InvalidArgumentError("cursor must come from a page with the same sort"));
}

void Listing::CheckChoice(std::string_view name, std::string_view value, Texts choices) {
  std::string listed;
  for (const std::string_view choice : choices) {
    if (choice == value) {
      return;
    }
    listed.append(listed.empty() ? "" : ", ").append(choice);
  }
  status_.Update(absl::InvalidArgumentError(std::string(name) + " must be one of " + listed));
}

std::optional<std::string_view> Listing::Filter(std::string_view name, Texts choices) {
  const auto value = QueryValue(request_, name);
  is_asked_ |= value.has_value();
  if (value && choices.size() > 0) {
    CheckChoice(name, *value, choices);
  }
  return value;
}

std::optional<bool> Listing::Flag(std::string_view name) {
  const auto value = Filter(name, {"true", "false"});
  return value ? std::optional(*value == "true") : std::nullopt;
}

void Listing::ShowAllUnlessAsked() {
  limit_ = is_asked_ ? limit_ : SIZE_MAX;
}

bool Listing::Matches(Texts texts) {
  if (words_.empty()) {
    return true;
  }
  searched_.clear();
  for (const std::string_view text : texts) {
    searched_.append(text).push_back(' ');
  }
  bool is_ascii = true;
  for (char& c : searched_) {
    c = engine::LowerAscii(c);
    is_ascii &= static_cast<unsigned char>(c) < 0x80;
  }
  if (!is_ascii) {
    searched_ = CanonicalUser(searched_);
  }
  return std::ranges::all_of(
      words_, [&](const std::string& word) { return searched_.find(word) != std::string::npos; });
}

bool Listing::IsBefore(const Row& a, const Row& b) const {
  const auto order = std::tie(a.number, a.text, a.id) <=> std::tie(b.number, b.text, b.id);
  return is_descending() ? std::is_gt(order) : std::is_lt(order);
}

void Listing::Add(const Row& row) {
  ++matched_;
  if (limit_ > 0 && (!after_number_ || IsBefore({*after_number_, after_text_, after_id_}, row))) {
    rows_.push_back(row);
  }
}

const std::vector<Listing::Row>& Listing::TakePage() {
  std::partial_sort(rows_.data(), rows_.data() + std::min(limit_, rows_.size()),
                    rows_.data() + rows_.size(),
                    [this](const Row& a, const Row& b) { return IsBefore(a, b); });
  if (rows_.size() > limit_) {
    rows_.resize(limit_);
    const Row& last = rows_.back();
    next_ = absl::StrFormat("%s.%d.%s.%s", sort_, last.number, EncodeBase64Url(last.text),
                            EncodeBase64Url(last.id));
  }
  return rows_;
}

void Listing::WritePlace(JsonWriter& json) const {
  json.Key("matched").Uint(matched_);
  WriteIfSet("next", next_, json);
}

}  // namespace api
