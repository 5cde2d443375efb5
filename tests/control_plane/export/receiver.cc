#include "tests/control_plane/export/receiver.h"

namespace plane {

Receiver::Receiver(const api::TlsFiles& files, bool keeps_requests) {
  const auto take = [this, keeps_requests](const api::RequestPtr& request,
                                           api::Responder responder) {
    engine::MutexLock lock(mutex_);
    if (keeps_requests) {
      requests_.push_back(request);
    }
    if (answer_) {
      responder.Answer(answer_(*request));
      return;
    }
    waiting_.push_back(std::move(responder));
    AnswerWaiting();
  };
  for (const char* path :
       {"/hunter2", "/hunter2/services/collector/event", "/hunter2/services/collector/ack"}) {
    router_.Handle(api::Method::kPost, path, take);
  }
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

void Receiver::AnswerBy(std::function<api::Response(const api::Request&)> answer) {
  engine::MutexLock lock(mutex_);
  answer_ = std::move(answer);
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
