/* SPDX-License-Identifier: Apache-2.0 */
/* test_engine_fair.c – a simulated hour with several sweeps: who had how much of the
 * slots, beside what weights promise. */
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "base/minmax.h"
#include "coordinator/engine/engine_state.h"
#include "tests/lib/engine_rig.h"
#include "tests/lib/test.h"
#include "tests/unit/coordinator/engine/explain_rig.h"

#define HOUR_S 3600
#define AGENTS 4
#define SLOTS  8 /* of each */
#define TAKERS 8

/* A sweep that wants slots from one second to another. */
struct taker {
    const char *run;     /* in its file */
    const char *sampler; /* NULL: random */
    double weight;
    int trial_s; /* from half to one and a half of it */
    int from_s, to_s;
};

/* Seconds of slots. */
struct account {
    double had, due;
};

struct running {
    struct attempt_key key;
    uint64_t peer;
    int64_t until_ms;
};

struct hour {
    struct rig rig;
    const struct taker *takers;
    size_t len;
    struct account accounts[TAKERS];
    VEC(struct running) running;
    uint32_t drawn;
};

static void name_of(size_t i, char out[8])
{
    assert_in_range(snprintf(out, 8, "s%zu", i + 1), 2, 7);
}

static void arrive(struct hour *hour, size_t i)
{
    const struct taker *taker = &hour->takers[i];
    char text[512];
    int len =
        snprintf(text, sizeof text,
                 "sweep: 1\nname: s%zu\ncommand: 'true {x}'\n"
                 "objective: {metric: acc, goal: max}\n"
                 "space: {x: {float: [0, 1e9]}}\nbudget: {trials: 100000}\n"
                 "search: {sampler: %s}\nrun: {%s}\n",
                 i + 1, taker->sampler != NULL ? taker->sampler : "random", taker->run);
    assert_in_range(len, 1, sizeof text - 1);
    rig_submit(&hour->rig, text);
    assert_int_equal(hour->rig.reply_code, ERR_OK);
}

/* What was given out since the last call begins to run. */
static void begin_assigned(struct hour *hour)
{
    struct rig *rig = &hour->rig;
    for (size_t i = 0; i < rig->sent.len; i++) {
        const struct message *message = &rig->sent.ptr[i].message;
        if (message->kind == TO_AGENT_ASSIGN && !message->as.assign.prefetch) {
            struct attempt_key key = message->as.assign.key;
            int64_t trial_ms = hour->takers[key.sweep - 1].trial_s * MS_PER_S;
            hour->drawn = hour->drawn * 1664525u + 1013904223u;
            int64_t ms = trial_ms / 2 + (hour->drawn >> 8) % trial_ms;
            struct running made = { key, rig->sent.ptr[i].peer, rig->now_ms + ms };
            vec_push(&hour->running, made);
        }
    }
    rig_clear(rig);
}

static void end_due(struct hour *hour)
{
    for (size_t i = 0; i < hour->running.len;) {
        struct running at = hour->running.ptr[i];
        if (at.until_ms <= hour->rig.now_ms) {
            vec_remove_at(&hour->running, i);
            rig_whole(&hour->rig, at.peer, at.key, "acc", 0.5);
            begin_assigned(hour);
        } else {
            i++;
        }
    }
}

static bool is_there(const struct taker *taker, int second)
{
    return second >= taker->from_s && second < taker->to_s;
}

/* Slots that are not held by sweeps that have gone are there for the others. */
static void count_second(struct hour *hour, int second)
{
    double weights = 0.0;
    double slots = 0.0;
    for (size_t i = 0; i < hour->len; i++) {
        weights += is_there(&hour->takers[i], second) ? hour->takers[i].weight : 0.0;
    }
    for (size_t i = 0; i < hour->running.len; i++) {
        size_t at = hour->running.ptr[i].key.sweep - 1;
        double slot = is_there(&hour->takers[at], second) ? 1.0 : 0.0;
        hour->accounts[at].had += slot;
        slots += slot;
    }
    for (size_t i = 0; i < hour->len; i++) {
        const struct taker *taker = &hour->takers[i];
        hour->accounts[i].due +=
            is_there(taker, second) ? slots * taker->weight / weights : 0.0;
    }
}

