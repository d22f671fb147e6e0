/* SPDX-License-Identifier: Apache-2.0 */
/* commands.h – the engine's handling of users' commands. Pure. */
#ifndef COORDINATOR_ENGINE_COMMANDS_COMMANDS_H
#define COORDINATOR_ENGINE_COMMANDS_COMMANDS_H

#include "base/json.h"
#include "coordinator/engine/engine_state.h"
#include "core/spec/file_decision.h"

/* ---- engine_data.c: the identity of a sweep's data, and of a workflow's step. */

/* ERR_INVALID unless the client has pinned every input. */
enum err_code data_check_pinned(const struct sweep_spec *spec, struct err *err);

/* ERR_STATE, naming the input, unless both files have the same data under the same
 * names. Its location may differ. */
enum err_code data_check_same(const struct sweep_spec *was,
                              const struct sweep_spec *spec,
                              struct err *err);

/* The submission has a step key, so its name alone does not identify a sweep. */
bool step_is_submitted(const struct ev_submit *submit, const struct sweep_spec *spec);

/* The sweep that such a submission reuses or continues; NULL: a new one is needed. */
struct sweep *step_find_sweep(const struct engine *engine,
                              const struct ev_submit *submit,
                              const struct sweep_spec *spec);

/* ---- engine_edit.c: edits the file of an existing sweep. */

/* STEER_EDIT of this sweep. */
void engine_on_edit(struct engine *engine,
                    struct sweep *sweep,
                    const struct event *event,
                    struct effects *effects);

/* Responds to a submit or control request. `more`: further JSON fields, each preceded
 * by a comma. */
void engine_reply_sweep(struct engine *engine,
                        struct effects *effects,
                        const struct event *event,
                        struct sweep *sweep,
                        const char *status,
                        const char *more);
/* Resumes the sweep if it is paused. */
void engine_resume_submitted(struct engine *engine,
                             struct sweep *sweep,
                             struct effects *effects);
/* Lets a paused or ended sweep run its `retried` trials, without continuing its search.
 */
void engine_run_requested(struct engine *engine,
                          struct sweep *sweep,
                          const char *cause,
                          struct effects *effects);

/* What a submitted file would do as an edit. Sets `refusal` if it is not allowed. */
struct file_facts engine_file_facts(const struct engine *engine,
                                    struct sweep *sweep,
                                    struct sweep_spec *spec,
                                    const struct ev_submit *submit,
                                    struct err *refusal);
/* Applies a file that is not refused, and restarts an ended sweep that then has work.
 * Unless it is a workflow's step, the sweep keeps its project. */
void engine_edit_submitted(struct engine *engine,
                           struct sweep *sweep,
                           struct sweep_spec *spec,
                           const struct ev_submit *submit,
                           struct effects *effects);
/* Adds a revision that differs only in its name, which no other sweep can change. */
enum err_code engine_rename_cell(struct engine *engine,
                                 struct sweep *cell,
                                 const char *name,
                                 struct effects *effects,
                                 struct err *err);
/* Lets a stopped sweep run again. False: it cannot, as when its budget is used up. */
bool engine_restart_stopped(struct engine *engine,
                            struct sweep *sweep,
                            const char *cause,
                            struct effects *effects);
/* See sweep_next_command; `ref` names the sweep. */
char *engine_next_command(const struct engine *engine,
                          const struct sweep *sweep,
                          const char *ref) MUST_USE;

/* ---- engine_submit.c: a submitted file continues a sweep, or starts one. */

/* Appends the JSON field "earlier": what `winnow run` of the file would do to the
 * sweep, if nobody else runs it. */
void engine_describe_earlier(const struct engine *engine,
                             struct sweep *earlier,
                             struct sweep_spec *spec,
                             struct strbuf *out);

/* ---- engine_exclude.c: excludes trials from the results. */

/* STEER_EXCLUDE of this sweep. */
void engine_on_exclude(struct engine *engine,
                       struct sweep *sweep,
                       const struct event *event,
                       struct effects *effects);

/* ---- engine_points.c: enqueues points and imports results that users supply. */

/* STEER_ENQUEUE and STEER_IMPORT of this sweep. */
void engine_on_points(struct engine *engine,
                      struct sweep *sweep,
                      const struct event *event,
                      struct effects *effects);

/* Creates the trial of the file's guess, unless the sweep has or lists that point, or
 * its budget is used up. */
void engine_queue_guess(struct engine *engine,
                        struct sweep *sweep,
                        struct effects *effects);

/* Reads the results submitted for the spec's `import`; *list_out is unchanged if there
 * are none. On an error the sweep must not be created. */
enum err_code engine_read_imports(const struct ev_submit *submit,
                                  const struct sweep_spec *spec,
                                  json_t **list_out,
                                  struct err *err);

/* Gives a sweep its guess and its imports (may be NULL). Call it in the step that
 * creates the sweep: a step is committed as a whole, and no trial precedes it. */
void engine_start_sweep(struct engine *engine,
                        struct sweep *sweep,
                        const json_t *imports,
                        struct effects *effects);

/* ---- engine_replace.c: replaces a sweep that has no results. */

/* No trial has results, nor an attempt that may still report some. */
bool sweep_has_no_results(const struct sweep *sweep);
bool sweep_is_replaceable(const struct sweep *sweep);
/* Whether a trial has failed although its program succeeded. */
bool sweep_lacks_metric(const struct sweep *sweep);
/* Stops a sweep that a new one replaces, unless it has ended. */
void engine_retire_sweep(struct engine *engine,
                         struct sweep *sweep,
                         struct effects *effects);
/* For STEER_EDIT. Returns the new sweep; NULL: the file is not valid for one. */
struct sweep *engine_replace_sweep(struct engine *engine,
                                   struct sweep *old,
                                   const char *mlproject,
                                   const char *package,
                                   const struct event *event,
                                   struct effects *effects);

/* ---- engine_reproduce.c: reruns a trial as a new sweep. */

/* Handles STEER_REPRODUCE; the response is that of a submit. */
void engine_on_reproduce(struct engine *engine,
                         const struct sweep *sweep,
                         const struct event *event,
                         struct effects *effects);

/* ---- engine_retry.c: retries trials at the user's request. */

/* Reopens an ended sweep at the user's request. */
void engine_reopen_sweep(struct engine *engine,
                         const struct sweep *sweep,
                         const char *cause,
                         struct effects *effects);
/* STEER_RETRY of this sweep. */
void engine_on_retry(struct engine *engine,
                     struct sweep *sweep,
                     const struct event *event,
                     struct effects *effects);

/* ---- engine_matrix.c ---- */

/* `key` is any cell. It is an error only if every current cell refuses the request. */
void engine_steer_matrix(struct engine *engine,
                         uint32_t key,
                         const struct event *event,
                         struct effects *effects);

#endif
