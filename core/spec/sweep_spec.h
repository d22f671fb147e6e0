/* SPDX-License-Identifier: Apache-2.0 */
/* sweep_spec.h – a sweep file, read, checked and with every default filled in.
 *
 * docs/reference/sweep-file.md describes the format. Parsing is pure:
 * it takes the file's bytes (and, for a project, the bytes of its MLproject file) and
 * yields an immutable spec that may be shared between threads.
 */
#ifndef CORE_SPEC_SWEEP_SPEC_H
#define CORE_SPEC_SWEEP_SPEC_H

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/strbuf.h"
#include "core/improve.h"
#include "core/pruner.h"
#include "core/reduce.h"
#include "core/repeat.h"
#include "core/sampler.h"
#include "core/spec/command.h"
#include "core/spec/environment.h"
#include "core/spec/space.h"
#include "core/states.h"

/* In the command of the trials of `winnow optuna`. */
#define OPTUNA_RUNNER "winnow.optuna_runner"

enum goal {
    GOAL_MIN,
    GOAL_MAX,
    GOAL_NR
};

/* What winnow measures of trials itself begins so; such a metric can be the objective.
 */
#define SYSTEM_METRICS "system/"

struct objective {
    char *metric;
    enum goal goal;
    enum objective_read read;
};

/* A result that has to be so, core/spec/results.h: a limit of an objective, or one of
 * `constraints`. */
struct constraint {
    struct objective of; /* the metric, the side that is right, and how it is read */
    double bound;
    bool strict;    /* a value at the bound misses it */
    int32_t limits; /* the objective whose `limit` it is; -1: none */
};

#define OBJECTIVES_MAX  8u
#define CONSTRAINTS_MAX 32u /* without the limits of objectives */

/* How often an attempt that ended so is tried again, per trial. */
struct retry_limits {
    uint32_t failed, lost, preempted, oom, timeout;
    int64_t backoff_ms; /* before the first of failed, oom, timeout; doubles; 0: off */
};

/* The failure share is not looked at before so many trials have ended. */
#define FAILURES_SHARE_FROM 20u

struct budget {
    uint32_t trials;   /* finished and pruned trials; 0: not bounded */
    bool count_failed; /* `count: all`: failed trials count too */
    int64_t time_ms;   /* while a coordinator runs; 0: not bounded */
    bool has_target;
    double target;            /* stop when the objective is this good or better */
    struct patience patience; /* stop when nothing gets better any more */
    double failures_share;    /* pause above this failed/ended share, see above */
    uint32_t failures_first; /* pause when the first so many ended trials all failed; 0:
                                off */
};

/* See core/spec/fidelity.h. */
struct fidelity {
    char *name; /* of the parameter; NULL: there is none */
    double full;
};

struct resources {
    uint32_t cpus;
    bool cpus_share; /* `share`: cpus is 1, and it gets an even share of its agent's */
    uint32_t gpus;   /* devices that it sees */
    uint32_t gpu_share;    /* of its one device, see gpu_share.h; 0: all */
    uint64_t memory_bytes; /* 0: not asked for */
    uint32_t nodes; /* machines of one job; of more than one it has all that its agent
                       offers, and CPUs, GPUs and memory are those of each */
};

/* Whether attempts have a folder for checkpoints, and where. */
enum checkpoint_kind {
    CHECKPOINT_NONE,
    CHECKPOINT_LOCAL, /* one per trial at the agent */
    CHECKPOINT_PATH,  /* one per trial in a folder that all agents see */
    CHECKPOINT_AUTO,  /* in the home if the agent sees it, or else at the agent */
    CHECKPOINT_NR
};

struct run_options {
    uint32_t parallel;  /* attempts at once over all agents; 0: all slots */
    bool parallel_auto; /* `parallel` follows from the budget (parallel.h) */
    double weight;      /* its share of slots, beside other sweeps of the coordinator */
    int32_t priority;   /* those with a higher one go first */
    struct resources resources;
    bool names_gpus; /* the file has `gpus`, if only 0 */
    const char
        *unshared_by; /* static: why `gpus: auto` means 1 here; NULL: it does not */
    int64_t time_limit_ms; /* per attempt; 0: none */
    int64_t grace_ms;      /* between TERM and KILL */
    struct retry_limits retry;
    enum checkpoint_kind checkpoint;
    char *checkpoint_path; /* as in the file, absolute or relative to its folder; NULL
                              unless CHECKPOINT_PATH */
    bool keeps_checkpoint_dir; /* it is the program's output, and outlives the trial */
    uint32_t epochs;           /* of a whole training; 0: not stated, or … */
    uint32_t epochs_param;     /* … 1 + the index of the parameter that has them */
    struct command_template *resume; /* appended when resuming; NULL: nothing */
    char *resume_from; /* a pattern for {latest_checkpoint}; NULL: any saved model */
    int save_signal;   /* makes the program save before it is interrupted; 0: none */
    bool preload;      /* fork Python trials from a process that has their libraries */
};

