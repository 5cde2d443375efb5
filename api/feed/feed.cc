#include "api/feed/feed.h"

#include "engine/base/guard.h"

namespace api {

Feed::PlacePtr Feed::TakeWatch(std::string_view tenant) {
  return GUARD("watch.bounded", false) ? watches_.Take(tenant) : watches_.TryTake(tenant);
}

void ReadLine::Join(Reader reader) {
  {
    engine::MutexLock lock(mutex_);
    waiting_.PushBack(std::move(reader));
  }
  Serve();
}

bool ReadLine::HasWaiting() const {
  engine::MutexLock lock(mutex_);
  return !waiting_.empty();
}

void ReadLine::Serve() {
  std::optional<Reader> next;
  std::shared_ptr<void> owner;
  {
    engine::MutexLock lock(mutex_);
    while (owner == nullptr && free_ > 0 && !waiting_.empty()) {
      next = waiting_.Pop();
      owner = next->owner.lock();
    }
    if (owner == nullptr) {
      return;
    }
    --free_;
  }
  next->read({this, [this](void* /*line*/) {
                {
                  engine::MutexLock lock(mutex_);
                  ++free_;
                }
                Serve();
              }});
}

}  // namespace api
