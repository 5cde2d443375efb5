#include "bench/support/stalls.h"

#include <csignal>

#include <absl/strings/str_format.h>

#include "bench/support/loop.h"
#include "bench/support/or_die.h"
#include "tests/support/poll.h"

namespace bench {

// Without commit_siblings, commit_delay holds for every flush.
StallingCluster::StallingCluster()
    : postgres_(OrDie(support::PostgresCluster::Start(
          {{{"max_connections", "400"}, {"commit_siblings", "0"}}}))) {}

void StallingCluster::AddStandby() {
  const std::string url = postgres_->Url("postgres");
  const std::string programs =
      OrDie(support::SqlValue(url, "select setting from pg_config where name = 'BINDIR'"));
  standby_directory_ = OrDie(support::PrivateDirectory::Make());
  standby_ =
      OrDie(support::Process::Start({{programs + "/pg_receivewal", "--synchronous", "--dbname",
                                      route_.emplace(url).url() + "&application_name=standby",
                                      "--directory", standby_directory_->path()}}));
  OrDie(postgres_->Set("synchronous_standby_names", "standby"));
  postgres_->Reload();
  const auto is_synchronous = [&] {
    return support::SqlValue(url, "select sync_state from pg_stat_replication").value_or("") ==
           "sync";
  };
  if (!support::WaitFor(is_synchronous, StepDeadline())) {
    OrDie(absl::InternalError("the standby did not connect: " + standby_->Stderr()));
  }
}

void StallingCluster::StallWriters(Stall stall, const std::string& url) const {
  switch (stall) {
    case Stall::kNone:
      return;
    case Stall::kLock:
      OrDie(support::Sql(
          url, absl::StrFormat("select pg_advisory_xact_lock('halo_journal'::regclass::integer, 0);"
                               " select pg_sleep(%f)",
                               std::chrono::duration<double>(kShortStall).count())));
      return;
    case Stall::kStandby:
      standby_->Signal(SIGSTOP);
      Pause(kShortStall);
      return standby_->Signal(SIGCONT);
    case Stall::kDisk:
      SetCommitDelay("100000");
      Pause(kShortStall);
      return SetCommitDelay("0");
  }
}

void StallingCluster::SetCommitDelay(const std::string& micros) const {
  OrDie(postgres_->Set("commit_delay", micros));
  postgres_->Reload();
}

}  // namespace bench
