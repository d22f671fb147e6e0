# SPDX-License-Identifier: Apache-2.0
"""What shows that each option of each command is applied; see option_checks.py.

The home has the sweeps g (a grid, whose trial 1 failed), two (two objectives) and one (paused,
with a queued trial), the logged run `study`, and the models m and n."""

import os
import re
import urllib.error
import urllib.request

from lab import process_alive, wait_for
from option_checks import Effect, Error, ReadIn, TestedIn

JSON = r'^[\[{]\s*["{\]]'
NO_WEB = "--http none"
SLOW = "progress is printed only after seconds"
NEW_COORDINATOR = "coordinator --listen tcp://127.0.0.1:*"


def files(world, output):
    return "files: " + " ".join(sorted(os.listdir(world.lab.folder))) + "\n"


def exit_of_background(world, output):
    for pid in re.findall(r"in the background as process (\d+)", output):
        wait_for("the coordinator to exit", lambda: not process_alive(pid))
    return ""


def http_status(path):
    def request(world, output):
        try:
            with urllib.request.urlopen(re.search(r"http://[0-9.:]+", output)[0] + path) as reply:
                return f"HTTP {reply.status}\n"
        except urllib.error.HTTPError as error:
            return f"HTTP {error.code}\n"
    return request


# ---- options that many commands share ----

# A command line of each command that works on a home or through a coordinator.
CLIENTS = ["table g",
           "plan g.yaml --from g", "ls", "best", "trials", "runs", "compare g/0 g/2", "importance",
           "plot history", "report", "export", "explain", "failures", "logs g/0", "show",
           "metrics g/0", "artifacts g/0", "project g", "top", "pause one", "resume one",
           "stop one", "edit one --set budget.trials=9", "enqueue g x=1 y=1",
           "import one results.csv", "retry g", "exclude g 0", "confirm g", "reproduce g/0",
           "submit g.yaml", "pool", "agents", "invite", "drain a", "models",
           "serve m/1 --http 127.0.0.1:0", "lineage g", "score m/1 rows.csv", "rm g", "gc",
           "init --from g", "users",
           "groups", "tokens", "grant everybody RUN", "revoke everybody RUN", "grants", "whoami",
           "audit", "webhooks", "ask-tell g.yaml", "ui g"]
HOME_ONLY = ["run g.yaml", "continue g", "replay", "coordinator", "keygen k",
             "backup copy", "move-home", "offload --undo", "chaos g.yaml"]
# The parent of this home is a file, so it can be neither opened nor created.
TARGETS = [Error(f"{line} [--home token/home]", "token") for line in CLIENTS + HOME_ONLY]
TARGETS += [Effect("doctor [--home other]", "other", may_fail=True)]
TARGETS += [Error(f"{line} [--connect no-endpoint]", "no-endpoint") for line in CLIENTS + ["agent"]]
TARGETS += [Error(f"{line} --connect tcp://<taken> [--key no-key]", "no-key")
            for line in CLIENTS + ["agent"]]

FORMATS = [Effect(f"{line} [--output json]", JSON) for line in [
    "table g",
    "plan g.yaml", "ls", "best g", "trials g", "runs", "compare g/0 g/2", "importance study",
    "plot history g", "explain g", "failures g", "show g", "metrics g/0", "artifacts g/0",
    "lineage g", "project g", "replay g", "pause one", "stop one", "edit one --set budget.trials=9",
    "users add ada", "groups add lab", "tokens create --read-only", "grant everybody RUN",
    "grants", "whoami", "audit", "webhooks add ci http://127.0.0.1:1",
    "enqueue g x=1 y=1", "import one results.csv", "retry g", "models", "gc", "doctor", "version",
    "exclude g 0", f"reproduce g/0 {NO_WEB}", f"confirm g -k 1 --repeats 2 {NO_WEB}"]]
FORMATS += [Effect(f"{line} [--output json]", JSON, cluster="")
            for line in ["resume one", "pool", "agents"]]

PAGERS = [Effect(f"{line} [--quiet]", "!^paged:", terminal=True)
          for line in ["ls", "best g -k 3", "trials g", "runs", "compare g/0 g/2",
                       "show study --descendants"]]


def agent_options(line, **how):
    """For a command that starts an agent. Its trials report what that agent offers."""
    return [
        Effect(f"{line} [--slots 7] [--cpus 13] [--memory 3GiB] [--gpus 5,6] [--cache own-cache]",
               '"slots": 7', '"cpus": 13', '"memory": 3221225472', '"gpus": 2',
               "files:.* own-cache", then=files, probe="home", **how),
        Error(f"{line} [--cache-size 0]", "--cache-size is '0'"),
        Error(f"{line} [--sample 1ms]", "--sample is '1ms'")]


