#include "tests/nemesis/store_users.h"

#include <filesystem>

#include <gmock/gmock.h>

#include "engine/read_models.h"
#include "engine/store.h"
#include "tests/support/poll.h"
#include "tests/support/status_matchers.h"

namespace nemesis {
namespace {

using engine::HistoryState;

bool Eventually(const std::function<bool()>& condition) {
  return support::WaitFor(condition, engine::Deadline::After(std::chrono::minutes(1)),
                          std::chrono::milliseconds(50));
}

class ServerUser final : public StoreUser {
 public:
  explicit ServerUser(const std::string& where) : StoreUser(where) {
    Start();
    Kill("first");
  }

  void Start() override {
    Stop();
    server_ = TryToStart().value();
  }
  void Stop() override {
    if (server_ != nullptr) {
      EXPECT_OK(std::exchange(server_, nullptr)->Stop());
    }
  }
  std::string Refusal() override { return TryToStart().status().ToString(); }

  void Deny() override { Kill("denied"); }
  void ExpectDenial(bool holds) override {
    support::HttpResponse list;
    ASSERT_TRUE(Eventually([&] { return (list = Get("/api/v1/killswitch")).status == 200; }));
    EXPECT_EQ(list.body.find("denied") != std::string::npos, holds) << list.body;
  }

  void ExpectState(HistoryState state) override {
    const auto says = [this](const char* path, const std::string& words) {
      return Get(path).body.find(words) != std::string::npos;
    };
    if (state == HistoryState::kUnknown) {
      ASSERT_TRUE(Eventually([&] { return says("/readyz", "nobody vouches"); }))
          << Get("/readyz").body;
      EXPECT_EQ(Get("/api/v1/killswitch").status, 503);
      return;
    }
    // A write shows that the process has reached the present database.
    ASSERT_NO_FATAL_FAILURE(Kill("later"));
    const std::string open = state == HistoryState::kWhole ? "false" : "true";
    EXPECT_TRUE(Eventually([&] {
      return Get("/readyz").status == 200 && says("/api/v1/recovery", "\"open\":" + open);
    })) << Get("/readyz").body
        << Get("/api/v1/recovery").body;
  }

 private:
  absl::StatusOr<std::unique_ptr<support::HaloServer>> TryToStart() {
    std::vector<std::string> flags = {"--cache-dir", PathOf("snapshots")};
    if (!where().starts_with('/')) {
      flags.emplace_back("--auto-migrate");
    }
    store_ = support::TestStore::At(StoreFlags()).value();
    return support::HaloServer::Start(*store_, flags);
  }
  support::HttpResponse Call(const support::HttpRequest& request) const {
    return support::HttpClient(server_->url()).Call(request).value_or(support::HttpResponse());
  }
  support::HttpResponse Get(const std::string& path) const {
    return Call({"GET", path, "", support::HaloServer::Admin()});
  }
  void Kill(const std::string& name) const {
    ASSERT_TRUE(Eventually([&] {
      return Call({"POST", "/api/v1/experiments/" + name + "/kill", R"({"reason":"errors"})",
                   support::HaloServer::Admin()})
                 .status == 200;
    }));
  }

  std::unique_ptr<support::TestStore> store_;
  std::unique_ptr<support::HaloServer> server_;
};

// It has two persons, a job, and a timer for each row of a table.
class ProgramUser final : public StoreUser {
 public:
  explicit ProgramUser(const std::string& where) : StoreUser(where) {
    Start();
    EXPECT_OK(store_->Write([this](const engine::Reader& state) -> engine::Decision {
      RETURN_IF_ERROR(keys_.Seal(state, "ada", "").status());
      return keys_.Seal(state, "ben", "").status();
    }));
  }

  void Start() override {
    Stop();
    store_ = TryToOpen().value();
    const auto fire = [this](const engine::Reader& /*state*/, std::string_view key, int /*row*/) {
      return engine::Changes{alarms_.Remove(std::string(key))};
    };
    timers_ = store_->RunWhenDue("fire", due_, fire).value();
    const auto copy = [this](const engine::Reader& /*state*/, const engine::Record& note) {
      return engine::Changes{copies_.Put(std::string(note.payload.view()), "")};
    };
    job_ = store_->SubscribeAsLeader("copy", notes_, copy).value();
  }
  void Stop() override {
    timers_.reset();
    job_.reset();
    store_.reset();
  }
  std::string Refusal() override { return TryToOpen().status().ToString(); }

