#include "api/admin/kinds/peers.h"

#include "api/common/json_path.h"
#include "api/common/quoting.h"
#include "engine/base/checksum.h"
#include "engine/base/logging.h"
#include "engine/base/status_macros.h"
#include "projections/kinds.h"

namespace api {
namespace {

constexpr char kFileKindsPrefix[] = "file-kinds/";
constexpr engine::Duration kFileKindsTtl = std::chrono::minutes(30);
constexpr engine::Duration kSurveyTimeout = std::chrono::seconds(2);

}  // namespace

KindSurvey::KindSurvey(Store& store, KindCatalog& catalog) : store_(store), catalog_(catalog) {
  for (const projections::EntityDescriptor& kind : catalog.of_file().registry.entities()) {
    const JsonValue json = KindDefinition{kind, catalog.of_file().schemas.Find(kind.kind)}.ToJson();
    own_[kind.kind] =
        JsonObject{{"digest", std::to_string(engine::Checksum64(CanonicalJson(json)))},
                   {"adapters", ListAt(json, "required_adapters")}};
  }
  catalog.SetPeers({{}, {}, {}, /*has_unknown_file=*/true});
}

// A failover or a restore, which begins a new epoch, may have lost the row.
absl::Status KindSurvey::Publish(const std::string& self, std::uint64_t epoch) {
  if (publish_at_.HasPassed() || epoch != published_epoch_) {
    RETURN_IF_ERROR(store_.engine().key_value().Put(kFileKindsPrefix + self, CanonicalJson(own_),
                                                    kFileKindsTtl,
                                                    engine::Deadline::After(kSurveyTimeout)));
    publish_at_ = engine::Deadline::After(kFileKindsTtl / 3);
    published_epoch_ = epoch;
  }
  return absl::OkStatus();
}

void KindSurvey::Compare(const JsonObject& theirs, PeerKinds& peers) const {
  // A replica with `entities: []` judges no resource by its file.
  if (theirs.empty() || own_.empty() || theirs == own_) {
    return;
  }
  for (const auto& [kind, ours] : own_) {
    if (!theirs.contains(kind)) {
      peers.differing.emplace(kind);
    }
  }
  for (const auto& [kind, other] : theirs) {
    const JsonValue* ours = own_.if_contains(kind);
    if (ours == nullptr || *ours != other) {
      peers.differing.emplace(kind);
    }
    for (const std::string& adapter : NamesAt(other, "adapters")) {
      if (ours != nullptr && std::ranges::count(NamesAt(*ours, "adapters"), adapter) == 0) {
        peers.extra_adapters[std::string(kind)].insert(adapter);
      }
    }
  }
}

// What a replica did before this one started is covered by the rows of api/resources/settling.h.
void KindSurvey::NoteStopped(const engine::Replica& replica, PeerKinds& peers) const {
  if (replica.at.micros <= first_pulse_micros_) {
    return;
  }
  const auto file = files_.find(replica.name);
  PeerKinds compared;
  if (file != files_.end()) {
    Compare(file->second, compared);
  }
  for (const auto& kind : own_) {
    if (file == files_.end() || compared.differing.contains(std::string_view(kind.key()))) {
      std::int64_t& until = peers.other_rules_until_micros[std::string(kind.key())];
      until = std::max(until, replica.at.micros);
    }
  }
}

absl::Status KindSurvey::Survey() {
  const auto heard = store_.runtime().roster().heard();
  const engine::ViewPtr view = store_.main().Last();
  ASSIGN_OR_RETURN(const auto* stored, engine::ImageIn<projections::StoredKinds>(*view));
  if (heard == nullptr || !view->refusal.ok()) {
    return absl::OkStatus();
  }
  const auto before = catalog_.peers();
  PeerKinds peers{{}, {}, heard->pulse.now};
  peers.other_rules_until_micros = before->other_rules_until_micros;
  first_pulse_micros_ = first_pulse_micros_.value_or(heard->pulse.now.micros);
  std::set<std::string> present;
  for (const engine::Roster::Member& member : heard->Members()) {
    const std::string& name = member.replica.name;
    present.insert(name);
    if (member.is_self) {
      continue;
    }
    if (!member.is_live) {
      NoteStopped(member.replica, peers);
      continue;
    }
    RETURN_IF_ERROR(Publish(heard->self, heard->pulse.life.epoch));
    if (!files_.contains(name)) {
      ASSIGN_OR_RETURN(const auto row,
                       store_.engine().key_value().Get(kFileKindsPrefix + name,
                                                       engine::Deadline::After(kSurveyTimeout)));
      if (!row) {
        peers.complete_at = before->complete_at;
        peers.has_unknown_file = true;
        continue;
      }
      files_[name] = MapAt(ParseJson(row->value).value.value_or(nullptr), "");
    }
    Compare(files_[name], peers);
  }
  std::erase_if(files_, [&present](const auto& file) { return !present.contains(file.first); });
  std::erase_if(peers.differing,
                [stored](const auto& kind) { return stored->Find(kind) != nullptr; });
  if (peers.differing != before->differing && !peers.differing.empty()) {
    engine::Log(engine::Severity::kWarning,
                "the replicas' configuration files have different kinds",
                {{"kinds", JoinTexts(peers.differing, ", ")}});
  }
  catalog_.SetPeers(std::move(peers));
  return absl::OkStatus();
}

}  // namespace api
