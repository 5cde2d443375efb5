#include "tests/simulation/facts.h"

#include "api/common/json_path.h"
#include "api/control/recovery/redo.h"
#include "api/control/service_tokens/token.h"
#include "projections/audit_cut.h"
#include "projections/record_fields.h"
#include "projections/scim/directory.h"
#include "schemas/directory_generated.h"
#include "schemas/fleet_generated.h"
#include "schemas/killswitch_generated.h"
#include "schemas/service_token.h"
#include "schemas/session_generated.h"

namespace simulation {
namespace {

using projections::TextOf;

State DeniedIf(bool is_denied) {
  return is_denied ? State::kDenied : State::kLive;
}

struct RowReader {
  void Add(Kind kind, const std::string& id, State state, const std::string& name = "",
           const std::string& mark = "", std::int64_t number = 0) {
    found.push_back({{kind, id}, state, name, mark, number, false, &row});
  }

  void Change(const Fact& fact, State state) {
    Add(fact.subject.first, fact.subject.second, state, fact.name, fact.mark, fact.number);
  }

  // Ends what the key's last record had and this one lacks.
  void RemoveTheRest() {
    for (const Fact* fact : before.all) {
      if (fact->row->stream == row.stream && fact->row->key == row.key &&
          fact->state != State::kRemoved &&
          std::ranges::count(found, fact->subject, &Fact::subject) == 0) {
        Change(*fact, fact->subject.first == Kind::kFreeze ? State::kLive : State::kRemoved);
      }
    }
  }

  void ReadDocument(const schemas::Document& document) {
    const std::string name = TextOf(document.name());
    const std::string_view body = api::recovery::BodyOfDocument(document);
    if (TextOf(document.kind()) == "freeze") {
      Add(Kind::kFreeze, name, State::kDenied, name,
          api::TextAt(api::ParseJson(body).value.value(), "reason"));
    } else if (TextOf(document.kind()) == schemas::kServiceTokenKind) {
      const auto token = api::ServiceToken::Decode(name, body);
      Add(Kind::kServiceToken, name, DeniedIf(token.is_revoked), token.name, "",
          token.expires_at.micros);
    }
  }

  void ReadPeople(const schemas::RecordView& record) {
    if (const auto* user = record.As<schemas::DirectoryUser>()) {
      Add(Kind::kUser, TextOf(user->id()), DeniedIf(!user->active()), TextOf(user->name()));
    } else if (const auto* group = record.As<schemas::DirectoryGroup>()) {
      Add(Kind::kGroup, TextOf(group->id()), State::kLive, TextOf(group->name()));
    } else if (const auto* shard = record.As<schemas::GroupMembers>();
               shard != nullptr && TextOf(shard->group()) != projections::kFormerNameGroup) {
      // That group keeps the hashes of deleted names, and grants nothing.
      const std::string owner = TextOf(shard->group());
      for (const std::string& id : projections::TextsOf(*shard->users())) {
        Add(Kind::kMember, absl::StrFormat("%s/%s", owner, id), State::kLive,
            before.Of({Kind::kUser, id}).name + " of " + before.Of({Kind::kGroup, owner}).name);
      }
      RemoveTheRest();
    } else if (const auto* ended = record.As<schemas::SessionRevocation>()) {
      const auto left =
          TextOf(ended->by()) == "scim" ? ended->epoch() : ended->deprovisioned_epoch();
      Add(Kind::kSessions, row.key, State::kDenied, row.key, "", ended->epoch());
      if (left) {
        Add(Kind::kDeparture, row.key, State::kDenied, row.key, std::to_string(*left), *left);
      }
    }
  }

  void ReadFleet(const schemas::RecordView& record) {
    if (const auto* device = record.As<schemas::Device>()) {
      // A recovery writes the revocation before its device.
      const Fact& known = before.Of({Kind::kDevice, row.key});
      Add(Kind::kDevice, row.key, DeniedIf(known.state == State::kDenied), TextOf(device->user()),
          "", device->expires_at());
    } else if (const auto* revocation = record.As<schemas::DeviceRevocation>()) {
      const std::string id = TextOf(revocation->device());
      const Fact& known = before.Of({Kind::kDevice, id});
      Add(Kind::kDevice, id, State::kDenied, known.name, "", known.number);
    } else if (const auto* token = record.As<schemas::Enrollment>()) {
      Add(Kind::kEnrollment, row.key, DeniedIf(token->used()), TextOf(token->user()), "",
          token->expires_at());
    }
  }

