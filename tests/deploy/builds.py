"""Builds of the last commit and of the preceding release, from clones outside the checkout."""

import contextlib
import fcntl
import functools
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "tools"))
from release import releases  # noqa: E402

CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache", "halo")
# Removed when the tests end.
_SCRATCH = tempfile.TemporaryDirectory(prefix="halo-deploy.")
SCRATCH = pathlib.Path(_SCRATCH.name)
# The commit of the preceding release, which is in the first row of the table of releases.
RELEASED_COMMIT = next(iter(releases().values()))
JOBS = f"-j{os.environ.get('HALO_JOBS') or os.cpu_count()}"


def run(*command: str | pathlib.Path, cwd: pathlib.Path = SCRATCH) -> str:
    """Returns all that the command printed; fails the test unless it succeeds."""
    done = subprocess.run(command, cwd=cwd, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, check=False)
    assert done.returncode == 0, f"{command} exited with {done.returncode}:\n{done.stdout[-3000:]}"
    return done.stdout


@functools.cache
def clone(commit: str) -> pathlib.Path:
    run("git", "clone", ROOT.as_uri(), commit)
    run("git", "checkout", commit, cwd=SCRATCH / commit)
    return SCRATCH / commit


@contextlib.contextmanager
def workshop() -> Iterator[pathlib.Path]:
    """A fresh clone of the last commit, for one build at a time."""
    CACHE.mkdir(parents=True, exist_ok=True)
    source = CACHE.resolve() / "workshop"
    with (CACHE / "workshop.lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        run("rm", "-rf", source)
        run("git", "clone", clone("HEAD").as_uri(), source)
        try:
            yield source
        finally:
            shutil.rmtree(source)


@functools.cache
def installed() -> pathlib.Path:
    """The prefix that `meson install` filled. Its build folder is gone."""
    prefix = SCRATCH / "prefix"
    werror = ["-Dwerror=true"] if os.environ.get("DEV_WERROR") == "1" else []
    with workshop() as source:
        run("meson", "setup", "build-release", "--buildtype=release", "-Dtests=false", *werror,
            f"--prefix={prefix}", cwd=source)
        # With the flags, relative paths and base of `./dev package`, the two share every object.
        for unit in source.glob("build-release/**/*-unity*.cpp"):
            unit.write_text(unit.read_text().replace(f"<{source}/build-release/", "<"))
        run("env", f"CCACHE_BASEDIR={source}", "ninja", JOBS, "-C", "build-release", cwd=source)
        run("meson", "install", "-C", "build-release", cwd=source)
    return prefix


@functools.cache
def package() -> pathlib.Path:
    with workshop() as source:
        built = run("./dev", "package", cwd=source).splitlines()[-1]
        shutil.move(source / "build-release", SCRATCH / "build-release")
    return SCRATCH / built


@functools.cache
def image() -> pathlib.Path:
    """The OCI layout of the package. It has one tag."""
    run(clone("HEAD") / "deploy/image/build", package(), SCRATCH)
    return SCRATCH / "image"


@functools.cache
def released_build() -> pathlib.Path:
    """The configured build folder of the preceding release."""
    source = clone(RELEASED_COMMIT)
    run("meson", "setup", "build", "-Doptimization=g", "-Ddebug=false", "-Dwerror=false",
        "-Dmutants=false", "-Dtests=false", "-Don_disk=disabled", cwd=source)
    return source / "build"


def released_programs() -> pathlib.Path:
    """A folder with the programs of the preceding release, which are built once per machine."""
    kept = CACHE / "released" / RELEASED_COMMIT
    if not kept.exists():
        programs = ["api/main/halo-server", "api/main/halo"]
        run("ninja", JOBS, *programs, cwd=released_build())
        run("install", "-Dt", f"{kept}.new", *programs, cwd=released_build())
        os.rename(f"{kept}.new", kept)
    return kept


def released_library() -> pathlib.Path:
    """The preceding release's installed library and headers, which are built once per machine."""
    kept = CACHE / "released" / f"{RELEASED_COMMIT}-library"
    if not kept.exists():
        run("ninja", JOBS, "engine/libhalo-engine.a", cwd=released_build())
        run("meson", "install", "--no-rebuild", "--tags=devel", f"--destdir={kept}.new",
            cwd=released_build())
        os.rename(f"{kept}.new", kept)
    return kept


@functools.cache
def released_package() -> pathlib.Path:
    """Today's packaging around the preceding release's programs. It is older than `package()`."""
    tree = shutil.copytree(package().with_name("installed"), SCRATCH / "installed-release")
    shutil.copytree(released_programs(), tree / "usr/bin", dirs_exist_ok=True)
    deb = pathlib.Path(run(clone("HEAD") / "deploy/build-deb", tree, SCRATCH).splitlines()[-1])
    old, new = (run("dpkg-deb", "--field", file, "Version").strip() for file in (deb, package()))
    run("dpkg", "--compare-versions", old, "lt", new)
    return deb
