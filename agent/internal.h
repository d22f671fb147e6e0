/* SPDX-License-Identifier: Apache-2.0 */
/* internal.h – declarations that only the files of agent/ use. */
#ifndef AGENT_INTERNAL_H
#define AGENT_INTERNAL_H

#include "agent/engine/agent_core.h"
#include "agent/trial_env.h"
#include "base/base.h"
#include "base/json.h"
#include "core/states.h"

struct capture;
struct trial;
struct trial_manifest;
struct trial_writes;

/* ---- attempt_files.c: makes an attempt's manifest, and passes it to its readers. */

struct attempt_files;

/* The working directory is as the program finds it, and nothing was written there in
 * the last tick of the clock that dates files. Blocks for one; any thread. */
void attempt_files_settle(struct trial *trial);
/* The program is about to be started. */
void attempt_files_begin(struct trial *trial);
/* The program has exited. NULL: nothing needs its manifest. */
struct attempt_files *attempt_files_create(struct trial *trial) MUST_USE;
/* Blocking; any thread. */
void attempt_files_take(struct attempt_files *files, struct capture *capture);
/* After the captured files have been reported. */
void attempt_files_report(struct attempt_files *files, const struct capture *capture);
/* NULL allowed. */
void attempt_files_destroy(struct attempt_files *files);

/* ---- declared_outputs.c: takes the files and directories that a sweep lists in
 * `outputs` from an attempt's working copy (core/output_names.h). Blocking; any thread.
 */

/* Before the program starts: removes what the project has under the outputs' names, so
 * that it is never taken for a result, and creates their parent directories. */
enum err_code declared_outputs_clear(const struct trial *trial, struct err *err);

/* After it has exited: adds each output to the capture, or moves it to its shared
 * directory, and appends its pin to the array `pins`. The error names the output. */
enum err_code declared_outputs_take(const struct trial *trial,
                                    struct capture *capture,
                                    json_t *pins,
                                    struct err *err);

/* ---- logged_param.c: checks the values that a program logs for its searched
 * parameters.
 */

/* Reports a value that differs from the given one as a tag (core/logged_param.h). Does
 * nothing if the trial has no such parameter. `trial` may be NULL. */
void logged_param_check(struct trial *trial, const char *name, const char *value);

/* ---- publisher.c: copies what the coordinator has not acknowledged into the shared
 * directory (proto/bundle.c), where the next coordinator collects it.
 *
 * This happens whenever the agent runs without a coordinator, not only at exit, so that
 * finished trials survive SIGKILL and the loss of the node. The agent keeps its own
 * copy and sends it if it reconnects. */

struct agent;
struct publisher;

/* access_dir: of the agent's access file; copied. NULL: nothing is ever published. */
struct publisher *publisher_create(struct agent *agent,
                                   const char *access_dir) MUST_USE;
/* Call when no job of it is left on the thread pool. NULL allowed. */
void publisher_destroy(struct publisher *publisher);

/* Call every second or so, and when an attempt ends: publishes if that is due. */
void publisher_poll(struct publisher *publisher);
/* Publishes the rest at shutdown. Each job is one of the agent's closing parts. */
void publisher_finish(struct publisher *publisher);

/* Whether the agent has results that are neither acknowledged nor published. */
bool publisher_is_behind(const struct publisher *publisher);
/* Whether the agent has results that are not acknowledged. */
bool publisher_has_results(const struct publisher *publisher);

/* ---- recovery.c: delivers the files of attempts whose agent process was killed.
 *
 * An attempt with a checkpoint is continued, not repeated, so the files that it wrote
 * are not written again, and those in the user's directory do not follow it. While it
 * runs, a marker in attempts/ says where they are. The next agent process captures them
 * and reports them under that attempt's number. */

struct recovery;

/* Writes the marker; the attempt's program is about to start. */
void recovery_mark(struct trial *trial);
/* Removes it, if there is one. */
void recovery_unmark(struct trial *trial);

/* At start-up. NULL: there are no markers, and nothing in attempts/ is needed. */
struct recovery *recovery_open(struct agent *agent);
/* Continues agent->recovery, if there is one, once the earlier process's programs have
 * exited and the coordinator has given up their attempts. At its end it is set to NULL,
 * and waiting trials start. */
void recovery_poll(struct agent *agent);
/* For agent_close. What was not delivered stays for the next process. */
void recovery_close(struct agent *agent);

/* ---- secrets.c: an agent's part in `secrets`: it tells which variables it has, and
 * masks their values in what its trials report. Their output is masked in output.c. */

struct secret_mask;

/* The names of the variables that have a value, as ",A,B," (mem_free). */
char *secrets_available(const char *const *environment) MUST_USE;

/* The strings of a masked event. Zeroed is ready. */
struct masked_texts {
    char *first, *second;
};

