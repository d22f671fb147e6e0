/* SPDX-License-Identifier: Apache-2.0 */
/* series.h – the series that compete for a metric of the sweep file.
 *
 * Values that match one name are different series if their lines differ in wording or
 * context: "epoch 1 | loss 4.2" and "epoch 1 | valid | loss 4.6". One series is chosen
 * and stored under the sweep file's name; the others keep names of their own.
 * name/series_match.c identifies them, emit/series_route.c chooses, and
 * emit/series_note.c reports the choice. */
#ifndef METRICS_STATE_SERIES_H
#define METRICS_STATE_SERIES_H

#include <stdint.h>

#include "base/vec.h"
#include "core/vocabulary.h"

struct name_entry;
struct wanted_name;

/* How well a series fits the name `loss`; later is better. */
enum series_rank {
    RANK_NEVER,         /* one of several on a line: "train loss 1, val loss 2" */
    RANK_RUNNING_TRAIN, /* "Train: [5/90] loss: 1.0 (1.2)" */
    RANK_TRAIN,         /* "train loss" */
    RANK_RUNNING,
    RANK_MODIFIED,    /* "policy loss", "loss (L)" */
    RANK_AGGREGATE,   /* "mean loss" */
    RANK_PLAIN_TRAIN, /* "[train] loss" */
    RANK_RUNNING_TEST,
    RANK_RUNNING_VALIDATION,
    RANK_TEST,
    RANK_VALIDATION,
    RANK_PLAIN,
    RANK_PLAIN_TEST,
    RANK_PLAIN_VALIDATION,
    RANK_NR
};

/* What the line's text shows about a series. */
struct series_traits {
    enum series_rank rank;
    enum data_phase phase;
    bool exact;      /* spelled as in the sweep file */
    bool other_case; /* differs from it in case */
    bool inferred;   /* "Validation: loss" for `val_loss` */
    bool reference;  /* of a baseline, or from before training */
    bool part;       /* of one fold or class */
    bool best;       /* the best so far */
    bool running;    /* a running mean */
    bool outcome;    /* its line says whether the value has improved */
    bool training;   /* named so, or printed with a learning rate */
    bool has_epoch;  /* its label counts epochs … */
    bool has_batch;  /* … or something finer */
    bool unlabelled; /* its lines have no fixed words before the first metric */
};

/* Signs that a series is really several, or is not what the user meant. */
enum series_doubt {
    DOUBT_COUNT = 1u << 15,     /* "470/1000" */
    DOUBT_SAME_LINE = 1u << 0,  /* twice on one line */
    DOUBT_LAYOUTS = 1u << 1,    /* on alternating lines with different fields */
    DOUBT_PER_BATCH = 1u << 2,  /* several values for a step */
    DOUBT_PARENTHESES = 1u << 3 /* a second number of unknown meaning follows */
};

struct series {
    struct series_choice *choice;
    size_t order; /* of first appearance */
    struct series_traits traits;
    char *name;                /* "val loss"; may be shared with other series */
    char *full_name;           /* "val loss [epoch valid]" */
    char *example;             /* its first line */
    struct name_entry *target; /* takes its points while it is chosen */
    struct name_entry *entry;  /* … and while it is not; NULL until needed */
    uint64_t count;
    uint64_t skipped;   /* its lines whose value could not be parsed … */
    char *skipped_line; /* … and the first of them */
    bool differs;       /* it does not just repeat values of the chosen series */
    bool stepped;
    bool counts_steps; /* its step is named `step`, not `epoch` */
    int64_t last_step;
    uint64_t repeats; /* values that differ from the previous one of their step */
    double last_value;
    uint32_t layout;
    unsigned layout_changes;
    unsigned doubts;    /* enum series_doubt */
    uint64_t emitted;   /* points that went to the target … */
    double least, most; /* … and their range */
};

/* A point whose name is not decided yet. */
struct queued_point {
    struct series *series;
    int64_t step, time_ms;
    double value;
    bool stepped;
    bool inherited; /* the step is that of an earlier line */
    int64_t batch;  /* of a running mean that later batches replace; else -1 */
};

/* Series compete only within one origin, so a program may print what it also writes to
 * a file. */
enum series_origin {
    ORIGIN_OUTPUT,
    ORIGIN_OTHER_CASE, /* "Loss" for `loss`; see wanted_name.capital */
    ORIGIN_FILES,
    ORIGIN_NR
};

struct series_choice {
    struct wanted_name *wanted;
    enum series_origin origin;
    VEC(struct series *) all;
    struct series *chosen;      /* NULL: none yet */
    struct series *step_source; /* chosen earlier, and has steps; or NULL */
    VEC(struct queued_point) queue;
    int64_t wait_ms; /* points wait this long for a better series; 0: they do not */
    int64_t chosen_ms;
    int64_t chosen_epoch;
    int least_score;       /* that a series needs, from an earlier attempt; 0: any */
    bool resumed_training; /* that attempt used training values */
    bool emitted;
    bool note_due;
    uint64_t noted; /* hash of the last note */
};

/* A point of the current line that belongs to a series. */
struct observation {
    struct series *series;
    size_t point;    /* index in the scan's points */
    uint32_t layout; /* hash of the names on the line; 0: unknown */
    int64_t batch;   /* as in queued_point */
};

void series_choice_fini(struct series_choice *choice);
/* The shortest name that selects only this series in a sweep file. */
const char *series_name(const struct series *series);

/* How well it fits the name; higher is better. */
int series_score(const struct series *series);
/* Positive if `a` fits the name better than `b`; 0 if their wording does not decide. */
int series_compare(const struct series *a, const struct series *b);
/* Whether its points go to the metric of the sweep file. */
bool series_is_used(const struct series *series);

#endif
