/* SPDX-License-Identifier: Apache-2.0 */
/* test_capture.c – what a trial may leave in its folder: files, links, pipes, names
 * that are no names. */
#include "agent/capture.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/limits.h"
#include "base/mem.h"
#include "base/sys/fsx.h"
#include "tests/lib/test.h"

/* A trial's folder, one for the bytes, and a capture of the former. */
struct scene {
    struct tmpdir dir;
    struct capture capture;
    struct kept_files kept;
};

static void scene_init(struct scene *scene)
{
    tmpdir_init(&scene->dir);
    assert_int_equal(mkdir(tmpdir_path(&scene->dir, "left"), 0700), 0);
    assert_int_equal(mkdir(tmpdir_path(&scene->dir, "left/sub"), 0700), 0);
    assert_int_equal(mkdir(tmpdir_path(&scene->dir, "kept"), 0700), 0);
    capture_init(&scene->capture, tmpdir_path(&scene->dir, "kept"), 7,
                 (uint64_t)1024 * 1024, NULL);
}

static void scene_fini(struct scene *scene)
{
    capture_fini(&scene->capture);
    assert_int_equal(rmdir(tmpdir_path(&scene->dir, "kept")), 0); /* nothing stays */
    tmpdir_fini(&scene->dir);
}

static void take_as(struct scene *scene, enum file_place place)
{
    AUTO_FREE char *dir = mem_strdup(tmpdir_path(&scene->dir, "left"));
    CLEANUP(trial_manifest_fini) struct trial_manifest manifest = { .workdir = NULL };
    manifest_add_tree(&manifest, (struct file_search){ place, FILE_CREATED, dir,
                                                       .is_temporary = true });
    scene->kept = capture_manifest(&scene->capture, &manifest, NULL);
}

static void take(struct scene *scene)
{
    take_as(scene, PLACE_ARTIFACTS);
}

static void take_matches(struct scene *scene, time_t since)
{
    AUTO_FREE char *dir = mem_strdup(tmpdir_path(&scene->dir, "left"));
    CLEANUP(trial_manifest_fini) struct trial_manifest manifest = { .workdir = NULL };
    vec_push(&manifest.patterns, "*.pt");
    vec_push(&manifest.patterns, "sub/**");
    manifest_add_matches(&manifest, dir, (struct timespec){ since, 0 });
    capture_manifest(&scene->capture, &manifest, NULL);
}

/* Its place among the files, or their number when it is not there. */
static size_t place(const struct scene *scene, const char *path)
{
    size_t i = 0;
    while (i < scene->capture.files.len
           && strcmp(scene->capture.files.ptr[i].path, path) != 0) {
        i++;
    }
    return i;
}

static struct captured get(const struct scene *scene, const char *path)
{
    size_t at = place(scene, path);
    assert_true(at < scene->capture.files.len);
    return scene->capture.files.ptr[at];
}

static bool has(const struct scene *scene, const char *path)
{
    return place(scene, path) < scene->capture.files.len;
}

static void assert_said(const struct scene *scene, const char *words)
{
    if (strstr(strbuf_cstr(&scene->capture.said), words) == NULL) {
        fail_msg("'%s' is not in:\n%s", words, strbuf_cstr(&scene->capture.said));
    }
}

static void test_takes_files_with_their_hash(void **)
{
    struct scene scene;
    struct blob_hash hash;
    scene_init(&scene);
    tmpdir_write(&scene.dir, "left/a", "hello");
    tmpdir_write(&scene.dir, "left/sub/b", "");
    take(&scene);
    assert_int_equal(scene.capture.files.len, 2);
    assert_int_equal(scene.capture.left_out, 0);
    blob_of_bytes("hello", 5, &hash);
    struct captured a = get(&scene, "a");
    assert_string_equal(a.hash.hex, hash.hex);
    assert_int_equal(a.size, 5);
    assert_true(a.time_ms > 0);
    assert_true(fsx_exists(a.kept));
    assert_int_equal(get(&scene, "sub/b").size, 0);
    scene_fini(&scene);
}

static void test_follows_links_that_stay_inside_only(void **)
{
    struct scene scene;
    scene_init(&scene);
    tmpdir_write(&scene.dir, "secret", "s");
    tmpdir_write(&scene.dir, "left/a", "hello");
    assert_int_equal(symlink("a", tmpdir_path(&scene.dir, "left/latest")), 0);
    assert_int_equal(symlink("../a", tmpdir_path(&scene.dir, "left/sub/up")), 0);
    assert_int_equal(symlink("../secret", tmpdir_path(&scene.dir, "left/out")), 0);
    assert_int_equal(symlink("/etc/passwd", tmpdir_path(&scene.dir, "left/abs")), 0);
    assert_int_equal(symlink("loop", tmpdir_path(&scene.dir, "left/loop")), 0);
    assert_int_equal(symlink("..", tmpdir_path(&scene.dir, "left/sub/dir")), 0);
    take(&scene);
    assert_int_equal(get(&scene, "latest").size, 5);
    assert_int_equal(get(&scene, "sub/up").size, 5);
    assert_false(has(&scene, "out"));
    assert_false(has(&scene, "abs"));
    assert_int_equal(get(&scene, "sub/dir.winnow-link").size, strlen("../."));
    assert_int_equal(scene.capture.files.len, 4);
    assert_int_equal(scene.capture.left_out, 3);
    assert_said(&scene, "artifact 'out' is a symlink that points outside");
    scene_fini(&scene);
}

