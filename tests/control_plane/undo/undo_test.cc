// POST /api/v1/undo.

#include <absl/strings/str_format.h>

#include "engine/base/thread.h"
#include "tests/control_plane/undo/fixture.h"

namespace undo_cases {
namespace {

TEST_P(UndoTest, AnUndoLeavesWhatOthersChangedOrMade) {
  Serve();
  const Answer plain = Make("Channel", "plain");
  const Answer shared = Make("Channel", "shared");
  const Answer foreign = Make("Channel", "foreign", nullptr, "", By(plane::kCarol, "two"));
  Patch(plain, R"("spec":{"size":1})", By(kScript));
  const std::string since = NextTx();
  Patch(plain, R"("spec":{"size":2})", By(kScript));
  Patch(shared, R"("spec":{"size":2})", By(kScript));
  Patch(foreign, R"("spec":{"size":2})", By(kScript, "two"));
  Patch(shared, R"("labels":{"by":"alice"})");
  const Answer owner = Make("Channel", "owner", nullptr, "", By(kScript));
  const Answer middle = Make("Version", "middle", &owner, "", By(kScript));
  Make("Build", "of-alice", &middle);
  const Answer target = Make("Channel", "target", nullptr, "", By(kScript));
  Make("Channel", "source", nullptr, RefersTo("channel", {target}));
  const Answer stray = Make("Cluster", "stray", nullptr, "", By(kScript));
  const Answer late = Make("Channel", "late", nullptr, "", By(kScript));
  const std::string until = R"(,"until":)" + stray.Header("x-halo-tx");
  const HttpHeaders one = {{"X-Org", "one"}};

  const std::string before = NextTx();
  const Answer plan = Undo(since, "?dryRun=All", until, one);
  EXPECT_EQ(plan.Header("x-halo-dry-run") + NextTx(), "true" + before);
  EXPECT_EQ(Each(plan, "/changes", "name") + Each(plan, "/changes", "action"),
            "plain stray revert delete ");
  EXPECT_EQ(plan.At("/changes/0/from/spec/size") + plan.At("/changes/0/to/spec/size"), "21");
  EXPECT_EQ(Each(plan, "/conflicts", "name"), "shared owner middle target ");
  EXPECT_THAT(Each(plan, "/conflicts", "why"),
              AllOf(StartsWith("alice@example.com changed it at "),
                    HasSubstr("it depends on Version 'middle'"),
                    HasSubstr("its deletion would reach Build 'of-alice'"),
                    HasSubstr("Channel 'source' (")));
  EXPECT_EQ(Undo(since, "", until, one).body, plan.body);
  EXPECT_EQ(Show(plain).At("/spec/size") + Show(foreign).At("/spec/size"), "12");
  EXPECT_EQ(Show(stray).At("/deleted_by") + Show(late).At("/name"), "opslate");
  EXPECT_EQ(Show(plain, "/history").At("/items/0/reason"), "it went wrong");
  const Answer entry = NewestAudit();
  EXPECT_EQ(entry.At("/actor") + entry.At("/action") + entry.At("/details/undoes") +
                entry.At("/details/reason"),
            "opsresource.deletescriptit went wrong");

  // A wider repeat finishes the rest, and finds its start by the time.
  const std::string time = Show(plain, "/history").At("/items/1/time");
  EXPECT_EQ(Each(Undo(time), "/changes", "name"), "foreign late ");
}

TEST_P(UndoTest, RunLabelsAreNoChangeForAnUndo) {
  Serve();
  const std::string pause = R"("labels":{"halo/paused":"true"})";
  const std::string bad = R"("spec":{"size":2})";
  const auto make = [this](const char* name) {
    Answer made = Make("Channel", name);
    Patch(made, R"("spec":{"size":1})");
    return made;
  };
  const Answer by_other = make("by-other");
  const Answer by_self = make("by-self");
  const Answer resumed = make("resumed");
  const Answer only_paused = make("only-paused");
  const Answer paused_first = make("paused-first");
  const Answer relabelled = make("relabelled");
  Patch(resumed, pause);
  const std::string since = NextTx();
  for (const Answer* one : {&only_paused, &paused_first}) {
    Patch(*one, pause, By(kScript));
    Patch(*one, R"("spec":{"size":3})");
  }
  for (const Answer* one : {&by_other, &by_self, &resumed, &paused_first, &relabelled}) {
    Patch(*one, bad, By(kScript));
  }
  Patch(by_other, pause);
  Patch(by_self, pause, By(kScript));
  EXPECT_EQ(Send("POST", "resources/" + resumed.At("/id") + "/resume").status, 200);
  Patch(resumed, R"("labels":{"halo/rerun":"now"})");
  Patch(relabelled, R"("labels":{"halo/paused":"true","by":"alice"})");

  const Answer undone = Undo(since);
  EXPECT_EQ(Each(undone, "/changes", "name"), "by-other by-self resumed paused-first ");
  EXPECT_EQ(Each(undone, "/conflicts", "name"), "relabelled ");
  EXPECT_EQ(undone.At("/changes/0/to/labels"), undone.At("/changes/0/from/labels"));
  const auto state = [this](const Answer& one) {
    return Show(one).At("/spec/size") + Show(one).At("/labels");
  };
  EXPECT_EQ(state(by_other), R"(1{"halo/paused":"true"})");
  EXPECT_EQ(state(by_self), R"(1{"halo/paused":"true"})");
  EXPECT_EQ(state(resumed), R"(1{"halo/rerun":"now"})");
  EXPECT_EQ(state(only_paused), R"(3{"halo/paused":"true"})");
  EXPECT_EQ(state(paused_first), R"(3{"halo/paused":"true"})");
  EXPECT_EQ(Each(Undo(since), "/changes", "name"), "");
}

TEST_P(UndoTest, AnUndoDeletesAPausedResourceOnlyAfterItsResume) {
  Serve();
  const std::string since = NextTx();
  const Answer owner = Make("Channel", "owner", nullptr, "", By(kScript));
  const Answer child = Make("Version", "child", &owner, "", By(kScript));
  Patch(child, R"("labels":{"halo/paused":"true"})", By(kScript));
  const Answer refused = Undo(since);
  EXPECT_EQ(Each(refused, "/changes", "name"), "");
  EXPECT_THAT(Each(refused, "/conflicts", "why"),
              AllOf(HasSubstr("it depends on Version 'child'"), HasSubstr("`halo resume`")));
  EXPECT_EQ(Send("POST", "resources/" + child.At("/id") + "/resume").status, 200);
  EXPECT_EQ(Each(Undo(since), "/changes", "action"), "delete delete ");
}

TEST_P(UndoTest, AnUndoLeavesOutWhatItsPreviewDid) {
  Serve();
  const std::string since = NextTx();
  const Answer made = Make("Channel", "made", nullptr, "", By(kScript));
  const Answer undone = Undo(since, "", R"(,"except":[")" + made.At("/id") + "\"]");
  EXPECT_EQ(Each(undone, "/conflicts", "why"), "the request leaves it out ");
  EXPECT_EQ(Undo(since, "?dry_run=All").status, 400);
  EXPECT_EQ(Show(made).status, 200);
}

TEST_P(UndoTest, ATenantsUndoBringsBackTheChildrenThatItCannotSee) {
  Serve();
  const HttpHeaders team = By(kScript, "one", {{"X-Team", "red"}});
  const Answer cluster = Make("Cluster", "prod", nullptr, "", team);
  const Answer hidden = Make("Note", "secret", &cluster);
  const std::string since = NextTx();
  Delete(cluster, team);
  const Answer undone = Undo(since, "", "", {{"X-Org", "one"}, {"X-Team", "red"}});
  EXPECT_EQ(Each(undone, "/changes", "name"), "prod ");
  EXPECT_EQ(Show(hidden).status, 200);
}

TEST_P(UndoTest, AnUndoRefusesBadRequests) {
  Serve();
  Make("Channel", "a");
  Make("Channel", "b");
  for (const char* body :
       {"", "{}", R"({"since":1,"reason":"r"})", R"({"actor":"a","reason":"r"})",
        R"({"actor":"a","since":1})", R"({"actor":"a","since":"14:02","reason":"r"})",
        R"({"actor":"a","since":1,"until":"","reason":"r"})",
        R"({"actor":"a","since":1,"reason":"r","dryRun":true})",
        R"({"actor":"a","since":2,"until":0,"reason":"r"})",
        R"({"actor":"a","since":"2999-01-01T00:00:00Z","reason":"r"})"}) {
    EXPECT_EQ(a().Post("/api/v1/undo", body).status, 400) << body;
  }
  const std::string good = R"({"actor":"a","since":1,"reason":"r"})";
  EXPECT_EQ(a().Post("/api/v1/undo", good).Count("/changes"), 0);
  EXPECT_EQ(a().Post("/api/v1/undo", good, {}).status, 401);
  const Answer token = a().Post("/api/v1/service-tokens", R"({"name":"ci","role":"operator"})");
  EXPECT_EQ(a().Post("/api/v1/undo", good, plane::Bearer(token.At("/token"))).status, 403);
}

// No order of single changes leads back here: each of the three waits for the next.
TEST_P(UndoTest, AnUndoTakesChangesThatNeedEachOtherTogether) {
  Serve();
  const Answer old = Make("Channel", "stable");
  const Answer user = Make("Channel", "user", nullptr, RefersTo("channel", {old}));
  const std::string since = NextTx();
  Patch(user, R"("references":{})", By(kScript));
  Delete(old, By(kScript));
  const Answer namesake = Make("Channel", "stable", nullptr, "", By(kScript));
  Patch(user, RefersTo("channel", {namesake}), By(kScript));
  const Answer done = Undo(since);
  EXPECT_EQ(Each(done, "/changes", "action") + done.At("/conflicts"), "restore revert delete []");
  EXPECT_EQ(Show(user).At("/references"), user.At("/references"));
  EXPECT_EQ(Show(namesake).status, 404);
}

TEST_P(UndoTest, AReplacementStaysUnlessItsOriginalReturns) {
  Serve();
  const Answer target = Make("Channel", "target");
  const Answer blocked = Make("Channel", "blocked", nullptr, RefersTo("channel", {target}));
  const Answer forced = Make("Cluster", "forced");
  const Answer excepted = Make("Channel", "excepted");
  const Answer plain = Make("Channel", "plain");
  const std::string since = NextTx();
  std::vector<Answer> replacements;
  for (const Answer& original : {blocked, forced, excepted, plain}) {
    Delete(original, By(kScript));
    replacements.push_back(
        Make(original.At("/kind"), original.At("/name"), nullptr, "", By(kScript)));
  }
  const Answer child = Make("Version", "child", &replacements.front(), "", By(kScript));
  Delete(target);
  ASSERT_EQ(Send("POST", forced.At("/href") + "/force-delete", R"({"reason":"r"})").status, 204);
  const Answer done = Undo(since, "", R"(,"except":[")" + excepted.At("/id") + "\"]");
  EXPECT_EQ(Each(done, "/changes", "name") + Each(done, "/changes", "action"),
            "plain plain delete restore ");
  for (const Answer& original : {blocked, forced, excepted}) {
    EXPECT_THAT(Each(done, "/conflicts", "why"),
                HasSubstr("(" + original.At("/id") + "), which cannot return"));
  }
  for (const Answer& kept : {replacements[0], replacements[1], replacements[2], child}) {
    EXPECT_EQ(Show(kept).At("/generation"), "1") << kept.At("/name");
  }
}

