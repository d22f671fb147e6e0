/* SPDX-License-Identifier: Apache-2.0 */
/* record.h – what happened, in the past tense: the truth that a restart replays.
 *
 * engine_step decides and writes its decisions down as records; engine_apply changes
 * state by a record and by nothing else; the store keeps records in order and gives
 * them back in that order. So live running and restart go through the same code.
 *
 * Three kinds are not kept as rows of the event table: REC_POINTS (rows of the metric
 * table; given back only for attempts that have not ended and, with `run.checkpoint`,
 * for all attempts of trials that have not finished or been pruned), REC_NOTES (params
 * and tags) and REC_LOG (bytes); the last two change nothing that a restart needs.
 * REC_MARK is only ever given back: it carries what the store knows of a live attempt.
 *
 * A kept record is one heap object made by record_clone; what it points to lies behind
 * it in the same allocation. Once made it is not changed, so it may move to another
 * thread.
 */
#ifndef CORE_RECORD_H
#define CORE_RECORD_H

#include <stddef.h>
#include <stdint.h>

#include "base/strbuf.h"
#include "base/times.h"
#include "core/curves.h"
#include "core/ids.h"
#include "core/keep_plan.h"
#include "core/progress.h"
#include "core/repeat.h"
#include "core/states.h"
#include "core/stored_rules.h"
#include "core/value.h"

/* X(SUFFIX, stored number) */
#define RECORD_KINDS(X)                                                                \
    X(SESSION, 1)       /* a coordinator's start, or its clock */                      \
    X(SWEEP_CREATED, 2) /* a sweep was submitted */                                    \
    X(SWEEP_STATE, 3)   /* paused, resumed, finished, … */                           \
    X(AGENT, 4)         /* an agent said hello with a new boot */                      \
    X(TRIAL_CREATED, 5) /* a point was suggested and queued */                         \
    X(ASSIGNED, 6)      /* an attempt was given to an agent */                         \
    X(STARTED, 7)       /* its program runs */                                         \
    X(STOP_REQUESTED, 8)                                                               \
    X(REQUEUED, 9) /* lease over: queued again, the attempt is suspect */              \
    X(ADOPTED, 10) /* the suspect attempt's agent came back in time */                 \
    X(ENDED, 11)   /* an attempt ended, and what became of its trial */                \
    X(TRIAL_STATE,                                                                     \
      12) /* a trial without a live attempt: cancelled, or queued again */             \
    X(POINTS, 13)                                                                      \
    X(NOTES, 14) /* params and tags logged by the trial's program, files it left */    \
    X(LOG, 15)                                                                         \
    X(MARK, 16)                                                                        \
    X(SWEEP_EDITED, 17) /* its file was changed: a new revision; cause: the keys */    \
    X(AGENT_STATE, 18)  /* an agent was set aside or drained, or is in use again */    \
    X(RUNG, 19)         /* a trial's value at a rung of the rule of early stopping */  \
    X(PRIOR, 20)        /* a result from elsewhere that the sampler may learn from */  \
    X(ARTIFACTS_DROPPED, 21) /* files of a trial are not kept any longer */            \
    X(PROJECT, 25)           /* found out of a sweep's project after it began */       \
    X(POOL, 26)              /* jobs are wanted from a site, and how; or no more */    \
    X(JOB, 27)               /* one of them was asked for, waits, runs or ended */     \
    X(MODEL, 28)        /* what became of a sweep's best model; cause: in words */     \
    X(LATE_END, 29)     /* the last report of a lost attempt arrived; as.ended */      \
    X(TAKEN, 30)        /* a trial's program asked for parameters of an open space */  \
    X(EXCLUDED, 31)     /* a trial's result is ignored, or counts again; cause: why */ \
    X(FILES_RANKED, 32) /* the store applies `keep_files`; not stored itself */        \
    X(POPULATION, 33)   /* a member waits or is replaced, or all are ranked */         \
    X(PACKING, 34)      /* how many trials share a GPU; cause: in words */

#define RECORD_ENUM(suffix, number) REC_##suffix = (number),
enum record_kind {
    RECORD_KINDS(RECORD_ENUM) RECORD_KIND_NR
};

/* A run's tag that says what its program reported and was not stored, and why. */
#define TAG_REFUSED "winnow.refused"
/* Not stored: a restarted agent has reported all files that a lost attempt left. */
#define TAG_FILES_RECOVERED "winnow.files_recovered"
/* A trial's tag: why it is excluded, if the user gave a reason. */
#define TAG_EXCLUDED "winnow.excluded"
/* A sweep's tag: it only repeats this run, so it never is the `last` sweep while there
 * are others. */
