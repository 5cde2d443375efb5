"""The page of a pull request in the demo's forge."""

import html
import re
from typing import Any

HEADERS = {
    "Content-Type": "text/html; charset=utf-8",
    "Content-Security-Policy":
        "default-src 'none'; style-src 'unsafe-inline'; img-src data:; frame-ancestors 'none'"}
PAGE = """<!doctype html>
<html lang="en">
<meta name="viewport" content="width=device-width, initial-scale=1">
<link rel="icon" href="data:,">
<title>{title}</title>
<style>
  :root {{ color-scheme: light dark; font: 15px/1.5 system-ui, sans-serif;
    color: CanvasText; background: Canvas }}
  main {{ max-width: 56rem; margin: 2rem auto; padding: 0 1rem; overflow-wrap: anywhere }}
  h1 {{ font-size: 1.5rem }}
  h2 {{ font-size: 1.1rem }}
  pre {{ padding: 1rem; border: 1px solid #8886; border-radius: 6px; white-space: pre-wrap }}
  ins, del {{ text-decoration: none; background: #2a43 }}
  del {{ background: #e443 }}
  button {{ padding: .5rem 1rem; border: 0; border-radius: 6px; font: inherit; color: #fff;
    background: #1a7336; cursor: pointer }}
</style>
<main>
<p><b>This is a demo.</b> The page stands in for GitHub, GitLab or Gitea.</p>
<h1>{title} #{number}</h1>
<p><b>{state}.</b> Halo proposes to merge <code>{branch}</code> into <code>main</code>.</p>
{action}
<h2>Changes</h2>
<pre>{diff}</pre>
<h2>Description</h2>
<pre>{body}</pre>
</main>
"""


def render(pull: dict[str, Any], form_key: str, problem: str) -> bytes:
    action = f"<pre role=alert>It is not merged. {html.escape(problem)}</pre>" if problem else ""
    if pull["state"] == "open":
        action += f"<form method=post><button name=key value={form_key}>Merge</button></form>"
    diff = re.sub(r"(?m)^\+(?!\+\+).*", r"<ins>\g<0></ins>", html.escape(pull.get("diff", "")))
    return PAGE.format(
        title=html.escape(pull["title"]), number=pull["number"], action=action,
        state="Merged" if pull["merged_at"] else html.escape(pull["state"].capitalize()),
        branch=html.escape(pull["head"]["ref"]), body=html.escape(pull["body"]),
        diff=re.sub(r"(?m)^-(?!--).*", r"<del>\g<0></del>", diff)).encode()
