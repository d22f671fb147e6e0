# SPDX-License-Identifier: Apache-2.0
"""A trial's model is the save that has its value, also if the program overwrites that."""
import json

from lab import equal, main

LOCAL = ("--http", "none")
# Each save holds its loss. The best epoch waits until the agent has seen its save.
TRAIN = """import json, os, sys, time
epochs = int(sys.argv[-1])
done = json.load(open("last.pt"))["epoch"] if os.path.exists("last.pt") else 0
for epoch in range(done + 1, epochs + 1):
    loss = [3, 1, 2, 4][epoch - 1]
    print(f"epoch={epoch} loss={loss}", flush=True)
    with open("last.pt", "w") as file:
        print(json.dumps({"epoch": epoch, "loss": loss}), " " * 2**21, file=file)
    time.sleep(2 * (epoch < epochs))
    kept = os.environ.get("WINNOW_CHECKPOINT_DIR", "") + ".files/model/project/last.pt"
    while epoch == 2 and "WINNOW_CHECKPOINT_DIR" in os.environ and not (
            os.path.exists(kept) and os.path.samefile(kept, "last.pt")):
        time.sleep(0.05)
"""
EVALUATE = 'import json, sys; print("test=%s" % json.load(open(sys.argv[1]))["loss"])'


def train(lab, **keys):
    lab.write("p/train.py", TRAIN)
    lab.write("p/evaluate.py", EVALUATE)
    return lab.winnow("run", lab.write("p/s.yaml", json.dumps({
        "sweep": 1, "name": "s", "command": "python3 train.py {x} 3", "space": {"x": [1]},
        "objective": {"metric": "loss", "read": "best"}, "search": {"sampler": "grid"},
        **keys})), *LOCAL)


def loss_of_model(lab, sweep):
    return json.loads(lab.winnow("artifacts", f"{sweep}/best", "--model", "--to", "-").out)["loss"]


def an_overwritten_model_is_kept_and_passed_on(lab):
    train(lab, run={"checkpoint": "auto"})
    equal(lab.json("best", "s")["model"],
          {"path": "winnow-checkpoint/winnow-model/last.pt", "is_directory": False, "step": 2,
           "value": 1, "is_result": True})
    equal(loss_of_model(lab, "s"), 1)

    lab.winnow("continue", "s", "--args", "4", "--name", "longer", *LOCAL)
    equal((lab.json("best", "longer")["value"], loss_of_model(lab, "longer")), (1, 1))
    lab.winnow("continue", "s", "--args", "4", "--set", "x=2,3", "--name", "branches", *LOCAL)
    equal((lab.json("best", "branches")["value"], loss_of_model(lab, "branches")), (4, 4))

    lab.winnow("continue", "longer", "--command", "python3 evaluate.py {model_file}",
               "--minimize", "test", "--name", "tested", *LOCAL)
    equal(lab.json("best", "tested")["value"], 1)


def the_save_that_is_left_has_its_own_value(lab):
    result = train(lab, keep_files=True)
    said = " ".join((result.out + result.err).split())
    assert "is 'last.pt', saved at step 3, where the value was 2" in said, result
    equal((lab.json("best", "s")["value"], loss_of_model(lab, "s")), (1, 2))
    result = lab.winnow("artifacts", "s/best", "--model")
    assert "step 3, where the value was 2" in " ".join(result.err.split()), result


def a_value_in_a_file_is_dated_by_the_file(lab):
    """The agent polls the file, up to a quarter of a second later."""
    lab.write("p/log.py", """import os, time
for epoch in range(1, 17):
    with open("log.csv", "a") as file:
        print("epoch,loss\\n" * (epoch == 1) + f"{epoch},{epoch}", file=file)
    print(os.stat("log.csv").st_mtime_ns // 10**6, flush=True)
    time.sleep(0.33)
""")
    train(lab, command="python3 log.py {x}", metrics=[{"csv": "log.csv"}])
    written = set(map(int, lab.winnow("logs", "s/0").out.split()))
    points = lab.json("metrics", "s/0", "loss")
    # An agent that is starved of CPU polls too late for some.
    assert sum(point["timestamp"] in written for point in points) >= 2, (written, points)


main(an_overwritten_model_is_kept_and_passed_on, the_save_that_is_left_has_its_own_value,
     a_value_in_a_file_is_dated_by_the_file)
