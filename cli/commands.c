/* SPDX-License-Identifier: Apache-2.0 */
/* commands.c – the one table of verbs: what each takes, does and says of itself.
 * Does not know how any of them does it. */
#include "cli/commands.h"

#include <string.h>

#include "cli/io/cmd.h"
#include "cli/io/where_options.h"
#include "cli/offer.h"
#include "cli/pool/pool_options.h"
#include "cli/tables/list.h"

#define PLACE OPT_HOME, OPT_CONNECT, OPT_KEY
#define LOOK  PLACE, OPT_OUTPUT

#define START_OPTIONS OPT_DETACH, OPT_COORDINATOR, OPT_COORDINATOR_ARGS

#define CHECK_OPTIONS                                                                  \
    OPT_DATA, OPT_LABEL, OPT_AGAINST, OPT_REQUIRE, OPT_ALIAS, OPT_ENV, OPT_HTTP,       \
        OPT_QUIET

#define SEARCH OPT_FILTER, OPT_ORDER_BY, OPT_LIMIT, OPT_PAGE

#define FILTER_TEXT                                                                    \
    "Conditions are joined by AND: metrics.NAME, params.NAME and tags.NAME (names "    \
    "with"                                                                             \
    "\n"                                                                               \
    "other signs in `…`), or status, start_time, state, value, … (see "            \
    "docs/reference/search.md);\n"                                                     \
    "= != > >= < <= LIKE ILIKE IN IS NULL. Texts stand in quotes. The grammar is "     \
    "MLflow's.\n\n"

#define TABLE_TEXT                                                                     \
    "What is the same in all rows stands above the table, and what the screen has "    \
    "no\n"                                                                             \
    "room for is named below. On a terminal long tables come a page at a time, "       \
    "through\n"                                                                        \
    "$PAGER or less.\n\n"

#define REF_TEXT                                                                       \
    "SWEEP is an id, a unique prefix of 6 or more digits, a name (the newest sweep "   \
    "of\n"                                                                             \
    "it) or `last`. A run is an id, such a prefix, or SWEEP/NUMBER, as last/17.\n"

