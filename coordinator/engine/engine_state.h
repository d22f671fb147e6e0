/* SPDX-License-Identifier: Apache-2.0 */
/* engine_state.h – the engine's state, shared by its files and by white-box tests.
 *
 * Only the files in apply/ change sweeps, trials and live attempts. The other files
 * make decisions, write records through engine_emit, and maintain state that need not
 * survive a restart: connections, leases and pending sampler requests. */
#ifndef COORDINATOR_ENGINE_ENGINE_STATE_H
#define COORDINATOR_ENGINE_ENGINE_STATE_H

#include "base/base.h"
#include "base/heap.h"
#include "base/list.h"
#include "base/map.h"
#include "coordinator/engine/agents/blame.h"
#include "coordinator/engine/curves/joined.h"
#include "coordinator/engine/engine.h"
#include "coordinator/engine/schedule/packing.h"
#include "coordinator/pool/pool.h"
#include "core/fair_share.h"
#include "core/open_trials.h"
#include "core/promote.h"
#include "core/spec/results.h"

struct agent;
struct agent_index;
struct cells;
struct lost_attempt;
struct member;
struct sweep;
struct taken;
struct trial;

/* One version of a sweep's file; all are kept, numbered from 1. Once made only
 * `runs_as` changes. */
struct revision {
    uint32_t number;
    char *text, *mlproject;
    char *sent;    /* text for agents, where it differs; NULL: the same */
    char *project; /* hash of the project's package; NULL: none */
    struct sweep_spec *spec;
    /* The newest revision whose space extends the layout of this one's points: trials
     * created under this one are given out with that one's file. */
    const struct revision *runs_as;
    uint32_t program; /* the revision since which command and project are the same */
    uint32_t program_keys; /* the same, whatever the package */
    /* For each of its results (core/spec/results.h), the index among the results that
     * trials collect; see sweep.gathers. */
    uint8_t from[RESULTS_MAX];
    bool submitted; /* as in struct rec_sweep_edited */
};

/* Why an attempt starts from scratch although the previous one had a checkpoint. */
#define CAUSE_FRESH                                                                    \
    "begins with an empty checkpoint folder: the agent that has its files was not "    \
    "free within a lease"
#define CAUSE_FROM_SCRATCH                                                             \
    "starts from scratch: reports that led up to its checkpoint were lost"

/* The pruner's advice to an attempt with `stop.advisory`; see advice.c. */
struct advice {
    bool given;    /* at any time, even if it was withdrawn since */
    bool stop;     /* it stands now … */
    bool at_rung;  /* … and was given at a rung */
    size_t points; /* not recorded: length of the curve when it was last evaluated */
};

/* An attempt that was assigned and has not ended. */
struct attempt {
    struct trial *trial;
    struct agent *agent;
    const struct revision *revision; /* whose file it was given out with */
    const double *x;                 /* its point there; owned by the trial */
    uint32_t number;
    uint64_t boot;      /* of the agent process it was given to */
    int64_t start_ms;   /* wall clock of the agent; 0: its start is not recorded */
    uint64_t node_ends; /* of its node when it started */
    bool started;
    bool suspect;         /* lease over: its trial is queued again */
    bool runs_alone;      /* it began so, during OVERLAP_CHECKING */
    bool prefetch;        /* waits at the agent for one of its sweep to end */
    bool follows_failure; /* its agent was failing when it was assigned */
    bool fresh;           /* starts with an empty checkpoint directory */
    bool may_continue;    /* its steps will show if it continues the trial's curve */
    bool was_silent;      /* … but none came before its end */
    bool discards_resume; /* it started over, although the last attempt had saved */
    bool is_first_with_files; /* earlier ones ran without `run.checkpoint` */
    enum stop_reason stop;    /* asked to stop, and why */
    int32_t stop_rung;        /* … at a rung from which it may be promoted; -1: no */
    uint64_t seq;             /* entries up to here are recorded */
    uint64_t log_bytes;       /* log bytes up to here are recorded */
    uint64_t gpu_mask;
    bool has_uncollected; /* not recorded: a collected report had to wait */
    bool lacked_space;    /* it has ended on a full disk */
    bool has_shared_gpu;  /* with another attempt, at any time */
    bool has_whole_gpu;   /* although its file may ask for a fraction */
    int64_t stop_step;    /* at which a rule stopped it */
    int64_t pause_step;   /* its population's rung when it was assigned; 0: none */
    int64_t first_report_ms,
        last_report_ms; /* of the objective, by its agent's clock */
    struct advice advice;
    struct packing *packing; /* whose level it counts for; NULL: none */
    struct reducer seen;     /* of the objective … */
    struct reducer *more;    /* … and of what else the sweep gathers; owned */
    struct list_node agent_node;
    /* not recorded: */
    struct pace pace;
    uint64_t limits_sent;  /* digest of the limits pushed last */
    struct mono since;     /* it was given out then; 0: before the coordinator began */
    int64_t told_clock_ms; /* of its sweep, then */
    bool steps_counted;    /* from its last report, while that is evaluated */
    int64_t last_step; /* likewise: later points do not count (overrun.h); 0: all do */
    uint32_t size;     /* slots that it blocks, at least 1 */
};

