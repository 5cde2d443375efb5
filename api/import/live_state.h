// LiveState keeps what an export to a foreign format needs of a store. One thread.

#pragma once

#include <map>

#include "api/import/import.h"
#include "schemas/codec.h"

namespace api::importing {

struct LiveState final : engine::LoadSink {
  // Checks the store as an import would while it reads it. The report has digests but no counts.
  absl::StatusOr<Report> Read(const Source& store);

  absl::Status SetFloor(engine::StreamId stream, const engine::Floor& floor) override;
  absl::Status AddRecords(std::span<const engine::Record> records) override;
  absl::Status AddRows(const engine::SideTable& table,
                       std::span<const engine::SideRow> rows) override;

  // Calls `take` with each live record of that type, in the order of their keys.
  template <class Table>
  void ForEach(engine::StreamId stream, const std::function<void(const Table&)>& take) {
    for (const auto& [key, payload] : newest[stream]) {
      if (const auto table = schemas::DecodeAs<Table>(payload); table.ok()) {
        take(**table);
      }
    }
  }

  // It gets the records of the audit and of the kill list, which are not kept.
  std::function<void(const engine::Record&)> take_unkeyed = [](const engine::Record&) {};
  std::map<engine::StreamId, std::map<std::string, engine::Payload>> newest;
  std::vector<engine::SideRow> budget_buckets;
};

}  // namespace api::importing
