"""Makes the library's reference from its public headers.

The page shows each header without what a caller does not need: the bodies of functions, and all
that is private. The headers are formatted by clang-format, so indentation shows their structure.
"""

import itertools
import pathlib
import re
from collections.abc import Iterator

HEAD = """\
# The library's reference

This page has the declarations of [the public headers](library-build.md#public-headers), with
their comments. `./dev openapi` generates it from the headers. All names are in the namespace
`engine`, unless a section names another one. [The first program](../library/embedding.md) is the
place to begin.

The headers also declare types that only Halo's own templates need. So
[the promise of compatibility](../operate/upgrading.md#what-stays-compatible) covers the names that
the library's guides and [its cases](library-cases.md) show, and not everything on this page.
"""
# The order in which a reader needs them. The other headers follow.
FIRST = ["store.h", "table.h", "reader.h", "read_models.h"]
# It is installed only because other headers have members of its types.
LEFT_OUT = "base/mutex.h"
UNSHOWN = re.compile(r"""(?mx) ^(?:
    namespace\ internal\ \{ (?s:.*?) ^\}\ \ //\ namespace\ internal
  | namespace\ .*\{ | \}\ \ //\ namespace
  | \#(?:.*\\\n)* | \ *//\ NOLINT | class\ \w+; ).*\n""")
NAMESPACE = re.compile(r"(?m)^namespace (engine::\w+)::inline")
PRIVATE = re.compile(r"[Pp]rivate to Halo")
TYPE = re.compile(r"(?m)^\s*(class|struct|enum) .*\{$")
# What follows the signature of a function: its initializers, or its body.
DEFINITION = re.compile(r"(?s)(\)(?: const)?(?: noexcept)?(?: override)?)(?:\s+: | \{).*")


def code_of(line: str) -> str:
    return re.sub(r"(^|\s+)//.*", "", line)


def take_statement(first: str, lines: Iterator[str]) -> str:
    """Returns the declaration that begins with `first`, up to its end or to a type's brace."""
    taken = [first]
    while True:
        code = "\n".join(map(code_of, taken))
        is_balanced = code.count("{") == code.count("}") and code.count("(") == code.count(")")
        if TYPE.search(code) and code.count("{") == 1 or is_balanced and code.endswith((";", "}")):
            return "\n".join(taken)
        taken.append(next(lines))


def type_with_members(head: str, lines: Iterator[str]) -> str:
    """Returns the type that `head` opens, and takes the rest of its lines from `lines`."""
    end = re.sub(r"(?s)\S.*", "};", head)
    body = list(itertools.takewhile(lambda line: line != end, lines))
    if head.lstrip().startswith("enum "):
        return "\n".join([head, *body, end])
    public = re.sub(r"(?ms)^%s (?:private|protected):$.*?(?=^ +public:$|\Z)" % end[:-2], "",
                    "\n".join(body))
    return "\n".join(filter(None, [head, declarations(public), end]))


def declarations(scope: str) -> str:
    """Returns what a caller needs of a file or of a type's body."""
    paragraphs: list[list[str]] = [[]]
    lines = iter(scope.splitlines())
    for line in lines:
        if not line:
            paragraphs.append([])
        elif line.lstrip().startswith("//") or line.endswith("public:"):
            paragraphs[-1].append(line)
        else:
            statement = take_statement(line, lines)
            paragraphs[-1].append(type_with_members(statement, lines) if statement.endswith("{")
                                  else DEFINITION.sub(r"\1;", statement))
    return "\n\n".join("\n".join(paragraph) for paragraph in paragraphs
                       if paragraph and not PRIVATE.search(paragraph[0].partition("\n")[0]))


def section(name: str, source: str) -> str:
    purpose, _, code = source.partition("\n#pragma once\n")
    namespace = NAMESPACE.search(code)
    place = f"These names are in `{namespace[1]}`.\n\n" if namespace else ""
    shown = f"{purpose}\n{declarations(UNSHOWN.sub('', code))}".strip()
    return f"\n## {name}\n\n{place}```cpp\n{shown}\n```\n"


def page(root: pathlib.Path) -> str:
    build = (root / "engine/meson.build").read_text("utf-8")
    names = re.findall(r"'(.*?)'", build.partition("public_headers = [")[2].partition("]")[0])
    return HEAD + "".join(section(name, (root / "engine" / name).read_text("utf-8"))
                          for name in dict.fromkeys(FIRST + names) if name != LEFT_OUT)
