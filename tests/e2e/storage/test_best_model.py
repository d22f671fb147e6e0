# SPDX-License-Identifier: Apache-2.0
"""A sweep ends with all files of its best trial, whatever their size and wherever they wait."""

import hashlib
import json
import os
import re
import shutil
import tempfile
import time
from pathlib import Path

from lab import TIMEOUT_S, Lab, equal, main, wait_for
from s3_server import Server

KIB, MIB = 1 << 10, 1 << 20
MODEL = {"model.pt": 2 * MIB, "log.txt": 100}
RUN = ("run", "project/s.yaml", "--http", "none", "--slots", "1")
LISTEN = "tcp://127.0.0.1:*"
CHECKPOINT = 'cd "$WINNOW_CHECKPOINT_DIR"'


def write_sweep(lab: Lab, files: dict[str, int], losses: tuple[int, ...] = (3, 1, 2, 4),
                before: str = "", after: str = "echo loss=$1", **keys: object) -> None:
    """Each file starts with its trial's arguments and its own name."""
    saves = [f"echo $* {name} >{name}; truncate -s {size} {name}" for name, size in files.items()]
    lab.write("project/train.sh", "\n".join([before, *saves, after]))
    keys = {"sweep": 1, "name": "s", "command": "sh train.sh {x}", "objective": {"metric": "loss"},
            "space": {"x": {"choice": losses}}, "search": {"sampler": "grid"},
            "keep_files": True, **keys}
    lab.write("project/s.yaml", "".join(f"{key}: {json.dumps(keys[key])}\n" for key in keys))


def content(args: str, name: str, size: int) -> bytes:
    return f"{args} {name}\n".encode().ljust(size, b"\0")


def files_below(directory: str) -> list[Path]:
    return [Path(top, name) for top, _, names in os.walk(directory) for name in names]


def check_fetched(lab: Lab, files: dict[str, int], args: str = "1", run: str = "s/best") -> None:
    with tempfile.TemporaryDirectory(dir=lab.folder) as target:
        lab.winnow("artifacts", run, "--to", target)
        equal({path.name: path.stat().st_size for path in files_below(target)}, files)
        for path in files_below(target):
            assert path.read_bytes() == content(args, path.name, files[path.name]), path
            assert not path.is_symlink() and path.stat().st_nlink == 1, path


def check_stored(lab: Lab, files: dict[str, int], args: str = "1", run: str = "s/best") -> None:
    check_fetched(lab, files, args, run)
    equal({Path(f["path"]).name: (f["state"], f.get("hash")) for f in lab.json("artifacts", run)},
          {name: ("here", hashlib.sha256(content(args, name, size)).hexdigest())
           for name, size in files.items()})


def kept(lab: Lab) -> dict[int, set[str]]:
    """The names of the stored files, by loss."""
    return {trial["params"]["x"]: {Path(f["path"]).name for f in files if f["state"] == "here"}
            for trial in lab.json("trials", "s")
            if (files := lab.json("artifacts", trial["run_id"]))}


def other_file_system(lab: Lab) -> "tempfile.TemporaryDirectory[str]":
    others = [path for path in ("/dev/shm", "/tmp", "/var/tmp")
              if os.stat(path).st_dev != os.stat(lab.folder).st_dev]
    return tempfile.TemporaryDirectory(prefix="winnow-test-", dir=others[0])


def test_best_trial_exceeds_the_size(lab: Lab) -> None:
    files = {"best.pt": 300 * KIB, "shard.pt": 3 * MIB, "optimizer.pt": 4 * MIB}
    files |= {f"epoch-{n}.pt": 300 * KIB for n in range(8)}
    write_sweep(lab, files, keep_files={"size": "2MiB"})
    lab.winnow(*RUN)
    check_stored(lab, files)
    write_sweep(lab, files, before=CHECKPOINT, name="checkpoints", keep_files={"size": "2MiB"},
                run={"checkpoint": "local"})
    lab.winnow(*RUN)
    check_stored(lab, files, run="checkpoints/best")
    write_sweep(lab, files, name="seeds", keep_files={"size": "2MiB"},
                command="sh train.sh {x} {seed}", repeats={"seeds": [7, 8]})
    lab.winnow(*RUN)
    check_stored(lab, files, "1 7", "seeds/best")


