#include "api/control/tokens/issuers.h"

#include "api/identity/discovery.h"
#include "api/identity/fetch.h"
#include "engine/base/guard.h"
#include "engine/base/logging.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"

namespace api {
namespace {

constexpr std::size_t kMaxWaitingForIssuer = 512;

absl::StatusOr<KeySet> FetchIssuerKeys(const std::string& url, const std::atomic<bool>& stop) {
  ASSIGN_OR_RETURN(const Discovery endpoints, Discover(url, stop));
  ASSIGN_OR_RETURN(const std::string text, FetchText({endpoints.jwks_uri, ""}, stop));
  return KeySet::Parse(text, EdDsa::kAccepted);
}

}  // namespace

void Issuers::Stop() {
  stop_ = true;
  std::vector<engine::Thread> fetches;  // They are joined after the lock is released.
  engine::MutexLock lock(mutex_);
  fetches.reserve(issuers_.size());
  for (auto& [url, issuer] : issuers_) {
    fetches.push_back(std::move(issuer.fetch));
  }
}

std::optional<SignatureVerdict> Issuers::Check(const std::string& url, const Token& token) {
  std::shared_ptr<const KeySet> keys;
  bool has_answered = false;
  {
    engine::MutexLock lock(mutex_);
    const Issuer& issuer = issuers_[url];
    if (!GUARD("issuers.keys-expire", clock_.SinceBoot() < issuer.keys_expire)) {
      return std::nullopt;
    }
    keys = issuer.keys;
    has_answered = issuer.has_answered;
  }
  const SignatureVerdict verdict = token.CheckSignature(*keys);
  return verdict != SignatureVerdict::kUnknownKey || has_answered ? std::optional(verdict)
                                                                  : std::nullopt;
}

bool Issuers::Refresh(const std::string& url, const Token& token, std::function<void()> done) {
  if (const auto verdict = Check(url, token); verdict && verdict != SignatureVerdict::kUnknownKey) {
    return false;
  }
  engine::MutexLock lock(mutex_);
  Issuer& issuer = issuers_[url];
  if (issuer.waiting.size() == kMaxWaitingForIssuer) {
    return false;
  }
  if (issuer.waiting.empty()) {
    if (const engine::Duration now = clock_.SinceBoot(); now < issuer.keys_expire) {
      if (!GUARD("issuers.pause", now >= issuer.next_refetch)) {
        return false;
      }
      issuer.next_refetch = now + std::chrono::seconds(30);
    }
    issuer.has_answered = false;
    // The new thread joins the previous one, because the caller may not block.
    const auto previous = std::make_shared<engine::Thread>(std::move(issuer.fetch));
    issuer.fetch = engine::Thread("issuer-keys", [this, url, previous] {
      previous->Join();
      Fetch(url);
    });
  }
  issuer.waiting.push_back(std::move(done));
  return true;
}

void Issuers::Fetch(const std::string& url) {
  absl::StatusOr<KeySet> keys = FetchIssuerKeys(url, stop_);
  if (!keys.ok()) {
    engine::Log(engine::Severity::kWarning, "the keys of a workload issuer cannot be fetched",
                {{"issuer", url}, {"error", engine::MessageOf(keys.status())}});
  }
  std::vector<std::function<void()>> waiting;
  {
    engine::MutexLock lock(mutex_);
    Issuer& issuer = issuers_[url];
    if (keys.ok()) {
      issuer.has_answered = true;
      issuer.keys = std::make_shared<KeySet>(*std::move(keys));
      issuer.keys_expire = clock_.SinceBoot() + std::chrono::hours(24);
    }
    waiting.swap(issuer.waiting);
  }
  for (const auto& done : waiting) {
    done();
  }
}

}  // namespace api
