// A restore loses what somebody did to a resource's deletion, with other changes around it.

#include "api/control/recovery/plan_resource.h"
#include "tests/control_plane/kinds/fixture.h"
#include "tests/control_plane/lost/restore_plane.h"

namespace plane {
namespace {

class LostDeletionTest : public RestorePlane {
 protected:
  void SetUp() override {
    RestorePlane::SetUp();
    const std::string kind = kind_cases::Database(R"(,"deletion_delay":"1h")");
    ASSERT_EQ(Send("PUT", kind_cases::kKind, kind).status, 201);
  }

  std::string AddWaiting(const std::string& name) {
    const std::string href = kind_cases::Create(a(), name).At("/href");
    EXPECT_EQ(Send("DELETE", href).status, 202);
    return href;
  }
  void TakeBack(const std::string& href) { EXPECT_EQ(a().Post(href + "/restore").status, 200); }
  void Change(const std::string& href, const char* body = R"({"spec":{"size":2}})") {
    EXPECT_EQ(Send("PATCH", href, body).status, 200);
  }
  void Label(const std::string& href) { Change(href, R"({"labels":{"seen":"yes"}})"); }

  // Returns the spec's size, the label, and whether a deletion is scheduled or under way.
  std::string Summary(const std::string& href) {
    const Answer answer = a().Get(href);
    std::string summary = answer.At("/spec/size") == "2" ? "resized" : "as made";
    summary += answer.At("/labels/seen") == "yes" ? ", labelled" : "";
    summary += answer.At("/delete_after") == "<absent>" ? "" : ", waiting";
    return summary + (answer.At("/deleted_time") == "<absent>" ? "" : ", finalizing");
  }
  std::vector<std::string> ListedWrites() {
    std::vector<std::string> rows;
    const Answer list = a().Get("/api/v1/recovery");
    for (const api::JsonValue& row : api::ListAt(list.json, "writes")) {
      rows.push_back(api::TextAt(row, "action") + " " + api::TextAt(row, "target") +
                     (api::FlagAt(row, "uncertain") ? "?" : ""));
    }
    return rows;
  }
  Answer ApplyById(const std::string& href, const char* suffix = "") {
    const std::string id = projections::LostWrite::IdOf(schemas::kResourcesStream,
                                                        href.substr(href.rfind('/') + 1) + suffix);
    return a().Post("/api/v1/recovery/apply", R"({"ids":[")" + id + "\"]}");
  }
  void RequireAdapter(const std::string& delay) {
    const std::string more = R"(,"required_adapters":["one"],"deletion_delay":")" + delay + "\"";
    ASSERT_EQ(Send("PUT", kind_cases::kConfirmedKind, kind_cases::Database(more)).status, 200);
  }
  void DeleteNow(const std::string& href) {
    EXPECT_EQ(Send("DELETE", href + "?now=true").status, 202);
  }
  // Stops the server, and starts one that has the state of another replica, or none.
  void StartAs(const std::string& cache) {
    Must(a().server->Stop());
    flags["cache-dir"] = PathOf(cache);
    Start();
    EXPECT_TRUE(Eventually([&] { return a().Get("/readyz").status == 200; }));
  }
};
ON_STORES(LostDeletionTest, "Files");

TEST_P(LostDeletionTest, ARecoverysOwnChangeIsNoConflictButAnothersStillIs) {
  const std::string undone = AddWaiting("undone");
  const std::string touched = AddWaiting("touched");
  const std::string deleted = kind_cases::Create(a(), "deleted").At("/href");
  const std::size_t backup = Save();
  for (const std::string& href : {undone, touched}) {
    TakeBack(href);
    Change(href);
  }
  Change(deleted);
  EXPECT_EQ(Send("DELETE", deleted).status, 202);
  Restore(backup);
  Label(touched);
  for (const std::string& href : {undone, touched}) {
    EXPECT_EQ(ApplyById(href, "/restore").Count("/applied"), 1);
  }
  EXPECT_EQ(ApplyById(undone).At("/conflicts"), "[]");
  EXPECT_EQ(Summary(undone), "resized");
  EXPECT_THAT(ApplyById(touched).At("/conflicts"), HasSubstr("has changed"));
  EXPECT_EQ(Summary(touched), "as made, labelled");
  EXPECT_EQ(ApplyById(deleted).At("/conflicts"), "[]");
  EXPECT_EQ(ApplyById(deleted, "/uncertain").At("/conflicts"), "[]");
  EXPECT_EQ(Summary(deleted), "resized, waiting");
}

