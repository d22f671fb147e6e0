/* SPDX-License-Identifier: Apache-2.0 */
/* spec_sections.h – readers of the sections of a sweep file. Each sets its defaults
 * first, even if the section is absent. Data read before an error stays in the spec and
 * is freed with it. */
#ifndef CORE_SPEC_SPEC_SECTIONS_H
#define CORE_SPEC_SPEC_SECTIONS_H

#include "base/err.h"
#include "core/spec/spec_read.h"
#include "core/spec/sweep_spec.h"

/* For a reader that needs more than its own value. */
struct spec_context {
    struct spec_item item;
    struct spec_map *map; /* that has the item */
    const struct sweep_spec_input *input;
};

/* The functions of a row of spec_keys.def. */
typedef void spec_read_fn(struct spec_item item, struct sweep_spec *spec);
typedef void spec_read_in_fn(const struct spec_context *in, struct sweep_spec *spec);
typedef void spec_print_fn(const struct sweep_spec *spec, struct strbuf *out);

/* spec_keys.c: reads the keys of the map with this dotted name; "" is the file. */
void spec_read_keys(struct spec_map *map,
                    const char *name,
                    const struct sweep_spec_input *input,
                    struct sweep_spec *spec);

/* sweep_spec.c */
spec_read_in_fn spec_read_version, spec_read_name, spec_read_program, spec_check_open;

/* spec_project.c; true: nothing is wrong with it. */
bool spec_read_project(struct spec_item item, struct project *project);
/* Says nothing that a file without `project` does not mean. */
bool spec_project_is_default(const struct project *project);
/* Appends the line `project: {…}`. */
void spec_print_project(const struct sweep_spec *spec, struct strbuf *out);

/* spec_print.c: a string as YAML, quoted where it must be. */
void spec_print_text(const char *text, struct strbuf *out);
void spec_print_words(const struct command_template *command, struct strbuf *out);
void spec_print_number(double number, struct strbuf *out);
spec_print_fn spec_print_version, spec_print_name, spec_print_program,
    spec_print_spelling_rule, spec_print_search, spec_print_metrics, spec_print_tags;

/* spec_experiment.c: `experiment`. */
void spec_read_experiment(struct spec_item item, struct sweep_spec *spec);
/* Appends its line, if there is one. */
void spec_print_experiment(const struct sweep_spec *spec, struct strbuf *out);

/* spec_results.c: `objective` or `objectives`. */
void spec_read_objectives(struct spec_map *file, struct sweep_spec *spec);
/* `constraints`, after the objectives. */
void spec_read_constraints(struct spec_item item, struct sweep_spec *spec);
/* `min` or `max`, as in the objective. */
enum goal spec_read_goal(struct spec_item item, enum goal preset);
/* Append their lines, if there are any. */
void spec_print_objectives(const struct sweep_spec *spec, struct strbuf *out);
void spec_print_constraints(const struct sweep_spec *spec, struct strbuf *out);

/* spec_run.c */
spec_read_fn spec_read_count, spec_read_target, spec_read_gain, spec_read_failure_share,
    spec_read_parallel, spec_read_weight, spec_read_priority, spec_read_cpus,
    spec_read_gpus, spec_read_backoff, spec_read_preload, spec_check_budget;
spec_print_fn spec_print_count, spec_print_target, spec_print_gain,
    spec_print_failure_share, spec_print_parallel, spec_print_weight,
    spec_print_priority, spec_print_cpus, spec_print_gpus, spec_print_backoff,
    spec_print_preload;

/* spec_checkpoint.c */
spec_read_fn spec_read_checkpoint, spec_read_resume, spec_read_resume_from,
    spec_read_epochs, spec_read_save_signal;
spec_print_fn spec_print_checkpoint, spec_print_resume, spec_print_resume_from,
    spec_print_epochs, spec_print_save_signal;

/* spec_stop.c */
void spec_read_stop(struct spec_item item,
                    const struct pruner_registry *pruners,
                    struct sweep_spec *spec);
/* Checks that the sections read so far allow stopped trials to be promoted. */
void spec_check_promotion(struct spec_item item, const struct sweep_spec *spec);

/* Whether the steps of fractional epochs are thousandths of an epoch. */
bool sweep_spec_splits_epochs(const struct sweep_spec *spec);

/* Appends the line `stop: {…}`. */
void spec_print_stop(const struct sweep_spec *spec, struct strbuf *out);

