/* SPDX-License-Identifier: Apache-2.0 */
/* test_core_blobs.c – files: named by a report first, then offered, sent in pieces,
 * sent again, given up. */
#include "tests/unit/agent/rig.h"

#include <string.h>

#include "base/provisional_hash.h"
#include "core/work_files.h"

#define MIB ((uint64_t)1024 * 1024)

/* The hash of a file that does not matter. */
static const char *hash(char digit)
{
    static char texts[16][AGENT_HASH_LEN + 1];
    char *text = texts[digit - '0'];
    memset(text, digit, AGENT_HASH_LEN);
    return text;
}

/* A running attempt whose start was acknowledged. */
static uint64_t running(struct rig *rig, uint32_t trial)
{
    uint64_t serial = rig_assign(rig, 1, trial);
    rig_started(rig, serial);
    rig_sleep(rig, AGENT_STARTED_LINGER_MS);
    rig_ack(rig, 1, trial, 1);
    return serial;
}

static void leave(struct rig *rig, uint64_t serial, char digit, uint64_t size)
{
    struct agent_file file = { .blob = { hash(digit), size },
                               .path = "model.pt",
                               .time_ms = 5 };
    rig_step(rig, (struct agent_event){ .kind = AGENT_EV_FILES,
                                        .serial = serial,
                                        .as.files = { .files = &file, .len = 1 } });
}

static void have(struct rig *rig, struct msg_blob_have said)
{
    rig_step(rig,
             (struct agent_event){ .kind = AGENT_EV_BLOB_HAVE, .as.blob_have = said });
}

static struct agent_core_counts counts(const struct rig *rig)
{
    struct agent_core_counts counts;
    agent_core_counts(rig->core, &counts);
    return counts;
}

/* One attempt that left a file, whose report is acknowledged and which is offered. */
static uint64_t offered(struct rig *rig, uint64_t size)
{
    rig_init(rig, 2);
    rig_ready(rig);
    uint64_t serial = running(rig, 0);
    leave(rig, serial, '1', size);
    return serial;
}

static void test_named_then_offered_then_sent(void **)
{
    struct rig rig;
    offered(&rig, 300 * 1024);
    const struct report *report = rig_report(&rig);
    assert_int_equal(report->notes.len, 1);
    assert_int_equal(report->notes.notes[0].kind, NOTE_FILE);
    assert_string_equal(report->notes.notes[0].name, "model.pt");
    assert_string_equal(report->notes.notes[0].value, hash('1'));
    assert_int_equal(report->notes.notes[0].size, 300 * 1024);
    /* The report leaves in the same step, before the offer. */
    assert_int_equal(rig_count(&rig, AGENT_FX_REPORT_SEND), 1);
    assert_int_equal(rig_get(&rig, AGENT_FX_BLOB_SEND)->as.blob.len, 0);
    assert_true(rig_get(&rig, AGENT_FX_BLOB_SEND)
                > rig_get(&rig, AGENT_FX_REPORT_SEND));
    have(&rig, (struct msg_blob_have){ .hash = hash('1'), .have = 100 });
    const struct agent_fx_blob *first = &rig_get(&rig, AGENT_FX_BLOB_SEND)->as.blob;
    assert_int_equal(first->offset, 100);
    assert_int_equal(first->len, AGENT_BLOB_PIECE_MAX);
    assert_int_equal(rig_count(&rig, AGENT_FX_BLOB_SEND), 2);
    have(&rig, (struct msg_blob_have){ .hash = hash('1'), .have = 300 * 1024 });
    assert_string_equal(rig_get(&rig, AGENT_FX_BLOB_DROP)->as.blob.hash, hash('1'));
    assert_int_equal(counts(&rig).blobs, 0);
    rig_fini(&rig);
}

