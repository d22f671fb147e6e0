# SPDX-License-Identifier: Apache-2.0
"""Fills a home with trials quickly and reproducibly, through `winnow ask-tell`."""

import json
import subprocess

from lab import WINNOW


def study(lab, name, spec, trials, run_trial):
    """Runs `run_trial(call, number, params)` for each trial of an ask-tell study."""
    objective = {} if "objectives" in spec else {"objective": {"metric": "loss"}}
    spec = {"sweep": 1, "name": name, **objective,
            "search": {"sampler": "random", "seed": 1}, **spec}
    file = lab.write(f"{name}.yaml", json.dumps(spec, ensure_ascii=False))
    with subprocess.Popen([WINNOW, "ask-tell", file, "--home", lab.home], text=True,
                          stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        def call(**request):
            print(json.dumps(request), file=process.stdin, flush=True)
            response = json.loads(process.stdout.readline())
            assert "error" not in response, response
            return response

        for _ in range(trials):
            trial = call(ask=True)
            run_trial(call, trial["trial"], trial["params"])
