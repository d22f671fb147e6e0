/* SPDX-License-Identifier: Apache-2.0 */
/* rig.h – an engine under a clock of its own, and its effects as text. */
#ifndef TESTS_UNIT_SERVING_ENGINE_RIG_H
#define TESTS_UNIT_SERVING_ENGINE_RIG_H

#include "base/strbuf.h"
#include "serving/engine/engine.h"
#include "tests/lib/test.h"

#define RIG_LIMIT_MS 60000

struct rig {
    struct serving *serving;
    struct mono now;
    struct strbuf said;
    /* Copied into every event. */
    enum batch_verdict verdict;
    bool is_stray;
};

void rig_init(struct rig *rig, enum batching batching, bool is_table);
void rig_fini(struct rig *rig);

/* One row a line, "1\n2\n". */
struct serving_request rig_request(uint64_t id, const char *head, const char *rows);
void rig_submit(struct rig *rig, uint64_t id, const char *rows);

/* Each does one step, and gives what came out of it: "work 1 #3 1,2|5" (to worker 1,
 * batch 3, two questions), "answer 7 [1]", "refuse 7 ERR_USAGE: why", "restart 1",
 * "bye 1", "ready 1 with 2", "trouble 1: why", "idle 1"; "; " between. */
const char *rig_time(struct rig *rig, int64_t later_ms);
const char *rig_hello(struct rig *rig, uint64_t worker, uint32_t model);
const char *rig_event(struct rig *rig, uint64_t worker, enum serving_event_kind kind);
const char *
rig_failed(struct rig *rig, uint64_t worker, uint64_t batch, const char *why);
/* answers: "[1]|!no" with `!` before what is wrong, "+" for what is too big. */
const char *
rig_done(struct rig *rig, uint64_t worker, uint64_t batch, const char *responses);

#endif
