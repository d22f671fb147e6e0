# SPDX-License-Identifier: Apache-2.0
"""Files that trials leave: listed, fetched, sent once, whatever is killed meanwhile."""

import hashlib
import os
import sys

import lab as lab_module
from lab import equal, main, repo, wait_for

MIB = 1024 * 1024


def sweep(name, script, trials=1, more=""):
    """One trial for each x from 1 on; `script` is a shell line."""
    return f"""sweep: 1
name: {name}
command: [sh, -c, {lab_module.json.dumps(script)}]
objective: {{metric: v}}  # reads WINNOW_PARAMS
space: {{x: {{int: [1, {trials}]}}}}
search: {{sampler: grid}}
{more}"""


def here(lab, run, *args):
    """Paths with their hashes, once the bytes of all are there."""
    def all_here():
        files = lab.json("artifacts", run, *args)
        return files and all(f["state"] == "here" for f in files) and files
    return {f["path"]: f["hash"] for f in wait_for(f"the files of {run}", all_here)}


def sha(data):
    return hashlib.sha256(data).hexdigest()


def file_names(lab):
    """Also of uploads in progress. It opens no file, since the coordinator may remove one."""
    return {name for _, _, names in os.walk(os.path.join(lab.home, "artifacts")) for name in names}


def stored(lab):
    """Hashes in the home, each file checked against its name."""
    found = []
    for folder, _, names in os.walk(os.path.join(lab.home, "artifacts")):
        for name in names:
            with open(os.path.join(folder, name), "rb") as file:
                equal(sha(file.read()), name, "a file's name")
            found.append(name)
    return sorted(found)


def lists_and_fetches(lab):
    lab.write("s.yaml", sweep("files", """
        mkdir $WINNOW_ARTIFACTS/sub
        printf a$WINNOW_PARAM_X >$WINNOW_ARTIFACTS/a.txt
        printf same >$WINNOW_ARTIFACTS/sub/b
        printf now >mine-$WINNOW_PARAM_X
        winnow log artifact ./mine-$WINNOW_PARAM_X --as logged || exit 9
        printf later >mine-$WINNOW_PARAM_X
        echo v=1""", trials=2, more="keep_files: false"))
    lab.winnow("run", "s.yaml")
    files = here(lab, "last/0")
    equal(files, {"a.txt": sha(b"a1"), "sub/b": sha(b"same"), "logged": sha(b"now")})
    equal(len(stored(lab)), 4, "the same bytes are there once")
    lab.winnow("artifacts", "last/0", "--to", "all")
    equal(lab.read("all/sub/b"), "same")
    lab.winnow("artifacts", "last", "sub", "--to", "trials")
    equal(lab.read("trials/1/sub/b"), "same")
    assert not os.path.exists(lab.path("trials/1/a.txt"))
    equal(lab.winnow("artifacts", "last/1", "a.*", "--to", "-").out, "a2")
    lab.fails("artifacts", "last/1", "nothing", says="no artifact 'nothing'")
    lab.fails("artifacts", "last/1", "--to", "-", says="but 3 match")


def over_a_connection(lab):
    coordinator, endpoint = lab.coordinator()
    agent = lab.agent(endpoint, "a")
    lab.write("s.yaml", sweep("net", "head -c 9000000 /dev/urandom >$WINNOW_ARTIFACTS/big;"
                                     "echo v=1"))
    lab.winnow("submit", "s.yaml", "--follow", "--connect", endpoint)
    connect = ["--connect", endpoint]
    files = here(lab, "last/0", *connect)
    lab.winnow("artifacts", "last/0", "--to", "out", *connect)
    with open(lab.path("out/big"), "rb") as file:
        equal(sha(file.read()), files["big"])
    equal(agent.end(), 0)
    equal(coordinator.end(), 0)


