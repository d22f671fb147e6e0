/* SPDX-License-Identifier: Apache-2.0 */
/* test_store_thread.c – no commit beside a checkpoint, whatever the load.
 *
 * SQLite's connections lock parts of the WAL's index for what they do. A VFS in front
 * of the real one notes who in this process holds which, while the real thread writes.
 */
#include "coordinator/store_thread.h"
#include "tests/unit/store/records.h"

#include <sqlite3.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <uv.h>

#include "base/mem.h"
#include "store/store_internal.h"

#define KIB 1024

/* Of the WAL's index, as SQLite's file format has them. */
enum {
    LOCK_WRITE,
    LOCK_CHECKPOINT,
    LOCK_NR
};

/* ---- who holds what ---- */

static struct watch {
    sqlite3_vfs own;
    sqlite3_vfs *real;
    const sqlite3_io_methods *real_methods;
    sqlite3_io_methods methods;
    _Atomic(sqlite3_file *) holders[LOCK_NR];
    _Atomic unsigned checkpoints;
    _Atomic unsigned meetings; /* a checkpoint of one, a write of another */
    uv_async_t begun;          /* a checkpoint */
} watch;

static void note_taken(sqlite3_file *file, int lock)
{
    atomic_store(&watch.holders[lock], file);
    const sqlite3_file *other = atomic_load(&watch.holders[LOCK_NR - 1 - lock]);
    if (other != NULL && other != file) {
        atomic_fetch_add(&watch.meetings, 1);
    }
    if (lock == LOCK_CHECKPOINT) {
        atomic_fetch_add(&watch.checkpoints, 1);
        uv_async_send(&watch.begun);
    }
}

static int shm_lock(sqlite3_file *file, int offset, int n, int flags)
{
    bool counts = offset < LOCK_NR && (flags & SQLITE_SHM_EXCLUSIVE) != 0;
    if (counts && (flags & SQLITE_SHM_UNLOCK) != 0) {
        atomic_store(&watch.holders[offset], NULL);
    }
    int rc = watch.real_methods->xShmLock(file, offset, n, flags);
    if (counts && (flags & SQLITE_SHM_LOCK) != 0 && rc == SQLITE_OK) {
        note_taken(file, offset);
    }
    return rc;
}

static int
watch_open(sqlite3_vfs *, const char *path, sqlite3_file *file, int flags, int *out)
{
    int rc = watch.real->xOpen(watch.real, path, file, flags, out);
    if (rc == SQLITE_OK && (flags & SQLITE_OPEN_MAIN_DB) != 0) {
        watch.real_methods = file->pMethods;
        watch.methods = *file->pMethods;
        watch.methods.xShmLock = shm_lock;
        file->pMethods = &watch.methods;
    }
    return rc;
}

static void watch_begin(uv_loop_t *loop, uv_async_cb on_begun, void *ctx)
{
    memset(&watch, 0, sizeof watch);
    assert_int_equal(uv_async_init(loop, &watch.begun, on_begun), 0);
    watch.begun.data = ctx;
    watch.real = sqlite3_vfs_find(NULL);
    watch.own = *watch.real;
    watch.own.zName = "watch";
    watch.own.xOpen = watch_open;
    assert_int_equal(sqlite3_vfs_register(&watch.own, 1), SQLITE_OK);
}

static void watch_end(void)
{
    assert_int_equal(sqlite3_vfs_unregister(&watch.own), SQLITE_OK);
    uv_close((uv_handle_t *)&watch.begun, NULL);
}

/* ---- a store that is written ---- */

struct scene {
    struct tmpdir dir;
    char *home;
    uv_loop_t loop;
    struct store_thread *thread;
    struct records *records;
    struct store_batch batch;
    bool busy;
    unsigned commits;
    unsigned checkpoints_min; /* writes without a pause until there were so many */
    unsigned commits_min;     /* writes during checkpoints until there are so many */
};