def no_bind(line, **how):
    if len(os.sched_getaffinity(0)) == 1:
        return ReadIn(f"{line} [--no-bind]", "cli/offer.c", "there is only one CPU")
    return Effect(f"{line} [--no-bind]", r"Cpus_allowed_list:\s*\d+[-,]", probe="home", **how)


def trial_on_agent(world, output):
    return world.run("submit new.yaml --follow")


CONTINUE = "continue g/0"
STARTERS = ["run new.yaml", "resume one", "confirm g -k 1 --repeats 2", "reproduce g/0", CONTINUE,
            "score ./model rows.csv --replicas 1"]
LOCAL_AGENTS = [entry for line in STARTERS for entry in agent_options(f"{line} {NO_WEB}")]
LOCAL_AGENTS += agent_options("serve ./model --http 127.0.0.1:0 --web none", until="Cpus_allowed")
LOCAL_AGENTS += [no_bind(f"{line} {NO_WEB}") for line in STARTERS[:-1]]
LOCAL_AGENTS += [ReadIn(f"{command} [--no-bind]", "cli/offer.c", "workers are never pinned")
                 for command in ["serve", "score"]]
LOCAL_AGENTS += [Error(f"{line} [--http <taken>]", "in use")
                 for line in STARTERS + ["plan g.yaml --try", "models check m/1 --data rows.csv",
                                         NEW_COORDINATOR, "serve ./model"]]

# ---- starting and controlling sweeps ----

SIMULATE = "plan g.yaml --simulate curves.csv"
STARTING = [
    Effect("init --from g [--output next.yaml] [--name sequel]", "wrote next.yaml", "sweep sequel"),
    *[TestedIn(line, "e2e/programs/test_init_try.py:cut_short_is_undecided")
      for line in ["init [--try] [--timeout]", "plan [--timeout]"]],
    TestedIn("init [--minimize]", "e2e/programs/test_init_try.py:goals"),
    TestedIn("init [--maximize]", "e2e/programs/test_init_try.py:no_objective_no_file"),
    TestedIn("init [--run] [--trials]", "e2e/programs/test_init_ranges.py:more_trials_continue"),
    TestedIn("init [--fidelity]", "e2e/search/test_fidelity.py:init_marks_a_range"),
    TestedIn("init [--force] [--yes]", "e2e/programs/t1015_init.py:files_are_kept"),
    *[TestedIn(f"{command} [--detach]", "e2e/pools/test_place.py:repeats_can_be_detached")
      for command in ["confirm", "reproduce"]],
    TestedIn("convert [--metric] [--goal]", "e2e/programs/test_convert.py:wandb_settings"),
    Effect("init [--from g]", "wrote .* for sweep"),
    Effect("plan g.yaml [--set budget.trials=4]", "# trials: 4"),
    Effect(f"plan g.yaml [--try] {NO_WEB}", "second line"),
    Effect("plan g.yaml [--simulate curves.csv]", "# 4 curves"),
    Effect("plan g.yaml [--from g]", "# 5 curves"),
    Effect(f"{SIMULATE} [--rules median] [--trials 3] [--parallel 3] [--seeds 2]",
           "!^asha", "; 3 trials", " 3 in parallel", " 2 seeds"),
    Effect(f"run new.yaml {NO_WEB} [--set name=other]", "^other$", then="ls --columns name"),
    Effect(f"run new.yaml {NO_WEB} [--quiet]", "!sweep fresh .*, home"),
    Effect(f"run two.yaml {NO_WEB} [--new]", r"sweep two \("),
    *[TestedIn(f"{command} [--trials]", "e2e/programs/test_init_lines.py:changed_lines")
      for command in ("run", "resume")],
    TestedIn("run [--continue]", "e2e/sweeps/test_advice.py:continue_in_a_script"),
    Effect(f"run new.yaml {NO_WEB} [--detach]", "in the background", then=exit_of_background),
    Effect(f"resume one {NO_WEB} [--detach]", "in the background", then=exit_of_background),
    Effect(f"resume one {NO_WEB} [--quiet]", "!sweep one .*, home"),
    *[Error(f"{line} --detach [--coordinator job]", "--coordinator job needs a pool")
      for line in STARTERS[:5]],
    *[Error(f"{line} --detach [--coordinator-args=-x]", "needs a coordinator that runs as a job")
      for line in STARTERS[:5]],
    TestedIn("run [--artifacts]", "e2e/storage/test_bucket.py:run_and_look"),
    Effect(f"run new.yaml {NO_WEB} [--artifact-quota 1B]", "refused", then="artifacts fresh/0"),
    TestedIn("run [--log-limit]", "e2e/sweeps/t1145_logs_sweep.py:long"),
    Error("run new.yaml [--log-age 0s]", "--log-age is '0s'"),
    *[TestedIn(f"plan [{option}]", "e2e/workflows/test_workflow_file.py:test_reasons")
      for option in ["--again", "--reuse"]],
    *[TestedIn(f"{command} [{option}]", f"e2e/workflows/test_run.py:{test}")
      for command, test in [("run", "again_and_reuse"), ("submit", "through_a_coordinator")]
      for option in ["--again", "--reuse", "--output"]],
    Effect("submit new.yaml [--set name=other]", "^other$", then="ls --columns name", cluster=""),
    Effect("submit g.yaml [--new]", r"^g +waiting", then="ls --columns name,state", cluster=""),
    Effect("submit new.yaml [--follow]", "best trial", cluster="", agent=True),
    Effect("submit new.yaml --follow [--quiet]", "!winnow explain|winnow trials|next", cluster="",
           agent=True),
    Effect("ask-tell g.yaml --home home [--new]", r"^g +interrupted|^g +running",
           then="ls --columns name,state"),
]

