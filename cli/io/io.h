/* SPDX-License-Identifier: Apache-2.0 */
/* io.h – options and output that all commands share. */
#ifndef CLI_IO_IO_H
#define CLI_IO_IO_H

#include "base/base.h"
#include "base/json.h"
#include "client/connection/where.h"
#include "core/table/table.h"
#include "http/http.h"

/* ---- opt.c: the table of options, and the declaration of a command.
 *
 * Every option has one meaning in the whole program, so there is one table of them, and
 * each command lists those that it accepts. Help is generated from the same tables. */

/* X(ID, "name", letter or 0, "VALUE" or NULL for a flag, "what it does") */
#define OPT_TABLE(X)                                                                   \
    X(HOME, "home", 0, "DIR", "data directory (default: $WINNOW_HOME or ./.winnow)")   \
    X(CONNECT, "connect", 0, "ENDPOINT",                                               \
      "use the coordinator at tcp://HOST:PORT (default: $WINNOW_CONNECT)")             \
    X(KEY, "key", 0, "FILE", "key file from `winnow keygen` (default: $WINNOW_KEY)")   \
    X(OUTPUT, "output", 'o', "FORMAT",                                                 \
      "output format: table (default), json, csv or tsv")                              \
    X(SLOTS, "slots", 0, "N",                                                          \
      "maximum concurrent trials (default: the number of CPUs)")                       \
    X(WORK_DIR, "work-dir", 0, "DIR",                                                  \
      "directory for the agent's state and trials (default ./.winnow-agent)")          \
    X(CACHE, "cache", 0, "DIR",                                                        \
      "cache of projects and environments (default ~/.cache/winnow)")                  \
    X(CACHE_SIZE, "cache-size", 0, "SIZE",                                             \
      "cache limit; least recently used entries are evicted (default 20GiB)")          \
    X(CPUS, "cpus", 0, "N", "number of CPUs for trials (default: all)")                \
    X(MEMORY, "memory", 0, "SIZE", "memory for trials, such as 16GiB (default: all)")  \
    X(GPUS, "gpus", 0, "LIST",                                                         \
      "GPU indexes or UUIDs, such as 0,1, or '' for none (default: all)")              \
    X(SAMPLE, "sample", 0, "TIME",                                                     \
      "interval for measuring resource usage (default 10s), or off")                   \
    X(IDLE_EXIT, "idle-exit", 0, "TIME",                                               \
      "exit after being idle this long, such as 5min (default: never)")                \
    X(TIME, "time", 0, "TIME",                                                         \
      "time limit of each job, such as 4h (default: the batch system's)")              \
    X(LEAD_TIME, "lead-time", 0, "TIME",                                               \
      "signal trials to checkpoint this long before the end (default 45s)")            \
    X(POOL, "pool", 0, "KIND",                                                         \
      "slurm, srun, pbs, lsf, sge, htcondor, kubernetes, ssh, ray or a program")       \
    X(NAME, "name", 0, "NAME", "name of the pool (default: its kind)")                 \
    X(PARTITION, "partition", 0, "NAME",                                               \
      "Slurm partition (default: the cluster's default)")                              \
    X(MAX_JOBS, "max-jobs", 0, "N",                                                    \
      "maximum concurrent jobs (default 20; with ssh, all host slots)")                \
    X(MAX_WAITING, "max-waiting", 0, "N",                                              \
      "maximum jobs waiting in the queue (default: no limit)")                         \
    X(BEFORE, "before", 0, "COMMAND",                                                  \
      "shell command to run first in each job, such as 'module load cuda'")            \
    X(IMAGE, "image", 0, "IMAGE", "container image for Kubernetes jobs")               \
    X(BASE, "base", 0, "PATH[:TAG]", "base image, as an OCI directory or tar file")    \
    X(PYTHON_ENV, "python-env", 0, "DIR", "Python environment to add to the image")    \
    X(HOSTS, "hosts", 0, "LIST",                                                       \
      "hosts of an ssh pool, such as node1,node2:4 (4 jobs on node2)")                 \
    X(DETACH, "detach", 0, NULL,                                                       \
      "run the sweep in the background and return once it has started")                \
    X(COORDINATOR, "coordinator", 0, "WHERE",                                          \
      "with --detach: here, or job (the default with a batch system)")                 \
    X(COORDINATOR_ARGS, "coordinator-args", 0, "ARGS",                                 \
      "submit arguments for the coordinator's job, such as '-p cpu -A lab'")           \
    X(NO_BIND, "no-bind", 0, NULL, "do not pin trials to CPUs")                        \
    X(CONTINUE, "continue", 0, NULL, "continue the sweep of this name without asking") \
    X(NEW, "new", 0, NULL, "start a new sweep even if one with this name exists")      \
    X(STUDY_ONLY, "study-only", 0, NULL, "resume only the study, not the script")      \
    X(THREADS, "threads", 0, NULL, "always overlap the trials of n_jobs")              \
    X(AGAIN, "again", 0, "STEP",                                                       \
      "run a workflow's step even if it is unchanged (repeatable)")                    \
    X(REUSE, "reuse", 0, "STEP",                                                       \
      "accept a step's last result although it has changed (repeatable)")              \
    X(QUIET, "quiet", 'q', NULL, "do not show progress")                               \
    X(LISTEN, "listen", 0, "ENDPOINT",                                                 \
      "address for agents (default tcp://127.0.0.1:5570; port * picks one)")           \
    X(SHARE, "share", 0, "DIR",                                                        \
      "publish address and key to agents and commands started in DIR")                 \
    X(INVITE, "invite", 0, NULL,                                                       \
      "accept other machines, and print the command that joins them")                  \
    X(JOIN, "join", 0, "TOKEN",                                                        \
      "join with a token from `winnow invite` (default: $WINNOW_JOIN)")                \
    X(FOR, "for", 0, "TIME", "lifetime of the token (default 1h)")                     \
    X(USES, "uses", 0, "N",                                                            \
      "maximum agents that can join with the token (default 100)")                     \
    X(ADDRESS, "address", 0, "HOST",                                                   \
      "HOST or HOST:PORT by which others reach this machine (default: detected)")      \
    X(HTTP, "http", 0, "HOST:PORT",                                                    \
      "web page address (default 127.0.0.1:5000 or a free port), or none")             \
    X(WEB, "web", 0, "HOST:PORT",                                                      \
      "web page address (default 127.0.0.1:5000 or a free port), or none")             \
    X(HTTP_TOKEN_FILE, "http-token-file", 0, "FILE",                                   \
      "require the token in FILE for HTTP requests, and allow other users")            \
    X(HTTP_CERT, "http-cert", 0, "FILE",                                               \
      "serve HTTPS with the certificate chain in FILE (PEM); reloaded when renewed")   \
    X(HTTP_KEY, "http-key", 0, "FILE", "private key of --http-cert (PEM)")             \
    X(HTTP_USER_HEADER, "http-user-header", 0, "NAME",                                 \
      "header in which a single sign-on proxy sends the user's name")                  \
    X(HTTP_GROUPS_HEADER, "http-groups-header", 0, "NAME",                             \
      "header in which that proxy sends the user's groups")                            \
    X(HTTP_PROXY_SECRET_FILE, "http-proxy-secret-file", 0, "FILE",                     \
      "secret that the proxy sends in the header X-Winnow-Proxy-Secret")               \
    X(HTTP_PREFIX, "http-prefix", 0, "PATH",                                           \
      "URL path behind a reverse proxy, such as /lab")                                 \
    X(LEASE, "lease", 0, "TIME",                                                       \
      "reassign the trials of an agent that is silent this long (default 30s)")        \
    X(STANDBY, "standby", 0, NULL,                                                     \
      "wait while another coordinator runs, then take over")                           \
    X(FOLLOW, "follow", 'f', NULL, "keep printing new output")                         \
    X(EVERY, "every", 0, "DURATION", "the interval of --follow (default: 10s)")        \
    X(DRAIN, "drain", 0, NULL, "let running trials finish")                            \
    X(UNDO, "undo", 0, NULL, "undo the command")                                       \
    X(ATTEMPT, "attempt", 0, "N", "show this attempt instead of the latest")           \
    X(TREE, "tree", 0, NULL, "show nested runs below their parents")                   \
    X(DEPTH, "depth", 0, "N", "with --tree: number of levels to expand")               \
    X(PARENT, "parent", 0, "REF", "only the children of this sweep or run")            \
    X(DESCENDANTS, "descendants", 0, NULL, "include nested runs, such as folds")       \
    X(INTERNAL, "internal", 0, NULL, "also show the sweeps of serve, score and check") \
    X(SIZE, "size", 0, NULL,                                                           \
      "measure artifacts and logs, also in a large home or for -o")                    \
    X(COLUMNS, "columns", 0, "NAMES",                                                  \
      "columns to show, in order, such as lr,value,cause")                             \
    X(ALL_METRICS, "all-metrics", 0, NULL, "include the result of every metric")       \
    X(TOP, "top", 'k', "N", "show the N best trials, with their gap to the best")      \
    X(REPEATS, "repeats", 0, "N", "additional runs of each trial (default 5)")         \
    X(COMMAND, "command", 0, NULL, "print only the shell command of the trial")        \
    X(PROGRAM, "command", 0, "COMMAND", "run this instead of the sweep's command")     \
    X(ARGS, "args", 0, "ARGS", "append these arguments to the command")                \
    X(MINIMIZE, "minimize", 0, "METRIC", "rank by this metric, lowest first")          \
    X(MAXIMIZE, "maximize", 0, "METRIC", "rank by this metric, highest first")         \
    X(FROM_SCRATCH, "from-scratch", 0, NULL,                                           \
      "take only the parameters, not the files")                                       \
    X(SOURCE, "source", 0, "PATH", "copy your code with the best values")              \
    X(PREFER, "prefer", 0, "CONDITIONS",                                               \
      "best trial that meets conditions, such as 'latency < 20, size < 3e6'")          \
    X(EXPECTED, "expected", 0, NULL, "rank noisy results by a model of all trials")    \
    X(OVER, "over", 0, "NAMES", "average these parameters (default: seeds and folds)") \
    X(SHOW, "show", 0, "NAMES", "metrics or selected parameters to show")              \
    X(AVERAGE, "average", 0, "[rank]",                                                 \
      "add the mean or the mean rank over the datasets")                               \
    X(BOLD, "bold", 0, "NAMES",                                                        \
      "mark the best along these parameters (default: the method), or none")           \
    X(DECIMALS, "decimals", 0, "N",                                                    \
      "digits after the point, or for each metric as in acc=1,loss=3")                 \
    X(PERCENT, "percent", 0, "[=METRICS]",                                             \
      "show proportions, or these metrics, as percentages")                            \
    X(SPREAD, "spread", 0, "KIND",                                                     \
      "std (default), sem for the standard error, or none")                            \
    X(SMOOTH, "smooth", 0, "WEIGHT",                                                   \
      "curves: a moving average, with a weight such as 0.9 as in TensorBoard")         \
    X(NAMES, "names", 0, "PAIRS", "display names, such as gcn=GCN,test_acc=Accuracy")  \
    X(READ, "read", 0, "HOW",                                                          \
      "rank by last, best, min, max, or a mean such as mean10")                        \
    X(GUESS, "guess", 0, NULL, "also repeat the guess, to test whether tuning helped") \
    X(STATE, "state", 0, "STATE", "only trials in this state")                         \
    X(WHERE, "where", 0, "EXPR", "only trials for which EXPR is true")                 \
    X(REASON, "reason", 0, "TEXT", "why the trials are excluded; shown with them")     \
    X(DRY_RUN, "dry-run", 0, NULL, "print what would be done, without doing it")       \
    X(CLEAN, "clean", 0, NULL, "start the trials without their checkpoints")           \
    X(LIMIT, "limit", 'n', "N", "maximum number of rows")                              \
    X(FILTER, "filter", 0, "EXPR",                                                     \
      "filter, such as \"metrics.loss < 0.5 and params.kernel = 'rbf'\"")              \
    X(ORDER_BY, "order-by", 0, "KEYS",                                                 \
      "sort order, such as 'metrics.loss, start_time desc'")                           \
    X(PAGE, "page", 0, "TOKEN",                                                        \
      "continue a list that -n cut short, with the token that it printed")             \
    X(FORMAT, "format", 0, "FORMAT", "output format: csv (default) or jsonl")          \
    X(POINTS, "points", 0, NULL, "export every point of every metric, one per line")   \
    X(METRIC, "metric", 0, "NAME", "use this metric instead of the objective")         \
    X(FILE, "file", 0, "FILE", "read points from JSON lines or a table; - is stdin")   \
    X(FROM, "from", 0, "SWEEP", "import the results of this sweep")                    \
    X(RELATED, "related", 0, NULL,                                                     \
      "results are from another task: rerun its best points, ignore values")           \
    X(GOAL, "goal", 0, "GOAL",                                                         \
      "min or max: the direction of the objective in a related file")                  \
    X(STUDY, "study", 0, "NAME", "the study, if an Optuna storage has several")        \
    X(MLFLOW, "mlflow", 0, "STORE",                                                    \
      "import an mlruns directory, MLflow database or tracking server")                \
    X(EXPERIMENT, "experiment", 0, "NAME",                                             \
      "with --mlflow: import only this experiment (repeatable)")                       \
    X(ARTIFACTS, "artifacts", 0, "BUCKET",                                             \
      "store artifacts in this S3 bucket from now on, such as s3://lab/winnow")        \
    X(CHECK, "check", 0, NULL, "recompute the decisions and list the differences")     \
    X(SEED, "seed", 0, "S", "random seed of the faults (default: random)")             \
    X(AGENTS, "agents", 0, "N", "number of agents (default 3)")                        \
    X(KILLS, "kills", 0, "N", "number of processes to kill (default 10)")              \
    X(PARTITIONS, "partitions", 0, "N",                                                \
      "number of connections to cut or stall (default 4)")                             \
    X(FULL_DISK, "full-disk", 0, "SIZE",                                               \
      "fill the file system of --home, which must be at most SIZE")                    \
    X(SET, "set", 0, "KEY=VALUE",                                                      \
      "override a key of the file, such as budget.trials=6 (repeatable)")              \
    X(UNSET, "unset", 0, "KEY", "remove a key (repeatable)")                           \
    X(RESUME, "resume", 0, NULL, "also resume a paused, stopped or failed sweep")      \
    X(REVISIONS, "revisions", 0, NULL, "list the revisions of the sweep file")         \
    X(SIMULATE, "simulate", 0, "CURVES",                                               \
      "simulate early stopping on recorded learning curves")                           \
    X(TRY, "try", 0, NULL,                                                             \
      "run one trial for up to a minute and show the metrics found")                   \
    X(RULES, "rules", 0, "RULES",                                                      \
      "pruners to compare: all, or a list such as 'asha, min: 2; auto'")               \
    X(TRIALS, "trials", 0, "N", "trials per simulated sweep (default 200)")            \
    X(PARALLEL, "parallel", 0, "N", "concurrent trials in the simulation (default 8)") \
    X(SEEDS, "seeds", 0, "N", "number of simulated sweeps (default 20)")               \
    X(GREP, "grep", 0, "REGEX",                                                        \
      "print only matching lines; exit status 1 if there are none")                    \
    X(CONTEXT, "context", 'C', "N", "with --grep: print N lines around each match")    \
    X(TAIL, "tail", 0, "N", "print only the last N lines of each log")                 \
    X(TO, "to", 0, "DIR", "download the files to this directory; - is stdout")         \
    X(INTO, "into", 0, "DIR", "add a trial's files to this project; replaces nothing") \
    X(ONLY_MODEL, "model", 0, NULL, "only the trial's model: the save of its result")  \
    X(ARTIFACT_QUOTA, "artifact-quota", 0, "SIZE",                                     \
      "maximum total size of artifacts, such as 50GiB (default: free space)")          \
    X(NODES, "nodes", 0, "LIST",                                                       \
      "hosts for multi-node trials, this one first (default: the job's)")              \
    X(USER_SLOTS, "user-slots", 0, "N",                                                \
      "maximum slots that one user's sweeps can use in total")                         \
    X(LOG_AGE, "log-age", 0, "TIME",                                                   \
      "keep only the start and end of logs older than this, such as 30d")              \
    X(LOG_LIMIT, "log-limit", 0, "SIZE",                                               \
      "keep only the start and end of logs larger than this (default 1GiB)")           \
    X(CURRENT, "current", 0, NULL,                                                     \
      "use the current project files instead of the original ones")                    \
    X(ARCHIVE, "archive", 0, NULL,                                                     \
      "archive the versions that are already in the target stage")                     \
    X(BY, "by", 0, "NAMES",                                                            \
      "users and @groups that may assign and approve (repeatable)")                    \
    X(APPROVALS, "approvals", 0, "N", "approvals that a request needs (default 1)")    \
    X(ALLOW_UNPINNED, "allow-unpinned", 0, NULL,                                       \
      "also accept versions whose files are stored outside the home")                  \
    X(MESSAGE, "message", 'm', "TEXT",                                                 \
      "description of a new version, or comment on a request")                         \
    X(DELETED, "deleted", 0, "AGE",                                                    \
      "purge what MLflow clients deleted at least AGE ago, such as 30d")               \
    X(FAST, "fast", 0, NULL, "quick estimate from the best 10 % of trials")            \
    X(REPLICAS, "replicas", 0, "N", "number of model workers (default 1)")             \
    X(ENV, "env", 0, "ENV",                                                            \
      "system (default): this machine's packages; model: build the model's own")       \
    X(TIMEOUT, "timeout", 0, "TIME", "request timeout (default 60s)")                  \
    X(DATA, "data", 0, "FILE", "labelled evaluation data, as a table or JSON lines")   \
    X(SERVED, "served", 0, "TIME",                                                     \
      "measure the predictions that were monitored in this period, such as 30d")       \
    X(LABELS, "labels", 0, "FILE", "ids and labels of served rows, for --served")      \
    X(LABEL, "label", 0, "COLUMN",                                                     \
      "label column (default: the column that is not a model input)")                  \
    X(TASK, "task", 0, "TASK",                                                         \
      "classification or regression (default: from --require and predictions)")        \
    X(POS_LABEL, "pos-label", 0, "CLASS",                                              \
      "positive class for precision and recall (default: 1, true or yes)")             \
    X(CLASSES, "classes", 0, "A,B,C",                                                  \
      "the classes in the order of the model's probabilities (default: sorted)")       \
    X(GROUP, "group", 0, "NAME=A,B", "shuffle these columns together (repeatable)")    \
    X(MAX_ROWS, "max-rows", 0, "N", "use a sample of at most N rows (default 10000)")  \
    X(AGAINST, "against", 0, "VERSION",                                                \
      "alias or version to compare with on the same rows")                             \
    X(REQUIRE, "require", 0, "EXPR",                                                   \
      "condition to pass, such as 'accuracy > champion + 0.002' (repeatable)")         \
    X(ALIAS, "alias", 0, "NAME",                                                       \
      "alias to move if all conditions pass (default: that of --against)")             \
    X(PARAMS, "params", 0, "JSON",                                                     \
      "inference parameters of the model, as a JSON object")                           \
    X(BATCH, "batch", 0, "MODE",                                                       \
      "auto: batch rows unless that changes predictions; off: never; on: always")      \
    X(WATCH, "watch", 0, "DURATION",                                                   \
      "monitor: sample rows and predictions in windows of this length, such as 1d")    \
    X(WATCH_FILE, "watch", 0, NULL,                                                    \
      "monitor: sample rows and predictions, with the file as one window")             \
    X(ID, "id", 0, "COLUMN", "column that identifies a row, to join labels by")        \
    X(KEEP, "keep", 0, "WHAT",                                                         \
      "rows: store the sampled rows (default); profile: only their distributions")     \
    X(NOTIFY_URL, "notify-url", 0, "URL",                                              \
      "post drift alerts to this URL (repeatable)")                                    \
    X(NOTIFY_COMMAND, "notify-command", 0, "COMMAND",                                  \
      "run for each drift alert, with a 10s timeout and retries (repeatable)")         \
    X(ON_DRIFT, "on-drift", 0, "COMMAND",                                              \
      "start once per drift alert, in the background, such as to retrain")             \
    X(NO_AUTH, "no-auth", 0, NULL, "without a token, accept requests from everybody")  \
    X(KEEP_GOING, "keep-going", 0, NULL,                                               \
      "record an error for each rejected row and continue")                            \
    X(DELIMITER, "delimiter", 0, "CHAR",                                               \
      "character between the cells of a table, or tab (default: detected)")            \
    X(DECIMAL, "decimal", 0, "MARK",                                                   \
      "decimal mark of a table: point or comma (default: detected)")                   \
    X(COLUMN_TYPE, "column-type", 0, "NAME=TYPE",                                      \
      "read a column as number, boolean or string (repeatable)")                       \
    X(NA, "na", 0, "WORD", "also read WORD as a missing value (repeatable)")           \
    X(GROUPS, "groups", 0, "LIST", "all groups of the user, such as lab,leads")        \
    X(ADMIN, "admin", 0, NULL, "give the user all rights")                             \
    X(NO_ADMIN, "no-admin", 0, NULL, "take away the user's admin rights")              \
    X(ACCOUNT, "account", 0, "NAME",                                                   \
      "link this Unix account of the coordinator's machine; '' unlinks it")            \
    X(USER, "user", 0, "NAME", "the user that it belongs to")                          \
    X(READ_ONLY, "read-only", 0, NULL, "allow no changes with the token")              \
    X(CREATE, "create", 0, NULL, "create the experiment or model if it is missing")    \
    X(ACTION, "action", 0, "PATTERN", "only this action, such as 'sweeps/*'")          \
    X(SINCE, "since", 0, "TIME", "start at this time, such as 7d or 2026-01-31 (UTC)") \
    X(UNTIL, "until", 0, "TIME", "end before this time")                               \
    X(OF_MODEL, "model", 0, "PATTERN", "deliver only changes of these models")         \
    X(HELP, "help", 'h', NULL, "show this help")

