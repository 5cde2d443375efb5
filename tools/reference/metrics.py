"""Makes the page of metrics from the programs' sources.

A running program shows only the metrics of the features that it has used. The sources have them
all, each as a name that is followed by its help.
"""

import pathlib
import re

METRIC = re.compile(r'"((?:halo|hyperfleet|process)_\w+)"(?:,|\)\s*\.Help\()\s*'
                    r'((?:"[^"\n]*"\s*)*"[^"\n]*\.")')
# A metric belongs to the first of these folders that has its source.
GROUPS = {
    "engine/store": "A program on the library",
    "api/cli/adapter": "A runner",
    "api/shadow": "halo-shadow",
    "engine": "The server and the library",
    "api": "The server",
}
HEAD = """\
# Metrics

This page lists every metric with its meaning. `./dev openapi` generates it from the sources.
[Monitoring](../operate/monitoring.md) says which metrics to watch.

A name that ends in `_total` is a counter, and the durations of requests, statements, calls and
commits are histograms. The other metrics are gauges. `GET /metrics` shows their labels. A metric of
an optional feature appears once that feature is in use.
"""


def page(root: pathlib.Path) -> str:
    tables: dict[str, dict[str, str]] = {title: {} for title in reversed(GROUPS.values())}
    for path in sorted([*root.glob("api/**/*.cc"), *root.glob("engine/**/*.cc")]):
        title = next(GROUPS[folder] for folder in GROUPS if path.is_relative_to(root / folder))
        for name, literals in METRIC.findall(path.read_text("utf-8")):
            tables[title][name] = "".join(re.findall(r'"(.*?)"', literals))
    return HEAD + "".join(
        f"\n## {title}\n\n| metric | meaning |\n| --- | --- |\n"
        + "".join(f"| `{name}` | {table[name]} |\n" for name in sorted(table))
        for title, table in tables.items())
