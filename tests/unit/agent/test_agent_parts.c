/* SPDX-License-Identifier: Apache-2.0 */
/* test_agent_parts.c – small parts of the shell: identity, messages. */
#include "agent/identity.h"
#include "agent/process/poller.h"
#include "agent/wire.h"
#include "tests/lib/test.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include <uv.h>

#include "base/mem.h"
#include "base/sys/fsx.h"
#include "proto/wire/wire.h"

static void open_identity(const char *dir, const char *key, struct identity *identity)
{
    struct err err = {};
    assert_ok(identity_open(dir, key, "node.example", false, identity, &err), &err);
}

static void test_identity_is_kept_and_boots_are_counted(void **)
{
    AUTO_TMPDIR struct tmpdir dir;
    tmpdir_init(&dir);
    struct identity first;
    struct identity second;
    struct err err = {};
    open_identity(dir.path, NULL, &first);
    assert_int_equal(strncmp(first.agent_id, "node-", 5), 0);
    assert_int_equal(first.boot, 1);
    assert_null(first.home_id);
    assert_ok(identity_set_home(dir.path, "home-9", &err), &err);
    open_identity(dir.path, NULL, &second);
    assert_string_equal(second.agent_id, first.agent_id);
    assert_int_equal(second.boot, 2);
    assert_string_equal(second.home_id, "home-9");
    identity_fini(&first);
    identity_fini(&second);
}

static void test_agents_in_one_folder_have_places_of_their_own(void **)
{
    AUTO_TMPDIR struct tmpdir dir;
    tmpdir_init(&dir);
    struct err err = {};
    AUTO_FREE char *wanted = mem_printf("%s/agent/", dir.path);
    AUTO_FREE char *first = NULL;
    AUTO_FREE char *second = NULL;
    AUTO_FREE char *third = NULL;
    int fds[3] = { -1, -1, -1 };
    assert_ok(identity_lock(wanted, &first, &fds[0], &err), &err);
    assert_ok(identity_lock(wanted, &second, &fds[1], &err), &err);
    assert_string_equal(strrchr(first, '/'), "/agent");
    assert_string_equal(strrchr(second, '/'), "/agent-2");
    close(fds[0]); /* the place of one that ended is taken again */
    assert_ok(identity_lock(wanted, &third, &fds[2], &err), &err);
    assert_string_equal(third, first);
    close(fds[1]);
    close(fds[2]);
}

static void test_key_serves_many_agents(void **)
{
    AUTO_TMPDIR struct tmpdir dir;
    tmpdir_init(&dir);
    struct identity one;
    struct identity again;
    struct identity other;
    open_identity(dir.path, "gpu.7", &one);
    assert_int_equal(strncmp(one.agent_id, "gpu.7-", 6), 0);
    open_identity(dir.path, "gpu.7", &again);
    assert_string_equal(again.agent_id, one.agent_id);
    open_identity(dir.path, "gpu", &other);
    assert_int_equal(strncmp(other.agent_id, "gpu-", 4), 0);
    identity_fini(&one);
    identity_fini(&again);
    identity_fini(&other);
    tmpdir_write(&dir, "identity", "gpu.7 4\n"); /* as it was with one agent a key */
    open_identity(dir.path, "gpu.7", &one);
    assert_string_equal(one.agent_id, "gpu.7");
    assert_int_equal(one.boot, 5);
    identity_fini(&one);
}

