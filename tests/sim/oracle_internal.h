/* SPDX-License-Identifier: Apache-2.0 */
/* oracle_internal.h – the oracle's books; for oracle*.c. */
#ifndef TESTS_SIM_ORACLE_INTERNAL_H
#define TESTS_SIM_ORACLE_INTERNAL_H

#include "base/map.h"
#include "core/spec/results.h"
#include "tests/sim/oracle.h"

enum entry_kind {
    ENTRY_STARTED,
    ENTRY_POINT,
    ENTRY_NOTE,
    ENTRY_ENDED
};

/* One numbered entry of an attempt, as its agent spooled it. */
struct entry {
    enum entry_kind kind;
    bool committed;
    bool judged;   /* its agent held it against the limits it knew */
    bool lost;     /* its agent has it no more, and nobody had acknowledged it */
    unsigned name; /* index of trial_metric_names */
    int64_t step;
    double value;
};

struct o_attempt {
    bool is_silent; /* see CONTINUATION_SILENT */
    struct attempt_key key;
    VEC(struct entry) entries; /* number - 1 */
    uint64_t acked;            /* as its agent has heard */
    uint32_t starts;           /* times its program was started */
    uint64_t assigned_at;      /* numbers of committed records; 0: not */
    uint64_t adopted_at;
    uint64_t gpu_mask;
    size_t revision;
    uint32_t agent; /* the committed records': */
    bool started, suspect, ended;
    bool fresh;    /* its checkpoint folder is to be emptied */
    bool resumed;  /* with `started`: it went on from a checkpoint */
    bool resumes;  /* its program really did */
    bool done;     /* its program ended well, and no signal had gone to it */
    bool complete; /* its end came from its agent, so all before it did too */
    bool left;     /* its program's exit is in the shared directory, not recorded, and
                      wanted */
    bool untidy;   /* its reports may be lost or repeated within a connection */
    bool must_survive; /* it was running when everything was cut off */
    bool is_given_up;  /* its user cancelled the trial, perhaps while it was cut off */
    bool prefetch;
    bool has_shared_gpu;      /* with `gpus: auto` */
    bool withdrawn;           /* an older attempt has continued in its place */
    struct held_attempt held; /* as in the last hello … */
    unsigned hellos;          /* … of so many since it was last told to continue */
    uint64_t ended_session;
    bool has_late_points;
    uint64_t first_recovered; /* the number of that file; 0: none */
    int64_t passed_over_ms;   /* for how long it has waited beside an idle agent */
    uint32_t holder_then;     /* as in its trial, at its end */
    bool from_scratch_then;
    bool has_arrived; /* at the rung of its population */
    enum stop_reason stop;
    int64_t stop_step;
    int32_t stop_rung;   /* of the rule that stopped it; -1: none */
    uint32_t generation; /* … */
};

/* A trial's value at a rung. */
struct o_value {
    int64_t step;
    struct rung_key key;
    uint32_t trial;
    double value;
};

struct o_trial {
    enum trial_state state;
    bool again;       /* the user asked for it once more */
    uint64_t run_key; /* 0 until an attempt has ended */
    size_t revision;
    double *x;         /* in that revision's space */
    double cheaper;    /* by how much its fidelity is below the full one */
    uint32_t attempts; /* the newest that was not withdrawn */
    uint32_t assigned;
    uint32_t holder;           /* agent whose attempt started last; 0: none */
    bool from_scratch;         /* its next attempt must not resume */
    bool awaits;               /* its own run has finished, further ones have not */
    double first[RESULTS_MAX]; /* results of its own run */
    bool cut_by_stop;          /* cancelled because its sweep was stopped */
    bool was_over;             /* finished, pruned or cancelled once */
    bool dropped;              /* its files are not kept */
    uint64_t failed_at;        /* bits of the agents whose fault its failures may be */
    uint64_t ended_at;         /* number of the record of its newest attempt's end */
    bool blames;               /* … which failed as if it was the agent's fault */
    uint32_t moves;