/* Points the event's free-form strings to masked copies in `texts`. */
void secrets_mask_event(const struct agent *agent,
                        struct agent_event *event,
                        struct masked_texts *texts);
void masked_texts_fini(struct masked_texts *texts);

/* Replaces the arguments of an MLflow request by a masked copy. */
enum err_code
secrets_mask_request(const struct secret_mask *mask, json_t **args, struct err *err);

/* ---- trial_advice.c: decides whether a program that exits by itself was pruned:
 * because it logged that state, or because it followed the advice of `winnow
 * should-stop`. */

struct agent_ev_points;

/* Zeroed: nothing was logged or advised. */
struct trial_advice {
    enum attempt_end logged; /* by `winnow log state`; END_NONE: nothing */
    int64_t step;            /* the latest of the pruner's metric */
    bool advised;            /* the last response was advice to stop … */
    int64_t advised_step;    /* … first given at this step, */
    bool ignored;            /* … and the program has continued since */
};

/* The attempt reported these points; `metric` is the pruner's, or NULL. */
void trial_advice_points(struct trial_advice *advice,
                         const char *metric,
                         const struct agent_ev_points *points);
/* A should-stop request was answered, with or without advice to stop. */
void trial_advice_answered(struct trial_advice *advice, bool stop);
bool trial_advice_is_pruned(const struct trial_advice *advice);

/* ---- trial_data.c: the sweep's `inputs` as one attempt sees them.
 *
 * Attempts share one copy, which is checked before each starts and after it exits. If
 * it has changed, any of them may be the cause: those that ran are repeated, and the
 * sweep's later attempts on this agent get private copies. An attempt that changes its
 * private copy fails. */

struct checkpoint;
struct trial_data;

/* Chooses the paths, and adds them to `words`. NULL if the sweep has no inputs. */
struct trial_data *trial_data_create(const struct trial *trial,
                                     struct trial_words *words) MUST_USE;
/* As checkpoint_take. Also empties the directory if the attempt that wrote it ended
 * without a check, as after kill -9, and the inputs have changed since it started. */
enum err_code trial_data_take_checkpoint(struct trial *trial,
                                         bool fresh,
                                         struct checkpoint *out,
                                         struct err *err);
/* Before the program starts: makes private copies, and fails if an input has changed
 * since it was prepared. Any thread. */
enum err_code trial_data_ready(const struct trial *trial, struct err *err);
/* After the program has exited: looks for changes on the thread pool. If there is one,
 * it sets the trial's `input_change` and discards its checkpoint. Then calls `done`,
 * unless the trial was abandoned; without inputs it does so immediately. */
void trial_data_check(struct trial *trial, void (*done)(struct trial *trial));
/* NULL allowed. */
void trial_data_destroy(struct trial_data *data);

/* ---- trial_inputs.c: what an attempt finds on disk when it starts: its working
 * directory, its config file, and W&B's files. */

struct trial_inputs;

/* Optuna scripts name their models after the trial's number, which a repeat shares.
 * Such a repeat gets a copy, and treats all existing files as older than its sweep. */
bool trial_would_replace_first_run(const struct trial *trial);
/* Where it works; it gets a copy of the project if the sweep needs that. */
enum err_code
trial_work_dir_take(struct trial *trial, const char **dir_out, struct err *err);
/* Makes that copy. Blocking; any thread. */
enum err_code trial_work_dir_make(struct trial *trial, struct err *err);

/* Decides the files, and adds their paths to `words`. NULL if it needs none. */
struct trial_inputs *trial_inputs_create(struct trial_words *words) MUST_USE;
/* Writes them, once the working directory exists. Any thread. */
enum err_code trial_inputs_write(struct trial *trial, struct err *err);
/* The program has started: keeps its config file as an artifact. */
void trial_inputs_keep(struct trial *trial);
/* The program has exited: warns if it succeeded without reading its config file. */
void trial_inputs_check(struct trial *trial);
/* NULL allowed. */
void trial_inputs_destroy(struct trial_inputs *inputs);

/* ---- saves/attempt/trial_resume.c: passes an attempt's events to the saves, which
 * check their order. From trial_resume_restore on, they need trial->resume. */

struct stop_sample;
struct trial_resume;
struct capture;

/* Sets `resume`, `curve` and `checkpoint_dir`, or else `copy_err`. Then calls `done`,
 * perhaps immediately, unless the trial was abandoned. */