CONTROLLING = [
    TestedIn("stop [--drain]", "e2e/sweeps/t1130_steer.py:stop_drain"),
    Effect("edit one --resume [--set run.parallel=3] [--unset search]", "changed.*run.parallel",
           "changed.*search"),
    Effect("edit one --set budget.trials=9 [--resume]", "^one waiting"),
    Effect("edit one --set budget.trials=9 [--dry-run]", "!trials: 9", then="show one"),
    Effect("enqueue g [--file points.jsonl]", "^g/6"),
    *[TestedIn(f"{command} [--delimiter] [--decimal] [--na]", "e2e/serving/test_tables.py:points")
      for command in ["enqueue", "import"]],
    Effect("import one [--from g]", "^one: .*5"),
    Effect("import one results.csv [--related]", "beyond budget.trials", may_fail=True),
    Effect("import one results.csv [--metric other]", "1 without a value"),
    Error("import one results.csv [--goal min]", "goal applies only"),
    Effect("import --home other [--mlflow mlruns]", "^runs_new +14"),
    Effect("import --mlflow mlruns --home other [--dry-run]", "!child1",
           then="runs --home other"),
    ReadIn("import [--quiet]", "cli/mlflow/cmd_import_mlflow.c", SLOW),
    TestedIn("import [--study]", "e2e/search/test_import_optuna.py:several_studies"),
    TestedIn("enqueue [--study]", "e2e/search/test_import_optuna.py:several_studies"),
    TestedIn("import [--experiment]", "e2e/mlflow/t7400_import.py:chosen"),
    TestedIn("import [--artifacts]", "e2e/mlflow/test_left_out.py:artifacts"),
    Effect("retry g [--state cancelled]", "no trial to retry"),
    Effect("retry g [--where 'x > 1']", "no trial to retry"),
    Effect("retry g [--dry-run]", " 1 +failed", then="trials g --columns trial,state"),
    TestedIn("retry [--clean]", "e2e/recovery/test_continuation.py:clean_retry"),
    Effect("exclude g 0 [--where 'x > 99']", "no further trial"),
    Effect("exclude g 0 [--dry-run]", "would be excluded"),
    Effect("exclude g 0 [--reason leak]", "leak", then="trials g"),
    Effect("exclude g 0 [--undo]", "no such trial is excluded"),
    Effect(f"confirm g {NO_WEB} [--top 1] [--repeats 2] [--quiet] -o csv", "!^4,", "^5,32,2,32",
           "!sweep g .*, home"),
    Effect(f"reproduce g/0 {NO_WEB} [--quiet]", "!sweep .*, home"),
    TestedIn("continue [--top] [--args] [--command] [--minimize] [--name]",
             "e2e/recovery/test_further.py:trains_longer_and_evaluates"),
    TestedIn("continue [--set] [--from-scratch]",
             "e2e/recovery/test_further.py:branches_or_starts_from_scratch"),
    Effect(f"{CONTINUE} {NO_WEB} [--maximize other] [--quiet]", "best trial 0: 82", "!home"),
    Effect(f"{CONTINUE} {NO_WEB} [--detach]", "in the background", then=exit_of_background),
    Effect(f"{CONTINUE} {NO_WEB} [--artifact-quota 1B]", "refused", then="artifacts g-2/0"),
    Error(f"{CONTINUE} --continue [--new]", "not both"),
    Error(f"{CONTINUE} --new [--continue]", "not both"),
    Error(f"{CONTINUE} [--artifacts nowhere:]", "nowhere:"),
    *[Error(f"{CONTINUE} [{option} 0]", f"{option} is '0'")
      for option in ["--log-age", "--log-limit"]],
    TestedIn("artifacts [--into]", "e2e/programs/test_shared_files.py:test_prepared_data"),
    TestedIn("artifacts [--model]", "e2e/recovery/test_trial_model.py:loss_of_model"),
    TestedIn("confirm [--current]", "e2e/programs/test_config.py:test_changed_code"),
    TestedIn("reproduce [--current]", "e2e/sweeps/t6600_reproduce.py:edited_file"),
]

