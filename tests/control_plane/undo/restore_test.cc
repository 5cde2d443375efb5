// Revert and restore.

#include <absl/strings/str_format.h>

#include "engine/base/bytes.h"
#include "tests/control_plane/undo/fixture.h"

namespace undo_cases {
namespace {

TEST_P(UndoTest, ARevertIsAPatchToAnEarlierState) {
  Serve();
  const Answer target = Make("Channel", "target");
  const Answer first =
      Make("Channel", "c", nullptr,
           R"("spec":{"size":9},"labels":{"a":"b"},)" + RefersTo("channel", {target}));
  const Answer second = Patch(first, R"("spec":{"size":2},"labels":{},"references":{})");
  Patch(first, R"("spec":{"size":3})");
  const auto revert = [&](const std::string& body, const HttpHeaders& more = {}) {
    return Send("POST", first.At("/href") + "/revert", body, By(plane::kCarol, "one", more));
  };
  EXPECT_EQ(revert(R"({"generation":1})", {{"If-Match", second.Header("etag")}}).status, 412);
  const Answer back = revert(R"({"generation":1})", {{"Idempotency-Key", "k"}});
  for (const char* part : {"/spec", "/labels", "/references"}) {
    EXPECT_EQ(back.At(part), first.At(part));
  }
  EXPECT_EQ(back.At("/generation") + back.At("/updated_by"), std::string("4") + plane::kCarol);
  EXPECT_EQ(NewestAudit().At("/action"), "resource.revert");
  EXPECT_EQ(Show(first, "/history").At("/items/0/reverted_to"), "1");
  EXPECT_EQ(revert(R"({"generation":1})").At("/generation"), "4");
  EXPECT_EQ(revert(R"({"asOf":)" + second.Header("x-halo-tx") + "}").At("/spec/size"), "2");
  EXPECT_EQ(revert(R"({"generation":1})", {{"Idempotency-Key", "k"}}).body, back.body);
  const std::string third = Show(first, "/history").At("/items/2/time");
  EXPECT_EQ(revert(R"({"asOf":")" + third + "\"}").At("/spec/size"), "3");

