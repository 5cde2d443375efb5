"""The runbook's rotations: the new secret works, and the old one does not."""

import base64
import contextlib
import hashlib
import hmac
import json
import re
import unittest

import runbook
from machine import Folder, until
from portal import add_portal, session
from receiver import Receiver
from runbook import blocks
from shadow import add_shadow, shadow_token, worker


def bearer(token):
    return f"Authorization: Bearer {token}"


class SecretsTest(unittest.TestCase):
    def setUp(self):
        cleanup = self.enterContext(contextlib.ExitStack())
        self.receiver = Receiver(cleanup)
        self.machine = Folder(cleanup)
        self.etc = self.machine.etc

    def read(self, name):
        return (self.etc / name).read_text().strip()

    def status(self, path, header, body=None):
        return self.machine.request(path, body, header)[0]

    def files(self, **contents):
        """Writes a file for each variable, and returns the variables that name them."""
        for name, text in contents.items():
            (self.etc / name).write_text(text)
        return {name: self.etc / name for name in contents}

    def start_with_keys(self, **settings):
        make, name = blocks("Make the keys")
        self.machine.run(make + 'openssl genpkey -algorithm ed25519 | put workload.pem')
        with (self.etc / "halo.env").open("a") as file:
            file.writelines(f"{key}={value}\n" for key, value in settings.items())
        self.machine.run(name)

    def start_with_agents(self):
        settings = add_portal(self.machine, self.receiver.address)
        with (self.etc / "policy/halos.yaml").open("a") as file:
            file.write("agents: {actors: [{name: planner}]}\n")
        self.start_with_keys(HALO_WORKLOAD_KEY_FILE=self.etc / "workload.pem", **settings)

    def delegate(self, cookie):
        return self.machine.run('HALO_SESSION=$cookie halo agents delegate planner',
                                cookie=cookie).strip()

    def egress(self, credential):
        return self.status("/api/v1/agents/egress", bearer(credential), {"agent": "billing"})

    def test_table_has_every_flag_that_takes_a_secret(self):
        usage = self.machine.run("halo-server serve --help; halo-shadow --help")
        flags = set(re.findall(
            r"^  (--[\w-]*(?:token|key|password|secret|url-file|upstream-headers)[\w-]*)",
            usage, re.MULTILINE))
        self.assertGreater(len(flags), 20)
        table = runbook.sections(runbook.PAGES["operate/secrets.md"])["Find the task"]
        self.assertEqual({flag for flag in flags if f"`{flag}`" not in table}, set())

    def test_operators_token(self):
        self.machine.configure()
        add, remove = blocks("Operators' tokens")
        self.machine.run(add)
        old, new = [bearer(line.split(":")[1]) for line in self.read("admin-tokens").split()]
        until(lambda: self.status("/api/v1/killswitch", new) == 200, "the new token works")
        self.assertEqual(self.status("/api/v1/killswitch", old), 200)
        self.machine.run(remove)
        # The wait for the new token may have used up this address's failed attempts.
        until(lambda: self.status("/api/v1/killswitch", old) in (401, 429), "the old token fails")
        self.machine.call("/api/v1/killswitch")

    def test_scim_token(self):
        self.machine.run('printf old | sha256sum | cut -d" " -f1 | put scim-hashes')
        self.machine.configure(HALO_SCIM_TOKEN_SHA256_FILE=self.etc / "scim-hashes")
        add, remove = blocks("The SCIM token")
        tokens = [bearer("old"), bearer(self.machine.run(add).strip())]
        self.assertEqual([self.status("/scim/v2/Users", token) for token in tokens], [200, 200])
        self.machine.run(remove)
        self.assertEqual([self.status("/scim/v2/Users", token) for token in tokens], [401, 200])

    def test_shared_tokens_and_session_key(self):
        self.machine.run("for name in fleet posture; do openssl rand -hex 32 | put $name; done")
        self.start_with_keys(HALO_FLEET_TOKEN_FILE=self.etc / "fleet",
                             HALO_GATEWAY_POSTURE_TOKEN_FILE=self.etc / "posture",
                             **add_portal(self.machine, self.receiver.address))
        [rotate] = blocks("Shared tokens and the session key")
        for name, path, body in [("gateway-token", "/api/v1/gateway/killswitch", None),
                                 ("posture", "/api/v1/gateway/posture?subject=a", None),
                                 ("fleet", "/api/v1/fleet/report", {"hostname": "a"}),
                                 ("session-key", "/api/v1/me", None)]:
            def credential():
                return (f"Cookie: halo_session={session(self.machine, 'a@example.com')}"
                        if name == "session-key" else bearer(self.read(name)))
            with self.subTest(name):
                old = credential()
                self.machine.call(path, body, old)
                self.machine.run(rotate, name=name)
                self.assertEqual(self.status(path, old, body), 401)
                self.machine.call(path, body, credential())

    def test_signing_keys(self):
        machine = self.machine
        self.start_with_agents()
        cookie = session(machine, "a@example.com")
        credential = self.delegate(cookie)
        self.assertEqual(self.egress(credential), 200)
        prepare, switch = blocks("Signing keys")
        for name in ("kill", "workload", "audit"):
            machine.run(prepare, name=name)
            machine.add_cluster(name)
            machine.run(switch, name=name)
            until(self.head_is_signed, "the restarted server has signed the head")

        verify = 'halo audit verify --data-dir "$data" --public-key-file "$etc/audit.pub" '
        machine.run(verify + '--public-key-file "$etc"/audit-until-*.pub')
        self.assertRaisesRegex(AssertionError, "exited with 1:", machine.run, verify)

        self.assertEqual([self.egress(credential), self.egress(self.delegate(cookie))], [401, 200])

        signed = machine.call("/api/v1/gateway/killswitch",
                              header=bearer(self.read("gateway-token")))
        (self.etc / "signature").write_bytes(base64.b64decode(signed["signature"]))
        (self.etc / "message").write_bytes(
            b"halo-killswitch-v1\n" + base64.b64decode(signed["payload"]))
        verify = 'cd "$etc"; openssl pkeyutl -verify -pubin -rawin -in message -sigfile signature '
        machine.run(verify + "-inkey kill.pub")
        self.assertRaisesRegex(AssertionError, "Verification Failure", machine.run,
                               verify + "-inkey kill-until-*.pub")

    def head_is_signed(self):
        entries = self.machine.call("/api/v1/audit")["entries"]
        return max(entries, key=lambda entry: entry["seq"])["action"] == "audit.checkpoint"

    def test_issued_secrets(self):
        machine = self.machine
        self.start_with_agents()
        cookie = session(machine, "a@example.com")
        person = f"Cookie: halo_session={cookie}"
        launch = machine.call("/api/v1/launch/laptop", {}, person)
        config = machine.call("/api/v1/enroll", {"token": launch["token"]}, "Accept: */*")
        laptop = bearer(re.findall(r"deviceToken: (\S+)", config)[0])
        credential = self.delegate(cookie)

        def statuses():
            return [self.status("/api/v1/fleet/ring", laptop), self.status("/api/v1/me", person),
                    self.egress(credential)]
        revoke_device, revoke_subject = blocks("Secrets that Halo issued")
        self.assertEqual(statuses(), [200, 200, 200])
        machine.run(revoke_device, device=machine.call("/api/v1/devices")[0]["id"])
        self.assertEqual(statuses(), [401, 200, 200])
        machine.run(revoke_subject, subject="a@example.com")
        self.assertEqual(statuses(), [401, 401, 403])

    def start_with_services(self):
        """Each secret is `old`, or a URL that ends so."""
        url, etc = self.receiver.url, self.etc
        self.files(oidc="old", splunk="old")
        settings = add_portal(self.machine, self.receiver.address,
                              oidcClientSecretFile=f"{etc}/oidc")
        (etc / "policy/rollouts.yaml").unlink()
        (etc / "policy/halos.yaml").write_text(self.read("policy/halos.yaml").replace(
            "identity:", f"identity:\n  issuer: {url}\n  clientID: halo"))
        self.start_with_keys(
            HALO_CONTROLLER="true", HALO_CLICKHOUSE_URL=f"{url}/clickhouse",
            HALO_CLICKHOUSE_USER="halo", OTEL_EXPORTER_OTLP_ENDPOINT=url,
            OTEL_EXPORTER_OTLP_HEADERS="api-key=old", OTEL_BSP_SCHEDULE_DELAY=20, **settings,
            **self.files(
                HALO_CLICKHOUSE_PASSWORD_FILE="old", HALO_NOTIFY_SLACK_URL_FILE=f"{url}/old",
                HALO_NOTIFY_WEBHOOK_URL_FILE=f"{url}/old", HALO_NOTIFY_WEBHOOK_SECRET_FILE="old",
                HALO_AUDIT_CONFIG=json.dumps({"export": {"sinks": [{
                    "name": "splunk", "type": "splunk-hec", "url": f"{url}/splunk",
                    "token": {"file": f"{etc}/splunk"}}]}})))

    def test_secrets_of_other_services(self):
        machine, receiver = self.machine, self.receiver
        self.start_with_services()
        in_file, in_variable = blocks("Secrets of other services")

        def rotate(block, name, value):
            (machine.root / "secret").write_text(value + "\n")
            machine.run(block, name=name, secret=machine.root / "secret")

        rotate(in_file, "HALO_CLICKHOUSE_PASSWORD_FILE", "new")
        receiver.wait_for("/clickhouse", "'x-clickhouse-key': 'new'")
        rotate(in_file, "oidc", "new")
        answer = machine.run('curl -si "$HALO_SERVER/auth/login"')
        machine.request("/auth/callback?code=c&state=" + re.findall(r"state=([\w-]+)", answer)[0],
                        header="Cookie: " + re.findall(r"halo_oidc_[^;]+", answer)[0])
        receiver.wait_for("/token", base64.b64encode(b"halo:new").decode())
        rotate(in_file, "HALO_NOTIFY_SLACK_URL_FILE", f"{receiver.url}/slack")
        rotate(in_file, "HALO_NOTIFY_WEBHOOK_URL_FILE", f"{receiver.url}/webhook")
        rotate(in_file, "HALO_NOTIFY_WEBHOOK_SECRET_FILE", "new")
        rotate(in_file, "splunk", "new")
        machine.run("halo kill medium-2 --reason rotation")
        rotate(in_variable, "OTEL_EXPORTER_OTLP_HEADERS", "api-key=new")
        machine.clusters()
        receiver.wait_for("/v1/traces", "'api-key': 'new'")
        receiver.wait_for("/splunk", "Splunk new")
        receiver.wait_for("/slack", "medium-2")
        event = receiver.wait_for("/webhook", "medium-2")
        signed = event.headers["x-halo-timestamp"].encode() + b"." + event.body
        self.assertEqual(event.headers["x-halo-signature"],
                         "sha256=" + hmac.new(b"new", signed, hashlib.sha256).hexdigest())

    def test_secrets_of_shadow(self):
        machine, pairs = self.machine, self.machine.root / "pairs.jsonl"
        add_portal(machine, self.receiver.address)
        add_shadow(machine, self.receiver.url)
        job = json.dumps({"experiment": "mirror", "variant": "next", "method": "POST",
                          "protocol": "anthropic-messages", "path": "/v1/messages",
                          "body": {"model": "default", "max_tokens": 10}})

        def mirror(address, token):
            return machine.run('curl -so /dev/null -w "%{http_code}" -H "$token" -d "$job" "$url"',
                               token=token, job=job, url=f"{address}/mirror")
        old = shadow_token(machine)
        with worker(machine) as address:
            self.assertEqual(mirror(address, old), "202")
            until(lambda: pairs.read_text().count("\n") == 1, "the first pair is stored")
        [rotate] = blocks("Secrets of halo-shadow")
        machine.run(rotate)
        (self.etc / "headers.yaml").write_text("main: {X-Api-Key: new-key}")
        with worker(machine) as address:
            self.assertEqual([mirror(address, old), mirror(address, shadow_token(machine))],
                             ["401", "202"])
            until(lambda: pairs.read_text().count("\n") == 2, "the second pair is stored")
        self.receiver.wait_for("/v1/messages", "new-key")
        decrypt = f'halo-shadow decrypt-pairs {pairs} --pair-key-file "$etc"/pair-until-*.key '
        self.assertRaisesRegex(AssertionError, "exited with 1:", machine.run, decrypt)
        self.assertEqual(machine.run(decrypt + '--pair-key-file "$etc/pair.key"').count("\n"), 2)
