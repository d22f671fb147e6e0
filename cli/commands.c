/* SPDX-License-Identifier: Apache-2.0 */
/* commands.c – the table of commands, with their options and help texts. */
#include "cli/commands.h"

#include <string.h>

#include "cli/access/access_commands.h"
#include "cli/access/audit_commands.h"
#include "cli/cmd_optuna.h"
#include "cli/io/cmd.h"
#include "cli/io/table_options.h"
#include "cli/io/where_options.h"
#include "cli/offer.h"
#include "cli/pool/pool_options.h"
#include "cli/serving_commands.h"
#include "cli/tables/descendants.h"
#include "cli/tables/list.h"

#define TARGET OPT_HOME, OPT_CONNECT, OPT_KEY
#define QUERY  TARGET, OPT_OUTPUT

#define SEARCH OPT_FILTER, OPT_ORDER_BY, OPT_LIMIT, OPT_PAGE

/* clang-format off */
#define FILTER_TEXT \
    "Filters use MLflow's search syntax. Conditions are joined by AND, and compare\n" \
    "metrics.NAME, params.NAME, tags.NAME or an attribute (status, start_time, state,\n" \
    "value, …) with = != > >= < <= LIKE ILIKE IN or IS NULL. Put strings in quotes,\n" \
    "and names with special characters in backticks. See docs/reference/search.md.\n\n"

#define TABLE_TEXT \
    "Values that are the same in all rows are printed above the table, and columns\n" \
    "that do not fit are listed below it. On a terminal, long tables are shown in\n" \
    "$PAGER or less.\n\n"

#define INTERNAL_TEXT \
    "The table hides the sweeps that serve, score and models check start, unless\n" \
    "--internal is given. JSON, CSV and TSV have them, marked as `internal`.\n"

#define REF_TEXT \
    "A sweep is specified by its name (the newest with that name), its id, a unique\n" \
    "id prefix of 6 or more digits, or `last`. A run is specified by its id, an id\n" \
    "prefix, its name, or PARENT/NUMBER, such as last/17.\n"

#define LOGGED_TEXT \
    "SWEEP can also be a logged run with children, or experiment:NAME. Its runs are\n" \
    "ranked by the last value of --metric, with --goal as the direction. Both are\n" \
    "remembered, and otherwise guessed from the names of the metrics.\n\n"

#define SET_TEXT \
    "--set overrides a key of FILE for this sweep; VALUE is YAML, and FILE is not\n" \
    "changed. Pass the same --set options to resume the sweep, or use `winnow resume`.\n\n"

#define WORKFLOW_OUTPUT_HELP { OPT_OUTPUT, "for a workflow: table (default), json (one line), csv or tsv" }

#define GOAL_HELP { OPT_GOAL, "min or max: whether low or high values are better" }

