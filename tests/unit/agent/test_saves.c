/* SPDX-License-Identifier: Apache-2.0 */
/* test_saves.c – which file is the checkpoint, when a save is complete, and what
 * undoing one changes. tests/sim/saves/ tests the engine as a whole. */
#include "agent/files/trial_manifest.h"
#include "agent/saves/engine/internal.h"

#include <stdlib.h>

#include "tests/lib/test.h"

#define MIB           ((uint64_t)1 << 20)
#define AUTO_MANIFEST CLEANUP(trial_manifest_fini)

/* Words are NAME, NAME@SECOND or, for an open file, NAME@SECOND!. Without a second, the
 * files are listed oldest first. Names without a dot are directories. */
static struct trial_manifest files_of(const char *words)
{
    struct trial_manifest manifest = { .workdir = NULL };
    struct str rest = str_from(words);
    for (struct str word; rest.len > 0 && str_split_next(&rest, ' ', &word);) {
        size_t len = str_chr(word, '@');
        AUTO_FREE char *name = mem_strndup(word.ptr, len);
        struct trial_file *file =
            manifest_add_file(&manifest, PLACE_PROJECT, name, name, FILE_CREATED);
        int64_t second = len < word.len ? strtoll(word.ptr + len + 1, NULL, 10)
                                        : (int64_t)manifest.files.len;
        file->is_directory = strchr(text_base_name(name), '.') == NULL;
        file->content = file->is_directory ? NULL : mem_strdup(name);
        file->is_open = str_ends(word, STR_LIT("!"));
        file->modified_ns = second * MS_PER_S * NS_PER_MS;
    }
    return manifest;
}

static void expect_files(trial_files files, const char *expected)
{
    AUTO_STRBUF struct strbuf words = STRBUF_INIT(SIZE_MAX / 2);
    for (size_t i = 0; i < files.len; i++) {
        const struct trial_file *file = files.ptr[i];
        strbuf_addf(&words, "%s%s", i > 0 ? " " : "", file->name);
        if (!file->is_directory) {
            strbuf_addf(&words, "@%d%s",
                        (int)(file->modified_ns / NS_PER_MS / MS_PER_S),
                        file->is_open ? "!" : "");
        }
    }
    assert_string_equal(strbuf_cstr(&words), expected);
}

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
    { "epoch_2.pt@2 epoch_3.pt@3!", NULL, "epoch_2.pt" },
    { "last.pt@1!", "last.pt", "last.pt" },
};

static void test_latest_checkpoint(void **)
{
    for (size_t i = 0; i < ARRAY_LEN(latest_rows); i++) {
        AUTO_MANIFEST struct trial_manifest manifest = files_of(latest_rows[i].files);
        const struct trial_file *latest =
            latest_checkpoint(manifest.files, latest_rows[i].pattern);
        assert_string_equal(latest != NULL ? latest->name : "none",
                            latest_rows[i].latest);
    }
}

static void test_logs(void **)
{
    assert_true(path_is_log("checkpoints/events.out.tfevents.1700000000.node.1.0"));
    assert_true(path_is_log("wandb/run-1/files/wandb-summary.json"));
    assert_true(path_is_log("out/train_log.txt"));
    assert_false(path_is_log("wandb/run-1/files/model.pt"));
    assert_false(path_is_log("logs/state.json"));
}

static void watch_fini(struct save_watch *watch)
{
    vec_fini(&watch->files);
}

/* One poll, half a second after the last. Open files have that size. */
static bool is_due(struct save_watch *watch, const char *words, uint64_t size)
{
    AUTO_MANIFEST struct trial_manifest manifest = files_of(words);
    for (size_t i = 0; i < manifest.files.len; i++) {
        manifest.files.ptr[i]->size = manifest.files.ptr[i]->is_open ? size : 0;
    }
    bool due = save_watch_step(watch, manifest.files, 500);
    watch->saved = due ? watch->version : watch->saved;
    return due;
}

static void test_snapshot_waits_for_a_pause(void **)
{
    CLEANUP(watch_fini) struct save_watch watch = { .saved = 0 };
    for (uint64_t i = 1; i < 1000; i++) { /* a save of several minutes */
        assert_false(is_due(&watch, "state.bin@1!", i * MIB));
    }
    assert_false(is_due(&watch, "state.bin@2", 0));
    assert_true(is_due(&watch, "state.bin@2", 0));
    assert_false(is_due(&watch, "state.bin@2", 0));
}

