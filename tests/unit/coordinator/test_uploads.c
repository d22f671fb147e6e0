/* SPDX-License-Identifier: Apache-2.0 */
/* test_uploads.c – offers and pieces of files: once each, going on where they were cut,
 * within the quota, and nothing that nobody wants. */
#include "coordinator/files/artifact_files.h"
#include "coordinator/files/upload_order.h"
#include "coordinator/files/uploads.h"

#include <poll.h>
#include <string.h>
#include <uv.h>

#include "base/mem.h"
#include "base/sys/fsx.h"
#include "base/vec.h"
#include "tests/unit/store/records.h"

#define ALICE 1u
#define BOB   2u

struct told {
    uint64_t peer;
    struct upload_answer answer;
};

struct scene {
    struct tmpdir dir;
    char *home;
    uv_loop_t loop;
    struct store *store;
    struct records records;
    struct uploads *uploads;
    VEC(struct told) told;
    unsigned no_room;
    struct mono now;
};

static void on_answer(void *ctx, uint64_t peer, const struct upload_answer *answer)
{
    struct scene *scene = ctx;
    struct told told = { .peer = peer, .answer = *answer };
    told.answer.text = NULL;
    vec_push(&scene->told, told);
}

static void on_no_room(void *ctx, const char *why)
{
    struct scene *scene = ctx;
    assert_non_null(strstr(why, "quota"));
    scene->no_room++;
}

static void on_ended(void *) {}

static void uploads_start(struct scene *scene, uint64_t quota)
{
    struct uploads_config config = { .loop = &scene->loop,
                                     .home = scene->home,
                                     .quota_bytes = quota,
                                     .answer = on_answer,
                                     .no_room = on_no_room,
                                     .ended = on_ended,
                                     .ctx = scene };
    scene->uploads = uploads_create(&config);
}

static void uploads_stop(struct scene *scene)
{
    uploads_cancel(scene->uploads);
    uv_run(&scene->loop, UV_RUN_DEFAULT);
    uploads_destroy(scene->uploads);
}

static void scene_init(struct scene *scene, uint64_t quota)
{
    struct err err = {};
    *scene = (struct scene){ .now.ns = 1 };
    tmpdir_init(&scene->dir);
    records_init(&scene->records);
    scene->home = mem_strdup(tmpdir_path(&scene->dir, "home"));
    assert_int_equal(uv_loop_init(&scene->loop), 0);
    assert_ok(store_open(scene->home, &scene->store, &err), &err);
    add_session(&scene->records);
    add_sweep(&scene->records, 1, 1, "digits");
    add_trial(&scene->records, (struct attempt_key){ 1, 0, 0 }, 2, 1);
    apply_from(scene->store, &scene->records, 0);
    uploads_start(scene, quota);
}

static void scene_fini(struct scene *scene)
{
    uploads_stop(scene);
    assert_int_equal(uv_loop_close(&scene->loop), 0);
    store_close(scene->store);
    records_fini(&scene->records);
    vec_fini(&scene->told);
    mem_free(scene->home);
    tmpdir_fini(&scene->dir);
}

/* The trial has a file with these bytes. */
static struct blob_hash named(struct scene *scene, const char *path, const char *bytes)
{
    struct blob_hash hash;
    size_t from = scene->records.len;
    blob_of_bytes(bytes, strlen(bytes), &hash);
    add_file(&scene->records, (struct attempt_key){ 1, 0, 1 }, 2, path, hash.hex);
    apply_from(scene->store, &scene->records, from);
    return hash;
}

/* Everything that the pool has to do is done. */
static void settle(struct scene *scene)
{
    vec_reset(&scene->told);
    uv_run(&scene->loop, UV_RUN_DEFAULT);
}

static void offer(struct scene *scene,
                  uint64_t peer,
                  const struct blob_hash *hash,
                  const char *bytes)
{
    uploads_offer(scene->uploads, peer, hash, strlen(bytes), scene->now);
}

static void piece(struct scene *scene,
                  uint64_t peer,
                  const struct blob_hash *hash,
                  uint64_t offset,
                  const char *bytes)
{
    uploads_piece(scene->uploads, peer, hash, offset, str_from(bytes), scene->now);
}

static void assert_told(const struct scene *scene,
                        size_t at,
                        uint64_t peer,
                        uint64_t have,
                        enum err_code refused)
{
    assert_true(at < scene->told.len);
    assert_int_equal(scene->told.ptr[at].peer, peer);
    assert_int_equal(scene->told.ptr[at].answer.have, have);
    assert_int_equal(scene->told.ptr[at].answer.refused, refused);
}