    uint64_t gpu_mask;    /* of its newest attempt */
    uint32_t moves_from;  /* the agent that its next attempt moves from; 0: none */
    uint32_t failed_runs; /* when it last got a value */
    double value;
    double results[RESULTS_MAX]; /* by the file then */
    int32_t standby_rung;        /* pruned there, and may go on; -1: not */
    bool is_copy, has_waited;
    bool is_late_copy; /* it lost its files, and those of its source had no step left */
    uint32_t source;
    uint32_t new_source; /* 1 + that, until the population is ranked again */
    int64_t rung_step;   /* where it last waited for its population */
    double rung_value;
    bool was_hopeless;     /* there, before a better trial left that rung */
    uint32_t generation;   /* of the rules then */
    int64_t not_before_ms; /* its back-off, by the coordinator's clock */
};

struct o_sweep {
    VEC(struct sweep_spec *) specs; /* of the revisions */
    const struct sweep_spec *spec;  /* the newest of them */
    VEC(uint64_t) edited_at;        /* numbers of committed records */
    enum sweep_state state;
    unsigned states; /* bits of those it was in */
    char *cause;
    VEC(struct o_trial) trials;
    struct map_u64 runs;        /* number → further run of a trial, owned */
    struct map_str cells;       /* of a grid, as bytes in hexadecimal */
    VEC(struct o_value) values; /* at rungs, since the rules changed */
    uint32_t generation;        /* of the rules of early stopping */
    struct map_str rungs;       /* reached: revision, rung and trial in words */
    uint32_t counts[TRIAL_STATE_NR];
    int64_t ranked_step;    /* of its population */
    uint64_t resumed_at;    /* number of the committed record */
    uint32_t revalued;      /* times that a finished trial has got another value */
    uint32_t gpu_level;     /* the last one recorded; 0: none */
    bool is_cell;           /* its name may change or recur; see matrix.c */
    bool has_overrun;       /* it was warned of; see oracle_project */
    bool is_confirmed;      /* its ranking follows the repeats of `winnow confirm` */
    bool must_pause;        /* a trial failed because it could not be prepared */
    bool must_fail;         /* a rule of `on_log` said so */
    VEC(uint32_t) excluded; /* agents that another one did */
    uint32_t most; /* trials that may be done or open; what is retried is on top */
    struct run_id run_id;
    bool has_model;       /* it was said what became of its best model … */
    uint32_t model_trial; /* … of this trial; MODEL_NO_TRIAL: none was good */
};

/* What the attempts of an agent came to. */
struct o_agent {
    uint64_t lacks;       /* bits of sweeps that it could not prepare once */
    uint32_t failed;      /* in a row, up to now */
    bool is_shown_faulty; /* a trial that failed there has succeeded elsewhere */
    bool proven;          /* something ended well since it was started */
    uint64_t since;       /* number of the record before the first of these failures */
    bool aside;
    bool drained;     /* by a user */
    bool leaving;     /* it said so, perhaps unheard */
    int64_t rests_ms; /* virtual time: since it is aside or failed again */
};

/* A pool of jobs, as recorded. */
struct o_pool {
    uint32_t sweep;
    uint32_t max_jobs;
    bool proven, stopped, gone;
    uint64_t life;        /* of the coordinator that asked last … */
    unsigned asked;       /* … and how often it did, since the pool was changed */
    unsigned directories; /* that its jobs have left, less the jobs since */
};

struct o_job {
    uint32_t pool;
    bool asked, spoke, ended;
};

struct o_host {
    int64_t heard_ms;
    int64_t silent_since_ms; /* while it could be reached */
    bool was_silent;         /* for long enough, at the last poll */
    int64_t extended_ms;     /* see oracle_lease_is_extended */
    bool is_up;              /* its agent has said hello, and lives */
    bool has_results;        /* in the spool of the agent that ended last */
    uint32_t owing_pool;     /* see oracle_owing_pool */
    uint64_t owing_life;     /* of the coordinator that was told … */
    int64_t owing_since_ms;  /* … then */
};

/* The last accepted poll of a connected command. */
struct o_hold {
    uint64_t peer, command;
    uint64_t name;  /* holder_id */
    uint32_t sweep; /* its own */
    bool is_primary, is_draining;
};