def hostile_names(lab):
    lab.write("secret", "s")
    lab.write("s.yaml", sweep("hostile", """
        cd $WINNOW_ARTIFACTS
        ln -s /etc/passwd link; ln -s ../../../../../secret up; mkfifo pipe
        printf x >"$(printf 'bad\\351')"; printf x >"$(printf 'two\\nlines')"
        printf x >-rf; printf x >'a b'; printf x >"$(printf 'gr\\303\\274n')"
        winnow log artifact good --as ../../out && exit 9
        winnow log artifact . --as /abs && exit 9
        winnow log artifact /dev/zero && exit 9
        winnow log artifact missing && exit 9
        echo v=1"""))
    lab.winnow("run", "s.yaml")
    equal(sorted(here(lab, "last/0")), ["-rf", "a b", "grün"])
    log = lab.winnow("logs", "last/0").out
    for words in ["artifact 'link' is a symlink that points outside",
                  "'pipe' is not a regular file",
                  "not UTF-8", "'two?lines' has a control character",
                  "'/abs' has a name that leads elsewhere", "'zero' is not a regular file"]:
        assert words in log, f"{words!r} not in\n{log}"


def sent_once(lab):
    """Two trials on two agents with the same 50 MB file."""
    coordinator, endpoint = lab.coordinator()
    agents = [lab.agent(endpoint, name, "--slots", "1") for name in "ab"]
    lab.write("s.yaml", sweep("twice", "yes winnow | head -c 50000000 >$WINNOW_ARTIFACTS/m;"
                                       "echo v=1", trials=2))
    lab.winnow("submit", "s.yaml", "--follow")
    equal(here(lab, "last/0"), here(lab, "last/1"))
    equal(len(stored(lab)), 1)
    for agent in agents:
        equal(agent.end(), 0)
    equal(coordinator.end(), 0)
    received = int(coordinator.wait_err(r"closed .*uploaded=(\d+)").group(1))
    equal(received, 50000000, "bytes that were sent")


def coordinator_killed(lab):
    """During an upload: it goes on where it was."""
    coordinator, endpoint = lab.coordinator()
    agent = lab.agent(endpoint, "a")
    size = 60 * MIB
    lab.write("s.yaml", sweep("cut", f"head -c {size} /dev/urandom >$WINNOW_ARTIFACTS/m;"
                                     "echo v=1"))
    lab.winnow("submit", "s.yaml")
    for _ in range(2):
        part_grows(lab)
        coordinator.kill()
        coordinator, _ = lab.coordinator(endpoint)
    files = here(lab, "last/0")
    equal(stored(lab), [files["m"]])
    equal(agent.end(), 0)
    equal(coordinator.end(), 0)
    received = int(coordinator.wait_err(r"closed .*uploaded=(\d+)").group(1))
    assert received < size, "the last coordinator did not begin anew"


def part_grows(lab):
    """Waits until a file is under way that grew since this was called."""
    def size():
        for folder, _, names in os.walk(os.path.join(lab.home, "artifacts")):
            for name in names:
                if name.endswith(".part"):
                    return os.path.getsize(os.path.join(folder, name))
        return 0
    before = size()
    wait_for("an upload", lambda: size() > before)


def agent_killed(lab):
    """During an upload: its next process sends the rest."""
    coordinator, endpoint = lab.coordinator()
    agent = lab.agent(endpoint, "a")
    lab.write("s.yaml", sweep("orphan", f"head -c {60 * MIB} /dev/urandom"
                                        " >$WINNOW_ARTIFACTS/m; echo v=1"))
    lab.winnow("submit", "s.yaml", "--follow")
    part_grows(lab)
    agent.kill()
    agent = lab.agent(endpoint, "a")
    files = here(lab, "last/0")
    equal(stored(lab), [files["m"]])
    equal(len(lab.json("show", "last/0")["attempts_list"]), 1, "attempts")
    equal(agent.end(), 0)
    equal(os.listdir(lab.path("agents", "a", "depot", "new")), [])