/* Ends that a retry limit counts; index of trial.retries. */
enum retry_cause {
    RETRY_FAILED,
    RETRY_LOST,
    RETRY_PREEMPTED,
    RETRY_OOM,
    RETRY_TIMEOUT,
    RETRY_CAUSE_NR
};

/* Attempts of a trial that ended so on that agent, and counted. */
struct tally {
    const struct agent *agent;
    enum retry_cause cause;
    uint32_t times;
};

/* The GPUs that a trial gets after it failed because of others; see gpu_wait.c. */
enum gpu_need {
    GPU_ANY,
    GPU_WHOLE,  /* without other trials */
    GPU_FREE,   /* without other people's processes either */
    GPU_LARGEST /* whole, and as large as any that it can get */
};
#define GPU_WAIT_MINUTES 60

/* Ends of jobs that interrupted a trial since it last made progress; see job_end.c. */
struct job_ends {
    uint32_t job;  /* the newest, until it is counted … */
    uint64_t boot; /* … and its agent, since a job may be requeued */
    uint32_t ooms;
    const struct agent *held_on; /* whose job was the last to be held; may be nullptr */
    int64_t top_step;            /* of the last lost attempt */
    bool may_have_saved, is_fatal;
};

/* What an open trial remembers of the attempts that counted against its limits. */
struct past {
    struct trial *trial;
    VEC(struct tally) tallies; /* in order of the first */
    bool held;                 /* its trial is in sweep.held … */
    struct heap_node node;     /* … and in sweep.holds while it is */
    int64_t until_ms;          /* wall clock: not given out before */
    int64_t backoff_ms;        /* nor is the wait longer than this */
    enum gpu_need awaits;      /* while held; GPU_ANY: the end of its backoff */
    uint32_t free_mib;         /* not recorded: GPU memory that was too little */
    struct job_ends job_ends;  /* not recorded */
};

/* What a failed trial waits for before it runs at another place; see moves.c. */
enum move_wait {
    MOVE_NONE,
    MOVE_AWAITS_SLOT,
    MOVE_AWAITS_JOB
};

/* What has succeeded at a failure's place since. */
enum failure_state {
    FAILURE_OPEN,     /* nothing */
    FAILURE_OUTLIVED, /* only trials that started before it */
    FAILURE_CLEARED
};

/* A failed attempt that its place may have caused. */
struct failure {
    struct trial *trial;
    const struct agent *agent;
    uint32_t attempt;
    uint64_t node_ends; /* as in its attempt */
    enum failure_state state;
    enum blame blame;
    /* not recorded: */
    bool has_trained; /* it reported its objective, or ran for long */
    enum move_wait wait;
};

enum place_health {
    PLACE_UNPROVEN,
    PLACE_PROVEN, /* a trial has succeeded there */
    PLACE_FAULTY  /* trials fail there that succeed elsewhere */
};

/* How a place that fails often is used until its trials have run elsewhere. */
enum suspicion {
    SUSPICION_NONE,
    SUSPICION_AVOIDED, /* it gets only what no other place can run */
    SUSPICION_IDLE     /* it gets nothing, as a job on another node is expected */
};

/* Where attempts run: a node, or one GPU of an agent. A node is the machine of a batch
 * job. An agent outside a job is a node of its own, as it may have its own GPUs and
 * environment. */
struct place {
    char *name;
    uint64_t gpu; /* the device's bit; 0: it is a node */
    VEC(struct agent *) agents;
    VEC(struct failure) failures;     /* oldest first, one per trial */
    const struct place *succeeded_on; /* one of those trials did; NULL: none */
    uint64_t ends; /* of a node's attempts; tells which of two started later */
    enum place_health health;
    int64_t failed_ms; /* wall clock: its last failure or quarantine */
    uint32_t pool;     /* whose newest job ran on this node alone; 0: none */
    /* not recorded: */
    struct list_node watched_node; /* in engine.watched */
    struct mono probe_at;
    enum suspicion suspicion;
    int64_t delay_ms;       /* a job keeps a sweep from pausing or ending so long … */
    struct mono give_up_at; /* … until then, unless that is 0 */
    bool is_named;          /* in a warning that it may be faulty */
    uint32_t avoided_from;  /* the first job that should start elsewhere; 0: none … */
    struct mono submit_by;  /* … which is expected by then */
    bool is_unavoidable;    /* pools have not found another node */
};

