/* SPDX-License-Identifier: Apache-2.0 */
/* scan.h – the state that the stages of metric parsing share: what is remembered for an
 * attempt, and the line that is being read. */
#ifndef METRICS_STATE_SCAN_H
#define METRICS_STATE_SCAN_H

#include "base/map.h"
#include "base/strbuf.h"
#include "core/vocabulary.h"
#include "metrics/state/chars.h"
#include "metrics/state/epoch_steps.h"
#include "metrics/state/fold_sums.h"
#include "metrics/state/metric_names.h"
#include "metrics/state/series.h"

/* A name of an attempt; points refer to `text`. */
struct name_entry {
    uint64_t count;       /* points so far */
    int64_t count_before; /* … and in the attempts that this one resumes */
    int64_t last_step;    /* of the newest, when count > 0 */
    int64_t top_step;     /* the greatest */
    double last_value;
    bool counted;      /* a step was not the program's, or below the one before */
    bool positioned;   /* a step was parsed from the output or a file */
    bool wanted;       /* it is a name in the sweep file */
    size_t capital_of; /* 1 + the place of a wanted name; 0: of none */
    char text[];
};

/* What a preset remembers from line to line. */
struct preset_memory {
    bool has_step;
    int64_t step;
    struct strbuf held; /* lines that are read later, see enum preset_hold */
    int64_t held_step;
    char *set;  /* of the names below it */
    char *name; /* its value follows */
    struct metric_folds folds;
    bool searches; /* several candidates, of which the best counts */
    bool known;    /* `output` has recognised the program */
};

/* ---- shapes of lines, see name/shape_learn.c ---- */

enum slot_kind {
    SLOT_ANY,         /* digits that mean nothing */
    SLOT_POINT,       /* a metric */
    SLOT_STEP,        /* a number with the name of a step */
    SLOT_STEP_BEFORE, /* "Epoch 3", without a sign */
    SLOT_NR
};

/* What decides where a number ends. */
enum number_syntax {
    SYNTAX_TEXT,
    SYNTAX_JSON,
    SYNTAX_WORD, /* it is a word of a line without separators */
    SYNTAX_NR
};

/* A number on a line that may change. */
struct shape_slot {
    enum slot_kind kind;
    enum number_syntax syntax;
    const char *text; /* on the line, while it is learned */
    size_t at, len;
    struct name_entry *entry; /* SLOT_POINT … */
    struct series *series;    /* … or this, if it matches the sweep file */
    struct str name;          /* SLOT_STEP */
    size_t rank;              /* … and SLOT_STEP_BEFORE */
};

#define SHAPES_MAX      8u
#define SHAPE_SLOTS_MAX 24u
/* Longer lines always take the full parse. */
#define SHAPE_BYTES_MAX 240u

struct line_shape {
    char text[SHAPE_BYTES_MAX]; /* the line that it was learned from */
    size_t text_len;
    struct shape_slot slots[SHAPE_SLOTS_MAX]; /* in the order of the text */
    size_t len;
    bool has_pairs;  /* else it says nothing */
    bool printed;    /* as in line_scan: its series are of that origin */
    uint32_t layout; /* as in struct observation */
    enum data_phase section_before, section_after; /* metric_names.section */
    unsigned meant; /* the shape is valid while metric_names.meant equals it */
};

/* A name and its number on a line. */
struct metric_pair {
    struct str name;
    struct str before; /* the line up to the name, right before it; or empty */
    char *owned;       /* the name's text, if it does not stand there like that */
    double value;
    enum data_phase phase; /* by its position in "loss (train/val): 0.3/0.6" */
    enum number_syntax syntax;
    struct str number; /* where it stands; empty: more than its digits may matter */
    struct str digits; /* the number in line_scan.line; empty: it is not from there */
    size_t suffix_len; /* bytes of " (L)" right after the name */
    bool unclear;      /* the number may mean two things; the value is NaN */
    bool loose;        /* it was found in a line of no regular format */
    bool in_row;       /* `before` is the label of a table row */
    bool running;      /* the value is a running mean */
    bool has_second;   /* another number follows in parentheses or after a slash */
    bool is_count;     /* the 470 of "470/1000" */
    bool unreadable;   /* it should have a value, but that could not be parsed */
};

/* How the words before a name qualify it. If the sweep file has the bare name, later
 * values are preferred to earlier ones. */
enum qualifier {
    QUALIFIER_UNSEEN, /* the program has printed none yet */
    QUALIFIER_FOLD,
    QUALIFIER_TRAIN,
    QUALIFIER_AGGREGATE, /* a mean, the best */
    QUALIFIER_TEST,
    QUALIFIER_NONE,
    QUALIFIER_EXACT, /* it stands there as in the sweep file */
    QUALIFIER_NR
};

/* A metric name in the sweep file. */
struct wanted_name {
    struct str name; /* its entry's */
    struct name_entry *entry;
    unsigned use;          /* enum metric_use */
    enum data_phase phase; /* that the name contains */
    struct str base;       /* "loss" of `val_loss` and `loss [epoch]`; else empty */
    bool has_label;        /* it is the full name of a series */
    struct series_choice choices[ORIGIN_NR];
    enum qualifier
        qualifier; /* legacy: the best printed so far; worse ones no longer match */
    /* Points of a name that differs only in case ("Loss"). They count at exit if
     * nothing else was found, since some programs use "Loss" and "loss" for different
     * things. */
    VEC(struct agent_point) capital;
};

/* Steps that may restart with each epoch. */
struct epoch_steps {
    bool begun;
    int64_t epoch;
    int64_t top;    /* the greatest step printed in it */
    int64_t before; /* steps of earlier epochs */
    int64_t length; /* steps of the last complete epoch; 0: they have not restarted */
    bool resumed;   /* all this is from an earlier attempt */
};