def coordinator_away(lab):
    """A trial ends while nobody is there; its file arrives later."""
    coordinator, endpoint = lab.coordinator()
    agent = lab.agent(endpoint, "a")
    lab.write("s.yaml", sweep("away", "touch running; while [ ! -e go ]; do sleep 0.05; done;"
                                      "printf x >$WINNOW_ARTIFACTS/m; touch ended; echo v=1",
                               more="project: {package: false}\n"))
    lab.winnow("submit", "s.yaml")
    wait_for("the trial", lambda: os.path.exists(lab.path("running")))
    coordinator.kill()
    lab.write("go", "")
    wait_for("its end", lambda: os.path.exists(lab.path("ended")))
    coordinator, _ = lab.coordinator(endpoint)
    equal(here(lab, "last/0"), {"m": sha(b"x")})
    equal(agent.end(), 0)


def quota(lab):
    """Over it trials do not fail, and what waits is sent when there is room."""
    coordinator, endpoint = lab.coordinator("tcp://127.0.0.1:*", "--artifact-quota", "1MiB")
    agent = lab.agent(endpoint, "a", "--slots", "1")
    lab.write("s.yaml", sweep("full", "head -c 700000 /dev/urandom >$WINNOW_ARTIFACTS/m;"
                                      "echo v=1", trials=2))
    lab.winnow("submit", "s.yaml", "--follow")
    here(lab, "last/0")

    def refused():
        return lab.json("artifacts", "last/1")[0]["state"] == "refused"
    wait_for("the refusal", refused)
    equal(lab.json("artifacts", "last/1")[0]["cause"],
          "the quota of 1MiB for artifacts is used up")
    coordinator.wait_err("artifact_refused.*quota of 1MiB")
    equal(lab.json("trials")[1]["state"], "finished")
    equal(coordinator.end(), 0)
    coordinator, _ = lab.coordinator(endpoint, "--artifact-quota", "2MiB")
    here(lab, "last/1")
    equal(agent.end(), 0)


LOGS_MODEL = """import os, sys
sys.path.insert(0, sys.argv[1])
from mlflow_http import Client
client = Client(os.environ["MLFLOW_TRACKING_URI"], os.environ["MLFLOW_TRACKING_TOKEN"])
made = client.post("logged-models", experiment_id="0", name="m",
                   source_run_id=os.environ["MLFLOW_RUN_ID"])["model"]["info"]["model_id"]
client.raw("PUT", f"/api/2.0/mlflow-artifacts/artifacts/0/{made}/artifacts/m", os.urandom(70001))
"""


def logged_models_are_fetched(lab):
    script = f"{sys.executable} {lab.write('m.py', LOGS_MODEL)} {repo('tests', 'lib')}; echo v=1"
    lab.winnow("run", lab.write("s.yaml", sweep("s", script)), "--http", "none")
    lab.winnow("artifacts", "last/best", "--to", "out")
    equal(os.path.getsize(lab.path("out/m/m")), 70001)


def run_with_quota(lab, name, quota):
    """Returns why its file was refused, and whether its logged model was stored."""
    def stored():
        return sum(os.path.getsize(os.path.join(folder, file)) == 70001
                   for folder, _, files in os.walk(os.path.join(lab.home, "artifacts"))
                   for file in files)
    before = stored()
    script = (f"{sys.executable} {lab.write('model.py', LOGS_MODEL)} {repo('tests', 'lib')};"
              "head -c 70000 /dev/urandom >$WINNOW_ARTIFACTS/m; echo v=1")
    ran = lab.winnow("run", lab.write(f"{name}.yaml", sweep(name, script)), "--http", "none",
                     *(["--artifact-quota", quota] if quota else []))
    assert "no effect" not in ran.err, ran
    return lab.json("artifacts", f"{name}/0")[0].get("cause"), stored() > before


def refusal(quota):
    return f"the quota of {quota} for artifacts is used up", False


