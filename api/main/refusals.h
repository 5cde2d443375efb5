// Refusals: the reasons why a server would not start with its settings. The server fails with the
// first one, and `halo doctor` shows them all. Thread-compatible; never blocks.

#pragma once

#include <utility>
#include <vector>

#include <absl/status/status.h>

namespace api {

class Refusals {
 public:
  struct Item {
    absl::Status why;  // Its message has one line for each refused setting.
    // Something else is missing, which the server may have although the doctor was not given it.
    bool is_lack = false;
  };

  // Both ignore a status that is OK. A file that cannot be read is always a lack.
  void Add(const absl::Status& why) { Note({why, absl::IsNotFound(why)}); }
  void AddLack(const absl::Status& why) { Note({why, true}); }

  const std::vector<Item>& all() const { return all_; }
  absl::Status first() const { return all_.empty() ? absl::OkStatus() : all_.front().why; }

 private:
  void Note(Item item) {
    if (!item.why.ok()) {
      all_.push_back(std::move(item));
    }
  }

  std::vector<Item> all_;
};

}  // namespace api
