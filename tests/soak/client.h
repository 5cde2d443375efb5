// Client sends the soak's operations to the replicas, and tells the checker what they answered.
//
// One thread for each client. Calls block, and throw a Violation if an answer contradicts the
// model.

#pragma once

#include <atomic>
#include <deque>
#include <map>

#include "tests/soak/model.h"
#include "tests/soak/site.h"

namespace soak {

// All clients share this knowledge. It is thread-safe.
struct Shared {
  struct Resource {
    std::string id;
    std::string etag;  // Empty after a list.
    model::Mark born = 0;
    model::Mark value = 0;
  };
  struct Device {
    std::string name;
    std::string enrollment_token = {};
    plane::Device enrolled = {};
    bool is_backed_up = false;
  };
  struct Session {
    std::string user;
    model::Mark mark = 0;
    support::HttpHeaders cookie;
  };

  Checker checker;
  std::atomic<model::Mark> last_mark = 0;
  // True while the primary may show commits that no standby has.
  std::atomic<bool> unreplicated = false;
  std::array<std::atomic<std::int64_t>, 4> outcomes = {};  // Counts by Outcome.

  engine::Mutex mutex;
  std::map<std::string, Resource> resources ABSL_GUARDED_BY(mutex);
  std::vector<Device> devices ABSL_GUARDED_BY(mutex);
  std::deque<Session> sessions ABSL_GUARDED_BY(mutex);
};

class Client {
 public:
  // A client that does not roam talks only to `home`, so a paused replica cannot hold all of them.
  Client(const Site& site, Shared& shared, std::uint64_t seed, int home, bool roams)
      : site_(site), shared_(shared), random_(seed), home_(home), roams_(roams) {}

  void DoAnything();
  // Resends the batch of usage that is unacknowledged, if any. Returns true when none is left.
  bool Finish();
  // Reads every object at home, each until it gets an answer.
  void ReadEverything();
  // Patches every resource that was last seen to exist. Returns whether all patches succeeded.
  bool PatchEverything();
  // Makes a few writes of each kind, so that a loss takes some even at a low rate.
  void ChangeSomeOfEach();
  // Tries to change the kill list, whatever it has now.
  void FlipKill();
  // Returns whether the replica answered.
  bool ReadKills(int replica);

 private:
  using Answer = plane::Answer;
  // Puts a success into the model's words.
  using Reader = std::function<std::string(const Answer&)>;
  struct Exchange {
    Result result = {};
    Answer answer = {};

    bool answered() const {
      return result.outcome == Outcome::kAnswered || result.outcome == Outcome::kTentative;
    }
    bool succeeded() const { return result.outcome == Outcome::kAnswered && answer.status < 300; }
  };
  enum class Kind { kRead, kWrite, kKeyedWrite };
  struct Batch {
    Checker::Ticket ticket;
    std::string body;
    bool may_have_counted = false;
  };

  int Below(std::size_t bound) { return static_cast<int>(random_.Below(bound)); }
  int AnyReplica() { return roams_ ? Below(kReplicas) : home_; }
  Exchange Send(int replica, support::HttpRequest request, Kind kind, const Reader& reader);
  Exchange SendWithRetries(support::HttpRequest request, const Reader& reader);
  std::optional<Checker::Ticket> Begin(Operation operation, int replica);
  void End(const Checker::Ticket& ticket, const Result& result);
  Exchange Run(Operation operation, int replica, const support::HttpRequest& request, Kind kind,
               const Reader& reader = {});

  void ChangeResource(const std::string& name, Kind kind);
  Shared::Resource Known(const std::string& name);
  bool Patch(const std::string& name, const Shared::Resource& known, bool is_conditional,
             Kind kind);
  bool ReadResource(const std::string& name, int replica);
  void Learn(const std::string& name, const Exchange& exchange, const std::string& pointer);
  void ChangeKill();
  Exchange SetKill(const std::string& toggle, bool kills);
  void ChangeDevice();
  void Enroll(const Shared::Device& device);
  bool UseDevice(const Shared::Device& device, int replica);
  void ChangeSessions();
  bool UseSession(const Shared::Session& session, int replica);
  void Spend(const std::string& subject);
  bool ReadSpent(const std::string& subject, int replica);
  std::optional<Shared::Device> AnyDevice();
  std::optional<Shared::Session> AnySession();

  const Site& site_;
  Shared& shared_;
  support::SeededRandom random_;
  const int home_;
  const bool roams_;
  std::optional<Batch> batch_;
};

}  // namespace soak