typedef VEC(struct place *) place_list;

/* An agent that could not prepare a sweep or was excluded from it (exclusion.c). */
struct unprepared {
    struct agent *agent;
    uint64_t boot;
    int64_t at_ms; /* wall clock */
    char *cause;   /* NULL: unknown */
    bool excluded; /* by an `on_log` rule: permanently, even if no other agent can run
                      it */
};

/* Else it gets nothing more of that sweep for so long, if others can run it. */
#define UNPREPARED_REST_MS ((int64_t)10 * 60 * MS_PER_S)

/* Failed trials in a row that put a node under suspicion; fewer if none ever succeeded
 * there. */
#define SUSPECT_FAILURES       5u
#define SUSPECT_FIRST_FAILURES 3u
#define PLACE_FAILURES_MAX     512u
/* Time until a suspected or faulty node gets a probe attempt. */
#define PROBE_INTERVAL_MS ((int64_t)10 * 60 * MS_PER_S)

/* Further runs of a trial's point, see repeats/runs.h. */
struct runs {
    VEC(struct trial *) more; /* all but the first, owned */
    double first;             /* value of the trial's own run … */
    int64_t step;             /* … and its step … */
    double *first_more;       /* … and what else the sweep gathers; owned */
    uint32_t combined;        /* runs in the trial's recorded result */
    uint32_t failed;          /* repeats, at that time */
    bool confirmed;           /* see core/repeat.h */
    double ranked_value; /* replaces the value of a confirmed trial in comparisons */
};

struct trial {
    struct sweep *sweep;
    struct trial *of;  /* it is a further run of that one; NULL: a trial */
    struct runs *runs; /* NULL: none were wanted yet */
    const struct revision *revision; /* whose space x is a point of */
    uint32_t number;
    uint32_t attempts; /* given out so far */
    uint32_t newest;   /* the last of them that was not withdrawn (returns.c) */
    uint32_t agent;    /* key of the agent that got the newest attempt */
    uint32_t outside;  /* the newest space does not allow its point: since which
                          revision; 0: it does */
    uint32_t ran_as;   /* the revision of the sweep's file that its newest attempt got;
                          0: none was given out */
    uint32_t seed;     /* see apply/seeds.h */
    enum trial_state state;
    uint16_t retries[RETRY_CAUSE_NR]; /* attempts that ended so and counted */
    bool has_value;
    bool retried;     /* open because the user asked for it, again or by its point */
    uint8_t last_end; /* enum attempt_end of the attempt that ended last */
    bool resumed;     /* its newest attempt resumed from a checkpoint */
    bool at_fault;    /* its last attempt failed because of the trial itself, not
                         because of its agent or the lack of one */
    bool replaced;    /* it was cancelled when its grid was edited, so a new trial gets
                         its point */
    const struct place
        *full_node;     /* where an attempt last lacked space; NULL: none did */
    bool is_extra;      /* it was created when its trial had all seeds of the file */
    bool takes_edits;   /* a repeat of `winnow confirm --current` */
    bool stopped_alone; /* a user cancelled its newest attempt */
    bool cut_by_stop;   /* it was cancelled because its sweep was stopped */
    bool excluded;      /* a user said that its result is to be ignored … */
    bool was_excluded;  /* … now or at any time before */
    bool unvalidated;   /* the value of its own run is of a training curve */
    uint8_t blame;      /* enum blame of its last failure */
    uint8_t moves;      /* to another place */
    uint8_t gpu_waits;  /* times that it was requeued for a GPU of its own */
    uint8_t move_waits; /* not recorded: its failures that wait for a move */
    bool told;          /* not recorded: its joining the Pareto front was announced */
    uint64_t run_key;
    int64_t ran_ms;      /* its attempts together, since it last started over */
    int64_t assigned_ms; /* wall clock, of its newest attempt */
    uint64_t cursor;     /* its sampler's, after it; 0: it was enqueued */
    bool has_forecast;   /* its newest attempt was stopped because of … */
    double forecast;     /* … this value of the objective */
    double value;
    int64_t step;
    struct rec_steps steps; /* of its own run, once that has finished */
    double
        *more; /* what else the sweep gathers, NaN: not known; owned, NULL: nothing */
    struct joined *joined;       /* NULL: no attempt can continue earlier ones */
    struct member *member;       /* see population.h; may be NULL */
    struct taken *taken;         /* see apply_taken.c; NULL: nothing */
    struct attempt *live;        /* NULL: none */
    struct lost_attempt *lost;   /* the last one that may return; NULL: none */
    place_list failed_on;        /* in order, so the first is a node */
    struct curve *curve;         /* of stop.metric; NULL: none needed or reported */
    bool curve_old;              /* the newest attempt has not reported yet */
    int64_t curve_from;          /* steps below it are of attempts before */
    struct past *past;           /* NULL: nothing counted yet, or it has ended */
    struct list_node queue_node; /* linked while queued, in sweep.queue or sweep.held */
    double x[];                  /* internal values in its revision's space */
};

