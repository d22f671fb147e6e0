/* SPDX-License-Identifier: Apache-2.0 */
/* series_note.c – reports which of several series a metric was read from, and warns if
 * the choice was a guess. Pure. */
#include "metrics/emit/series_note.h"

#include <string.h>

#define NOTE_BYTES_MAX 4000u
/* Further series are only counted. */
#define LISTED_MAX 4u

/* The series of a note, and its findings. */
struct findings {
    const struct series_choice *choice;
    VEC(const struct series *) used;
    VEC(const struct series *) unused;
    bool tied;         /* the wording does not show which is meant */
    uint64_t early;    /* points reported before the chosen series appeared … */
    bool early_counts; /* … one of which is the result */
    uint64_t parts;    /* values of single folds or classes */
    bool stale;        /* another series continues after its last value */
    unsigned doubts;
    uint64_t skipped; /* lines that could not be parsed, and would have counted */
    const char *skipped_line;
};

/* A repeated value, or the plain result after a curve, is no alternative. */
static bool is_alternative(const struct series *series, const struct series *chosen)
{
    if (series->choice != chosen->choice) {
        return series->count > 0;
    }
    bool is_result = series->count == 1 && series->traits.unlabelled && !series->stepped
                     && series_is_used(series)
                     && strcmp(series->name, chosen->name) == 0;
    return series->differs && !is_result;
}

/* The chosen series may be an early stage of training that the other one continues. */
static bool outlasts(const struct series *series, const struct series *chosen)
{
    return series->order > chosen->order && series->stepped && chosen->stepped
           && series->counts_steps == chosen->counts_steps && series->count > 1
           && series->last_step > chosen->last_step && !series->traits.part
           && series->traits.has_batch == chosen->traits.has_batch
           && chosen->traits.phase == DATA_PHASE_NONE
           && chosen->choice->wanted->phase == DATA_PHASE_NONE;
}

static void add_alternative(struct findings *found, const struct series *series)
{
    const struct series *chosen = found->choice->chosen;
    unsigned use = found->choice->wanted->use;
    bool rival = series->choice == found->choice;
    found->tied |= rival && series_compare(series, chosen) == 0
                   && series->traits.best == chosen->traits.best;
    found->parts += rival && series->traits.part ? series->count : 0;
    if (rival && series_is_used(series)) {
        /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
        vec_push(&found->used, series);
        return;
    }
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
    vec_push(&found->unused, series);
    found->stale |= rival && chosen->count == 1 && series->count > 1
                    && series->order > chosen->order && !series->traits.part;
    found->stale |= rival && outlasts(series, chosen);
    if (rival && series->choice->origin != ORIGIN_OTHER_CASE) {
        found->early += series->emitted;
        found->early_counts |= ((use & USE_LEAST) && series->least < chosen->least)
                               || ((use & USE_MOST) && series->most > chosen->most);
    }
}

static void add_alternatives(struct findings *found, const struct series_choice *from)
{
    for (size_t i = 0; i < from->all.len; i++) {
        const struct series *series = from->all.ptr[i];
        if (series != found->choice->chosen
            && is_alternative(series, found->choice->chosen)) {
            add_alternative(found, series);
        }
    }
}

/* Lines of the series in use, or of one that would have been preferred. */
static void add_skipped(struct findings *found)
{
    const struct series_choice *choice = found->choice;
    for (size_t i = 0; i < choice->all.len; i++) {
        const struct series *series = choice->all.ptr[i];
        if (series->skipped > 0
            && (strcmp(series->full_name, choice->chosen->full_name) == 0
                || (series_compare(series, choice->chosen) > 0
                    && series->traits.phase > DATA_PHASE_TRAIN))) {
            found->skipped += series->skipped;
            found->skipped_line = series->skipped_line;
        }
    }
}

static void gather(struct findings *found, bool complete)
{
    const struct series_choice *choice = found->choice;
    const struct series *chosen = choice->chosen;
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
    vec_push(&found->used, chosen);
    add_alternatives(found, choice);
    add_skipped(found);
    if (choice->origin == ORIGIN_OUTPUT) {
        add_alternatives(found, &choice->wanted->choices[ORIGIN_OTHER_CASE]);
    }
    found->early_counts &= complete;
    found->stale &= complete;
    /* The program may also log each fold's own value under that name. */
    bool is_mean = chosen->is_fold_mean && found->used.len == 1
                   && chosen->target->count <= chosen->emitted + found->early;
    is_mean |= (choice->wanted->use & USE_MEAN) != 0;
    found->parts =
        chosen->traits.part && complete && !is_mean ? found->parts + chosen->count : 0;
    found->doubts = chosen->doubts;
    /* The last of many batches is a common result, but pairs suggest two series. */
    bool in_pairs = chosen->repeats > 1 && chosen->count + 1 >= 2 * chosen->repeats
                    && chosen->count <= 2 * chosen->repeats + 1;
    if (!(choice->wanted->use & (USE_LEAST | USE_MOST)) && !in_pairs) {
        found->doubts &= ~(unsigned)DOUBT_PER_BATCH;
    }
}

static bool is_warning(const struct findings *found)
{
    bool misleads_pruner =
        found->early > 0 && (found->choice->wanted->use & USE_PRUNED);
    return misleads_pruner || found->tied || found->stale || found->early_counts
           || found->parts > 1 || found->doubts != 0 || found->skipped > 0;
}

