#!/bin/sh
# usage: new-store.sh DEADLINE FLAG...
# Creates the store, unless the deadline has passed. It is in Unix seconds, or empty for none.
# A Deployment keeps this container until its next upgrade, and may lose its store before that.
set -eu
if [ -z "$1" ] || [ "$(date +%s)" -le "$1" ]; then
  shift
  exec halo-server migrate --new-store "$@"
fi