static void test_constant_writing_gets_snapshots(void **)
{
    CLEANUP(watch_fini) struct save_watch watch = { .saved = 0 };
    for (int polls = 1; polls <= 6; polls++) {
        AUTO_FREE char *words = mem_printf("last.pt@%d", polls);
        assert_int_equal(is_due(&watch, words, 0), polls == 6);
    }
}

static void test_busy_log_is_no_save(void **)
{
    CLEANUP(watch_fini) struct save_watch watch = { .saved = 0 };
    uint64_t polls = 1;
    while (polls < 100 && !is_due(&watch, "results.txt@1!", polls * 250000)) {
        polls++;
    }
    assert_int_equal(polls, 42); /* 10 s, and a second for each megabyte */
}

static void test_buffer_delays_no_snapshot(void **)
{
    CLEANUP(watch_fini) struct save_watch watch = { .saved = 0 };
    assert_false(is_due(&watch, "history.h5@1!", MIB));
    assert_false(is_due(&watch, "history.h5@1! last.pt@2!", MIB));
    assert_false(is_due(&watch, "history.h5@1! last.pt@3", MIB));
    assert_true(is_due(&watch, "history.h5@1! last.pt@3", MIB));
    assert_false(is_due(&watch, "history.h5@4! last.pt@3", MIB));
}

static void test_snapshot_waits_for_all_shards(void **)
{
    CLEANUP(watch_fini) struct save_watch watch = { .saved = 0 };
    assert_false(is_due(&watch, "a.pt@1! b.pt@1!", MIB));
    for (int i = 0; i < 10; i++) {
        assert_false(is_due(&watch, "a.pt@2 b.pt@2!", MIB));
    }
}

static const struct {
    const char *base, *live, *result;
} rollback_rows[] = {
    /* in place; the log stays */
    { "a.pt@1 b.pt@2 x.log@2", "a.pt@50 b.pt@51! x.log@51", "a.pt@1 b.pt@2 x.log@51" },
    { "a.pt@1 b.pt@2", "a.pt@50 b.pt@2", "a.pt@1 b.pt@2" },
    { "best.pt@1 last.pt@2", "best.pt@1 last.pt@50", "best.pt@1 last.pt@50" },
    /* a numbered checkpoint records the best score, so it goes with the best model */
    { "1.pt@1 best.pt@2", "1.pt@1 2.pt@50 best.pt@51!", "1.pt@1 best.pt@2" },
    { "best.pt@1 1.pt@2", "best.pt@50 1.pt@2", "best.pt@1 1.pt@2" },
    { "best.pt@1 1.pt@2", "best.pt@50 1.pt@2 2.pt@51", "best.pt@50 1.pt@2 2.pt@51" },
    /* closed checkpoints stay, even without a snapshot */
    { "1.pt@1", "1.pt@1 2.pt@2 3.pt@3!", "1.pt@1 2.pt@2" },
    { "", "out out/1.pt@1 out/2.pt@2!", "out out/1.pt@1 out/2.pt@2!" },
    { "last.pt@1", "last.pt@50 last.tmp@60!", "last.pt@50 last.tmp@60!" },
    { "h.h5@1! last.pt@1", "h.h5@60! last.pt@50", "h.h5@60! last.pt@50" },
    /* a directory for each save, of which the program had removed the old one */
    { "c-1 c-1/a.pt@1", "c-2 c-2/a.pt@2 c-2/state.json@3!", "c-1 c-1/a.pt@1" },
    /* nothing is restored through a file or link that has replaced a directory */
    { "o.d/a.pt@1", "o.d@2 b.pt@3!", "o.d@2" },
};

static void test_rollback(void **)
{
    for (size_t i = 0; i < ARRAY_LEN(rollback_rows); i++) {
        AUTO_MANIFEST struct trial_manifest base = files_of(rollback_rows[i].base);
        AUTO_MANIFEST struct trial_manifest live = files_of(rollback_rows[i].live);
        CLEANUP(rollback_fini) struct rollback rollback = {};
        rollback_plan(base.files, (struct listing){ live.files, false },
                      find_cut(base.files, live.files, false), &rollback);
        expect_files(rollback.result, rollback_rows[i].result);
    }
}

/* Other open files are logs when a program is stopped between two saves. */
static void test_stop_undoes_an_emptied_file(void **)
{
    AUTO_MANIFEST struct trial_manifest base = files_of("state.json@1");
    AUTO_MANIFEST struct trial_manifest live = files_of("state.json@2!");
    AUTO_MANIFEST struct trial_manifest saved = files_of("state.json@2! last.pt@3");
    ASSERT(base.files.ptr != nullptr);
    base.files.ptr[0]->size = 10;
    assert_int_equal(find_cut(base.files, live.files, true).scope, ROLLBACK_SAVE);
    assert_int_equal(find_cut(base.files, saved.files, true).scope, ROLLBACK_NOTHING);
    live.files.ptr[0]->size = 5;
    assert_int_equal(find_cut(base.files, live.files, true).scope, ROLLBACK_NOTHING);
}