#define OPT_ENUM(id, name, letter, value, help) OPT_##id,
enum opt_id {
    OPT_TABLE(OPT_ENUM) OPT_NR
};
#undef OPT_ENUM

/* A list of options, such as OPTS(OPT_HOME, OPT_KEY). */
#define OPTS(...) ((const uint8_t[]){ __VA_ARGS__, OPT_NR })

/* Maximum number of positional arguments. */
#define OPT_ARGS_MAX 65

/* Maximum number of repeatable options on one command line. */
#define OPT_REPEATS_MAX 64

/* A parsed command line. Borrowed from argv. */
struct opts {
    const char *values[OPT_NR]; /* NULL: not given; a flag that is given is "" */
    const char *args[OPT_ARGS_MAX];
    size_t args_len;
    /* The repeatable options in their order. */
    struct {
        enum opt_id id;
        const char *value;
    } repeats[OPT_REPEATS_MAX];
    size_t repeats_len;
    int raw_argc; /* the words after the command's name, unparsed */
    char **raw_argv;
};

/* The most headings that a command's options can have, besides "options". */
#define OPT_GROUPS_MAX 5

/* A command, which commands.def lists, or a subcommand. */
struct verb {
    const char *name; /* "run", or for a subcommand "models add" */
    /* Runs the command, and returns the exit status. */
    int (*fn)(const struct opts *opts);
    const uint8_t *options; /* OPTS; NULL: none; --help is added */
    /* Further options, which help lists under these headings after the common ones. */
    struct {
        const char *heading; /* NULL: unused */
        const uint8_t *options;
    } groups[OPT_GROUPS_MAX];
    const char *args; /* "FILE", "[SWEEP]" for help; NULL: none */
    size_t args_min;
    size_t args_max;
    bool raw; /* fn parses raw_argv itself, --help included */
    /* Help texts that replace those of OPT_TABLE for this command. */
    struct {
        enum opt_id id;
        const char *help;  /* NULL: none */
        const char *value; /* NULL: as elsewhere */
    } says[8];
    const char *summary; /* one line, no full stop */
    const char *text;    /* paragraphs for --help; NULL: none */
    const char *example; /* one command line or more */
    /* The first argument selects one of these. The parser accepts the options of all of
     * them, so `options` lists only those that apply without a subcommand. */
    const struct verb *subcommands;
    size_t subcommands_len;
    const char *synonyms; /* names in other tools, separated by spaces; NULL: none */
    const void *data;     /* for the function that executes it; may be NULL */
};

