"""Helm, the chart, the values files and the programs that the chart's tests use."""

import functools
import importlib
import json
import os
import pathlib
import shutil
import subprocess
import unittest
from typing import Any

from builds import CACHE, ROOT, installed, run

CHART = ROOT / "deploy/helm/halo"
OWN_VALUES = pathlib.Path(__file__).resolve().with_name("chart_values")
# The values files of the two published charts, with what those made of them. It is optional.
PUBLISHED = ROOT.parent / "shared/data/charts"
HELM_VERSIONS = (3, 4)
# Without a cluster, Helm needs this to render an installation.
INSTALLING = ("--set=halo.newStore=true",)
# Without a cluster, the chart's own Postgres needs this choice.
WITH_VOLUME = "database.postgresql.persistence.enabled=true"
# PyYAML comes without types, which a plain import would need.
yaml = importlib.import_module("yaml")

# A Kubernetes object, or a part of one.
Object = dict[str, Any]
# A values file, or values.
Values = pathlib.Path | Object


class Refused(Exception):
    """Helm failed; the text is its message."""


def published_values() -> list[pathlib.Path]:
    """Skips the test if the published files are missing."""
    if not PUBLISHED.is_dir():
        raise unittest.SkipTest("../shared/data/charts is missing")
    files = sorted(PUBLISHED.glob("*/*.yaml"))
    assert files
    return files


def choices_for(file: pathlib.Path) -> str:
    """What the user of a published file has to add to it, in the form of --set."""
    values = yaml.safe_load(file.read_text())
    choices = []
    if file.parent.name == "hyperfleet":
        owner = "server" if "jwt" in values.get("server", {}) else "config.server"
        has_issuer = "issuer_url" in json.dumps(values)
        choices.append(f"{owner}.jwt.configs[0].audience=halo" if has_issuer
                       else "config.server.jwt.enabled=false")
        if values.get("database", {}).get("external", {}).get("enabled"):
            choices.append("config.database.ssl.mode=require")
        if "enabled" not in values.get("database", {}).get("postgresql", {}).get("persistence", {}):
            choices.append(WITH_VOLUME)
    if "image" in values.get("server", {}).get("controller", {}).get("policyRepo", {}):
        choices.append("halo.image.tag=ours")
    clickhouse = values.get("server", {}).get("controller", {}).get("clickhouse", {})
    if clickhouse.get("existingSecret"):
        url = clickhouse["url"].replace("http:", "https:")
        choices.append(f"server.controller.clickhouse.url={url}")
    if values.get("shadow", {}).get("enabled") and "pairKey" not in values["shadow"]:
        choices.append("shadow.pairKey.existingSecret=pairs")
    return ",".join(choices)


def own_values() -> list[pathlib.Path]:
    files = sorted(OWN_VALUES.glob("*.yaml"))
    assert files
    return files


@functools.cache
def tool(package: str, program: str) -> pathlib.Path:
    """A program of a conda-forge package, which is installed once per machine."""
    prefix = CACHE / "tools" / package.replace("=", "-")
    if not (prefix / "bin" / program).exists():
        if not shutil.which("micromamba"):
            raise unittest.SkipTest(f"micromamba is missing; it installs {package}")
        run("micromamba", "create", "--yes", "--prefix", prefix, "--override-channels",
            "--channel", "conda-forge", package)
    return prefix / "bin" / program


def helm_program(version: int) -> pathlib.Path:
    return tool(f"kubernetes-helm={version}", "helm")


def programs() -> pathlib.Path:
    """The folder of today's programs. HALO_TEST_PROGRAMS names one and saves the build."""
    given = os.environ.get("HALO_TEST_PROGRAMS")
    return pathlib.Path(given).resolve() if given else installed() / "bin"


def helm(version: int, *arguments: str | pathlib.Path, values: tuple[Values, ...] = (),
         kubeconfig: str = os.devnull) -> str:
    """Helm's output. At most one of `values` is not a file. A published file gets its choices."""
    command, text = [helm_program(version), *arguments], ""
    for one in values:
        command += ["--values", "-" if isinstance(one, dict) else one]
        text += json.dumps(one) if isinstance(one, dict) else ""
        if isinstance(one, pathlib.Path) and one.is_relative_to(PUBLISHED):
            command.append(f"--set={choices_for(one)}")
    done = subprocess.run(command, input=text, capture_output=True, text=True, check=False,
                          env={"HOME": str(CACHE / "tools"), "KUBECONFIG": kubeconfig})
    if done.returncode != 0:
        raise Refused(done.stdout[-2000:] + done.stderr)
    return done.stdout


def parse(manifest: str) -> dict[str, Object]:
    """The objects of a manifest by `Kind/name`."""
    found = [one for one in yaml.load_all(manifest, yaml.CSafeLoader) if one]
    objects = {f"{one['kind']}/{one['metadata']['name']}": one for one in found}
    assert len(objects) == len(found), "two objects have one name"
    return objects


def render(*values: Values, version: int = 4, flags: tuple[str, ...] = ()) -> dict[str, Object]:
    """The objects of the release `halo` in the namespace `halo`."""
    return parse(helm(version, "template", "halo", CHART, "--namespace=halo", *flags,
                      values=values))


def pod_spec(workload: Object) -> Object:
    spec: Object = workload["spec"]["template"]["spec"]
    return spec
