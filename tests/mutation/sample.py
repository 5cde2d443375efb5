"""Chooses the guards that a run of all tests takes out."""

import pathlib
import subprocess

TURNS = 10


def git(source: pathlib.Path, *arguments: str) -> list[str]:
    """The lines that git prints; none where the sources are not a repository."""
    if not (source / ".git").exists():
        return []
    return subprocess.check_output(["git", "-C", source, *arguments], text=True).splitlines()


def choose(source: pathlib.Path, files: dict[str, str], commits: int) -> set[str]:
    """The guards in files that the last `commits` or the work tree changed, and a tenth of all.

    `files` maps each guard to its file. Each commit moves on to the next tenth.
    """
    changed = {*git(source, "log", f"-{commits}", "--name-only", "--format="),
               *git(source, "diff", "--name-only", "HEAD"),
               *git(source, "ls-files", "--others", "--exclude-standard")}
    turn = len(git(source, "rev-list", "HEAD")) % TURNS
    return {guard for guard in files if files[guard] in changed} | set(sorted(files)[turn::TURNS])
