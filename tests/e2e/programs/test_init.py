# SPDX-License-Identifier: Apache-2.0
"""`winnow init` on programs as people write them: what it searches, how the values arrive, and
what it must not start."""

import json
import os
import re
import sys

from lab import equal, main, repo

RUN = "{trial}-{run_id}"
ATTEMPT = RUN + "-{attempt}"
# Appends the values that a trial trained with to $USED.
RECORD = """import json, os
def record(**values):
    with open(os.environ["USED"], "a") as used:
        print(json.dumps({"trial": int(os.environ["WINNOW_TRIAL"]), **values}), file=used)
"""


class Draft:
    def __init__(self, lab, *words):
        self.err = lab.winnow("init", "--force", sys.executable, "train.py", *words).err
        self.text = lab.read("sweep.yaml")
        folded = re.search(r"(?s)\ncommand: >-\n(.*?)\n\n", self.text)[1]
        self.arguments = " ".join(folded.split()[2:])
        space = self.text.partition("\nspace:\n")[2].partition("\n\n")[0]
        self.searched = re.findall(r"(?m)^  ([\w.-]+):", space)
        self.offered = re.findall(r"(?m)^ *\[ \]  (\S+)", self.err)
        self.guessed = re.findall(r"(?m)^ *\[x\]\? (\S+)", self.err)
        keys = re.search(r"run: \{checkpoint: auto,(.*)", self.text)
        self.resuming = keys and keys[1].strip(" ,").replace('"', "")
        equal("An interrupted trial resumes" in self.err, bool(keys), self.err)

    def refuses(self, name, why):
        assert re.search(rf"  -   {name} .* {why}", self.err), self.err

    def has(self, *parts):
        flat = re.sub(r"\s*\n#? *", " ", self.text)
        for part in parts:
            assert part in flat, f"expected {part!r} in\n{self.text}"


def script(lab, text):
    lab.write("record.py", RECORD)
    lab.write("train.py", text)


def run_and_compare(lab):
    """Runs three trials; each must have trained with the values that winnow recorded."""
    lab.write("used", "")
    lab.winnow("run", "sweep.yaml", "-q", "--http", "none", "--slots", "2",
               "--set", "budget.trials=3", env={"USED": lab.path("used")})
    used = {row.pop("trial"): row for row in map(json.loads, lab.lines("used"))}
    trials = lab.json("trials", "last")
    equal([trial["state"] for trial in trials], ["finished"] * 3, "states")
    for trial in trials:
        equal(used[trial["number"]], trial["params"], "values")
    return trials


def fixture(name):
    with open(repo("tests", "fixtures", "help", name), encoding="utf-8") as file:
        return file.read()


def only_hyperparameters_are_searched(lab):
    script(lab, """import argparse
p = argparse.ArgumentParser("Training of my agent")
p.add_argument("--lr", type=float, default=0.01)
p.add_argument("--gamma", type=float, default=0.99, help="discount factor")
p.add_argument("--hidden", type=int, default=24)
p.add_argument("--heads", type=int, default=4)
p.add_argument("--act", choices=["025", "1.50", "7"], default="025")
p.add_argument("--beta", type=float, default=0.5)
p.add_argument("--dropout", type=float, default=0.1)
p.add_argument("--momentum", default=0.9)
p.add_argument("--batch-size", type=int, default=32)
p.add_argument("--bias", type=bool, default=True)
p.add_argument("--dummy", action="store_true")
args = p.parse_args()
args.batch_size = 64
print(args.gamma, args.hidden, args.heads, args.act, args.momentum, args.bias, args.dummy)
print(f"val_loss={args.lr + args.beta}")
""")
    draft = Draft(lab)
    equal(draft.searched, ["lr", "gamma", "hidden", "act"])
    equal((draft.offered, draft.guessed), (["heads", "beta"], ["gamma"]))
    assert re.search(r"Also: dummy", draft.err), draft.err
    draft.has("[12, 24, 48, 96]", '["025", "1.50", 7]')
    for name, why in (("dropout", "the source never reads"), ("momentum", "declared without type"),
                      ("batch_size", "the program overwrites"), ("bias", "even `False` is parsed")):
        draft.refuses(name, why)
    assert "FILL_IN" not in draft.text, draft.text


def nothing_is_trained(lab):
    start = f"open({lab.path('started')!r}, 'w')\n"
    option = "p.add_argument('--lr', type=float, default=0.1)\n"
    parser = "import argparse\np = argparse.ArgumentParser(%s)\n" + option
    lab.write("eager.py", start)
    lab.write("site-packages/mlflow.py", "def MlflowClient():\n    " + start)
    lab.env["PYTHONPATH"] = lab.path("site-packages")
    client = "import mlflow\nmlflow.MlflowClient()\n"
    for text, says in ((parser % "add_help=False" + "p.parse_known_args()\n" + start, ""),
                       (parser % "" + start + "p.parse_args()\n", ""),
                       (client + parser % "" + "p.parse_args()\n", ""),
                       ("import eager\n" + parser % "" + "p.parse_args()\n", ""),
                       ("import sys\nlr = sys.argv[-1]\n" + start, "no --help"),
                       ("def main(lr=0.1):\n    " + start + "fire.Fire(main)\n", ""),
                       (start + "library.parse_args()\n", "before it parses")):
        script(lab, text)
        draft = Draft(lab, "--lr", "0.3")
        equal(draft.arguments, "--lr {lr}")
        equal("not started" in draft.err, bool(says), draft.err)
        assert says in draft.err and not os.path.exists(lab.path("started")), draft.err
    script(lab, parser % "" + "p.parse_args([])\n" + start)
    lab.fails("init", "--force", sys.executable, "train.py", says="ignores its command line")
    assert not os.path.exists(lab.path("started"))