static bool is_here(const struct scene *scene, const struct blob_hash *hash)
{
    AUTO_FREE char *dir = fsx_path_join(scene->home, "artifacts");
    return blob_size(dir, hash, NULL, NULL) == ERR_OK;
}

static void test_a_file_in_pieces(void **)
{
    struct scene scene;
    scene_init(&scene, 0);
    struct blob_hash hash = named(&scene, "a", "hello world");
    offer(&scene, ALICE, &hash, "hello world");
    settle(&scene);
    assert_told(&scene, 0, ALICE, 0, ERR_OK);
    piece(&scene, ALICE, &hash, 0, "hello ");
    settle(&scene);
    assert_told(&scene, 0, ALICE, 6, ERR_OK);
    assert_false(is_here(&scene, &hash));
    piece(&scene, ALICE, &hash, 6, "world");
    settle(&scene);
    assert_told(&scene, 0, ALICE, 11, ERR_OK);
    assert_true(is_here(&scene, &hash));
    offer(&scene, BOB, &hash, "hello world"); /* the same bytes from elsewhere */
    settle(&scene);
    assert_told(&scene, 0, BOB, 11, ERR_OK);
    scene_fini(&scene);
}

static void test_goes_on_after_a_restart(void **)
{
    struct scene scene;
    scene_init(&scene, 0);
    struct blob_hash hash = named(&scene, "a", "hello world");
    offer(&scene, ALICE, &hash, "hello world");
    settle(&scene);
    piece(&scene, ALICE, &hash, 0, "hello ");
    settle(&scene);
    uploads_stop(&scene);
    uploads_start(&scene, 0);
    offer(&scene, ALICE, &hash, "hello world");
    settle(&scene);
    assert_told(&scene, 0, ALICE, 6, ERR_OK);
    piece(&scene, ALICE, &hash, 6, "world");
    settle(&scene);
    assert_true(is_here(&scene, &hash));
    scene_fini(&scene);
}

static void test_removes_a_part_that_was_discarded_during_a_restart(void **)
{
    struct scene scene;
    scene_init(&scene, 0);
    struct blob_hash hash = named(&scene, "a", "hello world");
    AUTO_FREE char *dir = artifact_files_dir(scene.home);
    AUTO_FREE char *path = blob_path(dir, &hash);
    AUTO_FREE char *part = mem_printf("%s.part", path);
    offer(&scene, ALICE, &hash, "hello world");
    settle(&scene);
    piece(&scene, ALICE, &hash, 0, "hello ");
    settle(&scene);
    uploads_stop(&scene);
    assert_true(fsx_exists(part));
    named(&scene, "a", "other");
    uploads_start(&scene, 0);
    offer(&scene, ALICE, &hash, "hello world");
    settle(&scene);
    assert_told(&scene, 0, ALICE, 0, ERR_NOTFOUND);
    assert_false(fsx_exists(part));
    scene_fini(&scene);
}

static void test_one_sends_the_others_wait(void **)
{
    struct scene scene;
    scene_init(&scene, 0);
    struct blob_hash hash = named(&scene, "a", "hello world");
    offer(&scene, ALICE, &hash, "hello world");
    offer(&scene, BOB, &hash, "hello world");
    settle(&scene);
    assert_int_equal(scene.told.len, 1);
    piece(&scene, ALICE, &hash, 0, "hello ");
    settle(&scene);
    uploads_peer_lost(scene.uploads, ALICE); /* the next goes on where it was */
    assert_told(&scene, scene.told.len - 1, BOB, 6, ERR_OK);
    piece(&scene, BOB, &hash, 6, "world");
    settle(&scene);
    assert_told(&scene, 0, BOB, 11, ERR_OK);
    scene_fini(&scene);
}

static void test_a_refusal_is_not_older_than_the_offer(void **)
{
    struct scene scene;
    struct blob_hash hash;
    scene_init(&scene, 0);
    blob_of_bytes("x", 1, &hash);
    offer(&scene, ALICE, &hash, "x");
    settle(&scene); /* the loop now watches its pool */
    offer(&scene, ALICE, &hash, "x");
    /* The loop has something to do once the pool has asked the store. */
    struct pollfd loop = { .fd = uv_backend_fd(&scene.loop), .events = POLLIN };
    assert_int_equal(poll(&loop, 1, -1), 1);
    named(&scene, "a", "x");
    offer(&scene, BOB, &hash, "x");
    settle(&scene);
    assert_int_equal(scene.told.len, 1);
    assert_told(&scene, 0, ALICE, 0, ERR_OK);
    scene_fini(&scene);
}

