// Turns a program's declarations and options into the setup of its runtime.

#include <absl/strings/str_format.h>

#include "engine/base/bytes.h"
#include "engine/base/checksum.h"
#include "engine/base/status_message.h"
#include "engine/runtime/own_store.h"
#include "engine/store/core.h"
#include "engine/store/own_streams.h"
#include "engine/tables/dependencies.h"
#include "engine/tables/disk/disk_projection.h"
#include "engine/tables/disk/disk_tables.h"
#include "engine/tables/disk/disk_values.h"
#include "engine/tables/table_projection.h"

namespace engine::inline libhalo {
namespace {

void VisitComparedRows(const Stream& table, std::size_t slot, const View& view, std::size_t rank,
                       ComparedTable::Visit visit) {
  const Layer& layer = TableImage::In(view, table).layer;
  Landmark start = layer.LandmarkBefore(slot, rank);
  const auto visit_row = [&](const VisitedRow& found) {
    if (start.rank++ < rank) {
      return true;
    }
    const TableRowPtr row = found.Load().value_or(nullptr);
    const auto hash = [&]() -> absl::StatusOr<std::optional<std::uint64_t>> {
      if (!row->fault.ok()) {
        return std::nullopt;
      }
      return HashState(table, *row);
    };
    return row != nullptr && visit({Checksum64(ToHex(Raw(row->digest)) + row->key), hash});
  };
  layer.Walk({.slot = slot}, {}, {.from = start.key, .forgets_rows = true}, visit_row)
      .IgnoreError();
}

void AddComparedTables(const TableSpec& spec, std::vector<ComparedTable>& compared) {
  for (std::size_t slot = 0; slot <= spec.derived.size(); ++slot) {
    const Stream& table = spec.TableIn(slot);
    if (!table.definition().save || Raw(table.id()) >= kFirstOwnStream) {
      continue;
    }
    const auto count_rows = [table, slot](const View& view) {
      const TableImage& image = TableImage::In(view, table);
      const bool is_stopped = slot > 0 && !image.derived_faults[slot - 1].ok();
      return is_stopped ? 0 : image.layer.Count({.slot = slot}, {}, "").value_or(0);
    };
    compared.push_back({table.name(),
                        Checksum64(absl::StrFormat("%d %s %d", Raw(table.id()), table.name(),
                                                   table.definition().version)),
                        count_rows, std::bind_front(VisitComparedRows, table, slot)});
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
  setup.options.heartbeat.declarations = WordsOfProcess(declared_, options_.release);
  setup.options.snapshots = build_files_.snapshot_options();
  setup.options.checkpoints = {.enabled = options_.use_checkpoints, .lease = "halo/checkpoint"};
  const std::uint64_t build = build_files_.build();
  for (const TableSpecPtr& table : declared_.tables()) {
    const Stream& stream = table->stream;
    if (table->disk == nullptr) {
      setup.main.push_back(std::make_unique<TableProjection>(TableImage(table, build)));
    } else if (table->disk->has_temporary_folders) {
      setup.main.push_back(MakeTemporaryProjection(table, DirectoryOfFolders(options_)));
    } else {
      setup.main.push_back(MakeDiskProjection(
          table, build,
          LockedFolder::Of(DirectoryOfFolders(options_), stream.id(), FunctionsOf(*table, build))));
    }
    AddComparedTables(*table, setup.compared);
    if (stream.definition().spec.keyed && !stream.definition().holds_events) {
      setup.checkpointed.push_back(stream.id());
    }
  }
  setup.lineage.format.stream = kOwnLineageStream;
  setup.main.push_back(MakeLineageProjection(setup.lineage.format));
  AddAuditLog(setup);
  const auto own = std::make_shared<OwnStore>(setup.lineage.format, options_.expect_store,
                                              std::bind_front(CheckNotRetired, options_.release));
  setup.before_replay = [own](Follower& /*main*/, Follower& /*audit*/, const Snapshots* snapshots) {
    if (snapshots != nullptr) {
      own->UseSnapshots(*snapshots);
    }
  };
  setup.after_replay = [this, own](Follower& main, Follower& audit) {
    const auto on_view = [this](const ViewPtr& /*view*/) { timers_.CheckConditions(); };
    main.SetObserver([this](const Record& row) { recent_rows_.Add(row); }, on_view);
    audit.SetObserver({}, on_view);
    const auto remember = [this](const ViewPtr& dropped) {
      lost_histories_.Remember(*dropped);
      erasures_.known_keys().Remember(*dropped);
    };
    main.KeepLostHistory(remember, {});
    own->Attach(main, audit);
    const ViewPtr view = main.view();
    return absl::IsUnavailable(view->refusal)
               ? absl::FailedPreconditionError(MessageOf(view->refusal))
               : CheckHealthy(*view);
  };
  setup.has_watchers = [this] { return timers_.has_conditions(); };
  setup.listens_on_demand = true;
  return setup;
}

}  // namespace engine::inline libhalo