TEST_P(UndoTest, AnUndoBringsBackWhatIsTooLargeForOneRestore) {
  Serve();
  const Answer channel = Make("Channel", "large");
  const std::string spec = R"("spec":{"text":")" + std::string(900'000, 'x') + "\"}";
  for (int i = 0; i < 5; ++i) {
    Make("Version", absl::StrFormat("v%d", i), &channel, spec);
  }
  const std::string since = NextTx();
  Delete(channel, By(kScript));
  const Answer refused = Restore(channel);
  EXPECT_EQ(refused.status, 413);
  EXPECT_THAT(refused.At("/detail"), AllOf(HasSubstr("4 MiB"), HasSubstr("undo")));
  EXPECT_EQ(Undo(since).Count("/changes"), 6);
  EXPECT_EQ(Send("GET", channel.At("/href") + "/versions?fields=id").At("/total"), "5");
}

// UNDO_RESOURCES sets the size, and the test prints the times.
TEST_P(UndoStoreTest, ManyResourcesAreRestoredAndUndone) {
  Serve();
  const char* const wanted = std::getenv("UNDO_RESOURCES");
  const int count = wanted == nullptr ? 400 : std::stoi(wanted);
  const std::string since = NextTx();
  const Answer channel = Make("Channel", "many", nullptr, "", By(kScript));
  constexpr int kWriters = 8;
  std::vector<engine::Thread> writers;
  writers.reserve(kWriters);
  for (int writer = 0; writer < kWriters; ++writer) {
    writers.emplace_back("writer", [&, writer] {
      support::HttpClient client(a().server->url());
      for (int i = writer; i < count; i += kWriters) {
        const std::string body = absl::StrFormat(R"({"kind":"Version","name":"v%d","spec":{}})", i);
        EXPECT_TRUE(client.Post(channel.At("/href") + "/versions", body, By(kScript)).ok());
      }
    });
  }
  for (engine::Thread& writer : writers) {
    writer.Join();
  }
  const auto timed = [](const char* what, const auto& request) {
    const engine::Timestamp start = engine::SystemClock().Now();
    Answer answer = request();
    std::cout << what << ": " << (engine::SystemClock().Now().micros - start.micros) / 1000
              << " ms\n";
    return answer;
  };
  if (count <= 5000) {
    Delete(channel, By(kScript));
    const Answer restored = timed("restore", [&] { return Restore(channel, By(kScript)); });
    EXPECT_EQ(restored.At("/restored_with/total"), std::to_string(count)) << restored.At("/detail");
    EXPECT_EQ(restored.Count("/restored_with/items"), 100);
  }
  EXPECT_EQ(timed("undo", [&] { return Undo(since); }).Count("/changes"), count + 1);
  EXPECT_EQ(Send("GET", "resources").At("/total"), "0");
}

}  // namespace
}  // namespace undo_cases
