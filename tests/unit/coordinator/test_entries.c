/* SPDX-License-Identifier: Apache-2.0 */
/* test_entries.c – what an agent takes from a trial, a coordinator takes from the
 * agent: every kind of entry, at its limit and one beyond, in characters of one to four
 * bytes, through the agent's check, the codec, the coordinator's translation and the
 * store. */
#include <string.h>

#include "agent/internal.h"
#include "base/limits.h"
#include "base/mem.h"
#include "coordinator/peers/wire.h"
#include "core/entry.h"
#include "metrics/metric_line.h"
#include "proto/wire/wire.h"
#include "store/store_internal.h"
#include "tests/unit/store/records.h"

#define RUN ((uint64_t)2)

static const char *const letters[] = { "a", "\xc3\xa9", "\xe5\x8f\xa5",
                                       "\xf0\x9d\x94\xb8" };

struct scene {
    struct tmpdir dir;
    struct store *store;
    struct store_reader *reader;
    struct codec_decoder *decoder;
    struct wire wire;
    struct event event;
    uint64_t seq;
};

static const enum note_kind kinds[ENTRY_KIND_NR] = {
    [ENTRY_PARAM] = NOTE_PARAM, [ENTRY_TAG] = NOTE_TAG, [ENTRY_FILE] = NOTE_FILE
};

static const struct attempt_key key = { .sweep = 1, .trial = 0, .attempt = 1 };

static void scene_init(struct scene *s)
{
    struct err err = {};
    struct records records;
    *s = (struct scene){ .decoder = codec_decoder_create(MSG_FROM_AGENT) };
    tmpdir_init(&s->dir);
    const char *path = tmpdir_path(&s->dir, "home");
    assert_ok(store_open(path, &s->store, &err), &err);
    assert_ok(store_reader_open(path, &s->reader, &err), &err);
    records_init(&records);
    add_session(&records);
    add_sweep(&records, 1, 1, "s");
    add_agent(&records, 1, "a");
    add_trial(&records, key, RUN, 0.5);
    add_assigned(&records, key, RUN, 1);
    add_started(&records, key, RUN);
    apply_from(s->store, &records, 0);
    records_fini(&records);
}

static void scene_fini(struct scene *s)
{
    codec_decoder_destroy(s->decoder);
    wire_fini(&s->wire);
    store_reader_close(s->reader);
    store_close(s->store);
    tmpdir_fini(&s->dir);
}

static char *repeat(const char *letter, size_t times)
{
    struct strbuf text = STRBUF_INIT(JSON_BYTES_MAX);
    for (size_t i = 0; i < times; i++) {
        strbuf_adds(&text, letter);
    }
    return strbuf_take(&text);
}

/* A report of one point or note, as the agent packs it. */
static void pack(struct scene *s,
                 enum entry_kind kind,
                 const char *name,
                 const char *value,
                 uint8_t **data,
                 size_t *len)
{
    struct err err = {};
    uint32_t index = 0;
    int64_t step = (int64_t)s->seq;
    int64_t time_ms = T0_MS;
    double number = 0.5;
    const char *const names[] = { name };
    struct rec_note note = {
        .kind = kinds[kind], .name = name, .value = value, .size = 1
    };
    struct report report = { .key = key, .first_seq = ++s->seq };
    if (kind == ENTRY_METRIC) {
        report.points = (struct rec_points){ .len = 1,
                                             .names = names,
                                             .names_len = 1,
                                             .name = &index,
                                             .step = &step,
                                             .time_ms = &time_ms,
                                             .value = &number };
    } else {
        report.notes = (struct rec_notes){ &note, 1 };
    }
    assert_ok(wire_pack_report(&report, data, len, &err), &err);
}

/* As the coordinator hears it. */
static const struct report *hear(struct scene *s, const uint8_t *data, size_t len)
{
    struct err err = {};
    struct codec_message message;
    assert_ok(codec_decode(s->decoder, data, len, &message, &err), &err);
    assert_ok(wire_event(&s->wire, &message, NULL, &s->event, &err), &err);
    assert_int_equal(s->event.kind, EV_REPORT);
    return &s->event.as.report;
}