static void test_copied_work_dir_is_another_agent(void **)
{
    AUTO_TMPDIR struct tmpdir dir;
    tmpdir_init(&dir);
    struct err err = {};
    struct identity image;
    struct identity copy;
    AUTO_FREE char *from = mem_printf("%s/image", dir.path);
    AUTO_FREE char *to = mem_printf("%s/copy", dir.path);
    AUTO_FREE char *moved = mem_printf("%s/moved", dir.path);
    assert_ok(fsx_mkdirs(from, 0700, &err), &err);
    open_identity(from, NULL, &image);
    assert_ok(identity_set_home(from, "home-9", &err), &err);
    assert_ok(fsx_copy_tree(from, to, NULL, 0, &err), &err);
    open_identity(to, NULL, &copy);
    assert_string_not_equal(copy.agent_id, image.agent_id);
    assert_null(copy.home_id);
    identity_fini(&copy);
    assert_int_equal(rename(from, moved), 0);
    open_identity(moved, NULL, &copy);
    assert_string_equal(copy.agent_id, image.agent_id);
    identity_fini(&copy);
    identity_fini(&image);
}

static void test_bad_identities(void **)
{
    AUTO_TMPDIR struct tmpdir dir;
    tmpdir_init(&dir);
    struct identity identity;
    struct err err = {};
    tmpdir_write(&dir, "identity", "garbage");
    assert_code(identity_open(dir.path, NULL, "h", false, &identity, &err),
                ERR_INVALID);
    assert_non_null(strstr(err.msg, "identity' is corrupt"));
}

/* Packs env and reads it as an agent does. */
static bool read_back(const Winnow__Envelope *env,
                      struct codec_decoder *decoder,
                      struct wire_in *in)
{
    uint8_t *data = NULL;
    size_t len = 0;
    struct err err = {};
    struct codec_message message;
    assert_ok(codec_pack(env, &data, &len, &err), &err);
    assert_ok(codec_decode(decoder, data, len, &message, &err), &err);
    mem_free(data);
    return wire_read(&message, in);
}

static void test_assignments_that_cannot_be_used(void **)
{
    struct codec_decoder *decoder = codec_decoder_create(MSG_FROM_COORDINATOR);
    Winnow__Envelope env;
    Winnow__Assign assign;
    Winnow__AttemptKey key = WINNOW__ATTEMPT_KEY__INIT;
    struct wire_in in;
    key.has_sweep = key.has_trial = key.has_attempt = 1;
    key.attempt = 1;
    key.sweep = 1;
    codec_init_assign(&env, &assign);
    char good[] = "0123456789abcdef0123456789abcdef";
    char path[] = "../../../../etc/passwd0123456789";
    assign.run_id = good;
    assert_false(read_back(&env, decoder, &in)); /* no key */
    assign.key = &key;
    assert_true(read_back(&env, decoder, &in));
    assert_int_equal(in.event.kind, AGENT_EV_ASSIGN);
    assign.run_id = path; /* would name a folder elsewhere */
    assert_false(read_back(&env, decoder, &in));
    assign.run_id = good;
    uint32_t gpus[] = { 1, 64 };
    assign.gpus = gpus;
    assign.n_gpus = 1;
    assert_true(read_back(&env, decoder, &in));
    assert_int_equal(in.event.as.assign.gpu_mask, 2);
    assign.n_gpus = 2;
    assert_false(read_back(&env, decoder, &in));
    assign.n_gpus = 0;
    key.attempt = 0;
    assert_false(read_back(&env, decoder, &in));
    codec_decoder_destroy(decoder);
}

static void test_welcome_skips_malformed_verdicts(void **)
{
    struct codec_decoder *decoder = codec_decoder_create(MSG_FROM_COORDINATOR);
    Winnow__Envelope env;
    Winnow__Welcome welcome;
    Winnow__AttemptKey key = WINNOW__ATTEMPT_KEY__INIT;
    Winnow__Verdict verdicts[3];
    Winnow__Verdict *list[3];
    struct wire_in in;
    key.has_sweep = key.has_attempt = 1;
    key.attempt = 1;
    key.sweep = 1;
    for (uint32_t i = 0; i < 3; i++) {
        winnow__verdict__init(&verdicts[i]);
        verdicts[i].key = &key;
        verdicts[i].has_verdict = 1;
        verdicts[i].verdict = i * 2; /* 0 and 4 are none */
        list[i] = &verdicts[i];
    }
    codec_init_welcome(&env, &welcome);
    welcome.verdicts = list;
    welcome.n_verdicts = 3;
    assert_false(read_back(&env, decoder, &in)); /* no home */
    wire_in_fini(&in);
    char home[] = "h";
    welcome.home_id = home;
    assert_true(read_back(&env, decoder, &in));
    assert_int_equal(in.event.as.welcome.verdicts_len, 1);
    assert_int_equal(in.event.as.welcome.verdicts[0].verdict, VERDICT_STOP);
    wire_in_fini(&in);
    codec_decoder_destroy(decoder);
}

