#include "tests/control_plane/retention/fixture.h"

#include "api/control/audit/expected_head.h"
#include "api/identity/secrets.h"
#include "engine/compaction/compactor.h"
#include "engine/compaction/trusted_clock.h"
#include "engine/postgres/postgres.h"
#include "engine/sqlite/backend.h"
#include "projections/all.h"
#include "projections/devices/devices.h"
#include "projections/devices/reports.h"

namespace plane {
namespace {

engine::Deadline RetentionPatience() {
  return engine::Deadline::After(std::chrono::seconds(30));
}

}  // namespace

void RetentionPlane::Open() {
  api::StoreOptions store_options;
  if (GetParam() == "Files") {
    store_options.local_clock = &clock;
    engine_ =
        Must(engine::file::Open(schemas::Streams(), {.dir = store->data_dir(), .clock = &clock}));
  } else {
    engine::postgres::Options options;
    options.url = store->url();
    engine_ = Must(engine::postgres::Open(schemas::Streams(), options));
  }
  replica_ = Must(api::Store::Open(*engine_, projections::MainProjections(),
                                   projections::AuditProjections(), store_options));
}

void RetentionPlane::Close() {
  replica_.reset();
  engine_.reset();
}

void RetentionPlane::Put(const std::function<void(const engine::DecideContext&,
                                                  std::vector<engine::RecordDraft>&)>& draft) {
  const auto propose = [&draft](const engine::DecideContext& context) {
    engine::Proposal proposal;
    draft(context, proposal.records);
    return proposal;
  };
  Must(api::Commit(replica().committer(), propose, RetentionPatience()));
}

void RetentionPlane::PutDevice(const std::string& id, engine::Timestamp expires_at) {
  const projections::NewDevice device{
      id, kAlice, kAlice, {}, api::TokenHash(id), Ago(kRetentionOverdue), expires_at};
  Put([&](const auto& context, auto& records) {
    records.push_back(DraftDevice(device, context.footprint));
  });
}

void RetentionPlane::PutReports(const std::vector<std::string>& hosts, engine::Timestamp at) {
  Put([&](const engine::DecideContext& context, auto& records) {
    for (const std::string& host : hosts) {
      projections::NewReport report;
      report.host = report.hostname = host;
      records.push_back(DraftHostReport(**engine::ImageIn<projections::Reports>(context.view),
                                        report, at, context.footprint));
    }
  });
}

void RetentionPlane::AppendEntries(const std::vector<engine::AuditDraft>& drafts,
                                   engine::Timestamp time) {
  const auto transaction = Must(journal().Begin(RetentionPatience()));
  const engine::LockedState state = Must(transaction->Read({}));
  engine::Record row;
  row.stream = schemas::kAuditStream;
  row.position = state.tails.front().position;
  row.digest = state.tails.front().digest;
  row.payload = state.tails.front().last_payload;
  row.tx = Next(state.last_tx);
  row.at = state.now;
  std::vector<engine::Record> rows;
  rows.reserve(drafts.size());
  for (const engine::AuditDraft& draft : drafts) {
    row.position = Next(row.position);
    row.payload = engine::Payload(
        SealAuditEntry(draft, row.position, time, row.payload.view(), {}, journal().catalogue()));
    row.checksum = RowChecksum(row);
    row.digest = ChainDigest(row.digest, row);
    rows.push_back(row);
  }
  Must(transaction->Append(std::move(rows), {}));
  Must(transaction->Commit(RetentionPatience()).why);
}

void RetentionPlane::AppendAged(int count, engine::Duration age) {
  const engine::AuditDraft draft{.actor = "ops", .action = "toggle.kill", .target = "beta"};
  AppendEntries(std::vector(static_cast<std::size_t>(count), draft), Ago(age));
}

projections::AuditCut RetentionPlane::CutThrough(std::uint64_t seq) {
  const auto rows = Must(
      journal().ReadStream(schemas::kAuditStream, engine::Position{seq}, 1, RetentionPatience()));
  return {seq, engine::AuditHash(rows.at(0).payload.view()), Ago(std::chrono::days(31))};
}

void RetentionPlane::RemoveRowsThrough(std::uint64_t seq) {
  const auto rows = Must(journal().ReadStream(schemas::kAuditStream, engine::Position{1},
                                              static_cast<int>(seq + 1), RetentionPatience()));
  engine::CompactionStep step = Must(engine::PlanCompaction({}, nullptr, rows));
  for (std::uint64_t position = 1; position <= seq; ++position) {
    step.remove.push_back({engine::Position{position}, ""});
  }
  Must(journal().Compact(step, RetentionPatience()));
}

engine::ViewPtr RetentionPlane::AuditNow() {
  const engine::Position end = Must(journal().Tails(RetentionPatience())).front().position;
  replica().audit().Wake();
  EXPECT_TRUE(Eventually([&] {
    const engine::StreamView audit = replica().audit().Last()->streams.front();
    return audit.position >= end || absl::IsDataLoss(audit.health);
  }));
  return replica().audit().Last();
}

std::uint64_t RetentionPlane::FirstKept() {
  const engine::ViewPtr audit = AuditNow();
  return Must(engine::ImageIn<projections::AuditTrail>(*audit))->first();
}

std::uint64_t RetentionPlane::AuditFloor() {
  return Raw(Must(api::ReadAuditFloor(journal(), RetentionPatience())).position);
}

absl::Status RetentionPlane::Sweep(const api::RetentionOptions& options) {
  AuditNow();
  replica().clock().Confirm(clock.Now());
  return api::RetentionSweep(replica(), options).Run([] { return true; });
}

std::string RetentionPlane::Shell(const std::string& command) {
  const std::string programs = R"(halo() { "$CLI" "$@"; }; server() { "$SERVER" "$@"; }; )";
  const support::Finished run = Must(support::RunProcess(
      {.argv = {"sh", "-c", programs + command},
       .env = {"CLI=" + support::Program("halo"), "SERVER=" + support::Program("halo-server"),
               "STORE=" + store->flags()[0] + "=" + store->flags()[1]},
       .working_directory = PathOf("")},
      engine::Deadline::After(std::chrono::minutes(1))));
  return std::to_string(run.exit.code) + " " + run.out + run.err;
}

}  // namespace plane
