# SPDX-License-Identifier: Apache-2.0
"""`winnow optuna` as far as it works without Optuna; tests/peers/optuna_runner.py has the rest."""
import base64
import functools
import json
import os
import pickle
import subprocess
import sys
import zlib

from lab import equal, main, repo, wait_for

sys.path.insert(0, repo("python"))
from winnow.optuna_runner import codec, state, variables  # noqa: E402


def command_line(lab):
    lab.write("sub/helper.py", "")
    with open(lab.path("sub", "my script.py"), "wb") as file:
        file.write(b"\xef\xbb\xbfimport json, sys, helper\r\n"
                   b"print(json.dumps([__name__, __file__, sys.argv]))\r\nsys.exit(7)\r\n")
    words = ["sub/my script.py", "--help", "--", "", "--slots"]
    result = lab.winnow("optuna", "--slot", "2", "-q", "--set", "run.parallel=2", "--new",
                        sys.executable, *words, status=7)
    equal(json.loads(result.out), ["__main__", os.path.realpath(lab.path(words[0])), words])
    assert "usage: winnow optuna" in lab.winnow("optuna", "-q", "--help").out
    lab.fails("optuna", "--slots", "2", says="expected SCRIPT")
    lab.fails("optuna", "--slost", "2", "x.py", says="did you mean '--slots'")
    lab.fails("optuna", "--", "-A", "lab", "x.py", says="'-A' after -- needs --pool")
    lab.fails("optuna", "--coordinator", "here", "x.py", says="need --detach")
    lab.fails("optuna", "--detach", "--coordinator", "job", "x.py", says="needs a pool of Slurm")
    lab.fails("optuna", "python", "-c", "x", says="script file instead of '-c'")
    lab.fails("optuna", "missing/python3", "x.py", says="cannot find 'missing/python3'")
    lab.env["WINNOW_PYTHON"] = sys.executable
    lab.fails("optuna", "x.py", says="cannot open 'x.py'")
    lab.fails("optuna", "--time", "4h", "x.py", says="cannot open 'x.py'")
    lab.fails("optuna", "x.ipynb", says="notebooks are not supported")
    lab.fails("optuna", "--set", "repeats=3", words[0], says="--set repeats is not supported")
    assert not os.path.exists(lab.home)


def script_without_a_study(lab):
    lab.write("tune.py", "print('hello')")
    assert "did not call Study.optimize" in lab.winnow("optuna", sys.executable, "tune.py").err
    lab.write("tune.py", "raise KeyError(1)")
    lines = lab.winnow("optuna", sys.executable, "tune.py", status=1).err.splitlines()
    assert 'tune.py", line 1' in lines[1] and "KeyError: 1" in lines, lines


def script_in_the_background(lab):
    lab.write("site/optuna.py", "")  # it only has to be found
    lab.write("tune.py", "import os, time\nwhile not os.path.exists('go') and os.listdir():\n"
                         "    time.sleep(0.02)\nprint('hello')")
    result = lab.winnow("optuna", "--detach", sys.executable, "tune.py",
                        env={"PYTHONPATH": lab.path("site")})
    assert "in the background" in result.err, result
    lab.write("go", "")
    wait_for("its output", lambda: "hello" in lab.lines("home/coordinator.log"))


def results_are_signed(lab):
    text = codec.encode_result({"value": (1, 2)}, "secret")
    equal(codec.decode_result(text, "secret"), {"value": (1, 2)})
    plain = zlib.compress(pickle.dumps({"value": (1, 2)}, codec.PROTOCOL), 1)
    signed = base64.b64decode(text)
    assert signed[32:] != plain
    older = base64.b64encode(signed[:32] + plain).decode()
    equal(codec.decode_result(older, "secret"), {"value": (1, 2)})
    for other, secret in (text, "other"), (text[:-4], "secret"), ("", "secret"), ("é", "secret"):
        equal(codec.decode_result(other, secret), None)


def objects_that_cannot_be_pickled(lab):
    def make():
        table = {"f": [lambda: 1]}
        return table["f"][0], functools.partial(lambda table: None, table=table)

    (there, first), (here, second) = make(), make()
    receiver = codec.Codec(second)
    assert receiver.unpack(codec.Codec(first).pack(there)) is here and not receiver.lost
    assert "lambda" in receiver.unpack(codec.Codec(first).pack(lambda: 2)) and receiver.lost


def calls_are_matched_by_their_variables(lab):
    def call(name, line=1):
        return {"site": [line], "inputs": variables.digests({"name": name}), "context": {}}

    calls = [call("a"), call("b"), call("b"), call("c", line=2)]
    equal([variables.closest_call(call("b"), calls, start) for start in range(4)], [1, 1, 2, None])


def files_of_a_sweep(lab):
    files = state.SweepDirectory(lab.folder)
    files.add_result({"index": 0})
    with open(files.path("results"), "a") as file:
        file.write('{"index": 1')
    equal(list(files.results()), [{"index": 0}])
    files.add_result({"index": 2})
    equal(list(files.results()), [{"index": 0}, {"index": 2}])
    assert files.try_start(1)
    files.mark("stop")
    equal([files.try_start(index) for index in (2, 0, 1)], [False, True, True])


class TwoArguments(Exception):
    def __init__(self, first, second):
        super().__init__(f"{first} {second}")
        self.first = first


def exceptions_keep_their_class(lab):
    error = codec.Codec().unpack(codec.Codec().pack(TwoArguments(1, 2)))
    equal((type(error), error.args, error.first), (TwoArguments, ("1 2",), 1))


REPEATED = """
import os, pathlib, shutil, tempfile
from winnow.optuna_runner.script_files import installed_files
files = installed_files()
files.protect(os.path.abspath("private"), True)
shutil.rmtree("out")
os.makedirs("out/sub")
pathlib.Path("out/sub/model").unlink()
os.rename("out", "backup")
pathlib.Path("data").write_text("old")
assert open("data").read() == "old"
pathlib.Path("data.new").write_text("older")
os.replace("data.new", "data")
assert open("data").read() == "older"
shutil.copy("log", "data")
with tempfile.TemporaryDirectory(dir=".") as own, tempfile.NamedTemporaryFile(dir="."):
    pathlib.Path(own, "file").write_text("")
log, binary = open("log", "a"), open("binary", "wb")
log.write("again\\n")
files.release()
assert open("data").read() == "real" and files.lost_writes() == []
log.write("objective\\n")
binary.write(b"lost")
assert files.lost_writes() == [os.path.realpath("binary")]
os.remove("spare")
"""


def trials_do_not_repeat_changes_to_files(lab):
    before = {"out/sub/model": "model", "data": "real", "log": "driver\n", "binary": "kept"}
    for name, text in {**before, "spare": "", "private/other": ""}.items():
        lab.write("work/" + name, text)
    subprocess.run([sys.executable, "-B", "-c", REPEATED], cwd=lab.path("work"), check=True,
                   env={**os.environ, "PYTHONPATH": repo("python")})
    equal({name: lab.read("work/" + name) for name in before},
          {**before, "log": "driver\nobjective\n"})
    equal(sorted(os.listdir(lab.path("work"))), ["binary", "data", "log", "out", "private"])


main(command_line, script_without_a_study, script_in_the_background, results_are_signed,
     objects_that_cannot_be_pickled, calls_are_matched_by_their_variables, files_of_a_sweep,
     exceptions_keep_their_class, trials_do_not_repeat_changes_to_files)
