#include "tests/control_plane/export/receiver.h"

namespace plane {

Receiver::Receiver(const api::TlsFiles& files, bool keeps_requests) {
  router_.Handle(api::Method::kPost, "/hunter2",
                 [this, keeps_requests](const api::RequestPtr& request, api::Responder responder) {
                   engine::MutexLock lock(mutex_);
                   if (keeps_requests) {
                     requests_.push_back(request);
                   }
                   waiting_.push_back(std::move(responder));
                   AnswerWaiting();
                 });
  const auto tls = files.cert_file.empty() ? nullptr : api::TlsContext::Load(files).value();
  origin_ = (tls ? "https://" : "http://") + transport_.Listen("127.0.0.1:0", router_, tls).value();
  transport_.Start();
}

Receiver::~Receiver() {
  Hold(false);
  transport_.Stop();
}

void Receiver::AnswerWith(std::deque<int> statuses) {
  engine::MutexLock lock(mutex_);
  statuses_ = std::move(statuses);
}

void Receiver::Hold(bool holds) {
  engine::MutexLock lock(mutex_);
  holds_ = holds;
  AnswerWaiting();
}

std::vector<api::RequestPtr> Receiver::requests() const {
  engine::MutexLock lock(mutex_);
  return requests_;
}

std::string Receiver::Bodies() const {
  std::string bodies;
  for (const api::RequestPtr& request : requests()) {
    bodies += request->body();
  }
  return bodies;
}

void Receiver::AnswerWaiting() {
  for (; !holds_ && !waiting_.empty(); waiting_.pop_front()) {
    waiting_.front().Answer(api::JsonResponse(statuses_.front(), "{}").With("Location", url()));
    if (statuses_.size() > 1) {
      statuses_.pop_front();
    }
  }
}

}  // namespace plane