/* The most that anybody had more or less than its due, as a part of all slots. */
static double worst_of_hour(const struct taker *takers, size_t len)
{
    struct hour hour = { .takers = takers, .len = len };
    struct rig *rig = &hour.rig;
    rig_init(rig);
    for (uint64_t peer = 1; peer <= AGENTS; peer++) {
        char id[] = { (char)('a' + peer), '\0' };
        rig_hello(rig, peer, id, 1, SLOTS);
    }
    for (int second = 0; second < HOUR_S; second++) {
        for (size_t i = 0; i < len; i++) {
            char name[8];
            name_of(i, name);
            if (takers[i].from_s == second) {
                arrive(&hour, i);
            } else if (takers[i].to_s == second) {
                rig_steer(rig, STEER_PAUSE, name);
            }
            begin_assigned(&hour);
        }
        for (uint64_t peer = 1; peer <= AGENTS && second % 10 == 0; peer++) {
            rig_step(rig, (struct event){ .kind = EV_HEARTBEAT, .peer = peer });
        }
        end_due(&hour);
        count_second(&hour, second);
        rig_advance(rig, MS_PER_S);
        begin_assigned(&hour);
    }
    double worst = 0.0;
    for (size_t i = 0; i < len; i++) {
        const struct account *account = &hour.accounts[i];
        double off = (account->had - account->due) / (AGENTS * SLOTS * HOUR_S);
        print_message("  s%zu: had %.0f of %.0f seconds, off by %.2f %%\n", i + 1,
                      account->had, account->due, off * 100);
        worst = MAX_OF(fabs(off), worst);
    }
    vec_fini(&hour.running);
    rig_fini(rig);
    return worst;
}

/* Trials of twenty seconds beside others of six minutes. */
static void weights_are_shares_of_time(void **)
{
    const struct taker takers[] = {
        { "weight: 1", NULL, 1, 360, 0, HOUR_S },
        { "weight: 2", NULL, 2, 60, 0, HOUR_S },
        { "weight: 5", NULL, 5, 20, 0, HOUR_S },
    };
    assert_true(worst_of_hour(takers, ARRAY_LEN(takers)) < 0.01);
}

/* They are asked for points only when there is room. */
static void also_where_samplers_learn(void **)
{
    const struct taker takers[] = {
        { "weight: 1", NULL, 1, 20, 0, HOUR_S },
        { "weight: 2", "learning", 2, 240, 0, HOUR_S },
        { "weight: 5", "learning", 5, 60, 0, HOUR_S },
    };
    assert_true(worst_of_hour(takers, ARRAY_LEN(takers)) < 0.01);
}

/* Who comes late gets its part from then on, and nothing for the time before. */
static void sweeps_come_and_go(void **)
{
    const struct taker takers[] = {
        { "weight: 1", NULL, 1, 120, 0, HOUR_S },
        { "weight: 5", "learning", 5, 60, 0, 2000 },
        { "weight: 2", NULL, 2, 30, 600, HOUR_S },
        { "weight: 5", NULL, 5, 30, 1800, 3000 },
        { "weight: 1", "learning", 1, 120, 2400, HOUR_S },
    };
    assert_true(worst_of_hour(takers, ARRAY_LEN(takers)) < 0.01);
}

/* Equal ones whose number does not divide the slots. */
static void equal_sweeps_get_the_same(void **)
{
    const struct taker takers[] = {
        { "", NULL, 1, 60, 0, HOUR_S },  { "", NULL, 1, 20, 0, HOUR_S },
        { "", NULL, 1, 300, 0, HOUR_S }, { "", NULL, 1, 60, 0, HOUR_S },
        { "", NULL, 1, 45, 0, HOUR_S },
    };
    assert_true(worst_of_hour(takers, ARRAY_LEN(takers)) < 0.01);
}

/* ---- a few slots, moment by moment ---- */

#define FILE_OF(name, run)                                                             \
    "sweep: 1\nname: " name "\ncommand: 'true {n}'\n"                                  \
    "objective: {metric: acc, goal: max}\nspace: {n: {int: [0, 100000]}}\n"            \
    "budget: {trials: 1000}\nrun: {" run "}\n"

static uint32_t held(const struct rig *rig, uint32_t key)
{
    const struct sweep *sweep = map_u64_get(&rig->engine->sweeps, key);
    return sweep->occupying;
}

/* The sweep's oldest attempts end, so many of them. */
static void end_some(struct rig *rig, uint32_t key, int n)
{
    const struct agent *agent = map_str_get(&rig->engine->agents_by_id, STR_LIT("a"));
    for (; n > 0; n--) {
        struct attempt_key found = {};
        LIST_FOREACH (node, &agent->attempts) {
            const struct attempt *at = container_of(node, struct attempt, agent_node);
            if (found.sweep == 0 && at->trial->sweep->key == key && !at->prefetch) {
                found = (struct attempt_key){ key, at->trial->number, at->number };
            }
        }
        assert_int_equal(found.sweep, key);
        rig_whole(rig, 1, found, "acc", 0.5);
    }
}

static void edit(struct rig *rig, const char *sweep, const char *text)
{
    rig_step(rig, (struct event){ .kind = EV_STEER,
                                  .token = 1,
                                  .as.steer = { .verb = STEER_EDIT,
                                                .sweep = sweep,
                                                .cause = "edited by user",
                                                .edit = { .text = text,
                                                          .source = "sweep.yaml" } } });
    assert_int_equal(rig->reply_code, ERR_OK);
}

