#!/bin/sh
# usage: new-store.sh migrate|skip FLAG...
# Creates the store, unless the release is installed already. Then it does what the first word says.
# The variables come from the ConfigMaps of new-store.yaml, if those exist.
set -eu
if [ -z "${IS_INSTALLED:-}" ] || [ -n "${IGNORES_HOOKS:-}" ]; then
  shift
  exec halo-server migrate --new-store "$@"
elif [ "$1" = migrate ]; then
  exec halo-server "$@"
fi