# ---- results ----

RESULTS = [
    TestedIn("ui [--http]", "e2e/http/test_ui.py:follows_a_new_home"),
    TestedIn("ui [--http-token-file] [--http-prefix]", "e2e/http/test_ui.py:takes_a_token"),
    Effect("ls -o json [--size]", '"size"'),
    Effect("ls [--internal]", "serve-model"),
    Effect("ls [--columns name,goal]", "^name +goal$"),
    Effect("best g [--top 3]", "gap"),
    Effect("best g -k 3 [--columns x,other]", "other"),
    Effect("best two [--prefer 'value < 25']", "^number +3$"),
    TestedIn("best [--command]", "e2e/programs/test_best_command.py:config_file"),
    TestedIn("best [--source]", "e2e/programs/test_best_command.py:script"),
    TestedIn("best [--read]", "e2e/search/test_findings.py:other_reads"),
    TestedIn("confirm [--guess]", "e2e/search/test_findings.py:best_after_confirm"),
    TestedIn("best [--expected]", "e2e/sweeps/t6600_reproduce.py:lucky"),
    Effect("best study --goal min [--metric size]", "^size +100$"),
    Effect("best study --metric loss [--goal max]", "^name +child12$"),
    Effect("trials g [--columns trial,y]", "^trial +y$"),
    Effect("trials g [--all-metrics]", "other"),
    Effect("trials g [--state failed]", "!finished"),
    Effect("trials g [--limit 2]", "!^ +5 "),
    Effect("trials g [--filter 'params.x = 1']", "!^ +5 "),
    Effect("trials g -n 1 -o csv [--order-by 'value desc']", "^5,"),
    Effect("trials study [--metric size]", " 101 "),
    Effect("trials study --metric loss [--goal max]", "^name +child12$", then="best study"),
    Effect("runs [--tree]", "children"),
    Effect("runs --tree study [--depth 2]", "fold"),
    Effect("runs [--parent study]", "!fold"),
    Effect("runs --parent study [--descendants]", "fold"),
    Effect("runs [--internal]", "serve-model"),
    Effect("runs [--columns name,status]", "^name +status$"),
    Effect("runs [--limit 1]", "!study"),
    Effect("runs [--filter 'metrics.loss > 2']", "!fold"),
    Effect("runs -n 1 -o csv [--order-by 'metrics.loss desc']", "child12"),
    Effect("runs [--experiment logged]", "!g/0"),
    Effect("trials g -n 1 -o csv [--page <trials_page>]", "^1,"),
    Effect("runs --order-by 'metrics.loss desc' -n 1 -o csv [--page <runs_page>]", "child11"),
    Effect("table g [--by x]", "y selected"),
    Effect("table g [--over x]", "over x"),
    Effect("table g --by x,y [--average rank]", "mean rank"),
    Effect("table g --by x -o markdown [--bold none]", "!bold"),
    Effect("table g [--decimals 7]", r"\.\d{7}"),
    *[Error(f"report g [{option} nope]", "'nope', expected")
      for option in ["--bold", "--decimals", "--names", "--spread"]],
    Error("report g --by x [--average rank]", "needs a key"),
    TestedIn("report [--percent]", "e2e/results/test_paper_tables.py:figures"),
    TestedIn("plot [--smooth]",
             "e2e/storage/test_long_curves.py:smoothing_uses_all_points"),
    *[TestedIn(f"{verb} [{option}]", "e2e/results/test_paper_tables.py:figures")
      for verb in ["table", "plot"] for option in ["--names", "--percent", "--spread"]],

    Effect("table g --by x [--show y]", "^y, "),
    Effect("table g --by x --goal max [--metric other]", "selected by other"),
    Effect("table g --read best [--goal min]", "lowest"),
    Effect("table g [--read mean2]", "last 2 steps"),
    Effect("table g [--filter params.x=7]", "!one run each"),
    Effect("compare g/0 g/2 [--columns x]", "!other"),
    Effect("compare child1 child2 --goal max [--metric size]", r"102 ?\*"),
    Effect("compare child1 child2 --metric loss [--goal max]", r"1\.25 ?\*"),
    Effect("importance study [--fast]", "best tenth of the trials"),
    Effect("importance study --goal min [--metric size]", "^depth +100 %"),
    *[Effect(f"{line} study --goal max [--metric size]", "^size +102$", then="best study")
      for line in ["failures", "report", "plot history"]],
    *[Effect(f"{line} study --metric loss [--goal max]", "^name +child12$", then="best study")
      for line in ["importance", "failures", "report", "plot history"]],
    *[Error(f"report g [{option} nope]", "no run has the .* 'nope'")
      for option in ["--by", "--over", "--show"]],
    *[TestedIn(f"plot [{option}]", "e2e/results/test_plot_means.py:options")
      for option in ["--by", "--over", "--show", "--filter"]],
    Effect("report g [--output g.html]", "files:.* g.html", then=files),
    Effect("export study [--descendants]", "fold"),
    Effect("export study --descendants [--depth 1]", "!fold"),
    Effect("export g [--filter 'params.x = 1']", "!g/5"),
    Effect("export g [--order-by 'value desc']", r"\A.*\n.*g/5"),
    TestedIn("export [--experiment]", "e2e/mlflow/test_experiments.py:export_of_one"),
    Effect("export g [--format jsonl]", JSON),
    Effect("export g [--points]", "^run_id,name,key,step,"),
    Effect("export g [--mlflow out]", "files:.* out ", then=files),
    *[TestedIn(f"export [{option}]", "e2e/storage/test_postgres.py:kills")
      for option in ["--to", "--follow", "--every"]],
    ReadIn("export [--quiet]", "cli/cmd_export.c", SLOW),
    Effect("logs g/0 [--grep second]", "!first"),
    Effect("logs g/0 --grep second [--context 1]", "first"),
    Effect("logs g/0 [--tail 1]", "!first"),
    Error("logs g/0 [--attempt 7]", "no attempt 7"),
    TestedIn("logs [--follow]", "e2e/sweeps/t1140_logs.py:follow"),
    Effect("show g [--revisions]", "!^state"),
    Effect("show study [--descendants]", "fold"),
    Effect("show study --descendants [--depth 1]", "!fold"),
    Effect("metrics g/0 value [--attempt all]", "attempt"),
    Effect("artifacts g/0 [--to out]", "files:.* out ", then=files),
    Effect("project g [--to out]", "files:.* out ", then=files),
    Effect("replay g [--check]", "differen"),
    Effect("version [--check]", "libraries"),
]

