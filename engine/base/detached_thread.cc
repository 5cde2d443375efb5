#include "engine/base/detached_thread.h"

#include <thread>
#include <utility>

#include <pthread.h>

namespace engine::inline libhalo {

void RunDetached(std::string name, std::function<void()> body) {
  std::thread([name = std::move(name), body = std::move(body)] {
    pthread_setname_np(pthread_self(), name.substr(0, 15).c_str());
    body();
  }).detach();
}

}  // namespace engine::inline libhalo
