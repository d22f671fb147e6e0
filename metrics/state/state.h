/* SPDX-License-Identifier: Apache-2.0 */
/* state.h – what the metric parser remembers during an attempt. Pure. */
#ifndef METRICS_STATE_STATE_H
#define METRICS_STATE_STATE_H

#include "base/ascii.h"
#include "base/base.h"
#include "base/map.h"
#include "core/report.h"
#include "core/spec/sweep_spec.h"
#include "core/vocabulary.h"

/* ---- chars.c: characters, words and numbers in a program's output. */

/* Accepts all non-ASCII bytes; metric_word_char checks them once the name is complete.
 */
static inline bool metric_is_name_char(char c)
{
    return ascii_starts_name(c) || (c >= '0' && c <= '9') || c == '.' || c == '/'
           || c == '-' || c == '@';
}

/* The length of the first character if it is a letter, digit or '_' of any script; else
 * 0. */
size_t metric_word_char(struct str text);
/* Decodes the contents of a JSON string (mem_free); NULL: they are invalid. */
char *metric_json_name(struct str quoted) MUST_USE;
/* Parses a plain number, infinity or NaN. C prints the NaN of 0.0 / 0.0 as "-nan". */
bool metric_parse_value(struct str text, double *out) MUST_USE;

/* Finds the next word from *at on, skipping numbers and their units. False: none. */
bool next_word(struct str text, size_t *at, struct str *word_out);
/* The last word of the text, if only blanks follow it; else empty. */
struct str trailing_word(struct str text);
/* Whether one of its words is a phase, or counts epochs or batches. */
bool names_phase_or_step(struct str text);

/* ---- epoch_steps.c: integer steps for fractional epochs. */

#define STEPS_PER_EPOCH 1000

struct metric_names;

/* The last epoch of one source, and its step. Zeroed: none yet. */
struct epoch_clock {
    bool begun;
    double epoch;
    int64_t step;
    int64_t before; /* steps of earlier folds or stages */
    bool went_back; /* an epoch was below the one before */
};

/* The epoch in thousandths. Unlike a count of reports, this is the same for any batch
 * size and after a resume. Steps increase whenever the epoch changes: if it restarts,
 * or goes back as from 1.9 to 1.10. False: the epoch is not finite, or too large. */
bool epoch_clock_step(struct epoch_clock *clock,
                      struct metric_names *names,
                      double epoch,
                      int64_t *step_out);

/* ---- fold_sums.c: averages the folds that a cross-validation prints one by one. Pure.
 */

/* Zeroed: no folds. */
struct metric_folds {
    size_t len;          /* how many there are; below 2 a value is what it is */
    struct map_str sums; /* partial sums of values with folds still to come */
};

void metric_folds_fini(struct metric_folds *folds);

/* The value of one fold; `of` and `step` tell what it is one of. True: it was the last
 * one, and *value is the mean. */
bool metric_folds_add(struct metric_folds *folds,
                      struct str of,
                      struct str name,
                      int64_t step,
                      double *value);

struct line_scan;
struct series;

/* The value that a point of the series gets on this line: the mean over the folds so
 * far if the line names a fold and the sweep asks for that, and else `value`. */
double
series_fold_mean(struct series *series, const struct line_scan *scan, double value);

/* ---- metric_names.c: the metric names of an attempt, with their counts and limits. */

struct metric_names *metric_names_create(void) MUST_USE;
/* A name that the sweep file has for a metric: it always has room, and is found on
 * lines as people write it. */
void metric_names_want(struct metric_names *names, const char *name);
/* How a sweep uses a metric. */
enum metric_use {
    USE_LEAST = 1u << 0, /* its least value is a result */
    USE_MOST = 1u << 1,
    USE_PRUNED = 1u << 2,
    USE_RESUMED = 1u << 3,   /* trials have checkpoints */
    USE_SECONDS = 1u << 4,   /* a duration is converted to seconds */
    USE_BYTES = 1u << 5,     /* a size or its rate loses its prefix */
    USE_FOLD_MEAN = 1u << 6, /* a fold's value is averaged with the earlier ones */
    USE_MEAN = 1u << 7       /* the mean of its last values is a result */
};
/* The same with its uses, which add up. Call it before the first line. */
void metric_names_use(struct metric_names *names, const char *name, unsigned use);
/* NULL allowed. Points made with these names are invalid afterwards. */
void metric_names_destroy(struct metric_names *names);
/* Distinct names that were refused because the attempt has enough. */
uint64_t metric_names_refused(const struct metric_names *names);
/* True when the metric's steps are no positions in the trial: they were counted here,
 * or they restarted. */
