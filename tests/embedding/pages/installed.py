"""Installs the library for a test, as a user's package would."""

import os
import pathlib
import subprocess


def install(folder: pathlib.Path) -> pathlib.Path:
    """Returns the prefix of the installation, which is below `folder`."""
    subprocess.run(["meson", "install", "-C", os.environ["BUILD"], "--no-rebuild", "--quiet",
                    "--tags", "devel", "--destdir", folder / "staged"], check=True)
    return next((folder / "staged").rglob("include")).parent
