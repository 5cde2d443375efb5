// Looks for damaged rows in each stream, and estimates its size and daily growth from a sample.

#include <absl/strings/str_format.h>

#include "api/cli/doctor/checks.h"
#include "engine/backend/reader.h"
#include "engine/backend/stream_name.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "engine/startup/checkpoint_store.h"
#include "engine/startup/live_rows.h"

namespace api::cli::doctor {
namespace {

std::uint64_t StoredRowsOf(const engine::StreamTail& tail) {
  return tail.floor.rows + Raw(tail.position) - Raw(tail.floor.position);
}

absl::Status VerifyStream(engine::Journal& journal, const engine::StreamTail& tail) {
  engine::LiveRows rows(tail.stream, /*keeps_keys=*/false);
  while (rows.cursor().position < tail.position) {
    RETURN_IF_ERROR(rows.Read(journal, tail.position, [] { return true; }));
  }
  return absl::OkStatus();
}

engine::Deadline SampleDeadline() {
  return engine::Deadline::After(std::chrono::seconds(30));
}

// Returns the mean size of the records after `after` up to `last`. It reads at most 128 of them.
absl::StatusOr<double> MeanRecordBytes(engine::Journal& journal, engine::StreamId stream,
                                       engine::Position after, engine::Position last) {
  constexpr int kPages = 16;
  constexpr int kPageRows = 8;
  const std::uint64_t step = (Raw(last) - Raw(after)) / kPages + 1;
  double bytes = 0;
  int count = 0;
  for (std::uint64_t from = Raw(after) + 1; from <= Raw(last);) {
    ASSIGN_OR_RETURN(const auto rows, ReadRowsFrom(journal, stream, engine::Position{from},
                                                   kPageRows, SampleDeadline()));
    from += step;
    for (const engine::Record& row : rows) {
      from = std::max(from, Raw(row.position) + 1);
      if (row.position <= last) {
        bytes += static_cast<double>(row.key.size() + row.payload.size());
        ++count;
      }
    }
  }
  return bytes / std::max(count, 1);
}

absl::StatusOr<double> StreamBytes(engine::Journal& journal, const engine::StreamTail& tail) {
  const engine::Position floor = tail.floor.position;
  ASSIGN_OR_RETURN(const double below, MeanRecordBytes(journal, tail.stream, {}, floor));
  ASSIGN_OR_RETURN(const double above, MeanRecordBytes(journal, tail.stream, floor, tail.position));
  return below * static_cast<double>(tail.floor.rows) +
         above * static_cast<double>(Raw(tail.position) - Raw(floor));
}

// If compaction has removed a part of the last day, the rest stands for all of it.
absl::StatusOr<double> BytesOfLastDay(engine::Journal& journal, const engine::StreamTail& tail,
                                      engine::Timestamp now) {
  constexpr std::int64_t kHour = 3'600'000'000;
  const auto is_left_out = [&](const engine::Record& row) {
    return row.position <= tail.floor.position || row.at.micros <= now.micros - 24 * kHour;
  };
  ASSIGN_OR_RETURN(const auto before,
                   FindLastRow(journal, tail.stream, {tail.floor.position, tail.position},
                               SampleDeadline(), is_left_out));
  const engine::Position after = before ? before->position : engine::Position::kBeforeFirst;
  ASSIGN_OR_RETURN(const double mean, MeanRecordBytes(journal, tail.stream, after, tail.position));
  const double hours = before ? static_cast<double>(now.micros - before->at.micros) / kHour : 24;
  const double scale = hours >= 24 ? 1 : 24 / std::max(hours, 1.0 / 60);
  return scale * mean * static_cast<double>(Raw(tail.position) - Raw(after));
}

std::string FormatByteCount(double bytes) {
  for (const char* unit : {"bytes", "kB", "MB", "GB"}) {
    if (bytes < 999.5) {
      return absl::StrFormat("%.3g %s", bytes, unit);
    }
    bytes /= 1000;
  }
  return absl::StrFormat("%.1f TB", bytes);
}

}  // namespace

Finding FailedVerification() {
  return {Grade::kFail, "journal", "a replica has found a damaged row or a wrong checkpoint",
          kDamageAdvice};
}

// Reading more would keep the report waiting, and load a store that may be in trouble.
bool IsShortStream(const engine::StreamTail& tail) {
  return StoredRowsOf(tail) <= 100'000;
}

absl::StatusOr<std::vector<std::string>> VerifyServedStreams(engine::Journal& journal,
                                                             Findings& findings) {
  ASSIGN_OR_RETURN(const auto tails, journal.Tails(SampleDeadline()));
  std::vector<std::string> left_out;
  for (const engine::StreamTail& tail : tails) {
    const std::string name = engine::NameInCatalogue(journal.catalogue(), tail.stream);
    absl::Status status = IsShortStream(tail) ? VerifyStream(journal, tail)
                                              : absl::AbortedError("the stream is too long");
    if (absl::IsDataLoss(status)) {
      findings.Fail("journal", "the stream " + name + " is damaged: " + engine::MessageOf(status),
                    findings.Either(kDamageAdvice, kProgramDamageAdvice));
    } else if (absl::IsAborted(status)) {
      left_out.push_back(name);
    } else if (!status.ok()) {
      return status;
    }
  }
  return left_out;
}

// A store of an older release may have no such rows to ask.
void CheckReportedFaults(engine::KeyValue& rows, Findings& findings) {
  using enum engine::CheckpointFault;
  for (const auto kind : {kDamagedRow, kWrongCheckpoint}) {
    if (const auto streams = engine::CheckpointStore(rows).ReadFaults(kind);
        streams.ok() && !streams->empty()) {
      findings.all.push_back(FailedVerification());
      findings.all.back().advice =
          findings.Either(kDamageAdvice, "Run `halo journal verify` (docs/library/running.md).");
    }
  }
}

absl::Status ReportStreamSizes(engine::Journal& journal, engine::Timestamp now,
                               Findings& findings) {
  ASSIGN_OR_RETURN(const auto tails, journal.Tails(SampleDeadline()));
  std::multimap<double, std::string, std::greater<>> lines;
  for (const engine::StreamTail& tail : tails) {
    const std::uint64_t rows = StoredRowsOf(tail);
    if (rows == 0) {
      continue;
    }
    ASSIGN_OR_RETURN(const double bytes, StreamBytes(journal, tail));
    ASSIGN_OR_RETURN(const double daily, BytesOfLastDay(journal, tail, now));
    lines.emplace(bytes, absl::StrFormat("%s has about %s in %d record%s, and gets %s a day",
                                         engine::NameInCatalogue(journal.catalogue(), tail.stream),
                                         FormatByteCount(bytes), rows, rows == 1 ? "" : "s",
                                         FormatByteCount(daily)));
  }
  for (const auto& [bytes, line] : lines) {
    findings.Ok("streams", line);
  }
  return absl::OkStatus();
}

}  // namespace api::cli::doctor