# ---- clusters ----

AGENT = "agent --connect <endpoint>"
ADD_POOL = "pool add slurm --dry-run"
RUN_POOL = f"run new.yaml {NO_WEB} --pool slurm"
CLUSTERS = [
    TestedIn("coordinator [--standby]",
             "fault/network_home.py:standby_replaces_a_frozen_coordinator"),
    Error(f"coordinator {NO_WEB} [--listen tcp://<taken>]", "in use"),
    Error(f"{NEW_COORDINATOR} {NO_WEB} [--invite]", "other machines cannot reach"),
    Effect(f"{NEW_COORDINATOR} {NO_WEB} [--share .]", "keys yes", until="ready: "),
    Effect(f"{NEW_COORDINATOR} --http 127.0.0.1:0 [--http-token-file token]", "HTTP 401",
           until="ready: ", then=http_status("/api/2.0/mlflow/experiments/get?experiment_id=0")),
    Effect(f"{NEW_COORDINATOR} --http 127.0.0.1:0 [--http-prefix lab]", "HTTP 200",
           until="ready: ",
           then=http_status("/lab/api/2.0/mlflow/experiments/get?experiment_id=0")),
    TestedIn("coordinator [--http-cert] [--http-key]", "e2e/teams/test_tls.py:protocols"),
    TestedIn("serve [--http-cert] [--http-key]", "e2e/teams/test_tls.py:model_server"),
    *[TestedIn(f"coordinator [--http-{option}]", "e2e/teams/test_identity.py:proxy")
      for option in ["user-header", "groups-header", "proxy-secret-file"]],
    TestedIn("keygen k [--user]", "e2e/teams/test_identity.py:keys"),
    TestedIn("coordinator [--lease]", "e2e/recovery/t3700_away.py:agent_frozen"),
    TestedIn("coordinator [--artifacts]", "e2e/storage/test_bucket.py:over_http"),
    TestedIn("coordinator [--artifact-quota]", "e2e/mlflow/t7300_artifacts.py:quota"),
    *[Error(f"{NEW_COORDINATOR} [{option} 0]", f"{option} is '0'")
      for option in ["--user-slots", "--log-age", "--log-limit"]],
    Effect("invite --address 127.0.0.1 [--for 3d] [--uses 17]", "for 3 ?d", "17 agents",
           cluster="--share ."),
    TestedIn("invite [--user]", "e2e/teams/test_machines.py:test_own_agents_and_rights_of_trials"),
    Effect("invite [--address 127.0.0.1]", "winnow agent --join", cluster="--share ."),
    Effect(f"{AGENT} [--slots 7] [--cpus 13] [--memory 3GiB] [--gpus 5,6] [--cache own-cache] "
           "[--work-dir own-dir]", "7 slots", "13 cpus", "3 ?GiB", "2 gpus", "files:.* own-cache",
           "files:.* own-dir", until="connected to", then=files, cluster=""),
    Effect(f"{AGENT} --time 1h [--lead-time 50min]", "using half", until="connected to",
           cluster=""),
    Effect(f"{AGENT} --lead-time 50min [--time 1h]", "using half", until="connected to",
           cluster=""),
    TestedIn("agent [--idle-exit]", "e2e/pools/test_jobs.py:idle"),
    TestedIn("agent [--join]", "e2e/cluster/test_join.py:refused"),
    TestedIn("agent [--nodes]", "e2e/cluster/t6400_resources.py:machines"),
    no_bind(AGENT, until="connected to", cluster="", then=trial_on_agent),
    Error("agent --connect tcp://<taken> [--sample 1ms]", "--sample is '1ms'"),
    Error("agent --connect tcp://<taken> [--cache-size 0]", "--cache-size is '0'"),
    TestedIn("run [--sample]", "e2e/cluster/t6410_usage.py:while_it_runs"),
    TestedIn("run [--cache-size]", "e2e/projects/t6020_environments.py:old_ones_go"),
    Error("drain a [--output none]", "--output is 'none'"),
    TestedIn("drain [--undo]", "e2e/cluster/test_drain.py:drained"),
    Effect("pool add slurm [--dry-run]", "SBATCH"),
    Effect(f"{ADD_POOL} [--slots 7] [--idle-exit 77s] [--time 3h] [--partition short] "
           "[--before 'module load x'] [--set lead_time=99s]", "--slots 7", "--idle-exit 77",
           "time=(180|3:00|03:00)", "partition='short'", "module load x", "--lead-time 99"),
    Effect("pool add slurm [--name mine] [--max-jobs 17] [--max-waiting 13]", '"name": "mine"',
           r"max_jobs\W+17", r"max_waiting\W+13", cluster="--share .", then="pool -o json"),
    *[Error(f"{line} [--{key} a]", f"unknown key '{key}'")
      for line in [ADD_POOL, RUN_POOL] for key in ["image", "hosts"]],
    Error("run new.yaml --pool pbs [--partition a]", "unknown key 'partition'"),
    Error(f"{RUN_POOL} [--max-jobs 0]", "max_jobs"),
    Error(f"{RUN_POOL} [--max-waiting 0]", "max_waiting"),
    Effect(f"run new.yaml {NO_WEB} --pool ./site --listen tcp://127.0.0.1:* [--time 3h] "
           "[--slots 7] [--before 'module load x'] [--set idle=77s]", "TIME_S=10800", "SLOTS=7",
           r"BEFORE=[\s\S]*\nmodule load x\n", "IDLE_S=77", until="\nend", probe="home"),
    Error(f"{RUN_POOL} [--listen tcp://<taken>]", "in use"),
    TestedIn("run [--pool]", "e2e/programs/test_set.py:with_a_pool"),
    *[Error(f"{line} [--set budget.trials=9]", "winnow edit") for line in STARTERS[1:4]],
    *[entry for line in STARTERS[1:5] for entry in [
        Error(f"{line} [--pool none]", "none"),
        Error(f"{line} --pool slurm [--image a]", "unknown key 'image'"),
        Error(f"{line} --pool slurm [--hosts a]", "unknown key 'hosts'"),
        Error(f"{line} --pool pbs [--partition a]", "unknown key 'partition'"),
        Error(f"{line} --pool slurm [--max-jobs 0]", "max_jobs"),
        Error(f"{line} --pool slurm [--max-waiting 0]", "max_waiting"),
        Error(f"{line} {NO_WEB} --pool slurm [--listen tcp://<taken>]", "in use"),
        Effect(f"{line} {NO_WEB} --pool ./site --listen tcp://127.0.0.1:* [--time 3h] "
               "[--before 'module load x']", "TIME_S=10800", "module load x", until="\nend",
               probe="home")]],
    TestedIn("chaos [--seed] [--kills] [--partitions] [--lease]",
             "e2e/recovery/t3000_chaos.py:partitions"),
    Effect("chaos new.yaml --home own --kills 0 --partitions 0 --agents 1 [--slots 7]",
           '"slots": 7', probe="own"),
    Error("chaos new.yaml [--agents 100000]", "--agents is 100000, expected at most"),
    TestedIn("chaos [--quiet]", "e2e/recovery/t3000_chaos.py:clean"),
    Error("chaos g.yaml [--full-disk 1MiB]", "--full-disk"),
    Error("ask-tell missing.yaml [--output json]", '"kind":"notfound"'),
    Error("chaos g.yaml [--output none]", "--output is 'none'"),
]

