/* SPDX-License-Identifier: Apache-2.0 */
/* plan.h – previews, simulates and tries a sweep. */
#ifndef CLIENT_PLAN_PLAN_H
#define CLIENT_PLAN_PLAN_H

#include <time.h>

#include "agent/observer.h"
#include "analysis/checks/checks.h"
#include "base/base.h"
#include "base/json.h"
#include "base/warn.h"
#include "client/points/curves_file.h"
#include "core/spec/sweep_spec.h"

/* ---- contest.c: compares pruners by replaying recorded learning curves. */

/* How the next training is chosen. */
enum order {
    ORDER_RANDOM,
    ORDER_SAMPLER,
    ORDER_NR
};

struct contestant {
    char *label;
    const struct stop_rules *rules; /* of `spec`, or of the sweep file's */
    struct sweep_spec *spec;        /* NULL: the sweep file's */
};

struct contest {
    const struct sweep_spec *spec;
    struct curves_file file;
    uint32_t trials, parallel, seeds;
    VEC(struct contestant) rules;
    struct sim_sampler sampler;         /* the sweep's */
    struct sim_outcome *full[ORDER_NR]; /* by seed: without rules */
};

/* Adds the pruner of the sweep file, then those of `list`, which has the syntax of
 * --rules. If there are none, it adds all pruners. */
enum err_code
contest_add_rules(struct contest *contest, const char *list, struct err *err);

/* Appends a row for each pruner and order. Limits `trials` to the number of curves. */
void contest_run(struct contest *contest, json_t *rows);

/* The forecast for further trials after all recorded ones, and the best value so far.
 * Both are owned. NULL if there is no forecast. */
json_t *contest_outlook(const struct contest *contest, json_t **best_out);

void contest_fini(struct contest *contest);

/* ---- metric_source.c: finds the output line that each metric was read from. Pure. */

struct sweep_spec;

/* Returns an owned object that maps each metric to {line, value}: its last
 * source line, and the value there. */
enum err_code metric_source_lines(const struct sweep_spec *spec,
                                  struct str output,
                                  json_t **lines_out,
                                  struct err *err);

struct printed_point {
    size_t end; /* of its line in the output */
    int64_t step;
    double value;
};

/* What a sweep with this metric as its objective would read from the output. */
struct printed_curve {
    VEC(struct printed_point) points;
    json_t
        *series; /* full names of those that match; the chosen one first. May be NULL */
    bool has_note;    /* the parser would report its choice */
    bool is_of_parts; /* each value is that of one fold */
};
void printed_curve_fini(struct printed_curve *curve);
struct printed_curve metric_source_curve(const struct sweep_spec *spec,
                                         struct str output,
                                         const char *name) MUST_USE;

/* The part of a metric's line that begins with its name, or all of it. */
struct str metric_source_excerpt(const char *name, struct str line);

/* The key of `names` that most resembles `metric`; NULL if none is similar. */
const char *metric_similar_name(const char *metric, json_t *names);

/* ---- curves.c: finds several fits, and a best epoch that is kept, in a trial's
 * output. Pure. */

/* Adds `series`, `fits`, `summary`, `keeps_best` and `decides_saves`
 * (docs/reference/json.md) to the report's `metrics`. `saves` is from
 * option_reads_saves. */
void curves_describe(const struct sweep_spec *spec,
                     struct str output,
                     json_t *saves,
                     json_t *metrics);
/* Where the line with the first point of a curve starts; SIZE_MAX: none is printed. */
size_t
curves_start(const struct sweep_spec *spec, struct str output, const json_t *metrics);
/* The end of the last occurrence; 0 if there is none. */
size_t output_find_last_end(struct str output, struct str text);

/* ---- option_reads.c: finds the argparse options that a tried program never reads. */

/* Makes Python programs that start from now on record their reads in `home`. */
enum err_code option_reads_watch(const char *home, struct err *err);
/* Sets `unread` in rows of the report's `delivery`. The trial must have run to its end.
 */
void option_reads_mark(const char *home, json_t *delivery);
/* Maps the files that the program saved to arrays: for each save, the last line with
 * a number that it had printed before. Owned. */
json_t *option_reads_saves(const char *home) MUST_USE;
/* Lists the files of one kind of event: "imported" for the project's Python files that
 * ran, or "reloaded" for those that were read only after being written. Owned. */
