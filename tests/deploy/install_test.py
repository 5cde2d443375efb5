"""`meson install` from a clone."""

import re
import unittest

from builds import SCRATCH, installed, run
from serving import serving, try_readme


class InstallTest(unittest.TestCase):
    def setUp(self):
        self.server = installed() / "bin/halo-server"
        self.share = installed() / "share"

    def test_server_answers_the_readme_examples(self):
        tokens = SCRATCH / "tokens"
        tokens.write_text("operator:4be07d19c3a85f62e9170cb4d8a36f25\n")
        with serving(self.server, "serve", "--admin-token-file", tokens) as shell:
            try_readme(shell, tokens)

    def test_guards_cannot_be_taken_out(self):
        with serving("env", "HALO_MUTANT=admin.required", self.server, "serve") as shell:
            self.assertIn(" 401 ", shell("curl -si 127.0.0.1:8080/api/v1/killswitch"))

    def test_example_configuration_starts_and_demands_tokens(self):
        config = self.share / "doc/halo/examples/config.yaml"
        with serving("env", f"HALO_CONFIG={config}", self.server, "serve") as shell:
            self.assertIn(" 401 ", shell("curl -si 127.0.0.1:8080/api/hyperfleet/v1/clusters"))

    def test_unit_names_the_installed_server(self):
        unit = installed() / "lib/systemd/system/halo.service"
        self.assertIn(f"\nExecStart={self.server} serve ", unit.read_text())

    def test_manual_pages_have_every_flag(self):
        for program, *command in (["halo-server", "serve"], ["halo", "journal", "trim"],
                                  ["halo-shadow", "serve"]):
            page = run("groff", "-man", "-ww", "-Tascii", "-P-cbu", "-rLL=300n",
                       self.share / f"man/man1/{program}.1")
            self.assertNotIn("warning:", page)
            usage = run(installed() / "bin" / program, *command, "--help")
            self.assertLessEqual(set(re.findall(r"--[\w-]+", usage)),
                                 set(re.findall(r"--[\w-]+", page)))

    def test_bash_completes_commands_flags_and_values(self):
        script = ('source "$0"; COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); "_${1//-/_}";'
                  'echo "${COMPREPLY[*]}"')
        for line, expected in [("halo jou", "journal"),
                               ("halo --output json journal cat --fol", "--follow"),
                               ("halo-server serve --log-level w", "warn"),
                               ("halo-server serve --data-dir ", "")]:
            words = line.split(" ")
            file = self.share / "bash-completion/completions" / words[0]
            path = f"PATH={installed() / 'bin'}:/usr/bin:/bin"
            self.assertEqual(run("env", path, "bash", "-c", script, file, *words).strip(), expected)

    def test_zsh_offers_the_values_of_a_flag(self):
        script = ('compadd() { shift; print "$@" }; words=(halo-server serve --log-level "");'
                  'CURRENT=4; fpath=($0); autoload _halo-server; _halo-server')
        self.assertEqual(run("zsh", "-fc", script, self.share / "zsh/site-functions"),
                         "debug info warn error\n")
