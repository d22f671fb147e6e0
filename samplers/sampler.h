/* SPDX-License-Identifier: Apache-2.0 */
/* sampler.h – winnow's samplers for programs that embed them: a search in memory, asked
 * for points and told what they were worth. examples/embed shows a whole program.
 *
 *     struct study *study = NULL;
 *     struct err err = { 0 };
 *     if (study_create("space: {lr: {float: [1e-5, 1], scale: log}}\n"
 *                      "search: {sampler: tpe, seed: 7}\n",
 *                      STUDY_MINIMIZE, &study, &err) != ERR_OK) …
 *     uint32_t trial = 0;
 *     while (study_ask(study, &trial, &err) == ERR_OK && trial < 100) {
 *         double loss = f(study_number(study, trial, "lr"));
 *         if (study_tell(study, trial, loss, &err) != ERR_OK) …
 *     }
 *     study_destroy(study);
 *
 * Installed, it is <winnow/sampler.h>, with `pkg-config winnow` and, for CMake,
 * `find_package(winnow)` and the target winnow::sampler.
 *
 * Trials are numbered from 0. Any number may be open (asked and not yet told): samplers
 * take them into account. The same text and the same order of calls give the same
 * points, bit for bit, on every machine.
 *
 * Errors are codes, with a message in *err (on the caller's stack; NULL is allowed).
 * Running out of memory aborts the process, as does breaking what is written here as
 * "must". Strings that are returned belong to the study.
 *
 * Threads: a study has no lock and no thread of its own; different studies may be used
 * by different threads, one study by one thread at a time.
 */
#ifndef SAMPLERS_SAMPLER_H
#define SAMPLERS_SAMPLER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Among winnow's own sources errors are those of everything; installed, this file
 * stands alone. */
#if __has_include("base/err.h") && __has_include("core/spec/space.h")
#include "base/err.h"
#else

enum err_code {
    ERR_OK,
    ERR_INVALID,
    ERR_USAGE,
    ERR_NOTFOUND,
    ERR_EXISTS,
    ERR_STATE,
    ERR_TOOBIG,
    ERR_NOMEM,
    ERR_IO,
    ERR_FULL,
    ERR_LOCKED,
    ERR_VERSION,
    ERR_DENIED,
    ERR_TIMEOUT,
    ERR_CLOSED,
    ERR_AGAIN,
    ERR_CORRUPT,
    ERR_UNSUPPORTED,
    ERR_INTERNAL,
    ERR_NR
};

/* On the caller's stack. `{0}` is "no error". */
struct err {
    enum err_code code;
    char msg[240];
};

/* "not found" …, "ERR_NOTFOUND" …; static strings. */
#define err_text winnow_err_text
#define err_name winnow_err_name

#endif

#define WINNOW_API __attribute__((visibility("default")))
/* The caller must look at the result. */
#define WINNOW_CHECKED __attribute__((visibility("default"), warn_unused_result))

/* The names that a linker sees begin with `winnow_`; programs use the short ones. */
#define study_create      winnow_study_create
#define study_destroy     winnow_study_destroy
#define study_ask         winnow_study_ask
#define study_tell        winnow_study_tell
#define study_tell_pruned winnow_study_tell_pruned
#define study_tell_failed winnow_study_tell_failed
#define study_tell_all    winnow_study_tell_all
#define study_import      winnow_study_import
#define study_import_all  winnow_study_import_all
#define study_has         winnow_study_has
#define study_is_active   winnow_study_is_active
#define study_number      winnow_study_number
#define study_int         winnow_study_int
#define study_string      winnow_study_string
#define study_bool        winnow_study_bool
#define study_json        winnow_study_json
#define study_params      winnow_study_params
#define study_space       winnow_study_space
#define study_point       winnow_study_point
#define study_trials      winnow_study_trials
#define study_best        winnow_study_best
#define study_front       winnow_study_front
#define study_results     winnow_study_results
#define study_result_name winnow_study_result_name
#define study_result      winnow_study_result

