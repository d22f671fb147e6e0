# SPDX-License-Identifier: Apache-2.0
"""Runs the release's commands with both programs. See Workspace.observe for the notation."""
import hashlib
import re

from homes import RUN, SWEEPS, TEAM, write_home

FORMATS = ("-o json", "-o csv")


def in_formats(*commands):
    return [f"{command} {option}" for command in commands for option in FORMATS]


PER_SWEEP = [
    *in_formats("trials {}", "best {}", "best {} -k 3", "runs {}", "!failures {}"),
    "show {} -o json", "show {}/1 -o json", "explain {} -o json", "explain {}/1 -o json",
    "export {} --format csv", "export {} --format jsonl", "replay {} --check",
]

READS = [
    *(command.format(name) for name in SWEEPS for command in PER_SWEEP),
    *in_formats(
        "ls", "runs", "runs --tree", "runs -n 3 --order-by 'metrics.acc desc'",
        "trials failing --state failed",
        "trials grid --filter \"params.y = '0.001'\"", "trials grid --filter 'params.y < 0.5'",
        "trials conditional --filter \"params.flag = 'true'\"",
        "trials random --order-by 'value desc' -n 5", "best front --prefer 'size < 18'",
        "best random --expected", "compare grid/0 grid/3", "importance random",
        "importance random x", "metrics grid/1", "metrics grid/1 loss", "metrics RUN_ID acc",
        "artifacts saving/0", "show grid --revisions", "replay failing",
        "plot history random", "plot slice random x", "plot contour random x y",
        "plot curves grid", "plot importance random", "plot timeline grid", "!plot rungs pruned",
        "table repeated", "table grid --by x",
        "models", "models versions", "models versions line", "models log"),
    "ls", "trials grid --columns trial,x,value", "ls -o tsv", "trials grid -o tsv",
    "show RUN_ID -o json", "explain pruned/2 -o json", "logs grid/1 # exact",
    "logs failing/1 --tail 1 # exact", "logs saving/0 # exact", "logs failing --grep Value",
    "artifacts saving/1 weights.txt --to - # exact", "export --format csv",
    "export grid --points --format csv", "export grid --points --format jsonl",
    "export --mlflow ../exported/mlruns",
    "!project grid -o json", "models show line -o json", "models show line/2 -o json",
    "models show line@champion -o json", "lineage line@champion -o json",
    "plan grid.yaml -o json", "plan front.yaml -o json", "plan fresh.yaml --from grid --seeds 1",
    "convert wandb.yaml", "!doctor", "version -o json", "backup ../exported/backup",
    "ls --home ../exported/backup -o json", "docs guides/artifacts", "schema",
    "!best nothing -o json", "!show grid/99 -o json", "!trials grid --filter 'x <'", "!ls --what",
]

TEAM_READS = [*in_formats("users", "groups", "tokens", "grants", "audit", "webhooks"),
              "whoami -o json", "whoami --user alice model:line -o json", "show flow -o json"]

# Each row starts from a copy of the release's home.
WRITES = {
    "run": [f"run fresh.yaml {RUN}", "trials fresh -o json", "show fresh/0 -o json",
            "export fresh --format csv", "replay fresh --check"],
    "finished": [f"run grid.yaml {RUN}", "trials grid -o csv"],
    "extend": ["edit default --set budget.trials=17 -o json",
               "import default points.csv -o json", "resume default -q --slots 1",
               "trials default -o json", "replay default --check"],
    "control": ["edit random --set budget.trials=30 --dry-run -o json",
                "edit random --set budget.trials=27", "enqueue random x=2 y=0 -o json",
                "pause random -o json",
                "resume random -q --slots 1", "trials random -o json",
                "edit random --set budget.trials=40", "stop random -o json", "show random -o json"],
    "retry": ["retry failing --dry-run -o json", "retry failing -o json", "trials failing -o json"],
    "exclude": ["exclude grid 1 -o json", "exclude grid 1 --undo -o json"],
    "confirm": ["confirm grid -k 2 --repeats 3 -q --slots 1 -o json", "best grid -o json"],
    "continue": ["continue saving -q --slots 1 --http none", "trials saving-2 -o json"],
    "reproduce": ["reproduce grid/2 -q --slots 1 -o json"],
    "try": ["plan fresh.yaml --try", "init -o made.yaml python3 usage.py"],
    "ask-tell": ["ask-tell random.yaml <asks.jsonl # -o json"],
    "remove": ["rm repeated --dry-run", "rm repeated", "gc -o json", "ls -o json"],
    "registry": ["models add other ./model -o json", "models alias line/2 champion -o json",
                 "models describe line text", "models stage line/2 Production --archive",
                 "models rename other third", "models rm line/1", "models versions -o json"],
    "check": ["models check line/2 --data rows.csv --label y --against champion -q -o json",
              "!models check line/2 --data rows.csv --label y --require 'rmse < 0.01' -q",
              "models versions -o csv"],
    "score": ["score line@champion rows.csv -q --format csv",
              "score ./model rows.csv -q --format jsonl"],
    "mlflow": ["export grid --mlflow mlruns", "import --mlflow mlruns --home copy -o json",
               "runs --home copy -o csv"],
    "keys": ["keygen node7", "pool add slurm --dry-run"],
}

