#include "engine/postgres/client/host_lookup.h"

#include <algorithm>
#include <optional>

#include <absl/strings/str_format.h>
#include <netdb.h>

#include "engine/base/detached_thread.h"

namespace engine::postgres::inline libhalo {

absl::StatusOr<std::vector<std::string>> ResolveHost(const std::string& name) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  int error = getaddrinfo(name.c_str(), nullptr, &hints, &found);
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> owner(found, freeaddrinfo);
  std::vector<std::string> addresses;
  for (const addrinfo* entry = found; entry != nullptr; entry = entry->ai_next) {
    char text[NI_MAXHOST];
    error = getnameinfo(entry->ai_addr, entry->ai_addrlen, text, sizeof text, nullptr, 0,
                        NI_NUMERICHOST);
    if (error == 0 && std::ranges::find(addresses, std::string(text)) == addresses.end()) {
      addresses.emplace_back(text);
    }
  }
  if (addresses.empty()) {
    return absl::UnavailableError(
        absl::StrFormat("the host name cannot be resolved: %s", gai_strerror(error)));
  }
  return addresses;
}

class HostLookups::Lookup {
 public:
  void Finish(absl::StatusOr<std::vector<std::string>> addresses) {
    const MutexLock lock(mutex_);
    addresses_ = std::move(addresses);
    finished_.SignalAll();
  }

  bool IsFinished() {
    const MutexLock lock(mutex_);
    return addresses_.has_value();
  }

  absl::StatusOr<std::vector<std::string>> Wait(Deadline deadline, Shutdown* shutdown) {
    const MutexLock lock(mutex_);
    while (!addresses_.has_value() && !deadline.HasPassed()) {
      if (!finished_.WaitUntil(mutex_, deadline.EarlierOf(Deadline::After(kOverdue))) &&
          shutdown != nullptr && !shutdown->NoteNoAnswer().ok()) {
        break;
      }
    }
    return addresses_.value_or(absl::UnavailableError(
        "the host name cannot be resolved: the name server did not answer in time"));
  }

 private:
  Mutex mutex_;
  CondVar finished_;
  std::optional<absl::StatusOr<std::vector<std::string>>> addresses_ ABSL_GUARDED_BY(mutex_);
};

absl::StatusOr<std::vector<std::string>> HostLookups::Resolve(const std::string& name,
                                                              Deadline deadline,
                                                              Shutdown* shutdown) {
  std::shared_ptr<Lookup> lookup;
  {
    const MutexLock lock(mutex_);
    std::shared_ptr<Lookup>& newest = newest_[name];
    if (newest == nullptr || newest->IsFinished()) {
      newest = std::make_shared<Lookup>();
      RunDetached("host-lookup",
                  [begun = newest, resolver = resolver_, name] { begun->Finish(resolver(name)); });
    }
    lookup = newest;
  }
  return lookup->Wait(deadline, shutdown);
}

}  // namespace engine::postgres::inline libhalo
