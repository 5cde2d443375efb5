"""Reads the runbook: the page of alerts, and the pages of tasks."""

import pathlib
import re
import textwrap

ROOT = pathlib.Path(__file__).resolve().parents[2]
GUIDES = ("backup", "failures", "install", "monitoring", "postgres", "restore", "retention",
          "secrets", "sizing", "upgrading")
REFERENCES = ("lost-write-cases", "postgres", "settings")
# A test must run each `sh` block of these pages. A block that none runs is marked as `shell`.
PAGES = {name: (ROOT / "docs" / name).read_text()
         for name in ("operations.md", *(f"operate/{page}.md" for page in GUIDES),
                      *(f"reference/{page}.md" for page in REFERENCES))}
TEXT = PAGES["operations.md"]


def sections(page: str) -> dict[str, str]:
    """The text below each heading of the second or third level."""
    parts = re.split(r"^###? (.*)\n", page, flags=re.MULTILINE)
    return dict(zip(parts[1::2], parts[2::2]))


def anchor(heading: str) -> str:
    return re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-")


def blocks(heading: str, page: str = "") -> list[str]:
    """The section's commands. Tests unpack the list, so a further block fails them."""
    [section] = (found[heading] for found in map(sections, [page] if page else PAGES.values())
                 if heading in found)
    return [textwrap.dedent(block)
            for block in re.findall(r"^ *```sh\n(.*?)^ *```", section, re.MULTILINE | re.DOTALL)]
