/* SPDX-License-Identifier: Apache-2.0 */
/* agent_internal.h – what the files of the agent's shell share. */
#ifndef AGENT_AGENT_INTERNAL_H
#define AGENT_AGENT_INTERNAL_H

#include <stdatomic.h>
#include <uv.h>

#include "agent/agent.h"
#include "agent/depot.h"
#include "agent/engine/agent_core.h"
#include "agent/files/work_copy.h"
#include "agent/files/write_watch.h"
#include "agent/follow/follow.h"
#include "agent/gpu/attempt/gpu_claim.h"
#include "agent/gpu/gpu_watch.h"
#include "agent/in_place.h"
#include "agent/internal.h"
#include "agent/machine/cpu_claim.h"
#include "agent/machine/groups.h"
#include "agent/machine/machine.h"
#include "agent/machine/node_usage.h"
#include "agent/machine/resources.h"
#include "agent/prepare/prepare.h"
#include "agent/process/helper_link.h"
#include "agent/process/poller.h"
#include "agent/process/scratch.h"
#include "agent/process/trial_log.h"
#include "agent/run_files.h"
#include "agent/saves/attempt/checkpoint.h"
#include "agent/spool.h"
#include "agent/tracking.h"
#include "agent/trial_code.h"
#include "agent/trial_env.h"
#include "base/list.h"
#include "base/map.h"
#include "base/strbuf.h"
#include "core/suggest/suggest.h"
#include "metrics/metric_line.h"
#include "metrics/metrics.h"
#include "package/blob.h"
#include "proto/codec.h"

struct agent;

/* How many processes the kernel has killed because memory was short. */
struct oom_kills {
    bool is_known;
    uint64_t last;   /* when it was read last … */
    uint64_t before; /* … and the time before */
    struct mono read_at;
};

/* One of the two output streams of an attempt. */
struct output {
    struct poll_source source;
    struct trial *trial;
    struct secret_stream unmasked;
    struct strbuf partial; /* the line that has not ended yet … */
    size_t drawn;          /* … and how much of it was drawn over and read */
    bool skipping;         /* in a line that was too long; no metrics until its end */
    bool widened;          /* the pipe was made larger */
    bool cut;              /* its last line has no end */
    bool held_told;
    struct buffer_detect held; /* by the program */
    int64_t read_ns;           /* when it was read last … */
    unsigned quick;            /* … and how often in a row that was a moment ago */
};

/* Arrays and masks are by device number. */
struct gpu_monitor {
    struct gpu_watch *watch; /* NULL until the first sample */
    struct gpu_sample sample;
    struct mono started_at;     /* of the latest sample, which may be incomplete */
    uint64_t claimed_by_others; /* at its start or end */
    struct mono exited_at[GPUS_PER_AGENT_MAX]; /* of the latest trial */
    double others_mib[GPUS_PER_AGENT_MAX];
    struct gpu_load load, sent;
    bool delays_hello;
    bool has_run_trials;
};

struct trial_gpus {
    bool is_active;          /* from the claim to its release */
    pid_t subreaper;         /* the ancestor of its processes; 0: not running */
    uint64_t host_mib;       /* in its latest sample of usage */
    struct mono progress_at; /* a recent time at which it reported metrics */
    uint64_t progress_bytes; /* the size of its log then */
    uint64_t survived_bytes; /* errors before this offset were not fatal */
    struct mono exited_at;
    void (*on_sampled)(struct trial *trial); /* NULL: its end is not waiting */
    bool out_of_memory, was_busy;
};

/* Whether an attempt continues a curve. Decided once, when it has its files. */
struct trial_curve {
    bool continues;      /* it was given a checkpoint */
    bool is_own;         /* … of its own trial: `resumed` in rec_started */
    bool may_count_anew; /* as a program that uses the checkpoint directory may */
    const struct trial_source *source; /* whose points come first; may be NULL */
};

