"""Makes the pages of commands and flags from the programs' own help."""

import pathlib
import re
import subprocess
from collections.abc import Iterator

COMMANDS = """\
# Commands

This page has the help of every command of `halo`. `halo help COMMAND` prints the same text, and
`./dev openapi` generates the page from it. [The command line](cli.md) explains what the commands
have in common. A value in parentheses is the default.
"""
FLAGS = """\
# Flags

This page has the commands and flags of `halo-server` and `halo-shadow`. `--help` prints the same
text, and `./dev openapi` generates the page from it. [Settings](../reference/settings.md) explains
how to give a flag as a variable or in a file. A value in parentheses is the default.
"""
HELP_FLAG = re.compile(r"^  -h,--help .*\n", re.MULTILINE)


def subcommands(text: str) -> list[str]:
    """Returns the names that a help lists below any heading but those of flags and arguments."""
    lists = re.findall(r"^(?!Options|Positionals)[\w ]+:\n((?:  .*\n)+)", text, re.MULTILINE)
    return re.findall(r"^  ([a-z][\w-]*)", "".join(lists), re.MULTILINE)


def sections(program: pathlib.Path, *words: str) -> Iterator[str]:
    text = subprocess.check_output([program, *words, "--help"], env={"LC_ALL": "C"}, text=True)
    shown = HELP_FLAG.sub("", text).replace("Options:\n\n", "").strip()
    level = "###" if len(words) > 1 else "##"
    yield f"\n{level} {' '.join([program.name, *words])}\n\n```text\n{shown}\n```\n"
    for name in subcommands(text):
        yield from sections(program, *words, name)


def commands_page(halo: pathlib.Path) -> str:
    return "".join([COMMANDS, *sections(halo)])


def flags_page(server: pathlib.Path, shadow: pathlib.Path) -> str:
    return "".join([FLAGS, *sections(server), *sections(shadow)])
