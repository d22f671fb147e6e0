# SPDX-License-Identifier: Apache-2.0
"""The manual in the program and as a site, and the sweep file's JSON Schema."""

import importlib.util
import json
import re
import shutil
import subprocess
import sys
from pathlib import Path

from lab import equal, main, repo

DOCS = Path(repo("docs"))
BROWSER = "chromium-headless-shell"
VALID = ["objective: {metric: a, goal: maximize, read: mean5}", "pools: ./site",
         "run: {parallel: auto, resources: {gpus: 0.5}}", "project: {copy: true, rev: 1234}",
         "project: {env: {docker_env: {image: a, environment: [[A, b]]}}}",
         "space: {x: {choice: [a, b], guess: a, when: y > 1}, y: {float: [0, 2], step: 0.5}}"]
INVALID = ["budgte: {}", "budget: {trails: 5}", "budget: {trials: many}", "objective: loss",
           "objective: {goal: up}", "space: {x: {flaot: [0, 1]}}", "run: {preload: 3}",
           "stop: {pruner: asha, eat: 3}", "search: {sampler: tep}", "pools: [{max_jobs: []}]",
           "space: {x: {float: [1, 2], scale: logg}}", "on_log: [{mach: a, do: tag}]", "matrix: 3"]


def the_program_has_every_page(lab):
    listed = [line.split()[0] for line in lab.winnow("docs").out.splitlines()]
    pages = [str(page.relative_to(DOCS))[:-3] for page in DOCS.rglob("*.md")]
    equal(sorted(listed), sorted([*pages, "CHANGELOG"]))
    equal(lab.winnow("docs", "../CHANGELOG.md").out, Path(repo("CHANGELOG.md")).read_text())
    for name in ("guides/gpus", "gpus", "../guides/gpus.md#memory", "docs/guides/gpus.md"):
        equal(lab.winnow("docs", name).out, (DOCS / "guides/gpus.md").read_text())
    lab.fails("docs", "gpsu", says="no page 'gpsu'")
    cited = {page for top in ("agent", "cli", "client", "metrics", "store")
             for source in Path(repo(top)).rglob("*.[ch]")
             for page in re.findall(r"`winnow docs ([\w/-]+)`", source.read_text())}
    assert cited and cited <= set(listed), cited


def the_schema_agrees_with_the_manual(lab):
    from jsonschema import Draft7Validator
    from ruamel.yaml import YAML  # YAML 1.2, as in winnow and in editors
    load = YAML(typ="safe", pure=True).load
    schema = json.loads(lab.winnow("schema").out)
    Draft7Validator.check_schema(schema)
    validator = Draft7Validator(schema)
    texts = [path.read_text() for path in Path(repo("examples")).rglob("*.yaml")]
    for page in [*DOCS.rglob("*.md"), *Path(repo("examples")).rglob("*.md")]:
        texts += re.findall(r"(?ms)^```yaml.*?\n(.*?)^```$", page.read_text())
    # Also parts of sweep files, but not workflows and the files of other tools.
    files = [text for text in texts if not re.search(r"(?m)^steps:", text) and (
        re.search(r"(?m)^sweep: ", text)
        or set(re.findall(r"(?m)^(\w+):", text) or [""]) <= set(schema["properties"]))]
    assert len(files) > 20, len(files)
    # Key by key, because some blocks list alternatives for one key.
    parts = [part for text in files for part in re.split(r"(?m)^(?=\w+:)", text)[1:]]
    equal([e.message for text in parts + VALID for e in validator.iter_errors(load(text))], [])
    equal([text for text in INVALID if validator.is_valid(load(text))], [])


def the_site_is_searched_offline(lab):
    subprocess.run([sys.executable, repo("scripts", "build_site.py"), lab.folder], check=True)
    page = subprocess.check_output(
        [BROWSER, "--no-sandbox", "--disable-gpu", "--host-resolver-rules=MAP * ~NOTFOUND",
         "--dump-dom", f"file://{lab.path('site/search.html')}?q=--resuming+interrupted:"],
        text=True, env=dict(lab.env, HOME=lab.folder))
    found = re.findall(r'<h3><a href="([^"]+)"', page)
    assert "docs/guides/managing-sweeps.html#resume-an-interrupted-sweep" in found[:5], found
    assert not re.search(r'<(script|link)[^>]*="(https?:)?//', page), page
    assert Path(lab.path("site"), re.search(r"js/jquery[^\"]+", page)[0]).exists()


if not (shutil.which("mkdocs") and shutil.which(BROWSER)
        and all(map(importlib.util.find_spec, ("jsonschema", "ruamel")))):
    print("skipped: the site and the schema need the packages of the group `all`")
    main(the_program_has_every_page)
else:
    main(the_program_has_every_page, the_schema_agrees_with_the_manual,
         the_site_is_searched_offline)