def the_real_error_is_shown(lab):
    script(lab, """import sys
if "--help" in sys.argv:
    sys.exit('''In 'config': Could not find 'model/big'

Available options in 'model':
\tsmall
Config search path:
\tprovider=schema, path=structured://

Set the environment variable HYDRA_FULL_ERROR=1 for a complete stack trace.''')
""")
    result = lab.winnow("init", sys.executable, "train.py", status=2)
    assert "failed: In 'config': Could not find 'model/big'" in result.err, result


def declarations_without_help(lab):
    """The packages are missing, so the source must do."""
    for text, words, arguments in (
            ("@dataclass\nclass Args:\n    learning_rate: float = 3e-4\n    seed: int = 1\n"
             "a = tyro.cli(Args)\n", (), "--learning-rate={learning_rate} --seed={seed}"),
            ("def fit(data, batch_size=8):\n    pass\nfire.Fire()\n", ("fit", "x"),
             "fit --batch_size={batch_size} x"),
            ("flags.DEFINE_float('lr', 0.1, 'rate')\napp.run(main)\n", (), "--lr={lr}"),
            ("s = p.add_subparsers()\nt = s.add_parser('fit')\ne = s.add_parser('eval')\n"
             "t.add_argument('--lr', type=float, default=0.1)\n"
             "e.add_argument('--batch-size', type=int, default=8)\np.parse_args()\n",
             ("fit",), "fit --lr={lr}")):
        script(lab, "import no_such_module\n" + text)
        equal(Draft(lab, *words).arguments, arguments)
    assert "has subcommands" in lab.winnow("init", "--force", sys.executable, "train.py",
                                           status=2).err


TRAIN = """cfg = json.load(open(path))
out = cfg["out_dir"]
os.makedirs(out, exist_ok=True)
open(os.path.join(out, "best.txt"), "x").write(str(cfg["optim"]["lr"]))
record(**{"optim.lr": cfg["optim"]["lr"], "batch-size": cfg["batch-size"]})
print(f"val_loss={open(os.path.join(out, 'best.txt')).read()} epochs={cfg['epochs']}")
"""


def config_files(lab):
    config = '{"optim": {"lr": 0.003}, "batch-size": 32, "epochs": 2, "out_dir": "out"}'
    lab.write("base.json", config)
    option = ("p = argparse.ArgumentParser()\np.add_argument('--config', default='base.json')\n"
              "p.add_argument('--lr', type=float)\npath = p.parse_args().config\n")
    for name, head, words, arguments in (
            ("option", option, ("--lr", "0.1", "--config", "base.json"),
             "--config {config} --lr {optim.lr}"),
            ("default", option, (), "--config={config} --lr={optim.lr}"),
            ("positional", "path = sys.argv[1]\n", ("base.json",), "{config}"),
            ("fixed", "path = 'base.json'\n", (), "")):
        script(lab, "import argparse, json, os, sys\nfrom record import record\n" + head + TRAIN)
        draft = Draft(lab, *words)
        equal((draft.arguments, draft.searched), (arguments, ["optim.lr", "batch-size"]), name)
        assert ATTEMPT not in draft.text, draft.text
        lab.write("sweep.yaml", draft.text.replace("name: train", f"name: {name}"))
        for trial in run_and_compare(lab):
            equal(trial["value"], trial["params"]["optim.lr"], name)
    equal(lab.read("base.json"), config)


def config_with_anchors(lab):
    lab.write("base.yaml", """\ufeffa: &a {lr: 0.1}\r
b: &b {lr: 0.2, dropout: 0.3}  # comment\r
net: {<<: [*a, *b], dropout: !!float 0.4, batch_size: !ref <size>}\r
""")
    script(lab, "import sys\nfit(**load(sys.argv[1]))\n")
    draft = Draft(lab, "base.yaml")
    draft.has("net.lr: {float: [0.001, 1], scale: log, guess: 0.1}",
              "net.dropout: {float: [0, 0.5], guess: 0.4}")
    draft.refuses("net.batch_size", "computed from")