#ifdef __cplusplus
extern "C" {
#endif

WINNOW_API const char *winnow_err_text(enum err_code code);
WINNOW_API const char *winnow_err_name(enum err_code code);

struct space;
struct study;

enum study_goal {
    STUDY_MINIMIZE,
    STUDY_MAXIMIZE,
    STUDY_GOAL_NR
};

/* Reads the sections of a sweep file that say what is searched and how: `space`, and if
 * wanted `forbid`, `order`, `sum`, `search` (sampler, seed, duplicates and the
 * sampler's options; without a sampler it is `auto`), `enqueue` (points to be asked
 * first), `objective` or `objectives`, and `constraints` on results.
 * docs/reference/sweep-file.md and docs/reference/samplers.md describe them. If
 * parameters have a `guess`, the first trial is there. `goal` is that of the one
 * objective of a text that names none. `text` is YAML (so JSON will do), NUL-terminated
 * and not kept. The caller frees *study_out with study_destroy. ERR_INVALID: the
 * message says `study:line:column: what is wrong and what was expected`. */
WINNOW_CHECKED
enum err_code study_create(const char *text,
                           enum study_goal goal,
                           struct study **study_out,
                           struct err *err);

/* NULL is allowed. */
WINNOW_API void study_destroy(struct study *study);

/* Opens the next trial and gives its number. ERR_NOTFOUND: the space is finite and
 * every point of it was asked; telling is still possible. ERR_INVALID: no point was
 * found that `forbid` allows. */
WINNOW_CHECKED
enum err_code study_ask(struct study *study, uint32_t *trial_out, struct err *err);

/* Ends an open trial with the value of its objective. Infinite values are ranked like
 * any other; NaN ends it as failed. ERR_NOTFOUND: no such trial. ERR_STATE: it has
 * ended already; nothing changes. */
WINNOW_CHECKED
enum err_code
study_tell(struct study *study, uint32_t trial, double value, struct err *err);

/* The same for a trial with several results, see study_results: `values` holds that
 * many numbers in their order. NaN among the objectives ends the trial as failed; the
 * others may be unknown. ERR_INVALID: len is another; nothing changes. A study of one
 * result is told by either call; one of several refuses study_tell with ERR_INVALID. */
WINNOW_CHECKED
enum err_code study_tell_all(struct study *study,
                             uint32_t trial,
                             const double *values,
                             size_t len,
                             struct err *err);

/* Ends an open trial that was stopped early, with its value after `step` (from 0, as
 * the trial counts); of several objectives it is the first. Errors as study_tell. */
WINNOW_CHECKED
enum err_code study_tell_pruned(
    struct study *study, uint32_t trial, double value, int64_t step, struct err *err);

/* Ends an open trial without a value: it failed, and others near its point may fail
 * too, which `tpe` learns. Errors as study_tell. */
WINNOW_CHECKED
enum err_code study_tell_failed(struct study *study, uint32_t trial, struct err *err);

/* Adds what is known from elsewhere: a finished trial that has no number here. `point`
 * holds study_params doubles in the order of the space: numbers themselves, the index
 * of a choice from 0, NaN for an inactive parameter. ERR_INVALID: the point is not one
 * of this space, the message says why; nothing changes. */
WINNOW_CHECKED
enum err_code
study_import(struct study *study, const double *point, double value, struct err *err);

/* The same with several results, as study_tell_all takes them. */
WINNOW_CHECKED
enum err_code study_import_all(struct study *study,
                               const double *point,
                               const double *values,
                               size_t len,
                               struct err *err);

/* ---- the parameters of a trial ----
 * `trial` must have been asked and `name` be a parameter of the space (see study_has).
 */

/* The space has a parameter of that name. */
WINNOW_API bool study_has(const struct study *study, const char *name);

/* It has a value in this trial; otherwise its condition (`when`) is not true. */
WINNOW_API bool
study_is_active(const struct study *study, uint32_t trial, const char *name);

/* Value of a float, an int or a choice among numbers; NaN when it is inactive or the
 * choice is no number. */
WINNOW_API double
study_number(const struct study *study, uint32_t trial, const char *name);

/* Value of an int, or of a choice among integers; `otherwise` when it is inactive or
 * anything else. */
WINNOW_API int64_t study_int(const struct study *study,
                             uint32_t trial,
                             const char *name,
                             int64_t otherwise);

/* Text of a choice that is a string; NULL when it is inactive or anything else. */
WINNOW_API const char *
study_string(const struct study *study, uint32_t trial, const char *name);

/* A choice that is `true` or `false`; `otherwise` when inactive or anything else. */
WINNOW_API bool
study_bool(const struct study *study, uint32_t trial, const char *name, bool otherwise);

/* The trial's active parameters as a JSON object, owned by the caller (free()).
 */
WINNOW_CHECKED
char *study_json(const struct study *study, uint32_t trial);

/* Number of parameters of the space. */
WINNOW_API size_t study_params(const struct study *study);

/* The space itself, see core/spec/space.h; lives as long as the study. */
WINNOW_API const struct space *study_space(const struct study *study);

/* The trial's point as study_import takes it; borrowed until the next study_ask. */
WINNOW_API const double *study_point(const struct study *study, uint32_t trial);

/* ---- the study ---- */

/* Trials asked so far. */
WINNOW_API uint32_t study_trials(const struct study *study);

/* The finished trial with the best value and that value; false when there is none. The
 * earliest of equal ones; imported trials do not count. Of several objectives it is the
 * first that is compared, and trials that miss constraints stand behind all that do
 * not, the less they miss the better. */
WINNOW_API bool
study_best(const struct study *study, uint32_t *trial_out, double *value_out);

/* Writes the first `room` numbers of the finished trials that no other one beats, in
 * ascending order; gives how many they are. A trial beats another if it is nowhere
 * worse and somewhere better; as long as all miss constraints, if it misses them by
 * less. */
WINNOW_API size_t study_front(const struct study *study,
                              uint32_t *trials_out,
                              size_t room);

/* What is told of a trial: the objectives in their order, then what only constraints
 * name, each once. 1 where the text has neither. */
WINNOW_API size_t study_results(const struct study *study);

/* The metric of result i < study_results; "value" for an objective without a name. */
WINNOW_API const char *study_result_name(const struct study *study, size_t i);

/* Result i of a trial as it was told; NaN when it was not. */
WINNOW_API double study_result(const struct study *study, uint32_t trial, size_t i);

#ifdef __cplusplus
}
#endif

#endif
