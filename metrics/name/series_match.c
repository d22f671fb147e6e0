/* SPDX-License-Identifier: Apache-2.0 */
/* series_match.c – identifies a series by its name, phase and label, and ranks it.
 * Pure. */
#include "metrics/name/internal.h"

#include <math.h>

#include "base/base.h"
#include "base/printable.h"
#include "metrics/name/name.h"

/* Beyond this, a new series joins one of equal rank. */
#define SERIES_MAX 16u
/* Of an example line, this much is shown, and at least this much after the name. */
#define EXAMPLE_BYTES       ((size_t)140)
#define EXAMPLE_AFTER_BYTES 40u

enum match_kind {
    MATCH_NONE,
    MATCH_NAME,
    MATCH_OTHER_CASE,
    MATCH_DUPLICATE,
    MATCH_BASE /* `val_loss` or `loss [epoch]`, if the context agrees */
};

/* A candidate that may be a value of a wanted name. */
struct match {
    const struct candidate *candidate;
    struct wanted_name *wanted;
    enum match_kind kind;
    enum qualifier qualifier;
    struct pair_context context;
};

static enum match_kind kind_of(const struct candidate *candidate,
                               const struct wanted_name *wanted,
                               enum qualifier match)
{
    const struct metric_pair *pair = candidate->pair;
    if (match != QUALIFIER_UNSEEN) {
        return MATCH_NAME;
    }
    if (str_eq_nocase(pair->name, wanted->name)) {
        return candidate->duplicated ? MATCH_DUPLICATE : MATCH_OTHER_CASE;
    }
    if (str_starts(pair->name, wanted->name)
        && str_starts(str_sub(pair->name, wanted->name.len, 2), STR_LIT(" ("))) {
        return MATCH_DUPLICATE; /* "AP (L)" on a line with "AP" */
    }
    return wanted_has_base(wanted, pair) ? MATCH_BASE : MATCH_NONE;
}

/* ---- rank ---- */

/* "AP (L)" is a variant of "AP", but "Loss (3/10)" and "loss (epoch 3)" are not. */
static struct str variant_suffix(const struct metric_pair *pair)
{
    if (pair->suffix_len == 0) {
        return STR_LIT("");
    }
    struct str suffix = str_from_n(pair->name.ptr + pair->name.len, pair->suffix_len);
    size_t open = str_chr(suffix, '(');
    bool is_variant = ascii_is_letter(str_at(suffix, open + 1));
    for (size_t i = open + 1; i < suffix.len && is_variant; i++) {
        is_variant =
            !ascii_is_digit(suffix.ptr[i]) || metric_is_name_char(suffix.ptr[i - 1]);
    }
    return is_variant && name_phase(suffix) == DATA_PHASE_NONE ? suffix : STR_LIT("");
}

/* The text before the part of the line that matched the name. */
static struct str text_before(const struct match *match)
{
    const struct metric_pair *pair = match->candidate->pair;
    struct str text = pair_with_prefix(pair);
    struct str name =
        match->kind == MATCH_BASE ? match->wanted->base : match->wanted->name;
    size_t len = wanted_suffix_len(text, name);
    return len > pair->name.len ? str_sub(text, 0, text.len - len) : pair->before;
}

static enum series_rank rank_of(const struct match *match, enum data_phase phase)
{
    static const enum series_rank running[DATA_PHASE_NR] = {
        RANK_RUNNING, RANK_RUNNING_TRAIN, RANK_RUNNING_TEST, RANK_RUNNING_VALIDATION
    };
    static const enum series_rank qualified[DATA_PHASE_NR] = { RANK_AGGREGATE,
                                                               RANK_TRAIN, RANK_TEST,
                                                               RANK_VALIDATION };
    static const enum series_rank plain[DATA_PHASE_NR] = { RANK_PLAIN, RANK_PLAIN_TRAIN,
                                                           RANK_PLAIN_TEST,
                                                           RANK_PLAIN_VALIDATION };
    const struct metric_pair *pair = match->candidate->pair;
    enum qualifier qualifier = match->qualifier;
    if (match->kind == MATCH_DUPLICATE) {
        return RANK_NEVER;
    }
    if (pair->running) {
        return running[phase];
    }
    if (qualifier == QUALIFIER_TRAIN || qualifier == QUALIFIER_TEST
        || qualifier == QUALIFIER_AGGREGATE) {
        return qualified[phase];
    }
    if (modifier_before(text_before(match)).len > 0 || variant_suffix(pair).len > 0
        || (pair->loose && phase <= DATA_PHASE_TRAIN)) {
        return phase == DATA_PHASE_NONE ? RANK_MODIFIED : qualified[phase];
    }
    if (match->kind == MATCH_BASE) {
        return RANK_VALIDATION; /* below the name itself */
    }
    if (match->context.training && match->context.has_batch
        && match->wanted->phase == DATA_PHASE_NONE) {
        return RANK_PLAIN_TRAIN; /* a batch with its learning rate */
    }
    bool other_case = match->kind == MATCH_OTHER_CASE && phase > DATA_PHASE_TRAIN;
    return other_case ? qualified[phase] : plain[phase];
}