def test_links_and_hidden_files(lab: Lab) -> None:
    outside = lab.write("outside/data", "")
    files = {"run/epoch1/model.pt": 2 * MIB, "run/.hydra/config.yaml": 100}
    write_sweep(lab, files, before="mkdir -p run/epoch1 run/.hydra .cache; touch .cache/x",
                after=f"cd run; ln -s epoch1 best; ln -s $PWD/epoch1/model.pt best.pt; "
                      f"ln -s {os.path.dirname(outside)} data; echo loss=$1")
    lab.winnow(*RUN)
    for _ in range(2):  # over the first download
        lab.winnow("artifacts", "s/best", "--to", "out")
        run = Path(lab.path("out/winnow-files/run"))
        equal(os.listdir(run.parent), ["run"])
        equal(sorted(os.listdir(run)), [".hydra", "best", "best.pt", "data.winnow-link", "epoch1"])
        equal(os.readlink(run / "best"), "epoch1")
        equal((run / "data.winnow-link").read_text(), os.path.dirname(outside))
        assert (run / "best.pt").read_bytes() == content("1", "run/epoch1/model.pt", 2 * MIB)


def test_link_in_one_trial_and_directory_in_another(lab: Lab) -> None:
    epoch = "epoch-" + "0" * 100
    write_sweep(lab, {}, (1, 2), after=f"mkdir {epoch}; echo $1 >{epoch}/m.pt; echo loss=$1\n"
                f"if [ $1 = 1 ]; then ln -s {epoch} best; else mv {epoch} best; fi")
    lab.winnow(*RUN)
    assert f"winnow-files/{epoch}/m.pt" in lab.winnow("artifacts", "s/0").out
    alone = lab.winnow("artifacts", "s/0", "winnow-files/best", "--to", "out")
    assert f"is a link to '{epoch}', which was not fetched" in alone.err, alone
    for trial in "s/0", "s/1":
        equal(lab.winnow("artifacts", trial, "--to", "out").err, "")
    equal([lab.read(f"out/winnow-files/{name}/m.pt") for name in (epoch, "best")], ["1\n", "2\n"])
    assert "cannot link" in lab.winnow("artifacts", "s/0", "--to", "out").err


def test_link_to_a_model_that_a_pattern_names(lab: Lab) -> None:
    write_sweep(lab, {"epoch1/model.pt": 2 * MIB}, before="mkdir epoch1", artifacts=["**/*.pt"],
                after="ln -s epoch1 best; echo loss=$1")
    lab.winnow(*RUN)
    equal(lab.winnow("artifacts", "s/best", "--to", "out").err, "")
    for path in "out/epoch1/model.pt", "out/winnow-files/best/model.pt":
        assert Path(lab.path(path)).read_bytes() == content("1", "epoch1/model.pt", 2 * MIB)


def test_download_keeps_the_users_link(lab: Lab) -> None:
    write_sweep(lab, {}, (1,), after="mkdir models; echo $1 >models/m.pt; echo loss=$1")
    lab.winnow(*RUN)
    lab.write("out/winnow-files/large/other", "")
    os.symlink("large", lab.path("out/winnow-files/models"))
    lab.winnow("artifacts", "s/best", "--to", "out")
    equal(os.readlink(lab.path("out/winnow-files/models")), "large")
    equal(lab.read("out/winnow-files/large/m.pt"), "1\n")


def test_many_files(lab: Lab) -> None:
    write_sweep(lab, {"model.pt": 100}, (1,),
                after="mkdir p; cd p; seq 10100 | xargs touch; cd ..; winnow log artifact p\n"
                      "echo loss=$1")
    result = lab.winnow(*RUN)
    equal(len(lab.json("artifacts", "s/best")), 2 * 10100 + 1, result)
    equal(lab.winnow("artifacts", "s/best", "winnow-files/model.pt", "--to", "-").out[:10],
          "1 model.pt")


