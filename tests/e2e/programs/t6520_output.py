# SPDX-License-Identifier: Apache-2.0
"""Output that is too much, too long, or no text at all."""

import os
import re
import subprocess

from lab import equal, grid, main, wait_for

FLOOD = """
import sys
out = []
for step in range(300000):
    loss = -7 if step == 200000 else 99 if step == 250000 else step % 5 + 1
    out.append(f"value={loss} step={step}")
sys.stdout.write("\\n".join(out) + "\\n")
"""


def flood(lab):
    """Of 300,000 numbers at once none is left out."""
    lab.write("flood.py", FLOOD)
    lab.winnow("run", lab.write("s.yaml", grid("flood", 1, 1, "python3 flood.py").replace(
        "goal: max", "goal: min, read: best")))
    points = {p["step"]: p["value"] for p in lab.json("metrics", "last/0", "value")}
    trial = lab.json("show", "last/0")
    equal(len(points), 300000)
    equal((points[0], points[200000], points[250000], points[299999]), (1, -7, 99, 5))
    equal((trial["value"], trial["step"]), (-7, 200000))


def long_lines_and_garbage(lab):
    script = ("head -c 100000000 /dev/zero | tr '\\\\0' x; echo; "
              "head -c 3000000 /dev/urandom; echo; echo value=4")
    lab.winnow("run", lab.write("s.yaml", grid("long", 1, 1, script)))
    trial = lab.json("show", "last/0")
    equal((trial["state"], trial["value"]), ("finished", 4))


def whole_lines(lab):
    """Two streams at full speed: no line is lost, split, or mixed with another."""
    lines = 20000
    script = (f"(seq -f 'out %.0f and more of it' {lines}) & "
              f"(seq -f 'err %.0f and more of it' {lines} >&2); wait; echo value=1")
    lab.winnow("run", lab.write("s.yaml", grid("whole", 1, 1, script)))
    got = lab.winnow("logs", "last/0").out.splitlines()
    for stream in ("out", "err"):
        equal([line for line in got if line.startswith(stream)],
              [f"{stream} {i} and more of it" for i in range(1, lines + 1)])
    equal(len(got), 2 * lines + 1)


def line_without_end(lab):
    """The other stream does not continue it."""
    script = "echo value=1; printf out; exec >&-; sleep 0.3; echo err >&2"
    lab.winnow("run", lab.write("s.yaml", grid("open", 1, 1, script)))
    equal(sorted(lab.winnow("logs", "last/0").out.splitlines()), ["err", "out", "value=1"])


CHATTY = """
import sys
for step in range(1, 20001):
    print(f"value={step}", flush=True)
    print(f"err {step}", file=sys.stderr, flush=True)
"""


def many_that_never_stop(lab):
    """Four streams that always have a line more are read to their ends, by turns."""
    lab.write("chatty.py", CHATTY)
    path = lab.write("s.yaml", grid("chatty", 2, 1, "python3 chatty.py {x}"))
    lab.winnow("run", path, "--slots", "2")
    for number in (0, 1):
        trial = lab.json("show", f"last/{number}")
        equal((trial["state"], trial["value"]), ("finished", 20000))
        got = lab.winnow("logs", f"last/{number}").out.splitlines()
        equal([line for line in got if line.startswith("err")],
              [f"err {i}" for i in range(1, 20001)])


BAR = """
import os, sys, time
for step in range(3000):
    sys.stderr.write(f"\\r{step:5} {'#' * 60} value={3000 - step}")
    if step == 2000:
        while not os.path.exists("go"):
            time.sleep(0.05)
print()
"""


def one_line_for_hours(lab):
    """A bar that never ends its line gives its numbers while it runs, all of them."""
    lab.write("bar.py", BAR)
    run = lab.start("run", lab.write("s.yaml", grid("bar", 1, 1, "python3 bar.py")))
    wait_for("a number of the bar", lambda: "1500" in lab.winnow(
        "metrics", "last/0", "value", "-o", "csv", status=None).out)
    lab.write("go", "")
    run.wait()
    equal([p["value"] for p in lab.json("metrics", "last/0", "value")], list(range(3000, 0, -1)))
    assert f"{2999:5} " + "#" * 60 + " value=1" in lab.winnow("logs", "last/0").out


# Each prints a number, and ends only when it is told to.
BUFFERED = [
    ("c", "(echo value=1; until [ -e go ]; do sleep 0.05; done) | cut -c1-"),
    ("tee", "ln -sf $(command -v cut) train; "
            "(echo value=1; until [ -e go ]; do sleep 0.05; done) | ./train -c1- | tee log"),
    ("perl", """perl -we 'print "value=1\\n"; select undef, undef, undef, 0.05 until -e "go"'"""),
]