bool metric_names_counted(const struct metric_names *names, const char *name);
/* Lines that patterns and presets were not applied to, because they had taken more than
 * SEARCH_STEPS_PER_SECOND. */
uint64_t metric_names_unsearched(const struct metric_names *names);

/* Takes the oldest remark on how the output is read, for the trial's log (mem_free);
 * NULL: there is none. */
char *metric_names_take_remark(struct metric_names *names);

/* A report on which of several series a metric is read from. */
struct metric_note {
    char *text;
    uint64_t
        key; /* equal for notes of a sweep's trials that need to be shown only once */
};
/* Removes the oldest note (mem_free its text); false if there is none. */
bool metric_names_take_note(struct metric_names *names, struct metric_note *note_out);

/* The action that a line triggered through an `on_log` rule. */
struct log_hit {
    enum log_action action;
    char *name; /* of the tag; NULL for other actions */
    char *text; /* its value, or the line; UTF-8 */
};
/* Removes the oldest pending hit (mem_free both strings); false if there is none. */
bool metric_names_take_hit(struct metric_names *names, struct log_hit *hit_out);

/* Growable list of points; their names live in the attempt's metric_names. */
struct metric_points {
    VEC(struct agent_point) items;
};

/* True for a name that may be stored, by core/entry.h. */
bool metric_name_is_valid(struct str name);

/* Whether a point of that valid name can be given explicitly; then it can from now on.
 */
bool metric_names_has_room(struct metric_names *names, struct str name);

/* One point given explicitly; step NULL: the count of earlier points of that name.
 * False: the attempt has too many names. The name must be valid. */
bool metric_names_point(struct metric_names *names,
                        struct str name,
                        const int64_t *step,
                        struct agent_point *point_out) MUST_USE;

/* ---- series.c: the series that compete for a metric of the sweep file.
 *
 * Values that match one name are different series if their lines differ in wording or
 * context: "epoch 1 | loss 4.2" and "epoch 1 | valid | loss 4.6". One series is chosen
 * and stored under the sweep file's name; the others keep names of their own.
 * name/series_match.c identifies them, emit/series_route.c chooses, and
 * emit/series_note.c reports the choice. */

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

/* The last value of a fold. */
struct printed_fold {
    int64_t number;
    double value;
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
    VEC(struct printed_fold) folds;
    bool is_fold_mean; /* its last point is their mean */
};

