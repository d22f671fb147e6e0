/* SPDX-License-Identifier: Apache-2.0 */
/* findings_text.c – formats each finding as a sentence. */
#include "core/project_tags.h"
#include "core/work_files.h"
#include "store/query/internal.h"

#include <math.h>

#define NOTE_BYTES_MAX ((size_t)16 * 1024)
#define STEPS_LISTED   4u

typedef void (*print_fn)(const json_t *findings,
                         const json_t *part,
                         struct strbuf *out);

static double number_at(const json_t *object, const char *key)
{
    double number = (double)NAN;
    IGNORE_ERR(json_f64_value(json_object_get(object, key), &number), "then it is NaN");
    return number;
}

static void print_bound(const json_t *, const json_t *bound, struct strbuf *out)
{
    const char *name = json_text(bound, "parameter");
    const char *side = json_text(bound, "side");
    if (json_flag(bound, "natural")) {
        return; /* a wider range is impossible */
    }
    if (json_flag(bound, "early")) {
        strbuf_adds(out, "judging by pruned trials, ");
    }
    if (json_object_get(bound, "objective") != NULL) {
        strbuf_addf(out, "for %s, ", json_text(bound, "objective"));
    }
    if (json_flag(bound, "observed")) {
        /* The range that was searched is unknown. */
        bool upper = strcmp(side, "upper") == 0;
        strbuf_addf(out,
                    "the best %s, %g, is %sthe %s value tried: %s values may give "
                    "better results",
                    name, number_at(bound, "value"),
                    json_flag(bound, "exact") ? "" : "near ",
                    upper ? "largest" : "smallest", upper ? "larger" : "smaller");
        return;
    }
    if (json_flag(bound, "exact")) {
        strbuf_addf(out, "the best %s is on its %s bound, %g", name, side,
                    number_at(bound, "bound"));
    } else {
        strbuf_addf(out, "the best %s, %g, is near its %s bound, %g", name,
                    number_at(bound, "value"), side, number_at(bound, "bound"));
    }
    strbuf_adds(out, json_flag(bound, "last_step")
                         ? ": a wider range needs a smaller step"
                         : ": a wider range may give better results");
}

static void print_scale(const json_t *, const json_t *scale, struct strbuf *out)
{
    const char *name = json_text(scale, "parameter");
    bool is_above = strcmp(json_text(scale, "side"), "lower") == 0;
    bool is_from_zero = number_at(scale, "pole") == 0;
    strbuf_addf(out, "%s%s%s acts on a log scale, but its range is linear",
                is_above       ? ""
                : is_from_zero ? "-"
                               : "1 - ",
                name, is_above && !is_from_zero ? " - 1" : "");
    if (is_above && is_from_zero) {
        strbuf_addf(out, ": `scale: log`%s may find good values sooner",
                    number_at(scale, "bound") == 0 ? " from a bound above 0" : "");
    }
}

static void print_divergence(const json_t *, const json_t *region, struct strbuf *out)
{
    strbuf_addf(out,
                "%.0f of %.0f trials with %s %s %.3g diverged or learnt little: they "
                "gave %.3g or worse",
                number_at(region, "diverged"), number_at(region, "trials"),
                json_text(region, "parameter"),
                strcmp(json_text(region, "side"), "upper") == 0 ? ">=" : "<",
                number_at(region, "from"), number_at(region, "value"));
}

/* An estimate cannot distinguish noise from a rough objective, so its wording is
 * cautious. */
static void print_noise(const json_t *findings, const json_t *gap, struct strbuf *out)
{
    const json_t *noise = json_object_get(findings, "noise");
    const json_t *measure = json_object_get(gap, "deviation") != NULL ? gap : noise;
    const char *source = json_text(noise, "source");
    bool estimated = strcmp(source, "estimated") == 0;
    if (json_flag(gap, "within_noise")) {
        strbuf_adds(out, estimated ? "may be within" : "is within");
    } else {
        strbuf_adds(out,
                    estimated ? "is probably real: it exceeds" : "is real: it exceeds");
    }
    strbuf_addf(out, " the noise (±%.2g per run)", number_at(measure, "deviation"));
}

static void print_lead(const json_t *findings, const json_t *lead, struct strbuf *out)
{
    double best = number_at(findings, "trial");
    double other = number_at(lead, "over");
    if (json_flag(lead, "by_repeats")) {
        strbuf_addf(out, "trial %.0f has a better value than trial %.0f, but %s", other,
                    best,
                    json_flag(lead, "by_failures")
                        ? "more of its runs failed"
                        : "that may be luck: repeats decide the ranking");
        return;
    }
    if (number_at(lead, "by") == 0) {
        strbuf_addf(out, "trials %.0f and %.0f are tied", best, other);
        return;
    }
    strbuf_addf(out, "the lead of trial %.0f over trial %.0f, %.2g, ", best, other,
                number_at(lead, "by"));
    if (json_object_get(findings, "noise") != NULL) {
        print_noise(findings, lead, out);
    } else {
        strbuf_adds(
            out, "may or may not be real: the noise is unknown without repeated runs");
    }
}

