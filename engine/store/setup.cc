// Turns a program's declarations and options into the setup of its runtime.

#include <absl/strings/str_format.h>

#include "engine/base/build_id.h"
#include "engine/base/bytes.h"
#include "engine/base/checksum.h"
#include "engine/base/status_message.h"
#include "engine/runtime/own_store.h"
#include "engine/store/core.h"
#include "engine/store/own_streams.h"
#include "engine/tables/dependencies.h"
#include "engine/tables/table_projection.h"

namespace engine::inline libhalo {
namespace {

// `table` is the stream itself, or its derived table in `slot`.
ComparedTable ComparedTableOf(const Stream& table, std::optional<std::size_t> slot) {
  const auto rows = [table, slot](const View& view) -> const TableTree::Snapshots& {
    const TableImage& image = TableImage::In(view, table);
    return slot ? image.derived[*slot].rows : image.rows;
  };
  return {.name = table.name(),
          .id = Checksum64(absl::StrFormat("%d %s %d", Raw(table.id()), table.name(),
                                           table.definition().version)),
          .count_rows =
              [table, slot, rows](const View& view) {
                const bool is_stopped =
                    slot && !TableImage::In(view, table).derived[*slot].fault.ok();
                return is_stopped ? 0 : rows(view).size();
              },
          .row_id =
              [rows](const View& view, std::size_t rank) {
                const TableRow& row = **rows(view).Select(rank);
                return Checksum64(ToHex(Raw(row.digest)) + row.key);
              },
          .hash = [table, rows](const View& view,
                                std::size_t rank) -> absl::StatusOr<std::optional<std::uint64_t>> {
            const TableRow& row = **rows(view).Select(rank);
            if (!row.fault.ok()) {
              return std::nullopt;
            }
            return HashState(table, row);
          }};
}

void AddComparedTables(const TableSpec& table, std::vector<ComparedTable>& compared) {
  if (table.stream.definition().save && Raw(table.stream.id()) < kFirstOwnStream) {
    compared.push_back(ComparedTableOf(table.stream, std::nullopt));
  }
  for (std::size_t slot = 0; slot < table.derived.size(); ++slot) {
    if (table.derived[slot].definition().save) {
      compared.push_back(ComparedTableOf(table.derived[slot], slot));
    }
  }
}

}  // namespace

RuntimeSetup StoreCore::MakeSetup() {
  RuntimeSetup setup;
  setup.options.max_queue += options_.max_calls;  // Blocking calls keep places of their own.
  setup.committer.lingers = true;
  setup.committer.describe = DescribeTables(declared_, kOwnLineageStream);
  if (options_.clock != nullptr) {
    setup.options.local_clock = options_.clock;
  }
  setup.options.snapshots.dir = options_.snapshot_dir;
  setup.options.checkpoints = {.enabled = options_.use_checkpoints, .lease = "halo/checkpoint"};
  const std::uint64_t build = options_.snapshot_dir.empty() ? 0 : BuildId();
  for (const TableSpecPtr& table : declared_.tables()) {
    const Stream& stream = table->stream;
    setup.main.push_back(MakeTableProjection(table, build));
    AddComparedTables(*table, setup.compared);
    if (stream.definition().spec.keyed && !stream.definition().holds_events) {
      setup.checkpointed.push_back(stream.id());
    }
  }
  setup.lineage.format.stream = kOwnLineageStream;
  setup.main.push_back(MakeLineageProjection(setup.lineage.format));
  AddAuditLog(setup);
  const auto own = std::make_shared<OwnStore>(setup.lineage.format, options_.expect_store);
  setup.before_replay = [own](Follower& /*main*/, Follower& /*audit*/, const Snapshots* snapshots) {
    if (snapshots != nullptr) {
      own->UseSnapshots(*snapshots);
    }
  };
  setup.after_replay = [this, own](Follower& main, Follower& audit) {
    for (Follower* follower : {&main, &audit}) {
      follower->SetObserver({}, [this](const ViewPtr& /*view*/) { timers_.CheckConditions(); });
    }
    own->Attach(main, audit);
    const ViewPtr view = main.view();
    return absl::IsUnavailable(view->refusal)
               ? absl::FailedPreconditionError(MessageOf(view->refusal))
               : CheckHealthy(*view);
  };
  setup.has_watchers = [this] { return timers_.has_conditions(); };
  return setup;
}

}  // namespace engine::inline libhalo
