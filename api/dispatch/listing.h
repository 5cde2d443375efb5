// Listing: searches, sorts and pages a list by `q`, `sort`, `limit` and `cursor`.
//
// A handler adds the rows that match and then takes the page. The cursor holds the sort key of the
// last row, so it works on any replica and after that row is gone.

#pragma once

#include <initializer_list>
#include <optional>
#include <string>
#include <vector>

#include "api/common/json.h"
#include "api/dispatch/parameters.h"

namespace api {

// One thread; never blocks. The request and the texts of the rows must outlive it.
class Listing {
 public:
  using Texts = std::initializer_list<std::string_view>;

  // Rows are sorted by their members in this order. `id` is unique, and `index` is the caller's.
  struct Row {
    std::int64_t number = 0;
    std::string_view text = {};
    std::string_view id;
    std::size_t index = 0;
  };

  // Returns the four parameters and `filters`.
  static KnownParameters Parameters(Texts filters);

  // The first of `sorts` is the default.
  Listing(const Request& request, Texts sorts);

  // These read a filter. Without `choices` it may have any value.
  std::optional<std::string_view> Filter(std::string_view name, Texts choices = {});
  std::optional<bool> Flag(std::string_view name);
  // Returns kInvalidArgument, with a message for the client, if a parameter so far was wrong.
  const absl::Status& status() const { return status_; }

  // Whether the request has any of the parameters read so far.
  bool is_asked() const { return is_asked_; }
  void ShowAllUnlessAsked();
  std::string_view sort() const { return sort_.substr(is_descending() ? 1 : 0); }
  bool has_words() const { return !words_.empty(); }
  // Whether each word of `q` occurs in one of `texts`.
  bool Matches(Texts texts);

  void Add(const Row& row);
  const std::vector<Row>& TakePage();
  std::size_t matched() const { return matched_; }
  // It is empty before TakePage, and on the last page.
  const std::string& next() const { return next_; }
  // Writes the members `matched` and `next`.
  void WritePlace(JsonWriter& json) const;

 private:
  bool is_descending() const { return sort_.starts_with('-'); }
  bool IsBefore(const Row& a, const Row& b) const;
  void CheckChoice(std::string_view name, std::string_view value, Texts choices);
  void ReadCursor(std::string_view cursor);

  const Request& request_;
  absl::Status status_;
  bool is_asked_ = false;
  std::string_view sort_;
  std::vector<std::string> words_;
  std::string searched_;  // Matches reuses this buffer.
  std::size_t limit_ = 0;
  std::optional<std::int64_t> after_number_;
  std::string after_text_;
  std::string after_id_;
  std::vector<Row> rows_;
  std::size_t matched_ = 0;
  std::string next_;
};

}  // namespace api