def files_that_are_read_back(lab):
    text = """import argparse, os
from record import record
p = argparse.ArgumentParser()
p.add_argument("--lr", type=float, default=0.1)
p.add_argument("--save", default="model.pt")
args = p.parse_args()
assert not os.path.exists(PATH), "another trial was here"
with open(PATH, "w") as file:
    file.write(str(args.lr))
record(lr=args.lr)
print(f"val_loss={open(PATH).read()}")
"""
    for name, path in (("option", "args.save"), ("fixed", "'best.pt'")):
        script(lab, text.replace("PATH", path))
        draft = Draft(lab)
        equal(draft.arguments, "--lr={lr}")
        lab.write("sweep.yaml", draft.text.replace("name: train", f"name: {name}"))
        run_and_compare(lab)
    script(lab, text.replace("PATH", "'../best.pt'"))
    Draft(lab).has("run: {parallel: 1, preload: true}",
                   "copy: false", "CHECK: the program writes '../best.pt'")


def options(*declarations):
    return ("import argparse, json, os\nfrom record import record\np = argparse.ArgumentParser()\n"
            + "".join(f"p.add_argument({text})\n" for text in declarations)
            + "a = p.parse_args()\n")


LR = "'--lr', type=float, default=0.1"


def real_parsers(lab):
    head = f"import argparse\np = argparse.ArgumentParser()\np.add_argument({LR})\n"
    dropout = "add_argument('--drop' + 'out', type=float, default=1 / 4)\n"
    train = (f"import pathlib, record\npathlib.Path({lab.path('started')!r}).touch()\n"
             "record.record(**vars(a))\nprint(f'val_loss={a.lr + a.dropout}')\n")
    first = "a, rest = p.parse_known_args()\n"
    for text, words, arguments in (
            (first + "p." + dropout + "a = p.parse_args()\n", (), "--lr={lr} --dropout={dropout}"),
            (first + "q = argparse.ArgumentParser()\nq." + dropout + "q.parse_args(rest, a)\n", (),
             "--lr={lr} --dropout={dropout}"),
            (first, (), "--lr={lr}"),
            (first + f"import os\nos.mkdir({lab.path('started')!r})\n"
             "p.add_argument('--dropout', type=float)\n"
             "p.parse_args()\n", (), "--lr={lr} --dropout={dropout}"),
            (first + "if a.lr > 1:\n    p.parse_args()\n", (), "--lr={lr}"),
            (first + "def f():\n    if a:\n        return\n    p.parse_args()\nf()\n", (),
             "--lr={lr}"),
            ("try:\n    a = p.parse_args()\nexcept BaseException:\n    pass\n", (), "--lr={lr}"),
            ("p.add_subparsers().add_parser('mlp')." + dropout + "a = p.parse_args()\n", ("mlp",),
             "--lr={lr} mlp --dropout={dropout}")):
        script(lab, "import record\n" + head + text + train)
        draft = Draft(lab, *words)
        equal(draft.arguments, arguments, text)
        assert not {"started", "__pycache__"} & set(os.listdir(lab.path("."))), text
    draft.has("guess: 0.25")
    run_and_compare(lab)


def output_without_a_default(lab):
    script(lab, options(LR, "'--output', default=''")
           + "os.makedirs(os.path.join(a.output or 'runs', now()))\nfit(a.lr)\n")
    Draft(lab).has(f"--output=outputs/{ATTEMPT}")


def unused_sections(lab):
    for config, guessed, others in (
            ("defaults: &d {lr: 0.1}\nrun: {<<: *d}\n", ["defaults.lr", "run.lr"], []),
            ("lr: &lr 0.1\nrun: {lr: *lr}\n", [], ["lr"]),
            ("mnist: {lr: 0.1}\ncifar: {lr: 0.2}\n", ["mnist.lr", "cifar.lr"], [])):
        lab.write("c.yaml", config)
        script(lab, options("'--dataset', default='cifar'")
               + "fit(**load(open('c.yaml'))[a.dataset])\n")
        draft = Draft(lab)
        equal((draft.searched, draft.guessed), (guessed + others, guessed), config)
    lab.write("c.yaml", "lr: 0.1\ndropout: 0.2\n")
    script(lab, "import no_such_module\nclass Config:\n    lr: float\n    dropout: float\n"
           "class Agent:\n    def train(self):\n        loss.backward()\n"
           "@pyrallis.wrap()\ndef train(config):\n    print(asdict(config), config.lr)\ntrain()\n")
    draft = Draft(lab, "--config_path", "c.yaml")
    equal(draft.searched, ["lr"])
    assert "not started" not in draft.err, draft.err


def overridden_keys(lab):
    lab.write("c.json", '{"train": {"lr": 0.1, "momentum": 0.8}}')
    script(lab, options("'-c', '--config', required=True", "'--set', nargs='*'") + """
c = json.load(open(a.config))["train"]
c.update({k[6:]: float(v) for k, v in (item.split("=") for item in a.set)})
record(**{"train.lr": c["lr"], "train.momentum": c["momentum"]})
print(f"val_loss={c['lr']}")
""")
    draft = Draft(lab, "-c", "c.json", "--set", "train.lr=0.01")
    equal(draft.arguments, "-c {config} --set train.lr={train.lr}")
    draft.has("guess: 0.01", "{float: [0, 0.98], guess: 0.8}")
    run_and_compare(lab)
    lab.write("run.sh", f'{sys.executable} train.py --config c.json --set train.lr=0.01 "$@"\n')
    text = lab.winnow("init", "-o", "-", "sh", "run.sh").out
    assert "\n  train.momentum:" in text and "\n  train.lr:" not in text, text


