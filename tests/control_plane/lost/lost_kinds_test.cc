// A restore loses changes of kinds, and `halo recover` makes them again.

#include "tests/control_plane/kinds/fixture.h"
#include "tests/control_plane/lost/restore_plane.h"

namespace plane {
namespace {

class LostKindTest : public RestorePlane {
 protected:
  void Define(int maximum) {
    const Answer answer =
        Send("PUT", kind_cases::kConfirmedKind, kind_cases::Database(kind_cases::MaxSize(maximum)));
    EXPECT_EQ(answer.status / 100, 2) << answer.body;
  }
  void Delete() { EXPECT_EQ(Send("DELETE", kind_cases::kKind).status, 200); }
  std::string Maximum() { return a().Get(kind_cases::kKind).At("/schema/properties/size/maximum"); }
  std::string AddDatabase(int size) {
    const Answer made = kind_cases::Create(a(), "db-" + std::to_string(size),
                                           absl::StrFormat(R"({"size":%d})", size));
    EXPECT_EQ(made.status, 201) << made.body;
    return made.At("/href");
  }
  void ExpectConflict(const std::string& action, const std::string& text) {
    const Answer answer = ApplyAll();
    EXPECT_EQ(answer.At("/remaining"), "1");
    EXPECT_EQ(answer.At("/conflicts/0/action"), action);
    EXPECT_THAT(answer.At("/conflicts/0/error"), testing::HasSubstr(text));
  }

  static constexpr char kChanged[] = "somebody has changed or deleted the kind since";
};
ON_STORES(LostKindTest, "Files");

TEST_P(LostKindTest, ComesBackWithItsResources) {
  const std::size_t backup = Save();
  Define(9);
  const std::string database = AddDatabase(5);
  const std::string table = R"({"kind":"Table","plural":"tables","parent_kind":"Database"})";
  ASSERT_EQ(Send("PUT", "/api/v1/kinds/Table", table).status, 201);
  const Answer child = a().Post(database + "/tables", R"({"kind":"Table","name":"t","spec":{}})");
  Define(8);  // The parent kind's record is now the newest of all.
  Restore(backup);
  EXPECT_EQ(a().Get(kind_cases::kKind).status, 404);
  EXPECT_THAT(Listed(4), testing::UnorderedElementsAre("kind.create", "kind.create",
                                                       "resource.create", "resource.create"));
  const support::Finished run = Recover({"apply", "--all", "--yes"});
  EXPECT_EQ(run.exit.code, 0) << run.out << run.err;
  EXPECT_EQ(Maximum(), "8");
  EXPECT_TRUE(IsActive(database));
  EXPECT_TRUE(IsActive(child.At("/href")));
}

TEST_P(LostKindTest, ASpecFromBeforeATighteningComesBackIfTheStoredSchemaAllowsIt) {
  Define(5);
  const std::size_t backup = Save();
  const std::string small = AddDatabase(4);
  Define(9);
  const std::string large = AddDatabase(8);
  Define(2);
  Restore(backup);
  ExpectConflict("resource.create", "the schema of Database refuses the lost spec: spec.size");
  EXPECT_EQ(Maximum(), "2");
  EXPECT_TRUE(IsActive(small));
  Define(9);
  EXPECT_EQ(ApplyAll().At("/remaining"), "0");
  EXPECT_TRUE(IsActive(large));
}

TEST_P(LostKindTest, TheTagOfALostVersionDoesNotMatchTheOneInItsPlace) {
  Define(5);
  const std::string database = AddDatabase(1);
  const auto resize = [&](int size, const std::string& tag) {
    HttpHeaders headers = support::HaloServer::Admin();
    headers.emplace_back("If-Match", tag);
    return a().Call({"PATCH", database, absl::StrFormat(R"({"spec":{"size":%d}})", size), headers});
  };
  const std::string kept = a().Get(database).Header("etag");
  const std::size_t backup = Save();
  const std::string lost = resize(2, kept).Header("etag");
  Restore(backup);
  const std::string newer = resize(3, kept).Header("etag");
  const std::string position = lost.substr(0, lost.find('-') + 1);
  ASSERT_THAT(newer, testing::StartsWith(position));
  EXPECT_EQ(resize(4, lost).status, 412);
  EXPECT_EQ(resize(4, position + "0\"").status, 412);
  EXPECT_EQ(resize(4, a().Get(database + "/history").At("/items/0/etag")).status, 200);
}

TEST_P(LostKindTest, ALostDeletionOfAResourceWaitsForALostAdapter) {
  Define(5);
  const std::string database = AddDatabase(1);
  const std::size_t backup = Save();
  const std::string with_adapter = kind_cases::Database(R"(,"required_adapters":["dns"])");
  ASSERT_EQ(Send("PUT", kind_cases::kConfirmedKind, with_adapter).status, 200);
  ASSERT_EQ(Send("DELETE", database).status, 202);
  Restore(backup);
  EXPECT_EQ(ApplyAll().At("/remaining"), "0");
  EXPECT_NE(a().Get(database).At("/deleted_time"), "<absent>");
}

TEST_P(LostKindTest, AnUpdateConflictsWithALaterChange) {
  Define(5);
  const std::size_t backup = Save();
  Define(6);
  Restore(backup);
  Define(7);
  ExpectConflict("kind.update", kChanged);
  EXPECT_EQ(Maximum(), "7");
  Delete();
  ExpectConflict("kind.update", kChanged);
}

TEST_P(LostKindTest, ADeletionWaitsForResourcesAndConflictsWithALaterChange) {
  Define(5);
  const std::string database = AddDatabase(1);
  const std::size_t backup = Save();
  ASSERT_EQ(Send("DELETE", database).status, 202);
  Delete();
  Restore(backup);
  const std::string later = AddDatabase(2);
  ExpectConflict("kind.delete", "still has resources (1)");
  ASSERT_EQ(Send("DELETE", later).status, 202);
  EXPECT_EQ(ApplyAll().At("/remaining"), "0");
  EXPECT_EQ(a().Get(kind_cases::kKind).status, 404);

  Restore(backup);
  Define(7);
  ExpectConflict("kind.delete", kChanged);
  EXPECT_EQ(Maximum(), "7");
}

TEST_P(LostKindTest, ADeletionIsListedIfTheStoreHasChangedTheKindAfterTheFork) {
  Define(5);
  const std::size_t first = Save();
  Define(6);
  const std::size_t second = Save();
  Restore(first);
  EXPECT_EQ(ApplyAll().At("/remaining"), "0");
  Delete();
  Restore(second);
  EXPECT_THAT(Listed(1), testing::ElementsAre("kind.delete"));
}

}  // namespace
}  // namespace plane
