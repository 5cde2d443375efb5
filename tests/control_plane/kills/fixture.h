// KillPlane adds kills, and direct access to the store, to the fixture of the control plane.

#pragma once

#include "api/cli/store/storage.h"
#include "engine/base/thread.h"
#include "projections/kill_list.h"
#include "tests/control_plane/kills/client.h"
#include "tests/support/row_builder.h"

namespace plane {

inline constexpr char kKill[] = "/api/v1/experiments/opus-canary/kill";
inline constexpr char kUnkill[] = "/api/v1/experiments/opus-canary/unkill";
inline constexpr char kKillToggle[] = "/api/v1/toggles/github-mcp/kill";
inline constexpr char kAuditPath[] = "/api/v1/audit";

inline Answer Kill(const Replica& replica, const std::string& name) {
  return replica.Post("/api/v1/experiments/" + name + "/kill", kReason);
}

inline std::string KillRecord(const std::string& name) {
  engine::Footprint unused;
  return projections::ProposeKill({name, true, "ops", ""}, projections::ProvenKillList(), unused)
      .records[0]
      .payload;
}

// Runs `task` with the numbers below `count`, all at once.
inline void InParallel(int count, const std::function<void(int)>& task) {
  std::vector<engine::Thread> threads;
  threads.reserve(count);
  for (int i = 0; i < count; ++i) {
    threads.emplace_back("client", [&task, i] { EXPECT_NO_THROW(task(i)); });
  }
}

class KillPlane : public Plane {
 protected:
  void AllowAnyName() {
    flags.erase("policy-dir");
    portal.clear();
  }

  void Sql(const std::string& statements) { Must(support::Sql(store->owner_url(), statements)); }

  // A second call repairs the entry.
  void FlipAuditBit(int seq) {
    Sql("update halo_journal set record = set_byte(record, 20, get_byte(record, 20) # 1) where "
        "stream_id = 1 and position = " +
        std::to_string(seq));
  }

  // Appends through the engine. No server may have the data directory.
  std::vector<engine::Record> Append(engine::StreamId stream,
                                     const std::vector<std::string>& payloads) {
    api::cli::StorageFlags where;
    (GetParam() == "Files" ? where.data_dir : where.database_url_file) = store->flags()[1];
    Must(StartAnother().server->Stop());
    const auto opened = Must(api::cli::OpenStoreForWriting(where));
    const auto transaction = Must(opened->journal().Begin(support::Soon()));
    support::RowBuilder rows(Must(transaction->Read({})));
    for (const std::string& payload : payloads) {
      rows.Add(stream, "", payload);
    }
    Must(transaction->Append(rows.rows(), {}));
    Must(transaction->Commit(support::Soon()).why);
    return rows.rows();
  }

  void ExpectStoreVerifies() {
    for (const char* what : {"audit", "journal"}) {
      const auto run =
          Must(support::RunHalo({what, "verify", store->flags()[0], store->flags()[1]}));
      EXPECT_EQ(run.exit.code, 0) << run.err;
    }
  }
};

}  // namespace plane