json_t *option_reads_paths(const char *home, const char *kind) MUST_USE;

/* ---- outside_writes.c: what a tried program changes outside its copy. */

/* An object of sets, which are objects whose keys are paths:
 *   linked    below the project's top; `project.writes` makes them private
 *   shared    real paths that all trials would write
 *   refused   directories that the program could not remove, because it saw a link
 *   replaced  the user's files that a trial in place would replace or remove */
json_t *outside_writes_create(void) MUST_USE;

/* Borrowed. */
struct outside_writes {
    json_t *found;    /* of outside_writes_create */
    const char *home; /* of option_reads_watch */
    const char *project,
        *copy; /* real paths of their tops; equal for a trial in place */
    struct timespec since;
};

/* After the trial. It needs only `found` and `home`. */
void outside_writes_read(struct outside_writes writes,
                         const struct trial_directories *trial);

/* ---- fetched_data.c: gives the project the data that a tried program fetched. */

/* Starts zeroed. */
struct fetched_data {
    char *project, *copy; /* real paths of their tops */
    const char *workdir;  /* borrowed from the sweep */
    json_t *files;        /* by their names, when they were last written */
};

/* After the trial: moves what may be data from its copy into the temporary `home`. */
void fetched_data_take(struct fetched_data *data,
                       const char *home,
                       const struct trial_directories *trial);
/* Of the data, by name. `curve_start` is from curves_start. New reference. */
json_t *fetched_data_hashes(const struct fetched_data *data,
                            const char *home,
                            struct str output,
                            size_t curve_start) MUST_USE;
/* Moves the files that the keys name on into the project. Replaces none. */
enum err_code fetched_data_leave(const struct fetched_data *data,
                                 const char *home,
                                 json_t *names,
                                 struct err *err);
void fetched_data_fini(struct fetched_data *data);

/* ---- parallel_warning.c: warns when most trials would start before the first result.
 */

/* slots: the trials that the machines can run concurrently; 0: unknown, so only
 * `run.parallel` counts. */
void parallel_warn(const struct sweep_spec *spec, uint64_t slots, warn_fn *warn);

/* The slots of the sweep's pools and of one more, as pool_spec_parse reads it (NULL:
 * none). */
uint64_t parallel_pool_slots(const struct sweep_spec *spec, const char *pool_text);

/* ---- preview.c: computes the size, budget and first trials of a sweep without running
 * it. Returned JSON is owned. */

struct spec_file;

struct point_count {
    uint64_t len;
    bool
        exact; /* false: too many to enumerate, so `len` is the product of the ranges */
};

/* Counts the distinct, allowed points of a space. */
struct point_count preview_count_points(const struct space *space);
/* 0 if the number of trials is not bounded. */
uint64_t preview_count_trials(const struct sweep_spec *spec, struct point_count points);

/* Appends {number, params, argv} for each of the first three trials. `imports` is as in
 * struct ev_submit. */
enum err_code preview_samples(const char *imports,
                              const struct sweep_spec *spec,
                              json_t *samples,
                              struct err *err);

/* {params, drawn}, where `drawn` names the parameters without a guess. */
json_t *preview_guess(const struct sweep_spec *spec);
/* The schedule of the fidelity, [{value, from_trial?, from_ms?}]; empty without one. */
json_t *preview_levels(const struct sweep_spec *spec);

/* The package that agents would receive: {files, bytes} or {problem}. Empty if the
 * project is not packaged or not on this machine. */
json_t *preview_project(const struct spec_file *file, const struct sweep_spec *spec);

/* The output of `winnow plan -o json`. Takes `samples`. */
json_t *
preview_json(const struct sweep_spec *spec, json_t *samples, const json_t *project);

/* ---- result_files.c: the files in which a tried program may report metrics. */

/* Appends {source, path, names?} to the array, if the file is of such a kind.
 * In a sweep file, it is `path` below the directory `head`, which may be empty. */
void result_files_add(json_t *files,
                      const char *full,
                      const char *head,
                      const char *path);

/* ---- saved_files.c: collects the settings files that a tried trial writes. */

struct saved_files;

