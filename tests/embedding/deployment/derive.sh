#!/usr/bin/env bash
# Copies a release's sources into a folder, and patches them there into the next release's.
#
# usage: derive.sh FOLDER PATCH SOURCE...
set -euo pipefail

patch=$(realpath "$2")
cp "${@:3}" "$1"
# Inside a repository, git would take the patch's paths from the repository's top.
GIT_DIR=/dev/null git -C "$1" apply -C1 "$patch"
