// A plane whose store can go back to a backup.

#pragma once

#include <filesystem>

#include "api/common/json_path.h"
#include "tests/control_plane/plane.h"

namespace plane {

class LostPlane : public Plane {
 protected:
  static constexpr char kKill[] = "/api/v1/experiments/opus-canary/kill";
  static constexpr char kUnkill[] = "/api/v1/experiments/opus-canary/unkill";
  static constexpr char kClusters[] = "/api/hyperfleet/v1/clusters";
  static constexpr char kWhy[] = R"({"reason":"errors"})";

  // Starts the servers on a store that has a record.
  void Begin() {
    StartTwo();
    ASSERT_EQ(a().Post("/api/v1/toggles/github-mcp/kill", kWhy).status, 200);
  }

  // Only a store on files can have several backups.
  void BackUp(const std::string& file = "backup.db") {
    if (GetParam() == "Files") {
      std::filesystem::remove(PathOf(file));
      const auto copy = support::RunHalo({"backup", "--data-dir", store->data_dir(), PathOf(file)});
      ASSERT_EQ(Must(copy).exit.code, 0);
    } else {
      last_tx_ = Must(support::SqlValue(store->owner_url(), "select max(tx) from halo_journal"));
    }
  }

  // Nothing tells the database of this, as after a disk was rolled back. A server on files must be
  // stopped.
  void PutBack(const std::string& file = "backup.db") {
    if (GetParam() != "Files") {
      Must(support::Sql(store->owner_url(), "delete from halo_journal where tx > " + last_tx_));
      return;
    }
    std::filesystem::remove(store->data_dir() + "/halo.db-wal");
    std::filesystem::remove(store->data_dir() + "/halo.db-shm");
    std::filesystem::copy(PathOf(file), store->data_dir() + "/halo.db",
                          std::filesystem::copy_options::overwrite_existing);
    std::filesystem::remove(store->data_dir() + "/streams");
    Must(support::RunToSuccess(
        {.argv = {"sqlite3", store->data_dir() + "/halo.db",
                  "delete from halo_kv where cast(key as text) = 'recovery/location'"}},
        engine::Deadline::Infinite()));
  }

  void Lose() {
    const std::string before = b().Get("/api/v1/recovery").At("/losses");
    if (GetParam() == "Files") {
      Must(a().server->Stop());
      PutBack();
      Start();
    } else {
      PutBack();
      // Within one incarnation, a replica may find a stream's loss only at its look once a second.
      for (const Replica* replica : {&a(), &b()}) {
        const int beats = Counter(*replica, "halo_heartbeats_total");
        Eventually([&] { return Counter(*replica, "halo_heartbeats_total") >= beats + 3; });
      }
    }
    for (const Replica* replica : {&a(), &b()}) {
      ASSERT_TRUE(Eventually([&] {
        const Answer recovery = replica->Get("/api/v1/recovery");
        return recovery.At("/recovering") == "false" && recovery.At("/losses") != before &&
               replica->Get("/readyz").status == 200;
      })) << replica->server->process().Stderr();
    }
  }

  static int Counter(const Replica& replica, const std::string& name) {
    const std::string text = replica.Get("/metrics").body;
    return std::stoi(text.substr(text.find("\n" + name + " ") + name.size() + 2));
  }
  static std::vector<std::string> Rows(const Answer& answer, const char* list) {
    std::vector<std::string> rows;
    for (const api::JsonValue& row : api::ListAt(answer.json, list)) {
      rows.push_back(api::TextAt(row, "action"));
    }
    return rows;
  }
  static std::vector<std::string> Recovered(const Replica& replica) {
    return Rows(replica.Get("/api/v1/audit?limit=100&actor=halo-recovery"), "entries");
  }
  std::vector<std::string> Listed(std::size_t count) {
    Eventually([&] { return a().Get("/api/v1/recovery").At("/total") == std::to_string(count); });
    return Rows(a().Get("/api/v1/recovery"), "writes");
  }
  static bool IsKilled(const Replica& replica) {
    const Answer list = replica.Get("/api/v1/killswitch");
    EXPECT_EQ(list.status, 200) << list.body;
    return list.body.find("opus-canary") != std::string::npos;
  }
  std::string Cluster(const std::string& name) {
    const Answer made =
        a().Post(kClusters, R"({"kind":"Cluster","spec":{},"name":")" + name + "\"}");
    EXPECT_EQ(made.status, 201) << made.body;
    return made.At("/href");
  }
  Answer Send(const char* method, const std::string& path, const std::string& body = "") {
    return a().Call({method, path, body, support::HaloServer::Admin()});
  }
  support::Finished Recover(std::vector<std::string> args) {
    args.insert(args.begin(), "recover");
    return AsOperator(std::move(args));
  }
  support::Finished AsOperator(std::vector<std::string> args) {
    args.insert(args.begin(), support::Program("halo"));
    return Must(support::RunProcess(
        {.argv = args,
         .env = {"HALO_SERVER=" + a().server->url(),
                 "HALO_TOKEN=" + support::HaloServer::Admin()[0].second.substr(7)}},
        engine::Deadline::After(std::chrono::seconds(30))));
  }
  // Runs `halo recover confirm` or `waive` on the store itself.
  support::Finished Order(const std::string& command) {
    return Must(support::RunHalo({"recover", command, store->flags()[0], store->flags()[1],
                                  "--reason", "ticket 7", "--yes"}));
  }
  Answer EraseAlice() {
    const std::string order = R"({"user":"alice@example.com","reason":"ticket"})";
    return a().Post(a().Post("/api/v1/users/erase", order).At("/confirm").substr(5), order,
                    As(kCarol));
  }
  static std::size_t CountLostFiles(const std::string& folder) {
    std::size_t count = 0;
    for (const auto& file : std::filesystem::directory_iterator(folder)) {
      count += file.path().filename().string().starts_with("lost-") ? 1U : 0U;
    }
    return count;
  }
  int StatusFor(const Device& device) {
    return a().Get("/api/v1/fleet/killswitch", Bearer(device.token)).status;
  }

 private:
  std::string last_tx_;
};

}  // namespace plane
