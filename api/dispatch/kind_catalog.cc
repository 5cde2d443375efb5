#include "api/dispatch/kind_catalog.h"

#include "api/dispatch/mutation.h"
#include "engine/base/checksum.h"
#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/base/status_message.h"
#include "projections/kinds.h"

namespace api {
namespace {

// Requests on slightly older views still find their kinds.
constexpr std::size_t kKeptKindVersions = 3;

absl::StatusOr<std::uint64_t> KindsVersionIn(const engine::View& view) {
  ASSIGN_OR_RETURN(const auto* stored, engine::ImageIn<projections::StoredKinds>(view));
  return stored->StateDigest();
}

}  // namespace

absl::Status Kinds::CheckCurrent(const engine::DecideContext& context) const {
  context.footprint.Read(projections::kKindsFact);
  ASSIGN_OR_RETURN(const std::uint64_t current, KindsVersionIn(context.view));
  return GUARD("kinds.current", current == version) ? absl::OkStatus() : PrepareAgainError();
}

std::optional<KindDefinition> Kinds::DefinitionOf(std::string_view kind) const {
  const projections::EntityDescriptor* found = registry.FindKind(kind);
  return found == nullptr ? std::nullopt
                          : std::optional(KindDefinition{*found, schemas.Find(kind)});
}

KindCatalog::KindCatalog(Store& store, Kinds of_file)
    : store_(store), of_file_(std::move(of_file)), newest_(std::make_shared<Kinds>(of_file_)) {
  versions_.emplace_back(0, newest_);
}

absl::StatusOr<KindsPtr> KindCatalog::Find(const engine::View& view) const {
  ASSIGN_OR_RETURN(const std::uint64_t wanted, KindsVersionIn(view));
  const engine::MutexLock lock(mutex_);
  for (const auto& [version, kinds] : versions_) {
    if (version == wanted) {
      return kinds;
    }
  }
  return nullptr;
}

absl::StatusOr<KindsPtr> KindCatalog::Load(const engine::View& view) {
  const engine::MutexLock compiling(compiling_);
  if (absl::StatusOr<KindsPtr> known = Find(view); !known.ok() || *known != nullptr) {
    return known;
  }
  ASSIGN_OR_RETURN(const std::uint64_t version, KindsVersionIn(view));
  const absl::StatusOr<Definitions> stored = Compile(view, "");
  absl::StatusOr<Kinds> joined = stored.ok() ? Join(*stored, *peers()) : stored.status();
  // Another file may require an adapter whose condition has the name of one of ours.
  if (stored.ok() && !joined.ok()) {
    joined = Join(*stored, {});
  }
  absl::StatusOr<KindsPtr> kinds = absl::UnavailableError(
      "the journal's kinds contradict the configuration: " + engine::MessageOf(joined.status()));
  if (joined.ok()) {
    joined->version = version;
    kinds = std::make_shared<const Kinds>(*std::move(joined));
  }
  decltype(versions_) dropped;  // Large schemas are freed outside the lock.
  const engine::MutexLock lock(mutex_);
  dropped = versions_;
  versions_.emplace_front(version, kinds);
  versions_.resize(std::min(versions_.size(), kKeptKindVersions));
  newest_ = kinds.value_or(newest_);
  return kinds;
}

void KindCatalog::LoadLater(engine::ViewPtr view,
                            const std::function<void(absl::StatusOr<KindsPtr>)>& done) {
  if (!compiler_.Run([this, view = std::move(view), done] { done(Load(*view)); })) {
    done(absl::ResourceExhaustedError("no thread can compile the kinds"));
  }
}

KindsPtr KindCatalog::Newest() const {
  if (KindsPtr kinds = Find(*store_.main().Last()).value_or(nullptr)) {
    return kinds;
  }
  const engine::MutexLock lock(mutex_);
  return newest_;
}

KindsPtr KindCatalog::NewestNames() const {
  KindsPtr known = Newest();
  const engine::ViewPtr view = store_.main().Last();
  const auto stored = engine::ImageIn<projections::StoredKinds>(*view);
  if (!stored.ok() || (*stored)->StateDigest() == known->version) {
    return known;
  }
  std::vector<projections::EntityDescriptor> named;
  const auto add = [&named](std::string_view kind, std::string_view plural) {
    named.emplace_back().kind = kind;
    named.back().plural = plural;
  };
  for (const auto& row : (*stored)->rows()) {
    add(schemas::Text(row.entry->table().name()), schemas::Text(row.entry->table().plural()));
  }
  for (const projections::EntityDescriptor& kind : of_file_.registry.entities()) {
    if ((*stored)->Find(kind.kind) == nullptr) {
      add(kind.kind, kind.plural);
    }
  }
  auto registry = projections::Registry::Create(std::move(named));
  return registry.ok() ? std::make_shared<const Kinds>(Kinds{*std::move(registry)}) : known;
}

absl::StatusOr<Kinds> KindCatalog::WithChange(const engine::View& view, std::string_view kind,
                                              const KindDefinition* definition) {
  const engine::MutexLock compiling(compiling_);
  ASSIGN_OR_RETURN(Definitions stored, Compile(view, kind));
  if (definition != nullptr) {
    stored.emplace(kind, *definition);
  }
  return Join(stored, {});
}

absl::StatusOr<KindCatalog::Definitions> KindCatalog::Compile(const engine::View& view,
                                                              std::string_view except) {
  ASSIGN_OR_RETURN(const auto* stored, engine::ImageIn<projections::StoredKinds>(view));
  Definitions definitions;
  std::set<std::uint64_t> used;
  for (const auto& row : stored->rows()) {
    const std::string name = row.entry->table().name()->str();
    const std::string_view text = schemas::Text(row.entry->table().definition());
    const std::uint64_t checksum = *used.insert(engine::Checksum64(text)).first;
    if (name == except) {
      continue;
    }
    if (!compiled_.contains(checksum)) {
      absl::StatusOr<KindDefinition> parsed = KindDefinition::Parse(text);
      if (!parsed.ok()) {
        return absl::InvalidArgumentError(name + ": " + engine::MessageOf(parsed.status()));
      }
      compiled_.emplace(checksum, *std::move(parsed));
    }
    definitions.emplace(name, compiled_.at(checksum));
  }
  std::erase_if(compiled_, [&used](const auto& one) { return !used.contains(one.first); });
  return definitions;
}

absl::StatusOr<Kinds> KindCatalog::Join(const Definitions& stored, const PeerKinds& peers) const {
  std::vector<projections::EntityDescriptor> entities = of_file_.registry.entities();
  for (projections::EntityDescriptor& kind : entities) {
    const auto extra = peers.extra_adapters.find(kind.kind);
    if (GUARD_AGAINST("kinds.peers-adapters", extra != peers.extra_adapters.end())) {
      std::ranges::copy(extra->second, std::back_inserter(kind.required_adapters));
    }
  }
  SpecSchemas schemas = of_file_.schemas;
  for (const auto& [name, definition] : stored) {
    const auto adopted = std::ranges::find(entities, name, &projections::EntityDescriptor::kind);
    (adopted == entities.end() ? entities.emplace_back() : *adopted) = definition.descriptor;
    const std::string& schema_name = definition.descriptor.spec_schema_name;
    schemas.Set(name, schema_name.empty() ? name + "Spec" : schema_name, definition.schema);
  }
  ASSIGN_OR_RETURN(auto registry, projections::Registry::Create(std::move(entities)));
  return Kinds{std::move(registry), std::move(schemas)};
}

std::shared_ptr<const PeerKinds> KindCatalog::peers() const {
  const engine::MutexLock lock(mutex_);
  return peers_;
}

void KindCatalog::SetPeers(PeerKinds peers) {
  const engine::MutexLock compiling(compiling_);
  const engine::MutexLock lock(mutex_);
  if (peers.extra_adapters != peers_->extra_adapters) {
    versions_.clear();
  }
  peers_ = std::make_shared<const PeerKinds>(std::move(peers));
}

bool MayServeResources(const Host& host) {
  return GUARD("kinds.not-open",
               !host.kinds.of_file().registry.entities().empty() || host.authenticator.enabled());
}

}  // namespace api
