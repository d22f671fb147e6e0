# SPDX-License-Identifier: Apache-2.0
"""`winnow continue`, the key `continue`, and which models stay."""

import os
import signal

from lab import equal, main, process_alive, wait_for

# Each epoch multiplies the loss by 1 - lr. It waits at the epoch in the file `hold`.
TRAIN = """import argparse, json, os, time
parser = argparse.ArgumentParser()
parser.add_argument("--lr", type=float)
parser.add_argument("--epochs", type=int)
parser.add_argument("--seed")
parser.add_argument("--resume")
args = parser.parse_args()
top = os.environ["TOP"]
done, loss = json.load(open(args.resume))[:2] if args.resume else (0, 1.0)
for epoch in range(done + 1, args.epochs + 1):
    while os.path.exists(f"{top}/hold-{epoch}"):
        print(os.getpid(), file=open(f"{top}/held", "a"), flush=True)
        time.sleep(0.05)
    loss *= 1 - args.lr
    print(args.lr, epoch, file=open(f"{top}/trained", "a"), flush=True)
    with open("last.ckpt", "r+" if os.path.exists("last.ckpt") else "w") as file:
        file.write(json.dumps([epoch, loss, args.seed]).ljust(2 << 20))
    print(f"epoch={epoch} " * ("NO_STEPS" not in os.environ) + f"loss={loss}", flush=True)
"""
EVALUATE = 'import json; print("test=%r" % (2 * json.load(open("last.ckpt"))[1]))\n'
SWEEP = """command: python3 train.py --lr {lr} --epochs 2 --seed {seed}
objective: {metric: loss, read: best}
space: {lr: [0.25, 0.5, 0.75]}
search: {sampler: grid}
run: {checkpoint: auto, resume: '--resume {latest_checkpoint}'}
"""
LOCAL = ("--slots", "1", "--http", "none")


def write(lab, text=SWEEP, more=""):
    lab.env["TOP"] = lab.folder
    lab.write("p/train.py", TRAIN)
    lab.write("p/evaluate.py", EVALUATE)
    return lab.write("p/s.yaml", f"sweep: 1\nname: s\n{text}{more}\n")


def search(lab, text=SWEEP, more=""):
    lab.winnow("run", write(lab, text, more), *LOCAL)
    lab.write("trained", "")


def further(lab, *words, status=0):
    done = lab.winnow("continue", *words, *LOCAL, status=status)
    return done.out + done.err


def values(lab, sweep):
    return [(trial["continues"], trial.get("value")) for trial in lab.json("trials", sweep)]


def curve(lab, trial):
    return [(point["step"], point["value"]) for point in lab.json("metrics", trial, "loss")]


def model(lab, trial):
    return lab.winnow("artifacts", trial, "winnow-files/last.ckpt", "--to", "-").out.strip()


def has_model(lab, trial):
    return "last.ckpt" in str(lab.json("artifacts", trial))


def trains_longer_and_evaluates(lab):
    search(lab)
    before = model(lab, "s/2")
    text = further(lab, "s", "-k", "2", "--args", "--epochs 4")
    assert "warning" not in text and "note" not in text, text
    equal(values(lab, "s-2"), [("s/2", 0.25 ** 4), ("s/1", 0.5 ** 4)])
    equal(curve(lab, "s-2/1"), [(1, 0.5), (2, 0.25), (3, 0.125), (4, 0.0625)])
    equal(model(lab, "s/2"), before, "the source, whose copy was updated in place")
    equal(model(lab, "s-2/0").split()[-1], before.split()[-1], "the seed")
    further(lab, "s", "-k", "2", "--args", "--epochs 4")
    equal(lab.lines("trained"), ["0.75 3", "0.75 4", "0.5 3", "0.5 4"])
    further(lab, "s-2/1", "--command", "python3 evaluate.py", "--minimize", "test", "--name", "t")
    equal(values(lab, "t"), [("s-2/1", 0.125)])
    assert "s-2/1" in lab.winnow("trials", "t").out and "s-2/1" in lab.winnow("explain", "t/0").out
    lineage = lab.winnow("lineage", "s-2/1").out
    assert "continues trial s/1" in lineage and "continued by trial t/0" in lineage, lineage
    equal(lab.json("show", "t/0")["tags"]["winnow.continues.run"],
          lab.json("show", "s-2/1")["run_id"])
    lab.write("trained", "")
    assert lab.json("reproduce", "t/0", *LOCAL)["same"]
    equal(lab.lines("trained"), ["0.5 1", "0.5 2", "0.5 3", "0.5 4"])


def branches_or_starts_from_scratch(lab):
    search(lab)
    further(lab, "s/1", "--set", "lr=0.75,-1", "--args", "--epochs 3", "--name", "b")
    equal(values(lab, "b"), [("s/1", 0.0625), ("s/1", 0.5)], "ranked by its own steps")
    further(lab, "s/1", "--from-scratch", "--args", "--epochs 1", "--name", "f")
    equal(curve(lab, "f/0"), [(1, 0.5)])
    lab.fails("enqueue", "b", "lr=0.75", status=1, says="only the trials of 'continue'")
    lab.fails("continue", "s", "--args", "--lr 0.1", says="--set lr=VALUE")
    lab.fails("continue", "s", "--set", "lr=0.1..1", says="a value or a list")
    lab.fails("continue", "s/0", "b/0", says="trials of one sweep")
    lab.fails("continue", "s", "--name", "s", says="another --name")


