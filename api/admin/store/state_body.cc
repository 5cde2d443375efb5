#include "api/admin/store/state_body.h"

#include <utility>

#include "engine/base/mutex.h"
#include "engine/base/thread.h"
#include "engine/startup/snapshot_writer.h"

namespace api {
namespace {

class StateBody final : public BodySource {
 public:
  explicit StateBody(engine::ViewPtr view) : view_(std::move(view)) {}
  ~StateBody() override {
    const engine::MutexLock lock(mutex_);
    is_abandoned_ = true;
    taken_.SignalAll();
  }

  void Start(std::function<void()> wake) override {
    wake_ = std::move(wake);
    encoder_ = engine::Thread("save-state", [this] {
      const auto send = [this](std::string_view bytes) {
        return bytes.empty() ? absl::OkStatus() : Offer({std::string(bytes)});
      };
      engine::WriteSnapshot(*view_, send).IgnoreError();
      Offer({.bytes = "", .is_last = true}).IgnoreError();
    });
  }

  Piece Next() override {
    const engine::MutexLock lock(mutex_);
    taken_.SignalAll();
    return std::exchange(next_, {});
  }

  // The state may be the last copy, so it gets the whole time of the shutdown.
  void End() override {}

 private:
  absl::Status Offer(Piece piece) {
    {
      const engine::MutexLock lock(mutex_);
      while (!next_.bytes.empty() && !is_abandoned_) {
        taken_.Wait(mutex_);
      }
      if (is_abandoned_) {
        return absl::CancelledError("the client has left");
      }
      next_ = std::move(piece);
    }
    wake_();
    return absl::OkStatus();
  }

  const engine::ViewPtr view_;
  std::function<void()> wake_;
  engine::Mutex mutex_;
  engine::CondVar taken_;
  Piece next_ ABSL_GUARDED_BY(mutex_);
  bool is_abandoned_ ABSL_GUARDED_BY(mutex_) = false;
  engine::Thread encoder_;
};

}  // namespace

std::shared_ptr<BodySource> MakeStateBody(engine::ViewPtr view) {
  return std::make_shared<StateBody>(std::move(view));
}

}  // namespace api