static void add_list(const char *title,
                     const struct series *const *list,
                     size_t len,
                     struct strbuf *out)
{
    for (size_t i = 0; i < len && i < LISTED_MAX; i++) {
        const struct series *series = list[i];
        bool alone = series->choice->all.len == 1 && series->traits.exact;
        strbuf_addf(out, "%s '%s'", i == 0 ? title : ";",
                    alone ? series->target->text : series_name(series));
        if (series->example[0] != '\0') {
            strbuf_addf(out, ", as in `%s`", series->example);
        }
    }
    if (len > LISTED_MAX) {
        strbuf_addf(out, "; and %zu more", len - LISTED_MAX);
    }
}

static void add_findings(const struct findings *found, struct strbuf *out)
{
    static const char *const doubts[] = {
        "It appears several times on one line, and all these values count",
        "It appears on alternating lines with different fields, and all these values "
        "count",
        "It has several values for one step, which may be those of single batches or "
        "of different series",
        "The number after it, in parentheses or after a slash, is not used",
    };
    const struct series_choice *choice = found->choice;
    for (size_t i = 0; i < ARRAY_LEN(doubts); i++) {
        if (found->doubts & 1u << i) {
            strbuf_addf(out, ". %s", doubts[i]);
        }
    }
    if (found->doubts & DOUBT_COUNT) {
        strbuf_adds(out, ". The value is the count before the slash, not a fraction or "
                         "percentage, also for `target` and constraints");
    }
    if (found->skipped > 0) {
        strbuf_addf(
            out, ". Skipped %llu line%s whose value could not be parsed, such as `%s`",
            (unsigned long long)found->skipped, found->skipped == 1 ? "" : "s",
            found->skipped_line);
    }
    if (found->stale) {
        strbuf_adds(out, ". The chosen series ends earlier than the others");
    }
    if (found->parts > 1) {
        strbuf_adds(out, ". Each value is that of one fold or class, not their mean");
    }
    if (choice->chosen->traits.running) {
        strbuf_adds(out, ". The running mean in parentheses is used, not the value of "
                         "the batch");
    }
    if (found->early > 0) {
        strbuf_addf(out, ". The curve starts with %llu value%s of another series%s",
                    (unsigned long long)found->early, found->early == 1 ? "" : "s",
                    found->early_counts ? ", and the trial's result is among them"
                    : choice->wanted->use & USE_PRUNED
                        ? ", which early stopping also sees"
                        : "");
    }
}

static void print_note(const struct findings *found, struct strbuf *out)
{
    bool several = found->used.len + found->unused.len > 1;
    strbuf_addf(out, "%s'%.*s' %s", is_warning(found) ? "warning: " : "",
                STR_ARG(found->choice->wanted->name),
                found->tied         ? "is ambiguous: it matches several similar series"
                : several           ? "matches several series"
                : is_warning(found) ? "may be read incorrectly"
                                    : "can be read in several ways");
    add_list(". Using", found->used.ptr, found->used.len, out);
    add_list(". Not using", found->unused.ptr, found->unused.len, out);
    add_findings(found, out);
    strbuf_adds(out, several
                         ? ". To select a series, use its name as the metric in the "
                           "sweep file"
                         : ". To read other values, use a `pattern`");
    strbuf_adds(out, " (see `winnow docs reference/metrics`)");
}

/* If the name leaves the phase open, trials may differ in it. The `warnings` query
 * compares their tags. */
static void tag_phase(struct metric_names *names, const struct series_choice *choice)
{
    static const char *const phases[DATA_PHASE_NR] = {
        [DATA_PHASE_TRAIN] = "training",
        [DATA_PHASE_TEST] = "test",
        [DATA_PHASE_VALIDATION] = "validation",
    };
    const char *phase = phases[choice->chosen->traits.phase];
    if (phase != NULL && choice->wanted->phase == DATA_PHASE_NONE) {
        struct log_hit hit = { .action = LOG_TAG,
                               .name = mem_printf("winnow.series.%.*s",
                                                  STR_ARG(choice->wanted->name)),
                               .text = mem_strdup(phase) };
        vec_push(&names->hits, hit);
    }
}

void series_note(struct metric_names *names,
                 struct series_choice *choice,
                 bool complete)
{
    struct findings found = { .choice = choice };
    choice->note_due = false;
    if (choice->chosen == NULL) {
        return;
    }
    if (complete && series_is_used(choice->chosen)) {
        tag_phase(names, choice);
    }
    gather(&found, complete);
    const struct series_traits *traits = &choice->chosen->traits;
    if (found.used.len + found.unused.len > 1 || is_warning(&found) || traits->running
        || traits->inferred) {
        struct strbuf text = STRBUF_INIT(NOTE_BYTES_MAX);
        print_note(&found, &text);
        uint64_t hash = str_hash64(strbuf_str(&text));
        uint64_t kind = (uint64_t)traits->rank * 2 + (is_warning(&found) ? 1 : 0);
        struct metric_note note = { .key = str_hash64(choice->wanted->name) + kind };
        if (hash != choice->noted) {
            note.text = strbuf_take(&text);
            vec_push(&names->notes, note);
        }
        choice->noted = hash;
        strbuf_fini(&text);
    }
    vec_fini(&found.used);
    vec_fini(&found.unused);
}
