/* SPDX-License-Identifier: Apache-2.0 */
/* test_downloads.c – agents that ask for files of HOME/blobs. */
#include <string.h>

#include "base/sys/fsx.h"
#include "coordinator/files/downloads.h"
#include "package/blob.h"
#include "tests/unit/coordinator/world.h"

#define FILE_BYTES (3 * DOWNLOAD_PIECE_MAX + 1000)

struct bench {
    struct world world;
    struct world_peer peer;
    uint8_t *bytes; /* of the file */
    struct blob_hash hash;
};

struct wait {
    const struct world_peer *peer;
    enum msg_type type;
    unsigned times;
};

static bool has_heard(void *ctx)
{
    const struct wait *wait = ctx;
    return wait->peer->heard[wait->type] >= wait->times;
}

static void hear(struct bench *bench, enum msg_type type, unsigned times)
{
    struct wait wait = { .peer = &bench->peer, .type = type, .times = times };
    world_until(&bench->world, has_heard, &wait);
}

static void say_hello(struct bench *bench)
{
    Winnow__Envelope env;
    Winnow__Hello hello;
    char id[] = "a1";
    codec_init_hello(&env, &hello);
    hello.has_rules = 1;
    hello.rules = SWEEP_RULES;
    hello.agent_id = id;
    hello.has_slots = hello.has_boot = 1;
    hello.slots = 1;
    hello.boot = 1;
    world_peer_send(&bench->peer, &env);
    hear(bench, MSG_WELCOME, 1);
}

static void ask(struct bench *bench, const char *hash, uint64_t offset, uint32_t window)
{
    Winnow__Envelope env;
    Winnow__BlobGet question;
    AUTO_FREE char *copy = mem_strdup(hash);
    codec_init_blob_get(&env, &question);
    question.hash = copy;
    question.has_offset = question.has_window = 1;
    question.offset = offset;
    question.window = window;
    world_peer_send(&bench->peer, &env);
}

/* A file is there, and an agent is connected. */
static void begin(struct bench *bench)
{
    struct err err = {};
    memset(bench, 0, sizeof *bench);
    world_init(&bench->world);
    world_start(&bench->world, NULL);
    AUTO_FREE char *dir = fsx_path_join(bench->world.home, "blobs");
    bench->bytes = mem_alloc(FILE_BYTES);
    for (size_t i = 0; i < FILE_BYTES; i++) {
        bench->bytes[i] = (uint8_t)(i * 2654435761u >> 13);
    }
    assert_ok(blob_keep_bytes(dir, bench->bytes, FILE_BYTES, &bench->hash, &err), &err);
    world_peer_start(&bench->peer, &bench->world);
    say_hello(bench);
}

static void end(struct bench *bench)
{
    world_peer_end(&bench->peer);
    world_fini(&bench->world);
    mem_free(bench->bytes);
}

static void pieces_come_in_the_order_asked(void **)
{
    struct bench bench;
    begin(&bench);
    unsigned pieces = 0;
    for (uint64_t at = 0; at < FILE_BYTES; at += DOWNLOAD_PIECE_MAX / 2) {
        ask(&bench, bench.hash.hex, at, DOWNLOAD_PIECE_MAX / 2);
        pieces++;
    }
    hear(&bench, MSG_BLOB_DATA, pieces);
    assert_int_equal(bench.peer.piece_size, FILE_BYTES);
    assert_int_equal(bench.peer.pieces.len, FILE_BYTES);
    assert_memory_equal(bench.peer.pieces.ptr, bench.bytes, FILE_BYTES);
    end(&bench);
}

static void answers_are_bounded(void **)
{
    struct bench bench;
    begin(&bench);
    ask(&bench, bench.hash.hex, 7, UINT32_MAX);
    hear(&bench, MSG_BLOB_DATA, 1);
    assert_int_equal(bench.peer.pieces.len, DOWNLOAD_PIECE_MAX);
    assert_memory_equal(bench.peer.pieces.ptr, bench.bytes + 7, DOWNLOAD_PIECE_MAX);
    ask(&bench, bench.hash.hex, FILE_BYTES, 10); /* behind the end */
    hear(&bench, MSG_BLOB_DATA, 2);
    assert_int_equal(bench.peer.pieces.len, DOWNLOAD_PIECE_MAX);
    assert_string_equal(bench.peer.piece_error, "");
    end(&bench);
}

static void what_is_not_there_is_said(void **)
{
    struct bench bench;
    char other[] = "0000000000000000000000000000000000000000000000000000000000000000";
    begin(&bench);
    ask(&bench, other, 0, 10);
    hear(&bench, MSG_BLOB_DATA, 1);
    assert_non_null(strstr(bench.peer.piece_error, "the coordinator cannot open it"));
    /* No name leads anywhere else. */
    ask(&bench, "../../store.db", 0, 10);
    hear(&bench, MSG_REFUSE, 1);
    assert_int_equal(bench.peer.refuse_code, ERR_INVALID);
    end(&bench);
}

static void an_agent_that_leaves_is_forgotten(void **)
{
    struct bench bench;
    begin(&bench);
    for (unsigned i = 0; i < 2 * DOWNLOAD_ASKED_MAX; i++) {
        ask(&bench, bench.hash.hex, 0, DOWNLOAD_PIECE_MAX);
    }
    end(&bench); /* while answers are under way; the loop must come to rest */
}

static void a_coordinator_ends_while_files_are_read(void **)
{
    struct bench bench;
    begin(&bench);
    for (unsigned i = 0; i < 10; i++) {
        ask(&bench, bench.hash.hex, 0, DOWNLOAD_PIECE_MAX);
    }
    hear(&bench, MSG_BLOB_DATA, 1);
    world_stop(&bench.world);
    end(&bench);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(pieces_come_in_the_order_asked),
        TEST(answers_are_bounded),
        TEST(what_is_not_there_is_said),
        TEST(an_agent_that_leaves_is_forgotten),
        TEST(a_coordinator_ends_while_files_are_read),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
