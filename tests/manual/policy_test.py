"""The policy's examples work, and its reference and JSON Schema agree with the loader."""

import contextlib
import json
import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import textwrap
import unittest

from reader import ROOT, Reader, fenced, page, section, steps

EXAMPLE = section(page("control-plane/policy.md"), "## A whole policy")
FILES = {text.split()[1]: text for language, text in fenced(EXAMPLE) if language == "yaml"}
SIMPLE = fenced(section(page("control-plane/policy.md"), "## Simple mode"))[0][1]


def halo(*arguments):
    with tempfile.TemporaryDirectory(prefix="halo.") as home:
        return subprocess.run(
            [os.environ["HALO_TEST_PROGRAMS"].split(":")[1], *arguments], text=True, input="",
            env={**os.environ, "HOME": home, "XDG_CONFIG_HOME": home}, capture_output=True)


def document(kind, rest):
    return f"apiVersion: halos.dev/v1\nkind: {kind}\n{rest}\n"


def save(folder, files):
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)


class PolicyPagesTest(unittest.TestCase):
    def test_json_output_has_the_same(self):
        self.assertEqual(json.loads(halo("policy", "schema", "--output", "json").stdout),
                         json.loads(page("policy.schema.json")))
        described = json.loads(halo("policy", "reference", "--output", "json").stdout)
        self.assertEqual(
            [field["path"] for kind in described["documents"] for field in kind["fields"]],
            re.findall(r"^\| `(\S+)` \|", page("reference/policy-reference.md"), re.MULTILINE))

    def test_the_example_has_a_whole_document_of_the_common_kinds(self):
        self.assertLessEqual({"Gateway", "Profile", "Ring", "Toggle", "Experiment"},
                             set(re.findall(r"^kind: (\w+)", EXAMPLE, re.MULTILINE)))
        self.assertIn("launchers: [laptop]", FILES["policy/halos.yaml"])

    def test_the_example_has_no_issue_and_works_with_the_commands_of_the_kill_list(self):
        with contextlib.ExitStack() as cleanup:
            reader = Reader(cleanup)
            save(reader.folder, FILES)
            kills = page("control-plane/kills.md")
            for step in steps(page("control-plane/policy.md") + section(kills, "## Try it")
                              + section(kills, "## The signed list")):
                reader.follow(step)


# Each case is a file beside the halos.yaml of simple mode, or lines that are added to that.
TAKEN = [
    "",
    "kind: Halos\napiVersion: halos.dev/v1alpha1",
    "selfService: {enabled: yes, launchers: [laptop]}",
    "identity: {allowedDomains: bücher.example, requiredClaims: {level: [3, true]}}",
    "identity: {groupsOverage: deny, requireAmr: mfa}",
    "identity: {roleBindings: [{role: viewer, groups: [a], users: [pat@example.com]}]}",
    "supplyChain: {scan: enforce, artifacts: []}\ncloudAgents: {any: {thing: [1]}}",
    "workloads: {audience: halo, issuers: [{name: ci, url: 'http://[::1]:1', tenantClaim: t}],\n"
    "  rules: [{name: r, issuer: ci, match: {t: acme, ref: '[^a-z]*', protected: true},\n"
    "           subject: 'workload:{t}'}]}",
    document("Profile", "name: 2026\nenv: {A: 1, B: true}\npermissions: {sandbox: off}"),
    document("Profile", "name: a\nharnesses: {codex: {version: 1.2.3-rc.1+b}}\n"
             "hooks: {items: [&one {event: Stop, command: a}, {<<: *one, command: b}]}"),
    document("Ring", "name: ring0-team\norder: -1"),
    document("Gateway", "name: acme-gateway\npricing: {m: {inputPerMTok: 0.5}}"),
]
# The schema's complaint must have the second text.
REFUSED = [
    ("identty: {}", "identty"),
    ("identity: {roles: {viewers: [a]}}", "viewers"),
    ("identity: {allowedDomains: '*.example.com'}", "/allowedDomains"),
    ("selfService: {launchers: [desktop]}", "/launchers/0"),
    ("selfService: {enabled: 'true'}", "/enabled"),
    ("safety: loose", "/safety"),
    ("gatewayEngine: nginx", "/gatewayEngine"),
    ("agents: {maxDepth: 6}", "/maxDepth"),
    ("agents: {remote: [{name: a, cardURL: 'https://u@a.example', digest: sha256:%s}]}"
     % ("0" * 64), "/cardURL"),
    ("governance: {freeze: []}", "freeze"),
    ("governance: {freezes: [{name: a, reason: b, weekly: {from: Fri 18:00}}]}", "'to'"),
    ("governance: {approvals: [{name: a, groups: [b], quorum: 0}]}", "/quorum"),
    (document("Rings", "name: a"), "/kind"),
    ("apiVersion: halos.dev/v1\nname: a\nprofile: default", '"org"'),
    (document("Ring", "name: ring0-team").replace("/v1", "/v2"), "/apiVersion"),
    (document("Ring", "name: ring0-team\nmembership: {percent: 101}"), "/percent"),
    (document("Ring", "name: ring0-team\nmembership: {group: [a]}"), "group"),
    (document("Profile", "name: Base"), "/name"),
    (document("Profile", "name: a\nharnesses: {claude: {}}"), "claude"),
    (document("Profile", "name: a\nharnesses: {codex: {version: 2.1}}"), "/version"),
    (document("Profile", "name: a\npermissions: {mode: yolo}"), "/mode"),
    (document("Gateway", "name: acme-gateway\nbudgets: [{name: a, scope: org, limitUSD: 1}]"),
     "window"),
    (document("Toggle", "name: a\nrules: [{effect: maybe}]"), "/effect"),
    (document("Toggle", "name: a\nexpires: soon"), "/expires"),
    (document("Experiment", "name: a\nrings: [ring0-team]\nvariants: [{name: a, wieght: 1}]"),
     "wieght"),
    (document("Rollout", "name: a\nsteps: [{name: a, strategy: bigbang}]"), "/strategy"),
    (document("Unit", "name: a\nowners: []\nmembers: {groups: [a]}"), "/owners"),
]


