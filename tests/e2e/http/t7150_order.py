# SPDX-License-Identifier: Apache-2.0
"""Sorting and filtering for the web page: what a coordinator keeps of a sweep is what the store
has, also while trials run and after the next sweep."""

import gzip
import json
import re
import urllib.parse
import urllib.request
from collections import Counter

from lab import equal, grid, main, wait_for

FILTERS = ("", "params.x > 3", "params.x != 3", "params.y IN ('2', '4')", "value >= 30",
           "value = 21", "state = 'finished'", "state IN ('failed', 'queued')",
           "number < 7 AND params.y = 2", "metrics.value < 25", "metrics.value != 25",
           "params.y IS NULL", "params.x LIKE '1%'")


def ask(url, path, **fields):
    query = "?" + urllib.parse.urlencode(fields) if fields else ""
    with urllib.request.urlopen(f"{url}/api/winnow/v1/sweeps/{path}{query}") as answer:
        return json.load(answer)


def same(lab, url, sweep):
    """The search of the command line reads the store."""
    for text in FILTERS:
        expected = [trial["number"] for trial in lab.json("trials", sweep, "--filter", text)]
        found = ask(url, f"{sweep}/order", filter=text, order_by="number")
        equal(found["number"], expected, text)
    trials = lab.json("trials", sweep)
    counts = ask(url, f"{sweep}/summary")["trials"]
    equal({state: count for state, count in counts.items() if count},
          dict(Counter(trial["state"] for trial in trials)))
    best = max(trials, key=lambda trial: (trial.get("value", -1), -trial["number"]))
    equal(ask(url, f"{sweep}/best")["number"], best["number"])


def compressed(url):
    for path, encoding in (("a/trials/0", None), ("a/columns", "gzip")):
        request = urllib.request.Request(f"{url}/api/winnow/v1/sweeps/{path}",
                                         headers={"Accept-Encoding": "gzip"})
        with urllib.request.urlopen(request) as answer:
            equal(answer.headers["Content-Encoding"], encoding, path)
            text = answer.read()
        equal(json.loads(gzip.decompress(text) if encoding else text), ask(url, path))


def kept_and_followed(lab):
    coordinator, url = lab.tracking()
    lab.agent(re.search(r"tcp://[0-9.:]+", coordinator.out()).group(0), "a", "--slots", "2")
    lab.winnow("submit", lab.write("a.yaml", grid("a", 12, 4)))

    def ended():
        """Asked again and again while it runs, so that most is learned from events."""
        ask(url, "a/order", order_by="value")
        return ask(url, "a/summary")["state"] == "finished"
    wait_for("the sweep to end", ended)
    same(lab, url, "a")
    numbers = ask(url, "a/order", order_by="params.x desc", limit=3)
    equal([row["params"]["x"] for row in numbers["rows"]], [12, 12, 12], "by size, not as text")
    lab.winnow("submit", lab.write("b.yaml", grid("b", 4, 4)))
    wait_for("the next one", lambda: ask(url, "b/summary")["state"] == "finished")
    same(lab, url, "b")
    same(lab, url, "a")
    compressed(url)


main(kept_and_followed)