  void Read() {
    const schemas::RecordView record = schemas::Decode(row.payload).value();
    if ((row.flags & engine::kTombstone) != 0) {
      RemoveTheRest();
    } else if (const auto* kill = record.As<schemas::Kill>()) {
      Add(Kind::kKill, TextOf(kill->name()), DeniedIf(kill->state() == schemas::KillState::kKilled),
          TextOf(kill->name()), TextOf(kill->reason()));
    } else if (const auto* document = record.As<schemas::Document>()) {
      ReadDocument(*document);
    } else if (const auto* cluster = record.As<schemas::Resource>();
               cluster != nullptr && TextOf(cluster->kind()) == "Cluster") {
      Add(Kind::kCluster, row.key, DeniedIf(cluster->deletion() != nullptr),
          TextOf(cluster->name()), projections::StateOf(*cluster).spec, cluster->generation());
    } else if (const auto* listed = record.As<schemas::LostWrite>()) {
      const auto write = projections::LostWrite::From(*listed);
      const auto lost = schemas::DecodeAs<schemas::Resource>(write.payload);
      Add(Kind::kListing, write.id, State::kLive, write.action + " " + write.target.substr(0, 20),
          "", lost.ok() ? (*lost)->generation() : 0);
      found.back().is_uncertain = write.is_uncertain;
    } else {
      ReadPeople(record);
      ReadFleet(record);
    }
  }

  const engine::Record& row;
  const Facts& before;
  std::vector<Fact> found = {};
};

}  // namespace

const Fact& Facts::Of(const Subject& subject) const {
  static const auto& unknown = *new Fact;
  for (const Fact* fact : all) {
    if (fact->subject.first == subject.first && fact->subject.second == subject.second) {
      return *fact;
    }
  }
  return unknown;
}

std::vector<Fact> FactsOfRow(const engine::Record& row, const Facts& before) {
  RowReader reader{row, before};
  if (row.stream != schemas::kAuditStream) {
    reader.Read();
  }
  return std::move(reader.found);
}

// Each command's rows end with its audit entry, or with the debt of one.
Author AuthorOf(std::span<const engine::Record> rows) {
  if (rows.front().stream == schemas::kEnrollmentsStream &&
      (rows.front().flags & engine::kTombstone) != 0) {
    return Author::kRetention;
  }
  for (const engine::Record& row : rows) {
    if (row.stream == schemas::kAuditStream || row.stream == schemas::kAuditDebtsStream) {
      for (const auto& [word, author] :
           {std::pair<std::string_view, Author>{"lostWrite", Author::kApply},
            {api::recovery::kRecoveryActor, Author::kRecovery},
            {projections::kRetentionActor, Author::kRetention}}) {
        if (row.payload.view().find(word) != std::string_view::npos) {
          return author;
        }
      }
      return Author::kRequest;
    }
  }
  // Of all requests, only that for an enrollment token has no entry.
  return rows.front().stream == schemas::kEnrollmentsStream ? Author::kRequest : Author::kRecovery;
}

std::string Describe(const Fact& fact) {
  constexpr std::array kKinds = {"",
                                 "freeze ",
                                 "",
                                 "",
                                 "member ",
                                 "device ",
                                 "enrollment of ",
                                 "",
                                 "sessions of ",
                                 "departure of ",
                                 "",
                                 "listing "};
  constexpr std::array kStates = {"unknown", "live", "denied", "removed"};
  const auto& [kind, id] = fact.subject;
  return absl::StrFormat(
      "%s%s%s%s %s", kKinds.at(static_cast<std::size_t>(kind)),
      kind == Kind::kDevice ? id.substr(0, 4) + " of " : "", fact.name,
      kind == Kind::kCluster ? " generation " + std::to_string(fact.number) : "",
      fact.is_uncertain ? "uncertain" : kStates.at(static_cast<std::size_t>(fact.state)));
}

}  // namespace simulation