  void Deny() override {
    EXPECT_OK(store_->Write(
        [this](const engine::Reader& /*state*/) { return engine::Changes{keys_.Erase("ada")}; }));
  }
  void ExpectDenial(bool holds) override {
    EXPECT_TRUE(Eventually([&] { return Has(keys_, "ada") == !holds; }));
    EXPECT_TRUE(Has(keys_, "ben"));
  }

  void ExpectState(HistoryState state) override {
    const std::string name = std::to_string(++checks_);
    ASSERT_TRUE(Eventually([&] { return store_->Read(alarms_, name).ok(); }));
    ASSERT_TRUE(Eventually([&] { return store_->Health().history.state == state; }))
        << store_->Health().history.sentence;
    ASSERT_OK(store_->Write([&](const engine::Reader& /*state*/) {
      return engine::Changes{alarms_.Put(name, ""), notes_.Append(name)};
    }));
    const auto waits = [](const engine::Job& job) {
      return job.status().message().find("halo recover confirm") != std::string::npos;
    };
    const bool fires = state == HistoryState::kWhole;
    const bool copies = state != HistoryState::kUnknown;
    EXPECT_TRUE(Eventually([&] { return fires ? !Has(alarms_, name) : waits(*timers_); }));
    EXPECT_TRUE(Eventually([&] { return copies ? Has(copies_, name) : waits(*job_); }));
    EXPECT_EQ(Has(alarms_, name), !fires);
    EXPECT_EQ(Has(copies_, name), copies);
    EXPECT_EQ(store_->Health().history.state, state);
    EXPECT_THAT(store_->Metrics(), testing::HasSubstr(fires ? "\nhalo_awaits_confirmation 0"
                                                            : "\nhalo_awaits_confirmation 1"));
  }

 private:
  static int One(std::string_view /*payload*/) { return 1; }

  absl::StatusOr<std::unique_ptr<engine::Store>> TryToOpen() const {
    return engine::Store::Open(
        where(), {keys_, alarms_, due_, notes_, copies_},
        {.lease_ttl = std::chrono::seconds(3), .snapshot_dir = PathOf("snapshots")});
  }
  template <class State>
  bool Has(const engine::Table<State>& table, const std::string& key) const {
    return store_
        ->Query([&](const engine::Reader& state) { return state.Find(table, key) != nullptr; })
        .value();
  }

  const engine::StateCodec<int> codec_{.save = [](int /*row*/) { return std::string(); },
                                       .load = One};
  const engine::PersonKeys keys_{1, "keys"};
  const engine::StateTable<int> alarms_{2, "alarms", One, codec_};
  const engine::DueIndex<int> due_{alarms_, "due",
                                   [](int /*row*/) { return std::optional(engine::Timestamp{1}); }};
  const engine::EventLog notes_{3, "notes"};
  const engine::StateTable<int> copies_{4, "copies", One, codec_};
  int checks_ = 0;
  std::unique_ptr<engine::Store> store_;
  std::unique_ptr<engine::Job> job_;
  std::unique_ptr<engine::Job> timers_;
};

}  // namespace

std::unique_ptr<StoreUser> StoreUser::Server(const std::string& where) {
  return std::make_unique<ServerUser>(where);
}

std::unique_ptr<StoreUser> StoreUser::Program(const std::string& where) {
  return std::make_unique<ProgramUser>(where);
}

void StoreUser::RemoveSnapshots() const {
  std::filesystem::remove_all(PathOf("snapshots"));
}

std::vector<std::string> StoreUser::StoreFlags() const {
  if (where_.starts_with('/')) {
    return {"--data-dir", where_};
  }
  return {"--database-url-file", files_->Write("url", where_).value()};
}

std::string StoreUser::Halo(std::vector<std::string> words) const {
  std::ranges::copy(StoreFlags(), std::back_inserter(words));
  const support::Finished run = support::RunHalo(words).value();
  return run.out + run.err;
}

}  // namespace nemesis
