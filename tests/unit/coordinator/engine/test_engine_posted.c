/* SPDX-License-Identifier: Apache-2.0 */
/* test_engine_posted.c – points that clients log for a trial: who gets them, and what
 * the client hears when the trial, its agent or its connection is gone. */
#include "tests/lib/engine_rig.h"

#include "coordinator/engine/engine_state.h"
#include "tests/lib/test.h"

#define A       1u         /* a connection */
#define WAITING ERR_EXISTS /* no reply has this */

static const struct attempt_key first = { 1, 0, 1 };

static void start(struct rig *rig)
{
    rig_init(rig);
    rig_hello(rig, A, "a", 1, 1);
    rig_submit(rig, "sweep: 1\nname: s\ncommand: 'true {n}'\n"
                    "objective: {metric: acc, goal: max}\n"
                    "space:\n  n: {int: [0, 100000]}\nbudget: {trials: 4}\n"
                    "run: {parallel: 1}\n");
}

/* One point for trial 0; the ticket that its agent gets, 0: none. */
static uint64_t post(struct rig *rig)
{
    static const char *const name = "acc";
    static const uint32_t index = 0;
    static const int64_t number = 7;
    static const double value = 0.5;
    const struct sweep *sweep = engine_sweep(rig->engine, 1);
    struct event event = { .kind = EV_POSTED, .token = 9 };
    event.as.posted = (struct ev_posted){
        .run_id = run_id_of_trial(&sweep->run_id, 0),
        .points = { .len = 1,
                    .names = &name,
                    .names_len = 1,
                    .name = &index,
                    .step = &number,
                    .time_ms = &number,
                    .value = &value },
    };
    rig_clear(rig);
    rig->reply_code = WAITING;
    rig_step(rig, event);
    const struct message *message = rig_message(rig, TO_AGENT_POSTED, 0);
    return message != NULL ? message->as.posted.ticket : 0;
}

static void report(struct rig *rig, uint64_t seq, uint64_t ticket)
{
    static const char *const name = "acc";
    static const uint32_t index = 0;
    static const int64_t number = 7;
    static const double value = 0.5;
    struct event event = { .kind = EV_REPORT, .peer = A };
    event.as.report = (struct report){
        .key = first,
        .first_seq = seq,
        .points = { .len = 1,
                    .names = &name,
                    .names_len = 1,
                    .name = &index,
                    .step = &number,
                    .time_ms = &number,
                    .value = &value },
        .posted = &ticket,
        .posted_len = 1,
    };
    rig_step(rig, event);
}

static void answered_when_the_agent_reported_them(void **)
{
    struct rig rig;
    start(&rig);
    assert_int_equal(post(&rig), 0);
    assert_int_equal(rig.reply_code, ERR_NOTFOUND); /* nothing runs yet */
    rig_started(&rig, A, first, 1);
    uint64_t ticket = post(&rig);
    assert_int_not_equal(ticket, 0);
    assert_int_equal(rig.reply_code, WAITING);
    report(&rig, 9, ticket); /* behind a gap: it is not recorded */
    assert_int_equal(rig.reply_code, WAITING);
    report(&rig, 2, ticket + 1);
    assert_int_equal(rig.reply_code, WAITING);
    report(&rig, 3, ticket);
    assert_int_equal(rig.reply_code, ERR_OK);
    rig_fini(&rig);
}

static void a_trial_that_ended_meanwhile_is_said(void **)
{
    struct rig rig;
    start(&rig);
    rig_started(&rig, A, first, 1);
    post(&rig);
    rig_ended(&rig, A, first, 2, END_FAILED);
    assert_int_equal(rig.reply_code, ERR_NOTFOUND);
    rig_fini(&rig);
}

static void an_agent_that_is_away_is_asked_again_later(void **)
{
    struct rig rig;
    start(&rig);
    rig_started(&rig, A, first, 1);
    post(&rig);
    rig_step(&rig, (struct event){ .kind = EV_PEER_LOST, .peer = A });
    assert_int_equal(rig.reply_code, ERR_AGAIN);
    assert_int_equal(post(&rig), 0);
    assert_int_equal(rig.reply_code, ERR_AGAIN);
    rig_fini(&rig);
}

/* A ticket in a report that the agent had spooled before the coordinator was killed. */
static void tickets_of_former_processes_mean_nothing(void **)
{
    struct rig rig;
    start(&rig);
    rig_started(&rig, A, first, 1);
    uint64_t old = post(&rig);
    rig_advance(&rig, 1);
    rig_restart(&rig);
    struct held_attempt held = {
        .key = first, .started = true, .next_seq = 3, .boot = 1
    };
    rig_hello_held(&rig, A, "a", 1, 1, &held, 1);
    uint64_t ticket = post(&rig);
    assert_int_not_equal(ticket, 0);
    report(&rig, 2, old);
    assert_int_equal(rig.reply_code, WAITING);
    report(&rig, 3, ticket);
    assert_int_equal(rig.reply_code, ERR_OK);
    rig_fini(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(answered_when_the_agent_reported_them),
        cmocka_unit_test(a_trial_that_ended_meanwhile_is_said),
        cmocka_unit_test(an_agent_that_is_away_is_asked_again_later),
        cmocka_unit_test(tickets_of_former_processes_mean_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
