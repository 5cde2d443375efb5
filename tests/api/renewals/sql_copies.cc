#include "tests/api/renewals/sql_copies.h"

#include <fstream>
#include <sstream>

#include "api/import/hyperfleet.h"
#include "api/mirror/changes.h"
#include "engine/base/status_macros.h"
#include "engine/postgres/admin/foreign.h"
#include "engine/postgres/admin/foreign_session.h"
#include "tests/support/postgres.h"
#include "tests/support/row_builder.h"
#include "tests/support/status_matchers.h"

namespace renewals_test {
namespace {

absl::Status CopyJournal(engine::Journal& journal, engine::LoadSink& sink) {
  ASSIGN_OR_RETURN(const auto tails, journal.Tails(support::Soon()));
  for (const engine::StreamTail& tail : tails) {
    if (tail.floor != engine::Floor()) {
      RETURN_IF_ERROR(sink.SetFloor(tail.stream, tail.floor));
    }
    ASSIGN_OR_RETURN(const auto rows,
                     journal.ReadStream(tail.stream, engine::Position{1}, 10'000, support::Soon()));
    RETURN_IF_ERROR(sink.AddRecords(rows));
  }
  return absl::OkStatus();
}

}  // namespace

SqlCopies::SqlCopies() {
  options_.url = support::SharedCluster().CreateDatabase("copies").value();
  std::ostringstream schema;
  schema << std::ifstream(HALO_SOURCE_ROOT "/tests/control_plane/import/hyperfleet_schema.sql")
                .rdbuf();
  EXPECT_OK(support::Sql(options_.url, schema.str()));
}

absl::Status SqlCopies::Update(api::Store& store) {
  ASSIGN_OR_RETURN(const auto connect, engine::postgres::ForeignConnector(options_));
  ASSIGN_OR_RETURN(const auto session, connect([] { return true; }));
  api::mirror::MirrorTransaction mirror(*session);
  RETURN_IF_ERROR(mirror.Begin({}).status());
  const engine::ViewPtr view = store.main().Last();
  const auto kinds = std::make_shared<api::Kinds>(api::Kinds{projections::Registry::Stock()});
  const api::mirror::MirrorCut cut{view->tx, view->at, view, store.audit().Last(), kinds};
  ASSIGN_OR_RETURN(const auto changes, WriteMirrorChanges(store, mirrored_, cut, mirror));
  RETURN_IF_ERROR(mirror.Commit({}));
  mirrored_ = changes.cursors;

  RETURN_IF_ERROR(
      support::Sql(options_.url, "delete from adapter_statuses; delete from resources").status());
  ASSIGN_OR_RETURN(const auto target, engine::postgres::BeginForeign(options_, /*writes=*/true));
  const auto source = [&store](engine::LoadSink& sink, auto /*now*/, auto& /*report*/) {
    return CopyJournal(store.journal(), sink);
  };
  return api::importing::ExportToHyperFleet(source, *target, projections::Registry::Stock(), false)
      .status();
}

std::vector<std::string> SqlCopies::Rows() const {
  const support::Rows rows = support::Sql(options_.url, R"(
      select 'mirror', to_jsonb(t) - 'id' from halo_mirror.adapter_statuses t union all
      select 'mirror', to_jsonb(t) from halo_mirror.resource_conditions t union all
      select 'export', to_jsonb(t) - 'id' from adapter_statuses t union all
      select 'export', to_jsonb(t) from resource_conditions t)")
                                 .value();
  std::vector<std::string> texts;
  texts.reserve(rows.size());
  for (const auto& row : rows) {
    texts.push_back(row[0] + row[1]);
  }
  return texts;
}

}  // namespace renewals_test