#define SUBCOMMANDS(array) .subcommands = (array), .subcommands_len = ARRAY_LEN(array)

/* Parses a command line; argv[0] is the command's name. On ERR_USAGE, the message
 * suggests the nearest spelling. Warns on stderr if a later value replaces an earlier
 * one. */
enum err_code opt_parse(
    const struct verb *verb, int argc, char **argv, struct opts *out, struct err *err);

/* Whether a list made by OPTS, or NULL, has that option. */
bool opts_have(const uint8_t *list, enum opt_id id);

bool opt_given(const struct opts *opts, enum opt_id id);

/* Prints "--a and --b have no effect WHY" on stderr for the options of `list` (OPTS)
 * that are given. `--http none`, `--web none` and `-o table` are left out: they request
 * what happens anyway. */
void opt_warn_unused(const struct opts *opts, const uint8_t *list, const char *why);

/* Parses option values and records the first error. After an error, and for an option
 * that is not given, the output variable is left unchanged. */
struct opt_reader {
    const struct opts *opts;
    struct err *err;
    enum err_code code; /* of the first error: ERR_USAGE */
};

/* An integer of at least `low`. */
void opt_u32(struct opt_reader *r, enum opt_id id, uint32_t low, uint32_t *out);
/* A duration (10s, 5m) above 0. */
void opt_duration_ms(struct opt_reader *r, enum opt_id id, int64_t *out);
/* A size (20GiB) above 0. */
void opt_size_bytes(struct opt_reader *r, enum opt_id id, uint64_t *out);