/* Borrows the spec. */
struct saved_files *saved_files_create(const struct sweep_spec *spec) MUST_USE;
/* Accepts NULL. */
void saved_files_destroy(struct saved_files *files);

/* Also fills in `found`, of outside_writes_create. Borrows the arguments. */
void saved_files_watch(struct saved_files *files, json_t *found, const char *home);

/* For the agent that runs the trial. Borrowed. */
const struct trial_observer *saved_files_observer(const struct saved_files *files);

/* Adds `wrote_files` and `result_files`, of the trial's working directory. */
void saved_files_report(const struct saved_files *files, json_t *report);
/* Empty without saved_files_watch. */
const struct fetched_data *saved_files_fetched(const struct saved_files *files);

/* Passes each collected file to delivery_read_file. */
void saved_files_deliver(const struct saved_files *files, struct delivery *delivery);

/* The paths of the settings files that the program may read: `config`, and those that
 * the command names. Some may not exist. A new array. */
json_t *input_files(const struct sweep_spec *spec) MUST_USE;
/* Reads a regular file as text; `out` is empty before. False on any error. */
bool input_file_read(const char *directory, const char *path, struct strbuf *out);

/* Appends the output without verbatim copies of the trial's merged config file. */
void saved_files_omit_config(const struct saved_files *files,
                             struct str output,
                             struct strbuf *out);

/* ---- try_point.c: chooses the parameters of `winnow plan --try`. A value that equals
 * the program's default would look delivered even if the program ignored it. */

/* Maps parameters to the program's defaults, where known: the value in an input file in
 * `directory` (may be NULL), or else the guess. New reference. */
json_t *try_defaults(const struct sweep_spec *spec, const char *directory) MUST_USE;

/* The sweep's first point, with the values that look like their default moved to a
 * nearby one, as far as the space allows. `x_out` has room for all parameters. */
enum err_code try_point(const struct sweep_spec *spec,
                        const json_t *defaults,
                        double *x_out,
                        struct err *err);

/* Moves the parameter `name` of the point to a nearby value, and others only if the
 * space requires it. False: it has no other value. */
bool try_point_move(const struct sweep_spec *spec, const char *name, double *x);

/* The internal value `x` of parameter i as JSON. New reference. */
json_t *try_value_json(const struct space *space, size_t i, double x) MUST_USE;

/* ---- try_report.c: the one-trial sweep of `winnow plan --try`, and the report on its
 * output. */

struct try_options {
    const char *limit;  /* replaces `run.time_limit`; may be NULL */
    const char *gpu;    /* the device whose use is observed; may be NULL */
    double gpu_mib;     /* its used memory before the trial; NaN: unknown */
    const json_t *data; /* `data` of the report of a trial with other values; or NULL */
};

/* Rewrites a sweep file to run the point x with a time limit, without pruning, retries,
 * repeats or shared checkpoints. *out is owned. */
enum err_code try_sweep_text(struct str original,
                             const struct sweep_spec *spec,
                             const double *x,
                             const struct try_options *options,
                             char **out,
                             struct err *err);

/* The one-trial sweep after it ran. Borrowed. */
struct try_source {
    const struct sweep_spec *original; /* as the user wrote it */
    const struct sweep_spec *spec;     /* as it ran */
    const char *home;
    const char *sweep_id;
    const json_t *defaults; /* of try_defaults */
    const struct saved_files *files;
    const struct try_options *options;
};

/* Fills `report` with the fields that docs/reference/json.md lists for `plan --try`. */
enum err_code try_report(const struct try_source *run, json_t *report, struct err *err);

/* ---- try_scaled.c: tells a number that the program scales from one that it ignores.
 *
 * Both look the same in one trial: the program reports another value. If that value
 * changes in a second trial, which differs only in this parameter, the parameter
 * arrives. A `row` is an element of the report's `delivery`. */

/* The parameter is a number, and is contradicted by another number. */
bool try_may_be_scaled(const json_t *row);

/* In the second trial's `delivery`, the parameter and its evidence both differ. */
bool try_evidence_changed(const json_t *row, const json_t *delivery);

/* For a parameter that has no second value: the evidence is the given value times or
 * divided by an integer, such as the number of GPUs, and is not the default. */
bool try_evidence_is_multiple(const json_t *row);

#endif