#define TAG_REPRODUCES "winnow.reproduces"

/* The numbers are sent: never reuse one. */
enum note_kind {
    NOTE_PARAM = 1,
    NOTE_TAG = 2,
    NOTE_FILE = 3,    /* name: its path below the run's artifacts; value: its hash */
    NOTE_REQUEST = 4, /* of the tracking interface: name: its endpoint's; value: as
                         agent/mirror/mirror.h has it */
    NOTE_TAKEN = 5,   /* a parameter that the program asked for; value: see
                         core/suggest/suggest_value.c */
};

struct rec_note {
    enum note_kind kind;
    const char *name;
    const char *value;
    uint64_t run_key; /* for the run that a request makes; else 0 */
    uint64_t size;    /* of a file */
    int64_t time_ms;  /* of a file: when it was last changed */
};

/* A coordinator opened the home, or one that runs compared its clocks. */
struct rec_session {
    bool continues;  /* the same coordinator wrote the records before this one … */
    int64_t jump_ms; /* … and its wall clock was since set forward by this much */
    uint64_t home;  /* hash of the home's id, which a backup changes; 0: not recorded */
    uint32_t rules; /* SWEEP_RULES of a coordinator that starts; 0: not recorded */
    /* With key.sweep, the record is only about that sweep's time budget, which is not
     * used while nothing holds the sweep. */
    bool is_held;
};

/* sweep: a new sweep. Its record's key.sweep is its key, record.run_key its run. */
struct rec_sweep_created {
    struct run_id run_id;
    const char *name;
    const char *metric; /* the objective's metric */
    bool maximize;
    const struct rec_note *tags; /* from the file */
    size_t tags_len;
    const char *text;      /* sweep file */
    const char *mlproject; /* MLproject file's text, NULL when there is none */
    const char *directory; /* absolute folder that relative paths start from */
    const char *project;   /* hash of the project's package, NULL: none */
    uint32_t rules;        /* see core/stored_rules.h */
    const char *user;      /* name of the key of who submitted it; NULL: none, the
                              coordinator's own user */
};

struct rec_sweep_state {
    enum sweep_state state;
    enum sweep_end end; /* of a finished one; the record's cause says it in words */
    bool by_user;       /* steered, not decided by the engine */
    /* Stopped: running attempts are allowed to finish. Running: only the trials that
     * the user has asked for run, and then the previous state returns. */
    bool drain;
    bool ends_standby; /* trials stood by at a rung: they are over; not kept */
};

/* A new revision of the sweep's file. */
struct rec_sweep_edited {
    uint32_t revision;           /* from 2, without gaps */
    const char *text;            /* the whole file */
    const char *mlproject;       /* MLproject file's text, NULL when there is none */
    uint64_t cursor;             /* sampler's, for the next suggestion */
    uint32_t enqueued_used;      /* points at the head of its list that were created */
    const struct rec_note *tags; /* that differ from before; value NULL: removed */
    size_t tags_len;
    const char *project; /* hash of the project's package, NULL: none */
    bool ends_standby;   /* as in rec_sweep_state */
    bool learned;        /* a trial has extended the open space; not a user's edit */
    bool submitted;      /* the file was run again, as opposed to an edit request */
};

/* What was found out of a sweep's project after it began. */
struct rec_project {
    const char *project; /* hash of the package of its newest revision, which had none;
                            NULL: it stays so */
    const struct rec_note *tags;
    size_t tags_len;
};

struct rec_agent {
    uint32_t agent; /* key given by the engine, from 1 */
    const char *id;
    const char *host;
    uint64_t boot;
    uint32_t pid;
    uint32_t slots;
    const char *job;  /* id of the batch job that this process runs in; NULL: none */
    const char *node; /* with `job`: its machine … */
    uint32_t gpus;    /* … and how many GPUs it offers … */
    uint32_t cpus;    /* … and CPUs; 0: not known */
    uint32_t
        pool_job; /* that job's number, as in struct rec_job; 0: none, or not known */
};

/* A parameter's value as people see it. */
struct rec_param {
    const char *name;
    enum value_kind kind; /* how `text` is to be read; VALUE_NONE: as text, and the
                           * program said it, not the sweep */
    const char *text;     /* canonical text of the value */
};

