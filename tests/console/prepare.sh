#!/bin/sh
# Makes keys and releases in the working directory.
# It prints the release's digest. REPOSITORY names the test's registry.
set -eu
here=$(dirname "$0")

openssl rand -hex 32 >gateway
openssl genpkey -algorithm ed25519 -out kill.key
openssl genpkey -algorithm ed25519 -out audit.key
openssl genpkey -algorithm ed25519 -out release.key
openssl pkey -in release.key -pubout -out release.pub

echo '{}' >manifest.json
tar -cf release.tar manifest.json
for ring in beta stable; do
  ORG=acme RING=$ring "$here/../../tools/publish-release"
done | tail -n 1