enum metric_source_kind {
    METRIC_OUTPUT,
    METRIC_PATTERN,
    METRIC_PRESET,
    METRIC_FILE,        /* a metrics file, whatever its format */
    METRIC_CSV,         /* a table under a line of names */
    METRIC_TENSORBOARD, /* the event files below a folder */
    METRIC_WANDB,       /* what the program passes to wandb.log */
    METRIC_SOURCE_NR
};

struct metric_source {
    enum metric_source_kind kind;
    char *text; /* the pattern (PCRE2), the preset's name, or the path: relative to the
                   working directory or beginning with a variable of the trial,
                   $WINNOW_…; may hold * ? [ ] */
    double scale; /* pattern: multiplies every value; default 1 */
};

struct log_rule {
    char *match; /* PCRE2 */
    enum log_action action;
};

/* What people may want to be told of. X(SUFFIX, "word in the file") */
#define NOTIFY_EVENTS(X)                                                               \
    X(FINISHED, "finished")                                                            \
    X(PAUSED, "paused") /* by itself: whoever pauses a sweep knows it */               \
    X(FAILED, "failed")                                                                \
    X(STOPPED, "stopped")                                                              \
    X(BEST, "best")   /* a trial is better than all before */                          \
    X(ASIDE, "aside") /* an agent is set aside: the sweep's trials failed there */     \
    X(MODEL, "model") /* a registered model that one of its runs made was changed */
#define NOTIFY_ENUM(suffix, word) NOTIFY_##suffix,
enum notify_event {
    NOTIFY_EVENTS(NOTIFY_ENUM) NOTIFY_EVENT_NR
};
const char *notify_event_name(enum notify_event event);

/* Either a command or a URL. */
struct notify_rule {
    unsigned on;   /* bits 1 << enum notify_event */
    char *command; /* for a shell, where the coordinator runs */
    char *url;     /* may hold $NAME, which stands for a variable of the coordinator */
};

/* Whose files that `artifacts` names stay. */
enum artifact_keep {
    KEEP_ALL,
    KEEP_LAST, /* of each trial the newest */
    KEEP_BEST, /* those of the best trials */
    KEEP_NR
};

struct artifact_rule {
    char *path; /* base/glob.h, relative to the working directory */
    enum artifact_keep keep;
    uint32_t keep_len; /* how many; 0 with KEEP_ALL */
    bool implied;      /* by `model` or `outputs`; the file does not say it */
};

/* `keep_files`: the files in a working copy that no artifact_rule names. */
struct keep_files {
    uint32_t best;         /* trials that keep them; 0: none */
    uint64_t bytes;        /* of all these trials together */
    uint64_t others_bytes; /* of the smallest files that any other trial keeps */
    bool given;            /* the file has the key */
};

/* What the best trial leaves becomes a version of a registered model. */
struct model_rule {
    char *path; /* a file or folder among its artifacts; NULL: nothing is registered */
    char *name; /* of the registered model */
};

/* A file or directory that the program must leave in its working directory. */
struct output_spec {
    char *path;
    char *shared; /* absolute directory that it is moved to; NULL: it is uploaded */
};

/* The metric of a sweep without `objective`. It is 0 for every finished trial. */
#define NO_OBJECTIVE_METRIC "exit_status"

/* Whether each attempt works in a copy of its own. */
enum project_copying {
    PROJECT_COPYING_AUTO, /* of a packaged project yes, of a folder used in place no */
    PROJECT_COPYING_ON,
    PROJECT_COPYING_OFF
};

/* Where the trial's program lives: in a folder, in a git repository or in an archive.
 */
struct project {
    char *path;    /* as in the file, relative to its folder; "." by default */
    char *git;     /* URL, or a path as above; NULL: not from git */
    char *rev;     /* branch, tag or commit; NULL: what the repository names */
    char *archive; /* path as above; NULL: not from an archive */
    char *subdir;  /* of the repository or archive; NULL: its top */
    char *workdir; /* where trials start, below the project's top; NULL: there */
    char **writes; /* paths below the top that are never links in a working copy */
    size_t writes_len;
    char **shared; /* paths that are always links there; a directory's ends in '/' */
    size_t shared_len;
    bool freeze;  /* local trials run the package too, and each command updates it */
    char *entry;  /* entry point of the MLproject file; "main" by default */
    bool package; /* agents get the project from the coordinator; else they must see its
                     folder themselves */
    enum project_copying copying;
    bool keeps_files;      /* `keep_files` or `run.checkpoint`, which need copies */
    bool needs_copy;       /* each attempt replaces the `config` file in its copy */
    struct env_source env; /* as in the file; see sweep_spec_env */
    struct env_options env_options;
};