struct o_holds {
    VEC(struct o_hold) commands;
    VEC(struct o_hold) agents;     /* peer and name of each hello that names a holder */
    uint64_t adopters[SWEEPS_MAX]; /* names, by key - 1; 0: none */
};

/* What a run must have at one path. */
struct o_file {
    struct attempt_key key;
    uint64_t number; /* 0: that of an older attempt may have taken its place */
    bool is_hashed, may_be_gone;
    uint64_t seen_at; /* the last commit after which a real store had it */
};

struct oracle {
    uint64_t records;                      /* committed so far */
    uint64_t sessions;                     /* starts of a coordinator among them */
    uint32_t agents[SIM_AGENTS_MAX];       /* keys the engine gave them; 0: none */
    struct o_agent health[SIM_AGENTS_MAX]; /* of the same nodes */
    struct map_u64 attempts;               /* packed key → struct o_attempt */
    VEC(struct o_sweep *) sweeps;          /* key - 1 */
    VEC(struct o_pool) pools;              /* key - 1 */
    VEC(struct o_job) jobs;                /* number - 1 */
    struct o_host hosts[SIM_AGENTS_MAX];
    struct o_holds holds;
    struct map_u64 files;                 /* run and path → struct o_file, owned */
    struct map_u64 taken_files, receipts; /* sets */
};

struct o_attempt *oracle_attempt(struct oracle *oracle, struct attempt_key key);
/* NULL when nothing is known of it. */
struct o_attempt *oracle_attempt_known(const struct oracle *oracle,
                                       struct attempt_key key);
/* The file that the attempt was given out with. */
const struct sweep_spec *oracle_spec(struct sim *sim, struct attempt_key key);
/* Fails when there is no such sweep or trial among the committed. */
struct o_sweep *oracle_sweep(struct sim *sim, struct attempt_key key);
struct o_trial *oracle_trial(struct sim *sim, struct attempt_key key);
/* Fails if it is stopped in favour of an attempt that is far behind. */
void oracle_check_return(struct sim *sim, const struct verdict *verdict);
/* A lost attempt continues, and the later ones are withdrawn. */
void oracle_revived(struct sim *sim, struct attempt_key key);
/* Whether its points can all be asked for. Of an attempt that was given up the
 * coordinator keeps no books, so it cannot see a gap; gaps come only from reports lost
 * within a connection, which TCP excludes. */
bool oracle_may_ask(struct sim *sim, const struct o_attempt *attempt);
/* oracle_aside.c: NULL when no node has that key. */
struct o_agent *oracle_health(struct sim *sim, uint32_t agent);
/* … an agent says hello anew; it is set aside or released; it gets an attempt, whose
 * end is learned from; a sweep pauses. */
void oracle_agent(struct sim *sim, const struct record *record);
void oracle_agent_state(struct sim *sim, const struct record *record);
void oracle_check_taker(struct sim *sim, const struct record *record);
void oracle_learn(struct sim *sim,
                  const struct o_attempt *attempt,
                  const struct rec_ended *ended);
void oracle_paused(struct sim *sim, const struct record *record);
/* Whether the failed trial may be requeued to try another place. */
bool oracle_moves(struct sim *sim, const struct record *record);
/* oracle_lab.c: a sweep changes its state; an attempt is assigned. */
void oracle_check_no_point_lost(struct sim *sim, const struct record *record);
void oracle_check_pause_not_due(struct sim *sim, const struct record *record);
/* oracle_packing.c: a level is recorded; an attempt was assigned; it ends. */
void oracle_packing(struct sim *sim, const struct record *record);
void oracle_check_level(struct sim *sim, struct o_attempt *attempt);
void oracle_check_crowded_end(struct sim *sim,
                              const struct o_attempt *attempt,
                              const struct rec_ended *ended);
/* oracle_stop.c: a stop or a rung of an attempt that runs, and how it ended. */
void oracle_stop(struct sim *sim,
                 struct o_attempt *attempt,
                 const struct record *record);
void oracle_rung(struct sim *sim,
                 struct o_attempt *attempt,
                 const struct record *record);
void oracle_judge_end(struct sim *sim,
                      const struct o_attempt *attempt,
                      const struct rec_ended *ended);