/* A point whose name is not decided yet. */
struct queued_point {
    struct series *series;
    int64_t step, time_ms;
    double value;
    bool stepped;
    bool inherited;  /* the step is that of an earlier line */
    int64_t heading; /* as in metric_names */
    int64_t batch;   /* of a running mean that later batches replace; else -1 */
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
/* The phase of the series that gives the result of a metric of the sweep file. A curve
 * that names no phase is of the training, unless the attempt has held-out values too.
 */
enum data_phase metric_names_phase(const struct metric_names *names,
                                   const char *metric);

/* ---- history.c: what the parser of one attempt knows from other attempts: from
 * earlier ones of its trial, and from the sweep's other trials on this agent. */

/* Shared by the trials of a sweep's revision. Zeroed: nothing is known. */
struct series_history {
    uint64_t validated[ORIGIN_NR]; /* bits of the metrics with a validation curve */
    bool completed;                /* a program has run to its end */
};

/* The history must outlive the names. */
void metric_names_share(struct metric_names *names, struct series_history *history);

/* The state that a resumed attempt needs to continue the steps and series, as JSON
 * (mem_free); NULL: it needs none. `ended`: no more points follow. */
char *metric_names_save(const struct metric_names *names, bool ended);
/* A state in which values of the metric that have no step are counted from `step` on.
 */
char *metric_state_counting_from(const char *metric, int64_t step) MUST_USE;
/* Whether that state has changed since the last call. */
bool metric_names_take_change(struct metric_names *names);
/* The same for the last steps in it, which is true at most every few seconds. */
bool metric_names_take_advance(struct metric_names *names, int64_t time_ms);
/* Before the first line; text that is not such a state is ignored. */
void metric_names_resume(struct metric_names *names, struct str state);
/* Reads the epoch of the Hugging Face Trainer's closing table, for a resumed attempt
 * that has no epoch left and whose saved state is outdated. */
void metric_names_take_closing_epoch(struct metric_names *names, struct str line);
/* Whether a resumed attempt's own first two steps of the metric, which the sweep file
 * names, are those with which the trial began. */
bool metric_names_started_over(const struct metric_names *names, const char *metric);

/* After a resumed attempt: takes the warnings about points that may not continue the
 * earlier ones, one in each call (*next starts at 0; mem_free the text). */
bool metric_names_resume_warning(const struct metric_names *names,
                                 size_t *next,
                                 struct metric_note *note_out);

/* ---- scan: the state that the stages of metric parsing share: what is remembered for
 * an attempt, and the line that is being read. */

/* The first two distinct steps. One alone may be an evaluation before training. */
struct first_steps {
    int64_t steps[2];
    size_t len;
};

/* A name of an attempt; points refer to `text`. */
struct name_entry {
    uint64_t count;       /* points so far */
    int64_t count_before; /* … and in the attempts that this one resumes */
    int64_t anchor;       /* the step of the next value without one; 0: it is counted */
    int64_t last_step;    /* of the newest, when count > 0 */
    int64_t top_step;     /* the greatest */
    double last_value;
    struct first_steps first;
    bool headed;       /* a step was the epoch of a heading */
    bool counted;      /* a step was not the program's, or below the one before */
    bool positioned;   /* a step was parsed from the output or a file */
    bool in_file;      /* a file has it, so printed values are ignored */
    bool released;     /* printed values no longer wait for a file */
    bool wanted;       /* it is a name in the sweep file */
    size_t capital_of; /* 1 + the place of a wanted name; 0: of none */
    char text[];
};

/* A preset's state between lines. */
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
    bool step_follows; /* "loss at step 3: 0.5" */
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
    char unit[16];         /* of its last printed value; empty: unknown */
    struct series_choice choices[ORIGIN_NR];
    struct first_steps began; /* of the earlier attempts */
    bool has_first_steps;     /* as of metric_names_take_change */
    int64_t anchor;           /* as of metric_names_take_advance */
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
    bool splits_epochs; /* fractional epochs are steps, see epoch_steps.c */
    bool files_first;   /* see emit/files_first.c */
    VEC(struct agent_point) waiting; /* printed, but a file may have them too */
    int64_t anchors_ms;              /* when metric_names_take_advance was last true */
    int64_t closing_step;            /* see metric_names_take_closing_epoch; 0: none */
    bool resumed;                    /* it was given the files of an earlier attempt */
    int64_t heading;                 /* 1 + the epoch that was printed last; 0: none */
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
    bool is_below_heading;            /* directly */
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
    return entry->anchor > 0 ? entry->anchor
                             : entry->count_before + (int64_t)entry->count;
}

/* After a point with the program's own step. A final evaluation without one belongs to
 * that step: a count would be lower after a resume, and replace the curve from there.
 */
static inline void name_entry_anchor(struct name_entry *entry)
{
    if (entry->last_step <= INT64_MAX / 2) {
        entry->anchor = entry->last_step;
    }
}

/* Records a point of this name. */
static inline void name_entry_count(struct name_entry *entry,
                                    const struct agent_point *point)
{
    if (entry->count == 0 || point->step > entry->top_step) {
        entry->top_step = point->step;
    }
    entry->first.len = entry->count > 0 ? entry->first.len : 0;
    if (entry->count == 0
        || (entry->first.len == 1 && point->step != entry->last_step)) {
        entry->first.steps[entry->first.len++] = point->step;
    }
    entry->counted |= entry->count > 0 && point->step < entry->last_step;
    entry->count++;
    entry->anchor += entry->anchor > 0 ? 1 : 0;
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
/* Accounts for the steps that a pattern search took. */
void metric_names_charge(struct metric_names *names, uint64_t steps);

/* Empties names->pairs. */
void metric_pairs_reset(struct metric_names *names);

/* ---- wanted.c: matches printed names against the metric names in the sweep file,
 * ignoring case and separators: "Val Loss" is "val_loss". */

/* The pair's name with the text before it on the line. */
struct str pair_with_prefix(const struct metric_pair *pair);
/* The number of bytes at the end of the text that match the name; 0: no match. */
size_t wanted_suffix_len(struct str text, struct str name);
/* The sweep file's name that matches this one; else the name itself. */
struct str wanted_spelling(const struct metric_names *names, struct str name);
/* Sets the phase, base and has_label from the name. */
void wanted_find_base(struct wanted_name *wanted);
/* Whether the pair has the name's base, so that its context decides. */
bool wanted_has_base(const struct wanted_name *wanted, const struct metric_pair *pair);
/* The metric of the sweep file that the pair may be; NULL: none. */
const struct wanted_name *wanted_find(const struct metric_names *names,
                                      const struct metric_pair *pair);
bool metric_is_wanted(const struct metric_names *names, const struct metric_pair *pair);

#endif