static void test_staged_files_wait_for_the_result(void **)
{
    struct rig rig;
    rig_init(&rig, 2);
    rig_ready(&rig);
    uint64_t serial = running(&rig, 0);
    const char *staged = PROVISIONAL_HASH_PREFIX "0123456789abcdef0123456789abcdef";
    struct agent_file file = { .blob = { staged, MIB }, .path = "model.pt" };
    rig_step(&rig, (struct agent_event){ .kind = AGENT_EV_FILES,
                                         .serial = serial,
                                         .as.files = { .files = &file, .len = 1 } });
    assert_int_equal(rig_count(&rig, AGENT_FX_BLOB_SEND), 0);
    rig_ack(&rig, 1, 0, agent_core_reported(rig.core, serial));
    assert_int_equal(rig_count(&rig, AGENT_FX_BLOB_SEND), 0);
    rig_exit(&rig, serial, 0);
    assert_true(rig_report(&rig)->has_ended);
    const struct agent_effect *offer = rig_get(&rig, AGENT_FX_BLOB_SEND);
    assert_string_equal(offer->as.blob.hash, staged);
    assert_true(offer > rig_get(&rig, AGENT_FX_REPORT_SEND));
    rig_fini(&rig);
}

/* What a client logs to another run comes there by a request. */
static void test_files_of_other_runs(void **)
{
    struct rig rig;
    rig_init(&rig, 2);
    rig_ready(&rig);
    uint64_t serial = running(&rig, 0);
    struct agent_file file = { .blob = { hash('2'), 7 }, .path = "a/b", .time_ms = 5 };
    assert_true(
        agent_core_has_heard(rig.core, serial, agent_core_reported(rig.core, serial)));
    rig_step(&rig, (struct agent_event){
                       .kind = AGENT_EV_FILES,
                       .serial = serial,
                       .as.files = { .files = &file, .len = 1, .run = "m-1" } });
    const struct rec_note *note = rig_report(&rig)->notes.notes;
    assert_int_equal(note->kind, NOTE_REQUEST);
    assert_string_equal(note->name, "ARTIFACT_KEEP");
    assert_non_null(strstr(note->value, "\"run_id\":\"m-1\",\"path\":\"a/b\""));
    assert_int_equal(counts(&rig).blobs, 1);
    uint64_t seq = agent_core_reported(rig.core, serial);
    assert_false(agent_core_has_heard(rig.core, serial, seq));
    rig_ack(&rig, 1, 0, seq);
    assert_true(agent_core_has_heard(rig.core, serial, seq));
    rig_step(&rig, (struct agent_event){ .kind = AGENT_EV_PEER_DOWN });
    assert_false(agent_core_has_heard(rig.core, serial, seq));
    rig_fini(&rig);
}

static void test_little_is_out_at_once(void **)
{
    struct rig rig;
    offered(&rig, 100 * MIB);
    have(&rig, (struct msg_blob_have){ .hash = hash('1') });
    assert_int_equal(counts(&rig).blob_inflight_bytes, AGENT_BLOB_WINDOW_BYTES);
    have(&rig,
         (struct msg_blob_have){ .hash = hash('1'), .have = AGENT_BLOB_PIECE_MAX });
    assert_int_equal(rig_count(&rig, AGENT_FX_BLOB_SEND), 1);
    assert_int_equal(counts(&rig).blob_inflight_bytes, AGENT_BLOB_WINDOW_BYTES);
    rig_fini(&rig);
}

/* While a report waits for its window, no file is offered. */
static void test_reports_go_first(void **)
{
    struct rig rig;
    rig_init(&rig, 2);
    rig_ready(&rig);
    uint64_t serial = running(&rig, 0);
    rig_step(&rig, (struct agent_event){ .kind = AGENT_EV_PEER_UP });
    rig_step(&rig, (struct agent_event){
                       .kind = AGENT_EV_WELCOME,
                       .as.welcome = { .home_id = "home-1", .window_bytes = 100 } });
    rig_point(&rig, serial, "loss", 1); /* fills the window */
    leave(&rig, serial, '1', 10);
    assert_int_equal(rig_count(&rig, AGENT_FX_BLOB_SEND), 0);
    rig_ack(&rig, 1, 0, 2);
    assert_int_equal(rig_count(&rig, AGENT_FX_REPORT_SEND), 1);
    assert_int_equal(rig_count(&rig, AGENT_FX_BLOB_SEND), 1);
    rig_fini(&rig);
}

