/* SPDX-License-Identifier: Apache-2.0 */
/* opt.h – the options of all verbs, and how a verb declares which of them it takes.
 *
 * Every option has one meaning in the whole program, so there is one table of them; a
 * verb lists its own. Help texts are made from the same tables. */
#ifndef CLI_IO_OPT_H
#define CLI_IO_OPT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/compiler.h"
#include "base/err.h"
#include "base/strbuf.h"

/* X(ID, "name", letter or 0, "VALUE" or NULL for a flag, "what it does") */
#define OPT_TABLE(X)                                                                   \
    X(HOME, "home", 0, "DIR", "folder of the store (WINNOW_HOME; default ./.winnow)")  \
    X(CONNECT, "connect", 0, "ENDPOINT",                                               \
      "ask a running coordinator, tcp://HOST:PORT (WINNOW_CONNECT)")                   \
    X(KEY, "key", 0, "FILE", "key file made by `winnow keygen` (WINNOW_KEY)")          \
    X(OUTPUT, "output", 'o', "FORMAT", "table (default), json, csv or tsv")            \
    X(SLOTS, "slots", 0, "N", "attempts at once (default: the number of CPUs)")        \
    X(WORK_DIR, "work-dir", 0, "DIR",                                                  \
      "the agent's own folder: identity, spool, scratch (default ./.winnow-agent)")    \
    X(CACHE, "cache", 0, "DIR",                                                        \
      "keeps projects and environments for later trials (~/.cache/winnow)")            \
    X(CACHE_SIZE, "cache-size", 0, "SIZE",                                             \
      "remove what was not used for longest beyond it (default 20GiB)")                \
    X(CPUS, "cpus", 0, "N", "CPUs that trials may use, as 8 (default: all there are)") \
    X(MEMORY, "memory", 0, "SIZE",                                                     \
      "memory that trials may use, as 16GiB (default: all there is)")                  \
    X(GPUS, "gpus", 0, "LIST",                                                         \
      "GPUs for trials by index or UUID, as 0,1; '' is none (default: all)")           \
    X(SAMPLE, "sample", 0, "TIME",                                                     \
      "how often usage of trials is measured (default 10s), or off")                   \
    X(IDLE_EXIT, "idle-exit", 0, "TIME",                                               \
      "end after so long without a trial, as 5min (default: never)")                   \
    X(TIME, "time", 0, "TIME",                                                         \
      "end after so long; begin nothing longer (default: the limit of Slurm)")         \
    X(LEAD_TIME, "lead-time", 0, "TIME",                                               \
      "signal trials so long before the job ends, to save (default 45s)")              \
    X(POOL, "pool", 0, "KIND",                                                         \
      "run trials in jobs: slurm, kubernetes, ssh, pbs, lsf or a program")             \
    X(NAME, "name", 0, "NAME", "another name than its kind")                           \
    X(PARTITION, "partition", 0, "NAME", "of Slurm (default: the site's)")             \
    X(MAX_JOBS, "max-jobs", 0, "N", "jobs at once (default 20)")                       \
    X(MAX_WAITING, "max-waiting", 0, "N",                                              \
      "maximum number of jobs waiting in the queue")                                   \
    X(BEFORE, "before", 0, "COMMAND", "runs first in each job, as 'module load cuda'") \
    X(IMAGE, "image", 0, "IMAGE", "of containers on Kubernetes; it has winnow")        \
    X(HOSTS, "hosts", 0, "LIST", "to log in to by ssh, as node1,node2:4")              \
    X(DETACH, "detach", 0, NULL, "return once the sweep runs, and leave it running")   \
    X(COORDINATOR, "coordinator", 0, "WHERE",                                          \
      "with --detach: here, or job (the default with Slurm, PBS and LSF)")             \
    X(COORDINATOR_ARGS, "coordinator-args", 0, "ARGS",                                 \
      "batch system arguments for the coordinator's job, as '-p cpu -A lab'")          \
    X(NO_BIND, "no-bind", 0, NULL, "let trials run on any CPU")                        \
    X(NEW, "new", 0, NULL, "start a new sweep although one of that name exists")       \
    X(QUIET, "quiet", 'q', NULL, "no progress on stderr")                              \
    X(LISTEN, "listen", 0, "ENDPOINT",                                                 \
      "where agents connect (default tcp://127.0.0.1:5570; port * picks one)")         \
    X(SHARE, "share", 0, "DIR",                                                        \
      "leave address and key in DIR, for agents and commands that start there")        \
    X(INVITE, "invite", 0, NULL,                                                       \
      "listen for other machines, and print the line that starts an agent there")      \
    X(JOIN, "join", 0, "TOKEN",                                                        \
      "join the coordinator whose `winnow invite` printed this (WINNOW_JOIN)")         \
    X(FOR, "for", 0, "TIME", "how long it lets agents join (default 1h)")              \
    X(USES, "uses", 0, "N", "how many agents may join by it (default 100)")            \
    X(ADDRESS, "address", 0, "HOST",                                                   \
      "how others reach this machine, HOST or HOST:PORT (default: its addresses)")     \
    X(HTTP, "http", 0, "HOST:PORT",                                                    \
      "address of web page and MLflow (default 127.0.0.1:5000), or none")              \
    X(WEB, "web", 0, "HOST:PORT",                                                      \
      "address of the web page (default 127.0.0.1:5000 or a free port), or none")      \
    X(HTTP_TOKEN_FILE, "http-token-file", 0, "FILE",                                   \
      "clients of --http must send the token in FILE; other users may then, too")      \
    X(HTTP_PREFIX, "http-prefix", 0, "PATH",                                           \
      "where a reverse proxy shows --http, as /lab")                                   \
    X(LEASE, "lease", 0, "TIME",                                                       \
      "give an agent's trials to others after such a silence (default 30s)")           \
    X(FOLLOW, "follow", 'f', NULL, "keep showing what is new until it ends")           \
    X(DRAIN, "drain", 0, NULL, "let running attempts end by themselves")               \
    X(UNDO, "undo", 0, NULL, "take it back")                                           \
    X(ATTEMPT, "attempt", 0, "N", "this attempt instead of the newest")                \
    X(TREE, "tree", 0, NULL, "show children below their parents")                      \
    X(DEPTH, "depth", 0, "N", "with --tree: open so many levels")                      \
    X(COLUMNS, "columns", 0, "NAMES", "these, in this order, as lr,value,cause")       \
    X(TOP, "top", 'k', "N", "the N best, with their distance to the best")             \
    X(REPEATS, "repeats", 0, "N", "runs of each besides its own (default 5)")          \
    X(PREFER, "prefer", 0, "CONDITIONS",                                               \
      "the best one for which they hold, as 'latency < 20, size < 3e6'")               \
    X(EXPECTED, "expected", 0, NULL,                                                   \
      "where results are noisy: by what a model of all trials expects")                \
    X(STATE, "state", 0, "STATE", "only trials in this state")                         \
    X(WHERE, "where", 0, "EXPR", "only trials of which the expression is true")        \
    X(DRY_RUN, "dry-run", 0, NULL, "say what would be done and do nothing")            \
    X(LIMIT, "limit", 'n', "N", "at most so many rows")                                \
    X(FILTER, "filter", 0, "EXPR",                                                     \
      "only those that fit, as \"metrics.loss < 0.5 and params.kernel = 'rbf'\"")      \
    X(ORDER_BY, "order-by", 0, "KEYS", "as 'metrics.loss, start_time desc'")           \
    X(PAGE, "page", 0, "TOKEN",                                                        \
      "go on with a list that -n cut; TOKEN stands at its end")                        \
    X(FORMAT, "format", 0, "FORMAT", "csv (default), jsonl or, of score, tsv")         \
    X(POINTS, "points", 0, NULL, "every point of every metric, one a line")            \
    X(METRIC, "metric", 0, "NAME", "this metric instead of the objective")             \
    X(FILE, "file", 0, "FILE", "points as JSON lines, or a table; - is stdin")         \
    X(FROM, "from", 0, "SWEEP", "learn from the results of this sweep")                \
    X(RELATED, "related", 0, NULL,                                                     \
      "the results are of another task: try its best points, ignore its values")       \
    X(GOAL, "goal", 0, "GOAL", "min or max: which values of a related file are best")  \
    X(MLFLOW, "mlflow", 0, "PLACE",                                                    \
      "where MLflow keeps runs: a folder mlruns, a database, a server")                \
    X(EXPERIMENT, "experiment", 0, "NAME", "only this experiment (repeatable)")        \
    X(ARTIFACTS, "artifacts", 0, "BUCKET",                                             \
      "keep files of runs in this bucket, as s3://lab/winnow, from now on")            \
    X(CHECK, "check", 0, NULL, "derive again and name the differences")                \
    X(SEED, "seed", 0, "S", "what the faults are drawn from (default: drawn)")         \
    X(AGENTS, "agents", 0, "N", "agents to start (default 3)")                         \
    X(KILLS, "kills", 0, "N", "processes to kill (default 10)")                        \
    X(PARTITIONS, "partitions", 0, "N", "connections to cut or hold (default 4)")      \
    X(FULL_DISK, "full-disk", 0, "SIZE",                                               \
      "fill the file system of --home, of at most SIZE, as 64MiB")                     \
    X(SET, "set", 0, "KEY=VALUE",                                                      \
      "another key of `pools`, as queue=short (repeatable)")                           \
    X(UNSET, "unset", 0, "KEY", "remove one key (repeatable)")                         \
    X(RESUME, "resume", 0, NULL, "a paused or stopped sweep runs again")               \
    X(REVISIONS, "revisions", 0, NULL, "list the versions of its file")                \
    X(SIMULATE, "simulate", 0, "CURVES",                                               \
      "replay these recorded learning curves through early stopping")                  \
    X(TRY, "try", 0, NULL,                                                             \
      "run one trial for up to a minute and show what is read of it")                  \
    X(RULES, "rules", 0, "RULES",                                                      \
      "rules to compare: all, or as in `stop`, as 'asha, min: 2; auto'")               \
    X(TRIALS, "trials", 0, "N", "trials drawn from the curves (default 200)")          \
    X(PARALLEL, "parallel", 0, "N", "trials at once (default 8)")                      \
    X(SEEDS, "seeds", 0, "N", "draws (default 20)")                                    \
    X(GREP, "grep", 0, "REGEX", "only lines that match; exit status 1 when none does") \
    X(CONTEXT, "context", 'C', "N", "with --grep: so many lines around each")          \
    X(TAIL, "tail", 0, "N", "only the last N lines of each log")                       \
    X(TO, "to", 0, "DIR", "fetch the files into this folder; - is standard output")    \
    X(ARTIFACT_QUOTA, "artifact-quota", 0, "SIZE",                                     \
      "room for all artifacts together, as 50GiB (default: as the disk allows)")       \
    X(NODES, "nodes", 0, "LIST",                                                       \
      "machines for one trial, this one first, as n[1-4] (default: its job's)")        \
    X(USER_SLOTS, "user-slots", 0, "N",                                                \
      "slots that the sweeps of one user hold together, at most")                      \
    X(LOG_AGE, "log-age", 0, "TIME",                                                   \
      "keep only beginning and end of output that is older, as 30d")                   \
    X(LOG_LIMIT, "log-limit", 0, "SIZE",                                               \
      "keep only beginning and end of longer output of a trial (default 1GiB)")        \
    X(CURRENT, "current", 0, NULL, "with the project's files as they are now")         \
    X(ARCHIVE, "archive", 0, NULL,                                                     \
      "move the versions that are in that stage to Archived")                          \
    X(MESSAGE, "message", 'm', "TEXT", "words to keep with it")                        \
    X(DELETED, "deleted", 0, "AGE",                                                    \
      "remove for good what MLflow's clients deleted so long ago, as 30d")             \
    X(FAST, "fast", 0, NULL, "a first answer: what the best tenth has in common")      \
    X(REPLICAS, "replicas", 0, "N",                                                    \
      "workers of the model at once (default 1; score: one a slot)")                   \
    X(ENV, "env", 0, "ENV",                                                            \
      "system: this machine's own programs, not what the model says")                  \
    X(TIMEOUT, "timeout", 0, "TIME",                                                   \
      "what was not answered by then is an error (default 60s; score: 10min)")         \
    X(DATA, "data", 0, "FILE", "rows whose right answers are known")                   \
    X(LABEL, "label", 0, "COLUMN",                                                     \
      "where these stand (default: the column that the model does not read)")          \
    X(AGAINST, "against", 0, "VERSION",                                                \
      "compare with this alias or version, on the same rows")                          \
    X(REQUIRE, "require", 0, "EXPR",                                                   \
      "what must hold, as 'accuracy > champion + 0.002' (repeatable)")                 \
    X(ALIAS, "alias", 0, "NAME",                                                       \
      "the alias to move if all holds (default: that of --against)")                   \
    X(KEEP_GOING, "keep-going", 0, NULL,                                               \
      "a row that is refused gets an error, and the others go on")                     \
    X(HELP, "help", 'h', NULL, "show this help")