def test_runner_up_wins_after_confirm(lab: Lab) -> None:
    write_sweep(lab, MODEL, after=f"[ -e {lab.path('flip')} ] && echo loss=-$1 || echo loss=$1",
                keep_files={"best": 3, "size": "5MiB"})
    lab.winnow(*RUN)
    equal(kept(lab), {1: set(MODEL), 2: set(MODEL), 3: {"log.txt"}, 4: {"log.txt"}})
    lab.write("flip", "")
    lab.winnow("confirm", "s", "-k", "2", "--repeats", "2", "--http", "none")
    check_stored(lab, MODEL, "2")


def test_each_cell_of_a_matrix(lab: Lab) -> None:
    write_sweep(lab, MODEL, command="sh train.sh {x} {data}", matrix={"data": ["a", "b"]},
                keep_files={"size": "1MiB"})
    lab.winnow(*RUN)
    for data, trial in zip("ab", lab.json("best", "s"), strict=True):
        check_stored(lab, MODEL, f"1 {data}", trial["run_id"])


def test_bucket(lab: Lab) -> None:
    server = Server()
    lab.env = {k: v for k, v in lab.env.items() if not k.startswith("AWS_")} | server.env()
    write_sweep(lab, MODEL, keep_files={"best": 1, "size": "1MiB"})
    lab.winnow(*RUN, "--artifacts", "s3://lab/models")
    equal({file.get("place") for file in lab.json("artifacts", "s/best")}, {"bucket"})
    check_stored(lab, MODEL)
    large = [data[:10] for data in server.files().values() if len(data) > MIB]
    equal(large, [b"1 model.pt"])


def test_quota_frees_the_worst_first(lab: Lab) -> None:
    write_sweep(lab, MODEL, (2, 3, 1))
    lab.winnow(*RUN, "--artifact-quota", "5MiB")
    equal(kept(lab), {1: set(MODEL), 2: set(MODEL), 3: {"log.txt"}})
    check_stored(lab, MODEL)


def test_quota_while_worse_models_are_being_hashed(lab: Lab) -> None:
    write_sweep(lab, {"model.pt": 100 * MIB}, (2, 3, 1))
    result = lab.winnow(*RUN, "--artifact-quota", "250MiB")
    equal(kept(lab), {1: {"model.pt"}, 2: {"model.pt"}}, result)


def test_refused_files_survive_gc_and_are_stored_later(lab: Lab) -> None:
    write_sweep(lab, MODEL, (1,))
    result = lab.winnow(*RUN, "--artifact-quota", "1MiB")
    place = re.search(r"is used up; .* Until then, see '([^']+)/model.pt'", result.err)
    assert place, result
    abandoned = lab.write(f"home/staging/{'a' * 32}-1/model.pt", "of no trial")
    lab.winnow("gc", "--dry-run")
    assert os.path.exists(abandoned)
    lab.winnow("gc")
    assert not os.path.exists(abandoned)
    equal([path.name for path in files_below(lab.path(place[1]))], ["model.pt"])
    check_fetched(lab, MODEL)
    lab.winnow("resume", "s", "--http", "none")
    check_stored(lab, MODEL)
    equal(files_below(lab.path("home/staging")), [])


def test_kill_while_storing(lab: Lab) -> None:
    """The kill normally interrupts the hashing. The result must be the same if it is late."""
    files = {"model.pt": 64 * MIB}
    write_sweep(lab, files, (1,))
    coordinator, endpoint = lab.coordinator()
    lab.winnow("submit", "project/s.yaml")
    agent = lab.agent(endpoint, "a")
    deadline = time.monotonic() + TIMEOUT_S
    while not any(len(path.name) == 64 for path in files_below(lab.path("home/artifacts"))):
        assert time.monotonic() < deadline, "the model did not arrive"
        time.sleep(0.002)
    coordinator.kill()
    agent.kill()
    result = lab.winnow("resume", "s", "--http", "none", status=None)
    assert result.status == 0 or "sweep 's' is finished" in result.err, result
    check_stored(lab, files)


