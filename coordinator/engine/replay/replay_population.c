/* SPDX-License-Identifier: Apache-2.0 */
/* replay_population.c – the records of a ranking follow each other: the ranking, its
 * copies, then the members that they replace. */
#include "coordinator/engine/replay/replay_population.h"

#include "coordinator/engine/trials/trials.h"

static char *check_arrival(const struct sweep *sweep, const struct record *record)
{
    const struct trial *trial = sweep_trial(sweep, record->key.trial);
    const struct rec_population *stored = &record->as.population;
    return trial != NULL
                   && member_has_report(
                       trial, (struct member_report){ stored->step, stored->value })
               ? NULL
               : mem_printf("another value at step %lld", (long long)stored->step);
}

static char *
check_ranking(struct replay_population *self, const struct sweep *sweep, int64_t step)
{
    bool was_complete =
        self->copies == self->ranking.sources.len
        && self->ranking.kept + self->replaced == self->ranking.members.len;
    member_ranking_fini(&self->ranking);
    *self = (struct replay_population){ .ranking = population_rank(sweep) };
    if (!was_complete) {
        return mem_strdup("more changes at the rung before");
    }
    return self->ranking.step == step && !sweep_goes_on(sweep)
                   && sweep->counts[TRIAL_QUEUED] + sweep->counts[TRIAL_RUNNING] == 0
               ? NULL
               : mem_printf("no ranking at step %lld yet", (long long)step);
}

static char *check_copy(struct replay_population *self, uint32_t source)
{
    if (self->copies == self->ranking.sources.len) {
        return mem_strdup("no further copy");
    }
    uint32_t derived = self->ranking.sources.ptr[self->copies++]->number;
    return derived == source ? NULL : mem_printf("a copy of trial %u", derived);
}

static char *check_replaced(struct replay_population *self, uint32_t trial)
{
    size_t place = self->ranking.kept + self->replaced;
    if (place == self->ranking.members.len) {
        return mem_strdup("no further replacement");
    }
    uint32_t derived = self->ranking.members.ptr[place]->number;
    self->replaced++;
    return derived == trial ? NULL : mem_printf("trial %u is replaced", derived);
}

char *replay_population_record(struct replay_population *self,
                               const struct sweep *sweep,
                               const struct record *record)
{
    if (record->kind == REC_TRIAL_CREATED && record->as.trial_created.source > 0) {
        return check_copy(self, record->as.trial_created.source - 1);
    }
    if (record->kind != REC_POPULATION || sweep->spec->population == NULL) {
        return NULL;
    }
    if (record->as.population.event == POPULATION_RANKED) {
        return check_ranking(self, sweep, record->as.population.step);
    }
    return record_replaces_member(record) ? check_replaced(self, record->key.trial)
                                          : check_arrival(sweep, record);
}
