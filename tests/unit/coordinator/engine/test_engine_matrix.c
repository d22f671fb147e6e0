/* SPDX-License-Identifier: Apache-2.0 */
/* test_engine_matrix.c – the cells of a matrix are steered, scheduled and announced as
 * one sweep. */
#include "tests/lib/engine_rig.h"

#include "coordinator/engine/selection.h"
#include "core/matrix_tags.h"
#include "core/step_tags.h"
#include "tests/lib/test.h"

#define PARENT "abcdef0123456789abcdef0123456789"
#define BODY                                                                           \
    "sweep: 1\ncommand: 'true {n}'\nobjective: {metric: acc, goal: min}\n"             \
    "space: {n: {int: [0, 100000]}}\n"
#define NOTIFY "notify: {on: [finished, paused, stopped], command: x}\n"
#define POOL   "pools: [{name: p, kind: slurm, max_jobs: 4}]\n"

/* Only relabels the sweep `id`, if that is given. */
static void submit_as(struct rig *rig,
                      const char *id,
                      const char *value,
                      unsigned trials,
                      const char *more)
{
    AUTO_FREE char *text =
        mem_printf(BODY "name: m.%s\nbudget: {trials: %u}\n%s", value, trials, more);
    const struct rec_note tags[] = { { .name = TAG_STEP_PARENT, .value = PARENT },
                                     { .name = TAG_CELL_OF, .value = "m" },
                                     { .name = TAG_CELL, .value = value } };
    struct event event = { .kind = EV_SUBMIT, .token = 1 };
    event.as.submit = (struct ev_submit){ .text = text,
                                          .text_len = strlen(text),
                                          .source = "m.yaml",
                                          .directory = "/",
                                          .cell = id,
                                          .only_relabels = id != NULL,
                                          .origin = { NULL, tags, ARRAY_LEN(tags) } };
    event.as.submit.run_id = run_id_from_bytes(
        (const uint8_t[16]){ (uint8_t)value[0], (uint8_t)rig->records.len });
    rig_step(rig, event);
    if (rig->reply_code != ERR_OK) {
        fail_msg("%s", rig->reply);
    }
}

static void
submit_cell(struct rig *rig, const char *value, unsigned trials, const char *more)
{
    submit_as(rig, NULL, value, trials, more);
}

static struct sweep_summary summary_of(const struct rig *rig, const char *ref)
{
    AUTO_SWEEP_SELECTION struct sweep_selection found =
        engine_select(rig->engine, rig_summary(rig, ref).sweep, ref);
    return found.summary;
}

/* Ends the n-th attempt after a second. Those of the sweep `failing` fail. */
static bool end_attempt(struct rig *rig, size_t n, uint32_t failing)
{
    const struct message *assign = rig_message(rig, TO_AGENT_ASSIGN, n);
    if (assign == NULL) {
        return false;
    }
    struct attempt_key key = assign->as.assign.key;
    rig_advance(rig, 1000);
    rig_whole(rig, 1, key, key.sweep == failing ? "other" : "acc", 0.5);
    return true;
}

static uint32_t finished(const struct rig *rig, const char *ref)
{
    return summary_of(rig, ref).counts[TRIAL_FINISHED];
}

static void test_requests_reach_the_current_cells(void **)
{
    struct rig rig;
    const struct rec_note removed = { .name = TAG_CELL_REMOVED, .value = "true" };
    rig_init(&rig);
    submit_cell(&rig, "a", 1, "");
    submit_cell(&rig, "b", 2, "");
    submit_cell(&rig, "c", 4, "");
    rig_step(&rig, (struct event){ .kind = EV_STEER,
                                   .as.steer = { .verb = STEER_STOP,
                                                 .sweep = "m.a",
                                                 .origin = { NULL, &removed, 1 } } });
    rig_steer(&rig, STEER_PAUSE, "last");
    assert_string_equal(rig.reply,
                        "{\"id\":\"" PARENT "\",\"name\":\"m\",\"status\":\"ok\","
                        "\"state\":\"paused\",\"cells\":2,\"cells_done\":0}");
    rig_restart(&rig);
    assert_int_equal(summary_of(&rig, "abcdef").trials_total, 6);
    rig_steer(&rig, STEER_RESUME, PARENT);
    assert_int_equal(summary_of(&rig, "m.a").state, SWEEP_STOPPED);
    assert_int_equal(summary_of(&rig, "m.c").state, SWEEP_RUNNING);
    rig_steer(&rig, STEER_EDIT, "m");
    assert_int_equal(rig.reply_code, ERR_USAGE);
    submit_cell(&rig, "a", 1, "");
    assert_int_equal(summary_of(&rig, "m").trials_total, 7);
    rig_steer(&rig, STEER_STOP, "m");
    rig_steer(&rig, STEER_PAUSE, "m");
    assert_int_equal(rig.reply_code, ERR_STATE);

    struct run_id id = summary_of(&rig, "m.b").run_id;
    assert_int_equal(engine_remove_begin(rig.engine, PARENT, true, NULL), ERR_OK);
    engine_remove_end(rig.engine, false);
    assert_int_equal(engine_remove_begin(rig.engine, PARENT, false, NULL), ERR_OK);
    engine_remove_end(rig.engine, true);
    assert_int_equal(engine_remove_begin(rig.engine, id.hex, true, NULL), ERR_OK);
    engine_remove_end(rig.engine, true);
    assert_int_equal(summary_of(&rig, "m").trials_total, 5);
    rig_fini(&rig);
}

