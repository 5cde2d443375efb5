// A plane with SCIM whose store can go to any of its backups, earlier or later. On files the server
// restarts. On Postgres another database server takes over under a running replica.

#pragma once

#include "engine/base/bytes.h"
#include "engine/base/sha256.h"
#include "tests/control_plane/lost/lost_plane.h"

namespace plane {

class RestorePlane : public LostPlane {
 protected:
  void SetUp() override {
    const auto url = [this](const std::string& name) { return cluster_->Url(name); };
    LostPlane::SetUp();
    if (GetParam() != "Files") {
      cluster_ = Must(support::PostgresCluster::Start({.settings = {{"fsync", "off"}}}));
      // The first store's directory has the policy and the keys.
      first_store_ = std::exchange(store, Must(support::TestStore::OnCluster(*cluster_, url)));
    }
    flags["scim-token-sha256-file"] = Write("scim", engine::ToHex(engine::Sha256Of("the-idp")));
    flags["cache-dir"] = PathOf("cache");
    Start();
    ASSERT_EQ(a().Post("/api/v1/toggles/github-mcp/kill", kWhy).status, 200);
  }
  void TearDown() override { a() = {}; }

  // Returns the number of the new backup.
  std::size_t Save() {
    if (cluster_ == nullptr) {
      BackUp(std::to_string(backups_.size()));
    }
    backups_.push_back(cluster_ ? Must(support::PostgresCluster::Restore(*cluster_)) : nullptr);
    return backups_.size() - 1;
  }

  // Returns when the recovery is over. `before_start` runs only on files.
  void Restore(std::size_t backup, const std::function<void()>& before_start = [] {}) {
    EXPECT_EQ(a().Get("/api/v1/audit").status, 200);
    if (cluster_ == nullptr) {
      Must(a().server->Stop());
      PutBack(std::to_string(backup));
      before_start();
      Start();
    } else {
      Must(cluster_->Stop(support::StopMode::kImmediate));
      Must(cluster_->TakeDataOf(*backups_.at(backup)));
      Must(cluster_->StartAgain());
    }
    EXPECT_TRUE(Eventually([&] {
      return a().Get("/api/v1/killswitch").status == 200 && a().Get("/readyz").status == 200 &&
             CountLostFiles(flags["cache-dir"]) == 0;
    })) << a().server->process().Stderr();
  }

  Answer Scim(const char* method, const std::string& path, const std::string& body = "") {
    return a().Call({method, "/scim/v2/" + path, body, Bearer("the-idp")});
  }
  // These two return a path.
  std::string AddUser(const std::string& name) {
    return "Users/" + Scim("POST", "Users", R"({"userName":")" + name + "\"}").At("/id");
  }
  std::string AddPool(const std::string& cluster, const std::string& name) {
    return a()
        .Post(cluster + "/nodepools", R"({"kind":"NodePool","spec":{},"name":")" + name + "\"}")
        .At("/href");
  }
  void Patch(const std::string& path, const std::string& operation) {
    EXPECT_EQ(Scim("PATCH", path, R"({"Operations":[)" + operation + "]}").status, 200);
  }
  void SetActive(const std::string& user, bool is_active) {
    Patch(user, std::string(R"({"op":"replace","path":"active","value":)") +
                    (is_active ? "true}" : "false}"));
  }
  Device EnrollAs(const std::string& user) {
    const std::string token = a().Post("/api/v1/launch/laptop", "", Session(user)).At("/token");
    return DeviceIn(a().Post("/api/v1/enroll", R"({"token":")" + token + "\"}", {}));
  }
  bool IsActive(const std::string& resource) {
    const Answer answer = a().Get(resource);
    return answer.status == 200 && answer.At("/deleted_time") == "<absent>";
  }
  Answer ApplyAll() {
    Answer answer = a().Post("/api/v1/recovery/apply", R"({"all":true})");
    EXPECT_EQ(answer.status, 200) << answer.body;
    return answer;
  }

 private:
  std::unique_ptr<support::TestStore> first_store_;
  std::unique_ptr<support::PostgresCluster> cluster_;
  std::vector<std::unique_ptr<support::PostgresCluster>> backups_;
};

}  // namespace plane