def counts_steps_on(lab):
    lab.env["NO_STEPS"] = "1"
    search(lab)
    further(lab, "s/1", "--args", "--epochs 3")
    equal(curve(lab, "s-2/0"), [(0, 0.5), (1, 0.25), (2, 0.125)])


def survives_a_kill_and_protects_its_sources(lab):
    search(lab)
    line = ("continue", "last", "-k", "2", "--args", "--epochs 5", *LOCAL)
    lab.write("hold-4", "")
    run = lab.start(*line)
    wait_for("epoch 4", lambda: lab.lines("held"))
    lab.winnow("edit", "s", "--set", "keep_files={best: 1}")
    equal([has_model(lab, f"s/{n}") for n in range(3)], [False, True, True])
    lab.fails("rm", "s", status=1, says="continues its trials")
    run.signal(signal.SIGKILL)
    run.wait()
    wait_for("the end of the trial", lambda: not process_alive(lab.lines("held")[0]))
    os.remove(lab.path("hold-4"))
    lab.winnow(*line)
    equal(values(lab, "s-2"), [("s/2", 0.25 ** 5), ("s/1", 0.5 ** 5)])
    equal([step for step, _ in curve(lab, "s-2/0")], [1, 2, 3, 4, 5])
    equal(sorted(lab.lines("trained")), [f"{lr} {k}" for lr in (0.5, 0.75) for k in (3, 4, 5)])
    lab.winnow("rm", "s")
    lab.winnow("run", "p/s-2.yaml", *LOCAL)


# It appends its rows, and waits after the first while there is a file `hold`.
APPENDS = """import os, time
assert os.path.exists("last.ckpt")
for row in 1, 2:
    print(row, file=open("rows.csv", "a"), flush=True)
    while os.path.exists(os.environ["TOP"] + "/hold"):
        print(os.getpid(), file=open(os.environ["TOP"] + "/held", "a"), flush=True)
        time.sleep(0.05)
print("sum=%d" % sum(map(int, open("rows.csv"))))
"""


def second_stage_starts_again(lab):
    search(lab)
    lab.write("p/appends.py", APPENDS)
    stage = ("continue", "s", "--command", "python3 appends.py", "--minimize", "sum", "--name")
    file = lab.write("p/file.yaml", "sweep: 1\nname: file\ncontinue: {sweep: s}\n"
                                    "command: python3 appends.py\nobjective: {metric: sum}\n")
    for name, line, total in (("line", (*stage, "line"), 3), ("file", ("run", file), 3),
                              ("own", (*stage, "own", "--set", "run.checkpoint=auto"), 4)):
        lab.write("hold", "")
        lab.write("held", "")
        run = lab.start(*line, *LOCAL)
        wait_for("the first row", lambda: lab.lines("held"))
        run.end()
        os.remove(lab.path("hold"))
        done = lab.winnow(*line, *LOCAL)
        assert "warning" not in done.err, done
        equal(values(lab, name), [("s/2", total)])


def resumes_after_stop(lab):
    search(lab)
    line = ("continue", "s", "-k", "2", "--args", "--epochs 4", *LOCAL)
    lab.write("hold-4", "")
    run = lab.start(*line)
    wait_for("epoch 4", lambda: lab.lines("held"))
    lab.winnow("stop", "s-2")
    run.wait()
    os.remove(lab.path("hold-4"))
    lab.winnow(*line)
    equal(sorted(lab.lines("trained")), ["0.5 3", "0.5 4", "0.75 3", "0.75 4"])
    assert "from one checkpoint" in lab.winnow("confirm", "s-2", "--repeats", "2", *LOCAL).err


def sets_an_entry_of_a_config_file(lab):
    lab.write("p/c.json", '{"lr": 1, "train": {"epochs": 2}}')
    lab.write("p/fit.py", "import json; c = json.load(open('c.json')); open('m.pt', 'w')\n"
                          "print(f\"loss={c['lr'] / c['train']['epochs']}\")\n")
    search(lab, "command: python3 fit.py\nconfig: c.json\nobjective: {metric: loss}\n"
                "space: {lr: [2, 4, 6]}\nsearch: {sampler: grid}\nkeep_files: true\n")
    further(lab, "s", "--set", "train.epochs=8")
    equal(values(lab, "s-2"), [("s/0", 0.25)])


def says_early_what_is_missing(lab):
    search(lab, SWEEP.replace(", resume: '--resume {latest_checkpoint}'", ""),
           "keep_files: {best: 1}")
    lab.fails("continue", "s", "-k", "2", status=1, says=("s/1 has no stored files", "keep_files"))
    assert not os.path.exists(lab.path("p/s-2.yaml"))
    assert "starts at the first step again" in further(lab, "s", "--args", "--epochs 3")
    equal([step for step, _ in curve(lab, "s-2/0")], [1, 2, 3])
    # It must not pass by running without the files.
    further(lab, "s", "--command", "sh -c 'test ! -e last.ckpt && echo loss=1'", "--name", "n",
            status=1)