def layered_files(lab):
    lab.write("base.json", '{"lr": 0.1, "dropout": 0.2}')
    lab.write("exp.json", '{"lr": 0.001}')
    script(lab, options("'--name'") + "c = json.load(open('base.json'))\n"
           "c.update(json.load(open(f'{a.name}.json')))\nfit(**c)\n")
    draft = Draft(lab, "--name", "exp")
    equal(draft.searched, ["dropout"])
    draft.refuses("lr", "exp.json sets it too")
    draft.has("CHECK: 'exp.json' has some of the same settings")
    script(lab, "import json\nfit(**merge(load('base.json'), load('exp.json')))\n")
    equal(Draft(lab).searched, ["dropout"])
    script(lab, options("'--config', nargs='+'") + "fit(**merge(a.config))\n")
    draft = Draft(lab, "--config", "base.json", "exp.json")
    equal((draft.arguments, draft.searched), ("--config base.json exp.json", ["dropout"]))
    script(lab, options("'--config'") + "fit(**load(open('./' + a.config)))\n")
    equal(Draft(lab, "--config", "base.json").arguments, "--config base.json")
    script(lab, options(LR, "'--dropout', type=float, default=0.1")
           + "PRESET = {'dropout': 0.4}\nvars(a).update(PRESET)\nfit(a.lr, a.dropout)\n")
    equal(Draft(lab).searched, ["lr"])


def outputs_in_a_copy(lab):
    os.makedirs(lab.path("exp"))
    os.makedirs(lab.path("tmp"))
    lab.write(".winnowignore", "tmp/\n")
    lab.write("exp/params.json", '{"lr": 0.1, "output_dir": "out"}')
    script(lab, options("'--model_dir', default='exp'") + """
c = json.load(open(os.path.join(a.model_dir, 'params.json')))
os.makedirs(c['output_dir'])
os.makedirs('tmp', exist_ok=True)
json.dump(c['lr'], open(os.path.join(c['output_dir'], 'model.json'), 'w'))
assert not os.path.exists('tmp/best'), "another trial was here"
json.dump(c['lr'], open('tmp/best', 'w'))
record(lr=c['lr'])
print(f"val_loss={json.load(open('tmp/best'))}")
""")
    Draft(lab).has("config: exp/params.json", "keep_files: true")
    run_and_compare(lab)
    assert "/model.json" in lab.winnow("artifacts", "last/1").out


def output_directories(lab):
    """A path stays as it is wherever working copies keep it apart."""
    os.truncate(lab.write("large/events", ""), 17 << 20)
    lab.write("small/events", "")
    for number in range(1500):
        lab.write(f"many/{number}", "")
    for path, added in (("small", ""), ("missing", ""), ("large", ""),
                        ("many", " --save_dir={artifacts}"),
                        ("../out", f" --save_dir=../out-{ATTEMPT}")):
        script(lab, options(LR, f"'--save_dir', default='{path}'") + "save(fit(a.lr), a.save_dir)")
        equal(Draft(lab).arguments, "--lr={lr}" + added)


def options_that_resume(lab):
    path, switch = "resume: --resume={latest_checkpoint}", "'--resume', action='store_true'"
    lab.write("old.pt", "")
    lab.write("record.py", "record = print\n")  # RECORD's `**` could read any option
    for option, code, words, keys in (
            ("'--resume'", "load(a.resume)", "", path),
            ("'--resume'", "load(a.resume)", "--resume old.pt", path),
            ("'--resume'", "load(a.resume)", "--resume auto", ""),
            ("'--resume'", "load(a.resume)", "--resume no", None),
            ("'--resume'", "", "", None),
            ("'--resume', help='model to evaluate'", "load(a.resume)", "", None),
            ("'--resume', nargs='?', const=True, default=False", "isinstance(a.resume, str)", "",
             path),
            ("'--resume', help='a directory'", "load(a.resume); save(f'step_{n}')", "",
             path + ", resume_from: step_*"),
            (switch, "load(a.resume)", "", "resume: --resume"),
            (switch, "load(a.resume)", "--resume", ""),
            ("'--resume', action=argparse.BooleanOptionalAction", "a.resume", "--no-resume", None),
            ("'--start', choices=['new', 'resume']", "a.start", "", "resume: --start=resume"),
            ("'--ckpt'", "t.fit(m, ckpt_path=a.ckpt)", "", "resume: --ckpt={latest_checkpoint}"),
            ("'--ckpt'", "if os.path.isfile(a.ckpt): load(a.ckpt)", "", None),
            ("'--resume'", "a.resume; torch.save(m, '../m.pt'); torch.load('../m.pt')", "", None)):
        lab.write("train.py", options(LR, option) + f"print(a.lr)\n{code}\n")
        draft = Draft(lab, *words.split())
        equal(draft.resuming, keys, f"{option} {code} {words}")
        draft.has(words)
    assert "resume:" not in lab.winnow("init", "-o", "-", "python3 train.py && date").out