void trial_resume_open(struct trial *trial, void (*done)(struct trial *trial));
void trial_resume_place_copy(struct trial *trial);
const char *trial_artifacts_dir(const struct trial *trial);
void trial_resume_add_words(struct trial *trial, struct trial_words *words);
/* False if the attempt is given up instead of reporting them. `trial` may be NULL. */
bool trial_resume_admits(struct trial *trial, const struct agent_ev_points *points);
/* Its reports, and its files at the last poll. Open files there count as a model. */
struct stop_sample trial_resume_sample(const struct trial *trial);
/* After attempt_files_settle. Blocking; any thread. */
enum err_code trial_resume_restore(struct trial *trial, struct err *err);
/* Call about twice a second: takes snapshots of complete saves. */
void trial_resume_poll(struct agent *agent);
void trial_resume_exited(struct trial *trial);
/* Keeps the files for the next attempt. False: they must not be stored either. This and
 * the next two block, and run on any thread. */
bool trial_resume_save(struct trial *trial);
/* Corrects which files the capture may move, and marks the cut ones. */
void trial_resume_protect(const struct trial *trial,
                          bool keeps_checkpoint,
                          struct trial_manifest *manifest);
void trial_resume_vacate(struct trial *trial);
/* May set `restart`. */
void trial_resume_report(struct trial *trial);
/* NULL allowed. */
void trial_resume_destroy(struct trial_resume *self);
/* After trial_resume_save, for an agent that is leaving; on the thread pool. */
void trial_resume_capture_save(struct trial *trial, struct capture *capture);

/* ---- save_upload.c and save_download.c: move a save between machines. */

struct save_upload;
struct snapshot_choice;

/* Free it with mem_free. */
struct save_upload *save_upload_create(struct trial *trial) MUST_USE;
/* Call it regularly, with the time since the last call. */
bool save_upload_is_due(struct save_upload *self, int64_t elapsed_ms);
/* Takes the choice. Does nothing for one that was sent already. */
void save_upload_start(struct save_upload *self, struct snapshot_choice choice);
/* The number of the snapshot that it is reading; 0: none. */
uint64_t save_upload_snapshot(const struct save_upload *self);
void save_upload_cancel(struct save_upload *self);
/* The same as part of another capture. Blocking. */
void save_upload_capture(const struct save_upload *self,
                         const struct snapshot_choice *choice,
                         struct capture *capture);

struct save_download;

/* Takes `files`: artifacts, each with its local path as "content". That is NULL if the
 * attempt was stopped, or after an error. */
typedef void (*save_download_fn)(struct trial *trial,
                                 json_t *files,
                                 const struct err *err);
/* Sets trial->download. It fetches the files of the run `source` into `dir`, or for
 * NULL the archive of the trial's own save, if there is one. */
void save_download_start(struct trial *trial,
                         const char *source,
                         const char *dir,
                         save_download_fn done);
/* Call it regularly until `done`. */
void save_download_poll(struct save_download *self);
void save_download_destroy(struct save_download *self);

/* ---- trial_stop.c */

/* Sends TERM once the program is between two saves. Free trial->stop with mem_free. */
void trial_stop_begin(struct trial *trial, struct agent_fx_term term);

/* ---- trial_wandb.c: the environment variables and reports of a trial that uses W&B.
 */

struct env_texts;

/* Holds import_hook.py, below the directory that is first in trials' PATH. */
#define IMPORT_HOOK_DIR "import-hook"
/* Beside it, with an `scontrol` that does not requeue. */
#define NO_REQUEUE_DIR "no-requeue"

/* Puts a directory with a sitecustomize.py at the front of the trial's PYTHONPATH. */
void trial_add_python_hook(const struct trial_env *env,
                           const struct trial_words *words,
                           const char *dir,
                           struct env_texts *changes);

/* Appends NAME=VALUE for the variables that keep W&B offline and its metrics readable,
 * if the sweep uses W&B. The user's own values are kept. `changes` already holds those
 * of the trial's environment. */
void trial_wandb_variables(const struct trial_env *env,
                           const struct trial_words *words,
                           struct env_texts *changes);

/* Checks the parameters in wandb.config, and at the program's end, reports warnings. */
void trial_wandb_report(struct trial *trial);

/* ---- shared_files.c: warns of files that several trials write. */

/* Before the program starts. Only a sweep's first trials are watched. */
void shared_files_begin(struct trial *trial);
/* After an attempt in a copy: warns if that did not isolate it. */
void shared_files_check_copy(struct trial *trial);
/* Reports the user's files that the attempt has saved below `project`. */
void shared_files_report_backup(struct trial *trial, const char *project);
/* After an attempt: whether there is anything to read. */
bool shared_files_end(struct trial *trial, struct trial_writes *writes);
/* Adds what a watched attempt changed outside its copy. Blocking; any thread. */
void shared_files_list(const struct trial *trial, struct trial_manifest *manifest);
/* Before files are moved out of the copy. Blocking; any thread. */
void shared_files_read(const struct trial *trial,
                       const struct trial_manifest *manifest,
                       struct trial_writes *writes);
void shared_files_report(struct trial *trial,
                         const struct trial_manifest *manifest,
                         struct trial_writes *writes);

#endif