/* The directory in which trials start, if the project's top is `top`; owned. */
char *project_workdir(const struct project *project, const char *top) MUST_USE;

struct tag {
    char *key;
    char *value;
};

/* Earlier results that a sweep starts from: of a sweep, or in a file. */
struct import_source {
    char *sweep;  /* name or id; NULL: it is a file */
    char *file;   /* relative to the directory of the sweep file */
    char *study;  /* in an Optuna storage; NULL: its only one */
    bool related; /* of another task: its best points are tried, its values ignored */
    char *metric; /* column of the file that has the values; NULL: the objective's */
    bool has_goal;
    enum goal goal; /* by which the points of a related file are ranked */
};

/* Why the keys of a source do not go together; NULL: they do. */
const char *import_source_problem(const struct import_source *source);

struct config_spec;
struct continue_spec;
struct input_spec;
struct input_list {
    struct input_spec *ptr;
    size_t len;
};

struct pool_spec;
struct population;
struct wandb_spec;

struct sweep_spec {
    char *name;
    char *experiment; /* the name of its MLflow experiment; NULL: Default */
    char *text;     /* the file as it is stored: without the password of its project */
    uint32_t rules; /* see core/stored_rules.h */
    bool of_optuna; /* `winnow optuna` wrote it */
    struct project project;
    struct config_spec *config;       /* `config`; NULL: none */
    struct wandb_spec *wandb;         /* `wandb`; NULL: none */
    struct command_template *command; /* from `command:` or the MLproject entry point;
                                         NULL only with command_optional */
    bool command_from_entry;          /* it is the MLproject's */
    bool has_mlproject;
    struct env_source mlproject_env; /* ENV_AUTO: the file names none */
    struct objective objective;      /* the first one */
    struct objective *more;          /* further ones */
    size_t more_len;
    struct constraint *constraints; /* on results: first the limits of objectives */
    size_t constraints_len;
    struct space *space;
    const struct sampler_ops *sampler;
    double *sampler_options;       /* one for each of sampler->options, owned */
    bool avoid_duplicates;         /* no point is tried twice */
    struct stop_rules stop;        /* early stopping; empty or led by `none`: off */
    char *stop_metric;             /* what it looks at; the objective's by default */
    enum goal stop_goal;           /* … and which way is better there */
    bool stop_advisory;            /* a decision to prune sends no signal */
    struct population *population; /* NULL unless the pruner is `pbt` */
    uint64_t seed;                 /* drawn from the name's hash when not given */
    struct budget budget;
    struct fidelity fidelity;
    struct repeat_rules repeats; /* how often each point runs */
    uint32_t seeds[RUNS_MAX];    /* `repeats.seeds`: of the first runs of every point */
    uint32_t seeds_len;
    struct run_options run;
    struct metric_source *metrics;
    size_t metrics_len;
    struct log_rule *log_rules; /* in order of the file */
    size_t log_rules_len;
    struct artifact_rule *artifacts;
    size_t artifacts_len;
    struct keep_files keep_files;
    struct model_rule model;
    struct notify_rule *notify;
    size_t notify_len;
    struct pool_spec **pools; /* jobs that are asked for while it has work */
    size_t pools_len;
    double *enqueued; /* points to try first, enqueued_len rows of space->len */
    size_t enqueued_len;
    double *guess; /* the point of the parameters' guesses (guess.c); NULL: none */
    struct continue_spec *continues; /* `continue`; NULL: none */
    struct import_source *imports;
    size_t imports_len;
    struct tag *tags;
    size_t tags_len;
    char *table; /* JSON of table_options.h; NULL: none */
    struct input_list inputs;
    struct output_spec *outputs;
    size_t outputs_len;
    char **code; /* patterns (base/glob.h) in the project, or "." */
    size_t code_len;
    char **secrets; /* variables that agents must have; NULL without the key */
    size_t secrets_len;
    bool once;         /* no `space`: one trial, whose parameters are `params` */
    bool no_objective; /* the objective is NO_OBJECTIVE_METRIC */
};

struct spec_faults;

/* Everything parsing may depend on besides the bytes. */
struct sweep_spec_input {
    const char *text; /* the sweep file */
    size_t text_len;
    const char *source;    /* its name, for messages */
    const char *mlproject; /* bytes of the project's MLproject file, NULL: none */
    size_t mlproject_len;
    const char *mlproject_source;
    const struct sampler_registry *samplers;
    const struct pruner_registry *pruners;
    bool command_optional;      /* ask-tell: no command, project or bound needed */
    const uint32_t *rules;      /* see core/stored_rules.h; NULL: the sweep is new */
    struct spec_faults *faults; /* gets all that is wrong; NULL: the first is enough */
};

