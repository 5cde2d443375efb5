#include "api/openapi/descriptions.h"

namespace api {
namespace {

constexpr std::string_view kList =
    "The items of a page and its `total` come from the same state of the store.\n\n"
    "Use `cursor` to read a whole list. With `page`, you can miss an item or see it twice if "
    "resources are created or deleted between your requests. Send an empty `cursor=` for the "
    "first page, and then each `next_cursor` until a page has none. Keep `order` the same on "
    "all pages. You get every item exactly once, unless the values that it is sorted by change "
    "meanwhile.";

constexpr std::string_view kCreate =
    "The name must be unique among the active resources of its kind, tenant and owner. A child "
    "must be created below its owner, which must be active.\n\n"
    "`references` lists the targets by type, as in `{\"network\": [{\"kind\": \"Network\", "
    "\"id\": \"ID\"}]}`, and the response adds each target's `href`. The kind must declare "
    "each type, and may bound the number of its targets. The targets must be distinct, active "
    "resources of the type's `target_kind`. Otherwise the write gets 400.";

constexpr std::string_view kShow =
    "Two headers tell an adapter to wait: `X-Halo-Lost-Write` and `X-Halo-Has-Children`. Lists "
    "and watches do not have them.";

constexpr std::string_view kPatch =
    "Each of `spec`, `labels` and `references` in the body replaces the stored field as a "
    "whole, so `{}` clears the references. The generation rises. If the body changes nothing, "
    "Halo writes nothing. Only an active resource can be patched.\n\n"
    "With `Content-Type: application/merge-patch+json`, the body is a JSON Merge Patch (RFC "
    "7396), which changes only the keys that it names. For example, `{\"spec\": {\"size\": 2}, "
    "\"labels\": {\"trial\": null}}` sets the size and removes a label. A list replaces the "
    "whole stored list. Halo merges into the newest version, so concurrent patches of "
    "different keys all take effect.\n\n"
    "No patch ends a pause. Halo keeps the label `halo/paused` and applies the rest. If there "
    "is no rest, the patch gets 409 when it shows that the caller knows of the pause: it has "
    "`If-Match`, is a merge patch, or gives the label another value.";

constexpr std::string_view kDelete =
    "A deletion applies to the resource and to all its descendants whose kinds have "
    "`on_parent_delete: cascade`. Halo removes each of them at once if its kind requires no "
    "adapters and it has no child left. The others become finalizing, with a new generation, "
    "until their adapters have cleaned up. With a `deletion_delay`, all of this happens only "
    "after the delay.\n\n"
    "An active descendant with `on_parent_delete: restrict` blocks the deletion. So does a "
    "paused resource among those to delete, or a reference from a resource that would stay. A "
    "resource loses its references when it becomes finalizing, so from then on it does not "
    "block the deletion of its targets.";

constexpr std::string_view kForceDelete =
    "This removes a finalizing resource and all its descendants at once, without waiting for "
    "their adapters, and whatever their states and their `on_parent_delete`.\n\n"
    "If another resource still refers to a removed one, Halo drops that reference without "
    "raising the referrer's generation. It refuses if that would leave fewer references than "
    "the kind's `min`.";

constexpr std::string_view kHistory =
    "An item's `action` is `create`, `patch`, `delete` (the resource became finalizing) or "
    "`remove`. A page of large items ends early. To get the next page, send the response's "
    "`next` as `cursor`.";

constexpr std::string_view kStatuses =
    "The list has the newest report of each adapter, sorted by the adapters' names.";

constexpr std::string_view kReport =
    "`conditions` must contain `Available`, `Applied` and `Health`. `observed_time` is the "
    "present by default. A report has no audit entry, and changes neither the resource's "
    "generation nor the version that `If-Match` compares.\n\n"
    "Halo ignores the report and answers 204 in three cases, and the adapter need not retry. "
    "The first is a report about a generation that the resource has not reached. The second is "
    "that the adapter's stored report is about a newer generation, or about the same "
    "generation at a later time. The third is that `Available` is Unknown and the adapter has "
    "reported before, unless the report finalizes the resource.\n\n"
    "A report with the same generation and the same time as the stored one gets 201, but Halo "
    "keeps the stored one.";

constexpr std::string_view kRevert =
    "The answer is 400 if the kind's current schema refuses the earlier spec, or if the target "
    "of an earlier reference is gone. It is 410 if compaction has removed that version.";

constexpr std::string_view kRestore =
    "This makes a deleted resource active again, or cancels its scheduled deletion. It needs "
    "the same permission as a patch, and also brings back children that the caller cannot see.\n\n"
    "The answer is 409 if a name is taken, if an owner or a target is deleted, or if a kind's "
    "current definition refuses a resource. It is 410 if compaction has removed a version that "
    "the restore needs. A restore is one transaction, so it gets 413 if the resource and its "
    "descendants are too large for one. Use an undo then, which brings them back in several.";

constexpr std::string_view kListRemoved =
    "These are the removed resources that a restore can bring back.";

constexpr std::string_view kPause =
    "This sets the label `halo/paused=true`, and needs the same permission as a patch. A "
    "create or a patch that sets the label pauses the resource too. An adapter may still be at "
    "work after the pause is stored, and a GET of this path tells you when that is over.";

constexpr std::string_view kResume =
    "This removes the label `halo/paused`, and needs the same permission as a patch.";

constexpr std::string_view kShowPause =
    "An adapter is in `awaited_adapters` while its runner holds a lease and has not confirmed "
    "the pause.";

constexpr std::string_view kConfirmPause =
    "This takes the runner's adapter out of `awaited_adapters`. It is not audited.";

constexpr std::string_view kWatch =
    "A watch sends a server-sent event for each new record. Anybody who may read resources can "
    "watch the streams `resources` and `statuses`, and sees what their grants cover. Only "
    "admins can watch the other streams, and nobody can watch `audit`. Events show specs and "
    "reports unmasked. An outage of the store only delays the events of an open watch.\n\n"
    "Events are ordered by transaction, then by stream, and then by their position in the "
    "stream. An event's `id` is the cursor just after it, and works only for a watch of the "
    "same streams. A renewed report can give two events with the same `position`, so tell "
    "events apart by their `id`.\n\n"
    "An event's `data` is a JSON object. It has the record's `stream`, the `time` of its "
    "transaction, and a `key`. In `resources`, the key is the resource's id. In `statuses`, it "
    "is that id for the resource's conditions, and `ID/ADAPTER` for a report. Admins also get "
    "`position` and `tx`, which number the record in its stream and its transaction. `left` is "
    "true if the resource has stopped matching the watch's filter.\n\n"
    "An event of `resources` also has the fields of a `ResourceChange`, such as `action`, "
    "`actor` and `resource`. An event of another stream has the record's `type`, and its "
    "decoded content in `record`. In `statuses`, the type is `adapter report`, `resource "
    "status` (the conditions) or `status tombstone` (either was removed). These records spell "
    "a condition's status in lower case. If your grants cover only some tenants or kinds, you "
    "miss the `statuses` events of a resource that has been removed by the time they would be "
    "sent.\n\n"
    "When the server ends a watch, it sends a final event with one of five names. `end` means "
    "that the server is stopping, so resume on another replica. `cut-off` means that you have "
    "read too slowly, so resume from your last `id`. `expired` means that your token or "
    "session has ended or your grants have changed, so resume with a valid one. `gone` means "
    "that the history after your last `id` was compacted or has changed, so list the resources "
    "again and watch from the list's cursor. `damaged` means that stored records are corrupt. "
    "You cannot go on, and an operator finds the damaged stream in `/readyz`.\n\n"
    "`kind` and `search` work only with `streams=resources` or `streams=resources,statuses`. "
    "The server sends a resource's events if the resource matches before or after their whole "
    "transaction, so a watch never matches an intermediate state that no list could show. A "
    "resource can start or stop matching through a change of its conditions alone. The server "
    "then sends the event of the conditions even if you watch only `resources`, and adds "
    "`generation` and `resource` to it. When a resource starts to match, the server does not "
    "send its earlier reports.\n\n"
    "If compaction has removed the state before a record, a filtered watch may get an event "
    "for a resource that never matched. If the server cannot tell that resource's tenant, a "
    "caller who is limited to a tenant gets `gone` instead.\n\n"
    "A browser's `EventSource` resumes by itself when a connection ends. But it gives up for "
    "good on any status other than 200, such as a 503 during an outage, and does not tell you "
    "the status. When its `readyState` is `CLOSED`, request the same URL with `fetch` to learn "
    "the status. After 400 or 410, list the resources again and open a new `EventSource` with "
    "the list's cursor. After any other status, open a new one with the last event's "
    "`lastEventId` as the cursor. `EventSource` cannot send an `Authorization` header, so let "
    "a gateway add the token, or read the events with `fetch`.";

}  // namespace

std::string_view ActionDescription(ResourceAction action) {
  switch (action) {
    case ResourceAction::kList:
      return kList;
    case ResourceAction::kCreate:
      return kCreate;
    case ResourceAction::kShow:
      return kShow;
    case ResourceAction::kPatch:
      return kPatch;
    case ResourceAction::kDelete:
      return kDelete;
    case ResourceAction::kForceDelete:
      return kForceDelete;
    case ResourceAction::kHistory:
      return kHistory;
    case ResourceAction::kStatuses:
      return kStatuses;
    case ResourceAction::kReport:
      return kReport;
    case ResourceAction::kRevert:
      return kRevert;
    case ResourceAction::kRestore:
      return kRestore;
    case ResourceAction::kListRemoved:
      return kListRemoved;
    case ResourceAction::kPause:
      return kPause;
    case ResourceAction::kResume:
      return kResume;
    case ResourceAction::kShowPause:
      return kShowPause;
    case ResourceAction::kConfirmPause:
      return kConfirmPause;
  }
  return {};
}

std::string_view WatchDescription() {
  return kWatch;
}

}  // namespace api