def line_by_line(lab):
    """Numbers of programs that never flush are there while they run."""
    for name, script in BUFFERED:
        run = lab.start("run", lab.write(name + ".yaml", grid(name, 1, 1, script)))
        wait_for("a number of " + name, lambda n=name: lab.winnow(
            "metrics", n + "/0", "value", "-o", "csv", status=None).out.count("\n") > 1)
        equal(lab.json("show", name + "/0")["state"], "running")
        lab.write("go", "")
        run.wait()
        os.unlink(lab.path("go"))


def flushing_is_the_users(lab):
    """What the user says of buffers and of preloaded libraries stays."""
    script = ("env | grep -E '^(LD_PRELOAD|PERL5OPT|PYTHONUNBUFFERED)=' | sort; "
              "sh -c 'echo nothing >&2' 2>&1; echo value=1")
    path = lab.write("s.yaml", grid("said", 1, 1, script))
    said = {"PERL5OPT": "-W", "PYTHONUNBUFFERED": ""}
    lab.winnow("run", path, env={"LD_PRELOAD": "", "WINNOW_FLUSH": "0", **said})
    equal(lab.winnow("logs", "last/0").out.splitlines(),
          ["LD_PRELOAD=", "PERL5OPT=-W", "PYTHONUNBUFFERED=", "nothing", "value=1"])
    lab.winnow("run", "--new", path, env=said)
    got = lab.winnow("logs", "last/0").out.splitlines()
    assert got[0].startswith("LD_PRELOAD=" + lab.home), got
    assert got[1].startswith("PERL5OPT=-W -M"), got
    equal(got[2:], ["PYTHONUNBUFFERED=", "nothing", "value=1"])


WITHOUT_LIBC = """
void _start(void)
{
#ifdef __aarch64__
    __asm__ volatile("mov x0, 0; mov x8, 93; svc 0");
#else
    __asm__ volatile("syscall" : : "a"(60), "D"(0));
#endif
}
"""


def program_without_libc(lab):
    """The dynamic loader starts it, as it does W&B's service and git-lfs."""
    subprocess.run(["cc", "-nostdlib", "-fPIE", "-pie", "-o", lab.path("service"),
                    lab.write("service.c", WITHOUT_LIBC)], check=True)
    lab.winnow("run", lab.write("s.yaml", grid("s", 1, 1, "./service && echo value=1")))
    equal(lab.winnow("logs", "s/0").out, "value=1\n")


# "At exit" means the last 2 % of the run time. To stay within that on a busy machine, the program
# runs for 16 s and skips the interpreter's shutdown.
HELD_BACK = """
import os, time
held = []
for step in range(32):
    held.append(f"value={step}")
    time.sleep(0.5)
os.write(1, "\\n".join(held).encode())
os._exit(0)
"""


def held_back(lab):
    """Where a program has a buffer of its own, the log and `run` say why nothing came."""
    lab.write("held.py", HELD_BACK)
    run = lab.winnow("run", lab.write("s.yaml", grid("held", 2, 1, "python3 held.py {x}")),
                     "--slots", "2")
    equal(run.err.count("all values of 'value' arrived when the program exited"), 1, run)
    for number in (0, 1):
        last = lab.winnow("logs", f"last/{number}").out.splitlines()[-2:]
        equal(last[0], "value=31")
        assert last[1].startswith("winnow: all values of 'value' arrived"), last


def unclear_numbers(lab):
    """What may be a thousand or one is left out, and the log says so."""
    script = "echo error=1,234; echo value=0,5"
    lab.winnow("run", lab.write("s.yaml", grid("unclear", 1, 1, script)))
    equal([p["value"] for p in lab.json("metrics", "last/0", "value")], [0.5])
    assert "winnow: '1,234' is not read" in lab.winnow("logs", "last/0").out


def objective_in_a_sentence(lab):
    """Where nothing was found, the line that has it is shown, and the pattern that reads it."""
    text = grid("sentence", 1, 1, "echo 'The value, by the way, was <0.93>.'")
    said = lab.winnow("run", lab.write("s.yaml", text), status=None).err
    source = re.search(r"write `(metrics: .*)`", said)[1]
    text = text.replace("name: sentence", "name: told") + source + "\n"
    lab.winnow("run", lab.write("t.yaml", text))
    equal(lab.json("show", "told/0")["value"], 0.93)


def many_names_first(lab):
    """The objective has room, however many names came before it, and however it is spelled."""
    script = "for i in $(seq 300); do echo layer$i=1; done; echo Value: 7"
    lab.winnow("run", lab.write("s.yaml", grid("names", 1, 1, script)))
    equal(lab.json("show", "last/0")["value"], 7)


main(line_by_line, flushing_is_the_users, held_back, one_line_for_hours, unclear_numbers,
     objective_in_a_sentence, many_names_first, flood, long_lines_and_garbage, whole_lines,
     line_without_end, many_that_never_stop, program_without_libc)