/* key.trial may also be the number of a further run of a trial (core/repeat.h). */
struct rec_trial_created {
    const double *x; /* internal values, x_len of them */
    size_t x_len;
    uint64_t cursor;  /* sampler's cursor after this point */
    uint64_t history; /* rows of the sweep's history that the sampler knew of */
    struct budget_progress progress; /* that the sampler was given */
    bool enqueued; /* came from the file's or user's list, not the sampler */
    bool by_user;  /* enqueued, and not by the file's list */
    bool guess;    /* enqueued: it is the guess of the file */
    bool related;  /* enqueued: a good point of the task that record.cause names */
    uint32_t
        source; /* enqueued: 1 + the member of a population that it copies; 0: none */
    struct run_id run_id;
    const struct rec_param *params; /* the active parameters as people see them */
    size_t params_len;
};

/* Why a rule of early stopping ends a trial. As at a rung, record.seq says which of the
 * trial's points the rule knew. verdict_print says it in words. */
struct rec_verdict {
    const char *rule; /* NULL: no rule asked for the stop */
    int32_t rung;     /* -1: the rule has none */
    int64_t step;
    double value;      /* of the metric, as it was reported */
    double threshold;  /* it had to be as good as this; NaN: none */
    uint32_t compared; /* trials it was compared with */
    bool has_forecast;
    double forecast; /* of the objective at the trial's end; with a threshold it is only
                        for the sampler, since no finished trial supports it */
};

struct rec_assigned {
    uint32_t agent;
    uint64_t boot;
    uint64_t gpu_mask; /* bit i: device index i */
    bool prefetch;
    uint32_t revision; /* of the sweep's file it is to run with */
    bool checkpoint;   /* it has a folder for checkpoints */
    /* The trial had been stopped by a rule and goes on: why; rule NULL: it had not. */
    struct rec_verdict promotion;
    bool fresh; /* … which is emptied: another agent's was used last, or see
                   from_scratch */
};

struct rec_started {
    int64_t time_ms; /* wall clock of the agent */
    uint32_t pid;
    bool resumed; /* it was given files of an earlier attempt */
    bool
        is_in_home; /* `checkpoint: auto` keeps its files where other agents see them */
};

struct rec_stop_requested {
    enum stop_reason reason;
    bool by_agent; /* the agent decided it alone, by limits it had been told */
    bool judged; /* it had let the trial pass, but could not tell all that the rule can
                  */
    bool is_alone; /* a user cancelled this trial, and not its sweep */
    struct rec_verdict verdict;
};

struct rec_rung {
    struct rung_key key;
    int64_t step;
    double value;  /* of the metric, as it was reported */
    bool by_agent; /* whether the trial went on from there was the agent's decision */
};

/* A value that a trial's points of another metric than the objective came to. */
struct rec_result {
    const char *metric;
    uint32_t read; /* enum objective_read: last, min or max */
    double value;
};

/* The steps of a finished trial's objective, over all attempts that it continued. */
struct rec_steps {
    int64_t first, last;
    int64_t longest; /* from the first step of one attempt to its last; 0: not known */
    int64_t stall;   /* from the last attempt's best value to its end */
};

/* The attempt's end; `state` is what the trial became: final, or TRIAL_QUEUED when it
 * will be tried again. value/step are the trial's objective when state is finished or
 * pruned. */
struct rec_ended {
    enum attempt_end end;
    enum trial_state state;
    bool counts;          /* against the retry limit of this end */
    bool fenced;          /* of a superseded attempt: the trial is not touched */
    unsigned log_actions; /* bits of enum log_action: rules of `on_log` that matched */
    bool unprepared; /* its agent could not prepare what the sweep's programs need */
    bool standby;    /* pruned, but it may go on from its checkpoint */
    bool checkpoint_changed; /* the program changed its checkpoint directory */
    bool whole_job; /* it ran from its job's start to the time limit; not recorded */
    bool steps_counted; /* steps of a result were counted by the agent, or restarted */
    bool advanced;      /* preempted, and its checkpoint had advanced */
    bool from_scratch;  /* recorded as lost because reports of earlier attempts are
                           missing: the next attempt must not resume */
    bool stop_undone; /* a rule stopped it, but the trial did not end pruned: it leaves
                         the rungs of that step, to be judged there again */
    bool files_only;  /* REC_LATE_END: its files arrived, its last reports did not */
    bool validated;   /* its objective was read from a validation or test series … */
    bool unvalidated; /* … or from a training curve, before any validation */
    bool gpu_out_of_memory; /* the program failed for lack of GPU memory */
    bool gpu_was_busy;      /* other people's processes held memory on its GPU */
    bool gpu_was_shared;    /* it failed beside another trial, and runs again alone */
    bool gpu_was_small;     /* it lacked memory, and runs again on the largest GPU */
    uint64_t gpu_mask;      /* the devices that it ran on; 0: those assigned */
    bool has_value;
    double value;
    int64_t step;
    struct rec_steps steps;
    int64_t unsaved_step; /* a member's first one that its newest save lacks; 0: none,
                             or not known. Not recorded */
    int32_t exit_status;
    uint32_t signal;
    int64_t start_ms; /* wall clock of the agent; 0: the program never started */
    int64_t end_ms;
    uint64_t user_cpu_ms, system_cpu_ms, max_rss_bytes;
    uint64_t points_thinned, names_refused;
    const struct rec_result *results; /* besides the objective; with has_value */
    size_t results_len;
};

