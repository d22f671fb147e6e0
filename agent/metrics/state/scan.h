/* SPDX-License-Identifier: Apache-2.0 */
/* scan.h – what the files that read metrics share: the names and the memory of
 * an attempt, and the line that is being read. */
#ifndef AGENT_METRICS_STATE_SCAN_H
#define AGENT_METRICS_STATE_SCAN_H

#include "agent/metrics/metric_line.h"
#include "agent/metrics/state/fold_sums.h"
#include "base/map.h"
#include "base/strbuf.h"

struct metric_preset;
struct pattern;

/* A name of an attempt; points refer to `text`. */
struct name_entry {
    uint64_t count;    /* points so far */
    int64_t last_step; /* of the newest, when count > 0 */
    int64_t top_step;  /* the greatest */
    double last_value;
    bool counted;      /* a step was not the program's, or below the one before */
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

/* ---- shapes of lines, see metric_shape.c ---- */

enum slot_kind {
    SLOT_ANY,         /* digits that mean nothing */
    SLOT_POINT,       /* a metric */
    SLOT_STEP,        /* a number with the name of a step */
    SLOT_STEP_BEFORE, /* "Epoch 3", without a sign */
    SLOT_NR
};

/* A number on a line that may change. */
struct shape_slot {
    enum slot_kind kind;
    bool json;
    const char *text; /* on the line, while it is learned */
    size_t at, len;
    struct name_entry *entry; /* SLOT_POINT */
    struct str name;          /* SLOT_STEP */
    size_t rank;              /* … and SLOT_STEP_BEFORE */
};

#define SHAPES_MAX      8u
#define SHAPE_SLOTS_MAX 24u
/* Longer lines are read the long way each time. */
#define SHAPE_BYTES_MAX 240u

struct line_shape {
    char text[SHAPE_BYTES_MAX]; /* the line that it was learned from */
    size_t text_len;
    struct shape_slot slots[SHAPE_SLOTS_MAX]; /* in the order of the text */
    size_t len;
    bool has_pairs; /* else it says nothing */
    unsigned meant; /* as metric_names.meant was: else names may mean something else */
};

/* A name and its number on a line. */
struct metric_pair {
    struct str name;
    struct str before; /* the line up to the name, right before it; or empty */
    char *owned;       /* the name's text, if it does not stand there like that */
    double value;
    bool unclear;      /* the number may mean two things; the value is NaN */
    bool json;         /* the number is one of JSON */
    struct str number; /* where it stands; empty: more than its digits may matter */
};

/* What the words before a name make of it. Where the sweep file has only the name, a
 * later one of these is rather meant than an earlier one. */
enum headed {
    HEADED_UNSEEN, /* the program has printed none yet */
    HEADED_FOLD,
    HEADED_TRAIN,
    HEADED_OTHERWISE, /* a mean, the best */
    HEADED_TEST,
    HEADED_NOT,
    HEADED_EXACT, /* it stands there as in the sweep file */
    HEADED_NR
};

/* A name that the sweep file means. */
struct wanted_name {
    struct str name;    /* its entry's */
    enum headed headed; /* the best that was printed: nothing before it is meant */
    /* What is called so but for capitals ("Loss"). It counts in the end if nothing else
     * was found, since some programs mean two things by "Loss" and "loss". */
    VEC(struct agent_point) capital;
};

/* Steps that may begin anew with each epoch. */
struct epoch_steps {
    bool begun;
    int64_t epoch;
    int64_t top;    /* the greatest step printed in it */
    int64_t before; /* steps of earlier epochs */
};

struct metric_names {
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
    unsigned meant;      /* counts changes of what names of lines mean */
    bool shapeless;      /* every line goes the long way: for tests */
    bool learning;       /* the line may become a shape */
    struct line_shape learned;
    struct line_shape shapes[SHAPES_MAX];
    size_t shapes_len, shapes_next;
    uint64_t rules_done; /* bits of the `on_log` rules that have matched */
    VEC(struct log_hit) hits;
    char decimal; /* the mark before fractions, once it is known; see metric_number */
    VEC(char *) remarks; /* for the log */
    bool has_unclear;    /* one is on a number that may be two … */
    bool has_cut;        /* … and on a name that is cut */
    unsigned fractions;  /* bits of the names of steps that have had fractions */
    struct epoch_steps epoch;
    VEC(struct agent_point) held; /* of one step, which a progress bar draws again */
    int64_t held_ms;              /* since then */
};

/* The line being looked at. */
struct line_scan {
    struct metric_names *names;
    struct metric_points *points;
    size_t first;        /* of this line in points */
    size_t source_first; /* of the running source */
    int64_t time_ms;
    size_t step_rank; /* of the best step name found so far; STEP_NONE: none */
    int64_t step;
    bool numbered; /* the step is made from a count of rows */
    bool has_epoch;
    int64_t epoch;
    bool drawn;     /* it is one of several drawings of a line */
    bool drew;      /* … and an earlier source's points of it are held */
    bool once;      /* a value repeated for the same step is no point */
    bool rereads;   /* only steps beyond those that are known are news */
    bool muted;     /* nothing is */
    size_t settled; /* points so far, also those left out */
};

/* Names that give the step, the best first. */
#define STEP_NAMES_LEN 5u
#define STEP_NONE      STEP_NAMES_LEN
#define STEP_EPOCH     1u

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

/* A point; its step is settled at the end of its source. Names that are not valid, or
 * were found by an earlier source of the line, are left out. */
void scan_point(struct line_scan *scan, struct str name, double value);
/* The same for a name that is known. */
void scan_entry(struct line_scan *scan, struct name_entry *entry, double value);
/* The step of the points that are settled next. */
void scan_set_step(struct line_scan *scan, int64_t step);
/* A number that may mean two things; the first is told. */
void scan_unclear(struct line_scan *scan, struct str number);
/* Gives the points since `from` their steps. */
void scan_settle(struct line_scan *scan, size_t from);
/* The line is not drawn again: appends the points that were held. */
void scan_tell_held(struct line_scan *scan);
/* The program has ended: appends what only differs in capitals from a wanted name. */
void scan_tell_capitals(struct line_scan *scan);

/* ---- metric_word.c ---- */

/* Bytes of the character at the text's beginning if it is a letter, digit or '_', of
 * any script; else 0. */
size_t metric_word_char(struct str text);
/* What stands between the quotes of a JSON string, as the text that it means
 * (mem_free); NULL: it is none. */
char *metric_json_name(struct str quoted) MUST_USE;

/* ---- metric_number.c ---- */

enum number_is {
    NUMBER_NONE,
    NUMBER_READ,
    NUMBER_UNCLEAR /* 1,234 may be more than a thousand or less than two */
};

struct number {
    double value;
    size_t len; /* its bytes, without a unit; valid unless NUMBER_NONE */
};

/* The number that the text begins with. `decimal` is what earlier numbers of the
 * program have told, '\0' at first: a dot or a comma; it decides what is unclear. */
enum number_is metric_number(struct str text, char *decimal, struct number *out);

/* ---- metric_pairs.c ---- */

/* Beyond ASCII it is looked at closely when the whole name is known. */
static inline bool metric_is_name_first(char c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_'
           || (unsigned char)c >= 0x80;
}

static inline bool metric_is_name_char(char c)
{
    return metric_is_name_first(c) || (c >= '0' && c <= '9') || c == '.' || c == '/'
           || c == '-' || c == '@';
}

/* Adds what a line has to names->pairs. */
void scan_line_pairs(struct line_scan *scan, struct str line);

/* ---- metric_heading.c ---- */

/* What stands before the pair's name; *bytes_out of it belong to the name. */
enum headed metric_headed(const struct metric_pair *pair, size_t *bytes_out);
/* "Accuracy of the network on 10,000 images: 75 %" is an accuracy. */
void metric_mend_sentence(struct metric_pair *pair);

/* ---- metric_called.c ---- */

/* Makes the pairs, at least one, points, under the names that they have for people. */
void scan_called(struct line_scan *scan);
/* The same for pairs that a preset found: `before` is what they were measured on. */
void scan_called_by_preset(struct line_scan *scan);
void metric_pairs_reset(struct metric_names *names);
/* The name of the sweep file that differs from this one in the signs between its words
 * or in capitals; else the name itself. */
struct str metric_meant(const struct metric_names *names, struct str name);
/* The sweep file may mean the pair. */
bool metric_is_wanted(const struct metric_names *names, const struct metric_pair *pair);

/* Steps that begin anew with each epoch go on. */
void scan_count_on(struct line_scan *scan);

/* ---- metric_shape.c ---- */

/* Reads a line whose shape is known; false: it is none. */
bool scan_shape(struct line_scan *scan, struct str line);
/* The line is going to be read the long way. */
void shape_begin(struct metric_names *names, struct str line);
/* A number that was used; its place is set by the call. An empty one: nothing can be
 * learned from the line. */
void shape_add(struct metric_names *names, struct str number, struct shape_slot slot);
/* The line has been read. */
void shape_learn(struct metric_names *names, struct str line);

/* ---- metric_words.c ---- */

/* Adds the pairs of a line that has no signs between them. */
void scan_words(struct line_scan *scan, struct str line);

/* ---- metric_columns.c ---- */

/* The same for a line below a line of names. */
void scan_columns(struct line_scan *scan, struct str line);
/* It is no row, so it may name the columns below it. */
bool metric_is_header(struct str line);

/* ---- metric_line.c ---- */

/* The line names a step. */
void scan_step(struct line_scan *scan, size_t rank, int64_t step);
/* A name and its number: the step, or a point. */
void scan_pair(struct line_scan *scan, struct str name, double value);

/* Which of the names that give the step it is, the least is the best; STEP_NONE: none.
 */
size_t metric_step_rank(struct str name);
/* What `output` finds in a line. */
void scan_output(struct line_scan *scan, struct str line);

/* ---- log_rule.c ---- */

struct log_rule_set;
enum err_code log_rule_set_create(const struct log_rule *rules,
                                  size_t len,
                                  struct log_rule_set **set_out,
                                  struct err *err) MUST_USE;
/* NULL allowed. */
void log_rule_set_destroy(struct log_rule_set *set);
/* What they set off goes to names->hits. */
void scan_log_rules(struct metric_names *names,
                    const struct log_rule_set *set,
                    struct str line);

/* ---- metric_pattern.c ---- */

/* A pattern of the sweep file. */
struct pattern_rule {
    struct pattern *pattern;
    double scale;
};
void scan_pattern(struct line_scan *scan,
                  const struct pattern_rule *rule,
                  struct str line);

/* ---- metric_preset.c ---- */

struct preset_rule;
/* Compiles its patterns. */
enum err_code preset_rule_create(const struct metric_preset *preset,
                                 struct preset_rule **rule_out,
                                 struct err *err) MUST_USE;
/* NULL allowed. */
void preset_rule_destroy(struct preset_rule *rule);
void scan_preset(struct line_scan *scan,
                 const struct preset_rule *rule,
                 struct preset_memory *memory,
                 struct str line);
/* Reads the line as the rule's sort number `sort`, whose sign it must have. False: it
 * is none of this sort. */
bool scan_preset_sort(struct line_scan *scan,
                      const struct preset_rule *rule,
                      size_t sort,
                      struct preset_memory *memory,
                      struct str line);
/* Reads the lines that are held. */
void scan_preset_held(struct line_scan *scan,
                      const struct preset_rule *rule,
                      struct preset_memory *memory);
void preset_memory_fini(struct preset_memory *memory);

/* ---- metric_known.c ---- */

/* Programs that `output` recognises by their lines. */
struct known_programs;
struct known_programs *known_programs_create(void) MUST_USE;
/* NULL allowed. */
void known_programs_destroy(struct known_programs *known);
/* True: the line is of such a program, and has been read. `memories` has one for each
 * preset. */
bool scan_known(struct line_scan *scan,
                struct known_programs *known,
                struct preset_memory *memories,
                struct str line);
void scan_known_held(struct line_scan *scan,
                     const struct known_programs *known,
                     struct preset_memory *memories);

#endif