def checkpoints_outside_the_project(lab):
    """The output that holds them becomes the checkpoint directory."""
    parent, home = os.path.dirname(os.path.realpath(lab.folder)), lab.path("me")
    creates = "os.makedirs(a.out_dir)"
    os.mkdir(home)
    for outputs, code, path, arguments in (
            ({"out_dir": "/no/runs/"}, creates, "/no/runs", "--out_dir={checkpoint_dir}/runs/"),
            ({"out_dir": "../out"}, creates, parent + "/out", "--out_dir={checkpoint_dir}/out"),
            ({"out_dir": "~/out"}, creates, home + "/out", "--out_dir={checkpoint_dir}/out"),
            ({"out_dir": home}, "save(a.out_dir)", home, "--out_dir={checkpoint_dir}"),
            ({"out": "/no/m.pt"}, "save(a.out)", "/no", "--out={checkpoint_dir}/m.pt"),
            ({"out": "/no/m.csv"}, "save(a.out)", None, f"--out=/no/m-{ATTEMPT}.csv"),
            ({"log_dir": "/no/logs", "out_dir": "/no/runs"}, creates + "\nlog(a.log_dir)",
             "/no/runs", f"--log_dir=/no/logs-{ATTEMPT} --out_dir={{checkpoint_dir}}/runs"),
            ({"log_dir": "/no/logs", "out_dir": "out"}, creates + "\nlog(a.log_dir)",
             None, f"--log_dir=/no/logs-{ATTEMPT}")):
        declared = (f"'--{name}', default='{value}'" for name, value in outputs.items())
        script(lab, options(LR, "'--resume'", *declared) + f"{code}\nfit(a.lr, a.resume)\n")
        text = lab.winnow("init", "-o", "-", sys.executable, "train.py", env={"HOME": home}).out
        flat = " ".join(text.replace('"', "").split())
        assert f"--lr={{lr}} {arguments} " in flat, text
        checkpoint = f"{{path: {path}, keep: true}}" if path else "auto"
        assert f"checkpoint: {checkpoint}" in flat, text


def programs_that_resume_automatically(lab):
    """Each would also load the checkpoint of a run by hand."""
    lab.write("tool.py", "if __name__ == '__main__':\n    print()\n")
    for name in "out/last.ckpt", "out/checkpoint-1/model", "hpc_ckpt_1.ckpt":
        lab.write(name, "")
    for code, keys in (
            ("last = 'out/last.ckpt'\nif os.path.exists(last): load(last)", ""),
            ("found = sorted(Path('out').glob('*.ckpt'))\nif found: load(found[-1])", ""),
            ("def f():\n  if not Path('out/last.ckpt').exists(): return\n  load(x)", ""),
            ("def f(p):\n  if os.path.exists(p): load_state(p)\nf('out/last.ckpt')", ""),
            ("try: torch.load('out/last.ckpt')\nexcept OSError: pass", ""),
            ("t.train(resume_from_checkpoint=get_last_checkpoint('out'))", ""),
            ("if os.path.exists('out/last.ckpt'): load('out/last.ckpt'); print('resumed')", ""),
            ("ModelCheckpoint('out', save_last=True); t.fit(m, ckpt_path='last')", ""),
            ("import tool\nBackupAndRestore(backup_dir='out')", ""),
            ("import lightning\nlightning.Trainer().fit(m)", "save_signal: SIGUSR1"),
            ("import lightning\nlightning.Trainer(devices=2).fit(m)", None),
            ("if os.path.exists('best.ckpt'): load('best.ckpt')", None),
            ("if os.path.exists('rows.npy'): load('rows.npy')", None),
            ("if not os.path.exists('checkpoints'): os.mkdir('checkpoints')\nload(x)", None)):
        script(lab, options(LR) + f"print(a.lr)\n{code}\n")
        draft = Draft(lab)
        equal(draft.resuming, keys, code)
        equal("CHECK: the program writes and reads back" in draft.text, keys is not None, code)


def epochs_that_are_repeated(lab):
    loop = "for epoch in range(start, start + a.epochs): print(a.lr)\n"
    arguments = options(LR, "'--epochs', type=int, default=12", "'--resume', action='store_true'")
    script(lab, arguments + "start = load('a.pt') if a.resume else 0\n" + loop)
    for words, epochs in ("", "12"), ("--epochs 5", "5"), ("--epochs 5,10", "epochs"):
        draft = Draft(lab, *words.split())
        equal(draft.resuming, f"resume: --resume, epochs: {epochs}", words)
        assert "trains all its epochs again" in draft.err, draft.err
    for keys in "", ", epochs: 12":
        lab.write("s.yaml", "sweep: 1\nname: s\ncommand: python3 train.py --lr {lr}\n"
                  f"objective: {{metric: loss}}\nrun: {{checkpoint: auto{keys}}}\n"
                  "space: {lr: [1]}\nbudget: {trials: 1}\n")
        equal("set run.epochs" in lab.winnow("plan", "s.yaml").err, not keys)
    script(lab, options(LR, "'--epochs', type=int, default=12") + "start = load('a.pt')\n" + loop)
    assert "epochs: 12" not in Draft(lab).text