/* An attempt whose program is or was here; until the core forgets it. */
struct trial {
    struct agent *agent;
    uint64_t serial;
    struct attempt_key key;
    struct run_id run_id;
    struct sweep_file *sweep;
    char *name;                  /* "<run id>-<attempt>": of its log, and in by_name */
    struct prepare_wait wait;    /* for its revision to be prepared */
    struct prepared *prepared;   /* what it started with; NULL: not started */
    struct scratch *scratch;     /* until its process has ended */
    struct work_copy *project;   /* the same; NULL: it works in the folder itself */
    struct trial_inputs *inputs; /* the same; NULL: it needs no files */
    struct trial_data *data;     /* the same; NULL: the sweep has no `inputs` */
    struct trial_code code;      /* the same */
    struct in_place_trial *in_place; /* the same; NULL: see in_place_open */
    uint64_t points_seen;            /* of metrics */
    int64_t grace_ms;
    struct trial_launch launch; /* kept until the program runs, for messages */
    uv_work_t copy; /* of the project, or a check after its exit, while `copying` */
    struct err copy_err;
    bool copying;
    struct trial_curve curve;
    char *checkpoint_dir;           /* NULL: it has none */
    struct trial_resume *resume;    /* the same; until its process has ended */
    struct save_download *download; /* before its start; NULL: none */
    struct save_upload *upload;     /* NULL: other agents see its files */
    struct trial_stop *stop;        /* NULL: no TERM has had to wait */
    int64_t unsaved_step;           /* as in rec_ended */
    bool is_in_home;                /* as in rec_started */
    bool has_saved;                 /* it has changed its checkpoint */
    bool preempted;                 /* its job was, when its program exited */
    bool waiting; /* for the programs of an earlier agent process to end */
    struct agent_fx_start start; /* how it was or is to be started */
    bool stopping;               /* TERM or KILL was asked for */
    bool is_pruned;              /* … or will be, by a pruner */
    bool is_paused;              /* TERM came between two saves */
    bool told;                   /* … and its program asked and was told so */
    bool is_bound;               /* to CPUs of its own: */
    struct cpu_set bound;
    bool has_group;        /* a control group, which limits its memory */
    bool abandoned;        /* goes when the copy, or the taking of its files, is over */
    unsigned takings;      /* jobs that read its files, see trial_job_done */
    struct timespec since; /* files of its working directory count from then on */
    bool watched;          /* see shared_files_begin */
    bool follows_in_place; /* it is frozen, but earlier trials ran in place here */
    bool saw_loss;         /* parts of the work-dir were removed while it ran … */
    bool lost_files;       /* … and its own among them */
    bool files_cut;        /* the agent had to exit while it captured them */
    bool marked;           /* see recovery_mark */
    bool spoiled;          /* see work_dir_spoils_end */
    bool no_space;         /* see work_dir_was_full */
    char *failure;         /* why it fails even with exit status 0; owned; or NULL */
    char *restart;         /* why it needs another attempt; owned; or NULL */
    char *input_change;    /* as in agent_ev_exited; owned */
    bool input_was_shared;
    bool has_objective;      /* it has reported that metric */
    uint64_t reports;        /* … so often, */
    struct mono reported_at; /* … last at this time, */
    int64_t step_ms;         /* … and at most this far apart */
    bool gone;               /* nothing of its program runs any more */
    int gpu_claim;           /* see gpu_claims_take; -1: none */
    uint64_t gpu_mask;
    struct trial_gpus gpus;
    struct mono started_at;
    struct mono looked_at; /* its usage, last … */
    uint64_t cpu_ms;       /* … and what it had used then */
    struct helper_attempt process;
    struct output outputs[2];
    struct duplicates duplicates;
    struct metric_names *names;
    struct metric_points points;
    struct follow *follow;  /* its metrics files; NULL: none */
    struct helper_news end; /* while those, and what it left, are read … */
    enum agent_memory end_memory;
    struct mirror *mirror;   /* made when its program first asks as an MLflow client */
    struct run_files *files; /* that it logged; NULL: none */
    struct trial_log log;
    struct taken_params taken; /* by `winnow suggest` */
    struct trial_advice advice;
    struct {
        uint64_t user_ms, system_ms, peak_bytes;
    } delegated; /* the usage of another process that runs it; zero: there is none */
};

/* A connection to WINNOW_SOCKET. */
struct socket_client {
    struct poll_source source;
    struct agent *agent;
    struct list_node node;
    struct taking *taking; /* that it waits for; NULL: none */
    /* Of a should-stop that waits for the pruner's decision: */
    uint64_t serial; /* its attempt; 0: it does not wait */
    uint64_t seq;    /* the last entry before the request */
    struct mono since;
};

/* START that could not be carried out; told to the core after the running effects. */
struct start_failure {
    uint64_t serial;
    bool gone; /* what was prepared for it is not there any more */
    enum err_code code;
    char *cause;
};

struct agent {
    uv_loop_t *loop;
    const struct sampler_registry *samplers;
    const struct pruner_registry *pruners;
    const char *job;            /* as in its config */
    bool (*is_preempted)(void); /* the same */
    bool preempted;             /* it returned true once */
    bool no_space_told;
    struct mono full_at; /* when a trial's failure last showed a full disk */
    agent_notice_fn notice;
    void *notice_ctx;
    const struct trial_observer *observer; /* NULL: none */