struct rec_prior {
    const double *x; /* internal values, x_len of them */
    size_t x_len;
    enum trial_state state; /* finished or pruned */
    double value;           /* of the objective, not NaN */
    int64_t step;
    const struct rec_result *results; /* besides the objective */
    size_t results_len;
};

/* An agent came back with an attempt of it. */
struct rec_adopted {
    bool began; /* it was prefetched, and has a slot of its own from now on */
    /* It had ended as lost. The trial's later attempts are withdrawn from its history.
     */
    bool was_lost;
};

/* How an agent is used from now on. */
struct rec_agent_state {
    uint32_t agent;
    bool aside;   /* everything fails there: no more work for a while, engine_aside.c */
    bool drained; /* a user says that it gets nothing new, engine_drain.c … */
    bool drains_host; /* … and that pools are to avoid its host */
};

struct rec_trial_state {
    enum trial_state state; /* of a failed or cancelled trial queued: again; running:
                               its first run stands, others are queued again */
    bool by_user;           /* steered, not decided by the engine */
    bool from_scratch;      /* a retry that does not use the trial's checkpoint */
    /* All runs of a finished trial are over: what they came to (core/repeat.h). */
    struct run_summary runs;          /* len 0: it is no such record */
    double first;                     /* value of its first run */
    int64_t step;                     /* of that */
    const struct rec_result *results; /* what they came to besides the objective */
    size_t results_len;
};

/* Metric points of one attempt, numbered from first_seq. All columns have len entries.
 */
struct rec_points {
    uint64_t first_seq;
    size_t len;
    const char *const *names; /* names_len distinct metric names */
    size_t names_len;
    const uint32_t *name; /* index into names */
    const int64_t *step;
    const int64_t *time_ms;
    const double *value;
    bool fenced; /* superseded attempt: kept as its own history, not as the run's latest
                  */
    bool joined; /* the newest attempt resumed from a checkpoint: the run's history is
                    that of several attempts */
};

struct rec_notes {
    const struct rec_note *notes;
    size_t len;
};

struct rec_taken {
    const struct rec_note *notes;   /* of kind NOTE_TAKEN */
    const struct rec_param *params; /* their values as people see them; not replayed */
    size_t len;                     /* of both */
};

struct rec_excluded {
    bool undo;
    bool standby;   /* the trial is waiting for promotion */
    bool continues; /* the next record is of the same command */
};

/* The numbers are stored. */
enum population_event {
    POPULATION_ARRIVED,  /* the attempt, which ends next, has reached its rung */
    POPULATION_RANKED,   /* at the rung `step`; the copies and the replaced follow */
    POPULATION_REPLACED, /* the waiting trial stays pruned; cause: why */
    POPULATION_PAUSED,   /* as an arrival, but the sweep's end came before the rung */
    POPULATION_EVENT_NR
};

struct rec_population {
    enum population_event event;
    int64_t step;
    double value; /* of the objective at that step, for an arrival */
};

/* Why no more trials share a GPU. The numbers are stored. */
enum packing_limit {
    PACKING_MEASURING,
    PACKING_THROUGHPUT,
    PACKING_GPU_MEMORY,
    PACKING_HOST_MEMORY,
    PACKING_CPUS,
    PACKING_SLOTS,
    PACKING_PARALLEL,
    PACKING_SAMPLER,
    PACKING_FAILURES,
    PACKING_DEVICE,
    PACKING_MAXIMUM,
    PACKING_LIMIT_NR
};