static const struct verb commands[] = {
    { .name = "init", .fn = cmd_init, .raw = true, .args = "[-o FILE] [--force] COMMAND...",
      .summary = "Generate a sweep file from a program's --help",
      .text = "Runs COMMAND with --help (without a terminal, for at most 30 seconds) and writes\n"
              "sweep.yaml with the hyperparameters it finds and a range around each default.\n"
              "Values given in COMMAND replace the defaults. COMMAND can also be an MLproject\n"
              "file, or a directory that contains one, followed by an entry point.\n\n"
              "With --from instead of COMMAND, it writes a follow-up to SWEEP. Ranges are\n"
              "widened where the best value is on a bound and narrowed where the results allow.\n"
              "Parameters without effect are fixed, and the best trial becomes the initial\n"
              "guess. If sweep.yaml exists, the file is named after the new sweep.\n\n"
              "  -o, --output FILE      write FILE instead of sweep.yaml; - is stdout\n"
              "  --force                overwrite an existing file\n"
              "  --from SWEEP           follow up on SWEEP; accepts --home, --connect and --key\n"
              "  --name NAME            with --from: name of the new sweep (default SWEEP-2)\n",
      .example = "  winnow init python train.py --data digits\n"
                 "  winnow init -o lab.yaml ./train\n"
                 "  winnow init --from last -o next.yaml\n" },
    { .name = "convert", .fn = cmd_convert, .raw = true,
      .args = "[--metric NAME] [--goal GOAL] [FILE] [COMMAND...]",
      .summary = "Convert a W&B, Hydra or NNI sweep to a sweep file",
      .text = "FILE is a W&B sweep.yaml, a Hydra config with sweeper settings, or an NNI\n"
              "search_space.json or config.yml; - is stdin. COMMAND starts the program, if FILE\n"
              "does not name it. Without FILE, COMMAND is a Hydra multirun with its overrides.\n"
              "The sweep file is printed to stdout. Settings that cannot be converted are\n"
              "reported on stderr and in comments.\n\n"
              "  --metric NAME          the objective; repeat it for several objectives\n"
              "  --goal GOAL            min or max; repeat it in the same order\n",
      .example = "  winnow convert wandb.yaml >sweep.yaml\n"
                 "  winnow convert conf/hparams_search/optuna.yaml python train.py >sweep.yaml\n"
                 "  winnow convert --metric val_loss python train.py -m lr=0.1,0.01 model=a,b\n" },
    { .name = "run", .fn = cmd_run, .args = "FILE [-- ARG...]", .args_min = 1,
      .args_max = OPT_ARGS_MAX,
      .options = OPTS(OPT_HOME, OFFER_OPTIONS, CACHE_OPTIONS, OPT_NEW, OPT_HTTP, OPT_QUIET,
                      OPT_ARTIFACTS, OPT_ARTIFACT_QUOTA, OPT_LOG_LIMIT, OPT_LOG_AGE, OPT_POOL,
                      OPT_LISTEN, POOL_OPTIONS, START_OPTIONS, OPT_AGAIN, OPT_REUSE, OPT_OUTPUT),
      .says = { { OPT_LISTEN, "with --pool, the address for its agents" }, WORKFLOW_OUTPUT_HELP },
      .summary = "Run a sweep or a workflow, or resume it",
      .text = "Starts a coordinator and an agent in one process, shows progress, and prints the\n"
              "best trial. If the home has a sweep of the same name, it is resumed, or shown if\n"
              "it has finished. The first Ctrl-C lets running trials finish, and a second one\n"
              "stops them. The sweep can be resumed in both cases.\n\n"
              SET_TEXT
              "With --pool, trials run in batch jobs that share this directory instead of on\n"
              "this machine. Arguments after -- are passed to the submit command, such as\n"
              "sbatch. The jobs are cancelled when the sweep ends or on a second Ctrl-C. After\n"
              "SIGTERM or a lost terminal they keep running, and the same command reconnects to\n"
              "them. --set then also takes the keys of a pool, such as queue=short.\n"
              "--set name=X names the pool, and --set .name=X names the sweep. On Kubernetes,\n"
              "`secrets` works in the same way.\n\n"
              "With --detach, the sweep continues without a terminal. With a Slurm, PBS or LSF\n"
              "pool, the coordinator runs as a one-CPU job that resubmits itself before its\n"
              "time limit and after a crash. Otherwise it runs in the background on this\n"
              "machine. Run the same command again to attach to the sweep.\n\n"
              "A FILE with `steps` is a workflow. Each step that has changed runs as soon as\n"
              "the steps that it refers to have finished, and a failure stops only the steps\n"
              "that depend on it. A coordinator that is running in the home is used. After an\n"
              "interruption, the same command continues. With --detach, a workflow always runs\n"
              "in the background on this machine.\n\n"
              "Exit status: 0 finished; 1 failed, stopped or paused automatically; 2 invalid\n"
              "file; 99 a workflow's check refused the model; 130 interrupted.\n",
      .example = "  winnow run examples/xgboost-digits/sweep.yaml --slots 2\n"
                 "  winnow run sweep.yaml --set budget.trials=6 --set space.epochs=1\n"
                 "  winnow run sweep.yaml --pool slurm -- --account=lab\n"
                 "  winnow run sweep.yaml --pool slurm --time 4h --detach\n" },
    { .name = "optuna", .fn = cmd_optuna, .raw = true,
      .args = "[OPTIONS] [PYTHON] SCRIPT [ARG...]",
      .summary = "Run an unchanged Optuna script, with its trials on agents",
      .text = OPTUNA_TEXT, .example = OPTUNA_EXAMPLE },
    { .name = "plan", .fn = cmd_plan, .args = "FILE", .args_min = 1, .args_max = 1,
      .options = OPTS(QUERY, OPT_SIMULATE, OPT_RULES, OPT_TRIALS, OPT_PARALLEL, OPT_SEEDS,
                      OPT_FROM, OPT_TRY, OPT_HTTP, OPT_SET, OPT_AGAIN, OPT_REUSE),
      .says = { { OPT_FROM, "simulate on the learning curves of this sweep" },
                { OPT_HTTP, "with --try: web page address (default 127.0.0.1:5000), or none" } },
      .summary = "Validate a sweep file and preview its first trials",
      .text = "Prints the sweep file with all defaults filled in, the size of the search space,\n"
              "and the commands of the first trials. For a workflow, prints which steps would\n"
              "run, and why.\n\n"
              "--try runs one trial for at most a minute and stores nothing. It prints the\n"
              "command, the last lines of output, each metric with the line it was read from,\n"
              "and whether the program printed, saved or logged each parameter's value. The\n"
              "exit status is 1 if the trial fails, the objective is missing, or the program\n"
              "reports another value for a parameter.\n\n"
              "--simulate estimates what early stopping would save and lose, by replaying\n"
              "complete learning curves through the file's pruner and those in --rules. CURVES\n"
              "is the output of `winnow export --points`, a table with the columns config,\n"
              "step, value and optionally seconds (since the start), or JSON lines with one\n"
              "point or one curve each:\n"
              "  {\"id\": 1, \"steps\": [1, 2], \"values\": [0.5, 0.6]}\n"
              "--from uses the finished trials of an earlier sweep instead of a file. For each\n"
              "seed, the best result with pruning is compared with the best result without it.\n"
              "The table shows the median, worst and mean gap.\n",
      .example = "  winnow plan examples/xgboost-digits/sweep.yaml\n"
                 "  winnow plan sweep.yaml --try\n"
                 "  winnow plan sweep.yaml --simulate curves.csv --rules 'all; asha, min: 5'\n" },
    { .name = "coordinator", .fn = cmd_coordinator,
      .options = OPTS(OPT_HOME, OPT_LISTEN, OPT_INVITE, OPT_SHARE, OPT_LEASE, OPT_HTTP,
                      OPT_HTTP_CERT, OPT_HTTP_KEY,
                      OPT_HTTP_TOKEN_FILE, OPT_HTTP_PREFIX, OPT_HTTP_USER_HEADER,
                      OPT_HTTP_GROUPS_HEADER, OPT_HTTP_PROXY_SECRET_FILE,
                      OPT_USER_SLOTS, OPT_ARTIFACTS,
                      OPT_ARTIFACT_QUOTA, OPT_LOG_LIMIT, OPT_LOG_AGE),
      .says = { { OPT_HTTP, "address of the web page and MLflow API (default 127.0.0.1:5000), or none" } },
      .summary = "Start a coordinator, which schedules trials and stores results",
      .text = "Prints one line to stdout when it is ready. It also serves the web page and is\n"
              "an MLflow tracking server (MLFLOW_TRACKING_URI=http://127.0.0.1:5000).\n\n"
              "Authentication: without keys it listens on loopback only, and accepts only you,\n"
              "root and the accounts of `winnow users`. With keys it accepts their holders; see\n"
              "`winnow keygen`. --invite creates its key if needed, listens on all addresses,\n"
              "and prints the command to run on other machines; see `winnow invite`.\n\n"
              "It exits on SIGTERM or SIGINT. Agents keep running their trials and reconnect\n"
              "when it restarts.\n",
      .example = "  winnow coordinator --home lab --listen tcp://127.0.0.1:5570\n" },
    { .name = "invite", .fn = cmd_invite,
      .options = OPTS(OPT_HOME, OPT_CONNECT, OPT_KEY, OPT_FOR, OPT_USES, OPT_ADDRESS, OPT_USER),
      .summary = "Print a command that adds another machine as an agent",
      .text = "The printed command contains a token with the coordinator's addresses, its\n"
              "public key and a secret. The token expires after --for, or when --uses agents\n"
              "have joined. Each agent receives its own key, which stays valid after that and\n"
              "only lets it work as an agent. Agents that a user invites, or an admin with\n"
              "--user, run only that user's sweeps.\n",
      .example = "  winnow invite --home lab\n"
                 "  winnow invite --for 3d --uses 1000\n"
                 "  winnow invite --address lab.example.org:15570\n" },
    { .name = "agent", .fn = cmd_agent,
      .options = OPTS(OPT_JOIN, OPT_CONNECT, OPT_KEY, OPT_WORK_DIR, OPT_TIME, OPT_LEAD_TIME,
                      OPT_IDLE_EXIT, OFFER_OPTIONS, OPT_NODES, CACHE_OPTIONS),
      .says = { { OPT_CONNECT, "address of the coordinator, tcp://HOST:PORT (default: $WINNOW_CONNECT)" },
                { OPT_TIME, "exit after this long; start no longer trial (default: the job's limit)" } },
      .summary = "Start an agent, which runs trials on this machine",
      .text = "The agent retries while the coordinator is unreachable. On SIGTERM or SIGINT it\n"
              "terminates its trials (SIGTERM, then SIGKILL after the grace period) and\n"
              "notifies the coordinator, which requeues them immediately.\n\n"
              "With --join, the agent receives its own key and saves it in its work directory.\n"
              "Restart it with the same command or with `winnow agent` alone, even after the\n"
              "token has expired.\n",
      .example = "  winnow agent --connect tcp://10.0.0.5:5570 --slots 4 --key node7.key\n" },
    { .name = "submit", .fn = cmd_submit, .args = "FILE", .args_min = 1, .args_max = 1,
      .options = OPTS(TARGET, OPT_FOLLOW, OPT_NEW, OPT_QUIET, OPT_SET, OPT_AGAIN, OPT_REUSE,
                      OPT_OUTPUT),
      .says = { { OPT_FOLLOW, "show progress until the sweep ends" }, WORKFLOW_OUTPUT_HELP },
      .summary = "Submit a sweep or a workflow to a running coordinator",
      .text = "Prints the id of the sweep. Submitting the same file again returns the same\n"
              "sweep. With --follow, it shows progress and exits with the same status as\n"
              "`winnow run`. --set overrides a key of FILE, as for `winnow run`.\n\n"
              "A workflow is always followed, because this command submits each step when its\n"
              "inputs exist.\n",
      .example = "  winnow submit sweep.yaml --connect tcp://127.0.0.1:5570 --follow\n" },
    { .name = "ask-tell", .fn = cmd_ask_tell, .args = "FILE", .args_min = 1,
      .args_max = 1, .options = OPTS(OPT_HOME, OPT_NEW),
      .says = { { OPT_HOME, "store the study in this directory (default: in memory)" } },
      .summary = "Drive a sweep from your own program with JSON lines",
      .text = "Your program evaluates the trials; no agents are used. Write one JSON request\n"
              "per line to stdin, and read one response per line from stdout, in the same\n"
              "order. Requests can be pipelined. `command`, `project` and `budget` are optional\n"
              "in the sweep file.\n\n"
              "  {\"ask\":true}                        {\"trial\":0,\"params\":{\"x\":0.5}}, or\n"
              "                                      {\"wait\":\"outstanding\"}, {\"done\":\"budget\"}\n"
              "  {\"report\":0,\"step\":1,\"value\":0.5}   {\"trial\":0,\"stop\":false}\n"
              "  {\"tell\":0,\"value\":0.93}             {\"ok\":true}\n"
              "  {\"tell\":0,\"values\":{\"a\":1,\"b\":2}}   {\"ok\":true}, with several objectives\n"
              "  {\"tell\":0,\"state\":\"failed\"}         {\"ok\":true}\n"
              "  {\"suggest\":0,\"name\":\"x\",           {\"value\":0.5}, see `winnow suggest`\n"
              "   \"spec\":{\"float\":[0,1]}}\n"
              "  {\"release\":0}                       {\"ok\":true}; ask returns it again\n"
              "  {\"enqueue\":[{\"lr\":0.1}]}            {\"ok\":true}; runs these points next\n"
              "  {\"best\":true}                       {\"trial\":0,\"value\":0.93}\n"
              "  {\"info\":true}                       the sweep's id, objectives and space\n\n"
              "A report also accepts \"values\", to send other objectives and constraints early.\n"
              "A tell accepts \"tags\", a map of strings, and the \"cause\" of a failure.\n"
              "After \"stop\":true, end the trial with {\"tell\":0,\"state\":\"pruned\"}. An invalid\n"
              "request returns {\"error\":…}. At the end of its input, the command releases all\n"
              "open trials and exits.\n\n"
              "Without --home, the study is kept in memory. With --home, every change is on\n"
              "disk before its response is printed, and restarting resumes the study. Trials\n"
              "without a result are then returned first, as new attempts.\n",
      .example = "  winnow ask-tell sweep.yaml --home lab\n" },
    { .name = "pause", .fn = cmd_pause, .args = "SWEEP", .args_min = 1, .args_max = 1,
      .options = OPTS(QUERY),
      .summary = "Pause a sweep; running trials continue",
      .text = REF_TEXT,
      .example = "  winnow pause last\n" },
    { .name = "resume", .fn = cmd_resume, .args = "SWEEP", .args_min = 1, .args_max = 1,
      .options = OPTS(QUERY, OFFER_OPTIONS, CACHE_OPTIONS, OPT_HTTP, OPT_QUIET, START_OPTIONS),
      .summary = "Resume a paused or interrupted sweep",
      .text = "If no coordinator is running in the home, this starts one, as `winnow run` does.\n"
              "Trials run in the pool that the sweep last used. They run on this machine if it\n"
              "had no pool or if --slots is given.\n\n"
              REF_TEXT,
      .example = "  winnow resume last\n" },
    { .name = "stop", .fn = cmd_stop, .args = "SWEEP", .args_min = 1, .args_max = 1,
      .options = OPTS(QUERY, OPT_DRAIN),
      .summary = "Stop a sweep and cancel its queued and running trials",
      .text = "Running trials get SIGTERM, then SIGKILL after the grace period (run.grace).\n"
              "With --drain they are allowed to finish.\n\n"
              REF_TEXT,
      .example = "  winnow stop last --drain\n" },
    { .name = "agents", .fn = cmd_agents, .options = OPTS(QUERY),
      .summary = "List agents with their resources and running trials",
      .text = "The state of an agent is one of:\n"
              "  working, idle       connected, with or without running trials\n"
              "  draining, drained   gets no new trials; see `winnow drain`\n"
              "  leaving             shutting down\n"
              "  set aside           quarantined after repeated failures; see `winnow explain`\n"
              "  away                disconnected\n",
      .example = "  winnow agents --connect tcp://127.0.0.1:5570\n" },
    { .name = "drain", .fn = cmd_drain, .args = "AGENT", .args_min = 1, .args_max = 1,
      .options = OPTS(QUERY, OPT_UNDO),
      .says = { { OPT_UNDO, "assign trials to the agent again" } },
      .summary = "Stop assigning trials to an agent, for example for maintenance",
      .text = "Running trials are allowed to finish. The agent stays drained across restarts,\n"
              "until you use --undo. AGENT is a name from `winnow agents`, or a prefix of one.\n",
      .example = "  winnow drain node7\n"
                 "  winnow drain node7 --undo\n" },
    { .name = "pool", .fn = cmd_pool, .args = "[add KIND | start NAME | stop NAME | remove NAME] [-- ARG...]",
      .args_max = OPT_ARGS_MAX,
      .options = OPTS(QUERY, OPT_NAME, OPT_SLOTS, POOL_OPTIONS, OPT_IDLE_EXIT, OPT_DRY_RUN),
      .says = { { OPT_SLOTS, "concurrent trials per job (default 1; with ssh, what the host fits)" },
                { OPT_SET, "set any other pool key, such as queue=short (repeatable)" },
                { OPT_DRY_RUN, "with add: print how a job would be submitted, and add nothing" },
                { OPT_IDLE_EXIT, "end a job that has been idle this long (default 30s)" } },
      .summary = "Manage pools, which start agents as batch jobs on demand",
      .text = "A pool submits jobs while trials are waiting, and releases them when they are\n"
              "idle. KIND is slurm, kubernetes, ssh, pbs, lsf, or the path of your own program.\n"
              "\n"
              "  (no arguments)   list pools and their jobs, and what each is waiting for\n"
              "  add KIND         add a pool; arguments after -- are passed to the submit\n"
              "                   command, such as sbatch\n"
              "  stop NAME        submit no more jobs\n"
              "  start NAME       submit jobs again\n"
              "  remove NAME      remove the pool and cancel its jobs; their trials can save a\n"
              "                   checkpoint and are requeued\n",
      .example = "  winnow pool add slurm --partition short --time 1h --max-jobs 20 -- --account=lab\n"
                 "  winnow pool add slurm --dry-run\n"
                 "  winnow pool\n" },
    { .name = "confirm", .fn = cmd_confirm, .args = "SWEEP", .args_min = 1, .args_max = 1,
      .options = OPTS(QUERY, OPT_TOP, OPT_REPEATS, OFFER_OPTIONS, CACHE_OPTIONS, OPT_CURRENT,
                      OPT_GUESS, OPT_HTTP, OPT_QUIET),
      .says = { { OPT_TOP, "number of trials to compare (default 5)" },
                { OPT_CURRENT, "run the current project files, not the stored ones" } },
      .summary = "Repeat the best trials to test whether the winner is significant",
      .text = "Runs each of the best trials with new seeds until it has --repeats additional\n"
              "runs. Trials are ranked by these runs only, because the first run may have been\n"
              "lucky. If no coordinator is running in the home, they run on this machine.\n\n"
              REF_TEXT,
      .example = "  winnow confirm last -k 5 --repeats 5\n" },
    { .name = "reproduce", .fn = cmd_reproduce, .args = "RUN", .args_min = 1, .args_max = 1,
      .options = OPTS(QUERY, OFFER_OPTIONS, CACHE_OPTIONS, OPT_CURRENT, OPT_HTTP, OPT_QUIET),
      .summary = "Run a trial again and compare the results",
      .text = "Starts a one-trial sweep with the parameters and project files of RUN, without\n"
              "early stopping. It then compares the metrics point by point, and lists\n"
              "differences in the host, the environment and the project files. The trial runs\n"
              "on the coordinator's agents, or on this machine if no coordinator is running.\n\n"
              "Exit status: 0 if the metrics are identical, 1 if they differ.\n\n"
              REF_TEXT,
      .example = "  winnow reproduce last/3\n" },
    { .name = "retry", .fn = cmd_retry, .args = "SWEEP [TRIAL...]", .args_min = 1,
      .args_max = 1 + RETRY_RANGES_MAX,
      .options = OPTS(QUERY, OPT_STATE, OPT_WHERE, OPT_DRY_RUN),
      .summary = "Retry failed or cancelled trials",
      .text = "Requeues trials as new attempts with the same numbers and parameters, and resets\n"
              "their run.retry counts. By default it retries all failed trials. TRIAL is a\n"
              "number or a range, such as 7 or 3-9, and may name cancelled trials. --state is\n"
              "failed, cancelled or failed,cancelled.\n\n"
              "A sweep that has ended runs again until these trials are done, even if its\n"
              "budget is exhausted; it starts no others. A paused sweep stays paused. If no\n"
              "coordinator is running, start the trials with `winnow resume`.\n\n"
              "EXPR has the syntax of `when` in a sweep file. It can use the parameters,\n"
              "`state`, `number` and `end`. `end` is the outcome of the last attempt: exited\n"
              "(status 0 without the objective), failed, cancelled, lost, preempted, timeout or\n"
              "oom.\n\n"
              REF_TEXT,
      .example = "  winnow retry last\n"
                 "  winnow retry last/3\n"
                 "  winnow retry last 3 7-9\n"
                 "  winnow retry svm --where 'end in [lost, oom] and C > 10' --dry-run\n" },
    { .name = "edit", .fn = cmd_edit, .args = "SWEEP [FILE]", .args_min = 1, .args_max = 2,
      .options = OPTS(QUERY, OPT_SET, OPT_UNSET, OPT_RESUME, OPT_DRY_RUN),
      .says = { { OPT_SET, "set a key, such as budget.trials=500 (repeatable)" } },
      .summary = "Change the budget, search space or other settings of a sweep",
      .text = "Pass a complete sweep file (- is stdin), or change single keys with --set and\n"
              "--unset; values are YAML. With neither, the current file opens in $VISUAL or\n"
              "$EDITOR. The sweep keeps all its trials and all revisions of its file\n"
              "(`winnow show SWEEP --revisions`). The name, the experiment, the objective and\n"
              "the space of a grid search cannot be changed.\n\n"
              "Running attempts continue with the revision they started with. Queued trials\n"
              "outside the new space are cancelled. A finished sweep runs again if its budget\n"
              "is no longer exhausted. A paused sweep stays paused without --resume, and a\n"
              "stopped or failed sweep can only be edited with --resume.\n\n"
              REF_TEXT,
      .example = "  winnow edit last --set budget.trials=500 --set run.parallel=4\n"
                 "  winnow edit svm --set 'space.C={float: [1e-4, 1e4], scale: log}' --dry-run\n"
                 "  winnow edit svm sweep.yaml\n" },
    { .name = "enqueue", .fn = cmd_enqueue, .args = "SWEEP [NAME=VALUE …]",
      .args_min = 1, .args_max = OPT_ARGS_MAX, .options = OPTS(QUERY, OPT_FILE, OPT_STUDY, TABLE_FORMAT_OPTIONS),
      .summary = "Add trials with parameters that you choose",
      .text = "Give a value for every active parameter, or read many points with --file: JSON\n"
              "lines of parameters, or a table as for `winnow import`. If one point is invalid,\n"
              "none is added. Prints the new trials.\n\n"
              "Enqueued trials run before the sampler's suggestions, even if the budget is\n"
              "exhausted. A sweep that has ended runs again for them.\n\n"
              REF_TEXT,
      .example = "  winnow enqueue last lr=0.1 kernel=rbf\n"
                 "  winnow enqueue last --file points.jsonl\n" },
    { .name = "import", .fn = cmd_import, .args = "[SWEEP] [FILE]", .args_max = 2,
      .options = OPTS(QUERY, OPT_FROM, OPT_RELATED, OPT_METRIC, OPT_GOAL, OPT_STUDY,
                      OPT_MLFLOW, OPT_EXPERIMENT, OPT_ARTIFACTS,
                      OPT_DRY_RUN, OPT_QUIET, TABLE_FORMAT_OPTIONS),
      .says = { { OPT_ARTIFACTS, "with --mlflow: the directory that contains MLflow's artifacts", "DIR" } },
      .summary = "Import earlier results into a sweep, or copy an Optuna or MLflow store",
      .text = "Results come from another sweep with the same objective (--from) or from FILE (-\n"
              "is stdin). FILE has JSON lines like {\"params\": {…}, \"value\": 0.9}, or is a table\n"
              "with one column per parameter (NAME or params.NAME) and a result column. That\n"
              "column is named `value`, or after the objective, or by --metric. Optional\n"
              "columns are `step`, and `state`, `status`, `error` or `success`.\n\n"
              "The output of `winnow trials` and `winnow export` is accepted, as are tables\n"
              "from Optuna, Ax, MLflow, scikit-learn (cv_results_), Ray Tune and spreadsheets.\n"
              "The delimiter and each column's decimal mark are detected, and gzip files are\n"
              "decompressed. Failed and unfinished trials and points outside the search\n"
              "space are counted and skipped; it is an error if none remain. Imported results\n"
              "are not trials and do not count towards the budget.\n\n"
              "The sampler trusts imported values, so they must come from the same task. If the\n"
              "data, model or metric differs, pass --related: a few of the best points run\n"
              "again as trials, and their old values are ignored. The old space may differ.\n\n"
              "To import before the first trial, name the source in the sweep file:\n"
              "  import: {sweep: OLD}      or      import: {file: old.csv, related: true}\n\n"
              "FILE can also be an Optuna storage: an SQLite database, a journal file or a\n"
              "database URL. It is only read, by the Python in PATH (or WINNOW_PYTHON), which\n"
              "needs Optuna. Without SWEEP, the study is copied into the home with its curves\n"
              "and attributes, for `winnow best`, `importance`, `plot` and the web page.\n\n"
              "--mlflow copies an MLflow store instead: experiments, runs with their ids,\n"
              "metric histories, artifacts, the model registry and prompts. STORE is a database\n"
              "(mlflow.db), an mlruns directory or the URL of a tracking server. For\n"
              "authentication, set MLFLOW_TRACKING_TOKEN, or MLFLOW_TRACKING_USERNAME and\n"
              "MLFLOW_TRACKING_PASSWORD. Importing again copies only what is new. With\n"
              "--experiment, the registry is not copied. Anything skipped, such as traces or\n"
              "unknown tables, is listed and counted in left_out. The exit status is then 1.\n\n"
              REF_TEXT,
      .example = "  winnow import last old-results.csv\n"
                 "  winnow import wide --from narrow\n"
                 "  winnow import cifar100 --from cifar10 --related\n"
                 "  winnow import last cv.csv --related --metric mean_test_score --goal max\n"
                 "  winnow import last optuna.db --study resnet\n"
                 "  winnow import optuna.db\n"
                 "  winnow import --mlflow mlflow.db --home lab\n" },
    { .name = "ls", .fn = cmd_ls, .options = OPTS(QUERY, OPT_INTERNAL, LIST_OPTIONS),
      .says = { { OPT_QUIET, LIST_QUIET } },
      .summary = "List sweeps, newest first", .text = INTERNAL_TEXT,
      .example = "  winnow ls -o json\n" },
    { .name = "show", .fn = cmd_show, .args = "[REF]", .args_max = 1,
      .options = OPTS(QUERY, OPT_REVISIONS, DESCENDANTS_OPTIONS, OPT_QUIET),
      .says = { { OPT_DEPTH, DESCENDANTS_DEPTH }, { OPT_QUIET, LIST_QUIET } },
      .summary = "Show a sweep, or a trial with its attempts",
      .text = "REF is a sweep or a run. The default is the last sweep. --descendants also lists\n"
              "all runs below it, each after its parent. In CSV and TSV, REF is then the first\n"
              "of these rows.\n\n"
              REF_TEXT,
      .example = "  winnow show last/17\n"
                 "  winnow show last/17 --descendants\n" },
    { .name = "trials", .fn = cmd_trials, .args = "[SWEEP]", .args_max = 1,
      .options = OPTS(QUERY, SEARCH, OPT_STATE, OPT_METRIC, OPT_GOAL, OPT_ALL_METRICS,
                      LIST_OPTIONS),
      .says = { { OPT_QUIET, LIST_QUIET }, GOAL_HELP },
      .summary = "List or search the trials of a sweep",
      .text = TABLE_TEXT FILTER_TEXT LOGGED_TEXT REF_TEXT,
      .example = "  winnow trials last --state failed\n"
                 "  winnow trials last --columns trial,lr,value,cause\n"
                 "  winnow trials last --columns lr,val_loss,system/memory_peak_mb\n"
                 "  winnow trials --filter 'params.lr < 0.01 and value > 0.9' --order-by 'value desc' -n 10\n"
                 "  winnow trials -o csv >trials.csv\n" },
    { .name = "top", .fn = cmd_top, .args = "[SWEEP]", .args_max = 1,
      .options = OPTS(TARGET),
      .summary = "Monitor and control sweeps in the terminal",
      .text = "Shows all sweeps and, for the selected one, the best value so far, throughput,\n"
              "remaining time, agents, recent failures and trials. You can sort and filter\n"
              "trials, open a learning curve or log, and pause, stop or retry. Press ? for the\n"
              "keys and q to quit; sweeps keep running. Without a terminal, it prints one page\n"
              "and exits.\n\n"
              REF_TEXT,
      .example = "  winnow top\n  winnow top digits --connect tcp://lab:5570\n" },
    { .name = "best", .fn = cmd_best, .args = "[SWEEP]", .args_max = 1,
      .options = OPTS(QUERY, OPT_TOP, OPT_EXPECTED, OPT_PREFER, OPT_METRIC, OPT_GOAL,
                      OPT_READ, LIST_OPTIONS),
      .says = { { OPT_QUIET, LIST_QUIET }, GOAL_HELP },
      .summary = "Show the best trial of a sweep, or its Pareto front",
      .text = "-k shows the N best trials in a table. For a sweep with several objectives, it\n"
              "shows the Pareto front. --prefer selects one trial from the front: the best in\n"
              "the first objective among those that meet the conditions.\n\n"
              "If results are noisy, the best value is partly luck. --expected ranks trials by\n"
              "a model of all results, and `winnow confirm` repeats the best trials.\n"
              "--read ranks the stored curves as another `objective.read` would.\n\n"
              LOGGED_TEXT REF_TEXT,
      .example = "  winnow best last -k 10\n"
                 "  winnow best last --expected\n"
                 "  winnow best last --prefer 'latency < 20'\n"
                 "  winnow best optuna-study --metric auc --goal max\n"
                 "  winnow best last -o json\n" },
    { .name = "importance", .fn = cmd_importance, .args = "[SWEEP [PARAMETER [PARAMETER]]]",
      .args_max = 3, .options = OPTS(QUERY, OPT_FAST, OPT_METRIC, OPT_GOAL),
      .says = { GOAL_HELP },
      .summary = "Show parameter importance, or the effect of a parameter",
      .text = "A parameter's importance is its share of the variation of the objective,\n"
              "averaged over the other parameters. It is shown with a 90 % interval, and\n"
              "interactions of two parameters are listed below. A conditional parameter is\n"
              "assessed among the trials that have it. Pruned trials count with a forecast of\n"
              "their final value. Each objective gets its own table; --metric selects one.\n\n"
              "With one or two PARAMETERs, it lists the mean result for their values (partial\n"
              "dependence). Rows where `trials` is 0 are estimates without nearby data.\n\n"
              LOGGED_TEXT REF_TEXT,
      .example = "  winnow importance last\n"
                 "  winnow importance last lr\n"
                 "  winnow importance experiment:churn --metric auc\n" },
    { .name = "failures", .fn = cmd_failures, .args = "[SWEEP]", .args_max = 1,
      .options = OPTS(QUERY, OPT_METRIC, OPT_GOAL),
      .says = { GOAL_HELP },
      .summary = "Group failed trials by cause and show their common parameters",
      .text = "A parameter condition is shown only if it is unlikely to be chance. Trials whose\n"
              "result is infinite or an extreme outlier are listed as `diverged`.\n\n"
              LOGGED_TEXT REF_TEXT,
      .example = "  winnow failures last\n" },
    { .name = "plot", .fn = cmd_plot, .args = "KIND [SWEEP|PARAM…]", .args_min = 1,
      .args_max = OPT_ARGS_MAX, .options = OPTS(QUERY, OPT_METRIC, OPT_GOAL),
      .says = { { OPT_OUTPUT, "output format: table (default), svg, json, csv or tsv" },
                { OPT_GOAL, "min or max: whether low or high values are better" } },
      .summary = "Plot the results of a sweep in the terminal or as SVG",
      .text = "KIND is one of:\n"
              "  history [SWEEP…]           results in order, with the best so far\n"
              "  slice [SWEEP] [PARAM…]     results against each parameter\n"
              "  contour [SWEEP] [A B]      results against two parameters\n"
              "  curves [SWEEP]             learning curves of the objective or --metric\n"
              "  front [SWEEP]              two objectives, with the Pareto front\n"
              "  importance [SWEEP]         parameter importance\n"
              "  rungs [SWEEP]              steps at which trials were pruned\n"
              "  timeline [SWEEP]           trials on each agent over time\n\n"
              "The default is the last sweep. SWEEP can also be a run with children or an\n"
              "experiment, for which front takes two metrics: --metric A,B --goal max,min.\n\n"
              "Without a terminal, the plot is plain text, 80 columns wide. -o svg prints a\n"
              "figure for a paper, and -o json, csv and tsv print the plotted data.\n",
      .example = "  winnow plot history\n"
                 "  winnow plot slice last lr depth\n"
                 "  winnow plot curves digits --metric val_loss\n"
                 "  winnow plot contour study --metric auc --goal max -o svg > auc.svg\n" },
    { .name = "runs", .fn = cmd_runs, .args = "[REF]", .args_max = 1,
      .options = OPTS(QUERY, SEARCH, OPT_EXPERIMENT, OPT_PARENT, OPT_DESCENDANTS,
                      OPT_TREE, OPT_DEPTH, OPT_INTERNAL, LIST_OPTIONS),
      .says = { { OPT_QUIET, LIST_QUIET },
                { OPT_EXPERIMENT, "only runs of the experiment with this name or id (repeatable)" },
                { OPT_DESCENDANTS, "with --parent: all runs below it, at any depth" } },
      .summary = "List or search all runs, including those of MLflow clients",
      .text = "Lists runs with their params and metrics, newest first. REF limits the list to\n"
              "that sweep or run and its nested runs. --tree shows top-level runs, each with\n"
              "its number of children and their best value; name one or use --depth to expand\n"
              "them.\n\n"
              INTERNAL_TEXT "\n"
              TABLE_TEXT FILTER_TEXT REF_TEXT,
      .example = "  winnow runs --filter \"metrics.acc > 0.9 and tags.team = 'vision'\" -n 20\n"
                 "  winnow runs --order-by 'metrics.acc desc'\n"
                 "  winnow runs --tree\n"
                 "  winnow runs --tree last\n" },
    { .name = "compare", .fn = cmd_compare, .args = "RUN RUN…", .args_min = 2,
      .args_max = COMPARE_RUNS_MAX, .options = OPTS(QUERY, OPT_METRIC, OPT_GOAL, LIST_OPTIONS),
      .says = { { OPT_QUIET, LIST_QUIET }, GOAL_HELP },
      .summary = "Compare the parameters and metrics of runs side by side",
      .text = "The best value of the objective is marked with *. A sweep or an experiment is\n"
              "represented by its best run. With --metric or --goal, so is a parent whose\n"
              "children vary parameters.\n\n"
              REF_TEXT,
      .example = "  winnow compare last/3 last/17\n"
                 "  winnow compare study-a study-b --metric auc --goal max\n" },
    { .name = "lineage", .fn = cmd_lineage, .args = "[REF]", .args_max = 1,
      .options = OPTS(QUERY), .says = { { OPT_OUTPUT, "table (default) or json", "FORMAT" } },
      .summary = "Trace a model to its data and code, or data to its models",
      .text = "Prints what REF was made from, and what was made from it. REF is tried as these,\n"
              "in this order; a prefix selects one kind:\n\n"
              "  models:/   a model version: NAME/3, NAME/latest or NAME@ALIAS\n"
              "  runs:/     a sweep, trial, workflow or logged run (default: last)\n"
              "  data:      the name of an input or dataset, or 6 or more digits of its hash\n"
              "  ./ or /    a local file or directory, which is hashed\n",
      .example = "  winnow lineage digits@champion\n"
                 "  winnow lineage ./data/digits.csv -o json\n" },
    { .name = "report", .fn = cmd_report, .args = "[SWEEP]", .args_max = 1,
      .options = OPTS(QUERY, OPT_METRIC, OPT_GOAL),
      .says = { { OPT_OUTPUT, "output file (default report.html); - is stdout", "FILE" },
                GOAL_HELP },
      .summary = "Save a sweep as a self-contained HTML report",
      .text = "The report is the sweep's web page, and works offline. It contains up to 20,000\n"
              "trials, the best first, with curves and logs for the best 50 and for 10 failed\n"
              "trials.\n\n"
              LOGGED_TEXT REF_TEXT,
      .example = "  winnow report last -o digits.html\n" },
    { .name = "export", .fn = cmd_export, .args = "[SWEEP|RUN…]", .args_max = OPT_ARGS_MAX,
      .options = OPTS(TARGET, OPT_FORMAT, OPT_POINTS, OPT_FILTER, OPT_ORDER_BY,
                      DESCENDANTS_OPTIONS, OPT_MLFLOW, OPT_QUIET),
      .says = { { OPT_MLFLOW, "write an MLflow file store to this directory, such as mlruns" },
                { OPT_DEPTH, DESCENDANTS_DEPTH } },
      .summary = "Export runs or metrics as CSV, JSON lines or an MLflow store",
      .text = "Writes one line per run, with its params, metrics and tags, or with --points one\n"
              "line per metric point. A sweep exports its trials; without arguments, all runs\n"
              "are exported. The output is streamed, so its size is not limited.\n\n"
              "--descendants adds all runs below those, such as folds, repeats or the children\n"
              "of a logged parent. Each follows its parent, and has the columns parent_id,\n"
              "parent_name and depth.\n\n"
              "In all CSV and TSV output, text that a spreadsheet would run as a formula is\n"
              "prefixed with an apostrophe. `import` and `enqueue --file` remove it.\n\n"
              "--mlflow writes an mlruns directory that MLflow can open without a server:\n"
              "experiments, the model registry, prompts, and runs with their metrics, tags and\n"
              "artifacts. Arguments or --filter limit it to those runs and their nested runs.\n"
              "The directory must be new, empty or an earlier export. An earlier export is\n"
              "updated, and changes made there are preserved. The exit status is 1 if something\n"
              "was skipped because MLflow's file store cannot represent it.\n\n"
              FILTER_TEXT REF_TEXT,
      .example = "  winnow export last >trials.csv\n"
                 "  winnow export last --descendants --filter 'metrics.fold_loss > 0'\n"
                 "  winnow export last --points --format jsonl >curves.jsonl\n"
                 "  winnow export --mlflow mlruns\n" },
    ACCESS_COMMANDS,
    AUDIT_COMMANDS,
    MODELS_COMMAND,
    SERVE_COMMAND,
    SCORE_COMMAND,
    { .name = "metrics", .fn = cmd_metrics, .args = "RUN [KEY]", .args_min = 1,
      .args_max = 2, .options = OPTS(QUERY, OPT_ATTEMPT),
      .summary = "Show the latest metrics of a run, or the history of one metric",
      .text = "A trial that resumed from a checkpoint has points from several attempts.\n"
              "--attempt N shows the points of one attempt, and --attempt all those of every\n"
              "attempt.\n\n"
              REF_TEXT,
      .example = "  winnow metrics last/17 val-mlogloss -o csv\n" },
    { .name = "logs", .fn = cmd_logs, .args = "REF", .args_min = 1, .args_max = 1,
      .options = OPTS(TARGET, OPT_FOLLOW, OPT_ATTEMPT, OPT_GREP, OPT_CONTEXT, OPT_TAIL),
      .summary = "Print the stdout and stderr of trials",
      .text = "REF is a run or a sweep. For a sweep, each line is prefixed with the trial\n"
              "number (`17: `) and, after the first attempt, the attempt number (`17.2: `). By\n"
              "default the latest attempt is shown; --grep searches all attempts. --follow\n"
              "continues until the trial or sweep ends or its coordinator exits.\n\n"
              REF_TEXT,
      .example = "  winnow logs last/17 -f\n"
                 "  winnow logs last --grep 'Traceback|CUDA error' -C 5\n" },
    { .name = "artifacts", .fn = cmd_artifacts, .args = "RUN [PATH...]", .args_min = 1,
      .args_max = OPT_ARGS_MAX, .options = OPTS(QUERY, OPT_TO),
      .summary = "List or download the artifacts of a run",
      .text = "PATH is a file, a directory or a pattern such as 'models/e*.pt'; the default is\n"
              "all files. If RUN is a sweep, this covers all its trials, and --to creates one\n"
              "directory per trial. The state of a file is `here` (stored), `coming` (still on\n"
              "the agent) or `refused` (not enough space).\n\n"
              REF_TEXT,
      .example = "  winnow artifacts last/17\n"
                 "  winnow artifacts last/17 model.pt --to out\n"
                 "  winnow artifacts last/17 report.txt --to - | less\n" },
    { .name = "project", .fn = cmd_project, .args = "SWEEP [OTHER]", .args_min = 1,
      .args_max = 2, .options = OPTS(QUERY, OPT_TO),
      .says = { { OPT_TO, "copy the files to this new directory" } },
      .summary = "List, compare or download the project files of a sweep",
      .text = "OTHER is a directory or another sweep to compare with; the exit status is 1 if\n"
              "they differ. --to copies the files into a new directory.\n\n"
              REF_TEXT,
      .example = "  winnow project last\n"
                 "  winnow project last .\n"
                 "  winnow project svm --to old-svm\n" },
    { .name = "explain", .fn = cmd_explain, .args = "[REF]", .args_max = 1,
      .options = OPTS(QUERY),
      .summary = "Explain why a sweep or trial is waiting, failed or ended",
      .text = "REF is a sweep or a trial; the default is the last sweep. Prints its state, the\n"
              "reason, and the command that would change it. The history follows, with the\n"
              "agent and outcome of each attempt and the last output of a failed attempt. It\n"
              "works whether or not a coordinator is running. Times are local.\n\n"
              REF_TEXT,
      .example = "  winnow explain last\n"
                 "  winnow explain last/17\n" },
    { .name = "replay", .fn = cmd_replay, .args = "[SWEEP]", .args_max = 1,
      .options = OPTS(OPT_HOME, OPT_OUTPUT, OPT_CHECK),
      .summary = "List the events of a sweep, or verify its decisions",
      .text = "--check recomputes every sampler suggestion and pruner decision from the data\n"
              "stored before it, compares them bit for bit, and replays all events in a new\n"
              "scheduler. It only reads the home, so it is safe while sweeps are running.\n\n"
              "Exit status: 0 if there are no differences, 1 if any are listed.\n\n"
              REF_TEXT,
      .example = "  winnow replay last --check\n" },
    { .name = "log", .fn = cmd_log, .raw = true,
      .summary = "Log a metric, param, tag or artifact from inside a trial" },
    { .name = "suggest", .fn = cmd_suggest, .raw = true,
      .summary = "Get a parameter's value from inside a trial" },
    { .name = "should-stop", .fn = cmd_should_stop, .raw = true,
      .summary = "Check from inside a trial whether it should stop early" },
    { .name = "rm", .fn = cmd_rm, .args = "RUN …", .args_min = 1, .args_max = OPT_ARGS_MAX,
      .options = OPTS(TARGET, OPT_DRY_RUN),
      .summary = "Permanently delete sweeps or MLflow runs and their files",
      .text = "A sweep must have ended, and is deleted with all its trials. The source of a\n"
              "registered model cannot be deleted until that model version is.\n\n"
              REF_TEXT,
      .example = "  winnow rm digits --dry-run\n" },
    { .name = "gc", .fn = cmd_gc, .options = OPTS(QUERY, OPT_DRY_RUN, OPT_DELETED),
      .summary = "Delete project packages and inputs that no sweep uses",
      .text = "Packages uploaded in the last hour are kept, because a new sweep may be about to\n"
              "use them. With --deleted, it first purges runs and experiments that were marked\n"
              "as deleted, which frees their files and names.\n",
      .example = "  winnow gc --dry-run\n  winnow gc --deleted 30d\n" },
    { .name = "backup", .fn = cmd_backup, .args = "DIR", .args_min = 1, .args_max = 1,
      .options = OPTS(OPT_HOME, OPT_KEEP_GOING),
      .says = { { OPT_KEEP_GOING, "save the copy even if it is damaged" } },
      .summary = "Back up a home, even while sweeps are running",
      .text = "Creates DIR as a snapshot of the home. To restore, use it as --home. Trials that\n"
              "were running restart, or resume from their checkpoints.\n\n"
              "The database, artifacts and packages of the copy are verified. If any is damaged\n"
              "or missing, DIR is not created and the exit status is 1. Artifacts that are\n"
              "still being uploaded, or are deleted during the backup, only cause a warning.\n",
      .example = "  winnow backup /mnt/backup/lab-monday\n" },
    { .name = "move-home", .fn = cmd_move_home, .args = "[DIR]", .args_max = 1,
      .options = OPTS(OPT_HOME),
      .summary = "Convert a local home to a shared home that any node can use",
      .text = "Moves the home to DIR and converts it, with all sweeps, files and keys. Stop its\n"
              "coordinator first. Earlier releases cannot open a shared home.\n\n"
              "Without DIR, the home is converted in place. The exception is a home that an\n"
              "earlier release put on the local disk because the project is on a network file\n"
              "system; that home moves to ./.winnow.\n",
      .example = "  winnow move-home\n  winnow move-home --home /var/tmp/lab /scratch/me/lab\n" },
    { .name = "offload", .fn = cmd_offload, .args = "[s3://BUCKET/PREFIX]", .args_max = 1,
      .options = OPTS(OPT_HOME, OPT_UNDO, OPT_QUIET),
      .says = { { OPT_UNDO, "move all artifacts back and stop using the bucket" } },
      .summary = "Move artifacts to an S3 bucket",
      .text = "Later artifacts of this home are also stored there, as with\n"
              "`winnow coordinator --artifacts`. All commands and MLflow clients find them as\n"
              "before. Run it again to continue after an interruption. Credentials are read\n"
              "from the standard AWS variables and files (AWS_ACCESS_KEY_ID,\n"
              "~/.aws/credentials, …) and are never stored.\n",
      .example = "  winnow offload s3://lab/winnow\n"
                 "  winnow offload --undo\n" },
    { .name = "keygen", .fn = cmd_keygen, .args = "NAME", .args_min = 1, .args_max = 1,
      .options = OPTS(OPT_HOME, OPT_USER),
      .says = { { OPT_USER, "the user whose permissions the key has (default: the user called NAME)" } },
      .summary = "Create an authentication key for an agent or client",
      .text = "Prints the path of the key file to copy to the other machine or user. The first\n"
              "key also creates the coordinator's key pair. From the coordinator's next start,\n"
              "every TCP connection requires a key. A key without a user has access to\n"
              "everything except administration. To revoke a key, delete\n"
              "HOME/keys/agents/NAME.pub.\n",
      .example = "  winnow keygen node7 --home lab\n"
                 "  winnow keygen alice-laptop --user alice --home lab\n" },
    { .name = "doctor", .fn = cmd_doctor, .options = OPTS(OPT_HOME, OPT_OUTPUT),
      .summary = "Check this machine and the home for problems",
      .text = "Checks resource limits, free space and the database, and verifies the hashes of\n"
              "all artifacts and packages. Artifacts in a bucket are checked for up to 10\n"
              "seconds.\n\n"
              "Exit status: 0 if no check failed, 1 otherwise.\n",
      .example = "  winnow doctor --home lab\n" },
    { .name = "chaos", .fn = cmd_chaos, .args = "FILE", .args_min = 1, .args_max = 1,
      .options = OPTS(OPT_SEED, OPT_AGENTS, OPT_SLOTS, OPT_KILLS, OPT_PARTITIONS,
                      OPT_FULL_DISK, OPT_LEASE, OPT_HOME, OPT_QUIET, OPT_OUTPUT),
      .says = { { OPT_HOME, "new directory for the home (default: a temporary one)" },
                { OPT_SLOTS, "concurrent trials per agent (default 2)" },
                { OPT_LEASE, "reassign the trials of an agent that is silent this long (default 2s)" } },
      .summary = "Test fault tolerance by running a sweep under injected failures",
      .text = "Runs the sweep on a coordinator and agents in separate processes. Meanwhile it\n"
              "randomly kills (SIGKILL), suspends (SIGSTOP, for longer than the lease) and\n"
              "restarts them, and cuts or stalls their connections. It then audits the store\n"
              "against a record that the trials wrote independently: every trial ended once,\n"
              "every printed point is stored once, nothing else is stored, and no process is\n"
              "left.\n\n"
              "--full-disk also fills the disk at intervals. The home must then be on its own\n"
              "file system, such as a tmpfs.\n\n"
              "The default home is a temporary directory, which is kept only if the audit\n"
              "fails. A home given with --home must be new, and is always kept. The seed\n"
              "determines the target, duration and position of each fault, but not what a\n"
              "process was doing at that moment.\n\n"
              "Exit status: 0 passed; 1 the audit failed, or trials fail without any fault; 2\n"
              "invalid sweep file; 130 interrupted.\n",
      .example = "  winnow chaos examples/liblinear-digits/sweep.yaml --seed 7\n" },
    { .name = "chaos-trial", .fn = cmd_chaos_trial, .hidden = true, .raw = true,
      .summary = "Run and record a trial of `winnow chaos`" },
    { .name = "coordinator-job", .fn = cmd_coordinator_job, .hidden = true, .args = "STEP [STATUS]",
      .args_min = 1, .args_max = 2, .options = OPTS(OPT_HOME),
      .summary = "Run a step of a detached coordinator's batch job" },
    { .name = "complete", .fn = cmd_complete, .hidden = true, .raw = true,
      .summary = "Print shell completions" },
    { .name = "manual", .fn = cmd_manual, .hidden = true, .args = "DIR", .args_min = 1,
      .args_max = 1,
      .summary = "Write the manual pages to a directory" },
    { .name = "points-of", .fn = cmd_points_of, .hidden = true, .options = OPTS(TARGET),
      .summary = "Print the metric histories of the runs on stdin, for the Python module" },
    EVALUATE_COMMAND,
    WORKER_COMMAND,
    { .name = "with-python", .fn = cmd_with_python, .hidden = true, .raw = true,
      .summary = "Run a Python interpreter that imports this program's Python packages" },
    { .name = "version", .fn = cmd_version, .options = OPTS(OPT_OUTPUT),
      .summary = "Print the versions of winnow, its protocol, store and libraries",
      .example = "  winnow version -o json\n" },
};
/* clang-format on */

const struct verb *commands_list(size_t *len)
{
    *len = ARRAY_LEN(commands);
    return commands;
}

const struct verb *commands_find(const char *name)
{
    for (size_t i = 0; i < ARRAY_LEN(commands); i++) {
        if (strcmp(commands[i].name, name) == 0) {
            return &commands[i];
        }
    }
    return NULL;
}
