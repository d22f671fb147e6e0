/* SPDX-License-Identifier: Apache-2.0 */
/* series.c – names and ranks the series that compete for a metric. Pure. */
#include "metrics/state/state.h"

void series_choice_fini(struct series_choice *choice)
{
    for (size_t i = 0; i < choice->all.len; i++) {
        struct series *series = choice->all.ptr[i];
        mem_free(series->name);
        mem_free(series->full_name);
        mem_free(series->example);
        mem_free(series->skipped_line);
        vec_fini(&series->folds);
        mem_free(series);
    }
    vec_fini(&choice->all);
    vec_fini(&choice->queue);
}

const char *series_name(const struct series *series)
{
    const struct series_choice *choice = series->choice;
    bool shared = strcmp(series->name, series->target->text) == 0;
    for (size_t i = 0; i < choice->all.len && !shared; i++) {
        const struct series *other = choice->all.ptr[i];
        shared = other != series && strcmp(other->name, series->name) == 0;
    }
    return shared ? series->full_name : series->name;
}

static int score(const struct series_traits *traits)
{
    if (traits->rank == RANK_NEVER) {
        return 0;
    }
    int level = (traits->reference ? 0 : 2) + (traits->part ? 0 : 1);
    return (level * RANK_NR + (int)traits->rank) * 2 + (traits->exact ? 1 : 0);
}

int series_score(const struct series *series)
{
    return score(&series->traits);
}

/* Some programs use "Loss" and "loss" for different things. */
static bool wins_by_case(const struct series_traits *a, const struct series_traits *b)
{
    return a->exact && a->rank == RANK_PLAIN_TRAIN && !a->reference && !a->part
           && b->other_case;
}

static bool summarises(const struct series_traits *a, const struct series_traits *b)
{
    return a->has_epoch && !a->has_batch && b->has_batch;
}

int series_compare(const struct series *a, const struct series *b)
{
    const struct series_traits *x = &a->traits;
    const struct series_traits *y = &b->traits;
    if (wins_by_case(x, y) || wins_by_case(y, x)) {
        return wins_by_case(x, y) ? 1 : -1;
    }
    if (score(x) != score(y)) {
        return score(x) - score(y);
    }
    return (int)summarises(x, y) - (int)summarises(y, x);
}

/* A later line of equal rank that appears once is usually the final result. */
bool series_is_used(const struct series *series)
{
    const struct series *chosen = series->choice->chosen;
    if (series_score(series) < series->choice->least_score) {
        return false;
    }
    /* A repetition without its step would be given a wrong one. */
    bool repeats =
        !series->differs && chosen != NULL && (series->stepped || !chosen->stepped);
    return series == chosen
           || (chosen != NULL && series->order > chosen->order
               && (series->count <= 1 || repeats)
               && series_compare(series, chosen) == 0);
}

/* The best value is one that was reported before the validation curve began. */
static bool has_training_result(const struct series_choice *choice)
{
    const struct series *chosen = choice->chosen;
    unsigned use = choice->wanted->use;
    bool found = false;
    for (size_t i = 0; i < choice->all.len && chosen->count > 1; i++) {
        const struct series *series = choice->all.ptr[i];
        found |= series->traits.phase <= DATA_PHASE_TRAIN
                 && (((use & USE_LEAST) != 0 && series->least < chosen->least)
                     || ((use & USE_MOST) != 0 && series->most > chosen->most));
    }
    return found;
}

static enum data_phase phase_in_use(const struct series_choice *choice)
{
    const struct series *chosen = choice->chosen;
    if (chosen == NULL || !series_is_used(chosen)) {
        return choice->resumed_training ? DATA_PHASE_TRAIN : DATA_PHASE_NONE;
    }
    if (chosen->traits.phase != DATA_PHASE_NONE) {
        return has_training_result(choice) ? DATA_PHASE_TRAIN : chosen->traits.phase;
    }
    bool trains = chosen->traits.training || chosen->stepped;
    for (size_t i = 0; i < choice->all.len; i++) {
        trains &= choice->all.ptr[i]->traits.phase <= DATA_PHASE_TRAIN;
    }
    return trains ? DATA_PHASE_TRAIN : DATA_PHASE_NONE;
}

enum data_phase metric_names_phase(const struct metric_names *names, const char *metric)
{
    for (size_t w = 0; w < names->wanted.len; w++) {
        const struct wanted_name *wanted = &names->wanted.ptr[w];
        bool is_other_case = wanted->entry->count == 0
                             && wanted->choices[ORIGIN_OUTPUT].least_score == 0;
        if (str_eq(wanted->name, str_from(metric))
            && wanted->phase == DATA_PHASE_NONE) {
            return phase_in_use(&wanted->choices[wanted->entry->in_file ? ORIGIN_FILES
                                                 : is_other_case ? ORIGIN_OTHER_CASE
                                                                 : ORIGIN_OUTPUT]);
        }
    }
    return DATA_PHASE_NONE;
}
