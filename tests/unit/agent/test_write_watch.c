/* SPDX-License-Identifier: Apache-2.0 */
/* test_write_watch.c – which writes of trials to one directory are reported. */
#include <fcntl.h>
#include <sys/stat.h>

#include "agent/files/write_watch.h"
#include "base/bits.h"
#include "base/text.h"
#include "tests/lib/test.h"

#define TRIALS     3
#define SWEEP_ID   "0123456789abcdef0123456789abcdef"
#define CHECKPOINT SWEEP_ID "/last.pt"

static const struct {
    const char *writes[TRIALS]; /* NAME=CONTENT… before the end of each trial */
    const char *reported;
} cases[] = {
    { { "model.pkl=a", "model.pkl=b", "model.pkl=c" }, "model.pkl" },
    { { "net18.pt=aa s.pt=a", "net18.pt=bb s.pt=b", "net18.pt=cc s.pt=c" },
      "net18.pt" },
    { { "0.pt=a", "1.pt=b", "2.pt=c" }, "" },
    { { CHECKPOINT "=a", CHECKPOINT "=b", CHECKPOINT "=c" }, "" },
    { { "red.pt=a slow.pt=1", "blue.pt=b slow.pt=2", "slow.pt=3" }, "" },
    { { "download.gz=a", "", "" }, "" },
    { { "rows.csv=a", "rows.csv=ab", "rows.csv=abc" }, "" },
    { { "classes.txt=a", "classes.txt=a", "classes.txt=a" }, "" },
    { { "train.py=a .swp=a runs.db=a", "train.py=b .swp=b runs.db=b", "" }, "" },
};

static void write_files(struct tmpdir *dir, struct str writes, time_t now)
{
    const struct timespec times[] = { { now, 0 }, { now, 0 } };
    struct str one;
    while (writes.len > 0 && str_split_next(&writes, ' ', &one)) {
        AUTO_FREE char *name = mem_strndup(one.ptr, one.len);
        size_t len = strcspn(name, "=");
        name[len] = '\0';
        const char *path = tmpdir_write(dir, name, name + len + 1);
        assert_int_equal(utimensat(AT_FDCWD, path, times, 0), 0);
    }
}

static void test_cases(void **)
{
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        AUTO_TMPDIR struct tmpdir dir;
        tmpdir_init(&dir);
        assert_int_equal(mkdir(tmpdir_path(&dir, SWEEP_ID), 0700), 0);
        AUTO_STRBUF struct strbuf reported = STRBUF_INIT(1024);
        struct map_u64 watches = {};
        struct write_watch *watch = write_watch_of(&watches, 1);
        for (time_t k = 0; k < TRIALS; k++) {
            CLEANUP(trial_writes_fini) struct trial_writes writes = {};
            write_watch_trial_started(watch, (struct timespec){ 100 + k, 0 });
            write_files(&dir, str_from(cases[i].writes[k]), 100 + k);
            if (write_watch_trial_finished(watch, &writes)) {
                write_scan_run(&writes, dir.path, "", "");
                const char *path =
                    file_versions_collision(&writes.scanned, &watch->scanned);
                watch->has_reported = path != NULL;
                strbuf_adds(&reported, path != NULL ? path + strlen(dir.path) + 1 : "");
                file_versions_merge(&watch->scanned, &writes.scanned);
            }
        }
        write_watches_fini(&watches);
        assert_string_equal(strbuf_cstr(&reported), cases[i].reported);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = { TEST(test_cases) };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