static void test_report_goes_over_the_wire_whole(void **)
{
    const char *const names[] = { "a", "b" };
    uint32_t name[] = { 1, 0 };
    int64_t step[] = { -3, 7 };
    int64_t time_ms[] = { 1000000, 999998 };
    double value[] = { 0.5, 2 };
    struct report report = { .key = { 1, 2, 3 },
                             .first_seq = 9,
                             .has_started = true,
                             .started = { 55, 66 },
                             .points = { .len = 2,
                                         .names = names,
                                         .names_len = 2,
                                         .name = name,
                                         .step = step,
                                         .time_ms = time_ms,
                                         .value = value },
                             .has_ended = true,
                             .ended = { .end = END_FAILED, .exit_status = -1 } };
    uint8_t *data = NULL;
    size_t len = 0;
    struct err err = {};
    assert_ok(wire_pack_report(&report, &data, &len, &err), &err);
    struct codec_decoder *decoder = codec_decoder_create(MSG_FROM_AGENT);
    struct codec_message message;
    assert_ok(codec_decode(decoder, data, len, &message, &err), &err);
    const Winnow__Report *got = message.env->report;
    assert_int_equal(got->first_seq, 9);
    assert_int_equal(got->started->pid, 66);
    assert_string_equal(got->names[got->point_name[0]], "b");
    assert_int_equal(got->point_step[0], -3);
    assert_int_equal(got->time_base_ms + got->point_time_ms[1], 999998);
    assert_int_equal(got->ended->exit_status, -1);
    assert_null(got->ended->cause);
    codec_decoder_destroy(decoder);
    mem_free(data);
}

static void on_never(struct poll_source *source)
{
    fail_msg("descriptor %d was removed", source->fd);
}

static void on_poller_closed(void *ctx)
{
    *(bool *)ctx = true;
}

/* A process that is just being started has copies of all descriptors. */
static void test_removed_sources_are_not_heard_of(void **)
{
    struct err err = {};
    uv_loop_t loop;
    struct poller *poller = NULL;
    bool closed = false;
    int ends[2];
    assert_int_equal(uv_loop_init(&loop), 0);
    assert_int_equal(pipe(ends), 0);
    assert_ok(poller_create(&loop, &poller, &err), &err);
    struct poll_source source = { .fd = ends[0], .fn = on_never };
    int copy = dup(ends[0]);
    assert_ok(poller_add(poller, &source, &err), &err);
    poller_remove(poller, &source);
    assert_int_equal(write(ends[1], "x", 1), 1);
    uv_run(&loop, UV_RUN_NOWAIT);
    poller_close(poller, on_poller_closed, &closed);
    uv_run(&loop, UV_RUN_DEFAULT);
    assert_true(closed);
    assert_int_equal(uv_loop_close(&loop), 0);
    close(copy);
    close(ends[1]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_identity_is_kept_and_boots_are_counted),
        TEST(test_agents_in_one_folder_have_places_of_their_own),
        TEST(test_key_serves_many_agents),
        TEST(test_copied_work_dir_is_another_agent),
        TEST(test_bad_identities),
        TEST(test_assignments_that_cannot_be_used),
        TEST(test_welcome_skips_malformed_verdicts),
        TEST(test_report_goes_over_the_wire_whole),
        TEST(test_removed_sources_are_not_heard_of),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