static void test_a_new_session_offers_again(void **)
{
    struct rig rig;
    offered(&rig, 10 * MIB);
    have(&rig, (struct msg_blob_have){ .hash = hash('1') });
    rig_step(&rig, (struct agent_event){ .kind = AGENT_EV_PEER_DOWN });
    assert_int_equal(counts(&rig).blob_inflight_bytes, 0);
    rig_step(&rig, (struct agent_event){ .kind = AGENT_EV_PEER_UP });
    assert_int_equal(rig_count(&rig, AGENT_FX_BLOB_SEND), 0);
    struct verdict keep = { .key = rig_key(1, 0),
                            .verdict = VERDICT_KEEP,
                            .acked_seq = 2 };
    rig_welcome(&rig, "home-1", &keep, 1);
    assert_int_equal(rig_get(&rig, AGENT_FX_BLOB_SEND)->as.blob.len, 0);
    /* It goes on from what the coordinator has, not from what was acknowledged. */
    have(&rig, (struct msg_blob_have){ .hash = hash('1'), .have = MIB });
    assert_int_equal(rig_get(&rig, AGENT_FX_BLOB_SEND)->as.blob.offset, MIB);
    rig_fini(&rig);
}

static void test_silence_offers_again(void **)
{
    struct rig rig;
    uint64_t serial = offered(&rig, MIB);
    rig_ack(&rig, 1, 0, 2);
    assert_int_equal(serial != 0, true);
    rig_sleep(&rig, AGENT_BLOB_SILENCE_MS);
    assert_int_equal(rig_get(&rig, AGENT_FX_BLOB_SEND)->as.blob.len, 0);
    rig_fini(&rig);
}

static void test_no_room_holds_it(void **)
{
    struct rig rig;
    offered(&rig, MIB);
    rig_ack(&rig, 1, 0, 2);
    have(&rig, (struct msg_blob_have){
                   .hash = hash('1'), .refused = ERR_FULL, .text = "quota" });
    assert_int_equal(rig_count(&rig, AGENT_FX_BLOB_DROP), 0);
    assert_int_equal(counts(&rig).blobs, 1);
    rig_sleep(&rig, AGENT_BLOB_HELD_MS);
    assert_int_equal(rig_get(&rig, AGENT_FX_BLOB_SEND)->as.blob.len, 0);
    rig_fini(&rig);
}

/* What was said of it may be older than the second run's name for the same bytes. */
static void test_the_same_bytes_again_are_asked_for_again(void **)
{
    struct rig rig;
    offered(&rig, MIB);
    uint64_t other = running(&rig, 1);
    leave(&rig, other, '1', MIB);
    assert_int_equal(rig_count(&rig, AGENT_FX_BLOB_SEND), 0); /* it is under way */
    have(&rig, (struct msg_blob_have){ .hash = hash('1'), .refused = ERR_NOTFOUND });
    assert_int_equal(rig_count(&rig, AGENT_FX_BLOB_DROP), 0);
    assert_int_equal(rig_get(&rig, AGENT_FX_BLOB_SEND)->as.blob.len, 0);
    have(&rig, (struct msg_blob_have){ .hash = hash('1'), .have = MIB });
    assert_int_equal(rig_count(&rig, AGENT_FX_BLOB_DROP), 1);
    rig_fini(&rig);
}

static void test_damaged_bytes_are_given_up(void **)
{
    struct rig rig;
    struct msg_blob_have damaged = { .hash = hash('1'),
                                     .resend = true,
                                     .refused = ERR_CORRUPT };
    offered(&rig, 1000);
    have(&rig, (struct msg_blob_have){ .hash = hash('1') });
    for (unsigned i = 1; i < AGENT_BLOB_DAMAGED_MAX; i++) {
        have(&rig, damaged);
        assert_int_equal(rig_get(&rig, AGENT_FX_BLOB_SEND)->as.blob.len, 1000);
    }
    have(&rig, damaged);
    assert_int_equal(rig_count(&rig, AGENT_FX_BLOB_DROP), 1);
    rig_fini(&rig);
}

static void test_files_of_a_forgotten_attempt_are_dropped(void **)
{
    struct rig rig;
    rig_init(&rig, 1);
    rig_ready(&rig);
    leave(&rig, 99, '1', 10);
    assert_string_equal(rig_get(&rig, AGENT_FX_BLOB_DROP)->as.blob.hash, hash('1'));
    rig_fini(&rig);
}

