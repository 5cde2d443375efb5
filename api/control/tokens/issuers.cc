#include "api/control/tokens/issuers.h"

#include "engine/base/logging.h"
#include "engine/base/status_message.h"

namespace api {
namespace {

std::array<std::string, 3> IssuerSourceKey(const FetchOptions& issuer) {
  return {issuer.url, issuer.ca_file, issuer.token_file};
}

}  // namespace

void Issuers::Stop() {
  Sources stopped;  // Their threads are joined after the lock is released.
  engine::MutexLock lock(mutex_);
  stopped.swap(sources_);
}

std::optional<SignatureVerdict> Issuers::Check(const FetchOptions& issuer, const Token& token) {
  KeySource::State state;
  {
    engine::MutexLock lock(mutex_);
    if (const auto source = sources_.find(IssuerSourceKey(issuer)); source != sources_.end()) {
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

bool Issuers::Refresh(const FetchOptions& issuer, const Token& token, std::function<void()> done) {
  if (const auto verdict = Check(issuer, token);
      verdict && verdict != SignatureVerdict::kUnknownKey) {
    return false;
  }
  engine::MutexLock lock(mutex_);
  auto source = sources_.find(IssuerSourceKey(issuer));
  if (source == sources_.end()) {
    auto opened = KeySource::Open({.file = "",
                                   .fetch = issuer,
                                   .pause = std::chrono::seconds(30),
                                   .workload_lifetime = std::chrono::hours(24),
                                   .max_waiting = 512,
                                   .clock = &clock_});
    if (!opened.ok()) {
      engine::Log(engine::Severity::kWarning, "the keys of a workload issuer cannot be fetched",
                  {{"issuer", issuer.url}, {"error", engine::MessageOf(opened.status())}});
      return false;
    }
    source = sources_.emplace(IssuerSourceKey(issuer), *std::move(opened)).first;
  }
  return source->second->Refresh(std::move(done));
}

}  // namespace api