/* What samplers may learn from, as points of one revision's space. */
struct knowledge {
    const struct revision *revision;
    struct history history; /* ends of trials in their order */
    struct open_trials open;
    struct tried tried; /* points of the first tried_upto trials; empty when
                           duplicates are allowed */
    size_t tried_upto;
    size_t tried_rows; /* of the history, checked for imported points */
};

/* An attempt of a finished trial that has several in its curve. */
struct curve_part {
    uint32_t trial, attempt;
    uint64_t upto; /* its entries up to here */
};

/* Checkpoints of a trial that are not needed any more. */
struct left_files {
    struct agent *agent; /* that has them; NULL: every agent sees them */
    uint32_t trial;
};

/* See sweep_promotions. */
struct promotion_cache {
    bool old;
    struct promotions found;
};

struct finished_trial {
    uint32_t number;
    double loss; /* of its own run */
};

/* Sums over the attempts of a population that ended at a rung. */
struct restart_costs {
    double count, training_ms, other_ms;
};

/* What early stopping compares a trial with; see engine_stop.c. */
struct stopping {
    uint32_t since; /* revision from which on it looks at the same metric */
    struct rung_table rungs;
    struct rung_table excluded_rungs; /* entries of excluded trials, for an undo */
    VEC(struct finished_trial) all_finished; /* in order of their ends */
    VEC(const struct curve *) finished;      /* of those that are not excluded */
    VEC(uint32_t) finished_trials;
    VEC(double) finished_losses;           /* their objective, less is better */
    VEC(struct curve_part) finished_parts; /* in the order of all_finished */
    struct standby standby;                /* trials that may be promoted */
    int64_t ranked_step; /* the rung at which a population was last ranked … */
    size_t first_copy;   /* … and the number of trials before that */
    struct restart_costs restarts;      /* not recorded */
    bool lacks_curves;                  /* they are still only in the store */
                                        /* not recorded, see engine_promote.c: */
    struct promotion_cache *promotions; /* owned; NULL: no trial was on standby yet */
    VEC(struct left_files) let_go;      /* whose agents must be notified */
    /* … and engine_limits.c: */
    bool limits_changed;   /* perhaps, since they were pushed */
    struct mono limits_at; /* not pushed again before */
};

/* How long a sweep's latest trials ran; see job_time.c. */
#define DURATIONS_KEPT 32u
struct durations {
    int64_t ms[DURATIONS_KEPT]; /* a ring; 0: unused */
    uint32_t next;
    int64_t longest_ms;
};

/* Whose sweeps count together. */
struct user {
    char *name; /* of their key; "": the coordinator's own user */
    /* not recorded: */
    uint32_t load; /* of all their sweeps together */
    bool full;     /* they had as many as one user may have, when asked last */
    double shift;  /* added to the accounts of their sweeps, so that time lost to the
                      limit earns no credit */
};

/* The claim to slots of one sweep, or of all cells of a matrix; see active_sweeps.c. */
struct slot_share {
    struct fair_share account;
    uint32_t load;    /* of its sweeps' snapshots */
    uint32_t waiting; /* its sweeps that wait for a slot */
    bool is_in_line;  /* it is counted in the line of … */
    uint32_t needs;   /* … this index in engine.needs */
};

/* Whether trials may overlap in the project directory; see trials/in_place.c. */
enum overlap {
    OVERLAP_ALLOWED,
    OVERLAP_CHECKING, /* a trial runs alone to find out */
    OVERLAP_FORBIDDEN
};

/* Why a sweep with too many failures has not paused yet. */
enum pause_state {
    PAUSE_NOT_DUE,
    PAUSE_DEFERRED,      /* their places may be at fault */
    PAUSE_AWAITS_RESULTS /* running trials may succeed; no new ones start */
};

/* Warnings that an open sweep gives once, see engine_open.c. */
enum open_warning {
    OPEN_NO_PARAMS,
    OPEN_NOT_LEARNED,
    OPEN_NOT_WIDENED,
};

/* NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding): few exist */
struct sweep {
    uint32_t key;
    struct user *user; /* the submitter */
    uint32_t rules;    /* see core/stored_rules.h */
    struct run_id run_id;
    uint64_t run_key;
    char *directory;
    char *step_key;       /* its tag TAG_STEP_KEY; NULL: it is no step of a workflow */
    char *server;         /* the `winnow serve` whose workers it runs; NULL: none */
    uint32_t replaces;    /* workers of that server's previous sweep */
    struct cells *matrix; /* that it is a cell of; NULL: none */
    char *cell;           /* its TAG_CELL */
    bool is_superseded;   /* a newer cell has the same values */
    bool is_removed;      /* TAG_CELL_REMOVED */
    uint32_t runs_begun;  /* trials and repeats, unless queued or cancelled */
    VEC(struct revision *) revisions; /* index = number - 1 */
    const struct sweep_spec *spec;    /* of the newest */
    const struct revision *gathers;   /* its results are gathered from points */
    uint64_t trials_total; /* sweep_spec_trials, which may count many cells */
    enum sweep_state state;
    enum sweep_end end; /* how it finished */
    char *cause;        /* why it is in this state; NULL: none */
    bool paused_by_user;
    bool drain;                      /* stopped, but running attempts may end */
    bool only_requested;             /* running, but only its `retried` trials … */
    enum sweep_state previous_state; /* … and then it returns to this */
    char *previous_cause;
    bool misfit;                /* a record did not fit: it is only shown */
    bool leaving;               /* not recorded: it is being removed, see
                                   engine_remove.c */
    VEC(struct trial *) trials; /* index = number */
    uint32_t counts[TRIAL_STATE_NR];
    uint32_t cheap_done; /* finished and pruned trials below the full fidelity */
    struct list queue;   /* queued trials in order of assignment */
    struct list_node *last_asked;       /* last of the user-requested trials at the head
                                           of the queue; NULL: not known */
    struct list held;                   /* queued trials whose back-off is not over */
    struct heap holds;                  /* their pasts, by the end of it */
    uint32_t queue_outside;             /* of both, those with trial.outside set */
    uint32_t outside_kept;              /* see trial_is_kept_outside */
    uint32_t without_point;             /* trials that are outside or replaced */
    uint32_t occupying;                 /* live attempts that hold a slot */
    uint32_t live;                      /* live attempts that are not suspect */
    uint64_t cursor;                    /* sampler's, after the last created trial */
    uint32_t enqueued_used;             /* points of spec->enqueued already created */
    uint32_t retried_open;              /* trials that are `retried` */
    uint32_t retried_queued;            /* … and queued */
    uint32_t ended_since, failed_since; /* trials that ended since it was resumed */
    uint32_t too_large_since;           /* those that failed for lack of GPU memory */
    enum overlap overlap;               /* in a matrix only in the first cell */
    int64_t created_ms;
    int64_t code_changed_ms;             /* TAG_PROJECT_CHANGED_AT; 0: never */
    const struct agent *succeeded_at[2]; /* the last two agents where it did */
    VEC(struct unprepared) unprepared;   /* agents that rest from it */
    struct trial *best;                  /* of those that rank; NULL: none */
    struct improvements improved;        /* how it got there */
    VEC(struct trial *) leaders;         /* the best ones, see retention.c */
    VEC(struct trial *) pareto; /* with several objectives: the Pareto front … */
    VEC(struct trial *) left; /* … and the trials that the newest result displaced */
    struct run_noise noise;   /* of trials that ran several times */
    struct knowledge *known;  /* in the newest space */
    struct stopping stopping;
    struct durations durations;
    struct packing packing;   /* unless it is a cell; see sweep_packing */
    struct map_str names;     /* metric names reported so far, bounded */
    struct map_u64 earlier;   /* trial << 32 | attempt → struct agent, except for each
                                 trial's newest attempt */
    struct map_str asked;     /* parameters as trials asked for them → struct space */
    bool has_learned;         /* its open space has grown … */
    uint32_t widenings;       /* … in so many revisions without a new name */
    bool has_validated;       /* a run has had a validation or test value */
    int64_t elapsed_ms;       /* time running, up to running_since */
    int64_t running_since_ms; /* wall clock; 0: not running */
    struct {
        bool known;     /* it was decided … */
        uint32_t trial; /* … about this one, the best then */
        char *cause;    /* the outcome as a message; NULL: unknown */
    } model;            /* see engine_model.c */
    /* not recorded: */
    uint32_t moves_waiting;   /* failed trials that wait for a second node */
    bool has_failed_repeats;  /* see engine_conclude_trials */
    enum pause_state pause;   /* see engine_check_failures */
    bool has_told_clock;      /* a client of ask-tell keeps the time … */
    int64_t told_clock_ms;    /* … and has used this much */
    bool registering;         /* FX_REGISTER is out */
    struct knowledge *lent;   /* what FX_SUGGEST reads since `known` was rebuilt */
    bool suggesting;          /* FX_SUGGEST is out, the history is frozen */
    bool exhausted;           /* the sampler has no more points */
    double best_notified;     /* value of the best trial announced so far */
    uint32_t stops_sent;      /* bit for each stop_reason sent to all its attempts */
    bool idle_gpus_warned;    /* its trials leave a job's GPUs idle */
    bool restart_warned;      /* a trial was trained again from the start */
    bool validation_reviewed; /* of all trials, since has_validated */
    bool validation_warned;   /* a trial was excluded for lack of it */
    bool saves_in_home;       /* is_in_home of the newest rec_started */
    bool busy_gpu_warned;     /* a trial runs on a GPU that others use */
    bool gpu_wait_warned;     /* a trial waits for a free one */
    unsigned file_warnings;   /* bits of those that became its tags, see kept_files.c */
    bool writes_files;        /* a trial has TAG_FILES_WRITTEN */
    bool has_size_forecast;   /* of its files; in a matrix only in the first cell */
    bool writes_to_home_disk; /* its trials do */
    uint64_t refused_run;     /* named in the last warning about refused files */
    unsigned open_warned;     /* bits 1 << enum open_warning */
    uint64_t holder;          /* holds.c: who held it last; 0: not named */
    bool is_adopted;          /* … only because it was there: others may take it */
    uint64_t group;           /* … holder_group of that holder */
    bool is_unheld;           /* … which is not there */
    bool is_draining;         /* … or starts nothing new */
    bool rest_notified;       /* FX_SWEEP_ENDED was sent for this state */
    size_t at;                /* index in engine.active while it is there */
    struct heap_node due_node, ends_node; /* active_sweeps.c: while it is active, in
                                             engine.due and engine.time_ends … */
    struct heap_node gives_node, asks_node, short_node; /* … and among those of its
                                                           needs */
    struct list_node odd_node;                          /* … or in engine.odd */
    bool is_short;           /* placement.c: none has room, though some could … */
    struct mono short_until; /* … so one keeps some from then on … */
    struct agent *keeper;    /* … this one; NULL: none */
    uint32_t waiting;        /* … queued trials that wait for a checkpoint's agent */
    uint32_t load;           /* sizes of the attempts that hold a slot */
    struct slot_share own_share;
    struct slot_share *share; /* its own, or that of its matrix */
    bool waits;               /* for a slot */
    bool is_prefetcher;       /* it is in engine.prefetchers */
    uint32_t promised;        /* sched.c: slots kept for points that its sampler is to
                                 find, in this step */
};