def checkpoints_to_resume(lab):
    script(lab, options(LR, "'--out', default='runs/exp'", "'--resume', default='runs/exp/last.pt'")
           + "os.makedirs(a.out)\nsave(fit(a.lr, a.resume), a.out)\n")
    assert "--resume is" not in Draft(lab).text
    lab.write("runs/exp/last.pt", "")
    lab.write("old.pt", "")
    Draft(lab).has(f"--out=runs/exp/{RUN} --resume=runs/exp/{RUN}/last.pt")
    Draft(lab, "--resume", "old.pt").has("CHECK: --resume is 'old.pt' in every trial")


def objectives(lab):
    for text, *parts in (
            ("def f():\n    return {'a': 1}\nprint(f'loss: {x}')\n", "{metric: loss,"),
            ("plot('val_acc', x)\n", "no statement that prints or logs it"),
            ("m = {'accuracy': f}\nprint(f'loss={x}')\nprint(f'{k}: {v}')\n", "{metric: accuracy,"),
            ("x.backward()\nprint(f'Reward: {x}')\n", "CHECK: is 'Reward' the", "read: mean20"),
            ("logs['eval_return'] = x\nwandb.log({'speed': 1, **logs})\n",
             "{metric: eval_return, goal: max, read: last}", "metrics: [wandb]"),
            ("w = SummaryWriter('tb')\nstats = {'return': x}\nw.add_scalar(f'eval/mean_{k}s', v)\n",
             "eval/mean_returns", "goal: max", "{tensorboard: tb}"),
            ("log = {'loss': x}\nlog.update({'val_' + k: v})\n", "{metric: val_loss, goal: min,"),
            ("Stop(restore_best_weights=True)\nprint(f'val_loss={x}')\n", "read: best}"),
            ("for e in r:\n  print(f'val_loss={x}')\n  if x < best:\n    best = x\n\n"
             "    torch.save(m, p)\n", "read: best}"),
            ("for e in r:\n  print(f'val_loss={x}')\n  if x < best:\n    best = x\n"
             "  torch.save(m, p)\n", "read: last}"),
            ("def stop(self):\n  if self.best_score is None:\n    self.save_checkpoint(m)\n"
             "print(f'val_loss={x}')\n", "read: best}"),
            ("joblib.dump(m, 'm.pkl')\nprint(f'val_loss={x}')\n", "keep_files: true"),
            ("print(self)\nself.r['test_auc'] = x\nprint(f'Test set AUC: {x}')\n",
             "{metric: Test set AUC,")):
        script(lab, options(LR) + text)
        Draft(lab).has(*parts)
    script(lab, options(LR) + """record(lr=a.lr)
n, avg_reward = 10, -a.lr
print(f"Reward: {n}")
print(f"Evaluation over {n} episodes: {avg_reward}")
""")
    Draft(lab).has("{metric: avg_reward, goal: max, read: last}")
    for trial in run_and_compare(lab):
        equal(trial["value"], -trial["params"]["lr"])


def metric_sources(lab):
    head = """import argparse
p = argparse.ArgumentParser()
p.add_argument("--lr", type=float, default=0.1)
p.add_argument("--log-dir", default="logs")
args = p.parse_args()
"""
    for text, part in (
            ("w = SummaryWriter(args.log_dir)\nw.add_scalar('Loss/val', args.lr)\n",
             "[{tensorboard: logs}]"),
            ("w = SummaryWriter()\nw.add_scalar('Loss/val', args.lr)\n", "[{tensorboard: runs}]"),
            ("w = SummaryWriter(where())\nw.add_scalar('Loss/val', args.lr)\n",
             "CHECK: the metric goes to TensorBoard")):
        script(lab, head + text)
        Draft(lab).has("Loss/val", part)
    script(lab, head + """import csv, os
from record import record
os.makedirs(args.log_dir)
record(lr=args.lr)
with open(os.path.join(args.log_dir, "log.csv"), "w") as file:
    writer = csv.writer(file)
    writer.writerow(["epoch", "val_acc"])
    writer.writerow([1, args.lr])
""")
    Draft(lab).has("{metric: val_acc, goal: max, read: last}")
    for trial in run_and_compare(lab):
        equal(trial["value"], trial["params"]["lr"])


def wandb_config(lab):
    script(lab, """import wandb
wandb.init(config={"learning_rate": 0.01, "dropout": 0.3, "momentum": 0.9, "epochs": 3})
config = wandb.config
fit(config.learning_rate, config["dropout"], config.epochs, config.get("batch_size", 16))
wandb.log({"train/loss": a, "val/loss": b})
""")
    draft = Draft(lab)
    equal((draft.arguments, draft.searched), ("", ["learning_rate", "dropout", "batch_size"]))
    draft.has("wandb: true", "metrics: [wandb]", "val/loss")
    draft.refuses("momentum", "the source never reads")
    script(lab, options(LR) + "wandb.init(config=dict(vars(a), momentum=0.9, dropout=0.1))\n"
           "cfg = wandb.config\ndef net(h):\n    return h.dropout\n"
           "fit(a.lr, cfg.momentum)\nnet(cfg)\n")
    equal(Draft(lab).searched, ["lr", "momentum", "dropout"])