/* oracle_checkpoint.c: what a resumed attempt's end makes of the reports before it. */
void oracle_check_history(struct sim *sim,
                          const struct o_attempt *attempt,
                          const struct record *record);
void oracle_check_continuation(struct sim *sim,
                               const struct o_attempt *attempt,
                               const struct record *record);
/* oracle_jobs.c: REC_POOL and REC_JOB. */
void oracle_pool(struct sim *sim, const struct record *record);
void oracle_job(struct sim *sim, const struct record *record);
/* oracle_keep.c: a sweep that ended because nothing got better was patient enough. */
void oracle_patient(struct sim *sim, const struct o_sweep *sweep);
/* oracle_runs.c: a trial's point is to run once more; what all its runs came to. */
void oracle_run_created(struct sim *sim, const struct record *record);
void oracle_runs_over(struct sim *sim, const struct record *record);
/* … an attempt of the trial or run finished: whether it is the trial's last. */
void oracle_run_finished(struct sim *sim,
                         struct attempt_key key,
                         const struct rec_ended *ended);
/* … the sweep is over. */
void oracle_runs_at_end(struct sim *sim, const struct o_sweep *sweep);
/* oracle_keep.c: the end of a sweep that keeps files of its best trials. */
void oracle_kept(struct sim *sim, const struct o_sweep *sweep);
/* … a ranking for `keep_files` starts with the best trial. */
void oracle_files_ranked(struct sim *sim, const struct record *record);
/* … its best model was registered, once; and at its end it must have been. */
void oracle_model(struct sim *sim, const struct record *record);
void oracle_excluded(struct sim *sim, const struct record *record);
void oracle_project(struct sim *sim, const struct record *record);
/* Whether its values may count only up to an earlier step. */
bool oracle_may_be_cut(struct sim *sim, const struct o_attempt *attempt);
void oracle_model_at_end(struct sim *sim, const struct o_sweep *sweep);
/* oracle_promote.c: the rules of early stopping are others; a value at a rung. */
void oracle_rules_changed(struct o_sweep *sweep);
void oracle_at_rung(struct o_sweep *sweep, const struct record *record);
/* … an attempt ended: its trial may go on or not; does it stand by; it goes on. */
void oracle_stands_by(struct sim *sim,
                      const struct o_attempt *attempt,
                      const struct rec_ended *ended);
bool oracle_may_go_on(struct o_sweep *sweep, const struct o_trial *trial);
void oracle_promoted(struct sim *sim, const struct record *record);
/* … so many are better that it never will; the sweep ends because nothing is left. */
bool oracle_is_hopeless(struct sim *sim, struct attempt_key key);
void oracle_nobody_goes_on(struct sim *sim, uint32_t key);
/* The attempt before one that is assigned. */
void oracle_check_not_stranded(struct sim *sim, const struct o_attempt *attempt);
void oracle_check_not_repeated(struct sim *sim, const struct o_attempt *attempt);
/* Assigned, not ended, not suspect, and nobody came after it. */
bool oracle_is_current(struct sim *sim, const struct o_attempt *attempt);

/* Whether this attempt or an earlier one has two points of the metric in a row at one
 * step, as when a posted point is duplicated. */
bool oracle_shares_steps(struct sim *sim, struct attempt_key key, unsigned name);

/* ---- oracle_files.c */

void oracle_files_committed(struct sim *sim, const struct record *record);
/* Its agent drops the report. */
void oracle_check_files_taken(struct sim *sim, const struct report *report);
/* Such a report may have the numbers of earlier entries, and is none of `entries`. */
bool oracle_follows_recovery(const struct o_attempt *attempt,
                             const struct report *report);

/* ---- oracle_population.c */

void oracle_population(struct sim *sim, const struct record *record);
void oracle_copied(struct sim *sim, const struct record *record);
void oracle_member_promoted(struct sim *sim, const struct record *record);
/* It waits, or a copy may yet start from it. */
bool oracle_needs_stored_files(struct o_sweep *sweep, const struct o_trial *trial);
void oracle_population_finished(struct sim *sim, uint32_t key);

#endif