    char *work_dir;
    char *shared_dir;  /* the absolute access_dir, if it is its user's own; or NULL */
    char *helper_path; /* of winnow-trial */
    char *agent_id;
    char *socket_path;
    char *socket_dir;      /* folder made for the socket outside work_dir, or NULL */
    const char *tools_dir; /* of links for trials: work_dir or socket_dir */
    int lock_fd;
    struct mono dir_checked_at, claims_refreshed_at;
    bool dir_broken;    /* it cannot be made again, and that was logged */
    struct err failure; /* see agent_fail */
    uint32_t slots;
    struct map_u64 write_watches;
    struct in_place in_place;
    const struct lifetime *lifetime; /* as in agent_config */
    struct mono whole_job_start;     /* see agent_note_time_limit; 0 until then */
    uint64_t boot;
    struct resources_found resources;
    struct nodes nodes;
    struct cpu_claim cpus;
    struct gpu_claims gpu_claims;
    struct err unbound;    /* why there is none */
    struct groups *groups; /* NULL: none can be made */
    struct oom_kills oom_kills;
    int64_t usage_ms; /* between two looks at a trial; 0: none */
    struct node_usage node_usage;
    struct gpu_monitor gpus;

    struct follower *follower;
    struct agent_core *core;
    struct agent_effects effects;
    VEC(struct start_failure) failures;
    VEC(struct blob_hash) lost; /* files that cannot be read; told to the core later */
    struct spool *spool;
    uint8_t *packed; /* the report appended last, in case it is sent at once */
    size_t packed_len;
    uint64_t packed_id;
    uint64_t ended_report; /* spool id of the newest report with an end */
    struct publisher *publisher;
    enum agent_results *results_out; /* as in its config */

    struct depot *depot;
    uint64_t takings;         /* so far */
    uint64_t notes_shown[32]; /* keys of the latest notes on metrics … */
    size_t notes_shown_count; /* … and how many there were */
    bool spool_failed;        /* said once: the spool cannot be written */
    bool idle_gpus_told;      /* trials leave the job's GPUs idle */
    bool gpu_locks_warned;    /* GPUs cannot be claimed */
    bool buffering_warned;    /* programs hold their output back */
    bool leaving;             /* an end without waiting was asked for */
    atomic_bool hurry;        /* what runs on the pool is to end soon */

    struct transport *transport;
    uint64_t peer; /* 0: none */
    struct codec_decoder *decoder;

    struct poller *poller;
    struct helper_link *helper;
    struct poll_source predecessor; /* fd -1: nothing of an earlier process runs */
    struct recovery *recovery;      /* NULL: none of its files are left */
    struct scratch_pool *scratch;
    struct trial_env env;
    struct recent_ports ports;
    char *holder;           /* as in struct msg_hello */
    char *variables;        /* as in struct msg_hello */
    char *io_buf;           /* OUTPUT_BUF_BYTES, for reading outputs */
    struct map_u64 trials;  /* serial → struct trial */
    struct map_str by_name; /* name → struct trial, while its program runs */
    struct map_u64 sweeps;  /* sweep_file_key → struct sweep_file */
    code_watches code_watches;
    struct preparer preparer;

    struct poll_source listener;
    struct list clients;
    struct tracking *tracking;

    uv_timer_t upkeep;     /* checks the work-dir, publishes results */
    uv_timer_t stop_timer; /* see trial_stop.c */
    uv_timer_t timer;
    int64_t timer_at; /* ns; INT64_MAX: not running */
    bool stepping;
    bool exited;
    bool exit_told;
    uv_idle_t later; /* tells AGENT_NOTICE_EXITED from the loop */

    bool closing;
    unsigned closing_parts;
    void (*closed)(void *);
    void *closed_ctx;
};

/* ---- agent.c ---- */

/* Gives the event (times filled in here) to the core and carries out the effects. */
void agent_feed(struct agent *agent, struct agent_event *event);
/* The same without the events that follow from it, and without setting the timer. */
void agent_feed_one(struct agent *agent, struct agent_event *event);
/* For the user, if somebody listens. */
void agent_tell(struct agent *agent, enum agent_notice notice, const char *text);
/* Sends AGENT_NOTICE_FAILED soon, unless the agent is ending anyway. */
void agent_fail(struct agent *agent, const struct err *err);
/* Folder or file of an attempt under the work-dir (mem_free). */
char *
agent_path(const struct agent *agent, const char *folder, const char *name) MUST_USE;
/* "<run id>-<attempt>" (mem_free). */
char *attempt_name(const struct run_id *run_id, uint32_t attempt) MUST_USE;