def test_agent_on_another_file_system(lab: Lab) -> None:
    _, endpoint = lab.coordinator(LISTEN, "--artifact-quota", "9MiB")
    with other_file_system(lab) as node:
        agent = lab.start("agent", "--connect", endpoint, "--work-dir", node, "--slots", "1")
        write_sweep(lab, MODEL, keep_files={"best": 1, "size": "1MiB"})
        lab.winnow("submit", "project/s.yaml", "--follow")
        wait_for("only the best model", lambda: kept(lab) == {1: set(MODEL)})
        check_stored(lab, MODEL)
        wait_for("an empty staging directory", lambda: not files_below(f"{node}/staging"))

        # The quota holds this model on the node until the node is gone.
        write_sweep(lab, {"model.pt": 10 * MIB}, (1,), name="lost")
        lab.winnow("submit", "project/s.yaml", "--follow")
        wait_for("the refusal", lambda: lab.json("artifacts", "lost/0")[0]["state"] == "refused")
        agent.kill()
        shutil.rmtree(f"{node}/staging")
    for result in lab.winnow("best", "lost"), lab.winnow("artifacts", "lost/best"):
        assert f"{node}/staging/" in result.err, result
        assert re.search(r"`winnow reproduce \w+/0` trains it again", result.err), result


def test_resumed_trial_overwrites_its_checkpoint(lab: Lab) -> None:
    """The second attempt fails, so the first one's checkpoint stays in the store."""
    overwrite = f"echo changed 1<>model.pt; touch {lab.path('overwritten')}; exit 1"
    write_sweep(lab, MODEL, (1,), f"{CHECKPOINT}; if [ -e model.pt ]; then {overwrite}; fi",
                f"echo loss=1; touch {lab.path('saved')}; exec sleep 600",
                objective={"metric": "loss", "read": "best"}, run={"checkpoint": "local"})
    run = lab.start(*RUN)
    wait_for("the checkpoint", lambda: os.path.exists(lab.path("saved")))
    lab.winnow("stop", "s")
    run.wait()
    check_stored(lab, MODEL, run="s/0")
    lab.winnow("retry", "s", "0")
    result = lab.winnow("resume", "s", "--http", "none", status=None)
    assert os.path.exists(lab.path("overwritten")), result
    check_stored(lab, MODEL, run="s/0")


def test_shared_checkpoint_stays_if_a_file_cannot_be_stored(lab: Lab) -> None:
    os.mkdir(lab.path("shared"))
    write_sweep(lab, {"model.pt": 100}, (1, 2), CHECKPOINT,
                "[ $1 = 2 ] || touch 'tab\tin the name'; echo loss=$1",
                run={"checkpoint": {"path": lab.path("shared")}})
    result = lab.winnow(*RUN)
    assert "Such checkpoint directories stay" in result.err, result
    wait_for("the other directory's removal",
             lambda: [path.parent.name for path in files_below(lab.path("shared"))
                      if path.name == "model.pt"] == ["0"])


def test_moving_the_home_replaces_only_its_own_leftovers(lab: Lab) -> None:
    write_sweep(lab, MODEL, (1,))
    lab.winnow(*RUN)
    lab.write("moved/artifacts/other", "text")
    move = ("move-home", "--home", lab.home, lab.path("moved"))
    wait_for("the coordinator's exit", lambda: "exists" in lab.winnow(*move, status=None).err)
    equal(lab.read("moved/artifacts/other"), "text")
    lab.write("moved/moving", "")  # as an interrupted move leaves it
    lab.winnow(*move)
    assert not os.path.exists(lab.path("moved/artifacts/other"))
    lab.winnow("artifacts", "s/best", "--to", "out", "--home", "moved")
    assert Path(lab.path("out/winnow-files/model.pt")).read_bytes() == \
        content("1", "model.pt", 2 * MIB)


def test_version_is_pinned_before_its_file_is_hashed(lab: Lab) -> None:
    lab.winnow("users", "add", "ann")  # with users, registration pins the files
    write_sweep(lab, MODEL, (1,), "mkdir out; cd out", model={"path": "out", "register": "m"})
    lab.winnow(*RUN, "--artifact-quota", "1MiB")
    lab.winnow("resume", "s", "--http", "none")
    lab.winnow("gc")
    check_stored(lab, MODEL)
    listing = "".join(f"out/{name}\0{hashlib.sha256(content('1', name, size)).hexdigest()}\0"
                      for name, size in sorted(MODEL.items()))
    equal(lab.json("models", "show", "m/1")["pinned_digest"],
          hashlib.sha256(listing.encode()).hexdigest())


if __name__ == "__main__":
    main(*(test for name, test in list(globals().items()) if name.startswith("test_")))