/* A batch replaces the sweep's tag, whose text begins with the batch's number. */
static void commit_next(struct scene *scene, size_t bytes)
{
    records_fini(scene->records);
    AUTO_FREE char *text = mem_alloc(bytes + 1);
    memset(text, 'x', bytes);
    int len = snprintf(text, bytes, "%u", scene->commits + 1);
    text[len] = ' ';
    add_note(scene->records, (struct attempt_key){ .sweep = 1 }, 1, true, "text", text);
    scene->batch = (struct store_batch){ .records = scene->records->items,
                                         .records_len = scene->records->len };
    scene->busy = true;
    store_thread_commit(scene->thread, &scene->batch);
}

static void on_committed(void *ctx)
{
    struct scene *scene = ctx;
    scene->busy = false;
    scene->commits++;
    if (atomic_load(&watch.checkpoints) < scene->checkpoints_min) {
        commit_next(scene, (size_t)512 * KIB);
    }
}

static void on_checkpoint_begun(uv_async_t *async)
{
    struct scene *scene = async->data;
    if (!scene->busy && scene->commits < scene->commits_min) {
        commit_next(scene, (size_t)5000 * KIB);
    }
}

static void on_disk(void *, enum disk_state state, const struct err *err)
{
    fail_msg("disk full: %d, %s", state, err->msg);
}

static void on_failed(void *, const struct err *err)
{
    fail_msg("%s", err->msg);
}

static void scene_init(struct scene *scene)
{
    struct err err = {};
    struct store *store = NULL;
    memset(scene, 0, sizeof *scene);
    tmpdir_init(&scene->dir);
    scene->home = mem_strdup(tmpdir_path(&scene->dir, "home"));
    assert_int_equal(uv_loop_init(&scene->loop), 0);
    watch_begin(&scene->loop, on_checkpoint_begun, scene);
    scene->records = mem_alloc(sizeof *scene->records);
    records_init(scene->records);
    add_sweep(scene->records, 1, 1, "digits");
    assert_ok(store_open(scene->home, &store, &err), &err);
    apply_from(store, scene->records, 0);
    struct store_thread_config config = { .loop = &scene->loop,
                                          .cb = { .committed = on_committed,
                                                  .disk = on_disk,
                                                  .failed = on_failed,
                                                  .trouble = on_failed },
                                          .ctx = scene };
    assert_ok(store_thread_start(&config, store, &scene->thread, &err), &err);
    atomic_store(&watch.checkpoints, 0);
}

/* Ends the thread; everything that was committed must be there. */
static void scene_fini(struct scene *scene)
{
    struct err err = {};
    struct store *store = NULL;
    int64_t last = 0;
    store_thread_close(scene->thread, NULL, NULL);
    watch_end();
    uv_run(&scene->loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&scene->loop), 0);
    assert_ok(store_open(scene->home, &store, &err), &err);
    assert_ok(db_number(&store->db,
                        "SELECT CAST(value AS INTEGER) FROM v_tags WHERE key = 'text'",
                        &last, &err),
              &err);
    store_close(store);
    assert_int_equal(last, scene->commits);
    records_fini(scene->records);
    mem_free(scene->records);
    mem_free(scene->home);
    tmpdir_fini(&scene->dir);
}

static void test_while_batch_follows_batch(void **)
{
    struct scene scene;
    scene_init(&scene);
    scene.checkpoints_min = 2;
    commit_next(&scene, KIB);
    while (scene.busy) {
        uv_run(&scene.loop, UV_RUN_ONCE);
    }
    assert_int_equal(atomic_load(&watch.meetings), 0);
    /* Few wait for one, though each writes half a megabyte. */
    assert_true(scene.commits >= 50 * scene.checkpoints_min);
    scene_fini(&scene);
}

static void test_when_a_batch_comes_during_a_checkpoint(void **)
{
    struct scene scene;
    scene_init(&scene);
    scene.commits_min = 5;
    commit_next(&scene, (size_t)5000 * KIB);
    while (scene.busy || scene.commits < scene.commits_min) {
        uv_run(&scene.loop, UV_RUN_ONCE);
    }
    assert_int_equal(atomic_load(&watch.meetings), 0);
    scene_fini(&scene);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_while_batch_follows_batch),
        TEST(test_when_a_batch_comes_during_a_checkpoint),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