  for (const char* wrong :
       {"", "{}", R"({"generation":0})", R"({"generation":99})", R"({"generation":"1"})",
        R"({"generation":1,"asOf":1})", R"({"generation":1,"dryRun":true})", R"({"asOf":"noon"})",
        R"({"asOf":0})", R"({"asOf":99999})", R"({"asOf":"2999-01-01T00:00:00Z"})"}) {
    EXPECT_EQ(revert(wrong).status, 400) << wrong;
  }
  const std::string path = first.At("/href") + "/revert";
  EXPECT_EQ(Send("POST", path, R"({"generation":2})", By(plane::kCarol, "two")).status, 404);
  EXPECT_EQ(Send("POST", path, R"({"generation":2})", By(plane::kCarol, "")).status, 403);
  Delete(target);
  EXPECT_THAT(revert(R"({"generation":1})").At("/detail"), HasSubstr(target.At("/id")));
}

TEST_P(UndoTest, EarlierSpecsAreJudgedByTodaysSchema) {
  Serve();
  const Answer patched = Make("Channel", "patched", nullptr, R"("spec":{"size":9})");
  const Answer removed = Make("Channel", "removed", nullptr, R"("spec":{"size":9})");
  const std::string since = NextTx();
  Patch(patched, R"("spec":{"size":1})", By(kScript));
  Delete(removed, By(kScript));
  Serve(/*has_schema=*/true);
  EXPECT_THAT(Send("POST", patched.At("/href") + "/revert", R"({"generation":1})").At("/detail"),
              HasSubstr("does not match the schema"));
  // Taking a deletion back changes no spec.
  EXPECT_EQ(Restore(removed).status, 200);
  EXPECT_EQ(Each(Undo(since), "/conflicts", "name"), "patched ");
}

TEST_P(UndoStoreTest, ARestoreBringsBackWhatTheSameDeleteTook) {
  Serve();
  const Answer channel = Make("Channel", "stable");
  const Answer cluster =
      Make("Cluster", "prod", nullptr, R"("spec":{"size":1},"labels":{"a":"b"})");
  const Answer pool = Make("Pool", "workers", &cluster);
  const Answer note = Make("Note", "kept", &cluster, RefersTo("channel", {channel}));
  const Answer earlier_pool = Delete(Make("Pool", "earlier", &cluster));
  const Answer earlier_note = Delete(Make("Note", "earlier", &cluster));
  const Answer deleted = Delete(cluster);
  EXPECT_THAT(Restore(pool).At("/detail"), HasSubstr("its owner, Cluster " + cluster.At("/id")));
  EXPECT_EQ(
      Restore(cluster, By(plane::kCarol, "one", {{"If-Match", cluster.Header("etag")}})).status,
      412);

  const HttpHeaders once =
      By(plane::kCarol, "one", {{"If-Match", deleted.Header("etag")}, {"Idempotency-Key", "k"}});
  const Answer restored = Restore(cluster, once);
  ASSERT_EQ(restored.status, 200) << restored.body;
  EXPECT_EQ(restored.At("/generation") + restored.At("/deleted_time"), "3<absent>");
  EXPECT_EQ(restored.Header("etag"), Show(cluster).Header("etag"));
  EXPECT_EQ(restored.At("/restored_with/total"), "2");
  EXPECT_EQ(NewestAudit().At("/action") + NewestAudit().At("/details/changed"),
            "resource.restore3");
  EXPECT_EQ(Show(pool).At("/generation") + Show(pool).At("/deleted_time"), "3<absent>");
  EXPECT_EQ(Show(note).At("/references"), note.At("/references"));
  EXPECT_EQ(Show(note).At("/generation"), "3");  // The response to a DELETE would have shown 2.
  EXPECT_EQ(Show(earlier_pool).At("/deleted_by"), plane::kAlice);
  EXPECT_EQ(Show(earlier_note).status, 404);
  EXPECT_EQ(Restore(cluster).At("/generation") + Restore(cluster).At("/restored_with/total"), "30");

  Delete(cluster);
  Send("POST", cluster.At("/href") + "/force-delete", R"({"reason":"stuck"})");
  EXPECT_EQ(Restore(cluster, once).body, restored.body);
  EXPECT_EQ(Each(Send("GET", "resources/removed?kind=Pool&name=workers"), "/items", "resource/id"),
            pool.At("/id") + " ");
  EXPECT_EQ(Send("GET", "resources/removed?limit=4").At("/complete"), "false");
  const Answer again = Restore(cluster);
  for (const char* part :
       {"/id", "/name", "/href", "/spec", "/labels", "/tenancy", "/created_time"}) {
    EXPECT_EQ(again.At(part), cluster.At(part));
  }
  EXPECT_EQ(Show(pool).At("/owner_references"), pool.At("/owner_references"));
  EXPECT_EQ(Each(Send("GET", "resources/removed"), "/items", "resource/name"), "earlier earlier ");
  const Answer history = Show(cluster, "/history");
  EXPECT_EQ(Each(history, "/items", "generation") + history.At("/complete"),
            "5 <absent> 4 3 2 1 true");
  EXPECT_EQ(Each(history, "/items", "action"), "create remove delete patch delete create ");
  EXPECT_EQ(history.At("/items/0/restored") + history.At("/items/3/restored"), "truetrue");
  EXPECT_EQ(Send("POST", cluster.At("/href") + "/revert", R"({"generation":2})").status, 400);
  EXPECT_EQ(Send("POST", cluster.At("/href") + "/revert", R"({"generation":1})").status, 200);
  ExpectStoreVerifies();
}

TEST_P(UndoTest, ARemovedResourceHasTheTagsOfItsRemovalAndOfItsLastVersion) {
  Serve();
  const Answer channel = Make("Channel", "stable");
  const std::string last = Patch(channel, R"("spec":{"size":1})").Header("etag");
  const auto restore = [&](const std::string& tag) {
    return Restore(channel, By(plane::kAlice, "one", {{"If-Match", tag}})).status;
  };
  Delete(channel);
  EXPECT_EQ(restore(channel.Header("etag")), 412);
  EXPECT_EQ(restore(last), 200);
  for (const char* item : {"/items/0/etag", "/items/1/etag"}) {
    Delete(channel);
    EXPECT_EQ(restore(Show(channel, "/history").At(item)), 200);
  }
}

TEST_P(UndoTest, ARestoreNamesItsObstaclesAndChangesNothing) {
  Serve();
  const Answer channel = Make("Channel", "stable");
  const Answer cluster = Make("Cluster", "prod");
  Make("Note", "linked", &cluster, RefersTo("channel", {channel}));
  const Answer orphan = Delete(Make("Note", "orphan", &cluster));
  Delete(cluster);
  Delete(channel);
  const Answer namesake = Make("Cluster", "prod");
  const std::string before = NextTx();
  const Answer refused = Restore(cluster);
  EXPECT_EQ(refused.status, 409);
  EXPECT_THAT(refused.At("/detail"),
              AllOf(HasSubstr("its name is taken by Cluster 'prod' (" + namesake.At("/id")),
                    HasSubstr("Note 'linked': it refers to Channel " + channel.At("/id"))));
  EXPECT_EQ(Restore(orphan).status, 409);
  EXPECT_EQ(Send("POST", channel.At("/href") + "/restore", R"({"dryRun":true})").status, 400);
  EXPECT_EQ(Send("POST", "clusters/" + channel.At("/id") + "/restore").status, 404);
  EXPECT_EQ(Send("POST", "clusters/nothing/restore").status, 404);
  EXPECT_EQ(NextTx(), before);
  Delete(namesake);
  EXPECT_EQ(Restore(channel).status, 200);
  EXPECT_EQ(Each(Restore(cluster), "/restored_with/items", "name"), "linked ");
}

TEST_P(UndoTest, ARestoreStaysInItsTenant) {
  Serve();
  const HttpHeaders team = By(plane::kCarol, "one", {{"X-Team", "red"}});
  // The team sees neither the channel nor the notes, which belong to the whole organisation.
  const Answer channel = Make("Channel", "secret");
  const Answer cluster = Make("Cluster", "prod", nullptr, "", team);
  const Answer hidden = Make("Note", "secret", &cluster, RefersTo("channel", {channel}));
  const Answer own = Delete(Make("Note", "twin", &cluster, "", team));
  const Answer twin = Make("Note", "twin", &cluster);
  EXPECT_THAT(Restore(own, team).At("/detail"), testing::EndsWith("that the caller cannot see"));
  Delete(cluster, team);
  Delete(channel);
  for (const Answer* resource : {&cluster, &channel}) {
    EXPECT_EQ(Restore(*resource, By(plane::kCarol, "two")).status, 404);
    EXPECT_EQ(Restore(*resource, By(plane::kCarol, "")).status, 403);
  }
  EXPECT_EQ(Send("GET", "resources/removed", "", By(plane::kCarol, "two")).Count("/items"), 0);
  EXPECT_THAT(Restore(cluster, team).At("/detail"),
              AllOf(HasSubstr("cannot see cannot return"), Not(HasSubstr("secret"))));
  Restore(channel);
  EXPECT_EQ(Restore(cluster, team).At("/restored_with"), R"({"items":[],"total":0})");
  EXPECT_EQ(Show(hidden).At("/tenancy"), hidden.At("/tenancy"));

  const Answer linked = Make("Channel", "linked", nullptr, "", team);
  Patch(linked, RefersTo("channel", {channel}));
  Delete(linked, team);
  EXPECT_EQ(Restore(linked, team).status, 409);
}

TEST_P(UndoTest, CompactionEndsTheWayBackAndPassesRestoredResources) {
  Serve();
  const std::string since = NextTx();
  const Answer patched = Make("Channel", "patched", nullptr, "", By(kScript));
  Patch(patched, R"("spec":{"size":1})");
  const Answer finalizing = Delete(Make("Cluster", "finalizing"));
  const Answer removed = Delete(Make("Channel", "removed"));
  const Answer restored = Delete(Make("Channel", "restored"));
  Make("Backup", "one");
  EXPECT_EQ(Restore(restored).status, 200);
  Compact();
  // This step passes the restore, after the one before has removed its tombstone.
  const Answer late = Delete(Make("Channel", "late"));
  Compact();
  EXPECT_EQ(Send("POST", patched.At("/href") + "/revert", R"({"generation":1})").status, 410);
  EXPECT_EQ(Restore(finalizing).status, 410);
  EXPECT_EQ(Restore(removed).status, 410);
  EXPECT_THAT(Undo(since).Said(), StartsWith("410 compaction has removed the changes up to"));
  const Answer history = Show(restored, "/history");
  EXPECT_EQ(Each(history, "/items", "restored") + history.At("/complete"), "true false");
  EXPECT_EQ(Restore(late).status, 200);
  ExpectStoreVerifies();
}

TEST_P(UndoTest, AChildKindKeepsThePathRestore) {
  Serve();
  const Answer backup = Make("Backup", "nightly");
  const std::string body = R"({"kind":"Restore","name":"monday","spec":{}})";
  EXPECT_EQ(Send("POST", backup.At("/href") + "/restore", body).status, 201);
  Delete(backup);
  EXPECT_THAT(Sh("halo restore backup nightly --yes"),
              AllOf(StartsWith("0 "), HasSubstr("+ restore/monday\n")));
}

}  // namespace
}  // namespace undo_cases