TEST_P(LostDeletionTest, ALostPauseAndALostResumeAreListedAndApplied) {
  const Answer paused = kind_cases::Create(a(), "paused");
  const Answer resumed = kind_cases::Create(a(), "resumed");
  const auto post = [this](const Answer& resource, const char* route) {
    EXPECT_EQ(a().Post("/api/hyperfleet/v1/resources/" + resource.At("/id") + route).status, 200);
  };
  post(resumed, "/pause");
  const std::size_t backup = Save();
  post(paused, "/pause");
  post(resumed, "/resume");
  Restore(backup);
  EXPECT_THAT(ListedWrites(), testing::UnorderedElementsAre("resource.patch Database/paused",
                                                            "resource.patch Database/resumed"));
  EXPECT_EQ(ApplyAll().At("/remaining"), "0");
  EXPECT_THAT(a().Get(paused.At("/href")).body, HasSubstr("halo/paused"));
  EXPECT_THAT(a().Get(resumed.At("/href")).body, testing::Not(HasSubstr("halo/paused")));
}

TEST_P(LostDeletionTest, TheHistoryShowsThatAnAppliedPatchHasCancelledADeletion) {
  const std::string href = AddWaiting("undone");
  const std::size_t backup = Save();
  TakeBack(href);
  Change(href);
  Restore(backup);
  EXPECT_EQ(ApplyAll().At("/remaining"), "0");
  EXPECT_THAT(a().Get(href + "/history").body, HasSubstr(R"("deletion":"cancelled")"));
}

TEST_P(LostDeletionTest, ALostRestoreCancelsTheDeletionWhateverElseHasChanged) {
  const std::string later = AddWaiting("later");
  const std::string lost = AddWaiting("lost");
  const std::string both = AddWaiting("both");
  const std::size_t backup = Save();
  Change(both);
  for (const std::string& href : {later, lost, both}) {
    TakeBack(href);
  }
  Change(lost);
  Restore(backup);
  Label(later);
  Label(both);
  EXPECT_THAT(ListedWrites(), testing::UnorderedElementsAre("resource.restore Database/later",
                                                            "resource.restore Database/lost",
                                                            "resource.restore Database/both",
                                                            "resource.patch Database/lost",
                                                            "resource.patch Database/both"));
  ApplyAll();
  EXPECT_EQ(Summary(later), "as made, labelled");
  EXPECT_EQ(Summary(lost), "resized");
  EXPECT_EQ(Summary(both), "as made, labelled");
  EXPECT_THAT(ListedWrites(), testing::ElementsAre("resource.patch Database/both"));
}

TEST_P(LostDeletionTest, ALostRestoreOutlastsASecondLoss) {
  const std::string href = AddWaiting("main");
  const std::size_t first = Save();
  TakeBack(href);
  Restore(first);
  const std::size_t second = Save();
  Change(href);
  Restore(second);
  EXPECT_EQ(ApplyAll().At("/remaining"), "0");
  EXPECT_EQ(Summary(href), "resized");
}

TEST_P(LostDeletionTest, ADeletionStaysIfNobodyTookItBackOrItWasRepeated) {
  const std::string patched = AddWaiting("patched");
  const std::string repeated = AddWaiting("repeated");
  const std::size_t backup = Save();
  Change(patched);
  TakeBack(repeated);
  Restore(backup);
  ASSERT_TRUE(Eventually([&] { return a().Get(repeated).At("/delete_refusal") != "<absent>"; }));
  ASSERT_EQ(Send("DELETE", repeated).status, 202);
  const Answer applied = ApplyAll();
  EXPECT_EQ(applied.At("/remaining"), "1");
  EXPECT_THAT(applied.At("/conflicts/0/error"), testing::HasSubstr("'repeated' again since"));
  EXPECT_EQ(Summary(patched), "resized, waiting");
  EXPECT_EQ(Summary(repeated), "as made, waiting");
}

