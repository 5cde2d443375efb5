"""The scripts of `halo completion` in the real shells."""

from user import ROOT, UserTest

# Each line has one completion.
LINES = {
    "halo jou": "halo journal",
    "halo -o json toggle st": "halo -o json toggle stale",
    "halo help rollout sim": "halo help rollout simulate",
    "halo kill x --reason 'a b' --ki": "halo kill x --reason a b --kind",
    "halo kills --server http://localhost:1 -o y": "halo kills --server http://localhost:1 -o yaml",
    "halo kills --output=j": "halo kills --output=json",
    "halo completion f": "halo completion fish",
    "halo audit check pro": "halo audit check proof.jsonl",
    "halo kills --ca-file=pro": "halo kills --ca-file=proof.jsonl",
    "halo replay --data-dir st": "halo replay --data-dir store",
    "halo kill x --reason pro": "halo kill x --reason pro",
}


class CompletionTest(UserTest):
    def setUp(self):
        super().setUp()
        (self.home / "store").mkdir()
        (self.home / "stray").touch()
        (self.home / "proof.jsonl").touch()

    def press_tab(self, shell, setup):
        """Completes each line, then puts `echo` before it."""
        keys = "".join(f"{line}\t\x01echo >> typed \n" for line in LINES)
        self.on_terminal(shell, f"{setup}\n{keys}exit\n")
        typed = (self.home / "typed").read_text().splitlines()
        self.assertEqual([line.rstrip("/") for line in typed], list(LINES.values()))

    def test_bash(self):
        self.press_tab(["bash", "--norc", "-i"], "source <(halo completion bash)")

    def test_zsh_with_source(self):
        self.press_tab(["zsh", "-fi"], "bindkey -e; autoload compinit; compinit -uD; "
                                       "source <(halo completion zsh)")

    def test_zsh_with_a_file_as_the_package_has(self):
        self.piped("mkdir functions; halo completion zsh > functions/_halo")
        self.press_tab(["zsh", "-fi"], "bindkey -e; fpath=(~/functions $fpath); "
                                       "autoload compinit; compinit -uD")

    def fish_offers(self, script, lines):
        (self.home / "lines").write_text("".join(line + "\n" for line in lines))
        offers = self.piped(f"{script} > script; fish --no-config -c 'source script; "
                            "for line in (cat lines); echo (complete -C $line | cut -f1); end'")
        return [offer.rstrip("/") for offer in offers.splitlines()]

    def test_fish(self):
        self.assertEqual(self.fish_offers("halo completion fish", LINES),
                         ["" if line == done else done.split()[-1] for line, done in LINES.items()])

    def test_fish_completes_the_server(self):
        script = f"python3 -B {ROOT}/tools/from_help.py fish bin/halo-server"
        lines = [f"halo-server {end}" for end in ("mig", "serve --log-lev", "serve --log-level w")]
        self.assertEqual(self.fish_offers(script, lines), ["migrate", "--log-level", "warn"])
