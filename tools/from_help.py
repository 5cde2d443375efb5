"""Prints a manual page or a shell completion, made from a program's --help.

usage: from_help.py man|bash|zsh|fish PROGRAM
"""

import dataclasses
import os
import re
import shlex
import subprocess
import sys

# CLI11 starts descriptions in this column, on the next line if the flag reaches into it.
COLUMN = 30

MAN_END = """\
.SH EXIT STATUS
0 on success, 1 on failure, 2 for a wrong flag or setting.
.SH FILES
.TP
.I /etc/halo/halo.env
Settings of halo.service.
.TP
.I /etc/halo/admin\\-tokens
The operators of halo.service, one name:token per line.
.TP
.I /var/lib/halo
The data directory of halo.service.
.SH SEE ALSO
.BR halo (1),
.BR halo\\-server (1),
.BR halo\\-shadow (1)"""

# Both shells find the subcommand among the words before the cursor, then offer its words.
BASH = """\
# shellcheck shell=bash
_{function}() {{
  local -A offers=({offers}
  )
  local at={name} word
  for word in "${{COMP_WORDS[@]:1:COMP_CWORD-1}}"; do
    [[ -z ${{offers["$at $word"]+set}} || $word == -* ]] || at+=" $word"
  done
  word=${{COMP_WORDS[COMP_CWORD - 1]}}
  mapfile -t COMPREPLY < <(
    compgen -W "${{offers["$at $word"]-${{offers[$at]}}}}" -- "${{COMP_WORDS[COMP_CWORD]}}")
}}
complete -o default -F _{function} {name}"""

ZSH = """\
#compdef {name}
local -A offers=({offers}
)
local at={name} word
for word in $words[2,CURRENT-1]; do
  [[ -z ${{offers[$at $word]+set}} || $word == -* ]] || at+=" $word"
done
word=$words[CURRENT-1]
compadd -- ${{=offers[$at $word]-$offers[$at]}} || _files"""


@dataclasses.dataclass
class Entry:
    """A flag, a positional argument or a subcommand."""

    names: list[str]
    value: str
    text: str


@dataclasses.dataclass
class Command:
    name: str
    summary: str
    usage: str
    options: list[Entry]
    subcommands: list[str]
    notes: list[str]


def read_entries(lines: list[str]) -> list[Entry]:
    entries: list[Entry] = []
    for line, following in zip(lines, [*lines[1:], ""]):
        if line.startswith(" " * COLUMN):
            entries[-1].text += line.strip()
            continue
        cut = len(line) if following.startswith(" " * COLUMN) else COLUMN
        names, _, value = line[:cut].strip().partition(" ")
        entries.append(Entry(names.split(","), value, line[cut:].strip()))
    return entries


def read_commands(argv: list[str]) -> list[Command]:
    """The command `argv` and all of its subcommands."""
    text = subprocess.check_output([*argv, "--help"], text=True)
    head, *blocks = (block.splitlines() for block in re.split(r"\n\n+", text.strip()))
    name = " ".join([os.path.basename(argv[0]), *argv[1:]])
    usage = next(line for line in text.splitlines() if line.startswith("Usage: "))
    command = Command(name, head[0], usage.removeprefix("Usage: "), [], [], [])
    for block in blocks:
        if block[0] in ("Options:", "Positionals:"):
            command.options += read_entries(block[1:])
        elif re.fullmatch(r"[A-Z]\w+:", block[0]):  # "Subcommands:", or a group of them.
            command.subcommands += [entry.names[0] for entry in read_entries(block[1:])]
        elif block != [usage]:
            command.notes += [line.strip() for line in block]
    if not command.options:
        sys.exit(f"from_help: `{name} --help` lists no options; its layout has changed")
    return [command, *(c for word in command.subcommands for c in read_commands([*argv, word]))]


def roff(text: str) -> str:
    for plain, escaped in (("\\", r"\e"), ("-", r"\-"), ("'", r"\(aq"), ("`", r"\(ga")):
        text = text.replace(plain, escaped)
    return r"\&" + text if text.startswith(".") else text


def man_options(command: Command) -> list[str]:
    lines = []
    for option in command.options:
        names = ", ".join(rf"\fB{roff(name)}\fR" for name in option.names)
        lines += [".TP", rf"{names} \fI{roff(option.value)}\fR", roff(option.text)]
    return lines + [line for note in command.notes for line in (".PP", roff(note))]


def man_page(commands: list[Command]) -> str:
    top = commands[0]
    leaves = [command for command in commands if not command.subcommands]
    lines = [f'.TH {roff(top.name.upper())} 1 "" Halo', ".nh", ".ad l", ".SH NAME",
             roff(f"{top.name} - {top.summary.split(': ')[-1]}"), ".SH SYNOPSIS", ".nf",
             *(roff(leaf.usage) for leaf in leaves), ".fi", ".SH OPTIONS", *man_options(top),
             ".SH COMMANDS"]
    for leaf in leaves:
        lines += [f".SS {roff(leaf.name)}", roff(leaf.summary), *man_options(leaf)]
    return "\n".join([*lines, MAN_END])


def choices(value: str) -> list[str]:
    """The values of `a|b` or `TEXT:{a,b}`. With none, the shell offers file names."""
    listed = re.search(r"\w+(\|\w+)+|(?<=\{)[\w,]+", value)
    return re.split("[|,]", listed[0]) if listed else []


def completion(template: str, commands: list[Command]) -> str:
    offers = {}
    for command in commands:
        flags = {n: o.value for o in command.options for n in o.names if n.startswith("--")}
        offers[command.name] = [*command.subcommands, *flags]
        offers.update({f"{command.name} {flag}": choices(value)
                       for flag, value in flags.items() if value not in ("", "BOOL")})
    table = "".join(f"\n    ['{key}']={shlex.quote(' '.join(words))}"
                    for key, words in offers.items())
    name = commands[0].name
    return template.format(name=name, function=name.replace("-", "_"), offers=table)


def fish_completion(commands: list[Command]) -> str:
    """The servers have one level of subcommands."""
    top, *others = commands
    start = f"complete -c {top.name} -n"
    lines = [f"{start} __fish_use_subcommand -f -a {shlex.quote(' '.join(top.subcommands))}"]
    for command in [top, *others]:
        place = ("__fish_use_subcommand" if command is top
                 else f"'__fish_seen_subcommand_from {command.name.split()[-1]}'")
        for option in command.options:
            flags = " ".join(f"-l {name[2:]}" for name in option.names if name.startswith("--"))
            values = " ".join(choices(option.value))
            value = f" -x -a '{values}'" if values else " -r" * (option.value not in ("", "BOOL"))
            lines += [f"{start} {place} {flags}{value}"] if flags else []
    return "\n".join(lines)


def main() -> None:
    kind, program = sys.argv[1:]
    commands = read_commands([os.path.abspath(program)])
    if kind in ("bash", "zsh"):
        print(completion(BASH if kind == "bash" else ZSH, commands))
    else:
        print({"man": man_page, "fish": fish_completion}[kind](commands))


if __name__ == "__main__":
    main()
