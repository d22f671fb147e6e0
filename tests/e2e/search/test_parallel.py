# SPDX-License-Identifier: Apache-2.0
"""`run.parallel: auto`, and the warning without it."""

from lab import equal, main

SWEEP = """sweep: 1
name: s
command: echo loss={x}
objective: {metric: loss}
space: {x: {float: [0, 1]}}
budget: {trials: 50}
"""
WARNING = "before the first result"


def plan(lab, settings):
    return ["plan", lab.write("s.yaml", SWEEP), *(f"--set={s}" for s in settings)]


def auto_follows_budget_and_sampler(lab):
    for setting, limit in (("budget.trials=50", 13), ("budget.trials=400", 100),
                           ("budget.trials=10", 8), ("budget={time: 1h}", None),
                           ("search.sampler=random", None)):
        result = lab.json(*plan(lab, ["run.parallel=auto", setting]))
        equal(result.get("parallel"), limit, setting)
        assert "parallel: auto" in result["file"], result


def plan_warns_only_if_the_search_suffers(lab):
    pool = "pools=[{kind: slurm, max_jobs: 8, slots: 4}]"
    for warnings, *settings in ((0,), (1, "run.parallel=32"), (0, "run.parallel=25"), (1, pool),
                                (0, pool, "run.parallel=auto"), (0, pool, "budget.trials=12"),
                                (0, pool, "search.sampler=random"),
                                (0, pool, "space.x={int: [1, 40]}")):
        equal(lab.winnow(*plan(lab, settings)).err.count(WARNING), warnings, str(settings))


def run_counts_usable_slots(lab):
    file = lab.write("s.yaml", SWEEP.replace("50", "18"))
    for warnings, *words in ((0, "--cpus=18", "--set=run.parallel=auto"), (0, "--cpus=2"),
                             (1, "--cpus=18")):
        said = lab.winnow("run", file, "--new", "--slots=18", "--no-bind", *words).err
        equal(said.count(WARNING), warnings, said)
    assert "parallel: auto" in lab.winnow("init", "--from", "last", "-o", "-").out


main(auto_follows_budget_and_sampler, plan_warns_only_if_the_search_suffers,
     run_counts_usable_slots)
