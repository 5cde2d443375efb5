// The part of Client that changes the kind Disk and its resources.

#include "engine/base/thread.h"
#include "tests/simulation/client.h"

namespace simulation {
namespace {

const std::string kDiskKind = "/api/v1/kinds/Disk";
const std::string kDisks = "/api/hyperfleet/v1/disks/";

int DrawDiskSize() {
  return 1 + static_cast<int>(Below(5));
}

}  // namespace

void Client::ChangeKindUnderLoad(Replica& replica) {
  // The stranger's history is made before the first seed, so it must be clean without any guard.
  if (replicas_.size() == 1) {
    return;
  }
  const Disks& disks = checker_.DisksAt(database_.head());
  const bool deletes = disks.maximum && OneIn(4);
  if (deletes) {
    for (const auto& [id, size] : disks.sizes) {
      Send(replica, "DELETE", kDisks + id);
    }
  }
  std::deque<engine::Thread> writers;
  for (Replica& each : replicas_) {
    writers.emplace_back("writer", [this, &each] {
      // About half of the writes begin before the kind's change commits.
      Sleep(std::chrono::microseconds(Below(6000)));
      WriteDisk(each);
    });
  }
  if (deletes) {
    Send(replica, "DELETE", kDiskKind);
  } else {
    DefineDisks(DrawDiskSize(), replica);
  }
}

void Client::DefineDisks(int maximum, Replica& replica) {
  Send(replica, "PUT", kDiskKind + "?confirm=All",
       absl::StrFormat(R"({"kind":"Disk","plural":"disks","schema_rules":%s,)"
                       R"("schema":{"properties":{"size":{"maximum":%d}}}})",
                       OneIn(2) ? "true" : "false", maximum));
}

int Client::AddDisk(int size, Replica& replica) {
  const std::string body =
      absl::StrFormat(R"({"kind":"Disk","name":%s,"spec":{"size":%d}})", NewName("disk"), size);
  return Send(replica, "POST", kDisks, body).status;
}

void Client::WriteDisk(Replica& replica) {
  const Checker::Window window = checker_.OpenWindow();
  const auto& sizes = checker_.DisksAt(database_.head()).sizes;
  const std::string id = sizes.empty() || OneIn(3) ? "" : sizes.begin()->first;
  const int size = DrawDiskSize();
  const std::string identity = id.empty() ? R"(,"kind":"Disk","name":)" + NewName("disk") : "";
  const std::string collection = OneIn(3) ? "/api/hyperfleet/v1/resources/" : kDisks;
  const api::Response answer = Send(replica, id.empty() ? "POST" : "PATCH", collection + id,
                                    absl::StrFormat(R"({"spec":{"size":%d}%s})", size, identity));
  // Only a disaster excuses a 503 or a missing answer.
  const bool is_refused =
      story_.totals.disasters == 0 ? answer.status / 100 != 2 : answer.status / 100 == 4;
  if (is_refused && checker_.WasAlwaysAllowed(window, id, size)) {
    story_.Fail(absl::StrFormat("an allowed spec is refused: %s answers the size %d with %d %s",
                                replica.name, size, answer.status, answer.body));
  }
}

}  // namespace simulation