/* Of "Dev BLEU" and "Validation BLEU", `validation_bleu` means the second. */
static bool has_own_phase_word(const struct match *match)
{
    const struct wanted_name *wanted = match->wanted;
    struct str own = { wanted->name.ptr, 0 };
    struct str word;
    while (ascii_is_letter(str_at(wanted->name, own.len))) {
        own.len++;
    }
    for (size_t at = 0; next_word(match->candidate->pair->before, &at, &word);) {
        if (str_eq_nocase(word, own)) {
            return true;
        }
    }
    return false;
}

static struct series_traits traits_of(const struct match *match)
{
    const struct metric_pair *pair = match->candidate->pair;
    const struct pair_context *context = &match->context;
    struct str name = match->wanted->name;
    bool exact = str_eq(pair->name, name);
    /* In `val_loss` the name decides, whatever the line says. */
    enum data_phase phase =
        match->wanted->phase == DATA_PHASE_NONE ? context->phase : DATA_PHASE_NONE;
    bool of_row = pair->in_row && match->candidate->qualifier == QUALIFIER_NONE
                  && text_before(match).len > 0;
    return (struct series_traits){
        .rank = rank_of(match, phase),
        .phase = phase,
        .exact = exact || (match->kind == MATCH_BASE && has_own_phase_word(match)),
        .other_case = !exact && str_eq_nocase(pair->name, name),
        .inferred = match->kind == MATCH_BASE && !match->wanted->has_label,
        .reference = context->reference,
        .part = context->part || of_row,
        .best = context->best,
        .outcome = context->outcome,
        .running = pair->running,
        .training = context->training,
        .has_epoch = context->has_epoch,
        .has_batch = context->has_batch,
        .unlabelled = context->label[0] == '\0',
    };
}

/* ---- names ---- */

/* Writes "NAME [LABEL]", and returns the length of NAME. It does not depend on the
 * sweep file, so a name from a note selects the same series in another sweep. */
static size_t print_name(const struct match *match, struct strbuf *out)
{
    static const char *const phases[DATA_PHASE_NR] = { "", "train ", "test ", "val " };
    const struct candidate *candidate = match->candidate;
    const struct metric_pair *pair = candidate->pair;
    const struct pair_context *context = &match->context;
    strbuf_reset(out);
    if (candidate->name.len == pair->name.len) {
        struct str modifier = modifier_before(pair->before);
        if (context->phase != DATA_PHASE_NONE
            && name_phase(pair->name) == DATA_PHASE_NONE) {
            strbuf_adds(out, phases[context->phase]);
        }
        if (modifier.len > 0) {
            strbuf_add_str(out, modifier);
            strbuf_addc(out, ' ');
        }
    }
    strbuf_add_str(out, candidate->name);
    strbuf_add_str(out, variant_suffix(pair));
    size_t len = out->len;
    bool shows_phase = context->phase == DATA_PHASE_NONE
                       || name_phase(strbuf_str(out)) != DATA_PHASE_NONE
                       || name_phase(str_from(context->label)) == context->phase;
    strbuf_adds(out, " [");
    strbuf_adds(out, shows_phase ? "" : phases[context->phase]);
    strbuf_adds(out, context->label[0] != '\0' ? context->label : "plain");
    strbuf_adds(out, pair->running ? " running]" : "]");
    return len;
}

/* The part of the line around the pair, on one line and with single blanks. */
static char *example_of(struct str line, const struct metric_pair *pair)
{
    size_t end = pair->digits.len > 0 ? (size_t)(pair->digits.ptr - line.ptr) : 0;
    end += EXAMPLE_AFTER_BYTES;
    size_t begin = end > EXAMPLE_BYTES ? end - EXAMPLE_BYTES : 0;
    while (begin > 0 && begin < line.len && !ascii_is_blank(line.ptr[begin - 1])) {
        begin++;
    }
    struct str rest = str_trim(str_sub(line, begin, line.len));
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(2 * EXAMPLE_BYTES);
    strbuf_adds(&text, begin > 0 ? "… " : "");
    while (rest.len > 0 && text.len < EXAMPLE_BYTES) {
        size_t len = str_utf8_len(rest);
        if (!ascii_is_blank(rest.ptr[0])) {
            strbuf_add_str(&text, len > 0 ? str_sub(rest, 0, len) : STR_LIT("?"));
        } else if (!ascii_is_blank(str_at(rest, 1))) {
            strbuf_addc(&text, ' ');
        }
        rest = str_sub(rest, len > 0 ? len : 1, rest.len);
    }
    strbuf_adds(&text, rest.len > 0 ? " …" : "");
    AUTO_STRBUF struct strbuf safe = STRBUF_INIT(8 * EXAMPLE_BYTES);
    printable_add(strbuf_str(&text), "", &safe);
    return mem_strdup(strbuf_cstr(&safe));
}

