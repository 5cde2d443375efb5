"""Runs halo-shadow on a machine."""

import contextlib
import subprocess
from collections.abc import Iterator

from machine import Machine, reserve_port, until

EXPERIMENT = """apiVersion: halos.dev/v1
kind: Experiment
name: mirror
type: shadow
axis: traffic
status: running
sampleRate: 0.1
rings: [stable]
variants:
  - {name: control, weight: 50, control: true}
  - {name: next, weight: 50, routes: {default: {upstream: main, model: medium-2}}}
metrics:
  primary: {metric: error_rate, direction: decrease}
stopping: {method: msprt, alpha: 0.05, minSamples: 500}
"""


def add_shadow(machine: Machine, upstream: str) -> None:
    """Adds a worker's files, and a shadow experiment to the machine's policy."""
    gateway = machine.etc / "policy/gateway.yaml"
    gateway.write_text(gateway.read_text().replace("https://models.example.com", upstream))
    (machine.etc / "policy/mirror.yaml").write_text(EXPERIMENT)
    machine.run('openssl rand -base64 32 | put pair.key\n'
                'echo "HALO_SHADOW_TOKEN=$(openssl rand -hex 32)" | put shadow.env\n'
                'echo "main: {X-Api-Key: old-key}" | put headers.yaml')


def shadow_token(machine: Machine) -> str:
    return "X-Halo-Shadow-Token: " + (machine.etc / "shadow.env").read_text().strip().split("=")[1]


@contextlib.contextmanager
def worker(machine: Machine) -> Iterator[str]:
    """Yields its address."""
    with contextlib.ExitStack() as cleanup:
        address = f"127.0.0.1:{reserve_port(cleanup)}"
        process = cleanup.enter_context(subprocess.Popen(
            ["env", *(machine.etc / "shadow.env").read_text().split(), "halo-shadow", "--listen",
             address, "--policy", "policy", "--pair-key-file", "pair.key", "--upstream-headers",
             "headers.yaml", "--out", machine.root / "pairs.jsonl"],
            cwd=machine.etc, env=machine.environment, stdout=subprocess.DEVNULL,
            stderr=subprocess.PIPE, text=True))

        def is_ready() -> bool:
            assert process.poll() is None, process.communicate()[1]
            return "up" in machine.run(f"curl -fso /dev/null {address}/readyz && echo up || true")
        try:
            until(is_ready, "halo-shadow is ready")
            yield address
        finally:
            process.terminate()
            process.communicate()