/* In a matrix, key.sweep is the oldest cell, and the level is that of all. */
struct rec_packing {
    uint32_t gpu_gib; /* the kind of GPU, by its memory; 0: not known */
    uint32_t level;   /* trials on each */
    uint32_t from;    /* it is being compared with this level; 0: it is not */
    double gain; /* throughput of `from`, else of `level`, over that of 1; 0: unknown */
    enum packing_limit limit;
};

struct rec_artifacts_dropped {
    const char *path; /* base/glob.h: those that it names … */
    uint32_t keep;    /* … but the newest so many */
    /* Not recorded. While this run's files are on their way, they stay, until a later
     * REC_FILES_RANKED. 0: none. */
    uint64_t successor;
};

/* A sweep has ended whose best model was to be registered. */
struct rec_model {
    uint32_t trial;  /* the best; MODEL_NO_TRIAL: none was good */
    int64_t version; /* that it became; 0: none */
};
#define MODEL_NO_TRIAL UINT32_MAX

/* key.sweep: the sweep that it serves; 0: all of them. */
struct rec_pool {
    uint32_t pool;    /* key given by the engine, from 1 */
    const char *text; /* core/spec/pool_spec.c; NULL: it is gone */
    bool stopped;     /* no more is asked for; the record's cause says why */
    bool leaving;     /* … and it goes when its jobs have */
    uint64_t holder;  /* whose sweeps it runs, see struct ev_hold; 0: not named */
};

/* What a job has room for. */
struct job_size {
    uint32_t slots;      /* trials at once */
    uint32_t cpus, gpus; /* of one trial … */
    uint32_t gpu_share;  /* … see core/gpu_share.h */
    uint64_t memory_bytes;
    uint32_t nodes; /* machines that it may span; 0: 1 */
};

struct rec_job {
    uint32_t pool;
    uint32_t job; /* its number, never used again: the site knows it by its name */
    enum job_state state;
    bool spoke; /* its agent was heard of */
    struct job_size size;
    const char *id; /* that the site gave it, for people; NULL: none is known */
};

struct rec_log {
    uint64_t offset; /* bytes from the start of the attempt's log */
    const uint8_t *data;
    size_t len;
};

struct rec_mark {
    uint64_t log_bytes; /* length of the attempt's log on disk */
};

struct record {
    enum record_kind kind;
    struct wall time;
    struct attempt_key
        key;           /* sweep; trial and attempt where they apply (attempt 0: none) */
    uint64_t run_key;  /* integer key of the run concerned; 0: none */
    uint64_t seq;      /* the attempt's entries up to here are covered; 0: none */
    const char *cause; /* one line for people; NULL: none */
    uint64_t receipt;  /* REC_NOTES: identifies the report, so that the store takes its
                          files only once; 0: it cannot arrive twice */
    union {
        struct rec_session session;
        struct rec_sweep_created sweep_created;
        struct rec_sweep_state sweep_state;
        struct rec_sweep_edited sweep_edited;
        struct rec_project project;
        struct rec_agent agent;
        struct rec_trial_created trial_created;
        struct rec_assigned assigned;
        struct rec_started started;
        struct rec_stop_requested stop_requested;
        struct rec_ended ended;
        struct rec_trial_state trial_state;
        struct rec_agent_state agent_state;
        struct rec_adopted adopted;
        struct rec_points points;
        struct rec_notes notes;
        struct rec_taken taken;
        struct rec_log log;
        struct rec_mark mark;
        struct rec_prior prior;
        struct rec_rung rung;
        struct rec_artifacts_dropped artifacts_dropped;
        struct keep_ranking files_ranked;
        struct rec_model model;
        struct rec_excluded excluded;
        struct rec_population population;
        struct rec_packing packing;
        struct rec_pool pool;
        struct rec_job job;
    } as;
};

static inline bool record_replaces_member(const struct record *record)
{
    return record->kind == REC_POPULATION
           && record->as.population.event == POPULATION_REPLACED;
}

static inline bool record_revives_attempt(const struct record *record)
{
    return record->kind == REC_ADOPTED && record->as.adopted.was_lost;
}

/* Copies `record` and everything it points to into one new heap object. */
struct record *record_clone(const struct record *record);

void record_destroy(struct record *record);

const char *record_kind_name(enum record_kind kind);

/* "asha at rung 2: acc 0.61 at step 9 is worse than 0.72 (13 compared)" */
void verdict_print(const struct rec_verdict *verdict,
                   const char *metric,
                   struct strbuf *out);

#endif
