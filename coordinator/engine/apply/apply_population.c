/* SPDX-License-Identifier: Apache-2.0 */
/* apply_population.c – what records do to the members of a population. */
#include "coordinator/engine/apply/apply_internal.h"

#include "coordinator/engine/apply/apply.h"
#include "coordinator/engine/trials/population.h"
#include "coordinator/engine/trials/trials.h"

static enum err_code
apply_arrived(struct trial *trial, const struct record *record, struct err *err)
{
    bool is_at_rung = record->as.population.event == POPULATION_ARRIVED;
    if (trial->live == NULL || (is_at_rung && trial->live->pause_step == 0)) {
        return err_set(err, ERR_CORRUPT, "trial %u has no rung to reach",
                       trial->number);
    }
    if (trial->member == NULL) {
        trial->member = mem_alloc(sizeof *trial->member);
    }
    trial->member->rung = is_at_rung ? trial->live->pause_step : trial->member->rung;
    trial->member->has_waited = true;
    trial->member->last.step = record->as.population.step;
    trial->member->last.value = record->as.population.value;
    trial->live->stop_rung = 0; /* its steps count instead */
    return ERR_OK;
}

static enum err_code apply_replaced(struct trial *trial, struct err *err)
{
    if (standby_rung(&trial->sweep->stopping.standby, trial->number) < 0) {
        return err_set(err, ERR_CORRUPT, "trial %u is not waiting", trial->number);
    }
    trial_end_standby(trial);
    if (!trial_ranks(trial)) {
        trial_goes_on(trial); /* discards its rank */
    }
    return ERR_OK;
}

enum err_code
apply_population(struct engine *engine, const struct record *record, struct err *err)
{
    struct trial *trial = need_trial(engine, record, err);
    if (trial == NULL) {
        return ERR_CORRUPT;
    }
    if (record->as.population.event == POPULATION_RANKED) {
        trial->sweep->stopping.ranked_step = record->as.population.step;
        trial->sweep->stopping.first_copy = trial->sweep->trials.len;
        return ERR_OK;
    }
    return record_replaces_member(record) ? apply_replaced(trial, err)
                                          : apply_arrived(trial, record, err);
}

void apply_population_winner(struct sweep *sweep)
{
    if (sweep->spec->population != nullptr) {
        keep_rank_all(sweep);
        sweep_rank_again(sweep);
    }
}

enum err_code apply_copy(struct trial *copy, uint32_t source, struct err *err)
{
    const struct sweep *sweep = copy->sweep;
    const struct trial *of = source < copy->number ? sweep->trials.ptr[source] : NULL;
    if (of == NULL || of->member == NULL || sweep->spec->population == NULL) {
        return err_set(err, ERR_CORRUPT, "trial %u cannot be copied", source);
    }
    const struct member member = { of, .source_step = of->member->last.step,
                                   .last = of->member->last };
    copy->member = mem_dup(&member, sizeof member);
    return ERR_OK;
}