def prints_help(lab, text, config="", more=""):
    lab.write("help.txt", text)
    lab.write("printed.txt", config)
    script(lab, "import sys\nprint(open('help.txt' if '--help' in sys.argv else 'printed.txt')"
           ".read())\n" + more)


def lightning_cli(lab):
    lab.write("net.py", "def validation_step(self):\n    self.log('val/acc', x)\n")
    config = """/lib/torch/cuda.py:12: UserWarning: no driver
  warnings.warn(text)
trainer:
  logger: null
model:
  class_path: net.Net
  init_args: {lr: 0.0003, input_size: 4, dropout: 0.1}
"""
    prints_help(lab, fixture("lightning-cli.txt")
                + "  --ckpt_path CKPT_PATH  Where training is resumed. (default: null)\n", config)
    draft = Draft(lab, "fit", "--model.dropout=0.2", "--config", "c.yaml")
    equal(draft.arguments, "fit --config c.yaml --model.dropout={model.dropout} "
          f"--trainer.default_root_dir=outputs/{RUN} "
          "--model.init_args.lr={model.init_args.lr}")
    draft.has("guess: 0.0003", "{metric: val/acc, goal: max, read: last}",
              f"outputs/{RUN}/*/*/metrics.csv", "--ckpt_path={latest_checkpoint}")
    assert "CHECK" not in draft.text, draft.text
    prints_help(lab, fixture("lightning-cli.txt"),
                config + "optimizer:\n  class_path: torch.optim.SGD\n  init_args: {lr: 0.1}\n")
    equal(Draft(lab, "fit").searched, ["model.init_args.dropout", "optimizer.init_args.lr"])
    lab.write("c.yaml", "model: {lr: 0.1}\n")
    script(lab, "import no_such_module, net\nLightningCLI(net.Net)\n")
    draft = Draft(lab, "fit", "--config", "c.yaml")
    equal(draft.arguments, "fit --config c.yaml --model.lr={model.lr} "
          f"--trainer.default_root_dir=outputs/{RUN} --trainer.logger=true")
    draft.has("CHECK: the program did not start")
    assert "No module named 'no_such_module'" in draft.err, draft.err


def hydra(lab):
    prints_help(lab, """train is powered by Hydra.

== Configuration groups ==
Compose your configuration from those groups (group=option)

logger: csv, wandb
optimizer: adam, sgd

== Config ==
Override anything in the config (foo.bar=value)

optimizer: {_target_: torch.optim.Adam, lr: 0.001, weight_decay: 0}
head: {lr: '${optimizer.lr}'}
extra: {dropout: 0.1}
trainer: {_target_: lightning.pytorch.trainer.Trainer, max_epochs: 10}

Powered by Hydra (https://hydra.cc)
""")
    draft = Draft(lab, "+extra.dropout=0.1", "~callbacks", "--config-name", "big")
    equal(draft.arguments, "--config-name big +extra.dropout={extra.dropout} '~callbacks' "
          "optimizer.lr={optimizer.lr} optimizer.weight_decay={optimizer.weight_decay} "
          f"logger=csv hydra.run.dir=outputs/{ATTEMPT}")
    equal(draft.offered, ["optimizer"])
    draft.refuses("head.lr", "computed")
    draft.has("metrics.csv")
    prints_help(lab, lab.read("help.txt").replace("extra:", "ckpt_path: null\nextra:"),
                more="def main(cfg):\n    trainer.fit(model, ckpt_path=cfg.get('ckpt_path'))\n")
    Draft(lab).has(f"hydra.run.dir=outputs/{RUN} ", r"""'ckpt_path=\"{latest_checkpoint}\"'""")


def hugging_face(lab):
    text = fixture("hugging-face.txt") + "  --resume_from_checkpoint RESUME_FROM_CHECKPOINT\n"
    prints_help(lab, text,
                more="def main(args):\n    Trainer(eval_dataset=data if args.do_eval else None)\n")
    draft = Draft(lab, "--output_dir", "out", "--num_train_epochs", "1")
    equal(draft.searched, ["per_device_train_batch_size", "learning_rate", "weight_decay"])
    draft.has(f"--output_dir out/{ATTEMPT}", "--eval_strategy=steps --eval_steps=0.1",
              "--do_eval=true", "{metric: eval_loss, goal: min, read: last}")
    Draft(lab).has(f"--output_dir=outputs/{ATTEMPT}", "--eval_strategy=epoch")
    draft = Draft(lab, "--evaluation_strategy", "steps", "--metric_for_best_model", "spearman")
    draft.has("{metric: eval_spearman, goal: max, read: last}")
    assert "--eval_strategy" not in draft.arguments, draft.text
    prints_help(lab, text, more="def main(args):\n"
                "    trainer.train(resume_from_checkpoint=args.resume_from_checkpoint)\n")
    equal(Draft(lab).resuming,
          "resume: --resume_from_checkpoint={latest_checkpoint}, resume_from: checkpoint-*")
    lab.write("a.json", '{"learning_rate": 2e-4, "per_device_train_batch_size": 4}')
    script(lab, "import no_such_module\np = HfArgumentParser(TrainingArguments)\n"
           "p.parse_args_into_dataclasses()\nt, = p.parse_json_file(path)\n"
           "print(t.learning_rate)\n")
    equal(Draft(lab, "a.json").searched, ["learning_rate", "per_device_train_batch_size"])


