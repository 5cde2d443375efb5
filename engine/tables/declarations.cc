#include "engine/tables/declarations.h"

#include <algorithm>
#include <cstring>
#include <set>

#include <absl/strings/str_format.h>

#include "engine/base/bytes.h"
#include "engine/base/checksum.h"
#include "engine/base/guard.h"
#include "engine/tables/disk/disk_tables.h"
#include "engine/tables/release_table.h"
#include "engine/tables/reserved.h"

namespace engine::inline libhalo {
namespace {

constexpr std::size_t kMaxStreamNameBytes = 64;
constexpr std::size_t kLeastDiskMemory = std::size_t{1} << 20;

bool IsSame(const Stream& a, const Stream& b) {
  return &a.definition() == &b.definition();
}

// These two return null if the declaration is valid.
const char* FaultOfSource(const Stream::Definition& model, const std::vector<Stream>& declared) {
  const Stream& source = *model.source;
  if (source.definition().source != nullptr) {
    return "its source is no stream of the journal";
  }
  if (std::ranges::none_of(declared, std::bind_front(IsSame, std::cref(source)))) {
    return "its source is not among the streams; use that object or a copy of it";
  }
  if (model.keys_of_event && !source.definition().holds_events) {
    return "its source is a StateTable, whose records compaction removes";
  }
  return nullptr;
}

const char* FaultOf(const Stream::Definition& stream, const std::vector<Stream>& declared,
                    const StoreOptions& options) {
  const StreamSpec& spec = stream.spec;
  if (&stream == &Store::MetadataLog().definition() || &stream == &ReleaseTable().definition()) {
    return nullptr;
  }
  if (spec.id == StreamId::kInvalid || Raw(spec.id) >= kFirstOwnStream) {
    return "its number must be 1 to 999999";
  }
  if (spec.name.empty() || spec.name.size() > kMaxStreamNameBytes ||
      spec.name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") != std::string::npos) {
    return "its name must have 1 to 64 characters of a-z, 0-9 and hyphen";
  }
  if (spec.name.starts_with(kOwnStreamPrefix)) {
    return "names that begin with halo- belong to the store";
  }
  if (spec.retention < Duration::zero()) {
    return "its retention is negative";
  }
  if (spec.keyed && !options.snapshot_dir.empty() && !stream.save) {
    return "snapshot_dir is set, so it needs a StateCodec with save and load";
  }
  if (spec.keyed && !options.snapshot_dir.empty() && !stream.equal) {
    return "snapshot_dir is set, so its states must be comparable; add "
           "`bool operator==(const State&) const = default;` to their type, or set `.equal` in its "
           "StateCodec";
  }
  return stream.source == nullptr ? nullptr : FaultOfSource(stream, declared);
}

// A stream on disk takes its indexes and derived tables with it.
const char* FaultOnDisk(const Stream& named, const std::vector<Stream>& declared) {
  if (std::ranges::none_of(declared, std::bind_front(IsSame, std::cref(named)))) {
    return "it is not among the streams; use that object or a copy of it";
  }
  if (named.definition().source != nullptr) {
    return "an index or a derived table lies where its source does, so name the source";
  }
  return named.definition().holds_events
             ? nullptr
             : "a StateTable stays in memory, because a purge could not erase its rows";
}

absl::Status CheckOnDisk(const std::vector<Stream>& declared, const StoreOptions& options) {
  if (options.on_disk == nullptr) {
    return absl::OkStatus();
  }
  if (DirectoryOfFolders(options).empty()) {
    return absl::InvalidArgumentError("on_disk needs snapshot_dir, where its tables will lie");
  }
  if (options.on_disk->memory < kLeastDiskMemory) {
    return absl::InvalidArgumentError("the memory of on_disk is in bytes, and at least 1 MiB");
  }
  for (const Stream& named : options.on_disk->streams) {
    if (const char* fault = FaultOnDisk(named, declared)) {
      return absl::InvalidArgumentError(
          absl::StrFormat("on_disk names \"%s\": %s", named.name(), fault));
    }
  }
  return absl::OkStatus();
}

std::shared_ptr<const DiskTables> DiskOf(const Stream& stream, const StoreOptions& options) {
  const bool is_named =
      options.on_disk != nullptr &&
      std::ranges::any_of(options.on_disk->streams, std::bind_front(IsSame, std::cref(stream)));
  return is_named ? options.on_disk : nullptr;
}

absl::Status CheckDeclared(const std::vector<Stream>& declared, const StoreOptions& options) {
  if (declared.empty()) {
    return absl::InvalidArgumentError("a store needs at least one stream");
  }
  std::set<StreamId> numbers;
  std::set<std::string> names;
  for (const Stream& one : declared) {
    const Stream::Definition& definition = one.definition();
    const bool is_new = (definition.source != nullptr || numbers.insert(one.id()).second) &&
                        names.insert(one.name()).second;
    const char* fault =
        is_new ? FaultOf(definition, declared, options) : "another stream has its number or name";
    if (fault == nullptr) {
      continue;
    }
    const std::string what = definition.source == nullptr
                                 ? absl::StrFormat("stream %d", Raw(one.id()))
                             : definition.keys_of_state ? "index"
                                                        : "derived table";
    return absl::InvalidArgumentError(absl::StrFormat("%s \"%s\": %s", what, one.name(), fault));
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<Declarations> Declarations::Make(std::vector<Stream> declared,
                                                const StoreOptions& options,
                                                const std::vector<Stream>& own) {
  RETURN_IF_ERROR(CheckOnDisk(declared, options));
  RETURN_IF_ERROR(CheckDeclared(declared, options));
  declared.insert(declared.end(), own.begin(), own.end());
  return MakeUnchecked(declared, options);
}

Declarations Declarations::MakeUnchecked(const std::vector<Stream>& declared,
                                         const StoreOptions& options) {
  Declarations made;
  const auto place = [&made](const Stream& one, Place::Kind kind, const TableSpecPtr& table,
                             std::size_t slot) {
    std::string facts;
    AppendU32(static_cast<std::uint32_t>(made.places_.size()), facts);
    made.places_.push_back({one, kind, table, slot, std::move(facts)});
  };
  for (const Stream& stream : declared) {
    if (stream.definition().source != nullptr) {
      continue;
    }
    const auto table = std::make_shared<TableSpec>(
        TableSpec{stream, options.stops_only_bad_keys, DiskOf(stream, options)});
    made.streams_.push_back(stream);
    made.tables_.push_back(table);
    place(stream, Place::Kind::kStream, table, 0);
    for (const Stream& model : declared) {
      if (model.definition().source != nullptr && model.id() == stream.id()) {
        const bool is_index = model.definition().keys_of_state != nullptr;
        std::vector<Stream>& models = is_index ? table->indexes : table->derived;
        place(model, is_index ? Place::Kind::kIndex : Place::Kind::kDerived, table, models.size());
        models.push_back(model);
      }
    }
  }
  return made;
}

Catalogue Declarations::catalogue() const {
  Catalogue specs;
  for (const Stream& stream : streams_) {
    specs.push_back(stream.definition().spec);
  }
  std::ranges::sort(specs, {}, &StreamSpec::id);
  return specs;
}

absl::StatusOr<const Place*> Declarations::Locate(const Stream& declared) const {
  for (const Place& place : places_) {
    if (place.declared.id() == declared.id() &&
        GUARD("library.same-table", IsSame(place.declared, declared))) {
      return &place;
    }
  }
  if (declared.definition().spec.chained) {
    return absl::InvalidArgumentError("only Subscribe takes the audit log, and only by itself");
  }
  return absl::InvalidArgumentError(
      absl::StrFormat("%s%s was not given to Store::Open; use that object or a copy of it",
                      declared.definition().source == nullptr ? "stream " : "", declared.name()));
}

const Place& Declarations::PlaceOf(std::string_view fact) const {
  std::uint32_t number = 0;
  std::memcpy(&number, fact.data(), sizeof(number));  // The build requires little-endian.
  return places_[number];
}

absl::Status Declarations::CheckHasRecords(const Stream& stream) const {
  if (const auto& source = stream.definition().source) {
    return absl::InvalidArgumentError(
        stream.name() + " has no records of its own; use the stream " + source->name());
  }
  return Locate(stream).status();
}

bool LacksVersion(const Stream& declared) {
  const Stream::Definition& defined = declared.definition();
  const bool has_function = defined.spec.keyed || defined.source != nullptr;
  return GUARD_AGAINST("disk.own-build", has_function && !defined.reuse_across_builds);
}

std::uint64_t HashOfFunctions(std::string context, const std::vector<Stream>& declared,
                              std::uint64_t build) {
  for (const Stream& one : declared) {
    const Stream::Definition& defined = one.definition();
    absl::StrAppendFormat(&context, " %s %d %d %d %x", one.name(), defined.spec.keyed,
                          defined.is_unique, defined.version, LacksVersion(one) ? build : 0);
  }
  return Checksum64(context) | 1U;
}

}  // namespace engine::inline libhalo
