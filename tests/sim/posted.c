/* SPDX-License-Identifier: Apache-2.0 */
/* posted.c – see posted.h.
 * Owns which points were logged. A point is what the trial would have printed at a step
 * that it never comes to, so the oracle knows its value. Knows the engine's trials, to
 * find one that runs. */
#include "tests/sim/posted.h"

#include "coordinator/engine/engine_state.h"
#include "tests/sim/coord.h"
#include "tests/sim/keys.h"
#include "tests/sim/oracle.h"
#include "tests/sim/trial_model.h"

#define ASKER  (UINT64_C(1) << 63)
#define METRIC 1u /* not the objective */

/* The first from a random place on. */
static const struct attempt *some_attempt(const struct engine *engine, struct rng *rng)
{
    size_t sweeps = engine->active.len;
    const struct sweep *sweep =
        sweeps > 0 ? engine->active.ptr[rng_below(rng, sweeps)] : NULL;
    size_t len = sweep != NULL ? sweep->trials.len : 0;
    size_t from = len > 0 ? (size_t)rng_below(rng, len) : 0;
    for (size_t i = 0; i < len; i++) {
        const struct attempt *live = sweep->trials.ptr[(from + i) % len]->live;
        if (live != NULL && live->started) {
            return live;
        }
    }
    return NULL;
}

void posted_log(struct sim *sim, struct rng *rng)
{
    const struct engine *engine = coord_engine(sim->coord);
    const struct attempt *attempt = engine != NULL ? some_attempt(engine, rng) : NULL;
    if (attempt == NULL) {
        return;
    }
    struct sim_posted posted = { .key = attempt_key_of(attempt),
                                 .step = POSTED_STEP_FIRST + (int64_t)sim->posted.len };
    struct run_id run =
        run_id_of_trial(&attempt->trial->sweep->run_id, posted.key.trial);
    vec_push(&sim->posted, posted);
    TRACE(sim, "a client logs step %llu for attempt %llx", (uint64_t)posted.step,
          key_pack(posted.key));
    const uint32_t name = 0;
    const int64_t time_ms = sim_now_ms(sim);
    const double value = trial_value_of(sim, posted.key, METRIC, posted.step);
    const struct rec_points points = { .len = 1,
                                       .names = &trial_metric_names[METRIC],
                                       .names_len = 1,
                                       .name = &name,
                                       .step = &posted.step,
                                       .time_ms = &time_ms,
                                       .value = &value };
    coord_post(sim, ASKER | (sim->posted.len - 1), run, &points);
}

bool posted_is_asker(uint64_t token)
{
    return (token & ASKER) != 0;
}

void posted_reply(struct sim *sim, uint64_t token, enum err_code code)
{
    const struct sim_posted *posted = &sim->posted.ptr[token & ~ASKER];
    TRACE(sim, "the client of step %llu is answered, code %llu", (uint64_t)posted->step,
          code);
    SIM_CHECK(sim, code == ERR_OK || code == ERR_NOTFOUND || code == ERR_AGAIN,
              "posted: refused with %s", err_name(code));
    SIM_CHECK(sim,
              code != ERR_OK || plan_thins_points(&sim->plan)
                  || oracle_has_point(sim, posted->key, posted->step),
              "posted: step %lld of %llx is said to be on disk, and is not",
              (long long)posted->step, (unsigned long long)key_pack(posted->key));
}