def xgboost_command_line(lab):
    """XGBoost before 3.2 has a program, whose settings are in a file."""
    os.chmod(lab.write("bin/xgboost", "#!/bin/sh\nexit 1\n"), 0o755)
    lab.env["PATH"] = lab.path("bin") + os.pathsep + lab.env["PATH"]
    lab.write("a.conf", 'eval_metric = mlogloss\neval[val] = "val.txt"\nmax_depth = 4  # deep\n')
    lab.winnow("init", "xgboost", "a.conf")
    assert "{metric: val-mlogloss, goal: min" in lab.read("sweep.yaml")
    first = lab.json("plan", "sweep.yaml")["samples"][0]["argv"]
    assert first[:2] == ["xgboost", "a.conf"] and {"max_depth=4", "eta=0.3"} <= set(first), first


def mlproject_names(lab):
    lab.write("MLproject", """entry_points:
  main:
    parameters:
      max-depth: int
      learning-rate: {type: float, default: 0.05}
      batch_size: {type: float, default: 32}
      dropout: {type: float, default: 0.1}
    command: "python train.py {max-depth} {learning-rate} {batch_size}"
""")
    lab.write("train.py", "print('loss=1')\n")
    lab.winnow("init", "MLproject")
    for sample in lab.json("plan", "sweep.yaml")["samples"]:
        equal(list(sample["params"]), ["max-depth", "learning-rate", "batch_size"])
        equal([float(word) for word in sample["argv"][2:]], list(sample["params"].values()))
    lab.write("MLproject", "entry_points: {main: {parameters: {k: string}, command: 'ls {k}'}}")
    assert "k: [FILL_IN]" in lab.winnow("init", "-o", "-", "MLproject").out


def shell_commands(lab):
    lab.write("prepare.py", f"open({lab.path('started')!r}, 'w')\n")
    lab.write("fixed.py", "LR = 0.1\nprint(f'val_loss={LR}')\n")
    lab.write("lib/needed.py", "")
    script(lab, "import needed\n" + options("'--lr', default=0.1, type=float", "'--data'")
           + "print(f'val_loss={a.lr}')\n")
    lab.write("switch.py", options("'--lr', default=0.1, type=float",
                                   "'--nesterov', action='store_true'") + "fit(**vars(a))\n")
    lab.write("run.sh", "#!/bin/sh\n\nA=1 python3 \\\n  \"fixed.py\"\n")
    fixed = "winnow script LR={LR} python3 fixed.py"
    line = 'python3 prepare.py && env PYTHONPATH=lib python3 train.py --data "$D"%s 2>&1 | cat'
    for words, command in [
        (["A=1", "python3", "fixed.py"], f"env A=1 {fixed}"),
        (["env", "A=1", "python3", "fixed.py"], f"env A=1 {fixed}"),
        (["PYTHONPATH=lib", "python3", "train.py"],
         "env PYTHONPATH=lib python3 train.py --lr={lr}"),
        (["A=1 python3 fixed.py"], f"env A=1 {fixed}"),
        (["sh", "run.sh"], f"env A=1 {fixed}"),
        (["python3 switch.py && date"], "sh -c 'python3 switch.py --lr={lr} && date'"),
        ([line % ""], "sh -c '%s'" % (line % " --lr={lr}")),
        (["A=1", "bash", "-ec", "python3 fixed.py; echo ${A}"],
         f"env A=1 bash -ec '{fixed}; echo ${{{{A}}}}'"),
    ]:
        done = lab.winnow("init", "-o", "-", *words)
        equal(" ".join(re.search(r"(?s)command: >-(.*?)\n\n", done.out)[1].split()), command)
        assert "failed" not in done.err, done.err
    lab.write("run.sh", f"touch {lab.path('started')}\npython3 fixed.py\n")
    for words, advice in [(["sh", "-c", f"touch {lab.path('started')}"], "not started"),
                          (["sh", "-c", "cd lib && python3 prepare.py"], "`cd`"),
                          (["sh", "run.sh"], "winnow init --try python3 fixed.py")]:
        assert advice in lab.winnow("init", "-o", "-", *words, status=None).err
    assert not os.path.exists(lab.path("started"))


main(only_hyperparameters_are_searched, nothing_is_trained, the_real_error_is_shown,
     declarations_without_help, config_files, config_with_anchors, files_that_are_read_back,
     unused_sections, overridden_keys, layered_files, outputs_in_a_copy, checkpoints_to_resume,
     objectives, metric_sources, wandb_config, lightning_cli, hydra, hugging_face,
     xgboost_command_line, mlproject_names, real_parsers, output_without_a_default,
     output_directories, shell_commands, checkpoints_outside_the_project,
     options_that_resume, programs_that_resume_automatically, epochs_that_are_repeated)
