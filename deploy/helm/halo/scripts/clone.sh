#!/bin/sh
# usage: clone.sh REPOSITORY BRANCH DIRECTORY
# An init container may run again, and may find what a killed attempt left.
set -eu
rm -rf "$3"
exec git clone --quiet --branch="$2" -- "$1" "$3"
