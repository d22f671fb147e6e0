/* SPDX-License-Identifier: Apache-2.0 */
/* stop_rig.h – a sweep with a pruner, for the tests of early stopping. */
#ifndef TESTS_UNIT_COORDINATOR_ENGINE_STOP_RIG_H
#define TESTS_UNIT_COORDINATOR_ENGINE_STOP_RIG_H

#include <stdio.h>

#include "coordinator/engine/engine_state.h"
#include "pruners/registry.h"
#include "tests/lib/engine_rig.h"
#include "tests/lib/test.h"

#define HEAD                                                                           \
    "sweep: 1\nname: s\ncommand: 'true {n}'\nobjective: {metric: acc, goal: max}\n"    \
    "space:\n  n: {int: [0, 100000]}\nbudget: {trials: 9}\n"

static inline struct attempt_key key(uint32_t trial, uint32_t attempt)
{
    return (struct attempt_key){ .sweep = 1, .trial = trial, .attempt = attempt };
}

static inline void begin(struct rig *rig, const char *stop, uint32_t slots)
{
    char text[1024];
    (void)snprintf(text, sizeof text, "%sstop: %s\n", HEAD, stop);
    rig_init_with(rig, &pruner_registry_all);
    rig_submit(rig, text);
    assert_string_equal(rig->reply_code == ERR_OK ? "" : rig->reply, "");
    rig_hello(rig, 1, "a", 1, slots);
    rig_clear(rig);
}

/* One report with a point for each value, at the steps from `step` on. */
static inline void points(struct rig *rig,
                          struct attempt_key at,
                          const char *name,
                          int64_t step,
                          const double *values,
                          size_t len)
{
    const uint32_t names[8] = {};
    int64_t steps[8];
    int64_t times[8];
    const struct trial *trial = engine_trial(rig->engine, at);
    for (size_t i = 0; i < len; i++) {
        steps[i] = step + (int64_t)i;
        times[i] = rig->now_ms;
    }
    rig_step(rig, (struct event){ .kind = EV_REPORT,
                                  .peer = 1,
                                  .as.report = { .key = at,
                                                 .first_seq = trial->live->seq + 1,
                                                 .points = { .len = len,
                                                             .names = &name,
                                                             .names_len = 1,
                                                             .name = names,
                                                             .step = steps,
                                                             .time_ms = times,
                                                             .value = values } } });
}

static inline void
point(struct rig *rig, struct attempt_key at, int64_t step, double value)
{
    points(rig, at, "acc", step, &value, 1);
}

static inline void ended(struct rig *rig, struct attempt_key at, enum attempt_end end)
{
    rig_ended(rig, 1, at, engine_trial(rig->engine, at)->live->seq + 1, end);
}

static inline size_t stops(const struct rig *rig)
{
    return rig_count(rig, TO_AGENT_STOP);
}

static inline const struct record *last_record(const struct rig *rig,
                                               enum record_kind kind)
{
    size_t i = rig->records.len;
    while (i > 0 && rig->records.ptr[i - 1]->kind != kind) {
        i--;
    }
    assert_true(i > 0);
    return rig->records.ptr[i - 1];
}

#endif
