/* SPDX-License-Identifier: Apache-2.0 */
/* history.c – carries the parser's state from one attempt of a trial to the next. Pure.
 *
 * A resumed program prints only the rest of its output, which may not show that its
 * steps restart in each epoch, or that it has a validation series. */
#include "metrics/state/state.h"

#include <math.h>

#include "base/json.h"
#include "base/json_reader.h"

/* Saving waits for the disk. */
#define ANCHORS_EVERY_MS 5000

static const char *const series_keys[ORIGIN_NR] = { "output", "other_case", "files" };

void metric_names_share(struct metric_names *names, struct series_history *history)
{
    names->history = history;
}

static bool has_first_steps(const struct name_entry *entry)
{
    return entry->first.len == 2 && !entry->counted;
}

bool metric_names_take_change(struct metric_names *names)
{
    bool changed = names->state_changed;
    for (size_t w = 0; w < names->wanted.len; w++) {
        struct wanted_name *wanted = &names->wanted.ptr[w];
        changed |= wanted->has_first_steps != has_first_steps(wanted->entry);
        wanted->has_first_steps = has_first_steps(wanted->entry);
    }
    names->state_changed = false;
    return changed;
}

bool metric_names_take_advance(struct metric_names *names, int64_t time_ms)
{
    bool is_due = time_ms - names->anchors_ms >= ANCHORS_EVERY_MS;
    bool advanced = false;
    for (size_t w = 0; is_due && w < names->wanted.len; w++) {
        struct wanted_name *wanted = &names->wanted.ptr[w];
        advanced |= wanted->anchor != wanted->entry->anchor;
        wanted->anchor = wanted->entry->anchor;
    }
    names->anchors_ms = advanced ? time_ms : names->anchors_ms;
    return advanced;
}

/* ---- saving ---- */

static void put_member(json_t *state, const char *group, const char *key, json_t *value)
{
    if (json_object_get(state, group) == NULL) {
        json_put(state, group, json_object());
    }
    json_put(json_object_get(state, group), key, value);
}

static void
save_choice(const struct wanted_name *wanted, enum series_origin origin, json_t *state)
{
    const struct series_choice *choice = &wanted->choices[origin];
    const struct series *chosen = choice->chosen;
    int score = choice->least_score;
    bool training = choice->resumed_training;
    if (chosen != NULL && series_is_used(chosen)
        && (choice->all.len > 1 || chosen->traits.training
            || chosen->traits.phase != DATA_PHASE_NONE)) {
        score = series_score(chosen);
        training = chosen->traits.training;
    }
    if (score > 0) {
        json_t *saved = json_object();
        json_put_i64(saved, "score", score);
        json_put_bool(saved, "training", training);
        put_member(state, series_keys[origin], wanted->entry->text, saved);
    }
}

/* Steps that restart within an attempt, as in each fold, show nothing. */
static void save_first_steps(const struct metric_names *names,
                             const struct wanted_name *wanted,
                             json_t *state)
{
    const struct name_entry *entry = wanted->entry;
    const struct first_steps *first = names->resumed ? &wanted->began : &entry->first;
    if (first->len == 2 && !entry->counted) {
        put_member(state, "first", entry->text, json_integer(first->steps[0]));
        put_member(state, "second", entry->text, json_integer(first->steps[1]));
    }
}

static void
save_next_steps(const struct metric_names *names, bool with_counts, json_t *state)
{
    size_t pos = 0;
    void *item = NULL;
    while (map_str_next(&names->entries, &pos, NULL, &item)) {
        const struct name_entry *entry = item;
        if (entry->anchor > 0) {
            put_member(state, entry->headed ? "headed" : "anchors", entry->text,
                       json_integer(entry->anchor));
        }
        if (with_counts
            && (entry->counted || (entry->count_before > 0 && !entry->headed))) {
            put_member(state, "counts", entry->text,
                       json_integer(name_entry_next_step(entry)));
        }
    }
}