/* Nothing is stopped for it, and everything that comes free is its own. */
static void higher_priority_goes_first(void **)
{
    struct rig rig;
    rig_init(&rig);
    rig_hello(&rig, 1, "a", 1, 8);
    rig_submit(&rig, FILE_OF("low", ""));
    rig_submit(&rig, FILE_OF("high", "priority: 2, parallel: 7"));
    assert_int_equal(held(&rig, 1), 8);
    end_some(&rig, 1, 5);
    assert_int_equal(held(&rig, 2), 5);
    EXPECT(&rig, "low", OF_SWEEP, { EXPLAIN_AGENTS_FULL, "8 of 8 slots", "" },
           { EXPLAIN_OTHER_SWEEP,
             "sweep 'high', whose run.priority is 2; this one's is 0",
             "winnow edit low" });
    end_some(&rig, 1, 2);
    end_some(&rig, 2, 20);
    assert_int_equal(held(&rig, 2), 7);
    assert_int_equal(held(&rig, 1), 1);
    edit(&rig, "high", FILE_OF("high", "priority: -1"));
    end_some(&rig, 2, 7);
    assert_int_equal(held(&rig, 1), 8);
    rig_fini(&rig);
}

static void an_edited_weight_counts_at_once(void **)
{
    struct rig rig;
    rig_init(&rig);
    rig_hello(&rig, 1, "a", 1, 8);
    rig_submit(&rig, FILE_OF("one", ""));
    rig_submit(&rig, FILE_OF("two", ""));
    end_some(&rig, 1, 6);
    assert_int_equal(held(&rig, 2), 4);
    edit(&rig, "two", FILE_OF("two", "weight: 3"));
    EXPECT(&rig, "one", OF_SWEEP, { EXPLAIN_AGENTS_FULL, "8 of 8 slots", "" },
           { EXPLAIN_OTHER_SWEEP,
             "sweep 'two', which uses 4 at weight 3; this one uses 4 at weight 1",
             "run.weight" });
    end_some(&rig, 1, 4);
    assert_int_equal(held(&rig, 1), 2);
    assert_int_equal(held(&rig, 2), 6);
    rig_fini(&rig);
}

static void submit_as(struct rig *rig, const char *user, const char *text)
{
    static unsigned char serial;
    uint8_t bytes[16] = { ++serial, 9 };
    rig_step(rig, (struct event){ .kind = EV_SUBMIT,
                                  .token = 1,
                                  .as.submit = { .run_id = run_id_from_bytes(bytes),
                                                 .text = text,
                                                 .text_len = strlen(text),
                                                 .source = "sweep.yaml",
                                                 .directory = "/",
                                                 .user = user } });
    assert_int_equal(rig->reply_code, ERR_OK);
}

/* Whatever they are entitled to, and however many sweeps they have. */
static void one_user_has_so_many_slots(void **)
{
    struct rig rig;
    rig_init(&rig);
    rig.engine->user_slots = 4;
    rig_hello(&rig, 1, "a", 1, 16);
    submit_as(&rig, "ann", FILE_OF("one", ""));
    submit_as(&rig, "ann", FILE_OF("two", "priority: 9"));
    assert_int_equal(held(&rig, 1), 4);
    submit_as(&rig, NULL, FILE_OF("own", ""));
    assert_int_equal(held(&rig, 3), 4);
    EXPECT(&rig, "one", OF_SWEEP,
           { EXPLAIN_USER_SLOTS, "sweeps of user 'ann' use 4 slots", "--user-slots" });
    end_some(&rig, 1, 3);
    assert_int_equal(held(&rig, 2), 3);
    rig_restart(&rig);
    rig.engine->user_slots = 4;
    rig_hello(&rig, 1, "a", 2, 16);
    assert_int_equal(held(&rig, 1) + held(&rig, 2), 4);
    assert_int_equal(held(&rig, 3), 4);
    rig_fini(&rig);
}

/* Ann may have two of eight slots for a while. That others had more meanwhile is not
 * made up for when there are so many that two are too much. */
static void nothing_is_owed_for_a_limit(void **)
{
    struct rig rig;
    rig_init(&rig);
    rig.engine->user_slots = 6;
    rig_hello(&rig, 1, "a", 1, 8);
    submit_as(&rig, "ann", FILE_OF("one", "weight: 1000"));
    submit_as(&rig, "bob", FILE_OF("two", ""));
    assert_int_equal(held(&rig, 1), 6);
    for (int i = 0; i < 600; i++) {
        rig_advance(&rig, 1000);
        rig_step(&rig, (struct event){ .kind = EV_HEARTBEAT, .peer = 1 });
        end_some(&rig, 1 + (uint32_t)i % 2, 1);
    }
    edit(&rig, "one", FILE_OF("one", ""));
    for (int i = 0; i < 20; i++) {
        rig_advance(&rig, 1000);
        rig_step(&rig, (struct event){ .kind = EV_HEARTBEAT, .peer = 1 });
        end_some(&rig, 1, 1);
    }
    assert_int_equal(held(&rig, 1), 4);
    rig_fini(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(higher_priority_goes_first), TEST(an_edited_weight_counts_at_once),
        TEST(one_user_has_so_many_slots), TEST(nothing_is_owed_for_a_limit),
        TEST(weights_are_shares_of_time), TEST(also_where_samplers_learn),
        TEST(sweeps_come_and_go),         TEST(equal_sweeps_get_the_same),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