def continues_a_pruned_trial(lab):
    lab.write("hold-2", "")
    search(lab, SWEEP.replace("0.25, 0.5, 0.75", "0.25"), "stop: {pruner: threshold, upper: 0.6}")
    os.remove(lab.path("hold-2"))
    further(lab, "s/0")
    equal((values(lab, "s-2"), lab.lines("trained")), ([("s/0", 0.75 ** 2)], ["0.25 2"]))


def reaches_an_agent_without_shared_files(lab):
    file = write(lab, more="artifacts: ['*.ckpt']")
    _, endpoint = lab.coordinator()
    lab.agent(endpoint, "far", "--slots", "1")
    lab.winnow("submit", file, "--follow")
    lab.winnow("submit", lab.write("p/t.yaml", """sweep: 1
name: t
continue: {sweep: s, best: 2}
command: python3 evaluate.py
objective: {metric: test}
"""), "--follow")
    equal(values(lab, "t"), [("s/2", 0.125), ("s/1", 0.5)])


def takes_a_long_list_of_files(lab):
    """Long names make the list exceed the limit for JSON with few files."""
    write(lab, SWEEP.replace("0.25, 0.5, 0.75", "0.5"))
    lab.write("p/train.py", TRAIN + """images = "/".join(["n" * 225] * 4)
os.makedirs(images, exist_ok=True)
for number in range(8000):
    open(f"{images}/{number}.png", "r" if args.resume else "w").close()
""")
    lab.winnow("run", "p/s.yaml", *LOCAL)
    further(lab, "s", "--args", "--epochs 3")
    equal(values(lab, "s-2"), [("s/0", 0.125)])


def copies_an_output_directory(lab):
    text = SWEEP.replace("python3 train.py",
                         "env -C {checkpoint_dir} python3 " + lab.path("p/train.py"))
    search(lab, text.replace("auto", "{path: %s, keep: true}" % lab.path("scratch")))
    source = lab.json("best", "s")["output_dir"] + "/last.ckpt"
    before = lab.read(source)
    further(lab, "s", "--args", "--epochs 3")
    equal((lab.lines("trained"), lab.read(source)), (["0.75 3"], before))


def workflow_takes_the_best_two(lab):
    steps = "".join(f"    {line}\n" for line in SWEEP.splitlines())
    file = write(lab, f"""steps:
  search:
{steps}  longer:
    continue: {{sweep: search, best: 2}}
    command: python3 train.py --lr {{lr}} --epochs 2 --seed {{seed}} --epochs 3
    objective: {{metric: loss}}
    run: {{resume: '--resume {{latest_checkpoint}}'}}
  test:
    continue: {{sweep: longer, best: 2}}
    command: python3 evaluate.py {{lr}}
    objective: {{metric: test}}
""")
    lab.winnow("run", file, *LOCAL)
    equal(values(lab, "s.test"), [("s.longer/0", 2 * 0.25 ** 3), ("s.longer/1", 0.25)])
    equal([step["action"] for step in lab.json("plan", file)["steps"]], ["reused"] * 3)


def users_choose_the_models_that_stay(lab):
    search(lab, SWEEP.replace("--seed {seed}", "--seed {seed} --epochs 1"))
    done = lab.winnow("confirm", "s", "-k", "2", "--repeats", "2", *LOCAL)
    assert "2 of its other seeds keep their files" in done.err, done
    seeds = ("s/1.2", "s/1.3", "s/2.2", "s/2.3")
    equal([has_model(lab, run) for run in seeds], [True] * 4)
    assert "deleted 8" in lab.winnow("edit", "s", "--set", "keep_files={best: 1}").err
    equal([has_model(lab, run) for run in seeds], [False, False, True, True])
    equal([has_model(lab, f"s/{n}") for n in range(3)], [False, False, True])


def other_options_keep_an_edited_file(lab):
    search(lab)
    further(lab, "s", "--args", "--epochs 3", "--name", "t")
    edited = lab.read("p/t.yaml") + "# edited\n"
    lab.write("p/t.yaml", edited)
    assert "t.yaml.1" in further(lab, "s", "--args", "--epochs 4", "--name", "t", "--new")
    equal(lab.read("p/t.yaml.1"), edited)


main(second_stage_starts_again, other_options_keep_an_edited_file, takes_a_long_list_of_files,
     trains_longer_and_evaluates, branches_or_starts_from_scratch, counts_steps_on,
     survives_a_kill_and_protects_its_sources, resumes_after_stop,
     sets_an_entry_of_a_config_file, says_early_what_is_missing,
     continues_a_pruned_trial, reaches_an_agent_without_shared_files, copies_an_output_directory,
     workflow_takes_the_best_two, users_choose_the_models_that_stay)
