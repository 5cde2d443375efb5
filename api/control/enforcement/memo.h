// Memo: remembers what tokens were found to mean. It forgets all of them when it is full.

#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>

#include "engine/base/mutex.h"

namespace api {

// Thread-safe; never blocks.
template <class Value>
class Memo {
 public:
  // `make` returns an optional value, and an empty one gives null and is not remembered. A
  // remembered value is made again unless `is_current` accepts it.
  std::shared_ptr<const Value> Get(std::string_view text, const auto& make,
                                   const auto& is_current) {
    const engine::MutexLock lock(mutex_);
    if (const auto known = values_.find(text);
        known != values_.end() && is_current(*known->second)) {
      return known->second;
    }
    auto value = make();
    if (!value) {
      return nullptr;
    }
    bytes_ += text.size();
    if (bytes_ > kMaxBytes) {
      values_.clear();
      bytes_ = text.size();
    }
    return values_[std::string(text)] = std::make_shared<const Value>(*std::move(value));
  }

 private:
  struct Hash : std::hash<std::string_view> {
    using is_transparent = void;  // NOLINT(readability-identifier-naming): the standard's name.
  };

  // This is room for about 30,000 ordinary credentials.
  static constexpr std::size_t kMaxBytes = std::size_t{16} << 20;

  engine::Mutex mutex_;
  std::unordered_map<std::string, std::shared_ptr<const Value>, Hash, std::equal_to<>> values_
      ABSL_GUARDED_BY(mutex_);
  std::size_t bytes_ ABSL_GUARDED_BY(mutex_) = 0;
};

}  // namespace api
