/* SPDX-License-Identifier: Apache-2.0 */
/* test_engine_losers.c – the work that is saved on trials that cannot win. */
#include <string.h>

#include "base/mem.h"
#include "tests/unit/coordinator/engine/stop_rig.h"

/* Trial 0 has finished with 0.8, after 0.7 at step 2. */
static void begin_with_a_result(struct rig *rig, const char *more)
{
    AUTO_FREE char *text = mem_printf(
        "sweep: 1\nname: s\ncommand: 'true {n}'\nspace: {n: {int: [0, 100000]}}\n"
        "objective: {metric: acc, goal: max, read: best}\nbudget: {trials: 2}\n"
        "run: {checkpoint: {path: /shared}, retry: {backoff: 0s}}\n%s",
        more);
    rig_init_with(rig, &pruner_registry_all);
    rig_submit(rig, text);
    rig_hello(rig, 1, "a", 1, 2);
    points(rig, key(0, 1), "acc", 2, (const double[]){ 0.7, 0.8 }, 2);
    ended(rig, key(0, 1), END_EXITED);
}

static void only_losers_discard_their_files(void **)
{
    static const struct {
        const char *more;
        double best;
        bool discards;
    } cases[] = {
        { "}\nkeep_files: {best: 1}", 0.5, true },
        { "}\nkeep_files: {best: 1}", 0.9, false },
        { "}\nkeep_files: {best: 2}", 0.5, false },
        { "}\nkeep_files: {best: 1}\nartifacts: [a.pt]", 0.5, false },
        { ", mode: promote}\nkeep_files: {best: 1}", 0.5, false },
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct rig rig;
        AUTO_FREE char *more =
            mem_printf("stop: {pruner: asha, min: 2, eta: 2%s", cases[i].more);
        begin_with_a_result(&rig, more);
        rig_clear(&rig);
        points(&rig, key(1, 1), "acc", 1, (const double[]){ cases[i].best, 0.1 }, 2);
        assert_int_equal(rig_message(&rig, TO_AGENT_STOP, 0)->as.stop.discards_files,
                         cases[i].discards);
        rig_fini(&rig);
    }
}

static void only_a_contender_is_rerun_for_a_gap(void **)
{
    for (int is_close = 0; is_close < 2; is_close++) {
        struct rig rig;
        begin_with_a_result(&rig, "");
        rig_started(&rig, 1, key(1, 1), 1);
        points(&rig, key(1, 1), "acc", 0, (const double[]){ 0.3, 0.4 }, 2);
        ended(&rig, key(1, 1), END_LOST);
        struct report start = { .key = key(1, 2),
                                .first_seq = 1,
                                .has_started = true,
                                .started.resumed = true };
        rig_step(&rig,
                 (struct event){ .kind = EV_REPORT, .peer = 1, .as.report = start });
        point(&rig, key(1, 2), 5, is_close ? 0.7 : 0.5);
        ended(&rig, key(1, 2), END_EXITED);
        assert_int_equal(last_record(&rig, REC_ENDED)->as.ended.from_scratch, is_close);
        assert_non_null(strstr(last_record(&rig, REC_ENDED)->cause, "were lost"));
        rig_fini(&rig);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(only_losers_discard_their_files),
        TEST(only_a_contender_is_rerun_for_a_gap),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