# ---- models ----

CHECK = f"models check m/2 {NO_WEB}"
SERVE = "serve ./model --http 127.0.0.1:0"
SCORE = f"score ./model {NO_WEB}"
MODELS = [
    Effect("models -n 1 -o csv [--page <models_page>]", "^n,"),
    Effect("models [--limit 1]", "!^n "),
    Effect("models [--filter \"name = 'm'\"]", "!^n "),
    Effect("models -n 1 [--order-by 'name desc']", "^n "),
    Effect("models alias m [--unset champion]", "!@champion", then="models"),
    Effect("models stage m/2 Production [--archive]", "Archived", then="models versions m"),
    TestedIn("models [--base] [--image] [--python-env]",
             "e2e/monitoring/test_image.py:two_versions"),
    TestedIn("models [--by] [--approvals] [--allow-unpinned]", "e2e/teams/test_approvals.py:rules"),
    Effect("models add m ./model [--message 'more trees']", "more trees", then="models show m/3"),
    TestedIn("models [--served] [--labels] [--id]", "e2e/monitoring/test_labels.py:ids_and_labels"),
    Effect(f"{CHECK} [--data rows.csv]", "accuracy|rmse"),
    Effect(f"{CHECK} --data labels.csv [--label z]", "accuracy|rmse"),
    Effect(f"{CHECK} --data rows.csv [--against champion] [--require 'accuracy > 0'] [--quiet]",
           "^metric .*m/1", "^passed", "!^winnow: runtime: "),
    Effect(f"{CHECK} --data rows.csv --require 'accuracy > 0' [--alias best]", "is now m@best"),
    Effect(f"{CHECK} --data rows.csv [--task regression]", "^rmse"),
    Effect(f"{CHECK} --data rows.csv [--pos-label 0]", "^positive class: 0"),
    Effect(f"{CHECK} --data rows.csv [--classes 0,1]", "^task: classification .--classes"),
    Effect(f"{CHECK} --data rows.csv [--params '{{\"none\": 1}}']", "--params is ignored"),
    Error(f"{CHECK} --data rows.csv [--batch never]", "--batch"),
    Error(f"{CHECK} --data rows.csv [--decimal x]", "point or comma"),
    Error(f"{CHECK} --data rows.csv [--delimiter abc]", "--delimiter"),
    Error(f"{CHECK} --data rows.csv [--column-type y]", "--column-type"),
    Effect(f"{CHECK} --data rows.csv [--na 0]", "label is missing in 1 of 2 rows"),
    TestedIn("models [--metric] [--repeats] [--seed] [--group] [--max-rows]",
             "e2e/monitoring/test_feature_importance.py:command"),
    *[Error(f"{line} [--env no-env]", "no-env")
      for line in [f"{CHECK} --data rows.csv", f"{SERVE} --web none", f"{SCORE} rows.csv"]],
    *[Error(f"{line} [--address 127.0.0.1:no-port]", "no-port")
      for line in [f"{SERVE} --web none", f"{SCORE} rows.csv"]],
    Effect(f"{SERVE} --web none [--replicas 2] [--http-token-file token]", r"replica: .*\b2\]",
           "Authorization", until="/invocations", then="show serve-model"),
    Effect(f"{SERVE} --web 127.0.0.1:0 [--quiet]", "!watch it at", until="/invocations"),
    Error(f"{SERVE} [--web <taken>]", "in use"),
    Error(f"{SERVE} --web none [--batch sometimes]", "--batch"),
    Error(f"{SERVE} --web none [--watch 1d]", "needs a registered model"),
    Error(f"{SERVE} --web none --watch 1d [--keep all]", "rows or profile"),
    TestedIn("serve [--id]", "e2e/monitoring/test_sample.py:servers_share_a_window"),
    TestedIn("serve [--no-auth]", "e2e/monitoring/test_sample.py:open_to_everybody"),
    *[row for line in [f"{SERVE} --web none", f"{SCORE} rows.csv"] for row in [
        Error(f"{line} [--require 'gap < 1']", "--require needs --watch"),
        Error(f"{line} [--notify-url http://127.0.0.1:9]", "--notify-url needs --watch"),
        Error(f"{line} [--notify-command true]", "--notify-command needs --watch"),
        Error(f"{line} [--on-drift true]", "--on-drift needs --watch")]],
    TestedIn("score [--watch] [--id] [--keep]", "e2e/monitoring/test_sample.py:scored_files"),
    TestedIn("serve [--timeout]", "e2e/serving/test_serve.py:folder"),
    Effect(f"{SCORE} rows.csv [--output out.csv] [--quiet]", "files:.* out.csv", "!scored 2 rows",
           then=files),
    Effect(f"{SCORE} rows.csv [--format jsonl]", JSON),
    Effect(f"{SCORE} rows.csv --slots 2 --cpus 2 [--replicas 1]", r"!replica: .*\b2\]",
           then="show serve-model"),
    Effect(f"{SCORE} bad.csv [--keep-going]", "1 of 2 rows failed"),
    Error(f"{SCORE} rows.csv [--decimal x]", "point or comma"),
    Error(f"{SCORE} rows.csv [--delimiter xyz]", "--delimiter"),
    Effect(f"{SCORE} rows.csv --format jsonl [--column-type y=string]", '"y":"1"'),
    Effect(f"{SCORE} rows.csv --format jsonl [--na 0]", '"y":null'),
    TestedIn("score [--params]", "e2e/serving/test_score_output.py:params"),
    TestedIn("score [--batch]", "e2e/serving/test_score_output.py:batch_off"),
    Error(f"{SCORE} rows.csv [--timeout 0s]", "--timeout is '0s'"),
]

