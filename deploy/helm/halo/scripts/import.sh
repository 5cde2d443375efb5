#!/bin/sh
# usage: import.sh VOLUME DATA_DIRECTORY [--check]
# Imports the files of Halos' own server once. A volume without such files is left alone.
# With --check it imports nothing, and fails while the import is still to come.
set -eu
if [ -e "$2" ]; then
  exit 0
fi
for file in "$1"/*.jsonl* "$1"/budgets.json "$1"/rollouts/*.json "$1"/audit-forward/*.json; do
  if [ -e "$file" ]; then
    if [ "${3:-}" = --check ]; then
      echo "the server's pod has not imported $file yet" >&2
      exit 1
    fi
    # The import writes only outside its source, and the rename makes the copy all or nothing.
    rm -rf /tmp/imported "$1/.imported"
    halo-server import --from-data-dir "$1" --data-dir /tmp/imported
    cp -R /tmp/imported "$1/.imported"
    sync -f "$1"
    mv "$1/.imported" "$2"
    exec rm -r /tmp/imported
  fi
done