static void test_refuses_what_no_run_has(void **)
{
    struct scene scene;
    struct blob_hash hash;
    scene_init(&scene, 0);
    blob_of_bytes("x", 1, &hash);
    offer(&scene, ALICE, &hash, "x");
    settle(&scene);
    assert_told(&scene, 0, ALICE, 0, ERR_NOTFOUND);
    /* Its name went while it was on its way. */
    hash = named(&scene, "a", "hello");
    offer(&scene, ALICE, &hash, "hello");
    settle(&scene);
    named(&scene, "a", "other");
    piece(&scene, ALICE, &hash, 0, "hello");
    settle(&scene);
    assert_told(&scene, 0, ALICE, 0, ERR_NOTFOUND);
    assert_false(is_here(&scene, &hash));
    scene_fini(&scene);
}

static void test_other_bytes_are_sent_again(void **)
{
    struct scene scene;
    scene_init(&scene, 0);
    struct blob_hash hash = named(&scene, "a", "hello");
    offer(&scene, ALICE, &hash, "hello");
    settle(&scene);
    piece(&scene, ALICE, &hash, 0, "jello");
    settle(&scene);
    assert_told(&scene, 0, ALICE, 0, ERR_CORRUPT);
    assert_true(scene.told.ptr[0].answer.resend);
    piece(&scene, ALICE, &hash, 0, "hello");
    settle(&scene);
    assert_true(is_here(&scene, &hash));
    scene_fini(&scene);
}

static void test_a_gap_is_sent_again(void **)
{
    struct scene scene;
    scene_init(&scene, 0);
    struct blob_hash hash = named(&scene, "a", "hello world");
    offer(&scene, ALICE, &hash, "hello world");
    settle(&scene);
    vec_reset(&scene.told);
    piece(&scene, ALICE, &hash, 6, "world");
    assert_told(&scene, 0, ALICE, 0, ERR_OK);
    assert_true(scene.told.ptr[0].answer.resend);
    piece(&scene, ALICE, &hash, 0, "hello w");
    piece(&scene, ALICE, &hash, 6, "world"); /* one byte of it is there */
    settle(&scene);
    assert_true(is_here(&scene, &hash));
    scene_fini(&scene);
}

static void test_keeps_to_the_quota(void **)
{
    struct scene scene;
    scene_init(&scene, 12);
    struct blob_hash first = named(&scene, "a", "hello world");
    struct blob_hash second = named(&scene, "b", "more");
    offer(&scene, ALICE, &first, "hello world");
    settle(&scene);
    piece(&scene, ALICE, &first, 0, "hello world");
    settle(&scene);
    offer(&scene, ALICE, &second, "more");
    settle(&scene);
    assert_told(&scene, 0, ALICE, 0, ERR_FULL);
    assert_int_equal(scene.no_room, 1);
    named(&scene, "a", "gone"); /* lets go of the first */
    scene.now = mono_add_ms(scene.now, 20000);
    offer(&scene, ALICE, &second, "more");
    settle(&scene);
    assert_told(&scene, 0, ALICE, 0, ERR_OK);
    scene_fini(&scene);
}

/* Accepts `first` and starts writing it, so that it is completed while the artifacts
 * are recounted for the offer that follows. */
static void start_writing(struct scene *scene, const struct blob_hash *first)
{
    offer(scene, ALICE, first, "hello");
    settle(scene);
    scene->now = mono_add_ms(scene->now, 20000);
    piece(scene, ALICE, first, 0, "hello");
}

static void test_a_file_completed_during_a_recount_counts_once(void **)
{
    struct scene scene;
    scene_init(&scene, 8);
    struct blob_hash first = named(&scene, "a", "hello");
    struct blob_hash too_big = named(&scene, "b", "more");
    struct blob_hash fits = named(&scene, "c", "end");
    start_writing(&scene, &first);
    offer(&scene, BOB, &too_big, "more");
    settle(&scene);
    assert_true(is_here(&scene, &first));
    offer(&scene, BOB, &too_big, "more");
    offer(&scene, BOB, &fits, "end");
    settle(&scene);
    assert_told(&scene, 0, BOB, 0, ERR_FULL);
    assert_told(&scene, 1, BOB, 0, ERR_OK);
    scene_fini(&scene);
}