TEST_P(LostDeletionTest, ALostRequestIsListedBesideALostPatch) {
  const std::string href = kind_cases::Create(a(), "main").At("/href");
  const std::size_t backup = Save();
  Change(href);
  Send("DELETE", href);
  Restore(backup);
  EXPECT_EQ(ApplyAll().At("/uncertain"), "1");
  EXPECT_EQ(Summary(href), "resized");
  EXPECT_THAT(ListedWrites(), testing::ElementsAre("resource.delete Database/main?"));
}

TEST_P(LostDeletionTest, ALostRestoreEndsTheFinalizingOfAnOwnerAndItsChild) {
  Send("PUT", kind_cases::kConfirmedKind, kind_cases::Database(R"(,"required_adapters":["one"])"));
  Send("PUT", "/api/v1/kinds/Table",
       R"({"kind":"Table","plural":"tables","parent_kind":"Database",
       "on_parent_delete":"cascade","required_adapters":["one"]})");
  const std::string owner = kind_cases::Create(a(), "main").At("/href");
  const std::string child =
      a().Post(owner + "/tables", R"({"kind":"Table","name":"t","spec":{}})").At("/href");
  Send("DELETE", owner);
  const std::size_t backup = Save();
  TakeBack(owner);
  Change(owner);
  Restore(backup);
  ASSERT_EQ(Summary(child), "as made, finalizing");
  EXPECT_EQ(ApplyAll().At("/remaining"), "0");
  EXPECT_EQ(Summary(owner), "resized");
  EXPECT_EQ(Summary(child), "as made");
}

TEST_P(LostDeletionTest, ARestoreByHandGetsAGenerationAboveThatOfTheLostOne) {
  Send("PUT", kind_cases::kConfirmedKind, kind_cases::Database(R"(,"required_adapters":["one"])"));
  const std::string href = kind_cases::Create(a(), "main").At("/href");
  Send("DELETE", href);
  const std::size_t backup = Save();
  TakeBack(href);
  Change(href);
  Change(href, R"({"spec":{}})");
  ASSERT_EQ(a().Get(href).At("/generation"), "5");
  Restore(backup);
  EXPECT_THAT(ListedWrites(), testing::ElementsAre("resource.restore Database/main"));
  EXPECT_EQ(a().Post(href + "/restore").At("/generation"), "6");
}

TEST_P(LostDeletionTest, ADeletionThatWasCarriedOutIsAppliedByItsIdWithoutANewDelay) {
  RequireAdapter("1h");
  const std::vector<std::string> hrefs = {AddWaiting("waited-begun"), AddWaiting("waited-removed"),
                                          kind_cases::Create(a(), "begun").At("/href"),
                                          kind_cases::Create(a(), "removed").At("/href")};
  const std::size_t backup = Save();
  std::ranges::for_each(hrefs, [this](const std::string& href) { DeleteNow(href); });
  for (const std::string& href : {hrefs[1], hrefs[3]}) {
    ASSERT_EQ(a().Post(href + "/force-delete", kWhy).status, 204);
  }
  Restore(backup);
  EXPECT_THAT(ListedWrites(),
              testing::UnorderedElementsAre("resource.delete Database/waited-begun",
                                            "resource.delete Database/waited-removed",
                                            "resource.delete Database/begun",
                                            "resource.delete Database/removed"));
  const Answer list = a().Get("/api/v1/recovery");
  for (const api::JsonValue& row : api::ListAt(list.json, "writes")) {
    EXPECT_NE(api::TextAt(row, "by"), "") << list.body;
    EXPECT_NE(api::TextAt(row, "at"), "") << list.body;
  }
  const Answer all = ApplyAll();
  EXPECT_EQ(all.At("/remaining"), "4");
  EXPECT_THAT(all.At("/conflicts/0/error"),
              testing::HasSubstr("`halo recover apply " + all.At("/conflicts/0/id")));
  EXPECT_EQ(Summary(hrefs[3]), "as made");
  for (const std::string& href : hrefs) {
    ApplyById(href);
    EXPECT_EQ(Summary(href), "as made, finalizing") << href;
  }
  EXPECT_THAT(ListedWrites(), testing::IsEmpty());
}

