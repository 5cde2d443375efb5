// The table of events in docs/reference/lost-write-cases.md. Each case happens to several stores at
// once: to those of a server and of a program, with a process that survives, with only its
// snapshots, and with nothing.

#include <filesystem>

#include <absl/strings/str_format.h>
#include <gmock/gmock.h>

#include "tests/nemesis/store_users.h"
#include "tests/support/logs.h"
#include "tests/support/poll.h"
#include "tests/support/status_matchers.h"

namespace nemesis {
namespace {

using engine::HistoryState;
using support::PostgresCluster;
using support::StopMode;
using testing::HasSubstr;
using enum HistoryState;

enum Survivor : std::uint8_t { kProcess, kSnapshots, kNothing };

class VouchingTest : public testing::Test {
 protected:
  struct Site {
    std::string name;
    Survivor survivor;
    std::unique_ptr<StoreUser> user;
  };

  void SetUp() override { support::ExpectErrorLogs(); }

  void AddSites(std::initializer_list<Survivor> survivors,
                const std::function<std::string(const std::string& name)>& make_store) {
    for (const Survivor survivor : survivors) {
      for (const auto& [kind, start] :
           {std::pair("server", &StoreUser::Server), {"program", &StoreUser::Program}}) {
        const std::string name = absl::StrFormat("%s_%d", kind, survivor);
        sites_.push_back({name, survivor, start(make_store(name))});
      }
    }
  }

  // Each store gets its denial, and the processes that do not survive end.
  void DenyAndStop() {
    for (const Site& site : sites_) {
      site.user->Deny();
      if (site.survivor != kProcess) {
        site.user->Stop();
      }
      if (site.survivor == kNothing) {
        site.user->RemoveSnapshots();
      }
    }
  }

  // `states` has one for each Survivor. Whoever remembers a lost denial makes it hold again.
  void Expect(std::array<HistoryState, 3> states, bool has_lost_denial) {
    for (const Site& site : sites_) {
      if (site.survivor != kProcess) {
        site.user->Start();
      }
    }
    for (const Site& site : sites_) {
      SCOPED_TRACE(site.name);
      const HistoryState state = states.at(site.survivor);
      ASSERT_NO_FATAL_FAILURE(site.user->ExpectState(state));
      // The verdict binds the next process too.
      if (site.survivor != kSnapshots) {
        ASSERT_TRUE(DoctorSays(*site.user, state));
        site.user->Start();
        ASSERT_NO_FATAL_FAILURE(site.user->ExpectState(state));
      }
      const bool is_server = site.name.starts_with("server");
      const bool is_remembered = has_lost_denial && site.survivor != kNothing;
      if (state == kUnknown || (state == kKnownLoss && !is_server)) {
        Confirm(*site.user);
        ASSERT_NO_FATAL_FAILURE(
            site.user->ExpectState(is_server && is_remembered ? kKnownLoss : kWhole));
      }
      site.user->ExpectDenial(!has_lost_denial || is_remembered);
    }
  }

  static bool DoctorSays(const StoreUser& user, HistoryState state) {
    const char* words = state == kWhole       ? "the store is whole, and"
                        : state == kKnownLoss ? "the store has a known loss, and"
                                              : "nobody vouches for it";
    const std::string said = user.Halo({"doctor"});
    EXPECT_THAT(said, HasSubstr(words));
    return said.find(words) != std::string::npos;
  }

  // Only one process at a time can open a directory.
  static void Confirm(StoreUser& user) {
    const bool is_directory = user.where().starts_with('/');
    if (is_directory) {
      user.Stop();
    }
    EXPECT_EQ(user.Halo({"recover", "confirm", "--reason", "checked", "--yes"}),
              "confirmed the restore\n");
    if (is_directory) {
      user.Start();
    }
  }

  void Move(const char* flag, const std::function<std::string(const Site&)>& make_target) {
    for (const Site& site : sites_) {
      StoreUser& user = *site.user;
      const std::string target = make_target(site);
      const std::string named =
          target.starts_with('/') ? target : files_->Write("target", target).value();
      EXPECT_THAT(user.Halo({"store", "copy", "--move", flag, named}), HasSubstr("has moved"));
      EXPECT_THAT(user.Refusal(), HasSubstr("halo store reclaim"));
      user.MoveTo(target);
    }
  }

  static void Run(const std::vector<std::string>& argv) {
    ASSERT_OK(support::RunToSuccess({.argv = argv}, engine::Deadline::Infinite()));
  }