/* clang-format off */
static const struct verb verbs[] = {
    { .name = "init", .fn = cmd_init, .raw = true, .args = "[-o FILE] [--force] COMMAND...",
      .summary = "write a sweep file for a program, from its own help",
      .text = "Asks the program for its --help, without a terminal and for at most 30 seconds, and\n"
              "writes sweep.yaml with its hyperparameters and likely ranges around their defaults.\n"
              "Values given with COMMAND are used instead of the defaults. COMMAND can also be an\n"
              "MLproject file, or a folder with one, and an entry point.\n"
              "\n"
              "With --from instead of COMMAND it writes the sweep that follows SWEEP: ranges are\n"
              "widened where the best value is on a bound and narrowed where the results allow,\n"
              "parameters without effect are fixed, and the best trial is the guess. If\n"
              "sweep.yaml exists, the file is named after the new sweep.\n"
              "\n"
              "  -o, --output FILE      write FILE instead; - is standard output\n"
              "  --force                replace a file that is there\n"
              "  --from SWEEP           follow that sweep; also takes --home, --connect and --key\n"
              "  --name NAME            with --from: name of the new sweep (default SWEEP-2)\n",
      .example = "  winnow init python train.py --data digits\n"
                 "  winnow init -o lab.yaml ./train\n"
                 "  winnow init --from last -o next.yaml\n" },
    { .name = "convert", .fn = cmd_convert, .args = "FILE", .args_min = 1, .args_max = 1,
      .summary = "print a sweep file made of a W&B or NNI one",
      .text = "FILE is the sweep.yaml of W&B, or the search_space.json or config.yml of NNI; - is\n"
              "standard input. What has no counterpart is said on stderr and in comments.\n",
      .example = "  winnow convert wandb.yaml >sweep.yaml\n" },
    { .name = "run", .fn = cmd_run, .args = "FILE [-- ARG...]", .args_min = 1,
      .args_max = OPT_ARGS_MAX,
      .options = OPTS(OPT_HOME, OFFER_OPTIONS, CACHE_OPTIONS, OPT_NEW, OPT_HTTP, OPT_QUIET,
                      OPT_ARTIFACTS, OPT_ARTIFACT_QUOTA, OPT_LOG_LIMIT, OPT_LOG_AGE, OPT_POOL,
                      OPT_LISTEN, POOL_OPTIONS, START_OPTIONS),
      .says = { OPT_HTTP, "address of the web page (default 127.0.0.1:5000 or a free port), or none" },
      .summary = "sweep here and now; running it again resumes",
      .text = "Starts a coordinator and an agent in one process, shows progress, and prints the\n"
              "best trial at the end. A sweep of that name that is unfinished goes on; one that\n"
              "is finished is shown. The first Ctrl-C lets running trials end, a second stops\n"
              "them; the sweep can be resumed either way.\n"
              "\n"
              "With --pool trials run in jobs of a batch system, which share this folder, and not\n"
              "on this machine. What follows -- goes to its own command, as sbatch. When the sweep\n"
              "ends, or at a second Ctrl-C, its jobs are cancelled. After TERM or the loss of the\n"
              "terminal they keep running, and the same command continues with them.\n"
              "\n"
              "With --detach the sweep needs no terminal. With a pool of Slurm, PBS or LSF the\n"
              "coordinator then runs as a job with one CPU, which resubmits itself before its time\n"
              "limit and after a crash; otherwise it runs in the background on this machine.\n"
              "Running the same command again attaches to the sweep.\n"
              "\n"
              "Exit status: 0 finished, 1 failed, stopped or paused itself, 2 wrong file,\n"
              "130 interrupted.\n",
      .example = "  winnow run examples/xgboost-digits/sweep.yaml --slots 2\n"
                 "  winnow run sweep.yaml --pool slurm -- --account=lab\n"
                 "  winnow run sweep.yaml --pool slurm --time 4h --detach\n" },
    { .name = "plan", .fn = cmd_plan, .args = "FILE", .args_min = 1, .args_max = 1,
      .options = OPTS(LOOK, OPT_SIMULATE, OPT_RULES, OPT_TRIALS, OPT_PARALLEL, OPT_SEEDS,
                      OPT_FROM, OPT_TRY, OPT_HTTP),
      .says = { OPT_FROM, "replay the learning curves of this sweep, as with --simulate" },
      .summary = "check a sweep file; print it with defaults, size and first commands",
      .text = "With --try it runs the first trial as `run` would, for a minute at most, and keeps\n"
              "nothing: it shows the command, the last lines, and each metric with the line that it\n"
              "was read from, and says what to change if the objective is not among them.\n"
              "\n"
              "With --simulate it prints instead what early stopping would have saved and lost\n"
              "on trainings that were recorded whole: the file's `stop` and, if asked for, other\n"
              "rules. CURVES is what `winnow export --points` writes, a table with the columns\n"
              "config, step, value and perhaps seconds (since the start), or JSON lines of such\n"
              "points or of whole curves, as\n"
              "{\"id\": 1, \"steps\": [1, 2], \"values\": [0.5, 0.6]}. Of them N trials are drawn,\n"
              "so many run at once, and the best of those that ran to their end is compared with\n"
              "the best of all: the median, worst and mean gap over the seeds. With --from the\n"
              "curves are those of an earlier sweep's finished trials.\n",
      .example = "  winnow plan examples/xgboost-digits/sweep.yaml\n"
                 "  winnow plan sweep.yaml --try\n"
                 "  winnow plan sweep.yaml --simulate curves.csv --rules 'all; asha, min: 5'\n" },
    { .name = "coordinator", .fn = cmd_coordinator,
      .options = OPTS(OPT_HOME, OPT_LISTEN, OPT_INVITE, OPT_SHARE, OPT_LEASE, OPT_HTTP,
                      OPT_HTTP_TOKEN_FILE, OPT_HTTP_PREFIX, OPT_USER_SLOTS, OPT_ARTIFACTS,
                      OPT_ARTIFACT_QUOTA, OPT_LOG_LIMIT, OPT_LOG_AGE),
      .summary = "serve a home: suggest trials, hand them to agents, keep the results",
      .text = "Prints one line on stdout when it is ready. Without keys it listens on loopback\n"
              "only, and only to you and root; with keys to their holders, see `winnow keygen`.\n"
              "With --invite it makes its key if it has none, listens on all addresses, and prints\n"
              "a second line, to be typed on other machines; see `winnow invite`.\n"
              "MLflow's clients use it as their tracking server:\n"
              "MLFLOW_TRACKING_URI=http://127.0.0.1:5000. SIGTERM and SIGINT end it; agents keep running their\n"
              "trials and reconnect when it is back.\n",
      .example = "  winnow coordinator --home lab --listen tcp://127.0.0.1:5570\n" },
    { .name = "invite", .fn = cmd_invite,
      .options = OPTS(OPT_HOME, OPT_FOR, OPT_USES, OPT_ADDRESS),
      .summary = "print the line that starts an agent on another machine",
      .text = "The line holds a token: the coordinator's addresses, its public key, and a secret\n"
              "that is worth nothing when the time is over or so many agents have joined. Each of\n"
              "them gets a key of its own, which goes on working. Runs on the coordinator's machine.\n",
      .example = "  winnow invite --home lab\n"
                 "  winnow invite --for 3d --uses 1000\n"
                 "  winnow invite --address lab.example.org:15570\n" },
    { .name = "agent", .fn = cmd_agent,
      .options = OPTS(OPT_JOIN, OPT_CONNECT, OPT_KEY, OPT_WORK_DIR, OPT_TIME, OPT_LEAD_TIME,
                      OPT_IDLE_EXIT, OFFER_OPTIONS, OPT_NODES, CACHE_OPTIONS),
      .says = { OPT_CONNECT, "the coordinator to work for, tcp://HOST:PORT (WINNOW_CONNECT)" },
      .summary = "work: run the trials of a coordinator on this machine",
      .text = "Keeps trying when the coordinator cannot be reached. SIGTERM or SIGINT ends its\n"
              "trials (TERM, grace, KILL), reports them, and says goodbye, so that they start\n"
              "again elsewhere at once.\n"
              "\n"
              "With --join it gets a key of its own and keeps it in its work-dir, where it finds it\n"
              "again: the same line, or `winnow agent` alone, starts it for as long as you like.\n",
      .example = "  winnow agent --connect tcp://10.0.0.5:5570 --slots 4 --key node7.key\n" },
    { .name = "submit", .fn = cmd_submit, .args = "FILE", .args_min = 1, .args_max = 1,
      .options = OPTS(PLACE, OPT_FOLLOW, OPT_NEW, OPT_QUIET),
      .summary = "give a sweep to a running coordinator and print its id",
      .text = "Submitting the same file again is safe: it gives the same sweep. With --follow it\n"
              "shows progress and returns as `winnow run` does.\n",
      .example = "  winnow submit sweep.yaml --connect tcp://127.0.0.1:5570 --follow\n" },
    { .name = "ask-tell", .fn = cmd_ask_tell, .args = "FILE", .args_min = 1,
      .args_max = 1, .options = OPTS(OPT_HOME, OPT_NEW),
      .summary = "suggest trials to a program of yours, by lines of JSON",
      .text = "No agents: you evaluate the trials. One JSON object a line on stdin, one answer a\n"
              "line on stdout, in order; many requests may be sent at once. Command, project and\n"
              "budget are optional in the file. Without --home the study lives in memory; with it\n"
              "every answer is on disk when you see it, and the study goes on when started again.\n"
              "\n"
              "  {\"ask\":true}                           {\"trial\":0,\"params\":{\"x\":0.5}}, or\n"
              "                                         {\"wait\":\"outstanding\"}, {\"done\":\"budget\"}\n"
              "  {\"report\":0,\"step\":1,\"value\":0.5}    {\"trial\":0,\"stop\":false}\n"
              "  {\"tell\":0,\"value\":0.93}              {\"ok\":true}\n"
              "  {\"tell\":0,\"values\":{\"a\":1,\"b\":2}}  {\"ok\":true}, with several objectives\n"
              "  {\"tell\":0,\"state\":\"failed\"}         {\"ok\":true}\n"
              "  {\"best\":true}                       {\"trial\":0,\"value\":0.93}\n"
              "\n"
              "A report takes \"values\" too: send further objectives and constraints early.\n"
              "After \"stop\":true, end the trial with {\"tell\":0,\"state\":\"pruned\"}.\n"
              "Anything else is answered with {\"error\":…}. After a restart trials that were not\n"
              "told are handed out first, as a further attempt. The end of the input ends it.\n",
      .example = "  winnow ask-tell sweep.yaml --home lab\n" },
    { .name = "pause", .fn = cmd_pause, .args = "SWEEP", .args_min = 1, .args_max = 1,
      .options = OPTS(LOOK), .summary = "start nothing new; running attempts go on",
      .text = REF_TEXT, .example = "  winnow pause last\n" },
    { .name = "resume", .fn = cmd_resume, .args = "SWEEP", .args_min = 1, .args_max = 1,
      .options = OPTS(LOOK, OFFER_OPTIONS, CACHE_OPTIONS, OPT_HTTP, OPT_QUIET, START_OPTIONS),
      .summary = "go on with a paused or interrupted sweep",
      .text = "If no coordinator runs in the home, the sweep continues as with `winnow run`: in the\n"
              "pool that it was last started with, or on this machine if it had none or if --slots\n"
              "is given.\n"
              "\n" REF_TEXT,
      .example = "  winnow resume last\n" },
    { .name = "stop", .fn = cmd_stop, .args = "SWEEP", .args_min = 1, .args_max = 1,
      .options = OPTS(LOOK, OPT_DRAIN),
      .summary = "end a sweep: cancel what is queued, end what runs",
      .text = "Running attempts get TERM, the file's grace, KILL; with --drain they end by\n"
              "themselves.\n\n" REF_TEXT,
      .example = "  winnow stop last --drain\n" },
    { .name = "agents", .fn = cmd_agents, .options = OPTS(LOOK),
      .summary = "list agents with what they offer and run",
      .text = "`state` is working, idle, draining, drained, leaving, set aside (all failed there;\n"
              "`winnow explain` says more) or away: its connection is lost.\n",
      .example = "  winnow agents --connect tcp://127.0.0.1:5570\n" },
    { .name = "drain", .fn = cmd_drain, .args = "AGENT", .args_min = 1, .args_max = 1,
      .options = OPTS(LOOK, OPT_UNDO),
      .says = { OPT_UNDO, "let it have work again" },
      .summary = "give an agent nothing new, so that its machine can be serviced",
      .text = "What runs there ends by itself. It stays so, whatever is restarted, until --undo.\n"
              "AGENT is as in `winnow agents`, or how it begins.\n",
      .example = "  winnow drain node7\n"
                 "  winnow drain node7 --undo\n" },
    { .name = "pool", .fn = cmd_pool, .args = "[add KIND | start NAME | stop NAME | remove NAME] [-- ARG...]",
      .args_max = OPT_ARGS_MAX,
      .options = OPTS(LOOK, OPT_NAME, OPT_SLOTS, POOL_OPTIONS, OPT_IDLE_EXIT, OPT_DRY_RUN),
      .summary = "run agents in jobs of a batch system, as many as trials wait for",
      .text = "Without arguments it lists pools and their jobs, and says what each waits for.\n"
              "A pool asks its site for jobs while trials wait that they could run, and gives\n"
              "them back when there is nothing to do. What follows -- goes to the site's own\n"
              "command, as sbatch. `stop` asks for no more, `start` asks again, and `remove`\n"
              "ends the jobs, too: their trials save and go on elsewhere.\n",
      .example = "  winnow pool add slurm --partition short --time 1h --max-jobs 20 -- --account=lab\n"
                 "  winnow pool add slurm --dry-run\n"
                 "  winnow pool\n" },
    { .name = "confirm", .fn = cmd_confirm, .args = "SWEEP", .args_min = 1, .args_max = 1,
      .options = OPTS(LOOK, OPT_TOP, OPT_REPEATS, OFFER_OPTIONS, CACHE_OPTIONS, OPT_HTTP,
                      OPT_QUIET),
      .says = { OPT_TOP, "so many of the best trials (default 5)" },
      .summary = "run the best trials again, and say whether the winner is one by luck",
      .text = "Each has runs with seeds of their own until it has so many besides its first one,\n"
              "which may have been lucky. With a home that no process holds, they run here.\n"
              "\n" REF_TEXT,
      .example = "  winnow confirm last -k 5 --repeats 5\n" },
    { .name = "reproduce", .fn = cmd_reproduce, .args = "RUN", .args_min = 1, .args_max = 1,
      .options = OPTS(LOOK, OFFER_OPTIONS, CACHE_OPTIONS, OPT_CURRENT, OPT_HTTP, OPT_QUIET),
      .summary = "run a trial once more and say what differs",
      .text = "A new sweep of one trial runs with the parameters and the project's files that\n"
              "RUN had, without early stopping. Then the metrics are compared point by point, and\n"
              "so are host, environment and the project's files of then and now. With --current\n"
              "the files of now run instead. It runs here, or at the agents of the coordinator\n"
              "that holds the home.\n"
              "\n"
              "Exit status: 0 the same metrics, 1 others.\n"
              "\n" REF_TEXT,
      .example = "  winnow reproduce last/3\n" },
    { .name = "retry", .fn = cmd_retry, .args = "SWEEP [TRIAL...]", .args_min = 1,
      .args_max = 1 + RETRY_RANGES_MAX,
      .options = OPTS(LOOK, OPT_STATE, OPT_WHERE, OPT_DRY_RUN),
      .summary = "run failed or cancelled trials again",
      .text = "The same trials, with the same numbers and parameters, run as new attempts; their\n"
              "limits of run.retry begin anew. Without more, these are all failed trials. TRIAL\n"
              "is a number or a range, as 7 or 3-9, and may be cancelled too. --state is failed,\n"
              "cancelled or failed,cancelled. A sweep that had ended runs again until they are\n"
              "done; a used-up budget does not stop them, and nothing else is begun. A paused\n"
              "sweep stays paused. With a home that no process holds they wait for `resume`.\n"
              "\n"
              "EXPR is as `when` in the sweep file, over the parameters and three words: `state`,\n"
              "`number`, and `end`, which says how the newest attempt ended: exited (status 0\n"
              "without the objective), failed, cancelled, lost, preempted, timeout or oom.\n"
              "\n" REF_TEXT,
      .example = "  winnow retry last\n"
                 "  winnow retry last 3 7-9\n"
                 "  winnow retry svm --where 'end in [lost, oom] and C > 10' --dry-run\n" },
    { .name = "edit", .fn = cmd_edit, .args = "SWEEP [FILE]", .args_min = 1, .args_max = 2,
      .options = OPTS(LOOK, OPT_SET, OPT_UNSET, OPT_RESUME, OPT_DRY_RUN),
      .says = { OPT_SET, "change one key, as budget.trials=500 (repeatable)" },
      .summary = "change the file of a sweep: budget, space, run options, …",
      .text = "Takes a whole new sweep file (- is standard input), or changes single keys, named\n"
              "as in the file, with values in YAML: --set 'space.C={float: [0.1, 10]}'. With\n"
              "neither, $VISUAL or $EDITOR opens the present file. The sweep keeps all versions\n"
              "of its file (`winnow show SWEEP --revisions`) and all trials.\n"
              "\n"
              "Running attempts go on with the file they began with. Queued trials whose points\n"
              "the new space does not allow are cancelled. A finished sweep runs again when its\n"
              "budget is no longer used up; a paused one stays paused without --resume, and one\n"
              "that was stopped or has failed is edited only with it. The name, the objective\n"
              "and the space of a grid cannot be edited. --dry-run says what would change.\n"
              "\n" REF_TEXT,
      .example = "  winnow edit last --set budget.trials=500 --set run.parallel=4\n"
                 "  winnow edit svm --set 'space.C={float: [1e-4, 1e4], scale: log}' --dry-run\n"
                 "  winnow edit svm sweep.yaml\n" },
    { .name = "enqueue", .fn = cmd_enqueue, .args = "SWEEP [NAME=VALUE …]",
      .args_min = 1, .args_max = OPT_ARGS_MAX, .options = OPTS(LOOK, OPT_FILE),
      .summary = "try a point of your own next",
      .text = "Gives every active parameter a value, or takes many points from a file (JSON lines\n"
              "of parameters, or a table as for `winnow import`). All of them are taken or, if\n"
              "one does not fit, none.\n"
              "They run before the sampler's points and beyond the budget; an ended sweep goes\n"
              "on for them. Prints the trials.\n\n" REF_TEXT,
      .example = "  winnow enqueue last lr=0.1 kernel=rbf\n"
                 "  winnow enqueue last --file points.jsonl\n" },
    { .name = "import", .fn = cmd_import, .args = "[SWEEP [FILE]]", .args_max = 2,
      .options = OPTS(LOOK, OPT_FROM, OPT_RELATED, OPT_METRIC, OPT_GOAL,
                      OPT_MLFLOW, OPT_EXPERIMENT, OPT_ARTIFACTS,
                      OPT_DRY_RUN, OPT_QUIET),
      .says = { OPT_ARTIFACTS, "where the files of MLflow's runs are", "DIR" },
      .summary = "give a sweep earlier results to learn from, or copy runs from MLflow",
      .text = "With --mlflow everything comes over that a store of MLflow holds: experiments, runs\n"
              "with their ids, histories of metrics, files, the model registry. PLACE is its\n"
              "database (mlflow.db), a folder mlruns, or the URL of its server, which is asked with\n"
              "MLFLOW_TRACKING_TOKEN, or MLFLOW_TRACKING_USERNAME and _PASSWORD. Doing it again\n"
              "brings what is new. With --experiment the registry stays out. Exit status: 1 when\n"
              "something was left out; it is named.\n"
              "\n"
              "Otherwise it takes results from another sweep with the same objective, or from a\n"
              "file (- is stdin): JSON lines of {\"params\": {…}, \"value\": 0.9}, or a table with a\n"
              "column for each parameter (NAME or params.NAME) and `value`, or the objective under\n"
              "its own name or that of --metric. What `winnow trials` and `winnow export` write\n"
              "fits, and so do the tables of Optuna, Ax, MLflow, scikit-learn (cv_results_), Ray\n"
              "Tune and spreadsheets: between commas, semicolons or tabs, with decimal commas if no\n"
              "number has a point. Optional: `step`, and columns such as `state`, `status`, `error`\n"
              "or `success`. Failed and unfinished trials and points outside the sweep's space are\n"
              "counted and left out; if nothing is left, that is an error. Imported results are no\n"
              "trials and count in no budget.\n"
              "\n"
              "The sampler trusts these values, so this is only for continuing the same task. If the\n"
              "data, the model or the metric differs, pass --related: a few of the best points run\n"
              "again as trials, and their old values are ignored. The old space may differ.\n"
              "\n"
              "To import before the first trial, name the source in the sweep file:\n"
              "  import: {sweep: OLD}      or      import: {file: old.csv, related: true}\n\n"
              REF_TEXT,
      .example = "  winnow import last old-results.csv\n"
                 "  winnow import wide --from narrow\n"
                 "  winnow import cifar100 --from cifar10 --related\n"
                 "  winnow import last cv.csv --related --metric mean_test_score --goal max\n"
              "  winnow import --mlflow mlflow.db --home lab\n" },
    { .name = "ls", .fn = cmd_ls, .options = OPTS(LOOK, LIST_OPTIONS),
      .says = { OPT_QUIET, LIST_QUIET },
      .summary = "list sweeps, newest first", .example = "  winnow ls -o json\n" },
    { .name = "show", .fn = cmd_show, .args = "[REF]", .args_max = 1,
      .options = OPTS(LOOK, OPT_REVISIONS),
      .summary = "show a sweep, or a trial with its attempts",
      .text = "REF is a sweep or a run; without it the last sweep.\n\n" REF_TEXT,
      .example = "  winnow show last/17\n" },
    { .name = "trials", .fn = cmd_trials, .args = "[SWEEP]", .args_max = 1,
      .options = OPTS(LOOK, SEARCH, OPT_STATE, LIST_OPTIONS),
      .says = { OPT_QUIET, LIST_QUIET },
      .summary = "list the trials of a sweep (default: the last), or search them",
      .text = TABLE_TEXT FILTER_TEXT REF_TEXT,
      .example = "  winnow trials last --state failed\n"
                 "  winnow trials last --columns trial,lr,value,cause\n"
                 "  winnow trials last --columns lr,val_loss,system/memory_peak_mb\n"
                 "  winnow trials --filter 'params.lr < 0.01 and value > 0.9' --order-by 'value desc' -n 10\n"
                 "  winnow trials -o csv >trials.csv\n" },
    { .name = "top", .fn = cmd_top, .args = "[SWEEP]", .args_max = 1,
      .options = OPTS(PLACE), .summary = "watch sweeps and their trials on one screen, and steer them",
      .text = "Shows all sweeps, and of one (default: the last) the best value so far, its pace and\n"
              "the time left, agents, the newest failures, and the trials. Keys sort and filter\n"
              "them, open a trial's learning curve and log, and pause, end or retry; ? lists them.\n"
              "q quits, and sweeps go on. Without a terminal it prints one page and ends.\n"
              "\n" REF_TEXT,
      .example = "  winnow top\n  winnow top digits --connect tcp://lab:5570\n" },
    { .name = "best", .fn = cmd_best, .args = "[SWEEP]", .args_max = 1,
      .options = OPTS(LOOK, OPT_TOP, OPT_EXPECTED, OPT_PREFER, LIST_OPTIONS),
      .says = { OPT_QUIET, LIST_QUIET },
      .summary = "show the best trial of a sweep (default: the last)",
      .text = "-k shows so many in a table, the best first. Of a sweep with several objectives it\n"
              "shows the front: the trials that no other beats in all of them. --prefer chooses\n"
              "one of these: where its conditions hold, the first objective decides.\n"
              "\n"
              "Where the same point gives another value each time, the best value is partly luck.\n"
              "--expected judges each trial by those around it, too; `winnow confirm` runs the\n"
              "best ones again.\n"
              "\n" REF_TEXT,
      .example = "  winnow best last -k 10\n"
                 "  winnow best last --expected\n"
                 "  winnow best last --prefer 'latency < 20'\n"
                 "  winnow best last -o json\n" },
    { .name = "importance", .fn = cmd_importance, .args = "[SWEEP [PARAMETER [PARAMETER]]]",
      .args_max = 3, .options = OPTS(LOOK, OPT_FAST, OPT_METRIC),
      .summary = "say which parameters matter, and what one or two of them do",
      .text = "Importance is a parameter's share of all that moves the result in the space, other\n"
              "parameters averaged out; `about` is its 90 % interval. Interactions of two\n"
              "parameters are listed below. Parameters that only some trials have are judged\n"
              "among these. Stopped trials count with a forecast of their final value. Each\n"
              "objective gets its own result; --metric selects one.\n"
              "\n"
              "With PARAMETER it lists the mean result along its values, or over those of two;\n"
              "where `trials` is 0 it is a guess.\n"
              "\n" REF_TEXT,
      .example = "  winnow importance last\n"
                 "  winnow importance last lr\n" },
    { .name = "failures", .fn = cmd_failures, .args = "[SWEEP]", .args_max = 1,
      .options = OPTS(LOOK),
      .summary = "group failed trials by cause, and say what they have in common",
      .text = "A condition is named only if chance would hardly give one as good. Results that are\n"
              "infinite, or far from all others, are the cause `diverged`.\n"
              "\n" REF_TEXT,
      .example = "  winnow failures last\n" },
    { .name = "plot", .fn = cmd_plot, .args = "KIND [SWEEP|PARAM…]", .args_min = 1,
      .args_max = OPT_ARGS_MAX, .options = OPTS(LOOK, OPT_METRIC),
      .summary = "draw what a sweep found, in the terminal",
      .text = "KIND is one of\n"
              "  history [SWEEP…]           results in order, with the best so far\n"
              "  slice [SWEEP] [PARAM…]     results by each parameter\n"
              "  contour [SWEEP] [A B]      results by two parameters\n"
              "  curves [SWEEP]             learning curves of the objective or --metric\n"
              "  importance [SWEEP]         which parameters matter\n"
              "  rungs [SWEEP]              where early stopping stopped trials\n"
              "  timeline [SWEEP]           when agents worked on it\n"
              "Without SWEEP it is the newest. Not on a terminal it is plain text of 80 columns;\n"
              "-o json, csv and tsv give what is drawn.\n",
      .example = "  winnow plot history\n"
                 "  winnow plot slice last lr depth\n"
                 "  winnow plot curves digits --metric val_loss\n" },
    { .name = "runs", .fn = cmd_runs, .args = "[SWEEP]", .args_max = 1,
      .options = OPTS(LOOK, SEARCH, OPT_TREE, OPT_DEPTH, LIST_OPTIONS),
      .says = { OPT_QUIET, LIST_QUIET },
      .summary = "list runs with params and metrics, newest first, or search them",
      .text = "SWEEP means it and all below it. --tree shows runs without a parent, each with the\n"
              "number of its children and their best; naming a sweep or --depth opens them.\n\n"
              TABLE_TEXT FILTER_TEXT REF_TEXT,
      .example = "  winnow runs --filter \"metrics.acc > 0.9 and tags.team = 'vision'\" -n 20\n"
                 "  winnow runs --order-by 'metrics.acc desc'\n"
                 "  winnow runs --tree\n"
                 "  winnow runs --tree last\n" },
    { .name = "compare", .fn = cmd_compare, .args = "RUN RUN…", .args_min = 2,
      .args_max = COMPARE_RUNS_MAX, .options = OPTS(LOOK, LIST_OPTIONS),
      .says = { OPT_QUIET, LIST_QUIET },
      .summary = "show runs side by side: params that differ, and metrics",
      .text = "The best value of the objective is marked with *.\n\n" REF_TEXT,
      .example = "  winnow compare last/3 last/17\n" },
    { .name = "report", .fn = cmd_report, .args = "[SWEEP]", .args_max = 1, .options = OPTS(LOOK),
      .says = { OPT_OUTPUT, "the file to write (default report.html); - is standard output", "FILE" },
      .summary = "write the web page of a sweep as one file that opens offline",
      .text = "It has all trials (the best 20,000), and curves and output of the best 50 and of\n"
              "10 that failed.\n\n"
              REF_TEXT,
      .example = "  winnow report last -o digits.html\n" },
    { .name = "export", .fn = cmd_export, .args = "[SWEEP|RUN…]", .args_max = OPT_ARGS_MAX,
      .options = OPTS(PLACE, OPT_FORMAT, OPT_POINTS, OPT_FILTER, OPT_ORDER_BY, OPT_MLFLOW,
                      OPT_QUIET),
      .says = { OPT_MLFLOW, "write a folder that MLflow opens, as mlruns" },
      .summary = "write runs or their metric points as CSV or JSON lines, or for MLflow",
      .text = "One line a run, with its params, metrics and tags; a sweep stands for its trials,\n"
              "and without names all runs are written. With --points one line for each point of\n"
              "each metric. It may be any number of lines: they are written as they are read.\n"
              "Text that a spreadsheet would run as a formula has an apostrophe in front, in each\n"
              "CSV and TSV that winnow writes; `import` and `enqueue --file` take it away again.\n"
              "\n"
              "--mlflow writes a folder `mlruns`, which MLflow opens without a server: runs with all\n"
              "their points, tags and files, experiments, and the model registry. With names or\n"
              "--filter it has those runs and what is below them. The folder is new or empty, or has\n"
              "an earlier export: then what is new or has changed is written, and what was changed\n"
              "there stays. Exit status 1: something MLflow's files cannot hold was left out.\n\n"
              FILTER_TEXT REF_TEXT,
      .example = "  winnow export last >trials.csv\n"
                 "  winnow export last --points --format jsonl >curves.jsonl\n"
                 "  winnow export --mlflow mlruns\n" },
    { .name = "models", .fn = cmd_models, .args = "[COMMAND …]", .args_max = OPT_ARGS_MAX,
      .options = OPTS(LOOK, SEARCH, OPT_MESSAGE, OPT_ARCHIVE, OPT_UNSET, CHECK_OPTIONS),
      .summary = "the model registry: versions, stages, aliases, who changed what",
      .text = "Without COMMAND the registered models are listed.\n"
              "\n"
              "  show MODEL              a model with its versions, or a version with its run\n"
              "  versions [MODEL]        search versions, of all models or of one\n"
              "  add NAME FOLDER         a model's folder becomes the next version; -m describes it\n"
              "  add NAME RUN [PATH]     … what a run left does\n"
              "  alias VERSION ALIAS…    name a version; --unset ALIAS\n"
              "  tag MODEL KEY=VALUE…    tag a model or version; --unset KEY\n"
              "  describe MODEL TEXT     describe a model or version\n"
              "  stage VERSION STAGE     None, Staging, Production or Archived; with --archive\n"
              "                          those that were in that stage become Archived\n"
              "  check VERSION           evaluate it on --data, a table or JSON lines, as a trial;\n"
              "                          exit status 1 when something that is required does not hold\n"
              "  request VERSION STAGE   ask for a stage; approve or reject decides\n"
              "  rename MODEL NAME, rm MODEL\n"
              "  log [NAME]              who changed what and when\n"
              "\n"
              "MODEL is a name or one version: digits/3, digits/latest, digits/Production (the\n"
              "newest there) or digits@ALIAS. RUN is a run as elsewhere, or the address of a model\n"
              "that is kept elsewhere, as s3://…; without PATH it must have left one MLflow model.\n"
              "FOLDER has a file MLmodel, or is a file of XGBoost, LightGBM or CatBoost. What could\n"
              "be both is the run, and ./FOLDER the folder.\n"
              "--filter and --order-by know name, tags.KEY and, of versions, run_id, source_path\n"
              "and version_number.\n",
      .example = "  winnow models add digits last/17 model -m 'more trees'\n"
                 "  winnow models add digits ./model\n"
                 "  winnow models alias digits/latest champion\n"
                 "  winnow models check digits/7 --data held-out.csv --against champion \\\n"
                 "    --require 'accuracy > champion + 0.002'\n"
                 "  winnow models show digits@champion\n" },
    { .name = "serve", .fn = cmd_serve, .args = "MODEL", .args_min = 1, .args_max = 1,
      .options = OPTS(PLACE, OPT_HTTP, OPT_HTTP_TOKEN_FILE, OPT_REPLICAS, OPT_TIMEOUT, OPT_ENV,
                      OPT_WEB, OPT_ADDRESS, OFFER_OPTIONS, CACHE_OPTIONS, OPT_QUIET),
      .says = { OPT_HTTP, "where it answers (default 127.0.0.1:5001)" },
      .summary = "answer questions to a model over HTTP, as MLflow's scoring server",
      .text = "MODEL is a registered one, as digits@champion, digits/3 or models:/digits/3, or a\n"
              "folder with a file MLmodel, as ./model. Its workers are trials of a sweep\n"
              "`serve-MODEL`: they run on the agents of the coordinator that holds the home, else\n"
              "in this process. When the alias moves, the new version takes over as soon as it\n"
              "answers its own example, and no request fails.\n"
              "\n"
              "POST /invocations asks; /ping, /version and /metrics tell of the server. Ctrl-C lets\n"
              "open requests end.\n",
      .example = "  winnow serve digits@champion\n"
                 "  winnow serve digits@champion --http 0.0.0.0:5001 --http-token-file token \\\n"
                 "               --replicas 4\n"
                 "  winnow serve ./model\n" },
    { .name = "score", .fn = cmd_score, .args = "MODEL [FILE]", .args_min = 1, .args_max = 2,
      .options = OPTS(PLACE, OPT_OUTPUT, OPT_FORMAT, OPT_KEEP_GOING, OPT_REPLICAS, OPT_TIMEOUT,
                      OPT_ENV, OPT_HTTP, OPT_ADDRESS, OFFER_OPTIONS, CACHE_OPTIONS, OPT_QUIET),
      .says = { OPT_OUTPUT, "where the rows go (default: standard output)", "FILE" },
      .summary = "ask a model about each row of a file, of any size",
      .text = "FILE is a table as people save it, or JSON lines; without it, or as -, it is standard\n"
              "input. The output has its columns, and behind them `prediction`, or the members of\n"
              "predictions that are objects. Its name says how it is written (.csv, .tsv, .jsonl), or\n"
              "--format does.\n"
              "\n"
              "MODEL is as for `winnow serve`, and so are its workers: one for each slot, unless\n"
              "--replicas says otherwise. The output gets its name when it is whole. After Ctrl-C or\n"
              "a crash the same command goes on where it was, and so it does when a bad row was\n"
              "mended.\n",
      .example = "  winnow score digits@champion rows.csv -o out.csv\n"
                 "  zcat rows.jsonl.gz | winnow score ./model --keep-going >out.jsonl\n" },
    { .name = "metrics", .fn = cmd_metrics, .args = "RUN [KEY]", .args_min = 1,
      .args_max = 2, .options = OPTS(LOOK, OPT_ATTEMPT),
      .summary = "show the metrics of a trial: the latest of each, or the history of one",
      .text = "A trial that went on from a checkpoint has the points of several attempts.\n"
              "--attempt N shows those of one, --attempt all what every attempt said.\n\n"
              REF_TEXT,
      .example = "  winnow metrics last/17 val-mlogloss -o csv\n" },
    { .name = "logs", .fn = cmd_logs, .args = "REF", .args_min = 1, .args_max = 1,
      .options = OPTS(PLACE, OPT_FOLLOW, OPT_ATTEMPT, OPT_GREP, OPT_CONTEXT, OPT_TAIL),
      .summary = "print what trials wrote to stdout and stderr",
      .text = "REF is a run or a whole sweep; of a sweep each line begins with the number of its\n"
              "trial, and of its attempt from the second on, as `17: ` and `17.2: `. --grep looks\n"
              "through all attempts, else the newest is shown. With --follow it goes on until the\n"
              "trial, or the sweep, has ended, or nobody runs it any more.\n"
              "\n" REF_TEXT,
      .example = "  winnow logs last/17 -f\n"
                 "  winnow logs last --grep 'Traceback|CUDA error' -C 5\n" },
    { .name = "artifacts", .fn = cmd_artifacts, .args = "RUN [PATH...]", .args_min = 1,
      .args_max = OPT_ARGS_MAX, .options = OPTS(LOOK, OPT_TO),
      .summary = "list the files that a run left, or fetch them",
      .text = "RUN may be a sweep: then the files of all its trials are meant, and fetched into a\n"
              "folder a trial. PATH is a file, a folder or a pattern such as 'models/e*.pt';\n"
              "without one all files are meant. `state` is `here`, `coming` while the bytes are\n"
              "still with the agent, or `refused` where there is no room for them.\n"
              "\n" REF_TEXT,
      .example = "  winnow artifacts last/17\n"
                 "  winnow artifacts last/17 model.pt --to out\n"
                 "  winnow artifacts last/17 report.txt --to - | less\n" },
    { .name = "project", .fn = cmd_project, .args = "SWEEP [OTHER]", .args_min = 1,
      .args_max = 2, .options = OPTS(LOOK, OPT_TO),
      .summary = "show the files a sweep runs with, how they differ, or fetch them",
      .text = "OTHER is a folder or another sweep: then what differs is shown, and the exit status\n"
              "is 1 if anything does. With --to the files are copied into a new folder.\n"
              "\n" REF_TEXT,
      .example = "  winnow project last\n"
                 "  winnow project last .\n"
                 "  winnow project svm --to old-svm\n" },
    { .name = "explain", .fn = cmd_explain, .args = "[REF]", .args_max = 1,
      .options = OPTS(LOOK),
      .summary = "say why a sweep or trial ended, failed or waits, and what would change it",
      .text = "REF is a sweep or a trial; without it the last sweep. Tells since when it is in its\n"
              "state and why, what it waits for and the command that would change that, then what\n"
              "happened to it, each attempt with its agent and its end, and the last lines of an\n"
              "attempt that failed. Asks the process that holds the home; without one it reads\n"
              "the home and says so. Times are local.\n"
              "\n" REF_TEXT,
      .example = "  winnow explain last\n"
                 "  winnow explain last/17\n" },
    { .name = "replay", .fn = cmd_replay, .args = "[SWEEP]", .args_max = 1,
      .options = OPTS(OPT_HOME, OPT_OUTPUT, OPT_CHECK),
      .summary = "list the events of a sweep; --check repeats its decisions and compares",
      .text = "--check makes every suggestion, and every stop by a rule of early stopping, again\n"
              "from what was stored before it, bit for bit, and gives all events to a fresh\n"
              "engine. It reads the home, also while that is being written. Exit status: 0 no\n"
              "difference, 1 some, each named.\n"
              "\n" REF_TEXT,
      .example = "  winnow replay last --check\n" },
    { .name = "log", .fn = cmd_log, .raw = true,
      .summary = "inside a trial: report a metric, param, tag or artifact" },
    { .name = "should-stop", .fn = cmd_should_stop, .raw = true,
      .summary = "inside a trial: ask whether to end early" },
    { .name = "rm", .fn = cmd_rm, .args = "RUN …", .args_min = 1, .args_max = OPT_ARGS_MAX,
      .options = OPTS(PLACE, OPT_DRY_RUN),
      .summary = "remove sweeps and clients' runs for good, with their files",
      .text = "A sweep goes with all its trials, and must have ended. What a registered model was\n"
              "made from stays until its version is deleted.\n\n" REF_TEXT,
      .example = "  winnow rm digits --dry-run\n" },
    { .name = "gc", .fn = cmd_gc, .options = OPTS(LOOK, OPT_DRY_RUN, OPT_DELETED),
      .summary = "remove packages of projects that no sweep needs",
      .text = "What came within the last hour stays: a sweep may be about to name it.\n"
              "With --deleted it first removes runs and experiments that were deleted, with their\n"
              "files and names.\n",
      .example = "  winnow gc --dry-run\n  winnow gc --deleted 30d\n" },
    { .name = "backup", .fn = cmd_backup, .args = "FOLDER", .args_min = 1, .args_max = 1,
      .options = OPTS(OPT_HOME, OPT_KEEP_GOING),
      .says = { OPT_KEEP_GOING, "save the copy even if it is damaged" },
      .summary = "copy a home, also while sweeps run in it",
      .text = "FOLDER is made; it is a home as this one was at that moment. A coordinator or\n"
              "winnow run goes on there; trials that were running begin again, or go on from\n"
              "their checkpoints.\n"
              "The copy's database, artifacts and packages are verified. If any of them is damaged\n"
              "or missing, FOLDER is not made and the exit status is 1. Artifacts that are still\n"
              "being uploaded, or are removed meanwhile, only cause a warning.\n",
      .example = "  winnow backup /mnt/backup/lab-monday\n" },
    { .name = "move-home", .fn = cmd_move_home, .args = "[DIR]", .args_max = 1,
      .options = OPTS(OPT_HOME),
      .summary = "make a home on a local disk a shared home, usable from any node",
      .text = "Moves the home to DIR and converts it, with all sweeps, files and keys. Without DIR\n"
              "it is converted where it is, except that a home which an earlier release put on this\n"
              "machine's disk for a directory on a network file system moves to ./.winnow. Stop its\n"
              "coordinator first. Earlier releases cannot open a shared home.\n",
      .example = "  winnow move-home\n  winnow move-home --home /var/tmp/lab /scratch/me/lab\n" },
    { .name = "offload", .fn = cmd_offload, .args = "[s3://BUCKET/PREFIX]", .args_max = 1,
      .options = OPTS(OPT_HOME, OPT_UNDO, OPT_QUIET),
      .says = { OPT_UNDO, "bring all files back and forget the bucket" },
      .summary = "move the files that runs left into a bucket (S3)",
      .text = "Later files of this home go there, too, as with `coordinator --artifacts`; all\n"
              "commands and MLflow's clients find them as before. Doing it again moves what is\n"
              "left, also after an interruption. Keys are read from the variables and files that\n"
              "all clients of S3 use (AWS_ACCESS_KEY_ID, ~/.aws/credentials, …), never stored.\n",
      .example = "  winnow offload s3://lab/winnow\n"
                 "  winnow offload --undo\n" },
    { .name = "keygen", .fn = cmd_keygen, .args = "NAME", .args_min = 1, .args_max = 1,
      .options = OPTS(OPT_HOME),
      .summary = "make a key pair for an agent or a client",
      .text = "For another machine, or another user of this one. Prints the path of the one file\n"
              "to copy. The first key makes the coordinator's own pair too: from its next start\n"
              "every connection over TCP needs a key.\n",
      .example = "  winnow keygen node7 --home lab\n" },
    { .name = "doctor", .fn = cmd_doctor, .options = OPTS(OPT_HOME, OPT_OUTPUT),
      .summary = "check the home, its store, this machine and its limits",
      .text = "Reads all artifacts and packages of the home to compare them with their hashes, and\n"
              "checks artifacts in a bucket for up to 10 seconds.\n"
              "Exit status: 0 nothing failed, 1 something did.\n",
      .example = "  winnow doctor --home lab\n" },
    { .name = "chaos", .fn = cmd_chaos, .args = "FILE", .args_min = 1, .args_max = 1,
      .options = OPTS(OPT_SEED, OPT_AGENTS, OPT_SLOTS, OPT_KILLS, OPT_PARTITIONS,
                      OPT_FULL_DISK, OPT_LEASE, OPT_HOME, OPT_QUIET, OPT_OUTPUT),
      .summary = "run a sweep while killing and stopping everything, then audit it",
      .text = "Starts a coordinator and agents as processes of their own, runs the sweep on them,\n"
              "and meanwhile kills (SIGKILL), stops (SIGSTOP, for longer than the lease) and\n"
              "restarts all of them at random, and cuts or holds the connections between them.\n"
              "Then it compares the store with a record that the trials wrote beside it: every\n"
              "trial ended once, every point printed is stored once, nothing else is, no process\n"
              "is left.\n"
              "\n"
              "With --full-disk it also fills the disk now and then. For that the home must be on\n"
              "a file system of its own, as a tmpfs.\n"
              "\n"
              "Defaults: 2 slots an agent, --lease 2s, and a home in a temporary folder that is\n"
              "removed when all is well and kept when not. A home that is given must be new, and\n"
              "is kept. The seed decides what is hurt, for how long and how far into the sweep;\n"
              "the machine decides what a process was doing at that moment.\n"
              "\n"
              "Exit status: 0 clean, 1 something was violated or the trials fail by themselves,\n"
              "2 wrong file, 130 interrupted.\n",
      .example = "  winnow chaos examples/liblinear-digits/sweep.yaml --seed 7\n" },
    { .name = "chaos-trial", .fn = cmd_chaos_trial, .hidden = true, .raw = true,
      .summary = "inside a trial of chaos: run a command and record what it does" },
    { .name = "coordinator-job", .fn = cmd_coordinator_job, .hidden = true, .args = "STEP [STATUS]",
      .args_min = 1, .args_max = 2, .options = OPTS(OPT_HOME),
      .summary = "inside the batch job of a detached coordinator" },
    { .name = "complete", .fn = cmd_complete, .hidden = true, .raw = true,
      .summary = "say what may stand at the cursor of a shell" },
    { .name = "manual", .fn = cmd_manual, .hidden = true, .args = "DIR", .args_min = 1,
      .args_max = 1, .summary = "write the manual pages into a folder" },
    { .name = "evaluate", .fn = cmd_evaluate, .hidden = true, .args = "FILE COLUMN", .args_min = 2,
      .args_max = 2, .summary = "inside a trial of `winnow models check`: ask the model of this folder" },
    { .name = "worker", .fn = cmd_worker, .hidden = true, .args = "TOKEN MODEL", .args_min = 2,
      .args_max = 2, .summary = "inside a trial of `winnow serve`: answer with the model of this folder" },
    { .name = "version", .fn = cmd_version, .options = OPTS(OPT_OUTPUT),
      .summary = "print the versions of program, protocol, store and libraries",
      .example = "  winnow version -o json\n" },
};
/* clang-format on */

const struct verb *commands_list(size_t *len)
{
    *len = ARRAY_LEN(verbs);
    return verbs;
}

const struct verb *commands_find(const char *name)
{
    for (size_t i = 0; i < ARRAY_LEN(verbs); i++) {
        if (strcmp(verbs[i].name, name) == 0) {
            return &verbs[i];
        }
    }
    return NULL;
}