TEST_P(LostDeletionTest, ALostRequestOnlyStartsItsDelayEvenByItsId) {
  const std::string href = kind_cases::Create(a(), "main").At("/href");
  const std::size_t backup = Save();
  Send("DELETE", href);
  Restore(backup);
  const std::string id = a().Get("/api/v1/recovery").At("/writes/0/id");
  EXPECT_EQ(a().Post("/api/v1/recovery/apply", R"({"ids":[")" + id + "\"]}").At("/remaining"), "0");
  EXPECT_EQ(Summary(href), "as made, waiting");
}

TEST_P(LostDeletionTest, ADeletionIsNotAppliedIfAnotherReplicaSawARestoreAfterIt) {
  RequireAdapter("1h");
  const std::string href = AddWaiting("main");
  const std::size_t backup = Save();
  DeleteNow(href);
  StartAs("further");
  TakeBack(href);
  Must(a().server->Stop());
  PutBack(std::to_string(backup));
  flags["cache-dir"] = PathOf("cache");
  Start();
  ASSERT_TRUE(Eventually([&] { return ListedWrites().size() == 1; }));
  StartAs("further");
  EXPECT_THAT(ApplyById(href).At("/conflicts/0/error"), testing::HasSubstr("restored after"));
  ApplyAll();
  EXPECT_EQ(Summary(href), "as made");
}

TEST_P(LostDeletionTest, ALostRestoreEndsADeletionThatHaloBeganBeforeTheReplicaArrived) {
  RequireAdapter("2s");
  Send("PUT", "/api/v1/kinds/Table",
       R"({"kind":"Table","plural":"tables","parent_kind":"Database",
       "on_parent_delete":"cascade","required_adapters":["one"]})");
  const std::string owner = kind_cases::Create(a(), "main").At("/href");
  const std::string child =
      a().Post(owner + "/tables", R"({"kind":"Table","name":"t","spec":{}})").At("/href");
  Send("DELETE", owner);
  const std::size_t backup = Save();
  TakeBack(owner);
  Must(a().server->Stop());
  PutBack(std::to_string(backup));
  std::filesystem::remove(store->data_dir() + "/streams");
  flags["cache-dir"] = PathOf("other");
  Start();
  ASSERT_TRUE(Eventually([&] { return Summary(child) == "as made, finalizing"; }));
  StartAs("cache");
  EXPECT_THAT(ListedWrites(), testing::UnorderedElementsAre("resource.restore Database/main",
                                                            "resource.restore Table/t"));
  EXPECT_EQ(ApplyAll().At("/remaining"), "0");
  EXPECT_EQ(Summary(owner), "as made");
  EXPECT_EQ(Summary(child), "as made");
}

TEST_P(LostDeletionTest, ADeletionThatAnAdminHastenedStandsAgainstALostRestore) {
  RequireAdapter("1h");
  const std::string href = AddWaiting("main");
  const std::size_t backup = Save();
  TakeBack(href);
  Must(a().server->Stop());
  PutBack(std::to_string(backup));
  flags["cache-dir"] = PathOf("other");
  ASSERT_EQ(Order("confirm").exit.code, 0);
  Start();
  DeleteNow(href);
  StartAs("cache");
  EXPECT_EQ(ApplyAll().At("/remaining"), "1");
  EXPECT_EQ(Summary(href), "as made, finalizing");
}

}  // namespace
}  // namespace plane
