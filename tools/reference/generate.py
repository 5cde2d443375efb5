#!/usr/bin/env python3
"""Writes the files of the manual that come from the programs."""

import argparse
import os
import pathlib
import subprocess
import sys

import commands
import errors
import library
import metrics
import openapi
import permissions

ROOT = pathlib.Path(__file__).resolve().parents[2]


def files(programs: pathlib.Path) -> dict[pathlib.Path, str]:
    """Returns the text of each file. `programs` is the folder of the three programs."""
    server, halo = programs / "halo-server", programs / "halo"
    documents = openapi.documents(server)
    pages = {
        "commands.md": commands.commands_page(halo),
        "errors.md": errors.page(documents["resources.json"]),
        "flags.md": commands.flags_page(server, programs / "halo-shadow"),
        "library.md": library.page(ROOT),
        "metrics.md": metrics.page(ROOT),
        "permissions.md": permissions.page(server),
        "policy-reference.md": subprocess.check_output([halo, "policy", "reference"], text=True),
    }
    schema = subprocess.check_output([halo, "policy", "schema"], text=True)
    return {ROOT / "docs/policy.schema.json": schema,
            **{ROOT / "docs/openapi" / name: text for name, text in documents.items()},
            **{ROOT / "docs/reference" / name: text for name, text in pages.items()}}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", type=pathlib.Path, help="the folder of the three programs")
    try:
        for path, text in files(parser.parse_args().programs).items():
            path.write_text(text, encoding="utf-8")
            print(os.path.relpath(path))
    except (OSError, ValueError, subprocess.CalledProcessError) as error:
        sys.exit(f"generate: {error}")


if __name__ == "__main__":
    main()