/* ---- restore.c ---- */

/* Opens spool and depot, and gives the core what they hold. */
enum err_code
agent_restore(struct agent *agent, uint64_t depot_bytes_max, struct err *err);

/* ---- work_dir.c ---- */

/* bin/winnow → the helper, for `winnow log` inside trials; gives the folder.
 * Chooses tools_dir. */
enum err_code work_dir_link(struct agent *agent, char **bin_out, struct err *err);
/* Makes the work-dir again if somebody removed it or a part of it. */
void work_dir_repair(struct agent *agent);
/* Call about twice a second: repairs the work-dir of trials, refreshes claims. */
void work_dir_upkeep(struct agent *agent);
/* The start has failed: true if removed files or a changed input explain that, and it
 * may be repeated. */
bool work_dir_spoils_start(struct trial *trial);
/* The program has exited: true if files were removed under it, and it either failed or
 * was to leave results in files. */
bool work_dir_spoils_end(struct trial *trial);
/* The program has exited: true if it failed, and the disk has been full or over quota
 * since its last report. Reports the first such failure. */
bool work_dir_was_full(const struct trial *trial);

/* ---- agent_effects.c ---- */

/* Sends a frame if there is a connection. Takes data. */
void agent_send(struct agent *agent, uint8_t *data, size_t len);
void agent_carry_out(struct agent *agent, struct agent_effect *effect);

/* ---- trial.c: one attempt ---- */

/* It has a slot and waits until its revision is prepared. */
void trial_prepare(struct agent *agent, const struct agent_effect *effect);
/* … and does so no more. */
void trial_leave(struct agent *agent, uint64_t serial);
void trial_start(struct agent *agent, const struct agent_effect *effect);
/* The programs of an earlier agent process have ended. */
void trials_go_on(struct agent *agent);
/* Stops it: TERM with the grace, or KILL. */
void trial_term(struct agent *agent, uint64_t serial, struct agent_fx_term term);
void trial_kill(struct agent *agent, uint64_t serial);
/* Removes its files and the trial itself. */
void trial_forget(struct agent *agent, const struct agent_effect *effect);
/* For agent_close: frees without telling anybody. False: a copy is running, which frees
 * it and calls agent_part_closed. */
bool trial_close(struct trial *trial);
void agent_part_closed(void *ctx);

/* ---- trial_gpus.c ---- */

/* Sets gpu_mask to devices that no other trial on this machine has. ERR_AGAIN: wait. */
enum err_code trial_gpus_claim(struct trial *trial, struct err *err);
/* Tags the run if those are not the devices that the coordinator chose. */
void trial_gpus_report(struct trial *trial);
void trial_gpus_release(struct trial *trial);
/* Warns once if such trials leave GPUs of the agent's job idle. */
void trial_gpus_warn_idle(const struct trial *trial);
/* Warns if a new sample shows a running trial on the wrong device. */
void trial_gpus_sampled(struct trial *trial);
/* Call when the program reports metrics. */
void trial_gpus_note_progress(struct trial *trial);
/* Sets gpus.out_of_memory after a failure. */
void trial_gpus_check_exit(struct trial *trial);

/* ---- gpu_monitor.c ---- */

/* Takes a sample before the first Hello. Otherwise, the first GPU trial causes one. */
void gpu_monitor_start(struct agent *agent);
/* Call about twice a second. */
void gpu_monitor_poll(struct agent *agent);

/* The program has exited: sets gpus.was_busy, and calls `done`, perhaps immediately. */
void gpu_monitor_exited(struct trial *trial, void (*done)(struct trial *trial));
void gpu_monitor_close(struct agent *agent);

/* ---- trial_preload.c ---- */

/* Borrowed until the next call; NULL: Python starts as usual. */
const char *trial_preload_launcher(struct trial *trial);
struct preload_key trial_preload_key(const struct trial *trial);
/* Tags the run of an attempt without a launcher. A launcher does that itself. */
void trial_preload_report(struct trial *trial);
/* Why the ended attempt could not use its preloaded imports; owned. NULL: it could. */
char *trial_preload_restart_cause(const struct trial *trial);

/* ---- trial_exit.c ---- */

void trial_report_exit(struct trial *trial,
                       const struct helper_news *news,
                       enum agent_memory memory);

/* ---- trial_memory.c ---- */