/* An option as a command's help shows it. All strings are static. */
struct opt_about {
    const char *name;  /* with the two dashes */
    char letter;       /* 0: none */
    const char *value; /* placeholder for its value; NULL: a flag */
    const char *help;
    size_t group; /* index for opt_heading */
};

/* "options" for group 0, then the headings of verb->groups; NULL after the last. */
const char *opt_heading(const struct verb *verb, size_t group);

/* False if the command does not list the option. */
bool opt_about(const struct verb *verb, enum opt_id id, struct opt_about *out);

/* "--name", for messages; static. */
const char *opt_name(enum opt_id id);

/* Appends the --help page of a command or subcommand. */
void opt_help(const struct verb *verb, struct strbuf *out);

/* ---- subcommand.c: the subcommands of commands such as `models` and `pool`. */

/* "add" for "models add". */
const char *subcommand_name(const struct verb *sub);

/* NULL if the command has no such subcommand, or if `name` is NULL. */
const struct verb *subcommand_find(const struct verb *verb, const char *name);

/* The subcommand of which `name` is a misspelling or a synonym; NULL: none. */
const char *subcommand_nearest(const struct verb *verb, const char *name);

/* Returns ERR_USAGE, with a message that suggests the nearest subcommand. */
enum err_code
subcommand_unknown(const struct verb *verb, const char *name, struct err *err);

