#include "engine/store/build_files.h"

#include <charconv>

#include <absl/strings/str_format.h>

#include "engine/base/build_id.h"
#include "engine/base/bytes.h"
#include "engine/store/own_streams.h"
#include "engine/tables/disk/disk_values.h"
#include "engine/tables/disk/locked_folder.h"

namespace engine::inline libhalo {
namespace {

// A build also names its streams of events, so that the next one knows that nobody purges them.
constexpr std::string_view kEventsPrefix = "events-";

// The build counts even if all functions have versions, so a start knows whose states it loads.
std::string SeriesOfBuild(const Declarations& declared, std::uint64_t build) {
  std::string context = std::to_string(build);
  std::vector<Stream> all;
  for (const Place& place : declared.places()) {
    absl::StrAppendFormat(&context, " %d %d", Raw(place.declared.id()),
                          place.table->disk != nullptr);
    all.push_back(place.declared);
  }
  return "main-" + ToHex(HashOfFunctions(context, all, build));
}

void AddStreamsOfEvents(const BuildNames& build, std::vector<StreamId>& streams) {
  for (const std::string& name : build) {
    if (name.starts_with(kEventsPrefix)) {
      std::uint32_t number = 0;
      std::from_chars(name.data() + kEventsPrefix.size(), name.data() + name.size(), number);
      streams.push_back(StreamId{number});
    }
  }
}

}  // namespace

BuildFiles::BuildFiles(const std::string& directory, const Declarations& declared)
    : build_(directory.empty() ? 0 : BuildId()), person_keys_(PersonKeysIn(declared)) {
  if (directory.empty()) {
    return;
  }
  options_ = {.dir = directory,
              .series = SeriesOfBuild(declared, build_),
              .never_purged = {kOwnLineageStream}};
  own_ = {options_.series};
  BuildNames without_hashes = {"main"};  // 0.7.0 has used these names, and has noted none.
  for (const TableSpecPtr& table : declared.tables()) {
    const StreamId stream = table->stream.id();
    if (table->stream.definition().holds_events) {
      own_.insert(std::string(kEventsPrefix) + std::to_string(Raw(stream)));
    }
    if (table->disk != nullptr) {
      own_.insert(LockedFolder::NameOf(stream, FunctionsOf(*table, build_)));
      without_hashes.insert(LockedFolder::NameOf(stream, std::nullopt));
    }
  }
  previous_ = ReadPreviousBuild(directory, own_);
  if (previous_.empty()) {
    previous_ = std::move(without_hashes);
  }
  AddStreamsOfEvents(own_, options_.never_purged);
  AddStreamsOfEvents(previous_, options_.never_purged);
}

absl::Status BuildFiles::RemoveOlder(Snapshots& snapshots) const {
  NoteBuilds(options_.dir, own_, previous_);
  BuildNames kept = own_;
  kept.insert(previous_.begin(), previous_.end());
  LockedFolder::RemoveUnlocked(options_.dir, kept);
  RETURN_IF_ERROR(snapshots.KeepPrevious(previous_));
  // Snapshots of 0.7.0 have the keys of persons, and no erasure would reach them.
  return person_keys_.empty() ? absl::OkStatus() : snapshots.RemoveLostWithStateOf(person_keys_);
}

}  // namespace engine::inline libhalo
