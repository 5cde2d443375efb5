// `halo replay`.

#include <algorithm>
#include <charconv>
#include <map>
#include <vector>

#include <absl/strings/str_format.h>

#include "api/cli/core/nouns.h"
#include "api/cli/core/progress.h"
#include "api/cli/core/style.h"
#include "api/cli/store/commands.h"
#include "api/cli/store/print.h"
#include "api/cli/store/state_json.h"
#include "api/common/terminal_text.h"
#include "engine/base/bytes.h"
#include "engine/base/status_macros.h"
#include "engine/startup/snapshot.h"
#include "engine/state/follower.h"
#include "projections/all.h"
#include "projections/audit.h"
#include "projections/point_in_time.h"
#include "schemas/streams.h"

namespace api::cli {
namespace {

using engine::Deadline;
using engine::StreamView;
using engine::Tx;

// What a fold came to: the streams of both followers, in the order of their numbers.
struct Folded {
  Tx tx{};
  std::vector<StreamView> streams;
  std::map<engine::StreamId, std::string> states;  // As JSON, for --print.
};

absl::StatusOr<Tx> LastTxUntil(engine::Journal& journal, engine::Timestamp time) {
  engine::Follower audit(projections::AuditProjections());
  RETURN_IF_ERROR(audit.Replay(journal, std::nullopt, Deadline::Infinite()));
  const engine::ViewPtr view = audit.view();
  const auto trail = engine::ImageIn<projections::AuditTrail>(*view);
  return projections::LastTxAt(journal, trail.ok() ? &(*trail)->index() : nullptr, time,
                               Deadline::Infinite());
}

absl::StatusOr<std::optional<Tx>> ParseUntil(engine::Journal& journal, const std::string& until) {
  if (until.empty()) {
    return std::nullopt;
  }
  std::uint64_t number = 0;
  const char* const end = until.data() + until.size();
  if (const auto parsed = std::from_chars(until.data(), end, number);
      parsed.ec == std::errc() && parsed.ptr == end) {
    return Tx{number};
  }
  const auto time = engine::ParseTimestamp(until);
  if (!time.has_value()) {
    return absl::InvalidArgumentError("--until is neither a transaction nor an RFC 3339 time");
  }
  ASSIGN_OR_RETURN(const Tx tx, LastTxUntil(journal, *time));
  return std::optional<Tx>(tx);
}

absl::Status FoldInto(engine::Follower& follower, engine::Journal& journal, std::optional<Tx> until,
                      Folded& folded) {
  Progress progress("replaying records:", 0);
  RETURN_IF_ERROR(follower.Replay(journal, until, Deadline::Infinite(),
                                  [&progress](std::uint64_t rows) { progress.Show(rows); }));
  const engine::ViewPtr view = follower.view();
  for (const StreamView& stream : view->streams) {
    RETURN_IF_ERROR(stream.health);
    folded.streams.push_back(stream);
  }
  folded.tx = std::max(folded.tx, view->tx);
  return absl::OkStatus();
}

absl::StatusOr<Folded> Fold(engine::Journal& journal, const ReplayFlags& flags) {
  ASSIGN_OR_RETURN(const std::optional<Tx> until, ParseUntil(journal, flags.until));
  Folded folded;
  engine::Follower main(projections::MainProjections());
  RETURN_IF_ERROR(FoldInto(main, journal, until, folded));
  engine::Follower audit(projections::AuditProjections());
  const absl::Status audited = FoldInto(audit, journal, until, folded);
  // Another stream may reach further back than the audit's cut.
  const bool wants_audit = flags.stream.empty() || flags.stream == "audit";
  RETURN_IF_ERROR(absl::IsOutOfRange(audited) && !wants_audit ? absl::OkStatus() : audited);
  std::ranges::sort(folded.streams, {}, &StreamView::stream);
  if (!flags.stream.empty()) {
    std::erase_if(folded.streams, [&](const StreamView& stream) {
      return NameOf(journal.catalogue(), stream.stream) != flags.stream;
    });
    if (folded.streams.empty()) {
      return absl::NotFoundError("there is no projection of stream " + flags.stream);
    }
  }
  return folded;
}

absl::Status Compare(const Folded& here, const Folded& there, const engine::Catalogue& catalogue,
                     const std::string& source) {
  for (const StreamView& ours : here.streams) {
    const auto theirs = std::ranges::find(there.streams, ours.stream, &StreamView::stream);
    if (theirs == there.streams.end() ||
        theirs->image->StateDigest() != ours.image->StateDigest()) {
      return absl::DataLossError(absl::StrFormat("%s replays to a different state of stream %s",
                                                 source, NameOf(catalogue, ours.stream)));
    }
  }
  return absl::OkStatus();
}

// A snapshot is of one follower's streams at one transaction: folds the journal up to there.
absl::Status CompareSnapshot(engine::Journal& journal, int file, const std::string& path) {
  ASSIGN_OR_RETURN(const engine::SnapshotReader reader, engine::SnapshotReader::Open(file));
  const engine::SnapshotHeader& header = reader.header();
  const bool audit =
      header.streams.size() == 1 && header.streams.front().cursor.stream == schemas::kAuditStream;
  const auto make = audit ? projections::AuditProjections : projections::MainProjections;
  engine::Follower saved(make());
  RETURN_IF_ERROR(engine::LoadSnapshot(file, saved).status());
  engine::Follower folded(make());
  RETURN_IF_ERROR(folded.Replay(journal, header.tx, Deadline::Infinite()));
  const engine::ViewPtr saved_view = saved.view();
  const engine::ViewPtr folded_view = folded.view();
  for (const StreamView& theirs : saved_view->streams) {
    const StreamView& ours = *folded_view->Find(theirs.stream);
    RETURN_IF_ERROR(ours.health);
    if (ours.position != theirs.position || ours.digest != theirs.digest ||
        ours.image->StateDigest() != theirs.image->StateDigest()) {
      return absl::DataLossError(
          absl::StrFormat("%s does not match the replayed journal: stream %s at transaction %d",
                          path, NameOf(journal.catalogue(), theirs.stream), Raw(header.tx)));
    }
  }
  return absl::OkStatus();
}

absl::Status CompareWith(const ReplayFlags& flags, const Folded& folded, engine::Journal& journal) {
  ASSIGN_OR_RETURN(const std::optional<engine::Fd> snapshot, engine::OpenIfSnapshot(flags.compare));
  if (snapshot.has_value()) {
    return CompareSnapshot(journal, snapshot->get(), flags.compare);
  }
  ASSIGN_OR_RETURN(const auto other, OpenStoreAt(flags.compare, flags.store.insecure_tls));
  ASSIGN_OR_RETURN(const Folded there, Fold(other->journal(), flags));
  return Compare(folded, there, journal.catalogue(), flags.compare);
}

void PrintReplayText(const Folded& folded, const engine::Catalogue& catalogue,
                     const ReplayFlags& flags, std::ostream& out) {
  const std::string titles =
      absl::StrFormat("%-24s %12s  %-16s  %s", "STREAM", "POSITION", "STATE DIGEST", "FOLD");
  out << Toned(out, Tone::kTitle, titles) << "\n";
  for (const StreamView& stream : folded.streams) {
    out << absl::StrFormat("%-24s %12d  %-16s  %d\n", NameOf(catalogue, stream.stream),
                           Raw(stream.position), engine::ToHex(stream.image->StateDigest()),
                           stream.fold_version);
  }
  out << absl::StrFormat("replayed to transaction %d\n", Raw(folded.tx));
  if (flags.print) {
    for (const StreamView& stream : folded.streams) {
      out << PrintableJson(folded.states.at(stream.stream)) << "\n";
    }
  }
}

void PrintReplayJson(const Folded& folded, const engine::Catalogue& catalogue,
                     const ReplayFlags& flags, std::ostream& out) {
  std::string document = absl::StrFormat("{\"tx\":%d,\"projections\":[", Raw(folded.tx));
  const char* separator = "";
  for (const StreamView& stream : folded.streams) {
    document += absl::StrFormat(
        "%s{\"name\":\"%s\",\"position\":%d,\"digest\":\"%s\",\"state_digest\":\"%s\","
        "\"fold_version\":%d",
        separator, NameOf(catalogue, stream.stream), Raw(stream.position),
        engine::ToHex(Raw(stream.digest)), engine::ToHex(stream.image->StateDigest()),
        stream.fold_version);
    if (flags.print) {
      document += ",\"state\":" + PrintableJson(folded.states.at(stream.stream));
    }
    document += "}";
    separator = ",";
  }
  out << document << "]}\n";
}

}  // namespace

absl::Status Replay(const ReplayFlags& flags, Format format, std::ostream& out) {
  ASSIGN_OR_RETURN(const auto store, OpenStore(flags.store));
  const engine::Catalogue& catalogue = store->journal().catalogue();
  ASSIGN_OR_RETURN(Folded folded, Fold(store->journal(), flags));
  if (flags.print) {
    for (const StreamView& stream : folded.streams) {
      ASSIGN_OR_RETURN(folded.states[stream.stream],
                       StateJson(store->journal(), stream, flags.mask.words()));
    }
  }
  (format == Format::kJson ? PrintReplayJson : PrintReplayText)(folded, catalogue, flags, out);
  if (!flags.compare.empty()) {
    RETURN_IF_ERROR(CompareWith(flags, folded, store->journal()));
    if (format == Format::kText) {
      out << flags.compare << " replays to the same state\n";
    }
  }
  return absl::OkStatus();
}

void AddReplayCommand(Command& halo) {
  Command& replay =
      halo.AddCommand("replay", "replay the journal and print state digests",
                      "halo replay --data-dir ./halo-data --stream resources --print");
  auto& flags = replay.Bind(Replay);
  AddStorageFlags(replay, flags.store);
  AddMaskFlags(replay, flags.mask);
  replay.Add("--until", &flags.until, "stop after this transaction or time");
  replay.Add("--stream", &flags.stream, "this stream's projection only");
  replay.Add("--print", &flags.print, "print the state as JSON too");
  replay.Add("--compare", &flags.compare,
             "a data directory, URL file or snapshot that must have the same state");
}

}  // namespace api::cli