/* The printed table whose rows were read last. */
struct printed_table {
    struct strbuf header; /* empty: none */
    bool stepped;         /* it has a step column */
    double first_cell;    /* of its last row … */
    size_t width;         /* … and that row's bytes */
};

/* Whether numbers in parentheses are running means; see name/running_mean.c. */
struct mean_check {
    bool confirmed, refuted;
    bool has_first; /* the last such line could be the first batch of a pass … */
    int64_t batch;  /* … with this number … */
    double first;   /* … and value */
};

/* In metric_names.fractions: the group `step` of a pattern. */
#define FRACTIONAL_PATTERN (1u << STEP_NONE)

/* NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding): few exist */
struct metric_names {
    struct mean_check mean_check;
    bool
        legacy; /* the sweep began before SWEEP_RULES 4, so series are not told apart */
    bool splits_epochs;       /* fractional epochs are steps, see epoch_steps.h */
    bool ignores_global_step; /* in lines, as before SWEEP_RULES 5 */
    bool split_noted;
    bool had_whole_epochs; /* as steps, before the first fraction */
    struct epoch_clock clock;
    struct series_history *history; /* NULL: other trials are unknown */
    bool state_changed;             /* see metric_names_take_change */
    bool counts_lost; /* it resumes an attempt whose number of points is unknown */
    VEC(struct observation) observed; /* of the line being looked at */
    bool has_queued;                  /* some choice's queue may have points */
    bool prints_means;                /* see name/running_mean.c */
    enum data_phase section;          /* of the heading above the line */
    bool has_training_heading;
    struct strbuf series_name;
    struct printed_table table;
    VEC(struct metric_note) notes;
    bool has_unparsed_group;       /* a note about a pattern has been added */
    VEC(struct metric_pair) pairs; /* of the line being looked at */
    struct strbuf phrase;          /* a name of several words */
    struct strbuf header;          /* the last line without pairs; names of columns? */
    VEC(struct wanted_name) wanted;
    size_t found;          /* entries that came from output and files, not by name */
    int64_t search_credit; /* steps that patterns may still take … */
    int64_t search_ms;     /* … as of then */
    uint64_t unsearched;   /* lines that patterns were not applied to */
    struct map_str entries;
    struct map_str refused;
    struct preset_memory *presets; /* one for each source of the sweep, or NULL */
    size_t presets_len;
    struct strbuf plain; /* a line without its escape sequences */
    unsigned meant;      /* incremented when names resolve differently */
    bool shapeless;      /* disables the shape cache, for tests */
    bool learning;       /* the line may become a shape */
    struct line_shape learned;
    struct line_shape shapes[SHAPES_MAX];
    size_t shapes_len, shapes_next;
    uint64_t rules_done; /* bits of the `on_log` rules that have matched */
    VEC(struct log_hit) hits;
    char decimal; /* the mark before fractions, once it is known; see metric_number */
    VEC(char *) remarks; /* for the log */
    bool has_unclear;    /* an ambiguous number was reported */
    bool has_cut;        /* a truncated name was reported */
    unsigned fractions;  /* bits of the names of steps that have had fractions */
    struct epoch_steps epoch;
    VEC(struct agent_point) held; /* of one step, which a progress bar draws again */
    int64_t held_ms;              /* since then */
};

/* The line being looked at. */
struct line_scan {
    struct metric_names *names;
    struct metric_points *points;
    struct str line;       /* empty for a row of a file */
    bool printed;          /* it is from the program's output, not from a file */
    enum data_phase phase; /* of its heading, or of a cell of the row */
    size_t first;          /* of this line in points */
    size_t source_first;   /* of the running source */
    int64_t time_ms;
    size_t step_rank; /* of the best step name found so far; STEP_NONE: none */
    int64_t step;
    bool numbered; /* the step is made from a count of rows */
    bool has_epoch;
    int64_t epoch;
    bool drawn;     /* it is one of several drawings of a line */
    bool partial;   /* … and another one follows */
    bool drew;      /* … and an earlier source's points of it are held */
    bool once;      /* a value repeated for the same step is no point */
    bool rereads;   /* only steps beyond the known ones are emitted */
    bool muted;     /* nothing is emitted */
    size_t settled; /* points so far, also those left out */
};

/* The step of a point that is reported without one. */
static inline int64_t name_entry_next_step(const struct name_entry *entry)
{
    return entry->count_before + (int64_t)entry->count;
}

/* Records a point of this name. */
static inline void name_entry_count(struct name_entry *entry,
                                    const struct agent_point *point)
{
    if (entry->count == 0 || point->step > entry->top_step) {
        entry->top_step = point->step;
    }
    entry->counted |= entry->count > 0 && point->step < entry->last_step;
    entry->count++;
    entry->last_step = point->step;
    entry->last_value = point->value;
}

/* ---- metric_names.c ---- */

/* NULL: the attempt has too many names. */
struct name_entry *metric_names_intern(struct metric_names *names, struct str name);
/* Something for the trial's log; takes the text. */
void metric_names_remark(struct metric_names *names, char *text);
/* From now on the valid name has a place of its own. */
void metric_names_reserve(struct metric_names *names, struct str name);
/* Makes room for the memory of `len` sources. */
void metric_names_remember(struct metric_names *names, size_t len);

/* False: patterns have used up the attempt's share of time. */
bool metric_names_has_credit(struct metric_names *names, int64_t time_ms);
/* The same for a line that needs them: it is counted if they are not applied. */
bool metric_names_may_search(struct metric_names *names, int64_t time_ms);
/* A search took so many steps. */
void metric_names_charge(struct metric_names *names, uint64_t steps);

/* Empties names->pairs. */
void metric_pairs_reset(struct metric_names *names);

#endif