static void keep(struct scene *s, const struct report *report)
{
    struct err err = {};
    struct record record = { .key = key, .run_key = RUN, .time = { T0_MS } };
    struct record *records[] = { &record };
    record.seq = report->first_seq;
    if (report->points.len > 0) {
        record.kind = REC_POINTS;
        record.as.points = report->points;
        record.as.points.first_seq = report->first_seq;
    } else {
        record.kind = REC_NOTES;
        record.as.notes = report->notes;
    }
    assert_ok(store_apply(s->store, records, 1, &err), &err);
}

/* Whether the trial's run, as MLflow's clients see it, has {"key", "value"}. */
static bool
run_has(struct scene *s, const char *list, const char *name, const char *value)
{
    struct err err = {};
    struct run_id sweep = sweep_run_id(1);
    struct run_id run = run_id_of_trial(&sweep, 0);
    AUTO_STRBUF struct strbuf out = STRBUF_INIT(JSON_BYTES_MAX);
    AUTO_JSON json_t *request = json_object();
    AUTO_JSON json_t *answer = NULL;
    json_put_str(request, "run_id", run.hex);
    struct track_op op = { .endpoint = EP_RUN_GET, .request = request };
    assert_ok(store_read(s->reader, &op, &out, &err), &err);
    assert_ok(json_parse(strbuf_cstr(&out), out.len, &answer, &err), &err);
    const json_t *data = json_object_get(json_object_get(answer, "run"), "data");
    const json_t *items = json_object_get(data, list);
    for (size_t i = 0; i < json_array_size(items); i++) {
        const json_t *item = json_array_get(items, i);
        const char *text = json_string_value(json_object_get(item, "value"));
        if (strcmp(json_string_value(json_object_get(item, "key")), name) == 0) {
            return value == NULL || strcmp(text, value) == 0;
        }
    }
    return false;
}

/* The entry goes all the way, and nothing of it is changed. */
static void passes(struct scene *s, enum entry_kind kind, char *name, char *value)
{
    static const char *const lists[] = { "metrics", "params", "tags" };
    AUTO_FREE uint8_t *data = NULL;
    size_t len = 0;
    pack(s, kind, name, value, &data, &len);
    const struct report *report = hear(s, data, len);
    assert_int_equal(report->points.len + report->notes.len, 1);
    if (kind == ENTRY_METRIC) {
        assert_string_equal(report->points.names[0], name);
    } else {
        assert_string_equal(report->notes.notes[0].name, name);
        assert_string_equal(report->notes.notes[0].value, value);
        assert_int_equal(report->notes.notes[0].kind, kinds[kind]);
    }
    if (kind != ENTRY_FILE) { /* those are tests/unit/store/test_artifacts.c's */
        keep(s, report);
        assert_true(run_has(s, lists[kind], name, kind == ENTRY_METRIC ? NULL : value));
    }
}

static char hash[] = "00000000000000000000000000000000"
                     "00000000000000000000000000000000";

static void what_is_at_its_limit_passes(void **)
{
    struct scene s;
    scene_init(&s);
    for (enum entry_kind kind = 0; kind < ENTRY_KIND_NR; kind++) {
        const struct entry_limit *limit = &entry_limits[kind];
        for (size_t i = 0; i < ARRAY_LEN(letters); i++) {
            size_t each = limit->in_bytes ? strlen(letters[i]) : 1;
            AUTO_FREE char *name = repeat(letters[i], limit->name_max / each);
            AUTO_FREE char *value = repeat(letters[i], limit->value_max);
            AUTO_FREE char *long_name = repeat(letters[i], limit->name_max / each + 1);
            AUTO_FREE char *long_value = repeat(letters[i], limit->value_max + 1);
            assert_null(entry_name_fault(kind, str_from(name)));
            assert_non_null(entry_name_fault(kind, str_from(long_name)));
            if (limit->value_max > 0) {
                assert_null(entry_value_fault(kind, str_from(value)));
                assert_non_null(entry_value_fault(kind, str_from(long_value)));
            }
            passes(&s, kind, name, kind == ENTRY_FILE ? hash : value);
        }
    }
    scene_fini(&s);
}