/* ---- lookup ---- */

static struct series *find(const struct series_choice *choice,
                           const struct series *probe,
                           struct str full_name)
{
    struct series *alike = NULL;
    for (size_t i = 0; i < choice->all.len; i++) {
        struct series *series = choice->all.ptr[i];
        if (series->traits.rank != probe->traits.rank
            || series->traits.part != probe->traits.part
            || series->traits.reference != probe->traits.reference) {
            continue;
        }
        if (str_eq_c(full_name, series->full_name)) {
            return series;
        }
        alike = series;
    }
    return choice->all.len >= SERIES_MAX ? alike : NULL;
}

/* The series whose only value was taken for a running mean, before the second one
 * showed that it is none. It gets the traits of the probe. */
static struct series *reclassify(const struct series_choice *choice,
                                 const struct series *probe,
                                 struct str full_name)
{
    for (size_t i = 0; i < choice->all.len; i++) {
        struct series *series = choice->all.ptr[i];
        if (series->traits.running
            && str_starts(str_from(series->full_name),
                          str_sub(full_name, 0, full_name.len - 1))) {
            mem_free(series->full_name);
            series->full_name = mem_printf("%.*s", STR_ARG(full_name));
            series->traits = probe->traits;
            return series;
        }
    }
    return NULL;
}

static struct series *find_or_add(struct line_scan *scan,
                                  const struct match *match,
                                  struct str full_name,
                                  size_t name_len)
{
    struct series probe = { .traits = traits_of(match),
                            .target = match->wanted->entry,
                            .least = (double)INFINITY,
                            .most = -(double)INFINITY };
    enum series_origin origin = scan->printed ? ORIGIN_OUTPUT : ORIGIN_FILES;
    if (match->kind == MATCH_OTHER_CASE && probe.traits.phase <= DATA_PHASE_TRAIN) {
        origin = ORIGIN_OTHER_CASE;
        probe.target = metric_names_intern(scan->names, match->candidate->pair->name);
        if (probe.target == NULL || probe.target->wanted
            || match->candidate->pair->unclear) {
            return NULL;
        }
    }
    struct series_choice *choice = &match->wanted->choices[origin];
    struct series *series = find(choice, &probe, full_name);
    if (series == NULL && scan->names->mean_check.refuted) {
        series = reclassify(choice, &probe, full_name);
    }
    if (series != NULL) {
        return series;
    }
    choice->wanted = match->wanted;
    choice->origin = origin;
    choice->note_due |= choice->noted == 0;
    series = mem_alloc(sizeof *series);
    *series = probe;
    series->choice = choice;
    series->order = choice->all.len;
    series->name = mem_printf("%.*s", (int)name_len, full_name.ptr);
    series->full_name = mem_printf("%.*s", STR_ARG(full_name));
    series->example = example_of(scan->line, match->candidate->pair);
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): an array of pointers */
    vec_push(&choice->all, series);
    return series;
}

struct series *series_match(struct line_scan *scan,
                            const struct candidate *candidate,
                            struct wanted_name *wanted,
                            enum qualifier match)
{
    enum match_kind kind = kind_of(candidate, wanted, match);
    if (kind == MATCH_NONE) {
        return NULL;
    }
    struct match found = {
        .candidate = candidate, .wanted = wanted, .kind = kind, .qualifier = match
    };
    struct strbuf *name = &scan->names->series_name;
    pair_context(scan, candidate->pair, &found.context);
    size_t name_len = print_name(&found, name);
    if (kind == MATCH_BASE
        && (wanted->has_label ? !str_eq(strbuf_str(name), wanted->name)
                              : found.context.phase != wanted->phase)) {
        return NULL;
    }
    struct series *series = find_or_add(scan, &found, strbuf_str(name), name_len);
    if (series != NULL && candidate->pair->unreadable && series->skipped++ == 0) {
        series->skipped_line = example_of(scan->line, candidate->pair);
        series->choice->note_due = true;
    }
    return series;
}
