/* SPDX-License-Identifier: Apache-2.0 */
/* validation.c – excludes trials that ended before their first validation.
 *
 * An objective such as `loss` is then read from the training curve, which cannot be
 * compared with validation values. Only another trial shows that the program has any,
 * so a result may have counted until then. An exclusion takes it back from the ranking,
 * the sampler and the pruners. */
#include "coordinator/engine/trials/trials.h"

#include "base/base.h"
#include "coordinator/engine/apply/apply.h"

void validation_review(struct engine *engine,
                       const struct trial *trial,
                       struct effects *effects)
{
    struct sweep *sweep = trial->sweep;
    bool reviews_all = sweep->has_validated && !sweep->validation_reviewed;
    sweep->validation_reviewed = sweep->has_validated;
    size_t len = reviews_all ? sweep->trials.len : 1;
    for (size_t i = 0; i < len; i++) {
        const struct trial *one = reviews_all ? sweep->trials.ptr[i] : trial;
        if (!trial_lacks_validation(one)) {
            continue;
        }
        AUTO_FREE char *cause =
            mem_printf("its '%s' is a training value from before its first validation",
                       sweep->spec->objective.metric);
        struct record record = {
            .kind = REC_EXCLUDED,
            .key = { sweep->key, one->number },
            .run_key = one->run_key,
            .cause = cause,
            .as.excluded.standby =
                standby_rung(&sweep->stopping.standby, one->number) >= 0,
        };
        engine_emit(engine, effects, &record);
        if (!sweep->validation_warned) {
            sweep->validation_warned = true;
            engine_warn(effects, sweep->holder,
                        mem_printf("trial %u is excluded, as are others like it: %s",
                                   one->number, cause));
        }
    }
}