#define OPT_ENUM(id, name, letter, value, help) OPT_##id,
enum opt_id {
    OPT_TABLE(OPT_ENUM) OPT_NR
};
#undef OPT_ENUM

/* The options of a verb, as OPTS(OPT_HOME, OPT_KEY). */
#define OPTS(...) ((const uint8_t[]){ __VA_ARGS__, OPT_NR })

/* Positional arguments that a verb can take. */
#define OPT_ARGS_MAX 65

/* Options that may be given several times, on one command line. */
#define OPT_REPEATS_MAX 64

/* A parsed command line. Borrowed from argv. */
struct opts {
    const char *values[OPT_NR]; /* NULL: not given; a flag that is given is "" */
    const char *args[OPT_ARGS_MAX];
    size_t args_len;
    /* --set, --unset, --experiment and --require in their order. */
    struct {
        enum opt_id id;
        const char *value;
    } repeats[OPT_REPEATS_MAX];
    size_t repeats_len;
    int raw_argc; /* what stands behind the verb, unparsed */
    char **raw_argv;
};

/* One row of the table in main.c. */
struct verb {
    const char *name;
    /* Carries it out; gives the process's exit status. */
    int (*fn)(const struct opts *opts);
    const uint8_t *options; /* OPTS; NULL: none; --help is added */
    const char *args;       /* "FILE", "[SWEEP]" for help; NULL: none */
    size_t args_min;
    size_t args_max;
    bool hidden; /* not told: for winnow itself */
    bool raw;    /* fn parses raw_argv itself, --help included */
    /* For --help, where an option does for this verb what its own text cannot say. */
    struct {
        enum opt_id id;
        const char *help;  /* NULL: none */
        const char *value; /* NULL: as elsewhere */
    } says;
    const char *summary; /* one line, no full stop */
    const char *text;    /* paragraphs for --help; NULL: none */
    const char *example; /* one command line or more */
};