static void test_cells_advance_evenly_on_one_share(void **)
{
    struct rig rig;
    rig_init(&rig);
    submit_cell(&rig, "a", 10, "");
    submit_cell(&rig, "b", 20, "");
    submit_cell(&rig, "c", 30, "");
    rig_submit(&rig, BODY "name: other\nbudget: {trials: 100}\n");
    rig_hello(&rig, 1, "a", 1, 1);
    for (size_t n = 0; n < 60; n++) {
        assert_true(end_attempt(&rig, n, 0));
    }
    assert_int_equal(finished(&rig, "other"), 30);
    assert_int_equal(finished(&rig, "m.a"), 5);
    assert_int_equal(finished(&rig, "m.b"), 10);
    assert_int_equal(finished(&rig, "m.c"), 15);

    rig_steer(&rig, STEER_STOP, "other");
    submit_cell(&rig, "d", 10, "");
    rig_clear(&rig);
    rig_restart(&rig);
    rig_hello(&rig, 1, "a", 2, 1);
    for (size_t n = 0; n < 5; n++) {
        assert_true(end_attempt(&rig, n, 0));
    }
    assert_int_equal(finished(&rig, "m.d"), 5); /* it catches up first */
    rig_fini(&rig);
}

static void test_one_notification_despite_a_failing_cell(void **)
{
    struct rig rig;
    rig_init(&rig);
    rig_hello(&rig, 1, "a", 1, 1);
    submit_cell(&rig, "a", 1, NOTIFY);
    assert_true(end_attempt(&rig, 0, 0)); /* before the others are submitted */
    submit_cell(&rig, "b", 20, NOTIFY);
    submit_cell(&rig, "c", 20, NOTIFY);
    for (size_t n = 1; summary_of(&rig, "m").state == SWEEP_RUNNING; n++) {
        assert_int_equal(rig.notices.len, 0);
        assert_true(end_attempt(&rig, n, 2));
    }
    assert_int_equal(finished(&rig, "m"), 21);
    assert_int_equal(rig.notices.len, 1);
    assert_int_equal(rig.notices.ptr[0].event, NOTIFY_PAUSED);
    rig_clear(&rig);
    rig_restart(&rig);
    rig_advance(&rig, 5000);
    assert_int_equal(rig.notices.len, 0);
    rig_steer(&rig, STEER_RETRY, "m");
    assert_non_null(strstr(rig.reply, "\"trials\":[\"m.b/0\"]"));
    rig_fini(&rig);
}

static void test_sizes_share_one_pool(void **)
{
    struct rig rig;
    rig_init(&rig);
    submit_cell(&rig, "a", 10, POOL "run: {resources: {memory: 1GiB}}\n");
    submit_cell(&rig, "b", 20, POOL "run: {resources: {memory: 1GiB}}\n");
    submit_cell(&rig, "c", 10, POOL "run: {resources: {memory: 8GiB}}\n");
    struct pool *pool = engine_pools(rig.engine)->list.ptr[0];
    pool->proven = true;
    for (size_t i = 0; i < rig.calls.len; i++) {
        const struct pool_call *call = rig.calls.ptr[i];
        rig_step(&rig, (struct event){ .kind = EV_POOL_SAID,
                                       .as.pool_said = { .pool = call->pool,
                                                         .call = call->call,
                                                         .jobs = call->jobs.ptr,
                                                         .jobs_len = call->jobs.len,
                                                         .ok = true,
                                                         .text = "" } });
    }
    const uint64_t gibibytes[] = { 1, 8, 1, 1 };
    assert_int_equal(engine_pools(rig.engine)->list.len, 1);
    assert_int_equal(pool->jobs.len, ARRAY_LEN(gibibytes));
    for (size_t i = 0; i < ARRAY_LEN(gibibytes); i++) {
        assert_int_equal(pool->jobs.ptr[i]->size.memory_bytes >> 30, gibibytes[i]);
    }
    rig_steer(&rig, STEER_STOP, "m.a");
    rig_advance(&rig, POOL_TICK_MS);
    assert_false(pool->unused);
    rig_fini(&rig);
}

static void test_labels_are_swapped_across_a_restart(void **)
{
    struct rig rig;
    rig_init(&rig);
    submit_cell(&rig, "a", 1, "");
    submit_cell(&rig, "b", 2, "");
    struct run_id first = summary_of(&rig, "m.a").run_id;
    struct run_id second = summary_of(&rig, "m.b").run_id;
    submit_as(&rig, first.hex, "b", 9, "");
    rig_restart(&rig);
    assert_int_equal(summary_of(&rig, "m").trials_total, 1);
    assert_int_equal(summary_of(&rig, "m.b").trials_total, 1);
    submit_as(&rig, second.hex, "a", 9, "");
    assert_int_equal(summary_of(&rig, "m").trials_total, 3);
    assert_int_equal(summary_of(&rig, "m.a").trials_total, 2);
    rig_fini(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_requests_reach_the_current_cells),
        cmocka_unit_test(test_cells_advance_evenly_on_one_share),
        cmocka_unit_test(test_one_notification_despite_a_failing_cell),
        cmocka_unit_test(test_sizes_share_one_pool),
        cmocka_unit_test(test_labels_are_swapped_across_a_restart),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