static void print_runs(const json_t *findings, const json_t *runs, struct strbuf *out)
{
    strbuf_addf(out,
                "%.0f of %.0f runs of the best trial, %.0f, failed or diverged; its "
                "value does not reflect that",
                number_at(runs, "failed"), number_at(runs, "total"),
                number_at(findings, "trial"));
}

static void print_infinite(const json_t *, const json_t *infinite, struct strbuf *out)
{
    strbuf_addf(out, "trial %.0f diverged to infinity and is not ranked",
                number_at(infinite, "trial"));
    if (number_at(infinite, "count") > 1) {
        strbuf_addf(out, " (%.0f such trials)", number_at(infinite, "count"));
    }
}

static void print_erratic(const json_t *, const json_t *list, struct strbuf *out)
{
    const json_t *first = json_array_get(list, 0);
    strbuf_addf(out,
                "the runs of trial %.0f range from %g to %g, far more than those of "
                "other trials",
                number_at(first, "trial"), number_at(first, "low"),
                number_at(first, "high"));
    for (size_t i = 1; i < json_array_size(list); i++) {
        strbuf_addf(out, "%s trial %.0f", i == 1 ? "; likewise" : ",",
                    number_at(json_array_get(list, i), "trial"));
    }
}

static void print_edit(const json_t *, const json_t *edit, struct strbuf *out)
{
    strbuf_addf(out,
                "some trials%s ran before an edit of the command or project, so their "
                "values may be out of date",
                json_flag(edit, "best_before") ? ", including the best," : "");
}

static void print_code_change(const json_t *, const json_t *change, struct strbuf *out)
{
    strbuf_addf(out,
                "some trials%s started before the project's code changed, so their "
                "values may not be comparable with later ones",
                json_flag(change, "best_before") ? ", including the best," : "");
}

static void
print_resumed(const json_t *findings, const json_t *steps, struct strbuf *out)
{
    size_t len = json_array_size(steps);
    strbuf_addf(out, "the best trial, %.0f, was resumed", number_at(findings, "trial"));
    for (size_t i = 0; i < len && i < STEPS_LISTED; i++) {
        const char *first = len == 1 ? " at step" : " at steps";
        strbuf_addf(out, "%s %.0f",
                    i == 0        ? first
                    : i + 1 < len ? ","
                                  : " and",
                    json_number_value(json_array_get(steps, i)));
    }
    if (len > STEPS_LISTED) {
        strbuf_addf(out, " and %zu more", len - STEPS_LISTED);
    }
}

static void
print_schedule(const json_t *findings, const json_t *members, struct strbuf *out)
{
    strbuf_addf(
        out,
        "the best trial, %.0f, has these parameters only from step %.0f; its "
        "model was trained with a schedule, which begins with trial %.0f",
        number_at(findings, "trial"),
        number_at(json_array_get(members, json_array_size(members) - 1), "first_step"),
        number_at(json_array_get(members, 0), "trial"));
}

static void
print_imported(const json_t *findings, const json_t *value, struct strbuf *out)
{
    strbuf_addf(
        out,
        "an imported result, %g, is better than trial %.0f, the best of this sweep",
        json_number_value(value), number_at(findings, "trial"));
}

static void print_read(const json_t *findings, const json_t *other, struct strbuf *out)
{
    const char *read = json_text(other, "read");
    strbuf_addf(
        out,
        "with `objective.read: %s`, trial %.0f (%g) would beat trial %.0f (%g): see "
        "`winnow best --read %s`",
        read, number_at(other, "trial"), number_at(other, "value"),
        number_at(findings, "trial"), number_at(other, "against"), read);
}

static void print_peak(const json_t *findings, const json_t *peak, struct strbuf *out)
{
    strbuf_addf(out,
                "by its best value instead of its last, trial %.0f (%g) is better than "
                "trial %.0f",
                number_at(peak, "trial"), number_at(peak, "value"),
                number_at(findings, "trial"));
}

static void
print_repeated(const json_t *findings, const json_t *other, struct strbuf *out)
{
    strbuf_addf(out,
                "trial %.0f was pruned, and its single run is not comparable with "
                "repeated ones; the best finished trial is %.0f (%g)",
                number_at(findings, "trial"), number_at(other, "trial"),
                number_at(other, "value"));
}

static void print_gain(const json_t *findings, const json_t *guess, struct strbuf *out)
{
    double value = number_at(guess, "value");
    double gain = number_at(guess, "gain");
    if (gain == 0) {
        strbuf_adds(out, "is as good as the best trial");
        return;
    }
    strbuf_addf(out, "gave %g; trial %.0f is better by %.3g", value,
                number_at(findings, "trial"), gain);
    if (value != 0 && gain <= 10 * fabs(value)) {
        double percent = 100 * gain / fabs(value);
        strbuf_addf(out, percent < 10 ? " (%.2g %%)" : " (%.0f %%)", percent);
    }
    if (json_flag(guess, "within_noise")) {
        strbuf_adds(out, ", which ");
        print_noise(findings, guess, out);
    }
}