  const std::unique_ptr<support::PrivateDirectory> files_ =
      support::PrivateDirectory::Make().value();
  std::unique_ptr<PostgresCluster> primary_;
  std::unique_ptr<PostgresCluster> standby_;
  std::vector<Site> sites_;
};

class VouchingOnPostgresTest : public VouchingTest {
 protected:
  void SetUp() override {
    VouchingTest::SetUp();
    primary_ =
        PostgresCluster::Start({.settings = {{"fsync", "off"}, {"wal_keep_size", "1GB"}}}).value();
  }

  void StartSites(std::initializer_list<Survivor> survivors = {kProcess, kSnapshots, kNothing}) {
    AddSites(survivors, std::bind_front(&VouchingOnPostgresTest::NewDatabase, this));
  }
  void StartSitesBesideStandby() {
    standby_ = PostgresCluster::StartStandby(*primary_, "standby").value();
    StartSites();
    AwaitStandby();
  }

  std::string NewDatabase(const std::string& name) const {
    EXPECT_OK(support::Sql(primary_->Url("postgres"), "create database " + name));
    return absl::StrFormat(
        "host=%s%s port=%d user=postgres dbname=%s", primary_->socket_directory(),
        standby_ == nullptr ? "" : "," + standby_->socket_directory(), primary_->port(), name);
  }
  std::string Value(const std::string& query) const {
    return support::SqlValue(primary_->Url("postgres"), query).value();
  }
  void AwaitStandby() const {
    const std::string has_all =
        "select pg_last_wal_replay_lsn() >= '" + Value("select pg_current_wal_lsn()") + "'";
    ASSERT_TRUE(support::WaitFor(
        [&] { return support::SqlValue(standby_->Url("postgres"), has_all).value() == "t"; },
        engine::Deadline::After(std::chrono::minutes(2)), std::chrono::milliseconds(50)));
  }
};

TEST_F(VouchingOnPostgresTest, ARestartAndACrash) {
  StartSites();
  DenyAndStop();
  ASSERT_OK(primary_->Stop(StopMode::kFast));
  ASSERT_OK(primary_->StartAgain());
  primary_->Kill();
  ASSERT_OK(primary_->StartAgain());
  Expect({kWhole, kWhole, kWhole}, /*has_lost_denial=*/false);
}

TEST_F(VouchingOnPostgresTest, ASwitchover) {
  StartSitesBesideStandby();
  DenyAndStop();
  ASSERT_OK(primary_->Stop(StopMode::kFast));
  ASSERT_OK(standby_->Promote());
  Expect({kWhole, kWhole, kWhole}, /*has_lost_denial=*/false);
}

TEST_F(VouchingOnPostgresTest, AFailoverWithoutALoss) {
  StartSitesBesideStandby();
  DenyAndStop();
  AwaitStandby();
  primary_->Kill();
  ASSERT_OK(standby_->Promote());
  Expect({kWhole, kWhole, kWhole}, /*has_lost_denial=*/false);
}

// If nothing survives, this is the first of the two caveats.
TEST_F(VouchingOnPostgresTest, AFailoverWithALoss) {
  StartSitesBesideStandby();
  ASSERT_OK(standby_->Set("primary_conninfo", ""));
  standby_->Reload();
  ASSERT_TRUE(
      support::WaitFor([&] { return Value("select count(*) from pg_stat_replication") == "0"; },
                       engine::Deadline::After(std::chrono::minutes(1))));
  DenyAndStop();
  primary_->Kill();
  ASSERT_OK(standby_->Promote());
  Expect({kKnownLoss, kKnownLoss, kWhole}, /*has_lost_denial=*/true);
}

TEST_F(VouchingOnPostgresTest, ADumpAndRestore) {
  StartSites();
  for (const Site& site : sites_) {
    const std::string dump = site.user->PathOf("dump");
    Run({"pg_dump", "-Fc", "-f", dump, site.user->where()});
    Run({"pg_restore", "-1", "-d", NewDatabase("restored_" + site.name), dump});
  }
  DenyAndStop();
  for (const Site& site : sites_) {
    ASSERT_OK(support::Sql(primary_->Url("postgres"), "drop database " + site.name + " (force)"));
    ASSERT_OK(
        support::Sql(primary_->Url("postgres"),
                     absl::StrFormat("alter database restored_%1$s rename to %1$s", site.name)));
  }
  Expect({kKnownLoss, kUnknown, kUnknown}, /*has_lost_denial=*/true);
}

// The stopped standby is the base backup, and the primary's log is the archive.
TEST_F(VouchingOnPostgresTest, ARecoveryToATime) {
  standby_ = PostgresCluster::StartStandby(*primary_, "standby").value();
  ASSERT_OK(standby_->Stop(StopMode::kFast));
  StartSites();
  const std::string time = Value("select clock_timestamp()");
  DenyAndStop();
  ASSERT_OK(primary_->Stop(StopMode::kFast));
  for (const auto& [name, value] : std::map<std::string, std::string>{
           {"primary_conninfo", ""},
           {"restore_command", "cp " + primary_->data_directory() + "/pg_wal/%f %p"},
           {"recovery_target_time", time},
           {"recovery_target_action", "promote"}}) {
    ASSERT_OK(standby_->Set(name, value));
  }
  ASSERT_OK(standby_->StartAgain());
  ASSERT_TRUE(support::WaitFor(
      [&] {
        return support::SqlValue(standby_->Url("postgres"), "select pg_is_in_recovery()")
                   .value_or("") == "f";
      },
      engine::Deadline::After(std::chrono::minutes(2)), std::chrono::milliseconds(50)));
  Expect({kKnownLoss, kUnknown, kUnknown}, /*has_lost_denial=*/true);
}

TEST_F(VouchingOnPostgresTest, APromotedBaseBackup) {
  StartSitesBesideStandby();
  ASSERT_OK(standby_->Stop(StopMode::kFast));
  DenyAndStop();
  primary_->Kill();
  ASSERT_OK(standby_->StartAgain());
  ASSERT_OK(standby_->Promote());
  Expect({kKnownLoss, kUnknown, kUnknown}, /*has_lost_denial=*/true);
}

TEST_F(VouchingOnPostgresTest, AnUpgradeOfPostgres) {
  StartSites();
  DenyAndStop();
  ASSERT_OK(primary_->Stop(StopMode::kFast));
  ASSERT_OK(primary_->Upgrade());
  ASSERT_OK(primary_->StartAgain());
  Expect({kWhole, kUnknown, kUnknown}, /*has_lost_denial=*/false);
}

// The command refuses a store that a process uses.
TEST_F(VouchingOnPostgresTest, AMoveByHalo) {
  StartSites({kSnapshots, kNothing});
  DenyAndStop();
  Move("--to-database-url-file", [this](const Site& site) {
    // The command would watch these for five seconds.
    EXPECT_OK(support::Sql(site.user->where(), "delete from halo_beats"));
    return NewDatabase("moved_" + site.name);
  });
  Expect({kWhole, kWhole, kWhole}, /*has_lost_denial=*/false);
}

TEST_F(VouchingOnPostgresTest, AHeldStoreStaysHeldThroughAMoveAndAReclaim) {
  const auto user = StoreUser::Program(NewDatabase("first"));
  user->Stop();
  ASSERT_OK(support::Sql(user->where(), "delete from halo_beats"));
  const std::string restored = NewDatabase("restored");
  Run({"pg_dump", "-Fc", "-f", user->PathOf("dump"), user->where()});
  Run({"pg_restore", "-1", "-d", restored, user->PathOf("dump")});
  user->MoveTo(restored);
  const std::string moved = files_->path() + "/moved";
  EXPECT_THAT(user->Halo({"store", "copy", "--move", "--to-data-dir", moved}), HasSubstr("moved"));
  EXPECT_THAT(user->Halo({"recover", "confirm", "--reason", "r", "-y"}), HasSubstr("has moved"));
  EXPECT_THAT(user->Halo({"store", "reclaim"}), HasSubstr("can be opened again"));
  EXPECT_THAT(user->Halo({"store", "reclaim"}), HasSubstr("not marked as moved"));
  for (const std::string& where : {restored, moved}) {
    user->MoveTo(where);
    user->Start();
    user->ExpectState(kUnknown);
  }
}

// No process has started on either store before its dump.
TEST_F(VouchingOnPostgresTest, TheFirstDumpOfANewOrLoadedStoreIsKnownAsOne) {
  const auto user = StoreUser::Server(files_->path() + "/data");
  user->Stop();
  const std::string loaded = NewDatabase("loaded");
  const std::string made = NewDatabase("made");
  user->Halo({"store", "copy", "--move", "--to-database-url-file",
              files_->Write("loaded", loaded).value()});
  Run({support::Program("halo-server"), "migrate", "--new-store", "--database-url-file",
       files_->Write("made", made).value()});
  for (const auto& [name, url] : {std::pair("one", loaded), {"two", made}}) {
    Run({"pg_dump", "-Fc", "-f", user->PathOf("dump"), url});
    user->MoveTo(NewDatabase(name));
    Run({"pg_restore", "-1", "-d", user->where(), user->PathOf("dump")});
    EXPECT_TRUE(DoctorSays(*user, kUnknown));
  }
}

class VouchingOnFilesTest : public VouchingTest {
 protected:
  void SetUp() override {
    VouchingTest::SetUp();
    AddSites({kSnapshots, kNothing},
             [this](const std::string& name) { return files_->path() + "/" + name; });
  }
  void BackUpDenyAndRemove() {
    for (const Site& site : sites_) {
      EXPECT_THAT(site.user->Halo({"backup", site.user->PathOf("backup")}), HasSubstr("verified"));
    }
    DenyAndStop();
    for (const Site& site : sites_) {
      std::filesystem::remove_all(site.user->where());
    }
  }
};

TEST_F(VouchingOnFilesTest, ARestart) {
  DenyAndStop();
  Expect({kWhole, kWhole, kWhole}, /*has_lost_denial=*/false);
}

TEST_F(VouchingOnFilesTest, ARestoredBackup) {
  BackUpDenyAndRemove();
  for (const Site& site : sites_) {
    EXPECT_THAT(site.user->Halo({"restore-backup", "--create", site.user->PathOf("backup")}),
                HasSubstr("halo recover confirm"));
  }
  Expect({kUnknown, kUnknown, kUnknown}, /*has_lost_denial=*/true);
}

TEST_F(VouchingOnFilesTest, ABackupThatIsCopiedByHand) {
  BackUpDenyAndRemove();
  for (const Site& site : sites_) {
    std::filesystem::create_directory(site.user->where());
    std::filesystem::copy(site.user->PathOf("backup"), site.user->where() + "/halo.db");
  }
  Expect({kUnknown, kUnknown, kUnknown}, /*has_lost_denial=*/true);
}

TEST_F(VouchingOnFilesTest, AMoveByHaloAfterATrialCopy) {
  DenyAndStop();
  for (const Site& site : sites_) {
    EXPECT_THAT(site.user->Halo({"store", "copy", "--to-data-dir", site.user->PathOf("trial")}),
                HasSubstr("a fork"));
  }
  Move("--to-data-dir", [](const Site& site) { return site.user->PathOf("moved"); });
  Expect({kWhole, kWhole, kWhole}, /*has_lost_denial=*/false);
}

// Staging's processes keep running, and its id never changes.
TEST_F(VouchingOnPostgresTest, StagingBeginsAnewWithEachRefresh) {
  constexpr char kId[] = "01900000-0000-7000-8000-000000000001";
  StartSites({kProcess});
  for (const Site& production : sites_) {
    SCOPED_TRACE(production.name);
    const std::string dump = production.user->PathOf("dump");
    Run({"pg_dump", "-Fc", "-f", dump, production.user->where()});
    // The first write of a process changes the lineage, which its last heartbeat does not show yet.
    production.user->Start();
    production.user->Deny();
    EXPECT_THAT(production.user->Halo({"store", "detach", "--id", kId, "--yes"}),
                HasSubstr("is running on this database"));
    // The user moves on to staging.
    StoreUser& staging = *production.user;
    staging.Stop();
    staging.RemoveSnapshots();
    const std::string name = "staging_" + production.name;
    for (const int night : {1, 2, 3}) {
      ASSERT_OK(
          support::Sql(primary_->Url("postgres"), "drop database if exists " + name + " (force)"));
      staging.MoveTo(NewDatabase(name));
      Run({"pg_restore", "-1", "-d", staging.where(), dump});
      ASSERT_THAT(staging.Halo({"store", "detach", "--id", kId, "--yes"}), HasSubstr(kId));
      // On the third night it has only its snapshots.
      if (night != 2) {
        staging.Start();
      }
      ASSERT_NO_FATAL_FAILURE(staging.ExpectState(kWhole));
      staging.ExpectDenial(false);
      staging.Deny();
      if (night == 2) {
        staging.Stop();
      }
    }
    EXPECT_THAT(staging.Halo({"store", "detach", "--id", kId, "--yes"}), HasSubstr("id already"));
  }
}

}  // namespace
}  // namespace nemesis
