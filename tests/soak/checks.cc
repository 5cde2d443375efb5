#include "tests/soak/checks.h"

#include <sstream>
#include <thread>

#include <absl/strings/str_format.h>

#include "tests/soak/violation.h"

namespace soak {
namespace {

bool RefusedSnapshotForCompaction(const std::string& log) {
  std::istringstream lines(log);
  for (std::string line; std::getline(lines, line);) {
    if (Occurrences(line, "refused a snapshot") > 0 && Occurrences(line, "compacted") > 0) {
      return true;
    }
  }
  return false;
}

}  // namespace

std::int64_t Occurrences(const std::string& text, const std::string& part) {
  std::int64_t count = 0;
  for (std::size_t at = text.find(part); at != std::string::npos; at = text.find(part, at + 1)) {
    ++count;
  }
  return count;
}

void Checks::Settle() {
  // A write's deadline is at most one timeout after its answer. A write that was sent before then
  // holds the journal's lock, so it has ended when the writes of AwaitService are acknowledged.
  const engine::Duration expired =
      engine::SystemClock().SinceBoot() - site_.request_timeout() - std::chrono::seconds(1);
  for (int replica = 0; replica < kReplicas; ++replica) {
    site_.AwaitService(replica);
  }
  load_.Pause();
  load_.shared().unreplicated = false;
  load_.shared().checker.Expire(expired);
  load_.ReadEverything();
  CompareDigests();
  CompareAlarms();
}

void Checks::SettleFully() {
  Settle();
  while (load_.shared().checker.HasOpenOperations()) {
    std::this_thread::sleep_for(site_.request_timeout() / 2);
    Settle();
  }
}

// Background work also appends, so the replicas may need several looks to meet at one position.
void Checks::CompareDigests() const {
  Await<Violation>("all replicas are at the same positions", [this] {
    std::map<std::string, std::string> digests;
    int count = 0;
    for (int replica = 0; replica < kReplicas; ++replica) {
      const plane::Answer answer = site_.Get(replica, "/api/v1/streams");
      count = answer.Count("/streams");
      for (int i = 0; i < count; ++i) {
        const std::string stream = absl::StrFormat("/streams/%d/", i);
        const std::string place =
            answer.At(stream + "name") + " at " + answer.At(stream + "position");
        const std::string digest = answer.At(stream + "state_digest");
        if (const auto& first = digests.emplace(place, digest).first->second; first != digest) {
          throw Violation(absl::StrFormat("%s has the digest %s on replica-%d and %s on another",
                                          place, digest, replica, first));
        }
      }
    }
    return std::ssize(digests) == count;
  });
}

void Checks::CompareAlarms() {
  std::map<pid_t, std::int64_t> changes;
  for (int replica = 0; replica < kReplicas; ++replica) {
    const pid_t pid = site_.process(replica).pid();
    changes[pid] = site_.Metric(replica, "halo_history_changes_total");
    if (history_changes_.contains(pid) && history_changes_[pid] != changes[pid]) {
      throw Violation(Numbered("replica", replica) + " found its history changed without a loss");
    }
    if (!history_changes_.contains(pid) && RefusedSnapshotForCompaction(site_.Log(replica))) {
      throw Violation(Numbered("replica", replica) +
                      " replayed all streams, because one was compacted past its snapshot");
    }
    if (site_.Metric(replica, "halo_replica_digest_mismatch_total") > 0) {
      throw Violation(Numbered("replica", replica) + " reported a digest mismatch");
    }
  }
  history_changes_ = std::move(changes);
}

void Checks::VerifyStore() {
  site_.Inspect({"journal", "verify"});
  site_.Inspect({"audit", "verify"});
  const std::string audit = site_.Inspect({"journal", "cat", "--stream", "audit"});
  // A recovery also appends records that only raise the kill list's version.
  const std::int64_t kills =
      Occurrences(site_.Inspect({"journal", "cat", "--stream", "killswitch"}), "\"toggle:");
  for (const auto& [stream, action, records] :
       {std::tuple("resources", R"("action":"resource.)", StreamFigure("resources", "head")),
        std::tuple("killswitch", R"("action":"toggle.)", kills)}) {
    if (const std::int64_t entries = Occurrences(audit, action); entries != records) {
      throw Violation(absl::StrFormat("%s has %d records, and the audit has %d entries for them",
                                      stream, records, entries));
    }
  }
}

std::int64_t Checks::StreamFigure(const std::string& stream, const std::string& member) const {
  const plane::Answer answer = site_.Get(0, "/api/v1/streams");
  for (int i = 0; i < answer.Count("/streams"); ++i) {
    if (answer.At(absl::StrFormat("/streams/%d/name", i)) == stream) {
      const std::string figure = answer.At(absl::StrFormat("/streams/%d/%s", i, member));
      return figure == "<absent>" ? 0 : std::stoll(figure);
    }
  }
  throw std::runtime_error("the server has no stream " + stream);
}

}  // namespace soak
