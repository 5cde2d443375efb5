#include "tests/control_plane/erasure/fixture.h"

#include <filesystem>
#include <fstream>
#include <sstream>

#include "engine/base/bytes.h"
#include "engine/base/text.h"
#include "tests/control_plane/scim/calls.h"

namespace plane::erasure_cases {
namespace {

bool HasAliceAddress(std::string_view bytes) {
  const std::string lower = engine::LowerCase(bytes);
  for (auto at = lower.find(kAlice); at != std::string::npos; at = lower.find(kAlice, at + 1)) {
    if (at == 0 || lower[at - 1] != 'm') {
      return true;
    }
  }
  return false;
}

std::string OutputOf(const std::vector<std::string>& argv) {
  const auto run = Must(support::RunProcess({argv}, engine::Deadline::Infinite()));
  EXPECT_EQ(run.exit.code, 0) << run.out << run.err;
  return run.out;
}

// A dump has each bytea as `\\x` and hexadecimal digits.
std::string WithByteaDecoded(std::string_view dump) {
  std::string bytes;
  for (auto at = dump.find(R"(\\x)"); at != std::string_view::npos; at = dump.find(R"(\\x)")) {
    const auto end = dump.find_first_not_of("0123456789abcdef", at + 3);
    bytes.append(dump.substr(0, at))
        .append(engine::FromHex(dump.substr(at + 3, end - at - 3)).value());
    dump.remove_prefix(end);
  }
  return bytes.append(dump);
}

}  // namespace

bool HasTraceOfAlice(std::string_view bytes) {
  const std::string lower = engine::LowerCase(bytes);
  const auto has = [&lower](const char* text) { return lower.find(text) != std::string::npos; };
  return HasAliceAddress(bytes) || has("wonder-") || has("al.os") || has("liddell");
}

std::string BytesOfFile(const std::string& path) {
  std::ostringstream bytes;
  bytes << std::ifstream(path, std::ios::binary).rdbuf();
  return bytes.str();
}

void ErasurePlane::SetUp() {
  Plane::SetUp();
  flags["scim-token-sha256-file"] = Write("scim", api::TokenHash(kScimToken));
  Replace("policy/halos.yaml", "  enabled: true\n",
          "  enabled: true\n  requestable: [ring-opt-in]\n");
  Write("policy/beta.yaml",
        "apiVersion: halos.dev/v1\nkind: Ring\nname: beta\norder: -1\nprofile: base\n"
        "membership:\n  users:\n    - bob@example.com\n  optIn: true\n");
  Replace("policy/policy.yaml", "upstreams:",
          "budgets: [{name: person, scope: user, window: rolling, period: 24h, limitUSD: 10, "
          "action: warn}]\n"
          "upstreams:");
}

Device ErasurePlane::EnrollAndReport(const std::string& user, const std::string& hostname) {
  const std::string token = a().Post("/api/v1/launch/laptop", "", Session(user)).At("/token");
  Device device = DeviceIn(a().Post("/api/v1/enroll", R"({"token":")" + token + "\"}", {}));
  const std::string report = R"({"hostname":")" + hostname + "\"}";
  EXPECT_EQ(a().Post("/api/v1/fleet/report", report, Bearer(device.token)).status, 204);
  return device;
}

int ErasurePlane::StatusOfDevice(const Replica& replica, const Device& device) {
  return replica.Get("/api/v1/fleet/ring", Bearer(device.token)).status;
}

std::string ErasurePlane::AskForErasure(const std::string& order) {
  const Answer asked = a().Post(kEraseRoute, order);
  EXPECT_EQ(asked.Said(), "202");
  return kEraseRoute + ("/" + asked.At("/id")) + "/confirm";
}

Answer ErasurePlane::EraseAlice() {
  return b().Post(AskForErasure(), kAliceOrder, As(kCarol));
}

std::vector<std::pair<std::string, std::string>> ErasurePlane::JournalRows() {
  const std::string from = " from halo_journal join halo_streams using (stream_id)";
  std::istringstream lines(
      GetParam() == "Files"
          ? OutputOf({"sqlite3", "-readonly", "-cmd", ".timeout 30000",
                      store->data_dir() + "/halo.db", "select name, lower(hex(record))" + from})
          : OutputOf({"psql", "-XAt", "-d", store->owner_url(), "-c",
                      "select name, encode(record, 'hex')" + from}));
  std::vector<std::pair<std::string, std::string>> rows;
  for (std::string name, hex; std::getline(lines, name, '|') && std::getline(lines, hex);) {
    rows.emplace_back(name, engine::FromHex(hex).value());
  }
  return rows;
}

std::map<std::string, int> ErasurePlane::RowsWithHerAddress() {
  std::map<std::string, int> counts;
  for (const auto& [stream, record] : JournalRows()) {
    if (HasAliceAddress(record) || record.find("a.liddell@") != std::string::npos) {
      ++counts[stream];
    }
  }
  return counts;
}

std::vector<std::string> ErasurePlane::Traces(const std::vector<std::string>& retained) {
  std::map<std::string, std::string> places;
  if (GetParam() != "Files") {
    places["dump"] = WithByteaDecoded(OutputOf({"pg_dump", "-d", store->owner_url()}));
  }
  for (const auto& file : std::filesystem::recursive_directory_iterator(PathOf(""))) {
    const std::string path = file.path();
    // The audit's own snapshots have its index of actors.
    if ((path.find("snapshot-") != std::string::npos ||
         path.find("halo.db") != std::string::npos) &&
        path.find("snapshot-audit") == std::string::npos) {
      places[path] = BytesOfFile(path);
    }
  }
  std::vector<std::string> traces;
  const auto rows = JournalRows();
  for (auto& [place, bytes] : places) {
    for (const auto& [stream, record] : rows) {
      if ((stream == "audit" || std::ranges::count(retained, stream) > 0) &&
          HasTraceOfAlice(record)) {
        for (auto at = bytes.find(record); at != std::string::npos; at = bytes.find(record, at)) {
          bytes.erase(at, record.size());
        }
      }
    }
    if (HasTraceOfAlice(bytes)) {
      traces.push_back(place);
    }
  }
  return traces;
}

void ErasurePlane::Verify(const std::string& what) {
  OutputOf({support::Program("halo"), what, "verify", store->flags()[0], store->flags()[1]});
}

}  // namespace plane::erasure_cases
