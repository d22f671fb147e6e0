#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Builds the manual as a site that works without a server or a network. Needs mkdocs."""
from __future__ import annotations

import argparse
import html
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

TOP = Path(__file__).resolve().parent.parent
ASSETS = TOP / "scripts" / "site"
LINK = re.compile(r"\[(?P<text>[^]\[]*)\]\((?P<path>[\w./-]*)(?P<anchor>#[\w-]+)?\)")
FENCE = re.compile(r"(^ *```.*?^ *```$)", re.M | re.S)


def convert_link(link: re.Match[str], page: Path, pending: list[Path]) -> str:
    path = link["path"]
    if path and (page.parent / path).is_dir():
        path = os.path.join(path, "README.md")
        if not (page.parent / path).exists():
            return link["text"]
    if path:
        pending.append((page.parent / path).resolve())
    anchor = re.sub("-+", "-", link["anchor"] or "")
    return f"[{link['text']}]({path}{anchor})"


def convert(page: Path, pending: list[Path]) -> str:
    """Rewrites what Python-Markdown reads differently, and adds the linked files to `pending`."""
    parts = FENCE.split(page.read_text(encoding="utf-8"))
    for i, part in enumerate(parts):
        if i % 2:
            part = re.sub("(?m)^" + " " * part.index("`"), "", part)
            parts[i] = re.sub(r'\A(```\w*) title="(.*)"', r"`\2`:\n\n\1", part)
        else:
            part = re.sub(r"`[^`\n]+`", lambda code: code[0].replace(r"\|", "|"), part)
            parts[i] = LINK.sub(lambda link: convert_link(link, page, pending), part)
    return "".join(parts)


def copy_sources(target: Path) -> None:
    """Copies the manual, and the examples and benchmarks that it links to."""
    pending = [TOP / "README.md", *(TOP / "docs").rglob("*")]
    while pending:
        source = pending.pop()
        copy = target / source.relative_to(TOP)
        if copy.exists() or not source.is_file():  # MkDocs reports broken links
            continue
        copy.parent.mkdir(parents=True, exist_ok=True)
        if source.suffix == ".md":
            copy.write_text(convert(source, pending), encoding="utf-8")
        else:
            shutil.copyfile(source, copy)
    shutil.copy(ASSETS / "site.css", target)


def navigation() -> list[dict[str, list[str]]]:
    """Follows the headings and links of docs/README.md."""
    heading = "Getting started"
    groups = {heading: ["README.md", "docs/README.md"]}
    references = sorted(str(page.relative_to(TOP)) for page in TOP.glob("docs/reference/*.md"))
    for line in (TOP / "docs" / "README.md").read_text(encoding="utf-8").splitlines():
        if line.startswith("##"):
            heading = line.lstrip("# ")
        for link in LINK.finditer(line):
            page = os.path.normpath("docs/" + link["path"])
            if heading == "Reference" or page not in references:
                groups.setdefault(heading, []).append(page)
    groups["Reference"] += references
    return [{name: list(dict.fromkeys(pages))} for name, pages in groups.items()]


def replace_search(site: Path) -> None:
    search = site / "search"
    index = json.loads((search / "search_index.json").read_text(encoding="utf-8"))
    # A page's own entry repeats its sections. Users do not look for benchmarks or internals.
    sections = [dict(entry, title=html.unescape(entry["title"])) for entry in index["docs"]
                if re.match(r"(index|docs/(?!internals)|examples/).*#", entry["location"])]
    (search / "main.js").write_text("", encoding="utf-8")
    (search / "offline.js").write_text(
        f"const sections = {json.dumps(sections)};\n{(ASSETS / 'search.js').read_text()}")
    page = site / "search.html"
    scripts = '<script src="search/lunr.js"></script><script src="search/offline.js"></script>'
    page.write_bytes(page.read_bytes().replace(b"</body>", scripts.encode() + b"</body>"))


def supply_jquery(site: Path) -> None:
    """Debian 12's theme ships it under another version's name. The menu needs it."""
    wanted = re.search(r"js/jquery-[\w.]+", (site / "index.html").read_text(encoding="utf-8"))
    for shipped in site.glob("js/jquery-*"):
        if wanted and not (site / wanted[0]).exists():
            shipped.rename(site / wanted[0])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("directory", nargs="?", type=Path, default=TOP / "build",
                        help="in which site/ is replaced (default: build)")
    site = parser.parse_args().directory.resolve() / "site"
    if shutil.which("mkdocs") is None:
        sys.exit("mkdocs is missing: apt-get install mkdocs")
    with tempfile.TemporaryDirectory() as scratch:
        copy_sources(Path(scratch, "docs"))
        Path(scratch, "mkdocs.yml").write_text(json.dumps({
            "site_name": "winnow", "site_dir": str(site), "use_directory_urls": False,
            "theme": {"name": "readthedocs", "highlightjs": False},  # which needs a network
            "extra_css": ["site.css"], "nav": navigation()}))
        if subprocess.call(["mkdocs", "build", "--strict"], cwd=scratch) != 0:
            sys.exit(1)
    supply_jquery(site)
    replace_search(site)
    print(f"open {site / 'index.html'}")


if __name__ == "__main__":
    main()
