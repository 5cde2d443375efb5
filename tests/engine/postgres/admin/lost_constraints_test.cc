#include "engine/postgres/admin/lost_constraints.h"

#include <gmock/gmock.h>

#include "tests/engine/postgres/fixture.h"

namespace engine::postgres::inline libhalo {
namespace {

class LostConstraintsTest : public PostgresTest {
 protected:
  std::vector<Concern> Concerns() { return Inspect(OptionsFor(url())).value().lost_constraints; }

  void RunCures() {
    for (const Concern& concern : Concerns()) {
      const std::size_t begin = concern.cure.find('`') + 1;
      Run(concern.cure.substr(begin, concern.cure.rfind('`') - begin));
    }
    EXPECT_THAT(Concerns(), testing::IsEmpty());
  }

  support::Rows Definitions() {
    return support::Sql(url(), R"sql(
      select conname, replace(pg_get_constraintdef(oid), ' NOT VALID', '') from pg_constraint
        where connamespace = 'public'::regnamespace
      union select indexname, indexdef from pg_indexes where schemaname = 'public'
      order by 1, 2)sql")
        .value();
  }
};

TEST_F(LostConstraintsTest, TheCuresAddEveryConstraintAndIndexAgain) {
  EXPECT_THAT(Concerns(), testing::IsEmpty());
  const support::Rows before = Definitions();
  Run(R"sql(do $$ declare statement text; begin
    for statement in select format('alter table %s drop constraint %I', conrelid::regclass, conname)
      from pg_constraint where connamespace = 'public'::regnamespace and contype <> 'n'
    loop execute statement; end loop;
    for statement in select 'drop index ' || indexname from pg_indexes where schemaname = 'public'
    loop execute statement; end loop; end $$)sql");
  EXPECT_EQ(std::to_string(Concerns().size()),
            Value("select count(*) from pg_tables where schemaname = 'public'"));
  RunCures();
  EXPECT_EQ(Definitions(), before);
}

TEST_F(LostConstraintsTest, TheCureRemovesTheEpochsThatARunningProcessHasDoubled) {
  ASSERT_OK(engine().presence().NoteLife(Soon()));
  Run("alter table halo_epoch drop constraint halo_epoch_pkey, drop constraint halo_epoch_life;"
      "insert into halo_epoch table halo_epoch;"
      "insert into halo_epoch select 1, 7, 7, '-infinity';"
      "insert into halo_epoch select epoch + 5, system_identifier, timeline, server_start"
      " from halo_epoch order by epoch desc limit 1");
  const std::string highest = Value("select max(epoch) from halo_epoch");
  EXPECT_EQ(Concerns().at(0).what, "the table halo_epoch lacks halo_epoch_pkey, halo_epoch_life");
  RunCures();
  EXPECT_EQ(Value("select max(epoch) from halo_epoch"), highest);
  EXPECT_GE(engine().presence().NoteLife(Soon()).value().epoch, std::stoull(highest));
}

TEST_F(LostConstraintsTest, AnInvalidIndexAndAMissingTableCountButNotInANewerSchema) {
  Run("update pg_index set indisvalid = false where indexrelid = 'halo_kv_expiry'::regclass");
  EXPECT_EQ(Concerns().at(0).what, "the table halo_kv lacks halo_kv_expiry");
  RunCures();
  Run("drop table halo_calls");
  EXPECT_EQ(Concerns().at(0).what, "the table halo_calls is missing");
  Run("insert into halo_schema_migrations select max(version) + 1, 'next.sql', 1"
      " from halo_schema_migrations");
  EXPECT_THAT(Concerns(), testing::IsEmpty());
}

}  // namespace
}  // namespace engine::postgres::inline libhalo