def quota_of_each_command(lab):
    lab.write("a.yaml", sweep("a", "echo >began; until [ -e go ]; do sleep 0.05; done;"
                                   "head -c 70000 /dev/urandom >$WINNOW_ARTIFACTS/m; echo v=1"))
    first = lab.start("run", "a.yaml", "--http", "none", "--artifact-quota", "10KiB")
    wait_for("its trial", lambda: lab.lines("began"))
    equal(run_with_quota(lab, "default", None), (None, True))
    equal(run_with_quota(lab, "larger", "1MiB"), (None, True))
    equal(run_with_quota(lab, "small", "20KiB"), refusal("20KiB"))
    lab.write("go", "")
    equal(first.wait(), 0)
    equal(lab.json("artifacts", "a/0")[0]["cause"], refusal("10KiB")[0])


def quota_of_command_and_coordinator(lab):
    lab.coordinator("tcp://127.0.0.1:*", "--artifact-quota", "20KiB")
    for name, quota, applied in (("default", None, "20KiB"), ("larger", "1MiB", "20KiB"),
                                 ("smaller", "10KiB", "10KiB")):
        equal(run_with_quota(lab, name, quota), refusal(applied))


def working_directory(lab):
    """What the sweep's file names there, if the trial wrote it."""
    for name in ("plots/old.png", "train.sh"):
        lab.write(name, "old")
    lab.write("s.yaml", sweep("names", "mkdir -p plots/deep; printf p >plots/new.png;"
                                       "printf d >plots/deep/new.png; printf t >t.txt;"
                                       "printf own >$WINNOW_ARTIFACTS/own; echo v=1",
                              more="artifacts: ['plots/*.png', 'train.*']\n"))
    expected = {"plots/new.png": sha(b"p"), "own": sha(b"own"), "winnow-files/t.txt": sha(b"t"),
                "winnow-files/plots/deep/new.png": sha(b"d")}
    lab.winnow("run", "s.yaml")
    equal(here(lab, "last/0"), expected)
    # In a copy all files are new, but not the trial's.
    lab.write("project/plots/old.png", "old")
    lab.write("s.yaml", sweep("copies", "printf p >plots/new.png; echo v=1",
                              more="artifacts: ['**/*']\nproject: {path: project, copy: true}\n"))
    lab.winnow("run", "s.yaml")
    equal(here(lab, "last/0"), {"plots/new.png": sha(b"p")})


def keep_rules(lab):
    """The best trial keeps its model, each its newest file; also across a restart."""
    lab.write("s.yaml", sweep("keep", "mkdir -p $WINNOW_TRIAL; cd $WINNOW_TRIAL;"
                                      "for i in 1 2 3; do printf $WINNOW_TRIAL$i >c$i;"
                                      "sleep 0.02; done; printf m$WINNOW_TRIAL >m;"
                                      "echo v=$(($WINNOW_PARAM_X % 3))", trials=6, more="""
run: {parallel: 1}
artifacts: [{path: '*/c*', keep: last 1}, {path: '*/m', keep: best 2}]
"""))
    coordinator, endpoint = lab.coordinator()
    agent = lab.agent(endpoint, "a")
    lab.winnow("submit", "s.yaml")
    wait_for("two trials", lambda: lab.counts().get("finished", 0) >= 2)
    coordinator.kill()
    coordinator, _ = lab.coordinator(endpoint)
    wait_for("the end", lambda: lab.state() == "finished")
    trials = lab.json("trials", "last")
    best = sorted(trials, key=lambda t: (t["value"], t["number"]))[:2]
    expected = {f"{t['number']}/c3" for t in trials} | {f"{t['number']}/m" for t in best}
    files = here(lab, "last")
    equal(set(files), expected)
    wait_for("the others' end", lambda: file_names(lab) == set(files.values()))
    equal(agent.end(), 0)
    equal(coordinator.end(), 0)
    equal(set(stored(lab)), set(files.values()))


main(logged_models_are_fetched,
     lists_and_fetches, working_directory, keep_rules, over_a_connection, hostile_names,
     sent_once, coordinator_killed, agent_killed, coordinator_away, quota, quota_of_each_command,
     quota_of_command_and_coordinator)
