#include "api/control/tokens/issuers.h"

namespace api {

void Issuers::Stop() {
  Sources stopped;  // Their threads are joined after the lock is released.
  engine::MutexLock lock(mutex_);
  stopped.swap(sources_);
}

std::optional<SignatureVerdict> Issuers::Check(const std::string& url, const Token& token) {
  KeySource::State state;
  {
    engine::MutexLock lock(mutex_);
    if (const auto source = sources_.find(url); source != sources_.end()) {
      state = source->second->state();
    }
  }
  if (state.keys == nullptr) {
    return std::nullopt;
  }
  const SignatureVerdict verdict = token.CheckSignature(*state.keys);
  return verdict != SignatureVerdict::kUnknownKey || state.has_answered ? std::optional(verdict)
                                                                        : std::nullopt;
}

bool Issuers::Refresh(const std::string& url, const Token& token, std::function<void()> done) {
  if (const auto verdict = Check(url, token); verdict && verdict != SignatureVerdict::kUnknownKey) {
    return false;
  }
  engine::MutexLock lock(mutex_);
  std::unique_ptr<KeySource>& source = sources_[url];
  if (source == nullptr) {
    // Opening fails only for files.
    source = *KeySource::Open({.file = "",
                               .fetch = {url, ""},
                               .pause = std::chrono::seconds(30),
                               .workload_lifetime = std::chrono::hours(24),
                               .max_waiting = 512,
                               .clock = &clock_});
  }
  return source->Refresh(std::move(done));
}

}  // namespace api
