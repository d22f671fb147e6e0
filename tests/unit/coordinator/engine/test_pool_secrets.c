/* SPDX-License-Identifier: Apache-2.0 */
/* test_pool_secrets.c – which pools get the names of secrets, and when they give up. */
#include "coordinator/engine/engine_state.h"
#include "tests/lib/engine_rig.h"
#include "tests/lib/test.h"
#include "tests/unit/coordinator/engine/explain_rig.h"

static void begin(struct rig *rig)
{
    rig_step(rig, (struct event){ .kind = EV_POOL,
                                  .token = 7,
                                  .as.pool = { .verb = POOL_VERB_ADD,
                                               .text = "{kind: ssh, hosts: [a]}" } });
    rig_submit(rig,
               "sweep: 1\nname: s\ncommand: 'true {n}'\nobjective: {metric: loss}\n"
               "space: {n: {int: [0, 100]}}\nbudget: {trials: 8}\nsecrets: [A, B]\n");
    rig_advance(rig, POOL_TICK_MS);
}

static void say(struct rig *rig, const struct pool_call *call, const char *text)
{
    rig_step(rig, (struct event){ .kind = EV_POOL_SAID,
                                  .as.pool_said = { .pool = call->pool,
                                                    .call = call->call,
                                                    .jobs = call->jobs.ptr,
                                                    .jobs_len = call->jobs.len,
                                                    .ok = true,
                                                    .text = text } });
}

static void hello(struct rig *rig, uint64_t peer, const char *job)
{
    rig_step(rig, (struct event){ .kind = EV_HELLO,
                                  .peer = peer,
                                  .as.hello = { .agent_id = job,
                                                .host = "a",
                                                .boot = peer,
                                                .job = job,
                                                .slots = 1,
                                                .cpus = 1 } });
}

static bool names_secrets(const struct pool_call *call)
{
    bool found = false;
    for (size_t i = 0; i < call->env.len; i++) {
        found |= strcmp(call->env.ptr[i], "WINNOW_SECRETS=A,B") == 0;
    }
    return found;
}

/* Each job's agent connects without variables, and exits. Returns the number of jobs.
 */
static size_t serve_without_secrets(struct rig *rig)
{
    size_t jobs = 0;
    for (size_t answered = 0, ticks = 0; ticks < 1000; ticks++) {
        for (; answered < rig->calls.len; answered++) {
            const struct pool_call *call = rig->calls.ptr[answered];
            AUTO_FREE char *name = mem_printf("winnow-00000000-%u", call->jobs.ptr[0]);
            AUTO_FREE char *ended = mem_printf("%s\tended\t17\t\n", name);
            say(rig, call, call->call == POOL_ASK ? "17\n" : ended);
            if (call->call == POOL_ASK) {
                hello(rig, ++jobs, name);
                rig_advance(rig, POOL_TICK_MS);
                rig_step(rig, (struct event){ .kind = EV_BYE, .peer = jobs });
            }
        }
        rig_advance(rig, POOL_TICK_MS);
    }
    return jobs;
}

static void test_a_coordinator_keeps_its_variables(void **)
{
    struct rig rig;
    rig_init(&rig);
    begin(&rig);
    assert_false(names_secrets(rig.calls.ptr[0]));
    assert_int_equal(serve_without_secrets(&rig), POOL_FAILS_FIRST);
    assert_null(rig.engine->pools.list.ptr[0]->stopped); /* others may need it */
    EXPECT(&rig, "s", OF_SWEEP, { EXPLAIN_SECRETS, "lack the secret A", "`before`" });
    rig_fini(&rig);
}

static void test_a_commands_pool_stops_without_its_secret(void **)
{
    struct rig rig;
    rig_init(&rig);
    rig.engine->is_on_demand = true;
    rig_step(&rig, (struct event){ .kind = EV_HOLD,
                                   .peer = 99,
                                   .as.hold = { .holder = 5,
                                                .is_primary = true,
                                                .is_unattended = true } });
    begin(&rig);
    assert_true(names_secrets(rig.calls.ptr[0]));
    assert_int_equal(serve_without_secrets(&rig), POOL_FAILS_FIRST);
    assert_non_null(strstr(rig.engine->pools.list.ptr[0]->stopped, "the secret A"));
    rig_fini(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_a_coordinator_keeps_its_variables),
        TEST(test_a_commands_pool_stops_without_its_secret),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
