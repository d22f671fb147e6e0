/* SPDX-License-Identifier: Apache-2.0 */
/* model_choice.h – pairs a trial's saves with its reports, and chooses its model.
 *
 * A save belongs to the report that is clearly nearest in time, since programs save
 * right before or after they evaluate. The model is the save that belongs to the
 * trial's result, or else the most useful one that is left. The agent applies this to a
 * running trial's files, and the store to a trial's artifacts. */
#ifndef PACKAGE_RULES_MODEL_CHOICE_H
#define PACKAGE_RULES_MODEL_CHOICE_H

#include "base/base.h"

/* Where a model is stored that its program has overwritten or removed. */
#define KEPT_MODEL_DIR "winnow-model"

/* The time that a program evaluates after it has saved, as its first save has shown. */
struct save_lead {
    int64_t ms;      /* 0: none */
    uint64_t series; /* of that save */
};

/* A trial's tag with those two numbers, if the time is at least this. */
#define TAG_SAVES_LEAD    "winnow.checkpoint.lead"
#define SAVES_LEAD_MS_MIN 100

/* Of the objective. */
struct timed_report {
    int64_t step, time_ms;
    double loss; /* less is better */
};

struct saved_file {
    const char *path;
    uint64_t size;
    int64_t time_ms;
    uint64_t content; /* equal for copies; 0: unknown */
};

struct model_search {
    const struct timed_report *reports; /* the oldest first */
    size_t reports_len;
    const struct saved_file *files; /* complete ones */
    size_t files_len;
    bool reads_best; /* the result is the least loss, and not the last one */
    int64_t
        since_ms; /* older files were given to the trial, unless a report has them */
    struct save_lead lead; /* without it, the files may show one */
    int64_t now_ms;        /* 0: the program has finished since its last report */
};

struct model_choice {
    const struct saved_file *file; /* with the weights; nullptr: there is no model */
    struct str path;               /* that file, or the directory that is loaded */
    const struct timed_report *report; /* nullptr: the times do not show it */
    bool is_result;                    /* that report has the result's value */
};

/* It may have a model's weights, unlike an optimizer's state. */
bool path_is_weights(const char *path, uint64_t size);
/* Equal for the saves that a program numbers or overwrites. */
uint64_t save_series(const char *path);

/* Borrows from the search. */
struct model_choice model_choose(const struct model_search *search);

/* Whether a file is a part of the model with that path. */
bool model_includes(struct str model, const char *path);

#endif
