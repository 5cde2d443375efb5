#include "tests/soak/denials.h"

#include <absl/strings/str_format.h>

#include "engine/base/bytes.h"
#include "engine/base/status_message.h"
#include "tests/control_plane/devices/calls.h"
#include "tests/control_plane/people/browser.h"
#include "tests/soak/violation.h"

namespace soak {
namespace {

// Refused credentials count against an address, so each request names another.
support::HttpRequest QuestionAbout(const Denial& denial, const support::HttpHeaders& credential) {
  static std::atomic<unsigned> questions = 0;
  const int number = static_cast<int>(++questions % 65536);
  const support::HttpHeaders headers = plane::From(plane::AddressNumber(number), credential);
  if (denial.action == kKillAction) {
    return {"GET", "/api/v1/killswitch", "", headers};
  }
  if (denial.action == kSessionAction) {
    return {"GET", "/api/v1/capabilities", "", headers};
  }
  return number % 4 == 0
             ? support::HttpRequest{"POST", "/api/v1/fleet/report", R"({"hostname":"a"})", headers}
             : support::HttpRequest{"GET", "/api/v1/fleet/ring", "", headers};
}

Verdict VerdictOf(const Denial& denial, const absl::StatusOr<plane::Answer>& answer) {
  if (!answer.ok() || answer->status == 503 || answer->status == 429 ||
      answer->Said() == "401 state store unavailable") {
    return Verdict::kUnavailable;
  }
  if (denial.action == kKillAction && answer->status == 200) {
    const bool is_listed =
        answer->body.find("\"toggle:" + denial.target + "\"") != std::string::npos;
    return is_listed ? Verdict::kDenies : Verdict::kAccepts;
  }
  if (denial.action == kKillAction || (answer->status >= 300 && answer->status != 401)) {
    throw Violation("a question about `" + denial.Text() + "` got " + answer->Said());
  }
  return answer->status == 401 ? Verdict::kDenies : Verdict::kAccepts;
}

}  // namespace

support::HttpRequest OperatorsPost(const std::string& path) {
  return {"POST", path, R"({"reason":"soak"})", plane::As("operator")};
}

Denials::Denials(const Site& site, int first, int each)
    : site_(site), subjects_(Make(first, each)), ledger_(NamesOf(subjects_)) {
  AwaitAnswers(0);
  for (std::size_t index = 0; index < subjects_.size(); ++index) {
    if (ledger_.Ask(0, index).replica_had_seen) {
      throw Violation("`" + subjects_[index].denial.Text() +
                      "` holds, although nobody asked for it");
    }
  }
}

std::vector<Denials::Subject> Denials::Make(int first, int each) const {
  std::vector<Subject> subjects;
  for (int i = first; i < first + each; ++i) {
    const std::string name = Numbered("spare", i);
    const plane::Device device = Enroll();
    const plane::Answer login = site_.Insist(
        0, {"POST", "/auth/token", R"({"token":")" + plane::OperatorToken(name) + "\"}"});
    subjects.insert(
        subjects.end(),
        {{{kKillAction, name}, "/api/v1/toggles/" + name + "/kill", plane::As("operator")},
         {{kDeviceAction, device.id},
          "/api/v1/devices/" + device.id + "/revoke",
          plane::Bearer(device.token)},
         {{kSessionAction, name},
          "/api/v1/users/" + name + "/revoke-sessions",
          plane::CookieOf(login)}});
  }
  return subjects;
}

std::vector<Denial> Denials::NamesOf(const std::vector<Subject>& subjects) {
  std::vector<Denial> denials(subjects.size());
  std::ranges::transform(subjects, denials.begin(), &Subject::denial);
  return denials;
}

// An enrollment whose answer is lost has used its token up, so each attempt takes another.
plane::Device Denials::Enroll() const {
  absl::StatusOr<plane::Answer> answer;
  Await<Violation>("a device is enrolled", [&] {
    const plane::Answer launch =
        site_.Insist(0, {"POST", "/api/v1/launch/laptop", "", plane::As("operator")});
    answer = site_.Call(
        0, {"POST", "/api/v1/enroll", R"({"token":")" + launch.At("/token") + "\"}"}, kPatience);
    return answer.ok() && answer->status == 200;
  });
  return plane::DeviceIn(*answer);
}

void Denials::Deny(const std::vector<int>& witnesses) {
  for (const Subject& subject : subjects_) {
    site_.Insist(witnesses.front(), OperatorsPost(subject.path));
  }
  for (const int replica : witnesses) {
    AwaitAnswers(replica);
    for (std::size_t index = 0; index < subjects_.size(); ++index) {
      if (!ledger_.Ask(replica, index).replica_had_seen) {
        throw Violation(
            absl::StrFormat("replica-%d answered without `%s` after its acknowledgement", replica,
                            subjects_[index].denial.Text()));
      }
    }
  }
}

void Denials::AwaitAnswers(int replica) {
  for (std::size_t index = 0; index < subjects_.size(); ++index) {
    Await<Violation>(Numbered("replica", replica) + " answers about a denial",
                     [&] { return Ask(replica, index) != Verdict::kUnavailable; });
  }
}

Verdict Denials::Ask(int replica, std::size_t index) {
  const Subject& subject = subjects_[index];
  const Ledger::Question question = ledger_.Ask(replica, index);
  const Verdict verdict =
      VerdictOf(subject.denial,
                site_.Call(replica, QuestionAbout(subject.denial, subject.credential), kPatience));
  const absl::Status judged = ledger_.Answer(question, verdict, engine::SystemClock().SinceBoot());
  if (!judged.ok()) {
    throw Violation(engine::MessageOf(judged));
  }
  return verdict;
}

void Denials::Watch(double rate) {
  const std::chrono::milliseconds rest(std::max(10, static_cast<int>(250 / rate)));
  stopping_ = false;
  for (int replica = 0; replica < kReplicas; ++replica) {
    watchers_.emplace_back("watcher", [this, replica, rest] {
      try {
        KeepAsking(replica, rest);
      } catch (const std::exception&) {
        const engine::MutexLock lock(mutex_);
        failure_ = failure_ ? failure_ : std::current_exception();
      }
    });
  }
}

// When the denials come back, the questions follow without a rest, which would count as time.
void Denials::KeepAsking(int replica, engine::Duration rest) {
  std::size_t next = 0;
  const auto ask = [&] {
    bool goes_on = true;
    while (goes_on) {
      const std::size_t index = next++ % subjects_.size();
      goes_on = Ask(replica, index) == Verdict::kDenies &&
                ledger_.Ask(replica, index).was_committed_again && !ledger_.HoldsSince(replica);
    }
    return stopping_.load();
  };
  support::WaitFor(ask, engine::Deadline::Infinite(), rest);
}

void Denials::AwaitEverywhere() {
  for (int replica = 0; replica < kReplicas; ++replica) {
    Await<Violation>("every lost denial holds on " + Numbered("replica", replica), [&] {
      ThrowIfViolated();
      return ledger_.HoldsSince(replica).has_value();
    });
  }
  stopping_ = true;
  watchers_.clear();
  ThrowIfViolated();
}

void Denials::Lift() {
  for (const Subject& subject : subjects_) {
    if (subject.denial.action == kKillAction) {
      site_.Insist(0, OperatorsPost("/api/v1/toggles/" + subject.denial.target + "/unkill"));
    }
  }
}

void Denials::ThrowIfViolated() {
  const engine::MutexLock lock(mutex_);
  if (failure_) {
    std::rethrow_exception(failure_);
  }
}

}  // namespace soak