/* Whatever the agent says of these, the coordinator says the same. */
static void names_of_any_kind_pass_or_are_refused(void **)
{
    static const struct {
        const char *name;
        bool good;
        bool good_file;
    } names[] = {
        { "", false, false },           { "a\nb", false, false },
        { "a\x7f", false, false },      { "a\xc2\x85", false, false },
        { "\xff", false, false },       { "\xed\xa0\x80", false, false },
        { "a/b", true, true },          { "a//b", true, false },
        { "..", true, false },          { "/a", true, false },
        { " a ", true, true },          { "metrics/mAP50-95(B)", true, true },
        { "\xe5\x87\x86", true, true }, { "a'b\"c`", true, true },
    };
    struct scene s;
    scene_init(&s);
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        struct str name = str_from(names[i].name);
        AUTO_FREE char *copy = mem_strdup(names[i].name);
        assert_int_equal(metric_name_is_valid(name), names[i].good);
        for (enum entry_kind kind = 0; kind < ENTRY_KIND_NR; kind++) {
            bool good = kind == ENTRY_FILE ? names[i].good_file : names[i].good;
            assert_int_equal(entry_name_fault(kind, name) == NULL, good);
            if (good) {
                passes(&s, kind, copy, kind == ENTRY_FILE ? hash : copy);
            }
        }
    }
    scene_fini(&s);
}

/* An agent of another release may have taken what we would not: it is cut, and what
 * comes behind it is heard. */
static void what_is_beyond_is_cut(void **)
{
    struct scene s;
    scene_init(&s);
    for (enum entry_kind kind = ENTRY_METRIC; kind < ENTRY_FILE; kind++) {
        AUTO_FREE char *name = repeat(letters[2], entry_limits[kind].name_max + 1);
        AUTO_FREE char *value = repeat(letters[3], entry_limits[kind].value_max + 1);
        AUTO_FREE uint8_t *data = NULL;
        size_t len = 0;
        pack(&s, kind, name, value, &data, &len);
        const struct report *report = hear(&s, data, len);
        const char *heard = kind == ENTRY_METRIC ? report->points.names[0]
                                                 : report->notes.notes[0].name;
        assert_int_equal(str_chars(str_from(heard)), METRIC_NAME_CHARS_MAX);
        if (kind != ENTRY_METRIC) {
            struct str cut = str_from(report->notes.notes[0].value);
            assert_int_equal(str_chars(cut), entry_limits[kind].value_max);
            assert_true(str_is_utf8(cut));
        }
        keep(&s, report);
    }
    scene_fini(&s);
}

static void a_file_that_cannot_be_leaves_a_tag(void **)
{
    struct scene s;
    char name[] = "../out";
    AUTO_FREE uint8_t *data = NULL;
    size_t len = 0;
    scene_init(&s);
    pack(&s, ENTRY_FILE, name, hash, &data, &len);
    keep(&s, hear(&s, data, len));
    assert_true(run_has(&s, "tags", TAG_REFUSED,
                        "artifact '../out' has a name that leads elsewhere"));
    scene_fini(&s);
}

/* Its program was told long ago that it is taken. */
static void a_request_that_fails_in_the_store_leaves_a_tag(void **)
{
    struct scene s;
    const struct rec_note note = {
        .kind = NOTE_REQUEST,
        .name = "RUN_SET_TAG",
        .value = "{\"time\": 1, \"request\": {\"run_id\": \"0123456789abcdef\", "
                 "\"key\": \"a\", \"value\": \"b\"}}"
    };
    const struct report report = { .first_seq = 1, .notes = { &note, 1 } };
    scene_init(&s);
    keep(&s, &report);
    assert_true(run_has(&s, "tags", TAG_REFUSED,
                        "runs/set-tag: Run with id=0123456789abcdef not found"));
    scene_fini(&s);
}

/* A host or a file may be called anything. */
static void a_text_in_another_encoding_is_heard(void **)
{
    struct scene s;
    struct err err = {};
    AUTO_FREE uint8_t *data = NULL;
    size_t len = 0;
    scene_init(&s);
    struct report report = { .key = key,
                             .first_seq = 1,
                             .has_ended = true,
                             .ended.end = END_FAILED,
                             .cause = "cannot execute 'caf\xe9'" };
    assert_ok(wire_pack_report(&report, &data, &len, &err), &err);
    assert_string_equal(hear(&s, data, len)->cause, "cannot execute 'caf?'");
    scene_fini(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(what_is_at_its_limit_passes),
        TEST(names_of_any_kind_pass_or_are_refused),
        TEST(what_is_beyond_is_cut),
        TEST(a_file_that_cannot_be_leaves_a_tag),
        TEST(a_request_that_fails_in_the_store_leaves_a_tag),

        TEST(a_text_in_another_encoding_is_heard),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
