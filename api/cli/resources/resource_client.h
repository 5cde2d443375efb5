// Calls the resource API for the commands of this folder. One thread; blocks.

#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "api/access/access.h"
#include "api/cli/core/client.h"
#include "api/cli/core/flags.h"
#include "api/cli/core/grants.h"
#include "api/http_client/kept_connection.h"
#include "api/spec_schema/spec_schema.h"
#include "engine/base/deadline.h"
#include "projections/registry.h"

namespace api::cli::resources {

// A client knows a kind's names, its parent, references and adapters, and the bounds of its names.
using Kind = projections::EntityDescriptor;

// It is empty if the schema is unknown, and null if the kind has none.
using KnownSchema = std::optional<std::shared_ptr<const SpecSchema>>;

// Compiles the schema in an answer of /api/v1/kinds/KIND, which is null if there was none.
KnownSchema SchemaIn(const JsonValue& definition);

struct ClientFlags {
  ServerFlags server;
  std::vector<std::string> tenant;  // Each is KEY=VALUE or HEADER=VALUE.
  std::string reason;               // Every change carries it.
  MaskFlags mask = {};
};

struct Reply {
  JsonValue body;
  std::string etag;
  std::string cursor;
};

struct Query {
  std::string search = {};
  std::string as_of = {};
  bool is_brief = false;  // The items then lack spec and references.
  bool wants_one_page = false;
  // With these, only the resources that have this reference are listed.
  std::string ref_type = {};
  std::string ref_target_id = {};
};

struct Found {
  JsonArray items;
  std::size_t total = 0;
  std::string cursor;  // A watch from here misses no change of the items.
};

// A call repeats its request for 30 s while the server or its store is away, and then fails with
// kUnavailable. A refusal has the server's words and is kNotFound (404), kAlreadyExists (409),
// kOutOfRange (410), kAborted (412), kPermissionDenied (401, 403, 429) or kFailedPrecondition.
class ResourceClient {
 public:
  // Reads the server's kinds. It must come first, and it fails at once if the server is away or
  // too old.
  absl::Status Open(const ClientFlags& flags);

  const std::vector<Kind>& kinds() const { return kinds_; }
  // Takes the kind or its plural in any case. Fails with kFailedPrecondition and lists the kinds.
  absl::StatusOr<const Kind*> FindKind(std::string_view typed) const;

  // No later call lasts beyond `deadline`.
  void set_deadline(engine::Deadline deadline) { deadline_ = deadline; }

  // Paths are relative to /api/hyperfleet/v1/. A `tenant` narrows this one request.
  absl::StatusOr<Reply> Get(const std::string& path, const projections::Tenancy& tenant = {});
  // All attempts carry one new Idempotency-Key. A null `body` and an empty `etag` are not sent.
  absl::StatusOr<Reply> Change(const char* method, const std::string& path, const JsonValue& body,
                               const std::string& etag = "",
                               const projections::Tenancy& tenant = {});
  // Posts to a route below /api/v1/ that is safe to repeat.
  absl::StatusOr<Reply> PostToControlPlane(const std::string& path, const JsonValue& body);
  absl::StatusOr<Found> List(const std::string& plural, const Query& query);
  // Lists only the resources with these ids, of which there may be any number.
  absl::StatusOr<Found> ListByIds(const std::string& plural, const std::set<std::string>& ids,
                                  const Query& query);
  // Passes the bytes of a watch to `reader`, which may call this client. It makes one attempt, on a
  // connection of its own, and ends after 20 s at the latest.
  absl::Status Watch(const std::string& parameters, const KeptConnection::Reader& reader);

  // Whether the resource has each value that --tenant names.
  bool IsOfNamedTenant(const JsonValue& resource) const;
  // Returns how many dimensions --tenant names, with those that the caller's grants add to them.
  std::size_t named_dimensions() const { return named_dimensions_; }

  // Returns the answer of /api/v1/me, which it asks for once. That is null if the server does not
  // give one.
  const JsonValue& Me();
  // Whether the server says that it has tenants.
  bool HasTenants() { return TenantOptionsIn(Me()).enabled; }
  // It is false after GiveUpDryRuns, so that a command does not repeat a dry run that has failed.
  bool has_dry_runs() const { return has_dry_runs_; }
  // Whether Halo itself has judged and refused the last request as a dry run. A gateway's refusal
  // and an outage say nothing about the change.
  bool was_dry_run_judged() const { return was_dry_run_judged_; }
  void GiveUpDryRuns() { has_dry_runs_ = false; }
  // Returns the answer of /api/v1/kinds/KIND, or null if the server does not give one.
  JsonValue DefinitionOf(const Kind& kind);
  // Returns the schema in that definition, which it asks for once.
  const KnownSchema& SchemaOf(const Kind& kind);
  // Whether the caller's grants are known, and none allows `access` to the kind in any tenant.
  bool LacksRight(Access access, const Kind& kind);

 private:
  absl::Status AddTenant(const std::vector<std::string>& headers);
  absl::Status FindDimensions(const std::vector<std::string>& pairs);
  void AddDimensionHeaders();
  absl::StatusOr<Reply> Attempt(KeptConnection& connection, const char* method,
                                TransferRequest request, const KeptConnection::Reader& reader = {});
  absl::StatusOr<Reply> Send(const char* method, const TransferRequest& request);
  absl::StatusOr<Reply> GetPage(const std::string& plural, const Query& query,
                                const std::string& cursor);
  TransferRequest RequestTo(const std::string& path, const projections::Tenancy& tenant = {}) const;

  ServerFlags server_;
  TransferRequest base_;  // Its URL is the server's root.
  std::string reason_;
  absl::Status why_anonymous_;
  // Each is the last word of a header's name, in lower case, and the header's value.
  std::vector<std::pair<std::string, std::string>> tenant_values_;
  projections::Tenancy dimensions_;  // --tenant names these by their keys.
  std::size_t named_dimensions_ = 0;
  bool has_dry_runs_ = true;
  bool was_dry_run_judged_ = false;
  std::optional<JsonValue> me_;
  std::vector<Kind> kinds_;
  std::map<std::string, KnownSchema> schemas_;  // The keys are kinds.
  engine::Deadline deadline_ = engine::Deadline::Infinite();
  KeptConnection calls_;
  KeptConnection watches_;
};

inline constexpr char kTenantIgnored[] =
    "the server ignored --tenant; check its name against server.tenant";

// One search has room for this many ids beside other terms.
inline constexpr std::size_t kIdsPerSearch = 50;

// These build searches. A value stays text, whatever it holds.
std::string SearchText(std::string_view value);
std::string SearchIn(std::string_view field, const std::set<std::string>& values);
std::string SearchBoth(const std::string& left, const std::string& right);

// Returns the path of a resource, for Get and Change.
std::string PathOf(const Kind& kind, const JsonValue& resource);
bool IsDeleting(const JsonValue& resource);
// Whether the resource is still active, and its deletion waits for a delay.
bool IsWaiting(const JsonValue& resource);

// Whether the requests for other resources would fail in the same way.
bool AffectsAllRequests(const absl::Status& status);

// Sleeps, but not beyond `deadline`, and doubles `pause` up to two seconds.
void BackOff(engine::Duration& pause, engine::Deadline deadline);
inline constexpr engine::Duration kFirstPause = std::chrono::milliseconds(50);

}  // namespace api::cli::resources