static void test_fallback_omits_the_cut_save(void **)
{
    AUTO_MANIFEST struct trial_manifest given = files_of(
        "o o/c-1 o/c-1/s o/c-1/s/b.pt@1 o/c-2 o/c-2/a.pt@2 o/c-2/s o/c-2/s/b.pt@3! "
        "o/h.h5@3! o/x.log@3!");
    AUTO_VEC trial_files whole = files_without_cut(given.files);
    expect_files(whole, "o o/c-1 o/c-1/s o/c-1/s/b.pt@1 o/x.log@3!");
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

static void test_step_is_finished_by_its_report(void **)
{
    for (size_t i = 0; i < ARRAY_LEN(step_rows); i++) {
        struct step_watch watch = { .reports = 0 };
        struct save_watch now = { .saved = 0 };
        struct reports reports = { .step_ms = 4000 };
        for (const char *check = step_rows[i].checks; *check != '\0'; check++) {
            now.seen.models += *check == 'S' || *check == 'B';
            reports.count += *check == 'R' || *check == 'B';
            step_watch_step(&watch, &now, reports, 500);
        }
        if (watch.is_unfinished != step_rows[i].is_unfinished) {
            fail_msg("after %s", step_rows[i].checks);
        }
    }
}

static void test_skipped_step(void **)
{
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

static enum stop_action
stop_at(struct stop_watch *watch, uint64_t bytes, bool has_model, int64_t elapsed_ms)
{
    return stop_watch_step(
        watch, (struct stop_sample){ { bytes, has_model }, .elapsed_ms = elapsed_ms });
}

static void test_stop_waits_for_saves_only(void **)
{
    struct stop_watch watch = { .bytes = 0 };
    assert_int_equal(stop_at(&watch, 4096, false, 20), STOP_TERMINATES);
    assert_int_equal(stop_at(&watch, MIB, false, 20), STOP_WAITS);
    assert_int_equal(stop_at(&watch, MIB, true, 5000), STOP_WAITS);
    assert_int_equal(stop_at(&watch, MIB, true, 5000), STOP_TERMINATES);
    const struct stop_sample late = { { 2 * MIB, true }, .is_overdue = true };
    assert_int_equal(stop_watch_step(&watch, late), STOP_CUTS_SAVE);
}

static void test_stop_waits_for_the_signalled_save(void **)
{
    struct stop_watch watch = { .grace_ms = 1000, .has_signal = true };
    assert_int_equal(stop_at(&watch, 0, false, 20), STOP_SIGNALS);
    assert_int_equal(stop_at(&watch, 0, false, 900), STOP_WAITS);
    assert_int_equal(stop_at(&watch, MIB, true, 900), STOP_WAITS);
    assert_int_equal(stop_at(&watch, 0, false, 20), STOP_WAITS);
    assert_int_equal(stop_at(&watch, 0, false, 60), STOP_TERMINATES);
}

static void test_first_unsaved_step(void **)
{
    static const struct {
        const char *files;
        int64_t step;
    } rows[] = {
        { "last.ckpt@41", 0 },
        { "best.ckpt@21 metrics.csv@41", 7 },
        { "best.ckpt@21 last.ckpt@41", 0 },
        { "epoch_3.ckpt@31 epoch_4.ckpt@41!", 8 },
        { "given.ckpt@1", 5 },
        { "last.ckpt@25", 0 }, /* between two reports */
        { "state.json@21", 0 },
    };
    struct timed_report all[] = {
        { 5, 10000, 4 }, { 6, 20000, 1 }, { 7, 30000, 2 }, { 8, 40000, 3 }
    };
    const report_list reports = { .ptr = all, .len = ARRAY_LEN(all) };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        AUTO_MANIFEST struct trial_manifest manifest = files_of(rows[i].files);
        assert_int_equal(
            first_unsaved_step(manifest.files, reports, 2000, (struct save_lead){}),
            rows[i].step);
    }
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
        TEST(test_buffer_delays_no_snapshot),
        TEST(test_snapshot_waits_for_all_shards),
        TEST(test_rollback),
        TEST(test_stop_undoes_an_emptied_file),
        TEST(test_fallback_omits_the_cut_save),
        TEST(test_stop_waits_for_the_signalled_save),
        TEST(test_skipped_step),
        TEST(test_first_unsaved_step),
        TEST(test_stop_waits_for_saves_only),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