/* A file that a crash left without a name stays until a collection. */
static void test_only_a_collection_removes(void **)
{
    struct scene scene;
    struct blob_hash orphan;
    scene_init(&scene, 0);
    AUTO_FREE char *dir = fsx_path_join(scene.home, "artifacts");
    assert_int_equal(blob_keep_bytes(dir, "lost", 4, &orphan, NULL), ERR_OK);
    struct blob_hash hash = named(&scene, "a", "hello");
    offer(&scene, ALICE, &hash, "hello");
    settle(&scene);
    assert_true(is_here(&scene, &orphan));
    struct artifact_collection gc = { .home = scene.home, .before_ms = INT64_MAX };
    assert_int_equal(store_reader_open(scene.home, &gc.reader, NULL), ERR_OK);
    artifact_files_tidy(scene.home, &gc, &(struct blob_hashes){ .items = {} });
    store_reader_close(gc.reader);
    assert_int_equal(gc.files, 1);
    assert_false(is_here(&scene, &orphan));
    scene_fini(&scene);
}

/* More files than may be open at once: all arrive. */
static void test_many_files_take_turns(void **)
{
    struct scene scene;
    struct blob_hash hashes[3 * UPLOADS_OPEN_MAX];
    scene_init(&scene, 0);
    for (size_t i = 0; i < ARRAY_LEN(hashes); i++) {
        AUTO_FREE char *text = mem_printf("%03zu", i);
        hashes[i] = named(&scene, text, text);
        offer(&scene, ALICE, &hashes[i], text);
    }
    for (size_t i = 0; i < ARRAY_LEN(hashes); i++) {
        AUTO_FREE char *text = mem_printf("%03zu", i);
        settle(&scene);
        piece(&scene, ALICE, &hashes[i], 0, text);
    }
    settle(&scene);
    for (size_t i = 0; i < ARRAY_LEN(hashes); i++) {
        assert_true(is_here(&scene, &hashes[i]));
    }
    scene_fini(&scene);
}

static void test_taking_over_from_a_stalled_sender(void **)
{
    struct scene scene;
    scene_init(&scene, 0);
    struct blob_hash hash = named(&scene, "m", "abcdef");
    offer(&scene, ALICE, &hash, "abcdef");
    settle(&scene);
    piece(&scene, ALICE, &hash, 0, "ab");
    settle(&scene);
    vec_reset(&scene.told);
    offer(&scene, BOB, &hash, "abcdef");
    uploads_take_over(scene.uploads, BOB, &hash, scene.now);
    assert_told(&scene, 0, BOB, 2, ERR_OK);
    piece(&scene, BOB, &hash, 2, "cdef");
    settle(&scene);
    assert_told(&scene, 0, BOB, 6, ERR_OK);
    assert_told(&scene, 1, ALICE, 6, ERR_OK);
    assert_true(is_here(&scene, &hash));
    scene_fini(&scene);
}

/* Run 1 is the best of sweep 1 and run 2 the next; run 3 is of another sweep. */
static void test_better_trials_go_first_while_they_get_on(void **)
{
    static const struct {
        int64_t at_ms;
        uint64_t missing_of_best;
        bool defers_second;
    } rows[] = { { 0, 9, true },
                 { UPLOAD_STALLED_MS - 1, 9, true },
                 { UPLOAD_STALLED_MS, 9, false },
                 { UPLOAD_STALLED_MS + 1, 8, true } };
    trial_uploads before = {};
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        trial_uploads all = {};
        vec_push(&all, ((struct trial_upload){ 2, 1, 1, .missing_bytes = 5 }));
        vec_push(&all, ((struct trial_upload){
                           1, 1, 0, .missing_bytes = rows[i].missing_of_best }));
        vec_push(&all, ((struct trial_upload){ 3, 2, 7, .missing_bytes = 5 }));
        upload_order_decide(&all, &before, mono_from_ms(rows[i].at_ms));
        assert_false(trial_upload_find(&all, 1)->is_deferred);
        assert_int_equal(trial_upload_find(&all, 2)->is_deferred,
                         rows[i].defers_second);
        assert_false(trial_upload_find(&all, 3)->is_deferred);
        vec_fini(&before);
        before = all;
    }
    vec_fini(&before);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_a_file_in_pieces),
        TEST(test_goes_on_after_a_restart),
        TEST(test_removes_a_part_that_was_discarded_during_a_restart),
        TEST(test_one_sends_the_others_wait),
        TEST(test_a_refusal_is_not_older_than_the_offer),
        TEST(test_refuses_what_no_run_has),
        TEST(test_other_bytes_are_sent_again),
        TEST(test_a_gap_is_sent_again),
        TEST(test_keeps_to_the_quota),
        TEST(test_a_file_completed_during_a_recount_counts_once),
        TEST(test_only_a_collection_removes),
        TEST(test_many_files_take_turns),
        TEST(test_taking_over_from_a_stalled_sender),
        TEST(test_better_trials_go_first_while_they_get_on),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
