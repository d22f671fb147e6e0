/* SPDX-License-Identifier: Apache-2.0 */
/* spec_continue.h – `continue` of a sweep file: trials that start from the parameters
 * and files of other trials, their sources. Pure.
 *
 * The user names a sweep. Before the file is submitted, the client pins it
 * (client/project/sources.h): it adds `points`, with an entry for each trial. */
#ifndef CORE_SPEC_SPEC_CONTINUE_H
#define CORE_SPEC_SPEC_CONTINUE_H

#include "core/spec/spec_read.h"
#include "core/spec/sweep_spec.h"

#define CONTINUED_TRIALS_MAX 1000u
#define SOURCE_STEPS_MAX     256u

/* Tags of a trial: the name of its source, as "train/3", and the id of that run. */
#define TAG_SOURCE     "winnow.continues"
#define TAG_SOURCE_RUN "winnow.continues.run"

struct source_step {
    int64_t step;
    double value;
    int64_t time_ms; /* 0: unknown */
};

struct trial_source {
    char *name, *run;
    uint32_t number, seed; /* as its program got them */
    uint32_t repeat;       /* the same; 0: that of the run that continues it */
    char *output_dir;      /* its checkpoint directory, if that was kept; or NULL */
    char *model;           /* an artifact, or a path in that directory; may be NULL */
    VEC(struct source_step) curve;  /* of the objective; empty if it is not continued */
    int64_t next_step;              /* after the source's last; 0: steps start anew */
    VEC(struct trial_source) seeds; /* of its trial's further runs, in their order */
};

struct continue_spec {
    char *sweep;
    uint32_t best;      /* 0: `trials` names them */
    VEC(char *) trials; /* as "3" or "3.2" */
    bool takes_files;
    bool resumes;         /* false: each attempt starts from the source's files */
    bool has_seeds;       /* some source has */
    VEC(char *) patterns; /* the sources' `artifacts` */
    VEC(struct trial_source) sources; /* by trial; spec->enqueued has their points */
    char *printed;
};

/* NULL if the run with this number (run_number) has no source. A run beyond the
 * source's seeds has that of the first run. */
const struct trial_source *spec_source(const struct sweep_spec *spec, uint32_t number);
/* The same, but also NULL if it gets only the parameters. */
const struct trial_source *spec_source_of_files(const struct sweep_spec *spec,
                                                uint32_t number);

/* `repeats`, but no more than the trial's source has seeds, if those are continued. */
uint32_t spec_trial_runs(const struct sweep_spec *spec, uint32_t number);
/* Whether the run has the seed of its source. */
bool spec_inherits_seed(const struct sweep_spec *spec, uint32_t number);

/* Another program than its sources', which may need only some of their parameters. */
bool spec_is_second_stage(const struct sweep_spec *spec);
/* Whether an attempt gets the files of the one before it. */
bool spec_resumes(const struct sweep_spec *spec);

void spec_read_continue(struct spec_item item, struct sweep_spec *spec);
void spec_print_continue(const struct sweep_spec *spec, struct strbuf *out);

/* Parses only that key of a sweep file. *out stays NULL if the file lacks it. */
enum err_code continue_spec_of_text(const char *text,
                                    const char *file_name,
                                    struct continue_spec **out,
                                    struct err *err);
/* The same for a file that was accepted before; owned, or NULL. */
struct continue_spec *continue_spec_stored(const char *text) MUST_USE;
void continue_spec_cleanup(struct continue_spec **spec);
#define AUTO_CONTINUE_SPEC CLEANUP(continue_spec_cleanup)

/* Appends `command`, which may be a list or NULL, as one line. */
void command_text_of(const struct yaml_node *command, struct strbuf *out);

/* Gives the file *text, which is owned, the parameters of the source's file that it
 * does not define itself, and the keys that follow from `continue`. */
enum err_code
continue_text_inherit(char **text, const char *source_text, struct err *err);

#endif
