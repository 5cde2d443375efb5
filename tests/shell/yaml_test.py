"""`-o yaml` has the value of `-o json` for readers of YAML 1.1 and of 1.2."""

import json
import os
import random
import re
import select
import subprocess

import yaml

from user import ROOT, UserTest

PIECES = [*"no No NO y n on OFF yes true False null Null ~ << = 1.10 010 0o17 0x1F 0b11 1e3 1E+3 "
           "1_000 1:30 190:20:30.15 .inf -.Inf .NaN +1 -1 .5 1. 1.2.3 2026-01-01 2026-1-1 e "
           "2026-01-01T10:00:00Z --- ... word é 😀 !!str".split(), "2026-01-01 10:00:00",
          *"-?:,[]{}#&*!|>'\"%@`\\ _.+0", ": ", " #", "- ", "\n", "\n", "\n", "\n\n", "\r\n", "\t",
          *"\0\a\b\x1b\x7f\x85\x9b\xa0\u200f\u2028\u2029\u202e\u2066\ufeff\ufffd\ufffe\uffff"]
NUMBERS = [0, -1, 2**53 + 1, 2**63 - 1, -2**63, 2**64 - 1, 0.1, 1.5e300, 1e21, -1e-7, 5e-324]


class Core(yaml.SafeLoader):
    """Resolves plain scalars by the core schema of YAML 1.2."""

    yaml_implicit_resolvers = {}


for tag, pattern in {
    "null": "null|Null|NULL|~|",
    "bool": "true|True|TRUE|false|False|FALSE",
    "int": "[-+]?[0-9]+|0o[0-7]+|0x[0-9a-fA-F]+",
    "float": r"[-+]?((\.[0-9]+|[0-9]+(\.[0-9]*)?)([eE][-+]?[0-9]+)?|\.(inf|Inf|INF))"
             r"|\.(nan|NaN|NAN)",
}.items():
    Core.add_implicit_resolver(f"tag:yaml.org,2002:{tag}", re.compile(f"(?:{pattern})$"), None)


def random_text(chance):
    return "".join(chance.choices(PIECES, k=chance.choice([0, 1, 1, 2, 2, 3, 6])))


def random_value(chance, depth):
    kind = chance.randrange(8 if depth else 5)
    size = range(chance.randrange(4))
    if kind < 4:
        return random_text(chance)
    if kind == 4:
        return chance.choice([None, True, False, *NUMBERS, chance.uniform(-1e9, 1e9)])
    if kind == 5:
        return [random_value(chance, depth - 1) for _ in size]
    return {random_text(chance): random_value(chance, depth - 1) for _ in size}


class YamlTest(UserTest):
    def assert_same(self, script):
        """Compares as JSON text, where 1, 1.0 and true differ."""
        expected = [json.dumps(json.loads(line))
                    for line in self.piped(script + " -o json").split("\n")[:-1]]
        text = self.piped(script + " -o yaml")
        self.assertNotRegex(text, "[\0-\t\v-\x1f\x7f-\x9f\u2028-\u202e\u2066-\u2069]")
        for reader in (yaml.SafeLoader, Core):
            self.assertEqual([json.dumps(value) for value in yaml.load_all(text, reader)], expected)
        return text

    def test_random_values_read_back(self):
        seed = int(os.environ.get("HALO_SEED") or random.randrange(2**32))
        print(f"HALO_SEED={seed}")
        chance = random.Random(seed)
        self.serve_answers()
        self.answer = {"killed": [*PIECES, *NUMBERS, dict.fromkeys(PIECES, {}),
                                  [{"k" * 1024: {"\x1b" * 400: [[]]}}]]}
        self.assert_same("halo kills")
        for _ in range(10):
            self.answer = {"killed": [random_value(chance, 4) for _ in range(150)]}
            self.assert_same("halo kills")

    def test_text_of_several_lines_is_a_block(self):
        self.serve_answers()
        self.answer = {"killed": [{"a": "one\n\n  two\n", "b": "x\ny", "c": 1e21, "d": {}}]}
        self.assertEqual(self.assert_same("halo kills"), """\
killed:
  - a: |
      one

        two
    b: |-
      x
      y
    c: 1.0e+21
    d: {}
""")

    def test_commands_that_always_print_json_print_yaml_too(self):
        self.piped(f"tar xzf {ROOT}/tests/released/cd2696b/files.tar.gz")
        for words in ("journal cat --stream killswitch --data-dir data",
                      "audit prove 3 --data-dir data", "replay --print --data-dir data",
                      f"policy compile {ROOT}/tools/demo/policy"):
            self.assertNotRegex(self.assert_same("halo " + words), '^["{]')

    def test_a_stream_is_not_held_back(self):
        self.piped(f"tar xzf {ROOT}/tests/released/cd2696b/files.tar.gz")
        words = "halo journal tail --stream killswitch --from 5 --data-dir data -o yaml".split()
        with subprocess.Popen(words, env=self.env, cwd=self.home, stdout=subprocess.PIPE) as tail:
            try:
                self.assertTrue(select.select([tail.stdout], [], [], 60)[0])
                self.assertEqual(yaml.safe_load(tail.stdout.read1())["position"], 5)
            finally:
                tail.kill()