/* Reads the count now and then; before it is needed. */
void oom_look(struct oom_kills *kills);
/* Holds the attempt to what it asked for. */
void trial_memory_limit(struct trial *trial, struct helper_request *request);
/* Nothing of it runs any more. */
enum agent_memory trial_memory_end(struct trial *trial, const struct helper_news *news);
/* Updates has_objective and advice, or removes the points. NULL allowed. */
void trial_note_points(struct trial *trial, struct agent_ev_points *points);
/* Writes its scratch directory and parameters again. */
void trial_scratch_renew(struct trial *trial);
/* The program asks for something, so it runs, though the helper's word may still be on
 * its way: what it is told to be kept must not wait for that. */
void trial_speaks(struct trial *trial);
/* For artifacts.c: the program is gone and all that it left was taken. */
void trial_over(struct trial *trial);
/* … nothing of an abandoned trial runs on the pool any more. */
void trial_abandoned(struct trial *trial);
/* The trial whose work on the thread pool has ended; NULL: it was abandoned and is
 * freed. */
struct trial *trial_work_done(uv_work_t *work);

/* ---- artifacts.c: files that an attempt leaves ---- */

/* Adds lines about files that are missing to the attempt's log. */
void artifacts_warn(struct trial *trial, struct str lines);
void trial_set_tag(struct trial *trial, const char *name, const char *value);
/* Moves the captured files into the depot. `files` has room for all and receives those
 * that got there; returns their number. */
size_t artifacts_deposit(struct agent *agent,
                         struct capture *capture,
                         struct agent_file *files);
/* The program is gone: takes what it left, then calls trial_over, perhaps at once. */
void artifacts_end(struct trial *trial);
/* Counts down `takings`, for which that waits. May free the trial. */
void trial_job_done(struct trial *trial);
/* Who waits for a file to be taken; `why` says why it was not, NULL: it was. Not called
 * when the trial is abandoned. */
struct taking_waiter {
    void (*taken)(void *ctx, uint64_t ticket, const char *why); /* NULL: nobody */
    void *ctx;
    uint64_t ticket;
};
/* Takes the file or folder, and fd, under the name `as`. */
struct taking *artifacts_log(struct trial *trial,
                             const struct taking_waiter *waiter,
                             int fd,
                             struct str as);
/* What a client sent; all borrowed. */
struct client_file {
    const char *body; /* the agent's own file with the bytes, which goes */
    const char *run;  /* whose it is: the trial's, another run's or a model's */
    const char *path; /* below the run's artifacts */
};
/* Takes it. */
void artifacts_take(struct trial *trial,
                    const struct taking_waiter *waiter,
                    const struct client_file *file);
/* Nobody waits any more. */
void artifacts_let_go(struct taking *taking);

/* ---- output.c ---- */

#define OUTPUT_BUF_BYTES ((size_t)64 * 1024)
/* Takes the read end of a pipe (non-blocking). */
enum err_code
output_open(struct output *output, struct trial *trial, int fd, struct err *err);
/* Reads what is left, flushes the partial line and closes. */
void output_finish(struct output *output);
/* Tells the core the points that were found, and the log what was remarked on them. */
void trial_tell_found(struct trial *trial);
/* Passes points to the core, without those that the other source has reported. */
void trial_record_points(struct trial *trial,
                         enum point_source source,
                         const struct agent_point *points,
                         size_t len);
/* Both outputs have finished: tells the metrics that waited for a line to come. */
void outputs_end(struct trial *trial);
/* Before its program starts: continues the steps and series of the earlier attempt. */
void trial_metrics_resume(struct trial *trial);
/* After the last point of its output and files. */
void trial_metrics_end(struct trial *trial);
/* Reports the points of running trials that have waited long enough. */
void outputs_poll(struct agent *agent);
/* Reads what the program has printed so far. */
void outputs_catch_up(struct trial *trial);
/* Adds a line of winnow's own to the attempt's log. */
void trial_log_note(struct trial *trial, const char *text);
/* Closes without reading. */
void output_fini(struct output *output);

/* ---- prepare_link.c ---- */

/* Lets agent.preparer know its agent. */
void prepare_link(struct agent *agent);

/* ---- trial_socket.c ---- */

/* Listens; chooses the path. */
enum err_code trial_socket_open(struct agent *agent, struct err *err);
/* Listens again under the same path if somebody removed the socket. */
enum err_code trial_socket_renew(struct agent *agent, struct err *err);
void trial_socket_close(struct agent *agent);
/* Answers the should-stop requests whose decision has arrived or is overdue. */
void trial_socket_poll(struct agent *agent);
/* Answers a client that waited for a taking, and lets it go. */
void trial_socket_answer(struct socket_client *client, const char *reply);

#endif
