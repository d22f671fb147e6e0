# SPDX-License-Identifier: Apache-2.0
"""Checks the Markdown files: relative links and anchors resolve, code fences are closed, and
the source paths named in docs/ exist.

usage: links.py ROOT
       links.py --self-test"""

import os
import re
import sys
import tempfile

FOLDERS = ("docs", "examples", "bench", "tests", "agent", "cli", "client", "coordinator", "core",
           "metrics", "package", "pruners", "serving", "store", "workflow")
LINK = re.compile(r'\]\(([^)\s]+)\)|<img src="([^"]+)"')
# Upper-case letters mark placeholders, as in test_NAME.c.
SOURCE_PATH = re.compile(r"`((?:[a-z0-9_]+/)+(?:[a-z0-9_-]+\.(?:c|h|def|py|sh|txt|json|proto))?)`")


def parse(path):
    """Returns the numbered lines outside code blocks, and the lines of unclosed fences."""
    prose, unclosed, opened = [], [], None
    with open(path, encoding="utf-8") as file:
        for number, line in enumerate(file, 1):
            text = line.strip()
            if not text.startswith("```"):
                if opened is None:
                    prose.append((number, line))
            elif opened is None:
                opened = number
            elif text == "```":
                opened = None
            else:  # only an opening fence names a language
                unclosed.append(opened)
                opened = number
    return prose, unclosed + ([opened] if opened else [])


def anchors(path):
    """The anchors that GitHub generates for the headings of a file."""
    found = set()
    for _, line in parse(path)[0]:
        heading = re.match(r"#+ (.*)", line)
        if heading:
            name = re.sub(r"[^\w\- ]", "", heading[1].strip().lower()).replace(" ", "-")
            unique, count = name, 0
            while unique in found:
                count += 1
                unique = f"{name}-{count}"
            found.add(unique)
    return found


def link_error(path, link):
    name, _, anchor = link.partition("#")
    target = os.path.join(os.path.dirname(path), name) if name else path
    if not os.path.exists(target):
        return f"broken link {link}"
    if anchor and target.endswith(".md") and anchor not in anchors(target):
        return f"unknown anchor {link}"
    return None


def check_file(root, path):
    prose, unclosed = parse(path)
    for number in unclosed:
        yield number, "unclosed code block"
    in_docs = os.path.relpath(path, root).startswith("docs/")
    for number, line in prose:
        for match in LINK.finditer(re.sub(r"`[^`]*`", "", line)):
            link = match[1] or match[2]
            error = None if re.match(r"[a-z]+:", link) else link_error(path, link)
            if error:
                yield number, error
        for name in SOURCE_PATH.findall(line) if in_docs else ():
            top = name.split("/")[0]
            in_tree = top != "build" and os.path.isdir(os.path.join(root, top))
            if in_tree and not os.path.exists(os.path.join(root, name)):
                yield number, f"missing source path {name}"


def check(root):
    paths = [os.path.join(root, name) for name in os.listdir(root) if name.endswith(".md")]
    for folder in FOLDERS:
        for parent, _, names in os.walk(os.path.join(root, folder)):
            paths += [os.path.join(parent, name) for name in names if name.endswith(".md")]
    return [f"{os.path.relpath(path, root)}:{number}: {error}"
            for path in sorted(paths) for number, error in check_file(root, path)]


def self_test():
    with tempfile.TemporaryDirectory() as root:
        os.mkdir(os.path.join(root, "docs"))
        with open(os.path.join(root, "README.md"), "w", encoding="utf-8") as file:
            file.write("[a](docs/a.md#the-x-key) [b](docs/a.md#other) [c](c.md)\n")
        with open(os.path.join(root, "docs", "a.md"), "w", encoding="utf-8") as file:
            file.write("# The `x` key\n`docs/a.c`\n```sh\n# other\n```sh\n```\n```\n")
        found = check(root)
    assert found == ["README.md:1: unknown anchor docs/a.md#other",
                     "README.md:1: broken link c.md",
                     "docs/a.md:3: unclosed code block",
                     "docs/a.md:7: unclosed code block",
                     "docs/a.md:2: missing source path docs/a.c"], found


def main():
    if sys.argv[1] == "--self-test":
        self_test()
        return 0
    findings = check(sys.argv[1])
    print("\n".join(findings + [f"{len(findings)} findings"]))
    return 1 if findings else 0


sys.exit(main())
