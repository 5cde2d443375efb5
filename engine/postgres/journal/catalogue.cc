#include "engine/postgres/journal/catalogue.h"

#include <absl/strings/str_format.h>

#include "engine/base/guard.h"
#include "engine/base/status_macros.h"
#include "engine/postgres/sql/ask.h"
#include "engine/postgres/sql/write.h"

namespace engine::postgres::inline libhalo {
namespace {

constexpr Duration kRegisterLockTimeout = std::chrono::seconds(1);

// Both take the streams' numbers and names.
enum MissingStreamColumn { kMissingName, kIsTaken, kHasPrimaryKey };
const Statement& kMissingStreamsSql = *new Statement{"", R"sql(select c.name,
  exists (select from halo_streams s where s.stream_id = c.id or s.name = c.name),
  exists (select from pg_index where indrelid = 'halo_streams'::regclass and indisprimary)
from unnest($1::int4[], $2::text[]) c(id, name)
where not exists (select from halo_streams s where s.stream_id = c.id and s.name = c.name))sql"};
const Statement& kRegisterStreamsSql =
    *new Statement{"", R"sql(insert into halo_streams (stream_id, name)
select * from unnest($1::int4[], $2::text[]) on conflict do nothing)sql"};

}  // namespace

absl::Status RegisterMissingStreams(Connection& connection, const Statements& statements,
                                    const Catalogue& catalogue, Deadline deadline) {
  ArrayParam ids(kInt4Oid, catalogue.size());
  ArrayParam names(kTextOid, catalogue.size());
  for (const StreamSpec& spec : catalogue) {
    ids.AddInt32(Signed(spec.id));
    names.AddBytes(spec.name);
  }
  const Params params = Params().Array(std::move(ids)).Array(std::move(names));
  ASSIGN_OR_RETURN(const Result missing,
                   AskOn(connection, statements, {kMissingStreamsSql, params}, deadline));
  if (GUARD("postgres.streams-again", missing.rows() == 0)) {
    return absl::OkStatus();
  }
  for (int row = 0; row < missing.rows(); ++row) {
    if (missing.Bool(row, kIsTaken)) {
      return absl::FailedPreconditionError(
          absl::StrFormat("stream %s has another name or number in the database",
                          missing.Bytes(row, kMissingName)));
    }
  }
  // A restore adds the key after the rows, and ours would make that fail.
  if (!GUARD("postgres.streams-after-restore", missing.Bool(0, kHasPrimaryKey))) {
    return absl::UnavailableError("halo_streams has no primary key, so a restore is unfinished");
  }
  return WriteOn(connection, statements, {{kRegisterStreamsSql, params}}, kRegisterLockTimeout,
                 deadline)
      .status();
}

}  // namespace engine::postgres::inline libhalo