def files_of(case):
    if case.startswith("apiVersion"):
        return {"halos.yaml": SIMPLE, "a/case.yaml": case}
    return {"halos.yaml": f"{SIMPLE}{case}\n"}


def examples_of_docs():
    """Completes the blocks that show only a part of a document."""
    roots = json.loads(page("policy.schema.json"))["allOf"][0]["then"]["properties"]
    heads = {"budgets": document("Gateway", "name: a"),
             "metrics": document("Experiment", "name: a\nrings: [a]\nvariants: [{name: a}]")}
    for path in sorted(ROOT.glob("docs/**/*.md")):
        blocks = [textwrap.dedent(text) for language, text in fenced(path.read_text())
                  if language == "yaml"]
        blocks += re.findall(r"^cat > policy/\S+ <<EOF\n(.*?)^EOF$",
                             path.read_text().replace("$ANTHROPIC_BASE_URL", "https://a.example"),
                             re.MULTILINE | re.DOTALL)
        for number, text in enumerate(blocks):
            keys = re.findall(r"^(\w+):", text, re.MULTILINE)
            name = f"{path.name}, block {number + 1}"
            if "halos.dev/" in text or "org" in keys:
                yield name, text
            elif keys and keys[0] in heads:
                yield name, heads[keys[0]] + text
            elif keys and keys[0] in roots and keys[0] != "kind" and path.name != "kubernetes.md":
                yield name, "org: acme\n" + text


@unittest.skipUnless(
    shutil.which("node") and os.path.exists(os.environ.get("PACKAGES", "") + "/node_modules/ajv"),
    "the npm packages of tests/outside are not installed")
class PolicySchemaTest(unittest.TestCase):
    def complaints(self, texts):
        request = {"schema": json.loads(halo("policy", "schema").stdout), "texts": list(texts)}
        done = subprocess.run(["node", pathlib.Path(__file__).with_name("validate.mjs")],
                              input=json.dumps(request), capture_output=True, text=True)
        self.assertEqual((done.returncode, done.stderr), (0, ""))
        return json.loads(done.stdout)

    def assert_all_pass(self, texts):
        found = dict(zip(texts, self.complaints(texts.values())))
        self.assertEqual({name: errors for name, errors in found.items() if errors}, {})

    def check(self, case):
        with tempfile.TemporaryDirectory(prefix="halo.") as folder:
            save(pathlib.Path(folder), files_of(case))
            return halo("policy", "check", folder)

    def test_every_policy_of_the_repository_and_the_docs_passes(self):
        roots = [path for folder in ("tests", "tools", "bench")
                 for path in ROOT.glob(f"{folder}/**/halos.yaml")]
        files = {str(path): path.read_text() for root in roots
                 for path in root.parent.rglob("*.yaml")}
        examples = dict(examples_of_docs())
        self.assertGreaterEqual(len(roots), 5)
        self.assertGreaterEqual(len(examples), 20)
        self.assert_all_pass(files | examples)

    def test_the_policy_of_halo_init_passes(self):
        with tempfile.TemporaryDirectory(prefix="halo.") as folder:
            done = halo("init", f"{folder}/acme")
            self.assertEqual(done.returncode, 0, done.stderr)
            files = {str(path): path.read_text()
                     for path in pathlib.Path(folder, "acme/policy").rglob("*.yaml")}
        self.assertTrue(files)
        self.assert_all_pass(files)

    def test_it_takes_the_spellings_and_partial_documents_that_the_loader_takes(self):
        self.assert_all_pass({case: "---\n".join(files_of(case).values()) for case in TAKEN})
        for case in TAKEN:
            with self.subTest(case):
                done = self.check(case)
                self.assertEqual(done.returncode, 0, done.stdout)

    def test_it_refuses_misspelled_fields_and_wrong_values_as_the_loader_does(self):
        found = self.complaints("---\n".join(files_of(case).values()) for case, _ in REFUSED)
        for (case, named), complaints in zip(REFUSED, found, strict=True):
            with self.subTest(case):
                self.assertIn(named, "\n".join(complaints))
                self.assertEqual(self.check(case).returncode, 1)