static void test_leaves_out_what_is_no_file(void **)
{
    struct scene scene;
    scene_init(&scene);
    assert_int_equal(mkfifo(tmpdir_path(&scene.dir, "left/pipe"), 0600), 0);
    tmpdir_write(&scene.dir, "left/latin-\xe9", "x");
    tmpdir_write(&scene.dir, "left/line\nbreak", "x");
    tmpdir_write(&scene.dir, "left/good", "x");
    take(&scene);
    assert_int_equal(scene.capture.files.len, 1);
    assert_int_equal(scene.capture.left_out, 3);
    assert_said(&scene, "artifact 'pipe' is not a regular file");
    assert_said(&scene, "not UTF-8");
    assert_said(&scene, "'line?break' has a control character");
    scene_fini(&scene);
}

static void test_a_file_with_a_second_name_is_copied(void **)
{
    struct scene scene;
    scene_init(&scene);
    const char *path = tmpdir_write(&scene.dir, "left/a", "hello");
    assert_int_equal(link(path, tmpdir_path(&scene.dir, "elsewhere")), 0);
    take(&scene);
    tmpdir_write(&scene.dir, "elsewhere", "other");
    struct blob_hash found;
    uint64_t size = 0;
    struct captured a = get(&scene, "a");
    assert_ok(blob_of_file(a.kept, &found, &size, NULL), &(struct err){});
    assert_string_equal(found.hex, a.hash.hex);
    scene_fini(&scene);
}

static void test_no_more_than_there_is_room_for(void **)
{
    struct scene scene;
    scene_init(&scene);
    int fd = open(tmpdir_path(&scene.dir, "left/big"), O_RDWR | O_CREAT, 0600);
    assert_int_equal(ftruncate(fd, 2 * 1024 * 1024), 0);
    capture_open(&scene.capture, fd, "big"); /* must be copied */
    close(fd);
    assert_int_equal(scene.capture.files.len, 0);
    assert_said(&scene, "exceeds the agent's storage limit");
    scene_fini(&scene);
}

static void test_takes_the_agents_own_file_as_it_is(void **)
{
    struct scene scene;
    scene_init(&scene);
    const char *body = tmpdir_write(&scene.dir, "body", "sent");
    AUTO_FREE char *path = mem_strdup(body);
    capture_own(&scene.capture, path, "a/b");
    assert_int_equal(get(&scene, "a/b").size, 4);
    assert_false(fsx_exists(path));
    capture_own(&scene.capture, path, "c");
    assert_int_equal(scene.capture.left_out, 1);
    scene_fini(&scene);
}

static void test_counts_what_it_does_not_list(void **)
{
    struct scene scene;
    scene_init(&scene);
    for (int i = 0; i < 30; i++) {
        AUTO_FREE char *name = mem_printf("left/p%d", i);
        assert_int_equal(mkfifo(tmpdir_path(&scene.dir, name), 0600), 0);
    }
    take(&scene);
    assert_said(&scene, "and 10 more artifacts were skipped");
    scene_fini(&scene);
}

static void test_matches_what_changed_since(void **)
{
    struct scene scene;
    scene_init(&scene);
    tmpdir_write(&scene.dir, "left/a.pt", "1");
    tmpdir_write(&scene.dir, "left/a.txt", "1");
    tmpdir_write(&scene.dir, "left/sub/x", "1");
    take_matches(&scene, 1);
    assert_int_equal(scene.capture.files.len, 2);
    assert_true(has(&scene, "a.pt"));
    assert_true(has(&scene, "sub/x"));
    assert_true(fsx_exists(tmpdir_path(&scene.dir, "left/a.pt"))); /* not ours */
    capture_fini(&scene.capture);
    capture_init(&scene.capture, tmpdir_path(&scene.dir, "kept"), 8, 1024, NULL);
    take_matches(&scene, INT32_MAX);
    assert_int_equal(scene.capture.files.len, 0);
    scene_fini(&scene);
}

static void test_checkpoint_stays_and_its_losses_are_counted(void **)
{
    struct scene scene;
    scene_init(&scene);
    tmpdir_write(&scene.dir, "left/state", "1");
    tmpdir_write(&scene.dir, "left/line\nbreak", "1");
    take_as(&scene, PLACE_CHECKPOINT);
    assert_true(has(&scene, "winnow-checkpoint/state"));
    assert_true(fsx_exists(tmpdir_path(&scene.dir, "left/state")));
    assert_int_equal(scene.kept.planned, 2);
    assert_int_equal(scene.kept.lost, 1);
    assert_true(scene.kept.lost_checkpoint);
    assert_string_equal(scene.kept.first_lost.text, "line?break");
    scene_fini(&scene);
}

static void test_ends_soon_when_cancelled(void **)
{
    struct scene scene;
    atomic_bool cancelled = true;
    scene_init(&scene);
    scene.capture.cancelled = &cancelled;
    int fd = open(tmpdir_write(&scene.dir, "left/a", "hello"), O_RDONLY);
    capture_open(&scene.capture, fd, "a");
    close(fd);
    assert_int_equal(scene.capture.files.len, 0);
    assert_said(&scene, "the agent is exiting");
    scene_fini(&scene);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_takes_files_with_their_hash),
        TEST(test_follows_links_that_stay_inside_only),
        TEST(test_leaves_out_what_is_no_file),
        TEST(test_a_file_with_a_second_name_is_copied),
        TEST(test_no_more_than_there_is_room_for),
        TEST(test_takes_the_agents_own_file_as_it_is),
        TEST(test_counts_what_it_does_not_list),
        TEST(test_matches_what_changed_since),
        TEST(test_checkpoint_stays_and_its_losses_are_counted),
        TEST(test_ends_soon_when_cancelled),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
