/* SPDX-License-Identifier: Apache-2.0 */
/* test_save_plan.c – which file is the checkpoint, and when a save is complete. */
#include "agent/files/save_plan.h"

#include "tests/lib/test.h"

#define MIB ((uint64_t)1 << 20)

/* The files are listed oldest first; those without a dot are directories. */
static const struct {
    const char *files, *pattern, *latest;
} latest_rows[] = {
    { "out/checkpoint.pth.tar out/model_best.pth.tar", NULL, "out/checkpoint.pth.tar" },
    { "last.pt epoch_3.pt best.pt log.txt", NULL, "last.pt" },
    { "epoch_2.pt epoch_3.pt best.pt", NULL, "epoch_3.pt" },
    { "checkpoint.pth checkpoint_ema.pth", NULL, "checkpoint.pth" },
    { "best.pt metrics.csv", NULL, "best.pt" },
    { "ckpt.pt ckpt.pt.tmp", NULL, "ckpt.pt" },
    { "monday/checkpoint.pt friday/checkpoint.pt", NULL, "friday/checkpoint.pt" },
    { "checkpoints/hparams.yaml checkpoints/train.log", NULL, "none" },
    { "out/checkpoint-90 out/checkpoint-100 out/checkpoint-100/a.pt", "checkpoint-*",
      "out/checkpoint-100" },
    { ".runs/a/state.json b/state.json", "a/state.json", ".runs/a/state.json" },
    { "last.pt", "*.ckpt", "none" },
};

static void test_latest_checkpoint(void **state)
{
    UNUSED(state);
    for (size_t i = 0; i < ARRAY_LEN(latest_rows); i++) {
        CLEANUP(trial_manifest_fini)
        struct trial_manifest manifest = { .workdir = NULL };
        struct str rest = str_from(latest_rows[i].files);
        for (struct str word; str_split_next(&rest, ' ', &word);) {
            AUTO_FREE char *name = mem_strndup(word.ptr, word.len);
            struct trial_file *file =
                manifest_add_file(&manifest, PLACE_PROJECT, name, name, FILE_CREATED);
            file->content = strchr(name, '.') != NULL ? mem_strdup(name) : NULL;
            file->modified.tv_sec = (time_t)manifest.files.len;
        }
        const struct trial_file *latest =
            latest_checkpoint(&manifest, latest_rows[i].pattern);
        assert_string_equal(latest != NULL ? latest->name : "none",
                            latest_rows[i].latest);
    }
}

static void test_logs(void **state)
{
    UNUSED(state);
    assert_true(path_is_log("checkpoints/events.out.tfevents.1700000000.node.1.0"));
    assert_true(path_is_log("wandb/run-1/files/wandb-summary.json"));
    assert_true(path_is_log("out/train_log.txt"));
    assert_false(path_is_log("wandb/run-1/files/model.pt"));
    assert_false(path_is_log("logs/state.json"));
}

static void test_snapshot_waits_for_a_pause(void **state)
{
    UNUSED(state);
    struct save_watch watch = { .saved = 0 };
    for (uint64_t i = 1; i < 1000; i++) { /* a save of several minutes */
        struct save_summary growing = { i, .is_writing = true, .open_bytes = i * MIB };
        assert_int_equal(save_watch_step(&watch, growing, 500), SAVE_WAIT);
    }
    const struct save_summary closed = { .digest = 1000 };
    assert_int_equal(save_watch_step(&watch, closed, 500), SAVE_WAIT);
    assert_int_equal(save_watch_step(&watch, closed, 500), SAVE_SNAPSHOT);
    watch.saved = closed.digest;
    assert_int_equal(save_watch_step(&watch, closed, 500), SAVE_WAIT);
}

static void test_constant_writing_gets_snapshots(void **state)
{
    UNUSED(state);
    struct save_watch watch = { .saved = 0 };
    struct save_summary now = { .digest = 1 };
    while (now.digest < 100 && save_watch_step(&watch, now, 500) != SAVE_SNAPSHOT) {
        now.digest++;
    }
    assert_int_equal(now.digest, 6);
    now.is_writing = true; /* a log with an unusual name */
    while (now.open_bytes < 100 && save_watch_step(&watch, now, 1000) == SAVE_WAIT) {
        now.open_bytes++;
    }
    assert_int_equal(now.open_bytes, 10);
    assert_int_equal(save_watch_step(&watch, now, 0), SAVE_IGNORE_OPEN);
}

static void test_busy_log_is_no_save(void **state)
{
    UNUSED(state);
    struct save_watch watch = { .saved = 0 };
    struct save_summary now = { .is_writing = true };
    while (now.digest < 100 && save_watch_step(&watch, now, 1000) == SAVE_WAIT) {
        now.open_bytes = ++now.digest * 500000;
    }
    assert_int_equal(now.digest, 20);
}

/* One character for each check: a save, a report, both, or nothing. */
static const struct {
    const char *checks;
    bool is_unfinished;
} step_rows[] = {
    { "....S..", true },          { "....S...R", true }, /* its best model may follow */
    { "....S...RSSSSSS", true },  { "....S...RSSSSSS.", false },
    { "....S...R....", false },   { "....S..R......S", true },
    { "....B", false },           { "....RS", false },
    { "....B......R.S.", false }, { "....S...S", false },
    { "....R......SSSS.", true }, { "....S..RR", false },
    { "....SR", false }, /* a report that was read late */
};

static void test_step_is_finished_by_its_report(void **state)
{
    UNUSED(state);
    for (size_t i = 0; i < ARRAY_LEN(step_rows); i++) {
        struct step_watch watch = { .reports = 0 };
        struct save_summary now = { .digest = 0 };
        struct reports reports = { .step_ms = 4000 };
        for (const char *check = step_rows[i].checks; *check != '\0'; check++) {
            now.models += *check == 'S' || *check == 'B';
            reports.count += *check == 'R' || *check == 'B';
            step_watch_step(&watch, now, reports, 500);
        }
        if (watch.is_unfinished != step_rows[i].is_unfinished) {
            fail_msg("after %s", step_rows[i].checks);
        }
    }
}

static void test_skipped_step(void **state)
{
    UNUSED(state);
    struct first_report report = { .step = 5, .gap_step = 5, .has_step = true };
    assert_true(first_report_skips_a_step(report));
    report = (struct first_report){ 4, 5, true, true, .early_saves = 1 };
    assert_false(first_report_skips_a_step(report));
    report.step = 6; /* after two interruptions */
    assert_true(first_report_skips_a_step(report));
    report.has_step = false;
    assert_true(first_report_skips_a_step(report));
    report.early_saves = 0; /* it evaluates after it has resumed */
    assert_false(first_report_skips_a_step(report));
}

static void test_stop_waits_for_saves_only(void **state)
{
    UNUSED(state);
    struct pause_watch watch = { .bytes = 0 };
    assert_false(pause_watch_step(&watch, (struct open_files){ 4096, false }, 20));
    assert_true(pause_watch_step(&watch, (struct open_files){ MIB, false }, 20));
    assert_true(pause_watch_step(&watch, (struct open_files){ MIB, true }, 5000));
    assert_false(pause_watch_step(&watch, (struct open_files){ MIB, true }, 5000));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_latest_checkpoint),
        TEST(test_logs),
        TEST(test_busy_log_is_no_save),
        TEST(test_snapshot_waits_for_a_pause),
        TEST(test_constant_writing_gets_snapshots),
        TEST(test_step_is_finished_by_its_report),
        TEST(test_skipped_step),
        TEST(test_stop_waits_for_saves_only),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