/* A shutdown waits for files as long as they get on. */
static void test_shutdown_waits_while_files_get_on(void **)
{
    struct rig rig;
    uint64_t serial = offered(&rig, 10 * MIB);
    have(&rig, (struct msg_blob_have){ .hash = hash('1') });
    rig_exit(&rig, serial, 0);
    rig_ack(&rig, 1, 0, 3);
    rig_step(&rig, (struct agent_event){ .kind = AGENT_EV_SHUTDOWN });
    for (uint64_t mib = 1; mib <= 3; mib++) {
        rig_sleep(&rig, 4000);
        have(&rig, (struct msg_blob_have){ .hash = hash('1'), .have = mib * MIB });
        assert_int_equal(rig_count(&rig, AGENT_FX_EXIT), 0);
    }
    have(&rig, (struct msg_blob_have){ .hash = hash('1'), .have = 10 * MIB });
    assert_int_equal(rig_count(&rig, AGENT_FX_EXIT), 1);
    rig_fini(&rig);
}

static void test_refused_files_are_offered_again_at_shutdown(void **)
{
    struct rig rig;
    const struct msg_blob_have refusal = { .hash = hash('1'), .refused = ERR_FULL };
    rig_exit(&rig, offered(&rig, MIB), 0);
    rig_ack(&rig, 1, 0, 3);
    have(&rig, refusal);
    rig_step(&rig, (struct agent_event){ .kind = AGENT_EV_SHUTDOWN });
    assert_int_equal(rig_count(&rig, AGENT_FX_BLOB_SEND), 1);
    assert_int_equal(rig_count(&rig, AGENT_FX_EXIT), 0);
    have(&rig, refusal);
    assert_int_equal(rig_count(&rig, AGENT_FX_EXIT), 1);
    assert_int_equal(counts(&rig).blobs, 1);
    rig_fini(&rig);
}

static void test_a_deferred_file_is_offered_again_soon(void **)
{
    struct rig rig;
    offered(&rig, MIB);
    have(&rig, (struct msg_blob_have){ .hash = hash('1'), .refused = ERR_AGAIN });
    assert_int_equal(
        rig_count(&rig, AGENT_FX_WARNING) + rig_count(&rig, AGENT_FX_BLOB_DROP), 0);
    assert_int_equal(rig_count(&rig, AGENT_FX_BLOB_SEND), 0);
    assert_in_range(rig_deadline_ms(&rig), 1, AGENT_BLOB_DEFERRED_MS);
    rig_sleep(&rig, AGENT_BLOB_DEFERRED_MS);
    assert_int_equal(rig_get(&rig, AGENT_FX_BLOB_SEND)->as.blob.len, 0);
    rig_fini(&rig);
}

static void test_saves_go_last(void **)
{
    struct rig rig;
    rig_init(&rig, 2);
    rig_ready(&rig);
    uint64_t serial = running(&rig, 0);
    struct agent_file save = { .blob = { hash('2'), 9 * MIB },
                               .path = RESUME_FILES_DIR "/1.tar" };
    rig_step(&rig, (struct agent_event){ .kind = AGENT_EV_FILES,
                                         .serial = serial,
                                         .as.files = { .files = &save, .len = 1 } });
    leave(&rig, serial, '1', 9 * MIB);
    have(&rig, (struct msg_blob_have){ .hash = hash('2') }); /* fills the window */
    have(&rig, (struct msg_blob_have){ .hash = hash('1') });
    have(&rig, (struct msg_blob_have){ .hash = hash('2'), .have = MIB / 2 });
    assert_string_equal(rig_get(&rig, AGENT_FX_BLOB_SEND)->as.blob.hash, hash('1'));
    rig_fini(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_named_then_offered_then_sent),
        TEST(test_staged_files_wait_for_the_result),
        TEST(test_files_of_other_runs),
        TEST(test_little_is_out_at_once),
        TEST(test_reports_go_first),
        TEST(test_a_new_session_offers_again),
        TEST(test_silence_offers_again),
        TEST(test_no_room_holds_it),
        TEST(test_the_same_bytes_again_are_asked_for_again),
        TEST(test_damaged_bytes_are_given_up),
        TEST(test_files_of_a_forgotten_attempt_are_dropped),
        TEST(test_shutdown_waits_while_files_get_on),
        TEST(test_refused_files_are_offered_again_at_shutdown),
        TEST(test_a_deferred_file_is_offered_again_soon),
        TEST(test_saves_go_last),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
