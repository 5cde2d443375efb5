#include "api/admin/store/streams.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "api/common/json.h"
#include "engine/base/bytes.h"
#include "engine/base/status_macros.h"

namespace api {
namespace {

// What the store says of itself.
struct StoreHeads {
  std::vector<engine::StreamTail> tails;
  std::uint64_t epoch = 0;
};

absl::StatusOr<StoreHeads> AskStore(engine::Engine& engine, const engine::Cursors& cursors,
                                    engine::Deadline deadline) {
  StoreHeads heads;
  ASSIGN_OR_RETURN(heads.tails, engine.journal().Tails(deadline));
  ASSIGN_OR_RETURN(const engine::Life life, engine.presence().NoteLife(deadline));
  ASSIGN_OR_RETURN(const engine::News news, engine.journal().ReadAfter(cursors, deadline));
  if (life.origin != news.origin) {
    return absl::UnavailableError("the store changed during the request");
  }
  heads.epoch = life.epoch;
  return heads;
}

void WriteStream(const engine::StreamSpec& spec, const StoreHeads& heads,
                 const engine::StreamView* replica, JsonWriter& json) {
  json.BeginObject();
  json.Key("name").String(spec.name);
  json.Key("keyed").Bool(spec.keyed);
  const auto tail = std::ranges::find(heads.tails, spec.id, &engine::StreamTail::stream);
  if (tail != heads.tails.end()) {
    json.Key("head").Uint(engine::Raw(tail->position));
    json.Key("digest").String(engine::ToHex(engine::Raw(tail->digest)));
    json.Key("floor").Uint(engine::Raw(tail->floor.position));
    json.Key("records").Uint(engine::Raw(tail->position) - engine::Raw(tail->floor.position) +
                             tail->floor.rows);
    if (tail->position != engine::Position::kBeforeFirst) {
      json.Key("tx").Uint(engine::Raw(tail->tx));
      json.Key("at").String(engine::FormatTimestamp(tail->at));
    }
  }
  if (replica != nullptr && replica->rebuilding == engine::Rebuilding::kNo) {
    json.Key("position").Uint(engine::Raw(replica->position));
    json.Key("state_digest").String(engine::ToHex(replica->image->StateDigest()));
    json.Key("fold_version").Uint(replica->fold_version);
  }
  json.EndObject();
}

Response ShowStreams(const engine::Catalogue& catalogue, const StoreHeads& heads,
                     const engine::View& main, const engine::View& audit) {
  Response response;
  JsonWriter json(response.body);
  json.BeginObject();
  json.Key("tx").Uint(engine::Raw(main.tx));
  json.Key("epoch").Uint(heads.epoch);
  json.Key("streams").BeginArray();
  for (const engine::StreamSpec& spec : catalogue) {
    const engine::StreamView* replica = main.Find(spec.id);
    WriteStream(spec, heads, replica != nullptr ? replica : audit.Find(spec.id), json);
  }
  json.EndArray();
  json.EndObject();
  return response;
}

ReadAnswer ListStreams(Store& store, const Call& call, const LatestView& view) {
  return [&store, main = view.ptr(), audit = store.audit().Last(),
          request = call.request](const auto& /*gone*/) {
    const auto heads = AskStore(store.engine(), main->cursors(), request->deadline());
    return heads.ok() ? ShowStreams(store.journal().catalogue(), *heads, *main, *audit)
                      : StoreFailure(*request, heads.status());
  };
}

}  // namespace

void InstallStreamList(Host& host) {
  host.routes.Add({{Method::kGet, "/api/v1/streams", Access::kAdmin,
                    Read{.show = std::bind_front(ListStreams, std::ref(host.store)),
                         .lanes = Read::Lanes::kAuditThenMain,
                         .accepts_partial_audit = true}}});
}

}  // namespace api
