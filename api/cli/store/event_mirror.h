// `halo journal mirror` keeps a program's records in a table of Postgres, for people who use SQL.

#pragma once

#include "api/cli/core/command.h"

namespace api::cli {

void AddJournalMirror(Command& journal);

}  // namespace api::cli