char *metric_names_save(const struct metric_names *names, bool ended)
{
    AUTO_JSON json_t *state = json_object();
    const struct epoch_steps *steps = &names->epoch;
    if (names->fractions != 0) {
        json_put_i64(state, "fractions", names->fractions);
    }
    if (names->clock.before > 0) {
        json_put_i64(state, "thousandths_before", names->clock.before);
    }
    if (steps->length > 0 || (ended && steps->begun)) {
        put_member(state, "steps", "epoch", json_integer(steps->epoch));
        put_member(state, "steps", "top", json_integer(steps->top));
        put_member(state, "steps", "before", json_integer(steps->before));
        put_member(state, "steps", "length", json_integer(steps->length));
    }
    for (size_t w = 0; w < names->wanted.len; w++) {
        save_choice(&names->wanted.ptr[w], ORIGIN_OUTPUT, state);
        save_choice(&names->wanted.ptr[w], ORIGIN_FILES, state);
        save_first_steps(names, &names->wanted.ptr[w], state);
    }
    /* Continuing an outdated count would hide that reports were lost. */
    save_next_steps(names, ended && !names->counts_lost, state);
    if (ended && !names->counts_lost && json_object_size(state) > 0) {
        json_put_bool(state, "ended", true);
    }
    return json_object_size(state) > 0 ? json_dump_line(state) : NULL;
}

char *metric_state_counting_from(const char *metric, int64_t step)
{
    AUTO_JSON json_t *state = json_object();
    put_member(state, "counts", metric, json_integer(step));
    json_put_bool(state, "ended", true);
    return json_dump_line(state);
}

/* ---- resuming ---- */

/* The file is next to the program's, so its numbers are checked. */
static int64_t natural(const json_t *object, const char *key, int64_t max)
{
    int64_t value = json_int(object, key);
    return value > 0 && value <= max ? value : 0;
}

static void
resume_next_steps(struct metric_names *names, json_t *saved, const char *group)
{
    json_t *steps = json_object_get(saved, group);
    for (void *at = json_object_iter(steps); at != NULL;
         at = json_object_iter_next(steps, at)) {
        const char *key = json_object_iter_key(at);
        struct str name = str_from(key);
        if (metric_name_is_valid(name) && metric_names_intern(names, name) == NULL) {
            map_str_del(&names->refused, name); /* the program has not printed it */
        }
        struct name_entry *entry = map_str_get(&names->entries, name);
        if (entry != NULL && strcmp(group, "counts") == 0) {
            entry->count_before = natural(steps, key, INT64_MAX / 2);
        } else if (entry != NULL) {
            entry->anchor = natural(steps, key, INT64_MAX / 2);
            entry->headed = strcmp(group, "headed") == 0;
            entry->positioned = true;
        }
    }
}

void metric_names_resume(struct metric_names *names, struct str state)
{
    AUTO_JSON json_t *saved = NULL;
    if (json_parse(state.ptr, state.len, &saved, NULL) != ERR_OK) {
        saved = json_object();
    }
    const json_t *steps = json_object_get(saved, "steps");
    names->state_changed = true; /* the saved counts are about to be outdated */
    names->resumed = true;
    names->counts_lost = !json_is_true(json_object_get(saved, "ended"));
    names->fractions =
        (unsigned)natural(saved, "fractions", 2 * FRACTIONAL_PATTERN - 1);
    names->clock.before = natural(saved, "thousandths_before", INT64_MAX);
    names->epoch =
        (struct epoch_steps){ .begun = steps != NULL,
                              .resumed = true,
                              .epoch = natural(steps, "epoch", INT64_MAX),
                              .top = natural(steps, "top", INT64_MAX / 2),
                              .before = natural(steps, "before", INT64_MAX),
                              .length = natural(steps, "length", INT64_MAX) };
    for (size_t w = 0; w < names->wanted.len; w++) {
        struct wanted_name *wanted = &names->wanted.ptr[w];
        int64_t first = json_int(json_object_get(saved, "first"), wanted->entry->text);
        int64_t second =
            json_int(json_object_get(saved, "second"), wanted->entry->text);
        wanted->began =
            (struct first_steps){ { first, second }, first < second ? 2 : 0 };
        for (size_t origin = 0; origin < ORIGIN_NR; origin++) {
            const json_t *choice = json_object_get(
                json_object_get(saved, series_keys[origin]), wanted->entry->text);
            wanted->choices[origin].least_score = (int)natural(choice, "score", 9999);
            wanted->choices[origin].resumed_training =
                json_is_true(json_object_get(choice, "training"));
        }
    }
    resume_next_steps(names, saved, "counts");
    resume_next_steps(names, saved, "anchors");
    resume_next_steps(names, saved, "headed");
}

