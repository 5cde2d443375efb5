"""Runs an installed server in a network of its own, where port 8080 is free. Needs root."""

import contextlib
import os
import pathlib
import re
import subprocess
import tempfile
import textwrap
from collections.abc import Callable, Iterator

from builds import ROOT, SCRATCH, run

# Runs a script in the server's network and returns its output.
Shell = Callable[[str], str]


@contextlib.contextmanager
def serving(*command: str | pathlib.Path) -> Iterator[Shell]:
    with subprocess.Popen(
        ["unshare", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh", *command],
        cwd=tempfile.mkdtemp(dir=SCRATCH), env={"PATH": os.environ["PATH"]},
        stdout=subprocess.PIPE, text=True,
    ) as server:
        try:
            # A configuration can send the log here too.
            assert server.stdout and any(line.startswith("listening on ") for line in server.stdout)
            yield lambda script: run("nsenter", f"-t{server.pid}", "--net", "bash", "-ec", script)
        finally:
            server.terminate()
    assert server.returncode == 0, f"the server exited with {server.returncode}"


def try_readme(shell: Shell, tokens: pathlib.Path) -> None:
    """Fails unless the README's three things to try print what it shows."""
    readme = (ROOT / "README.md").read_text()
    blocks = [textwrap.dedent(block) for block in
              re.findall(r"^   ```\w*\n(.*?)^   ```", readme, re.MULTILINE | re.DOTALL)]
    assert len(blocks) == 6
    for commands, shown in zip(blocks[::2], blocks[1::2]):
        printed = shell(commands.replace(".halo/admin-tokens", str(tokens)))
        assert re.fullmatch(".*".join(map(re.escape, shown.split("..."))), printed), printed