/* ERR_USAGE if an option belongs only to other subcommands, or if the number of
 * arguments after the subcommand's name is wrong. */
enum err_code
subcommand_check(const struct verb *sub, const struct opts *opts, struct err *err);

/* ---- cmd: the commands of commands.def, and the options and help texts that several
 * of them share. A command's function returns the exit status: 0 done, 1 failed, 2
 * wrong usage or file, 130 interrupted. */

#define COMMAND(name, group) extern const struct verb cli_##name;
#include "cli/io/commands.def"
#undef COMMAND

/* Modes of `plan`, `import` and `models` that have a file of their own. */
int cmd_try(const struct opts *opts);
/* Runs the first point of a sweep file, adds to `writes`, and restores the
 * files that it replaced. `limit` may be NULL. *report_out is owned. */
enum err_code try_draft(const char *text,
                        const char *limit,
                        json_t *writes,
                        json_t **report_out,
                        struct err *err);
/* Prints a report to standard error. */
void try_draft_show(const json_t *report);
int cmd_import_mlflow(const struct opts *opts);
int cmd_import_study(const struct opts *opts);
int cmd_check(const struct opts *opts);
int cmd_image(const struct opts *opts);
int cmd_feature_importance(const struct opts *opts);

/* clang-format off */
#define RUN_OPTIONS OPT_HOME, OPT_SLOTS, OPT_SET, OPT_CONTINUE, OPT_NEW, OPT_HTTP, OPT_QUIET
#define START_OPTIONS OPT_DETACH, OPT_COORDINATOR, OPT_COORDINATOR_ARGS
#define PERMUTATION_OPTIONS OPT_METRIC, OPT_REPEATS, OPT_SEED, OPT_GROUP, OPT_MAX_ROWS
#define TARGET_OPTIONS OPT_HOME, OPT_CONNECT, OPT_KEY
#define QUERY_OPTIONS  TARGET_OPTIONS, OPT_OUTPUT
#define SEARCH_OPTIONS OPT_FILTER, OPT_ORDER_BY, OPT_LIMIT, OPT_PAGE
#define FILTER_TEXT \
    "Filters use MLflow's search syntax. Conditions are joined by AND, and compare\n" \
    "metrics.NAME, params.NAME, tags.NAME or an attribute (status, start_time, state,\n" \
    "value, …) with = != > >= < <= LIKE ILIKE IN or IS NULL. Put strings in quotes,\n" \
    "and names with special characters in backticks.\n" \
    "See `winnow docs reference/search`.\n\n"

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
    "prefix, its name, PARENT/NUMBER such as last/17, or PARENT/best.\n"

