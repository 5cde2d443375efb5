// Receiver: a server on loopback that stands in for a webhook or for Splunk.

#pragma once

#include <deque>

#include "api/http/router.h"
#include "api/http/tls.h"
#include "api/http/transport.h"

namespace plane {

// Thread-safe.
class Receiver {
 public:
  // It speaks plain HTTP without a certificate.
  // Without `keeps_requests`, requests() stays empty.
  explicit Receiver(const api::TlsFiles& files = {}, bool keeps_requests = true);
  ~Receiver();

  // The path stands for a secret.
  std::string url() const { return origin_ + "/hunter2"; }
  // Sets the statuses of the next answers. The last one stays.
  void AnswerWith(std::deque<int> statuses);
  // From now on this answers, also below url() at the paths of Splunk. Calls do not overlap.
  void AnswerBy(std::function<api::Response(const api::Request&)> answer);
  // Requests get no answer while it holds them.
  void Hold(bool holds);
  std::vector<api::RequestPtr> requests() const;
  // Returns the bodies of all requests, joined.
  std::string Bodies() const;

 private:
  void AnswerWaiting() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  api::Router router_;
  api::Transport transport_{api::TransportOptions()};
  std::string origin_;
  mutable engine::Mutex mutex_;
  std::deque<int> statuses_ ABSL_GUARDED_BY(mutex_) = {200};
  std::function<api::Response(const api::Request&)> answer_ ABSL_GUARDED_BY(mutex_);
  bool holds_ ABSL_GUARDED_BY(mutex_) = false;
  std::deque<api::Responder> waiting_ ABSL_GUARDED_BY(mutex_);
  std::vector<api::RequestPtr> requests_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace plane