/* Parses and checks. Every error is `file:line:col: what, what was expected, nearest`.
 * The project's URL is without its password (spec_secret.c); who fetches the project
 * asks sweep_spec_parse_project. */
enum err_code sweep_spec_parse(const struct sweep_spec_input *input,
                               struct sweep_spec **spec_out,
                               struct err *err);

/* Whether its notifications run commands as the coordinator's user, or send out
 * variables of the coordinator, or its pools ask a site for jobs in that user's name.
 */
bool spec_text_acts_here(const char *text, size_t len);

/* Just the project that the text names, without checking the rest. The caller reads
 * MLproject there before sweep_spec_parse; project_fini. */
enum err_code sweep_spec_parse_project(const char *text,
                                       size_t len,
                                       const char *source,
                                       struct project *project_out,
                                       struct err *err);
/* A zeroed one is allowed. */
void project_fini(struct project *project);
/* They name the same files; how attempts use them may differ. */
bool project_same_place(const struct project *a, const struct project *b);
/* Whether attempts work in copies; packaged: the agent got the project as a package. */
bool project_copies(const struct project *project, bool packaged);

void sweep_spec_destroy(struct sweep_spec *spec);
void sweep_spec_cleanup(struct sweep_spec **spec);
#define AUTO_SWEEP_SPEC CLEANUP(sweep_spec_cleanup)

/* Appends the spec as a canonical sweep file with all defaults: equal specs print equal
 * bytes, and parsing the print gives an equal spec. */
void sweep_spec_print(const struct sweep_spec *spec, struct strbuf *out);

/* Appends just `space` and `forbid` of that print, or just `enqueue` or `import`. */
void sweep_spec_print_space(const struct sweep_spec *spec, struct strbuf *out);
void sweep_spec_print_enqueue(const struct sweep_spec *spec, struct strbuf *out);
void sweep_spec_print_imports(const struct sweep_spec *spec, struct strbuf *out);

/* Appends the definition of parameter i as `{float: [0, 1], …}`. */
void sweep_spec_print_param(const struct space *space, size_t i, struct strbuf *out);

/* spec->guess, unless `enqueue` lists that point: then it runs once, in its place
 * there, and this is NULL. */
const double *sweep_spec_unlisted_guess(const struct sweep_spec *spec);

/* Appends a point's active parameters as `{lr: 0.1, …}`, as `enqueue` takes them. */
void sweep_spec_print_point(const struct space *space,
                            const double *x,
                            struct strbuf *out);

/* Appends the dotted keys in which a and b differ ("budget.trials, space.C"), and
 * returns how many there are; 0 means the same sweep. */
size_t sweep_spec_diff(const struct sweep_spec *a,
                       const struct sweep_spec *b,
                       struct strbuf *keys);

/* The same as lines of "key: value in a -> value in b". */
void sweep_spec_diff_values(const struct sweep_spec *a,
                            const struct sweep_spec *b,
                            struct strbuf *lines);

/* True when a and b differ in nothing but these keys and what is below them, as
 * "budget" and "run.retry". */
bool sweep_spec_differs_only_in(const struct sweep_spec *a,
                                const struct sweep_spec *b,
                                const char *const *keys,
                                size_t keys_len);

/* What trials run in: `project.env`, else what the MLproject file names. ENV_AUTO: as
 * for MLflow, a python_env.yaml or conda.yaml in the project, else the agent's own. */
const struct env_source *sweep_spec_env(const struct sweep_spec *spec);

/* Bits 1 << enum notify_event: somebody is to be told of it. */
unsigned sweep_spec_notifies(const struct sweep_spec *spec);

/* True when a rule of early stopping is in force. */
bool sweep_spec_stops(const struct sweep_spec *spec);

/* Number of trials the sweep will try, or a bound of it where conditions and forbidden
 * points make a finite space smaller: the lesser of the budget and what the sampler can
 * give; 0 when only time bounds it. */
uint64_t sweep_spec_trials(const struct sweep_spec *spec);

/* True when value a is better than b for this objective. NaN is worse than anything. */
bool objective_better(const struct objective *objective, double a, double b);

/* True when a trial's value is the best that it reported: then it stands whatever comes
 * later, and a pruned trial's value is worth as much as a finished one's. Else a pruned
 * trial has no value that could be compared: it is where it was when it was stopped. */
bool objective_keeps_best(const struct objective *objective);

const char *goal_name(enum goal goal);

#endif
