#!/bin/sh
# Makes keys, a policy with a git remote, a `gh` and releases in the working directory.
# It prints the release's digest. ISSUER and REPOSITORY name the test's provider and registry.
set -eu
here=$(dirname "$0")

openssl rand -hex 32 >gateway
openssl genpkey -algorithm ed25519 -out kill.key
openssl genpkey -algorithm ed25519 -out audit.key
openssl genpkey -algorithm ed25519 -out release.key
openssl pkey -in release.key -pubout -out release.pub

cp -r "$here/policy" policy
sed -i "s,ISSUER,$ISSUER," policy/halos.yaml
git init -q --bare -b main remote.git
git init -q -b main clone
cp policy/* clone
git -C clone config user.name Halo
git -C clone config user.email halo@example.com
git -C clone remote add origin "$PWD/remote.git"
git -C clone add .
git -C clone commit -qm 'Add the policy'
git -C clone push -q origin main

cat >gh <<'END'
#!/bin/sh
[ "$2" = create ] && echo https://git.example.com/acme/policy/pull/7 || echo []
END
chmod +x gh

echo '{}' >manifest.json
tar -cf release.tar manifest.json
for ring in beta stable; do
  ORG=acme RING=$ring "$here/../../tools/publish-release"
done | tail -n 1
