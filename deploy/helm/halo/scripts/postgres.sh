#!/bin/sh
# usage: postgres.sh VOLUME
# Starts Postgres in a folder of its own, because the root of a volume may have lost+found and
# belong to another user. A database that is in the root already stays there.
set -eu
export PGDATA="$1"
if [ ! -e "$PGDATA/PG_VERSION" ]; then
  PGDATA=$PGDATA/pgdata
fi
exec docker-entrypoint.sh postgres