# ---- teams ----

TEAMS = [
    Effect("users add ada [--groups lab] [--admin] [--account 61234]", '"lab"', '"admin": true',
           '"uid": 61234', then="users -o json"),
    Effect("users add ada [--for never]", "never expires"),
    TestedIn("users [--no-admin]", "e2e/teams/test_users.py:users_and_groups"),
    TestedIn("tokens [--user]", "e2e/teams/test_users.py:tokens"),
    TestedIn("tokens [--read-only]", "e2e/teams/test_users.py:tokens"),
    Effect("tokens create --read-only [--for never] [--message screen]", "never expires", "screen",
           then="tokens"),
    TestedIn("grant [--create]", "e2e/teams/test_users.py:grants"),
    Error("revoke everybody RUN [--output xml]", "xml"),
    Error("whoami [--user ada]", "no user 'ada'"),
    Effect("audit [--user ada]", "no entries match"),
    Effect("audit [--action none]", "no entries match"),
    Effect("audit [--since 2999-01-01]", "no entries match"),
    Effect("audit [--until 2001-01-01]", "no entries match"),
    Effect("audit [--limit 1]", "more rows are available"),
    Error("audit [--page next]", "Invalid page token"),
    TestedIn("webhooks [--action]", "e2e/teams/test_audit.py:webhooks"),
    TestedIn("webhooks [--model]", "e2e/teams/test_audit.py:webhooks"),
]