/* Parses what stands behind the verb's name (argv[0] is the verb). ERR_USAGE with one
 * line that proposes the nearest spelling. */
enum err_code opt_parse(const struct verb *verb,
                        int argc,
                        char **argv,
                        struct opts *out,
                        struct err *err) MUST_USE;

/* Whether a list made by OPTS, or NULL, has that option. */
bool opts_have(const uint8_t *list, enum opt_id id);

bool opt_given(const struct opts *opts, enum opt_id id);

/* Reads values of options one after the other. The first error is remembered, and what
 * is read after it stays as it is; so does what was not given. */
struct opt_reader {
    const struct opts *opts;
    struct err *err;
    enum err_code code; /* of the first error: ERR_USAGE */
};

/* A whole number from `low` on. */
void opt_u32(struct opt_reader *r, enum opt_id id, uint32_t low, uint32_t *out);
/* A duration (10s, 5m) above 0. */
void opt_duration_ms(struct opt_reader *r, enum opt_id id, int64_t *out);
/* A size (20GiB) above 0. */
void opt_size_bytes(struct opt_reader *r, enum opt_id id, uint64_t *out);

/* An option as a verb's help tells of it; all static. */
struct opt_about {
    const char *name;  /* with the two dashes */
    char letter;       /* 0: none */
    const char *value; /* what stands for its value; NULL: a flag */
    const char *help;
};

/* False when the verb does not take it. */
bool opt_about(const struct verb *verb, enum opt_id id, struct opt_about *out);

/* "--name", for messages; static. */
const char *opt_name(enum opt_id id);

/* Appends the --help page of the verb. */
void opt_help(const struct verb *verb, struct strbuf *out);

#endif
