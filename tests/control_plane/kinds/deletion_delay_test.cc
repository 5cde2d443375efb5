// These tests delete resources whose kind has a `deletion_delay`.

#include "api/resources/delay_clock.h"
#include "api/resources/deletion_job.h"
#include "tests/control_plane/kinds/fixture.h"

namespace plane::kind_cases {
namespace {

class DeletionDelayTest : public Plane {
 protected:
  void Define(const std::string& delay) {
    ASSERT_LT(Send(a(), "PUT", kConfirmedKind,
                   Database(R"(,"required_adapters":["one"],"deletion_delay":")" + delay + "\""))
                  .status,
              300);
  }
  Answer Undo(const std::string& actor) {
    return a().Post("/api/v1/undo", R"({"since":1,"reason":"r","actor":")" + actor + "\"}");
  }
  bool Has(const std::string& href, const char* field) {
    return a().Get(href).At(field) != "<absent>";
  }
};
ON_STORES(DeletionDelayTest, "Files");

class DeletionDelayOnReplicasTest : public DeletionDelayTest {};
ON_STORES(DeletionDelayOnReplicasTest, "Files", "Postgres");

TEST_P(DeletionDelayTest, ADeletionWaitsAndCanBeTakenBack) {
  Start();
  Define("60m");
  EXPECT_EQ(a().Get(kKind).At("/deletion_delay"), "1h");
  EXPECT_EQ(Send(a(), "PUT", kConfirmedKind, Database(R"(,"deletion_delay":"soon")")).status, 400);
  const std::string href = Create(a(), "main", "{}", As(kCarol)).At("/href");
  Report(a(), href, "one");
  const HttpHeaders editor =
      Bearer(a().Post("/api/v1/service-tokens", R"({"name":"ci","role":"editor"})").At("/token"));
  EXPECT_THAT(a().Call({"DELETE", href + "?now=true", "", editor}).body,
              HasSubstr("only an admin"));
  EXPECT_EQ(Send(a(), "DELETE", href + "?now=1").status, 400);
  const Answer deleted = a().Call({"DELETE", href, "", As(kAlice)});
  ASSERT_EQ(deleted.At("/generation") + deleted.At("/deleted_time"), "1<absent>");
  EXPECT_EQ(Send(a(), "DELETE", href).At("/delete_requested_by"), kAlice);
  EXPECT_EQ(Undo(kAlice).At("/changes/0/action"), "restore");
  EXPECT_FALSE(Has(href, "/delete_after"));
  Send(a(), "DELETE", href);
  const Answer restored = a().Post(href + "/restore");
  EXPECT_EQ(restored.At("/generation") + restored.At("/delete_after"), "1<absent>");
  EXPECT_EQ(CountReconciled(a()), "1");
  EXPECT_EQ(a().Get(href + "/history").At("/items/0/deletion"), "cancelled");

  const std::string other = Create(a(), "other", "{}", As(kAlice)).At("/href");
  Send(a(), "PUT", "/api/v1/kinds/Table",
       R"({"kind":"Table","plural":"tables",
       "parent_kind":"Database","on_parent_delete":"cascade"})");
  const std::string table =
      a().Post(other + "/tables", R"({"kind":"Table","name":"t","spec":{}})", As(kAlice))
          .At("/href");
  EXPECT_EQ(Undo(kAlice).At("/changes/0/action"), "delete");
  EXPECT_TRUE(Has(other, "/delete_after") && Has(table, "/delete_after"));
  a().Call({"DELETE", href, "", As(kAlice)});
  Send(a(), "PATCH", href, R"({"labels":{"a":"b"}})");
  EXPECT_THAT(Undo(kAlice).body, HasSubstr("it will still be deleted unless you restore it"));
  EXPECT_THAT(a().Post(other + "/force-delete", R"({"reason":"r"})").body,
              HasSubstr("delete it with now=true"));
  const Answer at_once = Send(a(), "DELETE", other + "?now=true");
  EXPECT_EQ(at_once.At("/generation") + at_once.At("/delete_after"), "2<absent>");
}

TEST_P(DeletionDelayTest, ADeletionRightAfterTheFirstDelayKeepsItsSchedule) {
  Start();
  Send(a(), "PUT", kConfirmedKind, Database(R"(,"required_adapters":["one"])"));
  const std::string href = Create(a(), "main", "{}", As(kCarol)).At("/href");
  Define("1s");
  Send(a(), "DELETE", href);
  ASSERT_TRUE(Eventually([&] { return Has(href, "/deleted_time"); }));
  EXPECT_THAT(a().Get(href + "/history").body, testing::Not(HasSubstr("postponed")));
}

TEST_P(DeletionDelayTest, AnUndoCancelsARepeatedDeletion) {
  Start();
  Send(a(), "PUT", kConfirmedKind, Database(R"(,"deletion_delay":"1s")"));
  Send(a(), "PUT", "/api/v1/kinds/Table",
       R"({"kind":"Table","plural":"tables",
       "parent_kind":"Database","on_parent_delete":"cascade"})");
  // On a busy machine the delay may end before the new child holds the deletion back.
  std::string href;
  for (int status = 0, attempt = 0; status != 201 && attempt < 20; ++attempt) {
    href = Create(a(), "main-" + std::to_string(attempt), "{}", As(kCarol)).At("/href");
    a().Call({"DELETE", href, "", As(kCarol)});
    status =
        a().Post(href + "/tables", R"({"kind":"Table","name":"t","spec":{}})", As(kCarol)).status;
  }
  ASSERT_TRUE(Eventually([&] { return Has(href, "/delete_refusal"); }));
  Define("1h");
  ASSERT_EQ(a().Call({"DELETE", href, "", As(kAlice)}).At("/delete_refusal"), "<absent>");
  const Answer undone = Undo(kAlice);
  EXPECT_EQ(undone.At("/changes/0/action") + " " + undone.At("/changes/0/deletion"),
            "restore cancelled");
  EXPECT_FALSE(Has(href, "/delete_after"));
  EXPECT_EQ(Undo(kAlice).Count("/changes"), 0);
}