#define LOGGED_TEXT \
    "SWEEP can also be a logged run with children, or experiment:NAME. Its runs are\n" \
    "ranked by the last value of --metric, with --goal as the direction. Both are\n" \
    "remembered, and otherwise guessed from the names of the metrics.\n\n"

#define WORKFLOW_OUTPUT_HELP { OPT_OUTPUT, "for a workflow: table (default), json (one line), csv or tsv" }
#define GOAL_HELP { OPT_GOAL, "min or max: whether low or high values are better" }
#define EVALUATE_OPTIONS                                                               \
    OPT_TASK, OPT_POS_LABEL, OPT_CLASSES, OPT_PARAMS, OPT_BATCH, TABLE_OPTIONS

#define ALERT_OPTIONS OPT_REQUIRE, OPT_NOTIFY_URL, OPT_NOTIFY_COMMAND, OPT_ON_DRIFT
#define ALERT_REQUIRE_HELP \
    { OPT_REQUIRE, "report drift for columns that fail EXPR, such as 'missing < 0.01'" }
/* clang-format on */

/* ---- table_options.c: the options of the commands that read tables. */

/* For `import` and `enqueue`, where the search space gives the types. */
#define TABLE_FORMAT_OPTIONS OPT_DELIMITER, OPT_DECIMAL, OPT_NA
#define TABLE_OPTIONS        TABLE_FORMAT_OPTIONS, OPT_COLUMN_TYPE