TEAM_WRITES = {
    "users": ["users add bob -o json", "groups add lab bob", "grant bob READ model:line -o json",
              "revoke @lab model:line -o json", "users -o json", "grants -o json"],
    "workflow": [f"run flow.yaml {RUN}", "ls -o csv"],
    "shared": ["move-home", f"run fresh.yaml {RUN}", "trials fresh -o json"],
}

# The commands of the release that are in none of these tables.
ELSEWHERE = {
    "top": "needs a terminal",
    "ui": "serves the routes that mixed.py compares",
    "report": "needs the web page, which is not built for the release",
    "offload": "needs an S3 server",
    "chaos": "injects faults at random times",
    "optuna": "needs Optuna; see scripts/peers.sh",
    "invite": "prints a random token for other machines",
    **dict.fromkeys(["log", "should-stop"], "called by the trials of homes.py"),
    "suggest": "called by the trials of trial_inputs.py",
    **dict.fromkeys(["coordinator", "agent", "submit", "agents", "drain", "serve"], "see mixed.py"),
}


def home_digests(space):
    """Readers may take the lock, and create SQLite's shared-memory file and an empty log."""
    return {str(path.relative_to(space.work)): hashlib.sha256(path.read_bytes()).hexdigest()
            for path in (space.work / ".winnow").rglob("*")
            if path.is_file() and path.stat().st_size > 0
            and not path.name.endswith(("lock", "-shm"))}


def compare_reads(space, prefix, commands, run_id):
    def observe_all(program):
        space.require("rm", "-rf ../exported")
        (space.root / "exported").mkdir()
        results = {command: space.observe(program, command.replace("RUN_ID", run_id))
                   for command in commands}
        version = results.get("version -o json", {}).get("out", {})
        if "commit" in version:  # each program has its own
            version["commit"] = re.sub(r"^[0-9a-f]{40}", "HASH", version["commit"])
        return results

    old = observe_all(space.old)
    before = home_digests(space)
    space.compare_all(prefix, old, observe_all(space.new))
    for name, _ in before.items() ^ home_digests(space).items():
        space.fail(f"{prefix}unchanged home: {name}", "was changed by a command that only reads")


def add_team(space):
    for command in TEAM:
        space.require(space.old, command)
    space.save()


def reads(space):
    run_id = write_home(space)
    compare_reads(space, "", READS, run_id)
    space.restore()
    add_team(space)
    compare_reads(space, "team: ", TEAM_READS, run_id)
    space.restore()
    space.require(space.old, "move-home")
    compare_reads(space, "shared: ", [row.format("grid") for row in PER_SWEEP], run_id)


def compare_writes(space, table):
    for name, commands in table.items():
        results = []
        for program in (space.old, space.new):
            space.restore()
            space.write({"repaired": ""} if name == "retry" else {})
            results.append({command: space.observe(program, command) for command in commands})
        space.compare_all(f"{name}: ", *results, same_data=False)


def writes(space):
    write_home(space)
    compare_writes(space, WRITES)
    space.restore()
    add_team(space)
    compare_writes(space, TEAM_WRITES)


def option_spellings(usage):
    """Each option of a --help text, with a value if needed."""
    options = re.findall(r"^  (?:(-\w), )?(--[a-z][a-z0-9-]*)( [A-Z])?", usage, re.M)
    for short, name, value in options:
        if name != "--help":
            yield from (word + (" 1" if value else "") for word in [name, short] if word)


def options(space):
    """Parsing stops at the first unknown option, and --help prevents any other effect."""
    rows = [*READS, *TEAM_READS, *sum((WRITES | TEAM_WRITES).values(), [])]
    covered = {row.lstrip("!").split()[0] for row in rows} | set(ELSEWHERE)
    for command in space.commands:
        if command not in covered:
            space.fail(command, "is in no table of commands.py")

        def accepts(program, words):
            return space.call(program, f"{command} {words} --help").returncode == 0

        usage = space.require(space.old, f"{command} --help")
        subcommands = usage.partition("\nsubcommands (")[2].partition("\n\n")[0]
        for name in re.findall(r"^  ([a-z-]+) ", subcommands, re.M):
            usage += space.require(space.old, f"{command} {name} --help")
        spellings = sorted(set(option_spellings(usage)))
        space.checks += len(spellings)
        if accepts(space.new, " ".join(spellings)):
            continue
        for words in spellings:
            if not accepts(space.new, words) and accepts(space.old, words):
                space.fail(f"{command} {words}", "is no longer accepted")