void metric_names_take_closing_epoch(struct metric_names *names, struct str line)
{
    double epoch = 0;
    if (!str_starts(line, STR_LIT("  epoch  "))
        || num_parse_f64(str_trim(str_sub(line, str_chr(line, '=') + 1, SIZE_MAX)),
                         &epoch)
               != ERR_OK
        || !(epoch > 0 && epoch < INT32_MAX)) {
        return;
    }
    names->closing_step =
        (int64_t)(names->splits_epochs ? round(epoch * STEPS_PER_EPOCH) : ceil(epoch));
    void *item = NULL;
    for (size_t at = 0; map_str_next(&names->entries, &at, NULL, &item);) {
        struct name_entry *entry = item;
        entry->anchor = entry->count == 0 ? names->closing_step : entry->anchor;
    }
}

/* ---- reports ---- */

bool metric_names_started_over(const struct metric_names *names, const char *metric)
{
    for (size_t w = 0; w < names->wanted.len; w++) {
        const struct wanted_name *wanted = &names->wanted.ptr[w];
        if (wanted->began.len == 2 && has_first_steps(wanted->entry)
            && str_eq_c(wanted->name, metric)) {
            return wanted->began.steps[0] == wanted->entry->first.steps[0]
                   && wanted->began.steps[1] == wanted->entry->first.steps[1];
        }
    }
    return false;
}

/* NULL: the metric's points continue the earlier ones. */
static const char *resume_doubt(const struct wanted_name *wanted)
{
    for (size_t origin = 0; origin < ORIGIN_NR; origin++) {
        const struct series_choice *choice = &wanted->choices[origin];
        if (choice->resumed_training && choice->chosen != NULL
            && choice->chosen->traits.phase > DATA_PHASE_TRAIN
            && (wanted->use & (USE_LEAST | USE_MOST)) != 0) {
            return "has training values from before the trial resumed, and the result "
                   "may be one of them. Use the name of the validation series as the "
                   "metric in the sweep file";
        }
        if (choice->chosen != NULL && choice->chosen->is_fold_mean
            && choice->chosen->folds.len > 1) {
            return "is the mean over only the folds that were printed after the trial "
                   "resumed. Print the mean over all folds at the end";
        }
    }
    if ((wanted->use & USE_PRUNED) != 0 && wanted->entry->counted
        && !wanted->entry->positioned) {
        return "is reported without a whole step, so early stopping may compare "
               "different epochs after a trial resumes. Report the step with each "
               "value";
    }
    return NULL;
}

bool metric_names_resume_warning(const struct metric_names *names,
                                 size_t *next,
                                 struct metric_note *note_out)
{
    while (*next < names->wanted.len) {
        const struct wanted_name *wanted = &names->wanted.ptr[(*next)++];
        const char *doubt = resume_doubt(wanted);
        if (doubt != NULL) {
            note_out->text =
                mem_printf("warning: '%s' %s (see `winnow docs guides/checkpoints`)",
                           wanted->entry->text, doubt);
            note_out->key = str_hash64(str_from(note_out->text));
            return true;
        }
    }
    return false;
}