enum err_code table_options_from_args(const struct opts *opts,
                                      struct table_options *out,
                                      struct err *err);

/* ---- where_options.c: finds the home or coordinator of a command from its options:
 * --connect, then WINNOW_CONNECT, then --home, WINNOW_HOME and ./.winnow. */

void where_resolve(const struct opts *opts, struct where *out);
/* As above for commands that only work on homes: --connect and its variable are not
 * read. */
void where_resolve_home(const struct opts *opts, struct where *out);
/* Fails if the home is a URL, without repeating it: it may contain a password. */
enum err_code where_refuse_url(const struct opts *opts, struct err *err);

/* Appends the options that select this home or coordinator, each after a space. */
void where_add_options(const struct where *where, struct strbuf *out);

/* The options that where_cache reads. */
#define CACHE_OPTIONS OPT_CACHE, OPT_CACHE_SIZE
/* Creates the directory of --cache and returns its absolute path (owned; NULL if not
 * given). *bytes_max is changed only if --cache-size is given. */
enum err_code where_cache(const struct opts *opts,
                          char **dir_out,
                          uint64_t *bytes_max,
                          struct err *err);

/* A request that only a running coordinator can serve. `without` completes the error
 * message for the case that none is running. */
enum err_code where_ask_running(const struct opts *opts,
                                const char *verb,
                                const json_t *args,
                                const char *without,
                                json_t **out,
                                struct err *err);

#endif