/* Agents to visit again because they changed since their last visit. */
enum agent_visit {
    VISIT_PREFETCH, /* may be able to prefetch an attempt */
    VISIT_RECALL,   /* may hold a prefetched attempt that was not recalled */
    VISIT_NR
};

/* An agent's place in engine.index, see placement.c. */
struct agent_entry {
    struct agent_index *index; /* NULL: the agent is not connected */
    uint64_t order;            /* of connecting; the earlier agent wins a tie */
    uint32_t slots;            /* its part of engine_slots */
    struct list_node special_node;
    struct heap_node visit_nodes[VISIT_NR];
};

struct agent {
    uint32_t key;
    uint32_t unprepared; /* sweeps that have it in sweep.unprepared */
    char *id;
    char *host;
    uint64_t boot;
    struct list attempts; /* live attempts given to it, also suspect ones */
    struct place *node;
    place_list gpus; /* by device index, as far as attempts have ended on them; owned */
    char *quarantine_cause; /* why it is quarantined; NULL: no cause */
    bool quarantined;       /* gets nothing that others can run */
    bool is_failing;        /* its last attempt that ran to its end failed */
    bool proven;            /* its process has run something well */
    bool drained;           /* by a user: gets nothing more … */
    bool drains_host;       /* … and pools avoid its host */
    /* not recorded: */
    uint64_t peer;                      /* its connection; 0: none */
    bool expected;                      /* lease is running */
    bool has_had_grace;                 /* returns.c: since its last hello */
    bool leaving;                       /* it is shutting down: gets nothing more */
    bool has_left;                      /* it said goodbye, with its saves sent */
    bool confined;                      /* see struct msg_hello */
    char *key_name, *owner, *variables; /* user, owner and variables of the hello */
    uint64_t holder, group;             /* as in struct sweep */
    uint32_t only_sweep; /* works on demand for this sweep only; 0: an ordinary agent */
    uint32_t wanted;     /* attempts it takes now, when it works on demand */
    uint32_t job;        /* of a pool, that it runs in; 0: none */
    bool in_job;         /* of a pool, or any other batch job */