static void print_guess(const json_t *findings, const json_t *guess, struct strbuf *out)
{
    static const char *const outcomes[][2] = {
        { "best", "is the best trial: the search found nothing better" },
        { "outranked", "has a better value, which repeats have not confirmed (winnow "
                       "confirm --guess)" },
        { "front", "is on the Pareto front" },
        { "infeasible", "violates a constraint" },
        { "lower_fidelity", "ran at a lower fidelity, so it is not compared" },
        { "pruned", "was stopped early" },
        { "failed", "failed" },
        { "diverged", "diverged" },
        { "open", "has no result" },
    };
    const char *outcome = json_text(guess, "outcome");
    const json_t *drawn = json_object_get(guess, "drawn");
    strbuf_addf(out, "the guess (trial %.0f", number_at(guess, "trial"));
    for (size_t i = 0; i < json_array_size(drawn); i++) {
        strbuf_addf(out, "%s%s", i > 0 ? ", " : ", with the sampler's choice of ",
                    json_string_value(json_array_get(drawn, i)));
    }
    strbuf_adds(out, ") ");
    for (size_t i = 0; i < ARRAY_LEN(outcomes); i++) {
        strbuf_adds(out, strcmp(outcomes[i][0], outcome) == 0 ? outcomes[i][1] : "");
    }
    if (strcmp(outcome, "dominated") == 0) {
        strbuf_addf(out,
                    "is dominated: trial %.0f is at least as good in all objectives",
                    number_at(guess, "by"));
    } else if (strcmp(outcome, "compared") == 0) {
        print_gain(findings, guess, out);
    }
}

static void print_warning(const json_t *, const json_t *warning, struct strbuf *out)
{
    strbuf_adds(out, json_string_value(warning));
}

static void
add_note(json_t *findings, const char *kind, const json_t *part, print_fn print)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(NOTE_BYTES_MAX);
    if (part != NULL) {
        print(findings, part, &text);
    }
    if (text.len > 0) {
        json_t *note = json_object_with("kind", kind);
        json_put_str(note, "text", strbuf_cstr(&text));
        json_push(json_object_get(findings, "notes"), note);
    }
}

/* Only a doubtful lead is worth a note. */
static void put_lead_text(json_t *findings)
{
    AUTO_STRBUF struct strbuf text = STRBUF_INIT(NOTE_BYTES_MAX);
    json_t *lead = json_object_get(findings, "lead");
    if (lead != NULL) {
        print_lead(findings, lead, &text);
        json_put_str(lead, "text", strbuf_cstr(&text));
    }
    if (json_flag(lead, "by_repeats") || json_flag(lead, "within_noise")) {
        add_note(findings, "noise", lead, print_lead);
    }
}

void findings_put_notes(json_t *findings)
{
    const json_t *bounds = json_object_get(findings, "bounds");
    json_put(findings, "notes", json_array());
    const char *kind = NULL;
    json_t *warning = NULL;
    json_object_foreach(json_object_get(findings, "warnings"), kind, warning)
    {
        add_note(findings, kind, warning, print_warning);
    }
    add_note(findings, "infinite", json_object_get(findings, "infinite"),
             print_infinite);
    add_note(findings, "repeated", json_object_get(findings, "repeated"),
             print_repeated);
    add_note(findings, "peak", json_object_get(findings, "peak"), print_peak);
    /* The curves of such a sweep have points that do not count. */
    if (json_str(json_object_get(findings, "warnings"), WARNING_OVERRUN) == NULL) {
        add_note(findings, "read", json_object_get(findings, "read"), print_read);
    }
    /* One note is enough, and the warning names the trials. */
    if (json_str(json_object_get(findings, "warnings"), WARNING_CODE_CHANGE) == NULL) {
        bool is_edit = json_object_get(findings, "edit") != NULL;
        kind = is_edit ? "edit" : WARNING_CODE_CHANGE;
        add_note(findings, kind, json_object_get(findings, kind),
                 is_edit ? print_edit : print_code_change);
    }
    /* The results that `winnow optuna` imports are the study's earlier trials. */
    const json_t *study_note = json_object_get(findings, "study_note");
    if (study_note != NULL) {
        add_note(findings, "study", study_note, print_warning);
    } else {
        add_note(findings, "imported", json_object_get(findings, "imported"),
                 print_imported);
    }
    add_note(findings, "resumed", json_object_get(findings, "resumed_at"),
             print_resumed);
    add_note(findings, "schedule", json_object_get(findings, "schedule"),
             print_schedule);
    add_note(findings, "guess", json_object_get(findings, "guess"), print_guess);
    add_note(findings, "runs", json_object_get(findings, "runs"), print_runs);
    add_note(findings, "erratic", json_object_get(findings, "erratic"), print_erratic);
    put_lead_text(findings);
    for (size_t i = 0; i < json_array_size(bounds); i++) {
        add_note(findings, "bound", json_array_get(bounds, i), print_bound);
    }
    const json_t *scales = json_object_get(findings, "scales");
    for (size_t i = 0; i < json_array_size(scales); i++) {
        add_note(findings, "scale", json_array_get(scales, i), print_scale);
    }
    add_note(findings, "divergence", json_object_get(findings, "divergence"),
             print_divergence);
}
