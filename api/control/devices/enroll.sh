#!/bin/sh
# Enrolls this Linux or macOS machine: installs halod, its configuration and its keys.
#
# usage: enroll.sh TOKEN
#
# HALOS_ROOT=DIR installs below DIR, without sudo.

# The shell reads up to the closing brace first, so a download that is cut off runs nothing.
{
set -eu
umask 022

server=@SERVER@
halod_url=@HALOD_URL@
checksums=@CHECKSUMS@
root=${HALOS_ROOT:-}

fail() {
  printf 'error: %s\n' "$1" >&2
  exit 1
}

privileged() {
  if [ -n "$root" ] || [ "$(id -u)" = 0 ]; then "$@"; else sudo "$@"; fi
}

request() {
  curl --silent --show-error --globoff --connect-timeout 30 --speed-time 60 "$@"
}

detect_platform() {
  case $(uname -s) in
    Linux)
      os=linux programs=$root/usr/local/lib/halos
      settings=$root/etc/halos state=$root/var/lib/halos ;;
    Darwin)
      os=darwin programs=$root/Library/Halos/bin
      settings=$root/Library/Halos/etc state=$root/Library/Halos/var ;;
    *) fail "this script supports Linux and macOS; on Windows, use $server/enroll.ps1" ;;
  esac
  arch=$(uname -m)
  case $arch in
    x86_64) arch=amd64 ;;
    aarch64) arch=arm64 ;;
  esac
  # Under Rosetta, uname names the processor that is emulated. That build runs too, so it stays
  # if the server has no other.
  if [ $os = darwin ] && [ "$(PATH=$PATH:/usr/sbin sysctl -n hw.optional.arm64 2>/dev/null)" = 1 ]
  then
    case $checksums in *darwin-arm64=*) arch=arm64 ;; esac
  fi
}

download_halod() {
  expected=
  for entry in $checksums; do
    if [ "${entry%=*}" = "$os-$arch" ]; then expected=${entry#*=}; fi
  done
  [ -n "$expected" ] || fail "the server has no halod checksum for $os-$arch"
  url=$(printf '%s\n' "$halod_url" | sed "s/{os}/$os/g; s/{arch}/$arch/g")
  request --fail --location -o "$scratch/halod" "$url" || fail "halod could not be downloaded"
  actual=$({ sha256sum 2>/dev/null || shasum -a 256; } < "$scratch/halod")
  actual=${actual%% *}
  [ "$actual" = "$expected" ] ||
    fail "checksum mismatch: halod has the SHA-256 $actual, but the server expects $expected"
}

# Halos publishes halod in a .tar.gz, whose first two bytes are those of gzip.
unpack_halod() {
  [ "$(od -An -N2 -tx1 "$scratch/halod" | tr -d ' \n')" = 1f8b ] || return 0
  mv "$scratch/halod" "$scratch/archive"
  member=$(tar -tzf "$scratch/archive" | grep -E '(^|/)halod$' | head -n 1)
  [ -n "$member" ] || fail "the download is an archive without a file named halod"
  tar -xzOf "$scratch/archive" -- "$member" > "$scratch/halod" || fail "halod could not be unpacked"
}

# It runs in its own folder, because many machines run nothing from the temporary one.
try_halod() {
  privileged install -m 755 "$scratch/halod" "$programs/halod.new"
  if [ -s "$scratch/halod" ] && "$programs/halod.new" help < /dev/null > /dev/null; then
    runs=yes
  else
    runs=
  fi
  privileged rm -f "$programs/halod.new"
  [ -n "$runs" ] || fail "the download for $os-$arch does not run here; the token is still unused"
}

# A server without a kill switch has no key for it.
download_keys() {
  for key in release.pub killswitch.pub; do
    status=$(request -o "$scratch/$key" -w '%{http_code}' "$server/enroll/$key")
    case $key:$status in
      *:200) ;;
      killswitch.pub:404) rm -f "$scratch/$key" ;;
      *) fail "the server answered $status for $key" ;;
    esac
  done
}

redeem_token() {
  status=$(printf '{"token":"%s","os":"%s"}' "$token" "$os" |
    request -H 'Content-Type: application/json' --data-binary @- \
      -o "$scratch/halod.yaml" -w '%{http_code}' "$server/api/v1/enroll")
  [ "$status" = 200 ] ||
    fail "the server answered $status: $(head -c 300 "$scratch/halod.yaml" | tr -cd ' -~')"
}

# Takes a mode, a file name and a folder. The rename keeps a running halod from seeing half a file.
place() {
  privileged install -m "$1" "$scratch/$2" "$3/$2.new"
  privileged mv -f "$3/$2.new" "$3/$2"
}

token=${1:-}
case $token in
  '' | *[!A-Za-z0-9_-]*) fail "the token is missing or malformed (usage: enroll.sh TOKEN)" ;;
esac
detect_platform
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
trap 'exit 1' HUP INT TERM

# The token works only once, so the steps that are likely to fail come before its use.
download_halod
unpack_halod
download_keys
privileged install -d -m 755 "$programs" "$settings"
privileged install -d -m 700 "$state"
try_halod
redeem_token

place 755 halod "$programs"
place 644 release.pub "$settings"
if grep -q '^killSwitch:' "$scratch/halod.yaml"; then place 644 killswitch.pub "$settings"; fi
place 600 halod.yaml "$settings"
printf 'This machine is enrolled. Its configuration is in %s.\n' "$settings/halod.yaml"

if privileged "$programs/halod" service install --start; then
  echo 'The halod service has started.'
else
  printf 'warning: the halod service did not start. To try again, run:\n  sudo %s\n' \
    "$programs/halod service install --start" >&2
fi
}