    uint32_t interrupted_job, oom_job, held_job; /* see job_end.c */
    char *hold;                                  /* "its job was held: …" */

    int64_t job_ms; /* that trials could run when it started; 0: no time limit … */
    struct mono deadline; /* … and when they are stopped */
    bool is_late;         /* in engine.late: that is too soon for some sweep */
    uint32_t pid;         /* of its process */
    uint32_t slots, cpus;
    uint64_t memory_bytes, gpu_mask;
    uint32_t nodes; /* machines of its job, at least 1 */
    uint32_t used_slots, used_cpus, prefetched;
    uint32_t used_whole; /* attempts that leave nothing to others: 0 or 1 */
    uint64_t used_memory, used_gpus;
    uint32_t used_gpu_parts[GPUS_PER_AGENT_MAX]; /* of each device, see gpu_share.h */
    const struct packing *packings[GPUS_PER_AGENT_MAX]; /* of used devices' attempts */
    struct gpu_load gpu_load;
    bool uses_busy_gpus;
    uint64_t gpus_failing;  /* trials keep failing there, and none has succeeded */
    uint64_t gpus_left_out; /* suspected or faulty, and no probe is due */
    uint64_t gpus_reserved; /* for trials that wait for a whole one */
    const struct sweep *keeps_for; /* placement.c; NULL: no reservation */
    struct mono seen;              /* last word from it */
    struct heap_node lease_node;   /* in engine.leases while expected */
    struct agent_entry entry;
    struct map_u64 sweeps_sent; /* sweep << 32 | revision sent over this connection */
};

/* The state of an active sweep at its last refresh; see active_sweeps.c. */
struct sweep_snapshot {
    uint32_t occupying; /* as in its sweep … */
    uint32_t load;      /* … likewise */
    uint32_t needs;     /* index in engine.needs */
    bool dirty;         /* something has changed since */
    bool works;         /* it has trials to give out, or may make some */
    bool blocked;       /* sched.c: it found no place in this round */
    bool odd;           /* its room is not that of others with the same needs */
    bool keeps;         /* placement.c: it is short of room */
    bool has_pools;     /* its file defines some */
};

/* A group of sweeps with the same resource needs, and the free capacity for them. */
struct needs {
    struct resources next, all;    /* of the next trial, of the newest file */
    bool runs;                     /* there is a command */
    const struct user *user;       /* NULL: users have no limit */
    const struct cells *matrix;    /* whose cells they are; NULL: they are no cells */
    uint64_t group;                /* of those cells */
    const struct packing *packing; /* on which their room depends; may be NULL */
    int32_t priority;
    uint32_t pace_s;        /* fair_share_pace_s: how long trials take, about */
    struct fair_queue line; /* those that wait for a slot */
    bool settled;  /* placement.c: no agent reserves capacity for more of them … */
    bool is_short; /* … or those that wait are short of room */
    uint32_t busy; /* sweeps that occupy slots */
    uint32_t like; /* key of a representative sweep; 0: none */
    uint64_t room;
    /* Sweeps that are not odd: */
    struct heap
        gives; /* may begin a trial that they have or can make, by sweep_turn_key */
    struct heap asks;   /* may make some as soon as there is room, by how many of theirs
                           may begin anywhere */
    struct heap shorts; /* are short of room, by short_until */
};

/* Room that is kept at an agent until the sweep's sampler has found a point. */
struct promise {
    uint32_t sweep;
    struct attempt room; /* as if it ran there */
};

/* A connection that holds sweeps. */
struct holder_link {
    uint64_t peer;
    struct ev_hold hold; /* without its sweeps */
};

/* Points that are on their way to an agent and back. */
struct posted {
    uint64_t ticket, token;
    uint64_t peer; /* that they were sent to */
    struct attempt_key key;
};

/* NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding): few exist */
struct engine {
    int64_t lease_ms;
    const struct sampler_registry *samplers;
    const struct pruner_registry *pruners;
    char *home_id;
    uint64_t recorded_home; /* the last rec_session.home that was not 0 */
    struct map_u64 sweeps;  /* key → struct sweep */
    VEC(struct sweep *)
    active;                /* not over, in order of creation: see active_sweeps.c */
    struct map_u64 agents; /* key → struct agent */
    struct map_str agents_by_id;
    struct map_str matrices; /* id of the parent run → struct cells */
    VEC(struct user *) users;
    uint32_t user_slots;  /* that the sweeps of one user have at once; 0: any number */
    bool no_jobs;         /* as in engine_config */
    struct map_u64 peers; /* connection → struct agent */
    struct agent_index *index; /* the same agents by free capacity; owned */
    struct heap leases;
    struct map_str nodes; /* name → struct place */
    struct list watched;  /* places with failures or changed agents */
    uint64_t next_run_key;
    uint32_t next_sweep, next_agent;
    struct pools pools;
    struct wall last; /* of the newest record */
    /* not recorded: */
    struct mono now;
    struct wall wall;
    int64_t clock_offset_ms; /* of wall from now, at the newest REC_SESSION */
    bool needs_curves;       /* a sweep that lacks them was continued */
    bool started;            /* EV_START was taken … */
    struct mono began;       /* … then */
    bool disk_full;
    bool has_users;     /* see engine_set_has_users */
    bool collecting;    /* see EV_COLLECTING */
    uint64_t collector; /* its peer; 0: none */
    bool draining, drained_notified;
    struct mono patience; /* sched.c: the first wait for a checkpoint's agent to end */
    bool waits;           /* … there is one */
    bool dispatch_ended_trial; /* sched.c: in this step, so its sweep may be over */
    VEC(struct posted) posted;
    uint64_t last_ticket;
    struct heap resting; /* engine_notify.c: matrices that may have come to rest */
    /* active_sweeps.c: */
    VEC(struct sweep_snapshot) snapshots; /* of active sweeps, in the same order */
    VEC(uint32_t) dirty;                  /* keys of sweeps to look at in this step */
    VEC(struct needs) needs;
    VEC(uint32_t) servers; /* keys of the active sweeps that have a server */
    struct heap due;       /* sweeps to refresh, by the time on `now` … */
    struct heap time_ends; /* … and by the wall clock, when their time budget ends */
    struct list odd;       /* sweeps that are so */
    double level;          /* initial account of a sweep when no other is waiting */
    uint32_t works, keeps; /* active sweeps that are so */
    uint32_t with_pools;   /* … and whose snapshots have `has_pools` */
    uint32_t worker;       /* key of the last refreshed sweep that is working */
    VEC(uint32_t) blocked; /* keys of those that are so */
    VEC(struct promise) promises; /* sched.c: made in this step */
    VEC(uint32_t) prefetchers;    /* keys of sweeps that may have prefetched attempts */
    uint32_t prefetch_sweep; /* prefetch.c: VISIT_PREFETCH is about this sweep … */
    struct resources prefetch_needs; /* … and attempts with these needs */
    VEC(struct agent *) late;        /* job_time.c */
    struct mono next_grace;          /* returns.c: agents get no more before then */
    /* moves.c: */
    struct mono review_at;  /* of the watched nodes */
    uint32_t moves_waiting; /* of all sweeps */
    /* gpu_wait.c: */
    VEC(uint32_t) gpu_waiters; /* keys of sweeps whose trials may wait for a GPU */
    VEC(struct agent *) gpu_reservers; /* agents with gpus_reserved */
    /* holds.c: */
    bool is_on_demand; /* as in engine_config */
    VEC(struct holder_link) holders;
    uint64_t primary; /* 0: the coordinator itself, or none if it is on demand */
    /* engine_pool.c: */
    struct map_u64 job_agents; /* number of a job → struct agent */
    bool pools_looked;         /* there is nothing to do for pools … */
    struct mono pools_at;      /* … before then */
};

/* ---- engine.c: finding in it, and sending ---- */

struct sweep *engine_sweep(const struct engine *engine, uint32_t key);
/* Also a further run of a trial. */
struct trial *engine_trial(const struct engine *engine, struct attempt_key key);
struct trial *sweep_trial(const struct sweep *sweep, uint32_t number);
struct attempt_key attempt_key_of(const struct attempt *attempt);
/* NULL with the error set when no sweep, or more than one, is meant. For a matrix it is
 * one of the cells; see ref_means_matrix. */
struct sweep *engine_sweep_by_ref(const struct engine *engine,
                                  const struct sweep_scope *scope,
                                  const char *ref,
                                  struct err *err);
/* The sweep with that run id, or NULL. */
struct sweep *engine_sweep_by_run(const struct engine *engine, const char *run_id);
/* The newest sweep of that name, the caller's own first; or NULL. */
struct sweep *engine_sweep_by_name(const struct engine *engine,
                                   const struct sweep_scope *scope,
                                   const char *name);
/* `user` is as in ev_submit. */
bool sweep_is_own(const struct engine *engine,
                  const struct sweep *sweep,
                  const char *user);

/* Appends FX_SEND after commit; takes what the message owns. */
void engine_send(struct effects *effects, uint64_t peer, struct message message);
void engine_warn(struct effects *effects, uint64_t holder, char *text_taken);

#endif