# ---- the home ----

MAINTENANCE = [
    Effect("rm two [--dry-run]", "^two$", then="ls --columns name"),
    Effect("gc [--deleted 1ms]", "removed run deleted"),
    TestedIn("gc [--dry-run]", "e2e/projects/t6200_packages.py:collected"),
    TestedIn("backup [--keep-going]", "e2e/storage/test_backup.py:damaged_files"),
    TestedIn("offload [--undo]", "e2e/storage/test_bucket.py:copies"),
    ReadIn("offload [--quiet]", "cli/cmd_offload.c", SLOW),
    TestedIn("suggest [--value]", "e2e/search/test_suggest.py:prints_as_typed_and_rejects_changes"),
    TestedIn("optuna [--detach]", "e2e/python/test_optuna_command.py:script_in_the_background"),
    TestedIn("optuna [--new]", "peers/optuna_runner.py:start_over"),
    TestedIn("optuna [--pool]", "peers/optuna_runner.py:on_slurm"),
    TestedIn("optuna [--set]", "peers/optuna_runner.py:refusals"),
    TestedIn("optuna [--slots]", "peers/optuna_runner.py:stopping"),
    TestedIn("optuna [--study-only]",
             "e2e/python/test_optuna_resume.py:changed_inputs_give_one_warning"),
    TestedIn("optuna [--threads]",
             "e2e/python/test_optuna_threads.py:replaced_values_take_turns_unless_forced"),
    Error("log param a 1 [--step 1]", "--step is for metrics only"),
    Error("log param a 1 [--as b]", "--as is for artifacts only"),
]

ENTRIES = (TARGETS + FORMATS + PAGERS + LOCAL_AGENTS + STARTING + CONTROLLING + RESULTS + CLUSTERS
           + MODELS + TEAMS + MAINTENANCE)