TEST_P(DeletionDelayTest, AnUndoRestoresWhatWasDeletedDuringItsDelay) {
  Start();
  Define("1h");
  const std::string href = Create(a(), "main", "{}", As(kCarol)).At("/href");
  a().Call({"DELETE", href, "", As(kCarol)});
  const std::string admin = Send(a(), "DELETE", href + "?now=true").At("/deleted_by");
  const std::string undo = R"({"reason":"r","actor":")" + admin + R"(","since":)" +
                           a().Get(href + "/history").At("/items/0/tx") + "}";
  EXPECT_EQ(a().Post("/api/v1/undo", undo).At("/changes/0/action"), "restore");
  EXPECT_EQ(a().Post("/api/v1/undo", undo).Count("/changes"), 0);
  EXPECT_FALSE(Has(href, "/deleted_time") || Has(href, "/delete_after"));
}

TEST_P(DeletionDelayTest, AnUndoTakesBackADeletionThatFollowedARestore) {
  Start();
  Define("1h");
  for (const std::string now : {"false", "true"}) {
    SCOPED_TRACE(now);
    const std::string href = Create(a(), "now-" + now, "{}", As(kCarol)).At("/href");
    a().Call({"DELETE", href, "", As(kCarol)});
    const std::string admin = Send(a(), "POST", href + "/restore").At("/updated_by");
    const std::string undo = absl::StrFormat(R"({"reason":"r","actor":"%s","since":%s})", admin,
                                             a().Get(href + "/history").At("/items/0/tx"));
    ASSERT_EQ(Send(a(), "DELETE", absl::StrFormat("%s?now=%s", href, now)).status, 202);
    EXPECT_EQ(a().Post("/api/v1/undo", undo).At("/changes/0/action"), "restore");
    EXPECT_EQ(a().Post("/api/v1/undo", undo).Count("/changes"), 0);
    EXPECT_FALSE(Has(href, "/deleted_time") || Has(href, "/delete_after"));
  }
}

TEST_P(DeletionDelayTest, NowIsIgnoredIfNoKindHasADelay) {
  Start();
  ASSERT_LT(Send(a(), "PUT", kConfirmedKind, Database("")).status, 300);
  const HttpHeaders editor =
      Bearer(a().Post("/api/v1/service-tokens", R"({"name":"ci","role":"editor"})").At("/token"));
  for (const char* query : {"?now=true", "?now=1"}) {
    const std::string href = Create(a(), "main").At("/href");
    EXPECT_EQ(a().Call({"DELETE", href + query, "", editor}).status, 202) << query;
  }
}

TEST_P(DeletionDelayOnReplicasTest, OneReplicaDeletesInTheRequestersName) {
  StartTwo();
  Define("1s");
  const std::string href = Create(a(), "main").At("/href");
  a().Call({"DELETE", href, "", As(kAlice)});
  ASSERT_TRUE(Eventually([&] { return Has(href, "/deleted_time"); }));
  EXPECT_EQ(a().Get(href).At("/deleted_by"), kAlice);
  EXPECT_EQ(a().Get("/api/v1/audit?action=resource.delete").Count("/entries"), 1);
  EXPECT_EQ(a().Post(href + "/restore").At("/delete_after"), "<absent>");
}

TEST_P(DeletionDelayTest, ADelayOutlastsARestartButStartsAgainAfterAHold) {
  Start();
  Define("1h");
  const std::string href = Create(a(), "main").At("/href");
  a().Call({"DELETE", href, "", As(kAlice)});
  // The job has looked at the first resource by the time that it deletes another.
  const auto await_job = [this](const std::string& name) {
    Define("1s");
    const std::string other = Create(a(), name).At("/href");
    a().Call({"DELETE", other, "", As(kCarol)});
    return Eventually([&] { return Has(other, "/deleted_time"); });
  };
  ASSERT_TRUE(await_job("before"));
  const std::string due = a().Get(href).At("/delete_after");
  Must(a().server->Stop());
  Start();
  ASSERT_TRUE(await_job("after"));
  EXPECT_EQ(a().Get(href).At("/delete_after"), due);

  Must(a().server->Stop());
  const std::string data = "--data-dir=" + store->data_dir();
  Must(support::RunHalo({"backup", data, PathOf("backup.db")}));
  Must(support::RunHalo({"restore-backup", data, PathOf("backup.db")}));
  Must(support::RunHalo({"recover", "confirm", data, "--reason=r", "--yes"}));
  Start();
  ASSERT_TRUE(Eventually([&] { return a().Get(href).At("/delete_after") > due; }));
  EXPECT_EQ(Undo(kAlice).At("/changes/0/action"), "restore");
}

}  // namespace
}  // namespace plane::kind_cases
