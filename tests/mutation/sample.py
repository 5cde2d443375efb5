"""Chooses the guards that `./dev test all` takes out. Only a change of C++ code moves them."""

import itertools
import pathlib
import re
import subprocess
from collections.abc import Iterator

TURNS = 20
SOURCES = ("--", "*.cc", "*.h")
TOKEN = re.compile(r"""
    (?P<comment> //[^\n]* | /\*.*?\*/ )
  | (?:u8|[uUL])?R"(?P<delimiter>[^\s()]*)\( .*? \)(?P=delimiter)"
  | "(?:\\.|[^"\\\n])*" | '(?:\\.|[^'\\\n])*'
  | \d[\w']* | \w+ | [^\s\\]
""", re.VERBOSE | re.DOTALL)


def git(source: pathlib.Path, *arguments: str) -> list[str]:
    """The lines that git prints; none where the sources are not a repository."""
    if not (source / ".git").exists():
        return []
    return subprocess.check_output(["git", "-C", source, *arguments], text=True).splitlines()


def tokens(text: bytes) -> list[str]:
    """C++ without its comments and its layout."""
    return [token[0] for token in TOKEN.finditer(text.decode("utf-8-sig", errors="replace"))
            if not token["comment"]]


def code_at(source: pathlib.Path, commit: str, path: str) -> list[str]:
    """The tokens of a file; none if the commit lacks it."""
    return tokens(subprocess.run(["git", "-C", source, "cat-file", "blob", f"{commit}:{path}"],
                                 capture_output=True, check=False).stdout)


def code_commits(source: pathlib.Path) -> Iterator[tuple[str, set[str]]]:
    """The commits that changed code, the newest first, each with those files."""
    for commit in git(source, "rev-list", "--first-parent", "HEAD"):
        paths = git(source, "show", "--first-parent", "--name-only", "--format=", commit, *SOURCES)
        changed = {path for path in paths
                   if code_at(source, commit, path) != code_at(source, f"{commit}^", path)}
        if changed:
            yield commit, changed


def uncommitted_code(source: pathlib.Path) -> set[str]:
    paths = [*git(source, "diff", "--name-only", "--diff-filter=d", "HEAD", *SOURCES),
             *git(source, "ls-files", "--others", "--exclude-standard", *SOURCES)]
    return {path for path in paths
            if tokens((source / path).read_bytes()) != code_at(source, "HEAD", path)}


def choose(source: pathlib.Path, files: dict[str, str], commits: int) -> set[str]:
    """The guards in files that the work tree or the last `commits` changed, and a 20th of all.

    `files` maps each guard to its file. The depth of the last change of code selects the 20th.
    """
    recent = list(itertools.islice(code_commits(source), max(commits, 1)))
    changed = uncommitted_code(source).union(*(paths for _, paths in recent[:commits]))
    turn = len(git(source, "rev-list", "--first-parent", recent[0][0])) % TURNS if recent else 0
    return {guard for guard in files if files[guard] in changed} | set(sorted(files)[turn::TURNS])