/* spec_search.c: `search`; name and space were read before, and when the space is
 * wrong, this is not looked at. */
void spec_read_search(struct spec_item item,
                      const struct sampler_registry *samplers,
                      struct sweep_spec *spec);
/* The points of `enqueue`; likewise. */
void spec_read_enqueue(struct spec_item item, struct sweep_spec *spec);
void spec_read_point(struct spec_item item, const struct space *space, double *x);
/* The seed of a sweep with this name and no `search.seed`. */
uint64_t spec_default_seed(const char *name);

/* spec_start.c: makes spec->guess; `item` is the space, and `search` and `tags` were
 * read before. */
void spec_read_guess(struct spec_item item, struct sweep_spec *spec);
/* `import`, after `search`. */
void spec_read_imports(struct spec_item item, struct sweep_spec *spec);

/* spec_repeats.c: `repeats`; the budget was read before. */
void spec_read_repeats(struct spec_item item, struct sweep_spec *spec);
/* Appends its line, if it says something. */
void spec_print_repeats(const struct sweep_spec *spec, struct strbuf *out);

/* spec_metrics.c */
void spec_read_metrics(struct spec_item item, struct sweep_spec *spec);
/* spec_log.c: `on_log`. */
void spec_read_log(struct spec_item item, struct sweep_spec *spec);
/* Appends its lines, if there are any. */
void spec_print_log(const struct sweep_spec *spec, struct strbuf *out);

/* data/spec_secrets.c: `secrets`. */
void spec_read_secrets(struct spec_item list, struct sweep_spec *spec);
void spec_print_secrets(const struct sweep_spec *spec, struct strbuf *out);

/* spec_artifacts.c: `artifacts`. */
void spec_read_artifacts(struct spec_item item, struct sweep_spec *spec);
/* After the command and the objective. */
void spec_read_keep_files(struct spec_item item, struct sweep_spec *spec);
/* Appends its lines, if there are any. */
void spec_print_artifacts(const struct sweep_spec *spec, struct strbuf *out);

/* spec_model.c: `model`, after name, objectives and artifacts. */
void spec_read_model(struct spec_item item, struct sweep_spec *spec);
/* Appends its line, if there is one. */
void spec_print_model(const struct sweep_spec *spec, struct strbuf *out);

/* spec_notify.c: `notify`. */
void spec_read_notify(struct spec_item item, struct sweep_spec *spec);
/* Appends its lines, if there are any. */
void spec_print_notify(const struct sweep_spec *spec, struct strbuf *out);

/* pool_spec.c: `pools`. */
void spec_read_pools(struct spec_item item, struct sweep_spec *spec);
/* Appends its lines, if there are any. */
void spec_print_pools(const struct sweep_spec *spec, struct strbuf *out);

/* `out/model`, also written as `./out/model/`; owned. NULL: the item has no text. */
char *spec_relative_path(struct spec_item item) MUST_USE;
/* data/spec_files.c: `outputs` and `code`, after `inputs` and all other sections. */
void spec_read_files(struct spec_map *file, struct sweep_spec *spec);
/* Appends the lines of these three keys, if there are any. */
void spec_print_files(const struct sweep_spec *spec, struct strbuf *out);
void spec_files_fini(struct sweep_spec *spec);

/* data/spec_once.c: whether the file leaves out `space`, or `objective`, and may. */
bool spec_runs_once(struct spec_item root);
bool spec_lacks_objective(struct spec_item root);
/* Applies the consequences of those omissions to a spec without errors. */
void spec_finish_once(struct spec_item root, struct sweep_spec *spec);

void spec_read_tags(struct spec_item item, struct sweep_spec *spec);

/* The entry point when `project.entry` is not given. */
#define SPEC_ENTRY_DEFAULT "main"

/* Whether the file is that of `winnow reproduce`. */
bool spec_reproduces_trial(const struct sweep_spec *spec);

/* ---- spec_fidelity.c; the item is `space` */

/* After all other keys. */
void spec_read_fidelity(struct spec_item item, struct sweep_spec *spec);
/* Of a file that was taken before, without the rest of its space. */
void spec_read_fidelity_alone(struct spec_item item, struct sweep_spec *spec);

/* `gpus: auto` means whole GPUs where sharing could change a result. */
void spec_finish_gpus(struct sweep_spec *spec);

#endif
