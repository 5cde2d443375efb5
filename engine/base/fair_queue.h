// Tenants share a bounded resource in two ways: they take turns in a FairQueue, and HasPlace keeps
// the last places for those who have few (docs/operate/sizing.md).

#pragma once

#include <algorithm>
#include <cstddef>
#include <deque>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace engine::inline libhalo {

// Returns how many places there are beyond `limit`.
constexpr std::size_t ReserveOf(std::size_t limit) {
  return limit / 4 + (limit % 4 == 0 ? 0 : 1);
}

// Returns whether a tenant that has `own` of the `used` places gets one more. Anybody does up to
// `limit`. Beyond that a tenant must have fewer places than are left of the reserve, which a lone
// tenant never has.
inline bool HasPlace(std::size_t limit, std::size_t used, std::size_t own) {
  return used < limit || used - limit + own < ReserveOf(limit);
}

// Each tenant's items keep their order, and the tenants take turns. An item has a member `tenant`.
// Thread-compatible; never blocks.
template <class Item>
class FairQueue {
 public:
  FairQueue() = default;
  FairQueue(const FairQueue&) = delete;
  FairQueue& operator=(const FairQueue&) = delete;

  bool empty() const { return size_ == 0; }
  std::size_t size() const { return size_; }
  std::size_t CountOf(std::string_view tenant) const {
    const auto found = by_tenant_.find(tenant);
    return found == by_tenant_.end() ? 0 : found->second->items.size();
  }

  void PushBack(Item item) {
    LineOf(item.tenant)->items.push_back(std::move(item));
    ++size_;
  }

  // Undoes a Pop: the item is next again.
  void PushFront(Item item) {
    const auto line = LineOf(item.tenant);
    line->items.push_front(std::move(item));
    lines_.splice(lines_.begin(), lines_, line);
    ++size_;
  }

  // Takes the first item of the next tenant that `may_go` accepts, who then goes last.
  template <class Predicate>
  std::optional<Item> Pop(const Predicate& may_go) {
    const auto line = std::ranges::find_if(lines_, may_go, &Line::tenant);
    if (line == lines_.end()) {
      return std::nullopt;
    }
    std::optional<Item> item(std::move(line->items.front()));
    line->items.pop_front();
    --size_;
    lines_.splice(lines_.end(), lines_, line);
    DropIfEmpty(line);
    return item;
  }
  std::optional<Item> Pop() {
    return Pop([](const std::string& /*tenant*/) { return true; });
  }

  template <class Predicate>
  std::vector<Item> TakeIf(const Predicate& is_taken) {
    std::vector<Item> taken;
    for (auto line = lines_.begin(); line != lines_.end();) {
      const auto last = std::ranges::stable_partition(line->items, is_taken).begin();
      std::move(line->items.begin(), last, std::back_inserter(taken));
      line->items.erase(line->items.begin(), last);
      DropIfEmpty(line++);
    }
    size_ -= taken.size();
    return taken;
  }

  template <class Visitor>
  void ForEach(const Visitor& visit) const {
    for (const Line& line : lines_) {
      std::ranges::for_each(line.items, visit);
    }
  }

 private:
  struct Line {
    std::string tenant;
    std::deque<Item> items = {};
  };
  using LineIterator = typename std::list<Line>::iterator;

  LineIterator LineOf(std::string_view tenant) {
    if (const auto found = by_tenant_.find(tenant); found != by_tenant_.end()) {
      return found->second;
    }
    const auto line = lines_.insert(lines_.end(), {std::string(tenant)});
    by_tenant_.emplace(line->tenant, line);
    return line;
  }

  void DropIfEmpty(LineIterator line) {
    if (line->items.empty()) {
      by_tenant_.erase(line->tenant);
      lines_.erase(line);
    }
  }

  std::list<Line> lines_;  // None is empty, and the first has the next turn.
  std::map<std::string_view, LineIterator> by_tenant_;
  std::size_t size_ = 0;
};

}  // namespace engine::inline libhalo
